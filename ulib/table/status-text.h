/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The texts of the statuses that replicas publish */
#ifndef DMRING_TABLE_STATUS_TEXT_H
#define DMRING_TABLE_STATUS_TEXT_H

/* The session follows. The state is 1 once the replica has the table. */
#define DMT_STATUS_SESSION	"table session "
#define DMT_STATUS_FAILED	"table failed"

#endif /* DMRING_TABLE_STATUS_TEXT_H */
