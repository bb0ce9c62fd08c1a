// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The parameters of a query string
 *
 * HTTP libraries encode them as forms do, with "+" for a space. A request with a parameter that
 * would have no effect is rejected, because it would not do what its client intends.
 */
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

static bool ignore(void *to, const GString *value)
{
	return true;
}

/* HTTP libraries write a flag from a dictionary with one of these values. */
static bool take_flag(void *to, const GString *value)
{
	return strlen(value->str) == value->len &&
	       (!value->len || !strcmp(value->str, "1") || !g_ascii_strcasecmp(value->str, "true"));
}

struct parser {
	const struct param *known;
	void *to;
	unsigned int given;
	GSList *seen;		/* the struct param of each that must not be given again */
};

static const struct param *find(const struct param *known, const char *name)
{
	static const struct param token = { .name = "token", .take = ignore };

	for (; known->name; known++)
		if (!strcmp(known->name, name))
			return known;
	return strcmp(token.name, name) ? NULL : &token;
}

static char *take_value(const struct param *p, const char *text, void *to)
{
	g_autoptr(GString) value = param_decode(text, strlen(text));

	if (!value)
		return g_strdup_printf("the parameter \"%s\" must be percent-encoded: %s", p->name,
				       "\"%\" needs two hexadecimal digits; write it as %25");
	if ((p->take ?: take_flag)(to, value))
		return NULL;

	return g_strdup_printf("the parameter \"%s\" must be %s", p->name,
			       p->take ? p->expected : "given without a value, or be omitted");
}

static char *take_param(struct parser *parser, char *text)
{
	const char *encoded = strsep(&text, "=");
	g_autofree char *name = param_decode_text(encoded, strlen(encoded));
	const struct param *p = find(parser->known, name);

	if (!p)
		return g_strdup_printf("unknown parameter \"%.40s\" for this request; %s", encoded,
				       "correct or remove it, or write \"&\" in a key or value as %26");
	if (g_slist_find(parser->seen, p))
		return g_strdup_printf(PARAM_TWICE, name);

	if (!p->repeats)
		parser->seen = g_slist_prepend(parser->seen, (void *)p);
	parser->given |= p->bit;
	return take_value(p, text ?: "", parser->to);
}

char *params_parse(const char *query, const struct param *known, void *to, unsigned int *given)
{
	struct parser parser = { .known = known, .to = to };
	g_autofree char *copy = g_strdup(query);
	char *rest = copy, *text, *error = NULL;

	while (!error && (text = strsep(&rest, "&")))
		if (*text)
			error = take_param(&parser, text);

	g_slist_free(parser.seen);
	if (given)
		*given |= parser.given;
	return error;
}
