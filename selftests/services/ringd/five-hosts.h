/* SPDX-License-Identifier: GPL-2.0-only */
/* Fixture: the coordinator of host 1 of five, with mocks of its kernel and of the other hosts */
#ifndef SELFTESTS_RINGD_FIVE_HOSTS_H
#define SELFTESTS_RINGD_FIVE_HOSTS_H

#include "idle.h"
#include "services/ringd/core/internal.h"
#include "../../lib/kself.h"

#define HOSTS	5
#define SECOND	(1000 * DMRING_NS_PER_MS)

static struct persistent_state disk;
static struct coordinator *c;
static bool is_closed, is_fresh;
static u64 probe_timeout;
static u32 lost_successor, polls;
static u32 reports_to[HOSTS + 1];
static char last_line[COORDINATOR_TEXT_SIZE];

static inline int get_view(void *host, struct kernel_view *k)
{
	polls++;
	*k = (struct kernel_view){
		.view = disk.view, .inc = 11, .closed = is_closed, .fresh = is_fresh,
		.down[1] = lost_successor, .sequencer = 1,
	};
	return 0;
}

static inline int prepare(void *host, u32 number, u32 attempt, bool joins)
{
	return 0;
}

static inline void request(void *host, u32 node, const struct step_request *req)
{
}

static inline void probe(void *host, u32 node, u64 timeout)
{
	probe_timeout = timeout;
}

static inline void report(void *host, u32 node, const struct report *r, bool want_reply)
{
	if (node <= HOSTS)
		reports_to[node]++;
}

static inline void log_line(void *host, const char *line)
{
	snprintf(last_line, sizeof(last_line), "%s", line);
}

static inline u32 no_random(void *host)
{
	return 0;
}

static const struct coordinator_ops ops = {
	.votes = { .get_view = get_view, .prepare = prepare, .store = idle_store },
	.report = report, .request = request, .probe = probe, .log = log_line, .random = no_random,
};

static inline struct known_host *host(u32 node)
{
	return &c->known[node - 1];
}

static inline void hear(u32 node)
{
	struct report r = host(1)->r;

	r.node = node;
	r.inc = 10 + node;
	r.live = !is_fresh && node <= disk.view.count;
	coordinator_on_report(c, &r, false, c->now);
}

/* The hosts 1 to @in_view have long been in the view. All hosts vote, and are heard. */
static inline void start(u16 in_view, bool closed)
{
	const struct coordinator_cfg cfg = {
		.dead = DMRING_DEFAULT_DEAD_MS * DMRING_NS_PER_MS, .excludes_slow = true,
		.voters = { HOSTS, { 1, 2, 3, 4, 5 } },
	};

	disk = (struct persistent_state){
		.id = 7, .cluster_id = 5, .node = 1, .voters = cfg.voters,
		.view = { .number = 4, .quorum = true, .count = in_view, .node = { 1, 2, 3, 4, 5 },
			  .inc = { 11, 12, 13, 14, 15 } },
	};
	is_closed = closed;

	c = malloc(coordinator_size(DMRING_HOSTS_MAX));
	CHECK(!coordinator_init(c, DMRING_HOSTS_MAX, &cfg, &ops, NULL, &disk, 100 * SECOND));
	c->entered_at = 0;
	coordinator_run(c, c->now);

	for (u32 node = 2; node <= HOSTS; node++)
		hear(node);
}

static inline void impair(u32 node, u8 kind, u64 seconds)
{
	const struct impairment verdict = { .node = node, .kind = kind };

	blame_note(host(node), &verdict, false, c->now - seconds * SECOND);
	blame_note(host(node), &verdict, false, c->now);
}

/* The node IDs of the next view as decimal digits, or 0 if no change is to begin */
static inline u32 next_view(void)
{
	u32 digits = 0;

	rules_plan(c, &c->plan);
	for (u16 i = 0; i < c->count && c->plan.action == PLAN_CHANGE; i++)
		if (role_is_member(c->plan.role[i]))
			digits = 10 * digits + c->known[i].node;
	return digits;
}

static inline struct dmring_view_record next_record(void)
{
	struct dmring_view_record rec;

	CHECK(next_view());
	record_build(c, &c->plan, &rec);
	rec.attempt = 4;
	return rec;
}

#endif /* SELFTESTS_RINGD_FIVE_HOSTS_H */
