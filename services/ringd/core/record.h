/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The view record
 *
 * Each voter first promises an attempt and then accepts the record. A record with an odd attempt is
 * new, and every host that it lists must accept it. It therefore cannot have been installed if a
 * listed host promises a higher attempt without having accepted it. A record that may have been
 * installed is the only possible one. The reachable hosts propose it again with an even attempt.
 */
#ifndef RINGD_CORE_RECORD_H
#define RINGD_CORE_RECORD_H

#include "coordinator.h"

/* The report whose accepted record some host may have installed, or NULL */
const struct report *record_find_undecided(const struct coordinator *c, const struct plan *p);

/*
 * Builds the record after all participants of @p have promised @attempt. Returns false if their
 * latest reports require a different record.
 */
bool record_build(const struct coordinator *c, const struct plan *p, u32 attempt,
		  struct dmring_view_record *rec);

#endif /* RINGD_CORE_RECORD_H */
