/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A non-blocking connection with buffers of limited size */
#ifndef RINGAPP_REDIS_CONNECTION_H
#define RINGAPP_REDIS_CONNECTION_H

#include "common/ev/base.h"

struct connection;

/**
 * struct connection_ops - the owner of a connection
 * @input: @in has grown
 * @closed: the socket is closed, and the owner may free the connection. Never called from within
 *          the functions below, except for connections_flush()
 */
struct connection_ops {
	void (*input)(struct connection *c);
	void (*closed)(struct connection *c);
};

enum connection_state {
	CONNECTION_OPEN,
	CONNECTION_ENDING,	/* sends its output, and discards input until the peer closes */
	CONNECTION_DEAD,	/* about to be closed */
};

struct connection {
	const struct connection_ops *ops;
	enum connection_state state;
	int fd;
	GList link;		/* in connections_all */
	GList dirty;		/* its data is set while the connection waits for the next flush */
	struct ev_io readable;
	struct ev_idle turn;	/* never started: see on_readable() */
	struct ev_io writable;	/* active while the socket is full */
	struct ev_timer linger;
	bool eof;
	GString *in;		/* NULL if empty, like @out */
	GString *out;
	size_t sent;		/* bytes of @out */
	size_t held;		/* bytes that count towards the limit of all connections */
};

extern GQueue connections_all;

/* Takes ownership of @fd. @c must be zeroed. */
void connection_open(struct connection *c, int fd, const struct connection_ops *ops);

/* Removes @len bytes from the start of the input, and continues or stops reading. */
void connection_consume(struct connection *c, size_t len, bool read_more);

/* Drops the connection if more than @limit bytes are unsent. Returns true if it is open. */
bool connection_has_room(struct connection *c, size_t limit);

/* The buffer to append to. It is sent before the loop sleeps. */
GString *connection_output(struct connection *c);

/* Once the output has a block, connection_send() must follow, or its memory is not counted. */
bool connection_has_block(const struct connection *c);
void connection_send(struct connection *c);

/* All of the above, for one message */
void connection_write(struct connection *c, const char *data, size_t len);

/* Closes the connection after its output. */
void connection_end(struct connection *c);

/* Closes the connection without its output. Logs @reason unless it is NULL. */
void connection_drop(struct connection *c, const char *reason);

/* Sends what the sockets take, and closes the dead connections. */
void connections_flush(void);

#endif /* RINGAPP_REDIS_CONNECTION_H */
