// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The subscribers of the gateway's other worker processes
 *
 * After a reload, the earlier clients stay with a retired worker. PUBLISH must count them without
 * waiting. So each worker writes its numbers of subscribers to a journal before it confirms a
 * subscription, and keeps a copy of the other workers' numbers.
 */
#include "redis.h"

#define SLACK	(64 << 10)	/* bytes of outdated records that never cause a rewrite */

/* A record of the journal. The name follows. It replaces the earlier records of that name. */
struct record {
	__u32 subscribers;
	__u16 kind;
	__u16 len;
};

struct copied_channel {
	struct topic_key key;
	struct topic_link link;
	unsigned int subscribers;
};

struct copy {
	__u64 position;
	GTree *channels;	/* or NULL */
};

struct tally {
	const struct topic_key *channel;
	unsigned int receivers;
};

static struct copy copies[JOURNALS_MAX];
static struct topic_map by_topic;	/* the channels of all copies */
static GString *unwritten;		/* or NULL */
static size_t rewritten;		/* the journal's size after the last rewrite */

void other_workers_note(const struct channel *ch)
{
	const struct record r = { ch->subscriptions.length, ch->key.kind, ch->key.len };

	if (!journal_count())
		return;

	unwritten = unwritten ?: g_string_new(NULL);
	g_string_append_len(unwritten, (const char *)&r, sizeof(r));
	g_string_append_len(unwritten, ch->key.name, ch->key.len);
}

bool other_workers_append(void)
{
	g_autoptr(GString) records = g_steal_pointer(&unwritten);

	if (!records)
		return false;
	return journal_append(records) > 2 * rewritten + SLACK;
}

void other_workers_replace(void)
{
	g_autoptr(GString) records = g_steal_pointer(&unwritten) ?: g_string_new(NULL);

	journal_replace(records);
	rewritten = records->len;
}

static void free_copied(void *channel)
{
	topic_map_remove(&by_topic, &((struct copied_channel *)channel)->link);
	g_free(channel);
}

static void set_copied(struct copy *c, const struct topic_key *key, unsigned int subscribers)
{
	char buf[DMRING_TOPIC_MAX];
	struct topic_key topic = name_to_topic(key, buf);
	struct copied_channel *ch;

	c->channels = c->channels ?: topic_tree_new(free_copied);
	g_tree_remove(c->channels, key);
	if (!subscribers)
		return;

	ch = topic_key_alloc(sizeof(*ch), key);
	ch->subscribers = subscribers;
	topic_map_add(&by_topic, &ch->link, &topic);
	g_tree_insert(c->channels, ch, ch);
}

static void update_copy(struct copy *c)
{
	g_autoptr(GString) data = NULL;
	bool is_replaced = false;
	struct topic_key key;
	struct record r;
	size_t at = 0;

	data = journal_read(c - copies, &c->position, &is_replaced);
	if (is_replaced)
		g_clear_pointer(&c->channels, g_tree_unref);

	while (data && at + sizeof(r) <= data->len) {
		memcpy(&r, data->str + at, sizeof(r));
		key = (struct topic_key){ data->str + at + sizeof(r), r.len, r.kind };
		at += sizeof(r) + r.len;
		if (at <= data->len && name_is_valid(&key))
			set_copied(c, &key, r.subscribers);
	}
}

static void count_copied(struct topic_link *link, void *tally)
{
	const struct copied_channel *ch = container_of(link, struct copied_channel, link);
	struct tally *t = tally;

	if (name_matches(&ch->key, t->channel))
		t->receivers += ch->subscribers;
}

unsigned int other_workers_count(const struct topic_key *channel, const struct topic_key *topic)
{
	struct tally t = { .channel = channel };
	unsigned int i;

	for (i = 0; i < journal_count(); i++)
		update_copy(&copies[i]);

	topic_map_each(&by_topic, topic->name, topic->len, count_copied, &t);
	return t.receivers;
}
