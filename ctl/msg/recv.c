// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * ringctl recv: printing broadcasts, or the requests to a service
 */
#include <errno.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>

#include <dmring.h>

#include "common/cli/args.h"
#include "common/cli/verb.h"
#include "common/client/attach.h"
#include "common/client/stall-notice.h"
#include "common/util/signals.h"
#include "common/util/stdout.h"

/**
 * struct receiver - options and state of "recv"
 * @ring: name of the ring
 * @r: ring handle
 * @buf: buffer for one message
 * @service: service to offer, NULL to receive broadcasts
 * @limit: exit after this many messages
 * @timeout: idle timeout in ns, negative for no limit
 * @raw: add no newline
 * @count: messages printed so far
 */
struct receiver {
	const char *ring;
	struct dmring *r;
	char *buf;
	const char *service;
	__u64 limit;
	__s64 timeout;
	bool raw;
	__u64 count;
};

static bool is_done(const struct receiver *rc)
{
	return rc->count >= rc->limit || output_closed();
}

static void print(struct receiver *rc, const void *data, size_t len)
{
	fwrite(data, 1, len, stdout);
	if (!rc->raw)
		putchar('\n');
	rc->count++;
}

static void report_gap(const struct receiver *rc)
{
	log_err("messages were dropped because this receiver is too slow (%llu in total)",
		(__u64)dmring_dropped(rc->r));
}

/* Copies the message: in the log, it could be overwritten while it is being printed. */
static int print_message(struct receiver *rc)
{
	ssize_t len = dmring_recv(rc->r, rc->buf, DMRING_MSG_MAX);

	if (len >= 0)
		print(rc, rc->buf, len);
	else if (len == -EOVERFLOW)
		report_gap(rc);
	return len < 0 && len != -EOVERFLOW ? (int)len : 0;
}

/* The reply is empty. It only reports whether the request was printed. */
static int reply(const struct receiver *rc, __u64 cap, int error)
{
	__s64 deadline = stop_deadline(rc->timeout);
	struct dmring *r = rc->r;
	int ret, err = 0;

	do {
		ret = error ? dmring_refuse(r, cap, error) : dmring_reply(r, cap, NULL, 0);
		if (ret == -EAGAIN && !stop_ms_left(deadline))
			return -ETIMEDOUT;
		if (ret == -EAGAIN)
			err = client_wait_space(r, sizeof(struct dmring_in_reply));
	} while (ret == -EAGAIN && !err);
	return err ? err : ret;
}

static int print_request(struct receiver *rc)
{
	struct dmring_msg m;
	int ret = dmring_peek(rc->r, &m);

	if (!ret && m.type == DMRING_REC_REQUEST) {
		print(rc, m.data, m.len);
		if (m.ref)
			ret = reply(rc, m.ref, output_flush());
	}
	dmring_release(rc->r);	/* also releases skipped events */
	return ret;
}

/* Silence would otherwise look like an idle ring. */
static void report_events(const struct receiver *rc)
{
	struct dmring_ev ev;

	while (!dmring_event(rc->r, &ev)) {
		if (ev.what == DMRING_EV_GAP)
			report_gap(rc);
		if (ev.what == DMRING_EV_NO_QUORUM)
			log_info("ring \"%s\" has no quorum on this host; see \"ringctl health\"",
				 rc->ring);
	}
}

/* Prints everything that is pending. Returns 0 or a negative errno. */
static int print_pending(struct receiver *rc)
{
	int ret = 0;

	while (!ret && !is_done(rc))
		ret = rc->service ? print_request(rc) : print_message(rc);
	return ret == -EAGAIN ? 0 : ret;
}

/* @deadline: for the first message */
static int receive(struct receiver *rc, __s64 deadline)
{
	__u64 before = rc->count;
	int ret = 0;

	while (!ret && !is_done(rc)) {
		ret = print_pending(rc);
		report_events(rc);
		if (output_flush() || is_done(rc))
			break;
		if (rc->count > before)
			deadline = stop_deadline(rc->timeout);
		before = rc->count;
		if (!ret)
			ret = client_wait_read(rc->r, stop_ms_left(deadline));
	}
	return ret;
}

static int recv_status(const struct receiver *rc, int ret)
{
	bool endless = rc->limit == UINT64_MAX;

	if (ret == -ETIMEDOUT) {
		log_err("timed out after receiving %llu %s", rc->count,
			rc->service ? "requests" : "messages");
		stall_notice_now();
		return STATUS_FAILED;
	}
	if (ret && !(ret == -EINTR && endless))
		return client_failed(rc->r, "receiving", ret);
	return output_commit();
}

/* A server needs no broadcasts. */
static __u32 attach_flags(const struct receiver *rc)
{
	return rc->service ? DMRING_SEND_ONLY | DMRING_CALLS : 0;
}

static int recv_ring(struct receiver *rc)
{
	__s64 deadline = stop_deadline(rc->timeout);
	int ret, status;

	if (client_attach_until(&rc->r, rc->ring, attach_flags(rc), deadline))
		return STATUS_FAILED;
	ret = rc->service ? dmring_offer(rc->r, rc->service, NULL) : 0;
	status = ret ? client_rejected("offering the service", ret) :
		       recv_status(rc, receive(rc, deadline));
	dmring_detach(rc->r);
	return status;
}

static const struct arg_spec recv_options[] = {
	ARG("service", args_set_text, offsetof(struct receiver, service), .value = "SERVICE"),
	ARG("count", args_set_u64, offsetof(struct receiver, limit)),
	ARG("timeout", args_set_seconds, offsetof(struct receiver, timeout)),
	ARG("raw", args_set_true, offsetof(struct receiver, raw)),
	{ }
};

static int recv_run(struct args *w)
{
	struct receiver rc = { .limit = UINT64_MAX, .timeout = -1 };
	int status;

	if (args_ring(w, &rc.ring) || args_parse(w, recv_options, &rc))
		return STATUS_USAGE;
	rc.buf = malloc(DMRING_MSG_MAX);
	if (!rc.buf)
		return log_err("cannot allocate the receive buffer: out of memory");
	stop_catch();
	stop_with_reader();
	status = recv_ring(&rc);
	free(rc.buf);
	return status;
}

const struct verb recv_verbs[] = {
	VERB(NULL, "NAME", recv_run, .options = recv_options),
	{ }
};
