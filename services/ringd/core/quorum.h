/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Who votes on the next view, and whether the votes are enough
 *
 * dynamic:	The hosts of the last view vote. In an even split, the half with the lowest node ID
 *		decides. The voters shrink with the view.
 * majority:	The configured hosts vote, also those outside the view, and each view contains a
 *		majority of them.
 *
 * Each view has its own list of voters, which its predecessor's voters have chosen. So the list and
 * the rule change safely, like any other part of a view.
 */
#ifndef RINGD_CORE_QUORUM_H
#define RINGD_CORE_QUORUM_H

#include "coordinator.h"

/* Does the reporting host have a vote on the successor of @p->base? */
bool quorum_has_vote(const struct plan *p, const struct report *r);

/* By how many votes the participants of @p exceed the quorum; negative if they fall short */
int quorum_spare_votes(const struct coordinator *c, const struct plan *p);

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

#endif /* RINGD_CORE_QUORUM_H */
