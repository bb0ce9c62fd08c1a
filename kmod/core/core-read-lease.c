// SPDX-License-Identifier: GPL-2.0-only
/*
 * The read lease: how a host knows that no view without it has delivered anything
 *
 * A host's read lease is the first part of its quorum lease (core-lease.c). It ends when the host
 * prepares a view, and the next one needs a complete lap in the new view.
 *
 * A lap confirms nothing until it has passed every host. So each host knows from its own laps when
 * the read leases of all other hosts end. It publishes that time when it excludes one of them.
 *
 * If a member asks, the laps also carry a promise: no host installs a view before the leases of the
 * excluded hosts have ended. A host relies only on the promise of a complete lap.
 *
 * A host that joins has seen no laps. It leaves the wait to the hosts that stay, because the new
 * view carries no message until they have all installed it.
 */
#include "core-internal.h"

#define READ_LEASE_MIN_MS	600U

/*
 * Returns the length (ns) of the read lease for a quorum lease of @lease_ms. A confirmed time gets
 * two laps old, and this is at least three laps.
 */
static u64 read_lease(u32 lease_ms)
{
	return max(READ_LEASE_MIN_MS, lease_ms / 6) * DMRING_NS_PER_MS;
}

/* Returns how long that can last on another host's clock, with the drift of DMRING_FENCE_MS(). */
static u64 fence(u32 lease_ms)
{
	return read_lease(lease_ms) * 5 / 4;
}

/*
 * Laps
 */

/* With any other order, a host can deliver what another one knows nothing about. */
static bool asks(const struct dmring_core *c)
{
	return c->reads.is_wanted && c->cfg.order == DMRING_ORDER_SAFE &&
	       dmring_core_has_protocol_10(c);
}

static bool is_asked(const struct dmring_core *c)
{
	return asks(c) || c->lease.heard.reads & DMRING_LAP_ASK;
}

bool dmring_core_awaits_promise(const struct dmring_core *c)
{
	/* The other hosts see a lap complete only when the next one arrives. */
	return is_asked(c) && !(c->lease.lap.reads & c->reads.previous & DMRING_LAP_PROMISE);
}

u16 dmring_core_start_reads(const struct dmring_core *c, u64 rest)
{
	u16 ms = min_t(u64, div_u64(rest, DMRING_NS_PER_MS), DMRING_LAP_REST_MAX);

	if (!dmring_core_has_protocol_10(c))
		return 0;

	return ms << DMRING_LAP_REST_SHIFT | (is_asked(c) ? DMRING_LAP_PROMISE : 0);
}

/*
 * Hosts that this lap has passed can now confirm it without this host. The later hosts can confirm
 * only the previous lap, which they took before the first host's rest. Without that distinction, a
 * lap that starts after a failure would extend the wait.
 */
void dmring_core_take_reads(struct dmring_core *c, struct dmring_lap *lap, u64 now)
{
	const struct dmring_lap *previous = &c->lease.lap;
	struct dmring_reads *r = &c->reads;
	u64 rest = (lap->reads >> DMRING_LAP_REST_SHIFT) * DMRING_NS_PER_MS;
	u64 length = fence(max(lap->grant, previous->grant));

	r->earlier_end = max(r->earlier_end, now + length);
	r->later_end = max(r->later_end, now + length - min(rest, length));
	if ((lap->reads | previous->reads) & DMRING_LAP_PROMISE)
		r->promise_end = r->earlier_end;

	r->previous = previous->reads;
	if (asks(c))
		lap->reads |= DMRING_LAP_ASK;
}

/*
 * This host's lease
 */

u64 dmring_core_current_until(const struct dmring_core *c)
{
	const struct dmring_lease *l = &c->lease;

	if (c->change.phase != DMRING_PHASE_RUN || !c->view.quorum)
		return 0;
	if (c->view.count == 1)
		return ~0ULL;
	if (!c->reads.is_confirmed)
		return 0;

	return l->confirmed + read_lease(l->ms);
}

u64 dmring_core_read_until(const struct dmring_core *c)
{
	return c->reads.is_promised || c->view.count == 1 ? dmring_core_current_until(c) : 0;
}

/*
 * The leases of other hosts
 */

/* A record exists only after a host of the ending view has prepared, which stops its laps. */
void dmring_core_note_fill(struct dmring_core *c, u64 now)
{
	if (c->change.phase != DMRING_PHASE_FILL || c->reads.filled_view == c->change.number)
		return;

	c->reads.filled_view = c->change.number;
	c->reads.filled_at = now;
}

/*
 * Returns the end of the leases that the views before this host's last join may have had. The
 * length can still grow, when the first laps report a longer lease.
 */
static u64 unknown_end(const struct dmring_core *c)
{
	return c->reads.joined_at ? c->reads.joined_at + fence(c->lease.longest) : 0;
}

u64 dmring_core_excluded_until(const struct dmring_core *c)
{
	return max(c->reads.excluded_end, unknown_end(c));
}

/* Returns the end of the leases of the hosts that the record excludes, or 0 if there is none. */
static u64 leavers_end(const struct dmring_core *c)
{
	u64 end = 0;
	u16 i;

	for (i = 0; i < c->view.count; i++) {
		/* A lap goes from the first host to the last one, and from there downwards. */
		bool is_earlier = c->view.self && (!i || i > c->view.self);

		if (dmring_view_has_left(&c->change.record, c->view.node[i]))
			end = max(end, is_earlier ? c->reads.earlier_end : c->reads.later_end);
	}
	return end;
}

/* Can a host outside the record have a lease that this joining host knows nothing about? */
static bool has_unknown_leases(const struct dmring_core *c, bool all_prepared)
{
	const struct dmring_view_record *rec = &c->change.record;

	if (c->cfg.coordinated && rec->prev == DMRING_VIEW_STATIC)
		return false;

	return dmring_view_count_staying(rec) || !all_prepared;
}

static u64 joiner_may_install_at(const struct dmring_core *c, bool all_prepared)
{
	if (dmring_view_count_staying(&c->change.record) || !has_unknown_leases(c, all_prepared))
		return 0;

	return c->reads.filled_at + fence(c->lease.longest);
}

u64 dmring_core_may_install_at(const struct dmring_core *c, bool all_prepared)
{
	u64 at = 0;

	if (c->change.joins)
		return joiner_may_install_at(c, all_prepared);

	/* The sizes are final only if all hosts have installed this view, and so have waited. */
	if (!c->sizes.final)
		at = unknown_end(c);
	if (!all_prepared)
		at = max(at, min(leavers_end(c), c->reads.promise_end));
	return at;
}

void dmring_core_exclude_readers(struct dmring_core *c, bool all_prepared)
{
	struct dmring_reads *r = &c->reads;

	if (c->change.joins && has_unknown_leases(c, all_prepared))
		r->joined_at = r->filled_at;
	else if (!c->change.joins && !all_prepared)
		r->excluded_end = max(r->excluded_end, leavers_end(c));

	/* Every lease of the ending view is now accounted for. */
	r->earlier_end = 0;
	r->later_end = 0;
	r->promise_end = 0;
	r->filled_view = 0;
}
