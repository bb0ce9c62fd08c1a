// SPDX-License-Identifier: GPL-2.0-only
/*
 * Fuzz target: the text of headers, as another member or the program itself may write it
 *
 * The input is that text. It is also tried as a name and a value, separated by NUL.
 *
 * Covers: ulib/headers.c
 */
#include <errno.h>

#include <dmring.h>

#include "fuzz.h"
#include "ulib/headers.h"

static void add_copy(char *headers, const struct dmring_header *h)
{
	char *name = strndup(h->name, h->name_len), *value = strndup(h->value, h->len);
	const char *first;
	size_t len;

	FUZZ_ASSERT(!dmring_header_add(headers, DMRING_HEADERS_MAX + 1, name, value));
	first = dmring_header_get(headers, name, &len);
	FUZZ_ASSERT(first && first[len] == '\n');
	FUZZ_ASSERT(!memcmp(first - 2 - h->name_len, name, h->name_len));

	free(name);
	free(value);
}

/* The grammar, one byte at a time */
static bool is_valid_text(const unsigned char *text)
{
	while (*text) {
		const unsigned char *name = text;

		while (*text > ' ' && *text < 0x7f && *text != ':')
			text++;
		if (text == name || *text++ != ':' || *text++ != ' ')
			return false;

		while ((*text >= ' ' && *text != 0x7f) || *text == '\t')
			text++;
		if (*text++ != '\n')
			return false;
	}
	return true;
}

/* Adding the headers of a valid text, one by one, gives the same text. */
static void check_round_trip(const char *text)
{
	char copy[DMRING_HEADERS_MAX + 1] = "";
	struct dmring_header h;

	for (const char *rest = text; (rest = dmring_header_next(rest, &h));)
		add_copy(copy, &h);
	FUZZ_ASSERT(!strcmp(copy, text));
}

/* A sender accepts exactly the texts that a receiver keeps. */
static void check_sending(const char *text, bool is_valid)
{
	struct dmring_body_space space;
	struct dmring_body b;
	size_t padded;

	FUZZ_ASSERT((dmring_body_init(&b, &space, "data", 4, text) == 0) == is_valid);
	padded = HEADERS_LEN(b.flags);
	FUZZ_ASSERT(b.len == 4 + padded && !(b.flags & ~HEADERS_MASK));

	if (is_valid) {
		FUZZ_ASSERT(padded >= strlen(text) && padded < strlen(text) + DMRING_ALIGN);
		FUZZ_ASSERT(!memcmp(b.data, "data", 4));
		FUZZ_ASSERT(!strncmp((const char *)b.data + 4, text, padded));
	}
	dmring_body_free(&b);
}

/* Both checks agree, and the faster one stays within its slack. */
static void check_with_slack(const char *text, const char *received)
{
	char *copy = malloc(strlen(text) + HEADERS_SLACK);

	dmring_headers_sanitize_fast(strcpy(copy, text));
	FUZZ_ASSERT(!strcmp(copy, received));
	free(copy);
}

/* No name or value can add a second header, or overflow the buffer. */
static void check_adding(const char *name, const char *value, size_t size)
{
	char *headers = calloc(size, 1);
	struct dmring_header h;
	const char *rest;

	if (dmring_header_add(headers, size, name, value)) {
		FUZZ_ASSERT(!*headers && *dmring_why());
	} else {
		rest = dmring_header_next(headers, &h);
		FUZZ_ASSERT(rest && !*rest && h.name_len == strlen(name) && h.len == strlen(value));
	}
	free(headers);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *text = calloc(size + 1, 1), *received;
	size_t len;

	memcpy(text, data, size);
	dmring_header_get(text, "traceparent", &len);

	received = strdup(text);
	dmring_headers_sanitize(received);
	FUZZ_ASSERT(!*received || !strcmp(received, text));
	check_with_slack(text, received);
	check_round_trip(received);
	check_sending(text, !strcmp(received, text));

	len = strlen(text);
	if (len <= DMRING_HEADERS_MAX)
		FUZZ_ASSERT(!strcmp(received, text) == is_valid_text((unsigned char *)text));
	for (size_t room = size + 1; len < size && room <= size + 4; room++)
		check_adding(text, text + len + 1, room);

	free(received);
	free(text);
	return 0;
}
