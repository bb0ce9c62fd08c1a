/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The parts of the coordinator that only its own files use */
#ifndef RINGD_CORE_INTERNAL_H
#define RINGD_CORE_INTERNAL_H

#include "coordinator.h"

static inline const struct report *report_of(const struct coordinator *c, u16 i)
{
	return &c->known[i].r;
}

static inline u16 count_role(const struct coordinator *c, const struct plan *p, u8 role)
{
	u16 i, n = 0;

	for (i = 0; i < c->count; i++)
		n += p->role[i] == role;
	return n;
}

/*
 * blame.c: Which impaired hosts stay out of the view, unless the quorum needs them
 */

/* Has host @k been impaired for long enough to change the view? */
bool blame_is_lasting(const struct coordinator *c, const struct known_host *k);

/* The value for @p->slow_host. @p has the last view. */
u32 blame_slow_host(const struct coordinator *c, const struct plan *p);

/* Would the host at index @i keep a view from running? It is left out of any view change. */
bool blame_breaks_ring(const struct coordinator *c, u16 i);

/*
 * Must this host prevent the admission of the host at index @i? It then reports no probe of it.
 * That also stops a leader that has no verdict, because it has just started.
 */
bool blame_vetoes(const struct coordinator *c, u16 i);

/*
 * disk.c: Slow disks. Limits and times are in the unit of report.write_ms.
 */

/* Describes the disk in this host's report @r. */
void disk_report(struct coordinator *c, struct report *r);

/* The write in flight has ended after @duration (ns). */
void disk_note_end(struct coordinator *c, u64 duration);

/* When disk_report() has news about the pending vote (ns), or NEVER */
u64 disk_due(const struct coordinator *c);

/* Writes the state file again, unless a recent write has shown how the disk works. */
void disk_test(struct coordinator *c);

/* Updates @c->disk.awaited_at, and tests this host's disk while any disk is slow. */
void disk_run(struct coordinator *c);

/* The first value for @p->write_limit. @p has the last view. */
u32 disk_limit(const struct coordinator *c, const struct plan *p);

/* The limit for a view change that waits for writes of @ms anyway */
u32 disk_limit_beside(u32 ms);

/* The shortest reported time above @ms, or 0 */
u32 disk_next_slower(const struct coordinator *c, u32 ms);

/*
 * gossip.c: Scheduling of this host's reports
 */

/* Call when this host's report has changed. */
void gossip_changed(struct coordinator *c);

/* Sends the report to host @node, which has asked for it. */
void gossip_reply(struct coordinator *c, u32 node);

/* Sends the reports that are due. Returns when the next one is due (ns). */
u64 gossip_run(struct coordinator *c);

/*
 * rest.c: Followers that leave it to their base ring to show that the ringds run
 */

/* The time between two reports or polls while this host rests (ns), otherwise 0 */
u64 rest_interval(const struct coordinator *c);

/* May this host and @k leave out reports to each other? */
bool rest_is_agreed(const struct coordinator *c, const struct known_host *k);

/* @k may be resting, so it has to be asked for the report that this host waits for. */
bool rest_needs_report(const struct known_host *k);

/* Counts the base ring's reports as those of the hosts that may be resting. */
void rest_hear_base(struct coordinator *c);

/*
 * founding.c: The parts for rules.c
 */

/* The report whose first view has precedence while no ring exists, or NULL */
const struct report *founding_preferred(const struct coordinator *c);

/* Makes @p wait if it would found a ring that this host must not found now. */
void founding_restrict(const struct coordinator *c, struct plan *p);

/*
 * leader.c: Leading a view change through its steps
 */

/*
 * Advances this host's attempt. Without one, updates @c->plan, and starts an attempt in turn.
 * Returns false if the plan has become outdated, so that another call is due at once.
 */
bool leader_run(struct coordinator *c);

/* When to call leader_run() again (ns), or NEVER */
u64 leader_due(const struct coordinator *c);

/*
 * mesh.c: Which hosts can share a view. Hosts are given by roster index, and @role has an enum role
 * for each. All participants must exchange reports. The members of the view also need working
 * links.
 */

/**
 * struct mesh - the connectivity that the hosts have reported
 * @count: number of hosts
 * @path: MESH_* flags of the direction from the first host to the second
 * @failures: for each host, the number of failing probes from it or to it
 * @impaired: for each host, host_is_impaired()
 */
struct mesh {
	u16 count;
	u8 path[DMRING_HOSTS_MAX][DMRING_HOSTS_MAX];
	u16 failures[DMRING_HOSTS_MAX];
	bool impaired[DMRING_HOSTS_MAX];
};

/* @p: a plan that has the last view */
void mesh_build(struct mesh *m, const struct coordinator *c, const struct plan *p);

/* Has the path between hosts @a and @b failed, or do both of them report first signs of that? */
bool mesh_is_failing(const struct mesh *m, u16 a, u16 b);

/* Is host @i cut off from another host in @role? */
bool mesh_has_conflict(const struct mesh *m, const u8 *role, u16 i);

/* Drops the worst-connected hosts until the rest can share a view. Prefers those in @first. */
void mesh_drop_unreachable(const struct mesh *m, u8 *role, const bool *first);

/*
 * The same, but searches for a solution that drops at most @spare of the hosts in @counts. Returns
 * false and leaves @role unchanged if it finds none.
 */
bool mesh_search(const struct mesh *m, u8 *role, const bool *counts, u16 spare);

/* Drops the joining hosts whose links have not been shown to work. Returns true if any were. */
bool mesh_drop_unproven(const struct mesh *m, u8 *role);

/*
 * outage.c: Times in which this host hears no quorum
 */

void outage_run(struct coordinator *c);

/* May the evidence against a host still come from an outage? */
bool outage_is_recent(const struct coordinator *c);

/*
 * probe.c: Scheduling of link tests
 *
 * Reports travel as UDP datagrams, and the kernel's links are TCP connections, possibly inside a
 * tunnel. A firewall or a small MTU can break one and not the other. A host is therefore admitted
 * only after it and each host of the view have probed each other. Hosts of the view probe each
 * other only after a link has gone down.
 */

/* Starts the probes that are due. Returns when to call it again (ns). */
u64 probe_run(struct coordinator *c);

/* Discards the results, including that of a probe in flight. */
void probe_forget(struct probe *p);

/* The probe of the host at index @i has ended. */
void probe_done(struct coordinator *c, u16 i, enum probe_result result);

/* Lists the results in this host's report @r. Returns true if the list changed. */
bool probe_list(const struct coordinator *c, struct report *r);

/* The result that @r has for host @node */
enum probe_result probe_reported(const struct report *r, u32 node);

/* Do the reports have the same results? */
bool probe_same(const struct report *a, const struct report *b);

/*
 * quorum.c: Who votes on the next view, and whether the votes are enough
 *
 * dynamic:	The hosts of the last view vote. In an even split, the half with the lowest node ID
 *		decides. The voters shrink with the view.
 * majority:	The configured hosts vote, also those outside the view, and each view contains a
 *		majority of them.
 *
 * Each view has its own list of voters, which its predecessor's voters have chosen. So the list and
 * the rule change safely, like any other part of a view.
 */

/* Is host @node one of the voters on the successor of @p->base? */
bool quorum_lists(const struct plan *p, u32 node);

/* Does the reporting host have a vote on the successor of @p->base? */
bool quorum_has_vote(const struct plan *p, const struct report *r);

/* By how many votes the participants of @p exceed the quorum; negative if they fall short */
int quorum_spare_votes(const struct coordinator *c, const struct plan *p);

/* Would the voters of @p that have reported since the time @since (ns) be a quorum? */
bool quorum_is_heard(const struct coordinator *c, const struct plan *p, u64 since);

/* Sets @p->next_voters, given the roles. */
void quorum_choose_voters(const struct coordinator *c, struct plan *p);

/* May the participants of @p install its view? */
bool quorum_is_reached(const struct coordinator *c, const struct plan *p);

/* The administrator has removed all hosts of @rec. */
bool quorum_is_orphan(const struct coordinator *c, const struct dmring_view_record *rec);

/* The value of report.wants for this host */
u64 quorum_wanted(const struct coordinator *c);

/* Names the missing voters in @p->wait_reason. */
void quorum_describe_missing(const struct coordinator *c, struct plan *p);

/*
 * record.c: The view record
 */

/*
 * The voting participant that has accepted the record with the highest attempt, or NULL. Once a
 * quorum has promised, no other record can have been chosen.
 */
const struct report *record_find_accepted(const struct coordinator *c, const struct plan *p);

/* Builds a new record, without its attempt, from the promises of the participants of @p. */
void record_build(const struct coordinator *c, const struct plan *p,
		  struct dmring_view_record *rec);

/*
 * rules.c: Rules for choosing the next view; see "Rules for coordinators" in protocol.rst
 */

/* Computes the next action from the reports of the reachable hosts. */
void rules_plan(const struct coordinator *c, struct plan *p);

/* This host must enter the last view of @p before it can vote or join. */
bool rules_is_behind(const struct coordinator *c, const struct plan *p);

/* The reporting host has accepted the record that was chosen for the last view. */
bool rules_has_accepted_base(const struct plan *p, const struct report *r);

/*
 * May the host at index @i lead @p? A host outside the last view would exclude the hosts that it
 * cannot reach.
 */
bool rules_may_lead(const struct coordinator *c, const struct plan *p, u16 i);

/* Host @i must stay instead of joining, or the reverse: @p was made from an outdated report. */
bool rules_role_outdated(const struct coordinator *c, const struct plan *p, u16 i);

/*
 * sequencer.c: The choice of the sequencer, through which the express copies of all hosts pass
 */

/* The node ID of the sequencer for the new record @rec, which has its number and its hosts */
u32 sequencer_choose(const struct coordinator *c, const struct plan *p,
		     const struct dmring_view_record *rec);

/* The roster index of the current sequencer if it should hand over its role now, or @c->count */
u16 sequencer_to_relieve(const struct coordinator *c, const struct plan *p);

/*
 * sides.c: The choice between the sides of a partial partition
 */

/* Is the host at index @i outside this follower's base ring, and cut off from a host inside? */
bool sides_is_opposite(const struct coordinator *c, const struct mesh *m, u16 i);

/* For how long @p must wait (ns), because another host or the base ring chooses the side first */
u64 sides_wait(const struct coordinator *c, const struct plan *p);

/*
 * upgrade.c: View changes beside hosts of release 1.4
 */

/* A quorum is not enough for the record of @attempt: all its hosts must accept it. */
bool upgrade_is_tentative(u32 attempt);

/* May @c->plan have this @attempt? @is_new: it proposes a new record. */
bool upgrade_allows(const struct coordinator *c, u32 attempt, bool is_new);

/* @rec is tentative, and one of its hosts takes part in @p without having accepted it. */
bool upgrade_discards(const struct coordinator *c, const struct plan *p,
		      const struct dmring_view_record *rec);

/* With dynamic quorum, the reporting host would never store the view of @rec by itself. */
bool upgrade_misses_view(const struct report *r, const struct dmring_view_record *rec);

/* Release 1.4 waits for a restarted host to store any view that it has voted for. */
bool upgrade_awaits(const struct plan *p, const struct report *r);

#endif /* RINGD_CORE_INTERNAL_H */
