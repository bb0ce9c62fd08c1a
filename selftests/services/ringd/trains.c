// SPDX-License-Identifier: GPL-2.0-only
/* The capacity that the meter derives from the arrival times of a train's datagrams */
#include "services/ringd/core/meter.h"
#include "../../lib/kself.h"

#define DATAGRAMS	64
#define PAUSE		(10 * DMRING_NS_PER_MS)

/* Returns the estimate for a link of @rate kbit/s, if a busy CPU adds @pauses to each train. */
static u32 estimate(u32 rate, u32 pauses)
{
	static struct meter m;
	struct meter_path p = { 0 };

	for (u32 train = 1; train <= METER_TRAINS; train++) {
		for (u32 i = 1; i <= DATAGRAMS; i++) {
			m.now += TRAIN_PACKET * 8 * DMRING_NS_PER_MS / rate;
			if (i % 10 == 0 && i / 10 <= pauses)
				m.now += PAUSE;
			path_on_train(&m, &p, train);
		}
		path_end_train(&p);
	}
	return path_rate_in(&p);
}

TEST(a_busy_cpu_makes_no_link_slow)
{
	for (u32 pauses = 0; pauses <= 4; pauses++)
		CHECK(estimate(500000, pauses) > 490000);
}

TEST(a_slow_link_is_measured_beside_a_busy_cpu)
{
	for (u32 pauses = 0; pauses <= 4; pauses++) {
		u32 rate = estimate(10000, pauses);

		CHECK(rate > 9900 && rate < 10100);
	}
}

TEST_HARNESS_MAIN
