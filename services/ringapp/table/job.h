/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Table requests that consist of one transaction */
#ifndef RINGAPP_TABLE_JOB_H
#define RINGAPP_TABLE_JOB_H

#include "httpd/request.h"
#include "query.h"
#include "replica.h"

/* Reads, writes or deletes one entry. */
void job_open_entry(struct request *req, struct replica *r, const struct query *q);
/* Renews or releases a lock. */
void job_open_held_lock(struct request *req, struct replica *r, const struct query *q);
/* Lists entries, or runs a list of operations. */
void job_open_table(struct request *req, struct replica *r, const struct query *q);
void job_open_del_prefix(struct request *req, struct replica *r, const struct query *q);

#endif /* RINGAPP_TABLE_JOB_H */
