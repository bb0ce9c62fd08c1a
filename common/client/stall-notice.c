// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A notice on stderr that explains why a command is waiting for a ring
 */
#include <stdio.h>
#include <string.h>

#include <dmring.h>

#include "common/cli/deadline.h"
#include "common/netlink/format.h"
#include "common/netlink/ring-list.h"
#include "common/util/log.h"
#include "common/util/signals.h"
#include "attach.h"

#define DELAY_NS	2000000000LL

static struct {
	const char *ring;	/* NULL once the notice was printed */
	const char *name;	/* the same name, never cleared */
	__s64 until;		/* when the notice is due; 0: the next wait starts the delay */
} wait;

void stall_notice_begin(const char *ring)
{
	wait.name = ring;
	stall_notice_reset();
}

void stall_notice_reset(void)
{
	wait.ring = wait.name;
	wait.until = 0;
}

int stall_notice_ms(int ms)
{
	int left;

	if (!wait.ring)
		return ms;
	if (!wait.until)
		wait.until = stop_deadline(DELAY_NS);
	left = stop_ms_left(wait.until);
	return left < ms ? left : ms;
}

/* After a send has timed out, the library's message ends with the cause, if that is known. */
static const char *cause_of_timeout(void)
{
	const char *colon = strstr(dmring_why(), ": ");

	return colon ? colon + 2 : "earlier messages are still waiting; see \"ringctl health\"";
}

void stall_notice_check(bool sending)
{
	const char *ring = wait.ring;
	struct ring_health now;
	char cause[256];

	if (!ring || stall_notice_ms(INT_MAX))
		return;
	wait.ring = NULL;

	/* The next calls may replace the library's message. */
	snprintf(cause, sizeof(cause), "%s", cause_of_timeout());
	if (deadline_notice_stopped_host() || rings_get_state(NULL, ring, &now))
		return;
	if (now.why[0])
		log_info("ring \"%s\" is %s: %s", ring,
			 text_word(WORDS_RING, names_state[now.state]), now.why);
	else if (sending)
		log_info("ring \"%s\" is full: %s", ring, cause);
}

void stall_notice_now(void)
{
	wait.until = 1;
	stall_notice_check(false);
}
