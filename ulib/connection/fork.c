// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the connections that a child of fork() inherits
 *
 * The child keeps the settings, and nothing else. It gets a thread and a member when it first uses
 * the connection, so a child that only calls exec costs the ring nothing.
 */
#include "../thread.h"
#include "alarm.h"
#include "backlog.h"
#include "changes.h"
#include "descriptor.h"
#include "fork.h"
#include "inbox.h"
#include "read-fd.h"
#include "results.h"
#include "wait.h"

/* Taken before the lock of any connection */
static pthread_mutex_t connections_lock = PTHREAD_MUTEX_INITIALIZER;
static CDS_LIST_HEAD(connections);
static int handlers_error;	/* invariant after install_handlers() */

static void lock_all(void)
{
	struct connection *c;

	pthread_mutex_lock(&connections_lock);
	cds_list_for_each_entry(c, &connections, node)
		pthread_mutex_lock(&c->lock);
}

static void unlock_all(void)
{
	struct connection *c;

	cds_list_for_each_entry(c, &connections, node)
		pthread_mutex_unlock(&c->lock);
	pthread_mutex_unlock(&connections_lock);
}

static void forget_threads(struct connection *c)
{
	pthread_mutex_init(&c->settings_lock, NULL);
	CDS_INIT_LIST_HEAD(&c->waiters);
	c->needy = 0;
	c->sleeper = NULL;
	c->users = 0;
	c->read_fd.is_in_read = false;
	dmring_conn_close_alarm(c);
	c->background = (struct background){ .wake_fd = -1 };
	c->r.dispatch = NULL;
	c->r.woken = false;
}

/* Its descriptors would keep the member of a dead parent alive. */
static void leave_member_to_parent(struct connection *c, struct dmring *member)
{
	set_member(c, NULL);
	if (member)
		member->ops->free(member, true);

	c->tally = (struct dmring_tally){ };
	c->senders.count = 0;
	c->reported = (struct reported){ };
	c->reported_losses = c->one_way_losses;
	c->serving.count = 0;
	c->serving.holds_job = false;
	c->serving.lacks_place = false;
	c->serving.readers = 0;
	c->serving.is_inherited = true;
	c->limits.full = 0;
	for (unsigned int i = 0; i < c->limits.count; i++)
		c->limits.all[i].is_full = false;

	dmring_conn_break_calls(c, true);
	dmring_conn_mute_changes(c);
	dmring_conn_empty_inbox(c);
	dmring_conn_clear_backlog(c);
}

static void start_over(struct connection *c)
{
	c->r.generation = dmring_fork_generation();
	c->owes_gap = c->has_read || c->settings.subscriptions || has_changes(c);
	c->drain_until = 0;
	c->drain_step = DRAIN_NONE;
	c->drained = 0;
	c->cut_call[0] = '\0';

	/* A pre-fork server's parent is often evicted, because it does not read. */
	if (c->reason != DMRING_REASON_ADMIN)
		c->state = CONN_CONNECTING;
	note_event(c, ON_SUSPENDED);
	c->error = 0;

	/* After a failure, dmring_fd() tries again and reports it. */
	if (c->descriptor.ours >= 0 && dmring_conn_open_descriptor(c))
		dmring_conn_close_descriptor(c);
	if (c->read_fd.set >= 0 && (c->descriptor.ours < 0 || dmring_conn_open_read_fd(c)))
		dmring_conn_close_read_fd(c);
	dmring_conn_show_readable(c, true);
}

static void reset_all(void)
{
	struct connection *c;

	dmring_conn_threads = 0;
	dmring_thread_id = 0;
	cds_list_for_each_entry(c, &connections, node) {
		struct dmring *member = c->member ?: c->background.to_free;

		forget_threads(c);
		leave_member_to_parent(c, member);
		start_over(c);
	}
	unlock_all();
}

static void install_handlers(void)
{
	handlers_error = pthread_atfork(lock_all, unlock_all, reset_all);
}

int dmring_conn_register(struct connection *c)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	pthread_once(&once, install_handlers);
	pthread_mutex_lock(&connections_lock);
	cds_list_add(&c->node, &connections);
	pthread_mutex_unlock(&connections_lock);
	return -handlers_error;
}

void dmring_conn_unregister(struct connection *c)
{
	pthread_mutex_lock(&connections_lock);
	cds_list_del(&c->node);
	pthread_mutex_unlock(&connections_lock);
}
