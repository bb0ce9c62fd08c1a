/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Netlink interface to the kernel's rings
 *
 * Requests return 0 or a negative errno. kernel_error() has the error message.
 */
#ifndef RINGD_KERNEL_KERNEL_H
#define RINGD_KERNEL_KERNEL_H

#include <net/if.h>

#include "common/cli/args.h"
#include "common/netlink/socket.h"
#include "core/report.h"

#define KERNEL_REQUEST_SIZE	4096	/* bytes of a request without a view record */

/**
 * struct kernel - netlink sockets; initially all zeros
 * @request: socket for requests
 * @events: socket for notifications
 * @family: dmring's generic netlink family
 * @has_notes: rings have DMRING_A_RING_NOTE, which release 1.4 lacks
 */
struct kernel {
	struct netlink request;
	struct netlink events;
	struct netlink_family family;
	bool has_notes;
};

/**
 * struct kernel_ring - settings and state of a ring
 * @order: enum dmring_order
 * @state: enum dmring_ring_state
 * @flags: DMRING_RING_*
 * @node: this host's node ID
 * @dead_ms: dead timeout
 * @lag_ms: limit on a reader's lag, or 0
 * @slow: enum dmring_slow
 * @slow_ms: the timeout of DMRING_SLOW_EVICT
 * @view: number of the current view
 * @uid: its owner
 * @gid: its group
 * @mode: its permissions
 * @note: its note, or 0
 * @at: listening address
 * @dev: the device that the ring is bound to, or ""
 * @like: its base ring, or ""
 */
struct kernel_ring {
	u8 order;
	u8 state;
	u32 flags;
	u32 node;
	u32 dead_ms;
	u32 lag_ms;
	u8 slow;
	u32 slow_ms;
	u32 view;
	u32 uid;
	u32 gid;
	u32 mode;
	u64 note;
	struct addr at;
	char dev[IFNAMSIZ];
	char like[DMRING_NAME_SIZE];
};

/**
 * struct kernel_peer - another host of a ring, as the kernel knows it
 * @node: node ID
 * @at: address
 * @in: enum dmring_link_state of the incoming link
 * @out: enum dmring_link_state of the outgoing link
 * @retransmits: TCP segments that were sent to it again
 * @carried: bytes that it has acknowledged
 * @queued: bytes that wait for the link to it
 */
struct kernel_peer {
	u32 node;
	struct addr at;
	u8 in;
	u8 out;
	u64 retransmits;
	u64 carried;
	u64 queued;
};

int kernel_open(struct kernel *k);
void kernel_close(struct kernel *k);

/* A descriptor that is readable when events are queued */
int kernel_fd(const struct kernel *k);

/*
 * Calls @fn with the ring name of each queued event, or with NULL if events were lost. Returns 0,
 * or -EPIPE if dmring-host has ended.
 */
int kernel_events(struct kernel *k, void (*fn)(const char *ring, void *arg), void *arg);

/* Starts a request about @ring in @buf of KERNEL_REQUEST_SIZE bytes. Returns the open nest. */
struct nlattr *kernel_begin(const struct kernel *k, void *buf, u8 cmd, u16 object,
			    const char *ring);

/* Closes the nest, sends the request and waits for the reply. */
int kernel_request(struct kernel *k, void *buf, struct nlattr *nest, mnl_cb_t cb, void *data);

/* The message for the last request, which returned @err: the kernel's text, or strerror(). */
const char *kernel_error(const struct kernel *k, int err);

/*
 * Rings and peers
 */

int kernel_ring_get(struct kernel *k, const char *ring, struct kernel_ring *r);

/* Does nothing without @k->has_notes. */
int kernel_ring_raise_note(struct kernel *k, const char *ring, u64 note);

/* Passes each message of the dump @cmd, such as DMRING_CMD_STATUS_GET, to @cb. */
int kernel_dump(struct kernel *k, u8 cmd, u16 object, const char *ring, mnl_cb_t cb, void *data);

/* @keys: @count link keys of DMRING_KEY_SIZE bytes; this host uses the first */
int kernel_auth_set(struct kernel *k, const char *ring, const u8 *keys, unsigned int count);

/* @cmd: DMRING_CMD_PEER_ADD, _SET or _DEL. @at: NULL for _DEL. @shared: it is the base ring's */
int kernel_peer_do(struct kernel *k, u8 cmd, const char *ring, u32 node, const struct addr *at,
		   bool shared);

int kernel_peers(struct kernel *k, const char *ring,
		 void (*fn)(const struct kernel_peer *peer, void *arg), void *arg);

/*
 * Views: see struct votes_ops
 */

/* One request only. It omits what kernel_view_get() derives from the ring and its links. */
int kernel_view_read(struct kernel *k, const char *ring, struct kernel_view *v);
int kernel_view_get(struct kernel *k, const char *ring, struct kernel_view *v);
int kernel_view_prepare(struct kernel *k, const char *ring, u32 number, u32 attempt, bool joins);
int kernel_view_fill(struct kernel *k, const char *ring, const struct dmring_view_record *rec);
int kernel_view_install(struct kernel *k, const char *ring, u32 number, u32 attempt,
			bool all_prepared);

/**
 * struct kernel_senders - what a coordinator tells the kernel about senders
 * @drained: this host accepts no messages
 * @sets_jobs: @jobs_drained is valid
 * @jobs_drained: this host accepts no new jobs
 * @notice: this host has failed with unconfirmed messages, so all readers get a gap
 * @missed: node ID of another host that has done so and cannot tell, or 0
 */
struct kernel_senders {
	bool drained;
	bool sets_jobs;
	bool jobs_drained;
	bool notice;
	u32 missed;
};

/* Only if kernel_view.tracks_senders */
int kernel_senders_set(struct kernel *k, const char *ring, const struct kernel_senders *s);

#endif /* RINGD_KERNEL_KERNEL_H */
