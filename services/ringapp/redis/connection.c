// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A non-blocking connection with buffers of limited size
 *
 * Output is collected during a loop iteration, so a burst of messages costs one send() for each
 * subscriber. Nothing ever waits for a socket.
 */
#include <netdb.h>

#include "common/util/linger.h"
#include "client.h"

#define BLOCK		(64 << 10)	/* bytes to collect before sending */
#define READ_SIZE	(2 * BLOCK)
#define TOTAL_BUFFERS	32	/* all connections together may hold so many "redis-buffer"s */
#define LINGER_S	2		/* time for the peer to close, after the last output */
#define SPARES		64
#define SPARE_MAX	(4 * BLOCK)

GQueue connections_all;

static GQueue dirty;
static __u64 total_held;

/* Idle connections give their output buffers back here, so that no burst has to grow a new one. */
static GString *spares[SPARES];
static unsigned int spare_count;

static void release_output(struct connection *c)
{
	GString *out = g_steal_pointer(&c->out);

	c->sent = 0;
	c->start += out ? out->len : 0;
	if (out && spare_count < SPARES && out->allocated_len <= SPARE_MAX)
		spares[spare_count++] = g_string_truncate(out, 0);
	else if (out)
		g_string_free(out, true);
}

static size_t unsent(const struct connection *c)
{
	return c->out ? c->out->len - c->sent : 0;
}

__u64 connection_position(const struct connection *c)
{
	return c->start + (c->out ? c->out->len : 0);
}

static size_t sendable(const struct connection *c)
{
	return MIN(connection_position(c), c->barrier) - c->start - c->sent;
}

/*
 * A client on a Unix socket can pass a TCP socket with SO_LINGER. The kernel closes that socket in
 * our recv() or close(), and sleeps for as long as the client likes. This limits that sleep.
 */
static void limit_linger(bool on)
{
	if (!ringapp_opts.redis.addr.len)
		linger_limit(on);
}

static void on_prepare(struct ev_loop *loop, struct ev_prepare *w, int events)
{
	connections_flush();
	ev_prepare_stop(loop, w);
}

static void mark_dirty(struct connection *c)
{
	static struct ev_prepare flush;

	if (c->dirty.data)
		return;
	c->dirty.data = c;
	g_queue_push_tail_link(&dirty, &c->dirty);
	ev_set_cb(&flush, on_prepare);
	ev_prepare_start(EV_DEFAULT, &flush);
}

static void log_drop(const struct connection *c, const char *reason)
{
	char host[NI_MAXHOST], port[NI_MAXSERV];
	struct addr peer = { .len = sizeof(peer.v6) };

	if (ringapp_opts.redis.addr.len && !getpeername(c->fd, &peer.any, &peer.len) &&
	    !getnameinfo(&peer.any, peer.len, host, sizeof(host), port, sizeof(port),
			 NI_NUMERICHOST | NI_NUMERICSERV))
		log_err("disconnected the Redis client at %s port %s: %s", host, port, reason);
	else
		log_err("disconnected a Redis client: %s", reason);
}

/* The connection is freed only at the next flush, because a caller may still use its buffers. */
void connection_drop(struct connection *c, const char *reason)
{
	if (c->state == CONNECTION_DEAD)
		return;
	if (reason)
		log_drop(c, reason);
	c->state = CONNECTION_DEAD;
	total_held -= c->held;
	c->held = 0;
	ev_io_stop(EV_DEFAULT, &c->readable);
	ev_io_stop(EV_DEFAULT, &c->writable);
	ev_timer_stop(EV_DEFAULT, &c->linger);
	ev_clear_pending(EV_DEFAULT, &c->turn);
	mark_dirty(c);
}

static void drop_largest(void)
{
	struct connection *c, *largest = NULL;
	GList *link;

	for (link = connections_all.head; link; link = link->next) {
		c = link->data;
		if (!largest || c->held > largest->held)
			largest = c;
	}
	connection_drop(largest,
			"slow clients have used up the gateway's buffers, and it held the most");
}

/*
 * Enforces the memory limit of all connections. Output counts only while it cannot be sent, so a
 * burst of messages to many fast readers disconnects none of them.
 */
static void account(struct connection *c)
{
	size_t held = (c->in ? c->in->len : 0) + c->other + unsent(c) -
		      (ev_is_active(&c->writable) ? 0 : sendable(c));

	if (c->state == CONNECTION_DEAD)
		return;
	total_held = total_held - c->held + held;
	c->held = held;
	while (total_held > TOTAL_BUFFERS * ringapp_opts.redis_buffer)
		drop_largest();
}

/*
 * An ending connection is only half-closed here. With unread input, close() would send a reset,
 * which could destroy the last reply.
 */
static void all_sent(struct connection *c)
{
	if (!unsent(c))
		release_output(c);
	ev_io_stop(EV_DEFAULT, &c->writable);
	if (c->state != CONNECTION_ENDING || (c->out && !c->is_cut))
		return;
	timer_set(&c->linger, LINGER_S);
	if (c->eof || shutdown(c->fd, SHUT_WR))
		connection_drop(c, NULL);
}

static void send_output(struct connection *c)
{
	size_t len = sendable(c);
	ssize_t n = len ? send(c->fd, c->out->str + c->sent, len, MSG_NOSIGNAL) : 0;

	if (n < 0 && errno != EAGAIN) {
		connection_drop(c, NULL);
		return;
	}
	c->sent += MAX(n, 0);
	if (sendable(c))
		ev_io_start(EV_DEFAULT, &c->writable);
	else
		all_sent(c);
	if (c->sent > unsent(c)) {
		g_string_erase(c->out, 0, c->sent);
		c->start += c->sent;
		c->sent = 0;
	}
	account(c);
}

static void close_now(struct connection *c)
{
	g_queue_unlink(&connections_all, &c->link);
	release_output(c);
	if (c->in)
		g_string_free(c->in, true);
	limit_linger(true);
	close(c->fd);
	limit_linger(false);
	c->ops->closed(c);
}

void connections_flush(void)
{
	struct connection *c;

	while (dirty.length) {
		c = g_steal_pointer(&g_queue_pop_head_link(&dirty)->data);
		if (c->state == CONNECTION_DEAD)
			close_now(c);
		else if (!ev_is_active(&c->writable))
			send_output(c);
	}
}

GString *connection_output(struct connection *c)
{
	if (!c->out)
		c->out = spare_count ? spares[--spare_count] : g_string_new(NULL);
	mark_dirty(c);
	return c->out;
}

bool connection_has_room(struct connection *c, size_t limit)
{
	if (unsent(c) > limit)
		connection_drop(c, "it reads too slowly, and its output exceeds \"redis-buffer\"");
	return c->state == CONNECTION_OPEN;
}

bool connection_has_block(const struct connection *c)
{
	return sendable(c) >= BLOCK;
}

void connection_send(struct connection *c)
{
	if (ev_is_active(&c->writable))
		account(c);
	else if (c->state != CONNECTION_DEAD && connection_has_block(c))
		send_output(c);
}

/* Sends what the socket takes, unless other output comes first. send_output() reports errors. */
static size_t send_directly(struct connection *c, const char *data, size_t len)
{
	ssize_t n;

	if (c->out || c->barrier != NO_BARRIER)
		return 0;

	n = send(c->fd, data, len, MSG_NOSIGNAL);
	c->start += MAX(n, 0);
	return MAX(n, 0);
}

void connection_write(struct connection *c, const char *data, size_t len)
{
	size_t sent;

	if (!connection_has_room(c, ringapp_opts.redis_buffer - len))
		return;

	sent = len >= BLOCK ? send_directly(c, data, len) : 0;
	if (sent == len)
		return;

	g_string_append_len(connection_output(c), data + sent, len - sent);
	connection_send(c);
}

void connection_end(struct connection *c)
{
	if (c->state != CONNECTION_OPEN)
		return;
	c->state = CONNECTION_ENDING;
	if (c->eof)
		ev_io_stop(EV_DEFAULT, &c->readable);
	else
		ev_io_start(EV_DEFAULT, &c->readable);
	timer_set(&c->linger, ringapp_opts.idle);
	mark_dirty(c);
}

void connection_withhold(struct connection *c, __u64 position)
{
	if (c->is_cut)
		return;
	c->barrier = position;
	mark_dirty(c);
}

void connection_cut(struct connection *c)
{
	c->is_cut = true;
	connection_end(c);
	mark_dirty(c);
}

void connection_consume(struct connection *c, size_t len, bool read_more)
{
	if (c->in && len == c->in->len)
		g_string_free(g_steal_pointer(&c->in), true);
	else if (len)
		g_string_erase(c->in, 0, len);
	account(c);
	if (c->state != CONNECTION_OPEN)
		return;
	if (read_more)
		ev_io_start(EV_DEFAULT, &c->readable);
	else
		ev_io_stop(EV_DEFAULT, &c->readable);
}

/* A client may close its sending side and still read the replies. */
static void on_eof(struct connection *c)
{
	c->eof = true;
	ev_io_stop(EV_DEFAULT, &c->readable);
	connection_end(c);
	mark_dirty(c);
}

/* Reads into the unused end of @c->in, and copies only what exceeds it. Returns as recv() does. */
static ssize_t receive(struct connection *c)
{
	static char block[READ_SIZE];
	size_t room = c->in ? c->in->allocated_len - c->in->len - 1 : 0;
	struct iovec parts[] = {
		{ c->in ? c->in->str + c->in->len : NULL, room }, { block, sizeof(block) },
	};
	ssize_t n = recvmsg(c->fd, &(struct msghdr){ .msg_iov = parts, .msg_iovlen = 2 }, 0);

	if (n <= 0 || c->state != CONNECTION_OPEN)
		return n;

	room = MIN(room, (size_t)n);
	c->in = c->in ? g_string_set_size(c->in, c->in->len + room) : g_string_sized_new(n);
	g_string_append_len(c->in, block, n - room);
	return n;
}

static void on_turn(struct ev_loop *loop, struct ev_idle *w, int events)
{
	struct connection *c = container_of(w, struct connection, turn);
	ssize_t n;
	int err;

	limit_linger(true);
	n = receive(c);
	err = errno;
	limit_linger(false);
	if (n > 0 && c->state == CONNECTION_OPEN)
		c->ops->input(c);
	else if (!n)
		on_eof(c);
	else if (n < 0 && err != EAGAIN && err != EINTR)
		connection_drop(c, NULL);
}

/*
 * Programs subscribe on one connection and publish on another, without waiting in between. As in
 * Redis, that works only if connections are read in arrival order. libev invokes pending watchers
 * last to first, so this queues a second watcher for each, which reverses the order again.
 */
static void on_readable(struct ev_loop *loop, struct ev_io *w, int events)
{
	invoke_soon(&container_of(w, struct connection, readable)->turn);
}

static void on_writable(struct ev_loop *loop, struct ev_io *w, int events)
{
	send_output(container_of(w, struct connection, writable));
}

static void on_linger(struct ev_loop *loop, struct ev_timer *w, int events)
{
	connection_drop(container_of(w, struct connection, linger), NULL);
}

void connection_open(struct connection *c, int fd, const struct connection_ops *ops)
{
	c->ops = ops;
	c->fd = fd;
	c->barrier = NO_BARRIER;
	c->link.data = c;
	g_queue_push_tail_link(&connections_all, &c->link);
	ev_io_init(&c->readable, on_readable, fd, EV_READ);
	ev_io_init(&c->writable, on_writable, fd, EV_WRITE);
	ev_init(&c->linger, on_linger);
	ev_init(&c->turn, on_turn);
	/*
	 * With this low priority, waiting ring messages are delivered before a command
	 * unsubscribes.
	 */
	ev_set_priority(&c->turn, -1);
	ev_io_start(EV_DEFAULT, &c->readable);
}
