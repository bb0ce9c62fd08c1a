// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The output of "ringctl recv json"
 */
#include <string.h>

#include <dmring.h>
#include <json-c/json.h>

#include "common/proto/table-json.h"
#include "common/util/alloc.h"
#include "msg.h"

/* Bytes have the same form as the values of a table. */
static struct json_object *bytes_json(const void *bytes, size_t len)
{
	return table_json_value(&(struct dmring_entry){ .value = bytes, .len = len });
}

/* A list, because a name may occur twice. */
static struct json_object *headers_json(const char *headers)
{
	struct json_object *list = json_object_new_array(), *header;
	struct dmring_header h;

	while ((headers = dmring_header_next(headers, &h))) {
		header = json_object_new_object();
		json_object_object_add(header, "name", bytes_json(h.name, h.name_len));
		json_object_object_add(header, "value", bytes_json(h.value, h.len));
		json_object_array_add(list, header);
	}
	return list;
}

static size_t add_and_free(struct spool *s, struct json_object *object)
{
	int how = JSON_C_TO_STRING_PLAIN | JSON_C_TO_STRING_NOSLASHESCAPE;
	size_t len;
	const char *text = json_object_to_json_string_length(object, how, &len);

	if (!text)
		exit(log_err("cannot convert a message to JSON: out of memory"));

	spool_add(s, text, len);
	json_object_put(object);
	return len;
}

size_t recv_json_message(struct spool *s, const char *topic, const char *headers, const void *data,
			 size_t len)
{
	struct json_object *message = json_object_new_object();

	json_object_object_add(message, "topic", topic ? json_object_new_string(topic) : NULL);
	json_object_object_add(message, "headers", headers_json(headers));
	json_object_object_add(message, "data", bytes_json(data, len));
	return add_and_free(s, message);
}

void recv_json_gap(struct spool *s, const char *why)
{
	struct json_object *gap = json_object_new_object();

	json_object_object_add(gap, "gap", json_object_new_string(why));
	add_and_free(s, gap);
}
