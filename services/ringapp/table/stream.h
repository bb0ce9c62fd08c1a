/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Table changes as server-sent events */
#ifndef RINGAPP_TABLE_STREAM_H
#define RINGAPP_TABLE_STREAM_H

#include "httpd/request.h"
#include "query.h"
#include "replica.h"

void table_stream_open(struct request *req, struct replica *r, const struct query *q);

#endif /* RINGAPP_TABLE_STREAM_H */
