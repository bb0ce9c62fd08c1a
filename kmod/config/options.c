// SPDX-License-Identifier: GPL-2.0-only
/*
 * The table of ring options. The netlink policy, the defaults, the range checks and the option
 * names in error messages all come from it.
 *
 * A new numeric option needs an attribute and a default in dmring_netlink.h, an entry in
 * dmring.yaml, a member in struct dmring_ring_config, a row in options[], and the code that uses
 * it. A new flag needs a bit in the header and the YAML file, and a row in ring_flags[].
 */
#include <linux/cred.h>
#include <linux/in.h>
#include <linux/in6.h>

#include "config.h"
#include "util/report.h"

#define SET		BIT(0)	/* RING_SET can change it */
#define NETWORK		BIT(1)	/* requires scope network */
#define NEVER		BIT(2)	/* also accepts DMRING_ROTATE_NEVER */
#define OCTAL		BIT(3)	/* error messages show its value in octal */
#define CUSTOM		BIT(4)	/* has no fixed default; netlink/show.c writes its attribute */
#define UNLISTED	BIT(5)	/* has no keyword of its own, so lists of options omit it */

/**
 * struct ring_option - a row of options[]
 * @attr: DMRING_A_RING_*
 * @offset: of the value in struct dmring_ring_config
 * @size: of the value (bytes)
 * @name: the keyword in ringctl and dmring.conf
 * @traits: SET, NETWORK and so on
 * @def: default value
 * @min: smallest valid value
 * @max: largest valid value, or 0 if only @policy checks the value
 * @unit: text that follows @max in the error message
 * @policy: netlink policy of the attribute
 */
struct ring_option {
	u16 attr;
	u16 offset;
	u16 size;
	const char *name;
	u8 traits;
	u32 def;
	u32 min;
	u32 max;
	const char *unit;
	struct nla_policy policy;
};

/* The member of struct dmring_ring_config that holds the value */
#define FIELD(...)								\
	.offset = offsetof(struct dmring_ring_config, __VA_ARGS__),		\
	.size = sizeof_field(struct dmring_ring_config, __VA_ARGS__)

#define OPTION(id, member, keyword, how)					\
	.attr = DMRING_A_RING_##id, FIELD(member), .name = (keyword), .traits = (how)

/*
 * A numeric option with a range. check_range() enforces the range instead of the netlink policy,
 * whose error message would not name the option.
 */
#define RANGE(low, high, suffix)							\
	.policy.type = NLA_U32, .min = (low), .max = (high), .unit = (suffix)

static const struct ring_option options[] = {
	{ OPTION(SCOPE, scope, "scope", 0), .def = DMRING_DEFAULT_SCOPE,
	  .policy = NLA_POLICY_MAX(NLA_U8, DMRING_SCOPE_NETWORK) },
	{ OPTION(ORDER, order, "order", 0), .def = DMRING_DEFAULT_ORDER,
	  .policy = NLA_POLICY_MAX(NLA_U8, DMRING_ORDER_SAFE) },
	{ OPTION(NODE, node, "node", NETWORK), RANGE(1, U32_MAX, "") },
	{ OPTION(LISTEN, listen, "listen", NETWORK | CUSTOM),
	  .policy = NLA_POLICY_RANGE(NLA_BINARY, sizeof(struct sockaddr_in),
				     sizeof(struct sockaddr_in6)) },
	{ OPTION(LOG_SIZE, log_size, "log", 0), .def = DMRING_DEFAULT_LOG_SIZE,
	  .policy.type = NLA_U64 },
	{ OPTION(SLOTS, slots, "slots", 0), .def = DMRING_DEFAULT_SLOTS,
	  RANGE(1, DMRING_SLOTS_MAX, "") },
	/* dmring_options_init() builds the policy of this one from ring_flags[]. */
	{ OPTION(FLAGS, flags, "flags", 0) },
	/* Replies show the maximum that the hosts have agreed on, which may be smaller. */
	{ OPTION(MAX_MSG, max_msg, "max", CUSTOM), RANGE(1, DMRING_MSG_MAX, " bytes") },
	{ OPTION(DEAD_MS, dead_ms, "dead", SET | NETWORK), .def = DMRING_DEFAULT_DEAD_MS,
	  RANGE(30, DMRING_DEAD_MAX, " ms") },
	{ OPTION(SLOW, slow, "slow", SET), .def = DMRING_DEFAULT_SLOW,
	  .policy = NLA_POLICY_MAX(NLA_U8, DMRING_SLOW_DROP) },
	{ OPTION(SLOW_MS, slow_ms, "slow evict", SET | UNLISTED), .def = DMRING_DEFAULT_SLOW_MS,
	  RANGE(1, 3600000, " ms") },
	{ OPTION(ROTATE, rotate_s, "rotate", SET | NETWORK | NEVER), .def = DMRING_DEFAULT_ROTATE,
	  RANGE(1, 86400, " s or never") },
	{ OPTION(PROXY_TIMEOUT, proxy_timeout_ms, "proxy-timeout", SET | NETWORK),
	  .def = DMRING_DEFAULT_PROXY_TIMEOUT_MS, RANGE(10, 3600000, " ms") },
	{ OPTION(UID, uid, "owner", SET | CUSTOM), .policy.type = NLA_U32 },
	{ OPTION(DEFAULT_OWNER, default_owner, "owner", SET | UNLISTED), .def = 1,
	  .policy = NLA_POLICY_MAX(NLA_U8, 1) },
	{ OPTION(GID, gid, "group", SET | CUSTOM), .policy.type = NLA_U32 },
	{ OPTION(MODE, mode, "mode", SET | OCTAL), .def = DMRING_DEFAULT_MODE, RANGE(0, 0777, "") },
	{ OPTION(LAG_MS, lag_ms, "lag", SET), .def = DMRING_DEFAULT_LAG_MS,
	  RANGE(0, 600000, " ms") },
	{ OPTION(DEV, dev, "dev", SET | NETWORK | CUSTOM), .policy.type = NLA_NUL_STRING },
	{ OPTION(LIKE, like, "like", SET | NETWORK | CUSTOM | UNLISTED),
	  .policy.type = NLA_NUL_STRING },
	{ OPTION(LIKE_DEV, like_dev, "like-dev", SET | NETWORK | CUSTOM | UNLISTED),
	  .policy.type = NLA_NUL_STRING },
	{ OPTION(NOTE, note, "note", SET | UNLISTED), .policy.type = NLA_U64 },
	{ OPTION(CONF, conf_path, "file", SET | CUSTOM | UNLISTED), .policy.type = NLA_NUL_STRING },
	{ }
};

/* The bits of DMRING_A_RING_FLAGS */
static const struct ring_flag {
	u32 bit;
	const char *name;
	u8 traits;
} ring_flags[] = {
	{ DMRING_RING_IDENTIFY, "identify" },
	{ DMRING_RING_INSECURE, "insecure", NETWORK },
	{ DMRING_RING_COORDINATED, "coordinated", NETWORK },
	{ DMRING_RING_RESVPORT, "resvport", NETWORK },
	{ DMRING_RING_NO_LISTENER, "no-listener", NETWORK },
	{ DMRING_RING_TLS, "encrypt tls", NETWORK },
	{ }
};

static_assert(DMRING_A_RING_MAX < 64, "dmring_ring_config.given is too small");

struct nla_policy dmring_options_policy[DMRING_A_RING_MAX + 1] __ro_after_init;

/* struct nla_policy has const members, so it cannot be assigned. */
static void __init set_policy(int attr, struct nla_policy policy)
{
	memcpy(&dmring_options_policy[attr], &policy, sizeof(policy));
}

void __init dmring_options_init(void)
{
	const struct ring_option *o;
	const struct ring_flag *f;
	u32 mask = 0;
	int attr;

	for (attr = 1; attr <= DMRING_A_RING_MAX; attr++)
		set_policy(attr, (struct nla_policy)DMRING_POLICY_READ_ONLY);
	set_policy(DMRING_A_RING_NAME, (struct nla_policy){ .type = NLA_NUL_STRING });
	for (o = options; o->attr; o++)
		set_policy(o->attr, o->policy);
	for (f = ring_flags; f->bit; f++)
		mask |= f->bit;
	set_policy(DMRING_A_RING_FLAGS, (struct nla_policy)NLA_POLICY_MASK(NLA_U32, mask));
}

static int check_range(const struct ring_option *o, const struct nlattr *attr,
		       struct netlink_ext_ack *extack)
{
	u32 value = nla_get_u32(attr);

	if ((value >= o->min && value <= o->max) ||
	    (o->traits & NEVER && value == DMRING_ROTATE_NEVER))
		return 0;
	NL_SET_BAD_ATTR(extack, attr);
	dmring_extack(extack, o->traits & OCTAL ? "\"%s\" must be from %o to %o%s, not %o" :
		      "\"%s\" must be from %u to %u%s, not %u",
		      o->name, o->min, o->max, o->unit, value);
	return -ERANGE;
}

int dmring_options_read(struct nlattr **tb, struct dmring_ring_config *cfg,
			struct netlink_ext_ack *extack)
{
	const struct ring_option *o;
	int err;

	for (o = options; o->attr; o++) {
		/*
		 * Addresses, strings and user IDs are skipped here. netlink/read.c converts them.
		 */
		if (!tb[o->attr] || (o->traits & CUSTOM && !o->max))
			continue;
		err = o->max ? check_range(o, tb[o->attr], extack) : 0;
		if (err)
			return err;
		nla_memcpy((u8 *)cfg + o->offset, tb[o->attr], o->size);
	}
	return 0;
}

static int put_option(struct sk_buff *skb, const struct ring_option *o,
		      const struct dmring_ring_config *cfg)
{
	const void *value = (const u8 *)cfg + o->offset;

	if (o->traits & CUSTOM || (o->traits & NETWORK && cfg->scope != DMRING_SCOPE_NETWORK))
		return 0;
	if (o->size == sizeof(u64))
		return nla_put_u64_64bit(skb, o->attr, *(const u64 *)value, DMRING_A_RING_PAD);
	return nla_put(skb, o->attr, o->size, value);
}

int dmring_options_put(struct sk_buff *skb, const struct dmring_ring_config *cfg)
{
	const struct ring_option *o;
	int err = 0;

	for (o = options; !err && o->attr; o++)
		err = put_option(skb, o, cfg);
	return err;
}

static void set_default(const struct ring_option *o, struct dmring_ring_config *cfg)
{
	void *value = (u8 *)cfg + o->offset;

	if (o->size == sizeof(u8))
		*(u8 *)value = o->def;
	else if (o->size == sizeof(u32))
		*(u32 *)value = o->def;
	else
		*(u64 *)value = o->def;
}

void dmring_options_set_defaults(struct dmring_ring_config *cfg)
{
	const struct ring_option *o;

	for (o = options; o->attr; o++)
		if (!(o->traits & CUSTOM) && !dmring_given(cfg, o->attr))
			set_default(o, cfg);
	if (!dmring_given(cfg, DMRING_A_RING_UID))
		cfg->uid = current_uid();
	if (!dmring_given(cfg, DMRING_A_RING_GID))
		cfg->gid = current_gid();
}

/* Was the option given? A string option that is empty counts as not given. */
static bool is_used(const struct ring_option *o, const struct dmring_ring_config *cfg)
{
	return dmring_given(cfg, o->attr) &&
	       (o->policy.type != NLA_NUL_STRING || *((const char *)cfg + o->offset));
}

/* The name of the first option in @cfg that requires scope network, or NULL */
static const char *find_network_option(const struct dmring_ring_config *cfg)
{
	const struct ring_option *o;
	const struct ring_flag *f;

	for (o = options; o->attr; o++)
		if (o->traits & NETWORK && is_used(o, cfg))
			return o->name;
	for (f = ring_flags; f->bit; f++)
		if (f->traits & NETWORK && cfg->flags & f->bit)
			return f->name;
	return NULL;
}

int dmring_options_check_machine(const struct dmring_ring_config *cfg,
				 struct netlink_ext_ack *extack)
{
	const char *name = find_network_option(cfg);

	if (!name)
		return 0;
	dmring_extack(extack, "\"%s\" requires scope network, but ring \"%s\" has scope machine",
		      name, cfg->name);
	return -EINVAL;
}

static void list_changeable(char *list, size_t size)
{
	const struct ring_option *o;
	int len = 0;

	for (o = options; o->attr; o++)
		if (o->traits & SET && !(o->traits & UNLISTED))
			len += scnprintf(list + len, size - len, "%s%s", len ? ", " : "", o->name);
}

int dmring_options_check_change(const struct dmring_ring_config *cfg,
				struct netlink_ext_ack *extack)
{
	const struct ring_option *o;
	char list[DMRING_WHY_SIZE];

	for (o = options; o->attr; o++) {
		if (o->traits & SET || !dmring_given(cfg, o->attr))
			continue;
		list_changeable(list, sizeof(list));
		dmring_extack(extack,
			      "cannot change \"%s\" of an existing ring: only %s can be set",
			      o->name, list);
		return -EOPNOTSUPP;
	}
	return 0;
}

/*
 * A 32-bit option is stored in one piece, which memcpy() does not promise. dmring_slow_ns() reads
 * such an option without a lock.
 */
static void copy_option(void *to, const void *from, size_t size)
{
	if (size == sizeof(u32))
		WRITE_ONCE(*(u32 *)to, *(const u32 *)from);
	else
		memcpy(to, from, size);
}

void dmring_options_change(struct dmring_ring_config *cfg, const struct dmring_ring_config *from)
{
	const struct ring_option *o;
	u64 note = cfg->note;

	for (o = options; o->attr; o++)
		if (o->traits & SET && dmring_given(from, o->attr))
			copy_option((u8 *)cfg + o->offset, (const u8 *)from + o->offset, o->size);

	/* The note only grows, so its writers need no lock in common. */
	cfg->note = max(cfg->note, note);
}
