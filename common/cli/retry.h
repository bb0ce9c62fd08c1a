/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The option "timeout": waiting for a module, a ring or a daemon that is not there yet
 *
 *	struct retry r = retry_until(deadline);
 *
 *	do
 *		err = attempt();
 *	while (is_missing(err) && retry_pause(&r, message));
 */
#ifndef COMMON_CLI_RETRY_H
#define COMMON_CLI_RETRY_H

#include <stdbool.h>
#include <linux/types.h>

/**
 * struct retry - a series of attempts
 * @deadline: from stop_deadline(); negative if the command has no "timeout" and fails at once
 * @notice: when the reason for the wait is logged; 0 afterwards
 */
struct retry {
	__s64 deadline;
	__s64 notice;
};

struct retry retry_until(__s64 deadline);

/*
 * Pauses after an attempt that failed with the message @why. Returns false after the deadline or a
 * signal; the caller then reports the failure.
 */
bool retry_pause(struct retry *r, const char *why);

/*
 * The timeout in ms for one exchange with another process: the time until @deadline, or @otherwise
 * if there is none. It is at least a second, so that "timeout 0" still gets one answer.
 */
int retry_exchange_ms(__s64 deadline, int otherwise);

#endif /* COMMON_CLI_RETRY_H */
