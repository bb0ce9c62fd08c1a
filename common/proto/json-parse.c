// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Parsing of JSON text
 *
 * json-c checks the grammar, but changes data without an error. It keeps only the last of two
 * members with one name, ends a name at \u0000, accepts invalid UTF-8, and turns lone surrogates
 * and some surrogate pairs into U+FFFD. So the text is scanned first, and the pairs are decoded
 * here. json-c also clamps large integers, and accepts NaN and Infinity; see JSON_CHECK_RANGE.
 * jansson has none of these faults, but it lacks unsigned 64-bit integers.
 */
#include <ctype.h>
#include <limits.h>
#include <math.h>
#include <string.h>

#include <json-c/json_visit.h>

#include "common/util/alloc.h"
#include "common/util/utf8.h"
#include "json-parse.h"

#define SPACES		" \t\r\n"
#define DEPTH_MAX	JSON_TOKENER_DEFAULT_DEPTH
#define MEMBERS_MAX	256	/* per object, because json-c's hash is not collision-resistant */
#define ESCAPE_LEN	6	/* \uXXXX */

/* The structure of the text that has been scanned */
struct shape {
	unsigned int depth;
	unsigned int members[DEPTH_MAX + 1];	/* of the open object at each depth */
	size_t all_members;
};

static bool fail(struct json_input *in, const char *error)
{
	in->error = error;
	return false;
}

static bool is_at(const struct json_input *in, const char *set)
{
	return in->at < in->end && *in->at && strchr(set, *in->at);
}

static void skip_spaces(struct json_input *in)
{
	while (is_at(in, SPACES))
		in->at++;
}

/* The UTF-16 code unit of the \u escape at @at, or -1 */
static long unit_at(const char *at, const char *end)
{
	char digits[5] = "";
	int i;

	if (end - at < ESCAPE_LEN || at[0] != '\\' || at[1] != 'u')
		return -1;
	for (i = 0; i < 4 && isxdigit((unsigned char)at[2 + i]); i++)
		digits[i] = at[2 + i];
	return i == 4 ? strtol(digits, NULL, 16) : -1;
}

/* The code point of the surrogate pair at @at, or 0 */
static long pair_at(const char *at, const char *end)
{
	long high = unit_at(at, end) - 0xd800, low;

	if (high < 0 || high > 0x3ff)
		return 0;
	low = unit_at(at + ESCAPE_LEN, end) - 0xdc00;
	return low < 0 || low > 0x3ff ? 0 : 0x10000 + (high << 10) + low;
}

static bool scan_char(struct json_input *in)
{
	size_t left = in->end - in->at, len = utf8_char_len(in->at, left);
	long unit = unit_at(in->at, in->end);

	if (!*in->at)
		return fail(in, "a string contains a NUL byte");
	if (!len && !(in->flags & JSON_ALLOW_BYTES))
		return fail(in, "a string is not valid UTF-8");
	if (pair_at(in->at, in->end))
		len = 2 * ESCAPE_LEN;
	else if (unit >= 0xd800 && unit <= 0xdfff)
		return fail(in, "a string contains an unpaired surrogate (\\ud800 to \\udfff)");
	else if (*in->at == '\\' && left > 1)
		len = 2;
	in->at += len ?: 1;
	return true;
}

static bool scan_string(struct json_input *in, const struct shape *s)
{
	struct json_input next;
	bool has_nul = false;

	for (in->at++; in->at < in->end && *in->at != '"';) {
		has_nul |= !unit_at(in->at, in->end);
		if (!scan_char(in))
			return false;
	}
	if (in->at == in->end)
		return fail(in, "a string has no closing quote");
	in->at++;
	if (!has_nul)
		return true;
	next = *in;
	skip_spaces(&next);
	if (!(in->flags & JSON_ALLOW_NUL) || (s->depth && is_at(&next, ":")))
		return fail(in, "\\u0000 is not allowed in this string");
	return true;
}

static bool scan_punctuation(struct json_input *in, struct shape *s)
{
	if (is_at(in, "[{")) {
		if (s->depth == DEPTH_MAX)
			return fail(in, "arrays and objects are nested too deeply");
		s->members[++s->depth] = 0;
	} else if (!s->depth || !is_at(in, "]},:")) {
		return fail(in, in->at == in->end ? "unexpected end of data" :
						    "unexpected character");
	} else if (is_at(in, "]}")) {
		s->depth--;
	} else if (is_at(in, ":")) {
		s->all_members++;
		if (++s->members[s->depth] > MEMBERS_MAX && !(in->flags & JSON_ALLOW_LARGE))
			return fail(in, "an object has too many members");
	}
	in->at++;
	return true;
}

/* Returns true if the word from @at to @end is an integer that needs more than 64 bits. */
static bool is_huge_integer(const char *at, const char *end)
{
	const char *limit = *at == '-' ? "-9223372036854775808" : "18446744073709551615";
	const char *digit = at + (*at == '-');
	size_t len = end - at;

	while (digit < end && isdigit((unsigned char)*digit))
		digit++;
	if (digit < end || len < strlen(limit))
		return false;
	return len > strlen(limit) || memcmp(at, limit, len) > 0;
}

/* The syntax of numbers, true, false and null is left to json-c. */
static bool scan_token(struct json_input *in, struct shape *s)
{
	const char *begin;

	skip_spaces(in);
	if (is_at(in, "\""))
		return scan_string(in, s);
	begin = in->at;
	while (in->at < in->end && (isalnum((unsigned char)*in->at) || is_at(in, "+-.")))
		in->at++;
	if (in->at == begin)
		return scan_punctuation(in, s);
	if (in->flags & JSON_CHECK_RANGE && is_huge_integer(begin, in->at))
		return fail(in, "an integer is out of range");
	return true;
}

/* Copies scanned text, with UTF-8 in place of surrogate pairs. The caller frees the result. */
static char *decode_pairs(const char *at, const char *end)
{
	char *text = must_alloc(end - at + 1), *to = text;
	int shift, len;
	long code;

	for (; at < end; at += len) {
		code = pair_at(at, end);
		len = code ? 2 * ESCAPE_LEN : *at == '\\' ? 2 : 1;
		if (!code) {
			to = mempcpy(to, at, len);
			continue;
		}
		*to++ = 0xf0 | code >> 18;
		for (shift = 12; shift >= 0; shift -= 6)
			*to++ = 0x80 | (code >> shift & 0x3f);
	}
	*to = '\0';
	return text;
}

static enum json_tokener_error run_tokener(const char *text, int flags, struct json_object **value)
{
	struct json_tokener *tokener = json_tokener_new();
	size_t size = strlen(text) + 1;
	enum json_tokener_error error;

	if (!tokener || size > INT_MAX)
		exit(log_err("cannot parse JSON: out of memory"));
	json_tokener_set_flags(tokener, flags);
	*value = json_tokener_parse_ex(tokener, text, size);
	error = json_tokener_get_error(tokener);
	json_tokener_free(tokener);
	return error;
}

/*
 * In strict mode, json-c 0.18 rejects strings with bytes other than printable ASCII. So a copy with
 * spaces in their place is checked strictly, and the text itself is then parsed in lenient mode.
 */
static enum json_tokener_error parse_non_ascii(const char *text, struct json_object **value)
{
	char *copy = must_alloc(strlen(text) + 1), *to = copy;
	enum json_tokener_error error;
	const char *at;

	for (at = text; *at; at++)
		*to++ = isascii(*at) && *at >= ' ' ? *at : ' ';
	*to = '\0';
	error = run_tokener(copy, JSON_TOKENER_STRICT, value);
	json_object_put(*value);
	*value = NULL;
	free(copy);
	return error ?: run_tokener(text, 0, value);
}

static struct json_object *build(struct json_input *in, const char *begin)
{
	char *text = decode_pairs(begin, in->at);
	struct json_object *value;
	enum json_tokener_error error = run_tokener(text, JSON_TOKENER_STRICT, &value);

	if (error == json_tokener_error_parse_string)
		error = parse_non_ascii(text, &value);
	if (error)
		fail(in, json_tokener_error_desc(error));
	free(text);
	return value;
}

/* What json-c has built from the text */
struct contents {
	size_t members;
	bool has_non_finite;
};

static int inspect(struct json_object *value, int flags, struct json_object *parent,
		   const char *name, size_t *index, void *arg)
{
	struct contents *c = arg;

	(void)parent;
	(void)index;
	c->members += name && !(flags & JSON_C_VISIT_SECOND);
	if (json_object_is_type(value, json_type_double))
		c->has_non_finite |= !isfinite(json_object_get_double(value));
	return JSON_C_VISIT_RETURN_CONTINUE;
}

static bool check_value(struct json_input *in, const struct shape *s, struct json_object *value)
{
	struct contents c = {};

	json_c_visit(value, 0, inspect, &c);
	if (in->flags & JSON_CHECK_RANGE && c.has_non_finite)
		return fail(in, "a number is not finite");
	if (c.members != s->all_members && !(in->flags & JSON_ALLOW_DUPLICATES))
		return fail(in, "an object has two members with the same name");
	return true;
}

struct json_object *json_parse_next(struct json_input *in)
{
	const char *begin = in->at;
	struct json_object *value;
	struct shape s = {};

	in->error = NULL;
	do {
		if (!scan_token(in, &s))
			return NULL;
	} while (s.depth);

	value = build(in, begin);
	if (!value || check_value(in, &s, value))
		return value;

	json_object_put(value);
	return NULL;
}

struct json_object *json_parse(const char *text, size_t len, unsigned int flags,
			       const char **error)
{
	struct json_input in = { .at = text, .end = text + len, .flags = flags };
	struct json_object *value = json_parse_next(&in);

	skip_spaces(&in);
	if (!in.error && in.at < in.end) {
		fail(&in, "unexpected text after the value");
		json_object_put(value);
		value = NULL;
	}
	if (error)
		*error = in.error;
	return value;
}
