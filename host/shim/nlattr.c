// SPDX-License-Identifier: GPL-2.0-only
/* Netlink attributes. A violation of the policy gives the same errno as in the kernel. */
#include "nlattr.h"
#include "text.h"

/* A nested attribute has set its own message by the time its nest fails. */
static int reject(struct netlink_ext_ack *extack, const struct nlattr *attr, int err,
		  const char *message)
{
	if (extack && !extack->_msg)
		*extack = (struct netlink_ext_ack){ ._msg = message, .bad_attr = attr };
	return err;
}

static u64 integer_of(const struct nlattr *attr)
{
	switch (nla_len(attr)) {
	case sizeof(u8):
		return nla_get_u8(attr);
	case sizeof(u16):
		return nla_get_u16(attr);
	case sizeof(u32):
		return nla_get_u32(attr);
	default:
		return nla_get_u64(attr);
	}
}

static int check_value(const struct nlattr *attr, u64 value, const struct nla_policy *policy,
		       struct netlink_ext_ack *extack)
{
	if (policy->has_range && (value < policy->min || value > policy->max))
		return reject(extack, attr, -ERANGE, "an attribute is out of range");
	if (policy->mask && value & ~policy->mask)
		return reject(extack, attr, -EINVAL, "an attribute has a reserved bit set");
	return 0;
}

static int check_integer(const struct nlattr *attr, const struct nla_policy *policy,
			 struct netlink_ext_ack *extack)
{
	if (nla_len(attr) != 1 << (policy->type - NLA_U8))
		return reject(extack, attr, -EINVAL, "an integer attribute has the wrong length");
	return check_value(attr, integer_of(attr), policy, extack);
}

static int check_string(const struct nlattr *attr, const struct nla_policy *policy,
			struct netlink_ext_ack *extack)
{
	int len = nla_len(attr), searched = policy->len ? min(len, policy->len + 1) : len;
	const char *text = nla_data(attr);

	if (!memchr(text, '\0', searched))
		return reject(extack, attr, -EINVAL, "a string attribute is not terminated");
	if (policy->len && len - !text[len - 1] > policy->len)
		return reject(extack, attr, -ERANGE, "a string attribute is too long");
	return 0;
}

static int check_content(const struct nlattr *attr, const struct nla_policy *policy,
			 struct netlink_ext_ack *extack)
{
	switch (policy->type) {
	case NLA_U8 ... NLA_U64:
		return check_integer(attr, policy, extack);
	case NLA_FLAG:
		return nla_len(attr) ? reject(extack, attr, -ERANGE, "a flag has a payload") : 0;
	case NLA_NESTED:
		if (nla_len(attr) && nla_len(attr) < NLA_HDRLEN)
			return reject(extack, attr, -ERANGE, "a nest is too short");
		return nla_parse_nested(NULL, policy->len, attr, policy->nested_policy, extack);
	case NLA_NUL_STRING:
		return check_string(attr, policy, extack);
	case NLA_BINARY:
		return check_value(attr, nla_len(attr), policy, extack);
	default:
		return reject(extack, attr, -EINVAL,
			      policy->reject_message ?: "an attribute is not supported here");
	}
}

static int check(const struct nlattr *attr, int max_type, const struct nla_policy *policies,
		 struct netlink_ext_ack *extack)
{
	const struct nla_policy *policy;

	if (!nla_type(attr) || nla_type(attr) > max_type)
		return reject(extack, attr, -EINVAL, "an attribute has an unknown type");
	if (!policies)
		return 0;
	policy = &policies[nla_type(attr)];
	if (attr->nla_type & NLA_F_NESTED && policy->type != NLA_NESTED)
		return reject(extack, attr, -EINVAL, "NLA_F_NESTED is set, but not on a nest");
	return check_content(attr, policy, extack);
}

int nla_parse(struct nlattr **table, int max_type, const struct nlattr *first, int len,
	      const struct nla_policy *policy, struct netlink_ext_ack *extack)
{
	const struct nlattr *attr;
	int left, err;

	if (table)
		memset(table, 0, (max_type + 1) * sizeof(*table));
	nla_for_each_attr(attr, first, len, left) {
		err = check(attr, max_type, policy, extack);
		if (err)
			return err;
		if (table)
			table[nla_type(attr)] = (struct nlattr *)attr;
	}
	return left > 0 ? reject(extack, NULL, -EINVAL, "bytes are left after the attributes") : 0;
}

int nla_parse_nested(struct nlattr **table, int max_type, const struct nlattr *nest,
		     const struct nla_policy *policy, struct netlink_ext_ack *extack)
{
	if (!(nest->nla_type & NLA_F_NESTED))
		return reject(extack, nest, -EINVAL, "NLA_F_NESTED is missing");
	return nla_parse(table, max_type, nla_data(nest), nla_len(nest), policy, extack);
}

struct nlattr *nla_find_nested(const struct nlattr *nest, int type)
{
	struct nlattr *attr;
	int left;

	nla_for_each_nested(attr, nest, left)
		if (nla_type(attr) == type)
			return attr;
	return NULL;
}

int nla_memcpy(void *to, const struct nlattr *attr, int size)
{
	memcpy_and_pad(to, size, nla_data(attr), nla_len(attr), 0);
	return min(size, nla_len(attr));
}

ssize_t nla_strscpy(char *to, const struct nlattr *attr, size_t size)
{
	size_t len = strnlen(nla_data(attr), nla_len(attr));

	memcpy_and_pad(to, size, nla_data(attr), min(len, size - 1), 0);
	return len < size ? (ssize_t)len : -E2BIG;
}

void *skb_append(struct sk_buff *skb, size_t len)
{
	void *at = skb->data + skb->len;

	len = NLA_ALIGN(len);
	if (len > skb->size - skb->len)
		return NULL;
	skb->len += len;
	return memset(at, 0, len);
}

int nla_put(struct sk_buff *skb, int type, int len, const void *data)
{
	struct nlattr *attr = skb_append(skb, NLA_HDRLEN + len);

	if (!attr)
		return -EMSGSIZE;
	*attr = (struct nlattr){ .nla_len = NLA_HDRLEN + len, .nla_type = type };
	memcpy(nla_data(attr), data, len);
	return 0;
}

struct nlattr *nla_nest_start(struct sk_buff *skb, int type)
{
	struct nlattr *nest = (struct nlattr *)(skb->data + skb->len);

	return nla_put(skb, type | NLA_F_NESTED, 0, "") ? NULL : nest;
}

void nla_nest_end(struct sk_buff *skb, struct nlattr *nest)
{
	nest->nla_len = skb->data + skb->len - (u8 *)nest;
}
