// SPDX-License-Identifier: GPL-2.0-or-later
/* Encoding of HTTP heads, and validation according to RFC 9110 */
#include "http.h"

static void add(GString *to, const char *text)
{
	g_string_append_len(to, text, strlen(text) + 1);
}

void head_add_number(GString *to, __s64 number)
{
	char digits[24], *end = digits + sizeof(digits), *at = end;
	__u64 rest = ABS(number);

	do {
		*--at = '0' + rest % 10;
		rest /= 10;
	} while (rest);
	if (number < 0)
		*--at = '-';
	g_string_append_len(to, at, end - at);
}

void head_add_line(GString *to, const char *name, const char *value)
{
	size_t at = to->len;
	char *end;

	g_string_set_size(to, at + strlen(name) + strlen(value) + strlen(": \r\n"));
	end = stpcpy(to->str + at, name);
	stpcpy(stpcpy(stpcpy(end, ": "), value), "\r\n");
}

void head_add_framing(GString *to, __s64 length, bool chunked)
{
	if (chunked) {
		head_add_line(to, "Transfer-Encoding", "chunked");
	} else if (length >= 0) {
		g_string_append(to, "Content-Length: ");
		head_add_number(to, length);
		g_string_append(to, "\r\n");
	}
}

void head_begin(GString *to, const char *verb, const char *target, __s64 length)
{
	add(to, verb);
	add(to, target);
	head_add_number(to, length);
	g_string_append_c(to, '\0');
}

void head_add(GString *to, const char *name, const char *value)
{
	add(to, name);
	add(to, value);
}

static const char *take(struct head *h)
{
	const char *text = h->fields;

	if (text == h->end)
		return NULL;
	h->fields += strlen(text) + 1;
	return text;
}

bool head_next(struct head *h, const char **name, const char **value)
{
	*name = take(h);
	*value = take(h);
	return *value;
}

static bool has_good_fields(struct head h)
{
	const char *name, *value;

	while (head_next(&h, &name, &value))
		if (!head_is_token(name) || !head_is_value(value) || head_is_hop(name))
			return false;
	return !name;
}

static bool read_length(struct head *h, const char *text)
{
	__s64 n = head_length(text + (*text == '-'));

	h->length = *text == '-' ? -n : n;
	return n >= 0 && h->length >= LENGTH_NONE;
}

bool head_read(struct head *h, const char *data, size_t len)
{
	const char *length;

	if (!len || data[len - 1])
		return false;
	h->fields = data;
	h->end = data + len;
	h->verb = take(h);
	h->target = take(h);
	length = take(h);
	if (!length || !read_length(h, length))
		return false;
	return head_is_token(h->verb) && head_is_value(h->target) && has_good_fields(*h);
}

bool head_is_token(const char *text)
{
	const char *at = text;

	while (g_ascii_isalnum(*at) || (*at && strchr("-!#$%&'*+.^_`|~", *at)))
		at++;
	return at != text && !*at;
}

bool head_is_value(const char *text)
{
	while (!g_ascii_iscntrl(*text) || *text == '\t')
		text++;
	return !*text;
}

bool head_is_target(const char *text)
{
	return text[0] == '/' && head_is_value(text) && !strpbrk(text, " \t");
}

/* Each hop frames the body and handles Expect itself, so those fields are not forwarded either. */
bool head_is_hop(const char *name)
{
	static const char *const hops[] = {
		"connection", "keep-alive", "proxy-connection", "proxy-authenticate",
		"proxy-authorization", "te", "trailer", "transfer-encoding", "upgrade",
		"content-length", "expect",
	};
	char first = g_ascii_tolower(name[0]);
	size_t i;

	for (i = 0; i < G_N_ELEMENTS(hops); i++)
		if (first == hops[i][0] && !g_ascii_strcasecmp(name, hops[i]))
			return true;
	return false;
}

bool head_is_read_only(const char *method)
{
	return !strcmp(method, "GET") || !strcmp(method, "HEAD");
}

__s64 head_length(const char *text)
{
	const char *at = text;
	__s64 n = 0;

	for (; g_ascii_isdigit(*at); at++)
		if (__builtin_mul_overflow(n, 10, &n) || __builtin_add_overflow(n, *at - '0', &n))
			return LENGTH_UNKNOWN;
	return at == text || *at ? LENGTH_UNKNOWN : n;
}
