// SPDX-License-Identifier: GPL-2.0-only
/*
 * Round trip, retransmissions and send queue of the two links. The task that asks reads them from
 * TCP itself. So the figures are current, and the ring's thread is not woken for them.
 *
 * Locking: meter->lock. The thread takes it only when a link connects or closes.
 */
#include <net/tcp.h>

#include "neighbours.h"

/* Delayed acks can look like a smaller queue. */
#define QUEUE_MIN_US		5000U
#define QUEUE_MIN_SEGMENTS	16U

static struct dmring_meter_total *find_total(struct dmring_meter *meter, u32 node)
{
	u32 i;

	for (i = 0; i < ARRAY_SIZE(meter->total); i++)
		if (meter->total[i].node == node)
			return &meter->total[i];
	return NULL;
}

/* Take an entry that belongs to no current peer. There is always one. */
static struct dmring_meter_total *new_total(struct dmring_neighbours *nb, u32 node)
{
	struct dmring_meter_total *total = nb->meter.total;

	BUILD_BUG_ON(ARRAY_SIZE(nb->meter.total) <= ARRAY_SIZE(nb->peers));
	while (dmring_peer_of(nb, total->node))
		total++;

	*total = (struct dmring_meter_total){ .node = node };
	return total;
}

/* The limit on data in flight can keep the socket empty although the link is the bottleneck. */
static u32 queued_on_path(const struct tcp_info *info)
{
	u32 delay = info->tcpi_rtt - min(info->tcpi_rtt, info->tcpi_min_rtt), segments;

	if (delay < QUEUE_MIN_US)
		return 0;

	segments = div_u64((u64)info->tcpi_unacked * delay, info->tcpi_rtt);
	return segments < QUEUE_MIN_SEGMENTS ? 0 : segments * info->tcpi_snd_mss;
}

/* Read TCP's figures, and add what is new to the peer's total. */
static void sample(struct dmring_meter *meter, enum dmring_dir dir)
{
	struct dmring_meter_link *link = &meter->link[dir];
	struct tcp_info info;

	lockdep_assert_held(&meter->lock);
	tcp_get_info(link->sk, &info);
	link->rtt_us = info.tcpi_rtt;
	link->queued = info.tcpi_notsent_bytes + queued_on_path(&info);

	/* TCP clears the counters of a socket that it disconnects. */
	if (!info.tcpi_bytes_acked)
		return;

	link->total->retransmits += info.tcpi_total_retrans - link->retransmits;
	if (dir == DMRING_OUT)
		link->total->carried += info.tcpi_bytes_acked - link->acked;
	link->retransmits = info.tcpi_total_retrans;
	link->acked = info.tcpi_bytes_acked;
}

void dmring_meter_start(struct dmring_neighbours *nb, enum dmring_dir dir)
{
	const struct dmring_core *core = &nb->ring->core;
	u32 node = dir == DMRING_OUT ? dmring_core_succ(core) : dmring_core_pred(core);
	struct dmring_meter_link *link = &nb->meter.link[dir];

	mutex_lock(&nb->meter.lock);
	link->sk = (dir == DMRING_OUT ? nb->out : nb->in)->sock->sk;
	link->total = find_total(&nb->meter, node);
	if (!link->total)
		link->total = new_total(nb, node);
	mutex_unlock(&nb->meter.lock);
}

void dmring_meter_stop(struct dmring_meter *meter, enum dmring_dir dir)
{
	mutex_lock(&meter->lock);
	if (meter->link[dir].sk)
		sample(meter, dir);
	meter->link[dir] = (struct dmring_meter_link){ };
	mutex_unlock(&meter->lock);

	if (dir == DMRING_OUT)
		WRITE_ONCE(meter->overflow, 0);
}

/* While the socket has room, the records in the log wait for the thread, and not for the link. */
static u64 send_queue(struct dmring_neighbours *nb)
{
	u64 bytes = READ_ONCE(nb->meter.overflow);

	if (bytes) {
		dmring_ring_lock(nb->ring);
		bytes += dmring_retain_unsent(&nb->ring->core.retain);
		dmring_ring_unlock(nb->ring);
	}

	return bytes + nb->meter.link[DMRING_OUT].queued;
}

static void read_peer(struct dmring_neighbours *nb, const struct dmring_meter_total *total,
		      struct dmring_link_stats *stats)
{
	struct dmring_meter *meter = &nb->meter;

	if (meter->link[DMRING_IN].total == total) {
		sample(meter, DMRING_IN);
		stats->rtt_us = meter->link[DMRING_IN].rtt_us;
	}

	/* If the peer is on both links, the one that carries this host's data has more samples. */
	if (meter->link[DMRING_OUT].total == total) {
		sample(meter, DMRING_OUT);
		stats->rtt_us = meter->link[DMRING_OUT].rtt_us;
		stats->send_queue = send_queue(nb);
	}

	stats->retransmits = total->retransmits;
	stats->carried = total->carried;
}

void dmring_meter_read(struct dmring_neighbours *nb, u32 node, struct dmring_link_stats *stats)
{
	const struct dmring_meter_total *total;

	mutex_lock(&nb->meter.lock);
	total = find_total(&nb->meter, node);
	if (total)
		read_peer(nb, total, stats);
	mutex_unlock(&nb->meter.lock);
}
