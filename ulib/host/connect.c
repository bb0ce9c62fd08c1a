// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: connecting to dmring-host
 */
#include <errno.h>
#include <poll.h>
#include <unistd.h>

#include <linux/netlink.h>

#include "packets.h"
#include "proof.h"

/* connect(2) blocks only while the listen queue is full, which counts as a stopped daemon. */
static int connect_until(int fd, const struct sockaddr_un *address, socklen_t len, __u64 deadline)
{
	struct timeval limit;
	int err;

	do {
		int ms = deadline ? left_ms(deadline) ?: 1 : 0;

		limit = (struct timeval){ ms / 1000, ms % 1000 * 1000 };
		setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit));
		err = connect(fd, (const struct sockaddr *)address, len) ? -errno : 0;
	} while (err == -EINTR);

	limit = (struct timeval){ };
	setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit));
	return err == -EAGAIN ? -ETIMEDOUT : err;
}

/* The daemon rejects a user before it reads, so its reply can follow EPIPE or ECONNRESET. */
static int say_hello(int fd, enum dmring_host_kind kind, __u64 give_up_at)
{
	struct dmring_host_hello hello = {
		.version = DMRING_HOST_VERSION, .kind = kind, .clocks = dmring_host_clocks(),
	};
	struct dmring_host_packet reply;
	ssize_t len;
	int err;

	dmring_host_read_file("/proc/self/comm", hello.name, sizeof(hello.name));
	hello.name[strcspn(hello.name, "\n")] = '\0';
	if (dmring_send_with_proof(fd, &hello, sizeof(hello)) < 0 && errno != EPIPE)
		return -errno;

	err = dmring_host_await(dmring_host(), fd, POLLIN,
				&(struct call){ .give_up_at = give_up_at });
	if (err)
		return err;

	do {
		len = recv(fd, &reply, sizeof(reply), 0);
	} while (len < 0 && (errno == EINTR || errno == ECONNRESET));
	if (len == sizeof(reply))
		return reply.result;
	return len < 0 ? -errno : -ECONNREFUSED;
}

const char *dmring_host_strerror(int err)
{
	return err == -ETIMEDOUT ? "the daemon does not answer; it may be stopped" :
				   dmring_strerror(err);
}

/* A daemon that is not running gives -ENOENT, as a module that is not loaded does. */
static int connect_error(const char *name, int err)
{
	const char *why = dmring_host_strerror(err);

	if (err == -EUSERS)
		return dmring_fail(err,
				   "cannot connect to dmring-host at %s: this user has too many connections to it; raise its limit of file descriptors (ulimit -Hn, LimitNOFILE=) or its --user-memory",
				   name);

	if (err == -ENOENT || err == -ECONNREFUSED) {
		err = -ENOENT;
		why = "it is not running; start it, or unset DMRING_HOST to use the kernel module";
	} else if (err == -EPROTONOSUPPORT) {
		why = "it has another version than this program; update the older one";
	}
	return dmring_fail(err, "cannot connect to dmring-host at %s: %s", name, why);
}

int dmring_host_connect(enum dmring_host_kind kind, int timeout_ms)
{
	__u64 give_up_at = deadline_in(timeout_ms);
	const char *name = dmring_host();
	struct sockaddr_un address;
	socklen_t len = dmring_host_address(name, &address);
	int fd, err;

	fd = len ? socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0) : -1;
	if (fd < 0)
		return connect_error(name, len ? -errno : -ENAMETOOLONG);

	err = connect_until(fd, &address, len, give_up_at);
	if (!err)
		err = say_hello(fd, kind, give_up_at);
	if (!err)
		return fd;

	close(fd);
	return connect_error(name, err);
}

int dmring_netlink_open_timeout(int timeout_ms)
{
	int fd;

	why_clear();
	if (dmring_host())
		return dmring_host_connect(DMRING_HOST_NETLINK, timeout_ms);
	fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_GENERIC);
	if (fd < 0)
		return dmring_fail(-errno, "cannot open an AF_NETLINK socket: %s",
				   dmring_strerror(errno));
	return fd;
}

int dmring_netlink_open(void)
{
	return dmring_netlink_open_timeout(-1);
}
