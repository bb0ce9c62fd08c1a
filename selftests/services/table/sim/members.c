// SPDX-License-Identifier: GPL-2.0-only
/*
 * Members. Each has a real struct dmt_replica, which runs the real election while it seeks the
 * table. A member that has the table only follows the steps of ring.c.
 */
#include <stdlib.h>

#include "common/text/table-status.h"
#include "sim.h"

static struct dmt_buf sent;	/* the JOIN, BID or FOUND that the running member has just sent */

static void renew_session(struct member *m)
{
	m->replica->broken = DMT_INTACT;
	dmt_replica_set_session(m->replica, ++w.sessions * MEMBERS + number_of(m));
}

void member_start(struct member *m, __u32 flags)
{
	struct dmring_table_opts options = {
		.flags = DMRING_TABLE_NOWAIT | (flags & DMT_CREATES ? DMRING_TABLE_MEMORY : 0) |
			 (flags & DMT_UNSYNCED ? DMRING_TABLE_NOSYNC : 0),
		.file = m->disk ? "simulated" : NULL,
	};

	trace("start %d with flags %#x", number_of(m), flags);
	*m = (struct member){
		.host = m->host, .disk = m->disk, .phase = SEEKING, .flags = flags,
		.link = { .name = "sim", .node = m->host, .network = true },
	};
	/* A link without a handle rejects sends. The stubs in system.c never read the handle. */
	m->link.ring = (struct dmring *)m;
	w.cached |= flags & DMT_UNSYNCED;
	w.running = m;
	if (dmt_replica_create(&m->replica, &m->link, &options))
		fail("member %d cannot start: %s", number_of(m), dmring_why());
	renew_session(m);
}

/* The disk thread is abandoned wherever it is, as by SIGKILL. */
void member_free(struct member *m)
{
	if (m->phase == DOWN)
		return;
	free(m->replica->disk);
	m->replica->disk = NULL;
	dmt_replica_destroy(m->replica);
	m->phase = DOWN;
}

void member_kill(struct member *m)
{
	if (m->phase != DOWN)
		trace("kill %d", number_of(m));
	ring_leave(m);
	member_free(m);
}

/* ---- with the table ---- */

/* For the checks: a replica without a disk keeps the published entries, with the latest voters. */
static void note_fallback(struct member *m, const struct step *step)
{
	const struct image *shown = &w.step[step->published].state;

	image_clear(&m->fallback);
	if (m->disk || !(step->state.voters.flags & DMT_READABLE))
		return;
	image_copy(&m->fallback, &step->state);
	m->fallback.id = shown->id;
	m->fallback.version = shown->version;
	m->fallback.commit = shown->commit;
}

static void follow(struct member *m, int count)
{
	struct dmt_replica *r = m->replica;
	struct step *step;

	m->cursor = MIN(m->cursor + count, m->end ?: w.steps);
	step = &w.step[m->cursor];
	check_reader(step);
	state_show(&r->state, &step->state, &w.step[step->published].state);
	if (r->disk)
		dmt_disk_offer(r->disk, &r->state, r->session);
	if (m->cursor != m->end)
		return;
	trace("member %d loses the table", number_of(m));
	m->phase = SEEKING;
	note_fallback(m, step);
	dmt_replica_reset(r, DMT_LOST, 0, NULL);
}

void member_go_live(struct member *m)
{
	m->phase = LIVE;
	m->cursor = w.steps;
	m->end = 0;
	m->replica->phase = DMT_LIVE;
	m->replica->state.store.id = ++w.copies;
	m->replica->bid = (struct dmt_bid){ 0 };
	dmt_snapshot_set(&m->replica->fallback, NULL, NULL);
}

/* ---- without the table ---- */

void member_see_view(struct member *m)
{
	struct dmring_ev view = {
		.what = DMRING_EV_VIEW, .arg2 = is_on_ring(m) ? DMRING_VIEW_QUORUM : 0,
	};

	if (m->phase == SEEKING)
		dmt_replica_deliver(m->replica, DMRING_REC_EVENT, DMT_BYTES(&view, sizeof(view)));
}

int member_send(struct dmt_bytes message)
{
	dmt_buf_add(&sent, message.data, message.len);
	return 0;
}

bool has_stored_table(const struct member *m)
{
	const struct dmt_voters *v = &w.step[m->cursor].state.voters;

	return m->phase == LIVE && v->flags & DMT_READABLE && dmt_voters_count(v, DMT_VOTES);
}

int dmt_status_survey(struct dmt_link *l, void (*fn)(const struct dmt_presence *p, void *arg),
		      void *arg)
{
	for_each_member(m) {
		if (is_on_ring(m))
			fn(&(struct dmt_presence){
				.session = m->replica->session, .node = m->host,
				.role = m->disk ? DMT_ROLE_KEEPER : DMT_ROLE_REPLICA,
				.loaded = m->phase == LIVE,
				.storage = has_stored_table(m) ? DMT_STATUS_STORED : 0,
			}, arg);
	}
	return 0;
}

typeof(dmt_recovery_found) __real_dmt_recovery_found, __wrap_dmt_recovery_found;

/* The winner calls this just before it sends FOUND, which the ring delivers at once. */
void __wrap_dmt_recovery_found(const struct dmt_ballot *ballot, const struct dmt_decision *decision,
			       __u64 now, struct dmt_voters *voters)
{
	__real_dmt_recovery_found(ballot, decision, now, voters);
	if (!w.running)
		return;		/* a directed case */
	if (++w.epochs == EPOCHS)
		fail("the elections do not end");
	for_each_member(m)
		m->has_bid = false;
	for (size_t i = 0; i < ballot->count; i++)
		member_of(ballot->bid[i])->has_bid = true;
	ring_end_table();
	w.epoch[w.epochs] = (struct epoch){ .began = voters->began };
	check_election(ballot, decision);
	ring_found(w.running, voters, decision->action);
}

/* A live table judges a replica by its JOIN, which says less than its BID. */
static void note_bid(struct member *m, const struct dmt_msg *msg)
{
	const struct dmt_revision *stored = m->replica->fallback.rev;

	m->record = w.record[m->host];
	if (m->disk || msg->type == DMT_JOIN)
		dmt_read_bid(msg, &m->bid);
	if (m->disk && stored)
		image_copy(&m->fallback, image_of(stored));
}

static void seek(struct member *m)
{
	struct dmt_msg msg;
	int ret;

	m->replica->patience_ms = m->flags & DMT_IMPATIENT ? 0 : -1;
	if (w.keepers & BIT(m->host))
		w.record[m->host] = dmt_record_reach(w.record[m->host], DMT_STAGE_CONFIGURED);
	sent.len = 0;
	ret = dmt_join_advance(m->replica);
	if (ret && ret != -EHOSTDOWN)
		fail("member %d gives up: %s", number_of(m), m->replica->why);
	if (dmt_parse(DMT_BYTES(sent.data, sent.len), &msg))
		return;		/* it has sent nothing */
	if (msg.type != DMT_FOUND)
		note_bid(m, &msg);
	for_each_member(to) {
		if (to->phase == SEEKING && is_on_ring(to))
			dmt_replica_deliver(to->replica, DMRING_REC_DATA,
					    DMT_BYTES(sent.data, sent.len));
	}
}

/* The live table answers the JOIN of @m. Its copy closes the round of all other members. */
static void answer_join(struct member *m)
{
	if (m->bid.id && dmt_must_give_way(&m->bid, head()->id, &head()->voters)) {
		trace_image("the table gives way to", number_of(m), &m->fallback);
		w.totals.provisional += !!w.epoch[w.epochs].durable;
		ring_end_table();
		return;
	}
	check_joiner(m);
	ring_join(m);
	for_each_member(other) {
		if (other->phase == SEEKING)
			dmt_round_open(&other->replica->round, 0);
	}
}

static bool has_donor(void)
{
	for_each_member(m) {
		if (w.listed & BIT(number_of(m)) && !m->stopped)
			return true;
	}
	return false;
}

void member_run(struct member *m, int count)
{
	if (m->stopped || m->phase == DOWN)
		return;
	w.running = m;
	if (m->replica->broken)
		renew_session(m);
	if (m->phase == LIVE)
		follow(m, count);
	else if (is_on_ring(m) && m->replica->attempt.placed && has_donor())
		answer_join(m);
	else if (is_on_ring(m))
		seek(m);
}
