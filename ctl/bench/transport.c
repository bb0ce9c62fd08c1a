// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * ringctl bench: the client's end of the load. Every wait has a timeout.
 */
#include <errno.h>

#include "bench.h"

static int send_to_topic(struct bench_end *e, const void *data, size_t len)
{
	int err = dmring_publish_wait(e->c->r, e->topic, sizeof(e->topic) - 1, data, len,
				      e->c->o->timeout_ms);

	if (err && !bench_is_interrupted())
		log_err("cannot publish: %s", bench_why(err));
	return err;
}

static int failed(struct bench_end *e, int err, const char *why)
{
	bench_server_failed(e->server, err, why);
	return err;
}

static int call_and_wait(struct bench_end *e, const void *data, size_t len)
{
	ssize_t ret = dmring_call(e->c->r, e->server->session, data, len, e->reply, len,
				  e->c->o->timeout_ms);

	e->reply_len = ret;
	return ret < 0 ? failed(e, ret, bench_why(ret)) : 0;
}

static int take_stored_reply(struct bench_end *e, __u64 max, bench_sink sink, void *arg)
{
	(void)max;
	return sink(arg, e->reply, e->reply_len);
}

static int queue_call(struct bench_end *e, const void *data, size_t len)
{
	int err = dmring_call_queue(e->c->r, e->server->session, data, len, ++e->asked, 0,
				    e->c->o->timeout_ms);

	return err ? failed(e, err, bench_why(err)) : 0;
}

/* The calls' deadlines end this wait. Broadcasts and their gaps belong to other programs. */
static int take_next_reply(struct bench_end *e, __u64 max, bench_sink sink, void *arg)
{
	const struct dmring_msg *m;
	int err;

	(void)max;
	do {
		err = dmring_next(e->c->r, &m, -1);
	} while (err == -EOVERFLOW || (!err && m->type != DMRING_REC_REPLY));
	if (err)
		return failed(e, err, bench_why(err));

	if (m->error && m->flags & DMRING_REPLY_RING)
		return failed(e, m->error, dmring_end_str(m->error));
	if (m->error)
		return failed(e, m->error, dmring_strerror(m->error));
	return sink(arg, m->data, m->len);
}

void bench_transport_set(struct bench_load *l, struct bench_end *e)
{
	l->end = e;
	if (!e->server) {
		l->send = send_to_topic;
	} else if (e->c->o->parallel == 1) {
		l->send = call_and_wait;
		l->recv = take_stored_reply;
	} else {
		l->send = queue_call;
		l->recv = take_next_reply;
	}
}
