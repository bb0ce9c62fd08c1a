// SPDX-License-Identifier: GPL-2.0-or-later
/* Routing of HTTP requests. Only the ring and service names in the path are percent-decoded. */
#include <dmring.h>

#include "base/options.h"
#include "base/status.h"
#include "gateway/call.h"
#include "gateway/forward.h"
#include "gateway/metrics.h"
#include "http/access.h"
#include "http/head.h"
#include "http/permission.h"
#include "messages/post.h"
#include "messages/stream.h"
#include "table/table.h"
#include "assets.h"
#include "routes.h"

/* Consumes "/NAME" from *@path. The caller frees it. NULL if malformed or it encodes a slash. */
static char *take_name(const char **path)
{
	const char *name = *path + 1;

	*path = strchrnul(name, '/');
	return g_uri_unescape_segment(name, *path, "/");
}

/* Rejects the request and returns false if the client lacks the permission on the main ring. */
static bool permit(struct request *req, enum permission need)
{
	return permission_check(req, ringapp_opts.ring, need);
}

/* The kernel answers any local user. Clients get the status only if the gateway may attach. */
static void respond_status(struct request *req)
{
	int err = member_attach(&call_member, ringapp_opts.ring);
	struct json_object *all = NULL;

	if (err != -EACCES)
		all = status_snapshot(permission_hidden_fields(req));
	if (all)
		request_json(req, HTTP_OK, all);
	else
		request_fail(req, err ?: -ENOENT,
			     err ? call_member.reason : "the ring was deleted");
}

static void route_ring(struct request *req)
{
	bool posts = request_is(req, "POST");
	bool streams = request_wants_events(req) && !request_param(req, "status");

	if (!permit(req, posts ? MAY_SEND : streams ? MAY_JOIN : MAY_INSPECT))
		return;
	if (posts)
		post_open(req);
	else if (streams)
		stream_open(req);
	else if (!head_is_read_only(req->method))
		request_allow(req, "GET, HEAD, POST");
	else if (request_param(req, "status"))
		respond_status(req);
	else
		request_reject(req, HTTP_NOT_ACCEPTABLE,
			       "send \"Accept: %s\" to receive messages, or request /%s/?status",
			       TYPE_EVENTS, ringapp_opts.ring);
}

static void route_service(struct request *req, const char *path)
{
	g_autofree char *service = take_name(&path);

	if (!permit(req, MAY_SEND))
		return;
	if (service && service[0] && strlen(service) < DMRING_NAME_SIZE && head_is_value(service))
		forward_open(req, service, path);
	else
		request_reject(req, HTTP_BAD_REQUEST,
			       "invalid service name: use 1 to %d printable bytes without a slash",
			       DMRING_NAME_SIZE - 1);
}

/* The name from the command line, if the gateway serves the table of @ring; otherwise NULL */
static const char *find_table(const char *ring)
{
	char **table;

	for (table = ringapp_opts.tables; table && *table; table++)
		if (!g_strcmp0(ring, *table))
			return *table;
	return g_strcmp0(ring, ringapp_opts.ring) ? NULL : ringapp_opts.ring;
}

static void route_table(struct request *req, const char *ring)
{
	if (permission_check(req, ring, MAY_JOIN))
		table_serve(req, ring);
}

static void reject_unknown_ring(struct request *req, const char *ring)
{
	char **names = ringapp_opts.tables;
	g_autofree char *tables = names ? g_strjoinv(", ", names) : NULL;

	if (!permit(req, MAY_INSPECT))
		return;
	request_reject(req, HTTP_NOT_FOUND,
		       "unknown ring \"%s\"; this gateway serves: %s%s%s", ring, ringapp_opts.ring,
		       tables ? "; as tables only (?table): " : "", tables ?: "");
}

static void route_by_name(struct request *req)
{
	const char *path = req->path;
	g_autofree char *ring = take_name(&path);
	bool ours = !g_strcmp0(ring, ringapp_opts.ring), is_root = !path[0] || !path[1];

	if (is_root && table_is_requested(req) && find_table(ring))
		route_table(req, find_table(ring));
	else if (!ours)
		reject_unknown_ring(req, ring ?: req->path);
	else if (is_root)
		route_ring(req);
	else
		route_service(req, path);
}

/* The dashboard page contains no secrets and prompts for the token. */
static void reject_unauthorized(struct request *req, bool wants_page)
{
	if (wants_page)
		assets_respond(req, HTTP_UNAUTHORIZED);
	else
		request_reject(req, HTTP_UNAUTHORIZED,
			       "missing or wrong token: send \"Authorization: Bearer\" or ?token=");
	request_add_header(req, "WWW-Authenticate", "Bearer");
}

/* The dashboard, the static files, and the status in its two formats */
static void route_overview(struct request *req, bool root)
{
	if (!permit(req, MAY_INSPECT))
		return;
	if (root && request_param(req, "status"))
		respond_status(req);
	else if (assets_exist(req->path))
		assets_respond(req, HTTP_OK);
	else
		metrics_respond(req);
}

void routes_dispatch(struct request *req)
{
	bool reads = head_is_read_only(req->method) && !request_wants_events(req);
	bool root = reads && !strcmp(req->path, "/");
	bool is_static = reads && !root && assets_exist(req->path);

	access_begin(req);
	if (!is_static && !access_check_site(req))
		return;
	if (!is_static && !access_is_authorized(req))
		reject_unauthorized(req, root && !request_param(req, "status"));
	else if (is_static || root || (reads && !strcmp(req->path, "/metrics")))
		route_overview(req, root);
	else
		route_by_name(req);
}
