/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What this gateway remembers about the services that it has called */
#ifndef RINGAPP_STATUS_HISTORY_H
#define RINGAPP_STATUS_HISTORY_H

#include <stdbool.h>

/* Records that a server has taken a request. @http: it was an HTTP application. */
void history_note_server(const char *service, bool http);

/* A service that had a server recently is probably restarting, so requests wait for it. */
bool history_expects_server(const char *service);

/* Has an HTTP application ever served this name? */
bool history_is_application(const char *service);

#endif /* RINGAPP_STATUS_HISTORY_H */
