/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The Cookie header of a request */
#ifndef RINGAPP_HTTPD_COOKIE_H
#define RINGAPP_HTTPD_COOKIE_H

#include "request.h"

/* The value of the first cookie of that name, or NULL. The caller frees it. */
char *cookie_get(const struct request *req, const char *name);

/* The value of a Cookie header without the cookies whose names start with @prefix. Free it. */
char *cookie_remove(const char *header, const char *prefix);

#endif /* RINGAPP_HTTPD_COOKIE_H */
