// SPDX-License-Identifier: LGPL-2.1-or-later
/* Opening and closing a table handle */
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/param.h>

#include "table.h"

#define KEEPER_FLAGS	(DMRING_TABLE_NOSYNC | DMRING_TABLE_DAMAGED)
#define FLAGS		(DMRING_TABLE_CREATE | DMRING_TABLE_NOWAIT | DMRING_TABLE_STALE_OK | \
			 DMRING_TABLE_UNFENCED | DMRING_TABLE_GUARDED | KEEPER_FLAGS)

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
static int keep_why(int error, int (*undo)(struct dmring_table *t), struct dmring_table *t)
{
	char why[DMT_WHY_SIZE];

	snprintf(why, sizeof(why), "%s", dmring_why());
	undo(t);
	return dmring_fail(error, "%s", why);
}

static int release(struct dmring_table *t)
{
	int ret = dmt_link_close(&t->link);

	dmt_held_free(t);
	dmt_arena_put(t->readable);
	dmt_arena_put(t->arena);
	munmap(t->in_opener, sizeof(*t->in_opener));
	free(t);
	return ret;
}

/* Frees @t. Its thread has ended or was never started. */
static int destroy(struct dmring_table *t)
{
	int ret = t->session.replica ? dmt_replica_destroy(t->session.replica) : 0;

	return ret ? keep_why(ret, release, t) : release(t);
}

static int start(struct dmring_table *t, const char *name, const struct dmring_table_opts *o)
{
	int ret = dmt_link_open(&t->link, name, o);

	if (!ret && t->keeps)
		ret = dmt_replica_create(&t->session.replica, &t->link, o);
	return ret ?: dmt_thread_start(t);
}

int dmring_table_open(struct dmring_table **t, const char *name,
		      const struct dmring_table_opts *opts, int timeout_ms)
{
	struct dmring_table_opts o = { 0 };
	struct dmring_table *new;
	__s64 ret;

	if (!t)
		return dmring_fail(-EINVAL, "the pointer for the new handle is NULL");
	*t = NULL;
	ret = read_opts(&o, opts);
	if (ret)
		return ret;
	new = create(&o);
	if (!new)
		return dmring_fail(-ENOMEM, "cannot open the table: out of memory");
	ret = start(new, name, &o);
	if (ret)
		return keep_why(ret, destroy, new);
	ret = o.flags & DMRING_TABLE_NOWAIT ? 0 : dmring_table_wait(new, 0, timeout_ms);
	if (ret < 0)
		return keep_why(ret, dmring_table_close, new);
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
	dmt_watches_free(t);
	dmt_thread_stop(t);
	return destroy(t);
}

int64_t dmring_table_wait(struct dmring_table *t, uint64_t version, int timeout_ms)
{
	return dmt_may_wait(t) ?: dmt_wait_version(t, version, deadline_in(timeout_ms));
}
