// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Access control: tokens and cross-origin checks
 *
 * Any site can make a browser send requests to a loopback address, so listening on loopback is not
 * sufficient protection. The token is the gateway's shared secret. A request is foreign if it comes
 * from a web page of another origin than the gateway's.
 */
#include "httpd.h"

#define BEARER		"Bearer "
#define LOCAL_ORIGIN	"^https?://(([^/:]+\\.)?localhost|127(\\.\\d+){3}|\\[::1\\])(:\\d+)?$"
#define ALLOW_ORIGIN	"Access-Control-Allow-Origin"

static bool same(const char *a, const char *b)
{
	return a && b && !g_ascii_strcasecmp(a, b);
}

static const char *authority_of(const char *origin)
{
	const char *colon = strstr(origin, "://");

	return colon ? colon + strlen("://") : NULL;
}

/* Does the option "origin" list @site, which is an origin or the value of the Host header? */
static bool is_listed(const char *site)
{
	char **origin;

	for (origin = ringapp_opts.origins; origin && *origin; origin++)
		if (same(*origin, "*") || same(*origin, site) || same(authority_of(*origin), site))
			return true;
	return false;
}

/*
 * Does the page of @origin come from this gateway? A reverse proxy may hide the host name that the
 * page used, so three other headers count too. A foreign page cannot set any of them without a CORS
 * preflight, and that preflight is rejected.
 */
static bool is_own_page(const struct request *req, const char *origin)
{
	return same(authority_of(origin), req->host) ||
	       same(authority_of(origin), request_header(req, "X-Forwarded-Host")) ||
	       same(request_header(req, "Sec-Fetch-Site"), "same-origin") ||
	       same(request_header(req, "X-Requested-With"), "dmring");
}

bool access_is_foreign(const struct request *req)
{
	const char *origin = request_header(req, "Origin");

	return origin && !is_own_page(req, origin);
}

/* Links and images send no Origin header, so only Sec-Fetch-Site shows that they are foreign. */
static bool is_foreign_link(const struct request *req)
{
	const char *site = request_header(req, "Sec-Fetch-Site");

	return same(site, "cross-site") || same(site, "same-site");
}

/*
 * Does the request depend on the token? Having a token is not enough: a manager's private gateway
 * admits its own user without one, and so also the foreign pages in that user's browser.
 */
static bool is_token_protected(const struct request *req)
{
	return ringapp_opts_is_locked() || req->has_token;
}

/*
 * Detects DNS rebinding, in which a site resolves its own name to this host. The attack needs a
 * public DNS name and a browser. Only a browser must send Accept-Language: no page can remove it.
 */
static bool may_be_rebound(const struct request *req, const char *host)
{
	g_autofree char *name = NULL;

	if (is_token_protected(req) || ringapp_opts.open || !ringapp_opts.http.addr.len ||
	    !request_header(req, "Accept-Language"))
		return false;
	name = g_ascii_strdown(host, strcspn(host, ":"));
	return strchr(name, '.') && !g_hostname_is_ip_address(name) &&
	       !g_str_has_suffix(name, ".localhost") && !is_listed(host);
}

bool access_is_preflight(const struct request *req)
{
	return request_is(req, "OPTIONS") && request_header(req, "Access-Control-Request-Method");
}

static bool respond_preflight(struct request *req)
{
	const char *method = request_header(req, "Access-Control-Request-Method");
	const char *headers = request_header(req, "Access-Control-Request-Headers");

	if (!access_is_preflight(req))
		return false;
	request_respond(req, HTTP_NO_CONTENT, NULL, "", 0);
	request_add_header(req, "Access-Control-Allow-Methods", method);
	if (headers)
		request_add_header(req, "Access-Control-Allow-Headers", headers);
	request_add_header(req, "Access-Control-Max-Age", "600");
	return true;
}

static bool is_token(const char *text)
{
	return text && rights_is_token(text, strlen(text));
}

/* A token has no spaces, so one that was pasted into a URL may keep its "+". */
static bool take_token_param(char *value, void *found)
{
	if (!is_token(g_strdelimit(value, " ", '+')))
		return false;

	*(bool *)found = true;
	return true;
}

static bool has_foreign_referer(const struct request *req)
{
	const char *referer = request_header(req, "Referer") ?: "", *host = authority_of(referer);
	g_autofree char *origin = host ? g_strndup(referer, strchrnul(host, '/') - referer) : NULL;

	return origin && !is_own_page(req, origin);
}

/*
 * Accepts the token's cookie unless the request is foreign: a page on another port or a sibling
 * host also makes the browser send that cookie. Over plain HTTP, such a page can hide its origin
 * completely. A request without any sign of its origin is therefore marked @may_be_link.
 */
static bool take_cookie(struct request *req)
{
	if (access_is_foreign(req) || is_foreign_link(req) || has_foreign_referer(req) ||
	    !token_cookie_is_sent(req))
		return false;
	req->may_be_link = !request_header(req, "Origin") && !request_header(req, "Referer") &&
			   !request_header(req, "Sec-Fetch-Site") &&
			   !request_header(req, "X-Requested-With");
	return true;
}

static bool is_bearer_token(const char *auth)
{
	if (!auth || g_ascii_strncasecmp(auth, BEARER, strlen(BEARER)))
		return false;

	auth += strlen(BEARER);
	return is_token(auth + strspn(auth, " "));
}

static bool take_token(struct request *req)
{
	req->bearer = is_bearer_token(request_header(req, "Authorization"));

	/* An EventSource cannot set headers. Any other "token" belongs to the application. */
	request_take_credential(req, "token", take_token_param, &req->sets_cookie);
	if (req->sets_cookie || req->bearer || is_token(request_header(req, TOKEN_HEADER)))
		return true;
	return take_cookie(req);
}

void access_begin(struct request *req)
{
	const char *origin = request_header(req, "Origin");

	if (origin && is_listed(origin))
		req->origin = origin;
	req->has_token = ringapp_opts.token && take_token(req);
}

static bool reject_site(struct request *req, const char *site, const char *hint)
{
	request_reject(req, HTTP_FORBIDDEN,
		       "pages of %s may not use this gateway: list the site in \"origin\"%s",
		       site, hint);
	return false;
}

bool access_check_site(struct request *req)
{
	if (req->origin && !req->app_policy)
		return !respond_preflight(req);
	if (!req->app_policy && access_is_foreign(req))
		return reject_site(req, request_header(req, "Origin"),
				   ", or make the reverse proxy send X-Forwarded-Host");
	if (req->host && may_be_rebound(req, req->host))
		return reject_site(req, req->host, "");
	return true;
}

/* nginx's plain proxy_pass adds no header, but speaks HTTP/1.0. */
bool access_is_proxied(const struct request *req)
{
	unsigned int i;

	for (i = 0; i < req->head->count; i++)
		if (head_is_forwarded(req->head->fields[i].name))
			return true;

	return req->head->is_1_0 || request_header(req, "Via");
}

bool access_is_from_the_web(const struct request *req)
{
	return !is_token_protected(req) && !ringapp_opts.open && !req->origin &&
	       request_header(req, "Accept-Language") && access_is_foreign(req) &&
	       !g_regex_match_simple(LOCAL_ORIGIN, request_header(req, "Origin"), 0, 0);
}

bool access_check_link(struct request *req)
{
	if (!req->may_be_link && (is_token_protected(req) || req->origin || !is_foreign_link(req)))
		return true;
	request_reject(req, HTTP_FORBIDDEN,
		       "links from other sites may only lead to HTTP applications");
	return false;
}

void access_add_headers(struct request *req)
{
	if (req->sets_cookie)
		token_cookie_set(req);
	if (req->app_policy)
		return;
	if (ringapp_opts.origins)
		request_add_header(req, "Vary", "Origin");
	if (!req->origin || request_has_response_header(req, ALLOW_ORIGIN))
		return;
	request_add_header(req, ALLOW_ORIGIN, req->origin);
	request_add_header(req, "Access-Control-Expose-Headers", "*");
}

bool access_is_authorized(struct request *req)
{
	return req->has_token || rights_need_no_token(req->user, request_fd(req));
}
