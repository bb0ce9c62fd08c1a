// SPDX-License-Identifier: GPL-2.0-or-later
/* The history: a buffer of the ring's recent messages, from which clients can resume */
#include "messages.h"

#define ENTRY_COST	192	/* approximate overhead per entry, in bytes */

const struct history_entry *history_at(const struct history *b, __u64 no)
{
	return &g_array_index(b->entries, struct history_entry, b->dropped + no - b->first);
}

const struct event_id *history_before(const struct history *b, __u64 no)
{
	return no == b->first ? &b->base : &history_at(b, no - 1)->id;
}

static size_t cost(const struct history_entry *e)
{
	return g_bytes_get_size(e->text) + e->topic_len + ENTRY_COST;
}

static void drop_first(struct history *b)
{
	const struct history_entry *e = history_at(b, b->first);

	b->base = e->id;
	b->bytes -= cost(e);
	g_bytes_unref(e->text);
	g_free(e->topic);
	b->first++;
	if (++b->dropped * 2 < b->entries->len)
		return;
	g_array_remove_range(b->entries, 0, b->dropped);
	b->dropped = 0;
}

void history_trim(struct history *b, double time, size_t bytes)
{
	while (b->first != b->next && (b->bytes > bytes || history_at(b, b->first)->time < time))
		drop_first(b);
}

void history_reset(struct history *b, const struct event_id *base)
{
	if (!b->entries)
		b->entries = g_array_new(false, false, sizeof(struct history_entry));
	history_trim(b, 0, 0);
	b->first = ++b->next;
	b->base = *base;
}

void history_add(struct history *b, const struct history_entry *e)
{
	g_array_append_vals(b->entries, e, 1);
	b->bytes += cost(e);
	b->next++;
}

enum history_found history_find(const struct history *b, const struct event_id *id, bool topics,
				__u64 *no)
{
	struct event_id wanted = event_id_seen(*id, topics), found;
	const struct event_id *last = history_before(b, b->next);
	__u64 low = b->first, high = b->next, middle;

	if (event_id_is_before(last, &wanted))
		return last->view == id->view && event_id_epochs_differ(last, id) ? HISTORY_GONE :
										    HISTORY_AHEAD;
	while (low < high) {
		middle = low + (high - low) / 2;
		if (event_id_is_before(history_before(b, middle), &wanted))
			low = middle + 1;
		else
			high = middle;
	}
	*no = low;
	found = event_id_seen(*history_before(b, low), topics);
	return event_id_distance(&wanted, &found) ? HISTORY_GONE : HISTORY_HERE;
}
