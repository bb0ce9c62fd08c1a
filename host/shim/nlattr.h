/* SPDX-License-Identifier: GPL-2.0-only */
/* Netlink attributes. Validation is always the kernel's strict one. */
#ifndef HOST_SHIM_NLATTR_H
#define HOST_SHIM_NLATTR_H

#include <linux/netlink.h>

#include "sock.h"

enum {
	NLA_UNSPEC, NLA_U8, NLA_U16, NLA_U32, NLA_U64, NLA_FLAG, NLA_NESTED, NLA_NUL_STRING,
	NLA_BINARY, NLA_REJECT,
};

/**
 * struct nla_policy - what an attribute may contain
 * @len: the longest string, or the highest type in a nest; 0 for any length of a string
 * @has_range: @min and @max limit an integer's value, or the length of binary data
 * @mask: the bits that an integer may have; 0 for all
 */
struct nla_policy {
	u8 type;
	u16 len;
	bool has_range;
	u64 min, max, mask;
	const char *reject_message;
	const struct nla_policy *nested_policy;
};

#define NLA_POLICY_RANGE(kind, low, high) \
	{ .type = (kind), .has_range = true, .min = (low), .max = (high) }
#define NLA_POLICY_MAX(kind, high)	NLA_POLICY_RANGE(kind, 0, high)
#define NLA_POLICY_MASK(kind, bits)	{ .type = (kind), .mask = (bits) }
#define NLA_POLICY_NESTED(policy) \
	{ .type = NLA_NESTED, .nested_policy = (policy), .len = ARRAY_SIZE(policy) - 1 }

struct netlink_ext_ack {
	const char *_msg;
	const struct nlattr *bad_attr;
};

static inline void NL_SET_BAD_ATTR(struct netlink_ext_ack *extack, const struct nlattr *attr)
{
	if (extack)
		extack->bad_attr = attr;
}

#define nla_data(attr)		((void *)(attr) + NLA_HDRLEN)
#define nla_len(attr)		((int)(attr)->nla_len - NLA_HDRLEN)
#define nla_type(attr)		((attr)->nla_type & NLA_TYPE_MASK)
#define nla_total_size(len)	NLA_ALIGN(NLA_HDRLEN + (len))

static inline bool nla_ok(const struct nlattr *attr, int left)
{
	return left >= NLA_HDRLEN && attr->nla_len >= NLA_HDRLEN && attr->nla_len <= left;
}

#define nla_for_each_attr(attr, first, len, left)				\
	for (attr = (first), left = (len); nla_ok(attr, left);			\
	     left -= NLA_ALIGN(attr->nla_len), attr = (void *)attr + NLA_ALIGN(attr->nla_len))
#define nla_for_each_nested(attr, nest, left) \
	nla_for_each_attr(attr, nla_data(nest), nla_len(nest), left)

/* @table may be NULL, to validate only. @policy may be NULL, to check only the structure. */
int nla_parse(struct nlattr **table, int max_type, const struct nlattr *first, int len,
	      const struct nla_policy *policy, struct netlink_ext_ack *extack);
int nla_parse_nested(struct nlattr **table, int max_type, const struct nlattr *nest,
		     const struct nla_policy *policy, struct netlink_ext_ack *extack);
struct nlattr *nla_find_nested(const struct nlattr *nest, int type);

int nla_memcpy(void *to, const struct nlattr *attr, int size);
ssize_t nla_strscpy(char *to, const struct nlattr *attr, size_t size);

#define NLA_GET(type, attr)	({ type _got; nla_memcpy(&_got, attr, sizeof(_got)); _got; })
#define nla_get_u8(attr)	NLA_GET(u8, attr)
#define nla_get_u16(attr)	NLA_GET(u16, attr)
#define nla_get_u32(attr)	NLA_GET(u32, attr)
#define nla_get_u64(attr)	NLA_GET(u64, attr)
#define nla_get_flag(attr)	(!!(attr))

/* Appends @len zeroed bytes, rounded up to netlink's alignment. NULL: they do not fit. */
void *skb_append(struct sk_buff *skb, size_t len);

int nla_put(struct sk_buff *skb, int type, int len, const void *data);
struct nlattr *nla_nest_start(struct sk_buff *skb, int type);
void nla_nest_end(struct sk_buff *skb, struct nlattr *nest);

#define nla_put_u8(skb, type, value)		nla_put(skb, type, sizeof(u8), &(u8){ value })
#define nla_put_u16(skb, type, value)		nla_put(skb, type, sizeof(u16), &(u16){ value })
#define nla_put_u32(skb, type, value)		nla_put(skb, type, sizeof(u32), &(u32){ value })
#define nla_put_u64_64bit(skb, type, value, pad) nla_put(skb, type, sizeof(u64), &(u64){ value })
#define nla_put_flag(skb, type)			nla_put(skb, type, 0, "")

static inline int nla_put_string(struct sk_buff *skb, int type, const char *text)
{
	return nla_put(skb, type, strlen(text) + 1, text);
}

#endif /* HOST_SHIM_NLATTR_H */
