// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the wait of a closing connection for what it has sent
 */
#include <stdio.h>

#include "entry.h"
#include "jobs.h"
#include "reported.h"
#include "send.h"
#include "serving.h"
#include "state.h"

/* A program with DMRING_CONFIRMS learns the outcome of each message by itself. */
static bool owes_messages(struct connection *c)
{
	return tally_of(c)->accepted > c->reported.messages && !(c->r.flags & DMRING_CONFIRMS);
}

static bool awaits_messages(struct connection *c)
{
	return owes_messages(c) && decided_of(c) < tally_of(c)->accepted;
}

static bool awaits_one_way(struct connection *c)
{
	if (c->reported.member == c->members && c->reported.one_way_sent == c->one_way_sent)
		return false;
	return !dmring_conn_has_taken(c, c->one_way_sent);
}

static bool must_wait(struct connection *c)
{
	return awaits_messages(c) || awaits_one_way(c);
}

/*
 * The program reads no more. Its unread messages must not block its own ones or any others, and
 * new requests should go to other servers.
 */
static void stop_reading(struct connection *c)
{
	c->paused = PAUSE_ALL;
	dmring_conn_show_paused(c);
	if (!c->kernel)
		return;

	/* The ring looks at its readers again. This fails only for a detached member. */
	store_relaxed(&c->kernel->s.user->loss, DMRING_LOSS_ALWAYS);
	dmring_slot_ioctl(&c->kernel->s, DMRING_IOC_SUBMIT, NULL);
}

/* After 0, check_losses() may still find a loss. */
static int await_all(struct connection *c, int timeout_ms)
{
	int ret;

	finish_held_jobs(c);

	/* This may need a system call. A dead daemon has also lost the queued requests. */
	if (must_wait(c) || (c->kernel && load_relaxed(&c->kernel->s.kernel->one_way_queued)))
		check_member(c);
	if (!must_wait(c))
		return 0;

	stop_reading(c);
	ret = awaits_one_way(c) ? dmring_conn_await_one_way(c, &timeout_ms) : 0;
	if (ret || !awaits_messages(c))
		return ret;

	return dmring_conn_await_outcome(c, c->reported.messages + 1, tally_of(c)->accepted,
					 timeout_ms);
}

static int check_losses(struct connection *c)
{
	dmring_conn_unflushed(c);
	if (owes_messages(c) && tally_of(c)->doubtful > c->reported.messages)
		return dmring_conn_outcome(c, tally_of(c)->doubtful, tally_of(c)->doubtful);
	if (dmring_conn_one_way_losses(c) > c->reported_losses)
		return dmring_fail(-ECONNRESET, ONE_WAY_LOST_TEXT);
	return 0;
}

static int report(struct connection *c, int error)
{
	bool is_timeout = error == -ETIMEDOUT || error == -ETIME;
	char why[WHY_SIZE];

	note_all_reported(c);
	c->reported_losses = dmring_conn_one_way_losses(c);

	snprintf(why, sizeof(why), "%s", dmring_why());
	return dmring_fail(is_timeout ? -ETIMEDOUT : -ECONNRESET,
			   "closing ring \"%s\": %s%s (see dmring_linger(3))", c->name,
			   error == -ETIME ? "sent messages are unconfirmed: " : "", why);
}

int dmring_linger(struct dmring *r, int timeout_ms)
{
	int ret = check_connection(r, __func__);
	struct connection *c;

	if (ret)
		return ret;

	c = lock_connection(r);
	ret = await_all(c, timeout_ms) ?: check_losses(c);
	if (ret && ret != -EINTR)
		ret = report(c, ret);
	return unlock_with(c, ret);
}

int dmring_linger_poll(struct dmring *r, int timeout_ms)
{
	int ret;

	if (check_connection(r, __func__))
		return 0;

	ret = await_all(lock_connection(r), timeout_ms);
	return unlock_with(connection_of(r), ret == -ETIMEDOUT || ret == -EINTR);
}
