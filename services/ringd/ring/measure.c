// SPDX-License-Identifier: GPL-2.0-or-later
/* The connection of a base ring's meter to the network, the kernel and the coordinators */
#include "common/util/log.h"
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

/* The source port is never a reserved one, because the links need the few that there are. */
static bool ping_tcp(void *arg, u32 node, u32 number)
{
	struct managed_ring *mr = arg;
	const struct host *host = hosts_find(&mr->hosts, node);
	struct probe_path path = { .dev = share_link_dev(mr, host) };
	int err;

	if (!host || host->path == PATH_UNKNOWN)
		return false;

	path.to = hosts_link_addr(&mr->hosts, host);
	err = tcp_pings_send(&mr->tcp_pings, node, number, &path);
	if (err && err != -EAGAIN && err != mr->tcp_ping_error) {
		log_ring(mr->name, "cannot measure the loss of TCP packets: %s; retrying",
			 strerror(-err));
		mr->tcp_ping_error = err;
	}
	return !err;
}

static void on_tcp_pong(void *meter, u32 node, u32 number)
{
	meter_on_tcp_pong(meter, node, number, loop_now());
}

void measure_start(struct managed_ring *mr)
{
	static const struct meter_ops ops = { send_message, read_links, ping_tcp };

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
	tcp_pings_collect(&mr->tcp_pings, on_tcp_pong, meter);
	meter_run(meter, loop_now());
	apply_verdicts(mr);

	pause = min((ns_now(CLOCK_THREAD_CPUTIME_ID) - cpu) * CPU_SHARE, PAUSE_MAX);
	meter->due = max(meter->due, meter->now + pause);
}

enum probe_result measure_explain_probe(const struct managed_ring *mr, u32 node,
					enum probe_result result)
{
	const struct coordinator *c = mr->c;
	u16 i = roster_index(c, node);

	if (result != PROBE_MTU || i >= c->count)
		return result;
	if (host_is_lossy(c, c->self) || host_is_lossy(c, i))
		return PROBE_LOST;

	return findings_doubt_path(&(mr->base ?: mr)->meter, node) ? PROBE_LOST : result;
}

void measure_receive(struct managed_ring *mr, const struct message *m)
{
	if (mr->base || !hosts_find(&mr->hosts, m->from))
		return;

	meter_on_message(&mr->meter, m->from, &m->meter, loop_now());
}
