// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The commands that publish. While the ring is full, clients wait in arrival order.
 *
 * A client's commands go on running while its messages travel. Only its output is withheld, from
 * the reply to the first message that is not confirmed. If the outcome of a message is unknown, the
 * connection ends there, which is how Redis clients expect to learn that.
 */
#include "common/ev/member.h"
#include "status/status.h"
#include "redis.h"

#define BATCH_MAX	(256 << 10)	/* so many bytes of messages are submitted together */
#define RECORD_COST	48	/* bytes that a message needs besides its channel and data */

/* The script of Laravel's RedisBroadcaster, without its white space */
#define LARAVEL_SCRIPT	"fori=2,#ARGVdoredis.call('publish',ARGV[i],ARGV[1])end"

/* Messages of one client that were submitted together */
struct batch {
	struct confirmation confirmation;
	struct client *client;
	__u64 position;		/* in the client's output, before the replies to them */
};

static struct client_queue waiting = {
	.timeout_error = "the ring is full, and the message was not published",
};

static struct client *turn;	/* the client that may publish although others wait */
static size_t unread;		/* bytes published since the last submit_and_read() */
static struct batch *open_batch;	/* the messages since the last publish_submit(); or NULL */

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
	unread = 0;
	resume(m);
}

static const struct member_ops sender_ops = {
	.flags = DMRING_SEND_ONLY | DMRING_BATCH | DMRING_CONFIRMS, .space = 1 << 20,
	.writable = resume, .lost = on_lost,
};

static struct member sender = { .ops = &sender_ops };

static void on_confirmed(struct confirmation *confirmation, const char *error)
{
	struct client *c = container_of(confirmation, struct batch, confirmation)->client;
	const struct batch *next;

	g_free(g_queue_pop_head(&c->batches));
	next = g_queue_peek_head(&c->batches);
	if (error && !c->conn.is_cut)
		log_err("disconnected a Redis publisher: %s", error);
	if (error)
		connection_cut(&c->conn);
	else
		connection_withhold(&c->conn, next ? next->position : NO_BARRIER);
}

/* Starts a batch with the message that was just accepted. */
static void start_batch(struct client *c)
{
	open_batch = g_new(struct batch, 1);
	*open_batch = (struct batch){
		.confirmation = { .done = on_confirmed, .first = dmring_accepted(sender.r) },
		.client = c, .position = connection_position(&c->conn),
	};
	if (!c->batches.length)
		connection_withhold(&c->conn, open_batch->position);
	g_queue_push_tail(&c->batches, open_batch);
}

void publish_forget(struct client *c)
{
	struct batch *b;

	while ((b = g_queue_pop_head(&c->batches))) {
		member_cancel(&sender, &b->confirmation);
		g_free(b);
	}
}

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
		client_error(c, "%s %s", c->error_code, member_strerror(err));
	} else {
		if (!open_batch)
			start_batch(c);
		unread += RECORD_COST + channel->len + message.len;
		counters_all.posted++;
	}
	return !err;
}

/*
 * Has this host lost its quorum? The ring would still accept a message, but could not confirm it.
 * Only the first message of each submission is checked.
 */
static bool is_cut_off(void)
{
	return !open_batch && dmring_quorum_get(sender.r, NULL) == -ENOLINK;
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
		client_error(c, "%s %s", c->error_code, error);
	return !error && try_publish(c, channel, message);
}

/* Returns the size of the largest message. The rest of a long channel takes a part of it. */
static size_t max_size(const struct topic_key *channel)
{
	char buf[DMRING_TOPIC_MAX];
	size_t max = dmring_max_payload(sender.r, name_to_topic(channel, buf).len);

	return max - MIN(max, channel->len - name_head_len(channel));
}

bool publish_check(struct client *c, struct resp_words args, enum channel_kind kind)
{
	struct topic_key channel = name_take(&args, kind);
	const char *error = prepare(&channel);

	if (error)
		client_error(c, "ERR %s", error);
	else if (resp_take(&args).len > max_size(&channel))
		client_error(c,
			     "ERR the message is too large: the limit is %zu bytes; see the ring's \"log\"",
			     max_size(&channel));
	else
		return true;
	return false;
}

/*
 * The gateway reads its own messages after each batch. With the ring policy "slow drop", it could
 * otherwise publish so much that its own reader loses messages. dmring-host does not answer a
 * doorbell, but it answers the next request only after it has taken the messages.
 */
static void submit_and_read(struct client *c)
{
	struct dmring_position unused;

	unread = 0;
	if (dmring_submit(sender.r) || (dmring_host() && dmring_position_get(sender.r, 0, &unused)))
		connection_drop(&c->conn, "the gateway was detached during PUBLISH");
	channels_read();
}

static bool is_batch_full(void)
{
	return unread && unread >= MIN(BATCH_MAX, dmring_max_msg(sender.r) / 2);
}

static void submit_full_batch(struct client *c)
{
	if (is_batch_full())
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
		client_error(c, "ERR cannot run Lua: only publish/subscribe is supported");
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
 * A withheld reply need not wait for the submission. The loop then submits the messages of all
 * clients together.
 */
void publish_submit(struct client *c)
{
	if (is_batch_full())
		submit_and_read(c);
	if (open_batch)
		member_confirm(&sender, &g_steal_pointer(&open_batch)->confirmation,
			       ringapp_opts.timeout);
}
