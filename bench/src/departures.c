// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Proxy failover time, and the time until members are notified of a departure.
 *
 *	namespace bench-a, host 1			bench-b, host 2
 *	  victim: proxy, leaves or is killed
 *	  N candidates, asleep or busy
 *	  watcher						  watcher
 *	  talker --------------------------------------------------->
 *
 * The watchers read the departure event. The ring reports when the departure happened, and how
 * long the next proxy took to forward its first message. All processes share one clock.
 *
 * Half of the victims detach, and the others are killed. The time until the kernel tears down a
 * killed process depends on that process, so it is reported separately.
 *
 * Each victim leaves an unsubmitted message in its slot, which is the first that the next proxy
 * can forward. The talker keeps the ring active with paced messages. With -f it sends at full
 * speed; the event then queues behind a full window, so the result measures the window.
 *
 * Busy members use CPU time from before a departure until it is reported. The watchers have
 * real-time priority, so the result shows when the ring delivers the event, not when the scheduler
 * runs an ordinary process.
 *
 * As a baseline, a process of the highest priority is woken after each departure. This shows the
 * cost of a single wake-up on this machine.
 */
#include <errno.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include <dmring.h>
#include <json-c/json.h>
#include <urcu/arch.h>

#include "members.h"

#define PROCESSES	16	/* that hold the candidates */
#define PAYLOAD		64	/* bytes of a message */
#define PACE_NS		5000000	/* between two messages of the talker */
#define SETTLE_US	50000	/* until busy members run and ringctl has exited */

struct shared {
	__u64 ready;		/* number of ready processes */
	__u32 go;		/* the victim may leave */
	__u32 victim;		/* its member ID + 1, once it is the proxy */
	__u32 busy;		/* the candidates use CPU time */
	__u64 left;		/* when the victim began to leave, or was killed */
	__u64 heard[2];		/* when each host's watcher saw the event, or 0 */
	__u64 woken;		/* when the sleeper woke up, or 0 */
};

static struct shared *sh;
static int bell;		/* wakes the sleeper */

static void say_ready(void)
{
	__atomic_add_fetch(&sh->ready, 1, __ATOMIC_RELEASE);
}

/*
 * Background processes
 */

static void handle_event(int host, const struct dmring_msg *m)
{
	struct dmring_ev ev;

	if (m->type != DMRING_REC_EVENT)
		return;
	memcpy(&ev, m->data, sizeof(ev));
	if (ev.what == DMRING_EV_LEFT && ev.node == 1 &&
	    ev.arg + 1 == __atomic_load_n(&sh->victim, __ATOMIC_ACQUIRE))
		put(&sh->heard[host], bench_now());
}

/* Switch to real-time priority, like the ring's thread. */
static void set_realtime(int priority)
{
	const struct sched_param p = { .sched_priority = priority };

	if (sched_setscheduler(0, SCHED_FIFO, &p))
		exit(!!bench_fail(errno, "cannot set real-time priority"));
}

static void watch(int host)
{
	struct dmring_msg m;
	struct dmring *r;

	/* do not preempt the ring's thread */
	set_realtime(sched_get_priority_min(SCHED_FIFO));
	r = bench_attach(host ? "bench-b" : NULL, DMRING_EVENTS | DMRING_UNWILLING);
	say_ready();
	for (;;) {
		dmring_wait(r, DMRING_WAIT_READ, 1, -1);
		while (!dmring_peek(r, &m))
			handle_event(host, &m);
		dmring_release(r);
	}
}

static void talk(int unused)
{
	struct dmring *r = bench_attach(NULL, DMRING_SEND_ONLY | DMRING_UNWILLING);
	const struct timespec pace = { .tv_nsec = PACE_NS };
	char text[PAYLOAD] = "";

	(void)unused;
	prctl(PR_SET_TIMERSLACK, 1);
	say_ready();
	for (;;) {
		dmring_send_wait(r, text, sizeof(text), -1);
		if (!bench_opts.flood)
			nanosleep(&pace, NULL);
	}
}

/* One share of the candidates. They are SEND_ONLY, so that they never block senders. */
static void run_candidates(int nr)
{
	unsigned int i, n = bench_opts.members / PROCESSES +
			    ((unsigned int)nr < bench_opts.members % PROCESSES);

	for (i = 0; i < n; i++)
		bench_attach(NULL, DMRING_SEND_ONLY);
	say_ready();
	while (!bench_opts.busy)
		pause();
	for (;;)
		if (__atomic_load_n(&sh->busy, __ATOMIC_RELAXED))
			caa_cpu_relax();
		else
			usleep(5000);
}

static void sleep_on(int unused)
{
	__u64 n;

	(void)unused;
	set_realtime(sched_get_priority_max(SCHED_FIFO));
	say_ready();
	while (read(bell, &n, sizeof(n)) == sizeof(n))
		put(&sh->woken, bench_now());
}

/*
 * The victim
 */

static void victim(int detaches)
{
	struct dmring *r = bench_attach(NULL, DMRING_SEND_ONLY);
	void *p;

	if (dmring_ballot(r, 1, DMRING_WEIGHT_MAX))
		exit(!!bench_fail(0, "%s", dmring_why()));
	say_ready();
	while (!dmring_in_office(r))
		usleep(100);
	/* not submitted: the kernel moves it when its sender leaves */
	if (dmring_reserve(r, PAYLOAD, &p) || dmring_commit(r, PAYLOAD))
		exit(!!bench_fail(0, "%s", dmring_why()));
	__atomic_store_n(&sh->victim, dmring_id(r) + 1, __ATOMIC_RELEASE);
	while (!detaches || !__atomic_load_n(&sh->go, __ATOMIC_ACQUIRE))
		usleep(100);
	put(&sh->left, bench_now());
	dmring_detach(r);
	exit(0);
}

/* Parse "ringctl proxy show". Returns 0 or -errno. */
static int read_takeover(__u64 *ns, __u64 *at)
{
	char command[128], text[4096] = "";
	struct json_object *list, *o;
	FILE *f;

	snprintf(command, sizeof(command), "ctl/ringctl -j -s proxy show %s", bench_opts.ring);
	f = popen(command, "r");
	if (!f || !fread(text, 1, sizeof(text) - 1, f) || pclose(f))
		return bench_fail(0, "%s", command);
	list = json_tokener_parse(text);
	o = list ? json_object_array_get_idx(list, 0) : NULL;
	*ns = json_object_get_uint64(json_object_object_get(o, "takeover_ns"));
	*at = json_object_get_uint64(json_object_object_get(o, "takeover_at"));
	json_object_put(list);
	return 0;
}

/* Measured intervals: for all victims, then for killed victims */
enum {
	TAKEOVER, LOCAL, REMOTE,
	KILL_TAKEOVER, KILL_LOCAL, KILL_REMOTE,
	WAKE, KINDS
};

static struct bench_samples samples[KINDS] = {
	[TAKEOVER] = { "first message carried", "departure" },
	[LOCAL] = { "known on this host", "departure" },
	[REMOTE] = { "known on the other", "departure" },
	[KILL_TAKEOVER] = { "first message carried", "SIGKILL" },
	[KILL_LOCAL] = { "known on this host", "SIGKILL" },
	[KILL_REMOTE] = { "known on the other", "SIGKILL" },
	[WAKE] = { "for comparison: awake", "a wake-up" },
};

#define US	1000U

/* Limits for the p99 (ns). Process teardown before the departure is not included. */
static const __u64 limits[KINDS] = {
	[TAKEOVER] = 1000 * US,
	[LOCAL] = 2000 * US,
	[REMOTE] = 10000 * US,
};

/* Measure one wake-up on this machine. */
static int wake_sleeper(void)
{
	__u64 from, n = 1;

	put(&sh->woken, 0);
	from = bench_now();
	if (write(bell, &n, sizeof(n)) != sizeof(n))
		return bench_fail(errno, "cannot wake the baseline process");
	if (!bench_await_any(&sh->woken))
		return bench_fail(0, "the baseline process did not wake up");
	bench_sample(&samples[WAKE], get(&sh->woken) - from);
	return 0;
}

static void sample_killed(__u64 carried)
{
	bench_sample(&samples[KILL_TAKEOVER], carried - get(&sh->left));
	bench_sample(&samples[KILL_LOCAL], get(&sh->heard[0]) - get(&sh->left));
	bench_sample(&samples[KILL_REMOTE], get(&sh->heard[1]) - get(&sh->left));
}

static int follow(pid_t pid, bool killed)
{
	__u64 end = bench_now() + BENCH_PATIENCE_NS, ns, at;
	bool heard = bench_await_any(&sh->heard[0]) && bench_await_any(&sh->heard[1]);

	__atomic_store_n(&sh->busy, 0, __ATOMIC_RELEASE);
	if (!heard)
		return bench_fail(0, "timed out waiting for the departure event");
	do {
		if (read_takeover(&ns, &at))
			return -EPROTO;
	} while (at < get(&sh->left) && bench_now() < end);
	if (at < get(&sh->left))
		return bench_fail(0, "no message was forwarded after a departure");
	waitpid(pid, NULL, 0);
	bench_sample(&samples[TAKEOVER], ns);
	/* it left at - ns */
	bench_sample(&samples[LOCAL], get(&sh->heard[0]) - (at - ns));
	bench_sample(&samples[REMOTE], get(&sh->heard[1]) - (at - ns));
	if (killed)
		sample_killed(at);
	return 0;
}

static int depart(bool killed)
{
	__u64 ready = sh->ready;
	char command[128];
	int err;
	pid_t pid;

	sh->victim = 0;
	sh->go = 0;
	put(&sh->heard[0], 0);
	put(&sh->heard[1], 0);
	pid = bench_start(victim, !killed);
	snprintf(command, sizeof(command), "ctl/ringctl proxy elect %s", bench_opts.ring);
	if (!bench_await(&sh->ready, ready + 1) || system(command))
		return bench_fail(0, "cannot make the victim the proxy");
	while (!__atomic_load_n(&sh->victim, __ATOMIC_ACQUIRE))
		usleep(200);
	__atomic_store_n(&sh->busy, 1, __ATOMIC_RELEASE);
	usleep(SETTLE_US);
	if (killed) {
		put(&sh->left, bench_now());
		kill(pid, SIGKILL);
	} else {
		__atomic_store_n(&sh->go, 1, __ATOMIC_RELEASE);
	}
	err = follow(pid, killed);
	return err ? err : wake_sleeper();
}

/* With -f, the event queues behind a full window. */
static void print_limit(int kind)
{
	__u64 limit = limits[kind];

	if (!limit || bench_opts.flood || !samples[kind].n) {
		printf("\n");
		return;
	}
	printf(" p99 at most %5llu: %s\n", (unsigned long long)limit / US,
	       bench_percentile(&samples[kind], 99) <= limit ? "PASS" : "FAIL");
}

static int report(void)
{
	struct json_object *all = json_object_new_array();
	int i;

	printf("%u candidates, %s%s; us\n", bench_opts.members,
	       bench_opts.busy ? "busy" : "asleep", bench_opts.flood ? ", flooded" : "");
	printf("%-24s %-10s %8s %8s %8s %6s\n", "", "from", "p50", "p99", "max", "n");
	for (i = 0; i < KINDS; i++) {
		struct bench_samples *s = &samples[i];
		struct json_object *o = bench_samples_json(s);

		printf("%-24s %-10s %8.0f %8.0f %8.0f %6u", s->name, s->from,
		       bench_percentile(s, 50) / 1e3, bench_percentile(s, 99) / 1e3,
		       bench_percentile(s, 100) / 1e3, s->n);
		print_limit(i);
		json_object_object_add(o, "members", json_object_new_int(bench_opts.members));
		json_object_object_add(o, "busy", json_object_new_boolean(bench_opts.busy));
		json_object_object_add(o, "flood",
				       json_object_new_boolean(bench_opts.flood));
		json_object_array_add(all, o);
	}
	return bench_write_json(bench_opts.json, all) ? 1 : 0;
}

int bench_departures(void)
{
	unsigned int i;
	int err = 0;

	sh = bench_share(sizeof(*sh));
	if (!sh || bench_samples_alloc(samples, KINDS, bench_opts.departures))
		return 1;
	bell = eventfd(0, EFD_CLOEXEC);
	if (bell < 0)
		return !!bench_fail(errno, "eventfd");
	if (bench_enter("bench-a"))
		return 1;
	bench_start(watch, 0);
	bench_start(watch, 1);
	bench_start(talk, 0);
	bench_start(sleep_on, 0);
	for (i = 0; i < PROCESSES; i++)
		bench_start(run_candidates, i);
	if (!bench_await(&sh->ready, PROCESSES + 4))
		return !!bench_fail(0, "not all processes became ready");
	for (i = 0; i < bench_opts.departures && !err; i++)
		err = depart(i % 2);
	return err ? 1 : report();
}
