// SPDX-License-Identifier: GPL-2.0-or-later
/* Leased locks for singletons */
#include <math.h>

#include "agent.h"

#define EXIT_S	0.5	/* the time that a killed instance gets to end, as in DMRING_FENCE_MS() */

static __u64 token_of(const struct entry *e)
{
	return e->lock.token ?: e->version;
}

static void write_lock(const struct lock_holder *h, struct batch *b, const char *function,
		       __u64 token)
{
	const struct lock_info lock = {
		.node = h->node, .session = h->session, .lease = ceil(h->wanted * 1000),
		.token = token,
	};

	batch_swap(b, record_encode(schema_lock, &lock), KEY_LOCK "%s", function);
}

__u64 lock_token(const struct lock_holder *h, const struct model *m, const char *function)
{
	const struct entry *e = model_entry(m, KEY_LOCK "%s", function);

	return e && h->session && e->lock.session == h->session ? token_of(e) : 0;
}

/* Instances that started while the count was higher run without a lock. */
static bool runs_anywhere(const struct model *m, const char *function)
{
	const struct entry *host = NULL, *e = NULL;
	char prefix[KEY_SIZE];

	while ((host = model_next(m, KEY_HOST, host))) {
		g_snprintf(prefix, sizeof(prefix), KEY_STATE "%s/%s/", host->key + strlen(KEY_HOST),
			   function);
		while ((e = model_next(m, prefix, e)))
			if (strcmp(e->status.state, STATE_WAITING))
				return true;
	}
	return false;
}

/* Leases are not stored. So if one is older than @lock, no disk has restored an outdated @lock. */
static bool is_current(const struct model *m, const struct entry *lock)
{
	const struct entry *host = NULL;

	while ((host = model_next(m, KEY_HOST, host)))
		if (host->version < lock->version)
			return true;
	return false;
}

/* The kernel has killed the instances of the previous agent, so its locks need no fence. */
static bool may_inherit(const struct lock_holder *h, const struct model *m, const struct entry *e,
			double time)
{
	return h->predecessor && e->lock.session == h->predecessor && e->lock.node == h->node &&
	       time > h->started + EXIT_S && is_current(m, e);
}

void lock_acquire(const struct lock_holder *h, struct batch *b, const char *function, double time)
{
	const struct entry *e = model_entry(b->model, KEY_LOCK "%s", function);
	/* A new session waits first: a table restored from disk may lack a lock that is in use. */
	bool is_free = !e && time >= h->since + lock_fence_time(h->lease);

	if (!h->session || !(is_free || (e && may_inherit(h, b->model, e, time))) ||
	    runs_anywhere(b->model, function))
		return;
	write_lock(h, b, function, 0);
}

void lock_update_lease(struct lock_holder *h, const struct model *m, double wanted, double time)
{
	const struct entry *e = NULL;

	if (wanted != h->wanted)
		h->wanted_since = time;
	h->wanted = wanted;
	h->lease = wanted;
	while ((e = model_next(m, KEY_LOCK, e)))
		if (e->lock.session == h->session)
			h->lease = MIN(h->lease, e->lock.lease / 1e3);
}

/* A lock's lease may shrink only when all deadlines that were derived from it have passed. */
static bool must_change_lease(const struct lock_holder *h, const struct entry *e, double time)
{
	__u64 wanted = ceil(h->wanted * 1000);

	return wanted > e->lock.lease ||
	       (wanted < e->lock.lease && time > h->wanted_since + e->lock.lease / 1e3);
}

unsigned int lock_maintain(const struct lock_holder *h, struct batch *b, double time,
			   bool (*needed)(const char *function))
{
	const struct entry *e = NULL;
	unsigned int count = 0;

	while ((e = model_next(b->model, KEY_LOCK, e))) {
		if (e->lock.session != h->session)
			continue;
		count++;
		if (!needed(e->key + strlen(KEY_LOCK)))
			batch_swap(b, NULL, "%s", e->key);
		else if (must_change_lease(h, e, time))
			write_lock(h, b, e->key + strlen(KEY_LOCK), token_of(e));
	}
	return count;
}

static bool has_holder(const struct model *m, const struct lock_info *lock)
{
	const struct entry *host = model_entry(m, KEY_HOST "%llu", lock->node);

	return host && host->owner == lock->session;
}

double lock_expire_orphans(const struct model *m, struct batch *b, double time)
{
	double next = INFINITY, expiry;
	struct entry *e = NULL;

	while ((e = model_next(m, KEY_LOCK, e))) {
		e->orphaned = has_holder(m, &e->lock) ? 0 : e->orphaned ?: time;
		if (!e->orphaned)
			continue;
		expiry = e->orphaned + lock_fence_time(e->lock.lease / 1e3);
		if (time < expiry)
			next = MIN(next, expiry);
		else if (b)
			batch_swap(b, NULL, "%s", e->key);
	}
	return next;
}
