// SPDX-License-Identifier: GPL-2.0-only
/*
 * The fallback from BBR to a congestion control that backs off on packet loss
 *
 * A stream under BBR can keep the queue of a slow link overflowing. The heartbeats and probes of
 * other rings are then lost, and healthy hosts are excluded. BBR is the better choice for random
 * loss, so a connection keeps it until its loss comes with a queueing delay.
 *
 * Every 10 s, BBR also sends only four segments in each round trip for 200 ms (PROBE_RTT), and all
 * messages behind a stream wait for that. A short path without loss gains nothing in return.
 */
#include <linux/ktime.h>
#include <net/tcp.h>

#include "compat/compat.h"
#include "congestion.h"

#define CHECK_INTERVAL_NS	(250 * NSEC_PER_MSEC)
#define MIN_RETRANSMITS		4	/* fewer can be chance */
#define MIN_LOSS_PERCENT	2
#define SAMPLE_SEGMENTS		(100 * MIN_RETRANSMITS / MIN_LOSS_PERCENT)
#define STREAM_SEGMENTS		1000	/* in one interval: about 50 Mbit/s */
#define MIN_QUEUE_DELAY_US	5000
#define SHORT_PATH_US		5000	/* round-trip time */

static bool overflows_queue(const struct dmring_congestion *c, const struct tcp_info *info)
{
	u64 retransmits = info->tcpi_total_retrans - c->retransmits;
	u64 segments = info->tcpi_data_segs_out - c->segments;

	if (retransmits < MIN_RETRANSMITS || 100 * retransmits < MIN_LOSS_PERCENT * segments)
		return false;

	return info->tcpi_notsent_bytes &&
	       info->tcpi_rtt >= (u64)info->tcpi_min_rtt + MIN_QUEUE_DELAY_US;
}

/* Only the first link of a stream has a send queue. The others get no more than they can carry. */
static bool fills_short_path(const struct dmring_congestion *c, const struct tcp_info *info)
{
	u32 segments = info->tcpi_data_segs_out - c->segments;

	if (segments < (info->tcpi_notsent_bytes ? SAMPLE_SEGMENTS : STREAM_SEGMENTS))
		return false;

	return info->tcpi_total_retrans == c->retransmits && info->tcpi_min_rtt < SHORT_PATH_US;
}

/*
 * CUBIC may be missing or need privileges. Reno is rejected only if the administrator has locked
 * the algorithm of the route, or has restricted Reno. That choice then stands.
 */
static void fall_back(struct socket *sock)
{
	if (tcp_set_algorithm(sock, "cubic"))
		tcp_set_algorithm(sock, "reno");
}

void __dmring_congestion_check(struct dmring_congestion *c, struct socket *sock)
{
	u64 now = ktime_get_ns();
	struct tcp_info info;

	if (now < c->check_at)
		return;
	c->check_at = now + CHECK_INTERVAL_NS;

	c->is_final = !tcp_uses_bbr(sock->sk);
	if (c->is_final)
		return;

	tcp_get_info(sock->sk, &info);
	if (overflows_queue(c, &info) || fills_short_path(c, &info))
		fall_back(sock);

	/* A slow link needs several intervals for a sample. */
	if (info.tcpi_data_segs_out - c->segments < SAMPLE_SEGMENTS)
		return;

	c->segments = info.tcpi_data_segs_out;
	c->retransmits = info.tcpi_total_retrans;
}
