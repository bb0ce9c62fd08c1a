// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The sessions in the replicated state: joining, leaving, their leases, and the keepers among them
 *
 * Each handle of the table has one session. A keeper stores the table and votes on durability. A
 * donor sends a copy of the table to a joining session. Fencing a lease blocks its key for a while
 * after the session has ended, so that a holder that is cut off has time to stop.
 */
#include <stdlib.h>

#include "state.h"

/* A view change skips this many versions, because a dropped host may have seen them in use. */
#define VIEW_GAP	0x100000ULL
#define HOLDS		(DMT_SERVES | DMT_CLIENT)

struct dmt_member *dmt_state_member(const struct dmt_state *s, __u64 session)
{
	struct dmt_member *m;

	cds_list_for_each_entry(m, &s->members, list) {
		if (m->session == session)
			return m;
	}
	return NULL;
}

static void set_flags(struct dmt_state *s, struct dmt_member *m, __u32 flags)
{
	s->replicas += !!(flags & HOLDS) - !!(m->flags & HOLDS);
	m->flags = flags;
}

int dmt_state_add_member(struct dmt_state *s, __u64 session, const struct dmt_join *join)
{
	struct dmt_member *m = malloc(sizeof(*m));

	if (!m)
		return -ENOMEM;
	*m = (struct dmt_member){ .session = session, .node = join->node, .id = join->member };
	set_flags(s, m, join->flags);
	cds_list_add_tail(&m->list, &s->members);
	return 0;
}

/* ---- keepers ---- */

/* A host has one vote, which belongs to its oldest keeper. The reports of others are ignored. */
static const struct dmt_member *first_keeper_on(const struct dmt_state *s, __u32 node)
{
	struct dmt_member *m;

	cds_list_for_each_entry(m, &s->members, list) {
		if (m->flags & DMT_DISK && m->node == node)
			return m;
	}
	return NULL;
}

bool dmt_state_has_other_keeper(const struct dmt_state *s, __u32 node, __u64 session)
{
	struct dmt_member *m;

	cds_list_for_each_entry(m, &s->members, list) {
		if (m->flags & DMT_DISK && dmt_member_is_donor(m) && m->node == node &&
		    m->session != session)
			return true;
	}
	return false;
}

/* Updates in @s->voters which keepers are running, from the list of sessions. */
static void find_keepers(struct dmt_state *s)
{
	struct dmt_member *m;

	dmt_voters_clear_presence(&s->voters);
	cds_list_for_each_entry(m, &s->members, list) {
		if (m->flags & DMT_KEEPS)
			dmt_voters_add(&s->voters, m->node,
				       DMT_PRESENT | (m->flags & DMT_DISK ? 0 : DMT_SILENT));
	}
}

static void add_to_origin(struct dmring_table_origin *origin, __u32 node)
{
	__u32 i;

	for (i = 0; i < origin->keepers; i++)
		if (origin->keeper[i] == node)
			return;
	if (i < DMRING_HOSTS_MAX)
		origin->keeper[origin->keepers++] = node;
}

/*
 * Records the hosts that have keepers now. This takes a new version, so that of several files with
 * the same entries, the file of the keeper that stopped last is the newest.
 */
static void list_keepers(struct dmt_state *s)
{
	struct dmt_member *m;

	s->origin.keepers = 0;
	cds_list_for_each_entry(m, &s->members, list) {
		if (m->flags & DMT_KEEPS)
			add_to_origin(&s->origin, m->node);
	}
	s->origin_changed = true;
	s->version++;
	find_keepers(s);
}

int dmt_state_stored(struct dmt_state *s, const struct dmt_msg *m)
{
	const struct dmt_member *keeper = dmt_state_member(s, m->session);
	struct dmt_reader body = m->body;
	__u64 began = dmt_read(&body, 8);
	struct dmt_voter report = { .error = dmt_read(&body, 2), .stored = m->ref };

	if (body.bad || !keeper || keeper != first_keeper_on(s, keeper->node))
		return 0;
	report.node = keeper->node;
	dmt_voters_stored(&s->voters, s->version, began, &report);
	return dmt_state_seal(s, NULL);
}

/* ---- leaving ---- */

/* @fenced: the session's process may still run, unaware that it is losing its leases. */
struct ending {
	struct dmt_state *state;
	__u64 session;
	bool fenced;
};

static int end_lease(const struct dmt_entry *e, void *arg)
{
	const struct ending *end = arg;
	struct dmt_state *s = end->state;

	if (e->owner != end->session)
		return 0;
	dmt_journal_del(&s->store.journal, dmt_key(e));
	if (end->fenced && !dmt_is_ticket(e)) {
		unsigned int bit = dmt_fence_bit(dmt_key(e));

		s->fence[bit / 64] |= 1ULL << bit % 64;
		s->fence_raised = true;
	}
	return 0;
}

/* Deleting during the walk is safe: the deletions copy the nodes instead of changing them. */
static int end_leases(struct dmt_state *s, const struct dmt_member *m, bool fenced)
{
	struct ending end = { s, m->session, fenced };

	if (!m->leases)
		return 0;
	if (dmt_store_reserve(&s->store, 0, 0))
		return -ENOMEM;
	dmt_tree_each_lease(dmt_state_root(s), end_lease, &end);
	s->version += !!s->store.journal.changes.len;
	return s->store.journal.changes.failed ? -ENOMEM : 0;
}

static int remove_member(struct dmt_state *s, struct dmt_member *m, bool fenced)
{
	int ret = end_leases(s, m, fenced || m->flags & DMT_GUARDED);
	bool kept = m->flags & DMT_KEEPS;

	s->departures++;
	set_flags(s, m, 0);
	cds_list_del(&m->list);
	dmt_parts_drop(m);
	free(m);
	if (kept)
		list_keepers(s);
	return ret ?: dmt_state_seal(s, NULL);
}

int dmt_state_gone(struct dmt_state *s, const struct dmt_msg *m)
{
	struct dmt_member *gone = dmt_state_member(s, m->ref);

	return gone ? remove_member(s, gone, m->session != m->ref) : 0;
}

static int end_session_of(struct dmt_state *s, __u32 node, __u32 id, bool fenced)
{
	struct dmt_member *m;

	cds_list_for_each_entry(m, &s->members, list) {
		if (m->node == node && m->id == id)
			return remove_member(s, m, fenced);
	}
	return 0;
}

/* A process that the ring has removed still runs, and relies on the time that it was promised. */
int dmt_state_left(struct dmt_state *s, const struct dmring_ev *left)
{
	bool has_ended = left->reason == DMRING_REASON_DETACHED ||
			 left->reason == DMRING_REASON_CLOSED ||
			 left->reason == DMRING_REASON_KILLED;

	return end_session_of(s, left->node, left->arg, !has_ended);
}

static bool stays(struct dmt_bytes hosts, __u32 node)
{
	struct dmring_ev_host host;
	size_t at;

	for (at = 0; at + sizeof(host) <= hosts.len; at += sizeof(host)) {
		memcpy(&host, hosts.data + at, sizeof(host));
		if (host.node == node && host.what == DMRING_HOST_STAYED)
			return true;
	}
	return false;
}

int dmt_state_view(struct dmt_state *s, struct dmt_bytes hosts)
{
	struct dmt_member *m, *next;

	s->version += VIEW_GAP;
	cds_list_for_each_entry_safe(m, next, &s->members, list) {
		m->suspected = false;
		if (!stays(hosts, m->node) && remove_member(s, m, true))
			return -ENOMEM;
	}
	return dmt_state_seal(s, NULL);
}

/* ---- joining ---- */

static void add_voter(struct dmt_state *s, const struct dmt_bid *bid)
{
	struct dmt_voter keeper = {
		.node = bid->node, .flags = bid->flags & DMT_UNSYNCED ? DMT_ASYNC : 0,
	};
	bool same = dmt_is_same_table(bid, s->origin.id, &s->voters);

	dmt_voters_join(&s->voters, s->version, &keeper, same ? &bid->voters : NULL,
			bid->voters.hosts);
}

static void drop_all_parts(struct dmt_state *s)
{
	struct dmt_member *m;

	cds_list_for_each_entry(m, &s->members, list)
		dmt_parts_drop(m);
}

/*
 * A listed session joins again when it switches between its own replica and its host's keeper. It
 * keeps its leases then. A new session first ends any earlier session of the same ring member,
 * which is left over from before that handle became stale.
 */
int dmt_state_join(struct dmt_state *s, __u64 session, const struct dmt_join *join,
		   const struct dmt_bid *bid)
{
	const __u32 changing = DMT_CLIENT | DMT_COPYING;
	struct dmt_member *m = dmt_state_member(s, session);

	if (m)
		set_flags(s, m, (m->flags & ~changing) | (join->flags & changing));
	else if (end_session_of(s, join->node, join->member, true) ||
		 dmt_state_add_member(s, session, join))
		return -ENOMEM;
	if (!(join->flags & DMT_ASSEMBLES))
		drop_all_parts(s);
	if (join->flags & DMT_DISK)
		add_voter(s, bid);
	if (!m && join->flags & DMT_KEEPS)
		list_keepers(s);
	return dmt_state_seal(s, NULL);
}

void dmt_state_ready(struct dmt_state *s, const struct dmt_msg *m)
{
	struct dmt_member *ready = dmt_state_member(s, m->session);

	if (!ready)
		return;
	set_flags(s, ready, (ready->flags & ~(m->ref ? 0 : DMT_CLIENT | DMT_COPYING)) | DMT_SERVES);
	ready->suspected = false;
}

/* ---- donors ---- */

bool dmt_member_is_donor(const struct dmt_member *m)
{
	return (m->flags & (HOLDS | DMT_COPYING)) == DMT_SERVES;
}

/*
 * The first attempt gets the oldest donor, which is the likeliest to stay. Each further attempt
 * gets the next one, in a cycle.
 */
__u64 dmt_state_donor(const struct dmt_state *s, const struct dmt_join *join)
{
	unsigned int count = 0, skip;
	struct dmt_member *m;

	if (join->flags & DMT_NO_COPY)
		return 0;

	cds_list_for_each_entry(m, &s->members, list)
		count += dmt_member_is_donor(m);
	skip = count ? join->attempt % count : 0;

	cds_list_for_each_entry(m, &s->members, list) {
		if (dmt_member_is_donor(m) && !skip--)
			return m->session;
	}
	return 0;
}
