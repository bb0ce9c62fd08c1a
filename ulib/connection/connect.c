// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: creating and freeing a connection
 */
#include <poll.h>
#include <stdio.h>

#include "../announce.h"
#include "../arguments.h"
#include "alarm.h"
#include "background.h"
#include "backlog.h"
#include "changes.h"
#include "entry.h"
#include "fork.h"
#include "inbox.h"
#include "send.h"
#include "settings.h"
#include "state.h"
#include "wait.h"

#define NOTICE_MS	5000
#define FIRST_LIMIT	2	/* one request in progress, and the next one at hand */
#define ONE_TRY_MS	5000	/* how long a single attempt waits for a busy dmring-host */

/*
 * A large request or reply passes through the output space in parts. With dmring-host, each refill
 * costs two process switches. The module refills within the reader's system call.
 */
#define DAEMON_OUT_SIZE	(256U << 10)

/* No other thread knows @c any more. */
static void destroy(struct connection *c)
{
	c->serving.holds_job = false;
	dmring_connection_release(&c->r);
	dmring_conn_free_changes(c);
	dmring_conn_free_settings(c);
	dmring_conn_empty_inbox(c);
	dmring_conn_clear_backlog(c);
	dmring_conn_close_alarm(c);

	free(c->queue.timers.heap);
	free(c->senders.all);
	free(c->serving.all);
	free(c->limits.all);
	free(c->reserved);
	free((char *)c->opts.device);
	free(c->host);
	free(c->name);

	pthread_mutex_destroy(&c->lock);
	pthread_mutex_destroy(&c->settings_lock);
	free(c);
}

static void disconnect(struct connection *c)
{
	dmring_conn_unregister(c);
	dmring_conn_stop(c, destroy);
}

/* Returns @error, and keeps its message. */
static int give_up(struct connection *c, int error)
{
	char why[WHY_SIZE];

	snprintf(why, sizeof(why), "%s", dmring_why());
	disconnect(c);
	return dmring_fail(error, "%s", why);
}

/* A child of clone(2) runs no fork handlers, so nothing is safe to touch there. */
int dmring_connection_close(struct dmring *r, __u64 deadline)
{
	int ret;

	if (dmring_forked(r->generation))
		return 0;

	do {
		ret = dmring_linger(r, left_ms(deadline));
	} while (ret == -EINTR);
	if (ret)
		return give_up(connection_of(r), ret);

	disconnect(connection_of(r));
	return 0;
}

static bool has_drained(struct connection *c, const struct waiter *w)
{
	(void)w;
	return c->drained || has_ended(c);
}

__u64 dmring_connection_finish_drain(struct dmring *r)
{
	struct connection *c = lock_connection(r);
	struct waiter w = { .is_done = has_drained, .deadline = load_relaxed(&c->drain_until) };

	if (w.deadline && r->dispatch)
		dmring_conn_wait(c, &w);
	pthread_mutex_unlock(&c->lock);
	return w.deadline;
}

static bool uses_daemon(const struct dmring_opts *opts)
{
	return dmring_host() && !opts->device && opts->scope != DMRING_PROCESS;
}

static void init(struct connection *c, const struct dmring_opts *opts)
{
	memset(c, 0, sizeof(*c));
	c->r.fd = -1;
	c->r.flags = opts->flags | DMRING_CALLS | IS_CONNECTION;
	c->ops = backend_for(opts);
	c->opts = *opts;
	if (!opts->out_size && uses_daemon(opts))
		c->opts.out_size = DAEMON_OUT_SIZE;
	c->state = CONN_CONNECTING;
	c->descriptor.ours = -1;
	c->read_fd = (struct read_fd){ .set = -1, .member_fd = -1 };
	c->background.wake_fd = -1;
	c->serving.limit = opts->max_requests ?: FIRST_LIMIT;

	pthread_mutex_init(&c->settings_lock, NULL);
	pthread_mutex_init(&c->lock, NULL);
	CDS_INIT_LIST_HEAD(&c->waiters);
	CDS_INIT_LIST_HEAD(&c->inbox.items);
	CDS_INIT_LIST_HEAD(&c->inbox.parked);
	CDS_INIT_LIST_HEAD(&c->backlog.items);
	CDS_INIT_LIST_HEAD(&c->held);
	CDS_INIT_LIST_HEAD(&c->changes);
	CDS_INIT_LIST_HEAD(&c->settings.all);
	CDS_INIT_LIST_HEAD(&c->settings.retired);
	CDS_INIT_LIST_HEAD(&c->loopback.sent);
	CDS_INIT_LIST_HEAD(&c->loopback.recalled);
	CDS_INIT_LIST_HEAD(&c->loopback.returned);
	dmring_queue_init(&c->queue, &c->r, dmring_conn_send_request);
}

static int no_memory(void)
{
	return dmring_fail(-ENOMEM, "cannot connect: out of memory");
}

static int copy_arguments(struct connection *c, const char *name, const struct dmring_opts *opts)
{
	c->r.generation = dmring_fork_generation();
	c->name = strdup(name);
	c->host = strdup(dmring_host() ?: "");
	c->opts.device = opts->device ? strdup(opts->device) : NULL;
	c->opts.services = NULL;
	snprintf(c->why, sizeof(c->why), "cannot attach to ring \"%s\": %s", name,
		 uses_daemon(opts) ? "dmring-host does not answer; it may be stopped" :
		 "the attach has not finished in time; the machine may be short of CPU or memory");

	if (dmring_conn_register(c))
		return no_memory();
	if (!c->r.generation || !c->name || !c->host || (opts->device && !c->opts.device))
		return no_memory();
	return 0;
}

static int add_services(struct connection *c, const char *const *services)
{
	char name[DMRING_NAME_SIZE];
	__u32 unused;
	int ret = 0;

	for (; !ret && services && *services; services++)
		ret = dmring_check_calls(&c->r) ?: dmring_service_name(*services, name) ?:
		      dmring_conn_add_setting(c, NULL, SET_SERVICE, name, strlen(name), &unused);
	return ret;
}

static bool has_attached(struct connection *c, const struct waiter *w)
{
	(void)w;
	return c->members || has_ended(c);
}

/* A stalled log must not delay the timeout, and a closed pipe must not end the program. */
static void print_notice(struct connection *c)
{
	struct pollfd log = { .fd = STDERR_FILENO, .events = POLLOUT };
	char why[WHY_SIZE];

	memcpy(why, c->why, sizeof(why));
	pthread_mutex_unlock(&c->lock);
	if (poll(&log, 1, 0) == 1 && log.revents == POLLOUT)
		dprintf(log.fd, "dmring: still waiting for ring \"%s\" after %d s: %s\n", c->name,
			NOTICE_MS / 1000, why);
	pthread_mutex_lock(&c->lock);
}

/* A program that hangs at its start has to say why, once. */
static int wait_with_notice(struct connection *c, struct waiter *w)
{
	__u64 deadline = w->deadline;
	int ret;

	w->deadline = earlier(deadline, deadline_in(NOTICE_MS));
	ret = dmring_conn_wait(c, w);
	if (ret != -ETIMEDOUT || !left_ms(deadline))
		return ret;

	print_notice(c);
	w->deadline = deadline;
	return dmring_conn_wait(c, w);
}

static int await_ring(struct connection *c, int timeout_ms)
{
	struct waiter w = waiter_for(lock_connection(&c->r), has_attached, 0, timeout_ms);
	int ret = dmring_conn_start(c);

	if (ret)
		return unlock_with(c, ret);

	if (timeout_ms)
		ret = wait_with_notice(c, &w);
	else
		dmring_conn_try_once(c, deadline_in(ONE_TRY_MS));

	if (c->members || (c->r.flags & DMRING_LAZY && !has_ended(c)))
		ret = 0;
	else if (ret != -EINTR)
		ret = dmring_fail(c->error ?: -ETIMEDOUT, "%s", c->why);
	return unlock_with(c, ret);
}

int dmring_connect(struct dmring **r, const char *name, const struct dmring_opts *opts,
		   int timeout_ms)
{
	__u64 deadline = deadline_in(timeout_ms);
	struct connection *c;
	struct dmring_opts o;
	int ret;

	if (!r)
		return dmring_fail(-EINVAL, "the pointer for the new handle is NULL");
	*r = NULL;

	ret = dmring_read_opts(&o, opts, name, CONNECT_FLAGS);
	if (ret)
		return ret;
	if (o.max_requests > DMRING_CALLS_MAX)
		return dmring_fail(-ERANGE, "opts.max_requests is too large (at most %d)",
				   DMRING_CALLS_MAX);
	if (o.timeout_ms)
		return dmring_fail(-E2BIG, "opts.timeout_ms needs dmring_attach()");

	c = aligned_alloc(__alignof__(*c), sizeof(*c));
	if (!c)
		return no_memory();
	init(c, &o);

	ret = copy_arguments(c, name, &o) ?: add_services(c, o.services) ?:
	      await_ring(c, timeout_ms);
	if (ret)
		return give_up(c, ret);

	if (o.services)
		dmring_finish_offers(&c->r, dmring_connection_offers_known, deadline);
	*r = &c->r;
	return 0;
}
