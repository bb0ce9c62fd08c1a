// SPDX-License-Identifier: GPL-2.0-only
/*
 * Rare orders of a connection's threads, forced with the connection's own lock
 */
#include "ulib/connection/results.h"

#include "helpers.h"

#define JOB_SIZE	16000
#define JOBS_SENT	4	/* so many fit in the input space */

static bool is_retry_due(struct connection *c)
{
	return !left_ms(dmring_queue_due(&c->queue));
}

/* The sleeping thread finds that the daemon has died, but another thread gets the lock first. */
TEST(queued_one_way_calls_wait_for_the_next_daemon)
{
	static const char bulk[JOB_SIZE];
	struct dmring_result *jobs[2 * JOBS_SENT];
	struct connection *c;
	struct echo echo;

	name_daemon();
	start_daemon();
	echo = start_echo(connection(SERVES("s")));
	c = connection_of(connection(.flags = DMRING_SEND_ONLY));

	signal_daemon(SIGSTOP);
	for (int i = 0; i < 2 * JOBS_SENT; i++)
		jobs[i] = dmring_call_begin(&c->r, "s", bulk, sizeof(bulk), 0,
					    DMRING_REQUEST_ONE_WAY, WAIT_MS);

	lock_connection(&c->r);
	signal_daemon(SIGKILL);
	dmring_host_check(c->kernel->s.host);
	ASSERT_TRUE(rig_within(WAIT_MS, is_retry_due(c)));
	dmring_conn_run_queue(c);
	unlock_with(c, 0);

	start_daemon();
	for (int i = 0; i < 2 * JOBS_SENT; i++)
		expect_result(jobs[i], i < JOBS_SENT ? -ECONNRESET : 0, "");
	stop_echo(echo);
}
