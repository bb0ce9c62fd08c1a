// SPDX-License-Identifier: GPL-2.0-or-later
/* The parameters "topic" and "prefix" of a query string. Their values may have any bytes. */
#include "messages.h"

/* Decodes @value, and adds it to @keys. Returns an error message or NULL. */
static const char *add(GPtrArray *keys, const char *value, unsigned int kind)
{
	g_autoptr(GString) name = param_decode(value, strlen(value));
	struct topic_key key;

	if (!name)
		return "invalid topic: \"%\" needs two hexadecimal digits; write it as %25";

	key = (struct topic_key){ name->str, name->len, kind };
	if (key.len > DMRING_TOPIC_MAX)
		return "the topic is too long: it may have 255 bytes";
	if (!key.len && kind != DMRING_PREFIX)
		return "the topic is empty";
	g_ptr_array_add(keys, topic_key_alloc(sizeof(key), &key));
	return NULL;
}

GPtrArray *topic_query_parse(const char *query, size_t len, const char **error)
{
	g_autoptr(GPtrArray) keys = g_ptr_array_new_with_free_func(g_free);
	g_autofree char *copy = query ? g_strndup(query, strnlen(query, len)) : NULL;
	char *rest = copy;

	for (*error = NULL; rest && !*error;) {
		char *value = strsep(&rest, "&"), *encoded = strsep(&value, "=");
		g_autofree char *name = param_decode_text(encoded, strlen(encoded));

		if (!strcmp(name, "topic"))
			*error = add(keys, value ?: "", 0);
		else if (!strcmp(name, "prefix"))
			*error = add(keys, value ?: "", DMRING_PREFIX);
	}
	return *error ? NULL : g_steal_pointer(&keys);
}
