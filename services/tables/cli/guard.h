/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Process control for "ringctl table lock": the guard that enforces the deadline, and the reaper */
#ifndef TABLES_CLI_GUARD_H
#define TABLES_CLI_GUARD_H

#include <signal.h>
#include <stdbool.h>

/**
 * struct guard_opts - what a guard runs
 * @command: the command and its arguments
 * @unconfined: use no PID namespace; the guard's death then kills only the command itself
 * @mask: the command's signal mask
 * @signals: the signals that the caller has blocked; all but SIGCHLD are forwarded to the command
 */
struct guard_opts {
	char **command;
	bool unconfined;
	sigset_t mask;
	sigset_t signals;
};

/*
 * Runs the guard in a new child process. It reads deadlines from the socket @fd, the first one
 * before it starts the command. Each is a __u64 as in fence_set_deadline(). Returns the exit
 * status.
 */
int guard_run(const struct guard_opts *opts, int fd);

/* The exit status that a shell reports for the result @status of waitpid() */
int guard_exit_status(int status);

/* Makes this process adopt orphaned descendants. Returns an enum exit_status. */
int reaper_start(void);

/* Kills all descendants, except children from before reaper_start(), and waits until they end. */
void reaper_kill_all(void);

#endif /* TABLES_CLI_GUARD_H */
