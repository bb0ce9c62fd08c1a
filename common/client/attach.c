// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Attaching to a ring, waiting and error reporting for command-line clients
 */
#include <poll.h>
#include <sys/param.h>

#include <dmring.h>
#include <json-c/json.h>

#include "common/cli/args.h"
#include "common/cli/deadline.h"
#include "common/netlink/format.h"
#include "common/util/log.h"
#include "common/util/signals.h"
#include "common/util/stdout.h"
#include "attach.h"

#define CALLS_IN_SIZE	(64U << 10)	/* input space: holds the largest request or reply */
#define OUT_SIZE	(256U << 10)	/* output space: holds several maximum-size requests */
#define STOPPED_MS	5000		/* the longest attempt to connect to a stopped daemon */

static struct dmring_opts opts_for(__u32 flags)
{
	size_t in_size = flags & DMRING_CALLS ? CALLS_IN_SIZE : CLIENT_IN_SIZE;

	return (struct dmring_opts){
		.size = sizeof(struct dmring_opts),
		.flags = flags,
		.in_size = flags & DMRING_SEND_ONLY ? in_size : 0,
		.out_size = flags & DMRING_CALLS ? OUT_SIZE : 0,
	};
}

static int join_until(typeof(dmring_attach) *join, struct dmring **r, const char *name,
		      const struct dmring_opts *opts, __s64 deadline)
{
	struct retry retry = retry_until(deadline);
	int ret;

	do {
		ret = join(r, name, opts);
	} while ((client_ring_is_missing(ret) || ret == -ETIMEDOUT) &&
		 retry_pause(&retry, dmring_why()));

	stall_notice_begin(name);
	return ret ? client_rejected("attaching to the ring", ret) : STATUS_OK;
}

int client_attach_once(struct dmring **r, const char *name, const struct dmring_opts *opts)
{
	struct dmring_opts timed = *opts;

	timed.timeout_ms = deadline_timeout_ms();
	return dmring_attach(r, name, &timed);
}

int client_attach_until(struct dmring **r, const char *name, __u32 flags, __s64 deadline)
{
	const struct dmring_opts opts = opts_for(flags);

	return join_until(client_attach_once, r, name, &opts, deadline);
}

/* The library's own wait would neither print a notice nor see a stop signal. */
int client_connect_once(struct dmring **r, const char *name, const struct dmring_opts *opts)
{
	int ret = dmring_connect(r, name, opts, 0), left;

	if (ret != -ETIMEDOUT)
		return ret;

	left = deadline_timeout_ms();
	return dmring_connect(r, name, opts, left < 0 ? STOPPED_MS : MIN(left, STOPPED_MS));
}

int client_connect_without_fd(struct dmring **r, const char *name, __u32 flags,
			      size_t max_requests, __s64 deadline)
{
	struct dmring_opts opts = opts_for(flags | DMRING_CALLS);

	opts.max_requests = max_requests;
	return join_until(client_connect_once, r, name, &opts, deadline);
}

int client_connect(struct dmring **r, const char *name, __u32 flags, size_t max_requests,
		   __s64 deadline)
{
	int fd;

	if (client_connect_without_fd(r, name, flags, max_requests, deadline))
		return STATUS_FAILED;

	fd = dmring_fd(*r);
	if (fd >= 0)
		return STATUS_OK;

	client_rejected("attaching to the ring", fd);
	dmring_detach(*r);
	return STATUS_FAILED;
}

int client_failed(struct dmring *r, const char *what, int ret)
{
	if (ret == -EPIPE)
		return log_err("%s is incomplete: " OUTPUT_READER_GONE, what);
	if (ret == -ENOTCONN)
		return log_err("no longer a member of the ring: %s",
			       dmring_reason_str(dmring_reason(r)));
	if (ret == -EINTR)
		return log_err("%s was interrupted by a signal and is incomplete", what);
	if (ret == -ENOLINK)
		return log_err("%s failed: %s", what, dmring_end_str(ret));
	return log_err("%s failed: %s", what, dmring_strerror(ret));
}

int client_rejected(const char *what, int ret)
{
	if (*dmring_why())
		return log_err("%s", dmring_why());
	return log_err("%s failed: %s", what, dmring_strerror(ret));
}

int client_wait_space(struct dmring *r, size_t len)
{
	int ret = dmring_wait(r, DMRING_WAIT_WRITE, len, CLIENT_SLICE_MS);
	int stop = stop_poll(-1, 0, 0);

	if (stop)
		return stop;
	if (ret == -ETIMEDOUT)
		stall_notice_check(true);
	return ret == -ETIMEDOUT || ret == -EINTR ? 0 : ret;
}

int client_wait_read(struct dmring *r, int ms)
{
	if (!ms)
		return -ETIMEDOUT;
	ms = stop_poll(dmring_fd(r), POLLIN, stall_notice_ms(ms));
	stall_notice_check(false);
	return ms;
}

static int log_refusal(const struct outcome *o)
{
	struct json_object *text = o->len ? out_string(o->why, o->len) : NULL;

	if (o->code && *o->code)
		log_err("%s %llu: service \"%s\" refused the request: %s%s%s", o->unit, o->number,
			o->service, o->code, text ? ": " : "",
			text ? json_object_get_string(text) : "");
	else if (text)
		log_err("%s %llu: service \"%s\" refused the request: %s", o->unit, o->number,
			o->service, json_object_get_string(text));
	else
		log_err("%s %llu: service \"%s\" refused the request: %s (%d)", o->unit, o->number,
			o->service, dmring_strerror(o->error), o->error);
	json_object_put(text);
	return STATUS_FAILED;
}

int client_log_outcome(const struct outcome *o)
{
	if (!(o->flags & DMRING_REPLY_RING))
		return log_refusal(o);
	log_err("%s %llu: request to service \"%s\" failed: %s%s", o->unit, o->number, o->service,
		dmring_end_str(o->error),
		o->flags & DMRING_REPLY_UNKNOWN ? "; it may have been executed" : "");
	stall_notice_now();	/* the server may be on an unreachable host */
	return STATUS_FAILED;
}
