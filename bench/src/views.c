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
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include <dmring.h>
#include <json-c/json.h>

#include "bench.h"
#include "coordinator.h"
#include "report.h"

#define HOSTS_MAX	64
#define SIZE		64		/* bytes of a message */
/* A sender's interval is this times the square of the host count, for a constant total load. */
#define PAUSE_US	125
#define SETTLE_US	200000		/* until messages flow */
#define REACH_US	1500000		/* until a host is reachable; ARP takes a second */
#define PATIENCE_NS	20000000000ULL

/* Written by the host's receiver, except for the first value of @closed */
struct seen {
	__u32 ready;
	__u32 closed;		/* all links of the current view are up */
	__u32 view;		/* the latest view in which a message arrived */
	__u64 missed;		/* when a neighbour was reported as down, or 0 */
	__u64 pause;		/* longest gap during the change to that view */
	__u64 before;		/* longest gap since the previous change */
	__u64 faults;		/* lost or duplicated messages */
};

static struct seen *seen;
static __u64 *changing;		/* start of the change in progress, or 0; shared */
static int hosts;

static __u64 get(const __u64 *at)
{
	return __atomic_load_n(at, __ATOMIC_ACQUIRE);
}

static void put(__u64 *at, __u64 value)
{
	__atomic_store_n(at, value, __ATOMIC_RELEASE);
}

static void set_flag(__u32 *at, __u32 value)
{
	__atomic_store_n(at, value, __ATOMIC_RELEASE);
}

static bool wait_for_value(const __u32 *at, __u32 value)
{
	__u64 end = bench_now() + PATIENCE_NS;

	while (__atomic_load_n(at, __ATOMIC_ACQUIRE) != value && bench_now() < end)
		usleep(500);
	return __atomic_load_n(at, __ATOMIC_ACQUIRE) == value;
}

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

static struct dmring *join(const char *netns, __u32 flags)
{
	struct dmring_opts o = { .size = sizeof(o), .flags = flags };
	struct dmring *r;
	int err = bench_enter(netns);

	if (!err)
		err = dmring_attach(&r, bench_opts.ring, &o);
	if (err)
		exit(!!bench_fail(-err, "%s", dmring_why()));
	return r;
}

static void take_event(struct receiver *c, const struct dmring_msg *m)
{
	struct dmring_ev ev;

	memcpy(&ev, m->data, sizeof(ev));
	if (ev.what == DMRING_EV_HOST_AWAY && !get(&c->s->missed))
		put(&c->s->missed, bench_now());
	else if (ev.what == DMRING_EV_VIEW)
		c->next_view = ev.arg;
	if (ev.what == DMRING_EV_VIEW || ev.what == DMRING_EV_BROKEN)
		set_flag(&c->s->closed, 0);
	else if (ev.what == DMRING_EV_CLOSED)
		set_flag(&c->s->closed, 1);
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
	set_flag(&c->s->view, c->next_view);
	c->next_view = 0;
	c->changed = from;
	memset(c->longest, 0, sizeof(c->longest));
}

static void receive(const char *netns, int host)
{
	struct dmring *r = join(netns, DMRING_EVENTS);
	struct receiver c = { .s = &seen[host] };
	struct dmring_msg m;

	set_flag(&c.s->ready, 1);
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

static void talk(const char *netns, int host)
{
	struct dmring *r = join(netns, DMRING_SEND_ONLY | DMRING_UNWILLING);
	const struct timespec pace = { .tv_nsec = hosts * hosts * PAUSE_US * 1000 };
	__u64 data[SIZE / sizeof(__u64)] = { host };

	while (!dmring_send_wait(r, data, sizeof(data), -1)) {
		data[1]++;
		nanosleep(&pace, NULL);
	}
}

static void start(void (*fn)(const char *netns, int host), const char *netns, int host)
{
	if (fork())
		return;
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	fn(netns, host);
	exit(1);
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

static void sample(int kind, __u64 ns)
{
	samples[kind].ns[samples[kind].n++] = ns;
}

static bool wait_for(const __u64 *at)
{
	__u64 end = bench_now() + PATIENCE_NS;

	while (!get(at) && bench_now() < end)
		usleep(500);
	return get(at);
}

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
	if (!wait_for(&seen[0].missed) || !wait_for(&seen[hosts - 2].missed))
		return bench_fail(0, "no neighbour detected the loss of host %d", hosts);
	sample(MISSED, get(&seen[0].missed) - from);
	if (hosts > 2)
		sample(MISSED, get(&seen[hosts - 2].missed) - from);
	return 0;
}

/* Wait until the remaining hosts deliver in @view. @own is the coordinator's overhead. */
static int wait_resumed(int kind, __u32 view, __u64 own)
{
	__u64 pause;
	int i;

	for (i = 0; i < hosts - 1; i++) {
		if (!wait_for_value(&seen[i].view, view))
			return bench_fail(0, "host %d did not resume in view %u", i + 1, view);
		pause = get(&seen[i].pause);
		sample(kind + PAUSE, pause);
		sample(kind + APART, pause > own ? pause - own : 0);
		sample(kind + BEFORE, get(&seen[i].before));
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
	sample(kind + ALL, t.end - t.begin);
	sample(kind + OWN, t.own);
	return 0;
}

static int whole(void)
{
	int i;

	for (i = 0; i < hosts; i++)
		if (!wait_for_value(&seen[i].closed, 1))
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

static int members_start(char **netns)
{
	int i;

	for (i = 0; i < hosts; i++)
		start(receive, netns[i], i);
	for (i = 0; i < hosts; i++) {
		if (!wait_for_value(&seen[i].ready, 1))
			return bench_fail(0, "the receiver in %s did not attach", netns[i]);
		/* the ring is already closed; the receiver only sees later changes */
		set_flag(&seen[i].closed, 1);
	}
	for (i = 0; i < hosts; i++)
		start(talk, netns[i], i);
	return 0;
}

static int memory(void)
{
	int i;

	seen = mmap(NULL, HOSTS_MAX * sizeof(*seen) + sizeof(*changing), PROT_READ | PROT_WRITE,
		    MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (seen == MAP_FAILED)
		return bench_fail(errno, "memory");
	changing = (__u64 *)(seen + HOSTS_MAX);
	for (i = 0; i < KINDS; i++) {
		samples[i].ns = calloc(bench_opts.departures * hosts, sizeof(*samples[i].ns));
		if (!samples[i].ns)
			return bench_fail(ENOMEM, "memory");
	}
	return 0;
}

int bench_views(void)
{
	struct coordinator *c;
	char *netns[HOSTS_MAX];
	int sock, err;

	if (!bench_opts.netns || !bench_opts.bridge)
		return !!bench_fail(EINVAL, "\"views\" needs -H and -S: network namespaces");
	hosts = bench_list(strdupa(bench_opts.netns), netns, HOSTS_MAX);
	if (hosts < 3)
		return !!bench_fail(EINVAL, "\"views\" needs three hosts");
	err = memory();
	if (!err)
		err = members_start(netns);
	if (!err)
		err = bench_enter(bench_opts.bridge);
	if (err)
		return 1;
	sock = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (sock < 0)
		return !!bench_fail(errno, "socket");
	c = coordinator_new(netns, hosts, bench_opts.ring);
	err = c ? rounds(c, sock) : -ENOMEM;
	if (!err)
		err = report();
	if (c && !err)
		coordinator_end(c);
	return !!err;
}
