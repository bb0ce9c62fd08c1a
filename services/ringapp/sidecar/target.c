// SPDX-License-Identifier: GPL-2.0-or-later
/* The application's address: the option "at" */
#include <netdb.h>

#include <sodium.h>

#include "options/options.h"
#include "sidecar.h"

#define REFRESH_S		60
#define REFRESH_FAILED_S	1
#define POLL_S			0.01

struct target target_app;

static struct {
	in_port_t port;
	bool is_localhost;
	struct resolve *pending;	/* the lookup in progress, or NULL */
	struct ev_timer poll;		/* checks whether @pending has a result */
	double done;			/* the time of the last result, or 0 */
} lookup;

/* If the lookup has failed, the addresses from the previous lookup stay in use. */
static void take_result(int status, struct addrinfo *result)
{
	struct target *t = &target_app;
	const struct addrinfo *a;

	lookup.done = now();
	t->error = status ? gai_strerror(status) : NULL;
	if (t->error)
		return;
	t->count = 0;
	for (a = result; a && t->count < TARGET_ADDRS; a = a->ai_next)
		if (addr_from_sockaddr(&t->addrs[t->count], a->ai_addr))
			addr_set_port(&t->addrs[t->count++], lookup.port);
	freeaddrinfo(result);
}

static void on_poll(struct ev_loop *loop, struct ev_timer *w, int events)
{
	struct addrinfo *result = NULL;
	int status = resolve_host_nowait(&lookup.pending, target_app.host, &result);

	if (status == EAI_INPROGRESS)
		timer_set(w, POLL_S);
	else
		take_result(status, result);
}

void target_refresh(bool failed)
{
	struct addrinfo *result = NULL;
	int status;

	if (lookup.is_localhost || lookup.pending)
		return;
	if (!lookup.done) {
		status = resolve_host_blocking(target_app.host, &result);
		take_result(status, result);
	} else if (now() >= lookup.done + (failed ? REFRESH_FAILED_S : REFRESH_S) &&
		   !g_hostname_is_ip_address(target_app.host)) {
		on_poll(EV_DEFAULT, &lookup.poll, 0);
	}
}

const char *target_name(void)
{
	return ringapp_opts_at_socket() ?: target_app.authority;
}

static bool is_valid(GUri *uri)
{
	const char *scheme = g_uri_get_scheme(uri), *host = g_uri_get_host(uri);

	if (!host || !*host || g_uri_get_query(uri) || g_uri_get_fragment(uri))
		return false;
	if (ringapp_opts_at_is_tcp())
		return g_uri_get_port(uri) > 0 && strlen(g_uri_get_path(uri)) <= 1 &&
		       !g_uri_get_userinfo(uri);
	return g_uri_get_port(uri) && (!strcmp(scheme, "http") || !strcmp(scheme, "https"));
}

static char *basic_credentials(const char *userinfo)
{
	g_autofree char *plain = NULL;
	g_autofree char *coded = NULL;
	size_t size;

	plain = g_strconcat(userinfo, strchr(userinfo, ':') ? "" : ":", NULL);
	size = sodium_base64_encoded_len(strlen(plain), sodium_base64_VARIANT_ORIGINAL);
	coded = sodium_bin2base64(g_malloc(size), size, (void *)plain, strlen(plain),
				  sodium_base64_VARIANT_ORIGINAL);
	return g_strconcat("Basic ", coded, NULL);
}

/*
 * "localhost" and its subdomains mean both loopback addresses, whatever /etc/hosts says (RFC 6761).
 */
static void take_localhost(in_port_t port)
{
	g_autofree char *name = g_ascii_strdown(target_app.host, -1);
	struct addr *addrs = target_app.addrs;

	lookup.is_localhost = !strcmp(name, "localhost") || g_str_has_suffix(name, ".localhost");
	if (!lookup.is_localhost)
		return;
	addr_set_v4(&addrs[0], (struct in_addr){ htonl(INADDR_LOOPBACK) });
	addr_set_v6(&addrs[1], in6addr_loopback, 0);
	addr_set_port(&addrs[0], port);
	addr_set_port(&addrs[1], port);
	target_app.count = 2;
}

static void take_url(GUri *uri)
{
	g_autofree char *url = NULL;
	struct target *t = &target_app;
	int port = g_uri_get_port(uri);

	t->is_tls = !strcmp(g_uri_get_scheme(uri), "https");
	t->host = g_strdup(g_uri_get_host(uri));
	url = g_uri_join(G_URI_FLAGS_NONE, NULL, NULL, t->host, port, "", NULL, NULL);
	t->authority = g_strdup(url + strspn(url, "/"));
	t->prefix = g_strdup(g_uri_get_path(uri));
	if (g_str_has_suffix(t->prefix, "/"))
		t->prefix[strlen(t->prefix) - 1] = '\0';
	if (g_uri_get_userinfo(uri))
		t->credentials = basic_credentials(g_uri_get_userinfo(uri));
	if (port <= 0)
		port = t->is_tls ? 443 : 80;
	lookup.port = htons(port);
	ev_init(&lookup.poll, on_poll);
	take_localhost(lookup.port);
}

int target_setup(void)
{
	g_autoptr(GUri) uri = NULL;
	const char *url = ringapp_opts_at_socket() ? "http://localhost" : ringapp_opts.at;

	uri = g_uri_parse(url, G_URI_FLAGS_ENCODED_PATH, NULL);
	if (!uri || !is_valid(uri) || strpbrk(url, " \t\r\n")) {
		log_err("\"at\": invalid URL \"%s\"; use http://HOST:PORT[/PATH], tcp://HOST:PORT or unix:PATH",
			ringapp_opts.at);
		return STATUS_USAGE;
	}
	take_url(uri);
	return target_app.is_tls ? tls_setup(ringapp_opts.at_ca) : STATUS_OK;
}
