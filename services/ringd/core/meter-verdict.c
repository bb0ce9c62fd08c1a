// SPDX-License-Identifier: GPL-2.0-or-later
/* The announcements of all observers, and the hosts on which they agree */
#include "meter.h"

static void remove_observer(struct meter *m, u16 i)
{
	m->observer[i] = m->observer[--m->observers];
}

void verdict_add(struct meter *m, u32 node, const struct findings *findings)
{
	u16 i;

	for (i = m->observers; i--;)
		if (m->observer[i].node == node)
			remove_observer(m, i);

	if (findings_are_empty(findings) || m->observers == ARRAY_SIZE(m->observer))
		return;

	m->observer[m->observers++] = (struct observer){ node, m->now, *findings };
}

void verdict_expire(struct meter *m)
{
	u16 i;

	for (i = m->observers; i--;)
		if (m->now - m->observer[i].heard_at > METER_GRACE)
			remove_observer(m, i);
}

u32 verdict_bottleneck(const struct meter *m)
{
	u32 rate = 0;
	u16 i;

	for (i = 0; i < m->observers; i++)
		if (m->observer[i].findings.is_bottleneck)
			rate = max(rate, m->observer[i].findings.load);
	return rate;
}

u32 verdict_load(const struct meter *m)
{
	u32 rate = 0;
	u16 i;

	for (i = 0; i < m->observers; i++)
		rate = max(rate, m->observer[i].findings.load);
	return rate;
}

u32 verdict_low_capacity(const struct meter *m)
{
	const struct observer *o;
	u32 rate = 0;
	u16 i;

	for (o = m->observer; o < m->observer + m->observers; o++)
		for (i = 0; i < o->findings.count; i++)
			if (o->findings.finding[i].kind == IMPAIRMENT_RATE)
				rate = max(rate, o->findings.finding[i].figure);
	return rate;
}

/* The number of observers whose finding about @node is at least of the kind @kind */
static u16 count_findings(const struct meter *m, u32 node, u8 kind)
{
	const struct impairment *finding;
	u16 i, count = 0;

	for (i = 0; i < m->observers; i++) {
		finding = findings_about(&m->observer[i].findings, node);
		count += finding && finding->kind >= kind;
	}
	return count;
}

/* The mean of the findings of the kind @kind, of which there is at least one */
static struct impairment mean_finding(const struct meter *m, u32 node, u8 kind)
{
	const struct impairment *finding;
	u64 figure = 0, usual = 0;
	u16 i, count = 0;

	for (i = 0; i < m->observers; i++) {
		finding = findings_about(&m->observer[i].findings, node);
		if (!finding || finding->kind != kind)
			continue;

		figure += finding->figure;
		usual += finding->usual;
		count++;
	}
	return (struct impairment){ node, kind, figure / count, usual / count };
}

/* The most severe kind on which most observers of the host agree, and at least two */
static struct impairment verdict_on(const struct meter *m, u32 node)
{
	u16 needed = max(2, m->paths / 2 + 1);
	u8 kind = IMPAIRMENT_NONE;

	while (kind + 1 < IMPAIRMENT_KINDS && count_findings(m, node, kind + 1) >= needed)
		kind++;

	return kind ? mean_finding(m, node, kind) : (struct impairment){ .node = node };
}

bool meter_apply(const struct meter *m, struct coordinator *c)
{
	bool doubts_self = findings_doubt_self(m), has_changed = doubts_self != c->doubts_self;
	struct known_host *k;

	c->doubts_self = doubts_self;
	if (verdict_bottleneck(m))
		c->queued_at = m->now;

	for (k = c->known; k < c->known + c->count; k++) {
		struct impairment verdict = verdict_on(m, k->node);

		has_changed |= verdict.kind != k->impairment.kind;
		blame_note(k, &verdict, m->awaits_trains, m->now);
	}
	return has_changed;
}
