// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The pause of requests between two hosts while a third host fails silently. ringd manages the
 * ring, so it excludes that host and readmits it.
 *
 *	host 1            host 2     …     host N
 *	client ---------> server           its bridge port goes down
 *
 *	round:	requests with all hosts				USUAL
 *		requests until after the view without host N	FAILING
 *		port up, until host N is back
 *
 * Each sample is the longest request of such a period. A request that fails ends the run.
 */
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include <dmring.h>
#include <json-c/json.h>

#include "members.h"

#define SERVICE		"outage"
#define SIZE		64		/* bytes of a request */
#define PACE_US		1000		/* between a reply and the next request */
#define SETTLE_NS	200000000ULL	/* requests before and after a failure */
/* ringd delays the return of a host that keeps failing by up to 5 minutes. */
#define PATIENCE_SECONDS 400

enum { USUAL, FAILING, KINDS };

struct client {
	struct dmring *caller;
	struct dmring *watcher;		/* receives the ring's events */
	int bridge;			/* a socket in the bridge's namespace */
	int hosts;
	unsigned int views;		/* installed since the start */
	bool closed;			/* all links of the current view are up */
	__u64 longest;			/* request of this period (ns) */
};

static struct bench_samples samples[KINDS] = {
	[USUAL] = { "longest request, all hosts up" },
	[FAILING] = { "longest request, a host fails" },
};

static char *netns[DMRING_HOSTS_MAX];

static void serve(int host)
{
	struct dmring *r = bench_attach(netns[host], DMRING_CALLS | DMRING_SEND_ONLY);
	int err = dmring_offer(r, SERVICE, NULL);
	struct dmring_msg m;

	while (!err) {
		err = dmring_wait(r, DMRING_WAIT_READ, 1, -1);
		while (!err && !dmring_peek(r, &m))
			err = dmring_reply(r, m.ref, m.data, m.len);
		err = err ?: dmring_release(r);
	}
	bench_fail(-err, "server: %s", dmring_why());
}

static int take_events(struct client *c)
{
	struct dmring_msg m;
	struct dmring_ev ev;
	int err;

	while (!dmring_peek(c->watcher, &m)) {
		if (m.type != DMRING_REC_EVENT)
			continue;
		memcpy(&ev, m.data, sizeof(ev));
		c->views += ev.what == DMRING_EV_VIEW;
		if (ev.what == DMRING_EV_VIEW || ev.what == DMRING_EV_BROKEN)
			c->closed = false;
		else if (ev.what == DMRING_EV_CLOSED)
			c->closed = true;
	}
	err = dmring_release(c->watcher);
	return err ? bench_fail(-err, "events: %s", dmring_why()) : 0;
}

static int ask(struct client *c)
{
	char request[SIZE] = "", reply[SIZE];
	__u64 begin = bench_now(), took;
	ssize_t len = dmring_call(c->caller, SERVICE, request, SIZE, reply, SIZE, -1);

	took = bench_now() - begin;
	if (len < 0)
		return bench_fail(-len, "request: %s", dmring_why());
	c->longest = MAX(c->longest, took);
	usleep(PACE_US);
	return take_events(c);
}

static int sleep_for_events(struct client *c)
{
	int err = dmring_wait(c->watcher, DMRING_WAIT_READ, 1, -1);

	return err ? bench_fail(-err, "events: %s", dmring_why()) : take_events(c);
}

/* Set the last host's port, and repeat @step until the ring is closed in the next view. */
static int change_view(struct client *c, bool up, int (*step)(struct client *c))
{
	unsigned int before = c->views;
	int err = bench_set_port(c->bridge, c->hosts, up);

	while (!err && (c->views == before || !c->closed))
		err = step(c);
	return err;
}

static int end_period(struct client *c, struct bench_samples *s)
{
	__u64 end = bench_now() + SETTLE_NS;
	int err = 0;

	while (!err && bench_now() < end)
		err = ask(c);
	bench_sample(s, c->longest);
	c->longest = 0;
	return err;
}

static int rounds(struct client *c)
{
	unsigned int i;
	int err = 0;

	for (i = 0; !err && i < bench_opts.departures; i++) {
		alarm(PATIENCE_SECONDS);
		err = (i ? change_view(c, true, sleep_for_events) : 0) ?:
		      end_period(c, &samples[USUAL]) ?:
		      change_view(c, false, ask) ?:
		      end_period(c, &samples[FAILING]);
	}
	return err;
}

static int report(void)
{
	struct json_object *all = json_object_new_array();
	int i;

	for (i = 0; i < KINDS; i++) {
		json_object_array_add(all, bench_samples_json(&samples[i]));
		printf("%s: median %.2f ms, maximum %.2f ms\n", samples[i].name,
		       bench_percentile(&samples[i], 50) / 1e6,
		       bench_percentile(&samples[i], 100) / 1e6);
	}
	return bench_write_json(bench_opts.json, all);
}

int bench_outage(void)
{
	struct client c = {};
	int err;

	c.hosts = bench_bridged_hosts(netns, DMRING_HOSTS_MAX, &c.bridge);
	if (c.hosts < 0 || bench_samples_alloc(samples, KINDS, bench_opts.departures))
		return 1;
	bench_start(serve, 1);
	c.caller = bench_attach(netns[0], DMRING_CALLS | DMRING_SEND_ONLY);
	c.watcher = bench_attach(netns[0], DMRING_EVENTS);
	alarm(PATIENCE_SECONDS);
	err = bench_probe(c.caller, SERVICE);
	if (err)
		return !!bench_fail(-err, "first request: %s", dmring_why());
	return rounds(&c) || report();
}
