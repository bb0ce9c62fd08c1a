// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the answers to the requests that the handlers of a multiplexer work on
 */
#include "inbox.h"
#include "output.h"
#include "places.h"
#include "services.h"

/* A reply, or a failure with @error and @code whose text is @data. @copy has their memory. */
struct answer {
	struct cds_list_head node;
	__u64 cap;
	int error;
	const char *code;
	const void *data;
	size_t len;
	const char *headers;
	char copy[];
};

static struct answer *first_answer(struct services *s)
{
	return cds_list_empty(&s->answers) ? NULL :
	       container_of(s->answers.next, struct answer, node);
}

static void free_answer(struct answer *a)
{
	cds_list_del(&a->node);
	free(a);
}

void dmring_mux_free_services(struct dmring_mux *m)
{
	struct services *s = &m->services;

	while (first_answer(s))
		free_answer(first_answer(s));
}

/* Returns 0 also if nobody waits for the answer any more. A job's sender gets no reply. */
static int try_answer(struct dmring_mux *m, const struct answer *a)
{
	bool is_one_way = dmring_mux_is_one_way(a->cap);
	__u64 cap = a->cap;
	int ret;

	if (is_one_way)
		cap = dmring_mux_inbox_job(m, a->cap) ?: dmring_mux_running_job(m, a->cap);
	if (!cap)
		return 0;

	if (a->error)
		ret = dmring_refuse_with(m->r, cap, a->error, a->code, a->data, 0, a->headers);
	else if (is_one_way)
		ret = dmring_reply_with(m->r, cap, "", 0, 0, NULL);
	else
		ret = dmring_reply_with(m->r, cap, a->data, a->len, 0, a->headers);
	return ret == -ESTALE || ret == -ENOTCONN ? 0 : ret;
}

/* The client may still be waiting when a read-only view ends. */
static bool must_repeat(int ret)
{
	return is_pending(ret) || ret == -ENOLINK;
}

static int keep_answer(struct dmring_mux *m, const struct answer *from)
{
	const char *headers = from->headers ?: "", *code = from->code ?: "";
	struct answer *a = malloc(sizeof(*a) + from->len + strlen(headers) + strlen(code) + 2);

	if (!a)
		return dmring_fail(-ENOMEM, "cannot answer the request: out of memory");

	*a = *from;
	a->data = from->len ? memcpy(a->copy, from->data, from->len) : NULL;
	a->headers = strcpy(a->copy + from->len, headers);
	a->code = strcpy(a->copy + from->len + strlen(headers) + 1, code);
	cds_list_add_tail(&a->node, &m->services.answers);

	wake_binding(m);
	return 0;
}

static void end_request(struct dmring_mux *m, __u64 id)
{
	dmring_mux_end_inbox_job(m, id);
	dmring_mux_end_request(m, id);
}

static int answer(struct dmring_mux *m, const struct answer *a)
{
	int ret = try_answer(m, a);

	if (must_repeat(ret))
		return keep_answer(m, a);
	if (!ret)
		end_request(m, a->cap);
	return ret;
}

int dmring_mux_reply(struct dmring_mux *mux, __u64 cap, const void *data, size_t len,
		     const char *headers)
{
	struct answer a = { .cap = cap, .data = data, .len = len, .headers = headers };

	return dmring_mux_result(mux, answer(mux, &a));
}

/* A client that sees only the errno would take ESRCH, for example, to mean that nothing has run. */
static int errno_for_client(int error, bool is_nested)
{
	if (is_nested)
		return error == ETIMEDOUT || error == -ETIMEDOUT ? -ETIMEDOUT : -EREMOTEIO;
	return !error || error < -ERRNO_MAX || error > ERRNO_MAX ? -EIO : error;
}

int dmring_mux_fail(struct dmring_mux *mux, __u64 cap, int error, const char *code,
		    const char *text, const char *headers, int is_nested)
{
	struct answer a = {
		.cap = cap, .error = errno_for_client(error, is_nested), .data = text ?: "",
		.code = is_nested ? NULL : code, .headers = headers,
	};

	a.len = strlen(a.data) + 1;
	return dmring_mux_result(mux, answer(mux, &a));
}

void dmring_mux_refuse(struct dmring_mux *mux, __u64 cap, int error, const char *why,
		       int is_nested)
{
	if (!is_nested && (error == DMRING_EAPPLICATION || error == -DMRING_EAPPLICATION))
		error = EIO;
	if (!dmring_mux_fail(mux, cap, error, NULL, why, NULL, is_nested))
		return;

	/* Only memory can be lacking. The client gets its error when the connection ends. */
	mux->output.has_lost = true;
	wake_binding(mux);
}

int dmring_mux_has_answer(struct dmring_mux *mux, __u64 id)
{
	struct answer *a;

	cds_list_for_each_entry(a, &mux->services.answers, node) {
		if (a->cap == id)
			return !mux->end;
	}
	return false;
}

bool dmring_mux_retry_answers(struct dmring_mux *m)
{
	struct answer *a;

	while ((a = first_answer(&m->services))) {
		int ret = try_answer(m, a);
		__u64 cap = a->cap;

		if (must_repeat(ret)) {
			dmring_mux_wake_at(m, deadline_in(RETRY_MS));
			return is_pending(ret);
		}

		free_answer(a);
		if (ret)
			dmring_mux_refuse(m, cap, ret, why_of(ret), false);
		else
			end_request(m, cap);
	}
	return false;
}
