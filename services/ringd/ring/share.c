// SPDX-License-Identifier: GPL-2.0-or-later
/* Rings that use the hosts and ports of a base ring */
#include <string.h>

#include "core/report.h"
#include "ring.h"

/*
 * MESSAGE_SHARED: version (1), kind (1), node ID of the sender (4), the follower's name padded with
 * NUL (32), and the follower's message.
 */
#define NODE_AT		2
#define NAME_AT		6

/* With fewer followers, their reports cost too little to matter. */
#define RESTING_MIN	5

void share_attach(struct managed_ring *mr, struct managed_ring *base)
{
	mr->base = base;
	mr->hosts.base = &base->hosts;
	mr->next_follower = base->followers;
	base->followers = mr;
	base->follower_count++;
}

void share_detach(struct managed_ring *mr)
{
	struct managed_ring **at;

	if (!mr->base)
		return;
	for (at = &mr->base->followers; *at != mr; at = &(*at)->next_follower)
		;
	*at = mr->next_follower;
	mr->base->follower_count--;
}

/*
 * Hosts
 */

/* Hosts that have joined an open base ring. Adding a silent one would undo its removal. */
static void add_hosts(struct managed_ring *mr)
{
	const struct hosts *base = &mr->base->hosts;
	const struct host *from;

	for (from = base->of; from < base->of + base->count; from++)
		if (ring_hears(mr->base, from->contact.node))
			join_add_host(mr, from->contact.node);
}

/* The address comes from the base ring's kernel, so its tunnel is ready for it. */
static void follow_host(struct managed_ring *mr, struct host *host)
{
	static const struct host unknown;
	const struct host *from = hosts_find(&mr->base->hosts, host->contact.node) ?: &unknown;

	if (host->base_restarts == from->contact.restarts &&
	    !memcmp(&host->base_at, &from->in_kernel, sizeof(host->base_at)))
		return;

	host->base_at = from->in_kernel;
	host->base_restarts = from->contact.restarts;
	coordinator_resend(mr->c, host->contact.node);
	mr->due = 0;
}

void share_follow(struct managed_ring *mr)
{
	u16 i;

	if (!mr->base)
		return;
	mr->c->may_rest = mr->base->follower_count >= RESTING_MIN;
	if (mr->open)
		add_hosts(mr);
	for (i = 0; i < mr->hosts.count; i++)
		follow_host(mr, &mr->hosts.of[i]);
}

const char *share_link_dev(const struct managed_ring *mr)
{
	mr = share_carrier(mr);
	return mr->secure->has_tunnel ? mr->secure->tunnel.name : mr->transport.dev;
}

bool share_needs_host(const struct managed_ring *base, u32 node)
{
	struct managed_ring *f;

	for (f = base->followers; f; f = f->next_follower)
		if (hosts_find(&f->hosts, node))
			return true;
	return false;
}

/*
 * Messages
 */

static void send_shared(struct managed_ring *mr, u32 node, const u8 *message, size_t len)
{
	const struct host *to = hosts_find(&mr->base->hosts, node);
	u8 buf[TRANSPORT_MAX];

	if (!to || !to->contact.session || len > sizeof(buf) - SHARE_HEADER)
		return;
	buf[0] = MESSAGE_VERSION;
	buf[1] = MESSAGE_SHARED;
	put_unaligned_le32(mr->transport.node, buf + NODE_AT);
	memcpy(buf + NAME_AT, mr->name, DMRING_NAME_SIZE);
	memcpy(buf + SHARE_HEADER, message, len);
	transport_send(&mr->base->transport, &to->contact, buf, SHARE_HEADER + len);
}

void share_send(struct managed_ring *mr, u32 node, const u8 *buf, size_t len)
{
	const struct host *host = hosts_find(&mr->hosts, node);

	if (!host)
		return;

	if (mr->base)
		send_shared(mr, node, buf, len);
	else if (!host->retired)
		transport_send(&mr->transport, &host->contact, buf, len);
}

/* An unknown name is normal: the hosts get a new line of the configuration one after another. */
struct managed_ring *share_find_receiver(struct managed_ring *base, const u8 *buf, size_t len)
{
	struct managed_ring *f;
	u32 node;

	if (len <= SHARE_HEADER || buf[1] != MESSAGE_SHARED)
		return NULL;
	node = get_unaligned_le32(buf + NODE_AT);
	for (f = base->followers; f; f = f->next_follower)
		if (!memcmp(buf + NAME_AT, f->name, DMRING_NAME_SIZE))
			return hosts_find(&f->hosts, node) ? f : NULL;
	return NULL;
}
