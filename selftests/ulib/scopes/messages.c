// SPDX-License-Identifier: GPL-2.0-only
/*
 * Broadcast messages in both scopes: contents, sizes, batches, echo and wake-ups
 *
 *	a --\            /--> a (unless it wants no echo)
 *	b ---+-- ring --+---> b
 *	c --/            \--> c
 */
#include "../../lib/fixture.h"

FIXTURE(messages) {
	const char *name;
	struct dmring *a;
	struct dmring *b;
};

FIXTURE_SCOPES(messages);
FIXTURE_VARIANT_ADD(messages, machine_identify) { .ring_flags = DMRING_RING_IDENTIFY };

FIXTURE_SETUP(messages)
{
	test_scope = variant->scope;
	/* No member is evicted, however slow the machine is. */
	self->name = add_ring(.log = 1 << 20, .flags = variant->ring_flags,
			      .slow = DMRING_SLOW_BLOCK);
	self->a = join(self->name);
	self->b = join(self->name);
}

FIXTURE_WITHOUT_TEARDOWN(messages)

TEST_F(messages, one_to_many)
{
	struct dmring *r[8], *sender = join(self->name, .flags = DMRING_SEND_ONLY);
	char in[16];
	int i;

	for (i = 0; i < 8; i++)
		r[i] = join(self->name);
	ASSERT_EQ(0, dmring_send(sender, "hello", 5));
	ASSERT_EQ(0, dmring_send(sender, NULL, 0));
	for (i = 0; i < 8; i++) {
		/* A message that does not fit into the buffer stays unread. */
		EXPECT_EQ(-EMSGSIZE, recv_wait(r[i], in, 4));
		EXPECT_EQ(-EMSGSIZE, dmring_recv(r[i], in, 0));
		EXPECT_EQ(5, dmring_recv(r[i], in, 5));
		EXPECT_EQ(0, memcmp(in, "hello", 5));
		EXPECT_EQ(0, recv_wait(r[i], in, sizeof(in)));
		EXPECT_EQ(-EAGAIN, dmring_recv(r[i], in, sizeof(in)));
	}
	EXPECT_EQ(-EAGAIN, dmring_recv(sender, in, sizeof(in)));
	EXPECT_EQ(0, dmring_flush(sender, DELIVERY_MS));
	EXPECT_EQ(0, dmring_confirm(sender, 2, dmring_accepted(sender), 0));
	EXPECT_EQ(-EINVAL, dmring_confirm(sender, 1, 3, 0));
	EXPECT_EQ(2, dmring_stable(sender));
	EXPECT_EQ(2, dmring_sent(sender));
}

/* Send a message of @len bytes and receive it on both members. */
static void pass(struct dmring *from, struct dmring *to, char *out, char *in, size_t len)
{
	struct dmring *at[] = { from, to };
	size_t i;
	int n;

	for (i = 0; i < len; i++)
		out[i] = i * 7 + len;
	ASSERT_EQ(0, dmring_send_wait(from, out, len, WAIT_MS)) TH_LOG("%zu bytes", len);
	for (n = 0; n < 2; n++) {
		memset(in, 0x55, len + 1);
		ASSERT_EQ((ssize_t)len, recv_wait(at[n], in, len + 1)) TH_LOG("%zu bytes", len);
		ASSERT_EQ(0, memcmp(in, out, len)) TH_LOG("%zu bytes", len);
		ASSERT_EQ(0x55, in[len]);
	}
}

TEST_F(messages, every_small_size)
{
	char out[700], in[701];
	size_t len;

	for (len = 0; len < sizeof(out); len++)
		pass(self->a, self->b, out, in, len);
}

TEST_F(messages, sizes_up_to_the_largest)
{
	size_t max = dmring_max_msg(self->a), len;
	char *out = malloc(max + 1), *in = malloc(max + 1);

	for (len = 1024; len < max; len *= 2) {
		pass(self->a, self->b, out, in, len - 1);
		pass(self->b, self->a, out, in, len);
		pass(self->a, self->b, out, in, len + 1);
	}
	pass(self->a, self->b, out, in, max);
	EXPECT_EQ(-EMSGSIZE, dmring_send(self->a, out, max + 1));
	free(out);
	free(in);
}

TEST_F(messages, one_mebibyte)
{
	const char *name = add_ring(.log = 4 << 20);
	char *out = malloc(DMRING_MSG_MAX + 1), *in = malloc(DMRING_MSG_MAX + 1);
	struct dmring *a = join(name), *b = join(name, .in_size = DMRING_SPACE_MAX);
	int i;

	ASSERT_EQ(DMRING_MSG_MAX, dmring_max_msg(a));
	/* through the kernel's buffer, and in place in a large input space; the log wraps */
	for (i = 0; i < 6; i++) {
		pass(a, b, out, in, DMRING_MSG_MAX);
		pass(b, a, out, in, DMRING_MSG_MAX - i);
	}
	EXPECT_EQ(-EMSGSIZE, dmring_send(a, out, DMRING_MSG_MAX + 1));
	free(out);
	free(in);
}

TEST_F(messages, every_byte_value)
{
	char out[1024], in[1024];
	size_t i;

	for (i = 0; i < sizeof(out); i++)
		out[i] = i;
	ASSERT_EQ(0, dmring_send(self->a, out, sizeof(out)));
	ASSERT_EQ((ssize_t)sizeof(in), recv_wait(self->b, in, sizeof(in)));
	EXPECT_EQ(0, memcmp(in, out, sizeof(in)));
}

TEST_F(messages, batches)
{
	void *buf;
	char in[8];
	int i;

	for (i = 0; i < 100; i++) {
		ASSERT_EQ(0, dmring_reserve(self->a, 16, &buf));
		EXPECT_EQ(-EBUSY, dmring_reserve(self->a, 16, &buf));
		if (i % 3 == 2) {
			EXPECT_EQ(0, dmring_discard(self->a));
			EXPECT_EQ(-EINVAL, dmring_discard(self->a));
			continue;
		}
		memcpy(buf, &i, sizeof(i));
		EXPECT_EQ(-EINVAL, dmring_commit(self->a, 17));
		ASSERT_EQ(0, dmring_commit(self->a, sizeof(i)));
		EXPECT_EQ(-EINVAL, dmring_commit(self->a, 1));
	}
	/* The module takes the messages only after the submit. */
	if (!in_process_scope())
		EXPECT_EQ(-EAGAIN, dmring_recv(self->b, in, sizeof(in)));
	ASSERT_EQ(0, dmring_submit(self->a));
	for (i = 0; i < 100; i++) {
		if (i % 3 == 2)
			continue;
		ASSERT_EQ(4, recv_wait(self->b, in, sizeof(in)));
		ASSERT_EQ(0, memcmp(in, &i, 4));
	}
	EXPECT_EQ(-EAGAIN, dmring_recv(self->b, in, sizeof(in)));
}

/* dmring_next() also returns messages too long for dmring_recv()'s buffer, without copying. */
TEST_F(messages, next_of_any_length)
{
	static char big[200000];
	const struct dmring_msg *m;
	size_t i, len;

	EXPECT_EQ(-ETIMEDOUT, dmring_next(self->a, &m, 0));
	EXPECT_EQ(NULL, m);
	for (i = 0; i < 100; i++) {
		memset(big, i, sizeof(big));
		len = i % 3 ? i : sizeof(big);
		ASSERT_EQ(0, dmring_send_wait(self->b, big, len, WAIT_MS));
		ASSERT_EQ(0, dmring_next(self->a, &m, WAIT_MS));
		ASSERT_EQ(DMRING_REC_DATA, m->type);
		ASSERT_EQ(len, m->len);
		ASSERT_EQ(0, memcmp(big, m->data, m->len));
		ASSERT_EQ(0, dmring_next(self->b, &m, WAIT_MS));
	}
	EXPECT_EQ(-ETIMEDOUT, dmring_next(self->a, &m, 20));
}

/* Without echo, own messages are skipped and do not keep the descriptor readable. */
TEST_F(messages, next_skips_own_messages)
{
	struct dmring *r = join(self->name, .flags = DMRING_NO_ECHO);
	const struct dmring_msg *m;

	EXPECT_EQ(0, dmring_send(r, "mine", 4));
	EXPECT_EQ(-ETIMEDOUT, dmring_next(r, &m, 0));
	EXPECT_FALSE(rig_readable(dmring_fd(r), 0));
	EXPECT_EQ(0, dmring_send(self->a, "other", 5));
	EXPECT_TRUE(rig_readable(dmring_fd(r), DELIVERY_MS));
	EXPECT_EQ(0, dmring_next(r, &m, WAIT_MS));
	EXPECT_EQ(5, m->len);
	EXPECT_EQ(-ETIMEDOUT, dmring_next(r, &m, 0));
	EXPECT_FALSE(rig_readable(dmring_fd(r), 0));
}

TEST_F(messages, no_echo)
{
	struct dmring *c = join(self->name, .flags = DMRING_NO_ECHO);
	char in[8];
	int i;

	/* more runs of own messages than the kernel tracks, both read and unread */
	for (i = 0; i < 500; i++) {
		ASSERT_EQ(0, dmring_send(c, "own", 3));
		ASSERT_EQ(3, recv_wait(self->b, in, sizeof(in)));
		ASSERT_EQ(0, dmring_send(self->a, &i, 4));
		ASSERT_EQ(4, recv_wait(self->b, in, sizeof(in)));
		if (i % 50 != 49)
			continue;
		for (int n = i - 49; n <= i; n++) {
			ASSERT_EQ(4, recv_wait(c, in, sizeof(in)));
			ASSERT_EQ(0, memcmp(in, &n, 4));
		}
		EXPECT_EQ(-EAGAIN, dmring_recv(c, in, sizeof(in)));
	}
}

/* Own messages are delivered like all others, and are flagged as own. */
TEST_F(messages, own)
{
	struct dmring *c = join(self->name, .flags = DMRING_OWN);
	struct dmring_msg m;
	int i, n, held = 0;
	char in[8];

	/* runs of one to four, more than the kernel tracks at a time */
	for (i = 0; i < 600; i++) {
		n = i % 5 ? 1 : 0;
		ASSERT_EQ(0, dmring_send(n ? c : self->a, &i, 4));
		/* two senders are unordered until one's message has been received */
		ASSERT_EQ(4, recv_wait(self->b, in, sizeof(in)));
		if (i % 40 != 39)
			continue;
		for (n = i - 39; n <= i; n++, held++) {
			ASSERT_EQ(0, dmring_wait(c, DMRING_WAIT_READ, 1, WAIT_MS));
			ASSERT_EQ(0, dmring_peek(c, &m));
			ASSERT_EQ(0, memcmp(m.data, &n, 4));
			ASSERT_EQ(!!(n % 5), m.own);
		}
		EXPECT_EQ(0, dmring_release(c));
	}
	EXPECT_EQ(600, held);
	/* without the flag, no message is marked as own */
	for (i = 0; i < 2; i++) {
		ASSERT_EQ(0, dmring_peek(self->a, &m));
		EXPECT_EQ(0, m.own);
	}
}

TEST_F(messages, send_only)
{
	struct dmring *c = join(self->name, .flags = DMRING_SEND_ONLY);
	char buf[4096] = "", in[4096];
	int i;

	/* three logs' worth: a send-only member pins nothing */
	for (i = 0; i < 768; i++) {
		ASSERT_EQ(0, dmring_send_wait(c, buf, sizeof(buf), WAIT_MS));
		ASSERT_EQ(4096, recv_wait(self->a, in, sizeof(in)));
		ASSERT_EQ(4096, recv_wait(self->b, in, sizeof(in)));
		ASSERT_EQ(-EAGAIN, dmring_recv(c, in, sizeof(in)));
	}
	EXPECT_EQ(DMRING_STATE_ATTACHED, dmring_state(c));
}

TEST_F(messages, starts_at_the_current_position)
{
	struct dmring *c;
	char in[8];

	ASSERT_EQ(0, dmring_send(self->a, "before", 6));
	ASSERT_EQ(6, recv_wait(self->b, in, sizeof(in)));
	c = join(self->name);
	ASSERT_EQ(0, dmring_send(self->a, "after", 5));
	EXPECT_EQ(5, recv_wait(c, in, sizeof(in)));
	EXPECT_EQ(-EAGAIN, dmring_recv(c, in, sizeof(in)));
}

TEST_F(messages, next_times_out)
{
	const struct dmring_msg *m;
	uint64_t begin = rig_ms();

	EXPECT_EQ(-ETIMEDOUT, dmring_next(self->a, &m, 50));
	EXPECT_LE(49, rig_ms() - begin);
	EXPECT_EQ(-EINVAL, dmring_next(NULL, &m, 0));
	EXPECT_EQ(NULL, m);
}

struct reader {
	struct dmring *r;
	bool uses_wait;		/* instead of dmring_next() */
	int messages;		/* atomic */
};

/* Returns the error that has ended the loop. */
static void *read_until_error(void *arg)
{
	struct reader *reader = arg;
	const struct dmring_msg *m;
	intptr_t err = 0;

	while (reader->uses_wait && !err)
		err = dmring_wait(reader->r, DMRING_WAIT_READ, 2, -1);
	while (!err && !(err = dmring_next(reader->r, &m, -1)))
		__atomic_add_fetch(&reader->messages, 1, __ATOMIC_RELEASE);
	return (void *)err;
}

/* dmring_wake() ends the current wait or the next one, however far the reader has got. */
TEST_F(messages, wake_is_never_lost)
{
	struct reader reader = { .r = self->a };

	for (int i = 0; i < (in_process_scope() ? 3000 : 600); i++) {
		pthread_t thread;

		reader.uses_wait = i % 2;
		thread = start_thread(read_until_error, &reader);
		if (i % 3 == 1)
			usleep(i * 37 % 1000);
		for (int spin = i * 37 % 20000; spin; spin--)
			__asm__ volatile("" ::: "memory");
		ASSERT_EQ(0, dmring_wake(self->a));
		ASSERT_EQ(-ECANCELED, (intptr_t)join_thread(thread));
	}
	EXPECT_EQ(0, dmring_wake(self->a));
	EXPECT_EQ(-ECANCELED, dmring_wait(self->a, DMRING_WAIT_READ, 1, -1));
	EXPECT_EQ(-EINVAL, dmring_wake(NULL));
}

TEST_F(messages, wake_between_messages)
{
	struct reader reader = { .r = self->a };
	pthread_t thread = start_thread(read_until_error, &reader);
	const struct dmring_msg *m;

	ASSERT_EQ(0, dmring_send(self->a, "x", 1));
	ASSERT_TRUE(rig_await(WAIT_MS, __atomic_load_n(&reader.messages, __ATOMIC_ACQUIRE),
			      sched_yield()));
	ASSERT_EQ(0, dmring_wake(self->a));
	EXPECT_EQ(-ECANCELED, (intptr_t)join_thread(thread));
	EXPECT_EQ(1, reader.messages);
	/* The wake-up is reported once, and no message is lost. */
	ASSERT_EQ(0, dmring_send(self->b, "y", 1));
	ASSERT_EQ(0, dmring_next(self->a, &m, DELIVERY_MS));
	EXPECT_EQ('y', *(const char *)m->data);
}
