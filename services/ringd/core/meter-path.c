// SPDX-License-Identifier: GPL-2.0-or-later
/* The statistics of the path to one other host */
#include "meter.h"

#define NS_PER_US	1000
#define TRAIN_MIN	3		/* datagrams that must arrive */
#define GAP_SHARE	12		/* datagrams for each gap that is ignored */
#define RATE_MAX	(10 * METER_FAST)

/*
 * Pings
 */

static void add_stats(struct ping_stats *sum, const struct ping_stats *s)
{
	sum->answered += s->answered;
	sum->lost += s->lost;
	sum->losses += s->losses;
	sum->stalls += s->stalls;
	sum->half_stalls += s->half_stalls;
	sum->longest = max(sum->longest, s->longest);
	if (s->rtt && (!sum->rtt || s->rtt < sum->rtt))
		sum->rtt = s->rtt;
}

struct ping_stats path_stats(const struct meter *m, const struct ping_series *pings, u32 seconds)
{
	u64 end = m->now / METER_SECOND + 1, second;
	struct ping_stats sum = { 0 };

	for (second = end - min_t(u64, seconds, end); second <= pings->second; second++)
		add_stats(&sum, &pings->stats[second % METER_WINDOW]);
	return sum;
}

bool path_is_up(const struct meter *m, const struct meter_path *p)
{
	/* With extreme loss, few round trips succeed although the host is still heard. */
	return p->answered_at && m->now - p->heard_at < METER_GRACE &&
	       m->now - p->answered_at < METER_MEMORY;
}

/* The shortest of the latest round trips, or 0 */
static u64 recent_rtt(const struct meter *m, const struct meter_path *p)
{
	return (u64)path_stats(m, &p->udp, 3).rtt * NS_PER_US;
}

bool path_is_overdue(const struct meter *m, const struct meter_path *p)
{
	return path_is_up(m, p) && p->udp.sent == p->udp.answered + 1 &&
	       m->now - p->sent_at > recent_rtt(m, p) + meter_margin(m);
}

/* What was measured before a long silence may describe another machine. */
void path_on_message(const struct meter *m, struct meter_path *p)
{
	if (!path_is_up(m, p))
		p->answered_at = 0;

	p->heard_at = m->now;
}

static void restart(const struct meter *m, struct ping_series *pings, u32 answered)
{
	memset(pings->stats, 0, sizeof(pings->stats));
	pings->second = m->now / METER_SECOND;
	pings->answered = answered;
}

/* An answer may be overtaken, or be meant for an earlier ringd. The numbers wrap around. */
static bool is_awaited(const struct ping_series *pings, u32 number)
{
	return pings->sent - number < pings->sent - pings->answered;
}

static struct ping_stats take_answer(struct ping_series *pings, u32 number)
{
	u32 lost = number - pings->answered - 1;

	pings->answered = number;
	return (struct ping_stats){ .answered = 1, .lost = lost, .losses = lost > 0 };
}

static void count(const struct meter *m, struct ping_series *pings, const struct ping_stats *s)
{
	struct ping_stats *current;

	while (pings->second < m->now / METER_SECOND)
		pings->stats[++pings->second % METER_WINDOW] = (struct ping_stats){ 0 };

	current = &pings->stats[pings->second % METER_WINDOW];
	add_stats(current, s);

	/* One burst of load, such as the start of a program, must not make a host impaired. */
	current->stalls = min(current->stalls, 1U);
	current->half_stalls = min(current->half_stalls, 1U);
}

static void time_answer(const struct meter *m, struct meter_path *p, u64 rtt, struct ping_stats *s)
{
	u64 lateness = rtt - min(rtt, recent_rtt(m, p) ?: rtt), margin = meter_margin(m);

	s->rtt = rtt / NS_PER_US + 1;
	s->longest = lateness / NS_PER_US;
	s->stalls = lateness > margin && p->lateness <= margin;
	s->half_stalls = lateness > margin / 2 && p->lateness <= margin / 2;
	p->lateness = lateness;
}

bool path_on_pong(const struct meter *m, struct meter_path *p, const struct meter_message *pong,
		  bool is_timed)
{
	struct ping_stats s;

	if (!is_awaited(&p->udp, pong->number) || pong->time > m->now)
		return false;

	if (!path_is_up(m, p)) {
		restart(m, &p->udp, pong->number - 1);
		restart(m, &p->tcp, p->tcp.sent);
	}

	s = take_answer(&p->udp, pong->number);
	if (is_timed)
		time_answer(m, p, m->now - pong->time, &s);
	count(m, &p->udp, &s);

	p->answered_at = m->now;
	p->rate_out = pong->rate;
	return s.losses || s.half_stalls;
}

void path_on_tcp_ping(const struct meter *m, struct meter_path *p)
{
	if (p->tcp.sent == p->tcp.answered)
		p->tcp_due = m->now + recent_rtt(m, p) + meter_margin(m);

	p->tcp.sent++;
}

bool path_take_tcp_timeout(const struct meter *m, struct meter_path *p)
{
	if (!p->tcp_due || m->now <= p->tcp_due)
		return false;

	p->tcp_due = 0;
	return true;
}

bool path_on_tcp_pong(const struct meter *m, struct meter_path *p, u32 number)
{
	struct ping_stats s;

	if (!is_awaited(&p->tcp, number))
		return false;

	/* The last answer may be months old. */
	if (m->now / METER_SECOND > p->tcp.second + METER_WINDOW)
		restart(m, &p->tcp, p->tcp.answered);

	p->tcp_due = 0;
	s = take_answer(&p->tcp, number);
	count(m, &p->tcp, &s);
	return s.losses;
}

/*
 * Trains: datagrams that are sent back to back arrive at the rate of the path's slowest link.
 * That link separates all of them. A busy CPU causes only a few long gaps, which do not count.
 */

void path_end_train(struct meter_path *p)
{
	u64 count = p->train.count, duration = p->train.last_at - p->train.first_at, bits;
	u32 i;

	p->train.count = 0;
	if (count < TRAIN_MIN)
		return;

	for (i = 0; i < METER_GAPS && i < count / GAP_SHARE; i++)
		duration -= p->train.gap[i];

	bits = (count - 1 - i) * TRAIN_PACKET * 8;
	memmove(p->rate_in + 1, p->rate_in, sizeof(p->rate_in) - sizeof(*p->rate_in));
	p->rate_in[0] = min_t(u64, bits * DMRING_NS_PER_MS / (duration + 1) + 1, RATE_MAX);
}

static void note_gap(struct meter_path *p, u64 gap)
{
	u32 i;

	for (i = 0; i < METER_GAPS; i++) {
		u64 shorter = min(gap, p->train.gap[i]);

		p->train.gap[i] = max(gap, p->train.gap[i]);
		gap = shorter;
	}
}

void path_on_train(const struct meter *m, struct meter_path *p, u32 number)
{
	if (number != p->train.number)
		path_end_train(p);

	if (p->train.count)
		note_gap(p, m->now - p->train.last_at);
	else
		p->train = (typeof(p->train)){ .number = number, .first_at = m->now };

	p->train.count++;
	p->train.last_at = m->now;
}

/* The median, because scheduling can both stretch and compress a train. It needs two trains. */
u32 path_rate_in(const struct meter_path *p)
{
	u32 low = min(p->rate_in[0], p->rate_in[1]), high = max(p->rate_in[0], p->rate_in[1]);
	u32 third = min(p->rate_in[2], high);

	return max(low, third);
}

u32 path_rate(const struct meter_path *p)
{
	return min(path_rate_in(p), p->rate_out);
}
