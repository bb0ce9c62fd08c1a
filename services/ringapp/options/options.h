/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The command-line options. ringapp(1) documents each of them. */
#ifndef RINGAPP_OPTIONS_OPTIONS_H
#define RINGAPP_OPTIONS_OPTIONS_H

#include "common/cli/args.h"
#include "common/ev/base.h"

/* An address at which a gateway listens */
struct endpoint {
	const char *name;	/* ADDR:PORT or a path; NULL if it is not configured */
	struct addr addr;	/* its length is 0 for a Unix socket */
	bool is_open;		/* "open" or "open-port" applies to it */
};

#define FORWARDS_MAX	256

/* One use of the option "forward": TCP connections to @at go to @service. */
struct forward_opt {
	struct endpoint at;
	const char *service;
};

/* Invariant after ringapp_opts_parse(). Sizes are bytes. A string that was not given is NULL. */
struct ringapp_opts {
	const char *ring;
	uid_t uid;		/* the user who started ringapp */
	bool is_admin;		/* that user is root, or runs dmring-host */

	struct endpoint http;
	struct endpoint redis;
	bool private_gateway;	/* @http is a free loopback port, meant only for @command */
	bool open;
	bool check_clients;	/* an open endpoint is open only to other hosts */
	bool expose_ring;
	const char *token_file;
	char *token;		/* the shared secret: from @token_file, random, or NULL */
	const char *ticket_file;
	char *ticket_key;	/* the key that signs tickets (JSON Web Tokens) */
	char **origins;
	char **tables;
	char **memory_tables;
	char **open_ports;
	GArray *sites;		/* an array of struct site; or NULL */
	GArray *proxies;	/* for proxies_include(); or NULL */
	bool no_via;
	bool is_reload;		/* set by the master: this worker replaces another */
	__u32 instance;		/* set by the master: the ID for "sticky"; or 0 */
	bool sites_only;	/* @http is public but unprotected, so it serves only @sites */
	struct forward_opt forwards[FORWARDS_MAX];
	unsigned int forward_count;
	const char *access_log;
	__u64 body;
	__u64 buffer;
	__u64 buffer_total;
	__u64 headers;
	__u64 history;		/* the option "backlog" */
	__u64 redis_buffer;
	__u32 connections;
	__u32 members;
	__u32 streams;
	double timeout;
	double app_timeout;	/* the time for an application to start its response */
	double wait;
	double keep;

	const char *service;
	const char *at;
	const char *at_user;
	uid_t at_uid;		/* the ID of @at_user, or else @uid */
	const char *at_ca;
	const char *health;
	const char *health_host;
	double health_timeout;
	bool sticky;
	bool any_origin;
	char **command;
	double start;
	bool supervised;	/* ringd-agent has started ringapp; see proto/functions.h */

	double idle;
	double grace;
};

extern struct ringapp_opts ringapp_opts;

/* Fills in ringapp_opts, which then points into @argv. Logs errors and returns an exit status. */
int ringapp_opts_parse(int argc, char **argv);

/* Returns the first flag for the help or the version that is not an option's value, or NULL. */
const char *ringapp_opts_find_flag(int argc, char **argv);

void ringapp_opts_print_help(void);

/* Does every client need a token or a ticket, even one of the gateway's own user? */
static inline bool ringapp_opts_is_locked(void)
{
	return ringapp_opts.token_file || ringapp_opts.ticket_file;
}

/* Must the gateway keep the visitors of sites, who have no credentials, from the ring's routes? */
static inline bool ringapp_opts_hides_ring(void)
{
	return !ringapp_opts_is_locked() && !ringapp_opts.open && !ringapp_opts.expose_ring;
}

/* Does @text consist of printable ASCII without spaces? */
static inline bool ringapp_opts_is_word(const char *text)
{
	while (g_ascii_isgraph(*text))
		text++;
	return !*text;
}

/* Is @ring the gateway's own ring, or that of one of its tables? */
static inline bool ringapp_opts_serves(const char *ring)
{
	const char *const *tables = (const char *const *)ringapp_opts.tables;

	return !strcmp(ring, ringapp_opts.ring) || (tables && g_strv_contains(tables, ring));
}

/* Returns the PATH of "at unix:PATH", or NULL for any other address. */
const char *ringapp_opts_at_socket(void);

/* Is the application a plain TCP server ("at tcp://...")? */
bool ringapp_opts_at_is_tcp(void);

/* secrets.c: The gateway's secrets */

/* Sets the token and the ticket key in @o. Logs errors and returns an exit status. */
int secrets_read(const struct args *w, struct ringapp_opts *o);

/* site.c: Sites. A site maps the Host header of a request directly to a service. */

struct site {
	char *host;		/* in lower case: a name, "*.DOMAIN" or "*" */
	const char *service;
};

/* The parser of the option "site". Its field is a GArray of struct site, or NULL. */
int site_take(struct args *w, const struct arg_spec *d, void *to);

/* Returns the service of the most specific site for the Host header @host, or NULL. */
const char *site_find(const GArray *sites, const char *host);

/* Returns "shop", for g_free(), if @host is "shop.localhost[:PORT]". Otherwise returns NULL. */
char *site_of_localhost(const char *host);

/* proxies.c: Trusted proxies, whose X-Forwarded-* headers are believed */

/* The parser of the option "trusted-proxies" */
int proxies_take(struct args *w, const struct arg_spec *d, void *to);

/* Is @a a loopback address, or in one of @networks, which may be NULL? */
bool proxies_include(const GArray *networks, const struct addr *a);

/* Follows the X-Forwarded-For of @client as far as it is trusted. @chain is NULL, or is changed. */
struct addr proxies_find_client(const GArray *networks, struct addr client, char *chain);

#endif /* RINGAPP_OPTIONS_OPTIONS_H */
