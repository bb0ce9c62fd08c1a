// SPDX-License-Identifier: GPL-2.0-or-later
/* The query of a table request */
#include <math.h>

#include <dmring_table.h>

#include "table.h"

#define TABLE		"table"
#define FENCING_TOKEN	"the lock's fencing token"
#define HELD_FORMAT	"TOKEN:KEY of a lock, for at most " G_STRINGIFY(QUERY_HELD_MAX) " locks"

/* The KEY of "?table/KEY" is written like a path, so its "+" is not a space. */
static bool take_key(struct query *q, const char *text)
{
	g_autoptr(GBytes) bytes = g_uri_unescape_bytes(text, -1, NULL, NULL);

	if (bytes)
		g_string_append_len(q->key, g_bytes_get_data(bytes, NULL), g_bytes_get_size(bytes));
	return bytes;
}

static bool take_prefix(void *to, const GString *value)
{
	struct query *q = to;

	g_string_append_len(q->key, value->str, value->len);
	return true;
}

static bool take_version(void *to, const GString *value)
{
	struct query *q = to;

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

static bool take_ttl(void *to, const GString *value)
{
	struct query *q = to;

	q->ttl_ms = query_ttl_ms(seconds_of(value));
	return q->ttl_ms;
}

static bool take_wait(void *to, const GString *value)
{
	struct query *q = to;

	q->wait = seconds_of(value);
	return q->wait >= 0;
}

static void clear_held(void *held)
{
	g_string_free(((struct held_lock *)held)->key, true);
}

/* @value is "TOKEN:KEY". */
static bool take_held(void *to, const GString *value)
{
	g_autofree char *number = g_strndup(value->str, strspn(value->str, "0123456789"));
	struct held_lock held = { .token = head_length(number) };
	size_t digits = strlen(number);
	struct query *q = to;

	if ((__s64)held.token <= 0 || value->str[digits] != ':' || value->len == digits + 1)
		return false;

	if (!q->held) {
		q->held = g_array_new(false, false, sizeof(held));
		g_array_set_clear_func(q->held, clear_held);
	}

	held.key = g_string_new_len(value->str + digits + 1, value->len - digits - 1);
	g_array_append_val(q->held, held);
	return q->held->len <= QUERY_HELD_MAX;
}

static bool take_nothing(void *to, const GString *value)
{
	return !value->len;
}

static const struct param params[] = {
	{ "sync", .bit = QUERY_SYNC },
	{ "local-reads", .bit = QUERY_LOCAL },
	{ "prefix", take_prefix, .bit = QUERY_PREFIX },
	{ "after", take_version, "a version", .bit = QUERY_AFTER },
	{ "ttl", take_ttl, QUERY_TTL_RANGE, .bit = QUERY_TTL },
	{ "wait", take_wait, "a number of seconds", .bit = QUERY_WAIT },
	{ "lock", take_nothing, "given without a value", .bit = QUERY_LOCK },
	{ "renew", take_version, FENCING_TOKEN, .bit = QUERY_RENEW },
	{ "unlock", take_version, FENCING_TOKEN, .bit = QUERY_UNLOCK },
	{ "held", take_held, HELD_FORMAT, .bit = QUERY_HELD, .repeats = true },
	{ }
};

const char *query_name(unsigned int set)
{
	const struct param *p = params;

	while (!(p->bit & set))
		p++;
	return p->name;
}

/* @text follows "table". Some HTTP libraries add "=" to a parameter without a value. */
static char *take_target(struct query *q, const char *text)
{
	q->entry = text[0] == '/';
	/* Users of Consul write KEY?ttl=. Here that would name another key, which never expires. */
	if (q->entry && strstr(text, "?ttl="))
		return g_strdup("write \"&ttl=\"; in a key, write \"?\" as %3F");
	if (q->entry && !take_key(q, text + 1))
		return g_strdup("the key must be percent-encoded; write \"%\" as %25");
	if (!q->entry && text[0] && text[1])
		return g_strdup("the parameter \"table\" has no value; use ?table/KEY");
	return NULL;
}

bool query_is_for_table(const char *text)
{
	return text && g_str_has_prefix(text, TABLE) && strchr("/&=", text[strlen(TABLE)]);
}

char *query_parse(struct query *q, const char *text)
{
	g_autofree char *first = g_strndup(text, strcspn(text, "&"));
	const char *rest = text + strlen(first);

	*q = (struct query){ .key = g_string_new(NULL) };
	return take_target(q, first + strlen(TABLE)) ?: params_parse(rest, params, q, &q->given);
}

void query_copy(struct query *to, const struct query *from)
{
	*to = *from;
	to->key = g_string_new_len(from->key->str, from->key->len);
	if (to->held)
		g_array_ref(to->held);
}

void query_clear(struct query *q)
{
	g_string_free(q->key, true);
	g_clear_pointer(&q->held, g_array_unref);
}
