/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Parsing of the heads of HTTP/1.1 requests and responses (RFC 9112) */
#ifndef RINGAPP_PROTOCOL_PARSE_H
#define RINGAPP_PROTOCOL_PARSE_H

#include "head.h"

struct message_field {
	const char *name;
	const char *value;
	size_t name_len;
};

/* A head. It is one allocation with its strings; free it with g_free(). */
struct message {
	char *method;		/* of a request, like @target */
	char *target;
	unsigned int status;	/* of a response, like @reason */
	char *reason;
	bool is_1_0;		/* the version of HTTP */
	bool chunked;
	__s64 length;		/* Content-Length; LENGTH_UNKNOWN if @chunked; else LENGTH_NONE */
	char connection[160];	/* all Connection fields; short, because each field is looked up */
	unsigned int count;
	struct message_field fields[];
};

/* What is wrong with a head, and the status for a client that has sent it */
struct message_error {
	unsigned int status;
	const char *text;
};

/*
 * Returns the length of the head at the start of @data, or 0 if it is incomplete. *@scanned must
 * be 0 for each new head; it keeps the cost linear.
 */
size_t message_measure(const char *data, size_t len, size_t *scanned);

/* @len is from message_measure(). Both return NULL after setting *@error. */
struct message *message_parse_request(const char *data, size_t len, struct message_error *error);
struct message *message_parse_response(const char *data, size_t len, struct message_error *error);

static inline bool message_field_is(const struct message_field *f, const char *name)
{
	return f->name_len == strlen(name) && !g_ascii_strcasecmp(f->name, name);
}

/* The first field of that name, or NULL */
const char *message_get(const struct message *m, const char *name);

bool message_wants_websocket(const struct message *m);

/* Does @f apply only to the connection on which @m arrived? */
bool message_is_hop(const struct message *m, const struct message_field *f);

/* May the connection carry another message after this one? */
bool message_keeps_alive(const struct message *m);

#endif /* RINGAPP_PROTOCOL_PARSE_H */
