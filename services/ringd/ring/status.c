// SPDX-License-Identifier: GPL-2.0-or-later
/* View-change status and logging */
#include "common/util/log.h"
#include "managed-ring.h"

#define LOG_AFTER	(2000 * DMRING_NS_PER_MS)	/* shorter waits are not logged */

static bool has(const struct dmring_view *v, u32 node)
{
	return dmring_view_index(v, node) != DMRING_VIEW_NONE;
}

/* Was host @i of @to already in @from? A host that restarted in between counts as new. */
static bool stays(const struct dmring_view *from, const struct dmring_view *to, u16 i)
{
	u16 was = dmring_view_index(from, to->node[i]);

	return was != DMRING_VIEW_NONE && (!from->inc[was] || from->inc[was] == to->inc[i]);
}

static const char *cause(const struct coordinator *c, u32 node)
{
	u16 i = roster_index(c, node);
	const struct known_host *k = &c->known[i];

	if (i == c->count || k->removed)
		return "removed";
	return describe_exclusion(c, k);
}

/* Example: "excluded host 3 (not responding); admitted host 4" */
static void compare(char *text, const struct coordinator *c, const struct dmring_view *from)
{
	const struct dmring_view *to = &c->votes.k.view;
	const char *with;
	u16 i;

	text[0] = '\0';
	for (i = 0; i < from->count; i++)
		if (!has(to, from->node[i]))
			describe_append(text, "%s host %u (%s)", text[0] ? "," : "excluded",
					from->node[i], cause(c, from->node[i]));
	with = text[0] ? "; admitted" : "admitted";
	for (i = 0; i < to->count; i++) {
		if (stays(from, to, i))
			continue;
		describe_append(text, "%s host %u", with, to->node[i]);
		with = ",";
	}
}

static void update_view(struct ring_status *s, const struct coordinator *c, const char *ring)
{
	const struct dmring_view *v = &c->votes.k.view;
	char hosts[COORDINATOR_TEXT_SIZE] = "";
	u16 i;

	if (!votes_live(&c->votes) || v->number == s->view.number)
		return;
	if (s->view.number)
		compare(s->change, c, &s->view);
	s->view = *v;
	for (i = 0; i < v->count; i++)
		describe_append(hosts, "%s%u", i ? ", " : "", v->node[i]);
	log_ring(ring, "view %u: host%s %s%s", v->number, v->count == 1 ? "" : "s", hosts,
		 v->quorum ? "" : "; no quorum, the ring accepts no messages");
}

static void update_leader(struct ring_status *s, const struct coordinator *c)
{
	u32 node = c->plan.leader < c->count ? c->known[c->plan.leader].node : 0;

	if (node == s->leader)
		return;
	s->leader = node;
	s->leader_at = c->now;
}

void status_update(struct ring_status *s, const struct coordinator *c, const char *ring)
{
	update_view(s, c, ring);
	update_leader(s, c);
	if (strcmp(s->wait_reason, c->plan.wait_reason)) {
		strcpy(s->wait_reason, c->plan.wait_reason);
		s->since = c->now;
		s->logged = false;
	} else if (s->wait_reason[0] && !s->logged && c->now - s->since > LOG_AFTER) {
		if (founding_needs_order(c))
			log_ring(ring, "%s; " BOOTSTRAP_HINT, s->wait_reason, ring);
		else
			log_ring(ring, "%s", s->wait_reason);
		s->logged = true;
	}
}

void status_format(const struct ring_status *s, const struct coordinator *c, char *line)
{
	u16 count = votes_live(&c->votes) ? c->votes.k.view.count : 0;
	char leader[32] = "";

	if (s->leader)
		snprintf(leader, sizeof(leader), ", leader %u", s->leader);
	snprintf(line, STATUS_LINE_SIZE, "%u host%s%s%s%s", count, count == 1 ? "" : "s", leader,
		 c->plan.wait_reason[0] ? "; " : "", c->plan.wait_reason);
}
