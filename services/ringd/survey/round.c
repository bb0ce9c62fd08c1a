// SPDX-License-Identifier: GPL-2.0-or-later
/* A round: fetching the snapshots of all hosts */
#include <errno.h>
#include <stdlib.h>

#include "common/proto/json-parse.h"
#include "internal.h"

/* A client may have to wait for the end of one round, and then for its own. */
#define ROUND_TIMEOUT	(1800 * DMRING_NS_PER_MS)
#define SILENT_TIMEOUT	(600 * DMRING_NS_PER_MS)
/* The answers share the socket's buffer with the reports, which they must not displace. */
#define ASK_INTERVAL	DMRING_NS_PER_MS
#define ASK_BURST	8
/* The hosts' own budgets keep a round below this. The rest is for the null values of a response. */
#define ROUND_BYTES	(RINGD_RESPONSE_MAX / 4 * 3)

struct round *round_new(struct json_object *outline, unsigned int lists, u64 now)
{
	size_t count = json_object_array_length(field(outline, "hosts", json_type_array));
	struct round *round = calloc(1, sizeof(*round) + count * sizeof(*round->of));

	if (!round) {
		json_object_put(outline);
		return NULL;
	}

	round->number = now / DMRING_NS_PER_MS;
	round->since = now;
	round->lists = lists;
	round->outline = outline;
	round->count = count;
	for (size_t i = 0; i < count; i++)
		round->of[i].node = field_number(field_item(outline, "hosts", i), "node");
	return round;
}

void round_free(struct round *round)
{
	for (struct fetch *f = round->of; f < round->of + round->count; f++) {
		transfer_free(&f->transfer);
		survey_text_put(f->own);
	}
	json_object_put(round->outline);
	free(round);
}

void round_receive(struct round *round, const struct survey_message *m, u64 now)
{
	struct fetch *f, *from = NULL;
	size_t others = 0;

	if (round->is_fetched || m->round != round->number)
		return;

	for (f = round->of; f < round->of + round->count; f++) {
		if (f->node == m->from)
			from = f;
		else
			others += f->transfer.total;
	}
	if (!from || from->state != FETCH_RUNNING || others + m->total > ROUND_BYTES)
		return;

	transfer_receive(&from->transfer, m, now);
	if (transfer_is_complete(&from->transfer))
		from->state = FETCH_DONE;
}

/* Needs no timer: the end of the collector's job wakes the event loop. */
static void fetch_own(struct survey_ring *r, struct fetch *f, u64 now)
{
	const struct snapshot *own = snapshots_find_recent(&r->snapshots, r->round->lists, now);

	if (own) {
		f->own = survey_text_get(own->text);
		f->state = FETCH_DONE;
	}
}

static void ask(struct survey *s, struct survey_ring *r, struct fetch *f, u64 now)
{
	struct survey_message m = {
		.lists = r->round->lists, .from = r->self, .round = r->round->number,
	};
	u8 buf[SURVEY_HEADER];

	transfer_ask(&f->transfer, now, &m);
	s->send(s->arg, r->name, f->node, buf, survey_message_put(buf, &m));
}

/* Sends at most one request. Returns when to look again. */
static u64 fetch_other(struct survey *s, struct survey_ring *r, struct fetch *f, u64 now)
{
	const struct transfer *t = &f->transfer;

	if (t->first_at && !t->heard && now >= t->first_at + SILENT_TIMEOUT) {
		f->state = FETCH_SILENT;
		return NEVER;
	}

	if (now >= transfer_due(t) && pace_take(&s->ask_pace, now, ASK_INTERVAL, ASK_BURST)) {
		ask(s, r, f, now);
		r->round->turn = f - r->round->of + 1;
	}
	return max(transfer_due(t), s->ask_pace);
}

u64 round_run(struct survey *s, struct survey_ring *r, u64 now)
{
	struct round *round = r->round;
	u64 deadline = round->since + ROUND_TIMEOUT, due = deadline, next;
	unsigned int first = round->turn, running = 0;
	struct fetch *f;

	for (unsigned int i = 0; i < round->count; i++) {
		f = &round->of[(first + i) % round->count];
		if (f->state == FETCH_RUNNING && now >= deadline)
			f->state = FETCH_SLOW;
		if (f->state != FETCH_RUNNING)
			continue;

		next = NEVER;
		if (f->node == r->self)
			fetch_own(r, f, now);
		else
			next = fetch_other(s, r, f, now);
		due = min(due, next);
		running += f->state == FETCH_RUNNING;
	}

	round->is_fetched = !running;
	return running ? due : NEVER;
}
