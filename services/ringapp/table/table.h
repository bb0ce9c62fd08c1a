/* SPDX-License-Identifier: GPL-2.0-or-later */
/* /RING/?table: HTTP interface to a key-value table */
#ifndef RINGAPP_TABLE_TABLE_H
#define RINGAPP_TABLE_TABLE_H

#include "httpd/request.h"

bool table_is_requested(struct request *req);
void table_serve(struct request *req, const char *ring);

#endif /* RINGAPP_TABLE_TABLE_H */
