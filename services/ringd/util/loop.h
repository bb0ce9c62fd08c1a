/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The event loop of ringd and the capture of its log */
#ifndef RINGD_UTIL_LOOP_H
#define RINGD_UTIL_LOOP_H

#include <linux/types.h>

/*
 * loop.c: The event loop of ringd's main thread
 */

/**
 * struct watch - a callback for a descriptor
 * @ready: called when the descriptor is readable
 * @arg: argument for @ready
 */
struct watch {
	void (*ready)(void *arg);
	void *arg;
};

/* Monotonic time in ns, including time in suspend */
__u64 loop_now(void);

/* Returns the loop's descriptor, or a negative errno. */
int loop_open(void);

/* @w must stay valid until @fd is closed. Returns 0 or a negative errno. */
int loop_watch(int loop, int fd, const struct watch *w);
/* The same, but @w is called when @fd is writable. */
int loop_watch_output(int loop, int fd, const struct watch *w);
void loop_unwatch(int loop, int fd);

/* Waits until a descriptor is readable or until @until (ns), and runs the callbacks. */
void loop_wait(int loop, __u64 until);

/*
 * log-capture.c: A copy of the log messages, for the client that has asked for a reload
 */

/* Keeps a copy of each message until log_capture_end(). */
void log_capture_begin(void);

/* Returns the messages for free(), or NULL if they could not be kept. */
char *log_capture_end(void);

#endif /* RINGD_UTIL_LOOP_H */
