// SPDX-License-Identifier: GPL-2.0-only
/*
 * The checker for gaps and confirmations. Each boot of a host has one reader, which stays attached
 * until the host crashes. The checker knows when each message was sent and confirmed, and what each
 * reader got. It does not know why the core reports a gap.
 *
 *  - A reader that lacks a message is told of a gap. That happens after the message was sent, and
 *    before the reader gets a later message of the same host.
 *  - Readers need not be told of an unconfirmed message if its sender promises nothing before the
 *    confirmation. If its host has crashed, they are told before that host's next message.
 *  - A confirmed message is missing only on a host that had to join the ring. If each partition may
 *    continue, it is confirmed only for its own partition.
 */
#include <stdio.h>
#include "sim.h"

#define NOWHERE	(~0U)

static void *grow(void *array, u32 *size, u32 needed, size_t each)
{
	if (needed <= *size)
		return array;
	*size = 2 * needed;
	return realloc(array, *size * each);
}

void gaps_boot(struct host *h)
{
	struct gaps *g = &h->w->gaps;

	if (g->readers == SIM_BOOTS) {
		sim_fail(h->w, "too many boots", h->no + 1, "");
		return;
	}
	h->boot = g->readers++;
	h->unconfirmed = h->w->next_id + 1;
	g->reader[h->boot].node = h->no + 1;
	g->reader[h->boot].since = h->w->next_id;
	g->reader[h->boot].count = 0;
	g->reader[h->boot].crashed = false;
}

void gaps_sent(struct host *h, const struct tag *tag, bool confirms)
{
	struct gaps *g = &h->w->gaps;

	g->sent = grow(g->sent, &g->sent_size, tag->id + 1, sizeof(*g->sent));
	g->sent[tag->id] = (struct sent){
		.boot = h->boot, .view = tag->view, .seq = tag->seq, .confirms = confirms,
		.is_message = tag->unicast == UNICAST_NONE || tag->unicast == UNICAST_TOPIC,
	};
}

/* Confirm the host's messages, in their order: all of them, or those that are stable. */
static void confirm(struct host *h, bool all)
{
	for (; h->unconfirmed <= h->w->next_id; h->unconfirmed++) {
		struct sent *m = &h->w->gaps.sent[h->unconfirmed];

		if (m->boot != h->boot)
			continue;
		if (!all && (m->view != h->core.view.number ||
			     m->seq > dmring_core_own_stable(&h->core)))
			return;
		m->confirmed = true;
	}
}

void gaps_confirm(struct host *h)
{
	confirm(h, false);
}

/* As settle_sent_messages() does in the module */
void gaps_install(struct host *h)
{
	confirm(h, !dmring_core_is_lossy(&h->core) && h->core.change.record.quorum);
	if (dmring_core_is_lossy(&h->core))
		h->unconfirmed = h->w->next_id + 1;
}

void gaps_read(struct host *h, enum seen_kind kind, u64 id)
{
	struct reader *r = &h->w->gaps.reader[h->boot];

	r->seen = grow(r->seen, &r->size, r->count + 1, sizeof(*r->seen));
	r->seen[r->count++] = (struct seen){ kind, id };
	h->w->gaps.reported += kind != SEEN_MESSAGE;
}

/* Was @r told of a gap after message @id was sent, before position @end of its stream? */
static bool was_told(const struct reader *r, u64 id, u32 end, bool notice_counts)
{
	while (end--)
		if (r->seen[end].id >= id && (r->seen[end].kind == SEEN_VIEW_GAP ||
					      (r->seen[end].kind == SEEN_NOTICE && notice_counts)))
			return true;
	return false;
}

/* Returns the violation if @r lacks message @id before position @end, or NULL. */
static const char *judge(const struct world *w, const struct reader *r, u64 id, u32 end)
{
	const struct sent *m = &w->gaps.sent[id];
	bool is_safe = m->confirmed && !w->history.decree;

	if (was_told(r, id, end, !is_safe))
		return NULL;
	if (is_safe)
		return "a confirmed message is lost";
	if (m->confirms && !m->confirmed)
		return NULL;
	/* A crash in a partition that has run apart also loses what was confirmed there. */
	if (m->confirmed && w->gaps.reader[m->boot].crashed)
		return NULL;
	return "a message is missing without a gap";
}

/* @r got a message of @boot at @position. It follows all messages of that host's earlier boots. */
static void note_next(const struct gaps *g, u32 *next, u32 boot, u32 position)
{
	u32 i;

	for (i = 0; i <= boot; i++)
		if (g->reader[i].node == g->reader[boot].node)
			next[i] = position;
}

/* Walks the messages backwards, so that next[] has the position of each host's following one. */
static const char *check_reader(struct world *w, const struct reader *r, u32 *position, bool is_done)
{
	u32 next[SIM_BOOTS], i;
	const char *error;
	u64 id;

	memset(position, 0xff, (w->next_id + 1) * sizeof(*position));
	for (i = 0; i < r->count; i++)
		if (r->seen[i].kind == SEEN_MESSAGE)
			position[r->seen[i].id] = i;
	for (i = 0; i < w->gaps.readers; i++)
		next[i] = is_done && !r->crashed && !w->gaps.reader[i].crashed ? r->count : NOWHERE;
	for (id = w->next_id; id > r->since; id--) {
		const struct sent *m = &w->gaps.sent[id];

		if (position[id] != NOWHERE)
			note_next(&w->gaps, next, m->boot, position[id]);
		if (position[id] != NOWHERE || !m->is_message || next[m->boot] == NOWHERE)
			continue;
		w->gaps.missed++;
		error = judge(w, r, id, next[m->boot]);
		if (!error)
			continue;
		snprintf(w->text, sizeof(w->text), "%s: host %u lacks %llu of host %u in view %u",
			 error, r->node, m->seq, w->gaps.reader[m->boot].node, m->view);
		return w->text;
	}
	return NULL;
}

const char *gaps_check(struct world *w, bool is_done)
{
	u32 *position = malloc((w->next_id + 1) * sizeof(*position)), i;
	const char *error = NULL;

	for (i = 0; i < w->gaps.readers && !error; i++)
		error = check_reader(w, &w->gaps.reader[i], position, is_done);
	free(position);
	return error;
}

void gaps_free(struct gaps *g)
{
	u32 i;

	for (i = 0; i < SIM_BOOTS; i++)
		free(g->reader[i].seen);
	free(g->sent);
}
