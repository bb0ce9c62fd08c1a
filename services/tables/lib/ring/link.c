// SPDX-License-Identifier: LGPL-2.1-or-later
/* The connection of a table handle to its ring: attaching, and sending the table's messages */
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <linux/dmring_netlink.h>

#include "../base/rcu.h"
#include "link.h"

/*
 * A table needs a total order, but a ring of process scope orders only the messages of each sender.
 * Letting one thread of the process send at a time makes the order total.
 */
static pthread_mutex_t process_order = PTHREAD_MUTEX_INITIALIZER;

int dmt_link_attach(const struct dmt_link *l, struct dmring **ring, __u32 flags)
{
	struct dmring_opts o = {
		.size = sizeof(o), .flags = flags | DMRING_NO_LAG_LIMIT, .scope = l->scope,
		.device = l->device,
	};

	return dmring_attach(ring, l->name, &o);
}

static void replace_reader(struct dmt_link *l, struct dmring *reader)
{
	struct dmring_group group = { 0 };
	struct dmring *old = l->reader;

	if (reader)
		dmring_group_get(reader, &group);
	l->reader_position = group.position;

	pthread_mutex_lock(&l->lock);
	l->reader = reader;
	pthread_mutex_unlock(&l->lock);
	if (old)
		dmring_detach(old);
}

int dmt_link_attach_reader(struct dmt_link *l)
{
	struct dmring *reader;
	int ret = dmt_link_attach(l, &reader, DMRING_EVENTS | DMRING_UNWILLING);

	if (!ret)
		replace_reader(l, reader);
	return ret;
}

void dmt_link_detach_reader(struct dmt_link *l)
{
	replace_reader(l, NULL);
}

static int check_ring(struct dmt_link *l)
{
	struct dmt_ring_info info = { .age_ms = DMT_NEW_RING_MS };
	int ret = dmt_ring_info(l->name, &info);

	if (ret)
		return ret;
	if (info.order == DMRING_ORDER_FIFO)
		return dmring_fail(-EPROTOTYPE,
				   "ring \"%s\" has order fifo, but a table needs total order; create a separate ring with \"order safe\"",
				   l->name);
	store_relaxed(&l->node, info.node);
	store_relaxed(&l->network, info.scope == DMRING_SCOPE_NETWORK);
	store_relaxed(&l->tentative, l->network && info.order != DMRING_ORDER_SAFE);
	l->new_until = deadline_in(DMT_NEW_RING_MS - MIN(info.age_ms, DMT_NEW_RING_MS));
	return 0;
}

int dmt_link_init(struct dmt_link *l, const char *name, const struct dmring_table_opts *o)
{
	const char *daemon = o->scope == DMRING_PROCESS || o->device ? NULL : dmring_host();

	pthread_mutex_init(&l->lock, NULL);
	pthread_mutex_init(&l->ring_lock, NULL);
	l->scope = o->scope;
	l->flags = DMT_MODERN | (o->flags & DMRING_TABLE_GUARDED ? DMT_GUARDED : 0);
	l->flags |= DMT_ASSEMBLES;
	l->name = strdup(name ?: "");
	l->device = o->device ? strdup(o->device) : NULL;
	l->daemon = daemon ? strdup(daemon) : NULL;
	if (!l->name || (o->device && !l->device) || (daemon && !l->daemon))
		return dmring_fail(-ENOMEM, "cannot open the table: out of memory");
	if (l->scope != DMRING_PROCESS) {
		l->attach_flags = o->flags & DMRING_TABLE_LOCAL_READS ? 0 : DMRING_READ_LEASE;
		return 0;
	}

	l->process_page = dmt_process_page_get(l->name);
	if (!l->process_page)
		return dmring_fail(-ENOMEM, "cannot open the table: out of memory");
	return 0;
}

static void use_group_page_locked(struct dmt_link *l)
{
	struct dmring_group group = { 0 };

	if (l->ring) {
		dmring_group_get(l->ring, &group);
		store_relaxed(&l->boottime_offset, group.boottime_offset);
	}

	l->flags = group.page ? l->flags | DMT_WATERMARKS : l->flags & ~DMT_WATERMARKS;
	/* Pairs with dmt_aim(). */
	store_release(&l->group, l->process_page ?: group.page);
}

static void detach_retired(void *ring)
{
	dmring_detach(ring);
}

static void replace_ring(struct dmt_link *l, struct dmring *ring)
{
	struct dmring *old = l->ring;

	pthread_mutex_lock(&l->lock);
	pthread_mutex_lock(&l->ring_lock);
	l->ring = ring;
	use_group_page_locked(l);
	pthread_mutex_unlock(&l->ring_lock);
	pthread_mutex_unlock(&l->lock);

	/* Readers may still use its group page. */
	if (old)
		dmt_retire(detach_retired, old);
	if (ring && l->why_left)
		l->rejoined_at = now_ns();
}

void dmt_link_leave(struct dmt_link *l, const char *why)
{
	l->why_left = why;
	dmt_link_detach_reader(l);
	replace_ring(l, NULL);
}

static int has_left(const struct dmt_link *l)
{
	return dmring_fail(-ENOTCONN, "the table has lost its ring: %s", l->why_left);
}

int dmt_link_open(struct dmt_link *l)
{
	char why[DMT_WHY_SIZE];
	struct dmring *ring;
	/* A commit succeeds only when its message has come back, so no loss is silent. */
	int ret = dmt_link_attach(l, &ring, DMRING_SEND_ONLY | DMRING_CONFIRMS | l->attach_flags);

	if (ret)
		return ret;

	ret = l->scope == DMRING_PROCESS ? 0 : check_ring(l);
	if (ret) {
		snprintf(why, sizeof(why), "%s", dmring_why());
		dmring_detach(ring);
		return dmring_fail(ret, "%s", why);
	}

	replace_ring(l, ring);
	return 0;
}

int dmt_link_close(struct dmt_link *l)
{
	free(l->name);
	free(l->device);
	free(l->daemon);
	if (l->process_page)
		dmt_process_page_put(l->process_page);
	if (l->reader)
		dmring_detach(l->reader);
	return l->ring ? dmring_detach(l->ring) : 0;
}

static int send_locked(struct dmt_link *l, const struct dmt_buf *msg, bool has_watermark)
{
	if (!l->ring)
		return has_left(l);
	if (has_watermark && l->flags & DMT_WATERMARKS)
		return dmring_send_watermark(l->ring, msg->data, msg->len);
	return dmring_send(l->ring, msg->data, msg->len);
}

static int send_message(struct dmt_link *l, const struct dmt_buf *msg, bool has_watermark)
{
	pthread_mutex_t *lock = l->scope == DMRING_PROCESS ? &process_order : &l->lock;
	int ret;

	if (msg->failed)
		return dmring_fail(-ENOMEM, "cannot send to the table's ring: out of memory");
	pthread_mutex_lock(lock);
	ret = send_locked(l, msg, has_watermark);
	if (ret == -EMSGSIZE)
		dmring_fail(ret,
			    "the transaction (%zu bytes) exceeds the ring's largest message (%u bytes); split it, or give the ring a larger log",
			    msg->len, dmring_max_msg(l->ring));
	pthread_mutex_unlock(lock);
	return ret;
}

int dmt_link_send(struct dmt_link *l, const struct dmt_buf *msg)
{
	return send_message(l, msg, false);
}

int dmt_link_send_watermark(struct dmt_link *l, const struct dmt_buf *msg)
{
	return send_message(l, msg, true);
}

int dmt_link_queue(struct dmt_link *l, const struct dmt_buf *msg)
{
	void *to;
	int ret;

	if (msg->failed || !load_relaxed(&l->network))
		return dmt_link_send(l, msg);
	pthread_mutex_lock(&l->lock);
	ret = l->ring ? dmring_reserve(l->ring, msg->len, &to) : has_left(l);
	if (!ret) {
		memcpy(to, msg->data, msg->len);
		ret = dmring_commit(l->ring, msg->len);
	}
	pthread_mutex_unlock(&l->lock);
	return ret == -EMSGSIZE ? dmt_link_send(l, msg) : ret;
}

/* Submitting fails only if the member is detached. The table's thread detects that by itself. */
void dmt_link_flush(struct dmt_link *l)
{
	if (!load_relaxed(&l->network))
		return;
	pthread_mutex_lock(&l->lock);
	if (l->ring)
		dmring_submit(l->ring);
	pthread_mutex_unlock(&l->lock);
}

static int send_and_free(struct dmt_link *l, struct dmt_buf *msg)
{
	int ret = dmt_link_send(l, msg);

	dmt_buf_free(msg);
	return ret;
}

int dmt_link_send_head(struct dmt_link *l, enum dmt_type type, __u64 session, __u64 ref)
{
	struct dmt_buf msg = { 0 };

	dmt_write_head(&msg, type, session, ref);
	return send_and_free(l, &msg);
}

int dmt_link_send_join(struct dmt_link *l, const struct dmt_msg *m, const struct dmt_bid *bid)
{
	struct dmt_join join = m->join;
	struct dmt_buf msg = { 0 };

	join.node = l->node;
	join.member = dmring_id(l->ring);
	join.flags |= l->flags;
	dmt_write_head(&msg, m->type, m->session, m->ref);
	dmt_write_join(&msg, &join);
	if (bid)
		dmt_write_bid(&msg, bid);
	return send_and_free(l, &msg);
}

int dmt_link_quorum(struct dmt_link *l, struct dmring_quorum *quorum)
{
	int ret;

	pthread_mutex_lock(&l->ring_lock);
	ret = l->ring ? dmring_quorum_get(l->ring, quorum) : has_left(l);
	pthread_mutex_unlock(&l->ring_lock);
	return ret;
}

__u64 dmt_link_count(struct dmt_link *l, uint64_t (*get)(struct dmring *r))
{
	__u64 count;

	pthread_mutex_lock(&l->ring_lock);
	count = l->ring ? get(l->ring) : 0;
	pthread_mutex_unlock(&l->ring_lock);
	return count;
}

bool dmt_link_is_attached(struct dmt_link *l)
{
	bool is_attached;

	pthread_mutex_lock(&l->ring_lock);
	is_attached = l->ring && dmring_state(l->ring) == DMRING_STATE_ATTACHED;
	pthread_mutex_unlock(&l->ring_lock);
	return is_attached;
}

bool dmt_link_is_stable(struct dmt_link *l)
{
	return !l->network || dmring_stable(l->ring) == dmring_sent(l->ring);
}

/* A failed wake-up is harmless, because the table's thread never sleeps longer than a second. */
void dmt_link_wake(struct dmt_link *l)
{
	pthread_mutex_lock(&l->lock);
	if (l->reader)
		dmring_wake(l->reader);
	pthread_mutex_unlock(&l->lock);
}
