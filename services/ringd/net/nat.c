// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The address of a host behind a port mapping
 *
 * A NAT may give the host's datagrams any source port. Replies to that port arrive, but connections
 * do not. So links keep the address that they had, until probes show that another one is needed.
 */
#include "hosts.h"

#define CANDIDATES	3

static in_port_t private_port(const struct host *host)
{
	return roaming_private_port(host->contact.claimed, &host->contact.at);
}

static struct addr source_with_port(const struct host *host, in_port_t port)
{
	struct addr at = host->contact.at;

	addr_set_port(&at, port);
	return at;
}

void nat_update(struct hosts *h)
{
	struct host *host;

	for (host = h->of; host < h->of + h->count; host++) {
		in_port_t port = private_port(host);

		if (!port)
			host->mapped.len = 0;
		else if (h->inside)	/* no NAT changes a port inside the tunnel */
			host->mapped = source_with_port(host, port);
		else if (!host->mapped.len)
			host->mapped = host->in_kernel.len ? host->in_kernel : host->contact.at;
	}
}

static unsigned int find(const struct addr_list *list, const struct addr *at)
{
	unsigned int i = 0;

	while (i < list->count && !addr_same_unmapped(&list->of[i], at))
		i++;
	return i;
}

static void add(struct addr_list *list, struct addr at)
{
	if (find(list, &at) == list->count)
		list->of[list->count++] = at;
}

/* The private port is only a guess: on a shared public address, it may lead to another host. */
static struct addr next_candidate(const struct host *host)
{
	struct addr candidates[CANDIDATES];
	struct addr_list list = { .of = candidates };
	unsigned int next;

	if (host->configured.len) {
		add(&list, source_with_port(host, addr_port(&host->configured)));
		add(&list, host->configured);
	}
	add(&list, host->contact.at);
	if (!host->configured.len)
		add(&list, source_with_port(host, private_port(host)));

	next = find(&list, &host->mapped) + 1;
	return candidates[next < list.count ? next : 0];
}

void nat_note_probe(const struct hosts *h, struct host *host, enum probe_result result)
{
	if (h->inside || !private_port(host) || host->mapped_at == host->contact.restarts)
		return;

	if (result == PROBE_OK)
		host->mapped_at = host->contact.restarts;
	else if (result == PROBE_TIMEOUT || result == PROBE_REFUSED)
		host->mapped = next_candidate(host);
}
