// SPDX-License-Identifier: GPL-2.0-only
/*
 * Readers that lag. The log is freed in order, so one unread message keeps all later records.
 *
 * Long before a sender has to wait, such a reader gets an alert, and copies its messages to its own
 * memory. If it fills the log nevertheless, the ring's limit on lag demotes it: it is lossy until
 * it has kept up for a while. Readers that keep up are neither woken nor asked.
 *
 * Locking: ring->lock.
 */
#include <linux/ktime.h>

#include "lag.h"
#include "topic/topics.h"

#define ALERT_MS	50U	/* a shorter lag may be the scheduler's */
#define FULL_MS		500U	/* a window is also full while its origin asks for loans */
#define FADING		20	/* a wait is forgotten after so many times its length */
#define KEPT_UP_NS	(10 * NSEC_PER_SEC)
#define BUSY_NS		NSEC_PER_SEC

static bool is_filling(const struct dmring_core *core)
{
	return dmring_core_fullest(core) > core->sizes.window / 4;
}

/* The ring is busy if a member that does not read would soon stop it. */
static void note_traffic(struct dmring_ring *ring)
{
	struct dmring_slow_state *slow = &ring->slow;
	u64 now;

	if (ring->log.tail - slow->turned_tail < ring->core.sizes.window / 2)
		return;

	now = ktime_get_ns();
	if (now - slow->turned_at < BUSY_NS)
		slow->busy_until = now + BUSY_NS;
	slow->turned_at = now;
	slow->turned_tail = ring->log.tail;
}

void __dmring_lag_tick(struct dmring_ring *ring)
{
	lockdep_assert_held(&ring->lock);
	dmring_ages_stamp(&ring->ages, ring->log.next, ring->topics ? ring->topics->next : 0);
	note_traffic(ring);
	if (!ring->slow.has_lagging && !is_filling(&ring->core))
		return;

	ring->slow.must_look = true;
	if (!ring->slow.watched)
		dmring_ring_kick(ring, DMRING_WORK_WAKE);
}

u32 dmring_lag_in_log_ms(struct dmring_member *m)
{
	const struct dmring_ages *ages = &m->ring->ages;
	struct dmring_subscriber *s = m->subscriber;
	u32 ms = 0;

	if (dmring_member_cursor(m) < m->ring->log.published)
		ms = dmring_ages_ms(ages, DMRING_INDEX_GROUP, m->reader.cursor);
	if (s && dmring_topics_is_below(s, U64_MAX))
		ms = max(ms, dmring_ages_ms(ages, DMRING_INDEX_TOPICS, s->wanted.head));
	return ms;
}

/* A wrong time affects only the member's own figure, and when it is lossy. */
static u32 backlog_age_ms(const struct dmring_member *m, u64 now)
{
	u64 since = READ_ONCE(m->slot.user->backlog_since) - m->proc.clock_ahead;

	if (!READ_ONCE(m->slot.user->backlog) || since > now)
		return 0;
	return min_t(u64, div_u64(now - since, NSEC_PER_MSEC), U32_MAX);
}

u32 dmring_lag_review(struct dmring_member *m, u64 now)
{
	u32 ms;

	if (!dmring_member_reads(m) || !dmring_member_is_reader(m))
		return 0;

	ms = max(dmring_lag_in_log_ms(m), backlog_age_ms(m, now));
	if (!m->reader.lagged_at)
		return ms;

	/* Behind a fast stream, the gaps themselves keep the lag short. */
	if (m->reader.gaps != m->reader.gaps_seen || ms > dmring_lag_limit_ms(m) / 2)
		m->reader.lagged_at = now;
	else if (now > m->reader.lagged_at + KEPT_UP_NS)
		m->reader.lagged_at = 0;
	m->reader.gaps_seen = m->reader.gaps;
	return ms;
}

void dmring_lag_demote(struct dmring_member *m)
{
	if (!dmring_lag_limit_ms(m) || !dmring_member_is_reader(m))
		return;

	m->reader.lagged_at = ktime_get_ns();
	m->ring->slow.has_lagging = true;
}

/* Behind a backlog, any message will stay unread for long. */
static void alert(struct dmring_member *m, u32 lag_ms)
{
	const struct dmring_user_page *user = m->slot.user;
	struct dmring_ring *ring = m->ring;

	if (lag_ms < (READ_ONCE(user->backlog) ? 1 : ALERT_MS))
		return;
	if (!READ_ONCE(user->has_backlog_room) || dmring_member_has_alert(m))
		return;

	WRITE_ONCE(ring->log.group->members, ring->members.count);
	/* Publish that number first. Pairs with the member's load-acquire of alerts. */
	smp_store_release(&m->slot.kern->alerts, m->slot.kern->alerts + 1);
	dmring_idset_set(&ring->wake.alerted, m->id);
}

/* Returns the sum of the recent waits for @m, which fades with time. */
static u64 add_wait(struct dmring_member *m, u64 now, u64 wait_ns)
{
	m->reader.owes_until = max(m->reader.owes_until, now) + wait_ns * FADING;
	return div_u64(m->reader.owes_until - now, FADING);
}

/* The backlog counts once it takes no more: @m has acted on its alert, and still keeps the log. */
static u32 pressing_lag_ms(const struct dmring_member *m, u32 in_log_ms, u64 now)
{
	if (in_log_ms < DMRING_BACKLOG_MS || dmring_member_has_alert(m))
		return in_log_ms;
	return max(in_log_ms, backlog_age_ms(m, now));
}

/* Senders have been held back for @held_ns, and have waited for @wait_ns since the last look. */
static void press(struct dmring_member *m, u64 now, u64 held_ns, u64 wait_ns)
{
	u32 in_log_ms = dmring_lag_in_log_ms(m), limit = dmring_lag_limit_ms(m);
	u32 ms = pressing_lag_ms(m, in_log_ms, now);
	u64 sum_ns;

	alert(m, in_log_ms);
	if (!limit || ms < limit)
		return;

	sum_ns = add_wait(m, now, wait_ns);
	if (max(held_ns, sum_ns) > (u64)min(limit, FULL_MS) * NSEC_PER_MSEC)
		dmring_lag_demote(m);
}

/* Returns the time since the last look, if senders have waited at both. */
static u64 measure_wait(struct dmring_ring *ring, u64 now, u64 held_ns)
{
	u64 last = ring->slow.blocked_at;

	ring->slow.blocked_at = held_ns && dmring_core_slow(&ring->core) ? now : 0;
	return last && ring->slow.blocked_at ? min(now - last, held_ns) : 0;
}

void dmring_lag_look(struct dmring_ring *ring, u64 now, u64 held_ns)
{
	struct dmring_member *m;
	bool needs_room;
	u64 wait_ns;

	lockdep_assert_held(&ring->lock);
	if (!ring->slow.must_look && !held_ns)
		return;

	needs_room = held_ns || is_filling(&ring->core);
	wait_ns = measure_wait(ring, now, held_ns);

	ring->slow.must_look = false;
	ring->slow.has_lagging = false;
	list_for_each_entry(m, &ring->members.reading, reader.node) {
		if (m->reader.lagged_at)
			dmring_lag_review(m, now);
		if (needs_room && dmring_member_is_reader(m))
			press(m, now, held_ns, wait_ns);
		ring->slow.has_lagging |= dmring_lag_is_demoted(m);
	}
}
