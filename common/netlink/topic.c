// SPDX-License-Identifier: GPL-2.0-or-later
/* Topics and subscriptions in the output */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <json-c/json.h>
#include <libmnl/libmnl.h>
#include <linux/dmring_netlink.h>

#include "common/util/utf8.h"
#include "topic.h"

/* Length of the character at @text, or 0 if its first byte must be escaped */
static size_t plain_len(const char *text, size_t left)
{
	if (*text == '\\' || utf8_control_len(text, left))
		return 0;
	return utf8_char_len(text, left);
}

char *topic_escape(char to[TOPIC_TEXT_SIZE], const char *topic, size_t len)
{
	const char *end = topic + (len < DMRING_TOPIC_MAX ? len : DMRING_TOPIC_MAX);
	char *at = to;
	size_t n;

	for (; topic < end; topic += n ?: 1) {
		n = plain_len(topic, end - topic);
		if (n)
			at = mempcpy(at, topic, n);
		else
			at += sprintf(at, "\\x%02x", (unsigned char)*topic);
	}
	*at = '\0';
	return to;
}

ssize_t topic_unescape(char to[DMRING_TOPIC_MAX], const char *text)
{
	unsigned char byte;
	ssize_t len;

	for (len = 0; *text; len++) {
		byte = *text++;
		if (byte == '\\') {
			if (*text != 'x' || strspn(text + 1, "0123456789abcdefABCDEF") < 2)
				return -1;
			byte = strtoul((char []){ text[1], text[2], '\0' }, NULL, 16);
			text += 3;
		}

		if (len < DMRING_TOPIC_MAX)
			to[len] = byte;
	}
	return len;
}

struct json_object *out_topic(const struct out_field *f, const struct nlattr *attr)
{
	char text[TOPIC_TEXT_SIZE];

	(void)f;
	if (!attr)
		return NULL;
	topic_escape(text, mnl_attr_get_payload(attr), mnl_attr_get_payload_len(attr));
	return json_object_new_string(text);
}

const struct out_field topic_fields[] = {
	OUT_PUBLIC("ring", out_str, DMRING_A_TOPIC_RING, .flags = OUT_OWNER),
	OUT_PUBLIC("members", out_uint, DMRING_A_TOPIC_MEMBERS, .flags = OUT_OWNER),
	OUT_PUBLIC("prefix", out_flag, DMRING_A_TOPIC_PREFIX, .flags = OUT_OWNER),
	OUT_PUBLIC("topic", out_topic, DMRING_A_TOPIC_NAME, .flags = OUT_OWNER),
	{ }
};
