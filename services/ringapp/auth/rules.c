// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The access rules of the current worker, by which a retired one finds its own replaced
 *
 * A retired worker keeps its clients, but cannot judge them by secrets and options that it does not
 * have. So it ends the streams of those kinds of client whose rules differ in any way. The clients
 * reconnect, and the current worker judges them.
 */
#include <sodium.h>

#include "auth.h"

static struct {
	bool http;
	bool redis;
	bool tickets;
} replaced;

static void digest(__u8 to[crypto_hash_sha256_BYTES], const char *text)
{
	crypto_hash_sha256(to, (const unsigned char *)text, strlen(text));
}

/* A random token differs in each worker, and no client of a worker that can retire has it. */
static char *describe_endpoint(const struct endpoint *at)
{
	bool has_sites = at == &ringapp_opts.http && ringapp_opts.sites;

	if (ringapp_opts_is_locked())
		return g_strconcat("token ", ringapp_opts.token_file ? ringapp_opts.token : "",
				   NULL);

	return g_strdup_printf("open %d checked %d hidden %d", at->is_open,
			       !at->is_open || ringapp_opts.check_clients,
			       has_sites && ringapp_opts_hides_ring());
}

void rules_describe(struct rules *to)
{
	g_autofree char *http = describe_endpoint(&ringapp_opts.http);
	g_autofree char *redis = describe_endpoint(&ringapp_opts.redis);

	digest(to->http, http);
	digest(to->redis, redis);
	digest(to->tickets, ringapp_opts.ticket_key ?: "");
}

void rules_compare(const struct rules *current)
{
	struct rules own;

	rules_describe(&own);
	replaced.http = memcmp(own.http, current->http, sizeof(own.http));
	replaced.redis = memcmp(own.redis, current->redis, sizeof(own.redis));
	replaced.tickets = memcmp(own.tickets, current->tickets, sizeof(own.tickets));
}

/* A forwarded connection has no credentials, and its client cannot resume it. */
bool rules_are_replaced_at(const struct endpoint *at)
{
	return (at == &ringapp_opts.http && replaced.http) ||
	       (at == &ringapp_opts.redis && replaced.redis);
}

bool rules_are_replaced_for_tickets(void)
{
	return replaced.tickets;
}
