// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Stress tests of process scope
 *
 *   sender 0..S-1 (threads) --> ring --> reader 0..R-1 (threads)
 *                                  \--> members that attach and detach
 *
 * Every reader checks its messages with lib/traffic.h. DMRING_MESSAGES is the count per sender.
 */
#include "../lib/fixture.h"
#include "../lib/traffic.h"

#define SENDERS		4
#define READERS		3
#define MAX_LEN		600

static uint64_t per_sender;

static void __attribute__((constructor)) read_message_count(void)
{
	per_sender = rig_knob("DMRING_MESSAGES", 20000);
}

struct sender {
	pthread_t thread;
	struct dmring *r;
	__u32 number;
	bool in_place;
};

static int send_in_place(struct sender *s, __u64 seq)
{
	size_t len = traffic_len(s->number, seq, MAX_LEN);
	void *buf;
	int ret = dmring_reserve(s->r, MAX_LEN, &buf);

	if (ret)
		return ret;
	traffic_make(buf, len, s->number, seq);
	ret = dmring_commit(s->r, len);
	if (ret)
		dmring_discard(s->r);
	else if (seq % 16 == 0)
		ret = dmring_submit(s->r);
	return ret;
}

static int send_one(struct sender *s, __u64 seq)
{
	size_t len = traffic_len(s->number, seq, MAX_LEN);
	__u8 buf[MAX_LEN];
	int ret;

	if (!s->in_place) {
		traffic_make(buf, len, s->number, seq);
		return dmring_send_wait(s->r, buf, len, -1);
	}
	for (;;) {
		ret = send_in_place(s, seq);
		if (ret != -EAGAIN)
			return ret;
		ret = dmring_wait(s->r, DMRING_WAIT_WRITE, MAX_LEN, -1);
		if (ret)
			return ret;
	}
}

static void *send_all(void *arg)
{
	struct sender *s = arg;
	__u64 seq;

	for (seq = 0; seq < per_sender; seq++) {
		int ret = send_one(s, seq);

		CHECK(ret == 0);
		if (ret)
			break;
	}
	CHECK(dmring_submit(s->r) == 0);
	return NULL;
}

struct reader {
	pthread_t thread;
	struct dmring *r;
	struct traffic t;
	bool by_copy;
};

/* Expects that nothing was lost, duplicated, reordered or damaged. */
static void end_reader(struct reader *rd)
{
	for (int i = 0; i < SENDERS && !rd->t.joins_late; i++)
		traffic_sent(&rd->t, i, per_sender);
	CHECK(traffic_clean(&rd->t));
	traffic_free(&rd->t);
}

static int read_batch(struct reader *rd)
{
	__u8 buf[MAX_LEN];
	struct dmring_msg m;
	ssize_t ret;
	int n = 0;

	if (rd->by_copy) {
		ret = dmring_recv(rd->r, buf, sizeof(buf));
		if (ret < 0)
			return ret;
		traffic_see(&rd->t, buf, ret);
		return 1;
	}
	while (n < 50 && dmring_peek(rd->r, &m) == 0) {
		traffic_see(&rd->t, m.data, m.len);
		n++;
	}
	CHECK(dmring_release(rd->r) == 0);
	return n ? n : -EAGAIN;
}

static void *read_all(void *arg)
{
	struct reader *rd = arg;
	int ret;

	while (rd->t.got < SENDERS * per_sender) {
		ret = read_batch(rd);
		if (ret != -EAGAIN)
			continue;
		ret = dmring_wait(rd->r, DMRING_WAIT_READ, 1, 20000);
		CHECK(ret == 0);
		if (ret)
			break;
	}
	return NULL;
}

static void start_senders(struct sender *s, const char *name)
{
	int i;

	for (i = 0; i < SENDERS; i++) {
		s[i].r = join(name, .flags = DMRING_SEND_ONLY);
		s[i].number = i;
		s[i].in_place = i & 1;
	}
	for (i = 0; i < SENDERS; i++)
		pthread_create(&s[i].thread, NULL, send_all, &s[i]);
}

static void stop_senders(struct sender *s)
{
	int i;

	for (i = 0; i < SENDERS; i++) {
		pthread_join(s[i].thread, NULL);
		CHECK(dmring_sent(s[i].r) == per_sender);
		leave(&s[i].r);
	}
}

TEST(threads_order_and_checksums)
{
	struct reader rd[READERS] = { 0 };
	struct sender s[SENDERS];
	int i;

	for (i = 0; i < READERS; i++) {
		rd[i].r = join("threads", .queue_len = 64 << i);
		rd[i].by_copy = i == 1;
		traffic_init(&rd[i].t, false);
		pthread_create(&rd[i].thread, NULL, read_all, &rd[i]);
	}
	start_senders(s, "threads");
	stop_senders(s);
	for (i = 0; i < READERS; i++) {
		pthread_join(rd[i].thread, NULL);
		end_reader(&rd[i]);
		CHECK(dmring_recv(rd[i].r, NULL, 0) == -EAGAIN);
	}
}

static bool traffic_over;

static void *churn(void *arg)
{
	unsigned int rounds = 0;

	while (!__atomic_load_n(&traffic_over, __ATOMIC_ACQUIRE)) {
		struct reader rd = {};
		struct dmring_msg m;
		unsigned int i;

		traffic_init(&rd.t, true);
		CHECK(!try_attach(&rd.r, "leave"));
		for (i = 0; i < rounds % 40; i++)
			read_batch(&rd);
		/* with peeked and unread messages */
		dmring_peek(rd.r, &m);
		CHECK(dmring_detach(rd.r) == 0);
		end_reader(&rd);
		rounds++;
	}
	printf("# attached and detached %u times\n", rounds);
	return NULL;
}

TEST(detach_under_traffic)
{
	struct reader rd = { 0 };
	struct sender s[SENDERS];
	pthread_t guest[2];
	int i;

	traffic_init(&rd.t, false);
	rd.r = join("leave");
	pthread_create(&rd.thread, NULL, read_all, &rd);
	for (i = 0; i < 2; i++)
		pthread_create(&guest[i], NULL, churn, NULL);
	start_senders(s, "leave");
	stop_senders(s);
	pthread_join(rd.thread, NULL);
	__atomic_store_n(&traffic_over, true, __ATOMIC_RELEASE);
	for (i = 0; i < 2; i++)
		pthread_join(guest[i], NULL);
	end_reader(&rd);
}

/* ---- dispatch ---- */

struct counted {
	struct reader rd;
	struct dmring *reply;
	int deadlk;
};

static void count(struct dmring *r, const struct dmring_msg *m, void *arg)
{
	struct counted *c = arg;

	CHECK(m);
	traffic_see(&c->rd.t, m->data, m->len);
	if (c->rd.t.got == 1) {
		c->deadlk += dmring_dispatch_stop(r) == -EDEADLK;
		c->deadlk += dmring_detach(r) == -EDEADLK;
	}
	if (c->rd.t.got == SENDERS * per_sender)
		CHECK(dmring_send(c->reply, "done", 4) == 0);
}

TEST(dispatch)
{
	struct dmring *rx = join("disp");
	struct dmring *done_tx = join("done", .flags = DMRING_SEND_ONLY);
	struct dmring *done_rx = join("done");
	struct counted c = { .reply = done_tx };
	struct sender s[SENDERS];
	char buf[8];

	traffic_init(&c.rd.t, false);
	CHECK(dmring_dispatch_start(rx, NULL, NULL) == -EINVAL);
	CHECK(dmring_dispatch_start(rx, count, &c) == 0);
	CHECK(dmring_dispatch_start(rx, count, &c) == -EBUSY);
	CHECK(dmring_recv(rx, buf, sizeof(buf)) == -EBUSY);
	start_senders(s, "disp");
	stop_senders(s);
	CHECK(dmring_wait(done_rx, DMRING_WAIT_READ, 1, 20000) == 0);
	CHECK(dmring_recv(done_rx, buf, sizeof(buf)) == 4);
	CHECK(dmring_dispatch_stop(rx) == 0);
	end_reader(&c.rd);
	CHECK(c.deadlk == 2);
	CHECK(dmring_recv(rx, buf, sizeof(buf)) == -EAGAIN);
	CHECK(dmring_dispatch_start(rx, count, &c) == 0);
	/* The detach stops the dispatch thread. */
	leave(&rx);
}
