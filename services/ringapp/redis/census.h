/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Counting the subscriptions of all Redis gateways of the ring */
#ifndef RINGAPP_REDIS_CENSUS_H
#define RINGAPP_REDIS_CENSUS_H

#include "census-query.h"

/* Makes this gateway known to the others, now or as soon as the ring exists. */
void census_init(void);

/* Does not wait for the next retry of that. Returns an error message or NULL. */
const char *census_attach(void);

/* Gets the result or an error message, valid during the call. It may start the next count. */
typedef void census_fn(const struct tally *result, const char *error);

/*
 * Starts to count; only one count may run. @done runs later, in the event loop. Takes ownership of
 * @names, each a struct topic_key of valid length: the pattern for TALLY_LIST, or else distinct
 * channels.
 */
void census_start(enum tally_op op, enum channel_kind kind, GPtrArray *names, census_fn *done);

#endif /* RINGAPP_REDIS_CENSUS_H */
