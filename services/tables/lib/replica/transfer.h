/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: tables: state transfer. Used only by the replica's thread. */
#ifndef LIBDMRING_TABLE_REPLICA_TRANSFER_H
#define LIBDMRING_TABLE_REPLICA_TRANSFER_H

#include "../ring/link.h"
#include "../state/stream.h"

/**
 * struct dmt_donor - the copies that a replica is giving
 * @copies: in the order of their next turns
 * @in_flight: pieces that were sent and have not come back
 */
struct dmt_donor {
	struct cds_list_head copies;
	unsigned int in_flight;
};

/**
 * struct dmt_intake - a copy that is being received
 * @donor: the session that sends it, or 0 before the first piece
 * @rest: the beginning of a record
 * @offset: bytes received
 */
struct dmt_intake {
	struct dmt_loader loader;
	__u64 donor;
	struct dmt_buf rest;
	__u64 offset;
};

/* Answer @join with @s as it is now. -ENOMEM */
int dmt_donor_start(struct dmt_donor *d, const struct dmt_state *s, const struct dmt_msg *join);
/* Give up the copy for @joiner; 0: all */
void dmt_donor_cancel(struct dmt_donor *d, __u64 joiner);
/* Send what may be sent now; errors of dmt_link_send() */
int dmt_donor_send(struct dmt_donor *d, const struct dmt_state *s, struct dmt_link *l,
		   __u64 session);

/* Add the body of a COPY or STREAM. 1 complete, 0 not yet; -EBADMSG, -ENOMEM */
int dmt_intake_add(struct dmt_intake *in, struct dmt_reader piece);

#endif /* LIBDMRING_TABLE_REPLICA_TRANSFER_H */
