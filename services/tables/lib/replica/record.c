// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * A replica's use of the table's record (common/text/table-record.h)
 *
 * ringd raises the record when a keeper's status shows a stored table. On a ring without ringd, the
 * keeper does that itself, if it may. The record must not say "stored" before a majority has the
 * table, or a crash would leave a new table waiting for files that never existed.
 */
#include <sys/param.h>

#include "common/text/table-status.h"
#include "replica.h"

/* A new durable table stores no commit for this long, unless ringd has written the record. */
#define RECORDER_MS	2000

int dmt_record_read(struct dmt_replica *r)
{
	struct dmt_ring_info info = { 0 };
	struct dmt_link *l = r->link;
	int ret;

	if (l->scope == DMRING_PROCESS)
		return 0;

	ret = dmt_ring_info(l->name, &info);
	if (ret)
		return ret;

	l->record = MAX(l->record, info.note);
	l->has_record = info.has_note;
	l->has_recorder = info.has_note && info.is_managed;
	if (!r->disk || !l->has_record || l->has_recorder || l->record == info.note)
		return 0;

	/* An unprivileged keeper on a ring without ringd has only its floor file as a record. */
	ret = dmt_ring_raise_note(l->name, l->record);
	return ret == -EPERM ? 0 : ret;
}

bool dmt_replica_is_stored(const struct dmt_replica *r)
{
	const struct dmt_voters *v = &r->state.voters;

	return r->phase == DMT_LIVE && v->flags & DMT_READABLE && dmt_voters_count(v, DMT_VOTES);
}

static bool is_unrecorded(const struct dmt_replica *r)
{
	return r->disk && r->link->has_record &&
	       dmt_record_stage(r->link->record) != DMT_STAGE_STORED && dmt_replica_is_stored(r);
}

/* The keeper has seen the table stored, so its own link need not learn that from the kernel. */
static int take_as_recorded(struct dmt_replica *r)
{
	__u64 before = r->link->record;
	int ret;

	r->link->record = dmt_record_reach(before, DMT_STAGE_STORED);
	ret = dmt_record_read(r);
	if (ret)
		r->link->record = before;
	return ret;
}

int dmt_record_update(struct dmt_replica *r)
{
	if (!is_unrecorded(r)) {
		r->record_by = 0;
		return 0;
	}

	if (r->link->has_recorder && !r->record_by && !r->was_written)
		r->record_by = deadline_in(RECORDER_MS);
	if (r->record_by && left_ms(r->record_by))
		return dmt_record_read(r) ?: -EAGAIN;
	return take_as_recorded(r);
}

/* The wait delays acknowledgements. If they do not depend on the disks, it only risks commits. */
bool dmt_record_is_awaited(const struct dmt_replica *r)
{
	return r->link->has_recorder && !r->was_written && is_unrecorded(r) &&
	       dmt_voters_wait_for_disks(&r->state.voters);
}

/* @any: some member has a table. @stored: one of them has a table with keepers. */
struct donors {
	bool any;
	bool stored;
};

static void count_donor(const struct dmt_presence *p, void *arg)
{
	struct donors *donors = arg;

	donors->any |= p->loaded;
	if (p->role == DMT_ROLE_KEEPER || p->storage == DMT_STATUS_STORED)
		donors->stored |= p->loaded;
}

int dmt_record_check_donors(struct dmt_replica *r)
{
	struct donors donors = { 0 };
	int ret;

	if (!r->disk || !(r->bid.flags & DMT_RECORDED) || r->bid.version)
		return 0;

	ret = dmt_status_survey(r->link, count_donor, &donors);
	if (ret || !donors.any || donors.stored)
		return ret;

	dmt_replica_explain(r,
			    "this keeper's file is missing or damaged, and only programs without a keeper have a table; mount its disk, put the file back, or stop them and run \"ringctl table reset %s\"",
			    r->link->name);
	return -EHOSTDOWN;
}
