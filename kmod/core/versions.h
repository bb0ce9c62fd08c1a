/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The versions of the protocol between hosts, and the first version of each feature
 *
 * HELLO and BEAT have the same format in all versions. AUTH precedes them, since version 6. Other
 * frames use the newest version that all hosts of the ring support. All changes of one release
 * share a version.
 *
 * Programs need the two constants that end in _PROTOCOL, so <linux/dmring.h> defines those.
 */
#ifndef _DMRING_CORE_VERSIONS_H
#define _DMRING_CORE_VERSIONS_H

/* The oldest and the newest supported version */
#define DMRING_WIRE_VERSION		5
#ifndef DMRING_WIRE_NEWEST	/* tests override this to build newer hosts */
#define DMRING_WIRE_NEWEST		9
#endif

/* Late release 1.1; also DMRING_TOPIC_PROTOCOL */
#define DMRING_BURST_VERSION		6	/* several messages in one frame */
#define DMRING_LAP_VERSION		6	/* laps, which renew the quorum lease */
#define DMRING_LIMITS_VERSION		6	/* the present limits of services and requests */
#define DMRING_LOAN_VERSION		6	/* loans of a part of a window */
#define DMRING_MESH_VERSION		6	/* direct links */

/* Release 1.2; also DMRING_MISSED_PROTOCOL */
#define DMRING_GRANT_VERSION		7	/* laps carry wishes and grants */

/* Release 1.3 */
#define DMRING_CAPACITY_VERSION		8	/* an offer has flags and a capacity */
#define DMRING_DEFERRED_ACK_VERSION	8	/* an ack may have @ignores_stable */
#define DMRING_EXPRESS_VERSION		8	/* express copies and receipts */
#define DMRING_TOPIC_BURST_VERSION	8	/* the messages of a burst may have topics */
#define DMRING_WIDE_LOAN_VERSION	8	/* a loan is most of a window */

/* Release 1.4 */
#define DMRING_COVERED_VERSION		9	/* an ack may have @is_covered */
#define DMRING_EACH_VERSION		9	/* a control may have DMRING_EACH_AT */
#define DMRING_HEADERS_VERSION		9	/* a record may have DMRING_HEADERS_MASK */
#define DMRING_HOLD_VERSION		9	/* heartbeats name a host with a slow reader */
#define DMRING_ONE_HOP_VERSION		9	/* express copies may bypass the sequencer */
#define DMRING_PAUSED_VERSION		9	/* an offer may have DMRING_SERVERS_PAUSED */
#define DMRING_SHARED_BEAT_VERSION	9	/* a base ring relays its followers' heartbeats */

#endif /* _DMRING_CORE_VERSIONS_H */
