/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Storage of the group log and its index. The retention rules of kmod/core decide what may be
 * overwritten, and the pump serialises the callers.
 */
#ifndef _DMRING_RING_LOG_H
#define _DMRING_RING_LOG_H

#include "core/order.h"
#include "core/window.h"
#include "slot.h"

/*
 * How many messages were delivered in a view. Every host counts them in the same way, so members on
 * different hosts can compare their places; see struct dmring_position.
 */
struct dmring_index_counts {
	u32 view;
	u64 count;
	u64 topics;
};

/* The positions and counts are protected by ring->lock. The rest is invariant. */
struct dmring_log {
	struct dmring_block block;	/* has @data, @group and @index */
	u8 *data;
	u64 size;
	u64 *index;
	u64 entries;
	struct dmring_group_page *group;
	struct dmring_block unicasts;	/* like @data, but never mapped; only between hosts */
	u64 tail;		/* position of the next record; starts at @size */
	u64 published;		/* index entries readers may see */
	u64 next;		/* index entries written */
	u64 event_end;		/* index position after the last event */
	u64 watermark;		/* the highest that was appended in this view */
	struct dmring_index_counts published_counts;
	struct dmring_index_counts next_counts;
};

/* Fails like dmring_block_alloc_area(). */
int dmring_log_alloc(struct dmring_log *log, struct dmring_account *account, u64 size);
void dmring_log_free(struct dmring_log *log);
size_t dmring_log_bytes(u64 size);

/*
 * The buffer that holds a record. Unicasts (requests and replies between hosts) have a separate one
 * with the same positions, because members must not be able to read them.
 */
static inline u8 *dmring_log_space(const struct dmring_log *log, bool unicast)
{
	return unicast ? log->unicasts.mem : log->data;
}

/* The record that an index entry names */
const struct dmring_rec *dmring_log_rec(const struct dmring_log *log, u64 entry);

/*
 * The record at @at, a log position in units of DMRING_ALIGN as the core's table stores it. Records
 * are aligned, so a header never wraps around the end of the buffer.
 */
static inline const struct dmring_rec *dmring_log_at(const struct dmring_log *log, u32 at,
						     bool unicast)
{
	return (void *)(dmring_log_space(log, unicast) + ((at * DMRING_ALIGN) & (log->size - 1)));
}

/* Where the payload of a record begins */
static inline u64 dmring_log_payload(const struct dmring_rec *rec)
{
	return rec->pos + sizeof(*rec) +
	       (rec->flags & DMRING_REC_IDENT ? sizeof(struct dmring_ident) : 0);
}

/* Is a topic of @topic_len bytes valid in a record of @len bytes? */
static inline bool dmring_topic_head_ok(u32 topic_len, u32 len)
{
	u32 head = DMRING_TOPIC_HEAD(topic_len);

	return topic_len && head <= len && len - head <= DMRING_MSG_MAX;
}

/* Does the event @rec say that messages may be missing before it? */
bool dmring_log_follows_gap(const struct dmring_log *log, const struct dmring_rec *rec);

void dmring_log_count_event(struct dmring_log *log, const struct dmring_rec *rec);

/* Add this record to the index. Readers see it after dmring_log_publish(). */
static inline void dmring_log_enter(struct dmring_log *log, u32 at)
{
	const struct dmring_rec *rec = dmring_log_at(log, at, false);

	WRITE_ONCE(log->index[log->next & (log->entries - 1)], rec->pos);
	log->next++;
	if (rec->type == DMRING_REC_DATA)
		log->next_counts.count++;
	else
		dmring_log_count_event(log, rec);
}

/* Add the messages of @b to the index. They must be the last records of the log. */
void dmring_log_enter_burst(struct dmring_log *log, const struct dmring_burst *b);
void dmring_log_publish(struct dmring_log *log);

/* Note the number at the end of the message @rec; see DMRING_REC_WATERMARK. */
void dmring_log_raise_watermark(struct dmring_log *log, const struct dmring_rec *rec);
/* Publish in the group page how far this host knows and has delivered @order. */
void dmring_log_show_order(struct dmring_log *log, const struct dmring_ordering *order);

#endif /* _DMRING_RING_LOG_H */
