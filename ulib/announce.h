/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring: waiting until all hosts know the services that were offered
 *
 * The wait takes one lap of the ring, and programs offer seldom. So it polls the group page, which
 * needs neither the receive side nor a wake-up.
 */
#ifndef DMRING_ANNOUNCE_H
#define DMRING_ANNOUNCE_H

#include "internal.h"

/* Returns the result of dmring_offer_wait(), or -EAGAIN. *@mark is 0 at first, and then kept. */
typedef int dmring_offers_known_fn(struct dmring *r, __u64 *mark);

/* When to look again, for a wait that began at @began. All times are in ns. */
__u64 dmring_next_offer_look(__u64 began, __u64 now);

/* Repeat @is_known until it has a result, or until @deadline (ns; 0 for never). */
int dmring_await_offers(struct dmring *r, dmring_offers_known_fn *is_known, __u64 deadline);

/* The same for a function that succeeds in any case, because the services stay offered. */
void dmring_finish_offers(struct dmring *r, dmring_offers_known_fn *is_known, __u64 deadline);

#endif /* DMRING_ANNOUNCE_H */
