// SPDX-License-Identifier: GPL-2.0-only
/* When a gateway reports a crash loop. The clock is a mock, so a test can cover hours. */
#include "dashboard/dashboard.h"
#include "protocol/ring.h"
#include "../../../lib/kself.h"

static gint64 clock_s = 1000;

gint64 g_get_monotonic_time(void)
{
	return clock_s * G_USEC_PER_SEC;
}

/* One snapshot, a second after the last one */
static bool is_looping(unsigned int state, unsigned int restarts)
{
	struct json_object *status = json_object_new_object();
	struct crash_loop loop;
	bool looping;

	clock_s++;
	field_set_number(status, "state", state);
	field_set_number(status, "progress", restarts);
	field_set_text(status, "text",
		       state == OFFER_RESTARTING ? "shop: restarting: exit status 1" : "shop");
	looping = restarts_are_looping(status, "shop", &loop);
	restarts_forget_others();
	json_object_put(status);
	return looping;
}

/* Keeps the state for @seconds, and returns for how many of them the verdict was a loop. */
static unsigned int seconds_looping(unsigned int state, unsigned int restarts, unsigned int seconds)
{
	unsigned int looping = 0;

	while (seconds--)
		looping += is_looping(state, restarts);
	return looping;
}

TEST(restarts_between_snapshots_count)
{
	for (unsigned int restarts = 0; restarts < 3; restarts++)
		CHECK(seconds_looping(OFFER_SERVING, restarts, 5) == 0);
	CHECK(seconds_looping(OFFER_SERVING, 3, 100) == 15);
}

TEST(late_gateway_sees_the_loop)
{
	CHECK(!is_looping(OFFER_SERVING, 7));
	CHECK(is_looping(OFFER_RESTARTING, 8));
	CHECK(seconds_looping(OFFER_SERVING, 8, 100) == 14);
}

TEST(start_time_is_no_recovery)
{
	for (unsigned int restarts = 0; restarts < 6; restarts++) {
		CHECK(seconds_looping(OFFER_STARTING, restarts, 20) == (restarts < 3 ? 0 : 20));
		CHECK(seconds_looping(OFFER_SERVING, restarts, 5) == (restarts < 3 ? 0 : 5));
	}
	CHECK(seconds_looping(OFFER_SERVING, 5, 100) == 9);
}

TEST(rare_crashes_leave_no_verdict)
{
	for (unsigned int restarts = 0; restarts < 6; restarts++) {
		CHECK(seconds_looping(OFFER_STARTING, restarts, 5) == 0);
		CHECK(seconds_looping(OFFER_SERVING, restarts, 3600) == 0);
		/* as "ringctl health", which has only this status */
		CHECK(is_looping(OFFER_RESTARTING, restarts + 1) == (restarts + 1 >= 3));
	}
}

TEST_HARNESS_MAIN
