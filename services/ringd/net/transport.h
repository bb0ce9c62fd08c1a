/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Encrypted UDP transport between the ringd processes of a ring
 *
 * Replayed datagrams are rejected. Each datagram has a sequence number, and a new session must echo
 * a nonce from the receiver. A new or restarted host is therefore challenged first. The message
 * that caused the challenge is dropped, as any datagram can be.
 */
#ifndef RINGD_NET_TRANSPORT_H
#define RINGD_NET_TRANSPORT_H

#include <net/if.h>

#include "common/util/sockaddr.h"
#include "core/report.h"
#include "key.h"

/*
 * Segmentation and reassembly of long messages, without I/O
 *
 * Many networks drop IP fragments, so a message that does not fit into a small packet is sent in
 * several datagrams. They can arrive in any order. If one is lost, the message is lost.
 */

#define SEGMENT_MAX	1088	/* bytes of a segment, and of a message that needs none */

/**
 * struct partial - a message that is being reassembled
 * @session: the sender's session, or 0 if this entry is free
 * @count: the sequence number that all its segments have
 * @len: length of the whole message
 * @has: bit mask of the segments that have arrived
 * @data: the message
 */
struct partial {
	u64 session;
	u64 count;
	u16 len;
	u16 has;
	u8 data[MESSAGE_MAX];
};

/**
 * struct reassembly - at most one partial message for each sender; initially all zeros
 * @next: the entry to reuse when none is free
 * @of: the messages
 */
struct reassembly {
	unsigned int next;
	struct partial of[DMRING_HOSTS_MAX];
};

/*
 * Writes segment @index of a message into @buf of SEGMENT_MAX bytes. Returns its length, or 0 after
 * the last segment.
 */
size_t segment_put(u8 *buf, const u8 *message, size_t len, unsigned int index);

bool segment_is(const u8 *buf, size_t len);

/*
 * Adds an authenticated segment from @session, which is not 0. Another @count than that of the
 * sender's partial message replaces that message. If the message is now complete, copies it to
 * @message (MESSAGE_MAX bytes) and returns its length. Otherwise returns 0.
 */
size_t segment_add(struct reassembly *r, u64 session, u64 count, const u8 *buf, size_t len,
		   u8 *message);

/*
 * The decision whether a host has moved to the source address of its datagram, without I/O
 *
 * Anybody who captures a datagram can send it from another address. Each datagram therefore has its
 * source address in the authenticated header, and a source that matches is followed at once.
 *
 * No source matches behind NAT. Such a host is followed only when its datagrams have come from one
 * new address for ROAMING_DELAY, and none from the current one.
 */

#define ROAMING_DELAY	(1000 * DMRING_NS_PER_MS)
#define ORIGIN_BYTES	18	/* IPv6 or IPv4-mapped address, and port; in network byte order */

/**
 * struct origin - where an authenticated datagram comes from
 * @source: the source address of its packet
 * @claimed: the source address in its header
 * @count: its sequence number
 */
struct origin {
	struct addr source;
	u8 claimed[ORIGIN_BYTES];
	u64 count;
};

/**
 * struct roaming - what is known about a host's address; all zeros when a session starts
 * @confirmed: sequence number of the last datagram that had a matching source
 * @candidate: an address that the host may have moved to, or unset
 * @since: when the first datagram came from there (ns)
 * @count: sequence number of that datagram
 */
struct roaming {
	u64 confirmed;
	struct addr candidate;
	u64 since;
	u64 count;
};

/* Writes @at in the format of @claimed. */
void roaming_put_addr(u8 to[ORIGIN_BYTES], const struct addr *at);

/* The port in @claimed if a NAT shows that host at the different address @at, else 0 */
in_port_t roaming_private_port(const u8 claimed[ORIGIN_BYTES], const struct addr *at);

/*
 * Has the host at @at moved to @o->source? Call it for each datagram of the host's session, also
 * for a duplicate: the original may arrive after its copy. @fresh: it is no duplicate or replay.
 */
bool roaming_has_moved(struct roaming *r, const struct addr *at, const struct origin *o, bool fresh,
		       u64 now);

/* The transport */

#define TRANSPORT_BATCH	256	/* datagrams to read before other events are served */
#define TRANSPORT_MAX	9216	/* maximum message size in bytes */

/**
 * struct contact - transport state for another host; all but @node and @at start as zero
 * @node: node ID
 * @at: address, updated from its datagrams; at.len is 0 while unknown
 * @roaming: see struct roaming
 * @claimed: the address that it says it sends from, see struct origin
 * @silent: set by the owner: its reports do not arrive
 * @session: current session of its ringd, 0 if it has not been heard
 * @count: last sequence number received in @session
 * @prev_session: the previous session
 * @nonce: the value that the host must echo to start a new session
 * @echo: the value that this host must echo to it
 * @id: ID of its state file if its node ID is random, else 0
 * @key: index of the key that it sends with, once it has been heard
 * @key_id: the ID of that key
 * @other_key_id: the ID of its keyring_other(); 0 from release 1.4
 * @restarts: counts its new sessions and addresses; messages that were sent before each are lost
 */
struct contact {
	__u32 node;
	struct addr at;
	struct roaming roaming;
	u8 claimed[ORIGIN_BYTES];
	bool silent;
	__u64 session;
	__u64 count;
	__u64 prev_session;
	__u64 nonce;
	__u64 echo;
	__u64 id;
	unsigned int key;
	__u32 key_id;
	__u32 other_key_id;
	unsigned long restarts;
};

/**
 * struct transport_ops - callbacks into the owner of the contacts
 * @find: returns the contact for a node ID, or NULL
 * @add: adds an unknown host that has proved it has the key and is live; may return NULL
 * @clash: this host's random node ID is in use by another host, and it can be notified
 * @outdated: a datagram of a release before 1.4 was dropped; it may have been a replay
 */
struct transport_ops {
	struct contact *(*find)(void *arg, __u32 node);
	struct contact *(*add)(void *arg, __u32 node);
	void (*clash)(void *arg, const struct contact *c);
	void (*outdated)(void *arg, __u32 node, const struct addr *from);
};

/**
 * struct transport - the UDP socket of a ring; the caller sets the fields before @fd
 * @keys: the ring's keys
 * @node: this host's node ID
 * @id: as in struct contact
 * @hosts: callbacks
 * @arg: argument for the callbacks
 * @dev: the only device to send and receive on, or ""
 * @fd: the socket, or -1
 * @bound: index of the device that @fd is bound to, or 0
 * @local: the address that @fd is bound to
 * @reassembly: the messages of which segments have arrived
 * @session: random ID of this session
 * @nonce: the value that unknown hosts must echo
 * @twin: another host that has chosen this host's node ID
 * @count: messages sent
 * @restarts: the sum of that counter over all contacts
 * @undecryptable: datagrams that no key of the ring could decrypt
 * @undecryptable_from: source of the last such datagram
 * @duplicate: a node ID that is configured on two hosts, or 0; the caller clears it
 * @duplicate_at: address of one of those hosts
 */
struct transport {
	const struct keyring *keys;
	__u32 node;
	__u64 id;
	const struct transport_ops *hosts;
	void *arg;
	char dev[IFNAMSIZ];
	int fd;
	unsigned int bound;
	struct addr local;
	struct reassembly *reassembly;
	__u64 session;
	__u64 nonce;
	struct contact twin;
	__u64 count;
	unsigned long restarts;
	unsigned long undecryptable;
	struct addr undecryptable_from;
	__u32 duplicate;
	struct addr duplicate_at;
};

/* Returns 0, or a negative errno with a message in @errbuf. */
int transport_open(struct transport *t, const struct addr *at, char *errbuf);
void transport_close(struct transport *t);

/* Reopens the socket at @at, and keeps the session. Returns as transport_open(). */
int transport_rebind(struct transport *t, const struct addr *at, char *errbuf);

/* Is the socket closed, or was its device replaced? Then call transport_rebind(). */
bool transport_needs_rebind(const struct transport *t);

/* Call after forgetting a host, so that a replay of its datagrams cannot add it again. */
void transport_renew_nonce(struct transport *t);

/* Sends a message. Delivery is unreliable. */
void transport_send(struct transport *t, const struct contact *to, const void *data, size_t len);

/*
 * Reads one datagram, and copies its message of at most TRANSPORT_MAX bytes into @data. Returns the
 * length, 0 if the datagram was rejected or completes no message, or -EAGAIN if none is queued.
 */
int transport_receive(struct transport *t, void *data);

/* Announces this host to a multicast @group, or to whichever host has that unicast address. */
void transport_announce(struct transport *t, const struct addr *group);

/*
 * Reads one announcement from @fd, and replies if the sender has no session with this host.
 * Returns 0, or -EAGAIN.
 */
int transport_receive_announcement(struct transport *t, int fd);

#endif /* RINGD_NET_TRANSPORT_H */
