/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Waits that end on SIGINT, SIGTERM, a deadline, or a closed stdout
 */
#ifndef COMMON_UTIL_SIGNALS_H
#define COMMON_UTIL_SIGNALS_H

#include <stdbool.h>
#include <linux/types.h>

struct pollfd;

/* From here on SIGINT and SIGTERM end waits instead of the process. */
void stop_catch(void);

/* Waits also end when the reader of stdout closes it. For commands that print until then. */
void stop_with_reader(void);

/* Has stop_with_reader() been called? */
bool stop_follows_reader(void);

/* Has a wait seen that stdout was closed? */
bool stop_reader_gone(void);

/* Is a signal pending? */
bool stop_requested(void);

/* Consumes the pending signal, so that a second one can be detected. */
void stop_consume(void);

/* Returns the time @timeout ns from now. A negative value means never. */
__s64 stop_deadline(__s64 timeout);

/* Returns the milliseconds until @deadline, rounded up and at most INT_MAX. */
int stop_ms_left(__s64 deadline);

/* Waits at most @ms for @events on @fd. Returns 0, -EINTR (signal) or -EPIPE (stdout closed). */
int stop_poll(int fd, short events, int ms);

#define STOP_FDS	2

/* The same for @n descriptors. This function fills in the first STOP_FDS of them. */
int stop_poll_all(struct pollfd *at, unsigned int n, int ms);

#endif /* COMMON_UTIL_SIGNALS_H */
