// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the descriptor of a connection
 *
 * It outlives the members, so it is one end of a socket pair. A byte from the other end makes it
 * readable. It is not writable while a plug fills its small send buffer.
 */
#include <fcntl.h>

#include "descriptor.h"

#define PLUG_SIZE	2048	/* over a quarter of the smallest send buffer */

static int open_error(void)
{
	return dmring_fail(-errno, "cannot create the descriptor for poll(): %s",
			   dmring_strerror(errno));
}

int dmring_conn_open_descriptor(struct connection *c)
{
	int pair[2], smallest = 1;

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, pair))
		return open_error();
	setsockopt(pair[0], SOL_SOCKET, SO_SNDBUF, &smallest, sizeof(smallest));

	if (c->descriptor.ours < 0) {
		c->r.fd = pair[0];
	} else {
		dup3(pair[0], c->r.fd, O_CLOEXEC);
		close(pair[0]);
		close(c->descriptor.ours);
	}
	c->descriptor = (struct descriptor){ .ours = pair[1] };

	if (has_ended(c))
		dmring_conn_show_hangup(c);
	return 0;
}

void dmring_conn_close_descriptor(struct connection *c)
{
	if (c->descriptor.ours < 0)
		return;

	close(c->descriptor.ours);
	close(c->r.fd);
	c->descriptor.ours = -1;
}

void dmring_conn_show_readable(struct connection *c, bool is_readable)
{
	struct descriptor *d = &c->descriptor;
	char byte = 0;

	if (d->ours < 0 || d->is_readable == is_readable)
		return;

	if (is_readable)
		d->is_readable = send(d->ours, &byte, 1, MSG_NOSIGNAL | MSG_DONTWAIT) == 1;
	else
		d->is_readable = !recv(c->r.fd, &byte, 1, MSG_DONTWAIT);
}

void dmring_conn_show_blocked(struct connection *c, const struct needs *needs)
{
	struct descriptor *d = &c->descriptor;
	char plug[PLUG_SIZE] = { };

	if (d->ours < 0)
		return;

	if (needs && !d->blocked.what)
		send(c->r.fd, plug, sizeof(plug), MSG_NOSIGNAL | MSG_DONTWAIT);
	if (!needs && d->blocked.what)
		recv(d->ours, plug, sizeof(plug), MSG_DONTWAIT);

	if (needs)
		add_needs(&d->blocked, needs);
	else
		d->blocked = (struct needs){ };
}

void dmring_conn_show_hangup(struct connection *c)
{
	if (c->descriptor.ours < 0)
		return;

	dmring_conn_show_blocked(c, NULL);
	dmring_conn_show_readable(c, true);
	shutdown(c->descriptor.ours, SHUT_RDWR);
}
