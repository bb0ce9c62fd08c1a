// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Import and export of a table as a JSON document
 *
 * Keys and values are parsed one at a time. A json-c object could not hold keys with a NUL, or
 * numbers exactly as written.
 */
#include <string.h>
#include <sys/param.h>
#include <time.h>

#include <sodium/utils.h>

#include "common/util/alloc.h"
#include "common/util/base64.h"
#include "common/util/files.h"
#include "json-bytes.h"
#include "json-parse.h"
#include "table-json.h"

#define BASE64		1	/* libsodium's variant with '+', '/' and padding */
#define SPACES		" \t\r\n"
#define VALUE		"value"
#define EXPIRES		"expires"
#define DAY_MS		86400000	/* by which the exporting host's clock may be ahead */

/* Parser state. @key and @value belong to the current member. */
struct parser {
	const char *path;
	const char *text;
	const char *at;
	const char *end;
	char key[DMRING_TABLE_KEY_MAX];
	char value[DMRING_TABLE_VALUE_MAX];
};

static void *must(void *allocated)
{
	if (!allocated)
		exit(log_err("cannot convert the table: out of memory"));
	return allocated;
}

static __u64 unix_ms(void)
{
	struct timespec now;

	clock_gettime(CLOCK_REALTIME, &now);
	return now.tv_sec * 1000ULL + now.tv_nsec / 1000000;
}

struct dmring_entry table_entry_with_ttl(const struct dmring_entry *e, __u64 ttl_ms)
{
	struct dmring_entry copy = *e;

	ENTRY_EXPIRES(&copy) = ttl_ms ? unix_ms() + ttl_ms : 0;
	return copy;
}

__s64 table_entry_ttl(const struct dmring_entry *e)
{
	__u64 now;

	if (!ENTRY_EXPIRES(e))
		return 0;

	now = unix_ms();
	if (ENTRY_EXPIRES(e) <= now)
		return -1;
	return MIN(ENTRY_EXPIRES(e) - now, DMRING_TABLE_TTL_MAX);
}

/*
 * Export
 */

static struct json_object *encode(const char *before, const void *bytes, size_t len)
{
	char *text = must_alloc(strlen(before) + BASE64_SIZE(len));
	struct json_object *object;

	base64_encode(stpcpy(text, before), bytes, len);
	object = must(json_object_new_string(text));
	free(text);
	return object;
}

static bool begins_with(const char *bytes, size_t len, const char *prefix)
{
	return len >= strlen(prefix) && !memcmp(bytes, prefix, strlen(prefix));
}

struct json_object *table_json_key(const struct dmring_entry *e)
{
	if (json_bytes_are_text(e->key, e->key_len) &&
	    !begins_with(e->key, e->key_len, TABLE_BINARY_KEY))
		return must(json_object_new_string_len(e->key, e->key_len));
	return encode(TABLE_BINARY_KEY, e->key, e->key_len);
}

struct json_object *table_json_value(const struct dmring_entry *e)
{
	struct json_object *object;

	if (json_bytes_are_text(e->value, e->len))
		return must(json_object_new_string_len(e->value, e->len));
	object = must(json_object_new_object());
	json_object_object_add(object, JSON_BINARY, encode("", e->value, e->len));
	return object;
}

void table_json_print(FILE *to, struct json_object *object)
{
	const char *text = json_object_to_json_string_ext(object, JSON_C_TO_STRING_NOSLASHESCAPE);

	fputs(must((char *)text), to);
	json_object_put(object);
}

int table_json_write(const struct dmring_entry *e, void *writer)
{
	struct table_writer *w = writer;

	if (!begins_with(e->key, e->key_len, w->prefix))
		return 0;
	fputs(w->count++ ? ",\n  " : "{\n  ", w->to);
	table_json_print(w->to, table_json_key(e));
	fputs(ENTRY_EXPIRES(e) ? ": {\"" VALUE "\": " : ": ", w->to);
	table_json_print(w->to, table_json_value(e));
	if (ENTRY_EXPIRES(e))
		fprintf(w->to, ", \"" EXPIRES "\": %llu.%03llu}", ENTRY_EXPIRES(e) / 1000,
			ENTRY_EXPIRES(e) % 1000);
	return 0;
}

void table_json_end(const struct table_writer *w)
{
	fprintf(w->to, "%s\n}\n", w->count ? "" : "{");
}

/*
 * Import
 */

static int fail(const struct parser *p, const char *what)
{
	return log_err("%s:%u: %s", text_name(p->path), dmtext_line(p->text, p->at), what);
}

static char peek(struct parser *p)
{
	p->at += strspn(p->at, SPACES);
	return *p->at;
}

static bool accept_char(struct parser *p, char c)
{
	if (peek(p) != c)
		return false;
	p->at++;
	return true;
}

/* Leaves p->at directly after the token. */
static int parse_token(struct parser *p, struct json_object **object)
{
	struct json_input in = { .at = p->at, .end = p->end, .flags = JSON_ALLOW_NUL };

	*object = json_parse_next(&in);
	p->at = in.at;
	return in.error ? fail(p, in.error) : STATUS_OK;
}

/* Copies or decodes @from into @to, which is p->key or p->value. */
static int store_bytes(struct parser *p, char *to, size_t *len, const char *from, bool encoded)
{
	size_t size = to == p->key ? sizeof(p->key) : sizeof(p->value);
	char limit[80];

	if (encoded && !sodium_base642bin((void *)to, size, from, *len, SPACES, len, NULL, BASE64))
		return STATUS_OK;
	if (!encoded && *len <= size) {
		memcpy(to, from, *len);
		return STATUS_OK;
	}
	snprintf(limit, sizeof(limit), "%sthe %s is longer than %zu bytes",
		 encoded ? "invalid base64, or " : "", to == p->key ? "key" : "value", size);
	return fail(p, limit);
}

static int parse_key(struct parser *p, size_t *len)
{
	struct json_object *name;
	const char *text;
	size_t skip;
	int status;

	if (peek(p) != '"')
		return fail(p, *p->at == '}' ? "no comma may follow the last entry" :
			    "expected a key in double quotes");
	if (parse_token(p, &name))
		return STATUS_FAILED;
	text = json_object_get_string(name);
	skip = begins_with(text, strlen(text), TABLE_BINARY_KEY) ? strlen(TABLE_BINARY_KEY) : 0;
	*len = json_object_get_string_len(name) - skip;
	status = store_bytes(p, p->key, len, text + skip, skip);
	json_object_put(name);
	return status || *len ? status : fail(p, "a key cannot be empty");
}

/* Returns the string that has the bytes of @value, which is @value unless they are in base64. */
static struct json_object *string_of(struct json_object *value)
{
	if (json_object_is_type(value, json_type_string))
		return value;
	if (json_object_is_type(value, json_type_object) && json_object_object_length(value) == 1)
		return field(value, JSON_BINARY, json_type_string);
	return NULL;
}

static int store_string(struct parser *p, struct json_object *value, size_t *len)
{
	struct json_object *text = string_of(value);

	*len = json_object_get_string_len(text);
	return store_bytes(p, p->value, len, json_object_get_string(text), text != value);
}

static int store_expiring(struct parser *p, struct json_object *object, struct dmring_entry *e)
{
	struct json_object *value = json_object_object_get(object, VALUE);
	struct json_object *time = field(object, EXPIRES, json_type_double) ?:
				   field(object, EXPIRES, json_type_int);
	double ms = json_object_get_double(time) * 1000;

	if (!time || !string_of(value) || json_object_object_length(object) != 2)
		return fail(p, "expected {\"value\": STRING, \"expires\": UNIX-SECONDS}");
	if (!(ms >= 1 && ms <= unix_ms() + DMRING_TABLE_TTL_MAX + DAY_MS))
		return fail(p, "the expiry must be in seconds since 1970, and within 10 years");

	ENTRY_EXPIRES(e) = ms + 0.5;
	return store_string(p, value, &e->len);
}

/* Numbers, true and false are stored as text, exactly as written. */
static int store_value(struct parser *p, struct json_object *value, const char *begin,
		       struct dmring_entry *e)
{
	if (string_of(value))
		return store_string(p, value, &e->len);
	if (json_object_object_get_ex(value, EXPIRES, NULL))
		return store_expiring(p, value, e);

	e->len = p->at - begin;
	if (value && *begin != '{' && *begin != '[')
		return store_bytes(p, p->value, &e->len, begin, false);
	p->at = begin;
	return fail(p, "a value cannot be null, an array or an object; use a string");
}

static int parse_member(struct parser *p, struct entries *list)
{
	struct dmring_entry e = { .key = p->key, .value = p->value, .version = DMRING_TABLE_ANY };
	struct json_object *value = NULL;
	const char *begin;
	int status;

	if (parse_key(p, &e.key_len))
		return STATUS_FAILED;
	if (!accept_char(p, ':') || !peek(p))
		return fail(p, "expected a colon and a value");
	begin = p->at;
	status = parse_token(p, &value) ?: store_value(p, value, begin, &e);
	json_object_put(value);
	if (!status)
		entries_add(list, &e);
	return status;
}

static int parse_object(struct parser *p, struct entries *list)
{
	bool more;

	if (!accept_char(p, '{'))
		return fail(p, "expected a JSON object: { \"key\": \"value\", ... }");
	for (more = peek(p) != '}'; more; more = accept_char(p, ','))
		if (parse_member(p, list))
			return STATUS_FAILED;
	if (!accept_char(p, '}'))
		return fail(p, "expected a comma or a closing brace");
	peek(p);
	return p->at == p->end ? STATUS_OK : fail(p, "unexpected text after the JSON object");
}

static int sort(const char *path, struct entries *list)
{
	const struct dmring_entry *duplicate = entries_sort(list);

	if (duplicate)
		return log_err("%s: key \"%s\" is given twice", text_name(path), duplicate->key);
	return STATUS_OK;
}

int table_json_read(const char *path, struct entries *list)
{
	char *text = text_read_table(path);
	struct parser p = { .path = path, .text = text, .at = text };
	int status;

	if (!text)
		return STATUS_FAILED;
	p.end = text + strlen(text);
	status = parse_object(&p, list) ?: sort(path, list);
	free(text);
	return status;
}
