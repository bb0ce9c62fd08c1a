// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the doorbell of a kernel ring, and waiting on it
 *
 * Threads: a wait belongs to the side that it waits for (see dmring.h). Both sides use @submitted;
 * a stale value only causes a redundant doorbell.
 *
 * Memory ordering ("pump" is the kernel side):
 *
 *   is_watched()
 *       Full fence between storing in_tail and loading marks. Pairs with the ring's thread, which
 *       sets DMRING_MARK_WAKEUP, issues a full barrier and loads in_tail. At least one side sees
 *       the other's store. The load is an acquire, which pairs with dmring_member_mark(). Whoever
 *       learns that the send has returned then also sees uncollected.
 *   sleep_in_kernel()
 *       Full fence between storing wake_at and the ioctl, which first loads index_tail. Pairs with
 *       the pump, which stores index_tail, issues a full barrier, and loads log_head and wake_at.
 */
#include <errno.h>
#include <poll.h>
#include <sys/epoll.h>
#include <urcu/arch.h>

#include "../clock.h"
#include "wait.h"

#define UNRUNG_MAX	(32U << 10)	/* bytes of input that the kernel can collect at once */
#define POLL_SPINS	4096	/* busy-wait iterations before sleeping, in polling mode */

/* Whether the kernel has promised to look at in_tail again */
static bool is_watched(const struct dmring_member *k)
{
	full_fence();
	return !(load_acquire(&k->s.kernel->marks) & DMRING_MARK_WAKEUP);
}

/* Whether the kernel must be notified of published records. Sets *tail to their end. */
static bool doorbell_wanted(struct dmring_member *k, __u64 *tail)
{
	*tail = load_relaxed(&k->s.user->in_tail);
	if (*tail == load_relaxed(&k->submitted))
		return false;
	return !(k->r.flags & DMRING_POLL) || !is_watched(k);
}

static int ring_doorbell(struct dmring_member *k, __u64 tail)
{
	if (dmring_slot_ioctl(&k->s, DMRING_IOC_SUBMIT, NULL)) {
		store_relaxed(&k->s.user->is_rung, 0);
		return io_error(k);
	}
	store_relaxed(&k->submitted, tail);
	return 0;
}

int dmring_member_submit(struct dmring *r)
{
	struct dmring_member *k = dmring_member(r);
	__u64 tail;

	if (doorbell_wanted(k, &tail))
		return ring_doorbell(k, tail);
	return dmring_attached(k) ? 0 : dmring_detached_error(k);
}

/*
 * dmring-host handles a doorbell only later, and one is enough until then. It should empty the
 * input space while the member fills the rest. A daemon that dies may leave DMRING_MARK_WAKEUP
 * clear or is_rung set. To notice its death, the member rings at least once in each clock tick.
 */
static bool host_will_look(struct dmring_member *k)
{
	__u64 used = load_relaxed(&k->s.user->in_tail) - load_relaxed(&k->s.kernel->in_head);
	__u64 tick = clock_ns(CLOCK_MONOTONIC_COARSE);

	if (tick != load_relaxed(&k->rung_at)) {
		store_relaxed(&k->rung_at, tick);
		return false;
	}
	return (used < k->s.a.in_size / 2 && is_watched(k)) ||
	       __atomic_exchange_n(&k->s.user->is_rung, 1, __ATOMIC_SEQ_CST);
}

static bool module_will_look(const struct dmring_member *k, __u64 tail)
{
	return (tail - load_relaxed(&k->submitted) <= UNRUNG_MAX || k->r.flags & DMRING_POLL) &&
	       is_watched(k);
}

static inline int ring_unless(struct dmring_member *k, __u64 tail, bool will_look)
{
	if (!will_look)
		return ring_doorbell(k, tail);
	return dmring_attached(k) ? 0 : dmring_detached_error(k);
}

/* Not inlined, so that the module's users do not pay for this stack frame */
static __attribute((noinline)) int submit_later_to_host(struct dmring_member *k, __u64 tail)
{
	return ring_unless(k, tail, host_will_look(k));
}

int dmring_member_submit_later(struct dmring *r)
{
	struct dmring_member *k = dmring_member(r);
	__u64 tail = load_relaxed(&k->s.user->in_tail);

	if (k->s.host)
		return submit_later_to_host(k, tail);
	return ring_unless(k, tail, module_will_look(k, tail));
}

/*
 * Returns 1 if the wait condition holds, 0 if not, or -ENOTCONN. Only the kernel knows whether a
 * message that is larger than the input space can be sent.
 */
static int ready(struct dmring_member *k, unsigned int what, size_t n)
{
	int ret;

	if (what & DMRING_WAIT_READ) {
		ret = dmring_stream_has_deferred(k) ? 1 :
		      dmring_stream_ready(k, what & DMRING_WAIT_WRITE ? 1 : n);
		if (ret)
			return ret;
	}
	if (!dmring_attached(k))
		return dmring_detached_error(k);
	return what & DMRING_WAIT_WRITE &&
	       (is_read_only(k) || has_space(k, space_wanted(k, n)));
}

/* Whether the ring's kernel thread is polling. It stops when idle or when no CPU is free. */
static bool is_polled(const struct dmring_member *k)
{
	return k->r.flags & DMRING_POLL &&
	       !(load_relaxed(&k->s.kernel->marks) & DMRING_MARK_WAKEUP);
}

/* What a spin waits for: the conditions of ready(), or else @reply */
struct awaited {
	struct dmring_member *k;
	unsigned int what;
	size_t n;
	struct dmring_response *reply;
};

static int check_awaited(void *arg)
{
	const struct awaited *w = arg;

	return w->reply ? dmring_member_poll_reply(w->k, w->reply) :
			  ready(w->k, w->what, w->n) ?: -EAGAIN;
}

/* Watch the slot for a moment, if that may save a sleep. Returns -EAGAIN if nothing has come. */
static int spin(struct awaited *w)
{
	struct dmring_member *k = w->k;
	int i, ret = -EAGAIN;

	if (k->s.host && dmring_host_may_spin(k->s.host) && !dmring_member_submit(&k->r))
		return dmring_host_spin(k->s.host, check_awaited, w);
	for (i = 0; ret == -EAGAIN && i < POLL_SPINS && is_polled(k); i++) {
		caa_cpu_relax();
		ret = check_awaited(w);
	}
	return ret;
}

/*
 * Return the wake-up threshold as an index position, or 0 for any message. The threshold is capped
 * so that the index can reach it.
 */
static __u64 wake_at(struct dmring_member *k, unsigned int what, size_t n)
{
	__u64 limit = k->s.a.index_size / 2;

	if (!(what & DMRING_WAIT_READ) || what & DMRING_WAIT_WRITE)
		return 0;
	if (n < 2 && !k->r.held)
		return 0;
	return k->cur.log + (n < 1 ? 1 : n < limit ? n : limit);
}

/* With an absolute deadline, a pause (SIGSTOP, a debugger, the freezer) extends no wait. */
static int ioctl_enter(struct dmring_member *k, struct dmring_ioc_enter *e)
{
	if (e->timeout_ns > 0) {
		e->flags |= DMRING_ENTER_UNTIL;
		e->timeout_ns += now_ns();
	}
	return dmring_slot_ioctl(&k->s, DMRING_IOC_ENTER, e);
}

/* @need: bytes to wait for, or a shortfall */
static int enter(struct dmring_member *k, unsigned int what, __u64 need, int timeout_ms)
{
	struct dmring_ioc_enter e = {
		.flags = DMRING_ENTER_SPIN,
		.timeout_ns = timeout_ms < 0 ? -1 : timeout_ms * 1000000LL,
	};
	__u64 tail;
	int ret;

	if (doorbell_wanted(k, &tail))
		e.flags |= DMRING_ENTER_SUBMIT;
	if (what & DMRING_WAIT_READ)
		e.flags |= DMRING_ENTER_READ;
	if (what & DMRING_WAIT_WRITE) {
		store_relaxed(&k->s.user->confirm_at, 0);
		e.flags |= DMRING_ENTER_WRITE;
		e.room = room_to_await(k, need);
	}
	ret = ioctl_enter(k, &e) ? io_error(k) : 0;
	if (e.flags & DMRING_ENTER_SUBMIT && ret != -ENOTCONN)
		store_relaxed(&k->submitted, tail);
	return ret;
}

/*
 * The input space is full. The kernel drains it if possible. Otherwise it records that the member
 * needs space, so that EPOLLOUT fires later, also in edge-triggered mode.
 */
int dmring_member_request_space(struct dmring_member *k, __u64 need)
{
	struct awaited space = { k, DMRING_WAIT_WRITE, need - sizeof(struct dmring_in_rec), NULL };
	int ret;

	if (k->s.host && need <= k->s.a.in_size && spin(&space) > 0 && has_space(k, need))
		return 0;
	ret = enter(k, DMRING_WAIT_WRITE, need, 0);
	if (!ret && (need > k->s.a.in_size || has_space(k, need)))
		return 0;
	return !ret || ret == -ETIMEDOUT ? -EAGAIN : ret;
}

static void set_wake_at(struct dmring_member *k, __u64 at, __u64 topic_at)
{
	store_relaxed(&k->s.user->wake_at, at);
	store_relaxed(&k->s.user->topic_wake_at, topic_at);
}

/* Set the wake-up threshold, sleep in the kernel, and clear the threshold */
static int sleep_in_kernel(struct dmring_member *k, unsigned int what,
			   size_t n, int timeout_ms)
{
	__u64 at = wake_at(k, what, n);
	int ret;

	if (what & DMRING_WAIT_READ && !k->r.held)
		dmring_stream_consume(&k->r);	/* release the skipped records */
	if (at) {
		set_wake_at(k, at, k->cur.topic + 1);
		full_fence();
	}
	ret = enter(k, what, space_wanted(k, n), timeout_ms);
	if (at)
		set_wake_at(k, 0, 0);
	/* The next read then takes the fast path. */
	if (!ret && what & DMRING_WAIT_READ)
		dmring_stream_refresh(k);
	return ret;
}

/*
 * The input space may stay full until a reply is sent, so the wait ends when the daemon responds.
 * A sleep in the daemon could not be interrupted while that is stopped.
 */
static int wait_for_host(struct dmring_member *k, unsigned int what, int timeout_ms)
{
	__u64 end = deadline_in(timeout_ms);

	while (dmring_host_is_late(k->s.host, true)) {
		int left = left_ms(end);

		if (!dmring_attached(k))
			return dmring_detached_error(k);
		if (what & DMRING_WAIT_READ && load_relaxed(&k->r.woken))
			return 0;
		if (!left)
			return -ETIMEDOUT;

		if (poll(NULL, 0, left > 0 && left < REPLY_POLL_MS ? left : REPLY_POLL_MS))
			return -errno;
	}

	k->shortfall = 0;
	return dmring_member_submit(&k->r);
}

int dmring_member_wait(struct dmring *r, unsigned int what, size_t n, int timeout_ms)
{
	struct dmring_member *k = dmring_member(r);
	int ret;

	if (what & DMRING_WAIT_READ)
		dmring_set_activity(k, DMRING_DOES_READ);
	ret = ready(k, what, n) ?: -EAGAIN;
	if (ret == -EAGAIN && what & DMRING_WAIT_WRITE && k->shortfall == REPLY_BY_IOCTL)
		return wait_for_host(k, what, timeout_ms);
	if (ret == -EAGAIN && timeout_ms)
		ret = spin(&(struct awaited){ k, what, n, NULL });
	if (ret == -EAGAIN)
		return sleep_in_kernel(k, what, n, timeout_ms);
	return ret < 0 ? ret : dmring_member_submit(r);
}

/*
 * Wait for a record in the output space, which is empty. An unreachable threshold keeps broadcasts
 * from ending the wait.
 */
static int wait_private(struct dmring_member *k, int ms)
{
	int ret;

	set_wake_at(k, ~0ULL, ~0ULL);
	full_fence();
	ret = enter(k, DMRING_WAIT_READ, 0, ms);
	set_wake_at(k, 0, 0);
	return ret;
}

static int open_edge_fd(struct dmring_member *k, int ms)
{
	/* Not EPOLLIN: the kernel treats an EPOLLIN waiter as a reader of messages. */
	struct epoll_event ev = { .events = EPOLLPRI | EPOLLET };

	k->edge = k->s.host ? dmring_host_edge_fd(k->s.host, ms) : epoll_create1(EPOLL_CLOEXEC);
	if (k->edge >= 0 && (k->s.host || !epoll_ctl(k->edge, EPOLL_CTL_ADD, k->s.fd, &ev)))
		return 0;
	if (errno == ENOTCONN || errno == ETIMEDOUT)
		return io_error(k);
	return dmring_fail(-errno, "cannot set up epoll: %s", dmring_strerror(errno));
}

/* Wait edge-triggered, because unread records would end a level-triggered wait immediately. */
static int wait_edge(struct dmring_member *k, int ms)
{
	struct pollfd p = { .events = POLLIN };
	struct epoll_event ev;
	int ret = dmring_member_submit(&k->r);

	if (ret)
		return ret;
	/* Opening takes part of the time, so the caller starts over. */
	if (k->edge < 0)
		return open_edge_fd(k, ms);

	/* Unlike epoll_wait(), poll() resumes after SIGSTOP and SIGCONT. */
	p.fd = k->edge;
	if (poll(&p, 1, ms) < 0)
		return -errno;
	if (!k->s.host)
		return epoll_wait(k->edge, &ev, 1, 0) < 0 ? -errno : 0;
	dmring_host_drain(k->s.host, k->edge);
	return 0;
}

int dmring_member_wake(struct dmring *r)
{
	struct dmring_ioc_enter e = { .flags = DMRING_ENTER_WAKE };

	if (!dmring_slot_ioctl(&dmring_member(r)->s, DMRING_IOC_ENTER, &e))
		return 0;
	return io_error(dmring_member(r));
}

int dmring_member_wait_reply(struct dmring *r, struct dmring_response *a)
{
	struct dmring_member *k = dmring_member(r);
	bool edge = false;
	int left, ret;

	k->awaited = a->cookie;
	for (;;) {
		ret = dmring_member_poll_reply(k, a);
		if (ret == -EAGAIN)
			ret = spin(&(struct awaited){ .k = k, .reply = a });
		if (ret != -EAGAIN)
			break;
		left = left_ms(a->expires);
		if (!left) {
			ret = dmring_fail(-ETIMEDOUT,
					  "the request timed out without a result from the ring; the outcome is unknown");
			break;
		}
		edge = edge || k->cur.out != k->out_tail;
		ret = edge ? wait_edge(k, left) : wait_private(k, left);
		if (ret && ret != -ETIMEDOUT)
			break;
		edge = true;	/* another record may have ended the wait */
	}
	k->awaited = 0;
	return ret;
}
