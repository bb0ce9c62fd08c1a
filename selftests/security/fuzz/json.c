// SPDX-License-Identifier: GPL-2.0-only
/*
 * Fuzz target: JSON text, and the JSON documents of tables
 *
 * The input is a letter, and the text. "i" imports a table, "e" exports a key and a value that are
 * separated by "=", "b" writes the text as a user's bytes, and a digit parses a value with these
 * JSON_ALLOW_* flags.
 *
 * Covers: common/proto/json-parse.c common/proto/table-json.c common/util/utf8.c
 * Covers: common/proto/json-bytes.c common/util/base64.c
 * Links: common/proto/entries.c common/netlink/format.c common/cli/verb.c common/cli/args.c
 * Links: common/util/[a-z]*.c common/text/[a-z]*.c
 */
#include <glib.h>

#include "common/proto/json-bytes.h"
#include "common/proto/json-parse.h"
#include "common/proto/table-json.h"
#include "common/util/utf8.h"
#include "fuzz.h"

/* The "path" is the document itself. */
char *__wrap_text_read_table(const char *path)
{
	return strdup(path);
}

const char *__wrap_text_name(const char *path)
{
	return "input";
}

/* GLib's check rejects NUL, so it gets the parts between those. */
static bool is_utf8(const char *text, size_t len)
{
	const char *end = text + len;

	while (!g_utf8_validate_len(text, end - text, &text))
		if (*text++)
			return false;
	return true;
}

/* Returns what json-c and GLib make of these bytes. */
static struct json_object *expected_form(const char *bytes, size_t len)
{
	g_autofree char *coded = g_base64_encode((const guchar *)bytes, len);
	bool is_text = is_utf8(bytes, len);
	struct json_object *object;

	for (size_t i = 0; i < len; i++)
		is_text &= !g_ascii_iscntrl(bytes[i]) || memchr("\t\r\n", bytes[i], 3);
	if (is_text)
		return json_object_new_string_len(bytes, len);

	object = json_object_new_object();
	json_object_object_add(object, "base64", json_object_new_string(coded));
	return object;
}

static void write_bytes(const char *bytes, size_t len)
{
	struct json_object *form = expected_form(bytes, len);
	const char *expected = json_object_to_json_string_ext(form, JSON_C_TO_STRING_NOSLASHESCAPE);
	char *exact = fuzz_copy(bytes, len), *text = malloc(JSON_BYTES_SIZE(len));
	size_t written = json_bytes_write(text, exact, len) - text;

	FUZZ_ASSERT(utf8_is_valid(exact, len) == is_utf8(bytes, len));
	FUZZ_ASSERT(written == strlen(expected) && !memcmp(text, expected, written));

	json_object_put(form);
	free(text);
	free(exact);
}

/* Printing and parsing an accepted value changes nothing. Its strings are valid unless allowed. */
static void parse_value(const char *text, size_t len, unsigned int flags)
{
	char *exact = fuzz_copy(text, len);
	struct json_object *value, *again;
	const char *error, *printed;

	value = json_parse(exact, len, flags, &error);
	FUZZ_ASSERT(!value || !error);
	if (value) {
		printed = json_object_to_json_string_ext(value, JSON_C_TO_STRING_PLAIN);
		FUZZ_ASSERT(flags & JSON_ALLOW_BYTES || is_utf8(printed, strlen(printed)));
		again = json_parse(printed, strlen(printed), flags, &error);
		FUZZ_ASSERT(!error);
		FUZZ_ASSERT(!strcmp(printed, json_object_to_json_string_ext(again, 0)));
		json_object_put(again);
	}
	json_object_put(value);
	free(exact);
}

/* Importing an export gives the same entries. */
static void check_export(const struct entries *list)
{
	struct table_writer writer = { .prefix = "" };
	struct entries again = { 0 };
	char *document;
	size_t size;

	writer.to = open_memstream(&document, &size);
	for (size_t i = 0; i < list->count; i++)
		table_json_write(&list->at[i], &writer);
	table_json_end(&writer);
	fclose(writer.to);
	FUZZ_ASSERT(is_utf8(document, size));
	FUZZ_ASSERT(!table_json_read(document, &again) && again.count == list->count);
	for (size_t i = 0; i < again.count; i++) {
		const struct dmring_entry *e = &again.at[i], *before = entries_find(list, e);

		FUZZ_ASSERT(e->key_len && e->key_len <= DMRING_TABLE_KEY_MAX);
		FUZZ_ASSERT(before && before->len == e->len);
		FUZZ_ASSERT(ENTRY_EXPIRES(before) == ENTRY_EXPIRES(e));
		FUZZ_ASSERT(!memcmp(before->value, e->value, e->len));
	}
	entries_free(&again);
	free(document);
}

static void export_entry(const char *text, size_t len, struct entries *list)
{
	const char *equals = memchr(text, '=', len);
	struct dmring_entry e = { .key = text };

	if (!equals || equals == text || equals - text > DMRING_TABLE_KEY_MAX)
		return;
	e.key_len = equals - text;
	e.value = equals + 1;
	e.len = len - e.key_len - 1;
	entries_add(list, &e);
	check_export(list);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct fuzz_input in = { data, size };
	uint8_t selector = fuzz_byte(&in);
	struct entries list = { 0 };
	size_t len;
	char *text = fuzz_text(&in, FUZZ_REST, &len);

	if (selector == 'e')
		export_entry(text, len, &list);
	else if (selector == 'b')
		write_bytes(text, len);
	else if (selector != 'i')
		parse_value(text, len, selector % 4);
	else if (!table_json_read(text, &list))
		check_export(&list);
	entries_free(&list);
	free(text);
	return 0;
}
