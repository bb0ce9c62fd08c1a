// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Lists of rings and peers, and queries of the rings in the kernel
 */
#include <errno.h>
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include <libmnl/libmnl.h>
#include <linux/dmring_netlink.h>

#include "common/util/log.h"
#include "genl.h"
#include "ring-list.h"

/*
 * Lists
 */

static int compare(const void *a, const void *b)
{
	return strcmp(((const struct ring *)a)->name, ((const struct ring *)b)->name);
}

struct ring *rings_find(const struct rings *r, const char *name)
{
	const struct ring key = { .name = (char *)name };
	struct ring **at = tfind(&key, &r->names, compare);

	return at ? *at : NULL;
}

struct ring *rings_get(struct rings *r, const char *name)
{
	struct ring *ring = rings_find(r, name);

	if (ring)
		return ring;
	ring = must_alloc(sizeof(*ring));
	ring->name = strcpy(must_alloc(strlen(name) + 1), name);
	ring->last = &ring->peers;
	if (!tsearch(ring, &r->names, compare))
		exit(log_err("cannot list the rings: out of memory"));
	if (r->last)
		r->last->next = ring;
	else
		r->first = ring;
	r->last = ring;
	return ring;
}

struct peer *rings_add_peer(struct ring *ring, const struct nlattr *nest, unsigned int line)
{
	struct peer *peer = must_alloc(sizeof(*peer));

	peer->nest = attr_copy(nest);
	peer->node = mnl_attr_get_u32(attr_find(nest, DMRING_A_PEER_NODE));
	peer->line = line;
	*ring->last = peer;
	ring->last = &peer->next;
	return peer;
}

struct peer *rings_find_peer(const struct ring *ring, __u32 node)
{
	struct peer *peer = ring->peers;

	while (peer && peer->node != node)
		peer = peer->next;
	return peer;
}

/* The ring that the attribute @type of @nest names, or NULL */
static struct ring *find_ring_of(const struct rings *r, const struct nlattr *nest, __u16 type)
{
	const char *name = attr_find_str(nest, type);

	return name ? rings_find(r, name) : NULL;
}

static void add_reservation(const struct nlattr *nest, const struct rings *r)
{
	const struct nlattr *source = attr_find(nest, DMRING_A_RESERVATION_SOURCE);
	const struct nlattr *uid = attr_find(nest, DMRING_A_RESERVATION_UID);
	const char *service = attr_find_str(nest, DMRING_A_RESERVATION_NAME);
	struct ring *ring = find_ring_of(r, nest, DMRING_A_RESERVATION_RING);

	if (ring && service && uid && source && mnl_attr_get_u8(source) < __DMRING_RESERVED_BY_MAX)
		reservations_add(&ring->reserved[mnl_attr_get_u8(source)], service,
				 mnl_attr_get_u32(uid));
}

static void add_binding(const struct nlattr *nest, const struct rings *r)
{
	const struct nlattr *source = attr_find(nest, DMRING_A_QUEUE_GROUP_SOURCE);
	struct ring *ring = find_ring_of(r, nest, DMRING_A_QUEUE_GROUP_RING);
	struct binding b;

	if (ring && source && mnl_attr_get_u8(source) < __DMRING_RESERVED_BY_MAX &&
	    binding_read(&b, nest))
		bindings_add(&ring->groups[mnl_attr_get_u8(source)], &b);
}

void rings_add_declaration(const struct nlattr *nest, void *r)
{
	if (mnl_attr_get_type(nest) == DMRING_A_QUEUE_GROUP)
		add_binding(nest, r);
	else
		add_reservation(nest, r);
}

static void free_peers(struct ring *ring)
{
	struct peer *peer;

	while ((peer = ring->peers)) {
		ring->peers = peer->next;
		free(peer->nest);
		free(peer);
	}
	ring->last = &ring->peers;
}

void rings_free(struct rings *r)
{
	struct ring *ring;
	int source;

	while ((ring = r->first)) {
		r->first = ring->next;
		tdelete(ring, &r->names, compare);
		free_peers(ring);
		for (source = 0; source < __DMRING_RESERVED_BY_MAX; source++) {
			reservations_free(&ring->reserved[source]);
			bindings_free(&ring->groups[source]);
		}
		free(ring->nest);
		free(ring->name);
		free(ring);
	}
	r->last = NULL;
}

/*
 * Queries
 */

static void restart_rings(void *rings)
{
	rings_free(rings);
}

static void add_ring(const struct nlattr *nest, void *rings)
{
	const char *name = attr_find_str(nest, DMRING_A_RING_NAME);

	if (name && !rings_find(rings, name))
		rings_get(rings, name)->nest = attr_copy(nest);
}

static void restart_peers(void *rings)
{
	struct ring *ring;

	for (ring = ((struct rings *)rings)->first; ring; ring = ring->next)
		free_peers(ring);
}

/* Ignores the peers of rings that were created after the dump of the rings. */
static void add_peer(const struct nlattr *nest, void *rings)
{
	struct ring *ring = find_ring_of(rings, nest, DMRING_A_PEER_RING);

	if (ring && attr_find(nest, DMRING_A_PEER_NODE))
		rings_add_peer(ring, nest, 0);
}

/* Release 1.4 has no queue groups. */
static int read_groups(struct rings *r)
{
	char buf[NL_REQUEST_SIZE];
	struct nl *nl = nl_open();
	int err;

	if (!nl)
		return STATUS_FAILED;

	request_get(buf, DMRING_CMD_QUEUE_GROUP_GET, 0, DMRING_A_QUEUE_GROUP, NULL);
	err = nl_try(nl, (void *)buf, rings_add_declaration, r);
	nl_close(nl);
	if (err && err != -EOPNOTSUPP)
		return log_err("cannot list the queue groups: %s", strerror(-err));
	return STATUS_OK;
}

int rings_read(struct rings *r)
{
	char buf[NL_REQUEST_SIZE];
	int status;

	request_get(buf, DMRING_CMD_RING_GET, 0, DMRING_A_RING, NULL);
	status = nl_dump((void *)buf, add_ring, restart_rings, r);
	if (status)
		return status;

	request_get(buf, DMRING_CMD_PEER_GET, 0, DMRING_A_PEER, NULL);
	status = nl_dump((void *)buf, add_peer, restart_peers, r);
	if (status)
		return status;

	request_get(buf, DMRING_CMD_RESERVATION_GET, 0, DMRING_A_RESERVATION, NULL);
	status = nl_do((void *)buf, rings_add_declaration, r);
	return status ?: read_groups(r);
}

/* Callers look up the state's name. A state that only a newer module has counts as broken. */
static void copy_state(const struct nlattr *ring, void *arg)
{
	struct ring_health *now = arg;
	const struct nlattr *attr;

	mnl_attr_for_each_nested(attr, ring) {
		if (mnl_attr_get_type(attr) == DMRING_A_RING_STATE)
			now->state = MIN(mnl_attr_get_u8(attr), DMRING_RING_BROKEN);
		if (mnl_attr_get_type(attr) == DMRING_A_RING_WHY)
			snprintf(now->why, sizeof(now->why), "%s", mnl_attr_get_str(attr));
	}
}

int rings_get_state(struct nl *nl, const char *ring, struct ring_health *now)
{
	char buf[NL_REQUEST_SIZE];

	*now = (struct ring_health){ .state = DMRING_RING_BROKEN };
	request_get(buf, DMRING_CMD_RING_GET, 0, DMRING_A_RING, ring);
	if (nl)
		return nl_call(nl, (void *)buf, copy_state, now);
	return nl_do((void *)buf, copy_state, now);
}
