/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: the answers to the requests of a multiplexer */
#ifndef DMRING_MUX_SERVICES_H
#define DMRING_MUX_SERVICES_H

#include "mux.h"

void dmring_mux_free_services(struct dmring_mux *m);

/* Send the answers that are waiting. Returns true if one needs space. */
bool dmring_mux_retry_answers(struct dmring_mux *m);

#endif /* DMRING_MUX_SERVICES_H */
