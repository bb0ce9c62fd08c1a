// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Resolution of the hosts in dmring.conf, and identification of this host among them
 *
 * A host identifies itself by its addresses. On Debian, /etc/hosts resolves the host's own name to
 * 127.0.1.1. The host then listens on all addresses, because others resolve the name differently.
 */
#include <netdb.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config.h"
#include "common/util/files.h"
#include "common/cli/args.h"

#define LIST_SIZE	256	/* bytes of a list of hosts in a message */

/* One pass over the addresses that are not resolved yet */
struct resolver {
	const struct conf *conf;
	struct ifaddr_list local;
	__s64 retry_until;	/* deadline for retries, as in struct args */
	bool wait;	/* block for name servers, and log errors */
	bool changed;	/* an address or an error has changed */
	/* About the ring that was resolved last: */
	bool may_come;	/* this host may still get one of its addresses */
	bool is_new;	/* it does not list this host, which may join */
};

/* Sets the host's error message, which refers to @line of the file. */
__printf(4, 5) static void set_error(struct resolver *l, struct conf_host *h, unsigned int line,
				     const char *fmt, ...)
{
	va_list args;
	char *why;

	va_start(args, fmt);
	if (vasprintf(&why, fmt, args) < 0)
		exit(log_err("cannot resolve the hosts: out of memory"));
	va_end(args);
	l->changed |= !h->why || strcmp(h->why, why);
	free(h->why);
	h->why = why;
	h->line = line;
}

static void clear_error(struct conf_host *h)
{
	free(h->why);
	h->why = NULL;
}

static bool is_local_addr(const struct resolver *l, const struct addr *at)
{
	return at->len && (addr_is_any(at) || ifaddr_has(&l->local, at));
}

/* Takes ownership of @all. */
static void set_addresses(struct resolver *l, struct conf_host *h, const struct addr *at,
			  struct addr_list all)
{
	bool several = all.count > 1 && !addr_is_any(at);

	l->changed |= !addr_same(at, &h->at) || several != h->several;
	h->at = *at;
	h->several = several;

	free(h->all.of);
	h->all = all;
}

/* The old address stays unless the name has a new one. */
static void refresh_one(struct resolver *l, struct conf_host *h, const struct ifaddr_list *local,
			bool must_be_local)
{
	struct addr_list all = { .count = 0 };
	const struct addr_spec ask = {
		.key = "", .text = h->text, .port = addr_port(&h->at), .local = local,
		.later = &h->lookup, .nowait = true, .all = &all,
	};
	struct addr at = { .len = 0 };
	char *why = NULL;
	struct args w = { .where = "", .why = &why };
	int status = addr_find(&w, &ask, &at);

	free(why);
	h->stale = !status && !at.len;

	if (status || !at.len || (must_be_local && !is_local_addr(l, &at)))
		free(all.of);
	else
		set_addresses(l, h, &at, all);
}

/* The error of a failed lookup stays while the next lookup is in flight. */
static void resolve_new(struct resolver *l, struct conf_host *h, const struct addr_spec *ask)
{
	char where[128], *why = NULL;
	struct args w = { .where = where, .retry_until = l->retry_until,
			  .why = l->wait ? NULL : &why };
	struct addr at = { .len = 0 };

	snprintf(where, sizeof(where), "%s:%u: ", text_name(l->conf->path), h->line);
	if (addr_find(&w, ask, &at)) {
		h->pending = false;
		set_error(l, h, h->line, "%s", why ? why : "the address cannot be resolved");
	} else if (at.len) {
		h->pending = false;
		h->at = at;
		l->changed = true;
		clear_error(h);
	} else if (!h->why) {
		h->pending = true;
		set_error(l, h, h->line, "\"%s\" is still being resolved", h->text);
	}
	free(why);
}

/*
 * @local: the local addresses if @h may be this host, else NULL. Only the first lookup waits for a
 * moment: other hosts would take repeated waits for stalls of this host.
 */
static void resolve_one(struct resolver *l, struct conf_host *h, const char *key, in_port_t port,
			const struct ifaddr_list *local)
{
	struct addr_list all = { .count = 0 };
	struct addr_spec ask = {
		.key = key, .text = h->text, .port = port, .local = local, .nowait = h->why,
	};

	if (h->at.len && h->stale)
		refresh_one(l, h, local, false);
	if (h->at.len || !h->text)
		return;

	if (!l->wait) {
		ask.later = &h->lookup;
		ask.all = &all;
	}
	resolve_new(l, h, &ask);
	set_addresses(l, h, &h->at, all);
}

/* Moves the host at @from to the front of the list @to. */
static void move_host(struct conf_host **from, struct conf_host **to)
{
	struct conf_host *host = *from;

	*from = host->next;
	host->next = *to;
	host->stale = false;
	*to = host;
}

/*
 * This host
 */

static bool is_local(const struct resolver *l, const struct conf_host *h)
{
	return is_local_addr(l, &h->at);
}

static bool is_self(const struct resolver *l, const struct conf_ring *ring,
		    const struct conf_host *h)
{
	const struct conf_host *self = &ring->self;

	if (self->node)
		return h->node == self->node && h->at.len;
	return is_local(l, h) || (h->at.len && addr_same(&h->at, &self->at));
}

/* The peer is this host. A "listen" option overrides the peer's address. */
static void adopt_peer_as_self(struct resolver *l, struct conf_ring *ring, struct conf_host **at)
{
	const struct conf_host *host = *at;
	struct conf_host *self = &ring->self;
	bool by_address = !self->node;

	self->node = host->node;
	if (!self->text) {
		self->text = host->text;
		self->at = host->at;
		self->line = host->line;
		ring->found = true;
	}
	clear_error(self);
	l->changed = true;

	if (by_address)
		move_host(at, &ring->own_peer);
	else
		conf_del_host(at);
}

/* An outdated name can have the address that this host has taken over from another one. */
static void review_identity(struct resolver *l, struct conf_ring *ring)
{
	struct conf_host *own = ring->own_peer, *self = &ring->self;
	struct addr was = own->at;

	refresh_one(l, own, &l->local, false);
	if (addr_same(&was, &own->at) || is_local(l, own))
		return;

	move_host(&ring->own_peer, &ring->peers);
	self->node = 0;
	if (!ring->found)
		return;

	resolve_cancel(&self->lookup);
	self->text = NULL;
	self->at.len = 0;
	ring->found = false;
}

/* Formats "10.0.0.1:7700, host-b:7700 (10.0.0.2)", truncated if necessary. */
static void list_hosts(char text[LIST_SIZE], const struct conf_host *h)
{
	char host[NI_MAXHOST] = "";
	size_t len = 0;

	strcpy(text, "none");
	for (; h && len < LIST_SIZE; h = h->next) {
		getnameinfo(&h->at.any, h->at.len, host, sizeof(host), NULL, 0, NI_NUMERICHOST);
		len += snprintf(text + len, LIST_SIZE - len, strstr(h->text, host) ? "%s%s" :
				"%s%s (%s)", len ? ", " : "", h->text, host);
	}
	if (len >= LIST_SIZE)
		strcpy(text + LIST_SIZE - 4, "...");
}

static void report_no_self(struct resolver *l, struct conf_ring *ring)
{
	char hosts[LIST_SIZE], *local;

	if (ring->self.node) {
		set_error(l, &ring->self, ring->line,
			  "node %u has no address; add \"listen ADDR:PORT\" to this line, or add the line \"peer %s node %u addr ADDR:PORT\"",
			  ring->self.node, ring->name, ring->self.node);
		return;
	}
	local = ifaddr_text(&l->local);
	list_hosts(hosts, ring->peers);
	set_error(l, &ring->self, ring->line,
		  "no peer of ring \"%s\" has an address of this host (peers: %s; this host: %s)",
		  ring->name, hosts, local);
	free(local);
	l->may_come = true;
}

/* An unlisted host may join. But while a name is unresolved, that name may be this host. */
static void await_self(struct resolver *l, struct conf_ring *ring)
{
	const struct conf_host *h = ring->peers;

	while (h && (h->at.len || (ring->self.node && ring->self.node != h->node)))
		h = h->next;
	if (h)
		set_error(l, &ring->self, h->line, "%s", h->why);
	else if (ring->open)
		l->is_new = true;
	else
		report_no_self(l, ring);
}

static void find_self(struct resolver *l, struct conf_ring *ring)
{
	struct conf_host **at, **found = NULL;

	for (at = &ring->peers; *at; at = &(*at)->next) {
		if (!is_self(l, ring, *at))
			continue;
		if (found) {
			set_error(l, &ring->self, (*at)->line,
				  "this host has the addresses of two peers, %s and %s (line %u); add \"node ID\" to the \"ring\" line",
				  (*at)->text, (*found)->text, (*found)->line);
			return;
		}
		found = at;
	}
	if (found)
		adopt_peer_as_self(l, ring, found);
	else
		await_self(l, ring);
}

/* Listens on [::] instead of 0.0.0.0 if a peer uses IPv6. That socket accepts IPv4, too. */
static void widen(struct conf_ring *ring)
{
	const struct conf_host *h = ring->peers ? ring->peers : ring->joins;
	struct addr *at = &ring->self.at;

	while (h && (!h->at.len || h->at.any.sa_family == AF_INET))
		h = h->next;
	if (h && at->len && at->any.sa_family == AF_INET && addr_is_any(at)) {
		in_port_t port = addr_port(at);

		addr_set_v6(at, in6addr_any, 0);
		addr_set_port(at, port);
	}
}

/*
 * Rings
 */

/* A host that listens on all addresses needs no new one. */
static void refresh_self(struct resolver *l, struct conf_host *self)
{
	if (self->stale && self->text && self->at.len && !is_local(l, self))
		refresh_one(l, self, &l->local, true);
}

static void resolve_peers(struct resolver *l, struct conf_ring *ring)
{
	struct conf_host *self = &ring->self, *h;
	bool known = self->node && self->text;

	l->may_come = false;
	l->is_new = false;
	if (self->at.len)
		refresh_self(l, self);
	else
		resolve_one(l, self, "listen", htons(CONF_DEFAULT_PORT), NULL);
	for (h = ring->peers; h; h = h->next)
		resolve_one(l, h, "addr", htons(CONF_DEFAULT_PORT),
			    known || (self->node && self->node != h->node) ? NULL : &l->local);
	if (!known)
		find_self(l, ring);
}

/*
 * The file has no address for a joining host, so it listens on the port of the hosts that it joins.
 * It waits while a name is being resolved, which may be its own, and while it has no host to ask.
 */
static void join_anywhere(struct resolver *l, struct conf_ring *ring)
{
	const struct conf_host *h = ring->joins, *pending = ring->joins;
	struct addr *self = &ring->self.at;

	while (pending && !pending->pending)
		pending = pending->next;
	while (h && !h->at.len)
		h = h->next;
	if (pending || (!h && ring->joins && !ring->announce)) {
		set_error(l, &ring->self, ring->line, "%s",
			  pending ? pending->why : ring->joins->why);
		return;
	}
	addr_set_v4(self, (struct in_addr){ INADDR_ANY });
	addr_set_port(self, h ? addr_port(&h->at) : htons(CONF_DEFAULT_PORT));
	clear_error(&ring->self);
	l->changed = true;
}

/* All hosts have the same file, so the "join" list may contain this host. */
static void resolve_joins(struct resolver *l, struct conf_ring *ring)
{
	struct addr *self = &ring->self.at;
	in_port_t port = self->len ? addr_port(self) : htons(CONF_DEFAULT_PORT);
	struct conf_host **at = &ring->joins;

	while (*at) {
		resolve_one(l, *at, "join", port, &l->local);
		if (!is_local(l, *at) || (*at)->several) {
			at = &(*at)->next;
			continue;
		}
		if (!self->len)
			*self = (*at)->at;
		if (!ring->peers && !ring->self.node) {
			ring->self.node = (*at)->node;
			ring->positional = true;
		}
		move_host(at, &ring->own_joins);
		l->changed = true;
	}
	if (!self->len && l->is_new)
		join_anywhere(l, ring);
}

/* A host that has lost the address from its "join" entry takes the entry's new one. */
static void refresh_own_joins(struct resolver *l, struct conf_ring *ring)
{
	struct conf_host *self = &ring->self, *h;

	for (h = ring->own_joins; h; h = h->next) {
		if (h->stale)
			refresh_one(l, h, &l->local, false);
		if (self->text || is_local(l, self) || !is_local(l, h))
			continue;

		self->at = h->at;
		l->changed = true;
	}
}

static void find_pools(const struct resolver *l, struct conf_ring *ring)
{
	const struct conf_host *h;

	ring->pooled = false;
	ring->in_pool = false;

	for (h = ring->own_joins; h; h = h->next)
		ring->pooled |= h->several;
	for (h = ring->joins; h; h = h->next) {
		ring->pooled |= h->several;
		ring->in_pool |= h->several && is_local(l, h);
	}
}

bool conf_resolve(struct conf *f)
{
	struct resolver l = { .conf = f };
	struct conf_ring *ring;

	ifaddr_read(&l.local);
	for (ring = f->first; ring; ring = ring->next) {
		if (!conf_has_ports(ring))
			continue;

		if (ring->own_peer && ring->own_peer->stale)
			review_identity(&l, ring);
		resolve_peers(&l, ring);
		resolve_joins(&l, ring);
		refresh_own_joins(&l, ring);
		find_pools(&l, ring);
		widen(ring);
	}
	ifaddr_free(&l.local);
	return l.changed;
}

/* A blocking lookup has failed, and has logged its error. */
static bool has_failed(const struct conf_ring *ring)
{
	const struct conf_host *h = ring->peers;

	while (h && h->at.len)
		h = h->next;
	return h || (ring->self.text && !ring->self.at.len);
}

int conf_resolve_wait(const struct conf *f, struct conf_ring *ring, __s64 retry_until)
{
	struct resolver l = { .conf = f, .retry_until = retry_until, .wait = true };
	struct args w = { .where = "", .retry_until = retry_until };
	bool noticed = false;

	if (!conf_is_network(ring))
		return STATUS_OK;
	do {
		ifaddr_read(&l.local);
		resolve_peers(&l, ring);
		if (has_failed(ring))
			break;
	} while (l.may_come && addr_wait_more(&w, &noticed, text_name(f->path), ring->self.why));
	ifaddr_free(&l.local);
	widen(ring);
	if (has_failed(ring))
		return STATUS_USAGE;
	if (!ring->self.at.len)
		return conf_reject(f->path, ring->self.line, "%s", ring->self.why);
	return STATUS_OK;
}
