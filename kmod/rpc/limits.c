// SPDX-License-Identifier: GPL-2.0-only
/*
 * The limits that a server sets in its user page.
 *
 * Locking: ring->lock. A member can write any values there, which limit only its own requests.
 */
#include "requests.h"

/*
 * Applying them
 */

u32 dmring_limits_of_service(const struct dmring_offer *offer)
{
	if (offer->call_limit || !dmring_member_serves(offer->member, DMRING_SERVING_LIMITS_EACH))
		return offer->call_limit;
	return READ_ONCE(offer->member->slot.user->call_limit);
}

u32 dmring_limits_of_member(const struct dmring_member *m)
{
	if (dmring_member_serves(m, DMRING_SERVING_LIMITS_EACH))
		return 0;
	return READ_ONCE(m->slot.user->call_limit);
}

static bool is_reached(u32 count, u32 limit)
{
	return limit && count >= limit;
}

bool dmring_limits_stop_calls(const struct dmring_offer *offer)
{
	return offer->is_full || is_reached(offer->load.calls, dmring_limits_of_service(offer));
}

bool dmring_limits_stop_jobs(const struct dmring_offer *offer)
{
	u32 limit = offer->job_limit ?: READ_ONCE(offer->member->slot.user->one_way_limit);

	return is_reached(offer->load.jobs, limit) || dmring_limits_stop_calls(offer);
}

bool dmring_limits_stop_member(const struct dmring_member *m)
{
	const struct dmring_party *party = &m->rpc.party;

	return is_reached(party->calls[DMRING_CALL_SERVER].count - party->jobs,
			  dmring_limits_of_member(m));
}

/*
 * Noticing changes
 */

static void note_pause(struct dmring_ring *ring, struct dmring_member *m)
{
	u32 is_paused = READ_ONCE(m->slot.user->is_paused);

	if (is_paused == m->rpc.is_paused)
		return;

	m->rpc.is_paused = is_paused;
	dmring_rpc_limit_changed(ring);
	dmring_rpc_retry(ring);
}

static void read_offer_limit(struct dmring_ring *ring, struct dmring_offer *offer)
{
	const struct dmring_offer_limit *limits = offer->member->slot.user->offer_limits;
	bool only_jobs = dmring_member_serves(offer->member, DMRING_SERVING_ALL_CALLS);
	int i;

	offer->call_limit = 0;
	offer->job_limit = 0;
	offer->is_full = false;
	for (i = 0; i < DMRING_OFFER_LIMITS; i++) {
		u16 calls = READ_ONCE(limits[i].calls);

		if (!calls)
			break;
		if (READ_ONCE(limits[i].handle) != offer->handle)
			continue;

		offer->call_limit = only_jobs ? 0 : calls & ~DMRING_LIMIT_DEFAULT_JOBS;
		offer->job_limit = calls & DMRING_LIMIT_DEFAULT_JOBS ? 0 : calls;
		offer->is_full = !only_jobs && READ_ONCE(limits[i].is_full);
		break;
	}

	ring->pump.cost += DMRING_OFFER_COST + i * sizeof(*limits);
}

/* If the member is changing the entries right now, a further serial follows. */
static void note_offer_limits(struct dmring_ring *ring, struct dmring_member *m)
{
	/* Pairs with the member's store-release. */
	u32 serial = smp_load_acquire(&m->slot.user->offer_limits_serial);
	struct dmring_offer *offer;

	if (serial == m->rpc.offer_limits_serial)
		return;

	m->rpc.offer_limits_serial = serial;
	list_for_each_entry(offer, &m->rpc.offers, member_node)
		read_offer_limit(ring, offer);

	dmring_rpc_limit_changed(ring);
	dmring_rpc_retry(ring);
}

void dmring_limits_turn(struct dmring_ring *ring, struct dmring_member *m)
{
	u32 limit = READ_ONCE(m->slot.user->call_limit);

	lockdep_assert_held(&ring->lock);
	note_pause(ring, m);
	note_offer_limits(ring, m);

	if (limit > m->rpc.call_limit)
		dmring_rpc_limit_changed(ring);
	if (limit != m->rpc.call_limit || (m->rpc.is_full && !READ_ONCE(m->slot.user->is_full))) {
		m->rpc.call_limit = limit;
		m->rpc.is_full = false;
		dmring_rpc_retry(ring);
		dmring_rpc_busy_changed(ring);
	}
}
