/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: applying the invalidations of a cache, and whether its entries may be used */
#ifndef DMRING_CACHE_TRUST_H
#define DMRING_CACHE_TRUST_H

#include "cache.h"

/*
 * Returns 0 if the table reflects all invalidations that had taken effect when @lookup began. The
 * other results are DMRING_CACHE_BYPASS, DMRING_CACHE_WAIT and -ENOMEM.
 */
int dmring_trust_catch_up(struct local *l, struct dmring_cache_lookup *lookup);

#endif /* DMRING_CACHE_TRUST_H */
