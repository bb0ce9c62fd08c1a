// SPDX-License-Identifier: GPL-2.0-only
/*
 * Binary search trees, as treaps: each node has a random priority, and no node's priority exceeds
 * its parent's. The expected depth is then logarithmic, whatever the keys are.
 */
#include "tree.h"

/* Returns the pointer that points to @node. */
static struct rb_node **link_to(struct rb_node *node, struct rb_root *root)
{
	if (!node->parent)
		return &root->rb_node;
	return node->parent->rb_left == node ? &node->parent->rb_left : &node->parent->rb_right;
}

/* Makes @node the parent of its parent, and keeps the order of the keys. */
static void rotate_up(struct rb_node *node, struct rb_root *root)
{
	struct rb_node *parent = node->parent, **from = link_to(node, root);
	struct rb_node **inner = from == &parent->rb_left ? &node->rb_right : &node->rb_left;

	*link_to(parent, root) = node;
	node->parent = parent->parent;
	*from = *inner;
	if (*inner)
		(*inner)->parent = parent;
	*inner = parent;
	parent->parent = node;
}

void rb_add(struct rb_node *node, struct rb_root *root,
	    bool (*less)(struct rb_node *a, const struct rb_node *b))
{
	struct rb_node **link = &root->rb_node, *parent = NULL;

	while (*link) {
		parent = *link;
		link = less(node, parent) ? &parent->rb_left : &parent->rb_right;
	}
	*node = (struct rb_node){ .parent = parent, .priority = lrand48() };
	*link = node;
	while (node->parent && node->priority > node->parent->priority)
		rotate_up(node, root);
}

void rb_erase(struct rb_node *node, struct rb_root *root)
{
	struct rb_node *child;

	while (node->rb_left && node->rb_right)
		rotate_up(node->rb_left->priority > node->rb_right->priority ?
			  node->rb_left : node->rb_right, root);
	child = node->rb_left ?: node->rb_right;
	*link_to(node, root) = child;
	if (child)
		child->parent = node->parent;
}

static struct rb_node *leftmost(struct rb_node *node)
{
	while (node && node->rb_left)
		node = node->rb_left;
	return node;
}

struct rb_node *rb_first(const struct rb_root *root)
{
	return leftmost(root->rb_node);
}

struct rb_node *rb_next(const struct rb_node *node)
{
	if (node->rb_right)
		return leftmost(node->rb_right);
	while (node->parent && node->parent->rb_right == node)
		node = node->parent;
	return node->parent;
}
