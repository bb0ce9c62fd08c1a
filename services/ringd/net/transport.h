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
#include "key.h"
#include "roaming.h"

#define TRANSPORT_BATCH	256	/* datagrams to read before other events are served */
#define TRANSPORT_MAX	9216	/* maximum message size in bytes */

/**
 * struct contact - transport state for another host; all but @node and @at start as zero
 * @node: node ID
 * @at: address, updated from its datagrams; at.len is 0 while unknown
 * @roaming: see roaming.h
 * @session: current session of its ringd, 0 if it has not been heard
 * @count: last sequence number received in @session
 * @prev_session: the previous session
 * @nonce: the value that the host must echo to start a new session
 * @echo: the value that this host must echo to it
 * @id: ID of its state file if its node ID is random, else 0
 * @key: index of the key that it sends with, once it has been heard
 * @reassembles: its ringd understands segments, see segment.h
 * @shares: it lets other rings use the ports of this one, see ring/share.c
 * @restarts: counts its new sessions and addresses; messages that were sent before each are lost
 */
struct contact {
	__u32 node;
	struct addr at;
	struct roaming roaming;
	__u64 session;
	__u64 count;
	__u64 prev_session;
	__u64 nonce;
	__u64 echo;
	__u64 id;
	unsigned int key;
	bool reassembles;
	bool shares;
	unsigned long restarts;
};

/**
 * struct transport_ops - callbacks into the owner of the contacts
 * @find: returns the contact for a node ID, or NULL
 * @add: adds an unknown host that has proved it has the key and is live; may return NULL
 * @clash: this host's random node ID is in use by another host, and it can be notified
 */
struct transport_ops {
	struct contact *(*find)(void *arg, __u32 node);
	struct contact *(*add)(void *arg, __u32 node);
	void (*clash)(void *arg, const struct contact *c);
};

/**
 * struct transport - the UDP socket of a ring; the caller sets the fields before @fd
 * @keys: the ring's keys
 * @node: this host's node ID
 * @id: as in struct contact
 * @shares: as in struct contact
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
	bool shares;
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

/* Announces this host to the multicast @group. */
void transport_announce(struct transport *t, const struct addr *group);

/*
 * Reads one announcement from @fd, and replies if the sender has no session with this host.
 * Returns 0, or -EAGAIN.
 */
int transport_receive_announcement(struct transport *t, int fd);

#endif /* RINGD_NET_TRANSPORT_H */
