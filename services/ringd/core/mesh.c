// SPDX-License-Identifier: GPL-2.0-or-later
/* Which hosts can share a view */
#include "internal.h"

#define MESH_SILENT	1	/* reports do not arrive */
#define MESH_BROKEN	2	/* probes keep failing */
#define MESH_FAILED	4	/* the last probe has failed */
#define MESH_PROVEN	8	/* the last probe has succeeded */
#define MESH_QUIET	16	/* reports have just stopped arriving */

/* Steps of the search. They cover every case in which at most 9 hosts may be dropped. */
#define SEARCH_STEPS	1024

typedef bool (*conflict_fn)(const struct mesh *m, const u8 *role, u16 a, u16 b);

static void add_probe(struct mesh *m, u16 from, u16 to, const struct probe_report *probe)
{
	if (probe->result == PROBE_OK)
		m->path[from][to] |= MESH_PROVEN;
	if (!probe_failed(probe->result))
		return;
	m->path[from][to] |= MESH_FAILED | (probe->lasting ? MESH_BROKEN : 0);
	m->failures[from]++;
	m->failures[to]++;
}

static void add_flag(struct mesh *m, const struct coordinator *c, u16 from, u32 node, u8 flag)
{
	u16 to = roster_index(c, node);

	if (to < m->count)
		m->path[from][to] |= flag;
}

static void add_report(struct mesh *m, const struct coordinator *c, u16 from)
{
	const struct report *r = &c->known[from].r;
	u16 n, to;

	m->impaired[from] = host_is_impaired(c, from);

	memset(m->path[from], 0, m->count);
	for (n = 0; n < r->misses; n++)
		add_flag(m, c, from, r->miss[n], MESH_SILENT);
	for (n = 0; n < r->silents && !c->known[from].missing_since; n++)
		add_flag(m, c, from, r->silent[n], MESH_QUIET);
	for (n = 0; n < r->probes && !c->known[from].missing_since; n++) {
		to = roster_index(c, r->probe[n].node);
		if (to < m->count)
			add_probe(m, from, to, &r->probe[n]);
	}
}

static bool fails_both_ways(const struct mesh *m, u16 a, u16 b)
{
	return m->path[a][b] & ~MESH_PROVEN && m->path[b][a] & ~MESH_PROVEN;
}

/* One failure can be a lost packet. It counts only if both ends have further ones. */
static void trust_failures(struct mesh *m)
{
	u16 a, b;

	for (a = 0; a < m->count; a++) {
		for (b = 0; b < m->count; b++) {
			if (m->path[a][b] & MESH_FAILED && m->failures[a] > 1 && m->failures[b] > 1)
				m->path[a][b] |= MESH_BROKEN;
			if (m->path[a][b] & MESH_QUIET && !(m->path[b][a] & MESH_PROVEN))
				m->path[a][b] |= MESH_SILENT;
		}
	}
}

/* The ring has stood still for long enough that each host knows which others it still hears. */
static bool is_silence_known(const struct coordinator *c)
{
	u64 since = max(max(c->degraded_at, c->closed_at), c->outage.at);

	return c->degraded_at && c->now > since + 3 * c->cfg.dead / 4 + 2 * c->round;
}

static bool has_verdict(const struct mesh *m, const struct coordinator *c, u16 a, u16 b)
{
	if (m->path[a][b] & MESH_BROKEN)
		return true;
	if (c->known[a].missing_since || c->known[b].missing_since)
		return false;

	return m->path[a][b] & MESH_SILENT ||
	       (m->path[a][b] & MESH_QUIET && fails_both_ways(m, a, b) && is_silence_known(c));
}

static bool is_broken_in_view(const struct mesh *m, const struct coordinator *c,
			      const struct plan *p)
{
	u16 a, b;

	for (a = 0; a < m->count; a++)
		for (b = 0; b < m->count; b++)
			if (has_verdict(m, c, a, b) && plan_may_stay(p, &c->known[a].r) &&
			    plan_may_stay(p, &c->known[b].r))
				return true;
	return false;
}

void mesh_build(struct mesh *m, const struct coordinator *c, const struct plan *p)
{
	u16 i;

	m->count = c->count;
	memset(m->failures, 0, sizeof(m->failures));
	for (i = 0; i < c->count; i++)
		add_report(m, c, i);
	/* Other links were tested later. Waiting for each verdict would stall the ring again. */
	if (is_broken_in_view(m, c, p))
		trust_failures(m);
}

bool mesh_is_failing(const struct mesh *m, u16 a, u16 b)
{
	return (m->path[a][b] | m->path[b][a]) & (MESH_SILENT | MESH_BROKEN) ||
	       fails_both_ways(m, a, b);
}

static bool need_links(const u8 *role, u16 a, u16 b)
{
	return role_is_member(role[a]) && role_is_member(role[b]);
}

static bool is_cut(const struct mesh *m, const u8 *role, u16 a, u16 b)
{
	u8 flags = m->path[a][b] | m->path[b][a];

	return flags & MESH_SILENT || (flags & MESH_BROKEN && need_links(role, a, b));
}

/* Only the joining host is held responsible. */
static bool is_unproven(const struct mesh *m, const u8 *role, u16 a, u16 b)
{
	return role[a] == ROLE_JOINS && need_links(role, a, b) &&
	       !(m->path[a][b] & m->path[b][a] & MESH_PROVEN);
}

/* The number of hosts in @role with which host @i has a conflict */
static u16 count_conflicts(const struct mesh *m, const u8 *role, u16 i, conflict_fn conflict)
{
	u16 o, n = 0;

	for (o = 0; o < m->count && role[i]; o++)
		n += role[o] && o != i && conflict(m, role, i, o);
	return n;
}

bool mesh_has_conflict(const struct mesh *m, const u8 *role, u16 i)
{
	return count_conflicts(m, role, i, is_cut);
}

/* Between two hosts with equally many conflicts, is @i the one to drop? */
static bool is_worse(const struct mesh *m, const u8 *role, u16 i, u16 than)
{
	if (m->impaired[i] != m->impaired[than])
		return m->impaired[i];
	if (role[i] != role[than])
		return role[i] > role[than];
	return m->failures[i] != m->failures[than] ? m->failures[i] > m->failures[than] : i > than;
}

/* The host with the most conflicts, or @m->count if there is no conflict */
static u16 find_worst(const struct mesh *m, const u8 *role, conflict_fn conflict)
{
	u16 i, n, most = 0, worst = m->count;

	for (i = 0; i < m->count; i++) {
		n = count_conflicts(m, role, i, conflict);
		if (n > most || (n && n == most && is_worse(m, role, i, worst))) {
			most = n;
			worst = i;
		}
	}
	return worst;
}

static bool drop_worst(const struct mesh *m, u8 *role, conflict_fn conflict)
{
	bool dropped = false;
	u16 worst;

	while ((worst = find_worst(m, role, conflict)) < m->count) {
		role[worst] = ROLE_NONE;
		dropped = true;
	}
	return dropped;
}

/* Can host @i take the role @wanted among the hosts in @role? @role is unchanged afterwards. */
static bool fits(const struct mesh *m, u8 *role, u16 i, u8 wanted)
{
	u8 was = role[i];
	u16 conflicts;

	role[i] = wanted;
	conflicts = count_conflicts(m, role, i, is_cut);
	role[i] = was;
	return !conflicts;
}

/* If newcomers could displace the hosts in @first, two hosts would alternate. */
void mesh_drop_unreachable(const struct mesh *m, u8 *role, const bool *first)
{
	u8 kept[DMRING_HOSTS_MAX];
	u16 i;

	for (i = 0; i < m->count; i++)
		kept[i] = first[i] ? role[i] : ROLE_NONE;
	drop_worst(m, kept, is_cut);
	for (i = 0; i < m->count; i++)
		if (!kept[i] && !fits(m, kept, i, role[i]))
			role[i] = ROLE_NONE;
	drop_worst(m, role, is_cut);
}

/* Either the worst host must go, or one that it has a conflict with. The depth is below @spare. */
static bool search(const struct mesh *m, u8 *role, u16 spare, u32 *steps)
{
	u16 pair[2] = { find_worst(m, role, is_cut), 0 }, n;
	u8 was;

	if (pair[0] == m->count)
		return true;
	while (!role[pair[1]] || pair[1] == pair[0] || !is_cut(m, role, pair[0], pair[1]))
		pair[1]++;
	for (n = 0; n < 2 && spare && *steps; n++) {
		(*steps)--;
		was = role[pair[n]];
		role[pair[n]] = ROLE_NONE;
		if (search(m, role, spare - 1, steps))
			return true;
		role[pair[n]] = was;
	}
	return false;
}

bool mesh_search(const struct mesh *m, u8 *role, const bool *counts, u16 spare)
{
	u8 kept[DMRING_HOSTS_MAX];
	u32 steps = SEARCH_STEPS;
	u16 i;

	for (i = 0; i < m->count; i++)
		kept[i] = counts[i] ? role[i] : ROLE_NONE;
	if (!search(m, kept, spare, &steps))
		return false;
	for (i = 0; i < m->count; i++)
		if (!kept[i] && fits(m, kept, i, role[i]))
			kept[i] = role[i];
	memcpy(role, kept, m->count);
	return true;
}

bool mesh_drop_unproven(const struct mesh *m, u8 *role)
{
	return drop_worst(m, role, is_unproven);
}
