// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The writes of a keeper's disk thread to its table file and its floor file
 *
 * d->taken is the state to store, and d->stored is the state that the table file holds. If the
 * revisions between the two are still in memory, they are appended. Otherwise the file is
 * rewritten. The floor file records how far the table file has got, so that a lost or old file is
 * noticed.
 * A revision is a snapshot of the table, with the changes since the previous one (store/arena.h).
 */
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/text/table-status.h"
#include "disk.h"

#define LOG_MIN	(4 << 20)	/* bytes that are appended before a rewrite, at least */
#define REWRITE_NOW	1	/* a value of dmt_disk.rewrite_at that every file exceeds */
#define STEP_MS	500	/* a change of the wall clock that counts as a step */
#define SHRINK_MS	60000	/* between attempts to shrink the file, which may lack the space */

void dmt_offer_copy(struct dmt_offer *to, const struct dmt_offer *from)
{
	dmt_snapshot_set(&to->snapshot, from->snapshot.arena, from->snapshot.rev);
	to->store = from->store;
	memcpy(&to->voters, &from->voters, dmt_voters_size(&from->voters));
}

void dmt_disk_describe_locked(const struct dmt_disk *d, struct dmt_bid *bid)
{
	const struct dmt_revision *rev = d->stored.snapshot.rev;

	bid->flags = DMT_KEEPS | DMT_DISK | d->flags;
	bid->id = rev ? dmt_origin(rev)->id : 0;
	bid->version = rev ? rev->version : 0;
	bid->floor = d->floor.version;
	bid->voters = d->stored.voters;
}

static int set_floor(struct dmt_disk *d, struct dmt_floor floor, bool sync)
{
	int ret = dmt_floor_write(&d->file, &floor, sync);

	d->floor_unsynced = ret || !sync;
	pthread_mutex_lock(&d->lock);
	d->floor = ret ? d->floor : floor;
	pthread_mutex_unlock(&d->lock);
	return ret;
}

static int promise(struct dmt_disk *d)
{
	const struct dmt_revision *rev = d->stored.snapshot.rev;
	struct dmt_floor floor = dmt_floor_promised(d->floor, &d->stored.voters,
						    rev ? rev->version : 0,
						    d->taken.voters.began);

	return set_floor(d, floor, true);
}

static int raise_floor(struct dmt_disk *d, bool sync)
{
	struct dmt_floor floor = dmt_floor_raised(d->floor, &d->stored.voters,
						  d->stored.snapshot.rev->version);

	if (!memcmp(&floor, &d->floor, sizeof(floor)) && !(sync && d->floor_unsynced))
		return 0;
	return set_floor(d, floor, sync);
}

/* Returns the last revision in @arena up to @seq, or NULL if the arena has only later ones. */
static const struct dmt_revision *seek(const struct dmt_arena *arena, __u64 seq)
{
	const struct dmt_revision *next, *rev = dmt_load(&arena->header->first);

	if (rev->seq > seq)
		return NULL;
	while ((next = dmt_load(&rev->next)) && next->seq <= seq)
		rev = next;
	return rev;
}

/*
 * Sets @part to the revisions after d->stored up to d->taken. After a compaction they span two
 * arenas. Returns false if some of them are no longer in memory.
 */
static bool find_revisions(const struct dmt_disk *d, struct dmt_encoder part[2])
{
	const struct dmt_snapshot *from = &d->stored.snapshot, *to = &d->taken.snapshot;

	if (d->stored.store != d->taken.store)
		return false;
	part[0] = (struct dmt_encoder){ .dialect = DMT_FOR_FILE, .rev = from->rev };
	part[0].last = from->arena == to->arena ? from->rev : dmt_load(&from->arena->header->head);
	part[1] = (struct dmt_encoder){ .dialect = DMT_FOR_FILE, .last = to->rev };
	part[1].rev = from->arena == to->arena ? from->rev : seek(to->arena, part[0].last->seq);
	return part[1].rev;
}

static int append(struct dmt_disk *d, struct dmt_encoder part[2])
{
	struct dmt_file *f = &d->file;

	return dmt_file_begin(f, false) ?: dmt_file_add(f, &part[0]) ?: dmt_file_add(f, &part[1]) ?:
	       dmt_file_end(f, d->taken.snapshot.rev, &d->taken.voters, NULL);
}

static bool needs_backup(const struct dmt_disk *d)
{
	const struct dmt_revision *rev = d->taken.snapshot.rev;
	const struct dmt_voters *voters = &d->taken.voters;
	__u64 id = dmt_origin(rev)->id;
	struct dmt_bid stored;

	dmt_disk_describe_locked(d, &stored);
	return dmt_is_superseded(&stored, id, rev->version, voters) &&
	       dmt_loses_data(d->file.name, d->stored.snapshot.rev, rev,
			      dmt_last_shared(&stored, id, rev->version, voters));
}

/* Returns the suffix under which a rewrite must preserve the old file, or NULL to discard it. */
static const char *find_suffix(const struct dmt_disk *d)
{
	if (d->flags & DMT_DAMAGED)
		return "damaged";
	if (d->stored.store != d->taken.store && needs_backup(d))
		return DMT_SUPERSEDED;
	return NULL;
}

static int rewrite(struct dmt_disk *d)
{
	const struct dmt_revision *rev = d->taken.snapshot.rev;
	struct dmt_encoder all = { .dialect = DMT_FOR_FILE, .root = dmt_root(rev) };
	const char *suffix = find_suffix(d);
	struct dmt_file *f = &d->file;
	char aside[PATH_MAX + 32];
	unsigned int n = 0;
	int ret;

	do {
		snprintf(aside, sizeof(aside), "%s.%s-%u", f->path, suffix ?: "", ++n);
	} while (suffix && !access(aside, F_OK));

	if (suffix && !(d->flags & DMT_DAMAGED)) {
		d->may_have_backups = true;
		ret = dmt_file_trim(f);
		if (ret)
			return ret;
	}

	ret = dmt_file_begin(f, true) ?: dmt_file_add(f, &all) ?:
	      dmt_file_end(f, rev, &d->taken.voters, suffix ? aside : NULL);
	if (!ret && d->flags & DMT_DAMAGED)
		dmt_disk_log(d, "the damaged file is now %s", aside);
	else if (!ret && suffix)
		dmt_disk_log(d, "the table started without this host's data, which is now in %s",
			     aside);
	return ret;
}

/* Commits stall while a majority of the keepers rewrites, so each keeper picks a random length. */
static void plan_rewrite(struct dmt_disk *d)
{
	__u64 log = MAX(d->file.synced.length, LOG_MIN);

	d->rewrite_at = d->file.synced.length + log + dmt_random() % log;
}

/* A rewrite that only compacts the file may fail, as on a nearly full disk. Then append instead. */
static int write_taken(struct dmt_disk *d)
{
	struct dmt_file *f = &d->file;
	struct dmt_encoder part[2];
	bool continues = find_revisions(d, part), is_long = d->rewrite_at < f->synced.length;
	__u64 length = f->synced.length;
	int ret = -EAGAIN;

	if (!continues || (is_long && d->rewrite_at))
		ret = rewrite(d);
	if (ret && f->synced.length != length) {
		/* The file was replaced, but its directory was not synced. Rewrite it again. */
		d->rewrite_at = REWRITE_NOW;
		return ret;
	}
	if (!continues || is_long)
		plan_rewrite(d);
	return ret && continues ? append(d, part) : ret;
}

static void set_stored(struct dmt_disk *d, const struct dmt_offer *offer)
{
	pthread_mutex_lock(&d->lock);
	if (offer) {
		dmt_offer_copy(&d->stored, offer);
		d->flags = 0;
	} else {
		d->stored.store = 0;
	}
	pthread_mutex_unlock(&d->lock);
}

/* Returns true if this keeper had stored the table before a restore that may have lost commits. */
static bool follows_salvage(const struct dmt_disk *d)
{
	const struct dmt_voters *v = &d->taken.voters;

	return d->floor.position && d->floor.began < v->began && v->salvaged == v->began &&
	       !(v->flags & DMT_NOSYNC);
}

/* If somebody has deleted or changed the file, makes the next write a rewrite and returns true. */
static bool notice_loss(struct dmt_disk *d)
{
	if (!dmt_file_is_lost(&d->file))
		return false;
	dmt_disk_log(d, "%s was deleted or replaced; writing it again", d->file.path);
	set_stored(d, NULL);
	return true;
}

/* A file that has taken the place of this keeper's own may have other data, which need a backup. */
static int write_over(struct dmt_disk *d)
{
	int ret = dmt_file_is_replaced(&d->file) ? dmt_disk_reopen(d) : 0;

	return ret ?: write_taken(d);
}

/*
 * Check the file before writing, because the new commit would hide that somebody has changed it.
 * Check it again afterwards, because a commit to a deleted file must not be reported as stored.
 */
static int store(struct dmt_disk *d)
{
	int ret;

	if (d->stored.store == d->taken.store)
		notice_loss(d);
	ret = d->stored.store == d->taken.store ? write_taken(d) : write_over(d);
	if (!ret && notice_loss(d))
		ret = write_over(d);
	if (ret)
		return ret;
	if (follows_salvage(d))
		dmt_disk_log(d, "the table restarted without a majority of intact files; %s",
			     dmt_origin(d->taken.snapshot.rev)->resumed ?
			     "it may lack acknowledged commits" : "it is empty");
	set_stored(d, &d->taken);
	return 0;
}

/*
 * With @settle, the file is also written if only the voters' progress has changed. A restore uses
 * that record to notice when another keeper comes back with an old disk.
 */
static bool needs_writing(const struct dmt_disk *d, bool settle)
{
	const struct dmt_offer *from = &d->stored, *to = &d->taken;

	if (from->store != to->store ||
	    from->snapshot.rev->position != to->snapshot.rev->position ||
	    from->snapshot.arena != to->snapshot.arena || d->error || d->rewrite_at == REWRITE_NOW)
		return true;
	return settle && (memcmp(&from->voters, &to->voters, dmt_voters_size(&to->voters)) ||
			  dmt_file_is_lost(&d->file));
}

static int perform(struct dmt_disk *d, enum dmt_disk_action action)
{
	switch (action) {
	case DMT_PROMISE:
		return promise(d);
	case DMT_STORE:
		return store(d);
	case DMT_SETTLE:
		return dmt_file_settle(&d->file) ?: raise_floor(d, true);
	case DMT_RAISE:
		return raise_floor(d, false);
	default:
		/* A late write may have raised the floor past the new epoch, which is a promise. */
		return d->floor_unsynced ? set_floor(d, d->floor, true) : 0;
	}
}

static int save(struct dmt_disk *d, bool settle)
{
	bool behind = needs_writing(d, settle);
	enum dmt_disk_action action;
	int ret;

	do {
		action = dmt_next_action(&d->floor, &d->taken.voters, behind, settle);
		ret = perform(d, action);
		behind &= action != DMT_STORE;
	} while (!ret && action <= DMT_STORE);
	return ret;
}

static bool should_shrink(const struct dmt_disk *d)
{
	return d->file.synced.length > 3 * dmt_live_size(d->stored.snapshot.rev) + 2 * LOG_MIN &&
	       (!d->shrink_at || !left_ms(d->shrink_at));
}

/* The time in the header tells the next keeper for how long no keeper has run. */
static void stamp(struct dmt_disk *d)
{
	const struct dmt_node *root = dmt_root(d->stored.snapshot.rev);
	__u64 shift = dmt_clock_shift(DMT_FOR_FILE);
	bool has_stepped = d->stamped_shift && llabs((__s64)(shift - d->stamped_shift)) > STEP_MS;

	if ((has_stepped || (root && root->soonest != DMT_NEVER)) && dmt_file_stamp(&d->file))
		dmt_disk_log(d, "cannot record the time in %s: %s", d->file.path, d->file.why);
	else
		d->stamped_shift = shift;
}

int dmt_disk_complete(struct dmt_disk *d)
{
	struct dmt_offer next = d->taken;
	int ret;

	d->taken = d->unsaved;
	ret = store(d);
	d->taken = next;
	if (ret)
		return ret;

	pthread_mutex_lock(&d->lock);
	dmt_snapshot_set(&d->unsaved.snapshot, NULL, NULL);
	d->unsaved.store = 0;
	pthread_mutex_unlock(&d->lock);
	return 0;
}

int dmt_disk_save(struct dmt_disk *d, bool settle)
{
	int ret = save(d, settle);

	if (ret || !settle || d->stored.store != d->taken.store ||
	    d->file.in_header != d->file.synced.length)
		return ret;
	stamp(d);
	if (!should_shrink(d))
		return 0;
	d->rewrite_at = REWRITE_NOW;
	ret = save(d, settle);
	d->shrink_at = deadline_in(should_shrink(d) ? SHRINK_MS : 0);
	return ret;
}
