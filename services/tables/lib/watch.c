// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Watch callbacks
 *
 * A watch follows the published revisions in the handle's arena. It remembers its position as a
 * version, so it can continue in any other arena whose revisions reach back that far.
 * With DMRING_TABLE_MERGE, it bridges an interruption by comparing the states before and after.
 * A revision is a snapshot of the table, with the changes since the previous one (store/arena.h).
 */
#include <stdlib.h>
#include <sys/param.h>

#include "table.h"

/*
 * The watch has reported all changes up to @version. With @needs_load, it began on a stale handle,
 * so its owner lacks that state. watch_lock protects these two and @list.
 */
struct watch {
	struct cds_list_head list;
	__u64 version;
	bool needs_load;
	int number;
	dmring_watch_fn *fn;
	void *arg;
	size_t prefix_len;
	char prefix[];
};

static void call(struct dmring_table *t, const struct watch *w, const struct dmt_revision *rev,
		 const struct dmring_table_event *ev)
{
	const struct dmring_table *outer = dmt_in_callback;

	dmt_in_callback = t;
	store_relaxed(&t->calling, rev);
	w->fn(t, ev, w->arg);
	store_relaxed(&t->calling, NULL);
	dmt_in_callback = outer;
}

static void report_state(struct dmring_table *t, struct watch *w)
{
	const struct dmt_revision *rev = t->arena ? dmt_published(t->arena) : NULL;
	struct dmring_table_event ev = { .version = rev ? rev->version : 0 };

	if (t->error)
		ev.what = DMRING_TABLE_EV_ENDED;
	else
		ev.what = t->live ? DMRING_TABLE_EV_LOADED : DMRING_TABLE_EV_STALE;
	w->version = ev.version;
	w->needs_load = !t->live;
	call(t, w, rev, &ev);
}

/* The watch keeps its position, because its changes may yet be merged. */
static void report_stale(struct dmring_table *t, struct watch *w)
{
	const struct dmt_revision *rev = dmt_published(t->arena);

	call(t, w, rev, &(struct dmring_table_event){
		.what = DMRING_TABLE_EV_STALE, .version = rev->version,
		.more = dmt_watches_will_merge(t) });
}

/* Each event is delivered only when the next match is found, so that the last can have more = 0. */
static void report_changes(struct dmring_table *t, struct watch *w, const struct dmt_revision *rev)
{
	struct dmring_table_event ev = { .version = rev->version, .more = 1 };
	const struct dmt_change *change;

	if (rev->version <= w->version)
		return;
	w->version = rev->version;
	for (change = rev->change; change < rev->change + rev->count; change++) {
		const struct dmt_entry *e = dmt_get(&change->entry);

		if (!dmt_has_prefix(e, DMT_BYTES(w->prefix, w->prefix_len)) || dmt_is_ticket(e))
			continue;
		if (ev.what)
			call(t, w, rev, &ev);
		ev.what = change->deleted ? DMRING_TABLE_EV_DEL : DMRING_TABLE_EV_PUT;
		ev.entry = dmt_entry_show(e, change->deleted);
	}
	ev.more = 0;
	if (ev.what)
		call(t, w, rev, &ev);
}

void dmt_watches_report(struct dmring_table *t)
{
	struct watch *w;

	cds_list_for_each_entry(w, &t->watches, list) {
		if (t->live || t->error)
			report_state(t, w);
		else
			report_stale(t, w);
	}
}

bool dmt_watches_will_merge(const struct dmring_table *t)
{
	return t->opts.flags & DMRING_TABLE_MERGE && t->session.is_interrupted && t->arena;
}

/* @events is an array of struct dmring_table_event. A deletion gets the table's @version. */
struct difference {
	const struct watch *watch;
	__u64 version;
	struct dmt_buf events;
};

static bool starts_with(const struct dmring_entry *e, struct dmt_bytes prefix)
{
	return e->key_len >= prefix.len && !memcmp(e->key, prefix.data, prefix.len);
}

static int add_difference(const struct dmring_entry *e, void *difference)
{
	struct difference *d = difference;
	struct dmring_table_event ev = {
		.what = e->value ? DMRING_TABLE_EV_PUT : DMRING_TABLE_EV_DEL,
		.version = e->value ? e->version : d->version, .entry = *e,
	};

	if (starts_with(e, DMT_BYTES(d->watch->prefix, d->watch->prefix_len)) &&
	    !starts_with(e, DMT_TICKETS))
		dmt_buf_add(&d->events, &ev, sizeof(ev));
	return d->events.failed;
}

static int compare_versions(const void *a, const void *b)
{
	const struct dmring_table_event *x = a, *y = b;

	return (x->version > y->version) - (x->version < y->version);
}

static void report_merged(struct dmring_table *t, struct watch *w, const struct dmt_revision *rev,
			  const struct dmt_buf *events)
{
	struct dmring_table_event *ev = (void *)events->data;
	size_t i, count = events->len / sizeof(*ev);

	if (count)
		qsort(ev, count, sizeof(*ev), compare_versions);

	w->version = rev->version;
	call(t, w, rev, &(struct dmring_table_event){
		.what = DMRING_TABLE_EV_MERGED, .version = rev->version, .more = !!count });
	for (i = 0; i < count; i++) {
		ev[i].more = i + 1 < count;
		call(t, w, rev, &ev[i]);
	}
}

/* Merges only up to the earliest revision that can follow @old. Later ones are reported singly. */
void dmt_watches_merge(struct dmring_table *t, const struct dmt_revision *old)
{
	const struct dmt_revision *rev = t->session.shown, *last = dmt_published(t->arena);
	struct dmt_view before = { .root = dmt_root(old) }, after;
	struct watch *w;

	while (rev != last && rev->version < MAX(old->version, dmt_origin(last)->began))
		rev = dmt_load(&rev->next);
	after = dmt_view_of((struct dmt_snapshot){ t->arena, rev });

	cds_list_for_each_entry(w, &t->watches, list) {
		struct difference d = { .watch = w, .version = rev->version };

		if (w->needs_load || dmt_view_diff(before, after, add_difference, &d))
			report_state(t, w);
		else
			report_merged(t, w, rev, &d.events);
		dmt_buf_free(&d.events);
	}
}

void dmt_watches_follow(struct dmring_table *t)
{
	const struct dmt_revision *published = dmt_published(t->arena), **rev = &t->session.shown;
	struct watch *w;

	cds_list_for_each_entry(w, &t->watches, list) {
		if (w->version < (*rev)->version)
			report_state(t, w);
	}
	while (*rev != published && !cds_list_empty(&t->watches)) {
		*rev = dmt_load(&(*rev)->next);
		cds_list_for_each_entry(w, &t->watches, list)
			report_changes(t, w, *rev);
	}
	*rev = published;
}

/*
 * Reports the changes after w->version. A watch cannot resume from before the table's last restore
 * (origin.began), because a restore drops all leases without reporting them as changes.
 */
static int replay(struct dmring_table *t, struct watch *w)
{
	const struct dmt_revision *rev, *last;

	if (!t->live)
		return dmring_fail(t->error ?: -ESTALE,
				   "cannot resume the watch: this handle is stale");
	rev = dmt_load(&t->arena->header->first);
	last = dmt_published(t->arena);
	if (w->version > last->version)
		return dmring_fail(-ERANGE,
				   "cannot resume the watch: the table has not reached version %llu",
				   (unsigned long long)w->version);
	if (w->version < rev->version || w->version < dmt_origin(last)->began)
		return dmring_fail(-ERANGE,
				   "cannot resume the watch: the changes after version %llu are no longer known",
				   (unsigned long long)w->version);
	while (rev != last) {
		rev = dmt_load(&rev->next);
		report_changes(t, w, rev);
	}
	return 0;
}

/* Takes ownership of @w. Returns the watch's ID, or -errno. */
static int add_watch(struct dmring_table *t, struct watch *w)
{
	int ret = 0;

	pthread_mutex_lock(&t->watch_lock);
	if (w->version)
		ret = replay(t, w);
	else
		report_state(t, w);
	if (ret) {
		free(w);
	} else {
		t->last_watch = t->last_watch % INT_MAX + 1;
		ret = t->last_watch;
		w->number = ret;
		cds_list_add_tail(&w->list, &t->watches);
	}
	pthread_mutex_unlock(&t->watch_lock);
	dmt_kick(t);
	return ret;
}

int dmring_table_watch_from(struct dmring_table *t, const void *prefix,
			    size_t prefix_len, uint64_t version, dmring_watch_fn *fn, void *arg)
{
	int ret = dmt_may_wait(t) ?: dmt_check_prefix(prefix_len);
	struct watch *w;

	if (ret)
		return ret;
	if (!fn)
		return dmring_fail(-EINVAL, "the callback is NULL");
	w = malloc(sizeof(*w) + prefix_len);
	if (!w)
		return dmring_fail(-ENOMEM, "cannot watch the table: out of memory");
	*w = (struct watch){ .version = version, .fn = fn, .arg = arg, .prefix_len = prefix_len };
	if (prefix_len)
		memcpy(w->prefix, prefix, prefix_len);
	return add_watch(t, w);
}

int dmring_table_watch(struct dmring_table *t, const void *prefix, size_t prefix_len,
		       dmring_watch_fn *fn, void *arg)
{
	return dmring_table_watch_from(t, prefix, prefix_len, 0, fn, arg);
}

/* Removes the watches with IDs from @first to @last. Returns false if there was none. */
static bool remove_watches(struct dmring_table *t, int first, int last)
{
	struct watch *w, *next;
	bool found = false;

	pthread_mutex_lock(&t->watch_lock);
	cds_list_for_each_entry_safe(w, next, &t->watches, list) {
		if (w->number < first || w->number > last)
			continue;
		cds_list_del(&w->list);
		free(w);
		found = true;
	}
	pthread_mutex_unlock(&t->watch_lock);
	return found;
}

int dmring_table_unwatch(struct dmring_table *t, int watch)
{
	int ret = dmt_may_wait(t);

	if (!ret && !remove_watches(t, watch, watch))
		ret = dmring_fail(-ENOENT, "watch %d does not exist", watch);
	return ret;
}

void dmt_watches_free(struct dmring_table *t)
{
	remove_watches(t, 1, INT_MAX);
}
