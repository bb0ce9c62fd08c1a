/* SPDX-License-Identifier: GPL-2.0-only */
/* The kernel's accessors for unaligned little-endian data, for builds in user space */
#ifndef _DMRING_CORE_UNALIGNED_H
#define _DMRING_CORE_UNALIGNED_H

#include <endian.h>
#include <string.h>
#include <linux/types.h>

#define DEFINE_UNALIGNED(bits)							\
static inline __u##bits get_unaligned_le##bits(const void *p)			\
{										\
	__u##bits value;							\
										\
	memcpy(&value, p, sizeof(value));					\
	return le##bits##toh(value);						\
}										\
										\
static inline void put_unaligned_le##bits(__u##bits value, void *p)		\
{										\
	value = htole##bits(value);						\
	memcpy(p, &value, sizeof(value));					\
}

DEFINE_UNALIGNED(16)
DEFINE_UNALIGNED(32)
DEFINE_UNALIGNED(64)

#endif /* _DMRING_CORE_UNALIGNED_H */
