// SPDX-License-Identifier: GPL-2.0-only
/*
 * A round of a survey, on a simulated network with a delay and seeded loss
 *
 *	host 1 asks ---> hosts 2 to N, which answer with a snapshot of a known pattern
 */
#include "common/proto/json-parse.h"
#include "services/ringd/survey/internal.h"
#include "../../lib/kself.h"

#define MS		DMRING_NS_PER_MS
#define QUEUE_SIZE	4096
#define SIZE_LIMIT	(256 << 10)

static struct network {
	struct survey survey;
	struct survey_ring ring;
	u64 now;
	u64 delay;
	unsigned int seed;
	int loss_percent;
	u32 size;
	u32 silent;
	unsigned int asked;
	unsigned int answered;
	struct {
		u64 at;
		struct survey_message m;
	} queue[QUEUE_SIZE];
} net;

static u8 pattern[SIZE_LIMIT + DMRING_HOSTS_MAX + 2];

static void answer(void *arg, const char *ring, u32 node, const u8 *buf, size_t len)
{
	struct survey_message m;

	if (survey_message_get(buf, len, &m) || net.asked == QUEUE_SIZE)
		abort();

	m.type = SURVEY_PART;
	m.from = node;
	m.snapshot = 1;
	m.total = net.size;
	m.data = pattern + node + (size_t)m.index * SURVEY_PART_SIZE;
	net.queue[net.asked].at = net.now + net.delay;
	net.queue[net.asked++].m = m;
}

static void deliver(void)
{
	for (; net.answered < net.asked && net.queue[net.answered].at <= net.now; net.answered++) {
		const struct survey_message *m = &net.queue[net.answered].m;

		if (m->from != net.silent && rand_r(&net.seed) % 100 >= net.loss_percent)
			round_receive(net.ring.round, m, net.now);
	}
}

/* Returns the time that the round took, in ms. */
static u64 run_round(unsigned int others)
{
	struct json_object *outline = json_object_new_object(), *hosts = json_object_new_array();
	struct json_object *host;

	for (size_t i = 0; i < sizeof(pattern); i++)
		pattern[i] = i % 251;
	for (unsigned int i = 0; i < others; i++) {
		host = json_object_new_object();
		field_set_number(host, "node", i + 2);
		json_object_array_add(hosts, host);
	}
	json_object_object_add(outline, "hosts", hosts);

	net.survey.send = answer;
	net.ring.self = 1;
	net.now = 1000 * MS;
	net.ring.round = round_new(outline, SURVEY_ALL, net.now);
	for (; !net.ring.round->is_fetched; net.now += MS / 4) {
		deliver();
		round_run(&net.survey, &net.ring, net.now);
	}
	return net.now / MS - 1000;
}

static unsigned int count_intact(void)
{
	const struct round *round = net.ring.round;
	unsigned int count = 0;

	for (const struct fetch *f = round->of; f < round->of + round->count; f++)
		count += f->state == FETCH_DONE &&
			 !memcmp(f->transfer.data, pattern + f->node, net.size);
	return count;
}

TEST(lost_parts_are_requested_again)
{
	for (unsigned int seed = 1; seed <= 20; seed++) {
		net = (struct network){
			.seed = seed, .loss_percent = 25, .delay = 5 * MS, .size = SIZE_LIMIT - 7,
		};
		run_round(4);
		EXPECT_EQ(4, count_intact());
		round_free(net.ring.round);
	}
}

TEST(long_delay)
{
	net = (struct network){ .delay = 150 * MS, .size = 100000 };
	run_round(4);
	EXPECT_EQ(4, count_intact());
	round_free(net.ring.round);
}

TEST(requests_are_paced)
{
	u64 ms;

	net = (struct network){ .size = 32 << 10 };
	ms = run_round(DMRING_HOSTS_MAX - 1);
	EXPECT_EQ(DMRING_HOSTS_MAX - 1, count_intact());
	EXPECT_LE(net.asked, ms + 9);
	round_free(net.ring.round);
}

TEST(a_silent_host_is_reported)
{
	net = (struct network){ .size = 1000, .silent = 2 };
	EXPECT_LT(run_round(3), 1000);
	EXPECT_EQ(FETCH_SILENT, net.ring.round->of[0].state);
	EXPECT_EQ(2, count_intact());
	round_free(net.ring.round);
}

TEST_HARNESS_MAIN
