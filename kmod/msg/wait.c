// SPDX-License-Identifier: GPL-2.0-only
/*
 * Blocking waits, poll(2) and epoll for members. To "arm" an event is to ask for one wake-up when
 * it happens. wake.c does the waking.
 */
#include <linux/hrtimer.h>
#include <linux/ktime.h>
#include <linux/sched/signal.h>
#include <linux/sched/stat.h>
#include <linux/wait.h>

#include "pump.h"
#include "wait.h"

/*
 * A spin lasts twice the wake-up latency of this machine, within these bounds. If it were shorter
 * than that latency, two members that answer each other would both keep sleeping after one slept.
 */
#define SPIN_MIN_NS	(20 * NSEC_PER_USEC)
#define SPIN_MAX_NS	(200 * NSEC_PER_USEC)

/* A wait for reading has one of these events. EPOLLPRI is for the output space alone. */
#define READING		(EPOLLIN | EPOLLPRI)

/* A wait ends when an event is ready. Another thread may also end a wait for reading. */
static bool is_ready(struct dmring_member *m, __poll_t events)
{
	return dmring_ready(m, events) & events || (events & READING && READ_ONCE(m->wait.woken));
}

/*
 * The marks in the kernel page tell the member that it has something to read. Clear those that
 * @mask, its ready events, shows to be out of date.
 */
static void renew_marks(struct dmring_member *m, __poll_t mask)
{
	if (!(mask & EPOLLIN))
		dmring_member_mark(m, 0, DMRING_MARK_LOG);
	if (!(mask & EPOLLPRI))
		dmring_member_mark(m, 0, DMRING_MARK_OUT);
}

__poll_t dmring_poll(struct dmring_member *m)
{
	__poll_t mask = dmring_ready(m, EPOLLOUT), space = mask & (EPOLLOUT | EPOLLWRNORM);

	if (!(mask & EPOLLIN) && dmring_member_reads(m))
		dmring_pump_collect(m->ring);
	/*
	 * Arm EPOLLOUT only if there is no space. If there was space, report it even if it is gone
	 * by now, because no wake-up would follow.
	 */
	dmring_arm(m, EPOLLIN | (space ? 0 : EPOLLOUT));
	mask = dmring_ready(m, EPOLLOUT) | space;
	renew_marks(m, mask);
	return mask;
}

/* Spin only while no other task wants this CPU: that task may be the one we wait for. */
static bool spin_for(struct dmring_member *m, __poll_t events, u64 end)
{
	while (single_task_running() && !need_resched() && !signal_pending(current)) {
		if (is_ready(m, events))
			return true;
		if (ktime_get_ns() >= end)
			break;
		cpu_relax();
	}
	return false;
}

static int sleep_for(struct dmring_member *m, __poll_t events, s64 timeout)
{
	ktime_t expires = timeout < 0 ? 0 : ktime_add_safe(ktime_get(), timeout);
	wait_queue_head_t *wq = events & EPOLLPRI ? &m->wait.private_wq : &m->wait.wq;
	DEFINE_WAIT(wait);
	int err = 0;

	for (;;) {
		prepare_to_wait(wq, &wait, TASK_INTERRUPTIBLE);
		dmring_arm(m, events);
		if (is_ready(m, events))
			break;
		if (signal_pending(current)) {
			err = -EINTR;
			break;
		}
		if (timeout < 0) {
			schedule();
		} else if (!schedule_hrtimeout(&expires, HRTIMER_MODE_ABS)) {
			err = is_ready(m, events) ? 0 : -ETIMEDOUT;
			break;
		}
		if (is_ready(m, events))
			break;
	}
	finish_wait(wq, &wait);
	return err;
}

/*
 * Update the average wake-up latency. A sample is ignored if other tasks want this CPU, because it
 * then includes time on the run queue.
 */
static void time_wake(struct dmring_member *m, u64 now)
{
	u32 at = READ_ONCE(m->wait.woken_at), took = min_t(u32, (u32)now - at, SPIN_MAX_NS / 2);
	struct dmring_pace *pace = &m->ring->pace;

	if (at && single_task_running())
		WRITE_ONCE(pace->wake_ns, (7 * READ_ONCE(pace->wake_ns) + took) / 8);
}

/* Do not spin after a wait much longer than a spin, so that idle members waste no CPU time. */
static int spin_or_sleep(struct dmring_member *m, __poll_t events, s64 timeout)
{
	u32 spin = max_t(u32, 2 * READ_ONCE(m->ring->pace.wake_ns), SPIN_MIN_NS);
	u64 start = ktime_get_ns(), now;
	int err;

	/* Spinning must not overrun a short timeout. */
	if (!READ_ONCE(m->wait.was_long) && (timeout < 0 || timeout > 4 * spin) &&
	    spin_for(m, events, start + spin))
		return 0;
	WRITE_ONCE(m->wait.woken_at, 0);
	err = sleep_for(m, events, timeout);
	now = ktime_get_ns();
	time_wake(m, now);
	WRITE_ONCE(m->wait.was_long, now - start > 3 * spin);
	return err;
}

/* Non-blocking wait: arm the events, so that a later epoll reports them. */
static int try_later(struct dmring_member *m, __poll_t events)
{
	dmring_arm(m, events);
	return is_ready(m, events) ? 0 : -ETIMEDOUT;
}

/*
 * A single-threaded member that blocks until it can send cannot read meanwhile. Note that, so that
 * skip.c skips it at once if it has never read, instead of giving it time to start.
 */
static void note_cannot_read(struct dmring_member *m, s64 timeout, bool is_alone)
{
	s64 limit = dmring_slow_ns(m->ring);

	if ((timeout >= 0 && timeout < limit) || !(is_alone || thread_group_empty(current)))
		return;
	WRITE_ONCE(m->reader.may_read_since, 0);
	/* Its own unread records may be what fills the log, so make the pump check it again. */
	dmring_idset_set(&m->ring->active, m->id);
}

/*
 * The member has sent a stream of messages and now waits to read, perhaps for an answer. If the
 * ring's thread is deferring the wake-ups for that stream, make it do them now.
 */
static void end_stream(struct dmring_member *m)
{
	WRITE_ONCE(m->send.streamed, false);
	if (atomic_read(&m->ring->pace.coalesce) > 1)
		dmring_ring_kick(m->ring, DMRING_WORK_WAKE);
}

int dmring_wait(struct dmring_member *m, __poll_t events, u32 space, s64 timeout, u32 flags)
{
	struct dmring_ring *ring = m->ring;
	bool ready;
	int err = 0;

	events |= EPOLLHUP;
	if (events & EPOLLOUT)
		WRITE_ONCE(m->wait.space_wanted, space);
	if (!(events & EPOLLIN) && (events & EPOLLOUT || flags & DMRING_ENTER_ALONE))
		note_cannot_read(m, timeout, flags & DMRING_ENTER_ALONE);
	ready = is_ready(m, events);
	if (!ready && dmring_idset_any(&ring->active)) {
		dmring_pump(ring, DMRING_BY_MEMBER);
		ready = is_ready(m, events);
	}
	if (events & READING && READ_ONCE(m->send.streamed))
		end_stream(m);
	if (!ready) {
		if (!timeout)
			err = try_later(m, events);
		else if (flags & DMRING_ENTER_SPIN && num_online_cpus() > 1)
			err = spin_or_sleep(m, events, timeout);
		else
			err = sleep_for(m, events, timeout);
	}
	/* A non-blocking caller that found no space keeps its request, for a later poll(). */
	if (events & EPOLLOUT && (!err || timeout))
		WRITE_ONCE(m->wait.space_wanted, 0);
	if (!err && events & READING && READ_ONCE(m->wait.woken))
		xchg(&m->wait.woken, false);
	return dmring_member_attached(m) ? err : -ENOTCONN;
}

void dmring_wait_end(struct dmring_member *m)
{
	/* Set the flag before looking for sleepers. Pairs with their prepare_to_wait(). */
	smp_store_mb(m->wait.woken, true);
	wake_up_interruptible(&m->wait.wq);
	wake_up_interruptible(&m->wait.private_wq);
}

/* The member's thread for alerts may be in either kind of wait. */
void dmring_wake_alerted(struct dmring_ring *ring)
{
	int id = 0;

	while ((id = dmring_idset_next(&ring->wake.alerted, id)) >= 0) {
		struct dmring_member *m;

		dmring_idset_clear(&ring->wake.alerted, id);
		rcu_read_lock();
		m = rcu_dereference(ring->members.table[id]);
		if (m && dmring_member_has_alert(m)) {
			dmring_wait_end(m);
			wake_up_interruptible(&m->wait.alert_wq);
		}
		rcu_read_unlock();
	}
}
