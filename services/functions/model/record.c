// SPDX-License-Identifier: GPL-2.0-or-later
/* Conversion between C structures and JSON objects */
#include "schema.h"

#define MEMBER(type, record, f)	G_STRUCT_MEMBER(type, record, (f)->offset)
#define SOURCE(record)		G_STRUCT_MEMBER(struct json_object *, record, 0)

void record_set_defaults(const struct record_field *fields, void *record)
{
	const struct record_field *f;

	for (f = fields; f->name; f++)
		if (f->type == json_type_int)
			MEMBER(__u64, record, f) = f->initial;
}

void record_decode(const struct record_field *fields, void *record, struct json_object *json)
{
	const struct record_field *f;

	SOURCE(record) = json;
	for (f = fields; f->name; f++) {
		if (f->type == json_type_string)
			MEMBER(const char *, record, f) = field_text(json, f->name);
		else if (f->type == json_type_int)
			MEMBER(__u64, record, f) = field_number(json, f->name);
		else if (f->type == json_type_boolean)
			MEMBER(bool, record, f) = field_flag(json, f->name);
		else
			MEMBER(struct json_object *, record, f) = field(json, f->name, f->type);
	}
}

static struct json_object *encode_member(const struct record_field *f, const void *record)
{
	if (f->type == json_type_string)
		return json_object_new_string(MEMBER(const char *, record, f) ?: "");
	if (f->type == json_type_int)
		return json_object_new_uint64(MEMBER(__u64, record, f));
	if (f->type == json_type_boolean)
		return json_object_new_boolean(MEMBER(bool, record, f));
	return json_object_get(MEMBER(struct json_object *, record, f)) ?: json_object_new_array();
}

static bool is_set(struct json_object *value)
{
	if (json_object_is_type(value, json_type_array))
		return json_object_array_length(value);
	if (json_object_is_type(value, json_type_int))
		return json_object_get_uint64(value);
	return json_object_get_boolean(value);
}

bool record_is_default(const struct record_field *f, const void *record)
{
	struct json_object *value = encode_member(f, record);
	bool is_default = f->initial ? json_object_get_uint64(value) == f->initial : !is_set(value);

	json_object_put(value);
	return is_default;
}

struct json_object *record_encode(const struct record_field *fields, const void *record)
{
	struct json_object *source = SOURCE(record), *json = json_copy(source), *value;
	const struct record_field *f;

	for (f = fields; f->name; f++) {
		value = encode_member(f, record);
		if (is_set(value) || (f->always && !source))
			json_object_object_add(json, f->name, json_object_get(value));
		else if (is_set(field(source, f->name, f->type)))
			json_object_object_del(json, f->name);
		json_object_put(value);
	}
	return json;
}

void record_refresh(const struct record_field *fields, void *record)
{
	struct json_object *old = SOURCE(record);

	record_decode(fields, record, record_encode(fields, record));
	json_object_put(old);
}

bool list_contains(struct json_object *list, const char *text)
{
	struct json_object *item;
	size_t i;

	for (i = 0; list && (item = json_object_array_get_idx(list, i)); i++)
		if (!strcmp(json_object_get_string(item), text))
			return true;
	return false;
}
