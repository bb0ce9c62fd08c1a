// SPDX-License-Identifier: GPL-2.0-or-later
/* The runs of a base ring's meter, whose verdicts go to the coordinators */
#include "common/util/nanoseconds.h"
#include "ring.h"

/* The meter's timer uses at most this fraction of a CPU, so it cannot overload a slow machine. */
#define CPU_SHARE	40
#define PAUSE_MAX	(500 * DMRING_NS_PER_MS)
#define QUIET_BYTES	4096	/* heartbeats stay below this between two reads of a ring's links */
#define QUIET_GROUP	5	/* quiet followers skip two samples for each so many followers */
#define SKIPS_MAX	15U

static void add_link(const struct kernel_peer *peer, void *arg)
{
	struct link_counters *sum = arg;

	sum->retransmits += peer->retransmits;
	sum->carried += peer->carried;
	sum->queued += peer->queued;
}

/* @skips: for how many samples the result is kept if the ring is quiet */
static int refresh_links(struct managed_ring *mr, unsigned int skips)
{
	struct link_counters links = { 0 };
	int err;

	if (mr->links_skips && !mr->c->degraded_at) {
		mr->links_skips--;
		return 0;
	}

	/* The ring's coordinator meets the same errors, and logs them. */
	err = kernel_peers(&mr->daemon->kernel, mr->name, add_link, &links);
	if (err)
		return err;

	if (!links.queued && links.carried - mr->links.carried < QUIET_BYTES)
		mr->links_skips = skips;
	mr->links = links;
	return 0;
}

int measure_links(void *base, struct link_counters *sum)
{
	struct managed_ring *mr = base, *f;
	int err = refresh_links(mr, 0);

	*sum = mr->links;
	for (f = mr->followers; f && !err; f = f->next_follower) {
		err = refresh_links(f, min(mr->follower_count / QUIET_GROUP * 2, SKIPS_MAX));
		sum->retransmits += f->links.retransmits;
		sum->carried += f->links.carried;
		sum->queued += f->links.queued;
	}
	return err;
}

static void on_tcp_pong(void *meter, u32 node, u32 number)
{
	meter_on_tcp_pong(meter, node, number, loop_now());
}

u64 measure_due(const struct managed_ring *mr)
{
	return mr->base ? NEVER : mr->meter.due;
}

static void apply_verdicts(struct managed_ring *mr)
{
	struct managed_ring *follower;

	if (meter_apply(&mr->meter, mr->c))
		mr->due = 0;

	for (follower = mr->followers; follower; follower = follower->next_follower)
		if (meter_apply(&mr->meter, follower->c))
			follower->due = 0;

	diagnose_log_impairments(mr);
}

/* dmring-host can stall while ringd runs. Waiting for it lets the other hosts see that. */
static void await_kernel(struct managed_ring *mr)
{
	struct kernel_ring unused;

	if (kernel_ring_get(&mr->daemon->kernel, mr->name, &unused))
		coordinator_kernel_changed(mr->c);
}

void measure_run(struct managed_ring *mr)
{
	u64 cpu = ns_now(CLOCK_THREAD_CPUTIME_ID), pause;
	struct meter *meter = &mr->meter;

	await_kernel(mr);
	tcp_pings_collect(&mr->tcp_pings, on_tcp_pong, meter);
	meter_run(meter, loop_now());
	apply_verdicts(mr);

	pause = min((ns_now(CLOCK_THREAD_CPUTIME_ID) - cpu) * CPU_SHARE, PAUSE_MAX);
	meter->due = max(meter->due, meter->now + pause);
}

void measure_receive(struct managed_ring *mr, const struct message *m)
{
	if (mr->base || !hosts_find(&mr->hosts, m->from))
		return;

	meter_on_message(&mr->meter, m->from, &m->meter, loop_now());
}
