// SPDX-License-Identifier: GPL-2.0-only
/*
 * Turning messages into the jobs of queue groups; see groups.h.
 *
 * A slow group is treated like a slow reader. From DMRING_JOBS_SENDER_BYTES on, it delays its
 * publishers while its oldest job is younger than the ring's limit on lag. An older queue grows up
 * to the user's limit, and then loses the new jobs.
 *
 * Locking: ring->lock. A publisher can change its input, so jobs are copied from the log.
 */
#include <linux/ktime.h>

#include "groups.h"
#include "jobs.h"

#define SLOW_NS		NSEC_PER_SEC	/* how long dmring_groups_are_slow() outlasts its cause */
#define GROUP_COST	8U		/* cost of checking one group, as bytes copied */

struct topic {
	u8 len;
	u8 bytes[DMRING_TOPIC_MAX];
};

/* A message in the log. @payload includes its headers, which have @headers bytes. */
struct message {
	struct topic topic;
	struct dmring_source payload;
	u32 len;
	u32 headers;
};

static void set_head(struct dmring_queue_group *group)
{
	u8 *head = (u8 *)group->head, *mask = (u8 *)group->head_mask;
	u32 len = min_t(u32, group->topic_len, sizeof(group->head) - 1);

	memset(head, 0, sizeof(group->head));
	memset(mask, 0, sizeof(group->head_mask));
	memcpy(head + 1, group->topic, len);
	memset(mask + 1, 0xff, len);
	if (group->is_prefix)
		return;

	head[0] = group->topic_len;
	mask[0] = 0xff;
}

int dmring_groups_replace(struct dmring_ring *ring, u8 source, struct dmring_queue_groups **groups,
			  char *why)
{
	u32 count = *groups ? (*groups)->count : 0;
	int err = count ? dmring_unicasts_enable(ring, why) : 0;

	if (err)
		return err;

	while (count--)
		set_head(&(*groups)->entry[count]);

	dmring_ring_lock(ring);
	swap(ring->groups[source], *groups);
	ring->has_groups = false;
	for (source = 0; source < ARRAY_SIZE(ring->groups); source++)
		ring->has_groups |= ring->groups[source] && ring->groups[source]->count;
	dmring_ring_unlock(ring);
	return 0;
}

/*
 * Matching
 */

/* Read the topic of a message of @len bytes, and advance @src to its payload. False: invalid */
static bool take_topic(struct dmring_source *src, u32 len, struct topic *topic)
{
	u64 start = src->off;

	if (!len)
		return false;

	dmring_source_take(src, &topic->len, 1);
	if (!dmring_topic_head_ok(topic->len, len))
		return false;

	dmring_source_take(src, topic->bytes, topic->len);
	src->off = start + DMRING_TOPIC_HEAD(topic->len);
	return true;
}

static bool matches(const struct dmring_queue_group *group, const struct topic *topic)
{
	if (group->is_prefix ? group->topic_len > topic->len : group->topic_len != topic->len)
		return false;
	return !memcmp(group->topic, topic->bytes, group->topic_len);
}

/* Most messages match no group, and the start of their topic header shows that. */
static bool may_match(const struct dmring_queue_groups *all, const u64 *head)
{
	const struct dmring_queue_group *group;

	if (!all)
		return false;

	for (group = all->entry; group < all->entry + all->count; group++)
		if ((head[0] & group->head_mask[0]) == group->head[0] &&
		    (head[1] & group->head_mask[1]) == group->head[1])
			return true;
	return false;
}

/* A position among the groups of all sources; initially zeros */
struct cursor {
	u32 source;
	u32 index;
};

static const struct dmring_queue_group *next_match(struct dmring_ring *ring, struct cursor *at,
						   const struct topic *topic)
{
	for (; at->source < ARRAY_SIZE(ring->groups); at->source++, at->index = 0) {
		const struct dmring_queue_groups *all = ring->groups[at->source];

		while (all && at->index < all->count) {
			const struct dmring_queue_group *group = &all->entry[at->index++];

			ring->pump.cost += GROUP_COST;
			if (matches(group, topic))
				return group;
		}
	}
	return NULL;
}

/* A service gets one job, however many of its groups match. */
static bool is_first_match(struct dmring_ring *ring, const struct dmring_queue_group *group,
			   const struct topic *topic)
{
	const struct dmring_queue_group *first;
	struct cursor at = { };

	do {
		first = next_match(ring, &at, topic);
	} while (memcmp(first->service, group->service, DMRING_NAME_SIZE));
	return first == group;
}

/*
 * Slow groups
 */

/* Until when (ns) does @backlog, or NULL, delay the publisher @m? That time may have passed. */
static u64 delay_until(struct dmring_member *m, const struct dmring_backlog *backlog, u64 now)
{
	struct dmring_ring *ring = m->ring;
	const struct dmring_stored *oldest;
	u64 until;

	if (!backlog)
		return 0;
	if (backlog->bytes < DMRING_JOBS_SENDER_BYTES && !dmring_jobs_are_full(m, backlog))
		return 0;

	/* A job that newer ones have overtaken does not show how far the group is behind. */
	oldest = list_first_entry(&backlog->jobs, struct dmring_stored, backlog_node);
	until = max(oldest->call->begun_at, backlog->served_to) +
		(ring->cfg.lag_ms * (u64)NSEC_PER_MSEC ?: dmring_slow_ns(ring));
	if (until > now)
		ring->rpc->queue.groups_slow_until = now + SLOW_NS;
	return until;
}

bool dmring_groups_delay(struct dmring_member *m, const struct dmring_input *in)
{
	struct dmring_call_queue *q = &m->ring->rpc->queue;
	const struct dmring_queue_group *group;
	const struct dmring_backlog *backlog;
	struct dmring_source src = in->src;
	u64 now = ktime_get_ns(), until = 0;
	struct cursor at = { };
	struct topic topic;

	lockdep_assert_held(&m->ring->lock);
	if (now >= q->groups_slow_until)
		q->groups_slow_until = 0;

	if (take_topic(&src, in->len, &topic)) {
		while ((group = next_match(m->ring, &at, &topic))) {
			backlog = dmring_jobs_backlog(m, group->service);
			until = max(until, delay_until(m, backlog, now));
		}
	}

	if (until > now)
		dmring_rpc_wait(m, until);
	return until > now;
}

/*
 * Jobs
 */

static bool append(struct dmring_stored *s, struct dmring_source from, u32 len)
{
	const struct dmring_payload more = { .body = from, .len = len };

	return dmring_stored_append(s->owner->ring, s, &more);
}

static bool append_bytes(struct dmring_stored *s, const char *bytes, u32 len)
{
	return append(s, (struct dmring_source){ .base = (const u8 *)bytes, .mask = U64_MAX }, len);
}

/* Headers are lines of text that are padded with NUL, so the topic's line can precede them. */
static struct dmring_stored *store(struct dmring_member *m, const char *service,
				   const struct message *msg)
{
	static const char padding[DMRING_ALIGN];
	char *line = m->ring->rpc->queue.topic_header;
	u32 line_len = dmring_topic_line(line, msg->topic.bytes, msg->topic.len);
	u32 added = ALIGN(line_len, DMRING_ALIGN);
	struct dmring_ident ident = dmring_member_ident(m);
	struct dmring_delivery d = {
		.name = service, .payload.ident = dmring_ring_ident(m->ring, &ident),
		.flags = DMRING_REQUEST_ONE_WAY | DMRING_CALL_JOB | DMRING_REQUEST_QUEUE |
			 DMRING_CALL_HEADERS_FLAGS(added + msg->headers),
	};
	struct dmring_source headers = msg->payload;
	struct dmring_stored *s;

	if (added + msg->headers > DMRING_CALL_HEADERS_LEN(DMRING_CALL_HEADERS_MASK))
		return NULL;

	s = dmring_stored_alloc(m->ring, m, msg->len + added);
	if (!s)
		return NULL;

	dmring_stored_set_header(m->ring, s, &d);
	headers.off += msg->len - msg->headers;
	if (append(s, msg->payload, msg->len - msg->headers) && append_bytes(s, line, line_len) &&
	    append(s, headers, msg->headers) && append_bytes(s, padding, added - line_len))
		return s;

	dmring_stored_free(m->ring, s);
	return NULL;
}

/* The job has no sender, so the publisher can get it too. Returns false if there is no room. */
static bool add_job(struct dmring_member *m, const char *service, const struct message *msg)
{
	struct dmring_stored *s = store(m, service, msg);
	struct dmring_call *c = s ? dmring_jobs_begin(s, NULL, 0) : NULL;

	if (!c) {
		if (s)
			dmring_stored_free(m->ring, s);
		return false;
	}

	s->follows = m->send.last_no;
	dmring_stored_attach(s, c);
	dmring_stored_disown(m->ring, s);
	dmring_queue_again(m->ring, s);
	return true;
}

static void publish_to(struct dmring_member *m, const char *service, const struct message *msg)
{
	const struct dmring_backlog *backlog = dmring_jobs_backlog(m, service);
	struct dmring_ring *ring = m->ring;
	u64 now = dmring_rpc_batch_time(ring);
	bool has_room = delay_until(m, backlog, now) > now || !dmring_jobs_are_full(m, backlog);

	/* The group may never have had a member, and @m may be a gateway. */
	dmring_stats_note_offer(&ring->rpc->stats, service);
	dmring_stats_select(m, dmring_services_find(ring, service), service, now);
	ring->rpc->stats.taking->one_way++;

	if (has_room && add_job(m, service, msg))
		return;

	dmring_handover_dropped(ring, service, 0, EAGAIN);
	if (m->attached)
		WRITE_ONCE(m->slot.kern->undelivered, m->slot.kern->undelivered + 1);
}

static bool read_message(const struct dmring_log *log, u64 pos, struct message *msg)
{
	struct dmring_rec rec;

	msg->payload = (struct dmring_source){ log->data, pos, log->size - 1 };
	dmring_source_take(&msg->payload, &rec, sizeof(rec));
	if (rec.flags & DMRING_REC_IDENT)
		msg->payload.off += sizeof(struct dmring_ident);
	if (!take_topic(&msg->payload, rec.len, &msg->topic))
		return false;

	msg->headers = DMRING_HEADERS_LEN(rec.flags);
	msg->len = rec.len - DMRING_TOPIC_HEAD(msg->topic.len) + msg->headers;
	return true;
}

static noinline void publish_to_all(struct dmring_member *m, u64 pos)
{
	struct dmring_ring *ring = m->ring;
	const struct dmring_queue_group *group;
	struct cursor at = { };
	struct message msg;

	if (!read_message(&ring->log, pos, &msg))
		return;

	ring->rpc->payer = m->proc.memcg;
	while ((group = next_match(ring, &at, &msg.topic)))
		if (is_first_match(ring, group, &msg.topic))
			publish_to(m, group->service, &msg);
	ring->rpc->payer = NULL;
}

void dmring_groups_publish(struct dmring_member *m, u64 pos)
{
	struct dmring_ring *ring = m->ring;
	u64 at = pos + sizeof(struct dmring_rec);
	u32 source;

	lockdep_assert_held(&ring->lock);
	if (ring->cfg.flags & DMRING_RING_IDENTIFY)
		at += sizeof(struct dmring_ident);

	/* A topic header is aligned, so its first DMRING_ALIGN bytes do not wrap. */
	at &= ring->log.size - 1;
	for (source = 0; source < ARRAY_SIZE(ring->groups); source++) {
		if (may_match(ring->groups[source], (const u64 *)(ring->log.data + at))) {
			publish_to_all(m, pos);
			return;
		}
	}
}
