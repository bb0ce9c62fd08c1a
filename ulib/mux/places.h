/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: the places that limit how many handlers of a multiplexer run at once */
#ifndef DMRING_MUX_PLACES_H
#define DMRING_MUX_PLACES_H

#include "mux.h"

void dmring_mux_init_places(struct dmring_mux *m);
/* Give the jobs that have not started back to the ring, as far as it takes them. */
void dmring_mux_return_waiting(struct dmring_mux *m);
/* Forget all requests. Returns how many one-way requests have not started. */
size_t dmring_mux_free_places(struct dmring_mux *m);

/* Pass a DMRING_REC_REQUEST of the connection to the binding, now or when it has a place. */
void dmring_mux_take_request(struct dmring_mux *m, const struct dmring_msg *request);
/* Return the capability of the running job @id, or 0. Of several with that ID, it is the oldest. */
__u64 dmring_mux_running_job(struct dmring_mux *m, __u64 id);
/* The request @id is answered. */
void dmring_mux_end_request(struct dmring_mux *m, __u64 id);
/* Free the places of expired requests, start waiting ones, and set the timer. */
void dmring_mux_review_places(struct dmring_mux *m, __u64 now);
/* Return the name of a service that has unanswered requests, and their *@count; or NULL. */
const char *dmring_mux_busy_service(struct dmring_mux *m, size_t *count);

#endif /* DMRING_MUX_PLACES_H */
