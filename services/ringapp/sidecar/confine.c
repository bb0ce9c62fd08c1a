// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Confinement of requests to the path in the URL of the option "at"
 *
 * The sidecar puts that path before each request's own path, which must not lead out of it. Servers
 * disagree on how to decode and normalize a path. So a request is never rewritten. It is rejected
 * if any of those methods would find a ".." segment.
 */
#include "sidecar.h"

#define DECODINGS_MAX	4	/* a chain of proxies and frameworks may decode once each */

/* Returns the value of @digits hexadecimal digits, or -1. */
static int hex(const char *text, int digits)
{
	int value = 0;

	for (; digits--; text++) {
		if (!g_ascii_isxdigit(*text))
			return -1;
		value = value * 16 + g_ascii_xdigit_value(*text);
	}
	return value;
}

/* Decodes "%XX" and IIS's "%uXXXX" in place. Returns false if there was nothing to decode. */
static bool decode(char *path)
{
	char *from = path, *to = path;

	while (*from) {
		bool wide = from[0] == '%' && g_ascii_tolower(from[1]) == 'u';
		int c = from[0] == '%' ? hex(from + 1 + wide, wide ? 4 : 2) : -1;

		if (c < 0) {
			*to++ = *from++;
			continue;
		}
		from += wide ? strlen("%uXXXX") : strlen("%XX");
		/* A NUL becomes ";", because some servers end a name at either character. */
		if (wide && c)
			to += g_unichar_to_utf8(c, to);
		else
			*to++ = c ?: ';';
	}
	*to = '\0';
	return to != from;
}

/* Consumes a character. Lax decoders accept overlong UTF-8, so this one does too. */
static gunichar next_char(const char **text)
{
	unsigned char first = *(*text)++;
	int more = (first >= 0xc0) + (first >= 0xe0) + (first >= 0xf0);
	gunichar c = more ? first & (0x3f >> more) : first;

	for (; more && (**text & 0xc0) == 0x80; more--)
		c = c << 6 | (*(*text)++ & 0x3f);
	return more ? first : c;
}

/*
 * Applies Unicode compatibility decomposition, which turns fullwidth dots into dots, for example.
 */
static size_t normalize(gunichar c, gunichar to[G_UNICHAR_MAX_DECOMPOSITION_LENGTH])
{
	return g_unichar_fully_decompose(c, true, to, G_UNICHAR_MAX_DECOMPOSITION_LENGTH);
}

/* Reduces a path to ".", "/" for the end of a name, and "x" for the other visible characters. */
static char *skeleton(const char *path)
{
	gunichar chars[G_UNICHAR_MAX_DECOMPOSITION_LENGTH];
	GString *to = g_string_new(NULL);
	size_t i, count;

	while (*path) {
		count = normalize(next_char(&path), chars);
		for (i = 0; i < count; i++) {
			if (chars[i] < 0x80 && strchr("/\\;?#", chars[i]))
				g_string_append_c(to, '/');
			else if (chars[i] > ' ' && chars[i] != '+')
				g_string_append_c(to, chars[i] == '.' ? '.' : 'x');
		}
	}
	g_string_append_c(to, '/');
	return g_string_free(to, false);
}

static bool has_dot_dot(const char *path)
{
	g_autofree char *reduced = skeleton(path);

	return strstr(reduced, "/../");
}

static const char *check_target(const char *target)
{
	g_autofree char *path = g_strndup(target, strcspn(target, "?"));
	int decodings;

	for (decodings = 0; decodings <= DECODINGS_MAX; decodings++) {
		if (has_dot_dot(path))
			return "the path contains a \"..\" segment";
		if (!decode(path))
			return NULL;
	}
	return "the path is percent-encoded too many times";
}

/*
 * Rejects headers that can change the path. "_" counts as "-", since CGI servers treat them alike.
 */
static const char *check_field(const char *name, const char *value)
{
	g_autofree char *key = g_strdelimit(g_ascii_strdown(name, -1), "_", '-');

	if (!strcmp(key, "x-original-url") || !strcmp(key, "x-rewrite-url"))
		return "X-Original-URL and X-Rewrite-URL could replace the path";
	if (!strcmp(key, "host") && strpbrk(value, "/\\?#"))
		return "the Host header contains a path";
	return NULL;
}

const char *confine_check(struct head h)
{
	const char *reason = check_target(h.target), *name, *value;

	while (!reason && head_next(&h, &name, &value))
		reason = check_field(name, value);
	return reason;
}
