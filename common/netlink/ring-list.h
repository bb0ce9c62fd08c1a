/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lists of rings and peers, from a configuration file or from the kernel
 *
 * Both kinds hold netlink nests: an "add" request and a "show" reply have the same attributes.
 */
#ifndef COMMON_NETLINK_RING_LIST_H
#define COMMON_NETLINK_RING_LIST_H

#include <stddef.h>
#include <linux/dmring.h>

#include "common/util/alloc.h"
#include "attr.h"
#include "queue-groups.h"
#include "reservations.h"

struct nl;

/**
 * struct peer - another host of a ring
 * @next: list link
 * @nest: its DMRING_A_PEER
 * @node: its node ID
 * @line: line in the configuration file, or 0
 */
struct peer {
	struct peer *next;
	struct nlattr *nest;
	__u32 node;
	unsigned int line;
};

/**
 * struct ring - a ring and its peers
 * @next: list link
 * @name: its name
 * @nest: its DMRING_A_RING, or NULL if only peers are known
 * @peers: list of its peers
 * @last: tail pointer of @peers
 * @reserved: its reserved service names, by source
 * @groups: the bindings of its queue groups, by source
 * @hosts: for a desired ring, the number of hosts that its default log must suit
 * @sources: for a desired ring, one bit for each source that must match @reserved and @groups
 * @line: line in the configuration file, or 0
 * @managed: ringd manages the ring, so it is neither created nor deleted here
 * @found: the listen address was derived from this host's identity, not set in the file
 */
struct ring {
	struct ring *next;
	char *name;
	struct nlattr *nest;
	struct peer *peers;
	struct peer **last;
	struct reservations reserved[__DMRING_RESERVED_BY_MAX];
	struct bindings groups[__DMRING_RESERVED_BY_MAX];
	unsigned int hosts;
	unsigned int sources;
	unsigned int line;
	bool managed;
	bool found;
};

/* A list in insertion order; initialize with zeros */
struct rings {
	struct ring *first;
	struct ring *last;
	void *names;	/* tsearch() index */
};

/**
 * struct ring_health - the current state of a ring
 * @state: enum dmring_ring_state
 * @why: why the ring is not connected or is stalled; "" if it is healthy
 */
struct ring_health {
	int state;
	char why[DMRING_WHY_SIZE];
};

/* Returns the ring with this name, or NULL. */
struct ring *rings_find(const struct rings *r, const char *name);

/* Like rings_find(), but appends a new ring if there is none. */
struct ring *rings_get(struct rings *r, const char *name);

/* Appends a peer with a copy of @nest. */
struct peer *rings_add_peer(struct ring *ring, const struct nlattr *nest, unsigned int line);

/* Returns the peer with this node ID, or NULL. */
struct peer *rings_find_peer(const struct ring *ring, __u32 node);

/* Adds a DMRING_A_RESERVATION or _QUEUE_GROUP to its ring, if the struct rings @r has that. */
void rings_add_declaration(const struct nlattr *nest, void *r);

void rings_free(struct rings *r);

/* Reads this network namespace's rings with all their parts. Returns an enum exit_status. */
int rings_read(struct rings *r);

/* Queries the kernel over @nl, or a temporary connection if NULL. Returns an enum exit_status. */
int rings_get_state(struct nl *nl, const char *ring, struct ring_health *now);

#endif /* COMMON_NETLINK_RING_LIST_H */
