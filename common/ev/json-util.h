/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Helpers for json-c: serialization and hashing */
#ifndef COMMON_EV_JSON_UTIL_H
#define COMMON_EV_JSON_UTIL_H

#include "common/proto/json-parse.h"
#include "base.h"

#define JSON_HASH_SIZE	13	/* hex digits and the NUL */

/* Compact JSON text, valid while @value is unchanged */
const char *json_text(struct json_object *value);

/* A deep copy of @object, or an empty object if @object is NULL */
struct json_object *json_copy(struct json_object *object);

/* Writes the start of the SHA-256 of json_text(@value) to @to. Returns @to. */
char *json_hash(struct json_object *value, char to[JSON_HASH_SIZE]);

/*
 * Subtracts the size of @item from *@space (bytes), and appends @item if space remains.
 * Consumes the reference to @item.
 */
void json_append_if_fits(struct json_object *array, struct json_object *item, ssize_t *space);

#endif /* COMMON_EV_JSON_UTIL_H */
