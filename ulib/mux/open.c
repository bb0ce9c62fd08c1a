// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the beginning and the end of a multiplexer
 */
#include <stdio.h>

#include "../arguments.h"
#include "../connection/entry.h"
#include "inbox.h"
#include "names.h"
#include "operations.h"
#include "output.h"
#include "places.h"
#include "queues.h"
#include "services.h"
#include "subscriptions.h"

#define UNFIT_FLAGS	(DMRING_BATCH | DMRING_NO_RECONNECT)
#define INBOX_FLAGS	(DMRING_EVENTS | DMRING_INTERRUPT)

/* A member of a private ring holds as much as the default log of a real one. */
#define PRIVATE_BYTES	(16 << 20)
#define PRIVATE_LEN	(1024 * 1024)

static int read_opts(struct dmring_opts *o, const struct dmring_opts *from, const char *name,
		     __u32 unfit)
{
	int ret = dmring_read_opts(o, from, name, CONNECT_FLAGS);

	if (ret)
		return ret;
	if (o->flags & unfit)
		return dmring_fail(-EINVAL, "a multiplexer does not take the flags %#x",
				   o->flags & unfit);
	if (o->services)
		return dmring_fail(-EINVAL, "opts.services is set; use dmring_mux_offer() instead");

	o->size = sizeof(*o);
	o->flags |= DMRING_LAZY;
	if (o->scope == DMRING_PROCESS) {
		o->out_size = o->out_size ?: PRIVATE_BYTES;
		o->queue_len = o->queue_len ?: PRIVATE_LEN;
	}
	return 0;
}

static void init(struct dmring_mux *m, const struct dmring_opts *o)
{
	m->state = -1;
	m->max_requests = o->max_requests;
	m->output.timer = -1;
	CDS_INIT_LIST_HEAD(&m->queues.all);
	CDS_INIT_LIST_HEAD(&m->queues.busy);
	for (int line = 0; line < LINES; line++)
		CDS_INIT_LIST_HEAD(&m->operations.lines[line]);
	dmring_mux_init_names(&m->names);
	dmring_mux_init_places(m);
	CDS_INIT_LIST_HEAD(&m->services.answers);
}

/* Returns the result of closing the connection. */
static int destroy(struct dmring_mux *m)
{
	struct dmring *r = m->r;

	dmring_mux_free_operations(m);
	dmring_mux_free_inbox(m);
	dmring_mux_free_subscriptions(m);
	dmring_mux_free_services(m);
	dmring_mux_free_names(&m->names);
	dmring_mux_close_output(m);
	free(m);

	/* dmring_detach() would wait as long as a drain may take. */
	return r ? dmring_connection_close(r, deadline_in(DMRING_LINGER_MS)) : 0;
}

/* Closing clears the error message. */
static int give_up(struct dmring_mux *m, int error)
{
	char why[WHY_SIZE];

	snprintf(why, sizeof(why), "%s", why_of(error));
	destroy(m);
	return dmring_fail(error, "%s", why);
}

static int open_mux(struct dmring_mux **mux, const char *name, const struct dmring_opts *opts,
		    bool has_inbox)
{
	struct dmring_mux *m;
	struct dmring_opts o;
	int ret = read_opts(&o, opts, name, UNFIT_FLAGS | (has_inbox ? 0 : INBOX_FLAGS));

	*mux = NULL;
	if (ret)
		return ret;

	m = calloc(1, sizeof(*m));
	if (!m)
		return dmring_fail(-ENOMEM, "cannot connect: out of memory");
	init(m, &o);

	ret = dmring_connect(&m->r, name, &o, 0) ?: dmring_serve_self(m->r) ?:
	      (has_inbox ? dmring_mux_create_inbox(m) : dmring_mux_open_output(m));
	if (ret)
		return give_up(m, ret);

	m->generation = m->r->generation;
	wake_binding(m);
	*mux = m;
	return 0;
}

int dmring_mux_open(struct dmring_mux **mux, const char *name, const struct dmring_opts *opts)
{
	return open_mux(mux, name, opts, false);
}

int dmring_mux_open_inbox(struct dmring_mux **mux, const char *name, const struct dmring_opts *opts)
{
	return open_mux(mux, name, opts, true);
}

static bool is_inherited(const struct dmring_mux *m)
{
	return m->generation != m->r->generation;
}

/* The connection has done the same, in its handler of fork(). */
static void leave_work_to_parent(struct dmring_mux *m)
{
	m->generation = m->r->generation;
	dmring_mux_reset_name_locks(&m->names);
	dmring_mux_free_operations(m);
	dmring_mux_free_services(m);
	dmring_mux_free_places(m);
	dmring_mux_forget_inbox_jobs(m);
	dmring_mux_reset_queues(m);

	m->drain = (struct drain){ };
	m->held = 0;
	m->end = 0;
	m->state = -1;
}

int dmring_mux_forked(struct dmring_mux *mux)
{
	int ret;

	if (!is_inherited(mux))
		return 0;

	leave_work_to_parent(mux);
	dmring_mux_set_paused(mux, DMRING_PAUSE_MESSAGES | DMRING_PAUSE_REQUESTS, false);

	ret = dmring_mux_reset_output(mux);
	if (!ret)
		wake_binding(mux);
	return dmring_mux_result(mux, ret);
}

int dmring_mux_close(struct dmring_mux *mux)
{
	size_t unstarted;
	bool has_lost;
	int ret;

	if (is_inherited(mux))
		leave_work_to_parent(mux);

	/* The ring takes each job that is left after this for one that may have run. */
	dmring_mux_retry_answers(mux);
	dmring_mux_return_waiting(mux);
	dmring_mux_return_inbox_jobs(mux);

	/* The connection has reported this loss, but only to the multiplexer. */
	has_lost = !mux->end && mux->drain.result == -ECONNRESET;
	unstarted = dmring_mux_free_places(mux);
	if (mux->end == -ETIME)
		unstarted = 0;	/* the drain has named their service */

	ret = destroy(mux);
	if (!ret && has_lost)
		return dmring_fail(-ECONNRESET,
				   "the connection is closed, but sent messages may be lost");
	if (!ret && unstarted)
		return dmring_fail(-ECONNRESET,
				   "closing has lost one-way requests that waited for a handler (%zu); drain first",
				   unstarted);
	return ret;
}

struct dmring *dmring_mux_connection(struct dmring_mux *mux)
{
	return mux->r;
}
