// SPDX-License-Identifier: GPL-2.0-or-later
/* Removal of hosts that the configuration file does not list, and of stale addresses */
#include <errno.h>

#include "core/coordinator.h"
#include "ring.h"

/* Longer than the maximum flap damping, because a forgotten host loses its damping state */
#define FORGET_AFTER	(600000 * DMRING_NS_PER_MS)
/* Each known host slows the reports down, so only this many absent ones are kept. */
#define ABSENT_MAX	16
#define DISCARD_PORT	9

/*
 * Returns false if the ring must keep the host. A follower may need longer to remove it, and uses
 * this ring's datagrams and tunnel for that. In an open ring, a retired host could not return.
 */
static bool drop(struct managed_ring *mr, u32 node)
{
	struct host *host = hosts_find(&mr->hosts, node);
	bool needed = share_needs_host(mr, node);

	if (!host)
		return true;
	if (needed && mr->open)
		return false;
	if (!host->retired && kernel_peer_do(&mr->daemon->kernel, DMRING_CMD_PEER_DEL, mr->name,
					     node, NULL, false) == -EBUSY)
		return false;
	host->retired = needed;
	if (needed)
		return true;
	hosts_drop(&mr->hosts, node);
	transport_renew_nonce(&mr->transport);
	mr->secure->stale = true;
	return true;
}

/* A live host has a vote and messages in flight, so it stays until it has left; see leave.c. */
static void remove_unlisted(struct managed_ring *mr, u32 node)
{
	u16 i = roster_index(mr->c, node);

	/* With quorum majority, only a view change takes a vote away, never one host's file. */
	if (voters_has(&mr->c->votes.disk.voters, node))
		return;

	if (coordinator_remove(mr->c, node) != -EBUSY ||
	    (mr->c->known[i].r.leaves && !votes_has(&mr->c->votes, node)))
		drop(mr, node);
}

static bool is_listed(struct managed_ring *mr, u32 node)
{
	const struct host *host = hosts_find(&mr->hosts, node);

	return host && host->listed;
}

/* The host is missing, and nothing depends on it. */
static bool is_absent(struct managed_ring *mr, u16 i)
{
	const struct known_host *k = &mr->c->known[i];

	return !roster_needs(mr->c, i) && !founding_knows_ring_from(mr->c, k) &&
	       !is_listed(mr, k->node);
}

/* The number of absent hosts that went missing at @since or later */
static u16 count_absent(struct managed_ring *mr, u64 since)
{
	u16 i, n = 0;

	for (i = 0; i < mr->c->count; i++)
		n += mr->c->known[i].missing_since >= since && is_absent(mr, i);
	return n;
}

/* A base ring cannot drop a host that its follower keeps, so followers adopt its choice. */
static bool is_surplus(struct managed_ring *mr, u32 node)
{
	u16 i = roster_index(mr->c, node);

	if (i == mr->c->count || !is_absent(mr, i))
		return false;
	if (mr->base && is_surplus(mr->base, node))
		return true;

	return count_absent(mr, mr->c->known[i].missing_since) > ABSENT_MAX;
}

static bool can_forget(struct managed_ring *mr, u16 i)
{
	const struct coordinator *c = mr->c;
	const struct known_host *k = &c->known[i];
	const struct host *host;

	if (!is_absent(mr, i))
		return false;

	/* This was a position in the "join" list that no host has taken. */
	host = hosts_find(&mr->hosts, k->node);
	if (c->cfg.no_peers && !k->heard_at && (!host || !hosts_addr(host)->len))
		return true;

	return c->count == c->capacity || c->now - k->missing_since >= FORGET_AFTER ||
	       is_surplus(mr, k->node);
}

void prune_hosts(struct managed_ring *mr)
{
	u16 i;

	for (i = mr->hosts.count; i--;)
		if (mr->hosts.of[i].retired)
			drop(mr, mr->hosts.of[i].contact.node);
		else if (!mr->hosts.of[i].listed && !mr->open)
			remove_unlisted(mr, mr->hosts.of[i].contact.node);

	for (i = mr->c->count; i--;)
		if (can_forget(mr, i) && drop(mr, mr->c->known[i].node))
			roster_forget(mr->c, i);
}

/* An address that a host needs, and the node ID of the peer that has it in the kernel, or 0 */
struct claim {
	struct addr at;
	u32 holder;
};

static void find_holder(const struct kernel_peer *peer, void *arg)
{
	struct claim *claim = arg;

	if (addr_same(&peer->at, &claim->at))
		claim->holder = peer->node;
}

/* The kernel keeps a peer while it is in the view, so that peer gets a port that serves nothing. */
static void take_address(struct managed_ring *mr, struct claim *claim)
{
	struct kernel *k = &mr->daemon->kernel;

	addr_set_port(&claim->at, htons(DISCARD_PORT));
	if (kernel_peer_do(k, DMRING_CMD_PEER_DEL, mr->name, claim->holder, NULL, false) == -EBUSY)
		kernel_peer_do(k, DMRING_CMD_PEER_SET, mr->name, claim->holder, &claim->at, false);
}

static void give_address_to(struct managed_ring *mr, struct host *host)
{
	struct claim claim = { .at = hosts_link_addr(&mr->hosts, host) };
	struct host *holder;

	if (kernel_peers(&mr->daemon->kernel, mr->name, find_holder, &claim) || !claim.holder)
		return;
	holder = hosts_find(&mr->hosts, claim.holder);
	if (holder && ring_hears(mr, claim.holder) &&
	    addr_same(hosts_addr(holder), hosts_addr(host)))
		return;
	take_address(mr, &claim);
	/* Only the kernel knows a host that left the file before this ringd started. */
	if (holder)
		holder->in_kernel.len = 0;
	/* In the next hosts_sync_kernel(), a holder with a lower node ID would come first. */
	hosts_sync_one(&mr->hosts, host, &mr->daemon->kernel, mr->name);
}

void prune_addresses(struct managed_ring *mr)
{
	struct host *host;

	for (host = mr->hosts.of; host < mr->hosts.of + mr->hosts.count; host++)
		if (ring_hears(mr, host->contact.node) && !host->retired &&
		    !addr_same(hosts_addr(host), &host->in_kernel))
			give_address_to(mr, host);
}
