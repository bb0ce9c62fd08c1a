// SPDX-License-Identifier: GPL-2.0-or-later
/* Decoding of query parameters. HTTP libraries encode them as forms do, with "+" for a space. */
#include "http.h"

GString *param_decode(const char *text, size_t len)
{
	g_autoptr(GBytes) bytes = NULL;
	g_autofree char *spaced = g_strdelimit(g_strndup(text, len), "+", ' ');

	bytes = g_uri_unescape_bytes(spaced, -1, NULL, NULL);
	if (!bytes)
		return NULL;

	return g_string_new_len(g_bytes_get_data(bytes, NULL), g_bytes_get_size(bytes));
}

char *param_decode_text(const char *text, size_t len)
{
	g_autoptr(GString) decoded = param_decode(text, len);

	if (!decoded || strlen(decoded->str) != decoded->len)
		return g_strndup(text, len);

	return g_strdup(decoded->str);
}
