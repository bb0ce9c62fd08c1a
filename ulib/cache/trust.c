// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: applying the invalidations of a cache, and whether its entries may be used
 */
#include "../connection/entry.h"
#include "../connection/visible.h"
#include "local.h"
#include "trust.h"
#include "worker.h"

#define READ_MAX	4096	/* messages in one call; a flood must not stop an event loop */
#define TURN_NS		(100 * MS_NS)	/* a lookup waits so long for invalidations */
#define BRIEF_NS	200000		/* most need less, so the first pauses take no time */
#define FIRST_NS	(5000 * MS_NS)	/* lookups wait so long for a busy dmring-host */
#define RETRY_NS	(1000 * MS_NS)	/* between attempts after an error such as -EACCES */

/* The words of dmring_cache_lookup.state */
enum { MARK, WAITS_SINCE };

/* An outage may last, so the entries are not worth their memory. */
static int bypass(struct local *l, const char *why)
{
	dmring_slots_clear(&l->table);
	if (!l->is_bypassed)
		dmring_local_notify(l, "is bypassed: %s", why);

	l->is_bypassed = true;
	return DMRING_CACHE_BYPASS;
}

static int trust(struct local *l)
{
	if (l->is_bypassed)
		dmring_local_notify(l, "is in use again");

	l->is_bypassed = false;
	return 0;
}

static int without_connection(struct local *l, struct dmring_cache_lookup *lookup)
{
	const struct worker *w = &l->worker;

	if (!w->error || now_ns() - w->tried_at >= RETRY_NS) {
		int ret = dmring_worker_connect(l);

		if (ret)
			return ret;
	}

	if (w->error)
		return bypass(l, w->why);
	if (now_ns() - w->tried_at >= FIRST_NS)
		return bypass(l, "it is not connected yet");

	lookup->wait_ms = 1;
	return DMRING_CACHE_WAIT;
}

/* An invalidation has arrived, and waits for its place in a total order or behind many others. */
static int await_turn(struct dmring_cache_lookup *lookup, bool has_more)
{
	__u64 now = now_ns(), *since = &lookup->state[WAITS_SINCE];

	*since = *since ?: now;
	if (now - *since >= TURN_NS)
		return DMRING_CACHE_BYPASS;

	lookup->wait_ms = !has_more && now - *since >= BRIEF_NS;
	return DMRING_CACHE_WAIT;
}

/* The read lease also lapses in each view change, which is no outage. */
static int without_lease(struct local *l)
{
	int ret = dmring_quorum_get(l->r, NULL);

	return ret ? bypass(l, why_of(ret)) : DMRING_CACHE_BYPASS;
}

/* A module or daemon of release 1.4 also delivers the messages without a topic. */
static void apply(struct local *l, const struct dmring_msg *m)
{
	struct tag tag;
	size_t len;

	if (!dmring_topic(m, &len))
		return;

	make_tag(&tag, m->data, m->len);
	dmring_slots_invalidate(&l->table, &tag);
}

/* Returns 0, -ETIMEDOUT if there was nothing to read, or an error of the connection. */
static int apply_next(struct local *l)
{
	const struct dmring_msg *m;
	int ret;

	/* Later loads see all that these messages announce. This is also the case after a gap. */
	if (is_table_empty(&l->table))
		dmring_connection_skip(l->r);

	ret = dmring_next(l->r, &m, 0);
	if (ret == -EOVERFLOW) {
		dmring_slots_clear(&l->table);
		return 0;
	}

	if (!ret)
		apply(l, m);
	return ret;
}

int dmring_trust_catch_up(struct local *l, struct dmring_cache_lookup *lookup)
{
	const struct dmring_cache *cache = l->cache;
	int empty_reads = 0;

	if (!l->r)
		return without_connection(l, lookup);

	for (int reads = 0; reads < READ_MAX; reads++) {
		int ret = dmring_connection_caught_up(l->r, cache->topic, cache->topic_len,
						      &lookup->state[MARK]);

		if (!ret)
			return trust(l);
		if (ret != -EAGAIN && ret != -ENOLINK)
			return bypass(l, why_of(ret));

		/* A read that returns nothing may still have passed events, so it takes two. */
		if (empty_reads == 2)
			return ret == -EAGAIN ? await_turn(lookup, false) : without_lease(l);

		ret = apply_next(l);
		if (ret && ret != -ETIMEDOUT)
			return bypass(l, why_of(ret));
		empty_reads = ret ? empty_reads + 1 : 0;
	}
	return await_turn(lookup, true);
}
