// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * ringctl call: sequential RPC; each request finishes before the next one is sent
 */
#include <limits.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <dmring.h>

#include "common/cli/args.h"
#include "common/client/attach.h"
#include "common/util/signals.h"
#include "common/util/stdout.h"
#include "msg.h"

#define TIMEOUT_NS	10000000000LL	/* default */
#define RETRY_NS	5000000		/* delay before a retry */

/**
 * struct caller - options and state of "call"
 * @r: ring handle
 * @service: destination
 * @timeout: per request, in ns
 * @failed: at least one request has failed
 * @buf: the parts of the reply received so far
 * @len: bytes used in @buf
 * @size: capacity of @buf
 */
struct caller {
	struct dmring *r;
	const char *service;
	__s64 timeout;
	bool failed;
	char *buf;
	size_t len, size;
};

static int add_part(struct caller *c, const struct dmring_msg *m)
{
	size_t need = c->len + m->len;
	char *bigger;

	if (need > c->size) {
		bigger = realloc(c->buf, 2 * need);
		if (!bigger)
			return -ENOMEM;
		c->buf = bigger;
		c->size = 2 * need;
	}
	if (m->len)
		memcpy(c->buf + c->len, m->data, m->len);
	c->len = need;
	return 0;
}

/* Queues the request in the input space, waiting for space until @deadline. */
static int enqueue(struct caller *c, const char *line, size_t len, __u64 number, __s64 deadline)
{
	int ret, err = 0;

	do {
		ret = dmring_call_start(c->r, c->service, line, len, number, 0,
					stop_ms_left(deadline));
		if (ret == -EAGAIN && !stop_ms_left(deadline))
			return -ETIMEDOUT;
		if (ret == -EAGAIN)
			err = client_wait_space(c->r, sizeof(struct dmring_in_request) + len);
	} while (ret == -EAGAIN && !err);
	return err ? err : ret;
}

/* Reads one record. Returns 1 after the reply's last part, otherwise 0 or a negative errno. */
static int read_part(struct caller *c, __u64 number, struct outcome *o)
{
	struct dmring_msg m;
	int ret = dmring_peek(c->r, &m);

	if (!ret && m.type == DMRING_REC_REPLY && m.ref == number) {
		o->error = -m.error;
		o->flags = m.flags;
		if (m.error)
			c->len = 0;	/* discard the partial reply */
		ret = add_part(c, &m);
		if (!ret)
			ret = m.error || !(m.flags & DMRING_REPLY_MORE);
	}
	dmring_release(c->r);	/* also releases skipped events */
	return ret;
}

/* Needs no timeout: the ring always completes the request by its deadline. */
static int await(struct caller *c, __u64 number, struct outcome *o)
{
	int ret;

	do {
		ret = read_part(c, number, o);
		if (ret == -EAGAIN)
			ret = client_wait_read(c->r, INT_MAX);
	} while (!ret);
	return ret < 0 ? ret : 0;
}

static int print(const struct caller *c)
{
	if (c->len)
		fwrite(c->buf, 1, c->len, stdout);
	if (!c->len || c->buf[c->len - 1] != '\n')
		putchar('\n');
	return output_commit();
}

/* True for errors that affect only this request, so that the next one may succeed */
static bool is_request_error(int ret)
{
	return ret == -ETIMEDOUT || ret == -ENOLINK || ret == -EMSGSIZE;
}

static int call_failed(struct caller *c, int ret)
{
	if (ret == -EINVAL || ret == -ENAMETOOLONG)
		return client_rejected("calling", ret);
	return client_failed(c->r, "calling", ret);
}

static int attempt(struct caller *c, const char *line, size_t len, struct outcome *o,
		   __s64 deadline)
{
	int ret = enqueue(c, line, len, o->number, deadline);

	if (is_request_error(ret)) {
		o->error = -ret;
		o->flags = DMRING_REPLY_RING;
		return 0;
	}
	return ret ? ret : await(c, o->number, o);
}

/* A remote host fails a request if all its servers are full. Pauses if there is time to retry. */
static bool should_retry(const struct outcome *o, __s64 deadline)
{
	const struct timespec pause = { .tv_nsec = RETRY_NS };

	if (o->error != EAGAIN || !(o->flags & DMRING_REPLY_RING) ||
	    o->flags & DMRING_REPLY_UNKNOWN || !stop_ms_left(deadline))
		return false;
	nanosleep(&pause, NULL);
	return true;
}

static int call(struct caller *c, const char *line, size_t len, struct outcome *o)
{
	__s64 deadline = stop_deadline(c->timeout);
	int ret;

	do {
		ret = attempt(c, line, len, o, deadline);
	} while (!ret && should_retry(o, deadline));
	if (ret)
		return call_failed(c, ret);
	if (!o->error) {
		stall_notice_reset();
		return print(c);
	}
	o->why = c->buf;
	o->len = c->len;
	client_log_outcome(o);
	c->failed = true;
	return STATUS_OK;
}

static int call_line(void *arg, const char *line, size_t len, __u64 number)
{
	struct caller *c = arg;
	struct outcome o = { .unit = "line", .number = number, .service = c->service };

	c->len = 0;
	if (len <= DMRING_DIRECT_MAX)
		return call(c, line, len, &o);
	c->failed = true;
	log_err("line %llu exceeds the maximum request size of %u bytes", number,
		DMRING_DIRECT_MAX);
	return len > DMRING_MSG_MAX ? STATUS_FAILED : STATUS_OK;
}

/* No request is in flight, so this only detects that the member was detached. */
static int call_idle(void *arg)
{
	struct outcome unused;
	struct caller *c = arg;
	int ret;

	do {
		ret = read_part(c, 0, &unused);
	} while (!ret);
	return ret == -EAGAIN ? STATUS_OK : call_failed(c, ret);
}

static int call_ring(struct caller *c, const char *name, __s64 attach_by)
{
	struct lines l = { .what = "calling", .line = call_line, .idle = call_idle };
	int status;

	stop_catch();
	stop_with_reader();
	if (client_attach_until(&c->r, name, DMRING_SEND_ONLY | DMRING_CALLS, attach_by))
		return STATUS_FAILED;
	l.fd = dmring_fd(c->r);
	status = lines_read(&l, c);
	dmring_detach(c->r);
	free(c->buf);
	return !status && c->failed ? STATUS_FAILED : status;
}

static const struct arg_spec call_options[] = {
	ARG("service", args_set_text, offsetof(struct caller, service), .value = "SERVICE",
	    .required = true,
	    .help = "the service that answers"),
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
