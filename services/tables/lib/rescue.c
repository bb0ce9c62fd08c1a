// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Backups of a superseded table that no keeper was storing
 *
 * Such a table exists only in the memory of its handles. When a handle moves on to a different
 * table, as after a merge of two rings, it writes the old one to a private temporary directory.
 * It shows a notice until the file is moved, or the handle is closed.
 *
 * A table that is restored from a handle's memory lacks the commits that only closed handles had.
 * Nobody can tell whether there were any, so the program learns of each such restore.
 */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/text/table-status.h"
#include "table.h"

#define CHECK_MS	1000

/**
 * struct dmt_rescue - one superseded table; belongs to the table's thread
 * @next: an earlier one, or NULL
 * @table: holds the contents until they are written
 * @notice: see dmt_notice_show()
 * @check_at: when to write or look for the file next (ns)
 * @base: the file's path without its suffix; empty until its directory exists
 */
struct dmt_rescue {
	struct dmt_rescue *next;
	struct dmt_snapshot table;
	struct dmring *notice;
	__u64 check_at;
	char base[PATH_MAX + DMRING_NAME_SIZE];
};

/* Unlike /tmp, /var/tmp survives a reboot. But a systemd unit with PrivateTmp= loses its own. */
static const char *temporary_directory(void)
{
	const char *dir = secure_getenv("STATE_DIRECTORY");

	/* It may be a list, or belong to the user of a parent process. */
	if (!dir || access(dir, W_OK))
		dir = secure_getenv("TMPDIR");

	return dir && *dir == '/' ? dir : "/var/tmp";
}

static bool is_kept(struct dmt_arena *arena)
{
	struct dmt_bid old = { 0 };

	dmt_arena_voters(arena, &old.voters);
	return dmt_is_durable(&old) || dmt_voters_count(&old.voters, DMT_VOTES | DMT_PRESENT);
}

static bool needs_rescue(const struct dmring_table *t, const struct dmt_revision *live)
{
	const struct dmt_revision *old = dmt_published(t->arena);
	const struct dmring_table_origin *now = dmt_origin(live);

	if (is_kept(t->arena))
		return false;
	if (dmt_origin(old)->id != now->id)
		return (t->link.network || t->link.rejoined_at) &&
		       dmt_loses_data(t->link.name, old, live, 0);

	/* This handle has returned too late, and others have restored an older state. */
	return t->link.rejoined_at && now->began != dmt_origin(old)->began &&
	       now->resumed < old->version && dmt_loses_data(t->link.name, old, live, now->resumed);
}

/* An unwritten table that gives way to another one has lost nothing, unless its ring was lost. */
static bool may_lack_commits(const struct dmring_table *t, struct dmt_arena *next)
{
	const struct dmring_table_origin *old = dmt_origin(dmt_published(t->arena));
	const struct dmring_table_origin *now = dmt_origin(dmt_published(next));

	if (now->began == old->began || is_kept(t->arena) || is_kept(next))
		return false;
	return t->link.rejoined_at || (old->id && old->id == now->id);
}

static void report_loss(struct dmring_table *t, const char *text)
{
	store_relaxed(&t->losses, t->losses + 1);

	pthread_mutex_lock(&t->watch_lock);
	if (t->log)
		t->log(text, t->log_arg);
	pthread_mutex_unlock(&t->watch_lock);
}

static void report_restore(struct dmring_table *t)
{
	char text[DMT_WHY_SIZE];

	snprintf(text, sizeof(text),
		 "table \"%s\" may have lost commits: it has no keeper, and was restored from memory; to store it on disk, run \"ringctl table keep %s FILE\"",
		 t->link.name, t->link.name);
	report_loss(t, text);
}

static void report_backup(struct dmring_table *t, const struct dmt_rescue *r)
{
	char backup[sizeof(r->base) + 32] = "not written yet; see \"ringctl health\"";
	char text[sizeof(backup) + DMT_WHY_SIZE];

	if (!r->table.rev)
		snprintf(backup, sizeof(backup), DMT_BACKUP_FORMAT, r->base, 1);
	snprintf(text, sizeof(text),
		 "table \"%s\" has lost commits: it had no keeper, and was replaced; the backup is %s",
		 t->link.name, backup);
	report_loss(t, text);
}

int dmt_rescue_begin(struct dmring_table *t, struct dmt_arena *next)
{
	struct dmt_rescue *r;

	if (!t->arena)
		return 0;

	if (!needs_rescue(t, dmt_published(next))) {
		if (may_lack_commits(t, next))
			report_restore(t);
		return 0;
	}

	r = calloc(1, sizeof(*r));
	if (!r)
		return -ENOMEM;

	dmt_snapshot_set(&r->table, t->arena, dmt_published(t->arena));
	r->next = t->session.rescues;
	t->session.rescues = r;
	dmt_rescue_update(t);
	report_backup(t, r);
	return 0;
}

static int make_directory(struct dmt_rescue *r, const char *name)
{
	char dir[PATH_MAX];

	snprintf(dir, sizeof(dir), "%s/dmring-XXXXXX", temporary_directory());
	if (!mkdtemp(dir))
		return -errno;

	snprintf(r->base, sizeof(r->base), "%s/%s", dir, name);
	return 0;
}

/* Writes the file if that is still due. Returns 0 if it exists, 1 if it was moved, or -errno. */
static int ensure_file(struct dmt_rescue *r, const char *name)
{
	int ret = *r->base ? 0 : make_directory(r, name);
	char path[sizeof(r->base) + 32];

	if (ret)
		return ret;

	snprintf(path, sizeof(path), DMT_BACKUP_FORMAT, r->base, 1);
	if (!r->table.rev)
		return access(path, F_OK) && errno == ENOENT;

	ret = dmt_backup_write(r->table, name, path);
	if (!ret)
		dmt_snapshot_set(&r->table, NULL, NULL);
	else if (ret == -ENOENT)
		*r->base = '\0';
	return ret;
}

/* Returns false once the file has been moved. The next check repeats whatever has failed. */
static bool check(struct dmt_rescue *r, const struct dmt_link *l)
{
	int ret;

	if (now_ns() < r->check_at)
		return true;

	ret = ensure_file(r, l->name);
	if (ret > 0)
		return false;

	dmt_notice_show(&r->notice, l, ret ? temporary_directory() : r->base, 1, ret);
	r->check_at = deadline_in(CHECK_MS);
	return true;
}

static void drop(struct dmt_rescue **at)
{
	struct dmt_rescue *r = *at;

	*at = r->next;
	dmt_notice_withdraw(&r->notice);
	dmt_arena_put(r->table.arena);
	free(r);
}

void dmt_rescue_update(struct dmring_table *t)
{
	struct dmt_rescue **at = &t->session.rescues;

	while (*at) {
		if (check(*at, &t->link))
			at = &(*at)->next;
		else
			drop(at);
	}
}

void dmt_rescue_end(struct dmring_table *t)
{
	while (t->session.rescues)
		drop(&t->session.rescues);
}
