/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * All kernel version checks. The sources are written for the newest kernel; this file supplies what
 * older ones (down to 6.1) lack.
 */
#ifndef _DMRING_COMPAT_H
#define _DMRING_COMPAT_H

#include <crypto/blake2s.h>
#include <linux/mm.h>
#include <linux/version.h>
#include <net/genetlink.h>

/* A send in softirq must not use the page fragment of the interrupted task. */
#if LINUX_VERSION_CODE < KERNEL_VERSION(6, 2, 0)
#define sk_use_own_frag(sk)	((void)0)	/* GFP_ATOMIC in sk_allocation has that effect */
#else
#define sk_use_own_frag(sk)	((sk)->sk_use_task_frag = false)
#endif

#if LINUX_VERSION_CODE < KERNEL_VERSION(6, 3, 0)
static inline void vm_flags_set(struct vm_area_struct *vma, vm_flags_t flags)
{
	vma->vm_flags |= flags;
}

static inline void vm_flags_clear(struct vm_area_struct *vma, vm_flags_t flags)
{
	vma->vm_flags &= ~flags;
}
#endif

#if LINUX_VERSION_CODE < KERNEL_VERSION(6, 19, 0)
#define blake2s(key, keylen, in, inlen, out, outlen) blake2s(out, in, key, outlen, inlen, keylen)
#endif

#ifndef GENL_MCAST_CAP_NET_ADMIN
#define GENL_MCAST_CAP_NET_ADMIN	GENL_UNS_ADMIN_PERM
#endif

#endif /* _DMRING_COMPAT_H */
