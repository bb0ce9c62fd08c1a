/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: the operations of a multiplexer that have not ended */
#ifndef DMRING_MUX_OPERATIONS_H
#define DMRING_MUX_OPERATIONS_H

#include "mux.h"

#define UNTAKEN_TEXT	"the ring has not taken all pipelined jobs; a queue may be full"

static inline bool has_operations(const struct dmring_mux *m)
{
	return m->operations.by_id;
}

/* Return the service of the oldest call that has not ended, or NULL. */
const char *dmring_mux_called_service(struct dmring_mux *m);
/* dmring_connection_has_taken(). After false, the timer is set for a wait that began at @since. */
bool dmring_mux_await_taken(struct dmring_mux *m, __u64 *mark, __u64 since);
/* Take a DMRING_REC_REPLY of the connection. */
void dmring_mux_take_reply(struct dmring_mux *m, const struct dmring_msg *reply);
/* Repeat what is waiting. Returns true if something needs space or a confirmation. */
bool dmring_mux_retry_operations(struct dmring_mux *m, __u64 now);
/* End all of them with m->end. */
void dmring_mux_end_operations(struct dmring_mux *m);
/* Free all of them, without results. */
void dmring_mux_free_operations(struct dmring_mux *m);

#endif /* DMRING_MUX_OPERATIONS_H */
