// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * ringctl send: broadcasts, messages with a topic, and one-way requests to a service
 */
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <dmring.h>

#include "common/cli/args.h"
#include "common/client/attach.h"
#include "common/util/signals.h"
#include "msg.h"

#define DOORBELL	64	/* messages per dmring_submit(), or per look for events */
#define NOT_GIVEN	UINT64_MAX

/* A failure of the last request may need a trip around the ring and the detection of a dead host */
#define GRACE_NS	200000000LL
#define OUTAGE_NS	10000000000LL	/* how long to wait for a confirmation without a quorum */

/**
 * struct sender - options and state of "send"
 * @r: ring handle
 * @topic: topic of the messages, or NULL
 * @service: destination, NULL for a broadcast
 * @each: send to every member that offers @service
 * @headers: those of each message
 * @count: number of messages to generate, or NOT_GIVEN
 * @size: bytes per generated message, or NOT_GIVEN
 * @undelivered: number of requests known to have failed
 * @has_lost: a loss of messages was reported
 */
struct sender {
	struct dmring *r;
	const char *topic;
	const char *service;
	bool each;
	char headers[DMRING_HEADERS_MAX + 1];
	__u64 count;
	__u64 size;
	__u64 undelivered;
	bool has_lost;
};

static const char *unit(const struct sender *s)
{
	return s->count == NOT_GIVEN ? "line" : "request";
}

static size_t max_size(const struct sender *s)
{
	size_t max = DMRING_DIRECT_MAX, headers = header_space(s->headers);

	if (!s->service)
		max = dmring_max_payload(s->r, s->topic ? strlen(s->topic) : 0);
	return max > headers ? max - headers : 0;
}

static const char *size_advice(const struct sender *s)
{
	if (s->service)
		return "";
	return max_size(s) < DMRING_MSG_MAX ? "; raise the ring's \"log\" or \"max\"" :
					      "; no \"log\" or \"max\" of the ring allows more";
}

/* ---- broadcasts ---- */

/* A message that fits the input space rings no doorbell: dmring_submit() covers a batch. */
static int try_broadcast(struct dmring *r, const void *data, size_t len)
{
	void *to;
	int ret = dmring_reserve(r, len, &to);

	if (ret == -EMSGSIZE)
		return dmring_send(r, data, len);
	if (ret)
		return ret;
	memcpy(to, data, len);
	return dmring_commit(r, len);
}

static int publish(const struct sender *s, const void *data, size_t len, int ms)
{
	return dmring_publish_with(s->r, s->topic, s->topic ? strlen(s->topic) : 0, data, len, ms,
				   s->headers);
}

/* The input may be endless, so a loss does not end the command. It sets the exit status. */
static int broadcast(struct sender *s, const void *data, size_t len)
{
	int ret = s->topic || *s->headers ? publish(s, data, len, 0) :
					    try_broadcast(s->r, data, len);

	while (ret == -EAGAIN || ret == -ETIMEDOUT || ret == -EINTR || ret == -ECONNRESET) {
		if (ret == -ECONNRESET && !dmring_rejected(s->r))
			log_err("earlier messages may be lost because this host was cut off");
		s->has_lost |= ret == -ECONNRESET;
		if (stop_requested())
			return -EINTR;
		if (ret == -ETIMEDOUT)
			stall_notice_check(true);
		ret = publish(s, data, len, CLIENT_SLICE_MS);
	}
	stall_notice_reset();
	return ret;
}

/* ---- requests ---- */

static void handle_event(struct sender *s, const struct dmring_ev *ev)
{
	if (ev->what != DMRING_EV_UNDELIVERED)
		return;
	s->undelivered++;
	client_log_outcome(&(struct outcome){
		.unit = unit(s),
		.number = ev->arg,
		.service = s->service,
		.error = ev->reason,
		.flags = DMRING_REPLY_RING | ev->arg2,
	});
}

/* Handles all pending events. */
static int read_events(struct sender *s)
{
	struct dmring_msg m;
	int ret;

	do {
		ret = dmring_peek(s->r, &m);
		if (!ret && m.type == DMRING_REC_EVENT)
			handle_event(s, m.data);
		if (!ret || ret == -EAGAIN)
			dmring_release(s->r);
	} while (!ret);
	return ret == -EAGAIN ? 0 : ret;
}

static int try_request(const struct sender *s, const void *data, size_t len, __u64 number)
{
	unsigned int flags = DMRING_REQUEST_ONE_WAY;

	if (s->each)
		return dmring_call_start_with(s->r, s->service, data, len, number,
					      flags | DMRING_REQUEST_EACH, -1, s->headers);
	return dmring_call_queue_with(s->r, s->service, data, len, number, flags, -1, s->headers);
}

static int request(struct sender *s, const void *data, size_t len, __u64 number)
{
	int ret, err = 0;

	do {
		ret = try_request(s, data, len, number);
		/* The next library call would overwrite dmring_why(). */
		if (ret && ret != -EAGAIN)
			return ret;
		if (ret)
			err = client_wait_space(s->r, sizeof(struct dmring_in_request) + len +
						      header_space(s->headers));
		if (!err && (ret || !(number % DOORBELL)))
			err = read_events(s);
	} while (ret == -EAGAIN && !err);
	return err ? err : ret;
}

/* Waits until the ring has taken all requests. The events name those that it has refused. */
static int await_acceptance(struct sender *s)
{
	int ret;

	while ((ret = dmring_flush(s->r, CLIENT_SLICE_MS)) == -ETIMEDOUT || ret == -EINTR) {
		if (stop_requested())
			return -EINTR;
		stall_notice_check(true);

		ret = read_events(s);
		if (ret)
			return ret;
	}
	return ret == -ECONNRESET ? 0 : ret;
}

/* Waits until no failure has arrived for GRACE_NS. Success is not acknowledged. */
static int await_failures(struct sender *s)
{
	__s64 deadline = stop_deadline(GRACE_NS);
	__u64 before = s->undelivered;
	int ret = 0;

	while (!ret) {
		ret = read_events(s);
		if (s->undelivered > before)
			deadline = stop_deadline(GRACE_NS);
		before = s->undelivered;
		if (!ret)
			ret = client_wait_read(s->r, stop_ms_left(deadline));
	}
	return ret == -ETIMEDOUT ? 0 : ret;
}

/* ---- common ---- */

static int send_one(struct sender *s, const void *data, size_t len, __u64 number)
{
	return s->service ? request(s, data, len, number) : broadcast(s, data, len);
}

static int send_failed(struct sender *s, int ret)
{
	if (ret == -EINVAL || ret == -ENAMETOOLONG)
		return client_rejected("sending", ret);
	return client_failed(s->r, "sending", ret);
}

/* Waits until all accepted messages have left the input space. */
static int drain(struct sender *s)
{
	int ret = dmring_submit(s->r);
	__u64 sent = 0;

	while (!ret || ret == -ETIMEDOUT || ret == -EINTR) {
		if (stop_requested())
			return -EINTR;
		if (dmring_sent(s->r) != sent)
			stall_notice_reset();
		sent = dmring_sent(s->r);
		ret = dmring_wait(s->r, DMRING_WAIT_WRITE,
				  CLIENT_IN_SIZE - sizeof(struct dmring_in_rec), CLIENT_SLICE_MS);
		if (!ret)
			break;
		if (ret == -ETIMEDOUT)
			stall_notice_check(true);
	}
	return ret;
}

/* Waits until every host has the messages. */
static int confirm(const struct sender *s)
{
	__s64 deadline = stop_deadline(OUTAGE_NS);
	int ret;

	while ((ret = dmring_flush(s->r, CLIENT_SLICE_MS)) == -ETIMEDOUT || ret == -EINTR) {
		if (stop_requested())
			return log_err("interrupted before all hosts had confirmed the messages");
		stall_notice_check(false);
		if (dmring_quorum_get(s->r, NULL) != -ENOLINK)
			deadline = stop_deadline(OUTAGE_NS);
		else if (!stop_ms_left(deadline))
			return log_err("the messages are not confirmed, but may still arrive: %s",
				       dmring_why());
	}
	return ret ? client_rejected("sending", ret) : STATUS_OK;
}

static int send_line(void *arg, const char *line, size_t len, __u64 number)
{
	struct sender *s = arg;
	int ret = -EMSGSIZE;

	if (len <= max_size(s))
		ret = send_one(s, line, len, number);
	if (ret == -EMSGSIZE)
		return log_err("line %llu exceeds the maximum %s size of %zu bytes%s", number,
			       s->service ? "request" : "message", max_size(s), size_advice(s));
	return ret ? send_failed(s, ret) : STATUS_OK;
}

static int send_idle(void *arg)
{
	struct sender *s = arg;
	int ret = dmring_submit(s->r);

	if (!ret && s->service)
		ret = read_events(s);
	return ret ? send_failed(s, ret) : STATUS_OK;
}

static int send_stdin(struct sender *s)
{
	const struct lines l = {
		.what = "sending",
		.line = send_line,
		.idle = send_idle,
		.fd = s->service ? dmring_fd(s->r) : -1,
	};

	return lines_read(&l, s);
}

/* Writes the message's number over the start of the filler letters. */
static void generate(char *buf, size_t size, __u64 number)
{
	char text[24];
	int len = snprintf(text, sizeof(text), "%llu ", number);

	memcpy(buf, text, (size_t)len < size ? (size_t)len : size);
}

static int send_numbered(struct sender *s, char *buf)
{
	__u64 i;
	int ret;

	for (i = 0; i < s->count; i++) {
		generate(buf, s->size, i);
		ret = send_one(s, buf, s->size, i);
		if (!ret && !(i % DOORBELL)) {
			ret = dmring_submit(s->r);
			if (stop_requested())
				ret = -EINTR;
		}
		if (ret)
			return send_failed(s, ret);
	}
	return STATUS_OK;
}

static int send_count(struct sender *s)
{
	char *buf;
	size_t i;
	int status;

	if (s->size > max_size(s))
		return log_err("\"size\" exceeds the maximum %s size of %zu bytes%s",
			       s->service ? "request" : "message", max_size(s), size_advice(s));
	buf = malloc(s->size + 1);
	if (!buf)
		return log_err("cannot allocate the message: out of memory");
	for (i = 0; i < s->size; i++)
		buf[i] = 'a' + i % 26;
	status = send_numbered(s, buf);
	free(buf);
	return status;
}

/* Flushes the accepted messages, even if a later one could not be sent. */
static int finish_messages(struct sender *s, int status)
{
	int ret = drain(s);

	if (!status && ret)
		status = send_failed(s, ret);
	if (!status && dmring_rejected(s->r))
		status = log_err("the ring rejected %llu messages", (__u64)dmring_rejected(s->r));
	if (!status)
		status = confirm(s);
	return !status && s->has_lost ? STATUS_FAILED : status;
}

static int finish_requests(struct sender *s, int status)
{
	int ret = await_acceptance(s) ?: await_failures(s);

	if (status)
		return status;
	if (ret)
		return send_failed(s, ret);
	if (s->undelivered)
		return STATUS_FAILED;
	if (dmring_rejected(s->r))
		return log_err("the ring rejected %llu requests", (__u64)dmring_rejected(s->r));

	/* A failure may have come after the last look for events. */
	return dmring_one_way_check(s->r, 0) ? client_rejected("sending", -ECONNRESET) : STATUS_OK;
}

/* Only a connection can pipeline jobs. */
static int join(struct sender *s, const char *name)
{
	const __u32 for_requests = DMRING_SEND_ONLY | DMRING_EVENTS | DMRING_NO_RECONNECT;

	if (s->service)
		return client_connect(&s->r, name, for_requests, 0, -1);
	return client_attach(&s->r, name, DMRING_SEND_ONLY | (s->topic ? DMRING_BATCH : 0));
}

static int send_ring(struct sender *s, const char *name)
{
	int status;

	stop_catch();
	if (join(s, name))
		return STATUS_FAILED;
	status = s->count == NOT_GIVEN ? send_stdin(s) : send_count(s);
	status = s->service ? finish_requests(s, status) : finish_messages(s, status);
	dmring_detach(s->r);
	return status;
}

static const struct arg_spec send_options[] = {
	ARG("topic", args_set_text, offsetof(struct sender, topic), .value = "TOPIC",
	    .help = "send only to the subscribers of this topic"),
	ARG("service", args_set_text, offsetof(struct sender, service), .value = "SERVICE",
	    .help = "send one-way requests to one server of this service"),
	ARG("each", args_set_true, offsetof(struct sender, each),
	    .help = "with \"service\": send to each of its servers"),
	ARG("header", header_take, offsetof(struct sender, headers), .value = "NAME:VALUE",
	    .repeats = true,
	    .help = "add this header to each message"),
	ARG("count", args_set_u64, offsetof(struct sender, count),
	    .help = "send N generated messages instead of stdin"),
	ARG("size", args_set_bytes, offsetof(struct sender, size),
	    .help = "with \"count\": the size of each message"),
	{ }
};

static int send_run(struct args *w)
{
	struct sender s = { .count = NOT_GIVEN, .size = NOT_GIVEN };
	const char *name;
	bool counted, sized;

	if (args_ring(w, &name) || args_parse(w, send_options, &s))
		return STATUS_USAGE;
	counted = s.count != NOT_GIVEN;
	sized = s.size != NOT_GIVEN;
	if (counted != sized)
		return args_error(w, sized ? "\"size\" needs \"count\"" :
					     "\"count\" needs \"size\"");
	if (s.each && !s.service)
		return args_error(w, "\"each\" needs \"service\"");
	if (s.topic && s.service)
		return args_error(w, "\"topic\" cannot be combined with \"service\"");
	if (s.topic && topic_check(w, s.topic, false))
		return STATUS_USAGE;
	return send_ring(&s, name);
}

const struct verb send_verbs[] = {
	VERB(NULL, "NAME", send_run, .options = send_options,
	     .help = "Broadcast each line of stdin as one message on the ring NAME, and wait\n"
		     "until every host has it.",
	     .example = "echo hello | ringctl send fleet topic news"),
	{ }
};
