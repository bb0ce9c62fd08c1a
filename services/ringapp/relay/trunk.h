/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Trunks: ordered, flow-controlled channels between a gateway and a sidecar
 *
 * A relay is the byte stream of one client, such as a WebSocket. All relays between two ringapps
 * share one trunk, which carries their frames in the replies to two ring calls that never end. A
 * hub is the local end of all trunks of one member. A bypass is a direct TCP connection that
 * carries the bulk data of a relay.
 */
#ifndef RINGAPP_RELAY_TRUNK_H
#define RINGAPP_RELAY_TRUNK_H

#include <string.h>
#include <linux/types.h>
#include <net/if.h>

#include "common/ev/member.h"
#include "common/util/backoff.h"
#include "common/util/sockaddr.h"
#include "protocol/ring.h"

/* path.c: The addresses and the device that the ring's own links use to reach another process */

/* The ports are 0. */
struct path {
	struct addr local;	/* may be the wildcard address */
	struct addr remote;
	char dev[IF_NAMESIZE];	/* "" for none */
};

/* Looks up the process with this ID; see service_of_process(). Returns false if it is unknown. */
bool path_find(struct path *p, __u64 process);

static inline bool path_same(const struct path *a, const struct path *b)
{
	return addr_same(&a->local, &b->local) && addr_same(&a->remote, &b->remote) &&
	       !strcmp(a->dev, b->dev);
}

/* These return a non-blocking TCP socket, or -1 and errno. Ports are in network byte order. */
int path_listen(const struct path *p, in_port_t *port);
int path_connect(const struct path *p, in_port_t port);

/* trunk.c: Trunks: ordered, flow-controlled channels for frames between a gateway and a sidecar */

#define FRAME_VALUE_MAX	0xffffff

enum frame_type {
	FRAME_ATTACH = 1,
	FRAME_DATA,		/* its value is the length of the data that follows */
	FRAME_CREDIT,
	FRAME_END,
	FRAME_RESET,
	FRAME_BYPASS,		/* it has data too; this and the rest are for bypass.c */
	FRAME_SWITCH,
	FRAME_RESUME,
	FRAME_BROKEN,
};

struct frame {
	__u64 relay;
	enum frame_type type;
	__u32 value;
	const char *data;
};

struct trunk;

/**
 * struct trunk_ops - the user of trunks
 * @frame: returns false if the frame violates the protocol, which ends the trunk
 * @room: trunk_is_full() is false again
 * @failed: the trunk is about to be freed
 */
struct trunk_ops {
	bool (*frame)(struct trunk *t, const struct frame *f);
	void (*room)(struct trunk *t);
	void (*failed)(struct trunk *t, const char *reason);
};

/**
 * struct hub - a member's own name, and its trunks. Set the first three fields; zero the rest.
 * @member: it passes its records to hub_take(), and its loss to hub_reset()
 * @ops: for all trunks
 * @attach: of a sidecar: the gateway attaches to the exchange @id. NULL in a gateway
 * @id: of the name; 0 while it is not offered
 * @trunks: by key
 * @unused: withdraws the name
 */
struct hub {
	struct member *member;
	const struct trunk_ops *ops;
	bool (*attach)(struct trunk *t, __u64 id);
	__u64 id;
	GHashTable *trunks;
	struct ev_timer unused;
};

struct trunk {
	struct hub *hub;
	__u64 key;		/* a secret of both ends, and the cookie of each one's call */
	__u64 peer;		/* the ID of the other hub */
	__u64 cap;		/* of the peer's call; 0 until it arrives */
	double opened;
	struct backoff backoff;
	struct ev_timer retry;	/* of our call, or of sending */
	struct ev_timer check;	/* ends a trunk that is silent, or that has no users */
	unsigned int silent_checks;
	bool owes_heartbeat;
	struct ev_idle flush;	/* never started: see invoke_soon() */
	bool calling;		/* our call is in flight */

	GQueue parts;		/* of GString; not yet sent */
	size_t queued;		/* bytes of @parts */
	size_t in_flight;	/* cost of the parts that the peer has not acknowledged */
	size_t received;	/* the same for our side */

	GTree *relays;		/* these two are for @ops */
	GQueue blocked;
	double used;		/* when the last relay ended */

	struct path path;	/* these three are for bypass.c */
	double path_expires;
	double bypass_after;
};

/* Seconds of silence after which the other ringapp counts as dead */
double trunk_timeout(void);

/* Offers the hub's name for a while, and as long as it has trunks. Returns 0 or -errno. */
int hub_offer(struct hub *h);

/* Returns true if the record belongs to a trunk. Pass requests only if they are for the name. */
bool hub_take(struct hub *h, const struct dmring_msg *msg);

/* Ends all trunks. Call it also after the member was detached. */
void hub_reset(struct hub *h, const char *reason);

/* Does a trunk have unsent frames? */
bool hub_is_sending(const struct hub *h);

/* A gateway's trunk to the hub @peer. Call hub_offer() first. A failure is reported later. */
struct trunk *trunk_get(struct hub *h, __u64 peer);

/* Queues the frame. It is sent before the loop sleeps, if the peer keeps up. */
void trunk_send(struct trunk *t, struct frame f);

/* Should senders of data wait? */
bool trunk_is_full(const struct trunk *t);

#endif /* RINGAPP_RELAY_TRUNK_H */
