// SPDX-License-Identifier: GPL-2.0-or-later
/* Lookup, copying and comparison of netlink attributes */
#include <string.h>

#include <libmnl/libmnl.h>
#include <linux/dmring_netlink.h>

#include "common/util/alloc.h"
#include "attr.h"

const char *attr_find_str(const struct nlattr *nest, __u16 type)
{
	const struct nlattr *attr = attr_find(nest, type);

	if (!attr || mnl_attr_validate(attr, MNL_TYPE_NUL_STRING))
		return NULL;
	return mnl_attr_get_str(attr);
}

__u32 attr_find_u32(const struct nlattr *nest, __u16 type)
{
	const struct nlattr *attr = attr_find(nest, type);

	return attr && !mnl_attr_validate(attr, MNL_TYPE_U32) ? mnl_attr_get_u32(attr) : 0;
}

__u32 attr_ring_flags(const struct nlattr *nest)
{
	return attr_find_u32(nest, DMRING_A_RING_FLAGS);
}

struct nlattr *attr_copy(const struct nlattr *attr)
{
	/* Iterating over a nest reads up to the padded end of its last attribute. */
	return memcpy(must_alloc(MNL_ALIGN(attr->nla_len)), attr, attr->nla_len);
}

struct addr attr_addr(const struct nlattr *attr)
{
	struct addr addr = { .len = mnl_attr_get_payload_len(attr) };

	memcpy(&addr.v6, mnl_attr_get_payload(attr), addr.len);
	return addr;
}

bool attr_same(const struct nlattr *a, const struct nlattr *b)
{
	if (!a || !b)
		return a == b;
	return a->nla_len == b->nla_len &&
	       !memcmp(mnl_attr_get_payload(a), mnl_attr_get_payload(b),
		       mnl_attr_get_payload_len(a));
}
