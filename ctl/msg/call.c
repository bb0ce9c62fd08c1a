// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * ringctl call: sequential RPC; each request finishes before the next one is sent
 */
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <dmring.h>

#include "common/cli/args.h"
#include "common/cli/deadline.h"
#include "common/client/attach.h"
#include "common/util/signals.h"
#include "common/util/stdout.h"
#include "msg.h"

#define TIMEOUT_NS	10000000000LL	/* default */
#define IDLE_MS		250

/**
 * struct caller - options and state of "call"
 * @r: ring handle
 * @service: destination
 * @timeout: per request, in ns
 * @headers: those of each request
 * @shows_headers: print the headers and an empty line before each reply
 * @failed: at least one request has failed
 */
struct caller {
	struct dmring *r;
	const char *service;
	__s64 timeout;
	char headers[DMRING_HEADERS_MAX + 1];
	bool shows_headers;
	bool failed;
};

/* Needs no timeout: the library ends the call by its deadline. Returns as stop_poll(). */
static int await(struct dmring_result *call)
{
	for (;;) {
		int stop = stop_poll(-1, 0, 0);

		if (stop)
			return stop;
		if (!dmring_call_wait(call, stall_notice_ms(CLIENT_SLICE_MS)))
			return 0;
		stall_notice_check(false);
	}
}

static int print(const struct caller *c, const struct dmring_result *reply)
{
	const char *text = reply->data;

	fwrite(text, 1, reply->len, stdout);
	if (!reply->len || text[reply->len - 1] != '\n')
		putchar('\n');
	return output_flush() == EPIPE ? client_failed(c->r, "calling", -EPIPE) : output_commit();
}

/* Returns STATUS_OK if the error affects only this request, so that the next one may succeed. */
static int report_error(struct caller *c, const struct dmring_result *call, __u64 number)
{
	const struct outcome o = {
		.unit = "line", .number = number, .service = c->service,
		.error = -call->error, .flags = call->flags, .why = call->data, .len = call->len,
		.code = call->code,
	};
	int ring_error = call->flags & DMRING_REPLY_RING ? call->error : 0;

	if (ring_error == -EINVAL || ring_error == -ENAMETOOLONG)
		return log_err("%s", call->why);
	if (ring_error == -ENOTCONN)
		return client_failed(c->r, "calling", ring_error);

	client_log_outcome(&o);
	if (c->shows_headers && *call->headers)
		fputs(headers_make_printable(strdupa(call->headers)), stderr);
	c->failed = true;
	return STATUS_OK;
}

static int finish(struct caller *c, struct dmring_result *call, __u64 number)
{
	int ret = await(call);

	if (ret)
		return client_failed(c->r, "calling", ret);
	if (call->error)
		return report_error(c, call, number);

	stall_notice_reset();
	if (c->shows_headers)
		puts(headers_make_printable(strdupa(call->headers)));
	return print(c, call);
}

static int call_line(void *arg, const char *line, size_t len, __u64 number)
{
	struct caller *c = arg;
	__s64 deadline = deadline_set(stop_deadline(c->timeout));
	size_t max = DMRING_MSG_MAX - header_space(c->headers);
	struct dmring_result *call;
	int status;

	if (output_closed())
		return log_err("line %llu and the following ones were not sent: %s", number,
			       OUTPUT_READER_GONE);
	if (len > max)
		return log_err("line %llu exceeds the maximum request size of %zu bytes", number,
			       max);

	call = dmring_call_begin_with(c->r, c->service, line, len, 0, 0, stop_ms_left(deadline),
				      c->headers);
	if (!call)
		return client_failed(c->r, "calling", -ENOMEM);

	status = finish(c, call, number);
	dmring_call_end(call);
	return status;
}

/* Only events can arrive, so this merely detects that the member was detached. */
static int call_idle(void *arg)
{
	const struct dmring_msg *unused;
	struct caller *c = arg;
	int ret = dmring_next(c->r, &unused, 0);

	return !ret || ret == -ETIMEDOUT ? STATUS_OK : client_failed(c->r, "calling", ret);
}

static int call_ring(struct caller *c, const char *name, __s64 attach_by)
{
	const struct lines l = {
		.what = "calling", .line = call_line, .idle = call_idle, .fd = -1,
		.idle_ms = IDLE_MS, .is_quiet = true,
	};
	int status;

	stop_catch();
	stop_with_reader();
	deadline_set(stop_deadline(c->timeout));
	if (client_connect_without_fd(&c->r, name, DMRING_SEND_ONLY | DMRING_NO_RECONNECT, 0,
				      attach_by))
		return STATUS_FAILED;
	status = lines_read(&l, c);
	dmring_detach(c->r);
	return !status && c->failed ? STATUS_FAILED : status;
}

static const struct arg_spec call_options[] = {
	ARG("service", args_set_text, offsetof(struct caller, service), .value = "SERVICE",
	    .required = true,
	    .help = "the service that answers"),
	ARG("header", header_take, offsetof(struct caller, headers), .value = "NAME:VALUE",
	    .repeats = true,
	    .help = "add this header to each request"),
	ARG("headers", args_set_true, offsetof(struct caller, shows_headers),
	    .help = "print its headers and an empty line before each reply"),
	ARG("timeout", args_set_seconds, offsetof(struct caller, timeout),
	    .help = "the time limit of each request (default 10s)"),
	{ }
};

static int call_run(struct args *w)
{
	struct caller c = { .timeout = -1 };
	const char *name;
	__s64 attach_by;

	if (args_ring(w, &name) || args_parse(w, call_options, &c))
		return STATUS_USAGE;
	attach_by = stop_deadline(c.timeout);
	if (c.timeout < 0)
		c.timeout = TIMEOUT_NS;
	return call_ring(&c, name, attach_by);
}

const struct verb call_verbs[] = {
	VERB(NULL, "NAME", call_run, .options = call_options,
	     .help = "Send each line of stdin as a request on the ring NAME, and print each\n"
		     "reply.",
	     .example = "echo hello | ringctl call fleet service upper timeout 5s"),
	{ }
};
