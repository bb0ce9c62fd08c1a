// SPDX-License-Identifier: GPL-2.0-or-later
/* The option "timeout": waiting for a module, a ring or a daemon that is not there yet */
#include <sys/param.h>

#include <dmring.h>

#include "common/util/log.h"
#include "common/util/signals.h"
#include "args.h"

#define PAUSE_MS	250
#define EXCHANGE_MIN_MS	1000
#define NOTICE_DELAY_NS	2000000000LL

struct retry retry_until(__s64 deadline)
{
	return (struct retry){ .deadline = deadline, .notice = stop_deadline(NOTICE_DELAY_NS) };
}

bool retry_pause(struct retry *r, const char *why)
{
	int left = r->deadline < 0 ? 0 : stop_ms_left(r->deadline);

	if (!left || stop_poll(-1, 0, MIN(left, PAUSE_MS)) || !stop_ms_left(r->deadline))
		return false;
	if (r->notice && !stop_ms_left(r->notice)) {
		log_info("still waiting: %s", why);
		r->notice = 0;
	}
	return true;
}

int retry_exchange_ms(__s64 deadline, int otherwise)
{
	int left = stop_ms_left(deadline);

	if (deadline < 0)
		return otherwise;
	if (left >= EXCHANGE_MIN_MS || dmring_host_stopped(dmring_host()))
		return MAX(left, 1);
	return EXCHANGE_MIN_MS;
}
