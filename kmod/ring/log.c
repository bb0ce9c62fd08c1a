// SPDX-License-Identifier: GPL-2.0-only
/*
 * The group log: one kernel-written copy of every broadcast message, and the
 * index that lists log positions in order of delivery.
 *
 * A record consists of a struct dmring_rec, the sender's identity with "identify", and the payload.
 * It takes at least DMRING_COST_MIN bytes. The index has one entry per DMRING_COST_MIN bytes of
 * log, so it never fills before the log. Readers map the log twice in a row and see contiguous
 * records. The kernel splits its own copies at the end of the buffer.
 *
 * Locking: ring->lock. Ordering: dmring_log_publish() releases the records to readers, who load
 * index_tail with acquire.
 */
#include <linux/log2.h>
#include <linux/mm.h>

#include "compat/area.h"
#include "core/view.h"
#include "log.h"

size_t dmring_log_bytes(u64 size)
{
	return size + PAGE_ALIGN(size / DMRING_COST_MIN * sizeof(u64)) + PAGE_SIZE;
}

int dmring_log_alloc(struct dmring_log *log, struct dmring_account *account, u64 size)
{
	int err;

	BUILD_BUG_ON(sizeof(struct dmring_group_page) > PAGE_SIZE);
	BUILD_BUG_ON(sizeof(struct dmring_rec) > DMRING_COST_MIN);

	err = dmring_block_alloc(&log->block, account, dmring_log_bytes(size));
	if (err)
		return err;

	log->data = log->block.mem;
	log->size = size;
	log->entries = size / DMRING_COST_MIN;
	log->group = (void *)(log->data + size);
	log->index = (void *)(log->data + size + PAGE_SIZE);
	/* Positions start at @size and not at 0, so a header of zeros is never a valid record. */
	log->tail = size;
	log->next_counts.view = DMRING_VIEW_STATIC;
	log->published_counts = log->next_counts;
	err = dmring_area_declare(log->data, size) ?: dmring_area_declare(log->group, PAGE_SIZE) ?:
	      dmring_area_declare(log->index, log->entries * sizeof(u64));
	if (err)
		dmring_log_free(log);
	return err;
}

void dmring_log_free(struct dmring_log *log)
{
	dmring_block_free(&log->unicasts);
	dmring_block_free(&log->block);
}

const struct dmring_rec *dmring_log_rec(const struct dmring_log *log, u64 entry)
{
	return dmring_log_at(log, log->index[entry & (log->entries - 1)] / DMRING_ALIGN, false);
}

static struct dmring_ev event_of(const struct dmring_log *log, const struct dmring_rec *rec)
{
	struct dmring_source src = { log->data, dmring_log_payload(rec), log->size - 1 };
	struct dmring_ev ev;

	dmring_source_take(&src, &ev, sizeof(ev));
	return ev;
}

/* A needless store would take the cache line away from every reader. */
static void show(__u64 *word, u64 value)
{
	if (*word == value)
		return;

	/* After the earlier stores to the page. Pairs with the load-acquire in readers. */
	smp_store_release(word, value);
}

void dmring_log_count_event(struct dmring_log *log, const struct dmring_rec *rec)
{
	struct dmring_ev ev = event_of(log, rec);

	log->event_end = log->next;
	/* A higher value stands for an undelivered event; dmring_log_show_order() lowers it. */
	show(&log->group->event_end, max(log->group->event_end, log->event_end));

	if (dmring_log_follows_gap(log, rec))
		show(&log->group->last_gap, log->next);
	if (ev.what == DMRING_EV_VIEW)
		log->next_counts = (struct dmring_index_counts){ .view = ev.arg };
}

bool dmring_log_follows_gap(const struct dmring_log *log, const struct dmring_rec *rec)
{
	struct dmring_ev ev = event_of(log, rec);

	return ev.what == DMRING_EV_MISSED ||
	       (ev.what == DMRING_EV_VIEW && ev.arg2 & DMRING_VIEW_GAP);
}

void dmring_log_enter_burst(struct dmring_log *log, const struct dmring_burst *b)
{
	u64 pos = log->tail - b->cost, next = log->next, mask = log->entries - 1;
	u64 *index = log->index;
	u32 i, count = b->count;

	for (i = 0; i < count; i++) {
		WRITE_ONCE(index[next++ & mask], pos);
		pos += b->msg[i].cost;
	}
	log->next = next;
	log->next_counts.count += b->count;
}

void dmring_log_publish(struct dmring_log *log)
{
	if (log->published == log->next)
		return;
	/* Waiters read it without the lock, only to decide whether to sleep. */
	WRITE_ONCE(log->published, log->next);
	log->published_counts = log->next_counts;
	/* Pairs with the readers' load-acquire of index_tail. */
	smp_store_release(&log->group->index_tail, log->next);
}

void dmring_log_raise_watermark(struct dmring_log *log, const struct dmring_rec *rec)
{
	u8 number[sizeof(u64)];
	struct dmring_source src = {
		log->data, dmring_log_payload(rec) + rec->len - sizeof(number), log->size - 1
	};

	dmring_source_take(&src, number, sizeof(number));
	log->watermark = max(log->watermark, get_unaligned_le64(number));
	/* Do not wait for the unlock: a local reader can act on the message before that. */
	show(&log->group->watermark, log->watermark);
}

void dmring_log_show_order(struct dmring_log *log, const struct dmring_ordering *order)
{
	struct dmring_group_page *group = log->group;

	show(&group->event_end, order->delivered < order->event_end ? U64_MAX : log->event_end);
	show(&group->watermark, log->watermark);
	show(&group->known, order->have);
	if (log->published == log->next)
		show(&group->delivered, order->delivered);
}
