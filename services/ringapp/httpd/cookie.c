// SPDX-License-Identifier: GPL-2.0-or-later
/* The Cookie header of a request */
#include "httpd.h"

static char *find(const char *at, const char *name)
{
	size_t len = strlen(name);

	for (; *at; at = strchrnul(at, ';')) {
		at += strspn(at, "; \t");
		if (!strncmp(at, name, len) && at[len] == '=')
			return g_strndup(at + len + 1, strcspn(at + len + 1, "; \t"));
	}
	return NULL;
}

char *cookie_get(const struct request *req, const char *name)
{
	const struct message_field *f = req->head->fields;
	char *value = NULL;

	for (; !value && f < req->head->fields + req->head->count; f++)
		if (message_field_is(f, "Cookie"))
			value = find(f->value, name);
	return value;
}

char *cookie_remove(const char *header, const char *prefix)
{
	GString *rest = g_string_new(NULL);
	const char *at, *end;

	for (at = header; *at; at = end) {
		at += strspn(at, "; \t");
		end = strchrnul(at, ';');
		if (at == end || g_str_has_prefix(at, prefix))
			continue;
		if (rest->len)
			g_string_append(rest, "; ");
		g_string_append_len(rest, at, end - at);
	}
	return g_string_free(rest, false);
}
