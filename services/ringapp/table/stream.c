// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Table changes as server-sent events
 *
 * A stream starts with a snapshot of all entries, followed by one event per transaction. Event IDs
 * are versions. A client that reconnects gets the changes after its version, or else a new
 * snapshot, so it cannot miss a change.
 */
#include "table.h"

#define UNREAD_MAX	(1024 * 1024)	/* bytes of unread changes per client */
#define SKIPPED_MAX	(64 * 1024)	/* bytes of other prefixes' changes between two IDs */
#define RETRY_S		0.25		/* the pause after a first read has failed */

struct table_stream {
	struct sse sse;
	struct replica_watcher watcher;
	struct transaction t;	/* a first read, which waits until the replica has caught up */
	struct ev_timer retry;	/* repeats @t */
	bool starting;		/* @t has not succeeded yet */
	bool has_failed;	/* the client knows that @t has failed */
	GString *prefix;
	__u64 version;		/* the client's version; 0 if it needs a snapshot */
	size_t listed;
	size_t skipped;		/* bytes of other prefixes' changes since the last ID */
};

/* Sends @data as an event with the stream's version, and frees @data. */
static void send_version(struct table_stream *s, const char *type, struct json_object *data)
{
	g_autofree char *id = g_strdup_printf("%llu", s->version);

	field_set_number(data, "version", s->version);
	sse_send(&s->sse, type, id, data);
	s->skipped = 0;
}

/* Keeps the ID of a client with a quiet prefix recent. An ID without data is not an event. */
static void skip_change(struct table_stream *s, const struct change *c)
{
	size_t i;

	for (i = 0; i < c->entries.count; i++)
		s->skipped += c->entries.at[i].key_len + c->entries.at[i].len;
	if (s->skipped < SKIPPED_MAX || s->sse.queued || s->sse.closing)
		return;

	g_string_append_printf(sse_queue(&s->sse), "id: %llu\n\n", s->version);
	s->skipped = 0;
}

/* Tells the client that it may miss changes. It gets a snapshot once the replica can be read. */
static void send_gap(struct table_stream *s, const char *type, const char *why)
{
	struct json_object *data = json_object_new_object();

	field_set_text(data, "why", why);
	sse_send(&s->sse, type, NULL, data);
	s->version = 0;
}

/* Sends a snapshot if one is due. This runs only when the client has read all earlier events. */
static GBytes *send_all(struct sse *sse)
{
	struct table_stream *s = container_of(sse, struct table_stream, sse);
	struct json_object *data;
	struct dmring_txn *txn;
	int err;

	listing_done(&s->listed);
	if (s->version || s->starting)
		return NULL;
	data = json_object_new_object();
	err = dmring_table_begin_local(s->t.replica->table, &txn);
	if (!err) {
		s->version = dmring_txn_version(txn);
		err = listing_create(&s->listed, data, txn, s->prefix);
		dmring_table_abort(txn);
	}
	if (!err)
		send_version(s, "table", json_object_get(data));
	else if (err != -ESTALE)
		sse_end(sse, listing_strerror(err) ?: member_strerror(err));
	json_object_put(data);
	return NULL;
}

/*
 * Sends one change. Returns false if it, or the unread output, is so large that a snapshot is due.
 */
static bool send_change(struct table_stream *s, const struct change *c)
{
	struct json_object *data, *list = listing_of_changes(&c->entries, s->prefix);

	if (!list)
		return false;
	s->version = c->version;
	data = json_object_new_object();
	json_object_object_add(data, "entries", list);
	if (json_object_array_length(list))
		send_version(s, "change", json_object_get(data));
	else
		skip_change(s, c);
	json_object_put(data);
	return !s->sse.queued || s->sse.queued->len <= UNREAD_MAX;
}

/* A snapshot may be ahead of the queued changes, so changes up to its version are skipped. */
static void on_change(struct replica_watcher *w, const struct change *c)
{
	struct table_stream *s = container_of(w, struct table_stream, watcher);

	if (c->what == DMRING_TABLE_EV_ENDED)
		sse_end(&s->sse, dmring_reason_str(DMRING_REASON_RINGDEL));
	if (c->what == DMRING_TABLE_EV_ENDED || s->starting)
		return;
	if (c->what == DMRING_TABLE_EV_STALE)
		send_gap(s, "stale", c->why);
	else if (s->version && c->version > s->version &&
		 (c->what == DMRING_TABLE_EV_LOADED || !send_change(s, c)))
		s->version = 0;
	if (!s->version)
		request_wake(s->sse.req);
}

static void resume(struct table_stream *s)
{
	int err = replica_replay(s->t.replica, s->prefix, s->version, UNREAD_MAX, &s->watcher);
	g_autofree char *why = err ? g_strdup(member_strerror(err)) : NULL;

	if (err == -E2BIG) {
		send_gap(s, "missed", "cannot resume the watch: too many changes");
	} else if (err && !replica_is_quiet(s->t.replica, s->prefix, s->version)) {
		send_gap(s, "missed", why);
	} else if (s->version) {
		s->version = MAX(s->version, s->t.version);
		send_version(s, "resumed", json_object_new_object());
	}
}

static int read_nothing(struct transaction *t, struct dmring_txn *txn)
{
	return 0;
}

static void free_stream(struct table_stream *s)
{
	replica_put(s->t.replica);
	g_free(s->t.reason);
	g_string_free(s->prefix, true);
	g_free(s);
}

static void on_retry(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	transaction_start(&container_of(timer, struct table_stream, retry)->t);
}

/*
 * An error is sent as an event, because an EventSource does not reconnect after an error status.
 * The replica may be readable and yet lag, so no snapshot is sent until a read has succeeded.
 */
static void retry_start(struct table_stream *s)
{
	if (!s->has_failed)
		send_gap(s, "stale", s->t.reason);
	s->has_failed = true;
	timer_set(&s->retry, RETRY_S);
}

static void on_started(struct transaction *t)
{
	struct table_stream *s = container_of(t, struct table_stream, t);

	/* Discard the changes from opening the table, which on_change() ignores while starting. */
	replica_flush(t->replica);
	s->starting = t->result;
	if (t->result)
		retry_start(s);
	else if (s->version)
		resume(s);
	request_wake(s->sse.req);
}

static void closed(struct sse *sse)
{
	struct table_stream *s = container_of(sse, struct table_stream, sse);

	g_queue_unlink(&s->t.replica->watchers, &s->watcher.link);
	listing_done(&s->listed);
	transaction_cancel(&s->t);
	ev_timer_stop(EV_DEFAULT, &s->retry);
	free_stream(s);
}

/* Has this replica not reached @version yet? The client may know it from another gateway. */
static bool is_behind(struct replica *r, __u64 version)
{
	struct dmring_table_info info;

	return dmring_table_stat(r->table, &info, sizeof(info)) || info.version < version;
}

static void open_at(struct request *req, struct replica *r, const struct query *q, __u64 version)
{
	static const struct sse_ops ops = { .next = send_all, .closed = closed };
	struct table_stream *s = g_new(struct table_stream, 1);

	*s = (struct table_stream){
		.t.replica = replica_get(r), .t.run = read_nothing, .t.done = on_started,
		.t.syncs = q->given & QUERY_SYNC,
		.t.is_local = q->given & QUERY_LOCAL && !is_behind(r, version),
		.prefix = g_string_new_len(q->key->str, q->key->len), .version = version,
		.watcher.changed = on_change, .starting = true,
	};
	ev_init(&s->retry, on_retry);
	if (!sse_open(&s->sse, req, &ops)) {
		free_stream(s);
		return;
	}
	g_queue_push_tail_link(&r->watchers, &s->watcher.link);
	transaction_start(&s->t);
}

/* An EventSource repeats its URL when it reconnects, so the header overrides "after". */
void table_stream_open(struct request *req, struct replica *r, const struct query *q)
{
	const char *last = request_header(req, "Last-Event-ID");
	__s64 version = last && last[0] ? head_length(last) : (__s64)q->version;

	if (version < 0)
		request_fail(req, -EINVAL, "Last-Event-ID must be a version");
	else
		open_at(req, r, q, version);
}
