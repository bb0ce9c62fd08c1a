// SPDX-License-Identifier: GPL-2.0-or-later
/* The commands that publish. While the ring is full, clients wait in arrival order. */
#include "common/ev/member.h"
#include "status/status.h"
#include "redis.h"

#define BATCH_MAX	(32 << 10)	/* so many bytes of messages are submitted together */
#define RECORD_COST	48	/* bytes that a message needs besides its channel and data */

/* The script of Laravel's RedisBroadcaster, without its white space */
#define LARAVEL_SCRIPT	"fori=2,#ARGVdoredis.call('publish',ARGV[i],ARGV[1])end"

static struct client_queue waiting = {
	.timeout_error = "the ring is full, and the message was not published",
};

static struct client *turn;	/* the client that may publish although others wait */
static size_t unsubmitted;	/* bytes published since the last dmring_submit() */

/*
 * Lets the waiting clients publish in turn. One that fills the ring again goes to the queue's end.
 */
static void resume(struct member *m)
{
	while (!ev_is_active(&m->writable) && (turn = client_first(&waiting)))
		client_retry(turn);
	turn = NULL;
}

static void on_lost(struct member *m, const char *reason)
{
	resume(m);
}

static const struct member_ops sender_ops = {
	.flags = DMRING_SEND_ONLY | DMRING_BATCH, .space = 128 << 10,
	.writable = resume, .lost = on_lost,
};

static struct member sender = { .ops = &sender_ops };

static int send_message(const struct topic_key *channel, struct resp_string message)
{
	g_autoptr(GString) wrapped = NULL;
	size_t head = name_head_len(channel);
	char buf[DMRING_TOPIC_MAX];
	struct topic_key topic = name_to_topic(channel, buf);

	if (head < channel->len) {
		wrapped = g_string_new_len(channel->name + head, channel->len - head);
		g_string_append_len(wrapped, message.data, message.len);
		message = (struct resp_string){ wrapped->str, wrapped->len };
	}
	return dmring_publish(sender.r, topic.name, topic.len, message.data, message.len);
}

static bool try_publish(struct client *c, const struct topic_key *channel,
			struct resp_string message)
{
	int err = send_message(channel, message);

	if (err == -EAGAIN) {
		member_wait_writable(&sender);
		client_wait(c, &waiting);
	} else if (err) {
		reply_error(client_out(c), "%s %s", c->error_code, member_strerror(err));
	} else {
		unsubmitted += RECORD_COST + channel->len + message.len;
		counters_all.posted++;
	}
	return !err;
}

/*
 * Has this host lost its quorum? The ring would still accept a message, and might report its loss
 * when the client can no longer be told. Only the first message of each submission is checked.
 */
static bool is_cut_off(void)
{
	return !unsubmitted && dmring_quorum_get(sender.r, NULL) == -ENOLINK;
}

/* Attaches the sender. Returns why it cannot send on @channel, or NULL. */
static const char *prepare(const struct topic_key *channel)
{
	if (!name_is_valid(channel))
		return ERR_NAME_LEN;
	if (member_attach(&sender, ringapp_opts.ring))
		return sender.reason;
	return is_cut_off() ? ERR_NO_QUORUM : NULL;
}

/* Returns false if the client has to wait, or has got an error. */
static bool publish(struct client *c, const struct topic_key *channel, struct resp_string message)
{
	const char *error;

	if (c != turn && client_first(&waiting)) {
		client_wait(c, &waiting);
		return false;
	}
	error = prepare(channel);
	if (error)
		reply_error(client_out(c), "%s %s", c->error_code, error);
	return !error && try_publish(c, channel, message);
}

static size_t size_in_ring(const struct topic_key *channel, struct resp_string message)
{
	char buf[DMRING_TOPIC_MAX];
	size_t topic_len = name_to_topic(channel, buf).len;

	return DMRING_TOPIC_HEAD(topic_len) + channel->len - name_head_len(channel) + message.len;
}

bool publish_check(struct client *c, struct resp_words args, enum channel_kind kind)
{
	struct topic_key channel = name_take(&args, kind);
	const char *error = prepare(&channel);

	if (error)
		reply_error(client_out(c), "ERR %s", error);
	else if (size_in_ring(&channel, resp_take(&args)) > dmring_max_msg(sender.r))
		reply_error(client_out(c),
			    "ERR the message is too large: with its channel, the limit is %u bytes; raise the ring's \"log\"",
			    dmring_max_msg(sender.r));
	else
		return true;
	return false;
}

static void submit_full_batch(struct client *c)
{
	if (unsubmitted && unsubmitted >= MIN(BATCH_MAX, dmring_max_msg(sender.r) / 2))
		publish_submit(c);
}

void publish_run(struct client *c, struct resp_words args, enum channel_kind kind)
{
	struct topic_key channel = name_take(&args, kind);

	if (publish(c, &channel, resp_take(&args)))
		reply_header(client_out(c), REPLY_NUMBER, channels_count_receivers(&channel));
	submit_full_batch(c);
}

static bool is_laravels(struct resp_string script)
{
	const char *wanted = LARAVEL_SCRIPT;
	size_t i;

	for (i = 0; i < script.len; i++)
		if (!g_ascii_isspace(script.data[i]) && (!*wanted || script.data[i] != *wanted++))
			return false;
	return !*wanted;
}

void publish_script(struct client *c, struct resp_words args)
{
	struct resp_string script = resp_take(&args), keys = resp_take(&args);
	struct resp_string message = resp_take(&args);
	struct topic_key channel;

	if (!is_laravels(script) || !resp_is(keys, "0")) {
		reply_error(client_out(c),
			    "ERR cannot run Lua: only publish/subscribe is supported");
		return;
	}
	/* For the code ERR, phpredis raises no exception, and Laravel ignores the result. */
	c->error_code = "NOTPUBLISHED";
	for (resp_skip(&args, c->progress); args.left; c->progress++) {
		channel = name_take(&args, CHANNEL_EXACT);
		if (!publish(c, &channel, message))
			return;
		submit_full_batch(c);
	}
	reply_null(client_out(c), c->resp3);
}

/*
 * The gateway reads its own messages at once. With the ring policy "slow drop", it could otherwise
 * publish so much that its own reader loses messages. dmring-host does not answer a doorbell, but
 * it answers the next request only after it has taken the messages.
 */
void publish_submit(struct client *c)
{
	struct dmring_position unused;

	if (!unsubmitted)
		return;
	unsubmitted = 0;
	if (dmring_submit(sender.r) || (dmring_host() && dmring_position_get(sender.r, 0, &unused)))
		connection_drop(&c->conn, "the gateway was detached during PUBLISH");
	channels_read();
}
