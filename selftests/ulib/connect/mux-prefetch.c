// SPDX-License-Identifier: GPL-2.0-only
/*
 * How many jobs a multiplexer takes in advance. It runs several at once, so prefetch.c does not
 * apply. The tests use a daemon, because no server is fast in an emulated guest.
 */
#include <sys/wait.h>

#include <dmring_mux.h>

#include "helpers.h"

#define PLACES		16
#define JOBS		100
#define ROUNDS		2000	/* a busy machine makes a fast server slow for a while */

static struct dmring *client;
static struct dmring_mux *mux;

static void start(size_t max_requests)
{
	client = connection();
	ASSERT_OK(dmring_mux_open(&mux, ring, NULL));
	ASSERT_OK(dmring_mux_offer_with(mux, "s", max_requests));
}

/* The flush returns when the ring has taken the jobs. */
static void send_jobs(void)
{
	for (int i = 0; i < JOBS; i++)
		ASSERT_OK(dmring_call_queue(client, "s", "", 0, 0, DMRING_REQUEST_ONE_WAY, -1));
	ASSERT_OK(dmring_flush(client, WAIT_MS));
}

/* Start all the jobs that the multiplexer has now. Returns their number. */
static int start_jobs(__u64 ids[PLACES])
{
	const struct dmring_mux_record *record;
	struct dmring_mux_batch batch;
	int count = 0, ret;

	do {
		ret = dmring_mux_read(mux, &batch);
		ASSERT_GE(ret, 0);

		for (size_t at = 0; at < batch.size; at += record->size) {
			record = batch.records + at;
			if (record->type != DMRING_MUX_REQUEST)
				continue;

			ASSERT_LT(count, PLACES);
			ids[count++] = record->id;
		}
	} while (ret);
	return count;
}

static void do_jobs(int left)
{
	__u64 ids[PLACES];

	while (left) {
		int count;

		ASSERT_EQ(POLLIN, poll_events(dmring_mux_fd(mux), POLLIN, WAIT_MS));
		count = start_jobs(ids);
		for (int i = 0; i < count; i++)
			ASSERT_OK(dmring_mux_reply(mux, ids[i], "", 0, NULL));

		ASSERT_LE(count, left);
		left -= count;
	}
}

static void do_rounds(int rounds)
{
	while (rounds--) {
		send_jobs();
		do_jobs(JOBS);
	}
}

/* Returns how many jobs of a new queue a worker that starts later cannot get. */
static int count_taken(void)
{
	struct dmring *late;
	int taken = JOBS;

	send_jobs();
	late = connection(SERVES("s"));
	do {
		publish(late, "nobody", "");
	} while (!next_within(late, 0) && taken--);
	ASSERT_OK(dmring_detach(late));

	do_jobs(taken);
	return taken;
}

/* The check takes so long that the prefetch may have ended. */
static void start_prefetching(void)
{
	int rounds = 0;

	start(0);
	do {
		ASSERT_GT(ROUNDS, rounds++);
		do_rounds(2);
	} while (count_taken() < JOBS);
	do_rounds(5);
}

/* Fill all places with jobs that never end. */
static void hang(void)
{
	__u64 ids[PLACES];
	int count = 0;

	send_jobs();
	while (count < PLACES) {
		ASSERT_EQ(POLLIN, poll_events(dmring_mux_fd(mux), POLLIN, WAIT_MS));
		count += start_jobs(ids);
	}
	ASSERT_EQ(PLACES, count);
}

static void expect_the_unstarted_jobs(void)
{
	struct dmring *other = connection(SERVES("s"));

	for (int i = PLACES; i < JOBS; i++)
		expect_next(other, DMRING_REC_REQUEST, "");

	publish(other, "nobody", "");
	EXPECT_EQ(-ETIMEDOUT, next_within(other, 0));
}

TEST(a_free_worker_gets_the_jobs_that_a_hung_multiplexer_has_prefetched)
{
	name_daemon();
	start_daemon();

	start_prefetching();
	hang();
	expect_the_unstarted_jobs();
}

TEST(a_multiplexer_that_dies_loses_only_its_running_jobs)
{
	pid_t worker;
	int status;

	name_daemon();
	start_daemon();

	worker = fork();
	ASSERT_GE(worker, 0);
	if (!worker) {
		start_prefetching();
		hang();
		raise(SIGKILL);
	}

	ASSERT_EQ(worker, waitpid(worker, &status, 0));
	ASSERT_EQ(SIGKILL, WTERMSIG(status));
	expect_the_unstarted_jobs();
}

TEST(a_fast_multiplexer_keeps_the_limit_of_its_service)
{
	name_daemon();
	start_daemon();

	start(3);
	do_rounds(10);
	EXPECT_EQ(3, count_taken());
}
