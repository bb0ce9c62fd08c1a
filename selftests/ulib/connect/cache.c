// SPDX-License-Identifier: GPL-2.0-only
/*
 * <dmring_cache.h> on one host, with a daemon of its own. Two caches stand for two processes.
 */
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <linux/filter.h>
#include <linux/seccomp.h>

#include <dmring_cache.h>
#include <dmring_testing.h>

#include "helpers.h"

#define HIT		DMRING_CACHE_HIT
#define LOAD		DMRING_CACHE_LOAD
#define JOIN		DMRING_CACHE_JOIN
#define BYPASS		DMRING_CACHE_BYPASS
#define SECOND		1000000000LL

#define open_cache(...)	open_with((struct dmring_cache_opts){ __VA_ARGS__ })

static const struct dmring_opts private_ring = {
	.size = sizeof(private_ring), .scope = DMRING_PROCESS,
};

static struct dmring_cache *open_with(struct dmring_cache_opts opts)
{
	struct dmring_cache *cache;

	opts.size = sizeof(opts);
	ASSERT_OK(dmring_cache_open(&cache, ring, "t", 1, &opts));
	return cache;
}

static void start(void)
{
	name_daemon();
	start_daemon();
}

static int look_up(struct dmring_cache *cache, const char *key, struct dmring_cache_lookup *l)
{
	int ret;

	while ((ret = dmring_cache_lookup(cache, key, strlen(key), l)) == DMRING_CACHE_WAIT)
		usleep(l->wait_ms * 1000);
	return ret;
}

static int get_at(struct dmring_cache *cache, const char *key, __u64 now_ns)
{
	struct dmring_cache_lookup l = { .now_ns = now_ns };
	int ret = look_up(cache, key, &l);

	if (ret == LOAD)
		dmring_cache_finish(cache, l.slot, l.load, true);
	return ret;
}

static int get(struct dmring_cache *cache, const char *key)
{
	return get_at(cache, key, 0);
}

/* An overloaded machine can cause a bypass while many messages are applied. */
static int get_trusted(struct dmring_cache *cache, const char *key)
{
	int ret;

	ASSERT_TRUE(rig_within(WAIT_MS, (ret = get(cache, key)) != BYPASS));
	return ret;
}

static void fill(struct dmring_cache *cache, const char *key)
{
	ASSERT_TRUE(rig_within(WAIT_MS, get(cache, key) == HIT));
}

static void invalidate(struct dmring_cache *cache, const char *key)
{
	ASSERT_OK(dmring_cache_invalidate(cache, key, strlen(key), WAIT_MS));
}

static struct dmring_cache_stats stats_of(struct dmring_cache *cache)
{
	struct dmring_cache_stats stats;

	dmring_cache_stats_get(cache, &stats);
	return stats;
}

static void expect_notice(struct dmring_cache *cache, const char *part)
{
	char text[DMRING_CACHE_NOTICE_SIZE];

	ASSERT_EQ(1, dmring_cache_notice(cache, text));
	EXPECT_NE(NULL, strstr(text, part)) TH_LOG("%s", text);
}

static void expect_invalidations(const struct dmring_opts *opts)
{
	struct dmring_cache *a = open_cache(.connection = opts);
	struct dmring_cache *b = open_cache(.connection = opts);

	EXPECT_EQ(LOAD, get(a, "k"));
	EXPECT_EQ(LOAD, get(b, "k"));
	EXPECT_EQ(LOAD, get(b, "kept"));
	EXPECT_EQ(HIT, get(b, "k"));

	invalidate(a, "k");
	EXPECT_EQ(LOAD, get(a, "k"));
	EXPECT_EQ(LOAD, get(b, "k"));
	EXPECT_EQ(HIT, get(b, "kept"));

	invalidate(a, "");
	EXPECT_EQ(LOAD, get(b, "kept"));
	EXPECT_EQ(1, stats_of(b).entries);
	dmring_cache_free(a);
	dmring_cache_free(b);
}

TEST(an_invalidation_reaches_all_caches_on_both_kinds_of_ring)
{
	start();
	expect_invalidations(NULL);
	expect_invalidations(&private_ring);
}

TEST(the_messages_of_a_cache_are_those_of_release_1_4)
{
	static char key[DMRING_CACHE_KEY_MAX + 60];
	struct dmring_cache *cache;
	struct dmring *r;

	start();
	cache = open_cache();
	r = connection(.flags = DMRING_NO_ECHO);
	ASSERT_OK(dmring_subscribe(r, "t", 1, 0));

	/* The second hash needs a further block for its padding. */
	invalidate(cache, memset(key, 'x', DMRING_CACHE_KEY_MAX));
	expect_next(r, DMRING_REC_DATA, key);
	invalidate(cache, memset(key, 'x', DMRING_CACHE_KEY_MAX + 1));
	expect_next(r, DMRING_REC_DATA,
		    "c6d8e9905300876046729949cc95c2385221270d389176f7234fe7ac00c4e430");
	invalidate(cache, memset(key, 'x', DMRING_CACHE_KEY_MAX + 56));
	expect_next(r, DMRING_REC_DATA,
		    "d6fbc24ba1f21bf99f9d37fa4b26cdd99412fdebb39351ab01b03732009f6df3");

	fill(cache, "k");
	ASSERT_OK(dmring_publish_wait(r, "t", 1, "k", sizeof("k"), WAIT_MS));
	ASSERT_OK(dmring_flush(r, WAIT_MS));
	EXPECT_EQ(LOAD, get(cache, "k"));
}

static void expect_stale_load(struct dmring_cache *cache, struct dmring_cache *writer,
			      const char *key, const char *invalidated)
{
	struct dmring_cache_lookup early = { }, late = { };

	ASSERT_EQ(LOAD, look_up(cache, key, &early));
	invalidate(writer, invalidated);
	ASSERT_EQ(LOAD, look_up(cache, key, &late));
	EXPECT_NE(early.slot, late.slot);

	dmring_cache_finish(cache, late.slot, late.load, false);
	dmring_cache_finish(cache, early.slot, early.load, true);
	EXPECT_EQ(LOAD, get(cache, key));
}

TEST(a_load_that_overlaps_an_invalidation_is_neither_joined_nor_stored)
{
	struct dmring_cache *a, *b;

	start();
	a = open_cache();
	b = open_cache();
	expect_stale_load(a, b, "other process", "other process");
	expect_stale_load(a, a, "own process", "own process");
	expect_stale_load(a, b, "all keys", "");
}

TEST(lookups_join_a_load_of_a_cache_until_its_ttl_has_passed)
{
	struct dmring_cache_lookup first = { .now_ns = SECOND }, second = first;
	struct dmring_cache_lookup late = { .now_ns = 3 * SECOND };
	struct dmring_cache *cache;

	start();
	cache = open_cache(.ttl_ns = 2 * SECOND);
	ASSERT_EQ(LOAD, look_up(cache, "k", &first));
	ASSERT_EQ(JOIN, look_up(cache, "k", &second));
	EXPECT_EQ(first.slot, second.slot);
	EXPECT_LE(second.wait_ms, 2000);

	second.flags = DMRING_CACHE_RELOAD;
	ASSERT_EQ(LOAD, look_up(cache, "k", &second));
	ASSERT_EQ(LOAD, look_up(cache, "k", &late));
	dmring_cache_finish(cache, late.slot, late.load, true);
	dmring_cache_finish(cache, first.slot, first.load, true);
	dmring_cache_finish(cache, first.slot, first.load, false);
	dmring_cache_finish(cache, second.slot, second.load, false);

	EXPECT_EQ(0, stats_of(cache).hits);
	EXPECT_EQ(3, stats_of(cache).misses);
	EXPECT_EQ(1, stats_of(cache).entries);
	EXPECT_EQ(HIT, get_at(cache, "k", 3 * SECOND - 1));
	EXPECT_EQ(LOAD, get_at(cache, "k", 3 * SECOND));
	EXPECT_EQ(LOAD, get_at(cache, "k", 2 * SECOND));
}

TEST(a_cache_evicts_the_least_recent_entry_and_reuses_its_slot)
{
	struct dmring_cache *cache;
	__u32 slots[200];

	start();
	cache = open_cache(.max_entries = 100);
	fill(cache, "hot");
	for (int i = 0; i < 1000; i++) {
		struct dmring_cache_lookup l = { };
		char key[32];

		sprintf(key, "a rather long key %d", i);
		ASSERT_EQ(LOAD, look_up(cache, key, &l));
		ASSERT_LE(l.slot, 100);
		ASSERT_EQ(i < 99 ? 0 : DMRING_CACHE_COLLECT,
			  dmring_cache_finish(cache, l.slot, l.load, true));
		ASSERT_EQ(HIT, get(cache, "hot"));
	}

	EXPECT_EQ(HIT, get(cache, "a rather long key 901"));
	EXPECT_EQ(LOAD, get(cache, "a rather long key 900"));
	dmring_cache_close(cache);
	EXPECT_EQ(101, dmring_cache_collect(cache, slots, 200));
	EXPECT_EQ(0, dmring_cache_collect(cache, slots, 200));
}

/* More than the log and the cache's backlog hold */
static void flood(struct dmring *r, const char *topic)
{
	static char data[1000];

	memset(data, 'x', sizeof(data));
	for (int i = 0; i < 40000; i++)
		ASSERT_OK(dmring_publish_with(r, topic, topic ? strlen(topic) : 0, data,
					      sizeof(data), WAIT_MS, NULL));
	ASSERT_OK(dmring_flush(r, WAIT_MS));
}

static void expect_no_effect(const struct dmring_opts *opts)
{
	struct dmring *r = connection(.flags = DMRING_SEND_ONLY, .scope = opts ? opts->scope : 0);
	struct dmring_cache *cache = open_cache(.connection = opts);
	struct dmring_cache_lookup l = { };

	fill(cache, "k");
	flood(r, NULL);
	flood(r, "other");
	EXPECT_EQ(HIT, dmring_cache_lookup(cache, "k", 1, &l));

	publish(r, "t", "k");
	ASSERT_OK(dmring_flush(r, WAIT_MS));
	EXPECT_EQ(LOAD, get(cache, "k"));
}

TEST(unrelated_messages_do_not_affect_a_cache)
{
	start();
	expect_no_effect(NULL);
	expect_no_effect(&private_ring);
}

TEST(a_cache_skips_to_the_end_after_a_gap)
{
	struct dmring_cache_lookup l = { };
	struct dmring_cache *cache;
	struct dmring *r;

	start();
	cache = open_cache();
	fill(cache, "k");
	r = connection(.flags = DMRING_SEND_ONLY);
	for (int i = 0; i < 400000; i++)
		ASSERT_OK(dmring_publish_wait(r, "t", 1, "other", 5, WAIT_MS));
	ASSERT_OK(dmring_flush(r, WAIT_MS));

	/* One call cannot read all that the log still has. */
	ASSERT_EQ(LOAD, dmring_cache_lookup(cache, "k", 1, &l));
	dmring_cache_finish(cache, l.slot, l.load, true);
	EXPECT_EQ(HIT, get(cache, "k"));
	invalidate(open_cache(), "k");
	EXPECT_EQ(LOAD, get(cache, "k"));
}

TEST(a_cache_applies_many_invalidations_in_steps)
{
	struct dmring_cache_lookup l = { };
	struct dmring_cache *cache, *writer;
	__u64 number;

	start();
	cache = open_cache();
	writer = open_cache();
	fill(cache, "k");
	fill(cache, "kept");
	for (int i = 0; i < 5000; i++)
		ASSERT_OK(dmring_cache_invalidate_start(writer, "other", 5, &number));
	invalidate(writer, "k");

	EXPECT_EQ(DMRING_CACHE_WAIT, dmring_cache_lookup(cache, "k", 1, &l));
	EXPECT_EQ(LOAD, get_trusted(cache, "k"));
	EXPECT_EQ(HIT, get(cache, "kept"));
}

TEST(a_cache_is_bypassed_without_a_daemon_and_is_empty_afterwards)
{
	struct dmring_cache *cache;

	name_daemon();
	cache = open_cache();
	for (int outage = 1; outage <= 2; outage++) {
		EXPECT_EQ(BYPASS, get(cache, "k"));
		EXPECT_EQ(0, stats_of(cache).entries);
		expect_notice(cache, "is bypassed: ");
		EXPECT_EQ(-ETIMEDOUT, dmring_cache_invalidate(cache, "other", 5, 10));

		start_daemon();
		ASSERT_OK(dmring_cache_wait(cache, 0, WAIT_MS));
		EXPECT_EQ(LOAD, get_trusted(cache, "k"));
		EXPECT_EQ(HIT, get(cache, "k"));
		expect_notice(cache, "is in use again");
		signal_daemon(SIGKILL);
	}
}

TEST(an_invalidation_outlasts_its_timeout_and_its_descriptor_reports_the_end)
{
	struct dmring_cache *a, *b;
	__u64 number;
	int fd;

	start();
	a = open_cache();
	b = open_cache();
	fill(b, "k");
	fd = dmring_cache_fd(a);

	signal_daemon(SIGSTOP);
	ASSERT_OK(dmring_cache_invalidate_start(a, "k", 1, &number));
	EXPECT_EQ(-ETIMEDOUT, dmring_cache_wait(a, number, 100));
	EXPECT_NE(NULL, strstr(dmring_why(), "other processes may keep the old value"));
	EXPECT_EQ(0, poll_events(fd, POLLIN, 0));

	signal_daemon(SIGCONT);
	EXPECT_EQ(POLLIN, poll_events(fd, POLLIN, WAIT_MS));
	EXPECT_EQ(0, dmring_cache_wait(a, number, 0));
	EXPECT_EQ(LOAD, get(b, "k"));
}

TEST(a_gap_empties_a_cache_and_a_lost_invalidation_is_repeated)
{
	struct dmring_cache *cache;
	struct dmring *r;

	name_daemon();
	cache = open_cache(.connection = &private_ring);
	fill(cache, "k");
	ASSERT_OK(dmring_inject(ring, DMRING_FAULT_GAP));
	EXPECT_EQ(LOAD, get(cache, "k"));

	r = connection(.scope = DMRING_PROCESS);
	ASSERT_OK(dmring_subscribe(r, "t", 1, 0));
	ASSERT_OK(dmring_inject(ring, DMRING_FAULT_LOST_MESSAGE));
	invalidate(cache, "k");
	EXPECT_EQ(-EOVERFLOW, next_within(r, 0));
	expect_next(r, DMRING_REC_DATA, "k");
}

TEST(closing_a_cache_ends_its_invalidations)
{
	struct dmring_cache *cache;
	__u64 number;

	name_daemon();
	cache = open_cache();
	ASSERT_OK(dmring_cache_invalidate_start(cache, "k", 1, &number));
	EXPECT_EQ(-EINVAL, dmring_cache_wait(cache, number + 1, 0));

	dmring_cache_close(cache);
	EXPECT_EQ(-ENOTCONN, dmring_cache_wait(cache, number, WAIT_MS));
	EXPECT_EQ(-ENOTCONN, dmring_cache_invalidate(cache, "k", 1, WAIT_MS));
	EXPECT_EQ(-ENOTCONN, get(cache, "k"));
	dmring_cache_free(cache);
}

TEST(a_cache_reports_bad_arguments_and_final_errors)
{
	const struct dmring_opts flags = { .size = sizeof(flags), .flags = DMRING_SEND_ONLY };
	struct dmring_cache_opts opts = { .size = sizeof(opts), .connection = &flags };
	static const char topic[DMRING_TOPIC_MAX + 1];
	struct dmring_cache *cache;

	start();
	EXPECT_EQ(-EINVAL, dmring_cache_open(&cache, ring, "t", 1, &opts));
	EXPECT_EQ(-EINVAL, dmring_cache_open(&cache, "", "t", 1, NULL));
	EXPECT_EQ(-EINVAL, dmring_cache_open(&cache, ring, "", 0, NULL));
	EXPECT_EQ(-ENAMETOOLONG, dmring_cache_open(&cache, ring, topic, sizeof(topic), NULL));

	ASSERT_OK(dmring_cache_open(&cache, "a name that is too long for a ring", "t", 1, NULL));
	EXPECT_EQ(BYPASS, get(cache, "k"));
	expect_notice(cache, "too long");
	EXPECT_EQ(-ENAMETOOLONG, dmring_cache_invalidate(cache, "k", 1, WAIT_MS));
	dmring_cache_free(cache);
}

static void expect_success_of(pid_t child)
{
	int status;

	ASSERT_EQ(child, waitpid(child, &status, 0));
	EXPECT_EQ(0, status);
}

TEST(a_child_starts_with_an_empty_cache)
{
	struct dmring_cache_lookup inherited = { }, own = { };
	struct dmring_cache *cache;
	pid_t child;

	start();
	cache = open_cache();
	ASSERT_EQ(LOAD, look_up(cache, "loading", &inherited));
	fill(cache, "k");

	child = fork();
	if (!child) {
		CHECK(look_up(cache, "k", &own) == LOAD && own.slot == inherited.slot);
		dmring_cache_finish(cache, inherited.slot, inherited.load, true);
		CHECK(!stats_of(cache).entries && !stats_of(cache).hits);
		_exit(-dmring_cache_invalidate(cache, "k", 1, WAIT_MS));
	}

	expect_success_of(child);
	EXPECT_EQ(LOAD, get(cache, "k"));
}

/* For this thread only. The clocks may need system calls on an emulated machine. */
static void forbid_system_calls(void)
{
	struct sock_filter rules[] = {
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
		BPF_JUMP(BPF_JMP | BPF_JEQ, SYS_exit_group, 3, 0),
		BPF_JUMP(BPF_JMP | BPF_JEQ, SYS_clock_gettime, 2, 0),
		/* The connection's own thread may have its lock. */
		BPF_JUMP(BPF_JMP | BPF_JEQ, SYS_futex, 1, 0),
		BPF_STMT(BPF_RET, SECCOMP_RET_KILL_PROCESS),
		BPF_STMT(BPF_RET, SECCOMP_RET_ALLOW),
	};
	struct sock_fprog program = { sizeof(rules) / sizeof(*rules), rules };

	CHECK(!prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0));
	CHECK(!prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program));
}

TEST(a_hit_makes_no_system_call)
{
	struct dmring_cache *cache;
	pid_t child;

	start();
	cache = open_cache();
	child = fork();
	if (!child) {
		int hits = 0;

		fill(cache, "k");
		forbid_system_calls();
		while (hits < 200000 && get(cache, "k") == HIT)
			hits++;
		syscall(SYS_exit_group, hits != 200000);
	}
	expect_success_of(child);
}
