/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The syntax of HTTP/1.1, for the server and for the sidecar's client. These functions do no I/O.
 *
 * The head of a request or response is its first line and its header fields. struct message is a
 * head as it arrives on a socket. struct head is the encoding in which a head crosses the ring.
 */
#ifndef RINGAPP_PROTOCOL_HTTP_H
#define RINGAPP_PROTOCOL_HTTP_H

#include "common/ev/base.h"

enum {
	HTTP_CONTINUE = 100,
	HTTP_SWITCHING_PROTOCOLS = 101,
	HTTP_OK = 200,
	HTTP_CREATED = 201,
	HTTP_NO_CONTENT = 204,
	HTTP_NOT_MODIFIED = 304,
	HTTP_PERMANENT_REDIRECT = 308,
	HTTP_BAD_REQUEST = 400,
	HTTP_UNAUTHORIZED = 401,
	HTTP_FORBIDDEN = 403,
	HTTP_NOT_FOUND = 404,
	HTTP_METHOD_NOT_ALLOWED = 405,
	HTTP_NOT_ACCEPTABLE = 406,
	HTTP_CONFLICT = 409,
	HTTP_PRECONDITION_FAILED = 412,
	HTTP_CONTENT_TOO_LARGE = 413,
	HTTP_URI_TOO_LONG = 414,
	HTTP_UNPROCESSABLE_CONTENT = 422,
	HTTP_LOCKED = 423,
	HTTP_REQUEST_HEADER_FIELDS_TOO_LARGE = 431,
	HTTP_CLIENT_CLOSED_REQUEST = 499,	/* only in logs and metrics, as in nginx */
	HTTP_INTERNAL_SERVER_ERROR = 500,
	HTTP_NOT_IMPLEMENTED = 501,
	HTTP_BAD_GATEWAY = 502,
	HTTP_SERVICE_UNAVAILABLE = 503,
	HTTP_GATEWAY_TIMEOUT = 504,
	HTTP_VERSION_NOT_SUPPORTED = 505,
	HTTP_INSUFFICIENT_STORAGE = 507,
};

/* head.c: The head of an HTTP request or response, encoded as NUL-terminated strings */

#define LENGTH_UNKNOWN	(-1)
#define LENGTH_NONE	(-2)	/* a request without a body */

/**
 * struct head - a validated head; points into the buffer that it was parsed from
 * @verb: the method of a request, or the status of a response
 * @target: the path and query of a request, or the reason phrase of a response
 * @length: the length of the body in bytes, or LENGTH_*
 * @fields: the header fields, as alternating names and values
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

/* Appends the line with Transfer-Encoding if @chunked, or Content-Length if @length is known. */
void head_add_framing(GString *to, __s64 length, bool chunked);

/* Returns false if @data is malformed or contains anything that HTTP does not allow. */
bool head_read(struct head *h, const char *data, size_t len);

/* Consumes the next field of @h. Returns false at the end. */
bool head_next(struct head *h, const char **name, const char **value);

/* These check the characters of a method or field name, of a field value, and of a target. */
bool head_is_token(const char *text);
bool head_is_value(const char *text);
bool head_is_target(const char *text);

/* Does a field of this name always apply to one connection only (hop-by-hop)? */
bool head_is_hop(const char *name);

/* Is this a header with which a reverse proxy describes its client? Frameworks believe those. */
bool head_is_forwarded(const char *name);

/* Is @method GET or HEAD? */
bool head_is_read_only(const char *method);

/* Parses a Content-Length value. Returns LENGTH_UNKNOWN if it is invalid. */
__s64 head_length(const char *text);

/* parse.c: Parsing of the heads of HTTP/1.1 requests and responses (RFC 9112) */

struct message_field {
	const char *name;
	const char *value;
	size_t name_len;
};

/* A parsed head. It is one allocation with its strings; free it with g_free(). */
struct message {
	char *method;		/* only in a request, like @target */
	char *target;
	unsigned int status;	/* only in a response, like @reason */
	char *reason;
	bool is_1_0;		/* the version is HTTP/1.0 */
	bool chunked;
	__s64 length;		/* Content-Length; LENGTH_UNKNOWN if @chunked; else LENGTH_NONE */
	/* The values of all Connection fields. It is short, as each field is searched in it. */
	char connection[160];
	unsigned int count;
	struct message_field fields[];
};

/* What is wrong with a head, and the status for a client that has sent it */
struct message_error {
	unsigned int status;
	const char *text;
};

/*
 * Returns the length of the head at the start of @data, or 0 if it is incomplete. *@scanned must be
 * 0 for each new head. It records the progress, so that no byte is scanned twice.
 */
size_t message_measure(const char *data, size_t len, size_t *scanned);

/* @len is from message_measure(). Both return NULL after setting *@error. */
struct message *message_parse_request(const char *data, size_t len, struct message_error *error);
struct message *message_parse_response(const char *data, size_t len, struct message_error *error);

static inline bool message_field_is(const struct message_field *f, const char *name)
{
	return f->name_len == strlen(name) && !g_ascii_strcasecmp(f->name, name);
}

/* Returns the value of the first field of that name, or NULL. */
const char *message_get(const struct message *m, const char *name);

bool message_wants_websocket(const struct message *m);

/* Does @f apply only to the connection on which @m arrived? */
bool message_is_hop(const struct message *m, const struct message_field *f);

/* May the connection carry another message after this one? */
bool message_keeps_alive(const struct message *m);

/* body.c: The framing of HTTP/1.1 bodies (RFC 9112, sections 6 and 7) */

#define BODY_LAST_CHUNK	"0\r\n\r\n"

enum body_state {
	BODY_DONE,
	BODY_INVALID,
	BODY_SIZED,
	BODY_UNTIL_EOF,
	BODY_CHUNK_SIZE,
	BODY_CHUNK_SPACE,	/* between the size and an extension */
	BODY_CHUNK_EXTENSION,
	BODY_CHUNK_DATA,
	BODY_CHUNK_END,
	BODY_TRAILER,
};

struct body {
	enum body_state state;
	__u64 left;		/* bytes that remain of the body, or of the current chunk */
	__u64 total;		/* bytes decoded so far */
	unsigned int framing;	/* bytes of chunk framing since the last data */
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

/* http2.c: The end of an HTTP/2 connection that ringapp relays as plain TCP */

#define HTTP2_GOAWAY		"\0\0\x08\x07\0\0\0\0\0\x7f\xff\xff\xff\0\0\0\0"
#define HTTP2_GOAWAY_LEN	(sizeof(HTTP2_GOAWAY) - 1)

/* An observer of one connection. Zero it first. The caller may set the first two members. */
struct http2 {
	bool is_ending;		/* the client shall get a GOAWAY */
	bool is_over;		/* it has one, this is not HTTP/2, or bytes have passed unseen */
	bool has_settings;
	bool in_fields;		/* a CONTINUATION frame must follow */
	__u8 preface;		/* bytes of the client's preface so far */
	__u8 header[9];
	__u8 header_len;
	__u32 left;		/* bytes that remain of the current frame's payload */
};

void http2_from_client(struct http2 *h, const char *data, size_t len);

/* Returns how many bytes may pass. That is less than @len only if a GOAWAY must follow them. */
size_t http2_from_server(struct http2 *h, const char *data, size_t len);

/* Returns true, at most once, if the caller must now send HTTP2_GOAWAY to the client. */
bool http2_take_goaway(struct http2 *h);

/* param.c: The parameters of a query string */

#define PARAM_TWICE	"the parameter \"%s\" is given twice; remove one"

/**
 * struct param - a parameter that a request may have; a list of them ends with zeros
 * @name: its name, whose case matters
 * @take: stores the decoded value, or returns false if that is invalid; NULL for a flag
 * @expected: the valid values, for the error message
 * @bit: optional; marks it as given
 * @repeats: it may be given more than once
 */
struct param {
	const char *name;
	bool (*take)(void *to, const GString *value);
	const char *expected;
	unsigned int bit;
	bool repeats;
};

/*
 * Parses @query, which may be NULL, and passes @to to each @take. Adds each parameter's bit to
 * *@given, unless that is NULL. Returns NULL, or an error message for g_free() if a parameter is
 * unknown, repeated or malformed. Every request may have "token", which access control reads.
 */
char *params_parse(const char *query, const struct param *known, void *to, unsigned int *given);

/* The next two functions decode a name or a value. The caller frees the result. */

/* The result may have any bytes. Returns NULL if a "%" lacks its two hexadecimal digits. */
GString *param_decode(const char *text, size_t len);

/* For words and numbers. If @text is invalid or encodes a NUL, it is returned undecoded. */
char *param_decode_text(const char *text, size_t len);

#endif /* RINGAPP_PROTOCOL_HTTP_H */
