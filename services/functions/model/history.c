// SPDX-License-Identifier: GPL-2.0-or-later
/* The hosts that an instance was moved away from because it kept failing there */
#include <linux/dmring.h>

#include "layout.h"

unsigned int history_length(const struct history *h)
{
	return h->stored ? json_object_array_length(h->stored) : 0;
}

static __u32 node_at(const struct history *h, unsigned int i)
{
	return json_object_get_uint64(json_object_array_get_idx(h->stored, i));
}

struct history history_read(const struct placement *p)
{
	struct history h = { .stored = p->failed, .cause = p->failure };

	if (history_length(&h))
		h.last = node_at(&h, history_length(&h) - 1);
	return h;
}

void history_add(struct history *h, __u32 node, const char *cause)
{
	h->last = node;
	h->cause = cause;
}

/* Hosts come and go, so the oldest ones are dropped. */
void history_write(const struct history *h, struct placement *p)
{
	unsigned int length = history_length(h), i;

	if (!h->last)
		return;
	p->failed = json_object_new_array();
	for (i = length - MIN(length, DMRING_HOSTS_MAX); i < length; i++)
		if (node_at(h, i) != p->node && node_at(h, i) != h->last)
			json_object_array_add(p->failed, json_object_new_uint64(node_at(h, i)));
	if (h->last == p->node)
		return;
	json_object_array_add(p->failed, json_object_new_uint64(h->last));
	p->failure = h->cause;
}

unsigned int history_rank(const struct history *h, __u32 node)
{
	unsigned int rank = history_length(h);

	while (rank && node_at(h, rank - 1) != node)
		rank--;
	return rank;
}
