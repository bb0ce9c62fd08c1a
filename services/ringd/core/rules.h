/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Rules for choosing the next view; see "Rules for coordinators" in protocol.rst */
#ifndef RINGD_CORE_RULES_H
#define RINGD_CORE_RULES_H

#include "coordinator.h"

/* Computes the next action from the reports of the reachable hosts. */
void rules_plan(const struct coordinator *c, struct plan *p);

/* This host must store the last view of @p before it can vote or join. */
bool rules_must_learn(const struct coordinator *c, const struct plan *p);

/*
 * May the host at index @i lead @p? A host outside the last view would exclude the hosts that it
 * cannot reach.
 */
bool rules_may_lead(const struct coordinator *c, const struct plan *p, u16 i);

/* @p lets host @i join because of an outdated report: the host is in the last view. */
bool rules_role_outdated(const struct coordinator *c, const struct plan *p, u16 i);

/* The reporting host only votes for the record of @p, although the record lists it. */
bool rules_abstains(const struct plan *p, const struct report *r);

#endif /* RINGD_CORE_RULES_H */
