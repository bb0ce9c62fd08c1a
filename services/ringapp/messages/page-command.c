// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The commands that a web page sends to its gateway: one line of JSON, followed by data
 *
 * A page may have a ticket, a signed token that limits it to reading and writing some topics.
 */
#include "messages.h"

const char *page_command_read(struct page_command *c, const char *text, size_t len)
{
	const char *end = memchr(text, '\n', len), *error;
	size_t line_len = end ? (size_t)(end + 1 - text) : len;

	c->args = json_parse(text, line_len, 0, &error);
	c->op = field_text(c->args, "op");
	c->data = text + line_len;
	c->len = len - line_len;
	return error;
}

static bool is(const struct page_command *c, const char *op)
{
	return !strcmp(c->op, op);
}

size_t page_command_count(const struct page_command *c)
{
	return json_object_array_length(field(c->args, "lengths", json_type_array));
}

size_t page_command_message(const struct page_command *c, size_t i, size_t *topic_len)
{
	*topic_len = MIN(json_object_get_uint64(field_item(c->args, "topics", i)), G_MAXSIZE);
	return MIN(json_object_get_uint64(field_item(c->args, "lengths", i)), G_MAXSIZE);
}

bool page_command_is_batch(const struct page_command *c)
{
	size_t i, len, topic_len, left = c->len;

	if (!field(c->args, "lengths", json_type_array) ||
	    !is(c, field(c->args, "topics", json_type_array) ? "publish" : "send"))
		return false;
	for (i = 0; i < page_command_count(c); i++, left -= len) {
		len = page_command_message(c, i, &topic_len);
		if (len > left || topic_len > len)
			return false;
	}
	return !left;
}

/* Checks the topic of each message. Those of "send" have none, which no ticket allows. */
static char *check_batch(const struct page_command *c, const struct ticket *t)
{
	struct topic_key topic = { .name = c->data };
	char *denial = NULL;
	size_t i, len;

	for (i = 0; i < page_command_count(c) && !denial; i++, topic.name += len) {
		len = page_command_message(c, i, &topic.len);
		denial = ticket_check(t, TICKET_WRITE, &topic);
	}
	return denial;
}

static char *check_subscribe(const struct page_command *c, const struct ticket *t)
{
	g_autoptr(GPtrArray) keys = NULL;
	char *error;

	keys = topic_query_parse(c->data, c->len, &error);
	return keys ? ticket_check_subscriptions(t, keys) : error;
}

char *page_command_check(const struct page_command *c, const struct ticket *t)
{
	if (!t || is(c, "unsubscribe") || is(c, "resume"))
		return NULL;
	if (is(c, "subscribe"))
		return check_subscribe(c, t);
	if (page_command_is_batch(c) && page_command_count(c))
		return check_batch(c, t);
	return g_strdup(TICKET_DENIED "this command: its holder can only subscribe and publish");
}
