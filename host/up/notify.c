// SPDX-License-Identifier: GPL-2.0-only
/* The receiving end of sd_notify(3) */
#include <sys/socket.h>
#include <sys/un.h>

#include "up.h"

#define PREFIX	"NOTIFY_SOCKET="
#define READY	"READY=1"

static struct sockaddr_un address = { .sun_family = AF_UNIX };

/* Returns 0 or a negative errno. Only this user can send to the socket. */
static int bind_private(int fd)
{
	mode_t mask;
	int err;

	/* A killed supervisor leaves its socket behind. */
	if (!connect(fd, (void *)&address, sizeof(address)))
		return -EADDRINUSE;
	unlink(address.sun_path);

	mask = umask(0177);
	err = bind(fd, (void *)&address, sizeof(address)) ? -errno : 0;
	umask(mask);
	if (err)
		return err;

	return setsockopt(fd, SOL_SOCKET, SO_PASSCRED, &(int){ 1 }, sizeof(int)) ? -errno : 0;
}

int notify_open(const char *dir)
{
	int len = snprintf(address.sun_path, PATH_SIZE, "%s/up.sock", dir);
	int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	int err = -errno;

	if (fd >= 0)
		err = len < PATH_SIZE ? bind_private(fd) : -ENAMETOOLONG;
	if (!err)
		return fd;

	log_err("cannot create a socket in %s: %s", dir,
		err == -EADDRINUSE ? "another \"dmring-host up\" runs there" : strerror(-err));
	if (fd >= 0)
		close(fd);
	return -1;
}

void notify_close(int fd)
{
	unlink(address.sun_path);
	close(fd);
}

char *notify_variable(void)
{
	static char variable[sizeof(PREFIX) + PATH_SIZE];

	snprintf(variable, sizeof(variable), PREFIX "%s", address.sun_path);
	return variable;
}

/* There is room only for the credentials, so the kernel closes descriptors that a program sends. */
pid_t notify_next_ready(int fd)
{
	union {
		struct cmsghdr head;
		char space[CMSG_SPACE(sizeof(struct ucred))];
	} control;
	char text[sizeof(READY) - 1];
	struct msghdr msg = {
		.msg_iov = &(struct iovec){ text, sizeof(text) }, .msg_iovlen = 1,
		.msg_control = &control,
	};
	struct ucred sender;
	ssize_t len;

	do {
		msg.msg_controllen = sizeof(control);
		len = recvmsg(fd, &msg, 0);
		if (len < 0)
			return 0;
	} while (len != sizeof(text) || memcmp(text, READY, len));

	memcpy(&sender, CMSG_DATA(&control.head), sizeof(sender));
	return sender.pid;
}
