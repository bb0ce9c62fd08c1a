// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Loading a keeper's files: at its start, and when they appear later
 *
 * The disk of a stored table may not be mounted yet. The keeper then creates no file until it has a
 * copy of the table, and keeps looking for the real one.
 */
#include <stdio.h>

#include "disk.h"

static int read_kept(struct dmt_loader *l, const struct dmring_table_kept *kept)
{
	struct dmring_entry e = { 0 };
	int ret = 0;

	if (kept->version > DMT_VERSION_MAX || kept->origin.began > DMT_VERSION_MAX ||
	    kept->origin.keepers > DMRING_HOSTS_MAX)
		return -EBADMSG;
	l->state->version = kept->version;
	l->state->origin = kept->origin;
	while (!ret && (ret = kept->next(&e, kept->arg)) > 0)
		ret = e.owner ? 0 : dmt_load_entry(l, &e);
	return ret ?: dmt_load_end(l);
}

int dmt_load_kept(struct dmt_state *s, const struct dmring_table_kept *kept)
{
	struct dmt_loader loader = { .state = s, .dialect = DMT_FOR_FILE, .has_origin = true };
	int ret = kept->origin.id ? read_kept(&loader, kept) : 0;

	if (ret)
		return dmring_fail(ret, "cannot load the stored table: %s", dmring_strerror(ret));
	s->voters.flags |= DMT_CONFIRMED;
	return 0;
}

static void take_loaded(struct dmt_disk *d, const struct dmt_state *s, struct dmt_floor floor,
			bool is_damaged)
{
	struct dmt_arena *arena = dmt_state_arena(s);

	pthread_mutex_lock(&d->lock);
	d->floor = floor;
	d->flags = is_damaged ? DMT_DAMAGED : 0;
	if (arena && !is_damaged) {
		dmt_snapshot_set(&d->stored.snapshot, arena, dmt_published(arena));
		d->stored.voters = s->voters;
		d->flags = dmt_is_outdated(&floor, &s->voters, s->version) ? DMT_OUTDATED : 0;
	}
	pthread_mutex_unlock(&d->lock);
}

static int read_file(struct dmt_disk *d, struct dmt_state *s, bool *is_damaged)
{
	int ret = dmt_sync_before_reading(d->file.synced.fd, d->file.path);

	ret = ret ? dmt_file_fail(&d->file, ret, NULL) : dmt_file_load(&d->file, s);
	if (ret != -EBADMSG)
		return ret;

	*is_damaged = true;
	dmt_disk_log(d, "%s is damaged (%s); waiting for a copy from another replica", d->path,
		     d->file.why);
	return 0;
}

static int read_instead(struct dmt_disk *d, struct dmt_state *s,
			const struct dmring_table_kept *kept)
{
	int ret = dmt_load_kept(s, kept);

	return ret ? dmt_file_fail(&d->file, ret, dmring_why()) : 0;
}

/* With @kept or @is_damaged, the table file is not read. After a failure, it is closed. */
static int load(struct dmt_disk *d, const struct dmring_table_kept *kept, bool is_damaged)
{
	struct dmt_floor floor;
	struct dmt_state s;
	int ret;

	dmt_state_init(&s);
	d->loaded = dmt_file_signature(d->path);
	ret = dmt_file_open(&d->file, d->path, d->link->name, true) ?:
	      dmt_floor_read(&d->file, &floor);

	if (!ret && !is_damaged && !kept)
		ret = read_file(d, &s, &is_damaged);
	else if (!ret && !is_damaged)
		ret = read_instead(d, &s, kept);

	if (ret)
		dmt_file_close(&d->file);
	else
		take_loaded(d, &s, floor, is_damaged);
	d->is_open = !ret;
	dmt_state_clear(&s);
	return ret;
}

int dmt_disk_load(struct dmt_disk *d, const struct dmring_table_opts *o)
{
	bool is_damaged = o->flags & DMRING_TABLE_DAMAGED;
	int ret;

	if (snprintf(d->path, sizeof(d->path), "%s", o->file) >= (int)sizeof(d->path))
		return dmring_fail(-ENAMETOOLONG, "the path of the table's file is too long");

	if (dmt_record_stage(d->link->record) == DMT_STAGE_STORED && !o->kept && !is_damaged &&
	    dmt_file_is_missing(d->path)) {
		dmt_disk_log(d, "%s is missing; waiting for it, or for a copy from another replica",
			     d->path);
		return 0;
	}

	ret = load(d, o->kept, is_damaged);
	return ret ? dmring_fail(ret, "cannot open %s: %s", d->path, d->file.why) : 0;
}

int dmt_disk_reopen(struct dmt_disk *d)
{
	int ret;

	if (d->is_open)
		dmt_file_close(&d->file);

	ret = load(d, NULL, false);
	d->may_have_backups = !ret;
	return ret;
}

int dmt_disk_prepare_file(struct dmt_disk *d)
{
	if (d->is_open && (d->stored.snapshot.rev || dmt_file_signature(d->path) == d->loaded))
		return 0;
	return dmt_disk_reopen(d);
}

/* The file must be the same twice, because somebody may still be copying it or its floor file. */
void dmt_disk_look_for_file(struct dmt_disk *d)
{
	__u64 before = d->seen;

	d->seen = dmt_file_signature(d->path);
	if (!d->seen || d->seen != before || d->seen == d->loaded)
		return;

	if (dmt_disk_reopen(d))
		dmt_disk_log(d, "cannot open %s: %s", d->path, d->file.why);
	else if (d->stored.snapshot.rev)
		dmt_disk_log(d, "%s is back", d->path);
}
