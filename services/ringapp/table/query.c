// SPDX-License-Identifier: GPL-2.0-or-later
/* The query of a table request. Unknown parameters are errors, so that none is silently ignored. */
#include <math.h>

#include <dmring_table.h>

#include "table.h"

#define TABLE		"table"
#define ENCODED		"percent-encoded; write \"%\" as %25"
#define FENCING_TOKEN	"the lock's fencing token"

/* The KEY of "?table/KEY" is written like a path, so its "+" is not a space. */
static bool take_key(struct query *q, const char *text)
{
	g_autoptr(GBytes) bytes = g_uri_unescape_bytes(text, -1, NULL, NULL);

	if (bytes)
		g_string_append_len(q->key, g_bytes_get_data(bytes, NULL), g_bytes_get_size(bytes));
	return bytes;
}

static bool take_prefix(struct query *q, const GString *value)
{
	g_string_append_len(q->key, value->str, value->len);
	return true;
}

static bool take_version(struct query *q, const GString *value)
{
	q->version = strlen(value->str) == value->len ? head_length(value->str) : -1;
	return (__s64)q->version >= 0;
}

/* Returns -1 if @value is not a decimal number. */
static double seconds_of(const GString *value)
{
	char *end;
	double seconds = g_ascii_strtod(value->str, &end);

	return !value->len || *end || strspn(value->str, "0123456789.") < value->len ? -1 : seconds;
}

__u64 query_ttl_ms(double seconds)
{
	return seconds >= 0.001 && seconds * 1000 <= DMRING_TABLE_TTL_MAX ?
	       llround(seconds * 1000) : 0;
}

static bool take_ttl(struct query *q, const GString *value)
{
	q->ttl_ms = query_ttl_ms(seconds_of(value));
	return q->ttl_ms;
}

static bool take_wait(struct query *q, const GString *value)
{
	q->wait = seconds_of(value);
	return q->wait >= 0;
}

static bool take_nothing(struct query *q, const GString *value)
{
	return !value->len;
}

/* These are the known parameters. One without a @take function ignores its value. */
static const struct param {
	const char *name;
	unsigned int bit;
	bool (*take)(struct query *q, const GString *value);
	const char *expected;
} params[] = {
	{ "token", QUERY_TOKEN, NULL, NULL },
	{ "sync", QUERY_SYNC, NULL, NULL },
	{ "prefix", QUERY_PREFIX, take_prefix, ENCODED },
	{ "after", QUERY_AFTER, take_version, "a version" },
	{ "ttl", QUERY_TTL, take_ttl, QUERY_TTL_RANGE },
	{ "wait", QUERY_WAIT, take_wait, "a number of seconds" },
	{ "lock", QUERY_LOCK, take_nothing, "given without a value" },
	{ "renew", QUERY_RENEW, take_version, FENCING_TOKEN },
	{ "unlock", QUERY_UNLOCK, take_version, FENCING_TOKEN },
	{ }
};

const char *query_name(unsigned int set)
{
	const struct param *p = params;

	while (!(p->bit & set))
		p++;
	return p->name;
}

static char *take_param(struct query *q, char *text)
{
	g_autoptr(GString) value = NULL;
	g_autofree char *name = NULL;
	const char *encoded = strsep(&text, "=");
	const struct param *p = params;

	name = param_decode_text(encoded, strlen(encoded));
	while (p->name && strcmp(p->name, name))
		p++;
	if (!p->name)
		return g_strdup_printf("unknown parameter \"%s\"; in a key, write \"&\" as %%26",
				       encoded);
	if (q->given & p->bit)
		return g_strdup_printf("the parameter \"%s\" is given twice", name);
	q->given |= p->bit;

	value = param_decode(text ?: "", text ? strlen(text) : 0);
	if (p->take && (!value || !p->take(q, value)))
		return g_strdup_printf("the parameter \"%s\" must be %s", name, p->expected);
	return NULL;
}

/* @text follows "table". Some HTTP libraries add "=" to a parameter without a value. */
static char *take_target(struct query *q, const char *text)
{
	q->entry = text[0] == '/';
	/* Users of Consul write KEY?ttl=. Here that would name another key, which never expires. */
	if (q->entry && strstr(text, "?ttl="))
		return g_strdup("write \"&ttl=\"; in a key, write \"?\" as %3F");
	if (q->entry)
		return take_key(q, text + 1) ? NULL : g_strdup("the key must be " ENCODED);
	if (text[0] && text[1])
		return g_strdup("the parameter \"table\" has no value; use ?table/KEY");
	return NULL;
}

bool query_is_for_table(const char *text)
{
	return text && g_str_has_prefix(text, TABLE) && strchr("/&=", text[strlen(TABLE)]);
}

char *query_parse(struct query *q, const char *text)
{
	g_auto(GStrv) parts = g_strsplit(text, "&", 0);
	char **part, *error;

	*q = (struct query){ .key = g_string_new(NULL) };
	error = take_target(q, parts[0] + strlen(TABLE));
	for (part = parts + 1; *part && !error; part++)
		error = **part ? take_param(q, *part) : NULL;
	return error;
}
