// SPDX-License-Identifier: GPL-2.0-or-later
/* Regular checks that the clients of streams and connections still have access */
#include "forward/forward.h"
#include "httpd/httpd.h"
#include "redis/redis.h"
#include "master.h"
#include "recheck.h"

#define RECHECK_S	1

static bool is_retired;

static void recheck(void)
{
	struct rules current;

	if (is_retired && master_read_rules(&current))
		rules_compare(&current);

	httpd_recheck();
	tunnel_recheck();
	redis_recheck();
}

static void on_timer(struct ev_loop *loop, struct ev_timer *w, int events)
{
	recheck();
}

/* A manager's private gateway is never replaced, and its token makes the ring's mode irrelevant. */
void recheck_start(void)
{
	static struct ev_timer timer;

	if (ringapp_opts.private_gateway && ringapp_opts.token)
		return;

	ev_timer_init(&timer, on_timer, RECHECK_S, RECHECK_S);
	ev_timer_start(EV_DEFAULT, &timer);
}

void recheck_as_retired(void)
{
	is_retired = true;
	recheck();
}
