// SPDX-License-Identifier: GPL-2.0-or-later
/* The options that a "ring" line of dmring.conf implies, and the one that it must not leave open */
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include <libmnl/libmnl.h>
#include <linux/dmring_netlink.h>

#include "common/netlink/genl.h"
#include "common/netlink/ring-list.h"
#include "common/util/files.h"
#include "config.h"

#define LOCAL_HINT \
	"add \"like %s\" to share it between the hosts, or \"scope machine\" to keep it local"

static void add_network_scope(struct conf_ring *ring)
{
	char buf[NL_REQUEST_SIZE];
	struct nlmsghdr *nlh = nl_begin(buf, DMRING_CMD_RING_ADD, 0);
	struct nlattr *nest = mnl_attr_nest_start(nlh, DMRING_A_RING);
	const struct nlattr *attr;

	mnl_attr_for_each_nested(attr, ring->nest)
		mnl_attr_put(nlh, attr->nla_type, mnl_attr_get_payload_len(attr),
			     mnl_attr_get_payload(attr));
	mnl_attr_put_u8(nlh, DMRING_A_RING_SCOPE, DMRING_SCOPE_NETWORK);
	mnl_attr_nest_end(nlh, nest);

	free(ring->nest);
	ring->nest = attr_copy(nest);
}

/* The first view needs more than half of the listed hosts, so one of several cannot found it. */
static bool lists_several_hosts(const struct conf_ring *ring)
{
	return ring->peers && (ring->peers->next || (ring->self.node && ring->self.text));
}

void conf_infer_options(struct conf_ring *ring)
{
	if (!ring->nest || ring->like)
		return;

	ring->names_scope = attr_find(ring->nest, DMRING_A_RING_SCOPE);
	if (!ring->names_scope && (ring->peers || ring->self.text || conf_is_managed(ring)))
		add_network_scope(ring);

	/* With "partition continue", the file accepts that two rings run at once. */
	if (ring->continues)
		return;

	if (!ring->names_quorum)
		ring->prefers_majority = !ring->majority && (ring->peers || !ring->open);
	if (!ring->names_bootstrap)
		ring->manual_bootstrap = ring->open && !lists_several_hosts(ring);
}

static const struct conf_ring *find_base_ring(const struct conf *f, const struct conf_ring *other)
{
	const struct conf_ring *ring = f->first;

	while (ring && (ring == other || ring->like || !conf_is_network(ring)))
		ring = ring->next;
	return ring;
}

/* "key" or "listen" makes a network ring, but one without any other host. */
static bool is_alone_by_omission(const struct conf_ring *ring)
{
	return !ring->names_scope && !ring->like && !ring->peers && !ring->open;
}

static bool is_new(const struct conf_table *table)
{
	return access(table->file, F_OK) && errno == ENOENT;
}

/*
 * Each host would have a table of its own, and would grant the same locks. A table that is already
 * stored stays local: a rejected file would keep ringd from starting after an upgrade.
 */
int conf_check_local_table(const struct conf *f, const struct conf_ring *ring)
{
	const struct conf_table *table = conf_find_table(f, ring->name);
	const struct conf_ring *base;

	if (!ring->nest || !is_alone_by_omission(ring) || !conf_is_ordered(ring))
		return STATUS_OK;

	base = find_base_ring(f, ring);
	if (!base)
		return STATUS_OK;

	if (table && is_new(table))
		return conf_reject(f->path, ring->line,
				   "each host would have its own table \"%s\"; " LOCAL_HINT,
				   ring->name, base->name);

	log_info("%s:%u: warning: each host has its own ring and table \"%s\"; " LOCAL_HINT,
		 text_name(f->path), ring->line, ring->name, base->name);
	return STATUS_OK;
}
