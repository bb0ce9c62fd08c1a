// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: process scope: sending messages with a topic
 *
 * The search for subscribers and the delivery share one hold of topics_lock. So no message arrives
 * after dmring_unsubscribe() has returned, and all subscribers see one order.
 *
 * Threads: a member's send side. Memory ordering: see the top of process.c.
 */
#define _LGPL_SOURCE
#include <errno.h>
#include <stdlib.h>

#include "jobs.h"

static int no_memory(void)
{
	return dmring_fail(-ENOMEM, "cannot publish the message: out of memory");
}

static struct packet *new_packet(const void *topic, size_t topic_len, const struct dmring_body *b)
{
	size_t head = DMRING_TOPIC_HEAD(topic_len);
	struct packet *p = malloc(sizeof(*p) + head + b->len);

	if (!p)
		return NULL;
	*p = (struct packet){
		.refs = 1, .len = head + b->len, .type = DMRING_REC_TOPIC, .flags = b->flags,
	};
	dmring_put_topic(p->data, topic, topic_len);
	if (b->len)
		memcpy(p->data + head, b->data, b->len);
	return p;
}

/* This does not wait for a submit, which would have to visit every member to find the readers. */
static void wake_audience(const struct snapshot *audience)
{
	size_t i;

	full_fence();
	for (i = 0; i < audience->receivers; i++)
		dmring_process_signal(audience->m[i]);
}

/* The subscribers and the queue groups get the message, or none of them does. */
static int deliver_locked(struct process_member *m, const void *topic, size_t topic_len,
			  const struct dmring_body *body, struct packet *p)
{
	CDS_LIST_HEAD(jobs);
	int ret;

	if (!dmring_process_audience_locked(m, topic, topic_len))
		return no_memory();
	if (dmring_process_groups_block(m, topic, topic_len))
		return -EAGAIN;

	if (dmring_process_make_jobs(m, topic, topic_len, body, &jobs))
		ret = no_memory();
	else
		ret = dmring_process_deliver(m, m->audience, p);
	dmring_process_end_jobs(m, &jobs, !ret);
	return ret;
}

/* The read-side section keeps the subscribers alive, so they are woken outside the lock. */
static int deliver(struct process_member *m, const void *topic, size_t topic_len,
		   const struct dmring_body *body, struct packet *p)
{
	struct snapshot *members = get_members(m->ring);
	int ret;

	pthread_mutex_lock(&m->ring->topics_lock);
	ret = deliver_locked(m, topic, topic_len, body, p);
	pthread_mutex_unlock(&m->ring->topics_lock);
	if (!ret)
		wake_audience(m->audience);
	put_members(m->ring, members);
	return ret;
}

static void record_blocked(struct blocked_send *b, const void *topic, size_t topic_len, size_t len)
{
	b->type = DMRING_REC_TOPIC;
	b->len = DMRING_TOPIC_HEAD(topic_len) + len;
	b->topic_len = topic_len;
	memcpy(b->topic, topic, topic_len);
}

int dmring_process_publish(struct dmring *r, const void *topic, size_t topic_len,
			   const struct dmring_body *body)
{
	struct packet *p = new_packet(topic, topic_len, body);
	struct process_member *m = process_member(r);
	int ret;

	m->blocked.type = 0;
	if (!p)
		return no_memory();
	ret = deliver(m, topic, topic_len, body, p);
	if (ret == -EAGAIN)
		record_blocked(&m->blocked, topic, topic_len, body->len);
	if (ret)
		dmring_process_put_packet(p);
	else
		count_message(m);
	return ret;
}

bool dmring_process_can_publish(struct process_member *m)
{
	struct snapshot *audience;
	bool may;

	pthread_mutex_lock(&m->ring->topics_lock);
	audience = dmring_process_audience_locked(m, m->blocked.topic, m->blocked.topic_len);
	may = !audience || dmring_process_all_have_space(m, audience, m->blocked.len);
	may = may && !dmring_process_groups_block(m, m->blocked.topic, m->blocked.topic_len);
	pthread_mutex_unlock(&m->ring->topics_lock);
	return may;
}
