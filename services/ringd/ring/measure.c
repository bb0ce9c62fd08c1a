// SPDX-License-Identifier: GPL-2.0-or-later
/* The connection of a base ring's meter to the network, the kernel and the coordinators */
#include "common/util/nanoseconds.h"
#include "ring.h"

/* The meter's timer uses at most this fraction of a CPU, so it cannot overload a slow machine. */
#define CPU_SHARE	40
#define PAUSE_MAX	(500 * DMRING_NS_PER_MS)

static_assert(TRAIN_MESSAGE <= SEGMENT_MAX, "a train's datagrams must arrive one by one");

static void send_message(void *arg, u32 node, const struct meter_message *message)
{
	struct managed_ring *mr = arg;
	const struct host *host = hosts_find(&mr->hosts, node);
	u8 buf[MESSAGE_MAX];

	if (host)
		share_send(mr, host, buf, message_put_meter(buf, mr->transport.node, message));
}

static void add_link(const struct kernel_peer *peer, void *arg)
{
	struct link_counters *sum = arg;

	sum->retransmits += peer->retransmits;
	sum->carried += peer->carried;
	sum->backlog += peer->backlog;
}

/* A ring's coordinator meets the same errors, and logs them. */
static int read_links(void *arg, struct link_counters *sum)
{
	struct managed_ring *mr = arg, *follower;
	struct kernel *kernel = &mr->daemon->kernel;
	int err = kernel_peers(kernel, mr->name, add_link, sum);

	for (follower = mr->followers; follower && !err; follower = follower->next_follower)
		err = kernel_peers(kernel, follower->name, add_link, sum);
	return err;
}

void measure_start(struct managed_ring *mr)
{
	static const struct meter_ops ops = { send_message, read_links };

	meter_init(&mr->meter, mr->c, &ops, mr);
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
