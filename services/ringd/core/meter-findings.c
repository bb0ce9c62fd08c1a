// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The comparison of this host's paths
 *
 * A finding needs a figure that is several times worse than the usual one. It ends at about half
 * of that threshold, so that a host near the threshold does not come and go.
 */
#include "meter.h"

#define FAR_WORSE	4
#define MIN_LOSSES	4	/* fewer can be chance */
#define MIN_STALLS	4
#define HEAVY_LOSS	80	/* per thousand */
#define ONSET_SECONDS	2	/* twice that loss counts after so short a time */
#define DELAY_SECONDS	5
#define LOAD_MEMORY	(120 * METER_SECOND)

/**
 * struct figures - what is compared
 * @losses: see struct ping_stats; since the network was last congested
 * @loss: per thousand, in the same period
 * @onset_loss: the same in the last ONSET_SECONDS, if it is no chance
 * @calm: the statistics since the ring was last saturated. Its own traffic delays and drops pings.
 * @calm_losses: like @losses, in the period of @calm
 * @rtt: the shortest round trip in DELAY_SECONDS (us), or 0 if it is unknown
 * @rate: the capacity, or 0 if it is unknown
 */
struct figures {
	u32 losses;
	u32 loss;
	u32 onset_loss;
	struct ping_stats calm;
	u32 calm_losses;
	u32 rtt;
	u32 rate;
};

static u32 loss_of(const struct ping_stats *s)
{
	return s->lost ? 1000ULL * s->lost / ((u64)s->lost + s->answered) : 0;
}

static bool is_excluded(const struct meter *m, u32 node)
{
	return findings_about(&m->own, node) && !votes_has(&m->c->votes, node);
}

/* The ring's traffic is no excuse for an excluded host, which gets none of it. */
static u32 seconds_since(const struct meter *m, const struct meter_path *p, u64 at)
{
	if (is_excluded(m, p->node))
		return METER_WINDOW;

	return min_t(u64, (m->now - at) / METER_SECOND, METER_WINDOW);
}

/* The statistics of the protocol that has lost pings more often */
static struct ping_stats loss_stats(const struct meter *m, const struct meter_path *p, u32 seconds)
{
	struct ping_stats udp = path_stats(m, &p->udp, seconds);
	struct ping_stats tcp = path_stats(m, &p->tcp, seconds);

	return tcp.losses > udp.losses ? tcp : udp;
}

static struct figures figures_of(const struct meter *m, const struct meter_path *p)
{
	u32 calm = seconds_since(m, p, m->saturated_at);
	u32 window = seconds_since(m, p, m->congested_at);
	struct ping_stats all = loss_stats(m, p, window);
	struct ping_stats onset = loss_stats(m, p, min_t(u32, window, ONSET_SECONDS));
	struct ping_stats recent = path_stats(m, &p->udp, DELAY_SECONDS);
	bool has_older = path_stats(m, &p->udp, window).answered > recent.answered;

	return (struct figures){
		.losses = all.losses,
		.loss = loss_of(&all),
		.onset_loss = onset.losses >= MIN_LOSSES ? loss_of(&onset) : 0,
		.calm = path_stats(m, &p->udp, calm),
		.calm_losses = loss_stats(m, p, calm).losses,
		.rtt = calm && has_older ? recent.rtt : 0,
		.rate = path_rate(p),
	};
}

/* The value of the member at @offset that has the position @rank, from 0, in ascending order */
static u32 ranked(const struct figures *all, u16 count, size_t offset, u16 rank)
{
	u32 sorted[METER_PATHS], value;
	u16 i, at;

	for (i = 0; i < count; i++) {
		memcpy(&value, (const u8 *)&all[i] + offset, sizeof(value));
		for (at = i; at && sorted[at - 1] > value; at--)
			sorted[at] = sorted[at - 1];
		sorted[at] = value;
	}
	return sorted[rank];
}

#define AT(member)	offsetof(struct figures, member)

/* The medians. Of two middle values, the better one counts. */
static struct figures usual_figures(const struct figures *all, u16 count)
{
	u16 low = (count - 1) / 2;

	return (struct figures){
		.losses = ranked(all, count, AT(losses), low),
		.loss = ranked(all, count, AT(loss), low),
		.calm_losses = ranked(all, count, AT(calm_losses), low),
		.calm.half_stalls = ranked(all, count, AT(calm.half_stalls), low),
		.calm.longest = ranked(all, count, AT(calm.longest), low),
		.rtt = ranked(all, count, AT(rtt), low),
		.rate = ranked(all, count, AT(rate), count / 2),
	};
}

/*
 * The rules. @was is the kind of the path's previous finding.
 */

static bool exceeds(u64 figure, u64 usual, u64 least, bool continues)
{
	return (continues ? 2 * figure : figure) >= least + FAR_WORSE * usual;
}

static bool is_heavy(const struct figures *f, bool continues)
{
	return f->loss >= (continues ? HEAVY_LOSS * 2 / 3 : HEAVY_LOSS) ||
	       f->onset_loss >= 2 * HEAVY_LOSS;
}

static bool has_heavy_loss(const struct figures *f, const struct figures *usual, u8 was)
{
	bool continues = was == IMPAIRMENT_HEAVY_LOSS;

	return exceeds(f->losses, usual->losses, MIN_LOSSES, continues) && is_heavy(f, continues);
}

/* A low capacity matters while it limits the ring, or would do so if the host were in it. */
static bool has_low_rate(const struct figures *f, const struct figures *usual, u8 was,
			 u32 bottleneck, bool would_limit)
{
	if (!f->rate || !exceeds(usual->rate, f->rate, 0, was == IMPAIRMENT_RATE))
		return false;
	if (was == IMPAIRMENT_RATE && would_limit)
		return f->rate < METER_FAST;

	return bottleneck < METER_FAST && f->rate / FAR_WORSE < bottleneck;
}

static u8 milder_kind(const struct meter *m, const struct figures *f, const struct figures *usual,
		      u8 was)
{
	bool had_loss = was == IMPAIRMENT_LOSS || was == IMPAIRMENT_HEAVY_LOSS;

	if (exceeds(f->calm_losses, usual->calm_losses, MIN_LOSSES, had_loss))
		return IMPAIRMENT_LOSS;
	if (exceeds(f->calm.stalls, usual->calm.half_stalls / 2, MIN_STALLS,
		    was == IMPAIRMENT_STALLS))
		return IMPAIRMENT_STALLS;
	if ((usual->rtt || was == IMPAIRMENT_DELAY) &&
	    exceeds(f->rtt, usual->rtt, meter_margin(m) / 1000, was == IMPAIRMENT_DELAY))
		return IMPAIRMENT_DELAY;

	return IMPAIRMENT_NONE;
}

static u8 previous_kind(const struct meter *m, u32 node)
{
	const struct impairment *finding = findings_about(&m->own, node);

	return finding ? finding->kind : IMPAIRMENT_NONE;
}

static u8 kind_of(const struct meter *m, u32 node, const struct figures *f,
		  const struct figures *usual, u32 bottleneck)
{
	bool would_limit = is_excluded(m, node) && m->now < m->loaded_at + LOAD_MEMORY;
	u8 was = previous_kind(m, node);

	if (has_low_rate(f, usual, was, bottleneck, would_limit))
		return IMPAIRMENT_RATE;
	if (has_heavy_loss(f, usual, was))
		return IMPAIRMENT_HEAVY_LOSS;

	return milder_kind(m, f, usual, was);
}

static u32 figure_for(u8 kind, const struct figures *f)
{
	switch (kind) {
	case IMPAIRMENT_DELAY:
		return f->rtt;
	case IMPAIRMENT_STALLS:
		return f->calm.longest;
	case IMPAIRMENT_RATE:
		return f->rate;
	default:
		return f->loss;
	}
}

/* The ring would not be much faster without its slowest link. */
static bool is_saturated(const struct figures *usual, u32 bottleneck)
{
	return bottleneck >= METER_FAST || (usual->rate && usual->rate / FAR_WORSE < bottleneck);
}

/* Stores the figures and the node IDs of the paths that are up. Returns their number. */
static u16 collect(const struct meter *m, struct figures *all, u32 *nodes)
{
	const struct meter_path *p;
	u16 count = 0;

	for (p = m->path; p < m->path + m->paths; p++) {
		if (!path_is_up(m, p))
			continue;

		nodes[count] = p->node;
		all[count++] = figures_of(m, p);
	}
	return count;
}

void findings_update(struct meter *m, u32 bottleneck)
{
	struct findings found = { .load = m->own.load, .is_bottleneck = m->own.is_bottleneck };
	struct figures all[METER_PATHS], usual;
	u32 nodes[METER_PATHS];
	u16 i, count = collect(m, all, nodes);

	if (count < 2) {
		m->own = found;
		m->awaits_trains = false;
		return;
	}

	usual = usual_figures(all, count);
	m->awaits_trains = bottleneck && bottleneck < METER_FAST && !usual.rate;
	m->is_overloaded = usual.calm.half_stalls >= MIN_STALLS / 2;

	if (is_saturated(&usual, bottleneck)) {
		m->saturated_at = m->now;
		if (bottleneck < METER_FAST)
			m->congested_at = m->now;
		collect(m, all, nodes);
	}

	for (i = 0; i < count; i++) {
		u8 kind = kind_of(m, nodes[i], &all[i], &usual, bottleneck);

		if (kind)
			found.finding[found.count++] = (struct impairment){
				nodes[i], kind, figure_for(kind, &all[i]), figure_for(kind, &usual),
			};
	}
	m->own = found;
}

static bool is_doubtful(const struct figures *f)
{
	return f->losses >= MIN_LOSSES / 2 && is_heavy(f, false);
}

bool findings_doubt_path(const struct meter *m, u32 node)
{
	struct figures all[METER_PATHS];
	u32 nodes[METER_PATHS];
	u16 i, count = collect(m, all, nodes);

	for (i = 0; i < count; i++)
		if (nodes[i] == node)
			return is_doubtful(&all[i]);
	return false;
}

bool findings_doubt_self(const struct meter *m)
{
	struct figures all[METER_PATHS];
	u32 nodes[METER_PATHS];
	u16 i, lossy = 0, count = collect(m, all, nodes);

	for (i = 0; i < count; i++)
		lossy += is_doubtful(&all[i]);

	return lossy > 1 && 2 * lossy > count;
}
