/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Flow control: a window limits what each origin has outstanding, so that received data always
 * fits the log.
 *
 * All hosts use the ring's smallest log size L and smallest maximum record size R. These are
 * compatible: the host with log L has a valid window for its own maximum, which is at least R, and
 * its window for R is no smaller. An origin's sent cost exceeds the cost released by every host by
 * at most its window. A host therefore keeps at most one window per origin. All windows, one
 * maximum record and the event share together fit into L.
 *
 * Since version 6, the space of that record is divided among the windows. An idle origin grants its
 * part to a busy one; see ack.c. It keeps the rest: the borrower's records would fill the log
 * until local readers had read them, and a reader that sends would wait for itself. The sum of the
 * windows never grows. A host also checks that sum itself, so false loans cannot overflow its log.
 *
 * The cost of a record is its accounted size, which is the same on every host.
 * All sizes are below 2^31, so none needs a 64-bit division.
 */
#ifndef _DMRING_CORE_WINDOW_H
#define _DMRING_CORE_WINDOW_H

#include "types.h"

#define DMRING_EVENT_SHARE	32	/* 1/32 of a log is reserved for local events */
#define DMRING_LOAN_VERSION	6	/* the first protocol version with loans */

/**
 * struct dmring_sizes - sizes of the whole ring
 * @log: smallest log (bytes)
 * @rec: maximum record size (cost)
 * @window: cost that one origin may have outstanding without loans
 * @loan: the part of a window that is lent; 0 if the ring has no loans
 * @widest: the window of an origin that has borrowed from all others
 * @total: the sum of all windows
 * @version: newest protocol version that all hosts support
 * @final: agreed by all hosts; set once, before the first message is sequenced
 */
struct dmring_sizes {
	u32 log;
	u32 rec;
	u32 window;
	u32 loan;
	u32 widest;
	u32 total;
	u16 version;
	bool final;
};

/**
 * struct dmring_window - this host's own window
 * @limit: cost that may be outstanding, with loans given and taken
 * @released: own cumulative cost released by every host
 * @want: own cumulative cost that must be released before sending can continue
 * @lent: cost that is missing from @limit, because it is lent or has not been returned yet
 * @loan: node ID of the borrower, as announced; 0 for none
 * @echo: the last value of @loan that has come round the ring
 * @wish: the value that @loan is to get
 * @blocked: a message has not fitted in this epoch
 * @arriving: cost of the received record that is accepted, but not in the log yet
 */
struct dmring_window {
	u32 limit;
	u64 released;
	u64 want;
	u32 lent;
	u32 loan;
	u32 echo;
	u32 wish;
	bool blocked;
	u32 arriving;
};

/* Cost of a record of @len payload bytes; @flags: DMRING_REC_IDENT or 0. */
static inline u32 dmring_cost(u32 len, u16 flags)
{
	u32 size = 16 + (flags & DMRING_REC_IDENT ? 16 : 0) + len;

	return max_t(u32, DMRING_COST_MIN, ALIGN(size, DMRING_ALIGN));
}

/* Largest payload whose cost is at most @rec. */
static inline u32 dmring_cost_payload(u32 rec, u16 flags)
{
	return min_t(u32, rec - 16 - (flags & DMRING_REC_IDENT ? 16 : 0), DMRING_MSG_MAX);
}

static inline u32 dmring_event_share(u32 log)
{
	return log / DMRING_EVENT_SHARE;
}

/* Default maximum record cost for a log of @log bytes and @hosts hosts. */
u32 dmring_window_auto_rec(u32 log, u16 hosts, u16 flags);

/* Window for these sizes; 0 when it would be below @rec. */
u32 dmring_window_size(u32 log, u32 rec, u16 hosts);

/* Widen the result of dmring_window_size() in @s for protocol @version, and derive the rest. */
void dmring_window_share(struct dmring_sizes *s, u16 hosts, u16 version);

/*
 * Check that a record of @cost fits the window after @own_cost. Returns 0, or -EAGAIN after
 * updating @w->want and recalling a loan; *@raised then reports whether there is an ack to send.
 */
int dmring_window_check(struct dmring_window *w, u64 own_cost, u32 cost, bool *raised);

/*
 * Bursts: batches of consecutive ordinary messages from one sender, in an input space or in a
 * link's receive buffer. A burst is validated, copied and accounted as a unit. In the log each
 * message is a normal record. On the wire, short messages share one frame since version 6.
 *
 * A burst of separate records never rejects one. It ends before the first record that is not
 * clearly valid. That record takes the single-record path, which reports the error.
 */
#define DMRING_BURST_MAX	64U

/**
 * struct dmring_burst - limits and content of a burst
 * @flags: DMRING_REC_IDENT or 0
 * @max_count: at most DMRING_BURST_MAX
 * @max_len: limit for one payload (bytes)
 * @max_cost: limit for @cost
 * @count: number of messages
 * @cost: total cost
 * @bytes: total payload length
 * @msg: per message: offset of the payload in the source, its length (bytes), and the cost
 */
struct dmring_burst {
	u16 flags;
	u32 max_count;
	u32 max_len;
	u32 max_cost;
	u32 count;
	u32 cost;
	u32 bytes;
	struct {
		u32 at;
		u32 len;
		u32 cost;
	} msg[DMRING_BURST_MAX];
};

static inline void dmring_burst_init(struct dmring_burst *b, u32 max_count, u32 max_cost)
{
	b->max_count = min(max_count, DMRING_BURST_MAX);
	b->max_cost = max_cost;
	b->count = 0;
	b->cost = 0;
	b->bytes = 0;
}

/* Returns false if the message would exceed a limit. @len may be untrusted. */
static inline bool dmring_burst_add(struct dmring_burst *b, u32 at, u32 len)
{
	u32 cost = dmring_cost(len, b->flags), sum = b->cost + cost, i = b->count;

	if (len > b->max_len || sum > b->max_cost || i == b->max_count)
		return false;
	b->msg[i].at = at;
	b->msg[i].len = len;
	b->msg[i].cost = cost;
	b->count = i + 1;
	b->cost = sum;
	b->bytes += len;
	return true;
}

#endif /* _DMRING_CORE_WINDOW_H */
