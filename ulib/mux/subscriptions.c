// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the subscriptions of a multiplexer
 *
 * The ring delivers a message once, and does not say which subscriptions it has matched.
 */
#include <search.h>

#include "output.h"
#include "queues.h"
#include "subscriptions.h"

/* An empty topic that is no prefix stands for the messages without a topic. */
struct key {
	const void *topic;
	size_t len;
	bool is_prefix;
};

/* All @subscriptions with the same @key, which points to @topic. The ring knows of one. */
struct filter {
	struct key key;
	struct cds_list_head subscriptions;
	bool has_inbox;		/* a route to the inbox has that key too */
	char topic[];
};

/* @queue starts with the ID. @node is in the subscriptions of @filter, unless that is NULL. */
struct subscription {
	struct queue queue;
	struct filter *filter;
	struct cds_list_head node;
	char topic[];
};

static int compare_keys(const void *first, const void *second)
{
	const struct key *a = first, *b = second;

	if (a->is_prefix != b->is_prefix)
		return a->is_prefix - b->is_prefix;
	if (a->len != b->len)
		return a->len < b->len ? -1 : 1;
	return a->len ? memcmp(a->topic, b->topic, a->len) : 0;
}

static struct filter *find_filter(struct subscriptions *all, const struct key *key)
{
	struct filter **found = tfind(key, &all->filters, compare_keys);

	return found ? *found : NULL;
}

static struct subscription *find_subscription(struct subscriptions *all, __u64 id)
{
	struct subscription **found = tfind(&id, &all->by_id, compare_ids);

	return found ? *found : NULL;
}

static struct filter *add_filter(struct subscriptions *all, const struct key *key)
{
	struct filter *f = malloc(sizeof(*f) + key->len);

	if (!f)
		return NULL;

	f->key = (struct key){ f->topic, key->len, key->is_prefix };
	if (key->len)
		memcpy(f->topic, key->topic, key->len);
	CDS_INIT_LIST_HEAD(&f->subscriptions);
	f->has_inbox = false;
	if (!tsearch(f, &all->filters, compare_keys)) {
		free(f);
		return NULL;
	}

	if (key->is_prefix) {
		all->prefixes[key->len]++;
		all->prefix_end = MAX(all->prefix_end, key->len + 1);
	}
	return f;
}

static void remove_unused_filter(struct subscriptions *all, struct filter *f)
{
	if (f->has_inbox || !cds_list_empty(&f->subscriptions))
		return;

	all->prefixes[f->key.len] -= f->key.is_prefix;
	tdelete(f, &all->filters, compare_keys);
	free(f);
}

static void leave_filter(struct dmring_mux *m, struct subscription *s)
{
	if (!s->filter)
		return;

	cds_list_del(&s->node);
	remove_unused_filter(&m->subscriptions, s->filter);
	s->filter = NULL;
}

static void remove_subscription(struct dmring_mux *m, struct subscription *s)
{
	leave_filter(m, s);
	tdelete(s, &m->subscriptions.by_id, compare_ids);
	dmring_mux_remove_queue(m, &s->queue);
	free(s);
}

int dmring_mux_add_subscription(struct dmring_mux *m, __u64 id, const void *topic, size_t len,
				unsigned int flags)
{
	struct key key = { topic, topic ? len : 0, topic && flags & DMRING_PREFIX };
	struct subscriptions *all = &m->subscriptions;
	struct subscription *s = calloc(1, sizeof(*s) + key.len);

	if (!s)
		return -ENOMEM;

	dmring_mux_add_queue(m, &s->queue, id);
	if (tsearch(s, &all->by_id, compare_ids))
		s->filter = find_filter(all, &key) ?: add_filter(all, &key);
	if (!s->filter) {
		remove_subscription(m, s);
		return -ENOMEM;
	}

	s->queue.topic = topic ? memcpy(s->topic, topic, key.len) : NULL;
	s->queue.topic_len = key.len;
	cds_list_add_tail(&s->node, &s->filter->subscriptions);
	return 0;
}

int dmring_mux_set_inbox_filter(struct dmring_mux *m, const void *topic, size_t len,
				unsigned int flags, bool is_wanted)
{
	struct key key = { topic, len, flags & DMRING_PREFIX };
	struct subscriptions *all = &m->subscriptions;
	struct filter *f = find_filter(all, &key) ?: add_filter(all, &key);

	if (!f)
		return -ENOMEM;

	f->has_inbox = is_wanted;
	remove_unused_filter(all, f);
	return 0;
}

struct queue *dmring_mux_find_queue(struct dmring_mux *m, __u64 id)
{
	struct subscription *s = find_subscription(&m->subscriptions, id);

	return s ? &s->queue : NULL;
}

void dmring_mux_unroute(struct dmring_mux *mux, __u64 id)
{
	struct subscription *s = find_subscription(&mux->subscriptions, id);

	if (!s)
		return;

	s->queue.ended_before_drain |= !mux->drain.until;
	leave_filter(mux, s);
}

/* Nobody waits for the reply. If this fails, messages still arrive, and match no filter. */
static void tell_ring(struct dmring_mux *m, const struct key *key)
{
	unsigned int flags = key->is_prefix ? DMRING_PREFIX : 0;

	if (!key->len && !key->is_prefix)
		return;

	dmring_mux_result(m, dmring_unsubscribe_start(m->r, key->topic, key->len, flags, 0));
}

void dmring_mux_discard(struct dmring_mux *mux, __u64 id, size_t unhandled)
{
	struct subscription *s = find_subscription(&mux->subscriptions, id);

	if (!s)
		return;

	dmring_mux_count_discarded(mux, &s->queue, unhandled);

	/* Then it is the only one of its filter. */
	if (s->filter && !s->filter->has_inbox && s->node.next == s->node.prev)
		tell_ring(mux, &s->filter->key);
	remove_subscription(mux, s);

	dmring_mux_resume_messages(mux);
	note_progress(mux);
}

void dmring_mux_unsubscribe(struct dmring_mux *mux, __u64 id)
{
	dmring_mux_discard(mux, id, 0);
}

void dmring_mux_take(struct dmring_mux *mux, __u64 id, struct dmring_mux_batch *batch)
{
	struct subscription *s = find_subscription(&mux->subscriptions, id);

	*batch = (struct dmring_mux_batch){ };
	if (s)
		dmring_mux_dequeue(mux, &s->queue, batch);
}

static unsigned int match_key(struct dmring_mux *m, const struct key *key,
			      const struct parts *message)
{
	struct filter *f = find_filter(&m->subscriptions, key);
	struct subscription *s;

	if (!f)
		return 0;

	if (message) {
		cds_list_for_each_entry(s, &f->subscriptions, node)
			dmring_mux_enqueue(m, &s->queue, message);
	}
	return f->has_inbox ? MATCH_INBOX : MATCH_QUEUE;
}

unsigned int dmring_mux_match(struct dmring_mux *m, const void *topic, size_t len,
			      const struct parts *message)
{
	unsigned int matches = match_key(m, &(struct key){ topic, len, false }, message);

	for (size_t i = 0; len && i <= len && i < m->subscriptions.prefix_end; i++) {
		if (m->subscriptions.prefixes[i])
			matches |= match_key(m, &(struct key){ topic, i, true }, message);
	}
	return matches;
}

bool dmring_mux_is_match(struct dmring_mux *m, __u64 id, const struct dmring_mux_record *message)
{
	struct subscription *s = find_subscription(&m->subscriptions, id);
	const struct key *key = s && s->filter ? &s->filter->key : NULL;

	if (!key || !message->name_len || message->name_len < key->len)
		return false;
	return (key->is_prefix || message->name_len == key->len) &&
	       !memcmp(message + 1, key->topic, key->len);
}

void dmring_mux_deliver(struct dmring_mux *m, const struct dmring_msg *msg, __u64 now)
{
	struct parts p = parts_of_message(m, msg, now);

	dmring_mux_match(m, p.name, p.head.name_len, &p);
	dmring_mux_regulate(m, now);
}

void dmring_mux_free_subscriptions(struct dmring_mux *m)
{
	while (!cds_list_empty(&m->queues.all))
		remove_subscription(m, container_of(m->queues.all.next, struct subscription,
						    queue.node));
	tdestroy(m->subscriptions.filters, free);
}
