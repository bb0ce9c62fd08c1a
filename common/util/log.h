/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Messages on stderr, and exit statuses
 *
 * Each message is one line that starts with the program's name. Under systemd, stderr is the
 * journal. All functions are thread-safe and preserve errno, so formats may use %m.
 */
#ifndef COMMON_UTIL_LOG_H
#define COMMON_UTIL_LOG_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>

#include <linux/types.h>

#ifndef __printf
#define __printf(a, b)	__attribute((format(printf, a, b)))
#endif

/* Exit status of a program, and result of any function that logs its own errors */
enum exit_status {
	STATUS_OK,
	STATUS_FAILED,	/* the operation failed or timed out */
	STATUS_USAGE,	/* unknown keyword, missing value, invalid number */
};

/*
 * Logs "PROGRAM: RING: message", or "PROGRAM: message" if @ring is NULL. Control characters
 * become '?': the text may come from another host or user. Returns STATUS_FAILED.
 */
__printf(2, 3) int log_ring(const char *ring, const char *fmt, ...);

/* Logs an error. Evaluates to STATUS_FAILED, for "return log_err(...)". */
#define log_err(...)	log_ring(NULL, __VA_ARGS__)

/* Logs an event or a hint. */
#define log_info(...)	((void)log_ring(NULL, __VA_ARGS__))

/*
 * Shows each message to @hook before it is written; NULL removes the hook. The message is dropped
 * if @hook returns false. Not thread-safe: no other thread may log during this call.
 */
void log_set_hook(bool (*hook)(const char *line));

/*
 * For daemons: from now on, neither a message nor sd_notify_send() waits for its reader. A thread
 * writes the messages. If it falls behind, the oldest are dropped and counted. Call this before
 * other threads log, and again in a child of fork() that is a daemon too.
 */
void log_queue_start(void);

/* Queues without a thread until log_queue_start(), for a process that first drops privileges. */
void log_queue_hold(void);

/* Call before _exit() or abort(), which would lose the queued messages. See outbox_close(). */
void log_queue_close(void);

bool log_is_queued(void);

struct outbox;

/* Like outbox_start(), but logs the first failure. */
void log_start_outbox(struct outbox *o);

/*
 * Error messages in a buffer, for callers that decide where they go
 */

#define ERRMSG_SIZE	(PATH_MAX + 256)	/* bytes: a path and its error */

/* Writes a message into @why, which has ERRMSG_SIZE bytes. Returns @error. */
__printf(3, 4) int errmsg_set(char *why, int error, const char *fmt, ...);

/* Status notifications to systemd. Only one thread may send them. */

/* Does systemd expect notifications from this process? */
bool sd_notify_is_service(void);

/* Connects now, for a process that is about to drop its privileges. Optional otherwise. */
void sd_notify_connect(void);

/* Sends lines as in sd_notify(3), such as "READY=1". Does nothing outside a systemd service. */
__printf(1, 2) void sd_notify_send(const char *fmt, ...);

/* Gives systemd a copy of @fd, which the service's next start inherits. May block. */
void sd_notify_store(int fd, const char *name);

#endif /* COMMON_UTIL_LOG_H */
