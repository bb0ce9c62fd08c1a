// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: tables: watch callbacks
 *
 * A watch follows the published steps of the arena. It remembers its place as a version, so it can
 * go on in any arena whose steps reach back that far.
 */
#include <stdlib.h>

#include "table.h"

/* watch_lock protects @list and @version, up to which it has had all changes. */
struct watch {
	struct cds_list_head list;
	__u64 version;
	int number;
	dmring_watch_fn *fn;
	void *arg;
	size_t prefix_len;
	char prefix[];
};

static void call(struct dmring_table *t, const struct watch *w, const struct dmt_step *step,
		 const struct dmring_table_event *ev)
{
	const struct dmring_table *outer = dmt_in_callback;

	dmt_in_callback = t;
	store_relaxed(&t->calling, step);
	w->fn(t, ev, w->arg);
	store_relaxed(&t->calling, NULL);
	dmt_in_callback = outer;
}

static void report_state(struct dmring_table *t, struct watch *w)
{
	const struct dmt_step *step = t->arena ? dmt_published(t->arena) : NULL;
	struct dmring_table_event ev = { .version = step ? step->version : 0 };

	if (t->error)
		ev.what = DMRING_TABLE_EV_ENDED;
	else
		ev.what = t->live ? DMRING_TABLE_EV_LOADED : DMRING_TABLE_EV_STALE;
	w->version = ev.version;
	call(t, w, step, &ev);
}

/* Each event is held back until it is known whether another one follows. */
static void report_changes(struct dmring_table *t, struct watch *w, const struct dmt_step *step)
{
	struct dmring_table_event ev = { .version = step->version, .more = 1 };
	const struct dmt_change *change;

	if (step->version <= w->version)
		return;
	w->version = step->version;
	for (change = step->change; change < step->change + step->count; change++) {
		if (!dmt_has_prefix(dmt_get(&change->entry), DMT_BYTES(w->prefix, w->prefix_len)))
			continue;
		if (ev.what)
			call(t, w, step, &ev);
		ev.what = change->deleted ? DMRING_TABLE_EV_DEL : DMRING_TABLE_EV_PUT;
		ev.entry = dmt_entry_show(dmt_get(&change->entry), change->deleted);
	}
	ev.more = 0;
	if (ev.what)
		call(t, w, step, &ev);
}

void dmt_watches_report(struct dmring_table *t)
{
	struct watch *w;

	cds_list_for_each_entry(w, &t->watches, list)
		report_state(t, w);
}

void dmt_watches_follow(struct dmring_table *t)
{
	const struct dmt_step *published = dmt_published(t->arena), **step = &t->session.shown;
	struct watch *w;

	cds_list_for_each_entry(w, &t->watches, list) {
		if (w->version < (*step)->version)
			report_state(t, w);
	}
	while (*step != published && !cds_list_empty(&t->watches)) {
		*step = dmt_load(&(*step)->next);
		cds_list_for_each_entry(w, &t->watches, list)
			report_changes(t, w, *step);
	}
	*step = published;
}

/* A restore drops the leases without a trace, so no history reaches into an earlier epoch. */
static int replay(struct dmring_table *t, struct watch *w)
{
	const struct dmt_step *step, *last;

	if (!t->live)
		return dmring_fail(t->error ?: -ESTALE,
				   "cannot resume the watch: this handle is stale");
	step = dmt_load(&t->arena->header->first);
	last = dmt_published(t->arena);
	if (w->version > last->version)
		return dmring_fail(-ERANGE,
				   "cannot resume the watch: the table has not reached version %llu",
				   (unsigned long long)w->version);
	if (w->version < step->version || w->version < dmt_origin(last)->began)
		return dmring_fail(-ERANGE,
				   "cannot resume the watch: the changes after version %llu are no longer known",
				   (unsigned long long)w->version);
	while (step != last) {
		step = dmt_load(&step->next);
		report_changes(t, w, step);
	}
	return 0;
}

/* Takes ownership of @w */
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

/* Returns whether there was any */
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
