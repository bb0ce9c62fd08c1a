// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the text of headers, which is a line "NAME: VALUE\n" for each
 *
 * In a record, that text follows the payload, and is padded with NUL to a multiple of DMRING_ALIGN.
 * Any thread may call these functions.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "headers.h"
#include "internal.h"

#define SEPARATOR	": "
#define SEPARATOR_LEN	(sizeof(SEPARATOR) - 1)

static size_t name_span(const char *text)
{
	size_t len = 0;

	while ((__u8)text[len] > ' ' && (__u8)text[len] < 0x7f && text[len] != ':')
		len++;
	return len;
}

static size_t value_span(const char *text)
{
	size_t len = 0;

	while (((__u8)text[len] >= ' ' && text[len] != 0x7f) || text[len] == '\t')
		len++;
	return len;
}

const char *dmring_header_next(const char *headers, struct dmring_header *h)
{
	size_t len = headers ? name_span(headers) : 0;

	if (!len || strncmp(headers + len, SEPARATOR, SEPARATOR_LEN))
		return NULL;

	h->name = headers;
	h->name_len = len;
	h->value = headers + len + SEPARATOR_LEN;
	h->len = value_span(h->value);
	return h->value[h->len] == '\n' ? h->value + h->len + 1 : NULL;
}

const char *dmring_header_get(const char *headers, const char *name, size_t *len)
{
	size_t name_len = strlen(name);
	struct dmring_header h;

	while ((headers = dmring_header_next(headers, &h))) {
		if (h.name_len == name_len && !memcmp(h.name, name, name_len)) {
			*len = h.len;
			return h.value;
		}
	}

	*len = 0;
	return NULL;
}

static int too_long(size_t len, size_t max)
{
	return dmring_fail(-EMSGSIZE, "headers of %zu bytes are too long (at most %zu)", len, max);
}

static int check_header(const char *name, const char *value)
{
	if (!name || !*name || name[name_span(name)])
		return dmring_fail(-EINVAL,
				   "invalid header name: use printable ASCII without spaces and colons");
	if (!value || value[value_span(value)])
		return dmring_fail(-EINVAL,
				   "the value of header \"%s\" is NULL or has a control character",
				   name);
	return 0;
}

int dmring_header_add(char *headers, size_t size, const char *name, const char *value)
{
	size_t used = strnlen(headers, size), len;
	int ret;

	why_clear();
	ret = check_header(name, value);
	if (ret)
		return ret;

	if (size > DMRING_HEADERS_MAX)
		size = DMRING_HEADERS_MAX + 1;
	len = used + strlen(name) + SEPARATOR_LEN + strlen(value) + 1;
	if (len >= size)
		return too_long(len, size ? size - 1 : 0);

	snprintf(headers + used, size - used, "%s" SEPARATOR "%s\n", name, value);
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

void dmring_headers_sanitize(char *text)
{
	const char *end = valid_end(text);

	if (*end || (size_t)(end - text) > DMRING_JOB_HEADERS_MAX)
		*text = 0;
}

static int check_headers(const char *headers, size_t text_len)
{
	if (headers && headers[text_len])
		return dmring_fail(-EINVAL,
				   "invalid header at byte %zu: expected \"NAME: VALUE\" and a newline; use dmring_header_add()",
				   text_len);
	return text_len > DMRING_HEADERS_MAX ? too_long(text_len, DMRING_HEADERS_MAX) : 0;
}

int dmring_check_headers(const char *headers)
{
	return headers ? check_headers(headers, valid_end(headers) - headers) : 0;
}

int dmring_body_init(struct dmring_body *b, const void *data, size_t len, const char *headers)
{
	size_t text_len = headers ? valid_end(headers) - headers : 0;
	size_t padded = (text_len + DMRING_ALIGN - 1) / DMRING_ALIGN * DMRING_ALIGN;
	int ret = check_headers(headers, text_len);

	*b = (struct dmring_body){ .data = data, .len = len };
	if (ret)
		return ret;
	/* The caller rejects a payload that is too large by itself. */
	if (!text_len || len > DMRING_MSG_MAX)
		return 0;

	b->copy = malloc(len + padded);
	if (!b->copy)
		return dmring_fail(-ENOMEM, "cannot add the headers: out of memory");

	if (len)
		memcpy(b->copy, data, len);
	memcpy(b->copy + len, headers, text_len);
	memset(b->copy + len + text_len, 0, padded - text_len);
	b->data = b->copy;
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
