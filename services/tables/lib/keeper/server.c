// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The keeper's server, which passes its arena (the table in shared memory) to local clients
 *
 * A client connects to the socket and sends a random number, its round. It then sends a JOIN with
 * that round on the ring, which proves that it may read the table. From then on it gets a notice
 * with the descriptor of each new arena. A notice without a descriptor ends its session.
 */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <unistd.h>
#include <linux/sockios.h>

#include "server.h"

#define UNPROVEN_MAX	1024	/* connections without a JOIN; any local user can make them */
#define SPARE_FDS	64	/* descriptors that are left for files, arenas and the program */

/**
 * struct client - a connection to the keeper's socket
 * @round: the number that the client has sent, or 0 if none has been read yet
 * @session: the client's session; 0 until a JOIN with @round has been delivered
 * @due: the current arena has not been sent to this client yet
 */
struct client {
	struct cds_list_head list;
	int fd;
	__u64 round;
	__u64 session;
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
	int fd = wanted ? socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0) : -1;

	*srv = (struct dmt_server){ .listener = fd };
	CDS_INIT_LIST_HEAD(&srv->clients);
	if (fd >= 0 && !bind(fd, &at, dmt_server_address(&at, id)) && !listen(fd, SOMAXCONN))
		srv->id = id;
}

/* @fd is the descriptor of an arena, or -1 to end the client's session. */
static bool send_notice(const struct client *c, int fd)
{
	struct iovec data = { (void *)&c->joined, sizeof(c->joined) };
	union {
		struct cmsghdr head;
		char bytes[CMSG_SPACE(sizeof(fd))];
	} control = { .head = { CMSG_LEN(sizeof(fd)), SOL_SOCKET, SCM_RIGHTS } };
	struct msghdr msg = {
		.msg_iov = &data, .msg_iovlen = 1,
		.msg_control = &control, .msg_controllen = fd < 0 ? 0 : sizeof(control),
	};

	memcpy(CMSG_DATA(&control.head), &fd, sizeof(fd));
	return sendmsg(c->fd, &msg, MSG_DONTWAIT | MSG_NOSIGNAL) > 0;
}

static void drop(struct dmt_server *srv, struct client *c, bool ended)
{
	if (ended && c->session)
		send_notice(c, -1);
	close(c->fd);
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

static void drop_excess(struct dmt_server *srv, unsigned int max)
{
	unsigned int unproven = 0;
	struct client *c, *next;

	cds_list_for_each_entry(c, &srv->clients, list)
		unproven += !c->session;
	cds_list_for_each_entry_safe(c, next, &srv->clients, list) {
		if (!c->session && (unproven-- > UNPROVEN_MAX || srv->count > max))
			drop(srv, c, false);
	}
}

static struct client *accept_one(struct dmt_server *srv)
{
	int fd = accept4(srv->listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
	struct client *c = fd < 0 ? NULL : malloc(sizeof(*c));

	if (!c) {
		if (fd >= 0)
			close(fd);
		return NULL;
	}
	*c = (struct client){ .fd = fd };
	cds_list_add_tail(&c->list, &srv->clients);
	srv->count++;
	return c;
}

static bool has_sent(struct client *c, __u64 round)
{
	if (!c->round && recv(c->fd, &c->round, sizeof(c->round), 0) != sizeof(c->round))
		c->round = 0;
	return !c->session && c->round == round;
}

/*
 * The client sends its round before its JOIN, so its connection is listed or waits to be accepted.
 */
static struct client *find_client(struct dmt_server *srv, __u64 round)
{
	unsigned int max = connections_max(), i;
	struct client *c;

	cds_list_for_each_entry(c, &srv->clients, list) {
		if (has_sent(c, round))
			return c;
	}
	for (i = 0; i <= SOMAXCONN && (c = accept_one(srv)); i++) {
		if (has_sent(c, round) && srv->count <= max)
			return c;
		drop_excess(srv, max);
	}
	return NULL;
}

void dmt_server_admit(struct dmt_server *srv, const struct dmt_state *s, const struct dmt_msg *join)
{
	struct client *c, *next;

	cds_list_for_each_entry_safe(c, next, &srv->clients, list) {
		if (c->session == join->session)
			drop(srv, c, false);
	}
	c = srv->id && join->ref ? find_client(srv, join->ref) : NULL;
	if (!c)
		return;
	c->session = join->session;
	c->joined = (struct dmt_notice){
		DMT_LAYOUT, s->version, dmt_journal_head(&s->store.journal)->seq,
	};
	c->due = true;
	srv->due = true;
}

/*
 * A queued descriptor keeps its arena allocated, so send no second one to a client that is stopped.
 */
static bool send_arena(struct client *c, const struct dmt_arena *arena)
{
	int queued;

	c->due = ioctl(c->fd, SIOCOUTQ, &queued) || queued || !send_notice(c, arena->fd);
	return !c->due;
}

/* Returns the bit of the client's futex if the client must be woken, and otherwise 0. */
static __u64 update_client(struct dmt_server *srv, struct client *c, const struct dmt_state *s)
{
	const struct dmt_arena *arena = dmt_state_arena(s);
	bool ended = srv->departures != s->departures && !dmt_state_member(s, c->session);
	__u64 futex = 1ULL << dmt_futex_of(c->session);

	if (ended || arena->fd < 0) {
		drop(srv, c, ended);
		return futex;
	}
	c->due |= arena != srv->arena;
	if (!c->due)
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
		futexes |= c->session ? update_client(srv, c, s) : 0;
	announce_notices(srv, futexes);
	srv->departures = s->departures;
	dmt_arena_get(dmt_state_arena(s));
	dmt_arena_put(srv->arena);
	srv->arena = dmt_state_arena(s);
}

void dmt_server_drop_all(struct dmt_server *srv, bool ended)
{
	struct client *c, *next;
	unsigned int i;

	cds_list_for_each_entry_safe(c, next, &srv->clients, list)
		drop(srv, c, ended);
	for (i = 0; srv->id && i <= SOMAXCONN && (c = accept_one(srv)); i++)
		drop(srv, c, false);
	announce_notices(srv, ~0ULL);
	dmt_arena_put(srv->arena);
	srv->arena = NULL;
}

void dmt_server_close(struct dmt_server *srv)
{
	if (srv->listener >= 0)
		close(srv->listener);
	srv->id = 0;
	dmt_server_drop_all(srv, false);
}

bool dmt_server_is_connected(const struct dmt_server *srv, __u64 session)
{
	const struct client *c;

	cds_list_for_each_entry(c, &srv->clients, list) {
		if (c->session == session)
			return !poll(&(struct pollfd){ .fd = c->fd }, 1, 0);
	}
	return false;
}
