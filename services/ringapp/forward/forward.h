/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Forwarding of an HTTP request to one server of a service */
#ifndef RINGAPP_FORWARD_FORWARD_H
#define RINGAPP_FORWARD_FORWARD_H

#include "httpd/request.h"

/* @path is the part of req->path after the service name. */
void forward_open(struct request *req, const char *service, const char *path);

/* For the shutdown. An EventSource then reconnects, and may reach another gateway. */
void forward_end_events(void);

#endif /* RINGAPP_FORWARD_FORWARD_H */
