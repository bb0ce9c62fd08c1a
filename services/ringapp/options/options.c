// SPDX-License-Identifier: GPL-2.0-or-later
/* Command-line options: keywords and values as in ringctl, before or after the ring name */
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/cli/about.h"
#include "protocol/ring.h"
#include "options.h"

#define LISTEN		"127.0.0.1:7780"
#define HEADERS_MIN	4096
#define HEADERS_MAX	65536
#define BUFFER_MIN	(2 << 20)	/* a Redis client's buffer must hold the largest message */
#define BUFFER_MAX	(1024 << 20)
#define FORWARD_WORDS	4
#define SECONDS_MAX	86400
#define APP_TIMEOUT_S	60		/* the default for an application's response, as in nginx */
#define HELP_WIDTH	21	/* columns for a keyword and its value */

struct ringapp_opts ringapp_opts;

static int take_seconds(struct args *w, const struct arg_spec *d, void *to)
{
	const struct arg_spec alone = { .name = d->name };
	__s64 ns;

	if (args_set_seconds(w, &alone, &ns))
		return STATUS_USAGE;
	if (ns / 1e9 > SECONDS_MAX)
		return args_error(w, "\"%s\" must be at most %d seconds", d->name, SECONDS_MAX);
	*(double *)((char *)to + d->at) = ns / 1e9;
	return STATUS_OK;
}

static int take_list(struct args *w, const struct arg_spec *d, void *to)
{
	const struct arg_spec alone = { .name = d->name };
	const char *text;
	char **list;

	if (args_set_text(w, &alone, &text))
		return STATUS_USAGE;
	list = g_strsplit(text, ",", 0);
	*(char ***)((char *)to + d->at) = list;
	for (; *list; list++)
		g_strstrip(*list);
	return STATUS_OK;
}

static int take_timeout(struct args *w, const struct arg_spec *d, void *to)
{
	int status = take_seconds(w, d, to);

	ringapp_opts.app_timeout = ringapp_opts.timeout;
	return status;
}

static int take_forward(struct args *w, const struct arg_spec *d, void *to)
{
	struct forward_opt *f = &ringapp_opts.forwards[ringapp_opts.forward_count];

	if (ringapp_opts.forward_count == FORWARDS_MAX)
		return args_error(w, "\"forward\" may be given at most %d times", FORWARDS_MAX);
	if (w->argc < FORWARD_WORDS - 1 || g_ascii_strcasecmp(w->argv[1], "to"))
		return args_error(w, "\"forward\" requires ADDR:PORT to SERVICE");
	f->at.name = args_next(w);
	args_next(w);
	f->service = args_next(w);
	ringapp_opts.forward_count++;
	return addr_read(w, "forward", f->at.name, &f->at.addr);
}

static int take_command(struct args *w, const struct arg_spec *d, void *to)
{
	if (!w->argc)
		return args_error(w, "missing command after \"--\"");
	ringapp_opts.command = w->argv;
	w->argc = 0;
	return STATUS_OK;
}

static int reject_early_reply(struct args *w, const struct arg_spec *d, void *to)
{
	return args_error(w,
			  "\"%s\" is no longer supported, because it could lose acknowledged messages; remove the word, and use pipelines for throughput",
			  d->name);
}

/**
 * struct option_spec - one option, for the parser and for --help
 * @word: its keyword, parser, field and value syntax
 * @initial: its default, written as on the command line; or NULL
 * @help: its description; NULL for a word that is only rejected
 */
struct option_spec {
	struct arg_spec word;
	const char *initial;
	const char *help;
};

#define OPTION(name, parse, field, syntax, ...) \
	{ ARG(name, parse, offsetof(struct ringapp_opts, field), .value = (syntax)), __VA_ARGS__ }

#define REPEATED(name, parse, field, syntax, ...) \
	{ ARG(name, parse, offsetof(struct ringapp_opts, field), .value = (syntax), \
	      .repeats = true), __VA_ARGS__ }

static const struct option_spec specs[] = {
	OPTION("ring", args_set_text, ring, "RING", NULL,
	       "the ring, if it has the name of an option"),
	OPTION("listen", args_set_text, http.name, "ADDR:PORT|PATH", NULL,
	       "HTTP gateway address (default " LISTEN ")"),
	OPTION("redis", args_set_text, redis.name, "ADDR:PORT|PATH", NULL,
	       "serve Redis pub/sub clients at this address"),
	{ .word = ARG("redis-early-reply", reject_early_reply, 0) },
	REPEATED("site", site_take, sites, "HOST=SERVICE", NULL,
		 "serve an application under a host name"),
	REPEATED("forward", take_forward, forwards, "ADDR:PORT to SERVICE", NULL,
		 "forward TCP connections to a service"),
	OPTION("access-log", args_set_text, access_log, "FILE", NULL,
	       "log each request; \"-\" is standard output"),
	OPTION("trusted-proxies", proxies_take, proxies, "ADDR[/BITS][,...]", NULL,
	       "believe the X-Forwarded-* headers of these clients"),
	OPTION("no-via", args_set_true, no_via, "", NULL,
	       "do not add a Via header to requests"),
	OPTION("token", args_set_text, token_file, "FILE", NULL,
	       "require the token that is stored in FILE"),
	OPTION("ticket-key", args_set_text, ticket_file, "FILE", NULL,
	       "admit tickets that are signed with the key in FILE"),
	OPTION("open", args_set_true, open, "", NULL,
	       "admit every client, whatever the ring's permissions"),
	OPTION("open-port", take_list, open_ports, "PORT[,PORT...]", NULL,
	       "the same, only for these \"forward\" and \"redis\" ports"),
	OPTION("check-clients", args_set_true, check_clients, "", NULL,
	       "open only to other hosts, not to local users"),
	OPTION("expose-ring", args_set_true, expose_ring, "", NULL,
	       "with sites, let a reverse proxy reach the ring too"),
	OPTION("origin", take_list, origins, "URL[,URL...]", NULL,
	       "other sites whose pages may use the gateway"),
	OPTION("table", take_list, tables, "RING[,RING...]", NULL,
	       "additional rings, served only as tables"),
	OPTION("memory-table", take_list, memory_tables, "RING[,RING...]", NULL,
	       "like table; without keepers, create tables that can lose writes"),
	OPTION("body", args_set_bytes, body, "BYTES", "1G",
	       "maximum size of a request body"),
	OPTION("buffer", args_set_bytes, buffer, "BYTES", "64M",
	       "bytes of one body in a temporary file"),
	OPTION("buffer-total", args_set_bytes, buffer_total, "BYTES", "2G",
	       "bytes of all temporary files"),
	OPTION("headers", args_set_bytes, headers, "BYTES", "48K",
	       "maximum size of a request's headers"),
	OPTION("backlog", args_set_bytes, history, "BYTES", "64M",
	       "messages kept for reconnecting clients"),
	OPTION("redis-buffer", args_set_bytes, redis_buffer, "BYTES", "32M",
	       "unread output of a Redis client"),
	OPTION("keep", take_seconds, keep, "SEC", "60",
	       "how long these messages are kept"),
	OPTION("connections", args_set_u32, connections, "N", "16384",
	       "maximum number of connections"),
	OPTION("members", args_set_u32, members, "N", "256",
	       "pages with a service or a status"),
	OPTION("streams", args_set_u32, streams, "N", "8192",
	       "open streams of one service"),
	OPTION("timeout", take_timeout, timeout, "SEC", "30",
	       "request timeout"),
	OPTION("wait", take_seconds, wait, "SEC", "3",
	       "wait for a server that is restarting"),
	OPTION("idle", take_seconds, idle, "SEC", "60",
	       "idle timeout of a connection"),
	OPTION("offer", args_set_text, service, "SERVICE", NULL,
	       "offer an HTTP application as this service"),
	OPTION("at", args_set_text, at, "URL", NULL,
	       "its address: http[s]://, tcp:// or unix:PATH"),
	OPTION("at-user", args_set_text, at_user, "USER", NULL,
	       "the user who must own that address"),
	OPTION("at-ca", args_set_text, at_ca, "FILE", NULL,
	       "the CA certificates for https://"),
	OPTION("sticky", args_set_true, sticky, "", NULL,
	       "keep each browser with one instance"),
	OPTION("any-origin", args_set_true, any_origin, "", NULL,
	       "the application checks origins itself"),
	OPTION("health", args_set_text, health, "PATH", NULL,
	       "its health check path"),
	OPTION("health-host", args_set_text, health_host, "HOST", NULL,
	       "the Host header of the health check"),
	OPTION("health-timeout", take_seconds, health_timeout, "SEC", "5",
	       "a health check fails after this time"),
	OPTION("start", take_seconds, start, "SEC", "120",
	       "kill the program if down this long"),
	OPTION("grace", take_seconds, grace, "SEC", "30",
	       "timeout of each shutdown step"),
	OPTION("supervised", args_set_true, supervised, "", NULL,
	       "for ringd: report the state on descriptor 3"),
	OPTION("--", take_command, command, "COMMAND...", NULL,
	       "run this program, and restart it when it exits"),
};

#define SPECS_END	(specs + G_N_ELEMENTS(specs))

void ringapp_opts_print_help(void)
{
	const struct option_spec *spec;

	puts("usage: ringapp RING [OPTION...] [offer SERVICE at URL] [-- COMMAND...]\n"
	     "       ringapp --master|--reload SOCKET RING [OPTION...]\n\n"
	     "HTTP and Redis gateway to a ring, and sidecar for HTTP applications.\n");
	for (spec = specs; spec < SPECS_END; spec++) {
		if (!spec->help)
			continue;

		printf("  %s %-*s %s", spec->word.name,
		       MAX(HELP_WIDTH - (int)strlen(spec->word.name), 0), spec->word.value,
		       spec->help);
		if (spec->initial)
			printf(" (default %s)", spec->initial);
		putchar('\n');
	}
	puts("\nSEC is a number of seconds, or a duration such as " DURATION_EXAMPLES ".");
	puts("See ringapp(1).");
}

static int set_default(const struct option_spec *spec)
{
	struct args w = { .argc = 1, .argv = (char *[]){ (char *)spec->initial }, .where = "" };

	return spec->initial ? spec->word.take(&w, &spec->word, &ringapp_opts) : STATUS_OK;
}

static int take_options(struct args *w)
{
	struct arg_spec table[G_N_ELEMENTS(specs) + 1] = {};
	const struct option_spec *spec;

	for (spec = specs; spec < SPECS_END; spec++) {
		if (set_default(spec))
			return STATUS_USAGE;
		table[spec - specs] = spec->word;
	}
	ringapp_opts.app_timeout = APP_TIMEOUT_S;
	return args_parse(w, table, &ringapp_opts);
}

static const struct arg_spec *find_key(const char *name)
{
	const struct option_spec *spec;

	for (spec = specs; spec < SPECS_END; spec++)
		if (!g_ascii_strcasecmp(spec->word.name, name))
			return &spec->word;
	return NULL;
}

static int count_words(const struct arg_spec *d)
{
	if (d->take == args_set_true)
		return 1;
	return d->take == take_forward ? FORWARD_WORDS : 2;
}

const char *ringapp_opts_find_flag(int argc, char **argv)
{
	const struct arg_spec *d;
	int i;

	for (i = 0; i < argc && strcmp(argv[i], "--"); i += d ? count_words(d) : 1) {
		if (about_is_help(argv[i]) || about_is_version(argv[i]))
			return argv[i];
		d = find_key(argv[i]);
	}
	return NULL;
}

/* Removes the ring name: the first argument that is neither a keyword nor a value. */
static void take_ring(struct args *w)
{
	const struct arg_spec *d;
	int i;

	for (i = 0; i < w->argc; i += count_words(d)) {
		d = find_key(w->argv[i]);
		if (!d)
			break;
		if (d->take == take_command || d->at == offsetof(struct ringapp_opts, ring))
			return;
	}
	if (i >= w->argc || w->argv[i][0] == '-')
		return;
	ringapp_opts.ring = w->argv[i];
	memmove(w->argv + 1, w->argv, i * sizeof(*w->argv));
	args_next(w);
}

static int check_tickets(const struct args *w)
{
	if (!ringapp_opts.ticket_file)
		return STATUS_OK;
	if (ringapp_opts.open)
		return args_error(w, "\"ticket-key\" and \"open\" cannot be used together");
	if (!ringapp_opts.http.name || ringapp_opts.private_gateway)
		return args_error(w, "\"ticket-key\" requires an HTTP gateway; add \"listen\"");
	if (ringapp_opts.redis.name && !ringapp_opts.token_file)
		return args_error(w, "a Redis client cannot send a ticket; add \"token FILE\"");
	return STATUS_OK;
}

static int check_origins(const struct args *w)
{
	char **origin, *host;

	for (origin = ringapp_opts.origins; origin && *origin; origin++) {
		if (g_str_has_suffix(*origin, "/"))
			(*origin)[strlen(*origin) - 1] = '\0';
		host = strstr(*origin, "://");
		if (strcmp(*origin, "*") && (!host || strchr(host + strlen("://"), '/')))
			return args_invalid(w, *origin,
					    "invalid origin \"%s\"; use SCHEME://HOST[:PORT]",
					    *origin);
	}
	return STATUS_OK;
}

static bool has_port(const struct endpoint *at, const char *port)
{
	guint64 number;

	return at->addr.len && g_ascii_string_to_unsigned(port, 10, 1, UINT16_MAX, &number, NULL) &&
	       number == ntohs(addr_port(&at->addr));
}

static bool is_listed_as_open(const struct endpoint *at)
{
	char **port = at == &ringapp_opts.http ? NULL : ringapp_opts.open_ports;

	while (port && *port && !has_port(at, *port))
		port++;
	return port && *port;
}

static int check_open_ports(const struct args *w)
{
	unsigned int i;
	char **port;
	bool found;

	for (port = ringapp_opts.open_ports; port && *port; port++) {
		found = has_port(&ringapp_opts.redis, *port);
		for (i = 0; i < ringapp_opts.forward_count; i++)
			found |= has_port(&ringapp_opts.forwards[i].at, *port);
		if (!found)
			return args_error(w, "no \"forward\" or \"redis\" has port %s", *port);
	}
	return STATUS_OK;
}

/* [::] stands for all addresses, so one command line also suits a kernel without IPv6. */
static void fall_back_to_ipv4(struct addr *at)
{
	in_port_t port = addr_port(at);
	int fd;

	if (at->any.sa_family != AF_INET6 || !addr_is_any(at))
		return;

	fd = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (fd >= 0) {
		close(fd);
	} else if (errno == EAFNOSUPPORT) {
		addr_set_v4(at, (struct in_addr){ INADDR_ANY });
		addr_set_port(at, port);
	}
}

static int read_endpoint(const struct args *w, const char *key, struct endpoint *at)
{
	at->is_open = ringapp_opts.open;
	if (!at->name || (strchr(at->name, '/') && !strstr(at->name, "://")))
		return STATUS_OK;
	if (addr_read(w, key, at->name, &at->addr))
		return STATUS_USAGE;
	fall_back_to_ipv4(&at->addr);

	at->is_open |= is_listed_as_open(at);
	if (addr_is_loopback(&at->addr) || ringapp_opts_is_locked() || at->is_open)
		return STATUS_OK;
	if (at != &ringapp_opts.http)
		return args_error(w,
				  "other hosts can reach %s; add \"token FILE\" or \"open-port %u\"",
				  at->name, ntohs(addr_port(&at->addr)));
	if (!ringapp_opts.sites || ringapp_opts.expose_ring)
		return args_error(w, "other hosts can reach %s; add \"token FILE\" or \"open\"",
				  at->name);
	ringapp_opts.sites_only = true;
	return STATUS_OK;
}

static int check_listen(const struct args *w)
{
	struct endpoint *http = &ringapp_opts.http;

	if (!http->name && ringapp_opts.sites)
		http->name = LISTEN;
	if (!http->name && ringapp_opts.command) {
		ringapp_opts.private_gateway = true;
		http->name = "a free port";
		http->is_open = ringapp_opts.open;
		addr_set_v4(&http->addr, (struct in_addr){ htonl(INADDR_LOOPBACK) });
		return STATUS_OK;
	}
	if (!http->name && !ringapp_opts.service && !ringapp_opts.redis.name &&
	    !ringapp_opts.forward_count)
		http->name = LISTEN;
	return read_endpoint(w, "listen", http);
}

const char *ringapp_opts_at_socket(void)
{
	const char *at = ringapp_opts.at;

	return at && g_str_has_prefix(at, "unix:") ? at + strlen("unix:") : NULL;
}

bool ringapp_opts_at_is_tcp(void)
{
	return ringapp_opts.at && !g_ascii_strncasecmp(ringapp_opts.at, "tcp:", strlen("tcp:"));
}

static int check_service(const struct args *w, const char *service, size_t max)
{
	if (service_may_speak_http(service) && strlen(service) <= max)
		return STATUS_OK;
	return args_error(w, "invalid service name \"%s\": use 1 to %zu bytes, %s", service, max,
			  "without \"/\" or a leading \"@\"; long names are not for HTTP or TCP");
}

static int check_forwards(const struct args *w)
{
	struct forward_opt *f = ringapp_opts.forwards;

	for (; f < ringapp_opts.forwards + ringapp_opts.forward_count; f++) {
		f->at.is_open = ringapp_opts.open || is_listed_as_open(&f->at);
		if (ringapp_opts_is_locked() && !f->at.is_open)
			return args_error(w,
					  "a TCP client cannot send a token; add \"open-port %u\"",
					  ntohs(addr_port(&f->at.addr)));
		if (!addr_is_loopback(&f->at.addr) && !f->at.is_open)
			return args_error(w, "other hosts can reach %s; add \"open-port %u\"",
					  f->at.name, ntohs(addr_port(&f->at.addr)));
		if (check_service(w, f->service, SERVICE_HTTP_MAX))
			return STATUS_USAGE;
	}
	return STATUS_OK;
}

static int check_http_options(const struct args *w)
{
	const char *at = ringapp_opts.at ?: "";

	if ((ringapp_opts.health || ringapp_opts.sticky || ringapp_opts.any_origin) &&
	    (!*at || ringapp_opts_at_is_tcp()))
		return args_error(w,
				  "\"health\", \"sticky\" and \"any-origin\" require \"at URL\" with an HTTP application");
	if (ringapp_opts.at_ca && g_ascii_strncasecmp(at, "https:", strlen("https:")))
		return args_error(w, "\"at-ca\" requires \"at https://...\"");
	return STATUS_OK;
}

static int find_at_user(const struct args *w)
{
	const char *user = ringapp_opts.at_user;
	const struct passwd *pw = user ? getpwnam(user) : NULL;
	guint64 id = pw ? pw->pw_uid : ringapp_opts.uid;

	if (user && !ringapp_opts.at)
		return args_error(w, "\"at-user\" requires \"at URL\"");
	if (user && !pw && !g_ascii_string_to_unsigned(user, 10, 0, G_MAXUINT32 - 1, &id, NULL))
		return args_invalid(w, user, "\"at-user\": no such user: %s", user);
	ringapp_opts.at_uid = id;
	return STATUS_OK;
}

static int check_offer(const struct args *w)
{
	size_t max = ringapp_opts.any_origin ? SERVICE_ANY_ORIGIN_MAX : SERVICE_HTTP_MAX;

	if (ringapp_opts.sticky)
		max = SERVICE_STICKY_MAX;
	if (!ringapp_opts.service != !ringapp_opts.at)
		return args_error(w, "\"offer SERVICE\" and \"at URL\" must be used together");
	if (ringapp_opts.health && (!ringapp_opts.at || ringapp_opts.health[0] != '/' ||
				    !ringapp_opts_is_word(ringapp_opts.health)))
		return args_error(w, "\"health\" requires \"at URL\" and a path such as /healthz");
	if (ringapp_opts.health_host &&
	    (!ringapp_opts.health || !ringapp_opts_is_word(ringapp_opts.health_host)))
		return args_error(w, "\"health-host\" requires \"health\" and an ASCII host name");
	if (!ringapp_opts.health_timeout)
		return args_error(w, "\"health-timeout\" must be greater than 0");
	if (ringapp_opts.service && check_service(w, ringapp_opts.service, max))
		return STATUS_USAGE;
	return check_http_options(w) ?: find_at_user(w);
}

static int check_limits(const struct args *w)
{
	if (ringapp_opts.headers < HEADERS_MIN || ringapp_opts.headers > HEADERS_MAX)
		return args_error(w, "\"headers\" must be between %d and %d bytes",
				  HEADERS_MIN, HEADERS_MAX);
	if (ringapp_opts.redis_buffer < BUFFER_MIN || ringapp_opts.redis_buffer > BUFFER_MAX)
		return args_error(w, "\"redis-buffer\" must be between 2M and 1G");
	if (!ringapp_opts.timeout || !ringapp_opts.idle || !ringapp_opts.start ||
	    !ringapp_opts.connections)
		return args_error(w, "timeout, idle, start and connections must not be 0");
	if (ringapp_opts.keep < 1)
		return args_error(w, "\"keep\" must be at least 1 second");
	if (ringapp_opts.open && ringapp_opts.token_file)
		return args_error(w, "\"token\" and \"open\" cannot be used together");
	return STATUS_OK;
}

/* The control ring of functions is never served: its writers can run commands as root anywhere. */
static int check_not_control(const struct args *w, const char *ring)
{
	if (!g_str_has_suffix(ring, CONTROL_SUFFIX))
		return STATUS_OK;
	return args_error(w, "cannot serve ring \"%s\": \"%s\" marks the control ring of functions",
			  ring, CONTROL_SUFFIX);
}

/* A table in memory is served like any other. */
static void add_memory_tables(void)
{
	char **name, **all = ringapp_opts.tables;

	for (name = ringapp_opts.memory_tables; name && *name; name++) {
		size_t count = all ? g_strv_length(all) : 0;

		if (ringapp_opts_serves(*name))
			continue;

		all = g_renew(char *, all, count + 2);
		all[count] = g_strdup(*name);
		all[count + 1] = NULL;
		ringapp_opts.tables = all;
	}
}

static int check_rings(const struct args *w)
{
	char **table;

	if (!ringapp_opts.ring)
		return args_error(w, "no ring name given; see \"ringapp --help\"");
	if (!ringapp_opts.ring[0] || strlen(ringapp_opts.ring) >= DMRING_NAME_SIZE ||
	    strpbrk(ringapp_opts.ring, "/ "))
		return args_invalid(w, ringapp_opts.ring,
				    "invalid ring name \"%s\": use 1 to %d bytes, %s",
				    ringapp_opts.ring, DMRING_NAME_SIZE - 1, "no \"/\" or space");

	add_memory_tables();
	for (table = ringapp_opts.tables; table && *table; table++)
		if (check_not_control(w, *table))
			return STATUS_USAGE;
	return check_not_control(w, ringapp_opts.ring);
}

int ringapp_opts_parse(int argc, char **argv)
{
	struct args w = { .argc = argc, .argv = argv, .where = "" };

	ringapp_opts = (struct ringapp_opts){ .uid = geteuid(), .is_admin = ringapp_opts.is_admin };
	take_ring(&w);
	if (take_options(&w))
		return STATUS_USAGE;
	if (check_rings(&w) || check_limits(&w) || check_offer(&w) || check_origins(&w) ||
	    check_listen(&w) || read_endpoint(&w, "redis", &ringapp_opts.redis) ||
	    check_open_ports(&w) || check_forwards(&w) || check_tickets(&w))
		return STATUS_USAGE;
	return secrets_read(&w, &ringapp_opts);
}
