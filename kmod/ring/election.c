// SPDX-License-Identifier: GPL-2.0-only
/*
 * Proxy election. kmod/core/election.h has the rules. This file reads the ballots and hands
 * over the proxy role. It informs the old and new proxy by a mark and a private event, and all
 * local members by an event in the stream.
 *
 * Ballots are in memory that members write. An election reads each ballot once and never waits for
 * a member. An invalid ballot counts as unwilling. Members whose process is stopped or frozen are
 * chosen only if no other member is willing. Members whose process is being killed are not
 * candidates: their descriptors close one by one, and each would be elected only to leave.
 *
 * A ring of scope machine has no proxy.
 *
 * Locking: ring->lock. Processes are inspected under RCU.
 */
#include <linux/cgroup.h>
#include <linux/ktime.h>
#include <linux/pid.h>
#include <linux/sched/signal.h>

#include "compat/exit.h"
#include "compat/freezer.h"
#include "member.h"
#include "util/report.h"
#include "util/trace.h"

/*
 * Ballots
 */

#define THREADS_MAX	16		/* threads inspected per process */

/*
 * The group leader may have exited before the other threads, and then its state is meaningless. If
 * all inspected threads have exited too (a debugger may keep them), the process counts as running.
 */
static struct task_struct *live_thread(struct task_struct *leader)
{
	int left = THREADS_MAX;
	struct task_struct *t;

	if (!READ_ONCE(leader->exit_state))
		return leader;
	for_each_thread(leader, t) {
		if (!READ_ONCE(t->exit_state))
			return t;
		if (!--left)
			break;
	}
	return leader;
}

/*
 * Is the member's process running, stopped or exiting? If it is stopped, *@switches gets its number
 * of context switches, which shows later whether it ran in between. @switches may be NULL.
 */
static enum dmring_run_state run_state_of(const struct dmring_member *m, u64 *switches)
{
	struct task_struct *task;
	enum dmring_run_state state = DMRING_EXITING;

	rcu_read_lock();
	task = pid_task(m->proc.tgid, PIDTYPE_TGID);
	if (task) {
		unsigned int flags = READ_ONCE(task->signal->flags);

		task = live_thread(task);
		if (process_is_exiting(task, flags))
			state = DMRING_EXITING;
		else if (flags & SIGNAL_STOP_STOPPED || cgroup_task_frozen(task) ||
			 task_is_frozen_or_traced(task))
			state = DMRING_STOPPED;
		else
			state = DMRING_RUNNING;
		if (switches && state == DMRING_STOPPED)
			*switches = READ_ONCE(task->nvcsw) + READ_ONCE(task->nivcsw);
	}
	rcu_read_unlock();
	return state;
}

static u64 served(const struct dmring_candidate *c, u64 now)
{
	const struct dmring_ring *ring = c->member->ring;

	return c->served + (ring->role.proxy == c->member ? now - ring->role.since : 0);
}

static u64 read_ballot(const struct dmring_member *m)
{
	return READ_ONCE(*m->election.candidate->ballot);
}

static bool is_willing(const struct dmring_member *m)
{
	struct dmring_ballot b;

	dmring_ballot_read(read_ballot(m), &b);
	return b.willing;
}

/* Add candidate @c to the election. @word is its ballot, read once from its slot. */
static void count_ballot(struct dmring_votes *count, const struct dmring_candidate *c, u64 word,
			 u64 now)
{
	struct dmring_ballot b = {
		.served = served(c, now),
		.since = c->since,
		.id = c->member->id,
	};

	dmring_ballot_read(word, &b);
	if (dmring_votes_wants(count, &b))
		dmring_votes_add(count, &b, run_state_of(c->member, NULL));
}

/*
 * Count the ballots of all members but @except into @count, which must be empty. The ring is locked
 * meanwhile, so a member that cannot win is dismissed by its ballot and candidate entry alone. That
 * test is also safe for the current proxy: c->served omits the current term, which only makes the
 * proxy look better.
 */
static void count_ballots(struct dmring_ring *ring, const struct dmring_member *except, u64 now,
			  struct dmring_votes *count)
{
	const struct dmring_ballot *top = &count->best[DMRING_RUNNING];
	const struct dmring_candidate *c;

	list_for_each_entry(c, &ring->role.candidates, node) {
		u64 word = READ_ONCE(*c->ballot);

		if (top->willing && !dmring_ballot_may_beat(word, c->served, c->since, top))
			continue;
		if (c->member != except)
			count_ballot(count, c, word, now);
	}
}

static struct dmring_member *winner_of(struct dmring_ring *ring, const struct dmring_votes *count)
{
	const struct dmring_ballot *b = dmring_votes_winner(count);

	return b ? dmring_member_at(ring, b->id) : NULL;
}

/*
 * The proxy role
 */

/* Link traffic in the current term */
static struct dmring_load term_load(const struct dmring_ring *ring)
{
	return (struct dmring_load){
		.messages = ring->stats.sent + ring->stats.received -
			    ring->role.load.messages,
		.bytes = ring->stats.sent_bytes + ring->stats.received_bytes -
			 ring->role.load.bytes,
	};
}

void dmring_election_totals(const struct dmring_member *m, u64 *ns, struct dmring_load *carried)
{
	struct dmring_load load = term_load(m->ring);

	lockdep_assert_held(&m->ring->lock);
	*ns = served(m->election.candidate, ktime_get_ns());
	*carried = m->election.carried;
	if (m->ring->role.proxy != m)
		return;
	carried->messages += load.messages;
	carried->bytes += load.bytes;
}

static void notify_member(struct dmring_ring *ring, struct dmring_member *m, u8 what)
{
	bool taken = what == DMRING_OFFICE_WON || what == DMRING_OFFICE_TOOK_OVER;
	struct dmring_ev ev = {
		.what = DMRING_EV_OFFICE, .reason = ring->role.why, .arg = what,
		.arg2 = ring->role.term,
	};

	/* If the event does not fit, the member still learns its role from DMRING_MARK_OFFICE. */
	if (m->attached && !dmring_out_event(m, &ev))
		ring->stats.events_lost++;
	dmring_member_mark(m, taken ? DMRING_MARK_OFFICE : 0, taken ? 0 : DMRING_MARK_OFFICE);
	/* Members cannot be woken under ring->lock, so leave that to the ring's thread. */
	dmring_ring_kick(ring, DMRING_WORK_WAKE);
}

static void notify_group(struct dmring_ring *ring)
{
	struct dmring_ev ev = {
		.what = DMRING_EV_PROXY, .reason = ring->role.why, .arg = ring->role.term,
		.arg2 = ring->role.proxy ? ring->role.proxy->id + 1ULL : 0,
	};

	dmring_ring_event(ring, &ev);
	trace_dmring_proxy(ring->cfg.name, ring->role.proxy ? ring->role.proxy->id : -1,
			   ring->role.term, ring->role.why, ring->role.last);
	dmring_ring_kick(ring, DMRING_WORK_STATE);
}

/* Add the duration and the traffic of the ending term to the totals of its proxy. */
static void end_term(struct dmring_ring *ring, u64 now)
{
	struct dmring_load load = term_load(ring);
	struct dmring_member *old = ring->role.proxy;

	ring->role.last = now - ring->role.since;
	ring->role.load.messages += load.messages;
	ring->role.load.bytes += load.bytes;
	if (!old)
		return;
	old->election.candidate->served += ring->role.last;
	old->election.carried.messages += load.messages;
	old->election.carried.bytes += load.bytes;
}

static bool was_taken_away(u8 why)
{
	return why == DMRING_TERM_STOPPED || why == DMRING_TERM_UNWILLING;
}

/* Start a term with @m as the proxy, or with none. */
static void begin_term(struct dmring_ring *ring, struct dmring_member *m, u8 why, u64 now)
{
	struct dmring_member *old = ring->role.proxy;

	end_term(ring, now);
	WRITE_ONCE(ring->role.proxy, m);
	if (!m)
		ring->role.takeover_from = 0;
	ring->role.term++;
	ring->role.why = why;
	ring->role.since = now;
	ring->role.rotate_from = now;
	ring->role.stopped = DMRING_NEVER;
	if (old)
		notify_member(ring, old, was_taken_away(why) ? DMRING_OFFICE_LOST :
			      DMRING_OFFICE_HANDED_OVER);
	if (m) {
		m->election.terms++;
		notify_member(ring, m, old && old->attached ? DMRING_OFFICE_TOOK_OVER :
			      DMRING_OFFICE_WON);
	}
	notify_group(ring);
}

static bool has_proxy_role(const struct dmring_ring *ring)
{
	return dmring_ring_is_network(ring) && !ring->dead;
}

/*
 * If there is no proxy, no older member is willing, so only @m needs to be considered. A new member
 * never displaces the current proxy.
 */
void dmring_election_joined(struct dmring_ring *ring, struct dmring_member *m)
{
	u64 now = ktime_get_ns();

	lockdep_assert_held(&ring->lock);
	if (!has_proxy_role(ring))
		return;
	if (ring->members.count == 1)
		dmring_ring_kick(ring, DMRING_WORK_ELECTION);
	if (!ring->role.proxy && is_willing(m))
		begin_term(ring, m, DMRING_TERM_VACANT, now);
}

void dmring_election_left(struct dmring_ring *ring, struct dmring_member *m)
{
	struct dmring_votes count = { };
	u64 now = ktime_get_ns();

	lockdep_assert_held(&ring->lock);
	if (ring->cfg.scope != DMRING_SCOPE_NETWORK || ring->role.proxy != m)
		return;
	if (!ring->dead)
		count_ballots(ring, m, now, &count);
	begin_term(ring, winner_of(ring, &count), DMRING_TERM_LEFT, now);
	if (ring->role.proxy)
		ring->role.takeover_from = m->left_at;
}

void dmring_election_carried(struct dmring_ring *ring)
{
	lockdep_assert_held(&ring->lock);
	ring->role.takeover_at = ktime_get_ns();
	ring->role.takeover_ns = ring->role.takeover_at - ring->role.takeover_from;
	ring->role.takeover_from = 0;
	trace_dmring_takeover(ring->cfg.name, ring->role.term, ring->role.takeover_ns);
}

/* Hold an election for reason @why. Returns false if the proxy stays for lack of a successor. */
static bool hold_election(struct dmring_ring *ring, u8 why, u64 now)
{
	struct dmring_member *old = ring->role.proxy, *m;
	struct dmring_votes count = { };

	count_ballots(ring, dmring_term_renewable(why) ? NULL : old, now, &count);
	if (!dmring_term_ends(why, &count))
		return false;
	m = winner_of(ring, &count);
	/* The proxy is still the best candidate: its term continues. */
	if (m == old)
		ring->role.rotate_from = now;
	else
		begin_term(ring, m, why, now);
	return true;
}

/*
 * Track since when the proxy's process has been stopped. It is only sampled now and then. If its
 * context switches show that it ran between two samples, the stopped time starts again.
 */
static void track_stopped(struct dmring_ring *ring, u64 now)
{
	u64 switches = 0;

	/*
	 * An exiting process counts as stopped, because a core dump or a large address space can
	 * delay the closing of its files for long.
	 */
	if (!ring->role.proxy || run_state_of(ring->role.proxy, &switches) == DMRING_RUNNING)
		ring->role.stopped = DMRING_NEVER;
	else if (ring->role.stopped == DMRING_NEVER || ring->role.switches != switches)
		ring->role.stopped = now;
	ring->role.switches = switches;
}

static struct dmring_term_state role_of(struct dmring_ring *ring, u64 now)
{
	struct dmring_member *m = ring->role.proxy;

	track_stopped(ring, now);
	return (struct dmring_term_state){
		.occupied = m,
		.willing = m && is_willing(m),
		.since = ring->role.rotate_from,
		.stopped = ring->role.stopped,
		.timeout = ring->cfg.proxy_timeout_ms * (u64)NSEC_PER_MSEC,
		.rotate = ring->cfg.rotate_s == DMRING_ROTATE_NEVER ? DMRING_NEVER :
			  ring->cfg.rotate_s * (u64)NSEC_PER_SEC,
	};
}

u64 dmring_election_check(struct dmring_ring *ring)
{
	u64 next = DMRING_NEVER, now;
	u8 why;

	dmring_ring_lock(ring);
	now = ktime_get_ns();
	if (has_proxy_role(ring) && ring->members.count) {
		struct dmring_term_state role = role_of(ring, now);

		why = dmring_term_check(&role, now, &next);
		/* If no member can take over, try again after another "rotate" interval. */
		if (why && !hold_election(ring, why, now))
			ring->role.rotate_from = now;
	}
	dmring_ring_unlock(ring);
	return next;
}

/*
 * Requests of members and administrators
 */

static int no_proxy(const struct dmring_ring *ring, char *why)
{
	return dmring_why(why, -EOPNOTSUPP, "ring \"%s\" has scope machine: it has no proxy",
			  ring->cfg.name);
}

/*
 * A proxy can resign as often as it likes, and two members can pass the role back and forth. Each
 * handover counts up to thousands of ballots and notifies all members. So handovers are limited to
 * one per HANDOVER_MS, and @m waits. ring->lock is released during the wait.
 */
#define HANDOVER_MS	10

static void throttle_handover(struct dmring_member *m)
	__must_hold(&m->ring->lock)
{
	struct dmring_ring *ring = m->ring;

	lockdep_assert_held(&ring->lock);
	while (ring->role.proxy == m && !fatal_signal_pending(current) &&
	       ktime_get_ns() - ring->role.handover_at < HANDOVER_MS * NSEC_PER_MSEC) {
		dmring_ring_unlock(ring);
		schedule_timeout_killable(msecs_to_jiffies(HANDOVER_MS));
		dmring_ring_lock(ring);
	}
	if (ring->role.proxy == m)
		ring->role.handover_at = ktime_get_ns();
}

int dmring_election_ballot(struct dmring_member *m, bool willing, u32 weight, char *why)
{
	u64 word = weight | (willing ? DMRING_BALLOT_WILLING : 0);
	struct dmring_ring *ring = m->ring;
	u64 now;

	if (ring->cfg.scope != DMRING_SCOPE_NETWORK)
		return no_proxy(ring, why);
	if (weight > DMRING_WEIGHT_MAX)
		return dmring_why(why, -ERANGE, "the weight must be from 0 to %u, not %u",
				  DMRING_WEIGHT_MAX, weight);
	if (willing && !m->proc.may_read)
		return dmring_why(why, -EACCES,
				  "permission denied: the proxy needs read permission on ring \"%s\"",
				  ring->cfg.name);
	WRITE_ONCE(m->slot.user->ballot, word);
	dmring_ring_lock(ring);
	if (!willing)
		throttle_handover(m);
	/* Read the clock after the wait, because a new term may have begun during it. */
	now = ktime_get_ns();
	if (m->attached && willing && !ring->role.proxy && has_proxy_role(ring))
		begin_term(ring, m, DMRING_TERM_VACANT, now);
	/* Read the ballot again, because another thread may have changed it during the wait. */
	else if (!willing && ring->role.proxy == m && !is_willing(m))
		hold_election(ring, DMRING_TERM_UNWILLING, now);
	dmring_ring_unlock(ring);
	return 0;
}

static int resign_locked(struct dmring_member *m, char *why)
{
	struct dmring_ring *ring = m->ring;

	lockdep_assert_held(&ring->lock);
	if (ring->role.proxy != m)
		return dmring_why(why, -EPERM,
				  "cannot resign: member %u is not the proxy of ring \"%s\"",
				  m->id, ring->cfg.name);
	if (!hold_election(ring, DMRING_TERM_RESIGNED, ktime_get_ns()))
		return dmring_why(why, -EBUSY,
				  "cannot resign: nobody else is willing and running; member %u stays the proxy of ring \"%s\"",
				  m->id, ring->cfg.name);
	return 0;
}

int dmring_election_resign(struct dmring_member *m, char *why)
{
	struct dmring_ring *ring = m->ring;
	int err;

	if (ring->cfg.scope != DMRING_SCOPE_NETWORK)
		return no_proxy(ring, why);
	dmring_ring_lock(ring);
	throttle_handover(m);
	err = resign_locked(m, why);
	dmring_ring_unlock(ring);
	return err;
}

/* May an administrator make @m the proxy? */
static int check_chosen(const struct dmring_ring *ring, struct dmring_member *m, u32 id, char *why)
{
	if (!m)
		return dmring_why(why, -ENOENT, "ring \"%s\" has no member %u on this host",
				  ring->cfg.name, id);
	if (!is_willing(m))
		return dmring_why(why, -EINVAL, "member %u is not willing to be the proxy", id);
	if (run_state_of(m, NULL) != DMRING_RUNNING)
		return dmring_why(why, -EBUSY,
				  "cannot elect member %u: its process is stopped, frozen or exiting",
				  id);
	return 0;
}

static int elect_locked(struct dmring_ring *ring, u32 id, char *why)
{
	struct dmring_member *m = NULL;
	int err;

	lockdep_assert_held(&ring->lock);
	if (id < ring->cfg.slots)
		m = dmring_member_at(ring, id);
	err = check_chosen(ring, m, id, why);
	if (!err && m != ring->role.proxy)
		begin_term(ring, m, DMRING_TERM_ELECTED, ktime_get_ns());
	return err;
}

int dmring_election_elect(struct dmring_ring *ring, const u32 *id, char *why)
{
	int err = 0;

	if (ring->cfg.scope != DMRING_SCOPE_NETWORK)
		return no_proxy(ring, why);
	dmring_ring_lock(ring);
	if (id)
		err = elect_locked(ring, *id, why);
	else if (has_proxy_role(ring))
		hold_election(ring, DMRING_TERM_ELECTED, ktime_get_ns());
	if (!err && !ring->role.proxy)
		err = dmring_why(why, -EBUSY,
				 "no member of ring \"%s\" on this host is willing to be the proxy",
				 ring->cfg.name);
	dmring_ring_unlock(ring);
	return err;
}

/*
 * Netlink notification
 */

static bool copy_role(struct dmring_ring *ring, struct dmring_ntf_info *info)
{
	bool changed;

	dmring_ring_lock(ring);
	changed = ring->role.notified != ring->role.term;
	ring->role.notified = ring->role.term;
	info->term = ring->role.term;
	info->reason = ring->role.why;
	info->duration = ring->role.last;
	if (ring->role.proxy) {
		info->has_member = true;
		info->member = ring->role.proxy->id;
		info->pid = ring->role.proxy->proc.pid;
	}
	dmring_ring_unlock(ring);
	return changed;
}

bool dmring_election_notify(struct dmring_ring *ring)
{
	struct dmring_ntf_info info = { .what = DMRING_NTF_PROXY };

	if (!copy_role(ring, &info))
		return false;
	dmring_ring_notify(ring, &info);
	return true;
}

struct pid *dmring_election_process(struct dmring_ring *ring)
{
	struct pid *process;

	dmring_ring_lock(ring);
	process = ring->role.proxy ? get_pid(ring->role.proxy->proc.tgid) : NULL;
	dmring_ring_unlock(ring);
	return process;
}
