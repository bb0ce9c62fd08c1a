// SPDX-License-Identifier: GPL-2.0-or-later
/* Health checks of the application */
#include "options/options.h"
#include "sidecar.h"

#define DOWN_INTERVAL_MIN_S	0.005	/* the interval while it is down grows from this minimum */
#define DOWN_INTERVAL_MAX_S	0.25
#define UP_INTERVAL_S		1	/* the interval between probes while it is up */
/* Failures in a row mean down; a closed port does at once. */
#define FAILURES		3

static struct {
	void (*changed)(const char *reason, bool untrusted);	/* NULL while stopped */
	bool up;
	bool notified;	/* @changed has been told that the application is down */
	bool untrusted;				/* as last passed to @changed */
	unsigned int failures;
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

static void mark_up(void)
{
	health.failures = 0;
	health.notified = false;
	timer_set(&health.timer, UP_INTERVAL_S);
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

/* Counts a failed probe, and frees @reason. */
static void probe_failed(char *reason)
{
	bool closed = health.probe->error == ECONNREFUSED, untrusted = health.probe->dial.rejected;

	stop_probe();
	if (!health.up || closed || ++health.failures == FAILURES)
		mark_down(reason, untrusted);
	else
		timer_set(&health.timer, UP_INTERVAL_S);
	g_free(reason);
}

static void on_progress(struct ev_loop *loop, struct ev_idle *w, int events)
{
	struct upstream *u = health.probe;

	if (u->error) {
		probe_failed(g_strdup(u->dial.error ?: u->reason));
	} else if (u->status >= HTTP_BAD_REQUEST) {
		probe_failed(g_strdup_printf("the health check returned status %u", u->status));
	} else if (u->done || u->switched) {
		stop_probe();
		mark_up();
	} else {
		upstream_consume(u, u->out->len);
	}
}

static void start_probe(void)
{
	g_autoptr(GString) fields = g_string_new(NULL);
	struct head h = { .verb = "GET", .target = ringapp_opts.health, .length = LENGTH_NONE };

	head_add(fields, "Accept", "*/*");
	if (ringapp_opts.health_host)
		head_add(fields, "Host", ringapp_opts.health_host);
	h.fields = fields->str;
	h.end = fields->str + fields->len;
	health.probe = g_new0(struct upstream, 1);
	health.probe->probes = true;
	upstream_start(health.probe, ringapp_opts.health ? &h : NULL, false, &health.progress);
}

static void on_timer(struct ev_loop *loop, struct ev_timer *w, int events)
{
	if (health.probe) {
		probe_failed(g_strdup_printf("the health check timed out after %g s",
					     ringapp_opts.health_timeout));
		return;
	}
	start_probe();
	timer_set(w, ringapp_opts.health_timeout);
}

void health_start(void (*changed)(const char *reason, bool untrusted))
{
	health.changed = changed;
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
	mark_down(reason, false);
}
