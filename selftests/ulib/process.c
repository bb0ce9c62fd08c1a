// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Tests of what only libdmring's process scope has: queues, thresholds and fork(). They need no
 * kernel module. The files process-*.c and why.c are parts of this program. scopes has the
 * tests that process scope shares with the module.
 */
#include "../lib/fixture.h"

uint32_t test_scope = DMRING_PROCESS;

/* ---- one thread ---- */

TEST(invalid_calls_are_rejected)
{
	struct dmring_opts o = { .size = sizeof(o), .scope = DMRING_PROCESS };
	struct dmring_ev ev;
	struct dmring *r;
	void *buf;

	CHECK(dmring_attach(NULL, "x", &o) == -EINVAL);
	CHECK(dmring_attach(&r, "", &o) == -EINVAL && !r);
	CHECK(dmring_attach(&r, NULL, &o) == -EINVAL);
	CHECK(dmring_attach(&r, "a/b", &o) == -EINVAL && dmring_why()[0]);
	CHECK(dmring_attach(&r, "a-name-of-thirty-two-characters-", &o) ==
	      -ENAMETOOLONG);
	o.flags = 1U << 30;
	CHECK(dmring_attach(&r, "x", &o) == -EINVAL);
	o.flags = DMRING_SEND_ONLY | DMRING_OWN;
	CHECK(dmring_attach(&r, "x", &o) == -EINVAL && strstr(dmring_why(), "own"));
	o.flags = 0;
	o.scope = 7;
	CHECK(dmring_attach(&r, "x", &o) == -EINVAL);
	o.scope = DMRING_KERNEL;
	o.device = "/nonexistent";
	CHECK(dmring_attach(&r, "x", &o) == -ENOENT && dmring_why()[0]);
	o.size = 0;
	CHECK(dmring_attach(&r, "x", &o) == -EINVAL);
	ASSERT_EQ(0, try_attach(&r, "x"));
	CHECK(dmring_commit(r, 0) == -EINVAL);
	CHECK(dmring_discard(r) == -EINVAL);
	CHECK(dmring_reserve(r, DMRING_MSG_MAX + 1, &buf) == -EMSGSIZE);
	CHECK(dmring_reserve(r, 10, &buf) == 0);
	CHECK(dmring_reserve(r, 10, &buf) == -EBUSY);
	CHECK(dmring_commit(r, 11) == -EINVAL);
	CHECK(dmring_send(r, "x", 1) == -EBUSY);
	CHECK(dmring_discard(r) == 0);
	CHECK(dmring_event(r, &ev) == -EAGAIN);
	CHECK(dmring_wait(r, 0, 0, 0) == -EINVAL);
	CHECK(dmring_wait(r, DMRING_WAIT_READ, 0, 0) == -ETIMEDOUT);
	CHECK(dmring_wait(r, DMRING_WAIT_WRITE, 0, 0) == 0);
	CHECK(dmring_dispatch_stop(r) == -EINVAL);
	CHECK(dmring_reserve(r, 10, &buf) == 0);
	CHECK(!dmring_detach(r));
	CHECK(dmring_detach(NULL) == -EINVAL);
}

TEST(options_from_a_newer_header)
{
	struct {
		struct dmring_opts o;
		__u64 later;
	} big = { .o = { .size = sizeof(big), .scope = DMRING_PROCESS } };
	struct dmring *r;

	CHECK(dmring_attach(&r, "age", &big.o) == 0);
	CHECK(dmring_detach(r) == 0);
	big.later = 1;
	CHECK(dmring_attach(&r, "age", &big.o) == -E2BIG);
}

TEST(peek_and_release)
{
	struct dmring *r = join("peek");
	struct dmring_msg m;
	__u64 pos;
	char c;
	int i;

	for (i = 0; i < 5; i++)
		CHECK(dmring_send(r, "abcde" + i, 1) == 0);
	CHECK(dmring_peek(r, &m) == 0 && *(char *)m.data == 'a');
	pos = m.pos;
	CHECK(dmring_peek(r, &m) == 0 && *(char *)m.data == 'b');
	CHECK(m.pos == pos + 1 && m.type == DMRING_REC_DATA && !m.ident);
	CHECK(dmring_recv(r, &c, 1) == -EBUSY);
	CHECK(dmring_intact(r) == 0);
	CHECK(dmring_release(r) == 0);
	CHECK(dmring_recv(r, &c, 1) == 1 && c == 'c');
	CHECK(dmring_peek(r, &m) == 0);
	CHECK(dmring_peek(r, &m) == 0 && *(char *)m.data == 'e');
	CHECK(dmring_peek(r, &m) == -EAGAIN);
}

/* One full queue fails the send, and no member receives the message. */
TEST(full_queue_all_or_nothing)
{
	struct dmring *tx = join("full", .flags = DMRING_SEND_ONLY);
	struct dmring *small = join("full", .queue_len = 4), *big = join("full");
	char buf[8];
	void *p;
	int i, n = 0;

	for (i = 0; i < 4; i++)
		CHECK(dmring_send(tx, "x", 1) == 0);
	CHECK(dmring_send(tx, "x", 1) == -EAGAIN);
	CHECK(dmring_reserve(tx, 1, &p) == -EAGAIN);
	CHECK(dmring_send_wait(tx, "x", 1, 20) == -ETIMEDOUT);
	while (dmring_recv(big, buf, sizeof(buf)) == 1)
		n++;
	CHECK(n == 4);
	CHECK(dmring_recv(small, buf, sizeof(buf)) == 1);
	CHECK(dmring_send(tx, "y", 1) == 0);
	CHECK(dmring_recv(big, buf, sizeof(buf)) == 1 && buf[0] == 'y');
	/* the full member leaves */
	CHECK(dmring_send(tx, "z", 1) == -EAGAIN);
	leave(&small);
	CHECK(dmring_send(tx, "z", 1) == 0);
}

TEST(full_queue_bytes)
{
	struct dmring *r = join("bytes", .out_size = 1000);
	static char data[5000], buf[5000];

	CHECK(dmring_send(r, data, 600) == 0);
	CHECK(dmring_send(r, data, 600) == -EAGAIN);
	CHECK(dmring_send(r, data, 400) == 0);
	CHECK(dmring_recv(r, buf, sizeof(buf)) == 600);
	CHECK(dmring_recv(r, buf, sizeof(buf)) == 400);
	/* a message larger than the queue is accepted when the queue is empty */
	CHECK(dmring_send(r, data, sizeof(data)) == 0);
	CHECK(dmring_send(r, data, 1) == -EAGAIN);
	CHECK(dmring_recv(r, buf, sizeof(buf)) == sizeof(data));
}

TEST(descriptor_is_level_triggered)
{
	struct dmring *r = join("fd");
	void *buf;
	char c;

	CHECK(!rig_readable(dmring_fd(r), 0));
	CHECK(dmring_reserve(r, 1, &buf) == 0);
	*(char *)buf = 'x';
	CHECK(dmring_commit(r, 1) == 0);
	CHECK(dmring_submit(r) == 0);
	CHECK(rig_readable(dmring_fd(r), 0));
	CHECK(dmring_send(r, "y", 1) == 0);
	CHECK(dmring_recv(r, &c, 1) == 1 && c == 'x');
	CHECK(rig_readable(dmring_fd(r), 0));
	CHECK(dmring_recv(r, &c, 1) == 1 && c == 'y');
	CHECK(dmring_recv(r, &c, 1) == -EAGAIN);
	CHECK(!rig_readable(dmring_fd(r), 0));
}

TEST(a_child_starts_with_no_members)
{
	struct dmring *r = join("fork");
	int status;
	char c;

	if (fork() == 0) {
		if (dmring_send(r, "x", 1) != -ENOTCONN ||
		    dmring_recv(r, &c, 1) != -ENOTCONN ||
		    dmring_state(r) != DMRING_STATE_DETACHED ||
		    dmring_detach(r))
			_exit(1);
		if (try_attach(&r, "fork") || dmring_send(r, "y", 1) ||
		    dmring_recv(r, &c, 1) != 1 || c != 'y')
			_exit(2);
		_exit(0);
	}
	CHECK(wait(&status) > 0 && WIFEXITED(status) && !WEXITSTATUS(status));
	CHECK(dmring_recv(r, &c, 1) == -EAGAIN);
	CHECK(dmring_send(r, "x", 1) == 0);
	CHECK(dmring_recv(r, &c, 1) == 1);
}

TEST(every_code_has_a_text)
{
	int i;

	for (i = -1; i < 100; i++) {
		CHECK(dmring_reason_str(i)[0]);
		CHECK(dmring_event_str(i)[0]);
		CHECK(dmring_strerror(-i)[0]);
	}
	CHECK(!strcmp(dmring_strerror(-EAGAIN), dmring_strerror(EAGAIN)));
	CHECK(dmring_version()[0]);
}

/* Each call releases the previous message and its queue space. */
TEST(next_releases_the_previous_message)
{
	struct dmring *tx = join("release", .flags = DMRING_SEND_ONLY);
	struct dmring *rx = join("release", .queue_len = 2);
	const struct dmring_msg *m;
	int i;

	CHECK(!dmring_send(tx, "0", 1) && !dmring_send(tx, "1", 1));
	CHECK(dmring_send(tx, "2", 1) == -EAGAIN);
	CHECK(!dmring_next(rx, &m, 0) && *(const char *)m->data == '0');
	CHECK(dmring_send(tx, "2", 1) == -EAGAIN);
	for (i = 1; i < 1000; i++) {
		CHECK(!dmring_next(rx, &m, 0) && *(const char *)m->data == '0' + i % 10);
		CHECK(!dmring_send(tx, &"0123456789"[(i + 1) % 10], 1));
	}
}

/* ---- waiting ---- */

static void *send_ten_slowly(void *arg)
{
	int i;

	for (i = 0; i < 10; i++) {
		rig_sleep(5);
		CHECK(dmring_send(arg, "x", 1) == 0);
	}
	return NULL;
}

static unsigned int drain(struct dmring *r)
{
	unsigned int n = 0;
	char c;

	while (dmring_recv(r, &c, 1) == 1)
		n++;
	return n;
}

TEST(threshold)
{
	struct dmring *tx = join("ten", .flags = DMRING_SEND_ONLY);
	struct dmring *rx = join("ten"), *small = join("ten2", .queue_len = 4);
	pthread_t t;

	t = start_thread(send_ten_slowly, tx);
	CHECK(dmring_wait(rx, DMRING_WAIT_READ, 10, 10000) == 0);
	CHECK(drain(rx) == 10);
	pthread_join(t, NULL);
	CHECK(dmring_send(tx, "x", 1) == 0);
	CHECK(dmring_wait(rx, DMRING_WAIT_READ, 2, 20) == -ETIMEDOUT);
	CHECK(rig_readable(dmring_fd(rx), 0));	/* the threshold does not outlive the wait */
	CHECK(drain(rx) == 1);
	/* a threshold that the queue cannot hold */
	CHECK(dmring_wait(small, DMRING_WAIT_READ, 100, 20) == -ETIMEDOUT);
	while (dmring_send(small, "x", 1) == 0)
		;
	CHECK(dmring_wait(small, DMRING_WAIT_READ, 100, 1000) == 0);
}

static void *echo(void *arg)
{
	struct dmring *r = arg;
	char c = 0;

	while (c != 'q') {
		if (dmring_wait(r, DMRING_WAIT_READ, 1, 10000))
			break;
		if (dmring_recv(r, &c, 1) == 1)
			CHECK(dmring_send(r, &c, 1) == 0);
	}
	return NULL;
}

TEST(blocking_round_trip)
{
	struct dmring *a = join("rt", .flags = DMRING_NO_ECHO);
	struct dmring *b = join("rt", .flags = DMRING_NO_ECHO);
	pthread_t t;
	char c;
	int i;

	t = start_thread(echo, b);
	for (i = 0; i < 5000; i++) {
		CHECK(dmring_send(a, i == 4999 ? "q" : "x", 1) == 0);
		while (dmring_recv(a, &c, 1) != 1)
			CHECK(dmring_wait(a, DMRING_WAIT_READ, 1, 10000) == 0);
	}
	pthread_join(t, NULL);
}

TEST_HARNESS_MAIN
