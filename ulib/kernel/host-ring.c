// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: what a ring of dmring-host needs in addition to the operations of a kernel ring
 *
 * The daemon cannot see when a member has caught up, so the library clears the descriptor for
 * poll(2) itself. A daemon that has died cannot detach its members, so the library looks for that
 * before it says that nothing has happened. The module's users pay for neither.
 */
#include <errno.h>

#include "stream.h"

static struct dmring_ops host_ops;	/* invariant after make_ops() */

static struct dmring_host_file *host_of(struct dmring *r)
{
	return dmring_member(r)->s.host;
}

static int host_poll_fd(struct dmring *r)
{
	return dmring_host_poll_fd(host_of(r));
}

/* Clearing too often is harmless: the daemon signals again if there is something to read. */
static void rearm_if_caught_up(struct dmring *r)
{
	struct dmring_member *k = dmring_member(r);

	if (load_relaxed(&k->s.host->watch) >= 0 && !r->held && k->cur.log >= k->tail &&
	    k->cur.out == k->out_tail && k->cur.topic >= k->topic_tail)
		dmring_host_rearm(k->s.host);
}

/* A read has returned @ret. If records are held, the descriptor rightly stays readable. */
static int after_read(struct dmring *r, int ret)
{
	struct dmring_member *k = dmring_member(r);

	if (ret != -EAGAIN || r->held)
		return ret;
	dmring_host_rearm(k->s.host);
	return dmring_attached(k) ? ret : dmring_detached_error(k);
}

static int host_next(struct dmring *r, struct dmring_msg *m, enum dmring_want want)
{
	return after_read(r, dmring_kernel_ops.next(r, m, want));
}

static int host_event(struct dmring *r, struct dmring_ev *ev)
{
	int ret = after_read(r, dmring_kernel_ops.event(r, ev));

	if (!ret)
		rearm_if_caught_up(r);
	return ret;
}

static int host_release(struct dmring *r)
{
	int ret = dmring_kernel_ops.release(r);

	rearm_if_caught_up(r);
	return ret;
}

static void host_consume(struct dmring *r)
{
	dmring_kernel_ops.consume(r);
	rearm_if_caught_up(r);
}

/* During a wait, a threshold may hide messages from the daemon's poll. It must look again. */
static int host_wait(struct dmring *r, unsigned int what, size_t n, int timeout_ms)
{
	int ret = dmring_kernel_ops.wait(r, what, n, timeout_ms);

	if (what & DMRING_WAIT_READ && (ret || n > 1 || r->held))
		dmring_host_repoll(host_of(r));
	return ret;
}

static int host_wait_reply(struct dmring *r, struct dmring_response *a)
{
	int ret = dmring_kernel_ops.wait_reply(r, a);

	dmring_host_repoll(host_of(r));
	return ret;
}

static int host_state(struct dmring *r)
{
	dmring_host_check(host_of(r));
	return dmring_kernel_ops.state(r);
}

/* A program may ask as soon as it sees POLLHUP. */
static int host_reason(struct dmring *r)
{
	dmring_host_check(host_of(r));
	return dmring_kernel_ops.reason(r);
}

static int host_in_office(struct dmring *r)
{
	dmring_host_check(host_of(r));
	return dmring_kernel_ops.in_office(r);
}

/* A lease expires by itself when the daemon dies. A ring without other hosts has no lease. */
static int host_quorum(struct dmring *r, struct dmring_quorum *q)
{
	if (load_relaxed(&dmring_member(r)->s.group->confirmed) == DMRING_CONFIRMED_ALWAYS)
		dmring_host_check(host_of(r));
	return dmring_kernel_ops.quorum(r, q);
}

static void make_ops(void)
{
	host_ops = dmring_kernel_ops;
	host_ops.poll_fd = host_poll_fd;
	host_ops.next = host_next;
	host_ops.event = host_event;
	host_ops.release = host_release;
	host_ops.consume = host_consume;
	host_ops.wait = host_wait;
	host_ops.wait_reply = host_wait_reply;
	host_ops.state = host_state;
	host_ops.reason = host_reason;
	host_ops.in_office = host_in_office;
	host_ops.quorum = host_quorum;
}

void dmring_adapt_to_host(struct dmring *r)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	if (!host_of(r))
		return;
	pthread_once(&once, make_ops);
	r->ops = &host_ops;
}
