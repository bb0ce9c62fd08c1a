// SPDX-License-Identifier: GPL-2.0-or-later
/* Status notifications to systemd: one datagram each, which needs no library */
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "log.h"

static int connected = -1;	/* by sd_notify_connect() */

bool sd_notify_is_service(void)
{
	return getenv("NOTIFY_SOCKET");
}

/* Returns -1 outside a systemd service. */
static int open_socket(void)
{
	struct sockaddr_un to = { .sun_family = AF_UNIX };
	const char *path = getenv("NOTIFY_SOCKET");
	int fd;

	if (!path || strlen(path) >= sizeof(to.sun_path))
		return -1;
	strcpy(to.sun_path, path);
	/* an abstract socket */
	if (*path == '@')
		to.sun_path[0] = '\0';
	fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (fd < 0 || !connect(fd, (struct sockaddr *)&to,
			       offsetof(struct sockaddr_un, sun_path) + strlen(path)))
		return fd;
	close(fd);
	return -1;
}

void sd_notify_connect(void)
{
	connected = open_socket();
}

static void send_message(const struct msghdr *msg)
{
	int fd = connected < 0 ? open_socket() : connected;

	if (fd < 0)
		return;
	sendmsg(fd, msg, MSG_NOSIGNAL);
	if (fd != connected)
		close(fd);
}

void sd_notify_send(const char *fmt, ...)
{
	char text[ERRMSG_SIZE];
	va_list args;

	va_start(args, fmt);
	vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	send_message(&(struct msghdr){
		.msg_iov = &(struct iovec){ text, strlen(text) }, .msg_iovlen = 1,
	});
}

void sd_notify_store(int fd, const char *name)
{
	char text[ERRMSG_SIZE];
	struct iovec iov = { text, snprintf(text, sizeof(text), "FDSTORE=1\nFDNAME=%s", name) };
	union {
		struct cmsghdr head;
		char space[CMSG_SPACE(sizeof(fd))];
	} control = { .head = { CMSG_LEN(sizeof(fd)), SOL_SOCKET, SCM_RIGHTS } };

	memcpy(CMSG_DATA(&control.head), &fd, sizeof(fd));
	send_message(&(struct msghdr){
		.msg_iov = &iov, .msg_iovlen = 1,
		.msg_control = &control, .msg_controllen = sizeof(control),
	});
}
