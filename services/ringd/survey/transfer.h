/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The transfer of one host's snapshot to another host, without I/O
 *
 * The receiver asks for each part, and asks again if no answer comes. So it sets the pace, and the
 * sender keeps no state for it. Times are in ns.
 */
#ifndef RINGD_SURVEY_TRANSFER_H
#define RINGD_SURVEY_TRANSFER_H

#include "core/report.h"

#define SURVEY_HEADER		28	/* bytes of a message without data */
#define SURVEY_PART_SIZE	8192	/* bytes of each part but the last */
#define SURVEY_PARTS_MAX	192
#define SURVEY_SNAPSHOT_MAX	(SURVEY_PARTS_MAX * SURVEY_PART_SIZE)

enum survey_type {
	SURVEY_ASK = 1,
	SURVEY_WAIT = 2,	/* the snapshot is being made */
	SURVEY_PART = 3,
};

/**
 * struct survey_message - a MESSAGE_SURVEY
 * @type: enum survey_type
 * @lists: the set of lists that the snapshot must have
 * @from: node ID of the sender
 * @round: chosen by the host that asks; the answer repeats it
 * @total: in a part: bytes of the whole snapshot
 * @snapshot: its ID, which is higher for a later snapshot. 0 asks for a recent one.
 * @index: number of the part
 * @data: in a part: its survey_part_len() bytes; not copied
 */
struct survey_message {
	u8 type;
	u8 lists;
	u32 from;
	u32 round;
	u32 total;
	u64 snapshot;
	u16 index;
	const u8 *data;
};

/* The bytes of part @index of a snapshot of @total bytes; 0 if it has no such part */
size_t survey_part_len(size_t total, size_t index);

/* Writes @m into @buf of MESSAGE_MAX bytes. Returns the length. */
size_t survey_message_put(u8 *buf, const struct survey_message *m);

/* Returns 0 or -EPROTO. */
int survey_message_get(const u8 *buf, size_t len, struct survey_message *m);

/**
 * struct transfer - the receiver's state; initially all zeros
 * @first_at: when the first request was sent, or 0
 * @retry_at: when the open requests count as lost
 * @retries: how often that has happened since the last answer
 * @open: requests without an answer
 * @next: the first part that has not been requested since the last retry
 * @heard: the sender has answered
 * @snapshot: the ID of the snapshot in @data, or 0
 * @total: its size in bytes
 * @missing: number of its parts that have not arrived
 * @has: which parts have arrived
 * @data: the snapshot
 */
struct transfer {
	u64 first_at;
	u64 retry_at;
	unsigned int retries;
	unsigned int open;
	u16 next;
	bool heard;
	u64 snapshot;
	u32 total;
	u16 missing;
	bool has[SURVEY_PARTS_MAX];
	char *data;
};

static inline bool transfer_is_complete(const struct transfer *t)
{
	return t->data && !t->missing;
}

/* When transfer_ask() has a request, or NEVER */
u64 transfer_due(const struct transfer *t);

/* Sets the type, snapshot and index of the next request. Call it only when it is due. */
void transfer_ask(struct transfer *t, u64 now, struct survey_message *ask);

/* Handles a SURVEY_WAIT or SURVEY_PART from survey_message_get(). */
void transfer_receive(struct transfer *t, const struct survey_message *m, u64 now);

void transfer_free(struct transfer *t);

#endif /* RINGD_SURVEY_TRANSFER_H */
