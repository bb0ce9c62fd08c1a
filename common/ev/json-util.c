// SPDX-License-Identifier: GPL-2.0-or-later
/* Serialization, copying and hashing of JSON values */
#include "base.h"

const char *json_text(struct json_object *value)
{
	return json_object_to_json_string_ext(value, JSON_C_TO_STRING_NOSLASHESCAPE);
}

struct json_object *json_copy(struct json_object *object)
{
	struct json_object *copy = NULL;

	if (object && json_object_deep_copy(object, &copy, NULL))
		g_error("cannot copy a JSON value: out of memory");
	return copy ?: json_object_new_object();
}

char *json_hash(struct json_object *value, char to[JSON_HASH_SIZE])
{
	g_autofree char *sum = NULL;

	sum = g_compute_checksum_for_string(G_CHECKSUM_SHA256, json_text(value), -1);
	g_strlcpy(to, sum, JSON_HASH_SIZE);
	return to;
}

void json_append_if_fits(struct json_object *array, struct json_object *item, ssize_t *space)
{
	*space -= strlen(json_text(item)) + 1;
	if (*space > 0)
		json_object_array_add(array, item);
	else
		json_object_put(item);
}
