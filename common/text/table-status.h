/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The texts of the statuses that the replicas of a table publish */
#ifndef COMMON_TEXT_TABLE_STATUS_H
#define COMMON_TEXT_TABLE_STATUS_H

/* The session follows. The state is 1 once the replica has the table. */
#define DMT_STATUS_SESSION	"table session "
/* One of these follows the session. A client reads the replica of its host's keeper. */
#define DMT_STATUS_CLIENT	" client"
#define DMT_STATUS_REPLICA	" replica"
#define DMT_STATUS_KEEPER	" keeper"	/* and the name of its socket */
#define DMT_STATUS_LEASES	" leases"	/* while it may own some */
#define DMT_STATUS_UNSHARED	" unshared "	/* and the errno for which it is no client */
/* The progress says whether most keepers have stored the table. It is 0 in release 1.4. */
#define DMT_STATUS_UNSTORED	1
#define DMT_STATUS_STORED	2

#define DMT_STATUS_FAILED	"table failed"

/*
 * The notice about the backup of a superseded table. A path follows, and the progress is a number.
 * DMT_BACKUP_FORMAT makes the backup's path of the two. A state other than 0 is the errno for which
 * the backup cannot be written; the path is then that of a directory.
 */
#define DMT_STATUS_LOST		"table lost "
#define DMT_SUPERSEDED		"superseded"
#define DMT_BACKUP_FORMAT	"%s." DMT_SUPERSEDED "-%u"
/* On a control ring, only keys with this prefix cause a backup. They define the functions. */
#define DMT_CONTROL_DATA	"function/"

#endif /* COMMON_TEXT_TABLE_STATUS_H */
