// SPDX-License-Identifier: GPL-2.0-only
/*
 * The window of a channel: how many bytes may be unacknowledged. It must fill the link, but all
 * beyond that waits in front of the next call. So it follows the link by the rule of limit.h:
 *
 *	target = 2 * base + 5 ms, but at most 4 * base
 *
 * The base is the connection's shortest round trip. Calls come in bursts, which begin with an empty
 * link. A burst that just fills the link takes two round trips, hence the factor.
 *
 * The window is the limit plus half of the smallest queue, because a sender stops up to two frames
 * early. The queue is replaced by a larger one when the window needs it.
 */
#include "mesh-internal.h"

#define SLACK		(5 * DMRING_NS_PER_MS)		/* for the scheduling on both hosts */
#define BASE_MAX	(2000 * DMRING_NS_PER_MS)
#define RESIZE_PAUSE	DMRING_NS_PER_MS		/* after an attempt */

static u32 headroom(const struct dmring_mesh *m)
{
	return m->queue_size / 2;
}

static u32 wanted_window(const struct dmring_mesh *m, const struct dmring_mesh_peer *peer)
{
	return peer->window.limit.bytes + headroom(m);
}

static u32 size_for(const struct dmring_mesh *m, u32 window)
{
	u32 size = m->queue_size;

	while (size < window)
		size *= 2;
	return size;
}

void dmring_mesh_apply_window(const struct dmring_mesh *m, struct dmring_mesh_peer *peer)
{
	peer->ch.window = min(wanted_window(m, peer), peer->ch.size);
}

void dmring_mesh_reset_window(const struct dmring_mesh *m, struct dmring_mesh_peer *peer)
{
	struct dmring_mesh_window *w = &peer->window;

	dmring_limit_init(&w->limit, m->queue_size - headroom(m),
			  DMRING_MESH_GROWTH * m->queue_size - headroom(m));
	w->queue_size = m->queue_size;
	dmring_mesh_apply_window(m, peer);
}

/* Under a lasting load, the transport's own minimum expires and then includes our queue. */
void dmring_mesh_set_round_trip(struct dmring_mesh_peer *peer, u64 shortest)
{
	struct dmring_mesh_window *w = &peer->window;

	if (shortest <= BASE_MAX && (!w->base || shortest < w->base || !peer->ch.queue))
		w->base = shortest;
}

/*
 * Probes
 */

/* The peer may defer its acknowledgment of the last bytes, so the probe ends before them. */
static void start_probe(struct dmring_mesh_peer *peer, bool was_limited, u64 now)
{
	u32 load = dmring_channel_load(&peer->ch);

	load -= min(load / 2, peer->ch.ack_after);
	peer->window.limit.probe =
		(struct dmring_probe){ peer->ch.acked.at + load, now, load, was_limited };
}

/* A nearly empty channel shows that the receiver holds the sender back, and not the link. */
static bool can_probe(const struct dmring_mesh_peer *peer)
{
	return peer->state == DMRING_MESH_UP && peer->window.base &&
	       dmring_channel_load(&peer->ch) >= peer->window.limit.bytes / 4;
}

void dmring_mesh_held_back(struct dmring_mesh_peer *peer, u64 now)
{
	if (!peer->window.limit.probe.was_limited && can_probe(peer))
		start_probe(peer, true, now);
}

void dmring_mesh_adjust(struct dmring_mesh *m, struct dmring_mesh_peer *peer, u64 now)
{
	struct dmring_mesh_window *w = &peer->window;
	u64 target = min_t(u64, 2 * w->base + SLACK, 4 * w->base);

	/* The data may have left before the probe began. */
	dmring_limit_steer(&w->limit, target, max(dmring_limit_elapsed(&w->limit, now), w->base),
			   now);
	w->limit.probe = (struct dmring_probe){ };
	dmring_mesh_apply_window(m, peer);

	w->queue_size = max(w->queue_size, size_for(m, wanted_window(m, peer)));
	if (w->queue_size > peer->ch.size)
		m->schedule(m->exchange->ring);
}

/* The next probe or review tries again. */
void dmring_mesh_keep_queue(struct dmring_mesh *m, struct dmring_mesh_peer *peer)
{
	struct dmring_mesh_window *w = &peer->window;

	w->limit.bytes = min(w->limit.bytes, peer->ch.size - headroom(m));
	w->queue_size = peer->ch.size;
}

/*
 * Timers
 */

/* Give up the part of the window, and of its queue, that the last period has not needed. */
static void review(const struct dmring_mesh *m, struct dmring_mesh_peer *peer, u64 now)
{
	struct dmring_mesh_window *w = &peer->window;

	w->limit.bytes = max(min(w->limit.bytes, 2 * peer->ch.peak), w->limit.least);
	w->queue_size = size_for(m, wanted_window(m, peer));
	dmring_mesh_apply_window(m, peer);

	peer->ch.peak = dmring_channel_load(&peer->ch);
	w->review_at = now + DMRING_MESH_IDLE_NS;
}

bool dmring_mesh_tick_window(const struct dmring_mesh *m, struct dmring_mesh_peer *peer, u64 now)
{
	struct dmring_mesh_window *w = &peer->window;
	struct dmring_channel *ch = &peer->ch;

	if (now >= w->review_at)
		review(m, peer, now);

	/* On a link that has become slower, a grown window may be too large ever to fill. */
	if (ch->window > m->queue_size && !w->limit.probe.end &&
	    dmring_channel_load(ch) >= m->queue_size)
		start_probe(peer, false, now);

	if (w->queue_size == ch->size || now < w->resize_at ||
	    !dmring_channel_may_move(ch, w->queue_size))
		return false;

	w->resize_at = now + RESIZE_PAUSE;
	return true;
}
