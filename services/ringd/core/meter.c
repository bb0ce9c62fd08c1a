// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The meter's timers and incoming messages
 *
 * A healthy host sends four pings a second. It takes hundreds to show a loss of 2 %, so any sign of
 * trouble makes the host and its observers ping fast for a few seconds.
 */
#include "meter.h"

#define MS		DMRING_NS_PER_MS
#define IDLE_INTERVAL	(200 * MS)	/* and up to half as much again */
#define FAST_INTERVAL	(20 * MS)
#define OVERLOAD_INTERVAL (100 * MS)
#define ALERT_TIME	(4000 * MS)
#define ASSIST_TIME	(1000 * MS)
#define ANNOUNCE_INTERVAL (500 * MS)
#define TCP_RTT_MAX	500000		/* us; a late answer to a TCP ping looks like a loss */

#define TRAIN_INTERVAL	(400 * MS)
#define TRAIN_MS	40		/* a train occupies the bottleneck for so long */
#define TRAIN_MIN	8		/* datagrams */
#define TRAIN_MAX	64
#define PING_BYTES	200		/* with all headers */
#define TCP_PING_BYTES	220		/* SYN, SYN-ACK and RST */
#define LINK_SHARE	10		/* pings, and trains, use at most this fraction of a path */
#define ROUTINE_FACTOR	10		/* trains are so much rarer once they have found nothing */

void meter_init(struct meter *m, const struct coordinator *c, const struct meter_ops *ops,
		void *host)
{
	memset(m, 0, sizeof(*m));
	m->ops = ops;
	m->host = host;
	m->c = c;
}

/* A host without a view holds nobody back, and a cold start has enough load already. */
static void alert(struct meter *m)
{
	if (votes_live(&m->c->votes))
		m->alert_until = m->now + ALERT_TIME;
}

static void alert_tcp(struct meter *m)
{
	m->tcp_alert_until = m->now + ALERT_TIME;
	alert(m);
}

static bool pings_fast(const struct meter *m)
{
	return m->now < max(m->alert_until, m->assist_until);
}

/* This process has stalled. */
static bool is_late(const struct meter *m)
{
	return m->due && m->now > m->due + meter_margin(m) / 2;
}

/*
 * The choice of paths
 */

static struct meter_path *find_path(struct meter *m, u32 node)
{
	struct meter_path *p;

	for (p = m->path; p < m->path + m->paths; p++)
		if (p->node == node)
			return p;
	return NULL;
}

/* A lossy host is often missing for a moment. */
static bool is_running(const struct meter *m, const struct known_host *k)
{
	return k->heard_at && (!k->missing_since || m->now < k->missing_since + METER_GRACE);
}

/* Lists the other hosts that are running, in the ring's order from this one on. */
static u16 list_hosts(const struct meter *m, u32 *nodes)
{
	const struct coordinator *c = m->c;
	u16 i, count = 0;

	for (i = 1; i < c->count; i++) {
		const struct known_host *k = &c->known[(c->self + i) % c->count];

		if (is_running(m, k))
			nodes[count++] = k->node;
	}
	return count;
}

/* The nearest hosts on both sides, so that each host is also observed by those that it observes */
static void choose_paths(struct meter *m)
{
	struct meter_path chosen[METER_PATHS];
	u32 nodes[DMRING_HOSTS_MAX];
	u16 i, hosts = list_hosts(m, nodes), count = min(hosts, METER_PATHS);

	for (i = 0; i < count; i++) {
		u32 node = nodes[i < count / 2 ? i : hosts - count + i];
		const struct meter_path *old = find_path(m, node);

		chosen[i] = old ? *old : (struct meter_path){ .node = node };
	}

	memcpy(m->path, chosen, count * sizeof(*chosen));
	m->paths = count;
}

/*
 * The kernel's links
 */

/* A bottleneck has a send queue most of the time, and ends when it has none at all. */
static bool is_bottleneck(const struct meter *m)
{
	u32 i, queues = 0;

	for (i = 0; i < METER_SAMPLES; i++)
		queues += m->sample[i].links.queued > 0;

	return queues >= (m->own.is_bottleneck ? 1 : METER_SAMPLES - 2);
}

static u32 link_load(const struct meter *m)
{
	const typeof(*m->sample) *last = m->sample, *first = &m->sample[METER_SAMPLES - 1];
	u64 kbit;

	/* The counter starts again with a new neighbour. */
	if (!first->at || last->links.carried < first->links.carried)
		return m->own.load;

	kbit = (last->links.carried - first->links.carried) * 8 / ((last->at - first->at) / MS);
	return min_t(u64, kbit + 1, METER_FAST);
}

static void read_links(struct meter *m)
{
	struct link_counters links = { 0 };

	if (m->now < m->sample[0].at + IDLE_INTERVAL)
		return;
	if (m->ops->read_links(m->host, &links))
		return;

	if (m->sample[0].at && links.retransmits > m->sample[0].links.retransmits)
		alert(m);

	memmove(m->sample + 1, m->sample, sizeof(m->sample) - sizeof(*m->sample));
	m->sample[0].at = m->now;
	m->sample[0].links = links;
	m->own.load = link_load(m);
	m->own.is_bottleneck = is_bottleneck(m);
}

/*
 * Sending
 */

/* The time in which the meter may send @bytes, so that it cannot congest a very slow network */
static u64 pace(const struct meter *m, u64 bytes)
{
	u32 best = 0;
	u16 i;

	for (i = 0; i < m->paths; i++)
		best = max(best, path_rate_in(&m->path[i]));

	return best ? LINK_SHARE * bytes * 8 * MS / best : 0;
}

static void send_pings(struct meter *m)
{
	struct meter_message ping = {
		.type = METER_PING, .time = m->now, .alert = m->now < m->alert_until,
	};
	u16 i, count = pings_fast(m) ? m->paths : 1;

	m->turn++;
	for (i = 0; i < count; i++) {
		struct meter_path *p = &m->path[(m->turn + i) % m->paths];

		p->sent_at = m->now;
		ping.number = ++p->udp.sent;
		m->ops->send(m->host, p->node, &ping);
	}
}

static bool has_failing_probe(const struct coordinator *c)
{
	u16 i;

	for (i = 0; i < c->count; i++)
		if (c->known[i].probe.failures)
			return true;
	return false;
}

/*
 * Each TCP ping costs a socket, and an entry in the firewalls on its way. So the paths take turns
 * until a ping is lost. A host that never gets into the ring shows its loss only in failing probes.
 */
static u16 tcp_pings_per_round(const struct meter *m)
{
	if (!votes_live(&m->c->votes))
		return 0;
	if (m->now < m->tcp_alert_until || has_failing_probe(m->c))
		return m->paths;

	return pings_fast(m);
}

static bool may_ping_tcp(const struct meter *m, const struct meter_path *p)
{
	const struct known_host *k = &m->c->known[roster_index(m->c, p->node)];

	if (!path_is_up(m, p) || path_stats(m, &p->udp, METER_WINDOW).rtt > TCP_RTT_MAX)
		return false;

	/* The first probe of a joining host is timed so that WireGuard handshakes do not cross. */
	return k->probe.result || (k->r.live && votes_has(&m->c->votes, k->node));
}

static void send_tcp_pings(struct meter *m)
{
	u16 i, count = tcp_pings_per_round(m);

	for (i = 0; i < count; i++) {
		struct meter_path *p = &m->path[(m->turn + i) % m->paths];

		if (!may_ping_tcp(m, p))
			continue;
		if (m->ops->ping_tcp(m->host, p->node, p->tcp.sent + 1))
			path_on_tcp_ping(m, p);
	}
}

static void forget_capacities(struct meter *m)
{
	u16 i;

	for (i = 0; i < m->paths; i++)
		memset(m->path[i].rate_in, 0, sizeof(m->path[i].rate_in));
}

static void send_train(struct meter *m, u32 rate)
{
	struct meter_message message = { .type = METER_TRAIN, .number = ++m->trains };
	u32 count = max_t(u64, (u64)rate * TRAIN_MS / 8 / TRAIN_PACKET, TRAIN_MIN), i;

	for (i = 0; i < count && i < TRAIN_MAX; i++)
		m->ops->send(m->host, m->path[m->trains % m->paths].node, &message);

	m->train_at = m->now;
	m->routine_trains++;
}

/* Trains cost bandwidth. They run only while a slow link limits the ring, or is known. */
static void run_trains(struct meter *m)
{
	u32 low = verdict_low_capacity(m), rate = low ?: verdict_bottleneck(m);
	bool is_routine = !low && m->routine_trains > (METER_TRAINS + 1U) * m->paths;
	u64 pause = max(TRAIN_INTERVAL, pace(m, TRAIN_MIN * TRAIN_PACKET));

	if (!rate || (!low && rate >= METER_FAST)) {
		if (m->now > m->train_at + METER_MEMORY)
			forget_capacities(m);
		m->routine_trains = 0;
		return;
	}

	if (!is_routine)
		m->routine_rate = rate;
	else if (rate < m->routine_rate / 2)
		m->routine_trains = 0;

	if (m->now >= m->train_at + (is_routine ? ROUTINE_FACTOR : 1) * pause)
		send_train(m, rate);
}

static bool is_news(const struct findings *was, const struct findings *is)
{
	u16 i;

	if (was->count != is->count || was->is_bottleneck != is->is_bottleneck)
		return true;

	for (i = 0; i < is->count; i++)
		if (was->finding[i].node != is->finding[i].node ||
		    was->finding[i].kind != is->finding[i].kind)
			return true;
	return false;
}

static void announce(struct meter *m, const struct findings *was)
{
	const struct meter_message message = { .type = METER_FINDINGS, .findings = m->own };
	bool repeats = !findings_are_empty(&m->own) &&
		       m->now >= m->announced_at + ANNOUNCE_INTERVAL;
	u32 nodes[DMRING_HOSTS_MAX];
	u16 i, count;

	if (!repeats && !is_news(was, &m->own))
		return;

	verdict_add(m, m->c->known[m->c->self].node, &m->own);
	m->announced_at = m->now;

	count = list_hosts(m, nodes);
	for (i = 0; i < count; i++)
		m->ops->send(m->host, nodes[i], &message);
}

static void look_for_trouble(struct meter *m)
{
	u16 i;

	if (is_late(m))
		alert(m);

	/* Idle pings are too rare to keep up these findings. */
	for (i = 0; i < m->own.count; i++)
		if (impairment_is_loss(&m->own.finding[i]))
			alert(m);

	for (i = 0; i < m->paths; i++) {
		if (path_is_overdue(m, &m->path[i]))
			alert(m);
		if (path_take_tcp_timeout(m, &m->path[i]))
			alert_tcp(m);
	}
}

/* A broken link needs a verdict before the lease ends, whatever the load. */
static bool must_save_cpu(const struct meter *m)
{
	return m->is_overloaded && (m->c->votes.k.closed || !m->c->linked);
}

/* The idle interval varies, so that the pings cannot keep missing a periodic stall. */
static u64 interval(const struct meter *m)
{
	u64 bytes = 2 * PING_BYTES * m->paths + TCP_PING_BYTES * tcp_pings_per_round(m);
	u64 paced = min(pace(m, bytes), METER_SECOND);

	if (!meter_can_compare(m))
		return METER_SECOND;
	if (pings_fast(m))
		return max(must_save_cpu(m) ? OVERLOAD_INTERVAL : FAST_INTERVAL, paced);

	return IDLE_INTERVAL + m->c->ops->random(m->c->host) % (IDLE_INTERVAL / 2);
}

void meter_run(struct meter *m, u64 now)
{
	struct findings was = m->own;

	m->now = now;
	choose_paths(m);
	read_links(m);
	look_for_trouble(m);

	verdict_expire(m);
	if (verdict_load(m) >= verdict_low_capacity(m) / 4)
		m->loaded_at = now;
	findings_update(m, verdict_bottleneck(m));
	announce(m, &was);

	if (meter_can_compare(m)) {
		send_pings(m);
		send_tcp_pings(m);
		run_trains(m);
	}
	m->due = now + interval(m);
}

/*
 * Receiving. @p is NULL if this host does not observe the sender.
 */

static void on_ping(struct meter *m, u32 from, const struct meter_path *p,
		    const struct meter_message *ping)
{
	const struct meter_message pong = {
		.type = METER_PONG, .number = ping->number, .time = ping->time,
		.rate = p ? path_rate_in(p) : 0,
	};

	m->ops->send(m->host, from, &pong);

	if (ping->alert)
		m->assist_until = m->now + ASSIST_TIME;
}

static void on_pong(struct meter *m, struct meter_path *p, const struct meter_message *pong)
{
	if (path_on_pong(m, p, pong, !is_late(m)))
		alert(m);
}

void meter_on_tcp_pong(struct meter *m, u32 from, u32 number, u64 now)
{
	struct meter_path *p = find_path(m, from);

	if (!p)
		return;

	m->now = now;
	if (path_on_tcp_pong(m, p, number))
		alert_tcp(m);
}

void meter_on_message(struct meter *m, u32 from, const struct meter_message *message, u64 now)
{
	struct meter_path *p = find_path(m, from);
	bool was_fast;

	m->now = now;
	was_fast = pings_fast(m);

	if (p)
		path_on_message(m, p);

	if (p && message->type == METER_TRAIN)
		path_on_train(m, p, message->number);
	else if (p)
		path_end_train(p);

	if (message->type == METER_PING)
		on_ping(m, from, p, message);
	else if (message->type == METER_PONG && p)
		on_pong(m, p, message);
	else if (message->type == METER_FINDINGS)
		verdict_add(m, from, &message->findings);

	if (!was_fast && pings_fast(m))
		m->due = min(m->due, now);
}
