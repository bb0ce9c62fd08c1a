// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: tables: opening, closing, and reads outside of transactions
 */
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "table.h"

#define FLAGS	(DMRING_TABLE_CREATE | DMRING_TABLE_NOWAIT | DMRING_TABLE_STALE_OK)

struct walk {
	dmring_entry_fn *fn;
	void *arg;
};

/* A caller newer than this library may set only what this one knows. */
static int check_opts(const struct dmring_table_opts *o)
{
	size_t i;

	if (o->size < sizeof(*o))
		return dmring_fail(-EINVAL, "opts.size is too small; set it to sizeof(opts)");
	for (i = sizeof(*o); i < o->size; i++) {
		if (((const __u8 *)o)[i])
			return dmring_fail(-E2BIG, "opts has unknown fields; update libdmring");
	}
	if (o->flags & ~FLAGS)
		return dmring_fail(-EINVAL, "unknown flags %#x", o->flags & ~FLAGS);
	return 0;
}

static int load_entry(struct dmt_image *image, const struct dmring_entry *from)
{
	struct dmt_entry *e;
	int ret;

	if (!dmt_sizes_valid(from->key_len, from->len) || !from->version ||
	    from->version > image->version)
		return -EBADMSG;
	e = dmt_entry_new(DMT_BYTES(from->key, from->key_len), DMT_BYTES(from->value, from->len),
			  from->version, from->owner);
	if (!e)
		return -ENOMEM;
	ret = dmt_tree_insert(&image->root, e);
	dmt_ref_put(&e->ref);
	return ret;
}

static int load_kept(struct dmring_table *t, const struct dmring_table_kept *kept)
{
	struct dmt_image *image = &t->replica.fallback;
	struct dmring_entry e = { 0 };
	int ret = -EBADMSG;

	if (!kept)
		return 0;
	t->keeps = true;
	t->patience_ms = kept->wait_ms;
	image->version = kept->version;
	if (kept->version <= DMT_VERSION_MAX && kept->origin.keepers <= DMRING_HOSTS_MAX)
		ret = dmt_image_set_origin(image, &kept->origin);
	while (!ret && kept->origin.id && (ret = kept->next(&e, kept->arg)) > 0)
		ret = load_entry(image, &e);
	if (ret)
		dmring_fail(ret, "cannot load the stored table: %s", dmring_strerror(ret));
	return ret;
}

static struct dmring_table *create(__u32 flags)
{
	struct dmring_table *t = calloc(1, sizeof(*t));

	if (!t)
		return NULL;
	dmt_hash_init();
	t->generation = dmring_fork_generation();
	t->flags = flags;
	pthread_mutex_init(&t->lock, NULL);
	pthread_mutex_init(&t->watch_lock, NULL);
	pthread_cond_init(&t->changed, NULL);
	CDS_INIT_LIST_HEAD(&t->commits);
	CDS_INIT_LIST_HEAD(&t->watches);
	CDS_INIT_LIST_HEAD(&t->replica.donor.copies);
	dmt_state_init(&t->replica.state);
	return t;
}

/* The thread has ended, or never ran */
static int destroy(struct dmring_table *t)
{
	int ret = dmt_link_close(&t->link);

	dmt_store_destroy(&t->store);
	dmt_image_put(&t->replica.fallback);
	dmt_buf_free(&t->replica.scratch);
	free(t);
	return ret;
}

/* Cleaning up makes calls that would replace the sentence. */
static int give_up(struct dmring_table **t, int (*undo)(struct dmring_table *t), int error)
{
	char why[DMT_WHY_SIZE];

	snprintf(why, sizeof(why), "%s", dmring_why());
	undo(*t);
	*t = NULL;
	return dmring_fail(error, "%s", why);
}

int dmring_table_open(struct dmring_table **t, const char *name,
		      const struct dmring_table_opts *opts, int timeout_ms)
{
	static const struct dmring_table_opts defaults = { .size = sizeof(defaults) };
	const struct dmring_table_opts *o = opts ?: &defaults;
	__s64 ret = check_opts(o);

	if (!t)
		return dmring_fail(-EINVAL, "the pointer for the new handle is NULL");
	*t = ret ? NULL : create(o->flags);
	if (!*t)
		return ret ?: dmring_fail(-ENOMEM, "cannot open the table: out of memory");
	ret = load_kept(*t, o->kept) ?: dmt_link_open(&(*t)->link, name, o) ?: dmt_thread_start(*t);
	if (ret)
		return give_up(t, destroy, ret);
	if (!(o->flags & DMRING_TABLE_NOWAIT))
		ret = dmring_table_wait(*t, 0, timeout_ms);
	return ret < 0 ? give_up(t, dmring_table_close, ret) : 0;
}

int dmring_table_close(struct dmring_table *t)
{
	int ret = dmt_may_wait(t);

	/* In a child the replica may be half changed, so its memory is left alone. */
	if (ret == -ENOTCONN)
		return dmt_link_close(&t->link);
	if (ret)
		return ret;
	dmt_watches_free(t);
	dmt_thread_stop(t);
	return destroy(t);
}

ssize_t dmring_table_get(struct dmring_table *t, const void *key, size_t key_len, void *buf,
			 size_t size, uint64_t *version)
{
	ssize_t ret = dmt_usable(t) ?: dmt_check_key(key_len);

	if (!ret)
		ret = dmt_store_get(&t->store, DMT_BYTES(key, key_len), buf, size, version);
	return ret == -ESTALE ? dmt_unreadable(t) : ret;
}

static int show(struct dmt_entry *e, void *arg)
{
	struct dmring_entry shown = dmt_entry_show(e, false);
	const struct walk *walk = arg;

	return walk->fn(&shown, walk->arg);
}

int dmring_table_each(struct dmring_table *t, const void *prefix, size_t prefix_len,
		      dmring_entry_fn *fn, void *arg)
{
	int ret = dmt_usable(t) ?: dmt_check_prefix(prefix_len);
	struct walk walk = { fn, arg };
	struct dmt_snapshot *snap;

	if (ret)
		return ret;
	snap = dmt_store_pin(&t->store);
	if (!snap)
		return dmt_unreadable(t);
	ret = dmt_tree_each(snap->image.root, DMT_BYTES(prefix, prefix_len), show, &walk);
	dmt_store_unpin(&t->store, snap);
	return ret;
}

int64_t dmring_table_wait(struct dmring_table *t, uint64_t version, int timeout_ms)
{
	__u64 session;

	return dmt_may_wait(t) ?: dmt_wait_live(t, version, dmt_deadline(timeout_ms), &session);
}

int dmring_table_stat(struct dmring_table *t, struct dmring_table_info *info, size_t size)
{
	struct dmring_table_info found;
	struct dmring_quorum quorum;
	int ret = dmt_usable(t);

	if (ret)
		return ret;
	/* The session is read second, so it had not ended at the confirmed time. */
	quorum = dmt_link_quorum(&t->link);
	pthread_mutex_lock(&t->lock);
	found = t->info;
	if (found.session && t->ring_generation == quorum.generation)
		found.confirmed_ns = quorum.confirmed_ns;
	pthread_mutex_unlock(&t->lock);
	memset(info, 0, size);
	memcpy(info, &found, MIN(size, sizeof(found)));
	return load_acquire(&t->error) ? dmt_unreadable(t) : 0;
}
