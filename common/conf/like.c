// SPDX-License-Identifier: GPL-2.0-or-later
/* What a ring with "like" inherits from its base ring, and which rings can be a base */
#include <stdlib.h>

#include <libmnl/libmnl.h>
#include <linux/dmring_netlink.h>

#include "common/netlink/genl.h"
#include "common/netlink/ring-list.h"
#include "config.h"

#define RING(name)	DMRING_A_RING_##name
#define INHERITED_FLAGS	(DMRING_RING_INSECURE | DMRING_RING_RESVPORT | DMRING_RING_TLS)

static int check_base(const struct conf *f, const struct conf_ring *ring,
		      const struct conf_ring *base)
{
	if (!base || !base->nest)
		return conf_reject(f->path, ring->line,
				   "\"like\": ring \"%s\" is not in the file; correct the name, or add its \"ring\" line",
				   ring->like);
	if (base == ring)
		return conf_reject(f->path, ring->line,
				   "ring \"%s\" cannot be like itself; name the ring that has the hosts",
				   ring->name);
	if (base->like)
		return conf_reject(f->path, ring->line,
				   "\"like\": ring \"%s\" is itself like \"%s\" (line %u); name the ring that has the hosts",
				   base->name, base->like, base->line);
	if (!conf_is_network(base))
		return conf_reject(f->path, ring->line,
				   "\"like\": ring \"%s\" (line %u) has no hosts; add its \"peer\" lines, or remove \"like\"",
				   base->name, base->line);
	return STATUS_OK;
}

static int check_own(const struct conf *f, const struct conf_ring *ring,
		     const struct conf_ring *base)
{
	if (ring->peers)
		return conf_reject(f->path, ring->peers->line,
				   "ring \"%s\" takes its hosts from \"%s\" (line %u); remove its \"peer\" lines",
				   ring->name, base->name, ring->line);
	if (ring->continues && base->majority)
		return conf_reject(f->path, ring->line,
				   "\"partition continue\" contradicts \"quorum majority\" of ring \"%s\" (line %u); remove one of them",
				   base->name, base->line);
	return STATUS_OK;
}

static void inherit_options(struct conf_ring *ring)
{
	const struct nlattr *dead = attr_find(ring->base->nest, RING(DEAD_MS)), *attr;
	__u32 flags = attr_ring_flags(ring->base->nest) & INHERITED_FLAGS;
	char buf[NL_REQUEST_SIZE];
	struct nlmsghdr *nlh = nl_begin(buf, DMRING_CMD_RING_ADD, 0);
	struct nlattr *nest = mnl_attr_nest_start(nlh, DMRING_A_RING);

	mnl_attr_for_each_nested(attr, ring->nest)
		if (attr->nla_type != RING(FLAGS) && attr->nla_type != RING(SCOPE))
			mnl_attr_put(nlh, attr->nla_type, mnl_attr_get_payload_len(attr),
				     mnl_attr_get_payload(attr));
	mnl_attr_put_u8(nlh, RING(SCOPE), DMRING_SCOPE_NETWORK);
	mnl_attr_put_u32(nlh, RING(FLAGS),
			 flags | attr_ring_flags(ring->nest) | DMRING_RING_NO_LISTENER);
	if (dead && !attr_find(ring->nest, RING(DEAD_MS)))
		mnl_attr_put_u32(nlh, RING(DEAD_MS), mnl_attr_get_u32(dead));
	mnl_attr_nest_end(nlh, nest);
	free(ring->nest);
	ring->nest = attr_copy(nest);
}

int conf_like_link(const struct conf *f, struct conf_ring *ring)
{
	const struct conf_ring *base;

	if (!ring->like)
		return STATUS_OK;
	base = conf_find_ring(f, ring->like);
	if (check_base(f, ring, base) || check_own(f, ring, base))
		return STATUS_FAILED;
	ring->base = base;
	inherit_options(ring);
	return STATUS_OK;
}

struct conf_ring conf_like_expand(const struct conf_ring *ring)
{
	const struct conf_ring *base = ring->base;
	struct conf_ring all = *ring;

	all.key = base->key;
	all.dev = base->dev;
	all.open = base->open;
	all.majority = base->majority;
	all.prefers_majority = base->prefers_majority && !ring->continues;
	all.excludes_slow = base->excludes_slow;
	all.joins = base->joins;
	all.peers = base->peers;
	all.self = base->self;
	all.positional = base->positional;
	return all;
}
