// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the descriptor of a handle that is attached to dmring-host
 *
 * The daemon cannot see when a member has caught up, so the library clears the descriptor for
 * poll(2) itself. A daemon that has died cannot detach its members, so the library looks for that
 * before it says that nothing has happened. A connection does both in its own way.
 *
 * Each operation here wraps that of a member without a watch. Reading and releasing have no
 * wrapper, for speed: they test has_watch themselves.
 */
#include "cursor.h"
#include "wait.h"
#include "watch.h"

int dmring_watch_poll_fd(struct dmring *r)
{
	struct dmring_member *k = dmring_member(r);

	return k->has_watch ? dmring_host_poll_fd(k->s.host) : r->fd;
}

void dmring_watch_consume(struct dmring *r)
{
	dmring_stream_consume(r);
	rearm_if_caught_up(dmring_member(r));
}

/* During a wait, a threshold may hide messages from the daemon's poll. It must look again. */
int dmring_watch_wait(struct dmring *r, unsigned int what, size_t n, int timeout_ms)
{
	struct dmring_member *k = dmring_member(r);
	int ret = dmring_member_wait(r, what, n, timeout_ms);

	if (k->has_watch && what & DMRING_WAIT_READ && (ret || n > 1 || r->held))
		dmring_host_repoll(k->s.host);
	return ret;
}

int dmring_watch_wait_reply(struct dmring *r, struct dmring_response *a)
{
	struct dmring_member *k = dmring_member(r);
	int ret = dmring_member_wait_reply(r, a);

	if (k->has_watch)
		dmring_host_repoll(k->s.host);
	return ret;
}

static void check_daemon(struct dmring_member *k)
{
	if (k->has_watch)
		dmring_host_check(k->s.host);
}

int dmring_watch_state(struct dmring *r)
{
	check_daemon(dmring_member(r));
	return dmring_attached(dmring_member(r)) ? DMRING_STATE_ATTACHED : DMRING_STATE_DETACHED;
}

/* A program may ask as soon as it sees POLLHUP. */
int dmring_watch_reason(struct dmring *r)
{
	check_daemon(dmring_member(r));
	return load_relaxed(&dmring_member(r)->s.kernel->reason);
}

int dmring_watch_in_office(struct dmring *r)
{
	check_daemon(dmring_member(r));
	return dmring_member_in_office(r);
}

/* A lease expires by itself when the daemon dies. A ring without other hosts has no lease. */
int dmring_watch_quorum(struct dmring *r, struct dmring_quorum *q)
{
	if (load_relaxed(&dmring_member(r)->s.group->confirmed) == DMRING_CONFIRMED_ALWAYS)
		check_daemon(dmring_member(r));
	return dmring_member_quorum(r, q);
}
