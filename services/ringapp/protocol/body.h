/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The framing of HTTP/1.1 bodies (RFC 9112, sections 6 and 7) */
#ifndef RINGAPP_PROTOCOL_BODY_H
#define RINGAPP_PROTOCOL_BODY_H

#include "head.h"

#define BODY_LAST_CHUNK	"0\r\n\r\n"

enum body_state {
	BODY_DONE,
	BODY_INVALID,
	BODY_SIZED,
	BODY_UNTIL_EOF,
	BODY_CHUNK_SIZE,
	BODY_CHUNK_EXTENSION,
	BODY_CHUNK_DATA,
	BODY_CHUNK_END,
	BODY_TRAILER,
};

struct body {
	enum body_state state;
	__u64 left;		/* bytes of the body, or of the chunk */
	__u64 total;		/* bytes decoded so far */
	unsigned int framing;	/* bytes since the last data */
	unsigned int column;	/* bytes of the current line of framing */
	bool cr;		/* the last byte of framing was CR */
};

/* Without @chunked, a negative @length means that the body ends with the connection. */
void body_init(struct body *b, __s64 length, bool chunked);

/*
 * Decodes at most @room bytes, and appends them to @to unless it is NULL. Discards trailers.
 * Returns how many bytes of @data it has consumed.
 */
size_t body_take(struct body *b, const char *data, size_t len, GString *to, size_t room);

/* Appends @data as a chunk, unless it is empty. */
void body_add_chunk(GString *to, const char *data, size_t len);

#endif /* RINGAPP_PROTOCOL_BODY_H */
