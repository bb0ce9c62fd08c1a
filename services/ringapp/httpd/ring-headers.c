// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The parts of an HTTP request that travel as libdmring's headers, beside its body
 *
 * HTTP allows larger headers than the ring does, and the body may leave no space for any. A request
 * must not fail for the fields that browsers, libraries and proxies add by themselves. So those are
 * optional, and the response names the ones that were omitted. Every other field must fit.
 */
#include <dmring.h>

#include "ring-headers.h"

#define OMITTED_HEADER	"X-Dmring-Omitted"

/* The order in which fields get the space */
enum rank { RANK_REQUIRED, RANK_CONTEXT, RANK_AUTOMATIC, RANKS };

struct encoder {
	struct ring_headers *headers;
	enum rank rank;		/* of the current pass */
	const char *failed;	/* the required field that does not fit; or NULL */
	size_t size;		/* of @text, as far as it may be used */
	char text[DMRING_HEADERS_MAX + 1];
};

static void free_value(void *value)
{
	g_string_free(value, true);
}

void ring_headers_add(struct ring_headers *h, const char *name, const char *value)
{
	g_autofree char *key = g_ascii_strdown(name, -1);
	GString *values;

	if (!h->fields)
		h->fields = g_tree_new_full(string_tree_compare, NULL, g_free, free_value);

	values = g_tree_lookup(h->fields, key);
	if (values)
		g_string_append_printf(values, "%c %s", strcmp(key, "cookie") ? ',' : ';', value);
	else
		g_tree_insert(h->fields, g_steal_pointer(&key), g_string_new(value));
}

static bool is_automatic(const char *name)
{
	static const char *const names[] = {
		"accept", "cache-control", "content-type", "cookie", "dnt", "host", "origin",
		"pragma", "priority", "referer", "upgrade-insecure-requests", "user-agent", "via",
		"x-real-ip", "x-requested-with", NULL
	};

	return g_strv_contains(names, name) || g_str_has_prefix(name, "accept-") ||
	       g_str_has_prefix(name, "sec-") || g_str_has_prefix(name, "x-forwarded-");
}

bool ring_header_is_trace(const char *name)
{
	static const char *const names[] = {
		"b3", "grpc-trace-bin", "jaeger-baggage", "jaeger-debug-id", "sentry-trace",
		"traceparent", "tracestate", "uber-trace-id", "x-amzn-trace-id",
		"x-cloud-trace-context", "x-correlation-id", "x-request-id", NULL
	};
	static const char *const prefixes[] = {
		"ot-baggage-", "ot-tracer-", "uberctx-", "x-b3-", "x-datadog-", NULL
	};

	for (const char *const *prefix = prefixes; *prefix; prefix++)
		if (g_str_has_prefix(name, *prefix))
			return true;
	return g_strv_contains(names, name);
}

/* A request without a method and a path means "POST /", as a native call does. */
static enum rank rank_of(const char *name, const char *value)
{
	if (!strcmp(name, RING_HEADER_METHOD))
		return strcmp(value, "POST") ? RANK_REQUIRED : RANK_CONTEXT;
	if (!strcmp(name, RING_HEADER_PATH))
		return strcmp(value, "/") ? RANK_REQUIRED : RANK_CONTEXT;
	if (ring_header_is_trace(name))
		return RANK_CONTEXT;

	return is_automatic(name) ? RANK_AUTOMATIC : RANK_REQUIRED;
}

static void note_omitted(struct ring_headers *h, const char *name)
{
	if (h->omitted)
		g_string_append_printf(h->omitted, ", %s", name);
	else
		h->omitted = g_string_new(name);
}

/* Returns true to stop. */
static gboolean encode_field(void *name, void *values, void *encoder)
{
	const char *value = ((GString *)values)->str;
	struct encoder *e = encoder;

	if (rank_of(name, value) != e->rank || !dmring_header_add(e->text, e->size, name, value))
		return false;

	dmring_why_clear();
	if (e->rank == RANK_REQUIRED)
		e->failed = name;
	else
		note_omitted(e->headers, name);
	return !!e->failed;
}

unsigned int ring_headers_encode(struct ring_headers *h, size_t room, char **error)
{
	size_t max = MIN(room, DMRING_HEADERS_MAX) / DMRING_ALIGN * DMRING_ALIGN;
	struct encoder e;

	if (!h->fields)
		return 0;

	e = (struct encoder){ .headers = h, .size = max + 1 };
	for (; e.rank < RANKS && !e.failed; e.rank++)
		g_tree_foreach(h->fields, encode_field, &e);
	if (!e.failed) {
		h->text = e.text[0] ? g_strdup(e.text) : NULL;
		return 0;
	}

	*error = g_strdup_printf("cannot pass on \"%.40s\": %s %zu bytes for all headers; %s",
				 e.failed, room < DMRING_HEADERS_MAX ? "the body leaves" :
				 "the ring allows", max, "shorten the request");
	return room < DMRING_HEADERS_MAX ? HTTP_CONTENT_TOO_LARGE :
					   HTTP_REQUEST_HEADER_FIELDS_TOO_LARGE;
}

void ring_headers_report(const struct ring_headers *h, struct request *req)
{
	if (h->omitted)
		request_add_header(req, OMITTED_HEADER, h->omitted->str);
}

void ring_headers_clear(struct ring_headers *h)
{
	if (h->fields)
		g_tree_unref(h->fields);
	if (h->omitted)
		g_string_free(h->omitted, true);
	g_free(h->text);
}
