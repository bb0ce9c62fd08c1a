// SPDX-License-Identifier: GPL-2.0-or-later
/* Table requests that consist of one transaction. An entry's ETag is its version. */
#include <stdio.h>

#include "table.h"

#define NUMBER_SIZE	24

struct job;

/* @run and @call work as in struct transaction. @answer responds, unless they have failed. */
struct job_kind {
	int (*run)(struct transaction *t, struct dmring_txn *txn);
	__s64 (*call)(struct transaction *t);
	void (*answer)(struct job *j);
	size_t body_max;
};

/* One request. It has copies of the request's data, because a worker thread reads them. */
struct job {
	struct transaction t;
	const struct job_kind *kind;
	struct request *req;	/* loop thread only; NULL after the client disconnects */
	bool running;		/* loop thread only */
	struct query query;
	GString *value;		/* the value to write, or the value read */
	bool puts;
	char *match;
	char *none_match;
	struct json_object *ops;

	unsigned int status;
	__u64 etag;
	__u64 ttl;		/* time to live: in seconds for an entry, in ms for a lock */
	struct json_object *json;
	size_t listed;
};

static void free_job(struct job *j)
{
	replica_put(j->t.replica);
	listing_done(&j->listed);
	g_free(j->t.reason);
	query_clear(&j->query);
	g_string_free(j->value, true);
	g_free(j->match);
	g_free(j->none_match);
	json_object_put(j->ops);
	json_object_put(j->json);
	g_free(j);
}

static void on_done(struct transaction *t)
{
	struct job *j = container_of(t, struct job, t);

	j->running = false;
	if (!j->req)
		free_job(j);
	else if (t->result < 0)
		transaction_fail(t, j->req);
	else
		j->kind->answer(j);
}

static void on_body(struct request *req)
{
	struct job *j = req->state;
	const char *error;

	if (j->puts || j->query.given & QUERY_RENEW)
		g_string_append_len(j->value, req->body->str, req->body->len);
	if (request_is(req, "POST") && !j->query.entry) {
		j->ops = table_ops_parse(req->body, &error);
		if (!j->ops) {
			request_reject(req, HTTP_BAD_REQUEST,
				       "expected a UTF-8 JSON array of at most %d operations%s%s",
				       TABLE_OPS_MAX, error ? ": " : "", error ?: "");
			return;
		}
		j->t.commits = !table_ops_only_read(j->ops);
	}
	j->running = true;
	transaction_start(&j->t);
}

static void on_end(struct request *req)
{
	struct job *j = req->state;

	j->req = NULL;
	if (!j->running || transaction_cancel(&j->t))
		free_job(j);
}

static void open_job(struct request *req, struct replica *r, const struct query *q,
		     const struct job_kind *kind)
{
	static const struct request_ops ops = { .body = on_body, .end = on_end };
	size_t body_max = request_is(req, "PUT") || request_is(req, "POST") ? kind->body_max : 0;
	struct job *j;

	if (!request_set_handler(req, &ops, body_max, body_max))
		return;
	j = g_new(struct job, 1);
	*j = (struct job){
		.t.replica = replica_get(r), .t.run = kind->run, .t.call = kind->call,
		.t.done = on_done, .t.commits = !head_is_read_only(req->method),
		.t.syncs = q->given & QUERY_SYNC, .t.is_local = q->given & QUERY_LOCAL,
		.kind = kind, .req = req,
		.value = g_string_new(NULL), .puts = request_is(req, "PUT"),
		.match = request_headers(req, "If-Match"),
		.none_match = request_headers(req, "If-None-Match"),
		.json = q->entry ? NULL : json_object_new_object(),
	};
	query_copy(&j->query, q);
	j->t.held = j->query.held;
	j->t.key = q->entry ? j->query.key : NULL;
	req->state = j;
}

/* ---- one entry ---- */

static const char *etag_of(char to[NUMBER_SIZE], __u64 version)
{
	snprintf(to, NUMBER_SIZE, "\"%llu\"", version);
	return to;
}

/* Does @tags name @version? Weak tags count, as compressing proxies create them; so do numbers. */
static bool matches(const char *tags, __u64 version)
{
	char etag[NUMBER_SIZE];

	return version && (!strcmp(tags, "*") || strstr(tags, etag_of(etag, version)) ||
			   head_length(tags) == (__s64)version);
}

static unsigned int status_for(const struct job *j, __u64 version)
{
	if (j->match && !matches(j->match, version))
		return HTTP_PRECONDITION_FAILED;
	if (j->none_match && matches(j->none_match, version))
		return j->t.commits ? HTTP_PRECONDITION_FAILED : HTTP_NOT_MODIFIED;
	if (!version)
		return j->puts ? HTTP_CREATED : HTTP_NOT_FOUND;
	return j->t.commits ? HTTP_NO_CONTENT : HTTP_OK;
}

/*
 * Reads the entry. A put without conditions only needs to know whether the key exists. It declares
 * no more than that, so concurrent overwrites do not conflict.
 */
static int look_up(struct job *j, struct dmring_txn *txn, struct dmring_entry *e)
{
	const GString *key = j->query.key;
	ssize_t len;

	if (!j->puts || j->match || j->none_match)
		return dmring_txn_get(txn, key->str, key->len, e);
	len = dmring_table_get_local(j->t.replica->table, key->str, key->len, NULL, 0, NULL);
	if (len < 0 && len != -ENOENT)
		return len;
	e->version = len < 0 ? DMRING_TABLE_ABSENT : DMRING_TABLE_PRESENT;
	return dmring_txn_expect(txn, key->str, key->len, e->version);
}

static int run_entry(struct transaction *t, struct dmring_txn *txn)
{
	struct job *j = container_of(t, struct job, t);
	struct dmring_entry e = { };
	int err = look_up(j, txn, &e);

	if (err && err != -ENOENT)
		return err;
	j->etag = err ? 0 : e.version;
	j->status = status_for(j, j->etag);
	if (j->status >= HTTP_BAD_REQUEST)
		return TRANSACTION_DECLINED;
	if (j->puts)
		return transaction_put(txn, j->query.key, j->value, j->query.ttl_ms);
	if (t->commits)
		return dmring_txn_del(txn, e.key, e.key_len);
	g_string_append_len(j->value, e.value, e.len);
	j->ttl = listing_ttl(txn, &e);
	return 0;
}

static void answer_entry(struct job *j)
{
	bool is_text = is_utf8_text(j->value->str, j->value->len);
	char number[NUMBER_SIZE];

	if (j->t.result) {
		request_reject(j->req, j->status,
			       j->etag ? "precondition not met: the entry has version %llu" :
			       "the key does not exist", j->etag);
	} else if (j->t.commits) {
		request_respond(j->req, j->status, NULL, "", 0);
		j->etag = j->puts ? j->t.version : 0;
	} else {
		request_respond(j->req, j->status, is_text ? TYPE_TEXT : "application/octet-stream",
				j->value->str, j->value->len);
	}
	if (j->etag)
		request_add_header(j->req, "ETag", etag_of(number, j->etag));
	snprintf(number, sizeof(number), "%llu", j->ttl);
	if (j->ttl)
		request_add_header(j->req, "X-Dmring-TTL", number);
}

void job_open_entry(struct request *req, struct replica *r, const struct query *q)
{
	static const struct job_kind kind = {
		.run = run_entry, .answer = answer_entry, .body_max = DMRING_TABLE_VALUE_MAX,
	};

	open_job(req, r, q, &kind);
}

/* ---- a lock that the client holds ---- */

/* A body replaces the description of the holder. */
static int renew(struct job *j, struct dmring_txn *txn, const struct dmring_entry *e)
{
	g_autoptr(GString) value = NULL;

	if (!j->value->len)
		return dmring_txn_put_ttl(txn, e->key, e->key_len, e->value, e->len, j->ttl);

	value = lock_value(j->query.version, j->ttl, j->value);
	return transaction_put(txn, j->query.key, value, j->ttl);
}

static int run_held_lock(struct transaction *t, struct dmring_txn *txn)
{
	struct job *j = container_of(t, struct job, t);
	struct dmring_entry e;
	int err = dmring_txn_get(txn, j->query.key->str, j->query.key->len, &e);

	if (err && err != -ENOENT)
		return err;
	j->ttl = err ? 0 : lock_ttl_ms(&e, j->query.version);
	if (!j->ttl)
		return TRANSACTION_DECLINED;
	if (j->query.given & QUERY_UNLOCK)
		return dmring_txn_del(txn, e.key, e.key_len);
	return renew(j, txn, &e);
}

static void answer_held_lock(struct job *j)
{
	if (j->t.result)
		request_reject(j->req, HTTP_PRECONDITION_FAILED,
			       "the lock of token %llu has expired or was released",
			       j->query.version);
	else if (j->query.given & QUERY_UNLOCK)
		request_respond(j->req, HTTP_NO_CONTENT, NULL, "", 0);
	else
		lock_respond(j->req, j->query.version, j->ttl);
}

void job_open_held_lock(struct request *req, struct replica *r, const struct query *q)
{
	static const struct job_kind kind = {
		.run = run_held_lock, .answer = answer_held_lock, .body_max = LOCK_BODY_MAX,
	};

	open_job(req, r, q, &kind);
}

/* ---- several entries ---- */

static int run_table(struct transaction *t, struct dmring_txn *txn)
{
	struct job *j = container_of(t, struct job, t);

	if (j->ops)
		return table_ops_run(t, txn, j->ops, j->json);
	return listing_create(&j->listed, j->json, txn, j->query.key);
}

static void answer_table(struct job *j)
{
	if (!j->t.result && j->ops)
		field_set_number(j->json, "version", j->t.version);
	request_json(j->req, j->t.result ? HTTP_PRECONDITION_FAILED : HTTP_OK,
		     g_steal_pointer(&j->json));
}

void job_open_table(struct request *req, struct replica *r, const struct query *q)
{
	static const struct job_kind kind = {
		.run = run_table, .answer = answer_table, .body_max = DMRING_MSG_MAX,
	};

	open_job(req, r, q, &kind);
}

static __s64 del_prefix(struct transaction *t)
{
	const GString *prefix = container_of(t, struct job, t)->query.key;

	return dmring_table_del_prefix(t->replica->table, prefix->str, prefix->len,
				       transaction_left_ms(t));
}

static void answer_del_prefix(struct job *j)
{
	request_respond(j->req, HTTP_NO_CONTENT, NULL, "", 0);
}

/* An empty prefix is rejected, so that an unset variable in a script cannot empty the table. */
void job_open_del_prefix(struct request *req, struct replica *r, const struct query *q)
{
	static const struct job_kind kind = { .call = del_prefix, .answer = answer_del_prefix };

	if (q->key->len)
		open_job(req, r, q, &kind);
	else
		request_fail(req, -EINVAL, "the prefix to delete is empty");
}
