/* SPDX-License-Identifier: GPL-2.0 WITH Linux-syscall-note */
/*
 * The generic netlink family "dmring": ring configuration, status and events.
 *
 * Documentation/netlink/specs/dmring.yaml describes it for code generators. The comment of each
 * attribute below names its type, and selftests/system/netlink-spec compares the two files.
 *
 * Changes need CAP_NET_ADMIN over the network namespace (-EPERM). Reads are unprivileged and show
 * only the caller's namespace. A rejected request changes nothing and has an error message in the
 * extended ack.
 *
 * A control ring shows its details only to a socket whose opener has read permission on the ring or
 * CAP_NET_ADMIN. For other sockets, RING_GET has HIDDEN instead of WHY, PROXY and STATS. The other
 * reads fail with -EACCES if they name the ring, and omit it otherwise. In the group "events", its
 * events have only RING and WHAT. The group "admin-events" has all events of all rings in full;
 * joining it needs CAP_NET_ADMIN.
 *
 * In a user namespace, RING_ADD fails with -EDQUOT if the user has as many rings as the module's
 * parameters allow, and with -EPERM if they allow none; see dmring(7).
 *
 *   RING_ADD    DMRING_A_RING { NAME, SCOPE, ORDER, NODE, LISTEN, LOG_SIZE, SLOTS, SLOW, SLOW_MS,
 *               UID, GID, MODE, FLAGS, MAX_MSG, DEAD_MS, ROTATE, PROXY_TIMEOUT, CONF, DEV, LIKE,
 *               LIKE_DEV, LAG_MS, DEFAULT_OWNER, NOTE }
 *   RING_SET    for an existing ring: DMRING_A_RING { NAME, SLOW, SLOW_MS, LAG_MS, UID, GID, MODE,
 *               DEAD_MS, ROTATE, PROXY_TIMEOUT, CONF, DEV, LIKE, LIKE_DEV, DEFAULT_OWNER, NOTE }.
 *               If DEV, LIKE or LIKE_DEV changes, or DEAD_MS is lowered, all links reconnect
 *   RING_DEL    DMRING_A_RING { NAME }
 *   RING_GET    DMRING_A_RING { NAME } or a dump; returns DMRING_A_RING { all of the above,
 *               STATE, MEMBERS, HOSTS, VIEW, INCARNATION, MEM_RING, MEM_MEMBER, WHY, AUTH,
 *               DMRING_A_RING_PROXY { PROXY_* }, DMRING_A_RING_STATS { STAT_* } }
 *   PEER_ADD    DMRING_A_PEER { RING, NODE, ADDR, CONF, SHARED }. Once the ring has carried a
 *               message or a view was prepared, only a view can change the hosts. The command then
 *               only stores the address, with a warning in the extended ack
 *   PEER_SET    the same for an existing peer; the link reconnects to the new address at once
 *   PEER_DEL    DMRING_A_PEER { RING, NODE }
 *   PEER_GET    dump, DMRING_A_PEER { RING } optional; returns DMRING_A_PEER
 *   MEMBER_GET  dump, DMRING_A_MEMBER { RING } optional; returns DMRING_A_MEMBER. Read the dump
 *               with a buffer of 32 KiB
 *   MEMBER_EVICT DMRING_A_MEMBER { RING, ID }
 *   PROXY_ELECT DMRING_A_MEMBER { RING } to hold an election, { RING, ID } to make that member
 *               the proxy
 *   SERVICE_GET, STATUS_GET dumps, DMRING_A_SERVICE or _STATUS { RING } optional; return the same.
 *               They need read permission, as do the SERVICE attributes of a member. Without it,
 *               a dump fails with -EACCES if it names the ring, and omits the ring otherwise
 *   TOPIC_GET   the same for DMRING_A_TOPIC: the subscriptions on this host, in the rings that the
 *               caller owns or administers
 *   VIEW_GET    DMRING_A_VIEW { RING } or a dump; returns DMRING_A_VIEW { RING, NUMBER, QUORUM,
 *               BASE, HOST { NODE, INCARNATION, SEQ: its messages held here }, ORDERED, SAFE,
 *               INCARNATION, PHASE, SEQUENCER, and during a view change PREPARED, ATTEMPT, JOIN,
 *               NEXT_INCARNATION, COMPLETE, RECORD }: up to 15 KiB with 128 hosts
 *   VIEW_PREPARE DMRING_A_VIEW { RING, NUMBER, ATTEMPT, JOIN }; returns the same as VIEW_GET
 *   VIEW_FILL   DMRING_A_VIEW { RING, NUMBER, ATTEMPT, PREV, SEQUENCER, QUORUM, ORDERED, BASE,
 *               HOST { NODE, INCARNATION, STAYS }, CUT { NODE, SEQ, REASON } }
 *   VIEW_INSTALL DMRING_A_VIEW { RING, NUMBER, ATTEMPT }
 *   SENDERS_SET DMRING_A_SENDERS { RING, DRAINED, NOTICE, MISSED, JOBS_DRAINED }, each optional but
 *               RING. NOTICE gives the readers of all hosts a gap, and MISSED those of this host.
 *               -EOPNOTSUPP for scope machine, except with JOBS_DRAINED alone. -EAGAIN (MISSED) too
 *               many events are queued: retry
 *   SERVICE_PURGE DMRING_A_SERVICE { RING, NAME }: drops the jobs of that service that this host
 *               has accepted and still queues; returns DMRING_A_SERVICE { PURGED }. -EINVAL NAME is
 *               missing or invalid
 *   ALERT       DMRING_A_EVENT { RING, WHY }: publishes a text shorter than DMRING_WHY_SIZE
 *               bytes as an event of this host; -EINVAL if it is missing or too long
 *   AUTH_SET    DMRING_A_AUTH { RING, KEYS, REQUIRED }: replaces the keys that authenticate links.
 *               No command returns them. Links that no longer qualify reconnect: unauthenticated
 *               ones if there is a key, and authenticated ones if a key was removed
 *   RESERVATION_SET DMRING_A_RESERVATION { RING, SOURCE, NAME, ENTRY { NAME, UID } }: atomically
 *               replaces the reservations of that source, or with NAME those of that name, by the
 *               entries. Members that serve a name that they may no longer offer are evicted
 *   RESERVATION_GET dump, DMRING_A_RESERVATION { RING } optional; returns DMRING_A_RESERVATION
 *               { RING, SOURCE, NAME, UID }. It may miss or repeat entries of a source that changes
 *   QUEUE_GROUP_ADD DMRING_A_QUEUE_GROUP { RING, SOURCE, SERVICE, TOPIC, PREFIX }: binds the
 *               service to the topic or prefix, for the messages that this host accepts from now on
 *   QUEUE_GROUP_DEL the same: removes that binding, or without TOPIC all that the service has from
 *               that source. Jobs that were already created stay
 *   QUEUE_GROUP_GET dump, DMRING_A_QUEUE_GROUP { RING } optional; returns DMRING_A_QUEUE_GROUP. It
 *               may miss or repeat entries of a source that changes
 *   CONTAINER_ADD DMRING_A_CONTAINER { FD }: lets that network namespace use the caller's rings.
 *               Its reads and events then show those rings, as for a caller without capabilities,
 *               and its changes fail with -EPERM. Control rings stay closed to it
 *   CONTAINER_DEL DMRING_A_CONTAINER { FD }: ends that, and evicts the namespace's members
 *   CONTAINER_GET dump; returns DMRING_A_CONTAINER { INODE }
 *   SERVICE_STATS_GET like SERVICE_GET, but this host's services have CALLS { CALLS_* }. It adds
 *               the names that this host only calls, with 0 MEMBERS. The NAME "" stands for those
 *               that did not fit into the table. All that needs CAP_NET_ADMIN, or read permission
 *               on a ring that has "identify" or scope machine. Others get what SERVICE_GET returns
 *   EVENT_NTF   multicast to the group "events": DMRING_A_EVENT. Listening is unprivileged: the
 *               kernel's events reveal nothing that a read does not. A listener that loses an
 *               event gets ENOBUFS. A ring deleted with its network namespace sends no event
 *
 * Errors of all commands:
 *
 *   -EINVAL     an attribute is unknown, not valid for the command, of the wrong length or
 *               without the nested flag; a nest is missing; the ring name is missing, empty,
 *               not UTF-8, or has a slash, space or control character; an address is not IPv4
 *               or IPv6 with a port, or is link-local without an interface
 *   -ENAMETOOLONG the ring name is longer than 31 bytes
 *   -ENOENT     no such ring
 *   -ERANGE     a number is outside the range given below
 *   -EOPNOTSUPP the command does not exist, or exists only as a dump
 *
 * Errors of single commands:
 *
 *   RING_ADD    -EINVAL unknown flags; an invalid LOG_SIZE; an owner or group unknown in the
 *               user namespace; SLOW_MS without SLOW_EVICT; scope network without NODE and
 *               LISTEN; scope machine with an attribute for scope network. -EPERM scope network
 *               with neither DMRING_RING_INSECURE nor a DEV of kind "wireguard". -EEXIST the name
 *               is taken. -EMSGSIZE the log is too small for MAX_MSG. -ENAMETOOLONG CONF. -ENOBUFS
 *               the log exceeds the user's memory limit. -ENOMEM. Errors of bind(2) and listen(2),
 *               such as -EADDRINUSE. -EINVAL DMRING_RING_NO_LISTENER without LIKE. The ring waits
 *               for an address, a DEV or a base ring that does not exist yet. DMRING_RING_TLS
 *               replaces both DEV and DMRING_RING_INSECURE: -EINVAL with one of them,
 *               -EOPNOTSUPP the platform has no TLS, as the kernel module
 *   RING_SET    -EOPNOTSUPP an attribute that only RING_ADD takes; others as for RING_ADD
 *   PEER_ADD, PEER_SET, PEER_DEL -EINVAL NODE or ADDR missing, this host's own NODE, or a
 *               wildcard address. -EOPNOTSUPP scope machine. -EEXIST the peer exists. -ENOENT no
 *               such peer. -EADDRINUSE another host has the address. -EUSERS the ring has 128
 *               hosts. -EMSGSIZE the log is too small for that many hosts. -EBUSY (PEER_DEL) the
 *               host is in the current view or the next one
 *   MEMBER_EVICT -EINVAL no ID. -ENOENT no such member on this host
 *   PROXY_ELECT -ENOENT no such member on this host. -EINVAL the member is not willing. -EBUSY it
 *               is stopped, frozen or exiting. -EOPNOTSUPP scope machine
 *   AUTH_SET    -EOPNOTSUPP scope machine. -EINVAL KEYS has neither one key nor two; REQUIRED
 *               without KEYS. -ENOENT the ring is being deleted
 *   RESERVATION_SET -EINVAL no SOURCE; an entry without NAME or UID, or with another NAME than the
 *               request's; an invalid name; a user unknown in the user namespace. -ENOSPC more than
 *               DMRING_RESERVATIONS_MAX. -ENOENT NAME without entries, and nothing to remove
 *   QUEUE_GROUP_ADD, QUEUE_GROUP_DEL -EINVAL no SOURCE; an invalid SERVICE; no TOPIC for ADD or
 *               with PREFIX; an empty TOPIC without PREFIX. -EEXIST (ADD) the source has that
 *               binding. -ENOSPC (ADD) more than DMRING_QUEUE_GROUPS_MAX. -ENOENT (DEL) nothing to
 *               remove. -ENOMEM
 *   CONTAINER_ADD, CONTAINER_DEL -EBADF or -EINVAL FD is no network namespace. -EPERM no
 *               CAP_NET_ADMIN over it. -EINVAL (ADD) it is the caller's. -EBUSY (ADD) it has rings,
 *               containers or another host. -ENOENT (DEL) it was not added. -EOPNOTSUPP dmring-host
 *   VIEW_*      -EOPNOTSUPP scope machine. -ENOENT the ring is being deleted. -EINVAL NUMBER or
 *               ATTEMPT missing or too small; a record that contradicts itself or this host's
 *               state. -ESTALE the view does not follow this host's view; ATTEMPT is not higher
 *               than the last (PREPARE) or not the prepared one (FILL, INSTALL). -EALREADY (FILL)
 *               this attempt already has a record. -EDESTADDRREQ (FILL) a host of the record is
 *               not a peer. -EMSGSIZE (FILL) the log is too small for that many hosts. -EAGAIN
 *               (INSTALL) this host is not complete, or readers still hold messages of earlier
 *               views: retry. Readers that still hold them DEAD_MS after PREPARE are evicted
 *
 * A ring created with DMRING_RING_COORDINATED starts in a view change, as after VIEW_PREPARE with
 * JOIN, but with PREPARED and ATTEMPT 0. It accepts, sends and delivers nothing until a view is
 * installed; members can attach and wait. The host must JOIN that view and cannot stay (-ESTALE).
 * In such a ring, peers only provide addresses.
 *
 * The ring is anonymous, so counters that could identify a sender need CAP_NET_ADMIN:
 * DMRING_A_RING_STATS, DMRING_A_PEER_HAVE, _STABLE and _CARRIED, DMRING_A_MEMBER_SENT and
 * _CARRIED*, and DMRING_A_PROXY_CARRIED*. The ring's owner also sees DMRING_A_RING_STATS.
 * A link's round trip, retransmissions and send queue are public, as TCP's own figures are in
 * ss(8).
 *
 * A dump shows each object once if it exists throughout the dump. Objects added or removed
 * meanwhile may be missing. Process IDs are in the initial PID namespace. A ring's user and group
 * IDs are in the user namespace of the requesting socket; a member's are in the initial one.
 */
#ifndef _UAPI_LINUX_DMRING_NETLINK_H
#define _UAPI_LINUX_DMRING_NETLINK_H

#include <linux/dmring.h>

#define DMRING_GENL_NAME	"dmring"
#define DMRING_GENL_VERSION	1
#define DMRING_GENL_EVENTS	"events"
#define DMRING_GENL_ADMIN_EVENTS "admin-events"
#define DMRING_GENL_COORDINATOR_EVENTS "coordinator"	/* only DMRING_NTF_UNCONFIRMED */

#define DMRING_CONTROL_SUFFIX	".run"	/* ends the name of a control ring */

enum dmring_cmd {
	DMRING_CMD_UNSPEC,
	DMRING_CMD_RING_ADD,
	DMRING_CMD_RING_SET,
	DMRING_CMD_RING_DEL,
	DMRING_CMD_RING_GET,
	DMRING_CMD_PEER_ADD,
	DMRING_CMD_PEER_DEL,
	DMRING_CMD_PEER_GET,
	DMRING_CMD_MEMBER_GET,
	DMRING_CMD_MEMBER_EVICT,
	DMRING_CMD_EVENT_NTF,
	DMRING_CMD_PROXY_ELECT,
	DMRING_CMD_VIEW_GET,
	DMRING_CMD_VIEW_PREPARE,
	DMRING_CMD_VIEW_FILL,
	DMRING_CMD_VIEW_INSTALL,
	DMRING_CMD_SERVICE_GET,
	DMRING_CMD_STATUS_GET,
	DMRING_CMD_PEER_SET,
	DMRING_CMD_ALERT,
	DMRING_CMD_AUTH_SET,
	DMRING_CMD_RESERVATION_SET,
	DMRING_CMD_RESERVATION_GET,
	DMRING_CMD_TOPIC_GET,
	DMRING_CMD_CONTAINER_GET,
	DMRING_CMD_CONTAINER_ADD,
	DMRING_CMD_CONTAINER_DEL,
	DMRING_CMD_SERVICE_STATS_GET,
	DMRING_CMD_SENDERS_SET,
	DMRING_CMD_QUEUE_GROUP_ADD,
	DMRING_CMD_QUEUE_GROUP_DEL,
	DMRING_CMD_QUEUE_GROUP_GET,
	DMRING_CMD_SERVICE_PURGE,

	__DMRING_CMD_MAX
};

#define DMRING_CMD_MAX (__DMRING_CMD_MAX - 1)

/* Top level: one nest, by object */
enum dmring_attr {
	DMRING_A_UNSPEC,
	DMRING_A_RING,			/* nested, dmring_attr_ring */
	DMRING_A_PEER,			/* nested, dmring_attr_peer */
	DMRING_A_MEMBER,		/* nested, dmring_attr_member */
	DMRING_A_EVENT,			/* nested, dmring_attr_event */
	DMRING_A_VIEW,			/* nested, dmring_attr_view */
	DMRING_A_SERVICE,		/* nested, dmring_attr_service */
	DMRING_A_STATUS,		/* nested, dmring_attr_status */
	DMRING_A_AUTH,			/* nested, dmring_attr_auth */
	DMRING_A_RESERVATION,		/* nested, dmring_attr_reservation */
	DMRING_A_TOPIC,			/* nested, dmring_attr_topic */
	DMRING_A_CONTAINER,		/* nested, dmring_attr_container */
	DMRING_A_SENDERS,		/* nested, dmring_attr_senders */
	DMRING_A_QUEUE_GROUP,		/* nested, dmring_attr_queue_group */

	__DMRING_A_MAX
};

#define DMRING_A_MAX (__DMRING_A_MAX - 1)

enum dmring_scope {
	DMRING_SCOPE_MACHINE,
	DMRING_SCOPE_NETWORK,
};

enum dmring_order {
	DMRING_ORDER_FIFO,
	DMRING_ORDER_TOTAL,		/* one sequence of messages on all hosts */
	/* total, and delivered only when all hosts have the message */
	DMRING_ORDER_SAFE,
};

enum dmring_slow {
	DMRING_SLOW_EVICT,		/* default */
	DMRING_SLOW_BLOCK,
	DMRING_SLOW_DROP,
};

enum dmring_ring_state {
	DMRING_RING_UP,			/* scope machine: ready */
	DMRING_RING_FORMING,		/* scope network: not all hosts have connected yet */
	DMRING_RING_CLOSED,		/* all links are up */
	DMRING_RING_BROKEN,		/* was closed; a host or a link is down */
};

/* Only DMRING_AUTH_REQUIRED keeps a process without the key from posing as a host. */
enum dmring_auth_mode {
	DMRING_AUTH_NONE,		/* no key */
	DMRING_AUTH_OPTIONAL,		/* only release 1.4 reports this: a key without REQUIRED */
	DMRING_AUTH_REQUIRED,		/* all links are authenticated */
};

#define DMRING_ROTATE_NEVER	0xffffffffU	/* DMRING_A_RING_ROTATE */

#define DMRING_CONF_SIZE	256	/* DMRING_A_RING_CONF, terminating NUL included */

/* DMRING_A_RING_FLAGS */
#define DMRING_RING_IDENTIFY	(1U << 0)
#define DMRING_RING_INSECURE	(1U << 1)
#define DMRING_RING_COORDINATED	(1U << 2)	/* network only: views define the hosts */
#define DMRING_RING_RESVPORT	(1U << 3)	/* network only: links use ports below 1024 */
#define DMRING_RING_NO_LISTENER	(1U << 4)	/* network only: LISTEN is the base ring's */
#define DMRING_RING_TLS		(1U << 5)	/* network only: TLS with the keys of AUTH_SET */

/*
 * DEV in replies about a ring with DMRING_RING_TLS. No device can have this name. A program that
 * binds its own connections to the ring's device therefore fails, and sends no plaintext.
 */
#define DMRING_DEV_TLS		"/tls"

/* Defaults of the ring options that RING_ADD omits */
#define DMRING_DEFAULT_SCOPE		DMRING_SCOPE_MACHINE
#define DMRING_DEFAULT_ORDER		DMRING_ORDER_FIFO
#define DMRING_DEFAULT_LOG_SIZE		(1U << 20)
#define DMRING_DEFAULT_SLOTS		DMRING_SLOTS_MAX
#define DMRING_DEFAULT_SLOW		DMRING_SLOW_EVICT
#define DMRING_DEFAULT_SLOW_MS		1000U
#define DMRING_DEFAULT_LAG_MS		0U
#define DMRING_DEFAULT_MODE		0600U
#define DMRING_DEFAULT_DEAD_MS		700U
#define DMRING_DEFAULT_ROTATE		DMRING_ROTATE_NEVER
#define DMRING_DEFAULT_PROXY_TIMEOUT_MS	1000U

enum dmring_attr_ring {
	DMRING_A_RING_UNSPEC,
	DMRING_A_RING_NAME,		/* string, 1..31 bytes of UTF-8, no '/', space, control */
	DMRING_A_RING_SCOPE,		/* u8, dmring_scope; default machine */
	DMRING_A_RING_ORDER,		/* u8, dmring_order; default fifo */
	DMRING_A_RING_NODE,		/* u32, this host's node ID, 1..; network only */
	DMRING_A_RING_LISTEN,		/* struct sockaddr_in or sockaddr_in6; network only */
	DMRING_A_RING_LOG_SIZE,		/* u64, bytes, power of two; default 1 MiB */
	DMRING_A_RING_SLOTS,		/* u32, maximum members, 1..4096; default 4096 */
	DMRING_A_RING_SLOW,		/* u8, dmring_slow; default evict */
	DMRING_A_RING_SLOW_MS,		/* u32, ms, 1..3600000; SLOW_EVICT; default 1000 */
	DMRING_A_RING_UID,		/* u32, owner; default the caller */
	DMRING_A_RING_GID,		/* u32, group; default the caller's */
	DMRING_A_RING_MODE,		/* u32, 0..0777, rw bits: who may attach; default 0600 */
	DMRING_A_RING_FLAGS,		/* u32, DMRING_RING_* */
	DMRING_A_RING_MAX_MSG,		/* u32, bytes; default what the log allows */
	DMRING_A_RING_DEAD_MS,		/* u32, ms, 30..60000; network only; default 700 */
	/* replies only */
	DMRING_A_RING_STATE,		/* u8, dmring_ring_state */
	DMRING_A_RING_MEMBERS,		/* u32 */
	DMRING_A_RING_HOSTS,		/* u32 */
	DMRING_A_RING_VIEW,		/* u32 */
	DMRING_A_RING_INCARNATION,	/* u64 */
	DMRING_A_RING_MEM_RING,		/* u64, bytes: log, index, tables, structures */
	DMRING_A_RING_MEM_MEMBER,	/* u64, bytes of a member with default sizes */
	DMRING_A_RING_PROXY,		/* nested, dmring_attr_proxy; only TERM without a proxy */
	DMRING_A_RING_STATS,		/* nested, dmring_attr_stat, all u64 */
	DMRING_A_RING_PAD,
	/* network only, as NODE */
	DMRING_A_RING_ROTATE,		/* u32, s, 1..86400; default DMRING_ROTATE_NEVER */
	DMRING_A_RING_PROXY_TIMEOUT,	/* u32, ms, 10..3600000; default 1000 */
	DMRING_A_RING_CONF,		/* string, path of the configuration file; "" for none */
	/* replies only; string, why the ring is not closed or is stalled; absent otherwise */
	DMRING_A_RING_WHY,
	DMRING_A_RING_DEV,		/* string, device that links are bound to; "" for none */
	DMRING_A_RING_AUTH,		/* replies only; u8, dmring_auth_mode; network only */
	DMRING_A_RING_HIDDEN,		/* replies only; flag: the requester may not see details */
	/* string, the base ring, whose listener also accepts this ring's links; "" for none */
	DMRING_A_RING_LIKE,
	DMRING_A_RING_LIKE_DEV,		/* string, device of shared links; "" for DEV */
	DMRING_A_RING_AGE_MS,		/* u32, replies only: since its creation; saturates */
	/* replies only, once an attach, subscription or offer has lacked memory or a slot */
	DMRING_A_RING_REJECTIONS,	/* u64, how often that has happened */
	DMRING_A_RING_REJECTION_MS,	/* u64, time since the last one */
	DMRING_A_RING_REJECTION_WHY,	/* string, its process and its cause */
	DMRING_A_RING_LAG_MS,		/* u32, ms, 0..600000: limit on lag; default 0, for none */
	DMRING_A_RING_HELD_BY,		/* u32, replies only: node ID of the host that WHY blames */
	DMRING_A_RING_DEFAULT_OWNER,	/* u8, 1 if no owner was named: root then needs its
					 * CAP_NET_ADMIN. UID without this attribute clears it
					 */
	DMRING_A_RING_UNREADABLE,	/* replies only; flag: the requester may not read */
	DMRING_A_RING_NOTE,		/* u64, only for user space; never lowered; default 0 */

	__DMRING_A_RING_MAX
};

#define DMRING_A_RING_MAX (__DMRING_A_RING_MAX - 1)

enum dmring_attr_proxy {
	DMRING_A_PROXY_UNSPEC,
	DMRING_A_PROXY_MEMBER,		/* u32, member id */
	DMRING_A_PROXY_PID,		/* u32 */
	DMRING_A_PROXY_TERM,		/* u64, number of terms since the ring was created */
	DMRING_A_PROXY_SINCE_MS,	/* u64, duration of this term (ms) */
	DMRING_A_PROXY_PAD,
	DMRING_A_PROXY_REASON,		/* u8, DMRING_TERM_*: why this term began */
	DMRING_A_PROXY_TERMS,		/* u64, terms of this member, this one included */
	DMRING_A_PROXY_SERVED_MS,	/* u64, total duration of those terms (ms) */
	DMRING_A_PROXY_CARRIED,		/* u64, messages to and from the links in those terms */
	DMRING_A_PROXY_CARRIED_BYTES,	/* u64, of payload */
	DMRING_A_PROXY_TAKEOVER_NS,	/* u64, from the last proxy's departure to the first
					 * message carried under its successor, 0 for none yet
					 */
	DMRING_A_PROXY_TAKEOVER_AT,	/* u64, ns, CLOCK_MONOTONIC: when that was carried */

	__DMRING_A_PROXY_MAX
};

#define DMRING_A_PROXY_MAX (__DMRING_A_PROXY_MAX - 1)

enum dmring_attr_stat {
	DMRING_A_STAT_UNSPEC,
	DMRING_A_STAT_MESSAGES,		/* put into the log */
	DMRING_A_STAT_BYTES,		/* of payload put into the log */
	DMRING_A_STAT_LOG_USED,		/* bytes of the log held now */
	DMRING_A_STAT_FULL,		/* times that a message found the log full */
	DMRING_A_STAT_DROPPED,		/* records skipped for slow members */
	DMRING_A_STAT_EVICTED,		/* involuntary departures, part of LEFT */
	DMRING_A_STAT_REJECTED,		/* messages rejected by the kernel */
	DMRING_A_STAT_WAKES,		/* members woken */
	DMRING_A_STAT_SENT,		/* frames of messages sent to the successor */
	DMRING_A_STAT_SENT_BYTES,
	DMRING_A_STAT_RECEIVED,		/* frames of messages received from the predecessor */
	DMRING_A_STAT_RECEIVED_BYTES,
	DMRING_A_STAT_DUPLICATES,	/* received again and discarded */
	DMRING_A_STAT_LINK_UPS,		/* links established */
	DMRING_A_STAT_LINK_ERRORS,	/* links closed for a protocol violation */
	DMRING_A_STAT_REFUSED,		/* connections rejected */
	DMRING_A_STAT_EVENTS_LOST,	/* events lost for lack of space */
	DMRING_A_STAT_PAD,
	DMRING_A_STAT_CALLS,		/* requests sent by local members */
	DMRING_A_STAT_CALLS_REPLIED,	/* those that ended with a server's reply */
	DMRING_A_STAT_CALLS_FAILED,	/* those that ended with an error from the ring */
	DMRING_A_STAT_CALLS_OPEN,	/* requests in flight to or from local members */
	DMRING_A_STAT_SERVED,		/* requests delivered to local members */
	DMRING_A_STAT_STALE,		/* replies dropped: late, repeated or without capability */
	DMRING_A_STAT_LEFT,		/* members that have left, for whatever reason */
	DMRING_A_STAT_KILLED,		/* departures caused by a signal, part of LEFT */
	DMRING_A_STAT_DIRECT_LINKS,	/* direct links that are up now */
	DMRING_A_STAT_DIRECT_SENT,	/* requests and replies queued for direct links */
	DMRING_A_STAT_DIRECT_RELAYED,	/* those that were also sent round the ring */
	DMRING_A_STAT_DIRECT_FAILURES,	/* direct links that could not be opened, or stalled */
	DMRING_A_STAT_DIRECT_DOWN,	/* hosts whose requests now go round the ring after one */
	DMRING_A_STAT_EXPRESS_COPIES,	/* records that arrived first as an express copy */
	DMRING_A_STAT_GAPS,		/* times that a reader was skipped */
	DMRING_A_STAT_BUFFERED,		/* sum of DMRING_A_MEMBER_BUFFERED now */
	DMRING_A_STAT_MAX_LAG_MS,	/* highest lag now, except of DMRING_LOSS_ALWAYS */
	DMRING_A_STAT_LAGGING,		/* members that the limit on lag makes lossy now */
	DMRING_A_STAT_UNDELIVERED,	/* one-way requests that this host has dropped */
	DMRING_A_STAT_UNDELIVERED_RECENT,	/* those of the last 275 to 550 s */

	__DMRING_A_STAT_MAX
};

#define DMRING_A_STAT_MAX (__DMRING_A_STAT_MAX - 1)

enum dmring_link_state {
	DMRING_LINK_NONE,		/* not a neighbour in that direction */
	DMRING_LINK_DOWN,
	DMRING_LINK_CONNECTING,
	DMRING_LINK_GREETING,		/* connected, HELLO exchange in progress */
	DMRING_LINK_UP,
	DMRING_LINK_REFUSED,		/* see WHY */
};

enum dmring_attr_peer {
	DMRING_A_PEER_UNSPEC,
	DMRING_A_PEER_RING,		/* string, ring name */
	DMRING_A_PEER_NODE,		/* u32 */
	DMRING_A_PEER_ADDR,		/* struct sockaddr_in or sockaddr_in6 */
	/* replies only */
	DMRING_A_PEER_OUT,		/* u8, dmring_link_state of the link to it */
	DMRING_A_PEER_IN,		/* u8, dmring_link_state of the link from it */
	DMRING_A_PEER_INCARNATION,	/* u64, 0 while unknown */
	DMRING_A_PEER_HAVE,		/* u64, number of its last message held here */
	DMRING_A_PEER_STABLE,		/* u64, number of its last message known held everywhere */
	DMRING_A_PEER_WHY,		/* string, why the last connection failed */
	DMRING_A_PEER_PAD,
	DMRING_A_PEER_CONF,		/* flag, also in PEER_ADD, _SET: from the ring's CONF */
	DMRING_A_PEER_SHARED,		/* flag, also in PEER_ADD, _SET: ADDR is its base ring's */
	/* replies only, for the two neighbours; the counters continue across reconnects */
	DMRING_A_PEER_RTT,		/* u32, us, TCP's smoothed round trip; only if connected */
	DMRING_A_PEER_RETRANSMITS,	/* u64, segments retransmitted to it, on either link */
	DMRING_A_PEER_CARRIED,		/* u64, bytes that its TCP acknowledged on the link to it */
	DMRING_A_PEER_BACKLOG,		/* u64, bytes that wait for the link to it, in the log, the
					 * socket and the path; 0 if that link keeps up or is down
					 */

	__DMRING_A_PEER_MAX
};

#define DMRING_A_PEER_MAX (__DMRING_A_PEER_MAX - 1)

enum dmring_attr_member {
	DMRING_A_MEMBER_UNSPEC,
	DMRING_A_MEMBER_RING,		/* string, ring name */
	DMRING_A_MEMBER_ID,		/* u32 */
	/* replies only */
	DMRING_A_MEMBER_PID,		/* u32 */
	DMRING_A_MEMBER_COMM,		/* string */
	DMRING_A_MEMBER_UID,		/* u32 */
	DMRING_A_MEMBER_FLAGS,		/* u32, DMRING_ATTACH_* */
	DMRING_A_MEMBER_WEIGHT,		/* u32 */
	DMRING_A_MEMBER_WILLING,	/* u8 */
	DMRING_A_MEMBER_BACKLOG,	/* u64, unread records */
	DMRING_A_MEMBER_SENT,		/* u64, messages */
	DMRING_A_MEMBER_DROPPED,	/* u64, records skipped for it */
	DMRING_A_MEMBER_REJECTED,	/* u64, its messages that were rejected */
	DMRING_A_MEMBER_MEM,		/* u64, bytes */
	DMRING_A_MEMBER_PAD,
	DMRING_A_MEMBER_TERMS,		/* u64, times it was the proxy */
	DMRING_A_MEMBER_SERVED_MS,	/* u64, ms as the proxy */
	DMRING_A_MEMBER_CARRIED,	/* u64, messages to and from the links as the proxy */
	DMRING_A_MEMBER_CARRIED_BYTES,	/* u64, of payload */
	DMRING_A_MEMBER_SERVICE,	/* string, for each service it offers, up to 29 KiB */
	DMRING_A_MEMBER_CALLS,		/* u32, its requests in flight */
	DMRING_A_MEMBER_HELD,		/* u32, requests that it is serving */
	DMRING_A_MEMBER_BUFFERED,	/* u32, the part of BACKLOG that is in its own memory */
	DMRING_A_MEMBER_LAG_MS,		/* u32, ms, its oldest unread record is at least so old */
	DMRING_A_MEMBER_GAPS,		/* u64, times that it was skipped */
	DMRING_A_MEMBER_LOSSY,		/* u8, by its own choice or by the limit on lag */
	DMRING_A_MEMBER_MORE_SERVICES,	/* u32, number of names that did not fit; absent if 0 */
	DMRING_A_MEMBER_LOSSY_BY_CHOICE,	/* flag; release 1.4 lacks it */

	__DMRING_A_MEMBER_MAX
};

#define DMRING_A_MEMBER_MAX (__DMRING_A_MEMBER_MAX - 1)

enum dmring_attr_service {
	DMRING_A_SERVICE_UNSPEC,
	DMRING_A_SERVICE_RING,		/* string, ring name; in a request: a filter */
	DMRING_A_SERVICE_NAME,		/* string; in a request: only for SERVICE_PURGE */
	/* replies only */
	DMRING_A_SERVICE_NODE,		/* u32, host; 0 on a ring of scope machine */
	DMRING_A_SERVICE_MEMBERS,	/* u32, number of servers on that host */
	DMRING_A_SERVICE_BUSY,		/* u32, requests being served, as last announced */
	DMRING_A_SERVICE_CALLS,		/* nested, dmring_attr_calls; see SERVICE_STATS_GET */
	DMRING_A_SERVICE_PURGED,	/* u32, jobs that SERVICE_PURGE has dropped */

	__DMRING_A_SERVICE_MAX
};

#define DMRING_A_SERVICE_MAX (__DMRING_A_SERVICE_MAX - 1)

/* Bucket i has the times below FIRST_US << i that fit no earlier one. The last has no bound. */
#define DMRING_LATENCY_BUCKETS	24
#define DMRING_LATENCY_FIRST_US	8

/* The kernel keeps the times of the last failures. One that follows within the gap is not kept. */
#define DMRING_FAILURES_KEPT	3
#define DMRING_FAILURE_GAP_MS	1000

/* The calls of this host's members to one service; replies only */
enum dmring_attr_calls {
	DMRING_A_CALLS_UNSPEC,
	DMRING_A_CALLS_CALLS,		/* u64, calls that have ended, in any way */
	DMRING_A_CALLS_SUCCEEDED,	/* u64, those with a reply that is no error */
	DMRING_A_CALLS_HANDLER_ERRORS,	/* u64, those that a server has refused */
	DMRING_A_CALLS_NO_SERVER,	/* u64, those that found no server */
	DMRING_A_CALLS_REJECTED,	/* u64, those that failed otherwise, and did not run */
	DMRING_A_CALLS_UNKNOWN,		/* u64, those that failed otherwise, and may have run */
	DMRING_A_CALLS_CANCELLED,	/* u64, those whose caller has cancelled or left */
	DMRING_A_CALLS_TIMEOUTS,	/* u64, those whose deadline has passed */
	DMRING_A_CALLS_ONE_WAY,		/* u64, one-way requests, which are no calls */
	DMRING_A_CALLS_DROPPED,		/* u64, those that reached no server */
	DMRING_A_CALLS_PENDING,		/* u64, calls that have begun and not ended */
	DMRING_A_CALLS_BACKLOG,		/* u64, requests of any host in this host's queue */
	DMRING_A_CALLS_RECENT_CALLS,	/* u64, calls and jobs that ended in the last 3 to 6 s */
	DMRING_A_CALLS_RECENT_FAILURES,	/* u64, those that have not succeeded */
	DMRING_A_CALLS_LATENCY_SUM_NS,	/* u64, the sum of the times in the buckets */
	DMRING_A_CALLS_LATENCY,		/* u64, for each bucket: calls that a server answered */
	DMRING_A_CALLS_PAD,
	/* Jobs are the one-way requests without DMRING_REQUEST_EACH. Release 1.4 lacks these. */
	DMRING_A_CALLS_JOBS_DONE,	/* u64, jobs that a worker has finished */
	DMRING_A_CALLS_JOBS_FAILED,	/* u64, jobs that a worker has refused */
	DMRING_A_CALLS_JOBS_UNKNOWN,	/* u64, jobs that may have run, but whose worker is lost */
	DMRING_A_CALLS_JOBS_WAITING,	/* u64, jobs that have been accepted and have not ended */
	DMRING_A_CALLS_JOBS_UNKNOWN_RECENT,	/* u64, the unknown jobs of the last 275 to 550 s */
	DMRING_A_CALLS_JOBS_HELD,	/* u64, jobs of any host that this host's workers have */
	/* Ages in ms, at least 1. Each is absent if that has never happened, and in release 1.4. */
	DMRING_A_CALLS_IDLE_MS,		/* u64, since a request has ended; up to 3 s too high */
	DMRING_A_CALLS_SUCCEEDED_MS,	/* u64, since a call or a job has succeeded */
	DMRING_A_CALLS_FAILED_MS,	/* u64, for each kept failure, the latest first */

	__DMRING_A_CALLS_MAX
};

#define DMRING_A_CALLS_MAX (__DMRING_A_CALLS_MAX - 1)

enum dmring_attr_status {
	DMRING_A_STATUS_UNSPEC,
	DMRING_A_STATUS_RING,		/* string, ring name; in a request: a filter */
	/* replies only */
	DMRING_A_STATUS_NODE,		/* u32, host; 0 on a ring of scope machine */
	DMRING_A_STATUS_MEMBER,		/* u32, member ID on that host */
	DMRING_A_STATUS_STATE,		/* u32 */
	DMRING_A_STATUS_PROGRESS,	/* u32 */
	DMRING_A_STATUS_TEXT,		/* string */

	__DMRING_A_STATUS_MAX
};

#define DMRING_A_STATUS_MAX (__DMRING_A_STATUS_MAX - 1)

enum dmring_attr_topic {
	DMRING_A_TOPIC_UNSPEC,
	DMRING_A_TOPIC_RING,		/* string, ring name; in a request: a filter */
	/* replies only */
	DMRING_A_TOPIC_NAME,		/* binary, up to DMRING_TOPIC_MAX bytes */
	DMRING_A_TOPIC_PREFIX,		/* flag: NAME is a prefix */
	DMRING_A_TOPIC_MEMBERS,		/* u32, number of subscribers on this host */

	__DMRING_A_TOPIC_MAX
};

#define DMRING_A_TOPIC_MAX (__DMRING_A_TOPIC_MAX - 1)

#define DMRING_RESERVATIONS_MAX	1024	/* per ring and source */

/* Who maintains a reservation or a queue group. Those of all sources apply together. */
enum dmring_reserved_by {
	DMRING_RESERVED_BY_HAND,	/* ringctl service reserve, ringctl group add */
	DMRING_RESERVED_BY_FILE,	/* dmring.conf */
	DMRING_RESERVED_BY_FUNCTIONS,	/* ringd-agent */

	__DMRING_RESERVED_BY_MAX
};

/*
 * A reservation of "shop" covers that service name, and ringapp's "shop/" and "/shop". "shop*"
 * covers all names that start with "shop" or "/shop", and "*" all that do not start with "@". Of
 * those that cover a name, only the most specific apply: exact names first, then the longest. Only
 * their users may offer the name on this host. CAP_NET_ADMIN does not override that.
 *
 * A long NAME is abbreviated like a service name. To offer an abbreviation without an exact
 * reservation, a user also needs each prefix that is longer than its head and begins with that.
 */
enum dmring_attr_reservation {
	DMRING_A_RESERVATION_UNSPEC,
	DMRING_A_RESERVATION_RING,	/* string, ring name */
	DMRING_A_RESERVATION_SOURCE,	/* u8, dmring_reserved_by */
	DMRING_A_RESERVATION_NAME,	/* string, a service name, with "*" only at its end */
	DMRING_A_RESERVATION_UID,	/* u32, in the user namespace of the requesting socket */
	DMRING_A_RESERVATION_ENTRY,	/* nested, NAME and UID; for each; requests only */

	__DMRING_A_RESERVATION_MAX
};

#define DMRING_A_RESERVATION_MAX (__DMRING_A_RESERVATION_MAX - 1)

#define DMRING_QUEUE_GROUPS_MAX	2048	/* bindings per ring and source */

/*
 * One binding of a queue group. A message that a member of this host publishes becomes one job for
 * each service that has a matching binding, however many of its bindings match.
 */
enum dmring_attr_queue_group {
	DMRING_A_QUEUE_GROUP_UNSPEC,
	DMRING_A_QUEUE_GROUP_RING,	/* string, ring name */
	DMRING_A_QUEUE_GROUP_SOURCE,	/* u8, dmring_reserved_by: by hand or by the file */
	DMRING_A_QUEUE_GROUP_SERVICE,	/* string, a service name */
	DMRING_A_QUEUE_GROUP_TOPIC,	/* binary, up to DMRING_TOPIC_MAX bytes */
	DMRING_A_QUEUE_GROUP_PREFIX,	/* flag: TOPIC is a prefix, and may be empty */

	__DMRING_A_QUEUE_GROUP_MAX
};

#define DMRING_A_QUEUE_GROUP_MAX (__DMRING_A_QUEUE_GROUP_MAX - 1)

#define DMRING_KEY_SIZE		32	/* bytes */
#define DMRING_KEYS_MAX		2

enum dmring_attr_auth {
	DMRING_A_AUTH_UNSPEC,
	DMRING_A_AUTH_RING,		/* string, ring name */
	/* binary, one or two keys; absent for none. This host uses the first and accepts both. */
	DMRING_A_AUTH_KEYS,
	DMRING_A_AUTH_REQUIRED,		/* flag: KEYS imply it, except in release 1.4 */

	__DMRING_A_AUTH_MAX
};

#define DMRING_A_AUTH_MAX (__DMRING_A_AUTH_MAX - 1)

enum dmring_view_phase {
	DMRING_VIEW_PHASE_RUN,		/* messages flow */
	DMRING_VIEW_PHASE_PREPARED,	/* message flow is stopped */
	DMRING_VIEW_PHASE_FILL,		/* the host receives the messages it lacks */
};

enum dmring_attr_view {
	DMRING_A_VIEW_UNSPEC,
	DMRING_A_VIEW_RING,		/* string, ring name */
	DMRING_A_VIEW_NUMBER,		/* u32, from 2; a static ring has view 1 */
	DMRING_A_VIEW_ATTEMPT,		/* u32, from 1; one lower than the last is rejected */
	DMRING_A_VIEW_JOIN,		/* flag: leave the current view and join the next */
	DMRING_A_VIEW_PREV,		/* u32, number of the view that ends */
	DMRING_A_VIEW_SEQUENCER,	/* u32, node id; default the first host */
	DMRING_A_VIEW_QUORUM,		/* flag: the view accepts messages */
	DMRING_A_VIEW_ORDERED,		/* u64, order position; see protocol.rst */
	DMRING_A_VIEW_BASE,		/* u64, order position at which the view begins */
	DMRING_A_VIEW_HOST,		/* nested, dmring_attr_view_host, for each; ascending */
	DMRING_A_VIEW_CUT,		/* nested like HOST, for each host of the old view */
	/* replies only */
	DMRING_A_VIEW_PHASE,		/* u8, dmring_view_phase */
	DMRING_A_VIEW_PREPARED,		/* u32, number of the view that was prepared */
	DMRING_A_VIEW_COMPLETE,		/* flag: this host has all that the record requires */
	DMRING_A_VIEW_SAFE,		/* u64, order position that all hosts know */
	DMRING_A_VIEW_INCARNATION,	/* u64, this host's */
	DMRING_A_VIEW_NEXT_INCARNATION,	/* u64, this host's if it joins */
	DMRING_A_VIEW_RECORD,		/* nested, dmring_attr_view, as given to VIEW_FILL */
	DMRING_A_VIEW_PAD,
	DMRING_A_VIEW_GAVE_UP,		/* flag: filled to join, so it cannot stay in its view */
	DMRING_A_VIEW_BLOCKED,		/* flag: accepted input waits for space in the log */
	DMRING_A_VIEW_DEPARTED,		/* flag: a departed member's input is not in the log yet */
	DMRING_A_VIEW_ONE_HOP,		/* flag: express copies bypass the sequencer */
	DMRING_A_VIEW_DRAINED,		/* flag: this host accepts no messages */
	DMRING_A_VIEW_UNCONFIRMED,	/* u8, 1 if its failure could lose a message unnoticed */
	DMRING_A_VIEW_STABLE,		/* u64, its messages that all hosts are known to have */
	DMRING_A_VIEW_CAPACITY,		/* u32, the most hosts that this host's log supports */
	DMRING_A_VIEW_INSTALL_WAIT,	/* u32, ms for which read leases delay the install */
	/* VIEW_INSTALL only */
	DMRING_A_VIEW_ALL_PREPARED,	/* flag: no host has a read lease; see protocol.rst */
	/* replies only, and only for administrators */
	DMRING_A_VIEW_JOBS_DRAINED,	/* flag: this host accepts no new jobs */
	DMRING_A_VIEW_JOBS_RECENT,	/* flag: its next job may cause no DMRING_NTF_UNCONFIRMED */
	DMRING_A_VIEW_JOBS_OWN,		/* u32, unfinished jobs that it has accepted */
	DMRING_A_VIEW_JOBS_HELD,	/* u32, jobs of any host that its workers have */

	__DMRING_A_VIEW_MAX
};

#define DMRING_A_VIEW_MAX (__DMRING_A_VIEW_MAX - 1)

enum dmring_attr_view_host {
	DMRING_A_VIEW_HOST_UNSPEC,
	DMRING_A_VIEW_HOST_NODE,	/* u32 */
	DMRING_A_VIEW_HOST_INCARNATION,	/* u64 */
	DMRING_A_VIEW_HOST_STAYS,	/* flag: the host was in the previous view */
	DMRING_A_VIEW_HOST_SEQ,		/* u64, sequence in its stream */
	DMRING_A_VIEW_HOST_REASON,	/* u16, DMRING_AWAY_*: why the host is excluded */
	DMRING_A_VIEW_HOST_PAD,

	__DMRING_A_VIEW_HOST_MAX
};

#define DMRING_A_VIEW_HOST_MAX (__DMRING_A_VIEW_HOST_MAX - 1)

enum dmring_attr_senders {
	DMRING_A_SENDERS_UNSPEC,
	DMRING_A_SENDERS_RING,		/* string, ring name */
	DMRING_A_SENDERS_DRAINED,	/* u8, 1 or 0: set or clear DMRING_GROUP_DRAINED */
	DMRING_A_SENDERS_NOTICE,	/* flag: this host failed while it was UNCONFIRMED */
	DMRING_A_SENDERS_MISSED,	/* u32, node id of a host that did so, and cannot tell */
	DMRING_A_SENDERS_JOBS_DRAINED,	/* u8, 1: new jobs wait, and those of other hosts return */

	__DMRING_A_SENDERS_MAX
};

#define DMRING_A_SENDERS_MAX (__DMRING_A_SENDERS_MAX - 1)

enum dmring_attr_container {
	DMRING_A_CONTAINER_UNSPEC,
	DMRING_A_CONTAINER_FD,		/* u32, requests only: descriptor of a network namespace */
	DMRING_A_CONTAINER_INODE,	/* u32, replies only: inode number of that namespace */

	__DMRING_A_CONTAINER_MAX
};

#define DMRING_A_CONTAINER_MAX (__DMRING_A_CONTAINER_MAX - 1)

enum dmring_ntf {
	DMRING_NTF_RING_ADD,
	DMRING_NTF_RING_DEL,
	DMRING_NTF_RING_SET,
	DMRING_NTF_PEER_ADD,
	DMRING_NTF_PEER_DEL,
	DMRING_NTF_MEMBER_JOIN,		/* MEMBER, PID */
	DMRING_NTF_MEMBER_LEAVE,	/* MEMBER, PID, REASON, DURATION_MS of the membership */
	/*
	 * MEMBER and PID (absent without a proxy), TERM, TERM_REASON, DURATION_MS of the previous
	 * term
	 */
	DMRING_NTF_PROXY,
	DMRING_NTF_HOST_AWAY,		/* NODE, WHY */
	DMRING_NTF_HOST_BACK,		/* NODE */
	DMRING_NTF_HOST_REFUSED,	/* NODE, WHY */
	DMRING_NTF_CLOSED,
	DMRING_NTF_BROKEN,
	DMRING_NTF_VIEW,		/* VIEW, DURATION_MS, WHY: installed here */
	DMRING_NTF_PEER_SET,		/* NODE */
	DMRING_NTF_ALERT,		/* WHY: from DMRING_CMD_ALERT; for administrators */
	DMRING_NTF_NO_QUORUM,		/* this host's quorum lease has ended */
	DMRING_NTF_QUORUM,		/* it has a lease again */
	DMRING_NTF_UNCONFIRMED,		/* DMRING_A_VIEW_UNCONFIRMED or _JOBS_OWN may have left 0 */
};

enum dmring_attr_event {
	DMRING_A_EVENT_UNSPEC,
	DMRING_A_EVENT_RING,		/* string, ring name */
	DMRING_A_EVENT_WHAT,		/* u8, dmring_ntf */
	DMRING_A_EVENT_MEMBER,		/* u32, member id */
	DMRING_A_EVENT_PID,		/* u32 */
	DMRING_A_EVENT_REASON,		/* u8, DMRING_REASON_* */
	DMRING_A_EVENT_TERM,		/* u64 */
	DMRING_A_EVENT_NODE,		/* u32 */
	DMRING_A_EVENT_WHY,		/* string */
	DMRING_A_EVENT_PAD,
	DMRING_A_EVENT_TERM_REASON,	/* u8, DMRING_TERM_* */
	DMRING_A_EVENT_DURATION_MS,	/* u64 */
	DMRING_A_EVENT_VIEW,		/* u32 */

	__DMRING_A_EVENT_MAX
};

#define DMRING_A_EVENT_MAX (__DMRING_A_EVENT_MAX - 1)

#endif /* _UAPI_LINUX_DMRING_NETLINK_H */
