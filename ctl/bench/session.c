// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * ringctl bench serve: the process that receives or answers the load of one test
 */
#include <errno.h>
#include <unistd.h>

#include "common/util/nanoseconds.h"
#include "bench.h"

/* A session ends if its client is silent for so much longer than its timeout. */
#define SILENCE_MS	20000

/**
 * struct session - the state of the process
 * @r: its connection
 * @start: the client's parameters
 * @load: checks the messages. After a failure, its error message stays.
 * @began: the CPU time at BEGIN
 * @round: the reply to END
 * @end_cap: the END that waits for messages, or 0
 * @end_count: the count of that request
 */
struct session {
	struct dmring *r;
	struct bench_request start;
	struct bench_load load;
	struct bench_cpu began;
	struct bench_round round;
	__u64 end_cap;
	__u64 end_count;
};

/* The functions up to serve() return 0 or -errno. */
static int reply(struct session *s, __u64 cap, const void *data, size_t len)
{
	return dmring_reply_wait(s->r, cap, data, len, s->start.timeout_ms);
}

static int end_round_if_complete(struct session *s)
{
	__u64 cap = s->end_cap;

	if (!*s->load.why && s->load.due[0] < s->end_count)
		return 0;

	s->end_cap = 0;
	if (*s->load.why)
		return dmring_refuse_why(s->r, cap, EBADMSG, s->load.why);

	s->round.cpu = bench_cpu_since(s->began);
	return reply(s, cap, &s->round, sizeof(s->round));
}

static int control(struct session *s, const struct bench_request *request, __u64 cap)
{
	__s64 now;

	switch (request->op) {
	case BENCH_OP_CLOCK:
		now = ns_now(CLOCK_MONOTONIC);
		return reply(s, cap, &now, sizeof(now));
	case BENCH_OP_BEGIN:
		bench_expire_after(s->start.timeout_ms + SILENCE_MS);
		bench_load_begin(&s->load, 0);
		s->round.samples.count = 0;
		s->began = bench_cpu_now();
		return reply(s, cap, "", 0);
	case BENCH_OP_END:
		s->end_cap = cap;
		s->end_count = request->count;
		return 0;
	case BENCH_OP_QUIT:
		return reply(s, cap, "", 0) ?: -ESHUTDOWN;
	}
	return dmring_refuse(s->r, cap, EPROTO);
}

static int take_request(struct session *s, const struct dmring_msg *m)
{
	struct bench_request request;

	if (bench_request_read(&request, m))
		return control(s, &request, m->ref);
	if (bench_take(&s->load, m->data, m->len))
		return dmring_refuse_why(s->r, m->ref, EBADMSG, s->load.why);
	return reply(s, m->ref, m->data, m->len);
}

/* Messages without a topic belong to other programs. The client learns of a failure at END. */
static int take_next(struct session *s)
{
	const struct dmring_msg *m;
	int err = dmring_next(s->r, &m, -1);
	size_t len;

	if (err == -EOVERFLOW && s->start.topic)
		snprintf(s->load.why, sizeof(s->load.why), "%s", bench_why(err));
	if (err)
		return err == -EOVERFLOW ? 0 : err;

	if (m->type == DMRING_REC_REQUEST)
		return take_request(s, m);
	if (!*s->load.why && dmring_topic(m, &len))
		bench_take(&s->load, m->data, m->len);
	return 0;
}

static int serve(struct session *s)
{
	int err = 0;

	bench_expire_after(s->start.timeout_ms + SILENCE_MS);
	s->load.missing = UINT64_MAX;
	while (!err) {
		err = take_next(s);
		if (!err && s->end_cap)
			err = end_round_if_complete(s);
	}

	if (err == -ESHUTDOWN || bench_is_interrupted())
		return STATUS_OK;
	return log_err("a client's test has failed: %s", bench_why(err));
}

/* Returns 0 or -errno. */
static int open_session(struct session *s, const char *ring)
{
	char name[BENCH_NAME_SIZE], topic[BENCH_TOPIC_SIZE];
	int err = bench_join(&s->r, ring, -1);

	if (!err)
		err = bench_load_init(&s->load, 0);
	if (!err && s->start.topic)
		err = dmring_subscribe(s->r, bench_topic_name(topic, s->start.topic),
				       sizeof(topic) - 1, 0);
	return err ?: dmring_offer(s->r, bench_name(name, s->start.session), NULL);
}

/* The process ends afterwards, and that frees its memory. */
int bench_session_run(const char *ring, const struct bench_request *start, int ready)
{
	struct session s = {
		.start = *start, .load = { .size = start->size, .samples = &s.round.samples },
	};
	int status, err = open_session(&s, ring);

	if (err)
		dprintf(ready, "%s", bench_why(err));
	close(ready);

	status = err ? log_err("cannot start a client's test: %s", bench_why(err)) : serve(&s);
	return s.r ? bench_leave(s.r, status) : status;
}
