/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Relays: byte streams in both directions, with backpressure and half-close, on a trunk */
#ifndef RINGAPP_RELAY_RELAY_H
#define RINGAPP_RELAY_RELAY_H

#include "trunk.h"

struct relay;

/**
 * struct relay_ops - the owner of a relay. The callbacks may call the functions below, or free it.
 * @data: it must take all data, and call relay_consume() when it has passed some on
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

/* Zero it first. It detaches by itself when both directions have ended. */
struct relay {
	const struct relay_ops *ops;
	struct trunk *trunk;	/* NULL while detached */
	__u64 id;
	__u32 credit;		/* bytes that the other end accepts */
	__u32 allowed;		/* bytes that this end accepts */
	__u32 consumed;		/* bytes that are not yet returned as credit */
	bool sent_end;
	bool got_end;
	GList blocked;		/* its data is set while it waits for the trunk */
};

extern const struct trunk_ops relay_trunk_ops;

/* Attaches @r to the exchange @id. In a gateway, this asks the sidecar to do the same. */
void relay_attach(struct relay *r, const struct relay_ops *ops, struct trunk *t, __u64 id);

/* How many bytes may be sent now. If none, ops->changed follows. */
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

#endif /* RINGAPP_RELAY_RELAY_H */
