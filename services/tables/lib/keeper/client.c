// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The client that maps the arena of its host's keeper, instead of keeping a replica
 *
 * The client connects to the keeper's socket, and sends JOIN on the ring. The keeper then sends a
 * notice with a descriptor for each new arena (the shared memory that holds the table).
 */
#include <unistd.h>

#include "server.h"

#define TIMEOUT_MS	5000	/* a keeper that shows no life for this long counts as stopped */
#define CHECK_MS	500	/* poll the socket, because a killed keeper wakes nobody */

/*
 * An arena is read without validation, so trust only users who could control this process anyway.
 */
static bool is_trusted(int fd)
{
	struct ucred peer;
	socklen_t len = sizeof(peer);

	return !getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &len) &&
	       (!peer.uid || peer.uid == geteuid());
}

static int introduce(struct dmt_client *c, struct dmt_link *l, __u64 socket, __u64 session)
{
	struct dmt_msg join = {
		.type = DMT_JOIN, .session = session, .ref = c->round,
		.join.flags = DMT_NO_COPY | DMT_CLIENT,
	};
	struct sockaddr_un at;

	if (connect(c->fd, &at, dmt_server_address(&at, socket)) || !is_trusted(c->fd) ||
	    send(c->fd, &c->round, sizeof(c->round), MSG_NOSIGNAL) < 0)
		return -ECONNREFUSED;
	return dmt_link_send_join(l, &join, NULL) ? -EAGAIN : 0;
}

int dmt_client_connect(struct dmt_client *c, struct dmt_link *l, __u64 socket_id, __u64 session)
{
	int ret;

	*c = (struct dmt_client){
		.fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0),
		.round = dmt_random(), .deadline = dmt_deadline(TIMEOUT_MS),
	};
	ret = c->fd < 0 ? -errno : introduce(c, l, socket_id, session);
	if (ret)
		dmt_client_close(c);
	return ret;
}

void dmt_client_close(struct dmt_client *c)
{
	if (c->fd >= 0)
		close(c->fd);
	dmt_arena_put(c->arena);
	*c = (struct dmt_client){ .fd = -1 };
}

/* Returns the arena's descriptor, or -errno. A notice without one ends the session: -ESTALE. */
static int receive_notice(int socket, struct dmt_notice *notice)
{
	struct iovec data = { notice, sizeof(*notice) };
	union {
		struct cmsghdr head;
		char bytes[CMSG_LEN(sizeof(int))];
	} control;
	struct msghdr msg = {
		.msg_iov = &data, .msg_iovlen = 1,
		.msg_control = &control, .msg_controllen = sizeof(control.bytes),
	};
	ssize_t len = recvmsg(socket, &msg, MSG_CMSG_CLOEXEC);
	int fd;

	if (len <= 0)
		return len ? -errno : -ECONNRESET;
	if (!CMSG_FIRSTHDR(&msg))
		return msg.msg_flags & MSG_CTRUNC ? -EMFILE : -ESTALE;
	memcpy(&fd, CMSG_DATA(&control.head), sizeof(fd));
	return fd;
}

static int take_notice(struct dmt_client *c)
{
	struct dmt_notice notice = { 0 };
	int fd = receive_notice(c->fd, &notice);
	struct dmt_arena *arena = fd < 0 ? NULL : dmt_arena_map(fd);

	if (!arena)
		return fd < 0 ? fd : -ENOMEM;
	if (notice.layout != DMT_LAYOUT) {
		dmt_arena_put(arena);
		return -EPROTONOSUPPORT;
	}
	dmt_arena_put(c->arena);
	c->arena = arena;
	c->joined = notice;
	return 0;
}

/*
 * Returns true if the keeper's timeout should restart: its heartbeat has advanced, or it cannot
 * have answered yet because the ring is still passing on the JOIN.
 */
static bool shows_life(struct dmt_client *c, struct dmt_link *l)
{
	__u64 before = c->heartbeat;

	if (!c->arena)
		return !dmt_link_is_stable(l);
	c->heartbeat = load_relaxed(&c->arena->header->status.heartbeat);
	return c->heartbeat != before;
}

int dmt_client_check(struct dmt_client *c, struct dmt_link *l)
{
	/* Load the count before reading the socket; pairs with announce_notices(). */
	__u32 notices = c->arena ? load_acquire(&c->arena->header->notices) : 0;
	int ret;

	if (c->arena && notices == c->notices && left_ms(c->check_at))
		return 0;
	c->notices = notices;
	ret = take_notice(c);
	/*
	 * After a notice, check again at once: the count in a new arena does not cover earlier
	 * notices.
	 */
	c->check_at = dmt_deadline(ret ? CHECK_MS : 0);
	if (shows_life(c, l))
		c->deadline = dmt_deadline(TIMEOUT_MS);
	if (ret && ret != -EAGAIN)
		return ret;
	return left_ms(c->deadline) ? 0 : -ETIMEDOUT;
}
