// SPDX-License-Identifier: GPL-2.0-only
/*
 * What the sender and the operator learn about one-way requests.
 *
 * A sender learns that the kernel has taken a request from a handover, or else from a count in its
 * kernel page. A failure is an event. The sender may ignore events or may have left, so the host
 * also counts and logs what it drops.
 *
 * Locking: ring->lock.
 */
#include "requests.h"

/*
 * For the sender
 */

bool dmring_handover_fit(struct dmring_ring *ring, struct dmring_member *m,
			 const struct dmring_in_request *req)
{
	if (!(req->flags & DMRING_REQUEST_RECEIPT) || !m->attached ||
	    dmring_out_has_space(m, DMRING_END_SIZE))
		return true;

	dmring_replies_want_space(ring, m);
	return false;
}

static void count_taken(struct dmring_member *m)
{
	/* Pairs with the sender's load-acquire, after which it loads undelivered. */
	smp_store_release(&m->slot.kern->one_way_taken, m->slot.kern->one_way_taken + 1);
}

void dmring_handover_taken(struct dmring_member *m, const struct dmring_in_request *req)
{
	m->ring->rpc->stats.taking->one_way++;
	if (!m->attached)
		return;

	if (req->flags & DMRING_REQUEST_RECEIPT)
		dmring_replies_end(m, req->cookie, false, 0, 0);
	else
		count_taken(m);
}

void dmring_handover_refused(struct dmring_member *m, const struct dmring_in_request *req,
			     u32 error)
{
	/* A handover with an error leaves the request to its sender. */
	if (req->flags & DMRING_REQUEST_RECEIPT && m->attached)
		return;

	dmring_handover_dropped(m->ring, req->service, req->flags, error);
	dmring_handover_taken(m, req);
}

/*
 * For the operator
 */

static const char *cause_of(u32 error)
{
	switch (error) {
	case ESRCH:
		return "the service has no server";
	case ETIMEDOUT:
		return "no server was free before its deadline";
	case EMSGSIZE:
		return "it is too large for the servers";
	case EOWNERDEAD:
		return "its server has left without finishing it";
	case EHOSTDOWN:
		return "the host of its server is lost";
	case ECANCELED:
		return "its sender has left";
	default:
		return "the servers or the queue are full";
	}
}

/* Without any server, a request to each server has missed none. */
static bool is_expected(u32 flags, u32 error)
{
	return flags & DMRING_REQUEST_OPTIONAL || (flags & DMRING_REQUEST_EACH && error == ESRCH);
}

void dmring_handover_lost(struct dmring_ring *ring, const char *name, u32 flags, u32 error)
{
	bool may_have_run = error == EOWNERDEAD || error == EHOSTDOWN;
	struct dmring_drops *drops = may_have_run ? &ring->rpc->deaths : &ring->rpc->drops;

	lockdep_assert_held(&ring->lock);
	if (is_expected(flags, error))
		return;

	dmring_drops_add(drops);

	/* One cause often drops thousands. */
	if (!(drops->count[0] & (drops->count[0] - 1)))
		dmring_ring_log(ring, "%s a one-way request to \"%s\" (%llu so far): %s",
				may_have_run ? "may have lost" : "dropped", name ?: "?",
				drops->total, cause_of(error));
}

void dmring_handover_dropped(struct dmring_ring *ring, const char *name, u32 flags, u32 error)
{
	if (!is_expected(flags, error))
		dmring_stats_dropped(ring, name);
	dmring_handover_lost(ring, name, flags, error);
}
