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

#include <linux/types.h>
#include <net/if.h>

#include "common/ev/member.h"
#include "common/util/spawn.h"
#include "common/util/sockaddr.h"
#include "protocol/ring.h"

/* path.c: The addresses and the device that the ring's own links use to reach another process */

/* The network path to another host. The ports of both addresses are 0. */
struct path {
	struct addr local;	/* this host's address; may be the wildcard address */
	struct addr remote;
	char dev[IF_NAMESIZE];	/* the network device; "" for any */
	bool needs_tls;		/* the ring has "encrypt tls", which rules out a bypass */
};

/* Finds the path to the ringapp whose service is "@" and @process. Returns false if unknown. */
bool path_find(struct path *p, __u64 process);

static inline bool path_same(const struct path *a, const struct path *b)
{
	return addr_same(&a->local, &b->local) && addr_same(&a->remote, &b->remote) &&
	       !strcmp(a->dev, b->dev);
}

/* These return a non-blocking TCP socket, or -1 and errno. Ports are in network byte order. */
int path_listen(const struct path *p, in_port_t *port);
int path_connect(const struct path *p, in_port_t port);

/* Lets "ringctl health" know for ten minutes that no connection to this process gets through. */
void path_report_blocked(struct member *m);

/* trunk.c: Trunks: ordered, flow-controlled channels for frames between a gateway and a sidecar */

#define FRAME_VALUE_MAX	0xffffff

enum frame_type {
	FRAME_ATTACH = 1,
	FRAME_DATA,		/* @value is the length of the data that follows */
	FRAME_CREDIT,
	FRAME_END,
	FRAME_RESET,
	FRAME_BYPASS,		/* it has data like FRAME_DATA; bypass.c handles it and the rest */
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
 * struct trunk_ops - the callbacks through which trunks report to their user
 * @frame: a frame has arrived; returns false if it violates the protocol, which ends the trunk
 * @room: trunk_is_full() is false again
 * @failed: the trunk is about to be freed
 */
struct trunk_ops {
	bool (*frame)(struct trunk *t, const struct frame *f);
	void (*room)(struct trunk *t);
	void (*failed)(struct trunk *t, const char *reason);
};

/**
 * struct hub - the trunks of one member. Set the first three members, and zero the rest.
 * @member: its callbacks must pass each record to hub_take(), and a detachment to hub_reset()
 * @ops: the callbacks of all trunks
 * @attach: in a sidecar, starts the relay for the request @id; NULL in a gateway
 * @id: the number in the hub's service name "@NUMBER"; 0 while that name is not offered
 * @trunks: all trunks, by their key
 * @unused: withdraws the service name when the hub has been without trunks for a while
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
	__u64 key;		/* a secret ID; both ends use it as their call's cookie */
	__u64 peer;		/* the ID of the other hub */
	__u64 cap;		/* the capability to reply to the peer's call, or 0 */
	double opened;
	struct backoff backoff;
	struct ev_timer retry;	/* repeats this end's call, or a failed send */
	struct ev_timer check;	/* ends a trunk that is silent, or that has no users */
	unsigned int silent_checks;
	bool owes_heartbeat;
	struct ev_idle flush;	/* never started; invoke_soon() runs it */
	bool calling;		/* our call is in flight */

	GQueue parts;		/* the replies (GString) that wait to be sent */
	size_t queued;		/* bytes of @parts */
	size_t in_flight;	/* the cost of the sent parts that are not yet acknowledged */
	size_t received;	/* the cost of the received parts that are not yet acknowledged */

	GTree *relays;		/* the attached relays; @ops manages this and @blocked */
	GQueue blocked;
	double used;		/* when the last relay ended */

	struct path path;	/* bypass.c manages this and the next two members */
	double path_expires;
	double bypass_after;
};

/* Returns the seconds of silence after which the other ringapp counts as dead. */
double trunk_timeout(void);

/* Offers the hub's service name for a while, and as long as it has trunks. Returns 0 or -errno. */
int hub_offer(struct hub *h);

/* Handles the record and returns true if it belongs to a trunk. Pass only the hub's requests. */
bool hub_take(struct hub *h, const struct dmring_msg *msg);

/* Ends all trunks. Call it also after the member was detached. */
void hub_reset(struct hub *h, const char *reason);

/* Does a trunk have unsent frames? */
bool hub_is_sending(const struct hub *h);

/* Finds or opens a gateway's trunk to the hub @peer, after hub_offer(). Failures come later. */
struct trunk *trunk_get(struct hub *h, __u64 peer);

/* Queues the frame. It is sent before the loop sleeps, if the peer keeps up. */
void trunk_send(struct trunk *t, struct frame f);

/* Is so much queued that senders of data should wait for trunk_ops.room? */
bool trunk_is_full(const struct trunk *t);

#endif /* RINGAPP_RELAY_TRUNK_H */
