// SPDX-License-Identifier: GPL-2.0-only
/*
 * Streams of messages. The pump takes them in bursts, and defers wake-ups while the ring's thread
 * is coalescing. Readers must see no difference.
 */
#include "../lib/fixture.h"

#define LOG	(256U << 10)
#define READERS	6
#define ROUNDS	40
#define STREAM	60	/* messages per round; all rounds together fit the log */
#define LEN_MAX	200

FIXTURE(streams) {
	const char *name;
	struct rig_member s;
};

FIXTURE_SETUP(streams)
{
	self->name = add_ring(.log = LOG, .slow = DMRING_SLOW_BLOCK, .max_msg = 240);
	ASSERT_EQ(0, rig_join(&self->s, self->name, DMRING_ATTACH_SEND_ONLY));
}

FIXTURE_WITHOUT_TEARDOWN(streams)

/* Wrap input space and log, with an invalid record at a different position each time. */
TEST_F(streams, every_length_and_a_bad_record)
{
	static const struct dmring_in_rec bad[] = {
		{ .len = 8, .type = DMRING_REC_DATA, .flags = 1 },
		{ .len = 8, .type = DMRING_REC_EVENT },
		{ .len = 241, .type = DMRING_REC_DATA },
	};
	char out[2 * LEN_MAX], in[2 * LEN_MAX];
	struct rig_member r = {};
	int round, len;

	for (len = 0; len < 2 * LEN_MAX; len++)
		out[len] = 7 * len + 1;
	ASSERT_EQ(0, rig_join(&r, self->name, 0));
	for (round = 0; round < ROUNDS; round++) {
		const struct dmring_in_rec *rec = &bad[round % ARRAY_SIZE(bad)];

		for (len = 0; len < LEN_MAX; len++) {
			if (len == 5 * round)
				ASSERT_EQ(0, rig_put_rec(&self->s, rec, out, rec->len));
			ASSERT_EQ(0, rig_put(&self->s, out + round, len));
		}
		ASSERT_EQ(0, rig_submit(&self->s));
		for (len = 0; len < LEN_MAX; len++) {
			ASSERT_EQ(len, rig_get_wait(&r, in, sizeof(in), RIG_WAIT_MS));
			ASSERT_EQ(0, memcmp(in, out + round, len));
		}
	}
	EXPECT_EQ(ROUNDS, self->s.kern->rejected);
	EXPECT_EQ(ROUNDS * LEN_MAX, self->s.kern->sent);
}

/* Own messages count as read once they are next, although log_head stays before them. */
TEST_F(streams, a_reader_that_pauses_before_its_own_lets_the_thread_sleep)
{
	static const char data[LEN_MAX];
	struct rig_member r = {};
	uint64_t begin, looks;
	char in[LEN_MAX];
	unsigned int i;

	ASSERT_EQ(0, rig_join(&r, self->name, DMRING_ATTACH_NO_ECHO));
	ASSERT_EQ(0, rig_send(&self->s, data, LEN_MAX));
	for (i = 0; i < LOG / LEN_MAX / 2; i++)
		ASSERT_TRUE(rig_within(RIG_WAIT_MS, !rig_send(&r, data, LEN_MAX)));
	ASSERT_TRUE(rig_within(RIG_WAIT_MS, r.kern->sent == i));
	ASSERT_LT(0, rig_fill(self->name, rig_send(&self->s, data, LEN_MAX)));
	ASSERT_EQ(LEN_MAX, rig_get(&r, in, sizeof(in)));
	ASSERT_LT(0, rig_fill(self->name, rig_send(&self->s, data, LEN_MAX)));
	ASSERT_LT(r.log_head, r.kern->kick_at);

	begin = rig_ms();
	looks = rig_ring_stat(self->name, DMRING_A_STAT_FULL);
	rig_sleep(500);
	looks = rig_ring_stat(self->name, DMRING_A_STAT_FULL) - looks;
	/* polling would wake it every 10 ms */
	EXPECT_GT((rig_ms() - begin) / 2, looks);
}

/* Shared: the number of attached readers, and of messages read */
static int *steps;

/* Sleep without a timeout, which would hide a lost wake-up. */
static int reader(void *name)
{
	struct rig_member r = {};
	int i, got;

	if (rig_join(&r, name, 0))
		return 1;
	for (i = 0; i <= ROUNDS * STREAM; i++) {
		__atomic_add_fetch(steps, 1, __ATOMIC_SEQ_CST);
		while (rig_get(&r, &got, sizeof(got)) != sizeof(got))
			if (rig_enter(&r, DMRING_ENTER_READ, 0, -1))
				return 2;
		if (got != i)
			return 3;
	}
	return 0;
}

static bool all_have(int count)
{
	return __atomic_load_n(steps, __ATOMIC_SEQ_CST) == READERS * (1 + count);
}

TEST_F(streams, the_last_message_wakes_all)
{
	pid_t pid[READERS];
	int i;

	steps = rig_shared(sizeof(*steps));
	for (i = 0; i < READERS; i++)
		pid[i] = rig_child(reader, (void *)self->name);
	for (i = 0; i <= ROUNDS * STREAM; i++) {
		ASSERT_TRUE(i % STREAM || rig_within(RIG_WAIT_MS, all_have(i)));
		ASSERT_EQ(0, rig_send(&self->s, &i, sizeof(i)));
	}
	for (i = 0; i < READERS; i++)
		EXPECT_EQ(0, rig_wait(pid[i]));
}

TEST_HARNESS_MAIN
