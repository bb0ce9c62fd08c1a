/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The deadline of a command, and its waits for dmring-host
 *
 * A wait that depends on dmring-host fails when the deadline has passed and the daemon is stopped.
 * A daemon that is only slow is awaited, so that "timeout 0" gets its answer on a busy machine too.
 * A program that sets no deadline waits until the daemon continues.
 */
#ifndef COMMON_CLI_DEADLINE_H
#define COMMON_CLI_DEADLINE_H

#include <stdbool.h>
#include <linux/types.h>

#define HOST_STOPPED	"dmring-host does not answer; is it stopped?"

/* @deadline is from stop_deadline(); a negative one means none. Returns @deadline. */
__s64 deadline_set(__s64 deadline);

/* The time left, for dmring_opts.timeout_ms: at least 1, or -1 without a deadline */
int deadline_timeout_ms(void);

/* Has the deadline passed, and is dmring-host stopped? */
bool deadline_host_timed_out(void);

/*
 * Waits until @fd is readable, for at most @ms unless that is negative, and until
 * deadline_host_timed_out(). Signals do not end the wait. Returns 0, -ETIMEDOUT or another -errno.
 */
int deadline_await_reply(int fd, int ms);

/* Is dmring-host stopped? The first call that finds it so logs that. */
bool deadline_notice_stopped_host(void);

/* The command has failed. If its deadline has passed, this names a stopped daemon as the cause. */
void deadline_explain_failure(void);

#endif /* COMMON_CLI_DEADLINE_H */
