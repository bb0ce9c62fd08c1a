/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A user-space counterpart of the module's log, for the hosts of the unit tests and simulators. It
 * owns the tables of one core, stores the payloads of its records, and has one reader.
 */
#ifndef SELFTESTS_LIB_MOCK_LOG_H
#define SELFTESTS_LIB_MOCK_LOG_H

#include "core.h"

struct mock_record {
	u64 pos;
	u32 len;		/* of the payload, with the headers */
	u16 headers;		/* DMRING_HEADERS_FLAGS(); mock_log_store() sets it to 0 */
};

struct mock_log {
	struct dmring_core *core;
	struct dmring_entry *table;
	struct dmring_place *places;
	struct mock_record *record;	/* by record number */
	u64 *index;			/* record numbers, by index position */
	u8 *bytes;
	u64 tail;			/* log position of the next record */
	u64 cursor;			/* index position of the reader */
};

/*
 * Initialize @core with an empty log. @log is zeroed, or was used before with the same size. If
 * @hosts is not 0, the ring has the hosts 1 to @hosts from time @now on. Returns 0 or an errno.
 */
int mock_log_init(struct mock_log *log, struct dmring_core *core, const struct dmring_core_cfg *cfg,
		  u16 hosts, u64 now, char *why);
void mock_log_free(struct mock_log *log);

struct mock_record *mock_log_record(const struct mock_log *log, u64 no);
/* Store what the core has just added. Both return false if that overwrites a kept record. */
bool mock_log_store(struct mock_log *log, u64 no, const u8 *payload, u32 len);
bool mock_log_store_burst(struct mock_log *log, const struct dmring_burst *b, const u8 *buf);
/* Copy at most @size bytes of the payload of record @no to @to. Returns their number. */
u32 mock_log_read(const struct mock_log *log, u64 no, void *to, u32 size);
/* Encode the DATA frame of record @no. Returns its length. */
u32 mock_log_frame(const struct mock_log *log, u64 no, u8 *buf);

/* Put record @no at position @pos of the index. */
void mock_log_index(struct mock_log *log, u64 pos, u64 no);
/* Move the reader past its next record, whose number goes to *@no. Returns false at the end. */
bool mock_log_next(struct mock_log *log, u64 *no);

/* Returns true if the host has freed all records, and all hosts have released its own. */
static inline bool core_is_idle(const struct dmring_core *c)
{
	return c->retain.first == c->retain.next &&
	       c->window.released == c->retain.origin[c->view.self].have_cost;
}

/* The sequence of messages of a ring with a total order, as far as any host has delivered it */
struct common_order {
	u64 *message;		/* origin and sequence number; free() releases the array */
	u64 count, size;
};

/* Returns true if no host has delivered another message than this one at position @pos. */
bool common_order_agrees(struct common_order *order, u64 pos, u16 origin, u64 seq);

/* Copy to and from position @pos of a circular buffer of @size bytes. */
void circle_put(u8 *circle, u32 size, u64 pos, const u8 *from, u32 len);
void circle_get(const u8 *circle, u32 size, u64 pos, u8 *to, u32 len);

#endif /* SELFTESTS_LIB_MOCK_LOG_H */
