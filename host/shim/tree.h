/* SPDX-License-Identifier: GPL-2.0-only */
/* The interface of the kernel's red-black trees */
#ifndef HOST_SHIM_TREE_H
#define HOST_SHIM_TREE_H

#include "base.h"

struct rb_node {
	struct rb_node *parent, *rb_left, *rb_right;
	u32 priority;
};

struct rb_root {
	struct rb_node *rb_node;
};

#define RB_ROOT		((struct rb_root){ NULL })
#define rb_entry	container_of
#define rb_entry_safe	container_or_null

void rb_add(struct rb_node *node, struct rb_root *root,
	    bool (*less)(struct rb_node *a, const struct rb_node *b));
void rb_erase(struct rb_node *node, struct rb_root *root);
struct rb_node *rb_first(const struct rb_root *root);
struct rb_node *rb_next(const struct rb_node *node);

/* This loop exists to free a tree. It takes each node out of the tree first. */
#define rbtree_postorder_for_each_entry_safe(at, later, root, member)			\
	while ((later = at = rb_entry_safe((root)->rb_node, typeof(*at), member)) &&	\
	       (rb_erase(&later->member, root), true))

#endif /* HOST_SHIM_TREE_H */
