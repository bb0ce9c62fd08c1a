/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The files of web/, embedded in the executable */
#ifndef RINGAPP_DASHBOARD_ASSETS_H
#define RINGAPP_DASHBOARD_ASSETS_H

#include "httpd/request.h"

extern const char assets_index[], assets_style[], assets_dashboard[], assets_module[];

bool assets_exist(const char *path);

/* Responds with the file at req->path, which must exist. */
void assets_respond(struct request *req, unsigned int status);

#endif /* RINGAPP_DASHBOARD_ASSETS_H */
