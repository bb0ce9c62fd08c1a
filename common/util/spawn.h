/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Starting child processes, and restarting them with back-off */
#ifndef COMMON_UTIL_SPAWN_H
#define COMMON_UTIL_SPAWN_H

#include <limits.h>
#include <stdbool.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <sys/types.h>

/* Exponential back-off between attempts */

/**
 * struct backoff - a delay that doubles with each consecutive failure; times are seconds
 * @min: the first delay
 * @max: the longest delay; equal to @min for a fixed delay
 * @delay: the last result of backoff_next(); 0 initially and after backoff_reset()
 */
struct backoff {
	double min;
	double max;
	double delay;
};

/* Returns the next delay without counting a failure. */
static inline double backoff_peek(const struct backoff *b)
{
	return MIN(MAX(2 * b->delay, b->min), b->max);
}

/* Counts a failure and returns the delay before the next attempt. */
static inline double backoff_next(struct backoff *b)
{
	b->delay = backoff_peek(b);
	return b->delay;
}

static inline void backoff_reset(struct backoff *b)
{
	b->delay = 0;
}

/* Child processes */

#define SPAWN_EXTRA_FD	3
#define SPAWN_NOFILE	1024	/* the usual soft limit of open files, which suits select(2) */

/**
 * struct spawn_opts - how to start a program; only @argv is required
 * @argv: the command; argv[0] is looked up in the caller's PATH
 * @program: the file to execute in place of argv[0], or NULL
 * @env: the environment, or NULL for the caller's; systemd's variables for the caller are removed
 * @notify: "NOTIFY_SOCKET=PATH" if the caller takes the child's notifications, or NULL
 * @death_signal: sent to the child when the calling thread exits
 * @new_session: the child leads a new session and process group
 * @reset_signals: no signal is blocked or ignored; otherwise the child inherits both settings
 * @reset_priority: as spawn_reset_priority(), for a program that is not part of dmring
 * @dir: the working directory, or NULL for the caller's
 * @output_fd: becomes stdout and stderr; 0 keeps the caller's
 * @extra_fd: becomes SPAWN_EXTRA_FD; 0 for none
 * @nofile: RLIMIT_NOFILE, or NULL for the caller's
 *
 * The child's stdin is /dev/null. All other descriptors are closed.
 */
struct spawn_opts {
	char *const *argv;
	const char *program;
	char *const *env;
	char *notify;
	int death_signal;
	bool new_session;
	bool reset_signals;
	bool reset_priority;
	const char *dir;
	int output_fd;
	int extra_fd;
	const struct rlimit *nofile;
};

/* Returns the child's pid, or -1 with errno set. A failed exec is such an error. */
pid_t spawn_program(const struct spawn_opts *opts);

/*
 * Gives up the caller's preferential treatment: a real-time policy, a negative nice value and a
 * negative OOM score adjustment. Returns false with errno set on failure.
 */
bool spawn_reset_priority(void);

/* Like fork(), but the child receives @death_signal when the calling thread exits. */
pid_t spawn_fork(int death_signal);

/*
 * Looks for the dmring program @name that was installed or built with the running one. Returns
 * @path, filled in, or @name if there is no such program. Either is suitable as argv[0].
 */
char *spawn_find_program(char *name, char path[PATH_MAX]);

/**
 * struct spawn_child - a child that is restarted by polling, without an event loop library
 * @backoff: the minimum time between two starts; reset by a run of @backoff.max or longer
 * @pid: 0 while the child is not running
 * @started: time of the last start, in seconds of CLOCK_MONOTONIC
 *
 * Initialise @backoff and zero the rest.
 */
struct spawn_child {
	struct backoff backoff;
	pid_t pid;
	double started;
};

/* Records the result of spawn_program() or spawn_fork(). Preserves errno. */
void spawn_child_started(struct spawn_child *child, pid_t pid);

/*
 * Starts the dmring program argv[0], which gets SIGTERM when the calling thread exits. Unlike
 * spawn_program(), it does not wait until the program has been read from the disk. Logs errors.
 */
void spawn_child_start(struct spawn_child *child, char *const *argv);

/* Returns true, once, if the child has exited. @status is for waitpid() and may be NULL. */
bool spawn_child_reap(struct spawn_child *child, int *status);

/* Returns the seconds until a child that is not running may be started, or 0. */
double spawn_child_delay(const struct spawn_child *child);

#endif /* COMMON_UTIL_SPAWN_H */
