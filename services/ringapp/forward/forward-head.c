// SPDX-License-Identifier: GPL-2.0-or-later
/* Rewriting of a client's request head for the application */
#include "httpd/httpd.h"
#include "state.h"

#define FORWARDED	"X-Forwarded-"

struct copy {
	const struct request *req;
	GString *to;
	bool trusted;		/* the client may be a reverse proxy, so its X-Forwarded-* stay */
};

static bool is_ours(const struct copy *c, const struct message_field *f)
{
	if (ticket_is_in_field(f->name, f->value))
		return true;
	if ((c->req->has_token || c->req->ticket) && message_field_is(f, "Referer"))
		return strstr(f->value, "token=");
	if (head_is_forwarded(f->name))
		return !c->trusted || strchr(f->name, '_') || message_field_is(f, FORWARDED "For");
	return message_field_is(f, TOKEN_HEADER) ||
	       (c->req->bearer && message_field_is(f, "Authorization"));
}

static void copy_cookies(const struct copy *c, const struct message_field *f)
{
	g_autofree char *rest = cookie_remove(f->value, TOKEN_COOKIE_PREFIX);

	if (*rest)
		head_add(c->to, f->name, rest);
}

static void copy_field(const struct copy *c, const struct message_field *f)
{
	if (message_field_is(f, "Host"))
		head_add(c->to, f->name, c->req->host);
	else if (message_is_hop(c->req->head, f) || is_ours(c, f))
		return;
	else if (message_field_is(f, "Cookie") && strstr(f->value, TOKEN_COOKIE_PREFIX))
		copy_cookies(c, f);
	else
		head_add(c->to, f->name, f->value);
}

static void add_unless_given(const struct copy *c, const char *name, const char *value)
{
	if (value && !(c->trusted && request_header(c->req, name)))
		head_add(c->to, name, value);
}

static void add_client(const struct copy *c)
{
	g_autofree char *before = c->trusted ? request_headers(c->req, FORWARDED "For") : NULL;
	g_autofree char *chain = before ? g_strconcat(before, ", ", c->req->client_ip, NULL) : NULL;

	head_add(c->to, FORWARDED "For", chain ?: c->req->client_ip);
}

/* Behind an unlisted proxy, an application may redirect for ever. So log it, but once. */
static void report_untrusted(const struct copy *c)
{
	static bool is_reported;

	if (is_reported || c->trusted ||
	    !(request_header(c->req, FORWARDED "For") || request_header(c->req, FORWARDED "Proto")))
		return;

	is_reported = true;
	log_info("ignoring the X-Forwarded-* headers of %s; %s", c->req->client_ip,
		 "if that is your reverse proxy, add it to \"trusted-proxies\"");
}

GString *forward_head(const struct request *req, const char *path)
{
	g_autofree char *prefix = path != req->path ? g_strndup(req->path, path - req->path) : NULL;
	g_autofree char *target =
		g_strconcat(path[0] ? path : "/", req->query ? "?" : "", req->query, NULL);
	struct copy c = {
		.req = req, .to = g_string_sized_new(511),
		.trusted = req->has_token || proxies_include(ringapp_opts.proxies, req->client),
	};
	unsigned int i;

	report_untrusted(&c);
	head_begin(c.to, req->method, target, req->length);
	for (i = 0; i < req->head->count; i++)
		copy_field(&c, &req->head->fields[i]);
	add_client(&c);
	add_unless_given(&c, FORWARDED "Host", req->host);
	add_unless_given(&c, FORWARDED "Proto", "http");
	add_unless_given(&c, FORWARDED "Prefix", prefix);
	if (!ringapp_opts.no_via)
		head_add(c.to, "Via", req->head->is_1_0 ? "1.0 ringapp" : "1.1 ringapp");
	return c.to;
}
