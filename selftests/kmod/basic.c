// SPDX-License-Identifier: GPL-2.0-only
/*
 * Messaging on one host through the library: positions, gaps, order, identity, events and polling
 * mode. ../ulib/scopes/messages.c tests contents, sizes and echo. wait.c tests waiting, and
 * file.c tests read() and write().
 *
 *	a --\            /--> a (unless it wants no echo)
 *	b ---+-- ring --+---> b
 *	c --/   "basic" \---> c
 */
#include "../lib/fixture.h"
#include "../lib/traffic.h"

FIXTURE(basic) {
	const char *name;
	struct dmring *a;
	struct dmring *b;
};

FIXTURE_VARIANT(basic) {
	uint32_t flags;
};

FIXTURE_VARIANT_ADD(basic, plain) { };
FIXTURE_VARIANT_ADD(basic, identify) { .flags = DMRING_RING_IDENTIFY };

FIXTURE_SETUP(basic)
{
	/* no evictions, however slow the machine is */
	self->name = add_ring(.log = 1 << 20, .flags = variant->flags, .slow = DMRING_SLOW_BLOCK);
	self->a = join(self->name);
	self->b = join(self->name);
}

FIXTURE_WITHOUT_TEARDOWN(basic)

/* Events are not counted: a member leaves between the messages. */
TEST_F(basic, position)
{
	struct dmring_position first, late;
	struct dmring *c;
	char buf[8];
	int i;

	for (i = 0; i < 3; i++) {
		c = join(self->name);
		leave(&c);
		ASSERT_EQ(0, dmring_send(self->a, "x", 1));
		ASSERT_EQ(1, recv_wait(self->b, buf, sizeof(buf)));
	}
	c = join(self->name);
	ASSERT_EQ(0, dmring_position_get(self->a, 0, &first));
	ASSERT_EQ(0, dmring_position_get(c, 0, &late));
	EXPECT_EQ(1, late.view);
	EXPECT_EQ(0, first.count);
	EXPECT_EQ(3, late.count);
	EXPECT_NE(0, first.epoch);
	EXPECT_EQ(first.epoch, late.epoch);
	ASSERT_EQ(0, dmring_position_get(c, 2, &late));
	EXPECT_EQ(0, late.count);
	late.reserved[1] = 1;
	EXPECT_EQ(-EINVAL, rig_ioctl(rig_file_of(c), DMRING_IOC_POSITION, &late));
	EXPECT_EQ(-EFAULT, rig_ioctl(rig_file_of(c), DMRING_IOC_POSITION, NULL));
}

/* A slow reader gets one gap event and continues with the remaining messages. */
static void read_on_after_a_gap(const char *name, uint32_t flags)
{
	struct dmring *r = join(name, .flags = flags), *s = join(name, .flags = DMRING_SEND_ONLY);
	const struct dmring_msg *m;
	static char buf[1000];
	int i, ret;

	for (i = 0; i < 500; i++) {
		memcpy(buf, &i, sizeof(i));
		ASSERT_EQ(0, dmring_send_wait(s, buf, sizeof(buf), WAIT_MS));
		/* hold the first message while the log wraps */
		if (!i)
			ASSERT_EQ(0, dmring_next(r, &m, WAIT_MS));
	}
	ASSERT_TRUE(rig_within(WAIT_MS, dmring_sent(s) == 500));
	ret = dmring_next(r, &m, 0);
	if (flags & DMRING_EVENTS) {
		ASSERT_EQ(0, ret);
		EXPECT_EQ(DMRING_REC_EVENT, m->type);
		EXPECT_EQ(DMRING_EV_GAP, ((const struct dmring_ev *)m->data)->what);
	} else {
		EXPECT_FAILS(-EOVERFLOW, ret, "skipped");
	}
	for (i = 0; !dmring_next(r, &m, 0); i++)
		memcpy(&ret, m->data, sizeof(ret));
	EXPECT_GT(i, 10);
	EXPECT_EQ(499, ret);
	leave(&r);
	leave(&s);
}

TEST(next_after_a_gap)
{
	const char *name = add_ring(.log = 1 << 16, .slow = DMRING_SLOW_DROP);

	read_on_after_a_gap(name, 0);
	read_on_after_a_gap(name, DMRING_EVENTS);
}

/*
 * A member that reads nothing sends more runs than the kernel can track. The excess waits without
 * blocking other members, and continues once the member reads.
 */
TEST_F(basic, no_echo_unread)
{
	struct dmring *c = join(self->name, .flags = DMRING_NO_ECHO);
	int i, own = 0, others = 0, in;

	for (i = 0; i < 100; i++) {
		ASSERT_EQ(0, dmring_send(c, "own", 3));
		ASSERT_EQ(0, dmring_send(self->a, &i, 4));
	}
	for (i = 0; i < 100; i++) {
		ASSERT_EQ(4, recv_wait(c, &in, sizeof(in)));
		ASSERT_EQ(i, in);
	}
	EXPECT_EQ(-EAGAIN, dmring_recv(c, &in, sizeof(in)));
	for (i = 0; i < 200; i++) {
		int n = recv_wait(self->b, &in, sizeof(in));

		own += n == 3;
		others += n == 4;
	}
	EXPECT_EQ(100, own);
	EXPECT_EQ(100, others);
}

/* A message too large for the input space keeps its position between small ones. */
TEST_F(basic, large_messages_keep_their_order)
{
	struct dmring *c = join(self->name, .flags = DMRING_SEND_ONLY, .in_size = 4096);
	size_t max = dmring_max_msg(self->a);
	char *buf = malloc(max);
	struct traffic t;
	uint64_t n;

	traffic_init(&t, false);
	for (n = 0; n < 60; n++) {
		size_t len = n % 3 == 1 ? traffic_len(1, n, max) : traffic_len(1, n, 900);

		traffic_make(buf, len, 1, n);
		ASSERT_EQ(0, dmring_send_wait(c, buf, len, WAIT_MS)) TH_LOG("%zu", len);
		if (n % 3 != 2)
			continue;
		for (int i = 0; i < 3; i++) {
			ssize_t got = recv_wait(self->b, buf, max);

			ASSERT_GE(got, 0);
			traffic_see(&t, buf, got);
			ASSERT_EQ(got, recv_wait(self->a, buf, max));
		}
	}
	traffic_sent(&t, 1, n);
	EXPECT_TRUE(traffic_clean(&t)) TH_LOG("%s", traffic_text(&t));
}

/*
 * A member without echo that reads whenever poll() reports data keeps up, even if the log has only
 * its own messages.
 */
TEST_F(basic, no_echo_keeps_up)
{
	struct dmring *c = join(self->name, .flags = DMRING_NO_ECHO);
	char buf[4096] = "", in[4096];
	uint64_t end = rig_ms() + 60000;
	int sent = 0;

	while (sent < 1024 && rig_ms() < end) {
		struct pollfd p = { .fd = dmring_fd(c), .events = POLLIN | POLLOUT };

		ASSERT_LE(0, poll(&p, 1, 1000));
		ASSERT_EQ(0, p.revents & (POLLHUP | POLLERR))
			TH_LOG("after %d: %s", sent, dmring_reason_str(dmring_reason(c)));
		if (p.revents & POLLIN)
			ASSERT_EQ(-EAGAIN, dmring_recv(c, in, sizeof(in)));
		if (p.revents & POLLOUT && !dmring_send(c, buf, sizeof(buf)))
			sent++;
		while (dmring_recv(self->a, in, sizeof(in)) >= 0)
			;
		while (dmring_recv(self->b, in, sizeof(in)) >= 0)
			;
	}
	EXPECT_EQ(1024, sent);
}

/* All members see events and messages in the same order. */
TEST_F(basic, events_keep_their_order)
{
	struct dmring *e = join(self->name, .flags = DMRING_EVENTS);
	struct dmring *victim = join(self->name);
	struct dmring_ev ev = {};
	struct dmring_msg m;
	int i, got[3] = {};

	ASSERT_EQ(0, dmring_send(self->a, "1", 1));
	/* already in the log, so it precedes the next event */
	ASSERT_EQ(0, dmring_wait(e, DMRING_WAIT_READ, 1, WAIT_MS));
	ASSERT_EQ(0, rig_evict(self->name, dmring_id(victim)));
	EXPECT_TRUE(rig_within(WAIT_MS, dmring_state(victim) == DMRING_STATE_DETACHED));
	ASSERT_EQ(0, dmring_wait(e, DMRING_WAIT_READ, 2, WAIT_MS));
	ASSERT_EQ(0, dmring_send(self->a, "2", 1));
	for (i = 0; i < 3; i++) {
		ASSERT_TRUE(rig_within(WAIT_MS, dmring_peek(e, &m) == 0));
		got[i] = m.type == DMRING_REC_EVENT ? 'e' : *(char *)m.data;
		if (m.type == DMRING_REC_EVENT)
			memcpy(&ev, m.data, sizeof(ev));
		ASSERT_EQ(0, dmring_release(e));
	}
	EXPECT_EQ('1', got[0]);
	EXPECT_EQ('e', got[1]);
	EXPECT_EQ('2', got[2]);
	EXPECT_EQ(DMRING_EV_LEFT, ev.what);
	EXPECT_EQ(DMRING_REASON_ADMIN, ev.reason);
	EXPECT_EQ(dmring_id(victim), ev.arg);
	EXPECT_EQ(DMRING_REASON_ADMIN, dmring_reason(victim));
}

static int child_sends(void *name)
{
	struct dmring *r;

	if (rig_drop(4321) || dmring_attach(&r, name, NULL))
		return 1;
	return dmring_send(r, "who am I", 8) || dmring_detach(r);
}

TEST_F(basic, identity)
{
	struct dmring_msg m;
	pid_t pid;

	require_users();
	ASSERT_EQ(0, rig_ring_mode(self->name, 0666, 0, 0));
	pid = rig_child(child_sends, (void *)self->name);
	ASSERT_EQ(0, rig_wait(pid));
	ASSERT_TRUE(rig_within(WAIT_MS, dmring_peek(self->a, &m) == 0));
	EXPECT_EQ(8, m.len);
	if (variant->flags & DMRING_RING_IDENTIFY) {
		ASSERT_NE(NULL, m.ident);
		EXPECT_EQ(pid, m.ident->pid);
		EXPECT_EQ(4321, m.ident->uid);
		EXPECT_EQ(4321, m.ident->gid);
	} else {
		EXPECT_EQ(NULL, m.ident);
	}
	EXPECT_EQ(0, dmring_release(self->a));
}

#define STREAM		20000
#define STREAM_LEN	512

struct sender {
	const char *name;
	uint32_t no;
	uint32_t flags;
};

static int stream_out(void *arg)
{
	const struct sender *s = arg;
	struct dmring *r;
	uint64_t n;
	void *buf;

	if (try_attach(&r, s->name, .flags = s->flags | DMRING_SEND_ONLY))
		return 1;
	for (n = 0; n < STREAM; n++) {
		size_t len = traffic_len(s->no, n, STREAM_LEN);
		int err;

		while ((err = dmring_reserve(r, len, &buf)) == -EAGAIN)
			if (dmring_wait(r, DMRING_WAIT_WRITE, len, WAIT_MS))
				return 2;
		if (err)
			return 3;
		traffic_make(buf, len, s->no, n);
		if (dmring_commit(r, len))
			return 4;
		/* batches of all sizes, up to what fits */
		if (n % (1 + n / 100) == 0 && dmring_submit(r))
			return 5;
	}
	return dmring_submit(r) || dmring_detach(r);
}

/* Two receivers see the same stream from two senders, in order for each sender. */
static void stream(FIXTURE_DATA(basic) *self, uint32_t flags)
{
	struct sender s[2] = { { self->name, 0, flags }, { self->name, 1, flags } };
	struct dmring *at[2] = { self->a, self->b };
	uint64_t seen[2] = {}, sum[2] = {}, end = rig_ms() + 100000;
	struct traffic t[2];
	pid_t pid[2];
	int i;

	for (i = 0; i < 2; i++) {
		traffic_init(&t[i], false);
		pid[i] = rig_child(stream_out, &s[i]);
	}
	while ((seen[0] < 2 * STREAM || seen[1] < 2 * STREAM) && rig_ms() < end) {
		for (i = 0; i < 2; i++) {
			struct dmring_msg m;

			while (!dmring_peek(at[i], &m)) {
				traffic_see(&t[i], m.data, m.len);
				sum[i] = sum[i] * 31 + *(uint64_t *)m.data;
				seen[i]++;
			}
			ASSERT_EQ(0, dmring_release(at[i]));
		}
		dmring_wait(at[0], DMRING_WAIT_READ, 1, 100);
	}
	for (i = 0; i < 2; i++) {
		EXPECT_EQ(0, rig_wait(pid[i]));
		traffic_sent(&t[i], 0, STREAM);
		traffic_sent(&t[i], 1, STREAM);
		EXPECT_TRUE(traffic_clean(&t[i])) TH_LOG("%s", traffic_text(&t[i]));
		traffic_free(&t[i]);
	}
	EXPECT_EQ(sum[0], sum[1]);
}

TEST_F(basic, stream)
{
	stream(self, 0);
}

TEST_F(basic, stream_polled)
{
	stream(self, DMRING_POLL);
}

#define POLLED		50	/* messages to send without a doorbell */
#define POLLED_MS	30000	/* time limit for the first of them */
#define POLLED_REST_MS	2000	/* and for the rest */

/* Busy-wait for the next message; otherwise the thread would go to sleep too. */
static bool watch_for(struct rig_member *m, unsigned int want)
{
	unsigned int got;
	int ret;

	rig_await(WAIT_MS, (ret = rig_get(m, &got, sizeof(got))) != -EAGAIN, (void)0);
	return ret == sizeof(got) && got == want;
}

/*
 * In polling mode, sending needs no system call while DMRING_MARK_WAKEUP is clear. How many
 * messages find the thread awake depends on the guest's host; all must arrive either way.
 * The thread polls only on a CPU of its own, and the scheduler need not give it one.
 */
TEST(polling_without_doorbell)
{
	const char *name = add_ring();
	unsigned int bells, quiet, i = 0, round;
	struct rig_member m = {};
	uint64_t end;

	if (sysconf(_SC_NPROCESSORS_ONLN) < 2)
		SKIP(return, "the thread polls on two CPUs or more");
	ASSERT_EQ(0, rig_join(&m, name, DMRING_ATTACH_POLL));
	ASSERT_EQ(0, rig_pin(0, 0));
	ASSERT_EQ(0, rig_pin(rig_thread_of(name) ?: -1, 1));
	for (round = 0; round < 3; round++) {
		/* when idle, the thread sets the mark and sleeps */
		EXPECT_TRUE(rig_within(WAIT_MS, m.kern->marks & DMRING_MARK_WAKEUP));
		bells = 0;
		quiet = 0;
		end = rig_ms() + POLLED_MS;
		while (quiet < POLLED && rig_ms() < end) {
			ASSERT_EQ(0, rig_put(&m, &i, sizeof(i)));
			__atomic_thread_fence(__ATOMIC_SEQ_CST);
			if (m.kern->marks & DMRING_MARK_WAKEUP) {
				ASSERT_EQ(0, rig_submit(&m));
				bells++;
			} else if (!quiet++) {
				end = rig_ms() + POLLED_REST_MS;
			}
			ASSERT_TRUE(watch_for(&m, i++)) TH_LOG("message %u", i);
		}
		TH_LOG("%u doorbells, %u messages without", bells, quiet);
		EXPECT_LT(0, quiet);
	}
}

TEST_HARNESS_MAIN
