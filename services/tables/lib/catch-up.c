// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Linearizable reads: waiting until the handle's arena shows all acknowledged commits
 *
 * A read first makes the local check of fresh.h. If the arena's writer is behind, the read waits
 * for it briefly. If that does not help, or the host has no read lease, it makes a round trip.
 */
#include <stdio.h>
#include <sys/param.h>

#include <dmring_table_mux.h>

#include "base/rcu.h"
#include "fresh.h"
#include "store/lookup.h"

#define PATIENCE_MS	50	/* a read waits this long for the writer, and then syncs */
#define SLICE_MS	1	/* nobody wakes a read for a new arena or a new view */

enum verdict {
	FRESH,
	BEHIND,		/* the writer has yet to reach the target */
	UNKNOWN,	/* only a round trip can tell */
};

/* The futex on which a read waits. @arena holds a reference if it is not NULL. */
struct sleep {
	struct dmt_arena *arena;
	__u32 seen;
};

static bool is_still_valid(const struct dmring_table *t, const struct dmt_target *to)
{
	return load_acquire(&t->link.group) == to->group && load_acquire(&t->live) == to->session &&
	       dmt_is_same_view(to);
}

/* Call under RCU. With BEHIND, it fills in *@sleep unless that is NULL. */
static enum verdict compare(struct dmring_table *t, struct dmt_target *to, struct dmt_bytes key,
			    struct sleep *sleep)
{
	struct dmt_arena *arena = load_acquire(&t->readable);
	__u32 seen;

	if (!arena || arena->is_1_4)
		return UNKNOWN;

	/* Load the futex before the news that it announces; pairs with dmt_futex_notify(). */
	seen = sleep ? load_acquire(&arena->header->progress.futex) : 0;
	if (dmt_has_reached(arena, to, key))
		return FRESH;

	if (sleep)
		*sleep = (struct sleep){ dmt_arena_get(arena), seen };
	return BEHIND;
}

static enum verdict check_first(struct dmring_table *t, struct dmt_target *to, struct dmt_bytes key)
{
	enum verdict verdict;

	dmt_read_lock();
	verdict = dmt_aim(t, to) ? compare(t, to, key, NULL) : UNKNOWN;
	dmt_read_unlock();
	return verdict;
}

static enum verdict check_or_sleep(struct dmring_table *t, struct dmt_target *to,
				   struct dmt_bytes key)
{
	enum verdict verdict;
	struct sleep sleep;

	dmt_read_lock();
	verdict = is_still_valid(t, to) ? compare(t, to, key, &sleep) : UNKNOWN;
	dmt_read_unlock();
	if (verdict != BEHIND)
		return verdict;

	dmt_futex_wait(&sleep.arena->header->progress.futex, sleep.seen, SLICE_MS);
	dmt_arena_put(sleep.arena);
	return BEHIND;
}

static enum verdict wait_for_writer(struct dmring_table *t, struct dmt_target *to,
				    struct dmt_bytes key, __u64 deadline)
{
	__u64 end = MIN(deadline_in(PATIENCE_MS), deadline ?: ~0ULL);
	enum verdict verdict;

	__atomic_add_fetch(&t->link.waiting_reads, 1, __ATOMIC_SEQ_CST);
	do {
		verdict = check_or_sleep(t, to, key);
	} while (verdict == BEHIND && left_ms(end));
	__atomic_sub_fetch(&t->link.waiting_reads, 1, __ATOMIC_RELAXED);
	return verdict;
}

static int sync_for_read(struct dmring_table *t, __u64 deadline)
{
	__s64 ret = dmt_sync(t, true, deadline);
	char why[DMT_WHY_SIZE];

	if (ret != -ETIMEDOUT)
		return MIN(ret, 0);

	snprintf(why, sizeof(why), "%s", dmring_why());
	return dmring_fail(ret, "cannot read the table's latest commits: %s", why);
}

__attribute((noinline))
static int catch_up(struct dmring_table *t, struct dmt_bytes key, int timeout_ms)
{
	struct dmt_target to;
	enum verdict verdict = check_first(t, &to, key);
	__u64 deadline;

	if (verdict == UNKNOWN) {
		dmt_check_attached(t);
		verdict = check_first(t, &to, key);
	}
	if (verdict == FRESH)
		return 0;
	if (!load_relaxed(&t->live))
		return dmt_unreadable(t);
	if (!timeout_ms)
		return -EAGAIN;

	deadline = deadline_in(timeout_ms);
	if (verdict == BEHIND)
		verdict = wait_for_writer(t, &to, key, deadline);
	return verdict == FRESH ? 0 : sync_for_read(t, deadline);
}

int dmring_table_catch_up(struct dmring_table *t, const void *key, size_t key_len, int timeout_ms)
{
	int ret = timeout_ms ? dmt_may_wait(t) : dmt_usable(t);

	return ret ?: dmt_check_prefix(key_len) ?: catch_up(t, DMT_BYTES(key, key_len), timeout_ms);
}

static bool reads_locally(const struct dmring_table *t)
{
	return t->opts.flags & DMRING_TABLE_LOCAL_READS ||
	       (load_relaxed(&t->calling) && dmt_in_callback == t);
}

static int before_listing(struct dmring_table *t)
{
	return reads_locally(t) ? 0 : catch_up(t, DMT_EMPTY, t->opts.read_timeout_ms);
}

/* Call under RCU. Returns true if the arena is fresh, or lacks at most what is up to *@horizon. */
static bool may_begin(struct dmring_table *t, __u64 *horizon)
{
	const struct dmt_arena *arena;
	struct dmt_target to;

	arena = dmt_aim(t, &to) ? load_acquire(&t->readable) : NULL;
	if (!arena || arena->is_1_4)
		return false;

	return dmt_has_reached(arena, &to, DMT_EMPTY) ||
	       (dmt_find_horizon(arena->header, &to, horizon) && dmt_is_same_view(&to));
}

int dmt_before_begin(struct dmring_table *t, __u64 *horizon)
{
	__u64 found = 0;
	bool is_ready;

	*horizon = 0;
	if (reads_locally(t))
		return 0;

	dmt_check_attached(t);
	dmt_read_lock();
	is_ready = may_begin(t, &found);
	dmt_read_unlock();
	if (!is_ready)
		return catch_up(t, DMT_EMPTY, t->opts.read_timeout_ms);

	*horizon = found;
	return 0;
}

/* Returns -EAGAIN unless the local check succeeds. */
static ssize_t get_if_fresh(struct dmring_table *t, struct dmt_bytes key, void *buf, size_t size,
			    uint64_t *version)
{
	const struct dmt_arena *arena;
	ssize_t ret = -EAGAIN;
	struct dmt_target to;

	dmt_read_lock();
	arena = dmt_aim(t, &to) ? load_acquire(&t->readable) : NULL;
	if (arena && dmt_has_reached(arena, &to, key))
		ret = dmt_copy_out(dmt_unless_expired(arena, dmt_index_find(arena->header, key)),
				   buf, size, version);
	dmt_read_unlock();
	return ret;
}

static ssize_t get(struct dmring_table *t, struct dmt_bytes key, void *buf, size_t size,
		   bool may_wait, uint64_t *version)
{
	ssize_t ret = dmt_usable(t) ?: dmt_check_key(key.len);

	if (ret)
		return ret;
	if (reads_locally(t))
		return dmt_get_local(t, key, buf, size, version);

	ret = get_if_fresh(t, key, buf, size, version);
	if (ret != -EAGAIN)
		return ret;

	ret = catch_up(t, key, may_wait ? t->opts.read_timeout_ms : 0);
	return ret ?: dmt_get_local(t, key, buf, size, version);
}

/* A clean read is so short that each call within it would count. */
__attribute((flatten))
ssize_t dmring_table_get(struct dmring_table *t, const void *key, size_t key_len, void *buf,
			 size_t size, uint64_t *version)
{
	return get(t, DMT_BYTES(key, key_len), buf, size, true, version);
}

__attribute((flatten))
ssize_t dmring_table_try_get(struct dmring_table *t, const void *key, size_t key_len, void *buf,
			     size_t size, uint64_t *version)
{
	return get(t, DMT_BYTES(key, key_len), buf, size, false, version);
}

int dmring_table_each(struct dmring_table *t, const void *prefix, size_t prefix_len,
		      dmring_entry_fn *fn, void *arg)
{
	int ret = dmt_usable(t) ?: dmt_check_prefix(prefix_len) ?: before_listing(t);

	return ret ?: dmt_each_local(t, DMT_BYTES(prefix, prefix_len), fn, arg);
}
