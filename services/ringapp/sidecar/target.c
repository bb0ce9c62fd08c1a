// SPDX-License-Identifier: GPL-2.0-or-later
/* The application's address: the option "at" */
#include <netdb.h>
#include <signal.h>

#include "options/options.h"
#include "upstream.h"

#define REFRESH_S		60
#define REFRESH_FAILED_S	1

struct target target_app;

/* While @thread runs, it owns @result and @status. */
static struct {
	char port[8];
	bool is_localhost;
	GThread *thread;
	struct addrinfo *result;
	int status;
	double done;
	struct ev_async finished;
} lookup;

static void look_up(void)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV };

	lookup.status = getaddrinfo(target_app.host, lookup.port, &hints, &lookup.result);
}

/* The old addresses stay if the name server fails. */
static void take_result(void)
{
	struct target *t = &target_app;
	const struct addrinfo *a;

	lookup.done = now();
	t->error = lookup.status ? gai_strerror(lookup.status) : NULL;
	if (t->error)
		return;
	t->count = 0;
	for (a = lookup.result; a && t->count < TARGET_ADDRS; a = a->ai_next) {
		t->addrs[t->count].len = MIN(a->ai_addrlen, sizeof(struct sockaddr_in6));
		memcpy(&t->addrs[t->count], a->ai_addr, t->addrs[t->count].len);
		t->count++;
	}
	freeaddrinfo(lookup.result);
}

static void *run_lookup(void *arg)
{
	sigset_t all;

	sigfillset(&all);
	pthread_sigmask(SIG_BLOCK, &all, NULL);
	look_up();
	ev_async_send(arg, &lookup.finished);
	return NULL;
}

static void on_finished(struct ev_loop *loop, struct ev_async *w, int events)
{
	g_thread_join(g_steal_pointer(&lookup.thread));
	ev_async_stop(loop, w);
	take_result();
}

void target_refresh(bool failed)
{
	if (lookup.is_localhost)
		return;
	if (!lookup.done) {
		look_up();
		take_result();
	}
	if (lookup.thread || now() < lookup.done + (failed ? REFRESH_FAILED_S : REFRESH_S) ||
	    g_hostname_is_ip_address(target_app.host))
		return;
	ev_async_init(&lookup.finished, on_finished);
	ev_async_start(EV_DEFAULT, &lookup.finished);
	lookup.thread = g_thread_try_new("resolver", run_lookup, EV_DEFAULT, NULL);
	if (!lookup.thread)
		target_app.error = "cannot start a thread";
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

	plain = g_strconcat(userinfo, strchr(userinfo, ':') ? "" : ":", NULL);
	coded = g_base64_encode((unsigned char *)plain, strlen(plain));
	return g_strconcat("Basic ", coded, NULL);
}

/* RFC 6761: these names mean both loopback addresses, whatever /etc/hosts says. */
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
	port = port > 0 ? port : t->is_tls ? 443 : 80;
	g_snprintf(lookup.port, sizeof(lookup.port), "%d", port);
	take_localhost(htons(port));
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
