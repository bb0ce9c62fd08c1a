// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: waking the threads that wait on a connection
 *
 * They sleep on futexes. Unlike a condition variable, a futex can be woken from a signal handler,
 * and its wait ends after one.
 */
#include <sys/syscall.h>

#include <linux/futex.h>
#include <linux/time_types.h>

#include "connection.h"

/* Without a time limit, the kernel would restart the wait after a handler with SA_RESTART. */
#define LONGEST_DOZE_MS	(3600 * 1000)

int dmring_conn_doze(struct waiter *w, __u64 until)
{
	__u64 ns = until ?: deadline_in(LONGEST_DOZE_MS);
	struct __kernel_old_timespec end = { ns / 1000000000, ns % 1000000000 };
	long ret = syscall(SYS_futex, &w->is_woken, FUTEX_WAIT_BITSET_PRIVATE, 0, &end, NULL,
			   FUTEX_BITSET_MATCH_ANY);

	return ret && errno == EINTR ? -EINTR : 0;
}

/* Returns false if @w was woken already. */
static bool set_woken(struct waiter *w)
{
	return !__atomic_exchange_n(&w->is_woken, 1, __ATOMIC_SEQ_CST);
}

static void wake_futex(struct waiter *w)
{
	syscall(SYS_futex, &w->is_woken, FUTEX_WAKE_PRIVATE, 1);
}

void dmring_conn_wake(struct connection *c, struct waiter *w)
{
	if (!set_woken(w) || !w->is_asleep)
		return;

	if (w != c->sleeper)
		wake_futex(w);
	else
		c->scope->kick(c->member ?: c->lost_member);
}

void dmring_conn_wake_all(struct connection *c)
{
	struct waiter *w;

	cds_list_for_each_entry(w, &c->waiters, node)
		dmring_conn_wake(c, w);
}

/* The sleeper or the background thread tests the conditions of all others. */
void dmring_conn_interrupt(struct connection *c)
{
	struct dmring *member = pin_member(c);
	int saved = errno;

	set_woken(&c->background.waiter);
	wake_futex(&c->background.waiter);
	if (member)
		c->scope->kick(member);

	unpin_member(c);
	errno = saved;
}
