/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reading of a client's request */
#ifndef RINGAPP_HTTPD_INTAKE_H
#define RINGAPP_HTTPD_INTAKE_H

#include "request.h"

/*
 * Fills in @req from the head in @data, whose length is from message_measure(). @req has only the
 * fields of its connection. Rejects the request if the head is malformed.
 */
void intake_head(struct request *req, const char *data, size_t len);

/* Like intake_head(), for a head that exceeds the limit. @data is its start. */
void intake_oversized(struct request *req, const char *data, size_t len);

/* Call after routing. Asks a waiting client for the body, or decides not to wait for it. */
void intake_begin_body(struct request *req);

/* Passes the body to the handler, or discards it after a response. Returns the bytes consumed. */
size_t intake_body(struct request *req, const char *data, size_t len);

/* Frees the contents of @req. */
void intake_free(struct request *req);

#endif /* RINGAPP_HTTPD_INTAKE_H */
