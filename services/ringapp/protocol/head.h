/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The head of an HTTP request or response, encoded as NUL-terminated strings */
#ifndef RINGAPP_PROTOCOL_HEAD_H
#define RINGAPP_PROTOCOL_HEAD_H

#include "common/ev/base.h"

#define LENGTH_UNKNOWN	(-1)
#define LENGTH_NONE	(-2)	/* a request without a body */

/**
 * struct head - a validated head; points into the buffer that it was parsed from
 * @verb: method, or status
 * @target: path and query, or the reason phrase, which may be empty
 * @length: of the body (bytes), or LENGTH_*
 * @fields: name, value, name ...
 * @end: the end of @fields
 */
struct head {
	const char *verb;
	const char *target;
	__s64 length;
	const char *fields;
	const char *end;
};

void head_begin(GString *to, const char *verb, const char *target, __s64 length);
void head_add(GString *to, const char *name, const char *value);

/* These append the text of HTTP/1.1: a decimal number, and "NAME: VALUE" with its line end. */
void head_add_number(GString *to, __s64 number);
void head_add_line(GString *to, const char *name, const char *value);

/* Returns false if @data is malformed or contains anything that HTTP does not allow. */
bool head_read(struct head *h, const char *data, size_t len);

/* Consumes the next field of @h. Returns false at the end. */
bool head_next(struct head *h, const char **name, const char **value);

/* Methods and field names are tokens. */
bool head_is_token(const char *text);
bool head_is_value(const char *text);
bool head_is_target(const char *text);

/* Is this always a hop-by-hop field? */
bool head_is_hop(const char *name);

/* GET or HEAD */
bool head_is_read_only(const char *method);

/* Parses a Content-Length value. Returns LENGTH_UNKNOWN if it is invalid. */
__s64 head_length(const char *text);

#endif /* RINGAPP_PROTOCOL_HEAD_H */
