/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lookup, copying and comparison of netlink attributes */
#ifndef COMMON_NETLINK_ATTR_H
#define COMMON_NETLINK_ATTR_H

#include <stdbool.h>
#include <libmnl/libmnl.h>

#include "common/util/sockaddr.h"

/* Returns the attribute of this @type, or NULL. @nest may be NULL. */
static inline const struct nlattr *attr_find(const struct nlattr *nest, __u16 type)
{
	const struct nlattr *attr;

	if (!nest)
		return NULL;
	mnl_attr_for_each_nested(attr, nest)
		if (mnl_attr_get_type(attr) == type)
			return attr;
	return NULL;
}

/* Returns the string of this @type, or NULL if it is missing or has no terminating NUL. */
const char *attr_find_str(const struct nlattr *nest, __u16 type);

/* Returns the number of this @type, or 0 if it is missing or does not have 32 bits. */
__u32 attr_find_u32(const struct nlattr *nest, __u16 type);

/* The DMRING_RING_* flags in a DMRING_A_RING nest, 0 if it has none */
__u32 attr_ring_flags(const struct nlattr *nest);

/* Returns a copy for free(). */
struct nlattr *attr_copy(const struct nlattr *attr);

/* The socket address in @attr */
struct addr attr_addr(const struct nlattr *attr);

/* True if the values are equal, or if both attributes are NULL */
bool attr_same(const struct nlattr *a, const struct nlattr *b);

#endif /* COMMON_NETLINK_ATTR_H */
