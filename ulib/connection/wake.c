// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: waking the threads that wait on a connection
 *
 * They sleep on futexes. Unlike a condition variable, a futex can be woken from a signal handler,
 * and its wait ends after one.
 */
#include "alarm.h"
#include "wake.h"

/* Returns false if @w was woken already. */
static bool set_woken(struct waiter *w)
{
	return !__atomic_exchange_n(&w->is_woken, 1, __ATOMIC_SEQ_CST);
}

void dmring_conn_wake(struct connection *c, struct waiter *w)
{
	if (!set_woken(w) || !w->is_asleep)
		return;

	if (w == c->sleeper)
		c->ops->kick(c->member ?: c->background.to_free);
	else if (w == &c->background.waiter)
		dmring_conn_sound_alarm(c);
	else
		dmring_futex_wake(&w->is_woken);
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
	dmring_conn_sound_alarm(c);
	if (member)
		c->ops->kick(member);

	unpin_member(c);
	errno = saved;
}
