// SPDX-License-Identifier: GPL-2.0-only
/*
 * The ring's order, and the state machine of state/sessions.c without the entries
 */
#include "sim.h"

#define VIEW_GAP	0x100000

void trace_image(const char *what, int number, const struct image *i)
{
	const struct dmt_voters *v = &i->voters;
	const struct dmt_voter *k;

	if (!w.trace)
		return;
	printf("# %s %d: table %d epoch %d id %llu commit %d", what, number, table_of(i), i->epoch,
	       i->id, i->commit);
	printf(" version +%llu position +%llu durable +%llu flags %#x", i->version - v->began,
	       position_of(i) - v->began, v->durable ? v->durable - v->began : 0, v->flags);
	dmt_for_each_voter(k, v)
		printf(" %u:%#x+%llu", k->node, k->flags, k->stored ? k->stored - v->began : 0);
	printf("\n");
}

static struct image *begin_step(void)
{
	struct step *step = &w.step[++w.steps];

	if (w.steps == STEPS)
		fail("the table does not come to rest");
	step->published = step[-1].published;
	step->durable = step[-1].durable;
	image_copy(&step->state, &step[-1].state);
	return &step->state;
}

/* What the configuration promises, whatever DMT_NOSYNC says */
static bool promises_durability(const struct image *s)
{
	const struct dmt_voter *k;

	dmt_for_each_voter(k, &s->voters) {
		if (k->flags & DMT_VOTES && !(s->async & BIT(k->node)))
			return true;
	}
	return false;
}

static void end_step(const char *what, int number)
{
	struct step *step = &w.step[w.steps];
	const struct epoch *e = &w.epoch[w.epochs];
	__u64 visible = dmt_voters_visible(&step->state.voters);

	for (int i = step->published + 1; i <= w.steps; i++) {
		const struct image *shown = &w.step[i].state;

		if (position_of(shown) > visible)
			break;
		step->published = i;
		if (promises_durability(&step->state) &&
		    position_of(shown) != position_of(&w.step[i - 1].state) &&
		    (e->lossless || shown->version > e->began))
			step->durable = shown->commit;
	}
	trace_image(what, number, &step->state);
}

static void list_keepers(struct image *s)
{
	s->version++;
	dmt_voters_clear_presence(&s->voters);
	for_each_host(h) {
		if (w.listed & BIT(h))
			dmt_voters_add(&s->voters, h, DMT_PRESENT);
	}
}

static void note_option(struct image *s, const struct member *m)
{
	s->async = (s->async & ~BIT(m->host)) | (m->flags & DMT_UNSYNCED ? BIT(m->host) : 0);
}

void ring_join(struct member *m)
{
	struct dmt_voter keeper = { m->host, m->flags & DMT_UNSYNCED ? DMT_ASYNC : 0 };
	struct image *s = begin_step();

	w.listed |= BIT(number_of(m));
	if (m->disk) {
		bool same = dmt_is_same_table(&m->bid, s->id, &s->voters);

		dmt_voters_join(&s->voters, s->version, &keeper, same ? &m->bid.voters : NULL,
				w.hosts);
		note_option(s, m);
		list_keepers(s);
	}
	end_step("join", number_of(m));
	member_go_live(m);
}

void ring_found(struct member *m, const struct dmt_voters *voters, enum dmt_recovery_action action)
{
	struct image *s = begin_step();
	struct step *old = &w.step[w.steps];

	/* The first step is the restored state, with its old version. */
	image_clear(&old->state);
	if (action != DMT_CREATE)
		image_copy(&old->state, &m->fallback);
	old->published = w.steps;
	old->durable = 0;
	s = begin_step();
	memcpy(&s->voters, voters, dmt_voters_size(voters));
	s->version = voters->began;
	s->epoch = w.epochs;
	w.epoch[w.epochs].founded = s;
	/* Voters that the election appoints bring their options along. */
	for_each_host(h) {
		if (w.member[h].has_bid && action != DMT_RESTORE)
			note_option(s, &w.member[h]);
	}
	end_step("found", number_of(m));
	ring_join(m);
}

static void drop(struct member *m)
{
	w.listed &= ~BIT(number_of(m));
	m->end = w.steps;
	if (m->disk)
		m->disk->in_flight = 0;
}

void ring_end_table(void)
{
	for_each_member(m) {
		if (w.listed & BIT(number_of(m)))
			drop(m);
	}
}

/* Some of what the member has sent is still delivered. */
static void flush(struct member *m)
{
	while (m->disk && m->disk->in_flight && !one_in(3))
		ring_report(m);
}

static void remove_keeper(const struct member *m)
{
	if (!w.listed || !m->disk)
		return;
	list_keepers(begin_step());
	end_step("leave", number_of(m));
}

void ring_leave(struct member *m)
{
	if (!(w.listed & BIT(number_of(m))))
		return;
	flush(m);
	drop(m);
	remove_keeper(m);
}

void ring_view(unsigned int hosts)
{
	unsigned int gone = 0;

	w.quorum = hosts && (w.dynamic || 2 * __builtin_popcount(hosts) > w.hosts);
	w.view = hosts;
	trace("view %#x%s", hosts, w.quorum ? "" : " without quorum");
	for_each_member(m) {
		if (w.listed & BIT(number_of(m)) && !(w.quorum && hosts & BIT(m->host))) {
			flush(m);
			gone |= BIT(number_of(m));
		}
	}
	for_each_member(m) {
		if (gone & BIT(number_of(m)))
			drop(m);
		member_see_view(m);
	}
	if (!w.listed)
		return;
	begin_step()->version += VIEW_GAP;
	if (gone & ~BIT(HOSTS))
		list_keepers(head());
	end_step("view", hosts);
}

void ring_commit(void)
{
	struct image *s = begin_step();

	w.commit[++w.commits] = (struct commit){ s->commit, s->epoch, ++s->version };
	s->commit = w.commits;
	s->id = s->id ?: (__u64)w.commits;
	end_step("commit", w.commits);
}

void ring_report(struct member *m)
{
	struct disk *d = m->disk;
	struct image *s;

	if (!d || !d->in_flight)
		return;
	s = begin_step();
	dmt_voters_stored(&s->voters, s->version, d->sent[0].began, &d->sent[0].voter);
	memmove(d->sent, d->sent + 1, --d->in_flight * sizeof(*d->sent));
	end_step("report", m->host);
	dmt_disk_reported(m->replica->disk);
}

bool ring_forget(int host)
{
	struct image *s = begin_step();
	int ret = dmt_voters_forget(&s->voters, s->version, host);

	end_step(ret ? "cannot forget" : "forget", host);
	return !ret && !s->voters.joint_at;
}

__u64 ring_record(int host)
{
	for_each_host(h) {
		if (w.quorum && w.view & BIT(host) && w.view & BIT(h))
			w.record[host] = MAX(w.record[host], w.record[h]);
	}
	return w.record[host];
}
