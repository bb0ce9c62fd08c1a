/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Routing of HTTP requests */
#ifndef RINGAPP_ROUTES_H
#define RINGAPP_ROUTES_H

#include "httpd/request.h"

/* Responds to the request or passes it to a handler. */
void routes_dispatch(struct request *req);

#endif /* RINGAPP_ROUTES_H */
