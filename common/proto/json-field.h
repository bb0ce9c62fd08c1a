/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Typed access to the members of JSON objects */
#ifndef COMMON_PROTO_JSON_FIELD_H
#define COMMON_PROTO_JSON_FIELD_H

#include <stdbool.h>
#include <linux/types.h>

#include <json-c/json.h>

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

#endif /* COMMON_PROTO_JSON_FIELD_H */
