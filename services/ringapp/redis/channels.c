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
#define WEIGHT_BYTES	256	/* each further part of this size in a name counts once more */
#define SWEEP_BATCH	256	/* unused channels that one turn of the event loop frees */

struct subscription {
	GList link;		/* in channel.subscriptions; link.data is the client */
	struct channel *channel;
};

struct delivery {
	struct topic_key channel;
	struct resp_string message;
	unsigned int receivers;
	int err;
};

static struct member reader;
static struct topic_map by_topic;
static GTree *channels;
static unsigned int total;			/* weight of all subscriptions */
static unsigned int in_use[CHANNEL_KINDS];	/* channels that have a subscriber */
static void (*on_outage)(void);

/*
 * Channels that have lost their last subscriber. Freeing one takes a system call, and a client may
 * leave 100,000 at once, so they are freed in batches. One may be in use again by then.
 */
static GQueue unused;

/* Unsubscribing fails only if the member has been detached, and on_lost() then cleans up. */
static void free_channel(struct channel *ch)
{
	char buf[DMRING_TOPIC_MAX];
	struct topic_key topic = name_to_topic(&ch->key, buf);

	if (topic_map_remove(&by_topic, &ch->link) && reader.r)
		dmring_unsubscribe(reader.r, topic.name, topic.len, topic.kind);
	g_tree_remove(channels, ch);
}

static void sweep(unsigned int count)
{
	struct channel *ch;

	while (count-- && (ch = g_queue_pop_head(&unused))) {
		ch->awaits_sweep = false;
		if (!ch->subscriptions.length)
			free_channel(ch);
	}
}

static void on_sweep(struct ev_loop *loop, struct ev_timer *w, int events)
{
	sweep(SWEEP_BATCH);
	if (unused.length)
		timer_set(w, 0);
}

static void retire(struct channel *ch)
{
	static struct ev_timer sweeper;

	in_use[ch->key.kind]--;
	if (!ch->awaits_sweep)
		g_queue_push_tail(&unused, ch);
	ch->awaits_sweep = true;
	ev_set_cb(&sweeper, on_sweep);
	if (!ev_is_active(&sweeper))
		timer_set(&sweeper, 0);
}

static int new_channel(const struct topic_key *key, struct channel **result, const char **reason)
{
	struct channel *ch = topic_key_alloc(sizeof(*ch), key);
	char buf[DMRING_TOPIC_MAX];
	struct topic_key topic = name_to_topic(key, buf);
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

/* Unused channels must neither pile up, nor take the ring's limits from a new one. */
static int get_channel(const struct topic_key *key, struct channel **ch, const char **reason)
{
	int err;

	*ch = g_tree_lookup(channels, key);
	if (*ch)
		return 0;
	do {
		sweep(1);
		err = new_channel(key, ch, reason);
	} while (err && unused.length);
	return err;
}

static struct subscription *find(const struct client *c, const struct topic_key *key)
{
	return c->subscriptions ? g_tree_lookup(c->subscriptions, key) : NULL;
}

static unsigned int weight_of(const struct topic_key *key)
{
	return 1 + key->len / WEIGHT_BYTES;
}

static const char *exceeded_limit(const struct client *c, const struct topic_key *key)
{
	if (c->weight + weight_of(key) > CLIENT_MAX)
		return "a client may have " G_STRINGIFY(CLIENT_MAX) " subscriptions; use patterns";
	if (total + weight_of(key) > TOTAL_MAX)
		return "a gateway may have " G_STRINGIFY(TOTAL_MAX) " subscriptions; use patterns";
	return NULL;
}

static void link_subscription(struct client *c, struct channel *ch)
{
	struct subscription *s = g_new(struct subscription, 1);

	*s = (struct subscription){ .link.data = c, .channel = ch };
	in_use[ch->key.kind] += !ch->subscriptions.length;
	g_queue_push_tail_link(&ch->subscriptions, &s->link);
	c->counts[ch->key.kind]++;
	c->weight += weight_of(&ch->key);
	total += weight_of(&ch->key);
	g_tree_insert(c->subscriptions, ch, s);
	other_workers_note(ch);
}

/* The client's tree calls this for each subscription that it loses. */
static void free_subscription(void *subscription)
{
	struct subscription *s = subscription;
	struct channel *ch = s->channel;
	struct client *c = s->link.data;

	g_queue_unlink(&ch->subscriptions, &s->link);
	c->counts[ch->key.kind]--;
	c->weight -= weight_of(&ch->key);
	total -= weight_of(&ch->key);
	other_workers_note(ch);
	if (!ch->subscriptions.length)
		retire(ch);
	g_free(s);
}

int channels_add(struct client *c, const struct topic_key *key, const char **reason)
{
	struct channel *ch;
	int err;

	if (find(c, key))
		return -EEXIST;
	*reason = exceeded_limit(c, key);
	err = *reason ? -ENOSPC : get_channel(key, &ch, reason);
	if (err)
		return err;
	c->subscriptions = c->subscriptions ?: topic_tree_new(free_subscription);
	link_subscription(c, ch);
	return 0;
}

void channels_remove(struct client *c, const struct topic_key *key)
{
	if (c->subscriptions && g_tree_remove(c->subscriptions, key) && !c->weight)
		channels_remove_all(c);
}

void channels_remove_all(struct client *c)
{
	g_clear_pointer(&c->subscriptions, g_tree_unref);
	channels_announce();
}

void channels_announce(void)
{
	struct topic_key first = { .name = "" };
	const struct channel *ch;

	if (!other_workers_append())
		return;

	for (first.kind = 0; first.kind < CHANNEL_KINDS; first.kind++)
		for (ch = channels_after(&first); ch; ch = channels_after(&ch->key))
			if (ch->subscriptions.length)
				other_workers_note(ch);
	other_workers_replace();
}

unsigned int channels_in_use(enum channel_kind kind)
{
	return in_use[kind];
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
	return g_tree_lookup(channels, key);
}

const struct channel *channels_after(const struct topic_key *key)
{
	return next_of_kind(channels, key);
}

/* Returns the channel of @link if it gets the message. A topic may have only a part of a name. */
static const struct channel *matching(struct topic_link *link, const struct delivery *d)
{
	const struct channel *ch = container_of(link, struct channel, link);

	return name_matches(&ch->key, &d->channel) ? ch : NULL;
}

static void count_channel(struct topic_link *link, void *delivery)
{
	struct delivery *d = delivery;
	const struct channel *ch = matching(link, d);

	d->receivers += ch ? ch->subscriptions.length : 0;
}

unsigned int channels_count_receivers(const struct topic_key *channel)
{
	struct delivery d = { .channel = *channel };
	char buf[DMRING_TOPIC_MAX];
	struct topic_key topic = name_to_topic(channel, buf);

	topic_map_each(&by_topic, topic.name, topic.len, count_channel, &d);
	return d.receivers + other_workers_count(channel, &topic);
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
	reply_string(frame, d->channel.name, d->channel.len);
	reply_string(frame, d->message.data, d->message.len);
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
		client_deliver(c, frame);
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
		if (publishers_too)
			connection_cut(&c->conn);
		else if (client_is_subscriber(c))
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
	if (ev->what == DMRING_EV_GAP && ev->reason == DMRING_GAP_SLOW)
		return -EOVERFLOW;
	if (ev->what == DMRING_EV_GAP) {
		disconnect(false, dmring_gap_str(ev->reason));
	} else if (ev->what == DMRING_EV_VIEW && ev->arg2 & DMRING_VIEW_JOINED) {
		disconnect(false, "this host was not in the ring");
	} else if (ev->what == DMRING_EV_NO_QUORUM) {
		disconnect(true, ERR_NO_QUORUM);
		on_outage();
	}
	return 0;
}

static int on_message(struct member *m, const struct dmring_msg *msg)
{
	struct delivery d = { .message = { msg->data, msg->len } };
	const char *topic;
	size_t len;

	if (msg->type == DMRING_REC_EVENT)
		return on_event(msg->data);
	topic = dmring_topic(msg, &len);
	if (!topic)
		return 0;
	d.channel = name_from_topic(topic, len, &d.message);
	topic_map_each(&by_topic, topic, len, deliver, &d);
	return d.err;
}

/* The next member has none of the subscriptions, so no channel may stay. */
static void on_lost(struct member *m, const char *reason)
{
	disconnect(false, reason);
	sweep(unused.length);
	on_outage();
}

void channels_read(void)
{
	if (reader.r)
		member_read(&reader);
}

/* Ask first. If the host has a quorum now, the stream already has any earlier gap. */
bool channels_catch_up(void)
{
	if (reader.r && dmring_quorum_get(reader.r, NULL) == -ENOLINK)
		on_event(&(struct dmring_ev){ .what = DMRING_EV_NO_QUORUM });
	return !reader.r || !member_read(&reader);
}

void channels_init(void (*outage)(void))
{
	static const struct member_ops ops = { .message = on_message, .lost = on_lost };

	reader.ops = &ops;
	channels = topic_tree_new(g_free);
	on_outage = outage;
}

const char *channels_attach(void)
{
	if (member_attach(&reader, ringapp_opts.ring))
		return reader.reason;
	return dmring_quorum_get(reader.r, NULL) == -ENOLINK ? ERR_NO_QUORUM : NULL;
}
