// SPDX-License-Identifier: GPL-2.0-or-later
/* The HTTP response for the failure of a plain server's handler */
#include "state.h"

#define CODE_FIELD	"X-Dmring-Error"
#define HEADER_PREFIX	"X-Dmring-Header-"

/* The names are those of gRPC, and some of HTTP. A status of 500 or more would mean a failure. */
static unsigned int status_for(const char *code)
{
	static const struct {
		const char *code;
		unsigned int status;
	} known[] = {
		{ "INVALID_ARGUMENT", 400 }, { "FAILED_PRECONDITION", 400 },
		{ "OUT_OF_RANGE", 400 }, { "BAD_REQUEST", 400 },
		{ "UNAUTHENTICATED", 401 }, { "UNAUTHORIZED", 401 },
		{ "PERMISSION_DENIED", 403 }, { "FORBIDDEN", 403 },
		{ "NOT_FOUND", 404 },
		{ "ALREADY_EXISTS", 409 }, { "ABORTED", 409 }, { "CONFLICT", 409 },
		{ "RESOURCE_EXHAUSTED", 429 }, { "TOO_MANY_REQUESTS", 429 },
	};
	guint64 number;

	for (size_t i = 0; i < G_N_ELEMENTS(known); i++) {
		if (!g_ascii_strcasecmp(code, known[i].code))
			return known[i].status;
	}

	if (g_ascii_string_to_unsigned(code, 10, 400, 499, &number, NULL))
		return number;
	return HTTP_UNPROCESSABLE_CONTENT;
}

/* Any web page can be a server. Without the prefix, it could set the cookies of this origin. */
void forward_error_add_fields(struct request *req, const struct dmring_failure *failure)
{
	struct dmring_header h;

	if (failure->code[0])
		request_add_header(req, CODE_FIELD, failure->code);

	for (const char *rest = failure->headers; (rest = dmring_header_next(rest, &h));) {
		g_autofree char *name = g_strdup_printf(HEADER_PREFIX "%.*s", (int)h.name_len,
							h.name);
		g_autofree char *value = g_strndup(h.value, h.len);

		if (head_is_token(name))
			request_add_header(req, name, value);
		if (!g_ascii_strcasecmp(name, HEADER_PREFIX "Retry-After"))
			request_add_header(req, "Retry-After", value);
	}
}

/* An expected answer is not logged, and the body is exactly the handler's text. */
void forward_error_answer(struct request *req, const struct dmring_failure *failure)
{
	g_autofree char *text = g_utf8_make_valid(failure->text, -1);

	request_respond(req, status_for(failure->code), TYPE_TEXT, text, strlen(text));
}
