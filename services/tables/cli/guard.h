/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ringctl table lock: the guard, which enforces the deadline; see common/fence/fence.h */
#ifndef CTL_TABLE_GUARD_H
#define CTL_TABLE_GUARD_H

#include <signal.h>
#include <stdbool.h>

/**
 * struct guard_opts - what a guard runs
 * @command: with its arguments
 * @unconfined: without a PID namespace; the guard's death then kills only the command itself
 * @mask: the command's signal mask
 * @signals: blocked in the caller; all but SIGCHLD are forwarded to the command
 */
struct guard_opts {
	char **command;
	bool unconfined;
	sigset_t mask;
	sigset_t signals;
};

/*
 * For a new child process. It reads deadlines from the socket @fd, the first one before it starts
 * the command. Each is a __u64 as in fence_set_deadline(). Returns the exit status.
 */
int guard_run(const struct guard_opts *opts, int fd);

/* The exit status that a shell reports for the result @status of waitpid() */
int guard_exit_status(int status);

#endif /* CTL_TABLE_GUARD_H */
