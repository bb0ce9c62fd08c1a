/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Functions and constants of the newest kernel, for kernels that lack them. Kbuild includes this
 * file in every source, after the results of probe.sh.
 */
#ifndef _DMRING_COMPAT_BACKPORTS_H
#define _DMRING_COMPAT_BACKPORTS_H

/* This must precede the kernel's headers. */
#define pr_fmt(fmt) KBUILD_MODNAME ": " fmt

/* Without the flags, every user could read the administrator's events. */
#if !HAVE_GENL_GROUP_FLAGS
#error "this kernel cannot restrict netlink multicast groups; install its latest update"
#endif

#if HAVE_LINUX_UNALIGNED_H
#include <linux/unaligned.h>
#else
#include <asm/unaligned.h>
#endif

#if !HAVE_HK_TYPE
#define HK_TYPE_DOMAIN	HK_FLAG_DOMAIN
#define HK_TYPE_KTHREAD	HK_FLAG_KTHREAD
#endif

#if !HAVE_ITER_SOURCE
#define ITER_SOURCE	WRITE
#endif

#if !HAVE_LOCKDEP_ASSERT && defined(CONFIG_LOCKDEP)
#define lockdep_assert(cond)	WARN_ON(debug_locks && !(cond))
#elif !HAVE_LOCKDEP_ASSERT
#define lockdep_assert(cond)	do { } while (0)
#endif

/* The lockdep of such a kernel reports an unknown state as "held", so it cannot check this. */
#if !HAVE_LOCKDEP_NOT_HELD
#define lockdep_assert_not_held(lock)	((void)(lock))
#endif

#if !HAVE_RB_ADD
#include <linux/rbtree.h>

static inline void rb_add(struct rb_node *node, struct rb_root *tree,
			  bool (*less)(struct rb_node *, const struct rb_node *))
{
	struct rb_node **link = &tree->rb_node, *parent = NULL;

	while (*link) {
		parent = *link;
		link = less(node, parent) ? &parent->rb_left : &parent->rb_right;
	}

	rb_link_node(node, parent, link);
	rb_insert_color(node, tree);
}
#endif

/*
 * The kernel's set_active_memcg() needs a variable that Linux exports only from 5.14. Without it,
 * no cgroup pays for allocations in a softirq, or while softirqs are disabled.
 */
#if !HAVE_INT_ACTIVE_MEMCG && defined(CONFIG_MEMCG)
#include <linux/sched/mm.h>

static inline struct mem_cgroup *set_task_memcg(struct mem_cgroup *memcg)
{
	if (in_interrupt())
		return NULL;

	swap(current->active_memcg, memcg);
	return memcg;
}

#define set_active_memcg(memcg)	set_task_memcg(memcg)
#endif

#endif /* _DMRING_COMPAT_BACKPORTS_H */
