/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: the drain and the end of a multiplexer */
#ifndef DMRING_MUX_DRAIN_H
#define DMRING_MUX_DRAIN_H

#include "mux.h"

/* End all operations, and emit DMRING_MUX_END with @error. */
void dmring_mux_end(struct dmring_mux *m, int error, const char *why);
/* dmring_next() has just returned @result: -ESHUTDOWN, -ECONNRESET or -ETIME. */
void dmring_mux_note_drained(struct dmring_mux *m, int result);
/* End a drain that has such a result, if possible. Returns true if it waits for a confirmation. */
bool dmring_mux_finish_drain(struct dmring_mux *m, __u64 now);

#endif /* DMRING_MUX_DRAIN_H */
