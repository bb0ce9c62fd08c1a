// SPDX-License-Identifier: GPL-2.0-or-later
/* Routing of /RING/?table and /RING/?table/KEY */
#include "httpd/httpd.h"
#include "table.h"

/*
 * The first route that matches is taken. @needs is its required parameter, and @takes are optional.
 */
static const struct route {
	bool entry;
	bool events;
	const char *method;
	unsigned int needs;
	unsigned int takes;
	void (*open)(struct request *req, struct replica *r, const struct query *q);
} routes[] = {
	{ true, false, "GET", 0, QUERY_LOCAL, job_open_entry },
	{ true, false, "PUT", 0, QUERY_TTL | QUERY_HELD, job_open_entry },
	{ true, false, "DELETE", 0, QUERY_HELD, job_open_entry },
	{ true, false, "POST", QUERY_LOCK, QUERY_TTL | QUERY_WAIT, lock_open },
	{ true, false, "POST", QUERY_RENEW, 0, job_open_held_lock },
	{ true, false, "POST", QUERY_UNLOCK, 0, job_open_held_lock },
	{ false, true, "GET", 0, QUERY_PREFIX | QUERY_AFTER | QUERY_LOCAL, table_stream_open },
	{ false, false, "GET", 0, QUERY_PREFIX | QUERY_LOCAL, job_open_table },
	{ false, false, "POST", 0, QUERY_HELD, job_open_table },
	{ false, false, "DELETE", QUERY_PREFIX, QUERY_HELD, job_open_del_prefix },
	{ }
};

static const struct route *find_route(const struct request *req, const struct query *q)
{
	const char *method = request_is(req, "HEAD") ? "GET" : req->method;
	const struct route *route;

	for (route = routes; route->open; route++)
		if (route->entry == q->entry && route->events == request_wants_events(req) &&
		    !strcmp(route->method, method) && !(route->needs & ~q->given))
			return route;
	return NULL;
}

/* Returns an error message for a header that is unsupported here, but unsafe to ignore. */
static const char *check_headers(const struct request *req, const struct query *q)
{
	bool writes = !head_is_read_only(req->method);

	if (q->entry && request_wants_events(req))
		return "event streams require ?table; use ?table&prefix=KEY";
	if (writes && request_header(req, "Content-Range"))
		return "Content-Range is not supported; send the whole value";
	if (writes && g_ascii_strcasecmp(request_header(req, "Content-Encoding") ?: "identity",
					 "identity"))
		return "a table cannot store Content-Encoding; remove the header";
	if (writes && request_header(req, "X-Dmring-TTL"))
		return "X-Dmring-TTL is only a header of responses; use &ttl=SEC";
	if ((!q->entry || request_is(req, "POST")) &&
	    (request_header(req, "If-Match") || (writes && request_header(req, "If-None-Match"))))
		return "If-Match and If-None-Match require GET, PUT or DELETE of ?table/KEY";
	return NULL;
}

static void dispatch(struct request *req, const char *ring, const struct query *q)
{
	const struct route *route = find_route(req, q);
	unsigned int stray = route ? q->given & ~(route->needs | route->takes | QUERY_SYNC) : 0;
	struct replica *r;
	int err;

	if (!route) {
		request_allow(req, q->entry ? "GET, HEAD, PUT, DELETE" : "GET, HEAD, POST");
		return;
	}
	if (stray) {
		request_reject(req, HTTP_BAD_REQUEST,
			       "the parameter \"%s\" does not apply to this request",
			       query_name(stray));
		return;
	}
	if (q->given & QUERY_SYNC && q->given & QUERY_LOCAL) {
		request_reject(req, HTTP_BAD_REQUEST,
			       "\"sync\" and \"local-reads\" exclude each other; remove one");
		return;
	}
	err = replica_find(&r, ring);
	if (err)
		request_fail(req, err, member_strerror(err));
	else
		route->open(req, r, q);
}

bool table_is_requested(struct request *req)
{
	return query_is_for_table(req->query);
}

void table_serve(struct request *req, const char *ring)
{
	g_autofree char *error = NULL;
	const char *problem;
	struct query q;

	if (!access_check_link(req))
		return;
	error = query_parse(&q, req->query) ?: request_check_credentials(req);
	problem = error ?: check_headers(req, &q);
	if (problem)
		request_fail(req, -EINVAL, problem);
	else
		dispatch(req, ring, &q);
	query_clear(&q);
}
