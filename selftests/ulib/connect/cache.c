// SPDX-License-Identifier: GPL-2.0-only
/*
 * The functions of examples/cache.c, with threads and without a daemon
 *
 * A value's file can be a FIFO, which holds a get() between its lookup and its store.
 */
#define main		cache_main
#define ring		cache_ring
#include "examples/cache.c"
#undef main
#undef ring

#include <fcntl.h>

#include "helpers.h"

static char source_dir[PATH_MAX], values_dir[] = "/tmp/cache-XXXXXX";

static void start_cache(void)
{
	ASSERT_NE(NULL, getcwd(source_dir, sizeof(source_dir)));
	ASSERT_NE(NULL, mkdtemp(values_dir));
	ASSERT_EQ(0, chdir(values_dir));
	epoll = epoll_create1(0);
	subscribe(ring);
}

static void await_quorum(void)
{
	ASSERT_TRUE(rig_within(WAIT_MS, !dmring_quorum_get(cache_ring, NULL)));
}

static void expect_value(const char *expected)
{
	char value[VALUE_SIZE];

	get("k", value);
	ASSERT_STREQ(expected, value);
}

/* A change without an invalidation shows whether the cache is in use. */
static void expect_cached(const char *expected)
{
	expect_value(expected);
	write_value("k", "unannounced");
	expect_value(expected);
}

static void *get_old_value(void *unused)
{
	char value[VALUE_SIZE];

	get("k", value);
	CHECK(!strcmp(value, "old"));
	return NULL;
}

static void overlap_a_get_with(void (*change)(void))
{
	pthread_t getter;
	int fifo;

	name_daemon();
	start_daemon();
	start_cache();
	await_quorum();
	ASSERT_EQ(0, mkfifo("k", 0600));
	ASSERT_EQ(0, pthread_create(&getter, NULL, get_old_value, NULL));
	fifo = open("k", O_WRONLY);

	change();
	ASSERT_EQ(3, write(fifo, "old", 3));
	close(fifo);
	ASSERT_EQ(0, pthread_join(getter, NULL));
	expect_cached("new");
}

static void set_here(void)
{
	set("k", "new");
}

static void set_elsewhere(void)
{
	write_value("k", "new");
	publish(attach(DMRING_SEND_ONLY), TOPIC, "k");
	read_ring();
}

TEST(the_cache_keeps_no_value_that_a_thread_has_replaced_meanwhile)
{
	overlap_a_get_with(set_here);
}

TEST(the_cache_keeps_no_value_that_a_process_has_replaced_meanwhile)
{
	overlap_a_get_with(set_elsewhere);
}

static void expect_bypass(void)
{
	EXPECT_FALSE(set("k", "first"));
	expect_value("first");
	write_value("k", "second");
	expect_value("second");
}

TEST(the_cache_is_bypassed_without_a_daemon_and_emptied_afterwards)
{
	name_daemon();
	start_cache();

	for (int outage = 1; outage <= 2; outage++) {
		expect_bypass();
		write_value("k", "third");

		ASSERT_EQ(0, chdir(source_dir));
		start_daemon();
		ASSERT_EQ(0, chdir(values_dir));
		await_quorum();
		expect_cached("third");

		signal_daemon(SIGKILL);
		expect_value("unannounced");
	}
}
