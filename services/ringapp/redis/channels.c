// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The subscriptions of this gateway's Redis clients, and the member that delivers to them
 *
 *   the member's topic or prefix <-- channel or pattern <-- subscription <-- client
 *
 * The member subscribes to the literal start of a pattern. It never waits for a client. The
 * protocol cannot report a missed message, so subscribers are disconnected if they may miss one.
 */
#include "common/ev/member.h"
#include "redis.h"

#define CLIENT_MAX	262144	/* limits of subscriptions: for one client, and for all */
#define TOTAL_MAX	1048576

struct subscription {
	GList link;		/* in channel.subscriptions; link.data is the client */
	struct channel *channel;
};

struct delivery {
	const struct dmring_msg *msg;
	const char *topic;
	size_t len;
	unsigned int receivers;
	int err;
};

static struct member reader;
static struct topic_map by_topic;
static GTree *channels;
static unsigned int total;

static struct topic_key topic_of(const struct topic_key *key)
{
	if (key->kind != CHANNEL_PATTERN)
		return (struct topic_key){ key->name, key->len, 0 };
	return (struct topic_key){ key->name, glob_prefix_len(key->name, key->len), DMRING_PREFIX };
}

/* Unsubscribing fails only if the member has been detached, and on_lost() then cleans up. */
static void free_channel(struct channel *ch)
{
	struct topic_key topic = topic_of(&ch->key);

	if (topic_map_remove(&by_topic, &ch->link) && reader.r)
		dmring_unsubscribe(reader.r, topic.name, topic.len, topic.kind);
	g_tree_remove(channels, ch);
}

static int new_channel(const struct topic_key *key, struct channel **result, const char **reason)
{
	struct channel *ch = topic_key_alloc(sizeof(*ch), key);
	struct topic_key topic = topic_of(key);
	int err = 0;

	if (topic_map_add(&by_topic, &ch->link, &topic))
		err = dmring_subscribe(reader.r, topic.name, topic.len, topic.kind);
	if (err) {
		*reason = member_strerror(err);
		topic_map_remove(&by_topic, &ch->link);
		g_free(ch);
		return err;
	}
	g_tree_insert(channels, ch, ch);
	*result = ch;
	return 0;
}

static struct subscription *find(const struct client *c, const struct topic_key *key)
{
	return c->subscriptions ? g_tree_lookup(c->subscriptions, key) : NULL;
}

static const char *exceeded_limit(const struct client *c)
{
	if (c->subscriptions && g_tree_nnodes(c->subscriptions) == CLIENT_MAX)
		return "a client may have " G_STRINGIFY(CLIENT_MAX) " subscriptions; use patterns";
	if (total == TOTAL_MAX)
		return "a gateway may have " G_STRINGIFY(TOTAL_MAX) " subscriptions; use patterns";
	return NULL;
}

int channels_add(struct client *c, const struct topic_key *key, const char **reason)
{
	struct channel *ch = g_tree_lookup(channels, key);
	struct subscription *s;
	int err;

	if (find(c, key))
		return -EEXIST;
	*reason = exceeded_limit(c);
	if (*reason)
		return -ENOSPC;
	err = ch ? 0 : new_channel(key, &ch, reason);
	if (err)
		return err;
	s = g_new(struct subscription, 1);
	*s = (struct subscription){ .link.data = c, .channel = ch };
	g_queue_push_tail_link(&ch->subscriptions, &s->link);
	c->subscriptions = c->subscriptions ?: topic_tree_new(g_free);
	g_tree_insert(c->subscriptions, ch, s);
	c->counts[key->kind]++;
	total++;
	return 0;
}

void channels_remove(struct client *c, const struct topic_key *key)
{
	struct subscription *s = find(c, key);
	struct channel *ch = s ? s->channel : NULL;

	if (!s)
		return;
	g_queue_unlink(&ch->subscriptions, &s->link);
	g_tree_remove(c->subscriptions, ch);
	if (!g_tree_nnodes(c->subscriptions))
		g_clear_pointer(&c->subscriptions, g_tree_unref);
	c->counts[ch->key.kind]--;
	total--;
	if (!ch->subscriptions.length)
		free_channel(ch);
}

void channels_remove_all(struct client *c)
{
	while (c->subscriptions)
		channels_remove(c, g_tree_node_key(g_tree_node_first(c->subscriptions)));
}

static const void *next_of_kind(GTree *tree, const struct topic_key *key)
{
	GTreeNode *node = tree ? g_tree_upper_bound(tree, key) : NULL;
	const struct topic_key *next = node ? g_tree_node_key(node) : NULL;

	return next && next->kind == key->kind ? next : NULL;
}

const struct topic_key *channels_any_of(const struct client *c, enum channel_kind kind)
{
	return next_of_kind(c->subscriptions, &(struct topic_key){ "", 0, kind });
}

const struct channel *channels_find(const struct topic_key *key)
{
	return channels ? g_tree_lookup(channels, key) : NULL;
}

const struct channel *channels_after(const struct topic_key *key)
{
	return next_of_kind(channels, key);
}

/* Returns the channel of @link, or NULL if it is a pattern that does not match the whole topic. */
static const struct channel *matching(struct topic_link *link, const struct delivery *d)
{
	const struct channel *ch = container_of(link, struct channel, link);

	return ch->key.kind != CHANNEL_PATTERN ||
	       glob_matches(ch->key.name, ch->key.len, d->topic, d->len) ? ch : NULL;
}

static void count_channel(struct topic_link *link, void *delivery)
{
	struct delivery *d = delivery;
	const struct channel *ch = matching(link, d);

	d->receivers += ch ? ch->subscriptions.length : 0;
}

unsigned int channels_count_receivers(const char *topic, size_t len)
{
	struct delivery d = { .topic = topic, .len = len };

	topic_map_each(&by_topic, topic, len, count_channel, &d);
	return d.receivers;
}

/* Returns the message in RESP, in a buffer that the next call reuses. */
static GString *encode(const struct channel *ch, const struct delivery *d)
{
	static const char *const starts[] = {
		[CHANNEL_EXACT] = "*3\r\n$7\r\nmessage\r\n",
		[CHANNEL_PATTERN] = "*4\r\n$8\r\npmessage\r\n",
		[CHANNEL_SHARD] = "*3\r\n$8\r\nsmessage\r\n",
	};
	static GString *frame;

	frame = g_string_assign(frame ?: g_string_new(NULL), starts[ch->key.kind]);
	if (ch->key.kind == CHANNEL_PATTERN)
		reply_string(frame, ch->key.name, ch->key.len);
	reply_string(frame, d->topic, d->len);
	reply_string(frame, d->msg->data, d->msg->len);
	return frame;
}

/* The message lies in the ring's log, so its copy is sent only if it was not overwritten. */
static void deliver(struct topic_link *link, void *delivery)
{
	struct delivery *d = delivery;
	const struct channel *ch = matching(link, d);
	GString *frame = ch ? encode(ch, d) : NULL;
	struct client *c;
	GList *s;

	d->err = d->err ?: dmring_intact(reader.r);
	for (s = ch && !d->err ? ch->subscriptions.head : NULL; s; s = s->next) {
		c = s->data;
		frame->str[0] = c->resp3 ? REPLY_PUSH : REPLY_ARRAY;
		connection_write(&c->conn, frame->str, frame->len);
	}
}

/*
 * Disconnects the subscribers, or all clients. They still get the output that is already buffered.
 */
static void disconnect(bool publishers_too, const char *reason)
{
	unsigned int count = 0;
	struct client *c;
	GList *link;

	for (link = connections_all.head; link; link = link->next) {
		c = client_of(link->data);
		count += client_is_subscriber(c) && c->conn.state == CONNECTION_OPEN;
		if (publishers_too || client_is_subscriber(c))
			connection_end(&c->conn);
		channels_remove_all(c);
	}
	if (count)
		log_err("disconnected %u Redis subscribers, which would miss messages of ring %s: %s",
			count, ringapp_opts.ring, reason);
}

/*
 * Without a quorum, publishers are disconnected too. Their libraries then queue messages until they
 * reconnect, whereas an error reply would reach the application.
 */
static int on_event(const struct dmring_ev *ev)
{
	if (ev->what == DMRING_EV_GAP)
		return -EOVERFLOW;
	if (ev->what == DMRING_EV_VIEW && ev->arg2 & DMRING_VIEW_JOINED)
		disconnect(false, "this host was not in the ring");
	else if (ev->what == DMRING_EV_NO_QUORUM)
		disconnect(true, ERR_NO_QUORUM);
	return 0;
}

static int on_message(struct member *m, const struct dmring_msg *msg)
{
	struct delivery d = { .msg = msg };

	if (msg->type == DMRING_REC_EVENT)
		return on_event(msg->data);
	d.topic = dmring_topic(msg, &d.len);
	if (d.topic)
		topic_map_each(&by_topic, d.topic, d.len, deliver, &d);
	return d.err;
}

static void on_lost(struct member *m, const char *reason)
{
	disconnect(false, reason);
}

void channels_read(void)
{
	if (reader.r)
		member_read(&reader);
}

const char *channels_attach(void)
{
	static const struct member_ops ops = { .message = on_message, .lost = on_lost };

	reader.ops = &ops;
	channels = channels ?: topic_tree_new(g_free);
	if (member_attach(&reader, ringapp_opts.ring))
		return reader.reason;
	return dmring_quorum_get(reader.r, NULL) == -ENOLINK ? ERR_NO_QUORUM : NULL;
}
