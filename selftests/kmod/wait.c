// SPDX-License-Identifier: GPL-2.0-only
/*
 * Waiting: thresholds, submit and wait in one call, timeouts, signals, poll and epoll, and that no
 * wake-up is ever lost.
 *
 *	sender (child) --> ring "wait" --> reader (this process), asleep
 *	       ^______________ shared counter _______________|
 */
#include <sys/epoll.h>

#include "../lib/fixture.h"
#include "../lib/random.h"

#define LOG	(64U << 10)

FIXTURE(wait) {
	const char *name;
	struct rig_member s;
	struct rig_member r;
};

FIXTURE_SETUP(wait)
{
	self->name = add_ring(.log = LOG, .slow = DMRING_SLOW_BLOCK);
	ASSERT_EQ(0, rig_join(&self->s, self->name, DMRING_ATTACH_SEND_ONLY));
	ASSERT_EQ(0, rig_join(&self->r, self->name, 0));
}

FIXTURE_WITHOUT_TEARDOWN(wait)

TEST_F(wait, timeouts)
{
	static const int ms[] = { 0, 1, 50, 300 };
	uint64_t begin;
	size_t i;

	for (i = 0; i < ARRAY_SIZE(ms); i++) {
		begin = rig_ms();
		EXPECT_EQ(-ETIMEDOUT, rig_enter(&self->r, DMRING_ENTER_READ, 0, ms[i]));
		EXPECT_GE(rig_ms() - begin + 1, ms[i]);
		begin = rig_ms();
		EXPECT_EQ(-ETIMEDOUT, rig_enter(&self->r, DMRING_ENTER_READ | DMRING_ENTER_SPIN, 0,
						ms[i]));
		EXPECT_GE(rig_ms() - begin + 1, ms[i]);
		EXPECT_LT(rig_ms() - begin, ms[i] + RIG_WAIT_MS);
	}
}

TEST_F(wait, returns_at_once)
{
	uint64_t begin = rig_ms();
	char buf[8];

	ASSERT_EQ(0, rig_send(&self->s, "x", 1));
	EXPECT_EQ(0, rig_enter(&self->r, DMRING_ENTER_READ, 0, -1));
	EXPECT_EQ(0, rig_enter(&self->r, DMRING_ENTER_READ, 0, 0));
	EXPECT_EQ(0, rig_enter(&self->r, DMRING_ENTER_WRITE, 64, -1));
	EXPECT_EQ(0, rig_enter(&self->r, DMRING_ENTER_WRITE | DMRING_ENTER_READ, 64, -1));
	EXPECT_EQ(1, rig_get(&self->r, buf, sizeof(buf)));
	/* either is enough */
	EXPECT_EQ(0, rig_enter(&self->r, DMRING_ENTER_WRITE | DMRING_ENTER_READ, 64, -1));
	EXPECT_LT(rig_ms() - begin, RIG_WAIT_MS);
}

TEST_F(wait, submit_and_wait)
{
	struct rig_member *m = &self->r;
	char buf[8];

	ASSERT_EQ(0, rig_put(m, "both", 4));
	EXPECT_EQ(-EAGAIN, rig_get(m, buf, sizeof(buf)));
	EXPECT_EQ(0, rig_enter(m, DMRING_ENTER_SUBMIT | DMRING_ENTER_READ, 0, RIG_WAIT_MS));
	EXPECT_EQ(4, rig_get(m, buf, sizeof(buf)));
	/* submit alone does not wait */
	ASSERT_EQ(0, rig_put(m, "one", 3));
	EXPECT_EQ(0, rig_enter(m, DMRING_ENTER_SUBMIT, 0, -1));
	EXPECT_EQ(3, rig_get_wait(m, buf, sizeof(buf), RIG_WAIT_MS));
}

struct burst {
	const char *name;
	int count;
	int pause_ms;
};

static int send_burst(void *arg)
{
	const struct burst *b = arg;
	struct rig_member s = {};
	int i;

	if (rig_join(&s, b->name, DMRING_ATTACH_SEND_ONLY))
		return 1;
	for (i = 0; i < b->count; i++) {
		rig_sleep(b->pause_ms);
		if (rig_send(&s, &i, sizeof(i)))
			return 2;
	}
	return 0;
}

static int send_to_sleeper(void *name)
{
	bool has_slept = rig_within(RIG_WAIT_MS, rig_is_waiting(getppid()));

	return send_burst(&(struct burst){ name, 1, 0 }) || !has_slept;
}

TEST_F(wait, sleeps_until_a_message_arrives)
{
	pid_t pid = rig_child(send_to_sleeper, (void *)self->name);
	char buf[8];

	EXPECT_EQ(0, rig_enter(&self->r, DMRING_ENTER_READ, 0, -1));
	EXPECT_EQ(4, rig_get(&self->r, buf, sizeof(buf)));
	EXPECT_EQ(0, rig_wait(pid));
}

/* With a threshold of ten, nine messages do not wake the reader, and ten wake it once. */
TEST_F(wait, threshold)
{
	struct rig_member *r = &self->r;
	uint64_t wakes;
	char buf[8];
	int i, round;

	for (round = 0; round < 5; round++) {
		r->user->wake_at = r->log_head + 10;
		__atomic_thread_fence(__ATOMIC_SEQ_CST);
		for (i = 0; i < 9; i++)
			ASSERT_EQ(0, rig_send(&self->s, &i, sizeof(i)));
		EXPECT_EQ(-ETIMEDOUT, rig_enter(r, DMRING_ENTER_READ, 0, 100));
		wakes = rig_ring_stat(self->name, DMRING_A_STAT_WAKES);
		ASSERT_EQ(0, rig_send(&self->s, &i, sizeof(i)));
		EXPECT_EQ(0, rig_enter(r, DMRING_ENTER_READ, 0, RIG_WAIT_MS));
		for (i = 0; i < 10; i++)
			EXPECT_EQ(4, rig_get(r, buf, sizeof(buf)));
		EXPECT_LE(rig_ring_stat(self->name, DMRING_A_STAT_WAKES), wakes + 1);
	}
	r->user->wake_at = 0;
}

TEST_F(wait, threshold_while_asleep)
{
	struct burst b = { self->name, 20, 10 };
	struct rig_member *r = &self->r;
	uint64_t wakes = rig_ring_stat(self->name, DMRING_A_STAT_WAKES);
	pid_t pid;

	r->user->wake_at = r->log_head + 20;
	pid = rig_child(send_burst, &b);
	EXPECT_EQ(0, rig_enter(r, DMRING_ENTER_READ, 0, 30000));
	/* the sender may already have left, which adds an event */
	EXPECT_GE(r->group->index_tail, r->log_head + 20);
	EXPECT_EQ(0, rig_wait(pid));
	EXPECT_LE(rig_ring_stat(self->name, DMRING_A_STAT_WAKES), wakes + 1);
	r->user->wake_at = 0;
}

/* A threshold beyond the log's capacity must not stall the ring: blocked senders override it. */
TEST_F(wait, threshold_never_reached)
{
	struct rig_member *r = &self->r;
	char buf[2048] = "";
	int sent;

	r->user->wake_at = ~0ULL;
	sent = rig_fill(self->name, rig_send(&self->s, buf, sizeof(buf)));
	EXPECT_GT(sent, 0);
	EXPECT_LT(sent, 200);
	EXPECT_EQ(0, rig_enter(r, DMRING_ENTER_READ, 0, RIG_WAIT_MS));
	r->user->wake_at = 0;
}

/* Send signals until the call returns: the first may arrive before the call. */
static int enter_alarmed(struct rig_member *m, uint32_t flags, uint32_t room, int ms)
{
	int err;

	ualarm(100000, 100000);
	err = rig_enter(m, flags, room, ms);
	ualarm(0, 0);
	return err;
}

TEST_F(wait, signals)
{
	uint64_t begin = rig_ms();
	char buf[64] = "";

	rig_interrupt_on(SIGALRM);
	EXPECT_EQ(-EINTR, enter_alarmed(&self->r, DMRING_ENTER_READ, 0, -1));
	EXPECT_EQ(-EINTR, enter_alarmed(&self->r, DMRING_ENTER_READ | DMRING_ENTER_SPIN, 0, 60000));
	/* also while waiting for space */
	EXPECT_GT(rig_fill(self->name, rig_send(&self->s, buf, sizeof(buf))), 0);
	EXPECT_EQ(-EINTR, enter_alarmed(&self->s, DMRING_ENTER_WRITE, self->s.at.in_size, -1));
	EXPECT_LT(rig_ms() - begin, 20000);
}

/*
 * Stop and continue the child repeatedly, as Ctrl-Z and "fg" do, until it exits or for at most
 * twenty seconds. Returns its exit status.
 */
static int stop_until_end(pid_t pid)
{
	uint64_t end = rig_ms() + 20000;
	siginfo_t info = {};

	while (rig_ms() < end) {
		rig_sleep(50);
		kill(pid, SIGSTOP);
		if (waitid(P_PID, pid, &info, WSTOPPED | WEXITED | WNOWAIT) ||
		    info.si_code != CLD_STOPPED)
			break;
		kill(pid, SIGCONT);
	}
	return rig_wait(pid);
}

struct waiter {
	const char *name;
	int ms;
	int err;	/* the expected result */
};

static int wait_for_it(void *arg)
{
	const struct waiter *w = arg;
	struct dmring *r;

	if (dmring_attach(&r, w->name, NULL))
		return 1;
	return dmring_wait(r, DMRING_WAIT_READ, 1, w->ms) == w->err ? 0 : 2;
}

/* A process that was only stopped resumes waiting, and keeps its deadline. */
TEST_F(wait, stopped_and_continued)
{
	struct waiter w = { self->name, 600, -ETIMEDOUT };
	pid_t pid = rig_child(wait_for_it, &w);
	uint64_t begin = rig_ms();

	EXPECT_EQ(0, stop_until_end(pid));
	EXPECT_LT(rig_ms() - begin, 20000);
	w = (struct waiter){ self->name, -1, 0 };
	pid = rig_child(wait_for_it, &w);
	/* the waiter, the sender and the reader; then the waiter sleeps */
	ASSERT_TRUE(rig_within(RIG_WAIT_MS, rig_ring_get(self->name, DMRING_A_RING_MEMBERS) == 3));
	ASSERT_TRUE(rig_within(RIG_WAIT_MS, rig_is_waiting(pid)));
	ASSERT_TRUE(rig_stop(pid) && rig_continue(pid));
	ASSERT_TRUE(rig_within(RIG_WAIT_MS, rig_is_waiting(pid)));
	ASSERT_EQ(0, rig_send(&self->s, "x", 1));
	EXPECT_EQ(0, rig_wait(pid));
}

TEST_F(wait, input_space)
{
	struct burst b = { self->name, 1, 100 };
	char buf[4000] = "";
	pid_t pid;

	EXPECT_GT(rig_fill(self->name, rig_send(&self->s, buf, sizeof(buf))), 8);
	EXPECT_EQ(-ETIMEDOUT, rig_enter(&self->s, DMRING_ENTER_WRITE, 8192, 100));
	EXPECT_EQ(0, self->s.kern->marks & DMRING_MARK_IN);
	pid = rig_child(send_burst, &b);
	while (rig_get_wait(&self->r, buf, sizeof(buf), 1000) >= 0)
		;
	EXPECT_EQ(0, rig_wait(pid));
	EXPECT_EQ(0, rig_enter(&self->s, DMRING_ENTER_WRITE, self->s.at.in_size, RIG_WAIT_MS));
	EXPECT_TRUE(rig_within(RIG_WAIT_MS, self->s.kern->marks & DMRING_MARK_IN));
}

TEST_F(wait, poll_is_level_triggered)
{
	char buf[8];
	int i;

	EXPECT_EQ(0, rig_poll(self->r.fd, POLLIN, 20));
	ASSERT_EQ(0, rig_send(&self->s, "a", 1));
	ASSERT_EQ(0, rig_send(&self->s, "b", 1));
	for (i = 0; i < 3; i++)
		EXPECT_EQ(POLLIN, rig_poll(self->r.fd, POLLIN, RIG_WAIT_MS));
	/* both have arrived, so the next poll() result is not caused by the second one's arrival */
	EXPECT_TRUE(rig_within(RIG_WAIT_MS, self->r.group->index_tail >= self->r.log_head + 2));
	EXPECT_EQ(1, rig_get(&self->r, buf, sizeof(buf)));
	EXPECT_EQ(POLLIN, rig_poll(self->r.fd, POLLIN, 0));
	EXPECT_EQ(1, rig_get(&self->r, buf, sizeof(buf)));
	EXPECT_EQ(0, rig_poll(self->r.fd, POLLIN, 20));
}

TEST_F(wait, poll_out)
{
	char buf[4000] = "";

	EXPECT_EQ(POLLOUT, rig_poll(self->s.fd, POLLOUT, 0));
	EXPECT_GT(rig_fill(self->name, rig_send(&self->s, buf, sizeof(buf))), 0);
	EXPECT_EQ(0, rig_poll(self->s.fd, POLLOUT, 50));
	while (rig_get_wait(&self->r, buf, sizeof(buf), 500) >= 0)
		;
	EXPECT_EQ(POLLOUT, rig_poll(self->s.fd, POLLOUT, RIG_WAIT_MS));
}

TEST_F(wait, poll_hangs_up)
{
	/* A socket that was shut down shows no error. */
	const int ended = dmring_host() ? POLLHUP : POLLHUP | POLLERR;

	ASSERT_EQ(0, rig_ioctl(self->r.fd, DMRING_IOC_DETACH, NULL));
	EXPECT_EQ(ended, rig_poll(self->r.fd, POLLIN, RIG_WAIT_MS) & (POLLHUP | POLLERR));
}

/*
 * No lost wake-up. The sender sends one to four messages and waits until the reader has them, so
 * one lost wake-up stalls both.
 */

/* On dmring-host, each takes several round trips. */
static uint64_t wakeups(void)
{
	return rig_knob("DMRING_WAKEUPS", dmring_host() ? 3000 : 25000);
}

struct pusher {
	const char *name;
	uint64_t *read;		/* shared: the number of messages that the reader has */
	uint64_t count;
};

static int push(void *arg)
{
	const struct pusher *p = arg;
	struct rig_member s = {};
	uint64_t sent = 0, state = 7;

	if (rig_join(&s, p->name, DMRING_ATTACH_SEND_ONLY))
		return 1;
	while (sent < p->count) {
		int n = 1 + next_random(&state) % 4, spin = next_random(&state) % 3000;
		uint64_t end;

		for (; n && sent < p->count; n--, sent++)
			if (rig_put(&s, &sent, sizeof(sent)) || rig_submit(&s))
				return 2;
		end = rig_ms() + 20000;
		while (__atomic_load_n(p->read, __ATOMIC_ACQUIRE) < sent)
			if (rig_ms() > end)
				return 3;
		/* vary the delay, to catch the reader at every step of falling asleep */
		while (spin--)
			__asm__ volatile("" ::: "memory");
	}
	return 0;
}

/* A way for the reader to sleep. Returns 0 if there is data, or -errno. */
typedef int (*sleep_fn)(struct rig_member *r, int epoll);

static int sleep_enter(struct rig_member *r, int epoll)
{
	return rig_enter(r, DMRING_ENTER_READ, 0, 15000);
}

static int sleep_poll(struct rig_member *r, int epoll)
{
	return rig_poll(r->fd, POLLIN, 15000) > 0 ? 0 : -ETIMEDOUT;
}

static int sleep_epoll(struct rig_member *r, int epoll)
{
	struct epoll_event ev;

	if (rig_poll_fd(r->fd, POLLIN) < 0)
		return -EBADF;
	return epoll_wait(epoll, &ev, 1, 15000) == 1 ? 0 : -ETIMEDOUT;
}

static void no_lost_wakeup(FIXTURE_DATA(wait) *self, sleep_fn sleep, uint32_t trigger)
{
	struct pusher p = { self->name, rig_shared(8), wakeups() };
	struct epoll_event ev = { .events = EPOLLIN | trigger };
	int epoll = epoll_create1(0);
	uint64_t got = 0, n;
	pid_t pid;

	ASSERT_EQ(0, epoll_ctl(epoll, EPOLL_CTL_ADD, rig_poll_fd(self->r.fd, POLLIN), &ev));
	pid = rig_child(push, &p);
	while (got < p.count) {
		int err = sleep(&self->r, epoll);

		ASSERT_EQ(0, err) TH_LOG("asleep after %zu of %zu", (size_t)got, (size_t)p.count);
		/* an edge is reported once: read until nothing is left */
		while (rig_get(&self->r, &n, sizeof(n)) == sizeof(n)) {
			ASSERT_EQ(got, n);
			__atomic_store_n(p.read, ++got, __ATOMIC_RELEASE);
		}
	}
	EXPECT_EQ(0, rig_wait(pid));
	close(epoll);
}

TEST_F(wait, no_lost_wakeup_enter)
{
	no_lost_wakeup(self, sleep_enter, 0);
}

TEST_F(wait, no_lost_wakeup_poll)
{
	no_lost_wakeup(self, sleep_poll, 0);
}

TEST_F(wait, no_lost_wakeup_epoll_level)
{
	no_lost_wakeup(self, sleep_epoll, 0);
}

TEST_F(wait, no_lost_wakeup_epoll_edge)
{
	no_lost_wakeup(self, sleep_epoll, EPOLLET);
}

/* On dmring-host, the library clears the descriptor while the daemon sets it. */
TEST_F(wait, no_lost_wakeup_library)
{
	struct pusher p = { self->name, rig_shared(8), wakeups() };
	struct epoll_event ev = { .events = EPOLLIN | EPOLLET };
	struct dmring *r = join(self->name);
	int epoll = epoll_create1(0);
	uint64_t got = 0, n;
	pid_t pid;

	rig_leave(&self->r);
	ASSERT_EQ(0, epoll_ctl(epoll, EPOLL_CTL_ADD, dmring_fd(r), &ev));
	pid = rig_child(push, &p);
	while (got < p.count) {
		ASSERT_EQ(1, epoll_wait(epoll, &ev, 1, 15000)) TH_LOG("after %zu", (size_t)got);
		while (dmring_recv(r, &n, sizeof(n)) == sizeof(n)) {
			ASSERT_EQ(got, n);
			__atomic_store_n(p.read, ++got, __ATOMIC_RELEASE);
		}
	}
	EXPECT_EQ(0, rig_wait(pid));
}

/* Edge-triggered, reading one message per edge while more arrive: none may get stuck. */
TEST_F(wait, edge_for_every_new_message)
{
	struct epoll_event ev = { .events = EPOLLIN | EPOLLET };
	int epoll = epoll_create1(0), i;
	char buf[8];

	ASSERT_EQ(0, epoll_ctl(epoll, EPOLL_CTL_ADD, rig_poll_fd(self->r.fd, POLLIN), &ev));
	for (i = 0; i < 100; i++) {
		ASSERT_EQ(0, rig_send(&self->s, &i, sizeof(i)));
		ASSERT_EQ(1, epoll_wait(epoll, &ev, 1, RIG_WAIT_MS)) TH_LOG("message %d", i);
		ASSERT_EQ(4, rig_get(&self->r, buf, sizeof(buf)));
		ASSERT_LE(0, rig_poll_fd(self->r.fd, POLLIN));
		ASSERT_EQ(0, epoll_wait(epoll, &ev, 1, 0));
	}
}

/* Edge-triggered EPOLLOUT: a sender fills the input space and sleeps until some is free. */
static int fill(void *arg)
{
	const struct pusher *p = arg;
	struct epoll_event ev = { .events = EPOLLOUT | EPOLLET };
	int epoll = epoll_create1(0), err;
	struct dmring *r;
	uint64_t sent = 0;
	char buf[700] = "";

	if (try_attach(&r, p->name, .flags = DMRING_SEND_ONLY))
		return 1;
	if (epoll_ctl(epoll, EPOLL_CTL_ADD, dmring_fd(r), &ev))
		return 2;
	while (sent < p->count) {
		memcpy(buf, &sent, sizeof(sent));
		err = dmring_send(r, buf, sizeof(buf));
		if (err && err != -EAGAIN)
			return 3;
		sent += !err;
		if (err && epoll_wait(epoll, &ev, 1, 20000) != 1)
			return 4;
	}
	return dmring_detach(r);
}

TEST_F(wait, no_lost_space_epoll_edge)
{
	struct pusher p = { self->name, NULL, wakeups() };
	pid_t pid = rig_child(fill, &p);
	uint64_t got = 0, state = 3;
	char buf[700];

	while (got < p.count) {
		uint64_t n;

		ASSERT_EQ(700, rig_get_wait(&self->r, buf, sizeof(buf), 20000))
			TH_LOG("after %zu", (size_t)got);
		memcpy(&n, buf, sizeof(n));
		ASSERT_EQ(got, n);
		got++;
		if (next_random(&state) % 500 == 0)
			rig_sleep(1);
	}
	EXPECT_EQ(0, rig_wait(pid));
}

TEST_HARNESS_MAIN
