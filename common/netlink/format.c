// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Conversion of netlink attributes to JSON objects, and printing of those as JSON or text
 */
#include <arpa/inet.h>
#include <net/if.h>
#include <netinet/in.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <libmnl/libmnl.h>
#include <json-c/json.h>

#include "common/cli/verb.h"
#include "common/util/stdout.h"
#include "common/util/utf8.h"
#include "format.h"

#define ATTRS_MAX	64

static __u64 attr_uint(const struct nlattr *attr)
{
	__u64 n = 0;
	__u16 len = mnl_attr_get_payload_len(attr);

	if (len == sizeof(__u8))
		return mnl_attr_get_u8(attr);
	if (len == sizeof(__u16))
		return mnl_attr_get_u16(attr);
	if (len == sizeof(__u32))
		return mnl_attr_get_u32(attr);
	if (len == sizeof(n))
		memcpy(&n, mnl_attr_get_payload(attr), sizeof(n));
	return n;
}

struct json_object *out_uint(const struct out_field *f, const struct nlattr *attr)
{
	(void)f;
	return json_object_new_uint64(attr ? attr_uint(attr) : 0);
}

struct json_object *out_nullable(const struct out_field *f, const struct nlattr *attr)
{
	return attr ? out_uint(f, attr) : json_object_new_null();
}

struct json_object *out_hex(const struct out_field *f, const struct nlattr *attr)
{
	char text[20];

	(void)f;
	if (!attr || !attr_uint(attr))
		return NULL;
	snprintf(text, sizeof(text), "%016llx", attr_uint(attr));
	return json_object_new_string(text);
}

struct json_object *out_octal(const struct out_field *f, const struct nlattr *attr)
{
	char text[24];

	(void)f;
	if (!attr)
		return NULL;
	snprintf(text, sizeof(text), "%04llo", attr_uint(attr));
	return json_object_new_string(text);
}

struct json_object *out_bool(const struct out_field *f, const struct nlattr *attr)
{
	(void)f;
	return json_object_new_boolean(attr && attr_uint(attr));
}

struct json_object *out_flag(const struct out_field *f, const struct nlattr *attr)
{
	(void)f;
	return json_object_new_boolean(!!attr);
}

struct json_object *out_bit(const struct out_field *f, const struct nlattr *attr)
{
	return json_object_new_boolean(attr && attr_uint(attr) & f->bit);
}

struct json_object *out_enum(const struct out_field *f, const struct nlattr *attr)
{
	__u64 i, n;

	if (!attr)
		return NULL;
	n = attr_uint(attr);
	for (i = 0; f->names[i]; i++)
		if (i == n)
			return json_object_new_string(f->names[i]);
	return json_object_new_string("unknown");
}

struct json_object *out_string(const char *text, size_t len)
{
	struct json_object *string = NULL;
	char *clean = malloc(len + 1);

	if (!clean)
		return NULL;

	for (size_t i = 0; i < len; i++)
		clean[i] = text[i] ?: '?';
	clean[len] = '\0';
	string = json_object_new_string(make_printable(clean));
	free(clean);
	return string;
}

void out_clean_strings(struct json_object *value)
{
	struct json_object *clean;
	struct json_object_iter it;

	if (json_object_is_type(value, json_type_object)) {
		json_object_object_foreachC(value, it)
			out_clean_strings(it.val);
	} else if (json_object_is_type(value, json_type_array)) {
		for (size_t i = 0; i < json_object_array_length(value); i++)
			out_clean_strings(json_object_array_get_idx(value, i));
	} else if (json_object_is_type(value, json_type_string)) {
		clean = out_string(json_object_get_string(value),
				   json_object_get_string_len(value));
		json_object_set_string(value, json_object_get_string(clean) ?: "");
		json_object_put(clean);
	}
}

struct json_object *out_str(const struct out_field *f, const struct nlattr *attr)
{
	const char *text;

	(void)f;
	if (!attr)
		return NULL;
	text = mnl_attr_get_payload(attr);
	return out_string(text, strnlen(text, mnl_attr_get_payload_len(attr)));
}

static void addr_text(const struct nlattr *attr, char *text, size_t size)
{
	struct sockaddr_in6 v6 = { 0 };
	struct sockaddr_in v4 = { 0 };
	char host[INET6_ADDRSTRLEN], zone[IF_NAMESIZE] = "";

	if (mnl_attr_get_payload_len(attr) == sizeof(v4)) {
		memcpy(&v4, mnl_attr_get_payload(attr), sizeof(v4));
		inet_ntop(AF_INET, &v4.sin_addr, host, sizeof(host));
		snprintf(text, size, "%s:%u", host, ntohs(v4.sin_port));
	} else if (mnl_attr_get_payload_len(attr) == sizeof(v6)) {
		memcpy(&v6, mnl_attr_get_payload(attr), sizeof(v6));
		inet_ntop(AF_INET6, &v6.sin6_addr, host, sizeof(host));
		if (v6.sin6_scope_id)
			if_indextoname(v6.sin6_scope_id, zone);
		snprintf(text, size, "[%s%s%s]:%u", host, *zone ? "%" : "", zone,
			 ntohs(v6.sin6_port));
	}
}

struct json_object *out_addr(const struct out_field *f, const struct nlattr *attr)
{
	char text[INET6_ADDRSTRLEN + IF_NAMESIZE + 16] = "unknown";

	(void)f;
	if (!attr)
		return NULL;
	addr_text(attr, text, sizeof(text));
	return json_object_new_string(text);
}

struct json_object *out_nest(const struct out_field *f, const struct nlattr *attr)
{
	return out_object(f->sub, attr);
}

static void parse(const struct nlattr *nest, const struct nlattr **tb)
{
	const struct nlattr *attr;

	memset(tb, 0, ATTRS_MAX * sizeof(*tb));
	if (!nest)
		return;
	mnl_attr_for_each_nested(attr, nest)
		if (mnl_attr_get_type(attr) < ATTRS_MAX)
			tb[mnl_attr_get_type(attr)] = attr;
}

static struct json_object *value_of(const struct out_field *f, const struct nlattr *nest,
				    const struct nlattr **tb)
{
	struct json_object *list;
	const struct nlattr *attr;

	if (!(f->flags & OUT_EACH))
		return f->get ? f->get(f, f->attr ? tb[f->attr] : NULL) : NULL;
	list = json_object_new_array();
	if (!list || !nest)
		return list;
	mnl_attr_for_each_nested(attr, nest)
		if (mnl_attr_get_type(attr) == f->attr)
			json_object_array_add(list, f->sub ? out_object(f->sub, attr) :
							     f->get(f, attr));
	return list;
}

static const struct out_field *sub_fields(const struct out_field *f)
{
	return f->get_sub ? f->get_sub(f) : f->sub;
}

static void fill(struct json_object *object, const struct out_field *f, const struct nlattr *nest)
{
	const struct nlattr *tb[ATTRS_MAX];
	struct json_object *value;

	parse(nest, tb);
	for (; f->name; f++) {
		if (f->flags & OUT_FLAT) {
			fill(object, sub_fields(f), f->attr ? tb[f->attr] : nest);
			continue;
		}
		value = value_of(f, nest, tb);
		if (value || f->get == out_nullable)
			json_object_object_add(object, f->name, value);
	}
}

struct json_object *out_object(const struct out_field *fields, const struct nlattr *nest)
{
	struct json_object *object = json_object_new_object();

	if (object)
		fill(object, fields, nest);
	return object;
}

void out_keep_public(const struct out_field *f, struct json_object *object, __u16 hidden)
{
	struct json_object *value;
	size_t i;

	for (; f->name; f++) {
		value = json_object_object_get(object, f->name);
		if (f->flags & OUT_FLAT)
			out_keep_public(sub_fields(f), object, hidden);
		else if (!f->is_public)
			json_object_object_del(object, f->name);
		else if (f->flags & hidden)
			json_object_object_add(object, f->name, NULL);
		else if (f->sub && json_object_is_type(value, json_type_object))
			out_keep_public(f->sub, value, hidden);
		else if (f->sub && json_object_is_type(value, json_type_array))
			for (i = 0; i < json_object_array_length(value); i++)
				out_keep_public(f->sub, json_object_array_get_idx(value, i),
						hidden);
	}
}

static void print_fields(const struct out_field *f, struct json_object *object, const char *gap);

static void print_list(const struct out_field *f, struct json_object *list)
{
	struct json_object *value;
	size_t i;

	for (i = 0; i < json_object_array_length(list); i++) {
		value = json_object_array_get_idx(list, i);
		if (f->sub)
			print_fields(f->sub, value, i ? ", " : " ");
		else
			printf("%s%s", i ? ", " : " ", json_object_get_string(value));
	}
}

/* Text output omits null, false, an empty list, and a nest whose first field is omitted. */
static bool is_omitted(const struct out_field *f, struct json_object *value)
{
	if (json_object_is_type(value, json_type_null))
		return true;
	if (json_object_is_type(value, json_type_boolean))
		return !json_object_get_boolean(value);
	if (json_object_is_type(value, json_type_array))
		return !json_object_array_length(value);
	if (json_object_is_type(value, json_type_object))
		return is_omitted(f->sub, json_object_object_get(value, f->sub->name));
	return false;
}

/* Free text, such as a reason, is never a keyword. */
static const char *value_text(const struct out_field *f, struct json_object *value)
{
	const char *text = json_object_get_string(value);

	return f->get == out_str ? text : text_word(f->words, text);
}

static void print_value(const struct out_field *f, struct json_object *value, const char *gap)
{
	const char *name = f->text ? f->text : text_word(f->words, f->name);

	if (f->flags & OUT_BARE)
		printf("%s%s", gap, value_text(f, value));
	else
		printf("%s%s", gap, name);
	if (json_object_is_type(value, json_type_object))
		print_fields(f->sub, value, " ");
	else if (json_object_is_type(value, json_type_array))
		print_list(f, value);
	else if (!json_object_is_type(value, json_type_boolean) && !(f->flags & OUT_BARE))
		printf(" %s", value_text(f, value));
}

static void print_fields(const struct out_field *f, struct json_object *object, const char *gap)
{
	struct json_object *value;
	bool line = false;

	for (; f->name; f++) {
		line |= f->flags & OUT_LINE;
		if (f->flags & OUT_FLAT) {
			print_fields(sub_fields(f), object, gap);
			continue;
		}
		if (!json_object_object_get_ex(object, f->name, &value) || is_omitted(f, value) ||
		    (f->flags & OUT_STATS && !cli_flags.stats))
			continue;
		print_value(f, value, line ? "\n    " : gap);
		line = false;
		gap = " ";
	}
}

void out_json(struct json_object *object)
{
	int how = JSON_C_TO_STRING_NOSLASHESCAPE;

	how |= cli_flags.pretty ? JSON_C_TO_STRING_PRETTY | JSON_C_TO_STRING_SPACED :
			    JSON_C_TO_STRING_PLAIN;
	puts(json_object_to_json_string_ext(object, how));
}

void out_restart(void *data)
{
	struct out *out = data;

	json_object_put(out->list);
	out->list = json_object_new_array();
}

void out_add(const struct nlattr *nest, void *data)
{
	struct out *out = data;

	json_object_array_add(out->list, out_object(out->fields, nest));
}

static void print_text(const struct out *out)
{
	size_t i;

	for (i = 0; i < json_object_array_length(out->list); i++) {
		print_fields(out->fields, json_object_array_get_idx(out->list, i), "");
		putchar('\n');
	}
}

/* Text of a table cell: "-" for a missing value, the column's name if @object is NULL */
static const char *cell(const struct out_field *f, struct json_object *object)
{
	struct json_object *value;

	if (!object)
		return f->name;
	if (!json_object_object_get_ex(object, f->name, &value) || !value)
		return "-";
	return value_text(f, value);
}

/* Length in characters instead of bytes */
static int width(const char *text)
{
	int n = 0;

	for (; *text; text++)
		n += (*text & 0xc0) != 0x80;
	return n;
}

/* The columns end before the statistics. */
static bool is_column(const struct out_field *f)
{
	return f->name && !(f->flags & OUT_STATS);
}

static void measure(const struct out *out, int *widths)
{
	const struct out_field *f;
	size_t i;
	int n;

	for (f = out->fields; is_column(f); f++, widths++) {
		*widths = width(f->name);
		for (i = 0; i < json_object_array_length(out->list); i++) {
			n = width(cell(f, json_object_array_get_idx(out->list, i)));
			*widths = n > *widths ? n : *widths;
		}
	}
}

static void print_row(const struct out_field *f, struct json_object *object, const int *widths)
{
	const char *text;

	for (; is_column(f); f++, widths++) {
		text = cell(f, object);
		if (is_column(f + 1))
			printf("%s%*s", text, *widths - width(text) + 2, "");
		else
			puts(text);
	}
}

static void print_columns(const struct out *out)
{
	int widths[ATTRS_MAX];
	size_t i;

	measure(out, widths);
	print_row(out->fields, NULL, widths);
	for (i = 0; i < json_object_array_length(out->list); i++)
		print_row(out->fields, json_object_array_get_idx(out->list, i), widths);
}

int out_print(const struct out *out)
{
	if (cli_flags.json)
		out_json(out->list);
	else if (out->columns)
		print_columns(out);
	else
		print_text(out);
	return output_commit();
}

int out_end(struct out *out)
{
	int status = out_print(out);

	json_object_put(out->list);
	out->list = NULL;
	return status;
}

int out_line(const struct out_field *fields, struct json_object *object)
{
	if (cli_flags.json) {
		out_json(object);
	} else {
		print_fields(fields, object, "");
		putchar('\n');
	}
	json_object_put(object);
	return output_commit();
}
