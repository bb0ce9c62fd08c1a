// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: tables: a replica's membership of its ring
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <linux/dmring_netlink.h>

#include "../../common/text/table-status.h"
#include "membership.h"

/* Process scope keeps each sender's order only; one sender at a time makes that a total order. */
static pthread_mutex_t process_order = PTHREAD_MUTEX_INITIALIZER;

int dmt_link_attach(struct dmt_link *l)
{
	struct dmring_opts o = {
		.size = sizeof(o), .flags = DMRING_EVENTS, .scope = l->scope, .device = l->device,
	};
	struct dmring *ring, *old = l->ring;
	int ret = dmring_attach(&ring, l->name, &o);

	if (ret)
		return ret;
	pthread_mutex_lock(&l->lock);
	l->ring = ring;
	pthread_mutex_unlock(&l->lock);
	return old ? dmring_detach(old) : 0;
}

static int check_ring(struct dmt_link *l)
{
	struct dmt_ring_info info = { 0 };
	int ret = dmt_ring_info(l->name, &info);

	if (ret)
		return ret;
	if (info.order == DMRING_ORDER_FIFO)
		return dmring_fail(-EPROTOTYPE,
				   "ring \"%s\" has order fifo, but a table needs total order; create a separate ring with \"order safe\"",
				   l->name);
	l->node = info.node;
	l->network = info.scope == DMRING_SCOPE_NETWORK;
	l->tentative = l->network && info.order != DMRING_ORDER_SAFE;
	return 0;
}

int dmt_link_open(struct dmt_link *l, const char *name, const struct dmring_table_opts *o)
{
	int ret;

	pthread_mutex_init(&l->lock, NULL);
	l->scope = o->scope;
	l->name = strdup(name ?: "");
	l->device = o->device ? strdup(o->device) : NULL;
	if (!l->name || (o->device && !l->device))
		return dmring_fail(-ENOMEM, "cannot open the table: out of memory");
	ret = dmt_link_attach(l);
	if (ret || l->scope == DMRING_PROCESS)
		return ret;
	l->awaits_keeper = o->flags & DMRING_TABLE_CREATE && !o->kept && dmt_conf_keeps(l->name);
	return check_ring(l);
}

int dmt_link_close(struct dmt_link *l)
{
	free(l->name);
	free(l->device);
	return l->ring ? dmring_detach(l->ring) : 0;
}

int dmt_link_send(struct dmt_link *l, const struct dmt_buf *msg)
{
	pthread_mutex_t *lock = l->scope == DMRING_PROCESS ? &process_order : &l->lock;
	int ret;

	if (msg->failed)
		return dmring_fail(-ENOMEM, "cannot send to the table's ring: out of memory");
	pthread_mutex_lock(lock);
	ret = dmring_send(l->ring, msg->data, msg->len);
	if (ret == -EMSGSIZE)
		dmring_fail(ret,
			    "the transaction (%zu bytes) exceeds the ring's largest message (%u bytes); split it, or give the ring a larger log",
			    msg->len, dmring_max_msg(l->ring));
	pthread_mutex_unlock(lock);
	return ret;
}

int dmt_link_queue(struct dmt_link *l, const struct dmt_buf *msg)
{
	void *to;
	int ret;

	if (msg->failed || !l->network)
		return dmt_link_send(l, msg);
	pthread_mutex_lock(&l->lock);
	ret = dmring_reserve(l->ring, msg->len, &to);
	if (!ret) {
		memcpy(to, msg->data, msg->len);
		ret = dmring_commit(l->ring, msg->len);
	}
	pthread_mutex_unlock(&l->lock);
	return ret == -EMSGSIZE ? dmt_link_send(l, msg) : ret;
}

/* It fails only when the member is detached, which the table's thread finds out by reading. */
void dmt_link_flush(struct dmt_link *l)
{
	if (!l->network)
		return;
	pthread_mutex_lock(&l->lock);
	dmring_submit(l->ring);
	pthread_mutex_unlock(&l->lock);
}

int dmt_link_say(struct dmt_link *l, enum dmt_type type, __u64 session, __u64 ref,
		 const struct dmt_join *join)
{
	struct dmt_buf msg = { 0 };
	int ret;

	dmt_write_head(&msg, type, session, ref);
	if (join)
		dmt_write_join(&msg, join);
	ret = dmt_link_send(l, &msg);
	dmt_buf_free(&msg);
	return ret;
}

__u64 dmt_link_count(struct dmt_link *l, uint64_t (*counter)(struct dmring *r))
{
	__u64 count;

	pthread_mutex_lock(&l->lock);
	count = counter(l->ring);
	pthread_mutex_unlock(&l->lock);
	return count;
}

struct dmring_quorum dmt_link_quorum(struct dmt_link *l)
{
	struct dmring_quorum quorum;

	pthread_mutex_lock(&l->lock);
	dmring_quorum_get(l->ring, &quorum);
	pthread_mutex_unlock(&l->lock);
	dmring_why_clear();
	return quorum;
}

/* If this fails, the thread still looks up within a second. */
void dmt_link_wake(struct dmt_link *l)
{
	pthread_mutex_lock(&l->lock);
	dmring_wake(l->ring);
	pthread_mutex_unlock(&l->lock);
}

int dmt_link_announce(struct dmt_link *l, __u64 session, bool loaded)
{
	char text[DMRING_STATUS_SIZE];

	snprintf(text, sizeof(text), DMT_STATUS_SESSION "%016llx", (unsigned long long)session);
	return dmring_status_set(l->ring, loaded, 0, text);
}

struct survey {
	void (*fn)(const struct dmt_presence *p, void *arg);
	void *arg;
};

static int survey_one(const struct dmring_member_status *s, void *arg)
{
	struct dmt_presence p = { .node = s->node, .member = s->member, .loaded = s->state };
	const struct survey *survey = arg;

	if (strncmp(s->text, DMT_STATUS_SESSION, strlen(DMT_STATUS_SESSION)))
		return 0;
	p.session = strtoull(s->text + strlen(DMT_STATUS_SESSION), NULL, 16);
	survey->fn(&p, survey->arg);
	return 0;
}

int dmt_link_survey(struct dmt_link *l, void (*fn)(const struct dmt_presence *p, void *arg),
		    void *arg)
{
	struct survey survey = { fn, arg };
	int ret = dmring_status_each(l->ring, survey_one, &survey);

	return ret < 0 ? ret : 0;
}
