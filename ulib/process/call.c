// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: process scope: services, requests and replies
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
#include "process.h"

/* A member in an offer's list of servers */
struct server {
	struct cds_list_head node;
	struct process_member *m;
};

/**
 * struct offer - a service; calls_lock
 * @node: in the ring's offers
 * @hash_node: in the ring's by_name
 * @servers: never empty; in round-robin order, next server first
 * @handle: the service number
 * @name: the service name
 */
struct offer {
	struct cds_list_head node;
	struct cds_hlist_node hash_node;
	struct cds_list_head servers;
	__u32 handle;
	char name[DMRING_NAME_SIZE];
};

/**
 * struct call - a request in flight; calls_lock
 * @of_client: node in the client's pending list
 * @of_server: node in the server's serving list
 * @request: holds a reference; its ref is the capability
 */
struct call {
	struct cds_list_head of_client;
	struct cds_list_head of_server;
	struct process_member *client;
	struct process_member *server;
	struct unicast *request;
};

/* ---- unicasts ---- */

static struct unicast *new_unicast(__u16 type, const void *data, size_t len)
{
	struct unicast *u = malloc(sizeof(*u) + len);

	if (!u)
		return NULL;
	memset(u, 0, sizeof(*u));
	u->p.refs = 1;
	u->p.len = len;
	u->p.type = type;
	if (len)
		memcpy(u->p.data, data, len);
	return u;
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

/* Queue a reference for @m and wake it regardless of its threshold. The space is reserved. */
static void post(struct process_member *m, struct queue_entry *entry, struct unicast *u)
{
	dmring_process_enqueue(m, entry, &get_unicast(u)->p, false);
	dmring_process_kick(m);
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
		return new_unicast(DMRING_REC_EVENT, &ev, sizeof(ev));
	failure = new_unicast(DMRING_REC_REPLY, NULL, 0);
	if (failure)
		failure->ref = q->cookie;
	return failure;
}

static struct unicast *new_request(struct process_member *m, const struct dmring_in_request *q,
				   const void *data, size_t len)
{
	struct unicast *u = new_unicast(DMRING_REC_REQUEST, data, len);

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
	post(to, &failure->entry, failure);
	put_unicast(failure);
}

/* ---- services ---- */

static struct cds_hlist_head *bucket_of(struct process_ring *ring, const char *name)
{
	return &ring->by_name[name_hash(name) % OFFER_BUCKETS];
}

static struct offer *find_offer(struct process_ring *ring, const char *name)
{
	struct offer *o;

	cds_hlist_for_each_entry_2(o, bucket_of(ring, name), hash_node) {
		if (!strcmp(o->name, name))
			return o;
	}
	return NULL;
}

static struct offer *find_offer_by_handle(struct process_ring *ring, __u32 handle)
{
	struct offer *o;

	cds_list_for_each_entry(o, &ring->offers, node) {
		if (o->handle == handle)
			return o;
	}
	return NULL;
}

static struct server *find_server(struct offer *o, const struct process_member *m)
{
	struct server *s;

	cds_list_for_each_entry(s, &o->servers, node) {
		if (s->m == m)
			return s;
	}
	return NULL;
}

static struct offer *new_offer(struct process_ring *ring, const char *name)
{
	struct offer *o = calloc(1, sizeof(*o));

	if (!o)
		return NULL;
	CDS_INIT_LIST_HEAD(&o->servers);
	o->handle = ++ring->handles;
	strcpy(o->name, name);
	cds_list_add_tail(&o->node, &ring->offers);
	cds_hlist_add_head(&o->hash_node, bucket_of(ring, name));
	ring->offer_count++;
	return o;
}

static void drop_offer_if_empty(struct process_ring *ring, struct offer *o)
{
	if (!cds_list_empty(&o->servers))
		return;
	cds_list_del(&o->node);
	cds_hlist_del(&o->hash_node);
	ring->offer_count--;
	free(o);
}

static void del_server(struct process_ring *ring, struct offer *o, struct server *s)
{
	cds_list_del(&s->node);
	free(s);
	drop_offer_if_empty(ring, o);
}

static int offer_locked(struct process_member *m, const char *name, __u32 *handle)
{
	struct offer *o = find_offer(m->ring, name);
	struct server *s;

	if (o && find_server(o, m))
		return dmring_fail(-EEXIST, "this member already offers service \"%s\"", name);
	if (!o && m->ring->offer_count == DMRING_OFFERS_MAX)
		return dmring_fail(-ENOSPC, "cannot offer \"%s\": too many services (at most %d)",
				   name, DMRING_OFFERS_MAX);
	s = malloc(sizeof(*s));
	if (s && !o)
		o = new_offer(m->ring, name);
	if (!s || !o) {
		free(s);
		return dmring_fail(-ENOMEM, "cannot offer the service: out of memory");
	}
	s->m = m;
	cds_list_add(&s->node, &o->servers);
	*handle = o->handle;
	return 0;
}

static int withdraw_locked(struct process_member *m, const char *name)
{
	struct offer *o = find_offer(m->ring, name);
	struct server *s = o ? find_server(o, m) : NULL;

	if (!s)
		return dmring_fail(-ENOENT, "this member does not offer service \"%s\"", name);
	del_server(m->ring, o, s);
	return 0;
}

int dmring_process_offer(struct dmring *r, const char *service, bool end, __u32 *handle)
{
	struct process_member *m = process_member(r);
	int ret;

	pthread_mutex_lock(&m->ring->calls_lock);
	ret = end ? withdraw_locked(m, service) : offer_locked(m, service, handle);
	pthread_mutex_unlock(&m->ring->calls_lock);
	/* The set of servers has changed, so blocked clients must check again. */
	dmring_process_wake_senders(m->ring);
	return ret;
}

/* Whether the service has a server other than @m */
static bool has_other(const struct offer *o, const struct process_member *m)
{
	struct server *s;

	cds_list_for_each_entry(s, &o->servers, node) {
		if (s->m != m)
			return true;
	}
	return false;
}

static bool takes_calls(const struct process_member *m)
{
	return m->serving_count < m->max_requests &&
	       !(load_relaxed(&m->paused) & DMRING_PAUSE_REQUESTS);
}

/* Paused messages fill the queue, and must not keep the requests out. */
static __u64 queues_of(const struct process_member *m)
{
	return load_relaxed(&m->paused) == DMRING_PAUSE_MESSAGES ? 2 : 1;
}

/*
 * Pick the next server with space, round-robin, and reserve the space. NULL if all are full. A
 * server's own request ignores its limit, because its handlers may be waiting for the reply.
 */
static struct process_member *choose_server(struct offer *o, const struct unicast *u)
{
	struct server *s;

	cds_list_for_each_entry(s, &o->servers, node) {
		if (s->m->r.id == u->from && !u->is_own)
			continue;
		if (!(u->is_own || takes_calls(s->m)) ||
		    !dmring_process_take_space(s->m, cost(u->p.len), queues_of(s->m))) {
			dmring_process_kick(s->m);
			continue;
		}
		cds_list_del(&s->node);
		cds_list_add_tail(&s->node, &o->servers);
		return s->m;
	}
	return NULL;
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
	to = choose_server(o, u);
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
	post(to, &u->entry, u);
	return 0;
}

static int send_to_one(struct offer *o, struct unicast *u)
{
	struct process_member *to = choose_server(o, u);

	if (!to)
		return -EAGAIN;
	post(to, &u->entry, u);
	return 0;
}

/* Reserve space at every server, or at none; returns whether it succeeded */
static bool take_space_all(struct process_member *m, struct offer *o, __u64 bytes)
{
	struct server *s, *full = NULL;

	cds_list_for_each_entry(s, &o->servers, node) {
		if (s->m != m && !dmring_process_take_space(s->m, bytes, queues_of(s->m))) {
			full = s;
			break;
		}
	}
	if (!full)
		return true;
	cds_list_for_each_entry(s, &o->servers, node) {
		if (s == full)
			break;
		if (s->m != m)
			__atomic_sub_fetch(&s->m->load, ONE_MESSAGE + bytes, __ATOMIC_RELEASE);
	}
	dmring_process_kick(full->m);
	dmring_process_wake_senders(m->ring);
	return false;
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
	if (!take_space_all(m, o, cost(u->p.len)))
		return -EAGAIN;
	cds_list_for_each_entry(s, &o->servers, node) {
		if (s->m != m)
			post(s->m, entry++, u);
	}
	return 0;
}

static bool is_for_self(const struct offer *o, const struct process_member *m, __u32 flags)
{
	flags &= DMRING_REQUEST_SELF | DMRING_REQUEST_EACH;
	return o && flags == DMRING_REQUEST_SELF && !has_other(o, m);
}

static int request_locked(struct process_member *m, const struct dmring_in_request *q,
			  struct unicast *u)
{
	struct offer *o = find_offer(m->ring, q->service);

	u->is_own = is_for_self(o, m, q->flags);
	if (!u->is_own && (!o || !has_other(o, m)))
		return -ESRCH;

	u->service = o->handle;
	if (u->flags & DMRING_REQUEST_EACH)
		return send_to_each(m, o, u);
	if (u->flags & DMRING_REQUEST_ONE_WAY)
		return send_to_one(o, u);
	return begin_call(m, o, u);
}

/* Whether any server (with DMRING_REQUEST_EACH: every server) has space for the blocked request */
static bool would_accept(struct process_member *m, struct offer *o)
{
	const struct blocked_send *q = &m->blocked;
	bool each = q->flags & DMRING_REQUEST_EACH;
	struct server *s;

	cds_list_for_each_entry(s, &o->servers, node) {
		if (s->m == m)
			continue;
		if ((each || takes_calls(s->m)) &&
		    fits(s->m, load_relaxed(&s->m->load), cost(q->len), queues_of(s->m))) {
			if (!each)
				return true;
		} else {
			dmring_process_kick(s->m);
			if (each)
				return false;
		}
	}
	return each;
}

bool dmring_process_can_request(struct process_member *m)
{
	struct offer *o;
	bool may;

	pthread_mutex_lock(&m->ring->calls_lock);
	o = find_offer(m->ring, m->blocked.service);
	if (is_for_self(o, m, m->blocked.flags))
		may = fits(m, load_relaxed(&m->load), cost(m->blocked.len), queues_of(m));
	else
		may = !o || !has_other(o, m) || would_accept(m, o);
	pthread_mutex_unlock(&m->ring->calls_lock);
	return may;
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

/* A receipt needs no queue space, like a failure notice. @error is 0 or -ESRCH. */
static void send_receipt(struct process_member *m, struct unicast *receipt, __u64 cookie, int error)
{
	receipt->ref = cookie;
	receipt->error = error;
	receipt->flags = error ? DMRING_REPLY_RING : 0;
	__atomic_add_fetch(&m->load, ONE_MESSAGE + cost(0), __ATOMIC_ACQUIRE);
	post(m, &receipt->entry, receipt);
}

static int start_request(struct process_member *m, const struct dmring_in_request *q,
			 struct unicast *u, struct unicast *receipt)
{
	int ret;

	pthread_mutex_lock(&m->ring->calls_lock);
	ret = request_locked(m, q, u);
	if (receipt && (!ret || ret == -ESRCH))
		send_receipt(m, receipt, q->cookie, ret);
	else if (ret == -ESRCH)
		send_failure(m, u, ESRCH, 0);
	pthread_mutex_unlock(&m->ring->calls_lock);

	return ret == -ESRCH ? 0 : ret;
}

int dmring_process_request(struct dmring *r, const struct dmring_in_request *q, const void *data,
			   size_t len)
{
	struct process_member *m = process_member(r);
	bool wants_receipt = q->flags & DMRING_REQUEST_RECEIPT;
	struct unicast *receipt = wants_receipt ? new_unicast(DMRING_REC_REPLY, NULL, 0) : NULL;
	struct unicast *u = receipt || !wants_receipt ? new_request(m, q, data, len) : NULL;
	int ret = u ? start_request(m, q, u, receipt) :
		      dmring_fail(-ENOMEM, "cannot send the request: out of memory");

	if (u)
		put_unicast(u);
	if (receipt)
		put_unicast(receipt);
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
	post(c->client, &u->entry, u);
	if (!(u->flags & DMRING_REPLY_MORE))
		del_call(c);
	return 0;
}

int dmring_process_reply(struct dmring *r, const struct dmring_in_reply *p, const void *data,
			 size_t len)
{
	struct process_member *m = process_member(r);
	struct unicast *u = new_unicast(DMRING_REC_REPLY, data, len);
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

static void withdraw_all(struct process_member *m)
{
	struct process_ring *ring = m->ring;
	struct offer *o, *n;
	struct server *s;

	cds_list_for_each_entry_safe(o, n, &ring->offers, node) {
		s = find_server(o, m);
		if (s)
			del_server(ring, o, s);
	}
}

/* Report a failed one-way request to its sender, if that is still a member */
static void notify_sender(struct process_ring *ring, struct unicast *request, int error)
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
	struct offer *o = find_offer_by_handle(m->ring, u->service);

	if (!o || !(u->flags & DMRING_REQUEST_IDEMPOTENT) || u->flags & DMRING_REQUEST_EACH)
		return NULL;
	return choose_server(o, u);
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
		post(to, entry, u);
	else if (c)
		fail_call(c, EOWNERDEAD, 0);
	else if (!u->ref)
		notify_sender(m->ring, u, EOWNERDEAD);
	put_unicast(u);	/* the reference that the queue of @m held */
}

void dmring_process_end_calls(struct process_member *m)
{
	struct queue_entry *entry;
	struct call *c, *n;

	pthread_mutex_lock(&m->ring->calls_lock);
	withdraw_all(m);
	cds_list_for_each_entry_safe(c, n, &m->pending, of_client)
		del_call(c);
	while ((entry = dmring_process_extract(m, DMRING_REC_REQUEST, 0)))
		reroute(m, entry);
	cds_list_for_each_entry_safe(c, n, &m->serving, of_server)
		fail_call(c, EOWNERDEAD, DMRING_REPLY_UNKNOWN);
	pthread_mutex_unlock(&m->ring->calls_lock);
}
