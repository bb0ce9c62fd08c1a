// SPDX-License-Identifier: LGPL-2.1-or-later
/* The keeper's side of passing its arena to local clients; server.h has the protocol */
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <unistd.h>
#include <linux/sockios.h>

#include "server.h"

#define SPARE_FDS	64	/* descriptors that are left for files, arenas and the program */

/**
 * struct client - a session of this host that has asked for the arena
 * @fd: the connection, or -1 until it has been offered
 * @name: the random part of the address at which the client waits for the offer
 * @uid: the user that the client claims to be
 * @round: the random number in the offer
 * @is_proven: a JOIN with @round has been delivered
 * @due: the current arena has not been sent to this client yet
 */
struct client {
	struct cds_list_head list;
	int fd;
	__u64 session;
	__u64 name;
	uid_t uid;
	__u64 round;
	bool is_proven;
	struct dmt_notice joined;
	bool due;
};

socklen_t dmt_server_address(struct sockaddr_un *at, __u64 id)
{
	*at = (struct sockaddr_un){ .sun_family = AF_UNIX };
	return offsetof(struct sockaddr_un, sun_path) + 1 +
	       sprintf(at->sun_path + 1, "dmring/table/%016llx", (unsigned long long)id);
}

void dmt_server_open(struct dmt_server *srv, bool wanted)
{
	struct sockaddr_un at;
	__u64 id = dmt_random();
	int fd = wanted ? socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0) : -1;

	*srv = (struct dmt_server){ .socket = fd };
	CDS_INIT_LIST_HEAD(&srv->clients);
	if (fd >= 0 && !shutdown(fd, SHUT_RD) &&
	    !bind(fd, (struct sockaddr *)&at, dmt_server_address(&at, id)))
		srv->id = id;
}

static void add_control(struct msghdr *msg, int type, const void *data, size_t len)
{
	struct cmsghdr *head = (void *)((char *)msg->msg_control + msg->msg_controllen);

	*head = (struct cmsghdr){
		.cmsg_len = CMSG_LEN(len), .cmsg_level = SOL_SOCKET, .cmsg_type = type,
	};
	memcpy(CMSG_DATA(head), data, len);
	msg->msg_controllen += CMSG_SPACE(len);
}

/*
 * Sends @notice with @count descriptors, and in the name of @sender unless that is NULL. @name is
 * the address, or 0 on a connection.
 */
static bool send_notice(int socket, __u64 name, const struct dmt_notice *notice, const int *fds,
			int count, const struct ucred *sender)
{
	long control[DMT_NOTICE_CONTROL / sizeof(long)] = { };
	struct iovec data = { (void *)notice, sizeof(*notice) };
	struct sockaddr_un at;
	struct msghdr msg = {
		.msg_name = &at, .msg_namelen = name ? dmt_server_address(&at, name) : 0,
		.msg_iov = &data, .msg_iovlen = 1, .msg_control = control,
	};

	if (count)
		add_control(&msg, SCM_RIGHTS, fds, count * sizeof(*fds));
	if (sender)
		add_control(&msg, SCM_CREDENTIALS, sender, sizeof(*sender));
	return sendmsg(socket, &msg, MSG_DONTWAIT | MSG_NOSIGNAL) > 0;
}

/* The kernel accepts the client's user ID only from a keeper that could become that user. */
static bool send_offer(const struct dmt_server *srv, const struct client *c, int fd)
{
	const struct ucred as_client = { getpid(), c->uid, getegid() };
	const struct dmt_notice notice = { .seq = c->round };

	return send_notice(srv->socket, c->name, &notice, &fd, 1, &as_client) ||
	       (errno != EAGAIN && send_notice(srv->socket, c->name, &notice, &fd, 1, NULL));
}

static void drop(struct dmt_server *srv, struct client *c, bool ended)
{
	if (ended && c->is_proven)
		send_notice(c->fd, 0, &c->joined, NULL, 0, NULL);
	if (c->fd >= 0)
		close(c->fd);
	else
		send_notice(srv->socket, c->name, &c->joined, NULL, 0, NULL);
	cds_list_del(&c->list);
	free(c);
	srv->count--;
}

/*
 * Clients sleep on the arena's futexes, and read their sockets promptly only if this count changes.
 */
static void announce_notices(struct dmt_server *srv, __u64 futexes)
{
	struct dmt_header *h;

	if (!srv->arena || !futexes)
		return;
	h = srv->arena->header;
	store_release(&h->notices, h->notices + 1);
	dmt_arena_notify(srv->arena, futexes | 1);
}

static unsigned int connections_max(void)
{
	struct rlimit files = { 0 };

	getrlimit(RLIMIT_NOFILE, &files);
	return MIN(MAX(files.rlim_cur, SPARE_FDS) - SPARE_FDS, UINT_MAX);
}

/* Sends the client its end of a new connection. Returns 0 or -errno; retry after -EAGAIN. */
static int offer(struct dmt_server *srv, struct client *c)
{
	int ends[2], ret = 0;

	if (srv->count > connections_max() ||
	    socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, ends))
		return -EMFILE;
	if (shutdown(ends[0], SHUT_RD) || !send_offer(srv, c, ends[1]))
		ret = -errno;
	close(ends[1]);
	if (ret)
		close(ends[0]);
	else
		c->fd = ends[0];
	return ret;
}

static struct client *find_client(const struct dmt_server *srv, __u64 session)
{
	struct client *c;

	cds_list_for_each_entry(c, &srv->clients, list) {
		if (c->session == session)
			return c;
	}
	return NULL;
}

/* Without memory, the client gets no offer, and keeps a replica of its own. */
static void add_client(struct dmt_server *srv, const struct dmt_msg *join)
{
	struct client *c = join->ref ? malloc(sizeof(*c)) : NULL;

	if (!c)
		return;
	*c = (struct client){
		.fd = -1, .session = join->session, .name = join->ref, .round = dmt_random(),
		.uid = join->join.uid,
	};
	cds_list_add_tail(&c->list, &srv->clients);
	srv->count++;
}

void dmt_server_admit(struct dmt_server *srv, const struct dmt_state *s, const struct dmt_link *l,
		      const struct dmt_msg *join)
{
	struct client *c = find_client(srv, join->session);

	srv->due = true;
	if (!c || c->round != join->ref) {
		if (c)
			drop(srv, c, false);
		add_client(srv, join);
		return;
	}
	c->is_proven = true;
	c->joined = (struct dmt_notice){
		DMT_LAYOUT, s->version, dmt_journal_head(&s->store.journal)->seq, DMT_NOTICE_LONG,
		l->boottime_offset,
	};
	c->due = true;
}

/*
 * A queued descriptor keeps its arena allocated, so send no second one to a client that is stopped.
 */
static bool send_arena(struct client *c, const struct dmt_arena *arena)
{
	int queued, fds[DMT_NOTICE_FDS] = { arena->fd };

	c->due = ioctl(c->fd, SIOCOUTQ, &queued) || queued;
	if (c->due)
		return false;

	/* Without this file, the client judges by the heartbeat alone. */
	fds[1] = open("/proc/thread-self/stat", O_RDONLY | O_CLOEXEC);
	c->due = !send_notice(c->fd, 0, &c->joined, fds, fds[1] < 0 ? 1 : 2, NULL);
	if (fds[1] >= 0)
		close(fds[1]);
	return !c->due;
}

/* Returns the bit of the client's futex if the client must be woken, and otherwise 0. */
static __u64 update_client(struct dmt_server *srv, struct client *c, const struct dmt_state *s)
{
	const struct dmt_arena *arena = dmt_state_arena(s);
	bool ended = srv->departures != s->departures && !dmt_state_member(s, c->session);
	__u64 futex = 1ULL << dmt_futex_of(c->session);
	int ret = ended || c->fd >= 0 ? 0 : offer(srv, c);

	if (ended || arena->fd < 0 || (ret && ret != -EAGAIN)) {
		drop(srv, c, ended);
		return futex;
	}
	srv->due |= !!ret;
	c->due |= arena != srv->arena;
	if (!c->due || !c->is_proven)
		return 0;
	if (send_arena(c, arena))
		return futex;
	srv->due = true;
	return 0;
}

void dmt_server_update(struct dmt_server *srv, const struct dmt_state *s)
{
	struct client *c, *next;
	__u64 futexes = 0;

	if (!srv->id ||
	    (!srv->due && srv->arena == dmt_state_arena(s) && srv->departures == s->departures))
		return;
	srv->due = false;
	cds_list_for_each_entry_safe(c, next, &srv->clients, list)
		futexes |= update_client(srv, c, s);
	announce_notices(srv, futexes);
	srv->departures = s->departures;
	dmt_arena_get(dmt_state_arena(s));
	dmt_arena_put(srv->arena);
	srv->arena = dmt_state_arena(s);
}

void dmt_server_drop_all(struct dmt_server *srv, bool ended)
{
	struct client *c, *next;

	cds_list_for_each_entry_safe(c, next, &srv->clients, list)
		drop(srv, c, ended);
	announce_notices(srv, ~0ULL);
	dmt_arena_put(srv->arena);
	srv->arena = NULL;
}

void dmt_server_close(struct dmt_server *srv)
{
	dmt_server_drop_all(srv, false);
	if (srv->socket >= 0)
		close(srv->socket);
	srv->socket = -1;
	srv->id = 0;
}

bool dmt_server_is_connected(const struct dmt_server *srv, __u64 session)
{
	const struct client *c = find_client(srv, session);

	return c && c->is_proven && !poll(&(struct pollfd){ .fd = c->fd }, 1, 0);
}
