// SPDX-License-Identifier: GPL-2.0-only
/*
 * The names that have statistics.
 *
 * A member can call any number of names. So those that were never served have a small class of
 * their own, and cannot displace a real service. A full class replaces only an idle name that
 * nobody serves. All further names share one entry.
 *
 * A gateway calls whatever name a web client invents. Monitoring would keep each of those for ever,
 * so such a member adds only names that are served, or have been.
 *
 * Locking: ring->lock.
 */
#include "requests.h"

#define UNSERVED_MAX	128
#define SERVED_MAX	4096
#define IDLE_NS		(60ULL * NSEC_PER_SEC)
#define CANDIDATES	4	/* entries that one request examines for replacement */

static struct hlist_head *bucket_of(struct dmring_ring *ring, const char *name)
{
	return &ring->rpc->stats.by_name[dmring_name_hash(name) % DMRING_STATS_BUCKETS];
}

struct dmring_call_stats *dmring_stats_find(struct dmring_ring *ring, const char *name)
{
	struct dmring_call_stats *s;

	lockdep_assert_held(&ring->lock);
	hlist_for_each_entry(s, bucket_of(ring, name), hash_node)
		if (!memcmp(s->name, name, DMRING_NAME_SIZE))
			return s;
	return NULL;
}

struct dmring_call_stats *dmring_stats_from(struct dmring_ring *ring, u64 serial)
{
	struct dmring_stats_table *t = &ring->rpc->stats;
	struct dmring_call_stats *s = t->dumped;

	lockdep_assert_held(&ring->lock);
	if (!s || s->serial > serial)
		s = &t->other;

	list_for_each_entry_from(s, &t->all, node) {
		if (s->serial >= serial) {
			t->dumped = s;
			return s;
		}
	}
	return NULL;
}

/*
 * Adding and replacing entries
 */

/* A local service points to its entry, so it counts even while it has no server. */
static bool is_served(struct dmring_ring *ring, const char *name)
{
	return dmring_services_find(ring, name) ||
	       dmring_offers_first(&ring->rpc->exchange.offers, name);
}

static bool is_real(struct dmring_ring *ring, const char *name)
{
	u64 hash = dmring_stats_fingerprint(&ring->rpc->stats, name);

	return ring->rpc->stats.offered[(u32)hash % DMRING_STATS_OFFERED] == hash ||
	       is_served(ring, name);
}

static bool is_full(const struct dmring_stats_table *t, bool served)
{
	return t->class[served].count >= (served ? SERVED_MAX : UNSERVED_MAX);
}

static void join_class(struct dmring_stats_table *t, struct dmring_call_stats *s, bool served)
{
	s->was_served = served;
	list_add_tail(&s->class_node, &t->class[served].entries);
	t->class[served].count++;
}

static void leave_class(struct dmring_stats_table *t, struct dmring_call_stats *s)
{
	list_del(&s->class_node);
	t->class[s->was_served].count--;
}

/* Remove an idle entry of a full class from the table, and return it. NULL if none was found. */
static struct dmring_call_stats *take_idle(struct dmring_ring *ring, bool served, u64 now)
{
	struct dmring_stats_table *t = &ring->rpc->stats;
	struct list_head *entries = &t->class[served].entries;
	struct dmring_call_stats *s;
	int i;

	for (i = 0; i < CANDIDATES; i++) {
		s = list_first_entry(entries, struct dmring_call_stats, class_node);
		list_move_tail(&s->class_node, entries);
		if (s->counts.pending || s->counts.jobs_waiting ||
		    now < s->counts.period_end + IDLE_NS || is_served(ring, s->name))
			continue;

		leave_class(t, s);
		list_del(&s->node);
		hlist_del(&s->hash_node);
		return s;
	}
	return NULL;
}

/* The payers are those of the call table; see dmring_rpc_alloc(). */
static struct dmring_call_stats *allocate(struct dmring_ring *ring)
{
	struct dmring_call_stats *s;

	if (dmring_charge(ring->account, sizeof(*s)))
		return NULL;

	s = dmring_alloc_charged(ring->rpc->payer ?: ring->memcg, sizeof(*s));
	if (!s)
		dmring_uncharge(ring->account, sizeof(*s));
	return s;
}

static noinline struct dmring_call_stats *add(struct dmring_ring *ring, const char *name, u64 now)
{
	struct dmring_stats_table *t = &ring->rpc->stats;
	bool served = is_served(ring, name);
	struct dmring_call_stats *s;

	s = is_full(t, served) ? take_idle(ring, served, now) : allocate(ring);
	if (!s)
		return NULL;

	memset(s, 0, sizeof(*s));
	memcpy(s->name, name, sizeof(s->name));
	s->serial = ++t->serial;
	dmring_stats_age(&s->counts, now);

	list_add_tail(&s->node, &t->all);
	hlist_add_head(&s->hash_node, bucket_of(ring, name));
	join_class(t, s, served);
	return s;
}

static noinline void promote_if_served(struct dmring_ring *ring, struct dmring_call_stats *s)
{
	struct dmring_stats_table *t = &ring->rpc->stats;

	if (is_full(t, true) || !is_served(ring, s->name))
		return;

	leave_class(t, s);
	join_class(t, s, true);
}

bool dmring_stats_select(const struct dmring_member *m, struct dmring_service *service,
			 const char *name, u64 now)
{
	struct dmring_ring *ring = m->ring;
	struct dmring_call_stats *s = dmring_stats_find(ring, name);
	struct dmring_stats_table *t = &ring->rpc->stats;

	/* A name needs validating only if it is new. */
	if (!s && !dmring_service_name_ok(name))
		return false;

	t->taking_at = now;
	if (!s && READ_ONCE(m->slot.user->has_foreign_names) && !is_real(ring, name)) {
		t->taking = &t->unlisted;
		return true;
	}

	s = s ?: add(ring, name, now);
	if (s && !s->was_served)
		promote_if_served(ring, s);
	if (service && s && s->was_served)
		service->stats = s;

	t->taking = s ? &s->counts : &t->other.counts;
	return true;
}
