/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The access log */
#ifndef RINGAPP_HTTPD_ACCESS_LOG_H
#define RINGAPP_HTTPD_ACCESS_LOG_H

#include "request.h"

/* Opens the file of "access-log", if there is one. Returns an exit status. */
int access_log_open(void);

/* Adds the line of a request that has ended. It is written before the loop sleeps. */
void access_log_add(const struct request *req);

void access_log_flush(void);

#endif /* RINGAPP_HTTPD_ACCESS_LOG_H */
