// SPDX-License-Identifier: GPL-2.0-only
/*
 * A keeper's files and its disk thread, as in keeper/disk.c and keeper/save.c, one write at a time
 */
#include "sim.h"

/* The voters pass through their encoding, as they do in a file. */
static void reload(struct dmt_voters *voters)
{
	struct dmt_buf b = { 0 };
	struct dmt_reader r;

	dmt_voters_write(&b, voters);
	r = (struct dmt_reader){ .at = b.data, .left = b.len };
	if (!dmt_voters_read(&r, voters) || r.left)
		fail("the stored voters cannot be read");
	dmt_buf_free(&b);
}

void disk_open(struct disk *d)
{
	reload(&d->file.voters);
	d->synced = d->floor;
	d->flags = d->damaged ? DMT_DAMAGED : 0;
	if (d->file.version && dmt_is_outdated(&d->floor, &d->file.voters, d->file.version))
		d->flags = DMT_OUTDATED;
	d->stored = 0;
	d->copy = 0;
}

static void store(struct disk *d, const struct image *taken)
{
	struct dmt_bid old;
	bool aside;

	check_store(taken);
	if (d->stored != d->copy && d->file.version) {
		bid_describe(&old, &d->file);
		aside = dmt_is_superseded(&old, taken->id, taken->version, &taken->voters);
		check_replacement(&d->file, taken, aside);
	}
	if (d->debt.table != table_of(taken))
		d->debt = (struct debt){ .table = table_of(taken), .promised = d->debt.promised };
	d->touched |= d->floor.began > taken->voters.began;
	image_copy(&d->file, taken);
	d->stored = d->copy;
	d->behind = false;
	d->damaged = false;
	d->flags = 0;
	trace_image("disk", d - w.disk, taken);
}

/* On a full disk, only a floor that exists can be written. */
static int perform(struct disk *d)
{
	const struct image *taken = &w.step[d->taken].state;

	if (d->action != DMT_REST && d->full && (d->action == DMT_STORE || !d->floor.version))
		return -ENOSPC;
	if (d->action == DMT_STORE)
		store(d, taken);
	else if (d->action == DMT_PROMISE)
		d->floor = dmt_floor_promised(d->floor, &d->file.voters, d->file.version,
					      taken->voters.began);
	else if (d->action != DMT_REST)
		d->floor = dmt_floor_raised(d->floor, &d->file.voters, d->file.version);
	if (d->action == DMT_PROMISE || d->action == DMT_SETTLE)
		d->synced = d->floor;
	d->touched &= d->action != DMT_SETTLE;
	return 0;
}

static void note_debt(struct disk *d, const struct report *r)
{
	if (!r->voter.error && r->began > d->debt.promised)
		d->debt.promised = r->began;
	if (!r->voter.stored)
		return;
	d->debt.began = r->began;
	d->debt.mark = r->voter.stored;
}

static void report(struct member *m, int error)
{
	struct disk *d = m->disk;
	struct report r = {
		.began = w.step[d->taken].state.voters.began,
		.voter = { m->host, 0, -error, d->stored == d->copy ? mark_of(&d->file) : 0 },
	};

	d->taken = 0;
	if (m->phase != LIVE || m->copy != d->copy || !memcmp(&r, &d->last, sizeof(r)))
		return;
	note_debt(d, &r);
	d->last = r;
	if (!m->end)
		d->sent[d->in_flight++] = r;
}

static void take(struct member *m, bool settle)
{
	const struct image *offer = &w.step[m->cursor].state;
	size_t size = dmt_voters_size(&offer->voters);
	struct disk *d = m->disk;

	if (d->copy != m->copy)
		d->last.began = 0;
	d->taken = m->cursor;
	d->copy = m->copy;
	d->settle = settle;
	d->behind = d->stored != d->copy || mark_of(&d->file) != mark_of(offer) ||
		    (settle && memcmp(&d->file.voters, &offer->voters, size));
}

/* The thread goes on with its last offer after the replica has lost the table. */
bool disk_run(struct member *m, bool settle)
{
	struct disk *d = m->disk;
	int error;

	if (!d || m->phase == DOWN || !m->cursor || d->slow || d->in_flight == REPORTS)
		return false;
	if (d->taken) {
		error = perform(d);
		if (error || d->action > DMT_STORE) {
			report(m, error);
			return false;
		}
	} else {
		take(m, settle);
	}
	d->action = dmt_next_action(&d->floor, &w.step[d->taken].state.voters, d->behind, d->settle);
	return true;
}

void disk_interrupt(struct member *m)
{
	if (m->disk->taken && one_in(2))
		perform(m->disk);
	m->disk->taken = 0;
}

void disk_lose_power(struct disk *d)
{
	if (one_in(2))
		d->floor = d->synced;
	d->synced = d->floor;
}
