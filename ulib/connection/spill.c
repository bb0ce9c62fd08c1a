// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: moving the unread messages of a slow program from the log to its backlog
 *
 * The ring asks for that with an alert, when those messages keep it from freeing the log.
 */
#include "backlog.h"
#include "intake.h"
#include "spill.h"
#include "state.h"
#include "wait.h"

/* The members of a host share the default limit, because many workers often lag together. */
#define HOST_BYTES	(32U << 20)
#define LIMIT_MIN	(1024U << 10)
#define LIMIT_MAX	(8U << 20)

#define BATCH_BYTES	(128U << 10)	/* copied without releasing the lock */
#define FAST_READ_NS	20000U

static size_t limit_of(const struct connection *c)
{
	size_t share = HOST_BYTES / (load_relaxed(&c->kernel->s.group->members) ?: 1);

	if (c->opts.backlog)
		return c->opts.backlog;
	return share < LIMIT_MIN ? LIMIT_MIN : share > LIMIT_MAX ? LIMIT_MAX : share;
}

/* Such a program is behind only because the stream is faster still. Copies would slow it down. */
static bool reads_fast(struct backlog *b)
{
	__u64 now = now_ns();
	bool is_fast = b->reads * FAST_READ_NS > now - b->alerted_at;

	b->reads = 0;
	b->alerted_at = now;
	return is_fast;
}

/* The first item of the inbox after @at that is not due, or NULL */
static struct item *next_undue(struct connection *c, struct cds_list_head *at)
{
	for (at = at->next; at != &c->inbox.items; at = at->next) {
		struct item *item = container_of(at, struct item, node);

		if (!item->place.is_due)
			return item;
	}
	return NULL;
}

/* An empty backlog takes any message, because only taking one from it ends the lack of room. */
static int keep(struct connection *c, struct record *record, size_t limit)
{
	struct item *item;
	int ret;

	if (record->m.type == DMRING_REC_DATA && has_backlog(c) &&
	    c->backlog.bytes + sizeof(*item) + record->m.len > limit) {
		dmring_stream_unpeek(c->member);
		return -ENOBUFS;
	}

	ret = dmring_conn_take_in_turn(c, record, &item);
	if (item)
		dmring_conn_add_backlog(c, item, c->backlog.alerted_at);
	return ret;
}

/* *@next is the first private record whose place among the broadcasts is not known yet. */
static int spill_one(struct connection *c, struct item **next, size_t limit)
{
	struct record record;
	int ret;

	if (!has_backlog(c))
		c->backlog.dropped_seen = load_acquire(&c->kernel->s.kernel->dropped);
	else if (c->backlog.bytes >= limit || is_backlog_stale(c))
		return -ENOBUFS;

	ret = c->ops->read(c->member, *next ? &(*next)->place : NULL, &record.m);
	if (ret != -EINPROGRESS || !*next)
		return ret ?: keep(c, &record, limit);

	(*next)->place.is_due = true;
	(*next)->place.after = c->backlog.added;
	*next = next_undue(c, &(*next)->node);
	return 0;
}

/* Returns 0 if there may be more, -EAGAIN if not, -ENOBUFS, or an error that costs the member. */
static int spill_batch(struct connection *c)
{
	size_t limit = limit_of(c), end = c->backlog.bytes + BATCH_BYTES;
	struct item *next = next_undue(c, &c->inbox.items);
	__u32 doing = c->kernel->doing;
	int ret = 0;

	while (!ret && c->backlog.bytes < end)
		ret = spill_one(c, &next, limit);

	/* A caller must still be skipped instead of evicted. */
	dmring_set_activity(c->kernel, doing);
	if (ret == -ENOBUFS)
		store_relaxed(&c->kernel->s.user->has_backlog_room, 0);
	return ret == -EINPROGRESS ? 0 : ret;
}

/* Returns true if there may be more. */
static bool spill_some(struct connection *c)
{
	int ret;

	if (!dmring_conn_collect(c) || !is_ready(c))
		return false;

	ret = spill_batch(c);
	if (ret && ret != -EAGAIN && ret != -ENOBUFS)
		dmring_conn_lose(c);
	return !ret;
}

void dmring_conn_spill(struct connection *c)
{
	/* Pairs with the kernel, which stores the number of members first. */
	__u32 alerts = load_acquire(&c->kernel->s.kernel->alerts);
	size_t batches = reads_fast(&c->backlog) ? 0 : limit_of(c) / BATCH_BYTES + 1;

	while (batches-- && spill_some(c)) {
		dmring_conn_notify(c);
		pthread_mutex_unlock(&c->lock);
		pthread_mutex_lock(&c->lock);
	}

	if (c->kernel)
		store_relaxed(&c->kernel->s.user->alerts_seen, alerts);
	dmring_conn_notify(c);
}
