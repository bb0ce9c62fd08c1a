/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Relays: byte streams in both directions, with backpressure and half-close
 *
 * A relay connects a gateway to a sidecar for one client. All relays between two ringapps share one
 * trunk, a channel over the ring. A bypass is a direct TCP connection that replaces the trunk for
 * one direction of a relay during a bulk transfer. A pipe copies between a relay and a socket.
 */
#ifndef RINGAPP_RELAY_RELAY_H
#define RINGAPP_RELAY_RELAY_H

#include "protocol/http.h"
#include "socket/wire.h"
#include "trunk.h"

#define GRACE_OVER	"it was still open at the end of a shutdown (\"grace\")"

struct relay;

/**
 * struct relay_ops - the owner of a relay. The callbacks may call the functions below, or free it.
 * @data: data has arrived. The owner must take all of it, and call relay_consume() once it has
 *        passed some on
 * @changed: @got_end is now set, or relay_room() may have grown
 * @reset: the relay is broken, and is now detached. @reason is NULL if the other end has reset it
 * @bypass: a frame for bypass_take(). NULL if the owner has no bypasses
 */
struct relay_ops {
	void (*data)(struct relay *r, const char *data, size_t len);
	void (*changed)(struct relay *r);
	void (*reset)(struct relay *r, const char *reason);
	void (*bypass)(struct relay *r, const struct frame *f);
};

/* One end of a relay. Zero it first. It detaches by itself when both directions have ended. */
struct relay {
	const struct relay_ops *ops;
	struct trunk *trunk;	/* NULL while detached */
	__u64 id;
	__u32 credit;		/* bytes that the other end accepts */
	__u32 allowed;		/* bytes that this end accepts */
	__u32 consumed;		/* bytes that are not yet returned as credit */
	bool sent_end;
	bool got_end;
	GList blocked;	/* blocked.data is set while the relay waits for room in the trunk */
};

extern const struct trunk_ops relay_trunk_ops;

/* Starts the relay that continues the request @id. A gateway tells the sidecar to do the same. */
void relay_attach(struct relay *r, const struct relay_ops *ops, struct trunk *t, __u64 id);

/* Returns how many bytes may be sent now. After 0, ops->changed is called when there is room. */
size_t relay_room(struct relay *r);
void relay_send(struct relay *r, const char *data, size_t len);

/* Sends a frame of a bypass, if the relay is still attached. */
void relay_signal(struct relay *r, enum frame_type type, const void *data, size_t len);

/* Ends this direction, after the data that was sent. */
void relay_end(struct relay *r);

/* Lets the other end send @len more bytes. */
void relay_consume(struct relay *r, size_t len);

/* Resets the relay, if it is still attached. */
void relay_close(struct relay *r);

/* bypass.c: Bypasses: TCP connections that carry one direction of a relay during a bulk transfer */

struct bypass;

/**
 * struct bypasses - the bypasses of one relay. Set the first two members, and zero the rest.
 * @relay: carries the data before and after a bypass
 * @local: the socket whose input goes to @out, and which gets the data of @in. It is woken when
 *         anything changes
 * @error: a static message if data may have been lost. The owner must then reset the relay
 * @out: the bypass on which this end sends, or NULL
 * @in: the bypass on which this end receives, or NULL
 * @bulk: bytes of large reads since the last attempt to open @out
 */
struct bypasses {
	struct relay *relay;
	struct wire *local;
	const char *error;
	struct bypass *out;
	struct bypass *in;
	size_t bulk;
};

/* Opens or ends all->out as needed. Call it after each event of @local, with the bytes relayed. */
void bypass_run(struct bypasses *all, size_t sent);

/* Is a bypass in use for sending? The owner must then send no data and no end on the relay. */
bool bypass_is_carrying(const struct bypasses *all);

/* Handles FRAME_BYPASS, FRAME_SWITCH, FRAME_RESUME and FRAME_BROKEN. */
void bypass_take(struct bypasses *all, const struct frame *f);

/* Closes both bypasses, and discards their data in flight. */
void bypass_close_all(struct bypasses *all);

/* pipe.c: Pipes: the copying of bytes between a socket and a relay */

/**
 * struct pipe - joins a socket to a relay; zero it before pipe_start()
 * @relay: leads to the other ringapp
 * @wire: the local socket
 * @bypasses: carry bulk data instead of @relay
 * @closed: called when both are closed; it may free the pipe. @reason is for the log, or NULL
 * @began: NULL, or called once, when @wire first sends data, or ends before its peer without any
 * @held: bytes from @relay that are not yet returned as credit
 * @check: looks for a reset while @wire is not being read
 * @shut: @relay has ended, and @wire has been half-closed
 * @at_server: @wire leads to the application, not to the client. Set it before pipe_start()
 * @is_overdue: the application was told to stop, so its end of the stream is passed on as a reset
 * @was_idle: like @is_overdue, but only until the application sends more
 * @awaits_input: @wire has not answered the last data from @relay
 * @last_input: when @wire last sent data, or the pipe started
 * @http2: finds the place for a GOAWAY frame
 */
struct pipe {
	struct relay relay;
	struct wire *wire;
	struct bypasses bypasses;
	void (*closed)(struct pipe *p, const char *reason);
	void (*began)(bool has_data);
	size_t held;
	struct ev_timer check;
	bool shut;
	bool at_server;
	bool is_overdue;
	bool was_idle;
	bool awaits_input;
	double last_input;
	struct http2 http2;
};

/* Takes over @w with its unconsumed input, and starts the relay for the request @id. */
void pipe_start(struct pipe *p, struct wire *w, struct trunk *t, __u64 id,
		void (*closed)(struct pipe *p, const char *reason));

/* Asks the client to start no new work on this connection, if its protocol can say that. */
void pipe_drain(struct pipe *p);

/* Does the application seem to have no work on this connection? @p->at_server must be set. */
bool pipe_is_idle(const struct pipe *p);

/* Resets both ends, and calls p->closed. */
void pipe_reset(struct pipe *p, const char *reason);

#endif /* RINGAPP_RELAY_RELAY_H */
