// SPDX-License-Identifier: GPL-2.0-only
/*
 * Streams of messages. The pump takes them in bursts, and defers wake-ups while the ring's thread
 * is coalescing. Readers must see no difference.
 */
#include <fcntl.h>
#include <poll.h>

#include "../lib/fixture.h"

#define LOG	(256U << 10)
#define READERS	6
#define ROUNDS	40
#define STREAM	60	/* messages per round; all rounds together fit the log */
#define LEN_MAX	200
#define LARGE	(200U << 10)	/* several batches of the pump */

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

/* Sends message @n as the protocol says. Returns true if that needed no doorbell. */
static bool put_quietly(struct rig_member *m, unsigned int n)
{
	if (rig_put(m, &n, sizeof(n)))
		return false;
	__atomic_thread_fence(__ATOMIC_SEQ_CST);
	if (!(m->kern->marks & DMRING_MARK_WAKEUP))
		return true;
	rig_submit(m);
	return false;
}

/* On dmring-host, the rig sleeps at each doorbell. So each batch must be a stream by itself. */
static bool put_batch_quietly(struct rig_member *m, unsigned int *sent)
{
	for (int i = 0; i < 20; i++, ++*sent)
		ASSERT_EQ(0, rig_put(m, sent, sizeof(*sent)));

	return put_quietly(m, (*sent)++);
}

/* Ends streams with a message that has no doorbell. @get must return each message to @reader. */
static void read_quiet_streams(struct rig_member *s, int (*get)(void *reader, unsigned int *n),
			       void *reader)
{
	uint64_t end = rig_ms() + RIG_WAIT_MS;
	unsigned int sent = 0, read = 0, got;
	int quiet = 0, i;

	while (quiet < ROUNDS && rig_ms() < end) {
		for (i = 0; i < STREAM && !put_batch_quietly(s, &sent); i++)
			;
		quiet += i < STREAM;
		while (read < sent) {
			ASSERT_EQ(sizeof(got), get(reader, &got));
			ASSERT_EQ(read++, got);
		}
	}
	EXPECT_LT(0, quiet);
	EXPECT_TRUE(rig_within(RIG_WAIT_MS, s->kern->marks & DMRING_MARK_WAKEUP));
}

static int by_waiting(void *m, unsigned int *n)
{
	return rig_get_wait(m, n, sizeof(*n), RIG_WAIT_MS);
}

TEST_F(streams, the_kernel_collects_messages_without_a_doorbell)
{
	struct rig_member r = {};

	ASSERT_EQ(0, rig_join(&r, self->name, 0));
	read_quiet_streams(&self->s, by_waiting, &r);
}

/* Coalescing would only add latency to the messages of a sender that has time to sleep. */
TEST_F(streams, a_sender_that_sleeps_often_is_no_stream)
{
	unsigned int i, quiet = 0;

	for (i = 0; i < 10 * STREAM; i++) {
		quiet += put_quietly(&self->s, i);
		if (i % 5 == 4)
			rig_sleep(10);
	}
	EXPECT_EQ(0, quiet);
}

static int by_library(void *r, unsigned int *n)
{
	return dmring_recv(r, n, sizeof(*n));
}

static int by_read(void *fd, unsigned int *n)
{
	return read(*(int *)fd, n, sizeof(*n));
}

static int by_poll(void *fd, unsigned int *n)
{
	return poll(&(struct pollfd){ *(int *)fd, POLLIN, 0 }, 1, 0) ? by_read(fd, n) : -EAGAIN;
}

/* Programs may read without waiting what they have just sent. */
TEST_F(streams, a_reader_finds_every_message_whose_send_has_returned)
{
	struct dmring *r = join(self->name);
	struct rig_member file = {};

	read_quiet_streams(&self->s, by_library, r);
	leave(&r);
	ASSERT_EQ(0, rig_attach(&file, self->name, 0) ?: fcntl(file.fd, F_SETFL, O_NONBLOCK));
	read_quiet_streams(&self->s, by_read, &file.fd);
	read_quiet_streams(&self->s, by_poll, &file.fd);
}

/*
 * A member that has never streamed leaves its input to the holder of the ring's lock, so another
 * member can overtake it. One doorbell for many messages always counts as a stream.
 */
static struct dmring *join_as_stream(const char *name, struct dmring *reader)
{
	struct dmring *s = join(name, .flags = DMRING_SEND_ONLY);
	void *buf;
	char got;

	for (int i = 0; i < STREAM; i++) {
		ASSERT_EQ(0, dmring_reserve(s, 1, &buf));
		ASSERT_EQ(0, dmring_commit(s, 1));
	}
	ASSERT_EQ(0, dmring_submit(s));

	for (int i = 0; i < STREAM; i++)
		ASSERT_TRUE(rig_within(RIG_WAIT_MS, dmring_recv(reader, &got, 1) == 1));
	return s;
}

TEST_F(streams, two_streams_keep_the_order_of_their_sends)
{
	struct dmring *s[2], *r = join(self->name), *late;
	int round, i, got;

	for (i = 0; i < 2; i++)
		s[i] = join_as_stream(self->name, r);
	for (round = 0; round < ROUNDS; round++) {
		for (i = 0; i < 8 * STREAM; i++)
			ASSERT_EQ(0, dmring_send(s[i / (2 * STREAM) % 2], &i, sizeof(i)));
		if (round % 2)
			ASSERT_EQ(dmring_accepted(s[1]), dmring_stable(s[1]));
		late = join(self->name);
		ASSERT_EQ(-EAGAIN, dmring_recv(late, &got, sizeof(got)));
		leave(&late);
		for (i = 0; i < 8 * STREAM; i++) {
			ASSERT_EQ(sizeof(got), dmring_recv(r, &got, sizeof(got)));
			ASSERT_EQ(i, got);
		}
	}
}

/* Returns the number of messages. The last one had no doorbell, unless the result is 0. */
static unsigned int stream_until_quiet(struct rig_member *s)
{
	unsigned int sent = 0;

	for (int i = 0; i < STREAM; i++)
		if (put_batch_quietly(s, &sent))
			return sent;
	return 0;
}

/* Returns false if the stream has always needed a doorbell, so that nothing was tested. */
static bool follow_quiet_send(const char *name, bool by_ioctl)
{
	struct rig_member s = {}, other = {}, r = {};
	unsigned int count, got;
	struct dmring_ioc_send send = { .data = (uintptr_t)&count, .len = sizeof(count) };

	ASSERT_EQ(0, rig_join(&s, name, DMRING_ATTACH_SEND_ONLY));
	ASSERT_EQ(0, rig_join(&other, name, DMRING_ATTACH_SEND_ONLY));
	ASSERT_EQ(0, rig_join(&r, name, 0));

	count = stream_until_quiet(&s);
	ASSERT_EQ(0, by_ioctl ? rig_ioctl(other.fd, DMRING_IOC_SEND, &send) :
				rig_send(&other, &count, sizeof(count)));

	for (unsigned int i = 0; count && i <= count; i++) {
		ASSERT_EQ(sizeof(got), by_waiting(&r, &got));
		ASSERT_EQ(i, got);
	}

	ASSERT_TRUE(rig_within(RIG_WAIT_MS, other.kern->sent && s.kern->in_head == s.in_tail));
	rig_leave(&s);
	rig_leave(&other);
	rig_leave(&r);
	return count;
}

/* The member that follows has never streamed, so it does not usually wait for the ring's lock. */
TEST_F(streams, nothing_overtakes_a_send_that_has_returned_without_a_doorbell)
{
	for (int round = 0; round < ROUNDS / 2; round++)
		ASSERT_TRUE(rig_within(RIG_WAIT_MS, follow_quiet_send(self->name, round % 2)));
}

/* One input space of these messages would overflow this log. */
TEST(a_message_that_causes_a_gap_needs_a_doorbell)
{
	const char *name = add_ring(.log = 64 << 10, .slow = DMRING_SLOW_DROP);
	struct rig_member s = {}, r = {};
	unsigned int i, quiet = 0;

	ASSERT_EQ(0, rig_join(&s, name, DMRING_ATTACH_SEND_ONLY) ?: rig_join(&r, name, 0));
	for (i = 0; i < ROUNDS * STREAM; i++)
		quiet += put_quietly(&s, i);
	EXPECT_EQ(0, quiet);
	EXPECT_TRUE(rig_within(RIG_WAIT_MS, r.kern->dropped));
}

TEST_F(streams, no_ioctl_overtakes_a_message)
{
	struct dmring_position position = {};

	ASSERT_EQ(0, rig_put(&self->s, "first", 5));
	ASSERT_EQ(0, rig_ioctl(self->s.fd, DMRING_IOC_POSITION, &position));
	EXPECT_TRUE(rig_within(RIG_WAIT_MS, self->s.kern->sent == 1));
}

struct large_sender {
	const char *ring;
	int letter;
};

static int send_large(void *arg)
{
	const struct large_sender *s = arg;
	static char data[LARGE];
	struct rig_member m = {};
	int i, err = rig_join(&m, s->ring, DMRING_ATTACH_SEND_ONLY);

	memset(data, s->letter, LARGE);
	for (i = 0; !err && i < STREAM; i++) {
		data[0] = i;
		rig_await(RIG_WAIT_MS, (err = rig_send_big(&m, data, LARGE)) != -EAGAIN,
			  rig_sleep(1));
	}
	return !!err;
}

/* Both copy into the same free space of the log, until one of them has taken it. */
TEST(concurrent_large_messages_stay_whole)
{
	const char *name = add_ring(.log = 16 << 20, .slow = DMRING_SLOW_BLOCK);
	struct large_sender senders[] = { { name, 0 }, { name, 1 } };
	int i, next[ARRAY_SIZE(senders)] = {};
	struct rig_member r = {};
	static char data[LARGE];
	pid_t pid[2];

	ASSERT_EQ(0, rig_join(&r, name, 0));
	for (i = 0; i < 2; i++)
		pid[i] = rig_child(send_large, &senders[i]);
	for (i = 0; i < 2 * STREAM; i++) {
		ASSERT_EQ(LARGE, rig_get_wait(&r, data, LARGE, RIG_WAIT_MS));
		ASSERT_EQ(0, memcmp(data + 1, data + 2, LARGE - 2));
		ASSERT_EQ(next[!!data[1]]++, data[0]);
	}
	EXPECT_EQ(0, rig_wait(pid[0]) | rig_wait(pid[1]));
}

/* The first part is in the log already when the kernel meets the missing page. */
TEST(a_large_message_with_a_fault_is_whole_or_absent)
{
	char *data = mmap(NULL, LARGE, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	static char got[LARGE];
	struct rig_member m = {};

	ASSERT_NE(MAP_FAILED, data);
	ASSERT_EQ(0, rig_join(&m, add_ring(), 0));
	memset(data, 'x', LARGE / 2);
	ASSERT_EQ(0, rig_send_big(&m, data, LARGE));
	ASSERT_EQ(LARGE, rig_get_wait(&m, got, LARGE, RIG_WAIT_MS));
	EXPECT_EQ(0, memcmp(got, data, LARGE));
	ASSERT_EQ(0, mprotect(data + LARGE / 2 / 65536 * 65536, LARGE / 2, PROT_NONE));
	EXPECT_EQ(-EFAULT, rig_send_big(&m, data, LARGE));
	ASSERT_EQ(0, rig_send(&m, "next", 4));
	EXPECT_EQ(4, rig_get_wait(&m, got, LARGE, RIG_WAIT_MS));
}

/* The input is a few times the first space, and its sender leaves before it rings. */
TEST_F(streams, the_large_input_space_continues_the_first)
{
	struct rig_member r = {}, *s = &self->s;
	int i = 0, got;

	ASSERT_EQ(0, rig_join(&r, self->name, 0));
	ASSERT_EQ(0, rig_send(s, &i, sizeof(i)));
	ASSERT_TRUE(rig_within(RIG_WAIT_MS, s->kern->in_head == s->in_tail));

	s->in = rig_mmap(s->fd, DMRING_MAP_LARGE_IN, 2 * DMRING_LARGE_IN, PROT_READ | PROT_WRITE);
	ASSERT_NE(MAP_FAILED, s->in);
	s->at.in_size = DMRING_LARGE_IN;
	s->user->uses_large_in = 1;

	for (i = 1; i < 5000; i++)
		ASSERT_EQ(0, rig_put(s, &i, sizeof(i)));
	ASSERT_EQ(0, rig_ioctl(s->fd, DMRING_IOC_DETACH, NULL));

	for (i = 0; i < 5000; i++) {
		ASSERT_EQ(sizeof(got), rig_get_wait(&r, &got, sizeof(got), RIG_WAIT_MS));
		ASSERT_EQ(i, got);
	}
}

TEST_F(streams, a_large_input_space_that_was_never_mapped_cannot_be_used)
{
	self->s.user->uses_large_in = 1;
	self->s.user->in_tail = 2 * self->s.at.in_size;
	rig_submit(&self->s);

	EXPECT_TRUE(rig_within(RIG_WAIT_MS, self->s.kern->reason == DMRING_REASON_BADINPUT));
}

TEST_HARNESS_MAIN
