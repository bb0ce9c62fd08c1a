// SPDX-License-Identifier: GPL-2.0-or-later
/* The parameters "topic" and "prefix" of a query string. Their values may have any bytes. */
#include "messages.h"

static bool add(GPtrArray *keys, const GString *name, unsigned int kind)
{
	struct topic_key key = { name->str, name->len, kind };

	if (key.len > DMRING_TOPIC_MAX)
		return false;

	g_ptr_array_add(keys, topic_key_alloc(sizeof(key), &key));
	return true;
}

bool topic_query_take_topic(void *keys, const GString *value)
{
	return value->len && add(keys, value, 0);
}

bool topic_query_take_prefix(void *keys, const GString *value)
{
	return add(keys, value, DMRING_PREFIX);
}

GPtrArray *topic_query_parse(const char *query, size_t len, char **error)
{
	g_autoptr(GPtrArray) keys = g_ptr_array_new_with_free_func(g_free);
	g_autofree char *text = g_strndup(query, len);
	static const struct param params[] = { PARAM_TOPIC, PARAM_PREFIX, { } };

	if (strlen(text) < len)
		*error = g_strdup("the query contains a NUL byte; write it as %00");
	else
		*error = params_parse(text, params, keys, NULL);
	return *error ? NULL : g_steal_pointer(&keys);
}
