// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: telling a stopped dmring-host from a slow one
 *
 * No time limit can do that, because a healthy daemon on a busy machine may wait long for a CPU. So
 * the state of its process decides. Time decides only if that state is hidden, as from a container,
 * or if the daemon sleeps without answering, as in a frozen cgroup.
 */
#include <poll.h>
#include <stdio.h>

#include "packets.h"

#define LOOK_MS		10
#define CHECK_MS	20	/* between the checks of a wait */
#define SILENT_MS	500
#define BUSY_MS		5000	/* it may be in an endless loop */

/* Returns the letter of proc_pid_stat(5), or 0. The peer is known before it accepts @fd. */
static char peer_state(int fd)
{
	char path[32], text[128], *name_end;
	struct ucred peer;

	if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){ sizeof(peer) }))
		return 0;

	snprintf(path, sizeof(path), "/proc/%d/stat", peer.pid);
	dmring_host_read_file(path, text, sizeof(text));
	name_end = strrchr(text, ')');
	return name_end && name_end[1] ? name_end[2] : 0;
}

static bool is_answered(int fd, int timeout_ms)
{
	return poll(&(struct pollfd){ fd, POLLIN, 0 }, 1, timeout_ms) > 0;
}

static bool await_answer(int fd)
{
	__u64 silent_at = deadline_in(SILENT_MS), limit = deadline_in(BUSY_MS);

	while (!is_answered(fd, LOOK_MS)) {
		char state = peer_state(fd);

		if (state == 'R' || state == 'D')
			silent_at = deadline_in(SILENT_MS);

		/* This thread may have waited for a CPU too, so look once more. */
		if (state == 'T' || !left_ms(silent_at) || !left_ms(limit))
			return is_answered(fd, 0);
	}
	return true;
}

/* The daemon answers a connection without a hello by closing it. */
static bool is_stopped(const char *name)
{
	int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	struct sockaddr_un address;
	socklen_t len = dmring_host_address(name, &address);
	bool stopped;

	if (fd < 0)
		return false;

	if (connect(fd, (struct sockaddr *)&address, len)) {
		stopped = errno == EAGAIN;	/* its listen queue is full */
	} else {
		shutdown(fd, SHUT_WR);
		stopped = !await_answer(fd);
	}

	close(fd);
	return stopped;
}

int dmring_host_stopped(const char *host)
{
	return host && *host && uncancellable(is_stopped(host));
}

static int poll_until(int fd, short events, __u64 deadline)
{
	struct pollfd socket = { .fd = fd, .events = events };
	int ready = TEMP_FAILURE_RETRY(poll(&socket, 1, left_ms(deadline)));

	return ready < 0 ? -errno : ready ? 0 : -ETIMEDOUT;
}

int dmring_host_await(const char *name, int fd, short events, const struct call *c)
{
	__u64 check_at = c->give_up_at;

	while (check_at && (!c->deadline || check_at < c->deadline)) {
		int err = poll_until(fd, events, check_at);

		if (err != -ETIMEDOUT)
			return err;

		/* The event may occur during the check. */
		if (dmring_host_stopped(name))
			return poll_until(fd, events, now_ns());
		check_at = deadline_in(CHECK_MS);
	}
	return poll_until(fd, events, c->deadline);
}
