/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: what a multiplexer shows to the binding */
#ifndef DMRING_MUX_OUTPUT_H
#define DMRING_MUX_OUTPUT_H

#include "mux.h"

/* Returns 0 or -errno. */
int dmring_mux_open_output(struct dmring_mux *m);
void dmring_mux_close_output(struct dmring_mux *m);
/* In a child of fork(): drop the records, and replace the parent's timer. Returns 0 or -errno. */
int dmring_mux_reset_output(struct dmring_mux *m);

/* Add a record for dmring_mux_read(). Outside of that, the caller also wakes the binding. */
void dmring_mux_emit(struct dmring_mux *m, const struct parts *p);
/* The same for a record whose only part is the data @text */
void dmring_mux_emit_text(struct dmring_mux *m, struct dmring_mux_record head, const char *text);

/* Make the descriptor readable at @at (ns) or earlier. 0 has no effect. */
void dmring_mux_wake_at(struct dmring_mux *m, __u64 at);
/* This forgets that time if it has come, so each user of the timer must ask again. */
void dmring_mux_begin_read(struct dmring_mux *m, __u64 now);
/* Everything is read. Returns false if the binding must nevertheless read again before it waits. */
bool dmring_mux_may_wait(struct dmring_mux *m);
/* Set whether the descriptor is also readable when it is worth repeating a failed send. */
void dmring_mux_await_space(struct dmring_mux *m, bool awaits_space);

void dmring_mux_set_paused(struct dmring_mux *m, unsigned int kind, bool is_paused);

/* Return @ret. If it is an error, keep this thread's message for dmring_mux_why(). */
int dmring_mux_result(struct dmring_mux *m, int ret);

static inline void wake_binding(struct dmring_mux *m)
{
	dmring_mux_wake_at(m, 1);
}

/* The program has finished something that a drain may be waiting for. */
static inline void note_progress(struct dmring_mux *m)
{
	if (m->drain.result)
		wake_binding(m);
}

#endif /* DMRING_MUX_OUTPUT_H */
