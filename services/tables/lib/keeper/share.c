// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: tables: the keeper's side of sharing its arena
 */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <unistd.h>
#include <linux/sockios.h>

#include "share.h"

#define STRANGERS_MAX	1024	/* connections without a JOIN; any local user can make them */
#define SPARE_FDS	64	/* for the file, the arenas and the program */

/**
 * struct client - a connection
 * @round: that it has sent, or 0
 * @session: 0 until a JOIN has shown that round
 * @due: it has not been told of the current arena
 */
struct client {
	struct cds_list_head list;
	int fd;
	__u64 round;
	__u64 session;
	struct dmt_notice joined;
	bool due;
};

socklen_t dmt_share_address(struct sockaddr_un *at, __u64 id)
{
	*at = (struct sockaddr_un){ .sun_family = AF_UNIX };
	return offsetof(struct sockaddr_un, sun_path) + 1 +
	       sprintf(at->sun_path + 1, "dmring/table/%016llx", (unsigned long long)id);
}

void dmt_share_open(struct dmt_share *sh, bool wanted)
{
	struct sockaddr_un at;
	__u64 id = dmt_random();
	int fd = wanted ? socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0) : -1;

	*sh = (struct dmt_share){ .listener = fd };
	CDS_INIT_LIST_HEAD(&sh->clients);
	if (fd >= 0 && !bind(fd, &at, dmt_share_address(&at, id)) && !listen(fd, SOMAXCONN))
		sh->id = id;
}

/* @fd: an arena, or -1 */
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

static void drop(struct dmt_share *sh, struct client *c, bool ended)
{
	if (ended && c->session)
		send_notice(c, -1);
	close(c->fd);
	cds_list_del(&c->list);
	free(c);
	sh->count--;
}

/* Clients read their sockets only when the count changes, or once a second. */
static void announce_notices(struct dmt_share *sh, __u64 bells)
{
	struct dmt_header *h;

	if (!sh->arena || !bells)
		return;
	h = sh->arena->header;
	store_release(&h->notices, h->notices + 1);
	dmt_arena_ring(sh->arena, bells | 1);
}

static unsigned int connections_max(void)
{
	struct rlimit files = { 0 };

	getrlimit(RLIMIT_NOFILE, &files);
	return MIN(MAX(files.rlim_cur, SPARE_FDS) - SPARE_FDS, UINT_MAX);
}

static void drop_excess(struct dmt_share *sh, unsigned int max)
{
	unsigned int strangers = 0;
	struct client *c, *next;

	cds_list_for_each_entry(c, &sh->clients, list)
		strangers += !c->session;
	cds_list_for_each_entry_safe(c, next, &sh->clients, list) {
		if (!c->session && (strangers-- > STRANGERS_MAX || sh->count > max))
			drop(sh, c, false);
	}
}

static struct client *accept_one(struct dmt_share *sh)
{
	int fd = accept4(sh->listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
	struct client *c = fd < 0 ? NULL : malloc(sizeof(*c));

	if (!c) {
		if (fd >= 0)
			close(fd);
		return NULL;
	}
	*c = (struct client){ .fd = fd };
	cds_list_add_tail(&c->list, &sh->clients);
	sh->count++;
	return c;
}

static bool has_sent(struct client *c, __u64 round)
{
	if (!c->round && recv(c->fd, &c->round, sizeof(c->round), 0) != sizeof(c->round))
		c->round = 0;
	return !c->session && c->round == round;
}

/* The client has connected and written before it sent the JOIN. */
static struct client *find_client(struct dmt_share *sh, __u64 round)
{
	unsigned int max = connections_max(), i;
	struct client *c;

	cds_list_for_each_entry(c, &sh->clients, list) {
		if (has_sent(c, round))
			return c;
	}
	for (i = 0; i <= SOMAXCONN && (c = accept_one(sh)); i++) {
		if (has_sent(c, round) && sh->count <= max)
			return c;
		drop_excess(sh, max);
	}
	return NULL;
}

void dmt_share_admit(struct dmt_share *sh, const struct dmt_state *s, const struct dmt_msg *join)
{
	struct client *c, *next;

	cds_list_for_each_entry_safe(c, next, &sh->clients, list) {
		if (c->session == join->session)
			drop(sh, c, false);
	}
	c = sh->id && join->ref ? find_client(sh, join->ref) : NULL;
	if (!c)
		return;
	c->session = join->session;
	c->joined = (struct dmt_notice){
		DMT_LAYOUT, s->version, dmt_journal_head(&s->store.journal)->seq,
	};
	c->due = true;
	sh->due = true;
}

/* A descriptor in a socket keeps its arena allocated, so a stopped client gets no second one. */
static bool send_arena(struct client *c, const struct dmt_arena *arena)
{
	int queued;

	c->due = ioctl(c->fd, SIOCOUTQ, &queued) || queued || !send_notice(c, arena->fd);
	return !c->due;
}

/* Returns the bell to ring for it, as a set */
static __u64 update_client(struct dmt_share *sh, struct client *c, const struct dmt_state *s)
{
	const struct dmt_arena *arena = dmt_state_arena(s);
	bool ended = sh->departures != s->departures && !dmt_state_member(s, c->session);
	__u64 bell = 1ULL << dmt_bell_of(c->session);

	if (ended || arena->fd < 0) {
		drop(sh, c, ended);
		return bell;
	}
	c->due |= arena != sh->arena;
	if (!c->due)
		return 0;
	if (send_arena(c, arena))
		return bell;
	sh->due = true;
	return 0;
}

void dmt_share_update(struct dmt_share *sh, const struct dmt_state *s)
{
	struct client *c, *next;
	__u64 bells = 0;

	if (!sh->id ||
	    (!sh->due && sh->arena == dmt_state_arena(s) && sh->departures == s->departures))
		return;
	sh->due = false;
	cds_list_for_each_entry_safe(c, next, &sh->clients, list)
		bells |= c->session ? update_client(sh, c, s) : 0;
	announce_notices(sh, bells);
	sh->departures = s->departures;
	dmt_arena_get(dmt_state_arena(s));
	dmt_arena_put(sh->arena);
	sh->arena = dmt_state_arena(s);
}

void dmt_share_drop_all(struct dmt_share *sh, bool ended)
{
	struct client *c, *next;
	unsigned int i;

	cds_list_for_each_entry_safe(c, next, &sh->clients, list)
		drop(sh, c, ended);
	for (i = 0; sh->id && i <= SOMAXCONN && (c = accept_one(sh)); i++)
		drop(sh, c, false);
	announce_notices(sh, ~0ULL);
	dmt_arena_put(sh->arena);
	sh->arena = NULL;
}

void dmt_share_close(struct dmt_share *sh)
{
	if (sh->listener >= 0)
		close(sh->listener);
	sh->id = 0;
	dmt_share_drop_all(sh, false);
}

bool dmt_share_is_connected(const struct dmt_share *sh, __u64 session)
{
	const struct client *c;

	cds_list_for_each_entry(c, &sh->clients, list) {
		if (c->session == session)
			return !poll(&(struct pollfd){ .fd = c->fd }, 1, 0);
	}
	return false;
}
