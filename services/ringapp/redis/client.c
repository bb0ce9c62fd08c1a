// SPDX-License-Identifier: GPL-2.0-or-later
/* A Redis client. A command that has to wait stays in the input, and is parsed again. */
#include <linux/dmring.h>

#include "client.h"

#define WORDS_MAX	1048576

/* These limits apply before authentication. They are just enough for HELLO with a token. */
static const struct resp_limits before_auth = { .words = 16, .word = 4096, .command = 16384 };

static bool wants_reply(const struct client *c)
{
	return !c->is_muted && !c->skipped_replies;
}

GString *client_out(struct client *c)
{
	static GString *discarded;

	if (c->multi.replies || wants_reply(c))
		return client_push_out(c);
	discarded = g_string_truncate(discarded ?: g_string_new(NULL), 0);
	return discarded;
}

void client_error(struct client *c, const char *fmt, ...)
{
	g_autofree char *text = NULL;
	va_list args;

	va_start(args, fmt);
	text = g_strdup_vprintf(fmt, args);
	va_end(args);

	if (wants_reply(c)) {
		reply_error(client_out(c), "%s", text);
	} else {
		log_err("disconnected a Redis client that has turned replies off: %s",
			make_printable(text));
		connection_end(&c->conn);
	}
}

void client_deliver(struct client *c, const GString *frame)
{
	if (!c->multi.replies)
		connection_write(&c->conn, frame->str, frame->len);
	else if (c->multi.held->len + frame->len <= ringapp_opts.redis_buffer)
		g_string_append_len(c->multi.held, frame->str, frame->len);
	else
		connection_drop(&c->conn, "the messages during its EXEC exceed \"redis-buffer\"");
}

void client_end_transaction(struct client *c)
{
	g_autoptr(GString) replies = c->multi.replies, held = c->multi.held;

	if (c->multi.commands)
		g_string_free(c->multi.commands, true);
	c->multi = (struct multi){ };
	if (!replies || c->conn.state != CONNECTION_OPEN)
		return;
	g_string_append_len(client_out(c), replies->str, replies->len);
	g_string_append_len(client_push_out(c), held->str, held->len);
}

void client_reject(struct client *c, const char *code, const char *reason)
{
	if (c->conn.state != CONNECTION_OPEN)
		return;
	reply_error(connection_output(&c->conn), "%s %s", code, reason);
	connection_end(&c->conn);
}

/* The check costs a system call, so its result is kept for all commands that arrived together. */
bool client_permit(struct client *c, enum permission need)
{
	g_autofree char *reason = NULL;

	if (!(c->permitted & 1 << need) &&
	    rights_check(&c->user, c->conn.fd, ringapp_opts.ring, need, &reason)) {
		client_error(c, "NOPERM %s", reason);
		return false;
	}
	c->permitted |= 1 << need;
	return true;
}

void client_wait(struct client *c, struct client_queue *queue)
{
	static __u64 waits;

	c->blocked = true;
	if (c->queue)
		return;
	c->queue = queue;
	c->wait_id = ++waits;
	g_queue_push_tail_link(&queue->clients, &c->wait_link);
	timer_set(&c->deadline, ringapp_opts.timeout);
}

static void stop_waiting(struct client *c)
{
	if (!c->queue)
		return;
	g_queue_unlink(&c->queue->clients, &c->wait_link);
	c->queue = NULL;
	ev_timer_stop(EV_DEFAULT, &c->deadline);
}

struct client *client_first(struct client_queue *queue)
{
	struct client *c;

	while ((c = g_queue_peek_head(&queue->clients)) && c->conn.state != CONNECTION_OPEN)
		stop_waiting(c);
	return c;
}

static struct client_queue yielded = { .timeout_error = "the gateway is overloaded" };

static void on_next_turn(struct ev_loop *loop, struct ev_timer *w, int events)
{
	unsigned int left = yielded.clients.length;
	struct client *c;

	while (left-- && (c = client_first(&yielded)))
		client_retry(c);
}

void client_yield(struct client *c)
{
	static struct ev_timer next_turn;

	stop_waiting(c);
	client_wait(c, &yielded);
	ev_set_cb(&next_turn, on_next_turn);
	timer_set(&next_turn, 0);
}

/*
 * An authenticated client stays connected, because its library would otherwise reconnect and send
 * the same command again.
 */
static void reject_too_large(struct client *c)
{
	c->multi.has_failed = true;
	if (!c->authorized)
		client_reject(c, "NOAUTH", ERR_NO_TOKEN);
	else
		client_error(c,
			     "ERR the command is too large: the limits are %u bytes for a string whatever the ring's \"log\", %u strings, and %llu bytes in all",
			     DMRING_MSG_MAX, WORDS_MAX, ringapp_opts.redis_buffer);
}

/*
 * The output limit is checked before a command starts. So one reply may exceed it, because even a
 * fast client has had no time to read that reply.
 */
static bool has_room(struct client *c)
{
	if (c->multi.replies && c->multi.replies->len > ringapp_opts.redis_buffer)
		connection_drop(&c->conn, "the replies of its transaction exceed \"redis-buffer\"");
	return connection_has_room(&c->conn, c->authorized ? ringapp_opts.redis_buffer :
							     before_auth.command);
}

static void send_replies(struct client *c)
{
	c->ops->done(c);
	connection_send(&c->conn);
}

/* Passes the current command. @was_queued: it belongs to the transaction. */
static void advance(struct client *c, bool was_queued)
{
	stop_waiting(c);
	c->progress = 0;
	c->error_code = "ERR";
	*(was_queued ? &c->multi.used : &c->used) += c->command_len;
	if (c->multi.replies && c->multi.used == c->multi.commands->len)
		client_end_transaction(c);
	if (c->skipped_replies && !c->multi.replies)
		c->skipped_replies--;
}

/* Parses the next command: of the transaction that runs, or else of the input. */
static enum resp_status parse(struct client *c, struct resp_result *r)
{
	const struct resp_limits limits = { WORDS_MAX, DMRING_MSG_MAX, ringapp_opts.redis_buffer };
	const GString *in = c->multi.replies ? c->multi.commands : c->conn.in;
	size_t used = c->multi.replies ? c->multi.used : c->used;

	return resp_parse(&c->parser, c->authorized ? &limits : &before_auth,
			  in ? in->str + used : NULL, in ? in->len - used : 0, r);
}

/* Returns false if the next command cannot run yet. */
static bool step(struct client *c)
{
	bool is_queued = c->multi.replies;
	struct resp_result r;
	enum resp_status status = parse(c, &r);

	c->blocked = false;
	c->command_len = r.used;
	if (status == RESP_COMMAND && (c->progress || has_room(c)))
		c->ops->execute(c, r.words);
	else if (status == RESP_TOO_LARGE)
		reject_too_large(c);
	else if (status == RESP_INVALID)
		client_reject(c, "ERR Protocol error:", r.error);
	if (status == RESP_INCOMPLETE || c->blocked)
		return false;
	advance(c, is_queued);
	return true;
}

/* Times the wait for AUTH, which input does not extend, or for the rest of a command. */
static void set_deadline(struct client *c)
{
	bool in_command = c->conn.in || c->parser.discarding;

	if (c->queue || (!c->authorized && ev_is_active(&c->deadline)))
		return;
	if (in_command || !c->authorized)
		timer_set(&c->deadline, ringapp_opts.idle);
	else
		ev_timer_stop(EV_DEFAULT, &c->deadline);
}

void client_retry(struct client *c)
{
	c->permitted = 0;
	while (c->conn.state == CONNECTION_OPEN && step(c))
		if (connection_has_block(&c->conn) && !ev_is_active(&c->conn.writable))
			send_replies(c);
	send_replies(c);
	c->conn.other = (c->multi.commands ? c->multi.commands->allocated_len : 0) +
			(c->multi.replies ? c->multi.replies->len + c->multi.held->len : 0);
	connection_consume(&c->conn, c->used, !c->queue);
	c->used = 0;
	set_deadline(c);
}

static void on_deadline(struct ev_loop *loop, struct ev_timer *w, int events)
{
	struct client *c = container_of(w, struct client, deadline);

	if (!c->queue) {
		client_reject(c, "ERR timed out waiting for",
			      c->authorized ? "the rest of a command" : "AUTH");
	} else if (c->conn.state == CONNECTION_OPEN) {
		client_error(c, "%s timed out after %g s: %s", c->error_code,
			     ringapp_opts.timeout, c->queue->timeout_error);
		advance(c, c->multi.replies);
		client_retry(c);
	}
}

static void on_input(struct connection *conn)
{
	client_retry(client_of(conn));
}

static void on_closed(struct connection *conn)
{
	struct client *c = client_of(conn);

	stop_waiting(c);
	ev_timer_stop(EV_DEFAULT, &c->deadline);
	c->ops->closed(c);
	client_end_transaction(c);
	peer_forget(&c->user);
	g_free(c->name);
	g_free(c);
}

struct client *client_new(int fd, const struct client_ops *ops)
{
	static const struct connection_ops conn_ops = { .input = on_input, .closed = on_closed };
	struct client *c = g_new0(struct client, 1);
	static __u64 ids;

	connection_open(&c->conn, fd, &conn_ops);
	c->ops = ops;
	c->id = ++ids;
	c->connected = now();
	c->error_code = "ERR";
	c->user.at = &ringapp_opts.redis;
	c->authorized = rights_need_no_token(&c->user, fd);
	c->wait_link.data = c;
	ev_init(&c->deadline, on_deadline);
	set_deadline(c);
	return c;
}
