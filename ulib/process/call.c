// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: process scope: requests and replies
 *
 *	client->pending --.   .---- server->serving
 *	                   call -----> request, queued at the server or being served
 *	                                  '--> failure, the preallocated failure notice
 *
 * A struct call exists while its request is in flight. It is protected by the ring's calls_lock,
 * and only the two lists point to it. A reply looks its capability up in the server's own list, so
 * a capability works only once and only for that server. The failure notice is allocated with the
 * request and needs no queue space, so a call can always be completed.
 *
 * A member removes itself from all lists before it leaves the ring. So under calls_lock, every
 * listed member is alive. The sender of a one-way request is looked up by ID under RCU.
 *
 * Threads: any. The client's receive side checks the deadlines.
 */
#define _LGPL_SOURCE
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "../clock.h"
#include "services.h"

/* ---- unicasts ---- */

struct unicast *dmring_process_new_unicast(__u16 type, const void *data, size_t len)
{
	struct unicast *u = malloc(sizeof(*u) + len);

	if (!u)
		return NULL;
	memset(u, 0, sizeof(*u));
	u->p.refs = 1;
	u->p.len = len;
	u->p.type = type;
	if (data && len)
		memcpy(u->p.data, data, len);
	return u;
}

static struct unicast *new_empty_reply(void)
{
	return dmring_process_new_unicast(DMRING_REC_REPLY, NULL, 0);
}

static struct unicast *get_unicast(struct unicast *u)
{
	__atomic_add_fetch(&u->p.refs, 1, __ATOMIC_RELAXED);
	return u;
}

static void put_unicast(struct unicast *u)
{
	dmring_process_put_packet(&u->p);
}

void dmring_process_post(struct process_member *m, struct queue_entry *entry, struct unicast *u)
{
	dmring_process_enqueue(m, entry, &get_unicast(u)->p, false);
	dmring_process_wake_reader(m);
	dmring_process_signal(m);
}

static struct unicast *new_failure(const struct dmring_in_request *q)
{
	struct dmring_ev ev = {
		.what = DMRING_EV_UNDELIVERED,
		.arg = q->cookie,
	};
	struct unicast *failure;

	if (q->flags & DMRING_REQUEST_RECEIPT)
		ev.arg = 0;
	if (q->flags & DMRING_REQUEST_ONE_WAY)
		return dmring_process_new_unicast(DMRING_REC_EVENT, &ev, sizeof(ev));
	failure = new_empty_reply();
	if (failure)
		failure->ref = q->cookie;
	return failure;
}

/* As on a kernel ring, a sender with RETURN alone wants its job back instead. */
static bool outlasts_server(__u32 flags)
{
	if (!(flags & DMRING_REQUEST_ONE_WAY) || flags & DMRING_REQUEST_EACH)
		return false;
	return !(flags & DMRING_REQUEST_RETURN) || flags & DMRING_REQUEST_QUEUE;
}

struct unicast *dmring_process_new_request(struct process_member *m,
					   const struct dmring_in_request *q, const void *data,
					   size_t len)
{
	struct unicast *u = dmring_process_new_unicast(DMRING_REC_REQUEST, data, len);

	if (!u)
		return NULL;
	u->failure = new_failure(q);
	if (!u->failure) {
		put_unicast(u);
		return NULL;
	}
	u->flags = q->flags & (DMRING_REQUEST_FLAGS | HEADERS_MASK);
	u->from = m->r.id;
	u->cookie = q->cookie;
	u->deadline = q->flags & DMRING_REQUEST_RECEIPT ? 0 : q->deadline;
	if (outlasts_server(q->flags))
		strcpy(u->job.service, q->service);
	return u;
}

/* Send the failure notice of @request to @to, at most once and even if the queue is full */
static void send_failure(struct process_member *to, struct unicast *request, int error, __u32 flags)
{
	struct unicast *failure = request->failure;
	struct dmring_ev *ev;

	if (!failure)
		return;
	request->failure = NULL;
	if (failure->p.type == DMRING_REC_EVENT) {
		ev = (struct dmring_ev *)failure->p.data;
		ev->reason = error;
		ev->arg2 = flags;
		__atomic_add_fetch(&to->undelivered, 1, __ATOMIC_RELAXED);
	} else {
		failure->error = -error;
		failure->flags = DMRING_REPLY_RING | flags;
	}
	__atomic_add_fetch(&to->load, ONE_MESSAGE + cost(failure->p.len), __ATOMIC_ACQUIRE);
	dmring_process_post(to, &failure->entry, failure);
	put_unicast(failure);
}

/* ---- calls ---- */

static struct call *find_call(struct process_member *server, __u64 cap)
{
	struct call *c;

	cds_list_for_each_entry(c, &server->serving, of_server) {
		if (c->request->ref == cap)
			return c;
	}
	return NULL;
}

static void assign_server(struct call *c, struct process_member *server)
{
	c->server = server;
	cds_list_add_tail(&c->of_server, &server->serving);
	server->serving_count++;
}

static void unassign_server(struct call *c)
{
	cds_list_del(&c->of_server);
	c->server->serving_count--;
}

static void del_call(struct call *c)
{
	struct process_ring *ring = c->client->ring;

	unassign_server(c);
	cds_list_del(&c->of_client);
	put_unicast(c->request);
	free(c);
	/* The server can now take another request. */
	dmring_process_wake_senders(ring);
}

static void fail_call(struct call *c, int error, __u32 flags)
{
	send_failure(c->client, c->request, error, flags);
	del_call(c);
}

/*
 * Wake a sleeping reader, so that it shortens its timeout to the new deadline. dmring_call() needs
 * no wake-up, because it has not started to sleep.
 */
static void set_deadline(struct process_member *m, const struct unicast *request)
{
	__u64 at = request->deadline;

	if (!at || (m->next_deadline && m->next_deadline <= at))
		return;
	store_relaxed(&m->next_deadline, at);
	if (!(request->cookie & SYNC_COOKIE))
		dmring_process_set_signal(m);
}

static int begin_call(struct process_member *m, struct offer *o, struct unicast *u)
{
	struct call *c = malloc(sizeof(*c));
	struct process_member *to;

	if (!c)
		return dmring_fail(-ENOMEM, "cannot send the request: out of memory");
	to = dmring_process_choose_server(o, u);
	if (!to) {
		free(c);
		return -EAGAIN;
	}
	u->ref = ++m->ring->caps;
	c->request = get_unicast(u);
	c->client = m;
	cds_list_add_tail(&c->of_client, &m->pending);
	assign_server(c, to);
	set_deadline(m, u);
	dmring_process_post(to, &u->entry, u);
	return 0;
}

static int send_to_one(struct offer *o, struct unicast *u)
{
	struct process_member *to = dmring_process_choose_server(o, u);

	if (!to)
		return -EAGAIN;
	dmring_process_post(to, &u->entry, u);
	return 0;
}

static int send_to_each(struct process_member *m, struct offer *o, struct unicast *u)
{
	struct queue_entry *entry;
	struct server *s;
	size_t n = 0;

	cds_list_for_each_entry(s, &o->servers, node)
		n++;
	entry = malloc(n * sizeof(*entry));
	if (!entry)
		return dmring_fail(-ENOMEM, "cannot send the request: out of memory");
	u->p.entries = entry;
	if (!dmring_process_take_space_all(m, o, cost(u->p.len)))
		return -EAGAIN;
	cds_list_for_each_entry(s, &o->servers, node) {
		if (s->m != m)
			dmring_process_post(s->m, entry++, u);
	}
	return 0;
}

static int request_locked(struct process_member *m, const struct dmring_in_request *q,
			  struct unicast *u)
{
	struct offer *o = dmring_process_find_offer(m->ring, q->service);

	u->is_own = dmring_process_is_for_self(o, m, q->flags);
	if (!u->is_own && (!o || !dmring_process_has_other(o, m)))
		return -ESRCH;

	u->service = o->handle;
	if (u->flags & DMRING_REQUEST_EACH)
		return send_to_each(m, o, u);
	if (u->flags & DMRING_REQUEST_ONE_WAY)
		return send_to_one(o, u);
	return begin_call(m, o, u);
}

static void record_blocked(struct process_member *m, const struct dmring_in_request *q, size_t len,
			   int err)
{
	m->blocked.type = 0;
	if (err != -EAGAIN)
		return;
	m->blocked.type = DMRING_REC_REQUEST;
	m->blocked.len = len;
	m->blocked.flags = q->flags;
	strcpy(m->blocked.service, q->service);
}

/* A handover needs no queue space, like a failure notice. @error is 0 or -ESRCH. */
static void send_handover(struct process_member *m, struct unicast *handover, __u64 cookie,
			  int error)
{
	handover->ref = cookie;
	handover->error = error;
	handover->flags = error ? DMRING_REPLY_RING : 0;
	__atomic_add_fetch(&m->load, ONE_MESSAGE + cost(0), __ATOMIC_ACQUIRE);
	dmring_process_post(m, &handover->entry, handover);
}

static int start_request(struct process_member *m, const struct dmring_in_request *q,
			 struct unicast *u, struct unicast *handover)
{
	int ret;

	pthread_mutex_lock(&m->ring->calls_lock);
	ret = request_locked(m, q, u);
	if (handover && (!ret || ret == -ESRCH))
		send_handover(m, handover, q->cookie, ret);
	else if (ret == -ESRCH)
		send_failure(m, u, ESRCH, 0);
	pthread_mutex_unlock(&m->ring->calls_lock);

	return ret == -ESRCH ? 0 : ret;
}

int dmring_process_request(struct dmring *r, const struct dmring_in_request *q, const void *data,
			   size_t len)
{
	struct process_member *m = process_member(r);
	bool wants_handover = q->flags & DMRING_REQUEST_RECEIPT;
	struct unicast *handover = wants_handover ? new_empty_reply() : NULL;
	struct unicast *u = handover || !wants_handover ?
			    dmring_process_new_request(m, q, data, len) : NULL;
	int ret = u ? start_request(m, q, u, handover) :
		      dmring_fail(-ENOMEM, "cannot send the request: out of memory");

	if (u)
		put_unicast(u);
	if (handover)
		put_unicast(handover);
	record_blocked(m, q, len, ret);
	return ret;
}

/* ---- completion ---- */

static int reply_locked(struct process_member *m, __u64 cap, struct unicast *u)
{
	struct call *c = find_call(m, cap);

	if (!c)
		return dmring_fail(-ESTALE,
				   "cannot reply: no such request is pending at this member; it may have timed out");
	/* A connection takes its replies out of turn, so unread messages must not displace them. */
	if (c->client->r.flags & IN_CONNECTION && !(u->flags & DMRING_REPLY_MORE)) {
		__atomic_add_fetch(&c->client->load, ONE_MESSAGE + cost(u->p.len),
				   __ATOMIC_ACQUIRE);
	} else if (!dmring_process_take_space(c->client, cost(u->p.len), 1)) {
		fail_call(c, ENOBUFS, DMRING_REPLY_UNKNOWN);
		return 0;
	}
	u->ref = c->request->cookie;
	dmring_process_post(c->client, &u->entry, u);
	if (!(u->flags & DMRING_REPLY_MORE))
		del_call(c);
	return 0;
}

int dmring_process_reply(struct dmring *r, const struct dmring_in_reply *p, const void *data,
			 size_t len)
{
	struct process_member *m = process_member(r);
	struct unicast *u = dmring_process_new_unicast(DMRING_REC_REPLY, data, len);
	int ret;

	if (!u)
		return dmring_fail(-ENOMEM, "cannot send the reply: out of memory");
	u->error = -(int)p->error;
	u->flags = p->flags;
	pthread_mutex_lock(&m->ring->calls_lock);
	ret = reply_locked(m, p->cap, u);
	pthread_mutex_unlock(&m->ring->calls_lock);
	put_unicast(u);
	return ret;
}

void dmring_process_expire(struct process_member *m)
{
	__u64 now = now_ns(), next = 0, at;
	struct call *c, *n;

	pthread_mutex_lock(&m->ring->calls_lock);
	cds_list_for_each_entry_safe(c, n, &m->pending, of_client) {
		at = c->request->deadline;
		if (at && at <= now)
			fail_call(c, ETIMEDOUT, DMRING_REPLY_UNKNOWN);
		else if (at && (!next || at < next))
			next = at;
	}
	store_relaxed(&m->next_deadline, next);
	pthread_mutex_unlock(&m->ring->calls_lock);
}

void dmring_process_notify_sender(struct process_ring *ring, struct unicast *request, int error)
{
	struct snapshot *s = get_members(ring);
	size_t i;

	for (i = 0; i < s->members; i++) {
		if (s->m[i]->r.id == request->from)
			send_failure(s->m[i], request, error, 0);
	}
	put_members(ring, s);
}

/* Pick another server for a request that @m has not read, and reserve space there; or NULL */
static struct process_member *other_server(struct process_member *m, const struct unicast *u)
{
	struct offer *o = dmring_process_find_offer_by_handle(m->ring, u->service);

	if (!o || !(u->flags & DMRING_REQUEST_IDEMPOTENT) || u->flags & DMRING_REQUEST_EACH)
		return NULL;
	return dmring_process_choose_server(o, u);
}

/* Reroute or fail an unread request of @m, which is leaving */
static void reroute(struct process_member *m, struct queue_entry *entry)
{
	struct unicast *u = unicast(entry->p);
	struct call *c = u->ref ? find_call(m, u->ref) : NULL;
	struct process_member *to = NULL;

	if (c || !u->ref)
		to = other_server(m, u);
	if (to && c) {
		unassign_server(c);
		assign_server(c, to);
	}
	if (to)
		dmring_process_post(to, entry, u);
	else if (c)
		fail_call(c, EOWNERDEAD, 0);
	else if (!u->ref)
		dmring_process_notify_sender(m->ring, u, EOWNERDEAD);
	put_unicast(u);	/* the reference that the queue of @m held */
}

void dmring_process_end_calls_locked(struct process_member *m, struct cds_list_head *jobs)
{
	struct queue_entry *entry;
	struct call *c, *n;

	dmring_process_withdraw_all(m);
	cds_list_for_each_entry_safe(c, n, &m->pending, of_client)
		del_call(c);

	while ((entry = dmring_process_extract(m, DMRING_REC_REQUEST, 0))) {
		if (*unicast(entry->p)->job.service)
			cds_list_add(&unicast(entry->p)->job.of_service, jobs);
		else
			reroute(m, entry);
	}

	cds_list_for_each_entry_safe(c, n, &m->serving, of_server)
		fail_call(c, EOWNERDEAD, DMRING_REPLY_UNKNOWN);
}
