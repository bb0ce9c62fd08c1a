// SPDX-License-Identifier: GPL-2.0-or-later
/* New connections to the application */
#include <sys/socket.h>

#include "monitor/monitor.h"
#include "sidecar.h"

#define TYPE		(SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC)
#define QUEUE_FULL_S	0.01	/* retry delay if a Unix socket's listen queue is full */
#define NEXT_ADDRESS_S	2

static void close_socket(struct dial *d)
{
	ev_io_stop(EV_DEFAULT, &d->io);
	ev_timer_stop(EV_DEFAULT, &d->timer);
	g_clear_pointer(&d->tls, tls_free);
	if (d->connecting)
		close(d->io.fd);
	d->connecting = false;
}

void dial_stop(struct dial *d)
{
	close_socket(d);
	g_clear_pointer(&d->error, g_free);
}

static void fail(struct dial *d)
{
	close_socket(d);
	d->done(d, NULL);
}

static unsigned int address_index(const struct dial *d)
{
	return (d->first + d->tried) % MAX(target_app.count, 1);
}

static void connect_failed(struct dial *d, int err)
{
	close_socket(d);
	if (++d->tried < target_app.count) {
		timer_set(&d->timer, 0);
		return;
	}
	/* Try the slow address again, now without a time limit. Its listen queue may be full. */
	if (d->slow) {
		d->tried = target_app.count - 1;
		d->first = d->slow;
		d->slow = 0;
		timer_set(&d->timer, 0);
		return;
	}
	if (!ringapp_opts_at_socket())
		target_refresh(true);
	if (target_app.error && !target_app.count)
		d->error = g_strdup_printf("cannot resolve %s: %s", target_app.host,
					   target_app.error);
	else
		d->error = g_strdup_printf("cannot connect to %s: %s", target_name(),
					   g_strerror(err));
	fail(d);
}

static void succeed(struct dial *d)
{
	struct wire *w = wire_new(d->io.fd, ringapp_opts_at_socket());

	w->tls = g_steal_pointer(&d->tls);
	d->connecting = false;
	close_socket(d);
	d->done(d, w);
}

static void wait_for(struct dial *d, int events)
{
	ev_io_stop(EV_DEFAULT, &d->io);
	ev_io_set(&d->io, d->io.fd, events);
	ev_io_start(EV_DEFAULT, &d->io);
}

static void shake_hands(struct dial *d)
{
	int events = d->tls ? tls_handshake(d->tls, &d->error) : 0;

	if (events < 0)
		fail(d);
	else if (events)
		wait_for(d, events);
	else
		succeed(d);
}

static void connected(struct dial *d)
{
	ev_timer_stop(EV_DEFAULT, &d->timer);
	target_app.preferred = address_index(d);
	d->error = listener_check(d->io.fd, d->opened);
	d->rejected = d->error;
	if (d->rejected) {
		fail(d);
		return;
	}
	if (target_app.is_tls)
		d->tls = tls_new(d->io.fd, target_app.host, &d->error);
	if (d->error)
		fail(d);
	else
		shake_hands(d);
}

static void on_io(struct ev_loop *loop, struct ev_io *w, int events)
{
	struct dial *d = container_of(w, struct dial, io);
	socklen_t len = sizeof(int);
	int err;

	if (d->tls)
		shake_hands(d);
	else if (getsockopt(w->fd, SOL_SOCKET, SO_ERROR, &err, &len))
		connect_failed(d, errno);
	else if (err)
		connect_failed(d, err);
	else
		connected(d);
}

/* Returns a socket that is connected or connecting, or a negative errno. */
static int open_socket(const struct sockaddr *to, socklen_t len)
{
	int err, fd = socket(to->sa_family, TYPE, 0);

	if (fd < 0)
		return -errno;
	if (!wire_tune(fd) && (!connect(fd, to, len) || errno == EINPROGRESS))
		return fd;
	err = -errno;
	close(fd);
	return err;
}

static int open_address(const struct dial *d)
{
	const struct addr *to;

	target_refresh(false);
	to = &target_app.addrs[address_index(d)];
	return target_app.count ? open_socket(&to->any, to->len) : -EHOSTUNREACH;
}

static void try_next(struct dial *d)
{
	const char *path = ringapp_opts_at_socket();
	int fd;

	d->opened = now();
	fd = path ? monitor_connect() : open_address(d);
	if (fd == -EAGAIN && path) {
		timer_set(&d->timer, QUEUE_FULL_S);
	} else if (fd < 0) {
		connect_failed(d, -fd);
	} else {
		d->connecting = true;
		ev_io_init(&d->io, on_io, fd, EV_WRITE);
		ev_io_start(EV_DEFAULT, &d->io);
		if (d->tried + 1 < target_app.count)
			timer_set(&d->timer, NEXT_ADDRESS_S);
	}
}

static void on_timer(struct ev_loop *loop, struct ev_timer *w, int events)
{
	struct dial *d = container_of(w, struct dial, timer);

	if (!d->connecting) {
		try_next(d);
		return;
	}
	d->slow = d->slow ?: address_index(d) + 1;
	connect_failed(d, ETIMEDOUT);
}

void dial_start(struct dial *d, void (*done)(struct dial *d, struct wire *w))
{
	*d = (struct dial){ .done = done, .first = target_app.preferred };
	ev_init(&d->timer, on_timer);
	invoke_soon(&d->timer);
}
