// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Topics on the command line and in the output
 */
#include <stdio.h>
#include <string.h>

#include "common/cli/args.h"
#include "common/util/utf8.h"
#include "msg.h"

int topic_check(const struct args *w, const char *topic, bool prefix)
{
	size_t len = strlen(topic);

	if (len > DMRING_TOPIC_MAX)
		return args_error(w, "a %s of %zu bytes is too long (at most %d)",
				  prefix ? "prefix" : "topic", len, DMRING_TOPIC_MAX);
	return len || prefix ? STATUS_OK : args_error(w, "the topic is empty");
}

/* Length of the character at @text, or 0 if its first byte must be escaped */
static size_t plain_len(const char *text, size_t left)
{
	const unsigned char *at = (const unsigned char *)text;

	if (*at < ' ' || *at == 0x7f || *at == '\\')
		return 0;
	/* U+0080 to U+009F are control characters too. */
	return *at == 0xc2 && left > 1 && at[1] < 0xa0 ? 0 : utf8_char_len(text, left);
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
