// SPDX-License-Identifier: GPL-2.0-only
/*
 * Members return all that they have taken. These tests compare areas and descriptors. Smaller leaks
 * fail the suite at its end, when the module or the daemon finds a charge that is left.
 *
 *	the test: a ring --> processes in turn, each with pairs of members that use every feature
 */
#include <glob.h>
#include <sys/mman.h>

#include "../lib/fixture.h"

#define PAIRS		10	/* in one process */
#define LARGE		(100 << 10)

static char payload[LARGE];

/* What the module or the daemon holds */
struct level {
	size_t bytes;
	size_t descriptors;
};

/* Adds up the address ranges that begin those lines of the file that contain @word. */
static size_t sum_ranges(const char *path, const char *word)
{
	FILE *file = fopen(path, "r");
	size_t from, to, size, sum = 0;
	char line[512];

	ASSERT_NE(NULL, file);
	while (fgets(line, sizeof(line), file)) {
		/* The kernel hides its addresses, and gives the size. */
		if (strstr(line, word) && sscanf(line, "%*s %zu", &size) == 1)
			sum += size;
		else if (strstr(line, word) && sscanf(line, "%zx-%zx", &from, &to) == 2)
			sum += to - from;
	}
	fclose(file);
	return sum;
}

static struct level level_of_module(void)
{
	struct level level = { .bytes = sum_ranges("/proc/vmallocinfo", "[dmring]") };
	FILE *file = fopen("/sys/module/dmring/refcnt", "r");

	ASSERT_EQ(1, fscanf(file, "%zu", &level.descriptors));
	fclose(file);
	return level;
}

static struct level level_of(pid_t daemon)
{
	struct level level;
	char path[64];
	glob_t found;

	if (!daemon)
		return level_of_module();

	snprintf(path, sizeof(path), "/proc/%d/maps", daemon);
	level.bytes = sum_ranges(path, "memfd:");

	snprintf(path, sizeof(path), "/proc/%d/fd/*", daemon);
	ASSERT_EQ(0, glob(path, 0, NULL, &found));
	level.descriptors = found.gl_pathc;
	globfree(&found);
	return level;
}

static bool is_back(pid_t daemon, struct level before)
{
	struct level now = level_of(daemon);

	return now.bytes <= before.bytes && now.descriptors <= before.descriptors;
}

static void use_messages(struct dmring *r)
{
	CHECK(!dmring_subscribe(r, "own", 3, 0));
	CHECK(!dmring_subscribe(r, "o", 1, DMRING_PREFIX));
	CHECK(!dmring_publish_wait(r, "own", 3, "x", 1, WAIT_MS));
	CHECK(!dmring_publish_wait(r, "large", 5, payload, LARGE, WAIT_MS));
	CHECK(!dmring_flush(r, WAIT_MS));
	CHECK(!dmring_status_set(r, 1, 2, "busy"));
	CHECK(dmring_fd(r) >= 0);
}

static void serve_one(struct dmring *server)
{
	const struct dmring_msg *m;
	int err;

	do {
		err = dmring_next(server, &m, WAIT_MS);
	} while (!err && m->type != DMRING_REC_REQUEST);
	CHECK(!err && !dmring_reply_wait(server, m->ref, payload, 20000, WAIT_MS));
}

/* One call is answered. The others are in the server's slot, or queued, when both members leave. */
static void use_calls(struct dmring *client, struct dmring *server, const char *service)
{
	CHECK(!dmring_offer(server, service, NULL));
	for (int i = 0; i < 6; i++)
		CHECK(!dmring_call_queue(client, service, payload, 20000, i, 0, -1));
	serve_one(server);
}

static bool start_pair(const char *ring, int number)
{
	struct dmring *client, *server;
	char service[32];
	int err;

	if (dmring_connect(&client, ring, NULL, WAIT_MS))
		return false;

	err = try_attach(&server, ring, .flags = DMRING_CALLS);
	if (err)
		return false;

	use_messages(client);
	use_messages(server);
	snprintf(service, sizeof(service), "s%d-%d", getpid(), number);
	use_calls(client, server, service);

	/* The library maps this area only on the daemon, and only for a busy sender. */
	return rig_mmap(rig_file_of(server), DMRING_MAP_LARGE_IN, 2 * DMRING_LARGE_IN,
			PROT_READ | PROT_WRITE) != MAP_FAILED;
}

static int work(void *ring)
{
	for (int i = 0; i < PAIRS; i++)
		CHECK(start_pair(ring, i));
	return kself_has_failed();
}

static int work_and_die(void *ring)
{
	return work(ring) ?: raise(SIGKILL);
}

TEST(members_that_used_every_feature)
{
	const char *ring = add_ring(.log = 16 << 20);
	struct dmring *first = join(ring, .flags = DMRING_CALLS);
	pid_t daemon = rig_daemon_of(rig_file_of(first));
	struct level before, after;

	/* The ring keeps what it allocates for its first subscriber. */
	ASSERT_EQ(0, dmring_subscribe(first, "none", 4, 0));
	before = level_of(daemon);
	ASSERT_LT(16 << 20, before.bytes);

	for (unsigned int i = 0; i < rig_knob("DMRING_MEMBERS", 1000) / (2 * PAIRS); i++)
		ASSERT_EQ(i % 2 ? 128 + SIGKILL : 0,
			  rig_in_child(i % 2 ? work_and_die : work, (void *)ring));

	EXPECT_TRUE(rig_within(WAIT_MS * slower(), is_back(daemon, before)));
	after = level_of(daemon);
	TH_LOG("%zu -> %zu bytes, %zu -> %zu descriptors", before.bytes, after.bytes,
	       before.descriptors, after.descriptors);
}

/* Only in this case is a member freed while it has an offer, a large message and a reply. */
TEST(ring_deleted_with_pending_input)
{
	const char *ring = add_ring(.log = 64 << 10, .slow = DMRING_SLOW_BLOCK);
	struct dmring_ioc_reply reply = { .data = (uintptr_t)payload, .len = 100 };
	struct dmring_ioc_offer offer = { .service = "s" };
	struct rig_member m = {};

	ASSERT_EQ(0, dmring_subscribe(join(ring), "a", 1, 0));
	ASSERT_EQ(0, rig_join(&m, ring, DMRING_ATTACH_CALLS | DMRING_ATTACH_SEND_ONLY));
	ASSERT_EQ(0, rig_ioctl(m.fd, DMRING_IOC_OFFER, &offer));

	ASSERT_LT(0, rig_fill(ring, rig_send(&m, payload, 1000)));
	ASSERT_EQ(0, rig_send_big(&m, payload, 1000));
	ASSERT_EQ(0, rig_ioctl(m.fd, DMRING_IOC_REPLY, &reply));

	delete_ring(ring);
	rig_leave(&m);
}

TEST_HARNESS_MAIN
