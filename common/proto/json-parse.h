/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Parsing of JSON text. No other file calls json-c's parser. */
#ifndef COMMON_PROTO_JSON_PARSE_H
#define COMMON_PROTO_JSON_PARSE_H

#include <stdbool.h>
#include <stddef.h>

#include <json-c/json.h>
#include <linux/types.h>

#define JSON_ALLOW_NUL		0x1	/* \u0000 in strings; never in the names of members */
#define JSON_ALLOW_BYTES	0x2	/* strings keep invalid UTF-8, as in file names */
#define JSON_ALLOW_DUPLICATES	0x4	/* of members with the same name, the last one counts */
#define JSON_CHECK_RANGE	0x8	/* rejects NaN, Infinity, and integers beyond 64 bits */
#define JSON_ALLOW_LARGE	0x10	/* objects of any size, in text from a trusted program */

/**
 * struct json_input - text to parse
 * @at: the next byte
 * @end: the end of the text, which needs no NUL
 * @flags: JSON_ALLOW_* and JSON_CHECK_RANGE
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

/*
 * Typed access to the members of JSON objects
 */

/* The member @name of @o, or NULL if it is missing or has another type. @o may be NULL. */
static inline struct json_object *field(struct json_object *o, const char *name,
					enum json_type type)
{
	struct json_object *value = json_object_object_get(o, name);

	return json_object_is_type(value, type) ? value : NULL;
}

/* "" if the member is missing */
static inline const char *field_text(struct json_object *o, const char *name)
{
	return json_object_get_string(field(o, name, json_type_string)) ?: "";
}

/* 0 if the member is missing */
static inline __u64 field_number(struct json_object *o, const char *name)
{
	return json_object_get_uint64(field(o, name, json_type_int));
}

static inline bool field_flag(struct json_object *o, const char *name)
{
	return json_object_get_boolean(field(o, name, json_type_boolean));
}

/* Element @i of an array member; NULL past the end, or if the member is missing */
static inline struct json_object *field_item(struct json_object *o, const char *name, size_t i)
{
	struct json_object *array = field(o, name, json_type_array);

	return array ? json_object_array_get_idx(array, i) : NULL;
}

static inline void field_set_flag(struct json_object *o, const char *name, bool flag)
{
	json_object_object_add(o, name, json_object_new_boolean(flag));
}

static inline void field_set_text(struct json_object *o, const char *name, const char *text)
{
	json_object_object_add(o, name, json_object_new_string(text));
}

static inline void field_set_number(struct json_object *o, const char *name, __u64 n)
{
	json_object_object_add(o, name, json_object_new_uint64(n));
}

#endif /* COMMON_PROTO_JSON_PARSE_H */
