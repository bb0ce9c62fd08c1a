/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The parts of an HTTP request that travel as libdmring's headers, beside its body */
#ifndef RINGAPP_HTTPD_RING_HEADERS_H
#define RINGAPP_HTTPD_RING_HEADERS_H

#include "request.h"

/* "@" is not valid in the name of an HTTP field, so no client can send these itself. */
#define RING_HEADER_METHOD	"@method"
#define RING_HEADER_PATH	"@path"
#define RING_HEADER_QUERY	"@query"

/* Zero it first. Each member is NULL while it is empty. */
struct ring_headers {
	GTree *fields;		/* a GString for each name, which is in lower case */
	char *text;		/* for libdmring; set by ring_headers_encode() */
	GString *omitted;	/* the names of the optional fields that did not fit */
};

/* Does a tracing system propagate its context in this field? @name is in lower case. */
bool ring_header_is_trace(const char *name);

/* The values of a repeated name are joined, because the bindings show only the first. */
void ring_headers_add(struct ring_headers *h, const char *name, const char *value);

/*
 * Sets h->text. @room is the space (bytes) that the body leaves. Returns 0, or the HTTP status and
 * a message in *@error, for g_free(), if a field that is not optional does not fit.
 */
unsigned int ring_headers_encode(struct ring_headers *h, size_t room, char **error);

/* Names the omitted fields in the response that was just created. */
void ring_headers_report(const struct ring_headers *h, struct request *req);

void ring_headers_clear(struct ring_headers *h);

#endif /* RINGAPP_HTTPD_RING_HEADERS_H */
