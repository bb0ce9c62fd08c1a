// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: encoding and parsing the failure of a handler; see failure.h
 *
 * Any thread may call these functions. Any member can write any bytes into a payload.
 */
#include <sys/param.h>

#include "failure.h"
#include "internal.h"

#define SEPARATOR	": "
#define SEPARATOR_LEN	(sizeof(SEPARATOR) - 1)
#define WITH_CODE	':'
#define WITHOUT_CODE	' '

static size_t code_span(const char *text, size_t max)
{
	size_t len = 0;

	while (len < max && (__u8)text[len] > ' ' && (__u8)text[len] < 0x7f && text[len] != ':')
		len++;
	return len;
}

static bool is_valid_code(const char *code)
{
	return *code && !code[code_span(code, DMRING_ERROR_CODE_MAX)];
}

/* @to has DMRING_ERROR_TEXT_MAX + 1 bytes. Returns the end of the text in it. */
static char *put_text(char *to, const char *from, size_t len, bool is_cut)
{
	size_t kept = MIN(len, DMRING_ERROR_TEXT_MAX);

	for (size_t i = 0; i < kept; i++) {
		bool is_control = (__u8)from[i] < ' ' || from[i] == 0x7f;

		to[i] = is_control && from[i] != '\n' && from[i] != '\t' ? ' ' : from[i];
	}
	to[kept] = '\0';

	if (is_cut || kept < len)
		dmring_mark_cut(to, DMRING_ERROR_TEXT_MAX + 1);
	return to + strlen(to);
}

static int check_failure(int error, const char *code, const char *headers)
{
	if (!error || error < -ERRNO_MAX || error > ERRNO_MAX)
		return dmring_fail(-EINVAL, "%d is not a valid errno (1 to 4095)", error);
	if (abs(error) == DMRING_EAPPLICATION && !is_valid_code(code))
		return dmring_fail(-EINVAL,
				   "invalid code of an application error: use 1 to %d printable ASCII characters without spaces and colons",
				   DMRING_ERROR_CODE_MAX);
	return dmring_check_headers(headers);
}

int dmring_failure_encode(struct failure_reply *to, int error, const char *code, const char *text,
			  const char *headers)
{
	int ret = check_failure(error, code ?: "", headers);
	bool has_code = code && is_valid_code(code);
	bool has_headers = headers && *headers;
	char *end = to->payload;

	if (ret)
		return ret;

	to->error = abs(error);
	if (has_code)
		end = stpcpy(stpcpy(end, code), SEPARATOR);
	end = put_text(end, text, text ? strnlen(text, DMRING_ERROR_TEXT_MAX + 1) : 0, false);

	if (has_headers || end - to->payload >= DMRING_WHY_SIZE ||
	    (has_code && to->error != DMRING_EAPPLICATION)) {
		*end++ = '\0';
		*end++ = has_code ? WITH_CODE : WITHOUT_CODE;
		end = stpcpy(stpcpy(end, headers ?: ""), "\n");
	}
	to->len = end - to->payload;
	return 0;
}

/* Returns how many bytes of @message the code takes with its separator; 0 if there is none. */
static size_t take_code(char *to, const char *message, size_t len)
{
	size_t span = code_span(message, MIN(len, DMRING_ERROR_CODE_MAX));

	if (!span || len - span < SEPARATOR_LEN || memcmp(message + span, SEPARATOR, SEPARATOR_LEN))
		return 0;

	*(char *)mempcpy(to, message, span) = '\0';
	return span + SEPARATOR_LEN;
}

/* Store the complete lines of @from. Returns true if the empty line follows them. */
static bool take_headers(char *to, const char *from, size_t len)
{
	const char *end = to, *next;
	struct dmring_header h;

	*(char *)mempcpy(to, from, MIN(len, DMRING_HEADERS_MAX)) = '\0';
	while ((next = dmring_header_next(end, &h)))
		end = next;

	to[end - to] = '\0';
	return len == (size_t)(end - to) + 1 && from[len - 1] == '\n';
}

void dmring_failure_parse(struct dmring_failure *f, int error, const void *data, size_t len)
{
	const char *message = len ? data : "";
	size_t message_len = strnlen(message, len), skipped = 0;
	bool has_code = error == DMRING_EAPPLICATION || error == -DMRING_EAPPLICATION;
	bool is_cut = message_len < len || len >= DMRING_WHY_SIZE;

	f->code[0] = '\0';
	f->headers[0] = '\0';
	if (len - message_len >= 2) {
		const char *kind = message + message_len + 1;

		has_code |= *kind == WITH_CODE;
		is_cut = !take_headers(f->headers, kind + 1, len - message_len - 2);
	}

	if (has_code)
		skipped = take_code(f->code, message, message_len);
	put_text(f->text, message + skipped, message_len - skipped, is_cut);
}

void dmring_failure_summary(char *to, size_t size, const void *payload, size_t len)
{
	size_t message_len = len ? strnlen(payload, len) : 0;

	dmring_copy_text(to, size, payload, message_len);
	if (message_len == len && len >= DMRING_WHY_SIZE && len < size)
		dmring_mark_cut(to, size);
}
