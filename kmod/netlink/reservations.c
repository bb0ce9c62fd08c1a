// SPDX-License-Identifier: GPL-2.0-only
/*
 * Changing and showing reservations, which set service names aside for certain users. Members that
 * lose a name through a change are evicted. rpc/names.c has the rules.
 *
 * Locking: ring->reserved is written under ring->conf and ring->lock, and read under either.
 */
#include <linux/slab.h>
#include <net/sock.h>

#include "compat/compat.h"
#include "lifetime/lifetime.h"
#include "netlink.h"
#include "rpc/requests.h"
#include "util/report.h"

#define ATTR(name)	DMRING_A_RESERVATION_##name

static const struct nla_policy entry_policy[ATTR(UID) + 1] = {
	[ATTR(NAME)] = { .type = NLA_NUL_STRING },
	[ATTR(UID)] = { .type = NLA_U32 },
};

const struct nla_policy dmring_reservations_policy[ATTR(MAX) + 1] = {
	[ATTR(RING)] = { .type = NLA_NUL_STRING },
	[ATTR(SOURCE)] = NLA_POLICY_MAX(NLA_U8, __DMRING_RESERVED_BY_MAX - 1),
	[ATTR(NAME)] = { .type = NLA_NUL_STRING },
	[ATTR(ENTRY)] = NLA_POLICY_NESTED(entry_policy),
};

/*
 * Recompute service->listed for the services up to serial number @last. Newer services were already
 * added under the new reservations.
 */
static void mark_listed(struct dmring_ring *ring, u64 last)
{
	struct dmring_service *service;
	u64 next = 1;

	while (next <= last) {
		dmring_ring_lock(ring);
		service = dmring_services_from(ring, next);
		if (service)
			service->listed = dmring_names_is_listed(ring, service->name);
		next = service ? service->serial + 1 : U64_MAX;
		dmring_ring_unlock(ring);
		cond_resched();
	}
}

/* Replace the reservations of @source with @all, and enforce them. Returns the previous ones. */
static struct dmring_reservations *install(struct dmring_ring *ring, u8 source,
					   struct dmring_reservations *all)
{
	u64 last;

	dmring_ring_lock(ring);
	swap(ring->reserved[source], all);
	last = ring->rpc ? ring->rpc->serial : 0;
	dmring_ring_unlock(ring);
	mark_listed(ring, last);
	dmring_member_evict_forbidden(ring);
	return all;
}

/* A request, and the reservations that result from it */
struct change {
	struct genl_info *info;
	struct user_namespace *ns;
	u8 source;
	char only[DMRING_NAME_SIZE];	/* the name to replace; "" for all */
	struct dmring_reservations *all;
};

static int read_name(const struct change *c, const struct nlattr *attr, char *name)
{
	if (nla_strscpy(name, attr, DMRING_NAME_SIZE) > 0 && dmring_service_name_ok(name) &&
	    !strnchr(name, strlen(name) - 1, '*'))
		return 0;
	dmring_extack(c->info->extack,
		      "invalid service name: use 1 to %d printable bytes, with \"*\" only at the end",
		      DMRING_NAME_SIZE - 1);
	return -EINVAL;
}

static int read_entry(const struct change *c, const struct nlattr *nest,
		      struct dmring_reservation *to)
{
	const struct nlattr *name = nla_find_nested(nest, ATTR(NAME));
	const struct nlattr *uid = nla_find_nested(nest, ATTR(UID));
	const char *fault = NULL;

	if (name && read_name(c, name, to->name))
		return -EINVAL;
	to->uid = uid ? make_kuid(c->ns, nla_get_u32(uid)) : INVALID_UID;
	if (!name || !uid)
		fault = "a reservation needs a name and a user";
	else if (!uid_valid(to->uid))
		fault = "the user of a reservation is unknown in this user namespace";
	else if (c->only[0] && strcmp(to->name, c->only))
		fault = "an entry has another name than the request";
	if (!fault)
		return 0;
	dmring_extack(c->info->extack, "%s", fault);
	return -EINVAL;
}

static int read_entries(struct change *c)
{
	const struct nlattr *attr;
	int rem, err;

	nla_for_each_nested(attr, c->info->attrs[DMRING_A_RESERVATION], rem) {
		if (nla_type(attr) != ATTR(ENTRY))
			continue;
		if (c->all->count == DMRING_RESERVATIONS_MAX) {
			dmring_extack(c->info->extack, "cannot have more than %u reservations",
				      DMRING_RESERVATIONS_MAX);
			return -ENOSPC;
		}
		err = read_entry(c, attr, &c->all->entry[c->all->count++]);
		if (err)
			return err;
	}
	return 0;
}

/* Fill c->all from the request, and from the entries of @old that the request does not replace. */
static int merge(struct change *c, const struct dmring_reservations *old)
{
	u32 had = old ? old->count : 0, kept, i;
	int err;

	for (i = 0; c->only[0] && i < had; i++)
		if (strcmp(old->entry[i].name, c->only))
			c->all->entry[c->all->count++] = old->entry[i];
	kept = c->all->count;
	err = read_entries(c);
	if (err || !c->only[0] || kept < had || kept < c->all->count)
		return err;
	dmring_extack(c->info->extack,
		      "\"%s\" is not reserved, or was reserved in another way", c->only);
	return -ENOENT;
}

/* Allocate a list that is large enough for any result of the request. */
static struct dmring_reservations *alloc_result(const struct change *c,
						const struct dmring_reservations *old)
{
	u32 most = nla_len(c->info->attrs[DMRING_A_RESERVATION]) / NLA_HDRLEN;
	struct dmring_reservations *all;

	most = min_t(u32, most + (old ? old->count : 0), DMRING_RESERVATIONS_MAX);
	return kvzalloc(struct_size(all, entry, most), GFP_KERNEL_ACCOUNT | __GFP_NOWARN);
}

static int apply(struct change *c, struct dmring_ring *ring)
{
	int err;

	mutex_lock(&ring->conf);
	c->all = alloc_result(c, ring->reserved[c->source]);
	err = c->all ? merge(c, ring->reserved[c->source]) : -ENOMEM;
	if (!err)
		c->all = install(ring, c->source, c->all);
	mutex_unlock(&ring->conf);
	if (err == -ENOMEM)
		dmring_extack(c->info->extack, "cannot store the reservations: out of memory");
	kvfree(c->all);
	return err;
}

int dmring_reservations_set(struct genl_info *info, struct user_namespace *ns)
{
	struct change c = { .info = info, .ns = ns };
	struct nlattr *tb[ATTR(MAX) + 1];
	struct dmring_ring *ring;
	int err = dmring_read_nest(info, DMRING_A_RESERVATION, tb, ATTR(MAX));

	if (!err && tb[ATTR(NAME)])
		err = read_name(&c, tb[ATTR(NAME)], c.only);
	if (err)
		return err;
	if (!tb[ATTR(SOURCE)]) {
		dmring_extack(info->extack, "the source of the reservations is missing");
		return -EINVAL;
	}
	c.source = nla_get_u8(tb[ATTR(SOURCE)]);
	ring = dmring_read_ring(genl_info_net(info), tb[ATTR(RING)], info->extack);
	if (IS_ERR(ring))
		return PTR_ERR(ring);
	err = apply(&c, ring);
	dmring_ring_put(ring);
	return err;
}

/*
 * Showing
 */

static bool copy_entry(struct dmring_ring *ring, u8 source, u32 i, struct dmring_reservation *to)
{
	bool exists;

	dmring_ring_lock(ring);
	exists = ring->reserved[source] && i < ring->reserved[source]->count;
	if (exists)
		*to = ring->reserved[source]->entry[i];
	dmring_ring_unlock(ring);
	return exists;
}

static int put_entry(const struct dmring_show *s, const struct dmring_ring *ring, u8 source,
		     const struct dmring_reservation *entry)
{
	uid_t uid = from_kuid_munged(sk_user_ns(s->sk), entry->uid);

	return nla_put_string(s->skb, ATTR(RING), ring->cfg.name) ||
	       nla_put_u8(s->skb, ATTR(SOURCE), source) ||
	       nla_put_string(s->skb, ATTR(NAME), entry->name) ||
	       nla_put_u32(s->skb, ATTR(UID), uid);
}

static int show_entry(const struct dmring_show *s, struct dmring_ring *ring, u8 source, u32 i)
{
	struct dmring_reservation entry;
	struct dmring_show_nest m;
	int err;

	if (!copy_entry(ring, source, i, &entry))
		return -ENOENT;

	err = dmring_show_begin(s, DMRING_CMD_RESERVATION_GET, DMRING_A_RESERVATION, &m);
	return err ?: dmring_show_end(s, &m, put_entry(s, ring, source, &entry));
}

int dmring_reservations_show(const struct dmring_show *s, struct dmring_ring *ring, u64 *next)
{
	return dmring_show_by_source(s, ring, next, show_entry);
}
