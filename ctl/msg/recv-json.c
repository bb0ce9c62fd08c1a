// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The output of "ringctl recv json"
 */
#include <string.h>

#include <dmring.h>

#include "common/proto/json-bytes.h"
#include "msg.h"

static inline void add_syntax(struct spool *s, const char *text)
{
	spool_add(s, text, strlen(text));
}

static void add_bytes(struct spool *s, const void *bytes, size_t len)
{
	char *to = spool_reserve(s, JSON_BYTES_SIZE(len));

	s->len += json_bytes_write(to, bytes, len) - to;
}

/* They form a list, because a name may occur twice. */
static void add_headers(struct spool *s, const char *headers)
{
	struct dmring_header h;

	for (bool is_first = true; (headers = dmring_header_next(headers, &h)); is_first = false) {
		add_syntax(s, is_first ? "{\"name\":" : ",{\"name\":");
		add_bytes(s, h.name, h.name_len);
		add_syntax(s, ",\"value\":");
		add_bytes(s, h.value, h.len);
		add_syntax(s, "}");
	}
}

size_t recv_json_message(struct spool *s, const char *topic, const char *headers, const void *data,
			 size_t len)
{
	size_t before = s->len;

	add_syntax(s, "{\"topic\":");
	if (topic)
		add_bytes(s, topic, strlen(topic));
	else
		add_syntax(s, "null");

	add_syntax(s, ",\"headers\":[");
	add_headers(s, headers);

	add_syntax(s, "],\"data\":");
	add_bytes(s, data, len);
	add_syntax(s, "}");
	return s->len - before;
}

void recv_json_gap(struct spool *s, const char *why)
{
	add_syntax(s, "{\"gap\":");
	add_bytes(s, why, strlen(why));
	add_syntax(s, "}");
}
