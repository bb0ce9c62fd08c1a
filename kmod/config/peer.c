// SPDX-License-Identifier: GPL-2.0-only
/*
 * Adding, changing and removing the peers of a ring: the other hosts and their addresses.
 *
 * Locking: each command takes ring->conf, and keeps it while the ring's thread applies the change.
 */
#include <linux/in.h>
#include <linux/in6.h>

#include "config.h"
#include "thread/thread.h"
#include "util/report.h"

static bool same_addr(const struct sockaddr_storage *a, const struct sockaddr_storage *b)
{
	const struct sockaddr_in *a4 = (void *)a, *b4 = (void *)b;
	const struct sockaddr_in6 *a6 = (void *)a, *b6 = (void *)b;

	if (a->ss_family != b->ss_family)
		return false;
	if (a->ss_family == AF_INET)
		return a4->sin_port == b4->sin_port && a4->sin_addr.s_addr == b4->sin_addr.s_addr;
	return a6->sin6_port == b6->sin6_port && a6->sin6_scope_id == b6->sin6_scope_id &&
	       !memcmp(&a6->sin6_addr, &b6->sin6_addr, sizeof(a6->sin6_addr));
}

/* May @peer be added? @was is the existing entry that it replaces, or NULL. */
static int check_peer(struct dmring_ring *ring, const struct dmring_peer *peer,
		      const struct dmring_peer *was, struct netlink_ext_ack *extack)
{
	u32 i, node = peer->node;

	lockdep_assert_held(&ring->conf);
	if (ring->cfg.scope != DMRING_SCOPE_NETWORK) {
		dmring_extack(extack, "ring \"%s\" has scope machine: it has no peers",
			      ring->cfg.name);
		return -EOPNOTSUPP;
	}
	if (!node || node == ring->cfg.node) {
		dmring_extack(extack, node ? "node %u is this host and cannot be its own peer" :
			      "invalid node ID %u: node IDs start at 1", node);
		return -EINVAL;
	}
	for (i = 0; i < ring->links.peer_count; i++) {
		if (&ring->links.peers[i] == was)
			continue;
		if (ring->links.peers[i].node == node) {
			dmring_extack(extack, "node %u is already a peer", node);
			return -EEXIST;
		}
		if (same_addr(&ring->links.peers[i].addr, &peer->addr)) {
			dmring_extack(extack,
				      "node %u has that address already; each peer needs its own",
				      ring->links.peers[i].node);
			return -EADDRINUSE;
		}
	}
	if (same_addr(&ring->cfg.listen, &peer->addr)) {
		dmring_extack(extack, "a peer cannot use this host's own address");
		return -EADDRINUSE;
	}
	if (!was && ring->links.peer_count == DMRING_HOSTS_MAX - 1) {
		dmring_extack(extack, "cannot add a peer: a ring has at most %u hosts",
			      DMRING_HOSTS_MAX);
		return -EUSERS;
	}
	return 0;
}

static int peer_append(struct dmring_ring *ring, const struct dmring_peer *peer,
		       struct netlink_ext_ack *extack)
{
	int err = check_peer(ring, peer, NULL, extack);

	if (err)
		return err;
	ring->links.peers[ring->links.peer_count++] = *peer;
	err = dmring_thread_config(ring, NULL, extack);
	if (err)
		ring->links.peer_count--;
	return err;
}

static struct dmring_peer *find_peer(struct dmring_ring *ring, u32 node,
				     struct netlink_ext_ack *extack)
{
	u32 i;

	for (i = 0; i < ring->links.peer_count; i++)
		if (ring->links.peers[i].node == node)
			return &ring->links.peers[i];
	dmring_extack(extack, "ring \"%s\" has no peer with node ID %u", ring->cfg.name, node);
	return NULL;
}

static int peer_replace(struct dmring_ring *ring, const struct dmring_peer *peer,
			struct netlink_ext_ack *extack)
{
	struct dmring_peer *at = find_peer(ring, peer->node, extack), was;
	int err;

	if (!at)
		return -ENOENT;
	err = check_peer(ring, peer, at, extack);
	if (err)
		return err;
	was = *at;
	*at = *peer;
	if (same_addr(&was.addr, &peer->addr) && was.shared == peer->shared)
		return 0;
	err = dmring_thread_config(ring, NULL, extack);
	if (err)
		*at = was;
	return err;
}

static int peer_remove(struct dmring_ring *ring, u32 node, struct netlink_ext_ack *extack)
{
	struct dmring_peer *at = find_peer(ring, node, extack), gone;
	int err;

	if (!at)
		return -ENOENT;
	gone = *at;
	*at = ring->links.peers[--ring->links.peer_count];
	err = dmring_thread_config(ring, NULL, extack);
	if (err)
		ring->links.peers[ring->links.peer_count++] = gone;
	return err;
}

int dmring_peer_change(struct dmring_ring *ring, u8 what, const struct dmring_peer *peer,
		       struct netlink_ext_ack *extack)
{
	struct dmring_ntf_info info = { .what = what, .node = peer->node };
	int err;

	mutex_lock(&ring->conf);
	if (what == DMRING_NTF_PEER_ADD)
		err = peer_append(ring, peer, extack);
	else if (what == DMRING_NTF_PEER_SET)
		err = peer_replace(ring, peer, extack);
	else
		err = peer_remove(ring, peer->node, extack);
	mutex_unlock(&ring->conf);
	if (!err)
		dmring_ring_notify(ring, &info);
	return err;
}
