/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Netlink error messages and event notifications.
 */
#ifndef _DMRING_UTIL_REPORT_H
#define _DMRING_UTIL_REPORT_H

#include <linux/netlink.h>

#include <linux/dmring.h>

struct genl_family;
struct net;
struct xarray;

/**
 * struct dmring_extack_buf - an extended ack and the storage for its message
 *
 * netlink.c creates one per request and keeps it until the ack is sent, so no other request can
 * overwrite the text.
 */
struct dmring_extack_buf {
	struct netlink_ext_ack extack;
	char text[DMRING_WHY_SIZE];
};

/* Set the message of @extack, which is NULL or in a struct dmring_extack_buf. Process context. */
__printf(2, 3) void dmring_extack(struct netlink_ext_ack *extack, const char *fmt, ...);

/* The message for an unknown ring name. common/netlink/genl.c matches its beginning. */
#define DMRING_NO_RING_FMT	"there is no ring \"%s\" here"

/* Netlink policy of an attribute that only replies carry */
#define DMRING_POLICY_READ_ONLY	{ .type = NLA_REJECT, .reject_message = "attribute is read-only" }

/**
 * struct dmring_ntf_info - an event for netlink listeners
 * @what: enum dmring_ntf of the uAPI
 * @reason: DMRING_REASON_*, or DMRING_TERM_* for a proxy event
 * @has_member: @member and @pid are valid
 * @member: member id
 * @pid: its process, in the initial PID namespace
 * @node: host, 0 for none
 * @view: number of a view, 0 for none
 * @term: term of a proxy
 * @duration: ns, of the membership or of the term that ended
 * @why: a message, or NULL
 */
struct dmring_ntf_info {
	u8 what;
	u8 reason;
	bool has_member;
	u32 member;
	u32 pid;
	u32 node;
	u32 view;
	u64 term;
	u64 duration;
	const char *why;
};

/* The family's multicast groups */
enum dmring_event_group {
	DMRING_GROUP_ADMIN,
	DMRING_GROUP_PUBLIC,
	DMRING_GROUP_COORDINATOR,
};

/*
 * Send future events to the listeners of @family, or to nobody if it is NULL. Waits for events that
 * are being sent.
 */
void dmring_notify_set(const struct genl_family *family);
/*
 * Send an event about @ring to @net and its @containers. If @hide is set, unprivileged listeners
 * and containers learn only the ring's name and the kind of event. May sleep.
 */
void dmring_notify(struct net *net, struct xarray *containers, const char *ring, bool hide,
		   const struct dmring_ntf_info *info);
/* Send the event @what, which concerns only the coordinator of @ring in @net. May sleep. */
void dmring_notify_coordinator(struct net *net, const char *ring, u8 what);

#endif /* _DMRING_UTIL_REPORT_H */
