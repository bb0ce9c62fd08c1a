// SPDX-License-Identifier: GPL-2.0-only
/*
 * The ring's kernel thread. It does what must not depend on any member: serving the links,
 * finishing the pump's work, waking many readers, reporting departures and polling slow readers. It
 * sleeps indefinitely on an idle ring of scope machine. With scope network it wakes for heartbeats.
 *
 * Polling mode: while members with DMRING_ATTACH_POLL are active, the thread polls their in_tail,
 * so they need no doorbell. After POLL_IDLE_NS without input it sets their DMRING_MARK_WAKEUP,
 * checks once more, and sleeps. A polling thread escapes all CPU limits, so polling is disabled if
 * the ring's creator may not use real-time threads; the mark then stays set. Polling also needs an
 * otherwise idle CPU. Without one the thread pauses it, and senders ring the doorbell.
 *
 *	sender				thread
 *	store in_tail			set DMRING_MARK_WAKEUP
 *	full barrier			full barrier
 *	load marks: ring if set		load in_tail: continue if there is input
 *
 * Locking: takes locks only briefly, and holds none while it sleeps.
 */
#include <linux/capability.h>
#include <linux/freezer.h>
#include <linux/hrtimer.h>
#include <linux/kcov.h>
#include <linux/kthread.h>
#include <linux/ktime.h>
#include <linux/pid.h>
#include <linux/sched.h>
#include <linux/sched/isolation.h>
#include <linux/sched/mm.h>
#include <linux/sched/stat.h>
#include <linux/sched/task.h>
#include <linux/slab.h>
#include <linux/topology.h>

#include "compat/freezer.h"
#include "core/text.h"
#include "lifetime/lifetime.h"
#include "msg/flow.h"
#include "msg/pump.h"
#include "msg/streams.h"
#include "msg/wait.h"
#include "net/neighbours.h"
#include "rpc/requests.h"
#include "thread.h"
#include "util/report.h"

#define POLL_IDLE_NS	NSEC_PER_MSEC
#define POLL_PAUSE_MAX	(HZ / 8)
#define PAUSE_MIN_NS	(50 * NSEC_PER_MSEC)	/* waking this late means the machine was paused */
#define NICE_WORST	5	/* highest nice value inherited from the proxy */

/*
 * The thread has real-time priority for at most half of one CPU's time. It earns budget while it
 * runs, too, so a full budget of 5 ms lasts for 10 ms.
 */
#define RT_SHARE	2
#define RT_BUDGET_MAX	((s64)5 * NSEC_PER_MSEC)

/* Coalescing lasts this many times as long as the preceding work, within bounds. */
#define COALESCE_FACTOR	8
#define COALESCE_MIN_NS	(50 * NSEC_PER_USEC)
#define COALESCE_SKIPS_MAX	255U

/*
 * Private to the thread. The exceptions are the config_* members, which dmring_thread_config() sets
 * before it kicks the thread, and reads after config_done.
 */
struct dmring_thread {
	struct dmring_ring *ring;
	struct task_struct *task;
	u64 poll_until;			/* ns; in polling mode, sleep then if no input comes */
	unsigned long poll_pause;	/* jiffies; length of the last polling pause */
	u64 slow_next;			/* ns; next poll of slow readers, 0 for none */
	u64 election_next;		/* ns; next election check, DMRING_NEVER for none */
	u64 election_early;		/* ns; any pass checks from then on, to save a wake-up */
	u64 calls_next;			/* ns; next check of requests, DMRING_NEVER for none */
	u64 direct_next;		/* ns; next pass over direct links, or DMRING_NEVER */
	u64 busy_from;			/* ns; when it last woke or polled */
	u64 coalesce_until;		/* ns; DMRING_NEVER unless coalescing */
	u32 coalesce_backoff;		/* batches to skip after an interval that saved no work */
	bool may_use_rt;		/* invariant: the creator may use real-time threads */
	bool is_rt;			/* running at real-time priority */
	s64 rt_budget;			/* ns; remaining real-time budget */
	u64 rt_updated;			/* ns; when the budget was last updated */
	u64 cpu_charged;		/* ns of CPU time that ring->quota has been charged */
	/* The creator's KCOV handle. Its type depends on the kernel version. */
	typeof(kcov_common_handle()) kcov;
	struct completion config_done;
	const struct dmring_view_request *config_view;	/* a view-change step, or NULL for peers */
	int config_err;
	char config_why[DMRING_WHY_SIZE];
	struct dmring_neighbours nb;
};

/*
 * Polling mode
 */

/* Mark the members in polling mode that have new input as active. Returns true if there are any. */
static bool poll_slots(struct dmring_ring *ring)
{
	struct dmring_member *m;
	bool found = false;

	dmring_ring_lock(ring);
	list_for_each_entry(m, &ring->members.polling, send.poll_node) {
		u64 tail = READ_ONCE(m->slot.user->in_tail);

		/* Input that an earlier poll has seen is blocked, and is retried by other means. */
		if (tail == m->send.poll_seen)
			continue;
		m->send.poll_seen = tail;
		dmring_idset_set(&ring->active, m->id);
		found = true;
	}
	dmring_ring_unlock(ring);
	return found;
}

static void poll_marks(struct dmring_ring *ring, u32 set, u32 clear)
{
	struct dmring_member *m;

	dmring_ring_lock(ring);
	list_for_each_entry(m, &ring->members.polling, send.poll_node)
		dmring_member_mark(m, set, clear);
	dmring_ring_unlock(ring);
	/* Store the marks before reading in_tail. Pairs with the sender's full barrier. */
	smp_mb();
}

/*
 * Pause polling for twice as long as last time. If the last pause ended long ago, start again with
 * the shortest one.
 */
static void poll_pause(struct dmring_thread *t)
{
	u64 now = get_jiffies_64();

	if (now - t->ring->pace.poll_from > t->poll_pause)
		t->poll_pause = 0;
	t->poll_pause = clamp_t(unsigned long, 2 * t->poll_pause, 1, POLL_PAUSE_MAX);
	WRITE_ONCE(t->ring->pace.poll_from, now + t->poll_pause);
}

static bool may_poll(struct dmring_thread *t)
{
	if (list_empty(&t->ring->members.polling) || dmring_poll_is_paused(t->ring))
		return false;
	if (t->may_use_rt && num_online_cpus() > 1) {
		if (single_task_running())
			return true;
		/*
		 * Another task wants this CPU. Give up real-time priority, so that the scheduler
		 * wakes the thread on an idle CPU next time, if there is one.
		 */
		t->rt_budget = min(t->rt_budget, 0LL);
	}
	poll_pause(t);
	return false;
}

/* Make senders ring the doorbell again. Returns true if input arrived meanwhile. */
static bool poll_end(struct dmring_thread *t)
{
	t->poll_until = 0;
	poll_marks(t->ring, DMRING_MARK_WAKEUP, 0);
	if (!poll_slots(t->ring))
		return false;
	dmring_pump(t->ring, DMRING_BY_THREAD);
	return true;
}

/* One polling iteration. Returns true if the thread must not sleep. */
static bool poll_turn(struct dmring_thread *t, bool requested)
{
	bool found;
	u64 now;

	if (!requested && !t->poll_until)
		return false;
	if (!may_poll(t))
		return t->poll_until && poll_end(t);
	if (requested)
		poll_marks(t->ring, 0, DMRING_MARK_WAKEUP);
	now = ktime_get_ns();
	t->busy_from = now;
	found = poll_slots(t->ring);
	if (found || requested)
		t->poll_until = now + POLL_IDLE_NS;
	if (found)
		dmring_pump(t->ring, DMRING_BY_THREAD);
	return now < t->poll_until || poll_end(t);
}

/*
 * Slow readers
 */

static void watch_slow(struct dmring_thread *t)
{
	struct dmring_ring *ring = t->ring;
	u64 now = ktime_get_ns();

	if (t->slow_next && now < t->slow_next)
		return;
	t->slow_next = 0;
	if (dmring_flow_poll(ring, now))
		t->slow_next = now + DMRING_FLOW_POLL_NS;
	dmring_wake_alerted(ring);
	dmring_pump(ring, DMRING_BY_THREAD);
	/* That pump run may have filled the log. It does not kick this thread, so check here. */
	if (READ_ONCE(ring->pump.full))
		t->slow_next = t->slow_next ?: now + DMRING_FLOW_POLL_NS;
}

static bool must_watch_slow(struct dmring_ring *ring)
{
	bool must;

	dmring_ring_lock(ring);
	must = ring->pump.full || dmring_core_slow(&ring->core) || ring->slow.must_look;
	dmring_ring_unlock(ring);
	return must;
}

/*
 * Following the proxy
 */

/* Remove isolated CPUs and those kept free of kernel threads. Returns false if none remains. */
static bool keep_housekeeping(struct cpumask *mask)
{
	int cpu;

	/*
	 * The set of isolated CPUs may change, hence RCU. Older kernels keep the two kinds of
	 * housekeeping CPUs in separate masks, so test both.
	 */
	rcu_read_lock();
	for_each_cpu(cpu, mask)
		if (!housekeeping_cpu(cpu, HK_TYPE_KTHREAD) ||
		    !housekeeping_cpu(cpu, HK_TYPE_DOMAIN))
			cpumask_clear_cpu(cpu, mask);
	rcu_read_unlock();
	return !cpumask_empty(mask);
}

/*
 * Set @mask to the housekeeping CPUs of the NUMA nodes on which @task may run. If @task is NULL or
 * there are none, set it to all housekeeping CPUs.
 */
static void nodes_of(const struct task_struct *task, struct cpumask *mask)
{
	int cpu;

	cpumask_clear(mask);
	if (task)
		for_each_cpu_and(cpu, task->cpus_ptr, cpu_online_mask)
			cpumask_or(mask, mask, cpumask_of_node(cpu_to_node(cpu)));
	if (keep_housekeeping(mask))
		return;
	cpumask_copy(mask, cpu_possible_mask);
	keep_housekeeping(mask);
}

/*
 * Adopt the CPU placement and the nice value of the proxy's process, within bounds. The thread
 * stays on the proxy's NUMA nodes, but not on its exact CPUs, which may be busy. Its nice value is
 * never negative, and never so high that the proxy could slow down the ring.
 */
static void follow_proxy(struct dmring_ring *ring)
{
	struct pid *process = dmring_election_process(ring);
	struct task_struct *task = process ? get_pid_task(process, PIDTYPE_TGID) : NULL;
	cpumask_var_t mask;

	put_pid(process);
	set_user_nice(current, task ? clamp(task_nice(task), 0, NICE_WORST) : 0);
	if (zalloc_cpumask_var(&mask, GFP_KERNEL)) {
		nodes_of(task, mask);
		/*
		 * The placement is only an optimization. On failure, the thread stays where it is.
		 */
		set_cpus_allowed_ptr(current, mask);
		free_cpumask_var(mask);
	}
	if (task)
		put_task_struct(task);
}

static void check_election(struct dmring_thread *t, unsigned long work)
{
	u64 now = ktime_get_ns();

	if (work & BIT(DMRING_WORK_ELECTION) || now >= min(t->election_next, t->election_early)) {
		t->election_next = dmring_election_check(t->ring);
		t->election_early = now + DMRING_BALLOT_LOOK_MS * NSEC_PER_MSEC / 4 * 3;
	}
	if (work & BIT(DMRING_WORK_STATE) && dmring_election_notify(t->ring))
		follow_proxy(t->ring);
}

/*
 * Priority. The thread's work is mostly short, and others wait for it, also on other hosts. So it
 * wakes at the lowest real-time priority, ahead of CPU-bound tasks. When its budget is used up, it
 * continues at normal priority with the proxy's nice value. Members that keep it busy thus take no
 * more than that budget from other tasks. In a user namespace, or if the ring's creator lacks
 * CAP_SYS_NICE, the thread always has normal priority.
 */

/*
 * Add the real-time budget earned since the last update, and subtract what was used. @idle says
 * that the thread slept during that time.
 */
static void update_rt_budget(struct dmring_thread *t, bool idle)
{
	u64 now = ktime_get_ns();
	s64 spent = now - t->rt_updated;

	t->rt_updated = now;
	t->rt_budget += div_u64(spent, RT_SHARE);
	if (t->is_rt && !idle)
		t->rt_budget -= spent;
	/* Polling would use any amount of CPU time, so it never gets real-time priority. */
	if (t->poll_until)
		t->rt_budget = 0;
	/*
	 * Limit the debt too. A virtual machine may be paused while the thread runs, and that time
	 * must not take long to repay.
	 */
	t->rt_budget = clamp(t->rt_budget, -RT_BUDGET_MAX, RT_BUDGET_MAX);
}

static void raise_priority(struct dmring_thread *t)
{
	if (!t->may_use_rt || t->is_rt || t->rt_budget < RT_BUDGET_MAX)
		return;
	t->is_rt = true;
	sched_set_fifo_low(current);
}

static void lower_priority(struct dmring_thread *t)
{
	if (!t->is_rt || t->rt_budget > 0)
		return;
	t->is_rt = false;
	sched_set_normal(current, task_nice(current));
}

/*
 * In a user namespace, sleep until the user's threads are within their CPU budget again.
 *
 * Moving the thread into the creator's cgroup would charge its time too. But a cgroup with a kernel
 * thread can be neither frozen nor removed. And the user could throttle the thread while it holds
 * device->lock, for which others wait under RTNL.
 */
static void throttle(struct dmring_thread *t)
{
	u64 used = READ_ONCE(current->se.sum_exec_runtime);
	ktime_t until;

	if (!t->ring->quota.account)
		return;
	until = dmring_quota_use_cpu(&t->ring->quota, used - t->cpu_charged);
	t->cpu_charged = used;
	if (!ktime_before(ktime_get(), until))
		return;
	/* Do not sleep on ring->thread.wq, because new work must not end this sleep. */
	set_current_state(TASK_IDLE | TASK_FREEZABLE);
	if (!kthread_should_stop())
		schedule_freezable_until(&until);
	__set_current_state(TASK_RUNNING);
}

/*
 * Coalescing, like interrupt moderation in a network card. A pass costs nearly the same for one
 * message as for a thousand. So for a short interval after a pass, streaming members wake neither
 * readers nor the thread. The interval ends early for other members, a full log, half a window of
 * data, link input, or a sender that starts to wait. A streaming member is one that keeps sending
 * without reading. Acks for its messages do not end the interval. If they did, each ack would
 * trigger a send of the little data queued since the last one.
 *
 * A streaming member need not even ring the doorbell during the interval; see msg/streams.c.
 */

static void coalesce_begin(struct dmring_thread *t, u64 now)
{
	if (t->coalesce_until != DMRING_NEVER || !READ_ONCE(t->ring->pace.streamed))
		return;
	WRITE_ONCE(t->ring->pace.streamed, false);
	t->coalesce_until = now + clamp_t(u64, COALESCE_FACTOR * (now - t->busy_from),
					  COALESCE_MIN_NS, DMRING_COALESCE_MAX_NS);
	atomic_set(&t->ring->pace.coalesce, 1);
}

static bool coalesce_continues(struct dmring_thread *t, unsigned long work)
{
	return t->coalesce_until != DMRING_NEVER && work == BIT(DMRING_WORK_LINK) &&
	       t->nb.now < t->coalesce_until && dmring_neighbours_can_wait(&t->nb);
}

/*
 * Stop coalescing. Returns true if an interval has ended; the caller must then run the pump, and do
 * the deferred wake-ups and sends. An interval that ran to its end but deferred at most one batch
 * has saved nothing, so the next batches ask for none. That does not apply if other tasks wanted
 * this CPU, because the sender may just have been unable to run.
 */
static bool coalesce_end(struct dmring_thread *t, u64 now)
{
	int batches;

	if (t->coalesce_until == DMRING_NEVER)
		return false;
	/* The exchange is a full barrier. It pairs with leave_to_thread() in msg/pump.c. */
	batches = atomic_xchg(&t->ring->pace.coalesce, 0) - 1;
	dmring_ring_lock(t->ring);
	batches += dmring_streams_unwatch(t->ring);
	/* The caller runs the pump, so it needs no kick. */
	spin_unlock(&t->ring->lock);
	if (batches > 1) {
		t->coalesce_backoff = 0;
	} else if (now >= t->coalesce_until && single_task_running()) {
		WRITE_ONCE(t->ring->pace.coalesce_skips, t->coalesce_backoff);
		t->coalesce_backoff = min(2 * t->coalesce_backoff + 1, COALESCE_SKIPS_MAX);
	}
	t->coalesce_until = DMRING_NEVER;
	return true;
}

/*
 * The loop
 */

static void do_config(struct dmring_thread *t)
{
	if (t->config_view)
		t->config_err = dmring_views_step(&t->nb, t->config_view, t->config_why);
	else
		t->config_err = dmring_neighbours_config(&t->nb, t->config_why);
	if (dmring_ring_is_network(t->ring))
		dmring_quorum_update(&t->nb);
	complete(&t->config_done);
}

/* Do one round of all the thread's work. Returns true if there is more to do at once. */
static bool thread_pass(struct dmring_thread *t)
{
	struct dmring_ring *ring = t->ring;
	/* The exchange is a full barrier. It pairs with dmring_ring_kick(). */
	unsigned long work = xchg(&ring->thread.work, 0);
	bool more = false, coalescing = false;

	if (work & BIT(DMRING_WORK_CONFIG))
		do_config(t);
	if (dmring_ring_is_network(ring)) {
		more = dmring_neighbours_receive(&t->nb);
		dmring_flow_release(ring);
		coalescing = !more && coalesce_continues(t, work);
		if (work & BIT(DMRING_WORK_DIRECT) || t->nb.now >= t->direct_next)
			t->direct_next = dmring_direct_pass(&t->nb);
		if (test_and_clear_bit(DMRING_WORK_PUMP, &ring->thread.work))
			work |= BIT(DMRING_WORK_PUMP);
	}
	if (!coalescing && coalesce_end(t, t->rt_updated))
		work |= BIT(DMRING_WORK_PUMP);
	if (work & BIT(DMRING_WORK_CALLS) || ktime_get_ns() >= t->calls_next) {
		t->calls_next = dmring_unicasts_expire(ring);
		work |= BIT(DMRING_WORK_PUMP);
	}
	if (work & BIT(DMRING_WORK_PUMP))
		dmring_pump(ring, DMRING_BY_THREAD);
	if (dmring_ring_is_network(ring) && !coalescing)
		more |= dmring_neighbours_send(&t->nb);
	/* Publish new records before looking for sleepers. Pairs with dmring_arm(). */
	smp_mb();
	/* Limit the wake-ups, because members may keep asking for more. The next pass goes on. */
	dmring_wake(ring, ring->cfg.slots);
	if (work & BIT(DMRING_WORK_UNCONFIRMED))
		dmring_notify_coordinator(ring->net, ring->cfg.name, DMRING_NTF_UNCONFIRMED);
	/* Joins and departures are reported only now, so that they do not delay the messages. */
	if (work & BIT(DMRING_WORK_MEMBERS) && dmring_member_notify_pending(ring))
		dmring_ring_kick(ring, DMRING_WORK_MEMBERS);
	if (dmring_ring_is_network(ring))
		check_election(t, work);
	if (t->slow_next || must_watch_slow(ring))
		watch_slow(t);
	more |= poll_turn(t, work & BIT(DMRING_WORK_POLL));
	return more;
}

/* Sleep until there is work or a timer is due. Returns the time of that timer (ns). */
static u64 thread_sleep(struct dmring_thread *t)
{
	struct dmring_ring *ring = t->ring;
	u64 at = dmring_ring_is_network(ring) ? dmring_neighbours_deadline(&t->nb) : U64_MAX;
	ktime_t expires;
	DEFINE_WAIT(wait);

	if (t->slow_next)
		at = min(at, t->slow_next);
	at = min3(at, t->election_next, t->calls_next);
	at = min3(at, t->coalesce_until, t->direct_next);
	expires = at > KTIME_MAX ? KTIME_MAX : at;
	if (dmring_ring_is_network(ring) && t->coalesce_until == DMRING_NEVER)
		dmring_shortcut_open(&t->nb, at);
	prepare_to_wait(&ring->thread.wq, &wait, TASK_IDLE | TASK_FREEZABLE);
	if (!READ_ONCE(ring->thread.work) && !kthread_should_stop()) {
		if (at == U64_MAX)
			schedule_freezable();
		else
			schedule_freezable_until(&expires);
	}
	finish_wait(&ring->thread.wq, &wait);
	if (dmring_ring_is_network(ring))
		dmring_shortcut_close(&t->nb);
	return at;
}

/*
 * Extend the timeouts if the thread runs much later than @due (ns). The machine was then paused,
 * frozen or so overloaded that members could not run either, and they must not be evicted for that.
 */
static void detect_pause(struct dmring_thread *t, u64 due)
{
	u64 now = ktime_get_ns();

	if (now < due || now - due < PAUSE_MIN_NS)
		return;
	dmring_flow_extend_timeouts(t->ring, now - due);
	t->nb.stopped_at += now - due;
}

static int thread_main(void *arg)
{
	struct dmring_thread *t = arg;
	u64 due = U64_MAX;

	/* Charge the thread's allocations to the ring's creator, like the ring itself. */
	set_active_memcg(t->ring->memcg);
	/*
	 * Freeze for hibernation. Otherwise the thread would go on exchanging messages after the
	 * memory image was taken, and the resumed host would not know of them.
	 */
	set_freezable();
	for (throttle(t); !kthread_freezable_should_stop(NULL); throttle(t)) {
		bool more;

		detect_pause(t, due);
		due = ktime_get_ns();
		/* With KCOV, a fuzzer that created the ring gets the coverage of this pass. */
		kcov_remote_start_common(t->kcov);
		more = thread_pass(t);
		kcov_remote_stop();
		update_rt_budget(t, false);
		lower_priority(t);
		/*
		 * Let other tasks run, because new work may keep this thread from ever sleeping. If
		 * it is polling, it first runs one more pass, which ends the polling.
		 */
		if (!t->poll_until || single_task_running())
			cond_resched();
		if (more)
			continue;
		raise_priority(t);
		if (READ_ONCE(t->ring->thread.work))
			continue;
		coalesce_begin(t, t->rt_updated);
		due = thread_sleep(t);
		update_rt_budget(t, true);
		/* The wake-up is part of the cost of a pass, which sets the coalescing interval. */
		t->busy_from = t->rt_updated - READ_ONCE(t->ring->pace.wake_ns);
	}
	set_active_memcg(NULL);
	return 0;
}

/*
 * Start and stop
 */

static int open_listener(struct dmring_thread *t, struct netlink_ext_ack *extack)
{
	int err;

	dmring_shortcut_init(&t->nb, t->ring);
	err = dmring_neighbours_init(&t->nb, t->ring);
	if (err)
		dmring_extack(extack, "cannot listen on %pISpc: %s", &t->ring->cfg.listen,
			      dmring_net_error(err));
	return err;
}

static void thread_free(struct dmring_thread *t)
{
	if (dmring_ring_is_network(t->ring))
		dmring_neighbours_exit(&t->nb);
	t->ring->thread.private = NULL;
	kvfree(t);
}

int dmring_thread_start(struct dmring_ring *ring, struct netlink_ext_ack *extack)
{
	struct dmring_thread *t = kvzalloc(sizeof(*t), GFP_KERNEL_ACCOUNT | __GFP_NOWARN);
	struct task_struct *task;
	int err = 0;

	if (!t)
		return -ENOMEM;
	t->ring = ring;
	t->election_next = DMRING_NEVER;
	t->calls_next = DMRING_NEVER;
	t->direct_next = DMRING_NEVER;
	t->coalesce_until = DMRING_NEVER;
	t->may_use_rt = !ring->quota.account && capable(CAP_SYS_NICE);
	t->kcov = kcov_common_handle();
	init_completion(&t->config_done);
	ring->thread.private = t;
	ring->thread.bytes = sizeof(*t);
	dmring_ring_lock(ring);
	dmring_ring_show_view(ring);
	dmring_ring_show_lease(ring);
	dmring_ring_show_read_lease(ring);
	dmring_ring_show_options(ring);
	ring->links.quorum_changes = ring->core.lease.changes;
	dmring_ring_unlock(ring);
	if (dmring_ring_is_network(ring))
		err = open_listener(t, extack);
	if (!err) {
		task = kthread_run(thread_main, t, "dmring/%s", ring->cfg.name);
		err = PTR_ERR_OR_ZERO(task);
		t->task = task;
	}
	if (err)
		thread_free(t);
	return err;
}

void dmring_thread_stop(struct dmring_ring *ring)
{
	kthread_stop(ring->thread.private->task);
	thread_free(ring->thread.private);
}

int dmring_thread_config(struct dmring_ring *ring, const struct dmring_view_request *view,
			 struct netlink_ext_ack *extack)
{
	struct dmring_thread *t = ring->thread.private;

	lockdep_assert_held(&ring->conf);
	/*
	 * Deleting a ring stops its thread under ring->conf, so the thread cannot stop meanwhile.
	 */
	if (!t) {
		dmring_extack(extack, "ring \"%s\" is being deleted", ring->cfg.name);
		return -ENOENT;
	}
	t->config_view = view;
	t->config_why[0] = '\0';
	reinit_completion(&t->config_done);
	dmring_ring_kick(ring, DMRING_WORK_CONFIG);
	wait_for_completion(&t->config_done);
	/* Without an error, the message is a warning. */
	if (t->config_why[0])
		dmring_extack(extack, "%s", t->config_why);
	return t->config_err;
}

void dmring_thread_link_stats(struct dmring_ring *ring, u32 node, struct dmring_link_stats *stats)
{
	lockdep_assert_held(&ring->conf);
	*stats = (struct dmring_link_stats){ };
	if (ring->thread.private)
		dmring_meter_read(&ring->thread.private->nb, node, stats);
}
