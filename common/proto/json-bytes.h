/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Users' bytes in JSON: a string if they are text, and otherwise {"base64": "..."} */
#ifndef COMMON_PROTO_JSON_BYTES_H
#define COMMON_PROTO_JSON_BYTES_H

#include <stdbool.h>
#include <stddef.h>

#define JSON_BINARY	"base64"

/* The space that json_bytes_write() needs for @len bytes */
#define JSON_BYTES_SIZE(len)	(2 * (len) + sizeof("{\"" JSON_BINARY "\":\"====\"}"))

/* True for valid UTF-8 without control characters other than tabs and line ends */
bool json_bytes_are_text(const char *bytes, size_t len);

/* Writes the string or the object. Returns the end of the output, and adds no NUL. */
char *json_bytes_write(char *to, const void *bytes, size_t len);

#endif /* COMMON_PROTO_JSON_BYTES_H */
