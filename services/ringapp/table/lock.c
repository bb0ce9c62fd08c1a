// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Locks for HTTP clients
 *
 * A client's lock is a table entry with a time to live, which the client renews through any
 * gateway. It is not a lease, an entry that ends with its writer, because the client may outlive
 * the gateway. The client counts the time from when it sent its request, so a delayed response
 * cannot promise too much.
 *
 * The gateway first takes the library's lock, a lease. So the client queues with all other
 * contenders, and waits for a previous holder whose host is cut off. The lease's version is the
 * fencing token. The gateway then replaces the lease with the entry.
 */
#include <poll.h>

#include "httpd/httpd.h"
#include "table.h"

#define TTL_MS		10000	/* a lock's time to live without the parameter "ttl" */
#define THREADS_MAX	32	/* waiters for one key that have a thread; the others follow */
#define POLL_S		1.0	/* interval to look for departed clients, and to retry undo() */

/**
 * struct waiter - a request for a lock; a worker uses @key and all below it while @running is set
 * @link: in @waiters, once the body has arrived
 * @number: rises along @waiters
 * @req: NULL after the response, or after the client has disconnected
 * @cancelled: atomic; set when @req becomes NULL, to end the wait in the worker
 * @needs_undo: the table may hold a lease or a lock that the client does not know about
 * @held_ms: how long after its request the client holds the lock
 */
struct waiter {
	struct transaction t;
	GList link;
	__u64 number;
	struct ev_timer timer;
	struct request *req;
	double deadline;
	bool running;
	int cancelled;

	GString *key;
	GString *body;
	__u64 ttl_ms;
	double arrived;
	bool needs_undo;
	__u64 token;
	__u64 held_ms;
};

static GQueue waiters;	/* the oldest request is first */
static __u64 arrivals;

__u64 lock_ttl_ms(const struct dmring_entry *e, __u64 token)
{
	__u64 holder, ttl_ms;

	return table_lock_parse(e, &holder, &ttl_ms) && holder == token ? ttl_ms : 0;
}

GString *lock_value(__u64 token, __u64 ttl_ms, const GString *body)
{
	GString *value = g_string_new(NULL);

	g_string_printf(value, TABLE_LOCK_FORMAT, token, ttl_ms);
	return g_string_append_len(value, body->str, body->len);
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
	g_autoptr(GString) value = lock_value(w->token, w->ttl_ms, w->body);

	w->held_ms = (__u64)((now() - w->arrived) * 1000) + w->ttl_ms;
	return dmring_table_put_ttl(w->t.replica->table, w->key->str, w->key->len, value->str,
				    value->len, w->token, w->ttl_ms, transaction_left_ms(&w->t));
}

/* Returns the token, or -errno. */
static __s64 wait_for_lease(struct waiter *w)
{
	struct dmring_table *table = w->t.replica->table;
	__s64 ret = dmring_table_lock_unless(table, w->key->str, w->key->len, "", 0,
					     MAX(w->deadline - now(), 0) * 1000, &w->cancelled);

	w->t.deadline = now() + ringapp_opts.timeout;
	return ret;
}

static __s64 take(struct transaction *t)
{
	struct waiter *w = container_of(t, struct waiter, t);
	__s64 token = check_keepers(t) ?: wait_for_lease(w);

	w->needs_undo = token > 0 || token == -EINPROGRESS;
	w->token = MAX(token, 0);
	if (token < 0)
		return token;

	/* This thread goes on to serve other clients. */
	dmring_table_lock_leave(t->replica->table, w->key->str, w->key->len, token);
	return replace_lease(w);
}

/*
 * Removes the lease or lock that take() may have left. A sync has made take()'s writes final. If
 * the lease is that of another waiter, that waiter's replace_lease() fails, and it waits again.
 */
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

/* Returns the waiter for the key of @like that has @place such waiters before it, or NULL. */
static struct waiter *find_waiter(const struct waiter *like, unsigned int place)
{
	struct waiter *w;
	GList *link;

	for (link = waiters.head; link; link = link->next) {
		w = link->data;
		if (w->t.replica == like->t.replica && g_string_equal(w->key, like->key) &&
		    !place--)
			return w;
	}
	return NULL;
}

static bool may_have_thread(const struct waiter *w)
{
	const struct waiter *last = find_waiter(w, THREADS_MAX - 1);

	return !last || w->number <= last->number;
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

	g_queue_unlink(&waiters, &w->link);
	next = find_waiter(w, THREADS_MAX - 1);
	if (next)
		timer_set(&next->timer, 0);
	free_waiter(w);
}

/* Detaches the request from its waiter. The caller must then respond to it. */
static struct request *take_request(struct waiter *w)
{
	w->req->state = NULL;
	g_atomic_int_set(&w->cancelled, true);
	return g_steal_pointer(&w->req);
}

/* Fails the request if its client has disconnected, even if the loop has not noticed that yet. */
static void check_client(struct waiter *w)
{
	if (w->req && poll(&(struct pollfd){ request_fd(w->req), POLLRDHUP, 0 }, 1, 0) > 0)
		request_fail(take_request(w), -ECONNRESET, "the client closed the connection");
}

static void reject_busy(struct waiter *w)
{
	request_reject(take_request(w), HTTP_CONFLICT, "the lock is held by somebody else");
}

static void on_taken(struct transaction *t)
{
	struct waiter *w = container_of(t, struct waiter, t);

	w->running = false;
	check_client(w);
	if (w->req && !t->result) {
		w->needs_undo = false;
		lock_respond(take_request(w), w->token, w->held_ms);
	} else if (w->req && t->result != -EAGAIN) {
		transaction_fail(t, take_request(w));
	} else if (w->req && now() >= w->deadline) {
		reject_busy(w);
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

static void on_timer(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	struct waiter *w = container_of(timer, struct waiter, timer);

	check_client(w);
	if (w->req && httpd_is_ending())
		request_fail(take_request(w), -ESHUTDOWN, "the gateway is shutting down");
	timer_set(timer, w->running ? POLL_S : CLAMP(w->deadline - now(), 0, POLL_S));
	if (w->running)
		return;
	if (w->needs_undo || (w->req && may_have_thread(w)))
		start(w);
	else if (!w->req)
		leave(w);
	else if (now() >= w->deadline)
		reject_busy(w);
}

static void on_body(struct request *req)
{
	struct waiter *w = req->state;

	g_string_append_len(w->body, req->body->str, req->body->len);
	w->number = ++arrivals;
	w->link.data = w;
	g_queue_push_tail_link(&waiters, &w->link);
	timer_set(&w->timer, 0);
}

static void on_end(struct request *req)
{
	struct waiter *w = req->state;

	if (w && w->link.data)
		take_request(w);
	else if (w)
		free_waiter(w);
}

void lock_open(struct request *req, struct replica *r, const struct query *q)
{
	static const struct request_ops ops = { .body = on_body, .end = on_end };
	struct waiter *w;

	if (!request_set_handler(req, &ops, LOCK_BODY_MAX, LOCK_BODY_MAX))
		return;
	w = g_new(struct waiter, 1);
	*w = (struct waiter){
		.t.replica = replica_get(r), .t.commits = true,
		.req = req, .key = g_string_new_len(q->key->str, q->key->len),
		.body = g_string_new(NULL), .ttl_ms = q->ttl_ms ?: TTL_MS, .arrived = now(),
		.deadline = now() + (q->given & QUERY_WAIT ? q->wait : ringapp_opts.timeout),
	};
	ev_init(&w->timer, on_timer);
	req->state = w;
}
