// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The search for the configured hosts that do not answer
 *
 * A seed, which is a host in the "join" list, may return without state and at another address. It
 * then knows no other host, so the running hosts must find it before it founds a ring of its own.
 */
#include "common/netlink/rtnl.h"
#include "registry.h"

/**
 * struct search - one round for one ring
 * @mr: the ring
 * @local: this host's addresses
 * @relist: a seed has answered under a node ID that is not listed yet
 */
struct search {
	struct managed_ring *mr;
	struct ifaddr_list local;
	bool relist;
};

/* The result borrows from @h. A numeric address has no list. */
static struct addr_list addresses_of(struct conf_host *h)
{
	if (h->all.count)
		return h->all;
	return (struct addr_list){ h->at.len && !addr_is_any(&h->at), &h->at };
}

/*
 * A replacement at the same address has another MAC address, and no reason to send anything. The
 * kernel would keep sending to the old MAC address for up to a minute.
 */
static void forget_mac_address(struct managed_ring *mr, const struct addr *at)
{
	char text[ADDR_TEXT_SIZE];
	struct netlink n = { 0 };
	int err = netlink_open(&n, NETLINK_ROUTE);

	if (!err)
		err = rtnl_forget_neighbour(&n, at);
	netlink_close(&n);

	if (!err || !mr->founds_alone || err == mr->last_error[ERROR_NEIGHBOUR])
		return;
	mr->last_error[ERROR_NEIGHBOUR] = err;
	log_ring(mr->name,
		 "cannot refresh the MAC address of %s: %s; a replacement there may be found late, so use \"bootstrap manual\"",
		 addr_text(at, text), strerror(-err));
}

static void search_seed(struct search *s, struct conf_host *seed)
{
	struct addr_list all = addresses_of(seed);
	const struct host *host;
	const struct addr *at;

	for (at = all.of; at < all.of + all.count; at++) {
		if (ifaddr_has(&s->local, at))
			continue;

		host = hosts_at(&s->mr->hosts, at);
		if (host && !host->contact.silent) {
			s->relist |= !host->listed && !seed->several;
			continue;
		}

		seed->stale = true;
		if (s->mr->c->votes.disk.cluster_id && !s->mr->c->founding.manual)
			forget_mac_address(s->mr, at);
		transport_announce(&s->mr->transport, at);
	}
}

/* The coordinator itself keeps trying the peer's last address. */
static void search_peer(struct managed_ring *mr, struct conf_host *peer)
{
	const struct host *host = hosts_find(&mr->hosts, peer->node);
	struct addr_list all = addresses_of(peer);
	const struct addr *at;

	if (ring_hears(mr, peer->node))
		return;

	peer->stale = true;
	for (at = all.of; host && at < all.of + all.count; at++)
		if (!addr_same_unmapped(at, &host->contact.at))
			transport_announce(&mr->transport, at);
}

/* An unlisted host loses its address when its replacement answers there. */
static void note_silent_hosts(struct managed_ring *mr)
{
	struct hosts *h = &mr->hosts;
	struct host *host;

	for (host = h->of; host < h->of + h->count; host++)
		host->contact.silent = !ring_hears(mr, host->contact.node);

	for (host = h->of; host < h->of + h->count; host++) {
		if (host->listed || !host->contact.silent || !host->contact.at.len ||
		    hosts_at(h, &host->contact.at)->contact.silent)
			continue;

		host->contact.at.len = 0;
		host->configured.len = 0;
		host->in_kernel.len = 0;
	}
}

bool search_hosts(struct managed_ring *mr, struct conf_ring *conf)
{
	struct search s = { .mr = mr };
	struct conf_host *h;
	bool relist;

	note_silent_hosts(mr);
	join_repeat_hosts(mr);

	for (h = conf->peers; h; h = h->next)
		search_peer(mr, h);
	if (!conf->joins && !conf->own_joins)
		return false;

	ifaddr_read(&s.local);
	for (h = conf->joins; h; h = h->next)
		search_seed(&s, h);
	relist = s.relist && !conf->peers;

	for (h = conf->own_joins; h; h = h->next)
		search_seed(&s, h);
	ifaddr_free(&s.local);
	return relist;
}

static void mark_stale(struct conf_host *h)
{
	for (; h; h = h->next)
		h->stale = true;
}

void search_all_seeds(struct conf_ring *conf)
{
	mark_stale(conf->joins);
	mark_stale(conf->own_joins);
}

void search_self(struct conf_ring *conf)
{
	search_all_seeds(conf);
	mark_stale(conf->peers);
	mark_stale(conf->own_peer);
}

static bool has_lookup(const struct conf_host *h)
{
	while (h && !h->lookup)
		h = h->next;
	return h;
}

bool search_is_resolving(const struct conf *file)
{
	const struct conf_ring *conf;

	for (conf = file->first; conf; conf = conf->next)
		if (has_lookup(conf->joins) || has_lookup(conf->own_joins) ||
		    has_lookup(conf->peers) || has_lookup(conf->own_peer) || conf->self.lookup)
			return true;
	return false;
}
