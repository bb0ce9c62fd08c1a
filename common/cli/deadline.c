// SPDX-License-Identifier: GPL-2.0-or-later
/* The deadline of a command, and its waits for dmring-host */
#include <errno.h>
#include <poll.h>
#include <stdatomic.h>
#include <sys/param.h>

#include <dmring.h>

#include "common/util/log.h"
#include "common/util/nanoseconds.h"
#include "common/util/signals.h"
#include "deadline.h"

#define CHECK_MS	20	/* between checks whether the daemon is stopped */

static atomic_llong command_deadline = -1;

__s64 deadline_set(__s64 deadline)
{
	command_deadline = deadline;
	return deadline;
}

int deadline_timeout_ms(void)
{
	__s64 deadline = command_deadline;

	return deadline < 0 ? -1 : stop_ms_left(deadline) ?: 1;
}

bool deadline_host_timed_out(void)
{
	return !stop_ms_left(command_deadline) && dmring_host_stopped(dmring_host());
}

int deadline_await_reply(int fd, int ms)
{
	__s64 limit = stop_deadline(ms * NS_PER_MS);
	struct pollfd reply = { .fd = fd, .events = POLLIN };
	int ready;

	do {
		int check_ms = stop_ms_left(command_deadline), limit_ms = stop_ms_left(limit);

		ready = poll(&reply, 1, MIN(MAX(check_ms, CHECK_MS), limit_ms));
		if (ready > 0)
			return 0;
		if (ready < 0 && errno != EINTR)
			return -errno;
	} while (stop_ms_left(limit) && !deadline_host_timed_out());

	/* The reply may have arrived during the check. */
	return poll(&reply, 1, 0) > 0 ? 0 : -ETIMEDOUT;
}

bool deadline_notice_stopped_host(void)
{
	static bool is_logged;

	if (!dmring_host_stopped(dmring_host()))
		return false;

	if (!is_logged)
		log_info("dmring-host does not answer; continue it (kill -CONT), or restart it");
	is_logged = true;
	return true;
}

void deadline_explain_failure(void)
{
	if (!stop_ms_left(command_deadline))
		deadline_notice_stopped_host();
}
