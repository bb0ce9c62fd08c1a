// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The delivery pause that a view change causes on the remaining hosts, and the time to detect a
 * silent host.
 *
 *	namespaces h1 … hN, on a bridge in -S; each has
 *	  a paced sender
 *	  a receiver, which timestamps every message
 *
 *	round:	host N's port goes down		until its neighbours notice	MISSED
 *		a view without host N		pause at hosts 1 … N-1		LEAVES
 *		port up, a view with host N	pause at hosts 1 … N-1		COMES
 *
 * The pause is the longest gap between two messages that overlaps the change. A change lasts from
 * the coordinator's first request to the first message in the new view. Two more figures are
 * reported. One is the pause without the overhead of scheduling the coordinator between steps.
 * The other is a baseline: the longest gap since the previous change.
 *
 * The receivers check that no message from a remaining host is lost.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <dmring.h>
#include <json-c/json.h>

#include "members.h"

#define HOSTS_MAX	64
#define SIZE		64		/* bytes of a message */
/* A sender's interval is this times the square of the host count, for a constant total load. */
#define PAUSE_US	125
#define SETTLE_US	200000		/* until messages flow */
#define REACH_US	1500000		/* until a host is reachable; ARP takes a second */

/* Written by the host's receiver, except for the first value of @closed */
struct seen {
	__u64 ready;
	__u64 closed;		/* all links of the current view are up */
	__u64 view;		/* the latest view in which a message arrived */
	__u64 missed;		/* when a neighbour was reported as down, or 0 */
	__u64 pause;		/* longest gap during the change to that view */
	__u64 before;		/* longest gap since the previous change */
	__u64 faults;		/* lost or duplicated messages */
};

static struct seen *seen;
static __u64 *changing;		/* start of the change in progress, or 0; shared */
static char *netns[HOSTS_MAX];
static int hosts;

/*
 * Members
 */

struct receiver {
	struct seen *s;
	__u64 last;		/* when the last message arrived */
	__u64 longest[2];	/* longest gap outside and during a change */
	__u64 changed;		/* start of the last change */
	__u32 next_view;	/* a new view that has had no message yet, or 0 */
	__u64 next[HOSTS_MAX];	/* next sequence number from each host */
};

static void take_event(struct receiver *c, const struct dmring_msg *m)
{
	struct dmring_ev ev;

	memcpy(&ev, m->data, sizeof(ev));
	if (ev.what == DMRING_EV_HOST_AWAY && !get(&c->s->missed))
		put(&c->s->missed, bench_now());
	else if (ev.what == DMRING_EV_VIEW)
		c->next_view = ev.arg;
	if (ev.what == DMRING_EV_VIEW || ev.what == DMRING_EV_BROKEN)
		put(&c->s->closed, 0);
	else if (ev.what == DMRING_EV_CLOSED)
		put(&c->s->closed, 1);
}

static void take_message(struct receiver *c, const struct dmring_msg *m)
{
	__u64 tag[2], now = bench_now(), pause = c->last ? now - c->last : 0, from = get(changing);
	bool in_change = c->next_view || (from && from != c->changed && now > from);

	memcpy(tag, m->data, sizeof(tag));
	/* the last host leaves and rejoins: its messages may be lost, but not duplicated */
	if (tag[0] >= HOSTS_MAX || tag[1] < c->next[tag[0]] ||
	    ((int)tag[0] < hosts - 1 && tag[1] != c->next[tag[0]]))
		c->s->faults++;
	c->next[tag[0] % HOSTS_MAX] = tag[1] + 1;
	c->last = now;
	if (pause > c->longest[in_change])
		c->longest[in_change] = pause;
	if (!c->next_view)
		return;
	put(&c->s->pause, c->longest[true]);
	put(&c->s->before, c->longest[false]);
	put(&c->s->view, c->next_view);
	c->next_view = 0;
	c->changed = from;
	memset(c->longest, 0, sizeof(c->longest));
}

static void receive(int host)
{
	struct dmring *r = bench_attach(netns[host], DMRING_EVENTS);
	struct receiver c = { .s = &seen[host] };
	struct dmring_msg m;

	put(&c.s->ready, 1);
	while (!dmring_wait(r, DMRING_WAIT_READ, 1, -1)) {
		while (!dmring_peek(r, &m)) {
			if (m.type == DMRING_REC_EVENT)
				take_event(&c, &m);
			else
				take_message(&c, &m);
		}
		dmring_release(r);
	}
}

static void talk(int host)
{
	struct dmring *r = bench_attach(netns[host], DMRING_SEND_ONLY | DMRING_UNWILLING);
	const struct timespec pace = { .tv_nsec = hosts * hosts * PAUSE_US * 1000 };
	__u64 data[SIZE / sizeof(__u64)] = { host };

	while (!dmring_send_wait(r, data, sizeof(data), -1)) {
		data[1]++;
		nanosleep(&pace, NULL);
	}
}

/*
 * Measurements
 */

/* Intervals measured for each change */
enum { PAUSE, APART, BEFORE, ALL, OWN, CHANGE_KINDS };

enum { MISSED, LEAVES, COMES = LEAVES + CHANGE_KINDS, KINDS = COMES + CHANGE_KINDS };

static struct bench_samples samples[KINDS] = {
	[MISSED] = { "silent host is missed" },
	[LEAVES + PAUSE] = { "view without it: pause" },
	[LEAVES + APART] = { "  coordinator apart" },
	[LEAVES + BEFORE] = { "  a pause without a view" },
	[LEAVES + ALL] = { "  the whole change" },
	[LEAVES + OWN] = { "  coordinator's own time" },
	[COMES + PAUSE] = { "view with it: pause" },
	[COMES + APART] = { "  coordinator apart" },
	[COMES + BEFORE] = { "  a pause without a view" },
	[COMES + ALL] = { "  the whole change" },
	[COMES + OWN] = { "  coordinator's own time" },
};

/* Disconnect the last host. Its neighbours are host N - 1 and host 1. */
static int silence(int sock)
{
	__u64 from;
	int i, err;

	for (i = 0; i < hosts; i++)
		put(&seen[i].missed, 0);
	from = bench_now();
	err = bench_set_port(sock, hosts, false);
	if (err)
		return err;
	if (!bench_await_any(&seen[0].missed) || !bench_await_any(&seen[hosts - 2].missed))
		return bench_fail(0, "no neighbour detected the loss of host %d", hosts);
	bench_sample(&samples[MISSED], get(&seen[0].missed) - from);
	if (hosts > 2)
		bench_sample(&samples[MISSED], get(&seen[hosts - 2].missed) - from);
	return 0;
}

/* Wait until the remaining hosts deliver in @view. @own is the coordinator's overhead. */
static int wait_resumed(int kind, __u32 view, __u64 own)
{
	__u64 pause;
	int i;

	for (i = 0; i < hosts - 1; i++) {
		if (!bench_await(&seen[i].view, view))
			return bench_fail(0, "host %d did not resume in view %u", i + 1, view);
		pause = get(&seen[i].pause);
		bench_sample(&samples[kind + PAUSE], pause);
		bench_sample(&samples[kind + APART], pause > own ? pause - own : 0);
		bench_sample(&samples[kind + BEFORE], get(&seen[i].before));
		if (get(&seen[i].faults))
			return bench_fail(0, "messages are missing on host %d", i + 1);
	}
	return 0;
}

static int change(struct coordinator *c, int kind, __u32 view, bool comes)
{
	__u64 last = 1ULL << (hosts - 1);
	struct coordinator_times t;
	int err;

	put(changing, bench_now());
	err = coordinator_change(c, last - 1, comes ? last : 0, &t);
	if (!err)
		err = wait_resumed(kind, view, t.own);
	put(changing, 0);
	if (err)
		return err;
	bench_sample(&samples[kind + ALL], t.end - t.begin);
	bench_sample(&samples[kind + OWN], t.own);
	return 0;
}

static int whole(void)
{
	int i;

	for (i = 0; i < hosts; i++)
		if (!bench_await(&seen[i].closed, 1))
			return bench_fail(0, "host %d did not see the ring close", i + 1);
	return 0;
}

static int rounds(struct coordinator *c, int sock)
{
	__u32 i, view = 2;
	int err = 0;

	for (i = 0; i < bench_opts.departures && !err; i++) {
		err = whole();
		usleep(SETTLE_US + random() % 100000);
		if (!err)
			err = silence(sock);
		if (!err)
			err = change(c, LEAVES, view++, false);
		if (!err)
			err = bench_set_port(sock, hosts, true);
		usleep(REACH_US);
		if (!err)
			err = change(c, COMES, view++, true);
	}
	return err;
}

static int report(void)
{
	struct json_object *all = json_object_new_array();
	int i;

	printf("%d hosts, ring %s; ms\n", hosts, bench_opts.ring);
	printf("%-28s %9s %9s %9s %6s\n", "", "p50", "p99", "max", "n");
	for (i = 0; i < KINDS; i++) {
		struct bench_samples *s = &samples[i];
		struct json_object *o = bench_samples_json(s);

		printf("%-28s %9.2f %9.2f %9.2f %6u\n", s->name, bench_percentile(s, 50) / 1e6,
		       bench_percentile(s, 99) / 1e6, bench_percentile(s, 100) / 1e6, s->n);
		json_object_object_add(o, "hosts", json_object_new_int(hosts));
		json_object_array_add(all, o);
	}
	return bench_write_json(bench_opts.json, all);
}

static int members_start(void)
{
	int i;

	for (i = 0; i < hosts; i++)
		bench_start(receive, i);
	for (i = 0; i < hosts; i++) {
		if (!bench_await(&seen[i].ready, 1))
			return bench_fail(0, "the receiver in %s did not attach", netns[i]);
		/* the ring is already closed; the receiver only sees later changes */
		put(&seen[i].closed, 1);
	}
	for (i = 0; i < hosts; i++)
		bench_start(talk, i);
	return 0;
}

int bench_views(void)
{
	struct coordinator *c;
	int sock;

	hosts = bench_bridged_hosts(netns, HOSTS_MAX, &sock);
	seen = bench_share(HOSTS_MAX * sizeof(*seen));
	changing = bench_share(sizeof(*changing));
	if (hosts < 0 || !seen || !changing ||
	    bench_samples_alloc(samples, KINDS, bench_opts.departures * hosts) || members_start())
		return 1;
	c = coordinator_new(netns, hosts, bench_opts.ring);
	if (!c || rounds(c, sock) || report())
		return 1;
	coordinator_end(c);
	return 0;
}
