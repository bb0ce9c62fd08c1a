// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Health checks of the application
 *
 * A probe waits in the same queue as the clients' requests. So its time limit runs only while the
 * application sends nothing to any client.
 */
#include "options/options.h"
#include "sidecar.h"

#define DOWN_INTERVAL_MIN_S	0.005	/* the interval while it is down grows from this minimum */
#define DOWN_INTERVAL_MAX_S	0.25
#define UP_INTERVAL_S		1	/* the interval between probes while it is up */
/* Failures in a row mean down; a closed port does at once. */
#define FAILURES		3
#define ROOT_HINT		"; if \"/\" never answers, add \"health PATH\""

static struct {
	void (*changed)(const char *reason, bool untrusted);	/* NULL while stopped */
	bool up;
	bool notified;	/* @changed has been told that the application is down */
	bool untrusted;				/* as last passed to @changed */
	unsigned int failures;
	bool is_silent;				/* the last probe has timed out */
	bool is_closed;				/* it could not connect */
	bool tries_get;				/* the last OPTIONS got no answer */
	bool answered_well;
	double started;				/* when the checks of this run began */
	double passed;				/* when the application last counted as up */
	double failed;				/* when a probe last failed */
	double probed;				/* when the last probe began */
	double timeout;				/* of the next probe */
	double interval;
	struct upstream *probe;			/* or NULL */
	struct ev_idle progress;		/* never started; invoke_soon() runs it */
	struct ev_timer timer;	/* starts the next probe, or ends one that takes too long */
} health;

static void mark_down(const char *reason, bool untrusted)
{
	if (health.up)
		health.interval = 0;
	health.up = false;
	health.interval = CLAMP(health.interval * 1.3, DOWN_INTERVAL_MIN_S, DOWN_INTERVAL_MAX_S);
	timer_set(&health.timer, health.interval);
	if (!health.notified || untrusted != health.untrusted)
		health.changed(reason, untrusted);
	health.untrusted = untrusted;
	health.notified = true;
}

/* @next: the seconds until on_timer() */
static void mark_up(double next)
{
	health.failures = 0;
	health.notified = false;
	health.passed = now();
	health.timeout = ringapp_opts.health_timeout;
	timer_set(&health.timer, next);
	/* Report each success to ringd-agent, which needs one to call a new revision stable. */
	if (!health.up || (ringapp_opts.supervised && ringapp_opts.health))
		health.changed(NULL, false);
	health.up = true;
}

static void stop_probe(void)
{
	g_clear_pointer(&health.probe, upstream_free);
	ev_idle_stop(EV_DEFAULT, &health.progress);
}

/* 501 only says that the server does not know the method. */
static bool is_server_error(const struct upstream *u)
{
	return u->status >= HTTP_INTERNAL_SERVER_ERROR && u->status != HTTP_NOT_IMPLEMENTED;
}

static void probe_passed(void)
{
	health.answered_well |= health.probe->head && !is_server_error(health.probe);
	stop_probe();
	mark_up(UP_INTERVAL_S);
}

/* Counts a failed probe, and frees @reason. */
static void probe_failed(char *reason)
{
	const struct upstream *u = health.probe;
	bool is_closed = u->error == ECONNREFUSED, untrusted = u->dial.rejected;

	/* A closed port must not remain the reason for a program that listens and hangs. */
	health.notified &= is_closed == health.is_closed;
	health.is_closed = is_closed;
	health.is_silent = !u->error && u->status < HTTP_BAD_REQUEST;
	health.tries_get = !health.up && !is_closed && !health.tries_get;
	health.failed = now();
	stop_probe();

	if (!health.up || health.is_closed || ++health.failures == FAILURES)
		mark_down(reason, untrusted);
	else
		timer_set(&health.timer, UP_INTERVAL_S);
	g_free(reason);
}

/* A working application may have no handler for "/". Only ringd-agent knows if it had one. */
static bool has_bad_status(const struct upstream *u)
{
	if (ringapp_opts.health)
		return u->status >= HTTP_BAD_REQUEST;

	return !health.passed && is_server_error(u) && g_getenv("DMRING_TRIAL");
}

/* Without "health", the start of a response will do. */
static bool is_answer_enough(const struct upstream *u)
{
	return !ringapp_opts.health && u->head && !has_bad_status(u);
}

static void on_progress(struct ev_loop *loop, struct ev_idle *w, int events)
{
	struct upstream *u = health.probe;

	if (is_answer_enough(u) && (u->done || u->out->len))
		probe_passed();
	else if (u->error)
		probe_failed(g_strdup(u->dial.error ?: u->reason));
	else if (has_bad_status(u))
		probe_failed(g_strdup_printf("the health check returned status %u", u->status));
	else if (u->done || u->switched)
		probe_passed();
	else
		upstream_consume(u, u->out->len);
}

/*
 * Servers such as gunicorn listen before they have loaded the application, so only an answer makes
 * it ready. Without "health", that is the answer to OPTIONS, for which frameworks run no handler.
 * Some servers drop or ignore every method but GET, so the two methods take turns.
 * Afterwards a connection is enough, which leaves no line in the application's log.
 */
static void start_probe(void)
{
	g_autoptr(GString) fields = g_string_new(NULL);
	bool asks = ringapp_opts.health || (!health.up && !ringapp_opts_at_is_tcp());
	struct head h = {
		.verb = ringapp_opts.health || health.tries_get ? "GET" : "OPTIONS",
		.target = ringapp_opts.health ?: "/", .length = LENGTH_NONE,
	};

	head_add(fields, "Accept", "*/*");
	if (ringapp_opts.health_host)
		head_add(fields, "Host", ringapp_opts.health_host);
	h.fields = fields->str;
	h.end = fields->str + fields->len;

	health.probe = g_new0(struct upstream, 1);
	health.probe->probes = true;
	health.probed = now();
	upstream_start(health.probe, asks ? &h : NULL, false, &health.progress);
	timer_set(&health.timer, health.timeout);
}

static void probe_timed_out(void)
{
	bool asked_root = !ringapp_opts.health && health.probe->wire;
	char *reason = g_strdup_printf("the health check timed out after %g s%s", health.timeout,
				       asked_root ? ROOT_HINT : "");

	if (upstream_last_answer() > health.failed)
		health.failures = 0;
	/* An application that is slow to answer anything must still become ready. */
	if (!ringapp_opts.health && !health.up && health.timeout < ringapp_opts.app_timeout)
		health.timeout *= 2;
	probe_failed(reason);
}

static void on_timer(struct ev_loop *loop, struct ev_timer *w, int events)
{
	double left = upstream_last_answer() + ringapp_opts.health_timeout - now();
	bool is_busy = left > 0 && health.passed;

	if (!health.probe)
		start_probe();
	else if (is_busy && now() < health.probed + ringapp_opts.app_timeout)
		mark_up(left);
	else if (is_busy || is_answer_enough(health.probe))
		probe_passed();
	else
		probe_timed_out();
}

bool health_answered_well(void)
{
	return health.answered_well;
}

bool health_still_answers(bool has_requests)
{
	if (health.is_closed || !health.passed)
		return false;
	if (health.is_silent)
		return has_requests && now() < health.passed + ringapp_opts.app_timeout;

	return upstream_last_answer() > health.started;
}

void health_start(void (*changed)(const char *reason, bool untrusted))
{
	health.changed = changed;
	health.started = now();
	health.timeout = ringapp_opts.health_timeout;
	ev_init(&health.progress, on_progress);
	ev_init(&health.timer, on_timer);
	timer_set(&health.timer, 0);
}

void health_stop(void)
{
	ev_timer_stop(EV_DEFAULT, &health.timer);
	stop_probe();
	memset(&health, 0, sizeof(health));
}

void health_failed(const char *reason)
{
	if (!health.up)
		return;
	stop_probe();
	health.is_closed = true;
	mark_down(reason, false);
}
