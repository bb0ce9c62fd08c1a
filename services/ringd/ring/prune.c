// SPDX-License-Identifier: GPL-2.0-or-later
/* Removal of hosts that the configuration file does not list */
#include <errno.h>

#include "core/coordinator.h"
#include "ring.h"

/* Longer than the maximum flap damping, because a forgotten host loses its damping state */
#define FORGET_AFTER	(600000 * DMRING_NS_PER_MS)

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

/* A live host has a vote and messages in flight, so it must leave through a view change. */
static void remove_unlisted(struct managed_ring *mr, struct host *host)
{
	u32 node = host->contact.node;
	u16 i = roster_index(mr->c, node);

	/* With quorum majority, only a view change takes a vote away, never one host's file. */
	if (voters_has(&mr->c->votes.disk.voters, node))
		host->must_leave = true;
	else if (coordinator_remove(mr->c, node) != -EBUSY ||
		 (mr->c->known[i].r.leaves && !votes_has(&mr->c->votes, node)))
		drop(mr, node);
	else
		host->must_leave = true;
}

static bool can_forget(struct managed_ring *mr, u16 i)
{
	const struct coordinator *c = mr->c;
	const struct host *host;

	if (roster_needs(c, i) ||
	    (c->count < c->capacity && c->now - c->known[i].missing_since < FORGET_AFTER))
		return false;
	host = hosts_find(&mr->hosts, c->known[i].node);
	return !host || !host->listed;
}

void prune_hosts(struct managed_ring *mr)
{
	u16 i;

	for (i = mr->hosts.count; i--;)
		if (mr->hosts.of[i].retired)
			drop(mr, mr->hosts.of[i].contact.node);
		else if (!mr->hosts.of[i].listed && !mr->open)
			remove_unlisted(mr, &mr->hosts.of[i]);
	for (i = mr->c->count; i--;)
		if (can_forget(mr, i) && drop(mr, mr->c->known[i].node))
			roster_forget(mr->c, i);
}
