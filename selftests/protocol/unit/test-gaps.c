// SPDX-License-Identifier: GPL-2.0-only
/* A case of core-gaps.c that needs two failures in a row, which the simulator hardly reaches */
#include "host.h"

TEST(gaps_a_notice_that_is_not_stable_is_repeated_after_the_next_join)
{
	join();
	dmring_core_add_ring_event(&c);
	dmring_core_notice_sent(&c);
	c.change.joins = true;
	c.change.record.count = 1;
	c.change.record.host[0] = (struct dmring_next_host){
		.node = c.view.node[0], .inc = c.view.inc[0], .stays = true,
	};
	dmring_core_plan_notice(&c);
	CHECK(c.notice.due);
}
