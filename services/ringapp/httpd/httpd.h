/* SPDX-License-Identifier: GPL-2.0-or-later */
/* HTTP/1.1 server */
#ifndef RINGAPP_HTTPD_HTTPD_H
#define RINGAPP_HTTPD_HTTPD_H

#include "socket/listen.h"
#include "request.h"

/*
 * Serves the socket from listen_open(). @route is called for each well-formed request, and either
 * responds or installs a handler.
 */
void httpd_start(struct listener *l, void (*route)(struct request *req));

/* Stops accepting connections. Existing connections close after their next response. */
void httpd_drain(void);
bool httpd_is_draining(void);

/* The number of requests in flight */
unsigned int httpd_busy(void);

#endif /* RINGAPP_HTTPD_HTTPD_H */
