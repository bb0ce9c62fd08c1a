// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Wires: non-blocking sockets with buffers, in the event loop
 *
 * A wire's owner is the code that handles its events, through w->run. A wire with a sink passes its
 * input to that other wire instead.
 */
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include "common/util/linger.h"
#include "wire.h"

#define KEEPALIVE_S	300	/* keepalive probes find idle peers whose host has died */

int wire_tune(int fd)
{
	const int on = 1, idle = KEEPALIVE_S;

	return setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on)) ?:
	       setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle, sizeof(idle)) ?:
	       setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof(on));
}

/*
 * A peer on a Unix socket can pass a TCP socket with SO_LINGER. The kernel closes that socket in
 * our recv() or close(), and sleeps for as long as the peer likes. This limits that sleep.
 */
static void limit_linger(const struct wire *w, bool on)
{
	if (w->is_unix)
		linger_limit(on);
}

static void free_buffer(GString **buffer)
{
	if (*buffer)
		g_string_free(g_steal_pointer(buffer), true);
}

static void release(struct wire *w)
{
	free_buffer(&w->in);
	free_buffer(&w->out);
	g_clear_pointer(&w->spliced, splice_free);
	g_free(w);
}

void wire_set_sink(struct wire *w, struct wire *sink)
{
	if (w->sink)
		w->sink->source = NULL;
	w->sink = sink;
	if (sink)
		sink->source = w;
	wire_wake(w);
}

void wire_close(struct wire *w)
{
	if (w->source)
		wire_set_sink(w->source, NULL);
	if (w->sink)
		wire_set_sink(w, NULL);
	ev_io_stop(EV_DEFAULT, &w->readable);
	ev_io_stop(EV_DEFAULT, &w->writable);
	if (w->tls)
		tls_free(w->tls);
	limit_linger(w, true);
	close(wire_fd(w));
	limit_linger(w, false);
	if (w->count)
		--*w->count;
	w->closed = true;
	if (!w->running)
		release(w);
}

/* SO_LINGER with time 0 makes close() send RST. If setting it fails, the socket is already dead. */
void wire_set_incomplete(struct wire *w, bool is_incomplete)
{
	const struct linger abort = { .l_onoff = is_incomplete };

	setsockopt(wire_fd(w), SOL_SOCKET, SO_LINGER, &abort, sizeof(abort));
}

void wire_reset(struct wire *w)
{
	wire_set_incomplete(w, true);
	wire_close(w);
}

static void keep_rest(struct wire *w, const char *data, size_t len, size_t used)
{
	if (used == len)
		free_buffer(&w->in);
	else if (w->in)
		g_string_erase(w->in, 0, used);
	else
		w->in = g_string_new_len(data + used, len - used);
}

static bool wants_input(const struct wire *w)
{
	if (w->sink)
		return !w->eof && !wire_unsent(w->sink);
	return !w->eof && (w->in ? w->in->len : 0) < w->limit;
}

/* Starts or stops reading. ev_io_stop() cancels a pending wire_wake(), which is then repeated. */
static void watch_input(struct wire *w)
{
	bool woken = ev_is_pending(&w->readable);

	if (wants_input(w)) {
		ev_io_start(EV_DEFAULT, &w->readable);
		return;
	}
	ev_io_stop(EV_DEFAULT, &w->readable);
	if (woken)
		wire_wake(w);
}

/* Passes new and buffered input to the sink or the owner, and buffers what is not consumed. */
static void deliver(struct wire *w, const char *data, size_t len)
{
	size_t used;

	if (w->in) {
		data = g_string_append_len(w->in, data, len)->str;
		len = w->in->len;
	}
	if (w->sink && len) {
		wire_write(w->sink, data, len);
		free_buffer(&w->in);
		data = "";
		len = 0;
	}
	w->running = true;
	used = w->run(w, data, len);
	w->running = false;
	if (w->closed) {
		release(w);
		return;
	}
	keep_rest(w, data, len, used);
	watch_input(w);
}

static void end_input(struct wire *w, int error)
{
	w->eof = true;
	w->error = w->error ?: error;
}

static size_t receive(struct wire *w, char *block)
{
	ssize_t n;
	int err;

	limit_linger(w, true);
	n = w->tls ? tls_recv(w->tls, block, WIRE_BLOCK) : recv(wire_fd(w), block, WIRE_BLOCK, 0);
	err = n < 0 ? errno : 0;
	limit_linger(w, false);
	if (n <= 0 && err != EAGAIN && err != EINTR)
		end_input(w, err);
	return MAX(n, 0);
}

static void send_spliced(struct wire *w)
{
	int err = w->error ?: splice_to(w->spliced, wire_fd(w));

	if (err)
		wire_fail(w, err);
	if (err || !w->spliced->len)
		g_clear_pointer(&w->spliced, splice_free);
	else
		ev_io_start(EV_DEFAULT, &w->writable);
}

/* Moves input to the sink with splice(2). Returns false if the caller must read and copy it. */
static bool splice_input(struct wire *w)
{
	struct wire *sink = w->sink;

	if (!sink || w->in || w->tls || sink->tls || w->is_unix)
		return false;
	if (wire_unsent(sink))
		return true;
	sink->spliced = splice_from(wire_fd(w));
	if (sink->spliced)
		send_spliced(sink);
	else if (errno)
		end_input(w, errno);
	else
		return false;
	return true;
}

static void on_readable(struct ev_loop *loop, struct ev_io *io, int events)
{
	struct wire *w = container_of(io, struct wire, readable);
	static char block[WIRE_BLOCK];
	bool must_copy = events & EV_READ && !splice_input(w);

	deliver(w, block, must_copy ? receive(w, block) : 0);
}

void wire_fail(struct wire *w, int error)
{
	w->error = error;
	wire_wake(w);
}

/* Returns the number of bytes that are sent or, after an error, discarded. */
static size_t transmit(struct wire *w, const char *data, size_t len)
{
	size_t done = 0;
	ssize_t n;

	while (done < len && !w->error) {
		n = w->tls ? tls_send(w->tls, data + done, len - done) :
			     send(wire_fd(w), data, len, MSG_NOSIGNAL);
		done += MAX(n, 0);
		if (n < 0 && errno != EAGAIN)
			wire_fail(w, errno);
		else if (n < 0 || !w->tls)
			return done;
	}
	return len;
}

static void consume_buffer(struct wire *w, size_t len)
{
	w->sent += len;
	if (w->sent <= wire_unsent(w))
		return;
	if (wire_unsent(w))
		g_string_erase(w->out, 0, w->sent);
	else
		free_buffer(&w->out);
	w->sent = 0;
}

static void on_writable(struct ev_loop *loop, struct ev_io *io, int events)
{
	struct wire *w = container_of(io, struct wire, writable);

	if (w->spliced)
		send_spliced(w);
	if (w->out && !w->spliced)
		consume_buffer(w, transmit(w, w->out->str + w->sent, wire_unsent(w)));
	if (!wire_unsent(w))
		ev_io_stop(loop, io);
	if (w->source)
		watch_input(w->source);
	wire_run(w);
}

void wire_write(struct wire *w, const char *data, size_t len)
{
	size_t done = wire_unsent(w) ? 0 : transmit(w, data, len);

	if (done == len)
		return;
	w->out = g_string_append_len(w->out ?: g_string_sized_new(len - done), data + done,
				     len - done);
	ev_io_start(EV_DEFAULT, &w->writable);
}

/* If shutdown() fails, the connection was reset, and the next read reports that. */
void wire_shutdown(struct wire *w)
{
	if (w->tls && !w->error)
		tls_shutdown(w->tls);
	shutdown(wire_fd(w), SHUT_WR);
}

void wire_run(struct wire *w)
{
	deliver(w, "", 0);
}

void wire_wake(struct wire *w)
{
	invoke_soon(&w->readable);
}

void wire_resume(struct wire *w)
{
	ev_feed_event(EV_DEFAULT, &w->readable, w->in || w->eof ? EV_CUSTOM : EV_READ);
}

void wire_yield(struct wire *w)
{
	ev_io_start(EV_DEFAULT, &w->writable);
}

size_t wire_hold(struct wire *w, const char *data, size_t len)
{
	return 0;
}

void wire_set_owner(struct wire *w, wire_fn *run, void *owner, size_t limit)
{
	w->run = run;
	w->owner = owner;
	w->limit = limit;
}

struct wire *wire_new(int fd, bool is_unix)
{
	struct wire *w = g_new0(struct wire, 1);

	w->is_unix = is_unix;
	wire_set_owner(w, wire_hold, NULL, 1);
	ev_io_init(&w->readable, on_readable, fd, EV_READ);
	ev_io_init(&w->writable, on_writable, fd, EV_WRITE);
	ev_io_start(EV_DEFAULT, &w->readable);
	return w;
}
