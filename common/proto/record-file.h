/* SPDX-License-Identifier: GPL-2.0-or-later */
/* DIR/RING.table, the file that keeps the record of a table across a reboot */
#ifndef COMMON_PROTO_RECORD_FILE_H
#define COMMON_PROTO_RECORD_FILE_H

#include "common/text/table-record.h"

/*
 * Returns the record of @ring, or 0 without a file. Only a table with keepers has such a file, so
 * an unreadable or invalid one counts as that of a stored table. This is logged.
 */
__u64 record_file_load(const char *dir, const char *ring);

/*
 * Replaces the file durably, or deletes it if @record is 0. Returns 0, or a negative errno with a
 * message in @errbuf.
 */
int record_file_store(const char *dir, const char *ring, __u64 record, char *errbuf);

#endif /* COMMON_PROTO_RECORD_FILE_H */
