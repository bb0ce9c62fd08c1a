// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Lists of the rings, hosts and tables of a parsed dmring.conf
 */
#include <search.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <libmnl/libmnl.h>
#include <linux/dmring_netlink.h>

#include "config.h"
#include "common/util/files.h"
#include "common/netlink/ring-list.h"

bool conf_is_managed(const struct conf_ring *ring)
{
	return ring->key || ring->open || ring->continues || ring->majority || ring->functions ||
	       ring->like || ring->manual_bootstrap;
}

bool conf_is_network(const struct conf_ring *ring)
{
	const struct nlattr *scope = attr_find(ring->nest, DMRING_A_RING_SCOPE);

	return scope && mnl_attr_get_u8(scope) == DMRING_SCOPE_NETWORK;
}

bool conf_is_ordered(const struct conf_ring *ring)
{
	const struct nlattr *order = attr_find(ring->nest, DMRING_A_RING_ORDER);

	return order && mnl_attr_get_u8(order) != DMRING_ORDER_FIFO;
}

bool conf_has_ports(const struct conf_ring *ring)
{
	return conf_is_network(ring) && !(attr_ring_flags(ring->nest) & DMRING_RING_NO_LISTENER);
}

bool conf_has_tls(const struct conf_ring *ring)
{
	return attr_ring_flags(ring->nest) & DMRING_RING_TLS;
}

bool conf_has_tunnel(const struct conf_ring *ring)
{
	return conf_has_ports(ring) && ring->key && !ring->dev && !conf_has_tls(ring) &&
	       !(attr_ring_flags(ring->nest) & DMRING_RING_INSECURE);
}

int conf_reject(const char *path, unsigned int line, const char *fmt, ...)
{
	char text[512];
	va_list args;

	va_start(args, fmt);
	vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	return log_err("%s:%u: %s; the configuration was not applied", text_name(path), line, text);
}

/*
 * Lists
 */

static int compare(const void *a, const void *b)
{
	return strcmp(((const struct conf_ring *)a)->name, ((const struct conf_ring *)b)->name);
}

const struct conf_ring *conf_find_ring(const struct conf *f, const char *name)
{
	const struct conf_ring key = { .name = name };
	struct conf_ring **at = tfind(&key, &f->names, compare);

	return at ? *at : NULL;
}

struct conf_ring *conf_get_ring(struct conf *f, const char *name)
{
	struct conf_ring *ring = must_alloc(sizeof(*ring)), **at;

	ring->name = name;
	at = tsearch(ring, &f->names, compare);
	if (!at)
		exit(log_err("cannot parse the configuration: out of memory"));
	if (*at != ring) {
		free(ring);
		return *at;
	}
	if (f->last)
		f->last->next = ring;
	else
		f->first = ring;
	f->last = ring;
	return ring;
}

void conf_add_host(struct conf_host **list, __u32 node, const char *text, unsigned int line)
{
	struct conf_host *host = must_alloc(sizeof(*host));

	host->node = node;
	host->text = text;
	host->line = line;
	while (*list)
		list = &(*list)->next;
	*list = host;
}

void conf_del_host(struct conf_host **at)
{
	struct conf_host *host = *at;

	*at = host->next;
	resolve_cancel(&host->lookup);
	free(host->all.of);
	free(host->why);
	free(host);
}

const struct conf_table *conf_find_table(const struct conf *f, const char *name)
{
	const struct conf_table *table = f->tables;

	while (table && strcmp(table->name, name))
		table = table->next;
	return table;
}

void conf_free(struct conf *f)
{
	struct conf_table *table;
	struct conf_ring *ring;

	while ((table = f->tables)) {
		f->tables = table->next;
		free(table);
	}
	while ((ring = f->first)) {
		f->first = ring->next;
		tdelete(ring, &f->names, compare);
		while (ring->joins)
			conf_del_host(&ring->joins);
		while (ring->peers)
			conf_del_host(&ring->peers);
		while (ring->own_joins)
			conf_del_host(&ring->own_joins);
		if (ring->own_peer)
			conf_del_host(&ring->own_peer);

		resolve_cancel(&ring->self.lookup);
		free(ring->self.all.of);
		free(ring->self.why);
		reservations_free(&ring->reserved);
		bindings_free(&ring->groups);
		free(ring->nest);
		free(ring);
	}
	conf_ending_free(&f->ending);
	free(f->text);
	*f = (struct conf){ 0 };
}

unsigned int conf_count_hosts(const struct conf_ring *ring)
{
	const struct conf_host *h;
	unsigned int count = 1;

	for (h = ring->peers ?: ring->joins; h; h = h->next)
		count++;

	/* Only an open ring has hosts that the file does not list. */
	return ring->open && ring->seen_hosts > count ? ring->seen_hosts : count;
}
