// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Watches with a bounded queue
 *
 * The callback appends changes to the queue. It stops when that is full, or when the handle has
 * loaded the table again. Once the reader has emptied the queue, a job registers the callback again
 * from the last version, and the table replays its history. That job also makes all other calls
 * that may sleep.
 */
#include <search.h>
#include <stdio.h>
#include <stdlib.h>

#include "mux.h"

#define QUEUE_BYTES	(4 << 20)

/**
 * struct watch - protected by the multiplexer's lock
 * @id: invariant, like @flags and @prefix. The tree needs it to be the first member
 * @read: see dmt_mux_new_read(); 0 once the watch has begun. Only the job writes it
 * @number: the ID of the table's watch, or 0. Only the job writes it
 * @position: all changes up to this version have been queued; 0 if nothing has
 * @limit: no transaction is begun once @queue has this many bytes
 * @is_busy: @job is queued or runs
 * @is_inside: the last change was not the last of its transaction
 * @is_stopped: the callback drops changes
 * @is_due: a stopped watch can resume
 * @is_stale: the reader has been told so
 * @has_failed: FAILED has been queued
 * @is_unwanted: the binding has ended the watch
 * @wants_ready: the reader has found @queue empty
 */
struct watch {
	__u64 id;
	struct dmring_table_mux *mux;
	unsigned int flags;
	struct dmt_bytes prefix;
	struct dmt_job job;
	__u64 read;
	int number;
	__u64 position;
	struct dmt_buf queue;
	size_t limit;
	bool is_busy;
	bool is_inside;
	bool is_stopped;
	bool is_due;
	bool is_stale;
	bool has_failed;
	bool is_unwanted;
	bool wants_ready;
	char bytes[];
};

static const struct dmt_job_kind tending;

static void free_watch(void *watch)
{
	struct watch *w = watch;

	dmt_buf_free(&w->queue);
	free(w);
}

/* Queues the job if it has work, or frees a watch that has ended. */
static void review_locked(struct watch *w)
{
	bool can_resume = w->is_due && !w->queue.len && !w->has_failed;

	if (w->is_busy)
		return;

	if (w->is_unwanted && !w->number) {
		tdelete(w, &w->mux->watches, dmt_compare_ids);
		free_watch(w);
	} else if ((w->is_unwanted || can_resume) &&
		   !dmt_job_add_locked(w->mux, &w->job, &tending, 0)) {
		w->is_busy = true;
		dmt_job_queue_locked(&w->job);
	}
}

/* ---- the queue ---- */

static void append_locked(struct watch *w, struct dmring_table_record head, struct dmt_bytes key,
			  struct dmt_bytes data)
{
	dmt_record_add(&w->queue, head, key, data);

	if (w->wants_ready)
		dmt_mux_post_locked(w->mux, DMRING_TABLE_MUX_READY, w->id, 0, "");
	w->wants_ready = false;
}

static void report_locked(struct watch *w, __u8 type, int error, const char *why)
{
	struct dmring_table_record head = { .type = type, .error = error };

	if (!w->has_failed)
		append_locked(w, head, DMT_EMPTY, dmt_text(why));
	w->has_failed |= type == DMRING_TABLE_MUX_FAILED;
}

static void on_change_locked(struct watch *w, const struct dmring_table_event *ev)
{
	const struct dmring_entry *e = &ev->entry;
	struct dmring_table_record head = {
		.type = e->value ? DMRING_TABLE_MUX_PUT : DMRING_TABLE_MUX_DEL, .more = ev->more,
		.id = ev->more ? 0 : ev->version, .version = ev->version,
	};

	if (w->is_stopped)
		return;

	if (!w->is_inside && w->queue.len >= w->limit) {
		w->position = ev->version - 1;
		w->is_stopped = true;
		w->is_due = true;
		return;
	}

	append_locked(w, head, DMT_BYTES(e->key, e->key_len),
		      e->value ? DMT_BYTES(e->value, e->len) : DMT_EMPTY);
	w->is_inside = ev->more;
	w->position = head.id ?: w->position;
}

static void on_merge_locked(struct watch *w, const struct dmring_table_event *ev)
{
	char text[DMT_WHY_SIZE];

	w->is_stale = false;
	w->is_inside = ev->more;
	w->is_due |= w->is_stopped;
	if (w->is_stopped)
		return;

	snprintf(text, sizeof(text), "the watch of \"%.*s\" was interrupted; %s",
		 (int)(w->prefix.len < 60 ? w->prefix.len : 60), (const char *)w->prefix.data,
		 "for that time, it reports only the last change of each key");
	dmt_mux_post_locked(w->mux, DMRING_TABLE_MUX_LOG, 0, 0, text);
}

static void on_state_locked(struct dmring_table *t, struct watch *w,
			    const struct dmring_table_event *ev)
{
	char why[DMT_WHY_SIZE];

	dmt_mux_find_obstacle(t, why);
	if (ev->what == DMRING_TABLE_EV_ENDED) {
		report_locked(w, DMRING_TABLE_MUX_FAILED, -ENOTCONN, why);
	} else if (ev->what == DMRING_TABLE_EV_LOADED) {
		w->is_stale = false;
		w->is_stopped = true;
		w->is_due = true;
	} else if (!ev->more && !w->is_stale) {
		w->is_stale = true;
		report_locked(w, DMRING_TABLE_MUX_STALE, -ESTALE, why);
	}
}

static void on_event(struct dmring_table *t, const struct dmring_table_event *ev, void *watch)
{
	struct watch *w = watch;
	struct dmring_table_mux *mux = w->mux;

	pthread_mutex_lock(&mux->lock);
	if (w->is_unwanted || w->has_failed) {
		pthread_mutex_unlock(&mux->lock);
		return;
	}

	if (ev->what == DMRING_TABLE_EV_PUT || ev->what == DMRING_TABLE_EV_DEL)
		on_change_locked(w, ev);
	else if (ev->what == DMRING_TABLE_EV_MERGED)
		on_merge_locked(w, ev);
	else
		on_state_locked(t, w, ev);

	review_locked(w);
	pthread_mutex_unlock(&mux->lock);
}

/* ---- the job ---- */

/* Queues a RELOAD and the entries of @list, as one transaction. */
static void append_contents_locked(struct watch *w, struct dmring_table_batch list, __u64 version)
{
	struct dmring_table_record *r, head = {
		.type = DMRING_TABLE_MUX_RELOAD, .more = !!list.size,
		.id = list.size ? 0 : version, .version = version,
	};

	append_locked(w, head, DMT_EMPTY, DMT_EMPTY);
	for (size_t at = 0; at < list.size; at += r->size) {
		r = list.records + at;
		r->more = at + r->size < list.size;
		r->id = r->more ? 0 : version;
	}

	dmt_buf_add(&w->queue, list.records, list.size);
	w->limit = w->queue.len + QUEUE_BYTES;
}

/* Moves the watch to the present version. */
static int load(struct watch *w)
{
	bool has_contents = w->flags & DMRING_TABLE_MUX_CONTENTS;
	struct dmring_table_batch list = {};
	struct dmring_txn *txn;
	__u64 version;
	int ret;

	ret = dmring_table_begin_local(w->mux->table, &txn);
	if (ret)
		return ret;

	version = dmring_txn_version(txn);
	if (has_contents)
		ret = dmring_txn_list(txn, w->prefix.data, w->prefix.len, &list);
	dmring_table_abort(txn);
	if (ret)
		return ret;

	pthread_mutex_lock(&w->mux->lock);
	if (has_contents)
		append_contents_locked(w, list, version);
	w->position = version;
	pthread_mutex_unlock(&w->mux->lock);

	free(list.records);
	return 0;
}

/* Registers the callback, and returns @since. With 0, it only learns when the handle is back. */
static __s64 follow(struct watch *w, __u64 since)
{
	int ret;

	pthread_mutex_lock(&w->mux->lock);
	w->is_stopped = !since;
	w->is_stale &= !since;
	w->is_inside = false;
	w->is_due = false;
	pthread_mutex_unlock(&w->mux->lock);

	ret = dmring_table_watch_from(w->mux->table, w->prefix.data, w->prefix.len, since, on_event,
				      w);
	if (ret < 0)
		return ret;

	w->number = ret;
	return since;
}

/* No callback runs, so nothing else changes the position. */
static __s64 follow_or_load(struct watch *w)
{
	__s64 ret = w->position ? follow(w, w->position) : -ERANGE;
	bool may_load = !w->position || w->flags & DMRING_TABLE_MUX_CONTENTS;

	while (ret == -ERANGE && may_load) {
		ret = load(w);
		if (!ret)
			ret = follow(w, w->position);
	}
	return ret;
}

static __s64 begin(struct watch *w)
{
	__s64 ret;

	if (w->flags & ~DMRING_TABLE_MUX_CONTENTS)
		return dmring_fail(-EINVAL, "unknown flags %#x", w->flags);

	ret = dmt_mux_catch_up(w->mux, w->read);
	if (!ret)
		ret = follow_or_load(w);
	if (ret == -ESTALE && w->flags & DMRING_TABLE_MUX_CONTENTS)
		ret = follow(w, 0);

	pthread_mutex_lock(&w->mux->lock);
	if (ret >= 0 && w->job.id)
		w->read = 0;
	dmt_job_answer_locked(&w->job, ret);
	pthread_mutex_unlock(&w->mux->lock);
	return ret;
}

static void resume(struct watch *w)
{
	char why[DMT_WHY_SIZE];
	__s64 ret;

	ret = follow_or_load(w);
	if (ret == -ESTALE)
		ret = follow(w, 0);
	if (ret >= 0)
		return;

	if (ret == -ERANGE)
		snprintf(why, sizeof(why), "the watch has missed changes after version %llu: %s",
			 w->position, "it was not read fast enough, or this host was cut off");
	else
		snprintf(why, sizeof(why), "%s", dmring_why());

	pthread_mutex_lock(&w->mux->lock);
	report_locked(w, DMRING_TABLE_MUX_FAILED, ret, why);
	pthread_mutex_unlock(&w->mux->lock);
}

static __s64 run(struct dmt_job *job)
{
	struct watch *w = caa_container_of(job, struct watch, job);
	bool is_unwanted;

	if (w->number)
		dmring_table_unwatch(w->mux->table, w->number);
	w->number = 0;

	pthread_mutex_lock(&w->mux->lock);
	is_unwanted = w->is_unwanted;
	pthread_mutex_unlock(&w->mux->lock);
	if (is_unwanted)
		return dmring_fail(-ECANCELED, "the watch has been ended");

	if (w->read)
		return begin(w);

	resume(w);
	return 0;
}

static void end_locked(struct dmt_job *job)
{
	struct watch *w = caa_container_of(job, struct watch, job);

	w->is_busy = false;
	w->is_unwanted |= w->read != 0;
	review_locked(w);
}

static const struct dmt_job_kind tending = {
	DMT_LANE_READ, DMT_DETACH, DMT_BEHIND_TEXT, run, end_locked,
};

/* ---- the binding's side ---- */

static int add_locked(struct watch *w)
{
	int ret;

	if (!tsearch(w, &w->mux->watches, dmt_compare_ids))
		return dmt_mux_no_memory();

	ret = dmt_job_add_locked(w->mux, &w->job, &tending, w->id);
	if (ret)
		tdelete(w, &w->mux->watches, dmt_compare_ids);
	else
		dmt_job_queue_locked(&w->job);
	return ret;
}

int dmring_table_mux_watch(struct dmring_table_mux *mux, __u64 id, const void *prefix, size_t len,
			   __u64 since, unsigned int flags)
{
	struct watch *w = malloc(sizeof(*w) + len);
	char *bytes;
	int ret;

	if (!w)
		return dmt_mux_no_memory();

	*w = (struct watch){
		.id = id, .mux = mux, .flags = flags, .read = dmt_mux_new_read(mux),
		.position = since, .limit = QUEUE_BYTES, .is_busy = true,
	};
	bytes = w->bytes;
	w->prefix = dmt_copy_bytes(&bytes, DMT_BYTES(prefix, len));

	pthread_mutex_lock(&mux->lock);
	ret = add_locked(w);
	pthread_mutex_unlock(&mux->lock);
	if (ret)
		free(w);
	return ret ?: DMRING_TABLE_MUX_PENDING;
}

static struct watch *find_locked(struct dmring_table_mux *mux, __u64 id)
{
	struct watch **found = tfind(&id, &mux->watches, dmt_compare_ids);

	return found && !(*found)->is_unwanted && !mux->close_error ? *found : NULL;
}

/* If even the record of the failure does not fit, the whole multiplexer fails. */
static void fail_for_memory_locked(struct watch *w)
{
	dmt_buf_free(&w->queue);
	w->has_failed = false;
	report_locked(w, DMRING_TABLE_MUX_FAILED, -ENOMEM, "cannot queue a change: out of memory");
	if (!w->queue.failed)
		return;

	dmt_buf_free(&w->queue);
	dmt_mux_wake_locked(w->mux);
	w->mux->records.failed = true;
}

static void take_locked(struct watch *w, struct dmring_table_batch *batch)
{
	if (w->queue.failed)
		fail_for_memory_locked(w);

	*batch = (struct dmring_table_batch){ w->queue.data, w->queue.len };
	w->queue = (struct dmt_buf){};
	w->limit = QUEUE_BYTES;
	w->wants_ready = !batch->size;
	review_locked(w);
}

void dmring_table_mux_take(struct dmring_table_mux *mux, __u64 id, struct dmring_table_batch *batch)
{
	struct watch *w;

	*batch = (struct dmring_table_batch){};

	pthread_mutex_lock(&mux->lock);
	w = find_locked(mux, id);
	if (w)
		take_locked(w, batch);
	pthread_mutex_unlock(&mux->lock);
}

void dmring_table_mux_unwatch(struct dmring_table_mux *mux, __u64 id)
{
	struct watch *w;

	pthread_mutex_lock(&mux->lock);
	w = find_locked(mux, id);
	if (w) {
		w->is_unwanted = true;
		dmt_buf_free(&w->queue);
		review_locked(w);
	}
	pthread_mutex_unlock(&mux->lock);
}

void dmt_mux_free_watches_locked(struct dmring_table_mux *mux)
{
	tdestroy(mux->watches, free_watch);
	mux->watches = NULL;
}
