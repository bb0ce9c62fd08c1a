// SPDX-License-Identifier: GPL-2.0-or-later
/* Addresses of the other hosts of a ring */
#include "common/conf/config.h"
#include "hosts.h"

/* The index of the first host whose node ID is at least @node */
static u16 lower_bound(const struct hosts *h, u32 node)
{
	u16 i = 0;

	while (i < h->count && h->of[i].contact.node < node)
		i++;
	return i;
}

struct host *hosts_find(struct hosts *h, u32 node)
{
	u16 i = lower_bound(h, node);

	return i < h->count && h->of[i].contact.node == node ? &h->of[i] : NULL;
}

struct host *hosts_get(struct hosts *h, u32 node)
{
	struct host *host = hosts_find(h, node);
	u16 i = lower_bound(h, node);

	if (host || h->count == DMRING_HOSTS_MAX)
		return host;
	host = &h->of[i];
	memmove(host + 1, host, (h->count++ - i) * sizeof(*host));
	*host = (struct host){ .contact.node = node };
	return host;
}

struct host *hosts_at(struct hosts *h, const struct addr *at)
{
	struct host *host, *silent = NULL;

	for (host = h->of; host < h->of + h->count; host++) {
		if (!addr_same_unmapped(&host->contact.at, at) &&
		    !addr_same_unmapped(&host->mapped, at))
			continue;

		if (!host->contact.silent)
			return host;
		silent = silent ?: host;
	}
	return silent;
}

void hosts_drop(struct hosts *h, u32 node)
{
	struct host *host = hosts_find(h, node);

	if (host)
		memmove(host, host + 1, (&h->of[--h->count] - host) * sizeof(*host));
}

/* If a host's position in the "join" list is not its node ID, positions mean nothing. */
static bool is_shifted(struct hosts *h, const struct conf_ring *conf, u32 self)
{
	const struct conf_host *entry;
	const struct host *host;

	if (conf->peers)
		return false;
	for (entry = conf->joins; entry; entry = entry->next) {
		host = entry->at.len && !entry->several ? hosts_at(h, &entry->at) : NULL;
		if (entry->node == self || (host && host->contact.node != entry->node))
			return true;
	}
	return conf->positional && conf->self.node != self;
}

void hosts_copy_name(char name[HOST_NAME_SIZE], const char *text)
{
	addr_split(text ?: "", htons(CONF_DEFAULT_PORT), name, HOST_NAME_SIZE);
	if (strchr(name, ':') || !name[strspn(name, "0123456789.")])
		name[0] = '\0';
}

static void apply_listed(struct hosts *h, const struct conf_host *entry, bool positional)
{
	struct host *host = hosts_get(h, entry->node);

	if (!host)
		return;
	if (host->retired)
		host->in_kernel.len = 0;
	host->retired = false;
	host->listed = true;
	host->positional = positional;
	hosts_copy_name(host->name, entry->text);
	if (!entry->at.len || addr_same(&entry->at, &host->configured))
		return;
	host->configured = entry->at;

	/* The host has already answered at one of its addresses. */
	if (entry->several && host->contact.session && !host->contact.silent)
		return;
	host->contact.at = entry->at;
	host->mapped = entry->at;
	host->mapped_at = 0;
}

/* An address of no known host is contacted under its list position, if that node ID is free. */
static void apply_shifted(struct hosts *h, const struct conf_host *entry, u32 self)
{
	struct host *host = hosts_at(h, &entry->at);

	if (host) {
		host->listed = true;
		return;
	}
	host = hosts_find(h, entry->node);
	if (entry->node != self && (!host || !host->contact.at.len))
		apply_listed(h, entry, true);
}

void hosts_apply_config(struct hosts *h, const struct conf_ring *conf, u32 self)
{
	bool shifted = is_shifted(h, conf, self);
	const struct conf_host *entry;
	u16 i;

	for (i = 0; i < h->count; i++)
		h->of[i].listed = false;
	for (entry = conf->peers ? conf->peers : conf->joins; entry; entry = entry->next) {
		/* A name in "join" with several addresses need not be one host. */
		if (conf->peers ? entry->node == self : entry->several)
			continue;

		if (!shifted)
			apply_listed(h, entry, !conf->peers);
		else if (entry->at.len)
			apply_shifted(h, entry, self);
	}
	h->retry_at = 0;
}

void hosts_apply_base(struct hosts *h)
{
	const struct host *from;
	struct host *host;

	for (host = h->of; host < h->of + h->count; host++)
		host->listed = false;
	for (from = h->base->of; from < h->base->of + h->base->count; from++) {
		host = from->listed ? hosts_get(h, from->contact.node) : NULL;
		if (!host)
			continue;
		host->listed = true;
		strcpy(host->name, from->name);
	}
	h->retry_at = 0;
}

const struct addr *hosts_addr(const struct host *host)
{
	if (host->base_at.len)
		return &host->base_at;
	return host->mapped.len ? &host->mapped : &host->contact.at;
}

struct addr hosts_link_addr(const struct hosts *h, const struct host *host)
{
	const struct hosts *via = h->base ?: h;
	const struct addr *outer = hosts_addr(host);
	struct addr at = via->inside ? via->inside(via->tunnel, host->contact.node) : *outer;

	/* Each host listens on its own port, also inside a tunnel. */
	addr_set_port(&at, addr_port(outer));
	return at;
}

int hosts_sync_one(const struct hosts *h, struct host *host, struct kernel *k, const char *ring)
{
	const struct contact *c = &host->contact;
	struct addr at = hosts_link_addr(h, host);
	int err;

	err = kernel_peer_do(k, DMRING_CMD_PEER_ADD, ring, c->node, &at, h->base);
	if (err == -EEXIST)
		err = kernel_peer_do(k, DMRING_CMD_PEER_SET, ring, c->node, &at, h->base);
	if (!err)
		host->in_kernel = *hosts_addr(host);
	return err;
}

static bool has_moved(const struct host *host)
{
	const struct addr *at = hosts_addr(host);

	return !host->retired && at->len && !addr_same(at, &host->in_kernel);
}

bool hosts_have_moved(const struct hosts *h)
{
	u16 i;

	for (i = 0; i < h->count; i++)
		if (has_moved(&h->of[i]))
			return true;
	return false;
}

int hosts_sync_kernel(struct hosts *h, struct kernel *k, const char *ring)
{
	int err = 0;
	u16 i;

	for (i = 0; i < h->count; i++)
		if (has_moved(&h->of[i]))
			err = hosts_sync_one(h, &h->of[i], k, ring) ?: err;
	return err;
}
