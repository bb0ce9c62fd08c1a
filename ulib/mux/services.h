/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: the requests that the handlers of a multiplexer work on */
#ifndef DMRING_MUX_SERVICES_H
#define DMRING_MUX_SERVICES_H

#include "mux.h"

void dmring_mux_init_services(struct dmring_mux *m, size_t max_requests);
void dmring_mux_free_services(struct dmring_mux *m);

/* Pass a DMRING_REC_REQUEST of the connection to the binding. */
void dmring_mux_take_request(struct dmring_mux *m, const struct dmring_msg *request);
/* Send the answers that are waiting. Returns true if one needs space. */
bool dmring_mux_retry_answers(struct dmring_mux *m);

#endif /* DMRING_MUX_SERVICES_H */
