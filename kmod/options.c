// SPDX-License-Identifier: GPL-2.0-only
#include <linux/cred.h>
#include <linux/in.h>
#include <linux/in6.h>
#include <net/netlink.h>

#include "report.h"
#include "ring.h"

#define SET	DMRING_OPTION_SET
#define NETWORK	DMRING_OPTION_NETWORK
#define NEVER	DMRING_OPTION_NEVER
#define APART	DMRING_OPTION_APART

#define AT(member)	offsetof(struct dmring_ring_config, member)
#define SIZE(member)	sizeof_field(struct dmring_ring_config, member)

/* Attribute, member, its size, kind, usual value, range, sentence */
const struct dmring_option dmring_options[] = {
	{ DMRING_A_RING_SCOPE, AT(scope), SIZE(scope), 0 },
	{ DMRING_A_RING_ORDER, AT(order), SIZE(order), 0 },
	{ DMRING_A_RING_NODE, AT(node), SIZE(node), NETWORK, 0, 1, U32_MAX,
	  "\"node\" is a number from %u to %u, not %u" },
	{ DMRING_A_RING_LOG_SIZE, AT(log_size), SIZE(log_size), 0, 1 << 20 },
	{ DMRING_A_RING_SLOTS, AT(slots), SIZE(slots), 0, DMRING_SLOTS_MAX, 1, DMRING_SLOTS_MAX,
	  "\"slots\" is a number from %u to %u, not %u" },
	{ DMRING_A_RING_SLOW, AT(slow), SIZE(slow), SET, DMRING_SLOW_EVICT },
	{ DMRING_A_RING_SLOW_MS, AT(slow_ms), SIZE(slow_ms), SET, 1000, 1, 3600000,
	  "\"slow evict\" is from %u to %u ms, not %u" },
	{ DMRING_A_RING_MODE, AT(mode), SIZE(mode),
	  SET, 0600, 0, 0777, "\"mode\" is from %o to %o, not %o" },
	{ DMRING_A_RING_FLAGS, AT(flags), SIZE(flags), 0 },
	/* hosts agree on one that is no greater, and that is shown */
	{ DMRING_A_RING_MAX_MSG, AT(max_msg), SIZE(max_msg), APART, 0, 1, DMRING_MSG_MAX,
	  "\"max\" is from %u to %u bytes, not %u" },
	{ DMRING_A_RING_DEAD_MS, AT(dead_ms), SIZE(dead_ms),
	  NETWORK, DMRING_DEAD_DEFAULT, 30, DMRING_DEAD_MAX,
	  "\"dead\" is from %u to %u ms, not %u" },
	{ DMRING_A_RING_ROTATE, AT(rotate_s), SIZE(rotate_s),
	  SET | NETWORK | NEVER, DMRING_ROTATE_NEVER, 1, 86400,
	  "\"rotate\" is from %u to %u s or never, not %u" },
	{ DMRING_A_RING_PROXY_TIMEOUT, AT(proxy_timeout_ms), SIZE(proxy_timeout_ms),
	  SET | NETWORK, 1000, 10, 3600000, "\"proxy-timeout\" is from %u to %u ms, not %u" },
	{ DMRING_A_RING_LISTEN, AT(listen), SIZE(listen), NETWORK | APART },
	{ DMRING_A_RING_DEV, AT(dev), SIZE(dev), SET | NETWORK | APART },
	{ DMRING_A_RING_UID, AT(uid), SIZE(uid), SET | APART },
	{ DMRING_A_RING_GID, AT(gid), SIZE(gid), SET | APART },
	{ DMRING_A_RING_CONF, AT(made_from), SIZE(made_from), SET | APART },
	{ }
};

#define ANSWER	{ .type = NLA_REJECT, .reject_message = "only the kernel says this" }

const struct nla_policy dmring_ring_policy[DMRING_A_RING_MAX + 1] = {
	[DMRING_A_RING_NAME] = { .type = NLA_NUL_STRING },
	[DMRING_A_RING_SCOPE] = NLA_POLICY_MAX(NLA_U8, DMRING_SCOPE_NETWORK),
	[DMRING_A_RING_ORDER] = NLA_POLICY_MAX(NLA_U8, DMRING_ORDER_SAFE),
	[DMRING_A_RING_NODE] = { .type = NLA_U32 },
	[DMRING_A_RING_LISTEN] = NLA_POLICY_RANGE(NLA_BINARY, sizeof(struct sockaddr_in),
						  sizeof(struct sockaddr_in6)),
	[DMRING_A_RING_LOG_SIZE] = { .type = NLA_U64 },
	[DMRING_A_RING_SLOTS] = { .type = NLA_U32 },
	[DMRING_A_RING_SLOW] = NLA_POLICY_MAX(NLA_U8, DMRING_SLOW_DROP),
	[DMRING_A_RING_SLOW_MS] = { .type = NLA_U32 },
	[DMRING_A_RING_UID] = { .type = NLA_U32 },
	[DMRING_A_RING_GID] = { .type = NLA_U32 },
	[DMRING_A_RING_MODE] = { .type = NLA_U32 },
	[DMRING_A_RING_FLAGS] = NLA_POLICY_MASK(NLA_U32, DMRING_RING_IDENTIFY |
						DMRING_RING_INSECURE | DMRING_RING_COORDINATED |
						DMRING_RING_RESVPORT),
	[DMRING_A_RING_MAX_MSG] = { .type = NLA_U32 },
	[DMRING_A_RING_DEAD_MS] = { .type = NLA_U32 },
	[DMRING_A_RING_STATE ... DMRING_A_RING_PAD] = ANSWER,
	[DMRING_A_RING_ROTATE] = { .type = NLA_U32 },
	[DMRING_A_RING_PROXY_TIMEOUT] = { .type = NLA_U32 },
	[DMRING_A_RING_CONF] = { .type = NLA_NUL_STRING },
	[DMRING_A_RING_WHY] = ANSWER,
	[DMRING_A_RING_DEV] = { .type = NLA_NUL_STRING },
};

int dmring_option_read(const struct dmring_option *o, const struct nlattr *attr,
		       struct dmring_ring_config *cfg, struct netlink_ext_ack *extack)
{
	u32 value = o->why ? nla_get_u32(attr) : 0;
	bool never = o->how & NEVER && value == DMRING_ROTATE_NEVER;

	if (o->why && !never && (value < o->min || value > o->max)) {
		NL_SET_BAD_ATTR(extack, attr);
		dmring_extack(extack, o->why, o->min, o->max, value);
		return -ERANGE;
	}
	if (!(o->how & APART) || o->why)
		nla_memcpy((u8 *)cfg + o->at, attr, o->size);
	return 0;
}

int dmring_option_put(const struct dmring_option *o, struct sk_buff *skb,
		      const struct dmring_ring_config *cfg)
{
	const void *value = (const u8 *)cfg + o->at;

	if (o->how & APART || (o->how & NETWORK && cfg->scope != DMRING_SCOPE_NETWORK))
		return 0;
	if (o->size == sizeof(u64))
		return nla_put_u64_64bit(skb, o->attr, *(const u64 *)value, DMRING_A_RING_PAD);
	return nla_put(skb, o->attr, o->size, value);
}

static void set_usual(const struct dmring_option *o, struct dmring_ring_config *cfg)
{
	void *value = (u8 *)cfg + o->at;

	if (o->size == sizeof(u8))
		*(u8 *)value = o->usual;
	else if (o->size == sizeof(u32))
		*(u32 *)value = o->usual;
	else
		*(u64 *)value = o->usual;
}

void dmring_options_complete(struct dmring_ring_config *cfg)
{
	const struct dmring_option *o;

	for (o = dmring_options; o->attr; o++)
		if (!(o->how & APART) && !dmring_given(cfg, o->attr))
			set_usual(o, cfg);
	if (!dmring_given(cfg, DMRING_A_RING_UID))
		cfg->uid = current_uid();
	if (!dmring_given(cfg, DMRING_A_RING_GID))
		cfg->gid = current_gid();
}

void dmring_options_change(struct dmring_ring_config *cfg, const struct dmring_ring_config *from)
{
	const struct dmring_option *o;

	for (o = dmring_options; o->attr; o++)
		if (o->how & SET && dmring_given(from, o->attr))
			memcpy((u8 *)cfg + o->at, (const u8 *)from + o->at, o->size);
}

u64 dmring_options_of(u8 how)
{
	const struct dmring_option *o;
	u64 which = 0;

	for (o = dmring_options; o->attr; o++)
		if ((o->how & how) == how)
			which |= BIT_ULL(o->attr);
	return which;
}
