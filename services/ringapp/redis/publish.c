// SPDX-License-Identifier: GPL-2.0-or-later
/* The command PUBLISH. While the ring is full, clients wait in arrival order. */
#include "common/ev/member.h"
#include "status/status.h"
#include "redis.h"

#define BATCH_MAX	(32 << 10)	/* so many bytes of messages are submitted together */
#define RECORD_COST	48	/* bytes that a message needs besides its channel and data */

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

static void try_publish(struct client *c, struct resp_string channel, struct resp_string message)
{
	int err = dmring_publish(sender.r, channel.data, channel.len, message.data, message.len);

	if (err == -EAGAIN) {
		member_wait_writable(&sender);
		client_wait(c, &waiting);
	} else if (err) {
		reply_error(client_out(c), "ERR %s", member_strerror(err));
	} else {
		unsubmitted += RECORD_COST + channel.len + message.len;
		counters_all.posted++;
		reply_header(client_out(c), REPLY_NUMBER,
			     channels_count_receivers(channel.data, channel.len));
	}
}

/*
 * Has this host lost its quorum? The ring would still accept a message, and might report its loss
 * when the client can no longer be told. Only the first message of each submission is checked.
 */
static bool is_cut_off(void)
{
	return !unsubmitted && dmring_quorum_get(sender.r, NULL) == -ENOLINK;
}

void publish_run(struct client *c, struct resp_words args)
{
	struct resp_string channel = resp_take(&args), message = resp_take(&args);

	if (c != turn && client_first(&waiting))
		client_wait(c, &waiting);
	else if (member_attach(&sender, ringapp_opts.ring))
		reply_error(client_out(c), "ERR %s", sender.reason);
	else if (is_cut_off())
		reply_error(client_out(c), "ERR " ERR_NO_QUORUM);
	else
		try_publish(c, channel, message);
	if (unsubmitted && unsubmitted >= MIN(BATCH_MAX, dmring_max_msg(sender.r) / 2))
		publish_submit(c);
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
