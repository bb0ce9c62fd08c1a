/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Parsing of JSON text. No other file calls json-c's parser. */
#ifndef COMMON_PROTO_JSON_PARSE_H
#define COMMON_PROTO_JSON_PARSE_H

#include <stddef.h>

#define JSON_ALLOW_NUL		0x1	/* \u0000 in strings; never in the names of members */
#define JSON_ALLOW_BYTES	0x2	/* strings keep invalid UTF-8, as in file names */
#define JSON_ALLOW_DUPLICATES	0x4	/* of members with the same name, the last one counts */

struct json_object;

/**
 * struct json_input - text to parse
 * @at: the next byte
 * @end: the end of the text, which needs no NUL
 * @flags: JSON_ALLOW_*
 * @error: a static message after a failure, otherwise NULL
 */
struct json_input {
	const char *at;
	const char *end;
	unsigned int flags;
	const char *error;
};

/*
 * Parses one value, and leaves @in->at directly after it or near the error. Returns NULL for null,
 * and on failure.
 */
struct json_object *json_parse_next(struct json_input *in);

/* Parses a whole text. Sets *@error like json_input.error, unless @error is NULL. */
struct json_object *json_parse(const char *text, size_t len, unsigned int flags,
			       const char **error);

#endif /* COMMON_PROTO_JSON_PARSE_H */
