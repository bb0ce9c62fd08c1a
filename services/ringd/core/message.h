/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Wire format of reports and requests
 *
 * Little-endian. Byte 0 is the version, byte 1 the kind (enum message_kind). Later versions only
 * append fields, and a reader ignores the fields that it does not know.
 */
#ifndef RINGD_CORE_MESSAGE_H
#define RINGD_CORE_MESSAGE_H

#include "report.h"

#define MESSAGE_VERSION	1
#define MESSAGE_MAX	9216	/* bytes; enough for 128 hosts, also in a MESSAGE_SHARED */
#define SHARE_HEADER	(6 + DMRING_NAME_SIZE)	/* bytes that a MESSAGE_SHARED adds */

enum message_kind {
	MESSAGE_REPORT = 1,
	MESSAGE_REQUEST = 2,
	/* Handled by the daemon, not by the coordinator: */
	MESSAGE_HOSTS = 3,	/* addresses of the other hosts, see ring/join.c */
	MESSAGE_ID_CONFLICT = 4,	/* the receiver's node ID is in use, see ring/join.c */
	MESSAGE_SEGMENT = 5,	/* a part of a long message, see net/segment.c */
	MESSAGE_FAULT = 6,	/* why the sender cannot take part, see ring/diagnose.c */
	MESSAGE_SHARED = 7,	/* a message of another ring, see ring/share.c */
	MESSAGE_LEAVE = 200,	/* no payload: the receiver must leave the ring */
};

/**
 * struct message - a decoded message
 * @kind: enum message_kind
 * @want_reply: in a report: the sender wants a report in return
 * @from: node ID of the sender
 */
struct message {
	u8 kind;
	bool want_reply;
	u32 from;
	union {
		struct report report;
		struct step_request request;
	};
};

/* Encode into @buf of MESSAGE_MAX bytes, and return the length. */
u32 message_put_report(u8 *buf, const struct report *r, bool want_reply);
u32 message_put_request(u8 *buf, u32 from, const struct step_request *req);

/* Returns 0, or -EPROTO for a truncated or inconsistent message, or an unknown kind or version. */
int message_get(const u8 *buf, u32 len, struct message *m);

#endif /* RINGD_CORE_MESSAGE_H */
