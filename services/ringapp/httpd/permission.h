/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The permissions of an HTTP client on a ring */
#ifndef RINGAPP_HTTPD_PERMISSION_H
#define RINGAPP_HTTPD_PERMISSION_H

#include "request.h"

/*
 * Rejects the request and returns false unless the client may do that on @ring, which must stay
 * valid. Call it only for requests that have the token, if one is needed.
 */
bool permission_check(struct request *req, const char *ring, enum permission need);

/* Has the ring changed, so that permission_check() would fail now? Call status_refresh() first. */
bool permission_is_revoked(const struct request *req);

/* The flags, OUT_OWNER or OUT_ADMIN, of the status fields that the kernel hides from this user */
unsigned int permission_hidden_fields(struct request *req);

#endif /* RINGAPP_HTTPD_PERMISSION_H */
