// SPDX-License-Identifier: GPL-2.0-or-later
/* Encoding of values in RESP */
#include "resp.h"

/* Formats the number by hand. Each message has several headers, and printf() is slow. */
void reply_header(GString *to, enum reply_type type, __u64 number)
{
	char line[sizeof(":18446744073709551615\r\n")], *end = line + sizeof(line), *at = end;

	*--at = '\n';
	*--at = '\r';
	do {
		*--at = '0' + number % 10;
		number /= 10;
	} while (number);
	*--at = type;
	g_string_append_len(to, at, end - at);
}

void reply_string(GString *to, const char *data, size_t len)
{
	reply_header(to, REPLY_STRING, len);
	g_string_append_len(to, data, len);
	g_string_append_c(to, '\r');
	g_string_append_c(to, '\n');
}

void reply_text(GString *to, const char *text)
{
	reply_string(to, text, strlen(text));
}

void reply_null(GString *to, bool resp3)
{
	g_string_append(to, resp3 ? "_\r\n" : "$-1\r\n");
}

void reply_status(GString *to, const char *word)
{
	g_string_append_printf(to, "+%s\r\n", word);
}

void reply_error(GString *to, const char *fmt, ...)
{
	g_autofree char *text = NULL, *valid = NULL;
	va_list args;

	va_start(args, fmt);
	text = g_strdup_vprintf(fmt, args);
	va_end(args);
	valid = g_utf8_make_valid(text, -1);
	g_string_append_printf(to, "-%s\r\n", make_printable(valid));
}
