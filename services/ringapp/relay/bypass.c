// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Bypasses: TCP connections that carry one direction of a relay during a bulk transfer
 *
 * A relay is one client's byte stream between two ringapps. It normally travels on their trunk, a
 * channel over the ring that copies each byte several times and has a small window. A bypass copies
 * nothing. The sender listens, offers its port in FRAME_BYPASS, and sends FRAME_SWITCH after a
 * handshake. The receiver's FRAME_RESUME moves the data back to the trunk. The end of a stream and
 * all resets stay on the trunk, so a broken bypass never looks like a complete stream.
 * Documentation/internals/ringapp.rst has the protocol.
 */
#include <netinet/tcp.h>
#include <stdlib.h>
#include <sys/socket.h>

#include <sodium.h>

#include "ulib/libc.h"
#include "relay.h"

#define LARGE_READ	(16 << 10)
#define BULK		(1024 << 10)	/* after this many bytes, a bypass is worth its set-up */
#define BYPASSES_MAX	64		/* limits memory: each bypass can fill two socket buffers */
#define KEY_SIZE	16
#define GREETING_SIZE	(16 << 10)	/* so large that a path that drops large packets fails */
#define TICK_S		1
#define OPEN_S		10
#define IDLE_MS		2000
#define PATH_AGE_S	10
#define FAILED_PAUSE_S	60
#define DECLINED_PAUSE_S	1
#define BROKEN		"its bypass to the other ringapp has failed"

struct offer {
	in_port_t port;
	char greeting[KEY_SIZE];	/* the sender's key, which it sends padded with zeros */
	char answer[KEY_SIZE];
};

enum state {
	OPENING,
	READY,		/* a receiver has answered, and waits for FRAME_SWITCH */
	CARRYING,
	CLOSING,	/* a sender has sent FIN, and waits for FRAME_RESUME */
	FAILING,	/* this end has sent FRAME_BROKEN, and waits for FRAME_RESET */
};

struct bypass {
	struct bypasses *all;
	enum state state;
	struct offer offer;
	struct wire *wire;		/* the connection; NULL while a sender still listens */
	struct ev_io listener;		/* only a sender listens */
	struct ev_timer tick;
	unsigned int stalled_ticks;
	struct path path;		/* the addresses and device that a sender has used */
	bool outdated;	/* the ring now uses another path, perhaps an encrypted one */
};

static unsigned int count;

static struct bypass *bypass_new(struct bypasses *all)
{
	struct bypass *b = g_new0(struct bypass, 1);

	b->all = all;
	count++;
	return b;
}

static void stop_listening(struct bypass *b)
{
	if (!ev_is_active(&b->listener))
		return;
	ev_io_stop(EV_DEFAULT, &b->listener);
	close(b->listener.fd);
}

/* Closes the connection with a reset, which leaves no port in TIME_WAIT. */
static void bypass_free(struct bypass **slot)
{
	struct bypass *b = g_steal_pointer(slot);

	if (!b)
		return;
	stop_listening(b);
	ev_timer_stop(EV_DEFAULT, &b->tick);
	if (b->wire)
		wire_reset(b->wire);
	g_free(b);
	count--;
}

void bypass_close_all(struct bypasses *all)
{
	bypass_free(&all->out);
	bypass_free(&all->in);
}

static void fail(struct bypasses *all, const char *error)
{
	all->error = all->error ?: error;
	bypass_close_all(all);
	wire_wake(all->local);
}

/*
 * Reports a failed bypass, and leaves the reset of the relay to the other end. Usually that end has
 * reset the relay already, and its last data is still on the trunk. A reset by this end would
 * discard that data.
 */
static void report_broken(struct bypass *b)
{
	b->state = FAILING;
	ev_timer_stop(EV_DEFAULT, &b->tick);
	relay_signal(b->all->relay, FRAME_BROKEN, NULL, 0);
}

static const struct path *path_of(struct trunk *t)
{
	if (now() > t->path_expires && path_find(&t->path, t->peer))
		t->path_expires = now() + PATH_AGE_S;
	return now() > t->path_expires ? NULL : &t->path;
}

/*
 * The sender
 */

/* Abandons a bypass that has not carried data yet. The data stays on the trunk, so none is lost. */
static void give_up(struct bypasses *all, const char *reason)
{
	struct trunk *t = all->relay->trunk;

	bypass_free(&all->out);
	if (!t || now() < t->bypass_after)
		return;
	t->bypass_after = now() + FAILED_PAUSE_S;
	log_info("cannot open a bypass to the other ringapp: %s; bulk transfers stay on the ring, which is slower",
		 reason);
}

static void finish_sending(struct bypass *b)
{
	if (b->state != CARRYING || wire_unsent(b->wire) || b->all->local->in)
		return;
	b->state = CLOSING;
	wire_set_sink(b->all->local, NULL);
	wire_shutdown(b->wire);
}

/*
 * An error counts only while CARRYING: the receiver resets a finished bypass, perhaps before its
 * FRAME_RESUME arrives.
 */
static size_t run_sender(struct wire *w, const char *data, size_t len)
{
	struct bypass *b = w->owner;

	if (b->state == CARRYING && (w->error || w->eof || len)) {
		wire_set_sink(b->all->local, NULL);
		report_broken(b);
	} else if (b->all->local->eof || b->outdated) {
		finish_sending(b);
	}
	return 0;
}

static void start_carrying(struct bypass *b)
{
	b->state = CARRYING;
	b->stalled_ticks = 0;
	relay_signal(b->all->relay, FRAME_SWITCH, NULL, 0);
	wire_set_owner(b->wire, run_sender, b, 1);
	wire_set_sink(b->all->local, b->wire);
}

static size_t take_answer(struct wire *w, const char *data, size_t len)
{
	struct bypass *b = w->owner;

	if (len == KEY_SIZE && !sodium_memcmp(data, b->offer.answer, KEY_SIZE)) {
		start_carrying(b);
		return len;
	}
	if (len >= KEY_SIZE || w->eof)
		give_up(b->all, "the handshake has failed");
	return 0;
}

/* If someone else connects first, the handshake fails, and the data stays on the trunk. */
static void on_acceptable(struct ev_loop *loop, struct ev_io *w, int events)
{
	struct bypass *b = container_of(w, struct bypass, listener);
	int fd = accept4(w->fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
	char greeting[GREETING_SIZE] = {};

	if (fd < 0) {
		if (errno != EAGAIN)
			give_up(b->all, g_strerror(errno));
		return;
	}
	stop_listening(b);
	b->wire = wire_new(fd, false);
	wire_set_owner(b->wire, take_answer, b, KEY_SIZE);
	memcpy(greeting, b->offer.greeting, KEY_SIZE);
	wire_write(b->wire, greeting, sizeof(greeting));
}

/*
 * Detects a stalled, idle or outdated bypass. A stall shows as unanswered retransmissions or
 * probes. TCP_USER_TIMEOUT would also end a connection whose receiver only has a slow client.
 */
static void check_progress(struct bypass *b)
{
	const struct path *path = path_of(b->all->relay->trunk);
	socklen_t len = sizeof(struct tcp_info);
	struct tcp_info info = {};

	if (getsockopt(wire_fd(b->wire), IPPROTO_TCP, TCP_INFO, &info, &len) ||
	    info.tcpi_state == TCP_CLOSE || info.tcpi_retransmits || info.tcpi_probes)
		b->stalled_ticks++;
	else
		b->stalled_ticks = 0;
	b->outdated |= !path || !path_same(path, &b->path);
	if (b->stalled_ticks * TICK_S > trunk_timeout())
		fail(b->all, "its bypass to the other ringapp has stalled (\"timeout\")");
	else if (b->outdated || info.tcpi_last_data_sent >= IDLE_MS)
		finish_sending(b);
}

static void on_tick(struct ev_loop *loop, struct ev_timer *w, int events)
{
	struct bypass *b = container_of(w, struct bypass, tick);

	if (b->state != OPENING) {
		check_progress(b);
	} else if (++b->stalled_ticks * TICK_S >= OPEN_S) {
		if (b->all->relay->trunk)
			path_report_blocked(b->all->relay->trunk->hub->member);
		give_up(b->all, "no connection; does the firewall follow \"ringctl ports\"?");
	}
}

static void start_listening(struct bypass *b, int fd)
{
	ev_io_init(&b->listener, on_acceptable, fd, EV_READ);
	ev_io_start(EV_DEFAULT, &b->listener);
	ev_timer_init(&b->tick, on_tick, TICK_S, TICK_S);
	ev_timer_start(EV_DEFAULT, &b->tick);
}

static void make_offer(struct bypasses *all)
{
	const struct path *path = path_of(all->relay->trunk);
	struct offer offer;
	int fd;

	if (path && path->needs_tls)
		return;

	fill_random(&offer, sizeof(offer));
	fd = path ? path_listen(path, &offer.port) : -1;
	if (fd >= 0) {
		all->out = bypass_new(all);
		all->out->offer = offer;
		all->out->path = *path;
		start_listening(all->out, fd);
	}
	if (fd < 0 || wire_tune(fd))
		give_up(all, path ? g_strerror(errno) : "its address is unknown");
	else
		relay_signal(all->relay, FRAME_BYPASS, &offer, sizeof(offer));
}

bool bypass_is_carrying(const struct bypasses *all)
{
	return all->out && all->out->state != OPENING;
}

void bypass_run(struct bypasses *all, size_t sent)
{
	if (bypass_is_carrying(all)) {
		if (all->local->eof)
			finish_sending(all->out);
		return;
	}
	if (all->relay->sent_end)
		bypass_free(&all->out);
	if (all->out || all->relay->sent_end || sent < LARGE_READ)
		return;
	all->bulk += sent;
	if (all->bulk < BULK)
		return;
	all->bulk = 0;
	if (count < BYPASSES_MAX && now() >= all->relay->trunk->bypass_after)
		make_offer(all);
}

/* FRAME_RESUME confirms the end of a bypass. Before FRAME_SWITCH, it declines the offer. */
static void take_resume(struct bypasses *all)
{
	struct trunk *t = all->relay->trunk;

	if (!all->out)
		return;
	if (all->out->state != OPENING && all->out->state != CLOSING) {
		fail(all, BROKEN);
		return;
	}
	if (all->out->state == OPENING)
		t->bypass_after = MAX(t->bypass_after, now() + DECLINED_PAUSE_S);
	bypass_free(&all->out);
	wire_wake(all->local);
}

/*
 * The receiver
 */

static size_t run_receiver(struct wire *w, const char *data, size_t len)
{
	struct bypass *b = w->owner;
	struct bypasses *all = b->all;

	if (b->state == READY && w->error) {
		/* An error before FRAME_SWITCH means that the sender has withdrawn its offer. */
		bypass_free(&all->in);
	} else if (b->state == CARRYING && w->error) {
		report_broken(b);
	} else if (b->state == CARRYING && w->eof) {
		relay_signal(all->relay, FRAME_RESUME, NULL, 0);
		bypass_free(&all->in);
	}
	return 0;
}

/* Only a ringapp sends this greeting, so a forged offer cannot connect us to another server. */
static bool is_greeting(const struct bypass *b, const char *data, size_t len)
{
	return len == GREETING_SIZE && !sodium_memcmp(data, b->offer.greeting, KEY_SIZE) &&
	       sodium_is_zero((const unsigned char *)data + KEY_SIZE, len - KEY_SIZE);
}

static size_t take_greeting(struct wire *w, const char *data, size_t len)
{
	struct bypass *b = w->owner;

	if (is_greeting(b, data, len)) {
		b->state = READY;
		wire_set_owner(w, run_receiver, b, 1);
		wire_write(w, b->offer.answer, KEY_SIZE);
		return len;
	}
	if (len >= GREETING_SIZE || w->eof)
		bypass_free(&b->all->in);
	return 0;
}

/* Drops a bypass that was not greeted in time. Its sender may have silently withdrawn the offer. */
static void on_unused(struct ev_loop *loop, struct ev_timer *w, int events)
{
	struct bypass *b = container_of(w, struct bypass, tick);

	if (b->state == OPENING)
		bypass_free(&b->all->in);
}

static void take_offer(struct bypasses *all, const void *data)
{
	const struct path *path = count < BYPASSES_MAX ? path_of(all->relay->trunk) : NULL;
	struct offer offer;
	int fd;

	memcpy(&offer, data, sizeof(offer));
	fd = path && !path->needs_tls ? path_connect(path, offer.port) : -1;
	if (fd < 0) {
		relay_signal(all->relay, FRAME_RESUME, NULL, 0);
		return;
	}
	all->in = bypass_new(all);
	all->in->offer = offer;
	all->in->wire = wire_new(fd, false);
	wire_set_owner(all->in->wire, take_greeting, all->in, GREETING_SIZE);
	ev_timer_init(&all->in->tick, on_unused, OPEN_S, 0);
	ev_timer_start(EV_DEFAULT, &all->in->tick);
}

void bypass_take(struct bypasses *all, const struct frame *f)
{
	enum state in = all->in ? all->in->state : OPENING;

	if (all->error)
		return;
	if (f->type == FRAME_RESUME) {
		take_resume(all);
	} else if (f->type == FRAME_SWITCH && in == READY) {
		all->in->state = CARRYING;
		wire_set_sink(all->in->wire, all->local);
	} else if (f->type == FRAME_BYPASS && in <= READY && f->value == sizeof(struct offer)) {
		bypass_free(&all->in);
		take_offer(all, f->data);
	} else {
		/* The frame is FRAME_BROKEN, or it violates the protocol. */
		fail(all, BROKEN);
	}
}
