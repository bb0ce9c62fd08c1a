// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Locks for HTTP clients
 *
 * A client's lock is a table entry with a time to live, which the client renews through any
 * gateway. It is not a lease, an entry that ends with its writer, because the client may outlive
 * the gateway. The client counts the time from when it sent its request, so a delayed response
 * cannot promise too much.
 *
 * The gateway first takes the key as a lease, because that waits for a previous holder whose host
 * is cut off. The lease's version is the fencing token. It then replaces the lease with the entry.
 */
#include <poll.h>

#include "httpd/httpd.h"
#include "table.h"

#define BODY_MAX	1024
#define TTL_MS		10000	/* a lock's time to live without the parameter "ttl" */
#define POLL_S		1.0	/* interval to look for departed clients, and to retry undo() */

/**
 * struct waiter - a request for a lock; a worker uses @key and all below it while @running is set
 * @link: in @waiters, once the body has arrived
 * @req: NULL after the response, or after the client has disconnected
 * @tried: take() has run. Until then the local replica is not trusted, as it may lag a release
 * @needs_undo: the table may hold a lease or a lock that the client does not know about
 * @held_ms: how long after its request the client holds the lock
 */
struct waiter {
	struct transaction t;
	struct replica_watcher watcher;
	GList link;
	struct ev_timer timer;
	struct request *req;
	double deadline;
	bool running;
	bool tried;

	GString *key;
	GString *body;
	__u64 ttl_ms;
	double arrived;
	bool needs_undo;
	__u64 token;
	__u64 held_ms;
};

/*
 * This queue has the oldest request first. Only the first waiter for a key acts. So if this gateway
 * has a lease on the key, the lease belongs to that waiter.
 */
static GQueue waiters;

__u64 lock_ttl_ms(const struct dmring_entry *e, __u64 token)
{
	__u64 holder, ttl_ms;

	return table_lock_parse(e, &holder, &ttl_ms) && holder == token ? ttl_ms : 0;
}

void lock_respond(struct request *req, __u64 token, __u64 held_ms)
{
	g_autofree char *text = g_strdup_printf("{\"token\":%llu,\"held\":%llu.%03llu}\n", token,
						held_ms / 1000, held_ms % 1000);

	request_respond(req, HTTP_OK, TYPE_JSON, text, strlen(text));
}

/* ---- These functions run in a worker thread. ---- */

/* A lock needs a keeper, which stores the table. Otherwise both could end with this process. */
static int check_keepers(struct transaction *t)
{
	__s64 version = dmring_table_wait(t->replica->table, 0, transaction_left_ms(t));
	int count = version < 0 ? version : dmring_table_keepers(t->replica->table, NULL, 0);

	if (count)
		return MIN(count, 0);
	t->reason = g_strdup("locks need a table with a keeper; see \"ringctl table keep\"");
	return -EOPNOTSUPP;
}

static __s64 replace_lease(struct waiter *w)
{
	g_autoptr(GString) value = g_string_new(NULL);

	g_string_printf(value, TABLE_LOCK_FORMAT, w->token, w->ttl_ms);
	g_string_append_len(value, w->body->str, w->body->len);
	w->held_ms = (__u64)((now() - w->arrived) * 1000) + w->ttl_ms;
	return dmring_table_put_ttl(w->t.replica->table, w->key->str, w->key->len, value->str,
				    value->len, w->token, w->ttl_ms, transaction_left_ms(&w->t));
}

static __s64 take(struct transaction *t)
{
	struct waiter *w = container_of(t, struct waiter, t);
	__s64 token = check_keepers(t) ?:
		      dmring_table_put_if(t->replica->table, w->key->str, w->key->len, "", 0,
					  DMRING_TABLE_ABSENT, DMRING_TABLE_LEASE,
					  transaction_left_ms(t));

	w->needs_undo = token > 0 || token == -EINPROGRESS;
	w->token = MAX(token, 0);
	return token < 0 ? token : replace_lease(w);
}

/* Removes the lease or lock that take() may have left. A sync has made take()'s writes final. */
static int undo(struct transaction *t, struct dmring_txn *txn)
{
	struct waiter *w = container_of(t, struct waiter, t);
	struct dmring_table_info info;
	struct dmring_entry e;
	int err = dmring_table_stat(t->replica->table, &info, sizeof(info)) ?:
		  dmring_txn_get(txn, w->key->str, w->key->len, &e);

	if (err)
		return err == -ENOENT ? TRANSACTION_DECLINED : err;
	if (e.owner ? e.owner != info.session : !lock_ttl_ms(&e, w->token))
		return TRANSACTION_DECLINED;
	return dmring_txn_del(txn, e.key, e.key_len);
}

/* ---- These functions run in the event loop. ---- */

static struct waiter *first_for_key(const struct waiter *like)
{
	struct waiter *w;
	GList *link;

	for (link = waiters.head; link; link = link->next) {
		w = link->data;
		if (w->t.replica == like->t.replica && g_string_equal(w->key, like->key))
			return w;
	}
	return NULL;
}

static void free_waiter(struct waiter *w)
{
	ev_timer_stop(EV_DEFAULT, &w->timer);
	replica_put(w->t.replica);
	g_free(w->t.reason);
	g_string_free(w->key, true);
	g_string_free(w->body, true);
	g_free(w);
}

static void leave(struct waiter *w)
{
	struct waiter *next;

	g_queue_unlink(&w->t.replica->watchers, &w->watcher.link);
	g_queue_unlink(&waiters, &w->link);
	next = first_for_key(w);
	if (next)
		timer_set(&next->timer, 0);
	free_waiter(w);
}

/* Detaches the request from its waiter. The caller must then respond to it. */
static struct request *take_request(struct waiter *w)
{
	w->req->state = NULL;
	return g_steal_pointer(&w->req);
}

/* Fails the request if its client has disconnected, even if the loop has not noticed that yet. */
static void check_client(struct waiter *w)
{
	if (w->req && poll(&(struct pollfd){ request_fd(w->req), POLLRDHUP, 0 }, 1, 0) > 0)
		request_fail(take_request(w), -ECONNRESET, "the client closed the connection");
}

static void on_taken(struct transaction *t)
{
	struct waiter *w = container_of(t, struct waiter, t);

	w->running = false;
	w->tried = true;
	check_client(w);
	if (w->req && !t->result) {
		w->needs_undo = false;
		lock_respond(take_request(w), w->token, w->held_ms);
	} else if (w->req && t->result != -EAGAIN) {
		request_fail(take_request(w), t->result, t->reason);
	}
	timer_set(&w->timer, 0);
}

static void on_undone(struct transaction *t)
{
	struct waiter *w = container_of(t, struct waiter, t);

	w->running = false;
	w->needs_undo = t->result < 0 && t->result != -ENOTCONN;
	timer_set(&w->timer, w->needs_undo ? POLL_S : 0);
}

static void start(struct waiter *w)
{
	w->running = true;
	w->t.run = undo;
	w->t.call = w->needs_undo ? NULL : take;
	w->t.done = w->needs_undo ? on_undone : on_taken;
	w->t.syncs = w->needs_undo;
	transaction_start(&w->t);
}

/* Should @w try to take the lock? After a read error it does too, and take() reports the error. */
static bool may_be_free(const struct waiter *w)
{
	return first_for_key(w) == w &&
	       (!w->tried ||
		dmring_table_get(w->t.replica->table, w->key->str, w->key->len, NULL, 0, NULL) < 0);
}

static void on_timer(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	struct waiter *w = container_of(timer, struct waiter, timer);
	bool late = now() >= w->deadline;

	if (w->running)
		return;
	check_client(w);
	if (w->req && httpd_is_draining())
		request_fail(take_request(w), -ESHUTDOWN, "the gateway is shutting down");
	if (w->req && late && (w->tried || !may_be_free(w)))
		request_reject(take_request(w), HTTP_CONFLICT,
			       "the lock is held by somebody else");
	if (w->needs_undo || (w->req && may_be_free(w)))
		start(w);
	else if (w->req)
		timer_set(timer, MIN(w->deadline - now(), POLL_S));
	else
		leave(w);
}

static void on_change(struct replica_watcher *watcher, const struct change *c)
{
	struct waiter *w = container_of(watcher, struct waiter, watcher);
	bool concerned = !c->entries.count;
	const struct dmring_entry *e;

	for (e = c->entries.at; !concerned && e < c->entries.at + c->entries.count; e++)
		concerned = !e->value && e->key_len == w->key->len &&
			    !memcmp(e->key, w->key->str, e->key_len);
	if (concerned)
		timer_set(&w->timer, 0);
}

static void on_body(struct request *req)
{
	struct waiter *w = req->state;

	g_string_append_len(w->body, req->body->str, req->body->len);
	w->link.data = w;
	g_queue_push_tail_link(&waiters, &w->link);
	g_queue_push_tail_link(&w->t.replica->watchers, &w->watcher.link);
	timer_set(&w->timer, 0);
}

static void on_end(struct request *req)
{
	struct waiter *w = req->state;

	if (w && w->link.data)
		w->req = NULL;
	else if (w)
		free_waiter(w);
}

void lock_open(struct request *req, struct replica *r, const struct query *q)
{
	static const struct request_ops ops = { .body = on_body, .end = on_end };
	struct waiter *w;

	if (!request_set_handler(req, &ops, BODY_MAX, BODY_MAX))
		return;
	w = g_new(struct waiter, 1);
	*w = (struct waiter){
		.t.replica = replica_get(r), .t.commits = true, .watcher.changed = on_change,
		.req = req, .key = g_string_new_len(q->key->str, q->key->len),
		.body = g_string_new(NULL), .ttl_ms = q->ttl_ms ?: TTL_MS, .arrived = now(),
		.deadline = now() + (q->given & QUERY_WAIT ? q->wait : ringapp_opts.timeout),
	};
	ev_init(&w->timer, on_timer);
	req->state = w;
}
