// SPDX-License-Identifier: GPL-2.0-or-later
/* Rewriting of a client's request head for the application */
#include <arpa/inet.h>

#include "base/options.h"
#include "http/access.h"
#include "http/head.h"
#include "forward-head.h"

#define FORWARDED	"X-Forwarded-"

struct copy {
	const struct request *req;
	GString *to;
	const char *connection;
	bool trusted;		/* the client may be a reverse proxy: keep its X-Forwarded-* */
};

static bool is_ours(const struct copy *c, const char *name, const char *value)
{
	if (ringapp_opts.token && !g_ascii_strcasecmp(name, "Referer"))
		return strstr(value, "token=");
	if (!g_ascii_strncasecmp(name, FORWARDED, strlen(FORWARDED)))
		return !c->trusted || !g_ascii_strcasecmp(name, FORWARDED "For");
	return !g_ascii_strcasecmp(name, TOKEN_HEADER) ||
	       (c->req->bearer && !g_ascii_strcasecmp(name, "Authorization"));
}

static enum MHD_Result copy_field(void *arg, enum MHD_ValueKind kind, const char *name,
				  const char *value)
{
	struct copy *c = arg;

	if (!head_is_hop(name, c->connection) && !is_ours(c, name, value))
		head_add(c->to, name, value);
	return MHD_YES;
}

static void add_unless_given(const struct copy *c, const char *name, const char *value)
{
	if (value && !(c->trusted && request_header(c->req, name)))
		head_add(c->to, name, value);
}

static struct addr client_of(const struct request *req)
{
	const union MHD_ConnectionInfo *info =
		MHD_get_connection_info(req->conn, MHD_CONNECTION_INFO_CLIENT_ADDRESS);
	struct addr client;

	if (!ringapp_opts.http.addr.len || !addr_from_sockaddr(&client, info->client_addr))
		addr_set_v4(&client, (struct in_addr){ htonl(INADDR_LOOPBACK) });
	return client;
}

static void add_client(const struct copy *c, const struct addr *client)
{
	g_autofree char *before = request_headers(c->req, FORWARDED "For");
	g_autofree char *chain = NULL;
	char text[INET6_ADDRSTRLEN];

	if (client->any.sa_family == AF_INET)
		inet_ntop(AF_INET, &client->v4.sin_addr, text, sizeof(text));
	else
		inet_ntop(AF_INET6, &client->v6.sin6_addr, text, sizeof(text));
	if (before && c->trusted)
		chain = g_strconcat(before, ", ", text, NULL);
	head_add(c->to, FORWARDED "For", chain ?: text);
}

GString *forward_head(const struct request *req, const char *path)
{
	g_autofree char *connection = request_headers(req, "Connection");
	g_autofree char *prefix = g_strndup(req->path, path - req->path);
	g_autofree char *target =
		g_strconcat(path[0] ? path : "/", req->query ? "?" : "", req->query, NULL);
	struct addr client = client_of(req);
	struct copy c = {
		.req = req, .to = g_string_sized_new(511), .connection = connection,
		.trusted = ringapp_opts.token || addr_is_loopback(&client),
	};

	head_begin(c.to, req->method, target, req->length);
	MHD_get_connection_values(req->conn, MHD_HEADER_KIND, copy_field, &c);
	add_client(&c, &client);
	add_unless_given(&c, FORWARDED "Host", request_header(req, "Host"));
	add_unless_given(&c, FORWARDED "Proto", "http");
	add_unless_given(&c, FORWARDED "Prefix", prefix);
	return c.to;
}
