// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Routing of HTTP requests. Only the ring and service names in the path are percent-decoded.
 *
 * A path is /RING/SERVICE/REST. A site is a host name that leads directly to one service. The token
 * is the gateway's shared secret. A ticket is a signed token that allows only some topics and
 * services. A foreign page is a web page of another origin.
 */
#include "dashboard/dashboard.h"
#include "forward/forward.h"
#include "httpd/httpd.h"
#include "messages/messages.h"
#include "protocol/ring.h"
#include "status/status.h"
#include "table/table.h"
#include "routes.h"

#define NO_SITE	"there is no site for this host name"

/* Consumes "/NAME", and returns NAME for g_free(), or NULL if it is malformed or has "%2F". */
static char *take_name(const char **path)
{
	const char *name = *path + 1;

	*path = strchrnul(name, '/');
	return g_uri_unescape_segment(name, *path, "/");
}

/* The path "/RING/SERVICE/REST". A name is NULL if it is missing or malformed. */
struct route {
	char *ring;
	char *service;
	const char *rest;
	bool ours;		/* @ring is the gateway's main ring */
	bool is_root;		/* the path ends with @ring, or with a slash after it */
};

static struct route route_parse(const char *path)
{
	struct route r = { .ring = take_name(&path) };

	r.ours = !g_strcmp0(r.ring, ringapp_opts.ring);
	r.is_root = !path[0] || !path[1];
	r.service = r.is_root ? NULL : take_name(&path);
	r.rest = path;
	return r;
}

/* Rejects the request and returns false if the client lacks the permission on the main ring. */
static bool permit(struct request *req, enum permission need)
{
	return permission_check(req, ringapp_opts.ring, need);
}

/* Rejects the request and returns false if it has a parameter other than @flag, if there is one. */
static bool has_only_flag(struct request *req, const char *flag)
{
	return request_take_params(req, (const struct param[]){ { .name = flag }, { } }, NULL);
}

/* The kernel shows the status to any user, but a gateway shows it only if it may attach. */
static void respond_status(struct request *req)
{
	int err;

	if (!has_only_flag(req, "status"))
		return;

	err = member_attach(&call_member, ringapp_opts.ring);
	if (err == -EACCES)
		request_fail(req, err, call_member.reason);
	else
		snapshot_respond(req);
}

static void route_ring(struct request *req)
{
	bool posts = request_is(req, "POST");
	bool streams = request_wants_events(req) && !request_param(req, "status");
	enum permission to_read = streams ? MAY_JOIN : MAY_INSPECT;

	if (!permit(req, posts ? MAY_SEND : to_read))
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

/* Redirects to the path with a final slash, which relative links need. 308 keeps the method. */
static void add_slash(struct request *req)
{
	g_autofree char *location = g_strconcat(req->path, "/", strchrnul(req->target, '?'), NULL);

	request_respond(req, HTTP_PERMANENT_REDIRECT, TYPE_TEXT, "", 0);
	request_add_header(req, "Location", location);
}

/*
 * Should "/RING/SERVICE" be redirected to "/RING/SERVICE/"? Only a plain GET or HEAD for an HTTP
 * application is, because the programs that send other requests may not follow redirects.
 */
static bool lacks_slash(const struct request *req, const char *service, const char *path)
{
	return !*path && head_is_read_only(req->method) && !request_wants_events(req) &&
	       !message_wants_websocket(req->head) && directory_is_application(service);
}

static void route_service(struct request *req, const char *service, const char *path)
{
	if (!permit(req, MAY_SEND))
		return;
	if (!service || !*service || strlen(service) > DMRING_SERVICE_MAX ||
	    !head_is_value(service))
		request_reject(req, HTTP_BAD_REQUEST,
			       "invalid service name: use 1 to %d printable bytes without a slash",
			       DMRING_SERVICE_MAX);
	else if (lacks_slash(req, service, path))
		add_slash(req);
	else
		forward_open(req, service, path);
}

/* Returns the name from the command line if the gateway serves the table of @ring, or NULL. */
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
	req->is_for_table = true;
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

static void route_by_name(struct request *req, const struct route *r)
{
	if (r->is_root && table_is_requested(req) && find_table(r->ring))
		route_table(req, find_table(r->ring));
	else if (!r->ours)
		reject_unknown_ring(req, r->ring ?: req->path);
	else if (r->is_root)
		route_ring(req);
	else
		route_service(req, r->service, r->rest);
}

/* Requests with a ticket have their own routes, so a new route is closed to them by default. */

static void deny_ticket(struct request *req)
{
	request_fail(req, -EACCES, TICKET_DENIED "this request, only topics and services");
}

/* A POST to a ringapp process is a page's command. forward.c checks it once its body is here. */
static void route_ticket_call(struct request *req, const char *service, const char *path)
{
	struct topic_key name = { .name = service, .len = strlen(service) };
	g_autofree char *denial = NULL;

	if (!service_is_process(service) || !request_is(req, "POST"))
		denial = ticket_check(req->ticket, TICKET_CALL, &name);
	if (denial)
		request_fail(req, -EACCES, denial);
	else if (lacks_slash(req, service, path))
		add_slash(req);
	else
		forward_open(req, service, path);
}

/* post_open() and stream_open() check that the ticket allows the request's topics. */
static void route_ticket(struct request *req, const struct route *r)
{
	bool for_topics = r->ours && r->is_root && !table_is_requested(req) &&
			  !request_param(req, "status");

	if (r->ours && r->service && *r->service)
		route_ticket_call(req, r->service, r->rest);
	else if (for_topics && request_is(req, "POST"))
		post_open(req);
	else if (for_topics && request_wants_events(req))
		stream_open(req);
	else
		deny_ticket(req);
}

/* A browser gets the dashboard page, which contains no secrets and prompts for the token. */
static void reject_unauthorized(struct request *req, bool wants_page)
{
	if (wants_page)
		assets_respond(req, HTTP_UNAUTHORIZED);
	else if (ringapp_opts.ticket_key)
		request_reject(req, HTTP_UNAUTHORIZED,
			       "missing ticket or token: send %s or \"Authorization: Bearer\"",
			       TICKET_HEADER);
	else
		request_reject(req, HTTP_UNAUTHORIZED,
			       "missing or wrong token: send \"Authorization: Bearer\" or ?token=");
	request_add_header(req, "WWW-Authenticate", "Bearer");
}

/* Serves the dashboard's files, the status as JSON, and the metrics. */
static void route_overview(struct request *req, bool root)
{
	if (!permit(req, MAY_INSPECT))
		return;
	if (root && request_param(req, "status"))
		respond_status(req);
	else if (!has_only_flag(req, NULL))
		return;
	else if (assets_exist(req->path))
		assets_respond(req, HTTP_OK);
	else
		metrics_respond(req);
}

/* A browser sends no credentials in a CORS preflight, so one without a body may be let in. */
static bool is_empty_preflight(const struct request *req)
{
	return access_is_preflight(req) && req->length <= 0 && req->length != LENGTH_UNKNOWN;
}

static bool is_admitted(struct request *req)
{
	return access_is_authorized(req) || (req->app_policy && is_empty_preflight(req));
}

/* Does a foreign page call an application that checks origins itself ("any-origin")? */
static bool is_up_to_application(const struct request *req, const struct route *r)
{
	return r->ours && r->service && access_is_foreign(req) &&
	       directory_allows_any_origin(r->service);
}

static void route_by_path(struct request *req, const struct route *r, const char *ticket)
{
	bool reads = head_is_read_only(req->method) && !request_wants_events(req);
	bool root = reads && !strcmp(req->path, "/");
	bool is_static = reads && !root && assets_exist(req->path);

	req->app_policy = is_up_to_application(req, r);
	if (!is_static && !access_check_site(req))
		return;
	if (!is_static && ticket) {
		if (ticket_admit(req, ticket))
			route_ticket(req, r);
	} else if (!is_static && !is_admitted(req)) {
		reject_unauthorized(req, root && !request_param(req, "status"));
	} else if (is_static || root || (reads && !strcmp(req->path, "/metrics"))) {
		route_overview(req, root);
	} else {
		route_by_name(req, r);
	}
}

/* A site is public. It never sets the token's cookie, which the site's scripts could then use. */
static void route_site(struct request *req, const char *service)
{
	req->on_site = true;
	req->app_policy = true;
	req->sets_cookie = false;
	forward_open(req, service, req->path);
}

/*
 * NAME.localhost may also be a name for the gateway itself. So a request reaches the routes of the
 * ring if it has one of their paths and NAME is not an HTTP application. Behind a reverse proxy,
 * that would open the ring to an application's visitors while the application is down.
 */
static bool is_for_the_ring(struct request *req, const struct route *r, const char *service)
{
	bool is_root = !req->path[1];
	bool is_overview = is_root ? !!request_param(req, "status") : assets_exist(req->path);

	if (ringapp_opts_hides_ring() && access_is_proxied(req))
		return false;

	return (find_table(r->ring) || !strcmp(req->path, "/metrics") || is_overview) &&
	       !directory_is_application(service);
}

/* SERVICE.localhost is not a configured site, so the gateway's access control applies. */
static void route_localhost(struct request *req, const char *service)
{
	req->on_site = true;
	req->app_policy = true;
	if (access_is_from_the_web(req) && !directory_allows_any_origin(service))
		request_reject(req, HTTP_FORBIDDEN,
			       "pages of other machines may not use %s.localhost: configure a \"site\", or offer the service with \"any-origin\"",
			       service);
	else if (!access_is_authorized(req) &&
		 !(is_empty_preflight(req) && directory_allows_any_origin(service)))
		reject_unauthorized(req, false);
	else if (permit(req, MAY_SEND))
		forward_open(req, service, req->path);
}

static void route_localhost_ticket(struct request *req, const char *service, const char *ticket)
{
	req->on_site = true;
	req->app_policy = true;
	if (ticket_admit(req, ticket))
		route_ticket_call(req, service, req->path);
}

static void route_unless_site(struct request *req, const char *ticket)
{
	g_autofree char *local = site_of_localhost(req->host);
	struct route r = route_parse(req->path);

	if (!local || is_for_the_ring(req, &r, local))
		route_by_path(req, &r, ticket);
	else if (ticket)
		route_localhost_ticket(req, local, ticket);
	else
		route_localhost(req, local);
	g_free(r.ring);
	g_free(r.service);
}

/* Orchestrators send no credentials. On a site, the path belongs to the application. */
static bool is_probe(struct request *req)
{
	g_autofree char *local = NULL;

	if (strcmp(req->path, "/") || !head_is_read_only(req->method))
		return false;

	local = site_of_localhost(req->host);
	return !local && (request_param(req, "live") || request_param(req, "ready"));
}

/*
 * A site's visitor chooses the Host header, and a proxy such as HAProxy forwards it without a
 * trace, as a user that may well have permission on the ring. But proxies do not run as root.
 */
static bool may_be_visitor(struct request *req)
{
	if (!ringapp_opts.sites || !ringapp_opts_hides_ring())
		return false;
	if (access_is_proxied(req))
		return true;

	peer_identify(req->user, request_fd(req), true);
	return !rights_is_admin(req->user);
}

/* The response closes the connection, so the client's next attempt reaches the current worker. */
static void reject_outdated(struct request *req)
{
	request_reject(req, HTTP_SERVICE_UNAVAILABLE,
		       "the gateway's token or access options were replaced; repeat the request");
	request_add_header(req, "Retry-After", "0");
}

static void route_probe(struct request *req)
{
	if (has_only_flag(req, request_param(req, "ready") ? "ready" : "live"))
		probes_respond(req);
}

void routes_dispatch(struct request *req)
{
	const char *site = site_find(ringapp_opts.sites, req->host);
	g_autofree char *ticket = ticket_take(req);

	access_begin(req);
	if (site)
		route_site(req, site);
	else if (is_probe(req))
		route_probe(req);
	else if (ringapp_opts.sites_only)
		request_reject(req, HTTP_NOT_FOUND, NO_SITE);
	else if (may_be_visitor(req))
		request_reject(req, HTTP_NOT_FOUND,
			       "%s; for other routes, give the gateway the option \"token FILE\" or \"expose-ring\"",
			       NO_SITE);
	else if (httpd_is_outdated())
		reject_outdated(req);
	else
		route_unless_site(req, ticket);
}
