// SPDX-License-Identifier: LGPL-2.1-or-later
/* Opening and closing a table handle */
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/param.h>

#include "base/clock.h"
#include "table.h"

#define KEEPER_FLAGS	(DMRING_TABLE_NOSYNC | DMRING_TABLE_DAMAGED | DMRING_TABLE_TEMPORARY)
#define FLAGS		(DMRING_TABLE_CREATE | DMRING_TABLE_NOWAIT | DMRING_TABLE_STALE_OK | \
			 DMRING_TABLE_UNFENCED | DMRING_TABLE_GUARDED | DMRING_TABLE_MERGE | \
			 DMRING_TABLE_NO_RECONNECT | DMRING_TABLE_LOCAL_READS | \
			 DMRING_TABLE_MEMORY | KEEPER_FLAGS)

#define READ_TIMEOUT_MS		10000

/* The least times that a running dmring-host gets to attach or detach a handle */
#define DAEMON_MS		250
#define DAEMON_NOWAIT_MS	5000
#define STOPPED_MS		20	/* the same for a stopped one */

/*
 * A program built with a newer header may pass a larger structure, if the unknown fields are zero.
 */
static int read_opts(struct dmring_table_opts *to, const struct dmring_table_opts *o)
{
	size_t i;

	if (!o)
		return 0;
	if (o->size < offsetof(struct dmring_table_opts, file))
		return dmring_fail(-EINVAL, "opts.size is too small; set it to sizeof(opts)");
	for (i = sizeof(*o); i < o->size; i++) {
		if (((const __u8 *)o)[i])
			return dmring_fail(-E2BIG, "opts has unknown fields; update libdmring");
	}
	memcpy(to, o, MIN(o->size, sizeof(*o)));
	if (to->flags & ~FLAGS)
		return dmring_fail(-EINVAL, "unknown flags %#x", to->flags & ~FLAGS);
	if (to->flags & KEEPER_FLAGS && !to->file)
		return dmring_fail(-EINVAL, "flags %#x need opts.file", to->flags & KEEPER_FLAGS);

	if (to->flags & DMRING_TABLE_STALE_OK)
		to->flags |= DMRING_TABLE_LOCAL_READS;
	return 0;
}

static struct dmring_table *create(const struct dmring_table_opts *o)
{
	struct dmring_table *t = calloc(1, sizeof(*t));

	if (!t)
		return NULL;
	t->in_opener = dmt_map_wipe_on_fork(sizeof(*t->in_opener));
	if (!t->in_opener) {
		free(t);
		return NULL;
	}
	*t->in_opener = true;
	t->opts.flags = o->flags;
	t->opts.read_timeout_ms = MIN(MAX(o->read_timeout_ms, -1), INT_MAX) ?: READ_TIMEOUT_MS;
	t->log = o->log;
	t->log_arg = o->log_arg;
	t->keeps = o->file || o->kept;
	t->session.client.fd = -1;
	pthread_mutex_init(&t->lock, NULL);
	pthread_mutex_init(&t->watch_lock, NULL);
	dmt_cond_init(&t->changed);
	CDS_INIT_LIST_HEAD(&t->commits);
	CDS_INIT_LIST_HEAD(&t->watches);
	return t;
}

/* Calls @undo and returns @error. It preserves the error message, which @undo would overwrite. */
static int keep_why(int error, int (*undo)(void *table), struct dmring_table *t)
{
	char why[DMT_WHY_SIZE];

	snprintf(why, sizeof(why), "%s", dmring_why());
	undo(t);
	return dmring_fail(error, "%s", why);
}

static int release(void *table)
{
	struct dmring_table *t = table;
	int ret = dmt_link_close(&t->link);

	dmt_arena_put(t->readable);
	dmt_arena_put(t->arena);
	munmap(t->in_opener, sizeof(*t->in_opener));
	free(t);
	return ret;
}

/* Frees @table. Its thread has ended or was never started. */
static int destroy(void *table)
{
	struct dmring_table *t = table;
	int ret = t->session.replica ? dmt_replica_destroy(t->session.replica) : 0;

	return ret ? keep_why(ret, release, t) : release(t);
}

static int stop_and_destroy(void *table)
{
	dmt_thread_stop(table);
	return destroy(table);
}

/*
 * A stopped dmring-host blocks the table's thread, so the handle may have to be freed later. That
 * is impossible for a keeper, which has locked its file and calls the program.
 */
static int close_within(struct dmring_table *t, int ms)
{
	struct dmt_limit limit = {
		t->keeps ? NULL : t->link.daemon, deadline_in(STOPPED_MS), deadline_in(ms),
	};
	int ret;

	pthread_mutex_lock(&t->watch_lock);
	t->log = NULL;
	pthread_mutex_unlock(&t->watch_lock);

	ret = dmt_run_until(stop_and_destroy, NULL, t, limit);
	return MIN(ret, 0);
}

static int close_unused(void *table)
{
	return close_within(table, DAEMON_MS);
}

static int attach(void *table)
{
	struct dmring_table *t = table;

	return dmt_link_open(&t->link);
}

static struct dmt_limit attach_limit(const struct dmring_table *t, int timeout_ms)
{
	bool is_try = !timeout_ms && t->opts.flags & DMRING_TABLE_NOWAIT;

	return (struct dmt_limit){
		.daemon = timeout_ms < 0 ? NULL : t->link.daemon,
		.stopped = deadline_in(MAX(timeout_ms, STOPPED_MS)),
		.busy = deadline_in(is_try ? DAEMON_NOWAIT_MS : MAX(timeout_ms, DAEMON_MS)),
	};
}

/* On failure, this frees @t. */
static int start(struct dmring_table *t, const char *name, const struct dmring_table_opts *o,
		 int timeout_ms)
{
	int ret = dmt_link_init(&t->link, name, o);

	if (!ret)
		ret = dmt_run_until(attach, release, t, attach_limit(t, timeout_ms));
	if (ret == DMT_ABANDONED)
		return dmring_fail(-ETIMEDOUT,
				   "cannot open the table: dmring-host does not answer; is it stopped?");

	if (!ret && t->keeps)
		ret = dmt_replica_create(&t->session.replica, &t->link, o);
	if (!ret)
		ret = dmt_thread_start(t);
	return ret ? keep_why(ret, destroy, t) : 0;
}

int dmring_table_open(struct dmring_table **t, const char *name,
		      const struct dmring_table_opts *opts, int timeout_ms)
{
	__u64 deadline = deadline_in(timeout_ms);
	struct dmring_table_opts o = { 0 };
	struct dmring_table *new;
	__s64 ret;

	if (!t)
		return dmring_fail(-EINVAL, "the pointer for the new handle is NULL");
	*t = NULL;
	ret = read_opts(&o, opts);
	if (ret)
		return ret;

	dmt_clock_init();
	new = create(&o);
	if (!new)
		return dmring_fail(-ENOMEM, "cannot open the table: out of memory");
	ret = start(new, name, &o, timeout_ms);
	if (ret)
		return ret;
	ret = o.flags & DMRING_TABLE_NOWAIT ? 0 : dmring_table_wait(new, 0, left_ms(deadline));
	if (ret >= 0)
		ret = dmt_sections_inherit(new);
	if (ret < 0)
		return keep_why(ret, close_unused, new);
	*t = new;
	return 0;
}

int dmring_table_close(struct dmring_table *t)
{
	int ret = dmt_may_wait(t);

	/*
	 * After fork(), only detach. The parent's thread may have been in the middle of an update.
	 */
	if (ret == -ENOTCONN)
		return dmt_link_close(&t->link);
	if (ret)
		return ret;
	dmt_sections_free(t);
	dmt_watches_free(t);
	return close_within(t, DMT_LINGER_MS + DAEMON_MS);
}

int64_t dmring_table_wait(struct dmring_table *t, uint64_t version, int timeout_ms)
{
	return dmt_may_wait(t) ?: dmt_wait_version(t, version, deadline_in(timeout_ms));
}
