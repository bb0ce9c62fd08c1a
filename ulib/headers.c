// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the text of headers, which is a line "NAME: VALUE\n" for each
 *
 * In a record, that text follows the payload, and is padded with NUL to a multiple of DMRING_ALIGN.
 * Any thread may call these functions.
 */
#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <urcu/compiler.h>

#include "header-spans.h"
#include "headers.h"
#include "internal.h"

#define SEPARATOR	": "
#define SEPARATOR_LEN	(sizeof(SEPARATOR) - 1)

const char *dmring_header_next(const char *headers, struct dmring_header *h)
{
	const char *end = headers ? name_end(headers) : NULL;

	if (end == headers || end[0] != SEPARATOR[0] || end[1] != SEPARATOR[1])
		return NULL;

	h->name = headers;
	h->name_len = end - headers;
	h->value = end + SEPARATOR_LEN;

	end = value_end(h->value);
	h->len = end - h->value;
	return *end == '\n' ? end + 1 : NULL;
}

static bool has_name(const char *line, size_t line_len, const char *name, size_t name_len)
{
	return line_len >= name_len + SEPARATOR_LEN &&
	       !memcmp(line + name_len, SEPARATOR, SEPARATOR_LEN) && !memcmp(line, name, name_len);
}

/* The text was checked when it was built or received, so this only looks for the ends of lines. */
const char *dmring_header_get(const char *headers, const char *name, size_t *len)
{
	size_t name_len = name_end(name) - name;
	const char *line = name_len && !name[name_len] ? headers : NULL, *end;

	for (; line && (end = strchr(line, '\n')); line = end + 1) {
		if (has_name(line, end - line, name, name_len)) {
			*len = end - line - name_len - SEPARATOR_LEN;
			return end - *len;
		}
	}

	*len = 0;
	return NULL;
}

static int too_long(size_t len, size_t max)
{
	return dmring_fail(-EMSGSIZE, "headers of %zu bytes are too long (at most %zu)", len, max);
}

int dmring_header_add(char *headers, size_t size, const char *name, const char *value)
{
	size_t name_len = name ? name_end(name) - name : 0;
	size_t value_len = value ? value_end(value) - value : 0;
	size_t used = strnlen(headers, size);
	size_t len = used + name_len + SEPARATOR_LEN + value_len + 1;
	char *to = headers + used;

	why_clear();
	if (!name_len || name[name_len])
		return dmring_fail(-EINVAL,
				   "invalid header name: use printable ASCII without spaces and colons");
	if (!value || value[value_len])
		return dmring_fail(-EINVAL,
				   "the value of header \"%s\" is NULL or has a control character",
				   name);

	if (size > DMRING_HEADERS_MAX)
		size = DMRING_HEADERS_MAX + 1;
	if (len >= size)
		return too_long(len, size ? size - 1 : 0);

	to = mempcpy(to, name, name_len);
	to = mempcpy(to, SEPARATOR, SEPARATOR_LEN);
	to = mempcpy(to, value, value_len);
	memcpy(to, "\n", sizeof("\n"));
	return 0;
}

/* The first invalid line of @headers, or else their end */
static const char *valid_end(const char *headers)
{
	struct dmring_header h;
	const char *next;

	while ((next = dmring_header_next(headers, &h)))
		headers = next;
	return headers;
}

/* The same for a text with HEADERS_SLACK. Most lines are printable ASCII, a shorter test. */
static __always_inline const char *valid_end_fast(const char *line)
{
	while (*line) {
		const char *end = span_end(line, true, name_bytes);

		if (end == line || memcmp(end, SEPARATOR, SEPARATOR_LEN))
			return line;

		end = span_end(end + SEPARATOR_LEN, true, printable_bytes);
		if (caa_unlikely(*end != '\n'))
			return valid_end(line);
		line = end + 1;
	}
	return line;
}

/* The valid part of @text ends at @end. */
static inline void empty_if_invalid(char *text, const char *end)
{
	if (*end || (size_t)(end - text) > DMRING_JOB_HEADERS_MAX)
		*text = 0;
}

void dmring_headers_sanitize(char *text)
{
	empty_if_invalid(text, valid_end(text));
}

void dmring_headers_sanitize_fast(char *text)
{
	empty_if_invalid(text, valid_end_fast(text));
}

static int invalid_at(size_t offset)
{
	return dmring_fail(-EINVAL,
			   "invalid header at byte %zu: expected \"NAME: VALUE\" and a newline; use dmring_header_add()",
			   offset);
}

int dmring_check_headers(const char *headers)
{
	size_t len = headers ? valid_end(headers) - headers : 0;

	if (headers && headers[len])
		return invalid_at(len);
	return len > DMRING_HEADERS_MAX ? too_long(len, DMRING_HEADERS_MAX) : 0;
}

int dmring_body_add_headers(struct dmring_body *b, struct dmring_body_space *space,
			    const char *headers)
{
	size_t text_len = strlen(headers), size = b->len + text_len + HEADERS_SLACK;
	size_t padded = (text_len + DMRING_ALIGN - 1) / DMRING_ALIGN * DMRING_ALIGN;
	char *to = space->bytes, *text;
	const char *end;

	/* The caller rejects a payload that is too large by itself. */
	if (text_len > DMRING_HEADERS_MAX || b->len > DMRING_MSG_MAX)
		return dmring_check_headers(headers);

	if (size > sizeof(space->bytes)) {
		b->copy = malloc(size);
		if (!b->copy)
			return dmring_fail(-ENOMEM, "cannot add the headers: out of memory");
		to = b->copy;
	}

	text = b->len ? mempcpy(to, b->data, b->len) : to;
	static_assert(HEADERS_SLACK >= DMRING_ALIGN, "the slack is also the padding");
	memset(mempcpy(text, headers, text_len), 0, HEADERS_SLACK);

	end = valid_end_fast(text);
	if (*end)
		return invalid_at(end - text);

	b->data = to;
	b->len += padded;
	b->flags = HEADERS_FLAGS(padded);
	return 0;
}

/* The copy that a connection makes of a record has the text after the payload; see inbox.h. */
const char *dmring_headers(struct dmring *r, const struct dmring_msg *m)
{
	if (!r || !is_connection(r) || m->type == DMRING_REC_EVENT)
		return "";
	return (const char *)m->data + m->len;
}
