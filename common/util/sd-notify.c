// SPDX-License-Identifier: GPL-2.0-or-later
/* Status notifications to systemd: one datagram each, which needs no library */
#include <errno.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "log.h"
#include "outbox.h"

#define QUEUE_SIZE	(1024 << 10)	/* bytes */

static int connected = -1;	/* by sd_notify_connect() */
static const char *queue_path;	/* for the thread, which must not call getenv() */

bool sd_notify_is_service(void)
{
	return getenv("NOTIFY_SOCKET");
}

/* Returns -1 outside a systemd service. */
static int open_socket(const char *path)
{
	struct sockaddr_un to = { .sun_family = AF_UNIX };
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
	connected = open_socket(getenv("NOTIFY_SOCKET"));
}

/* Returns 0 or a negative errno. */
static int send_message(const char *path, const struct msghdr *msg, int flags)
{
	int err, fd = connected < 0 ? open_socket(path) : connected;

	if (fd < 0)
		return -ENOTCONN;

	err = sendmsg(fd, msg, MSG_NOSIGNAL | flags) < 0 ? -errno : 0;
	if (fd != connected)
		close(fd);
	return err;
}

static int send_text(const char *path, const char *text, size_t len, int flags)
{
	struct iovec iov = { (char *)text, len };

	return send_message(path, &(struct msghdr){ .msg_iov = &iov, .msg_iovlen = 1 }, flags);
}

static bool send_queued(int unused, const char *text, size_t len)
{
	(void)unused;
	return !send_text(queue_path, text, len, 0);
}

static bool report_loss(unsigned long lines)
{
	log_err("dropped %lu lines of notifications: NOTIFY_SOCKET did not accept them", lines);
	return true;
}

static struct outbox outbox = {
	.fd = -1, .limit = QUEUE_SIZE, .write = send_queued, .report_loss = report_loss,
};

/* The queue starts when the socket is first full. Later messages must not overtake it. */
static void send_or_queue(const char *text)
{
	const char *path = getenv("NOTIFY_SOCKET");
	int flags = log_is_queued() ? MSG_DONTWAIT : 0;

	if (!outbox_is_open(&outbox)) {
		if (send_text(path, text, strlen(text), flags) != -EAGAIN)
			return;

		queue_path = path;
		log_start_outbox(&outbox);
	}

	outbox_put(&outbox, text, strlen(text));
}

void sd_notify_send(const char *fmt, ...)
{
	char text[ERRMSG_SIZE];
	va_list args;

	va_start(args, fmt);
	vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	send_or_queue(text);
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
	send_message(getenv("NOTIFY_SOCKET"), &(struct msghdr){
		.msg_iov = &iov, .msg_iovlen = 1,
		.msg_control = &control, .msg_controllen = sizeof(control),
	}, 0);
}
