// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * A keeper's disk thread, which stores the states that the replica offers
 *
 * After each write, the thread reports the stored position to all replicas in a STORED message.
 * When no replica has the table, the keeper's bid describes the file, so that the table can be
 * restored.
 */
#include <stdlib.h>
#include <unistd.h>

#include "disk.h"

#define SETTLE_MS	1000	/* between syncs of the header and floor, and between retries */
#define RESEND_MS	10
#define NOSYNC_MS	50	/* the pause after a failed write, and after each nosync write */

/* ---- the thread ---- */

static bool has_stored_epoch(const struct dmt_disk *d)
{
	return d->stored.store == d->taken.store &&
	       d->stored.voters.began == d->taken.voters.began;
}

/* Sends STORED with the lock held, so that no report can follow dmt_disk_withdraw(). */
static int report_locked(struct dmt_disk *d)
{
	__u64 position = has_stored_epoch(d) ? d->stored.snapshot.rev->position : 0;
	struct dmt_buf msg = { 0 };
	int ret;

	if (!d->session || d->offer.store != d->taken.store)
		return 0;

	dmt_write_head(&msg, DMT_STORED, d->session, position);
	dmt_write(&msg, d->taken.voters.began, 8);
	dmt_write(&msg, -d->error, 2);
	/* A promise can make the start of the epoch visible. */
	dmt_write(&msg, position ?: d->taken.voters.began, 8);

	ret = dmt_link_send_watermark(d->link, &msg);
	dmt_buf_free(&msg);
	d->in_flight = !ret;
	return ret;
}

static void log_result(struct dmt_disk *d, bool changed)
{
	__u32 node = load_relaxed(&d->link->node);
	const struct dmt_voter *self = dmt_voters_find(&d->taken.voters, node);

	if (d->error)
		dmt_disk_log(d, "cannot write %s: %s; retrying", d->path, d->file.why);
	else if (has_stored_epoch(d) && self && self->flags & DMT_VOTES &&
		 !d->taken.voters.joint_at && (changed || strncmp(d->logged, "kept", 4)))
		dmt_disk_log(d, "kept in %s", d->file.path);
}

/* Stores the taken offer. Returns true if the write error has changed, which must be reported. */
static bool work(struct dmt_disk *d, bool settle, bool has_unsaved)
{
	bool had_backups = d->may_have_backups;
	int before = d->error;
	int ret = dmt_disk_prepare_file(d);

	if (!ret && has_unsaved)
		ret = dmt_disk_complete(d);
	if (!ret)
		ret = dmt_disk_save(d, settle);
	d->error = ret;

	if (d->may_have_backups && (settle || !had_backups))
		dmt_disk_announce_backups(d);
	log_result(d, d->error != before);
	return d->error != before;
}

static void sleep_locked(struct dmt_disk *d, __u64 deadline)
{
	struct timespec at = { deadline / 1000000000, deadline % 1000000000 };

	pthread_cond_timedwait(&d->changed, &d->lock, &at);
}

static void pause_locked(struct dmt_disk *d, __u64 deadline)
{
	while (!d->stop && left_ms(deadline))
		sleep_locked(d, deadline);
}

static void look_for_file_locked(struct dmt_disk *d)
{
	d->busy = true;
	pthread_mutex_unlock(&d->lock);
	dmt_disk_look_for_file(d);
	pthread_mutex_lock(&d->lock);
	d->busy = false;
}

static void run_once_locked(struct dmt_disk *d)
{
	bool report = d->due, settle = d->stop || !left_ms(d->settle_at);
	bool has_unsaved = d->unsaved.store;

	d->due = false;
	if (settle)
		d->settle_at = deadline_in(SETTLE_MS);
	if (settle && !d->stop && !d->stored.snapshot.rev)
		look_for_file_locked(d);
	if (!d->offer.store)
		return;
	dmt_offer_copy(&d->taken, &d->offer);
	d->busy = true;
	pthread_mutex_unlock(&d->lock);
	report |= work(d, settle, has_unsaved);
	pthread_mutex_lock(&d->lock);
	d->busy = false;
	if (report && report_locked(d)) {
		d->due = true;
		pause_locked(d, deadline_in(RESEND_MS));
	}
}

static void *run(void *disk)
{
	struct dmt_disk *d = disk;

	if (d->is_open)
		dmt_disk_announce_backups(d);

	pthread_mutex_lock(&d->lock);
	while (!d->stop) {
		run_once_locked(d);
		if (d->error || (d->taken.voters.flags & DMT_NOSYNC && has_stored_epoch(d)))
			pause_locked(d, deadline_in(NOSYNC_MS));
		while ((!d->due || d->in_flight) && !d->stop && left_ms(d->settle_at))
			sleep_locked(d, d->settle_at);
	}
	run_once_locked(d);
	pthread_mutex_unlock(&d->lock);
	return NULL;
}

/* ---- opening and closing ---- */

static void destroy(struct dmt_disk *d)
{
	dmt_arena_put(d->offer.snapshot.arena);
	dmt_arena_put(d->taken.snapshot.arena);
	dmt_arena_put(d->stored.snapshot.arena);
	dmt_arena_put(d->unsaved.snapshot.arena);
	dmt_notice_withdraw(&d->notice);
	if (d->is_open)
		dmt_file_close(&d->file);
	free(d);
}

int dmt_disk_open(struct dmt_disk **disk, struct dmt_link *link, const struct dmring_table_opts *o)
{
	struct dmt_disk *d = calloc(1, sizeof(*d));
	int ret;

	if (!d)
		return dmring_fail(-ENOMEM, "cannot open the table: out of memory");
	d->link = link;
	d->log = o->log;
	d->log_arg = o->log_arg;
	d->settle_at = deadline_in(0);
	pthread_mutex_init(&d->lock, NULL);
	dmt_cond_init(&d->changed);
	ret = dmt_disk_load(d, o) ?: dmt_start_thread(&d->thread, run, d);
	if (ret)
		destroy(d);
	else
		*disk = d;
	return ret;
}

int dmt_disk_close(struct dmt_disk *d)
{
	int ret;

	pthread_mutex_lock(&d->lock);
	d->stop = true;
	pthread_cond_signal(&d->changed);
	pthread_mutex_unlock(&d->lock);
	pthread_join(d->thread, NULL);
	ret = d->error;
	if (ret)
		dmring_fail(ret, "%s lacks the latest changes: %s", d->path, d->file.why);
	destroy(d);
	return ret;
}

/* ---- the replica's thread ---- */

void dmt_disk_offer(struct dmt_disk *d, const struct dmt_state *s, __u64 session)
{
	const struct dmt_revision *head = dmt_journal_head(&s->store.journal);
	struct dmt_offer *offer = &d->offer;
	bool due;

	pthread_mutex_lock(&d->lock);
	due = offer->store != s->store.id || offer->snapshot.rev->position != head->position ||
	      offer->voters.flags != s->voters.flags || d->session != session ||
	      offer->snapshot.arena != dmt_state_arena(s);
	dmt_snapshot_set(&offer->snapshot, dmt_state_arena(s), head);
	offer->store = s->store.id;
	memcpy(&offer->voters, &s->voters, dmt_voters_size(&s->voters));
	d->in_flight &= d->session == session;
	d->session = session;
	d->due |= due;
	due = d->due && !d->in_flight;
	pthread_mutex_unlock(&d->lock);
	if (due)
		pthread_cond_signal(&d->changed);
}

/* With nosync, commits are acknowledged before any disk has them. */
static bool lacks_acknowledged_locked(const struct dmt_disk *d)
{
	return d->offer.store && d->offer.voters.flags & DMT_NOSYNC &&
	       d->offer.voters.flags & DMT_READABLE &&
	       (d->stored.store != d->offer.store ||
		d->stored.snapshot.rev->version != d->offer.snapshot.rev->version);
}

void dmt_disk_switch(struct dmt_disk *d, const struct dmt_state *s)
{
	pthread_mutex_lock(&d->lock);
	if (!d->unsaved.store && lacks_acknowledged_locked(d) &&
	    dmt_origin(d->offer.snapshot.rev)->id != s->origin.id)
		dmt_offer_copy(&d->unsaved, &d->offer);
	pthread_mutex_unlock(&d->lock);
}

void dmt_disk_reported(struct dmt_disk *d)
{
	pthread_mutex_lock(&d->lock);
	d->in_flight = false;
	pthread_mutex_unlock(&d->lock);
}

void dmt_disk_withdraw(struct dmt_disk *d)
{
	pthread_mutex_lock(&d->lock);
	d->session = 0;
	pthread_mutex_unlock(&d->lock);
}

void dmt_disk_bid(struct dmt_disk *d, struct dmt_bid *bid, struct dmt_snapshot *snapshot)
{
	pthread_mutex_lock(&d->lock);
	dmt_disk_describe_locked(d, bid);
	dmt_snapshot_set(snapshot, d->stored.snapshot.arena, d->stored.snapshot.rev);
	pthread_mutex_unlock(&d->lock);
}

__u64 dmt_disk_record(struct dmt_disk *d)
{
	bool is_gone;

	pthread_mutex_lock(&d->lock);
	is_gone = d->floor.position && !d->stored.snapshot.rev;
	pthread_mutex_unlock(&d->lock);
	return is_gone ? DMT_STAGE_STORED : DMT_STAGE_UNKEPT;
}

void dmt_disk_resume(struct dmt_disk *d, struct dmt_snapshot snapshot, const struct dmt_state *s)
{
	struct dmt_arena *arena = dmt_state_arena(s);
	const struct dmt_revision *first = dmt_get(&arena->header->first);

	pthread_mutex_lock(&d->lock);
	if (!d->busy && snapshot.rev && d->stored.snapshot.rev == snapshot.rev &&
	    first->seq == snapshot.rev->seq && d->file.synced.length) {
		dmt_snapshot_set(&d->stored.snapshot, arena, first);
		d->stored.store = s->store.id;
		d->offer.store = 0;
	}
	pthread_mutex_unlock(&d->lock);
}
