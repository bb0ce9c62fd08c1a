/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The texts of the statuses that the replicas of a table publish */
#ifndef COMMON_TEXT_TABLE_STATUS_H
#define COMMON_TEXT_TABLE_STATUS_H

/* The session follows. The state is 1 once the replica has the table. */
#define DMT_STATUS_SESSION	"table session "
#define DMT_STATUS_FAILED	"table failed"

#endif /* COMMON_TEXT_TABLE_STATUS_H */
