/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Whether the end of this host could lose a message unnoticed, and the drain that prevents it
 *
 * Locking: ring->lock, unless noted.
 */
#ifndef _DMRING_MSG_UNCONFIRMED_H
#define _DMRING_MSG_UNCONFIRMED_H

#include "ring/member.h"
#include "ring/ring.h"

void __dmring_unconfirmed_add(struct dmring_member *m);

/* The pump has found a message of @m. It may still have to wait for the log. */
static inline void dmring_unconfirmed_add(struct dmring_member *m)
{
	if (unlikely(!m->send.is_sender))
		__dmring_unconfirmed_add(m);
}

/* No message of @m waits for the log, and @m is to send no further one. */
void dmring_unconfirmed_remove(struct dmring_member *m);

/* Would the other hosts' readers need a gap if this host failed now? */
static inline bool dmring_has_unconfirmed(const struct dmring_ring *ring)
{
	return ring->unconfirmed.senders || dmring_core_has_unconfirmed(&ring->core);
}

/* Stop accepting messages, or accept them again. */
void dmring_set_drained(struct dmring_ring *ring, bool is_drained);

#endif /* _DMRING_MSG_UNCONFIRMED_H */
