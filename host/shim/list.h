/* SPDX-License-Identifier: GPL-2.0-only */
/* Doubly linked lists, and hash tables of a fixed size */
#ifndef HOST_SHIM_LIST_H
#define HOST_SHIM_LIST_H

#include "atomic.h"

struct list_head {
	struct list_head *next, *prev;
};

#define LIST_HEAD_INIT(head)	{ &(head), &(head) }
#define LIST_HEAD(name)		struct list_head name = LIST_HEAD_INIT(name)

static inline void INIT_LIST_HEAD(struct list_head *head)
{
	WRITE_ONCE(head->next, head);
	head->prev = head;
}

static inline bool list_empty(const struct list_head *head)
{
	return READ_ONCE(head->next) == head;
}

static inline bool list_is_singular(const struct list_head *head)
{
	return !list_empty(head) && head->next == head->prev;
}

static inline void list_add(struct list_head *node, struct list_head *after)
{
	WRITE_ONCE(node->next, after->next);
	node->prev = after;
	after->next->prev = node;
	WRITE_ONCE(after->next, node);
}

static inline void list_add_tail(struct list_head *node, struct list_head *head)
{
	list_add(node, head->prev);
}

static inline void list_del(struct list_head *node)
{
	node->next->prev = node->prev;
	WRITE_ONCE(node->prev->next, node->next);
}

static inline void list_del_init(struct list_head *node)
{
	list_del(node);
	INIT_LIST_HEAD(node);
}

static inline void list_move(struct list_head *node, struct list_head *head)
{
	list_del(node);
	list_add(node, head);
}

static inline void list_move_tail(struct list_head *node, struct list_head *head)
{
	list_del(node);
	list_add_tail(node, head);
}

static inline void list_rotate_to_front(struct list_head *node, struct list_head *head)
{
	list_move_tail(head, node);
}

static inline void list_splice_init(struct list_head *from, struct list_head *to)
{
	while (!list_empty(from))
		list_move(from->prev, to);
}

#define list_first_entry(head, type, member)	container_of((head)->next, type, member)
#define list_last_entry(head, type, member)	container_of((head)->prev, type, member)
#define list_next_entry(at, member)	container_of((at)->member.next, typeof(*(at)), member)
#define list_first_entry_or_null(head, type, member) \
	(list_empty(head) ? NULL : list_first_entry(head, type, member))
#define list_for_each_entry(at, head, member)						\
	for (at = list_first_entry(head, typeof(*at), member); &at->member != (head);	\
	     at = list_next_entry(at, member))
#define list_for_each_entry_from(at, head, member)					\
	for (; &at->member != (head); at = list_next_entry(at, member))
#define list_for_each_entry_safe(at, later, head, member)				\
	for (at = list_first_entry(head, typeof(*at), member);				\
	     &at->member != (head) && (later = list_next_entry(at, member), true); at = later)

struct hlist_node {
	struct hlist_node *next;
	struct hlist_node **pprev;	/* the pointer that points to this node */
};

struct hlist_head {
	struct hlist_node *first;
};

static inline void hlist_add_head(struct hlist_node *node, struct hlist_head *head)
{
	node->next = head->first;
	node->pprev = &head->first;
	if (node->next)
		node->next->pprev = &node->next;
	WRITE_ONCE(head->first, node);
}

static inline void hlist_del(struct hlist_node *node)
{
	WRITE_ONCE(*node->pprev, node->next);
	if (node->next)
		node->next->pprev = node->pprev;
}

#define hlist_for_each_entry(at, head, member)					\
	for (at = container_or_null((head)->first, typeof(*at), member); at;	\
	     at = container_or_null(at->member.next, typeof(*at), member))
#define hlist_for_each_entry_safe(at, later, head, member)			\
	for (at = container_or_null((head)->first, typeof(*at), member);	\
	     at && (later = at->member.next, true);				\
	     at = container_or_null(later, typeof(*at), member))

#define DEFINE_HASHTABLE(name, bits)	struct hlist_head name[1 << (bits)]
#define hash_bucket(table, key)		(&(table)[(key) % ARRAY_SIZE(table)])
#define hash_add(table, node, key)	hlist_add_head(node, hash_bucket(table, key))
#define hash_del			hlist_del
#define hash_for_each_possible(table, at, member, key) \
	hlist_for_each_entry(at, hash_bucket(table, key), member)
#define hash_for_each_safe(table, bucket, later, at, member)		\
	for (bucket = 0; bucket < (int)ARRAY_SIZE(table); bucket++)	\
		hlist_for_each_entry_safe(at, later, &(table)[bucket], member)

#endif /* HOST_SHIM_LIST_H */
