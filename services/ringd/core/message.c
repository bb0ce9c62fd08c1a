// SPDX-License-Identifier: GPL-2.0-or-later
/* Encoding and decoding of reports, requests and the meter's messages */
#include "report.h"

/* Constants in each report. Release 1.4 takes a host that lacks them for an older one. */
#define AUTH_REQUIRED	3
#define MOVES_SEQUENCER	1

/* The same functions encode and decode, so the two directions cannot diverge. */
struct codec {
	u8 *at;
	u8 *end;
	bool decoding;
	bool bad;
};

static inline u64 number(struct codec *w, u64 value, u32 bytes)
{
	u8 word[8] = { 0 };

	if (w->bad || w->end - w->at < (ptrdiff_t)bytes) {
		w->bad = true;
		return 0;
	}
	if (w->decoding) {
		memcpy(word, w->at, bytes);
		value = get_unaligned_le64(word);
	} else {
		put_unaligned_le64(value, word);
		memcpy(w->at, word, bytes);
	}
	w->at += bytes;
	return value;
}

/* An integer field of @size bytes in memory and @bytes on the wire */
static inline void field(struct codec *w, void *x, size_t size, u32 bytes)
{
	u64 value = 0;

	if (!w->decoding)
		value = size == 1 ? *(u8 *)x : size == 2 ? *(u16 *)x : size == 4 ? *(u32 *)x :
			*(u64 *)x;
	value = number(w, value, bytes);
	if (size == 1)
		*(u8 *)x = value;
	else if (size == 2)
		*(u16 *)x = value;
	else if (size == 4)
		*(u32 *)x = value;
	else
		*(u64 *)x = value;
}

#define NUMBER(w, x, bytes)	field(w, &(x), sizeof(x), bytes)

static void flag(struct codec *w, bool *x)
{
	*x = number(w, !w->decoding && *x, 1);
}

/* The length of a list with at most one entry per host */
static void hosts(struct codec *w, u16 *count)
{
	NUMBER(w, *count, 2);
	if (*count > DMRING_HOSTS_MAX) {
		w->bad = true;
		*count = 0;
	}
}

static void view(struct codec *w, struct dmring_view *v)
{
	u16 i;

	NUMBER(w, v->number, 4);
	w->bad |= !v->number;
	flag(w, &v->quorum);
	NUMBER(w, v->base, 8);
	hosts(w, &v->count);
	for (i = 0; i < v->count; i++) {
		NUMBER(w, v->node[i], 4);
		NUMBER(w, v->inc[i], 8);
		w->bad |= v->node[i] <= (i ? v->node[i - 1] : 0);
	}
}

static void record_hosts(struct codec *w, struct dmring_view_record *rec)
{
	u16 i;

	hosts(w, &rec->count);
	for (i = 0; i < rec->count; i++) {
		NUMBER(w, rec->host[i].node, 4);
		NUMBER(w, rec->host[i].inc, 8);
		flag(w, &rec->host[i].stays);
	}
	hosts(w, &rec->cuts);
	for (i = 0; i < rec->cuts; i++) {
		NUMBER(w, rec->cut[i].node, 4);
		NUMBER(w, rec->cut[i].reason, 2);
		NUMBER(w, rec->cut[i].seq, 8);
	}
}

/* @whole: include more than the view number and the attempt */
static void record(struct codec *w, struct dmring_view_record *rec, bool whole)
{
	if (w->decoding) {
		rec->count = 0;
		rec->cuts = 0;
	}
	NUMBER(w, rec->number, 4);
	NUMBER(w, rec->attempt, 4);
	if (!rec->number || !whole)
		return;
	NUMBER(w, rec->prev, 4);
	NUMBER(w, rec->sequencer, 4);
	flag(w, &rec->quorum);
	NUMBER(w, rec->ordered, 8);
	NUMBER(w, rec->base, 8);
	record_hosts(w, rec);
	/* The kernel checks more. Host lookups in the record rely on this check. */
	w->bad |= w->decoding && dmring_view_check_record(rec, NULL);
}

static void voters(struct codec *w, struct voters *v)
{
	u16 i;

	hosts(w, &v->count);
	for (i = 0; i < v->count; i++) {
		NUMBER(w, v->node[i], 4);
		w->bad |= v->node[i] <= (i ? v->node[i - 1] : 0);
	}
}

static void quorum_and_probes(struct codec *w, struct report *r)
{
	u16 i;

	NUMBER(w, r->wants, 8);
	voters(w, &r->voters);
	voters(w, &r->next_voters);
	hosts(w, &r->probes);
	for (i = 0; i < r->probes; i++) {
		NUMBER(w, r->probe[i].node, 4);
		NUMBER(w, r->probe[i].result, 1);
		flag(w, &r->probe[i].lasting);
	}
}

static void node_list(struct codec *w, u16 *count, u32 *nodes)
{
	u16 i;

	hosts(w, count);
	for (i = 0; i < *count; i++)
		NUMBER(w, nodes[i], 4);
}

static void activity(struct codec *w, struct report *r)
{
	flag(w, &r->leads);
	flag(w, &r->is_writing);
	NUMBER(w, r->write_ms, 4);
	flag(w, &r->may_rest);
}

static void settings(struct codec *w, struct settings *s)
{
	u8 i, sent = number(w, s->count, 1);

	s->count = min_t(u8, sent, SETTINGS);
	for (i = 0; i < s->count; i++)
		NUMBER(w, s->value[i], 4);
	for (; i < sent; i++)
		number(w, 0, 4);
}

static void report(struct codec *w, struct report *r)
{
	u16 i;

	NUMBER(w, r->id, 8);
	NUMBER(w, r->cluster_id, 8);
	flag(w, &r->live);
	flag(w, &r->leaves);
	flag(w, &r->closed);
	flag(w, &r->gave_up);
	NUMBER(w, r->phase, 1);
	NUMBER(w, r->number, 4);
	NUMBER(w, r->attempt, 4);
	NUMBER(w, r->promised, 4);
	NUMBER(w, r->leader, 4);
	NUMBER(w, r->inc, 8);
	NUMBER(w, r->next_inc, 8);
	NUMBER(w, r->ordered, 8);
	NUMBER(w, r->down[0], 4);
	NUMBER(w, r->down[1], 4);
	view(w, &r->view);
	for (i = 0; i < r->view.count && r->live; i++)
		NUMBER(w, r->have[i], 8);
	record(w, &r->accepted, true);
	node_list(w, &r->misses, r->miss);
	NUMBER(w, r->options, 1);
	number(w, AUTH_REQUIRED, 1);
	quorum_and_probes(w, r);

	node_list(w, &r->silents, r->silent);
	NUMBER(w, r->reloads, 1);
	number(w, MOVES_SEQUENCER, 1);
	NUMBER(w, r->cut_hash, 8);
	activity(w, r);

	/* The report of release 1.4 ends here. */
	r->is_1_4 = w->decoding && w->at == w->end;
	if (r->is_1_4) {
		r->settings.count = 0;
		r->note = 0;
		r->is_unconfirmed = false;
		r->complete = false;
		r->capacity = 0;
		r->holds_back = false;
		r->has_jobs = false;
		r->awaits_jobs = false;
		r->has_lost_jobs = false;
		return;
	}
	settings(w, &r->settings);
	flag(w, &r->is_unconfirmed);
	flag(w, &r->complete);
	NUMBER(w, r->capacity, 2);
	flag(w, &r->holds_back);
	NUMBER(w, r->note, 8);
	flag(w, &r->has_jobs);
	flag(w, &r->awaits_jobs);
	flag(w, &r->has_lost_jobs);
}

/* The steps on the wire. A later flag tells the vote from the fill. */
enum { WIRE_PREPARE = 1, WIRE_RECORD, WIRE_INSTALL };

static u8 wire_step(u8 step)
{
	if (step == REQ_PREPARE)
		return WIRE_PREPARE;

	return step == REQ_INSTALL ? WIRE_INSTALL : WIRE_RECORD;
}

static void step_request(struct codec *w, struct step_request *req)
{
	u8 step = number(w, w->decoding ? 0 : wire_step(req->step), 1);
	bool is_vote = !w->decoding && req->step == REQ_VOTE;

	flag(w, &req->joins);
	NUMBER(w, req->cluster_id, 8);
	NUMBER(w, req->base, 8);
	record(w, &req->rec, step == WIRE_RECORD);
	w->bad |= step < WIRE_PREPARE || step > WIRE_INSTALL;
	/* The number 0 would match the record that a host has not accepted. */
	w->bad |= !req->rec.number;
	voters(w, &req->voters);
	flag(w, &req->abstains);

	/* The request of release 1.4 ends here. */
	req->includes_vote = w->decoding && w->at == w->end;
	if (req->includes_vote) {
		is_vote = req->abstains;
		req->all_prepared = false;
	} else {
		flag(w, &is_vote);
		flag(w, &req->all_prepared);
	}

	if (step == WIRE_RECORD)
		req->step = is_vote ? REQ_VOTE : REQ_FILL;
	else
		req->step = step == WIRE_PREPARE ? REQ_PREPARE : REQ_INSTALL;
}

static void findings(struct codec *w, struct findings *f)
{
	u8 i;

	NUMBER(w, f->load, 4);
	flag(w, &f->is_bottleneck);
	NUMBER(w, f->count, 1);
	w->bad |= f->count > METER_PATHS;

	for (i = 0; i < f->count && !w->bad; i++) {
		NUMBER(w, f->finding[i].node, 4);
		NUMBER(w, f->finding[i].kind, 1);
		NUMBER(w, f->finding[i].figure, 4);
		NUMBER(w, f->finding[i].usual, 4);
		w->bad |= f->finding[i].kind >= IMPAIRMENT_KINDS;
	}
}

static void meter_message(struct codec *w, struct meter_message *m)
{
	NUMBER(w, m->type, 1);
	flag(w, &m->alert);
	number(w, 0, 1);	/* unused; release 1.4 expects it */
	NUMBER(w, m->number, 4);
	NUMBER(w, m->time, 8);
	NUMBER(w, m->rate, 4);
	findings(w, &m->findings);
}

static void header(struct codec *w, u8 kind, u32 from, bool want_reply)
{
	number(w, MESSAGE_VERSION, 1);
	number(w, kind, 1);
	number(w, want_reply, 1);
	number(w, from, 4);
}

u32 message_put_report(u8 *buf, const struct report *r, bool want_reply)
{
	struct codec w = { .at = buf, .end = buf + MESSAGE_MAX };

	header(&w, MESSAGE_REPORT, r->node, want_reply);
	/* Encoding does not change the report. */
	report(&w, (struct report *)r);
	return w.at - buf;
}

u32 message_put_request(u8 *buf, u32 from, const struct step_request *req)
{
	struct codec w = { .at = buf, .end = buf + MESSAGE_MAX };

	header(&w, MESSAGE_REQUEST, from, false);
	step_request(&w, (struct step_request *)req);
	return w.at - buf;
}

u32 message_put_meter(u8 *buf, u32 from, const struct meter_message *message)
{
	struct codec w = { .at = buf, .end = buf + MESSAGE_MAX };
	struct meter_message copy = *message;

	header(&w, MESSAGE_METER, from, false);
	meter_message(&w, &copy);
	if (message->type != METER_TRAIN)
		return w.at - buf;

	memset(w.at, 0, buf + TRAIN_MESSAGE - w.at);
	return TRAIN_MESSAGE;
}

int message_get(const u8 *buf, u32 len, struct message *m)
{
	struct codec w = { .at = (u8 *)buf, .end = (u8 *)buf + len, .decoding = true };

	w.bad = number(&w, 0, 1) < 1;
	NUMBER(&w, m->kind, 1);
	flag(&w, &m->want_reply);
	NUMBER(&w, m->from, 4);
	if (m->kind == MESSAGE_REPORT) {
		report(&w, &m->report);
		m->report.node = m->from;
	} else if (m->kind == MESSAGE_REQUEST) {
		step_request(&w, &m->request);
	} else if (m->kind == MESSAGE_METER) {
		meter_message(&w, &m->meter);
	} else {
		w.bad = true;
	}
	return w.bad || !m->from ? -EPROTO : 0;
}
