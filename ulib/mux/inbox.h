/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: the queue of the connection's own reader; see <dmring_mux_inbox.h> */
#ifndef DMRING_MUX_INBOX_PRIVATE_H
#define DMRING_MUX_INBOX_PRIVATE_H

#include "mux.h"

/* Returns 0 or -ENOMEM. */
int dmring_mux_create_inbox(struct dmring_mux *m);
void dmring_mux_free_inbox(struct dmring_mux *m);

/* Has the inbox ever had a service? */
bool dmring_mux_inbox_serves(const struct dmring_mux *m);
/* Return the capability of the inbox's job @id, or 0. The other function forgets that job. */
__u64 dmring_mux_inbox_job(struct dmring_mux *m, __u64 id);
void dmring_mux_end_inbox_job(struct dmring_mux *m, __u64 id);
/* Give the jobs that have not started back to the ring, as far as it takes them. */
void dmring_mux_return_inbox_jobs(struct dmring_mux *m);
void dmring_mux_forget_inbox_jobs(struct dmring_mux *m);

/* These need an inbox. The first passes on a message or an event, also to the subscriptions. */
void dmring_mux_sort(struct dmring_mux *m, const struct dmring_msg *msg, __u64 now);
/* Returns false if @request is for a handler. */
bool dmring_mux_queue_request(struct dmring_mux *m, const struct dmring_msg *request, __u64 now);
/* Should the present read end, so that the inbox's reader can go on? */
bool dmring_mux_has_inbox_batch(const struct dmring_mux *m);

#endif /* DMRING_MUX_INBOX_PRIVATE_H */
