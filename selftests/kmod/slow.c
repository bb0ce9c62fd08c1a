// SPDX-License-Identifier: GPL-2.0-only
/*
 * Flow control: a full input space, and a stopped reader under each policy.
 *
 *	                     /--> bystander: reads all, checks all
 *	sender --> ring -----+
 *	                     \--> victim: stopped, or does not read
 *
 *	block: the sender waits, nothing is lost
 *	evict: the victim is evicted after MS, with the reason; all members get an event
 *	drop:  the victim misses messages, exactly counted; it never reads garbage
 */
#include <sched.h>

#include "../lib/calls.h"
#include "../lib/traffic.h"

#define LOG		(64U << 10)
#define LEN		400U
#define EVICT_MS	4000U	/* longer than any delay of a merely slow reader */

/* Shared between the processes */
struct shared {
	uint64_t sent;
	uint64_t in_vain;	/* sends that timed out without space */
	uint64_t stop;
	uint64_t by;		/* read by the bystander */
	uint64_t seen;		/* by the victim */
	uint64_t gap;		/* messages that gap events reported as missed */
	uint64_t gaps;		/* number of gap events */
	uint64_t overflows;	/* batches it had to discard */
	uint64_t damaged;	/* damaged messages that it took for intact */
	uint64_t reordered;
	uint64_t dropped;	/* by the kernel's count */
	uint64_t reason;
};

FIXTURE(slow) {
	const char *name;
	struct dmring *by;
	struct shared *sh;
	struct traffic t;
	pid_t victim;
	pid_t sender;
	uint64_t begin;		/* before the first message */
};

FIXTURE_VARIANT(slow) {
	uint32_t policy;
};

FIXTURE_VARIANT_ADD(slow, block) { .policy = DMRING_SLOW_BLOCK };
FIXTURE_VARIANT_ADD(slow, evict) { .policy = DMRING_SLOW_EVICT };
FIXTURE_VARIANT_ADD(slow, drop) { .policy = DMRING_SLOW_DROP };

FIXTURE_SETUP(slow)
{
	self->name = add_ring(.log = LOG, .slow = variant->policy,
			      .slow_ms = variant->policy == DMRING_SLOW_EVICT ? EVICT_MS : 0);
	self->sh = rig_shared(sizeof(*self->sh));
	self->by = join(self->name);
	traffic_init(&self->t, false);
}

FIXTURE_TEARDOWN(slow)
{
	traffic_free(&self->t);
}

/* Send until told to stop; the count is in sh->sent. */
struct role {
	const char *name;
	struct shared *sh;
	uint64_t most;
	uint32_t pause;		/* the victim sleeps 1 ms after this many messages */
	uint32_t ahead;		/* the sender's maximum lead over the bystander, 0 for any */
};

static int send_role(void *arg)
{
	const struct role *s = arg;
	struct dmring *r;
	uint64_t n = 0;
	char buf[LEN];

	if (try_attach(&r, s->name, .flags = DMRING_SEND_ONLY))
		return 1;
	while (n < s->most && !__atomic_load_n(&s->sh->stop, __ATOMIC_ACQUIRE)) {
		size_t len = traffic_len(1, n, LEN);
		int err;

		/* under "drop" nothing else slows the sender, and the bystander must keep up */
		if (s->ahead && n >= __atomic_load_n(&s->sh->by, __ATOMIC_ACQUIRE) + s->ahead) {
			sched_yield();
			continue;
		}
		traffic_make(buf, len, 1, n);
		err = dmring_send_wait(r, buf, len, 100);
		if (err && err != -ETIMEDOUT)
			return 2;
		n += !err;
		__atomic_store_n(&s->sh->sent, n, __ATOMIC_RELEASE);
		if (err)
			__atomic_add_fetch(&s->sh->in_vain, 1, __ATOMIC_RELEASE);
	}
	return dmring_detach(r);
}

/* Read in place and validate, until every sent message is accounted for. */
static int read_role(void *arg)
{
	const struct role *v = arg;
	struct shared *sh = v->sh;
	struct dmring_msg m;
	struct traffic t;
	struct dmring *r;

	traffic_init(&t, false);
	/* a member stopped before its first read counts as send-only and blocks no one */
	if (try_attach(&r, v->name, .flags = DMRING_EVENTS) || dmring_peek(r, &m) != -EAGAIN)
		return 1;
	__atomic_store_n(&sh->seen, 1, __ATOMIC_RELEASE);	/* ready */
	for (;;) {
		struct dmring_ev ev;
		char copy[LEN];
		int err = dmring_peek(r, &m);

		if (err == -ENOTCONN)
			break;
		if (err == -EAGAIN) {
			if (sh->stop == 2 && t.got + sh->gap >= sh->sent)
				break;
			dmring_wait(r, DMRING_WAIT_READ, 1, 100);
			continue;
		}
		if (err)
			return 3;
		if (m.type == DMRING_REC_EVENT) {
			memcpy(&ev, m.data, sizeof(ev));
			dmring_release(r);
			if (ev.what == DMRING_EV_GAP) {
				sh->gap += ev.arg;
				sh->gaps++;
			}
			continue;
		}
		/* slowly, so that it is overtaken while it reads */
		memcpy(copy, m.data, m.len < LEN ? m.len : LEN);
		if (v->pause && t.got % v->pause == 0)
			rig_sleep(1);
		err = dmring_release(r);
		sh->overflows += err == -EOVERFLOW;
		if (!err)
			traffic_see(&t, copy, m.len);
	}
	sh->seen = t.got;
	sh->damaged = t.damaged + t.doubled;
	sh->reordered = t.reordered;
	sh->dropped = dmring_dropped(r);
	sh->reason = dmring_reason(r);
	traffic_free(&t);
	return dmring_detach(r);
}

/* Let the bystander read until @cond holds or @ms have passed. */
static void read_all(FIXTURE_DATA(slow) *self)
{
	char buf[LEN];
	ssize_t len;

	while ((len = dmring_recv(self->by, buf, sizeof(buf))) >= 0)
		traffic_see(&self->t, buf, len);
	__atomic_store_n(&self->sh->by, self->t.got, __ATOMIC_RELEASE);
}

#define read_until(ms, cond)						\
	rig_await(ms, (read_all(self), (cond)),				\
		  dmring_wait(self->by, DMRING_WAIT_READ, 1, 10))

static uint32_t ahead(const FIXTURE_VARIANT(slow) *variant)
{
	return variant->policy == DMRING_SLOW_DROP ? 64 : 0;
}

static uint64_t sent(const struct shared *sh)
{
	return __atomic_load_n(&sh->sent, __ATOMIC_ACQUIRE);
}

static void start(FIXTURE_DATA(slow) *self, struct role *r)
{
	self->victim = rig_child(read_role, r);
	ASSERT_TRUE(rig_within(RIG_WAIT_MS, __atomic_load_n(&r->sh->seen, __ATOMIC_ACQUIRE)));
}

static void start_sender(FIXTURE_DATA(slow) *self, struct role *r)
{
	self->begin = rig_ms();
	self->sender = rig_child(send_role, r);
}

/* The bystander has everything: nothing lost, duplicated, reordered or damaged. */
static void end_clean(FIXTURE_DATA(slow) *self)
{
	struct shared *sh = self->sh;

	EXPECT_EQ(0, rig_wait(self->sender));
	EXPECT_TRUE(read_until(20000, self->t.got >= sent(sh)));
	read_all(self);
	traffic_sent(&self->t, 1, sent(sh));
	EXPECT_TRUE(traffic_clean(&self->t)) TH_LOG("%s", traffic_text(&self->t));
	__atomic_store_n(&sh->stop, 2, __ATOMIC_RELEASE);
}

/*
 * The kernel counts all that it skips, including the one record that the victim holds and may have
 * read intact. So at each gap it has dropped as many as are missing, or one more.
 */
static void counts_agree(const struct shared *sh)
{
	EXPECT_GE(sh->dropped, sh->gap);
	EXPECT_LE(sh->dropped, sh->gap + sh->gaps);
}

static uint64_t in_vain(const struct shared *sh)
{
	return __atomic_load_n(&sh->in_vain, __ATOMIC_ACQUIRE);
}

/*
 * Are both the log and the sender's input space full? Of the next two failed sends, the second
 * began when the log was already full.
 */
static bool comes_to_a_stop(FIXTURE_DATA(slow) *self)
{
	uint64_t was;

	if (!read_until(20000, rig_ring_stat(self->name, DMRING_A_STAT_FULL) > 0))
		return false;
	was = in_vain(self->sh);
	return read_until(20000, in_vain(self->sh) >= was + 2);
}

static void stopped_under_block(FIXTURE_DATA(slow) *self, struct shared *sh)
{
	uint64_t stuck;

	/* the sender stays blocked, and no member is evicted */
	EXPECT_TRUE(comes_to_a_stop(self));
	stuck = sent(sh);
	EXPECT_LT(stuck, 2 * (LOG + (64 << 10)) / 64);
	read_until(1500, false);
	EXPECT_EQ(stuck, sent(sh));
	EXPECT_EQ(3, rig_ring_get(self->name, DMRING_A_RING_MEMBERS));
	kill(self->victim, SIGCONT);
	EXPECT_TRUE(read_until(20000, sent(sh) > stuck + 1000));
	__atomic_store_n(&sh->stop, 1, __ATOMIC_RELEASE);
	end_clean(self);
	EXPECT_EQ(0, rig_wait(self->victim));
	EXPECT_EQ(sent(sh), sh->seen);
	EXPECT_EQ(0, sh->gap + sh->damaged + sh->overflows);
}

static void stopped_under_evict(FIXTURE_DATA(slow) *self, struct shared *sh)
{
	struct dmring_ev ev = {};
	uint64_t full;

	EXPECT_TRUE(read_until(20000, rig_ring_stat(self->name, DMRING_A_STAT_FULL) > 0));
	full = rig_ms();
	EXPECT_TRUE(read_until(20000, rig_ring_get(self->name, DMRING_A_RING_MEMBERS) == 2));
	/* the timeout starts when the log is full: not earlier, and not much later */
	EXPECT_GE(rig_ms() - self->begin, EVICT_MS);
	EXPECT_LT(rig_ms() - full, EVICT_MS + RIG_WAIT_MS);
	EXPECT_TRUE(read_until(20000, dmring_event(self->by, &ev) == 0));
	EXPECT_EQ(DMRING_EV_LEFT, ev.what);
	EXPECT_EQ(DMRING_REASON_SLOW, ev.reason);
	__atomic_store_n(&sh->stop, 1, __ATOMIC_RELEASE);
	end_clean(self);
	EXPECT_EQ(1, rig_ring_stat(self->name, DMRING_A_STAT_EVICTED));
	/* the victim gets the reason, and has accepted no damaged message */
	kill(self->victim, SIGCONT);
	EXPECT_EQ(0, rig_wait(self->victim));
	EXPECT_EQ(DMRING_REASON_SLOW, sh->reason);
	EXPECT_EQ(0, sh->damaged);
}

static void stopped_under_drop(FIXTURE_DATA(slow) *self, struct shared *sh)
{
	/* the sender continues as if no reader had stopped */
	EXPECT_TRUE(read_until(30000, sent(sh) > 3000));
	kill(self->victim, SIGCONT);
	EXPECT_TRUE(read_until(30000, sent(sh) > 6000));
	__atomic_store_n(&sh->stop, 1, __ATOMIC_RELEASE);
	end_clean(self);
	EXPECT_EQ(0, rig_wait(self->victim));
	/* every message was either received or reported as missed, exactly once */
	EXPECT_GT(sh->gap, 0);
	EXPECT_EQ(sent(sh), sh->seen + sh->gap);
	counts_agree(sh);
	EXPECT_EQ(0, sh->damaged + sh->reordered);
	EXPECT_EQ(DMRING_REASON_NONE, sh->reason);
	EXPECT_EQ(sh->dropped, rig_ring_stat(self->name, DMRING_A_STAT_DROPPED));
}

TEST_F(slow, stopped_reader)
{
	struct role r = { self->name, self->sh, UINT64_MAX, 0, ahead(variant) };

	start(self, &r);
	ASSERT_EQ(0, kill(self->victim, SIGSTOP));
	start_sender(self, &r);
	if (variant->policy == DMRING_SLOW_BLOCK)
		stopped_under_block(self, self->sh);
	else if (variant->policy == DMRING_SLOW_EVICT)
		stopped_under_evict(self, self->sh);
	else
		stopped_under_drop(self, self->sh);
}

/* A working reader that is slower than the sender: never evicted, but overtaken under drop. */
TEST_F(slow, slower_reader)
{
	struct role r = { self->name, self->sh, 6000, 16, ahead(variant) };
	struct shared *sh = self->sh;

	start(self, &r);
	start_sender(self, &r);
	EXPECT_TRUE(read_until(100000, sent(sh) == r.most));
	end_clean(self);
	EXPECT_EQ(0, rig_wait(self->victim));
	EXPECT_EQ(r.most, sh->seen + sh->gap);
	EXPECT_EQ(0, sh->damaged + sh->reordered);
	EXPECT_EQ(DMRING_REASON_NONE, sh->reason);
	counts_agree(sh);
	EXPECT_TRUE(variant->policy == DMRING_SLOW_DROP || !(sh->gap + sh->overflows));
	TH_LOG("%zu read, %zu missed, %zu overtaken in place", (size_t)sh->seen, (size_t)sh->gap,
	       (size_t)sh->overflows);
}

/* Several stopped readers stall the ring no longer than one does. */
TEST_F(slow, many_stopped)
{
	struct role r = { self->name, self->sh, UINT64_MAX, 0, ahead(variant) };
	struct rig_member idle[20] = {};
	int i;

	for (i = 0; i < 20; i++)
		ASSERT_EQ(0, rig_join(&idle[i], self->name, 0));
	start_sender(self, &r);
	ASSERT_TRUE(variant->policy == DMRING_SLOW_BLOCK ? comes_to_a_stop(self) :
		    read_until(30000, sent(self->sh) > 3000));
	if (variant->policy == DMRING_SLOW_EVICT) {
		EXPECT_GE(rig_ms() - self->begin, EVICT_MS);
		EXPECT_EQ(20, rig_ring_stat(self->name, DMRING_A_STAT_EVICTED));
	}
	for (i = 0; i < 20; i++) {
		EXPECT_EQ(variant->policy == DMRING_SLOW_EVICT ? DMRING_REASON_SLOW :
			  DMRING_REASON_NONE, idle[i].kern->reason);
		rig_leave(&idle[i]);
	}
	EXPECT_TRUE(read_until(30000, sent(self->sh) > 3000));
	__atomic_store_n(&self->sh->stop, 1, __ATOMIC_RELEASE);
	end_clean(self);
}

/* A stalled ring never stalls another. */
TEST_F(slow, other_ring_continues)
{
	struct role r = { self->name, self->sh, UINT64_MAX, 0, ahead(variant) };
	struct rig_member idle = {}, a = {};
	char buf[LEN] = "";
	int i;

	ASSERT_EQ(0, rig_join(&a, add_ring(), 0));
	ASSERT_EQ(0, rig_join(&idle, self->name, 0));
	start_sender(self, &r);
	EXPECT_TRUE(read_until(20000, variant->policy == DMRING_SLOW_DROP ? sent(self->sh) > 1000 :
			       rig_ring_stat(self->name, DMRING_A_STAT_FULL) > 0));
	for (i = 0; i < 500; i++) {
		ASSERT_EQ(0, rig_send(&a, buf, sizeof(buf)));
		ASSERT_EQ((int)LEN, rig_get_wait(&a, buf, sizeof(buf), RIG_WAIT_MS));
	}
	rig_leave(&idle);
	__atomic_store_n(&self->sh->stop, 1, __ATOMIC_RELEASE);
	end_clean(self);
}

/*
 * A member that attaches normally but only sends is neither waited for nor evicted. If it reads
 * after all, it gets a gap event.
 */
TEST_F(slow, member_that_only_sends)
{
	const uint64_t most = 1000;
	uint64_t n, left = 0;
	struct dmring *s;
	char buf[LEN];

	s = join(self->name);
	for (n = 0; n < most; n++) {
		size_t len = traffic_len(1, n, LEN);

		traffic_make(buf, len, 1, n);
		ASSERT_EQ(0, dmring_send_wait(s, buf, len, -1));
		settle(s);
		read_all(self);
	}
	EXPECT_TRUE(read_until(RIG_WAIT_MS, self->t.got == most));
	traffic_sent(&self->t, 1, most);
	EXPECT_TRUE(traffic_clean(&self->t)) TH_LOG("%s", traffic_text(&self->t));
	EXPECT_EQ(-EOVERFLOW, dmring_recv(s, buf, sizeof(buf)));
	while (dmring_recv(s, buf, sizeof(buf)) >= 0)
		left++;
	EXPECT_EQ(most, left + dmring_dropped(s));
	EXPECT_EQ(0, rig_ring_stat(self->name, DMRING_A_STAT_EVICTED));
}

/*
 * Without echo, the kernel tracks a member's own messages in a limited number of runs. When two
 * members alternate, each message is a separate run.
 */
TEST_F(slow, member_that_only_sends_without_echo)
{
	const uint64_t most = 4 * DMRING_OWN_RUNS;
	struct dmring *s[2];
	char buf[LEN];
	uint64_t n;

	for (n = 0; n < 2; n++)
		s[n] = join(self->name, .flags = DMRING_NO_ECHO);
	for (n = 0; n < 2 * most; n++) {
		size_t len = traffic_len(1 + n % 2, n / 2, LEN);

		/* until then they might still start reading */
		if (n == 2)
			usleep(1100000);
		traffic_make(buf, len, 1 + n % 2, n / 2);
		ASSERT_EQ(0, dmring_send_wait(s[n % 2], buf, len, -1));
		settle(s[n % 2]);
		read_all(self);
	}
	EXPECT_TRUE(read_until(RIG_WAIT_MS, self->t.got == 2 * most));
	traffic_sent(&self->t, 1, most);
	traffic_sent(&self->t, 2, most);
	EXPECT_TRUE(traffic_clean(&self->t)) TH_LOG("%s", traffic_text(&self->t));
}

/* The message that follows @sent others */
static int send_next(struct dmring *s, char *buf, uint64_t *sent)
{
	size_t len = traffic_len(1, *sent, LEN);
	int err;

	traffic_make(buf, len, 1, *sent);
	err = dmring_send(s, buf, len);
	*sent += !err;
	return err;
}

/* Members skipped as idle are checked less often. One that starts reading is waited for again. */
TEST(one_of_many_idle_begins_to_read)
{
	const char *name = add_ring(.log = LOG, .slow = DMRING_SLOW_BLOCK);
	struct dmring *idle[32], *late, *s;
	uint64_t i, n, got = 0, missed;
	char buf[LEN] = "";

	s = join(name, .flags = DMRING_SEND_ONLY);
	for (i = 0; i < ARRAY_SIZE(idle); i++)
		idle[i] = join(name);
	for (i = 0; i < ARRAY_SIZE(idle); i++)
		ASSERT_EQ(0, dmring_send(idle[i], buf, LEN));
	for (n = i; n < 1000; n++)
		ASSERT_EQ(0, dmring_send_wait(s, buf, LEN, RIG_WAIT_MS));
	ASSERT_TRUE(rig_await(RIG_WAIT_MS, rig_ring_stat(name, DMRING_A_STAT_MESSAGES) == n,
			      usleep(1000)));
	late = idle[ARRAY_SIZE(idle) / 2];
	ASSERT_EQ(-EOVERFLOW, dmring_recv(late, buf, LEN));
	missed = dmring_dropped(late);
	while (n < 2000 && !dmring_send_wait(s, buf, LEN, 300))
		n++;
	ASSERT_GT(2000, n);
	for (; missed + got < n && !dmring_wait(late, DMRING_WAIT_READ, 1, RIG_WAIT_MS); got++)
		ASSERT_EQ((int)LEN, dmring_recv(late, buf, LEN));
	EXPECT_EQ(n, missed + got);
	EXPECT_EQ(missed, dmring_dropped(late));
}

/* A full input space is reported by errno, mark and poll, and accepts no partial message. */
TEST(full_space)
{
	const char *name = add_ring(.log = LOG, .slow = DMRING_SLOW_BLOCK);
	struct rig_member r = {};
	struct dmring *s;
	struct traffic t;
	uint64_t n = 0;
	char buf[LEN];
	void *space;
	int len;

	traffic_init(&t, false);
	ASSERT_EQ(0, rig_join(&r, name, 0));
	s = join(name, .flags = DMRING_SEND_ONLY);
	EXPECT_GT(rig_fill(name, send_next(s, buf, &n)), (int)(LOG / LEN));
	EXPECT_EQ(-EAGAIN, dmring_send(s, buf, LEN));
	EXPECT_EQ(-EAGAIN, dmring_reserve(s, LEN, &space));
	EXPECT_EQ(-ETIMEDOUT, dmring_send_wait(s, buf, LEN, 50));
	EXPECT_EQ(-ETIMEDOUT, dmring_wait(s, DMRING_WAIT_WRITE, LEN, 50));
	while (t.got < n && (len = rig_get_wait(&r, buf, sizeof(buf), RIG_WAIT_MS)) >= 0)
		traffic_see(&t, buf, len);
	EXPECT_EQ(-ETIMEDOUT, rig_get_wait(&r, buf, sizeof(buf), 100));
	traffic_sent(&t, 1, n);
	EXPECT_TRUE(traffic_clean(&t)) TH_LOG("%s", traffic_text(&t));
	EXPECT_EQ(0, dmring_send(s, buf, LEN));
}

#define JOB_MS	200	/* longer than the steps in between take */

/* It also gets messages: it reads the first, and the others arrive while it awaits its reply. */
static int ask_for_job(void *name)
{
	struct dmring *r;
	char buf[LEN];

	if (try_attach(&r, name, .flags = DMRING_CALLS) || dmring_send(r, "first", 5) ||
	    dmring_wait(r, DMRING_WAIT_READ, 1, -1) || dmring_recv(r, buf, sizeof(buf)) != 5)
		return 1;
	if (dmring_call(r, "job", "do it", 5, buf, sizeof(buf), -1) != 4)
		return 2;
	return dmring_recv(r, buf, sizeof(buf)) == -EOVERFLOW ? dmring_detach(r) : 3;
}

/* Read up to the next request of @r. */
static const struct dmring_msg *next_request(struct dmring *r)
{
	const struct dmring_msg *m;
	int err;

	do {
		err = dmring_next(r, &m, RIG_WAIT_MS);
	} while (err == -EOVERFLOW || (!err && m->type != DMRING_REC_REQUEST));
	return m;
}

/* Send several times more than the log holds. */
static int flood(struct dmring *s)
{
	char buf[LEN] = "";
	int i, err = 0;

	for (i = 0; !err && i < 1000; i++)
		err = dmring_send_wait(s, buf, sizeof(buf), RIG_WAIT_MS);
	return err;
}

/* A member that waits for a reply or serves a request misses messages, but is not evicted. */
TEST(busy_member_is_not_evicted)
{
	const char *name = add_ring(.log = LOG, .slow = DMRING_SLOW_EVICT, .slow_ms = JOB_MS);
	const struct dmring_msg *m;
	struct dmring *s, *w;
	pid_t client;

	s = join(name, .flags = DMRING_CALLS | DMRING_SEND_ONLY);
	w = join_calls(name, .services = SERVICES("job"));
	client = rig_child(ask_for_job, (void *)name);
	m = next_request(w);
	ASSERT_NE(NULL, m);
	EXPECT_EQ(0, flood(s));
	EXPECT_EQ(0, dmring_reply(w, m->ref, "done", 4));
	EXPECT_EQ(0, rig_wait(client));
	/* nor for a one-way request */
	ASSERT_EQ(0, dmring_call_start(s, "job", NULL, 0, 1, DMRING_REQUEST_ONE_WAY, -1));
	ASSERT_NE(NULL, next_request(w));
	EXPECT_EQ(0, flood(s));
	EXPECT_EQ(0, rig_ring_stat(name, DMRING_A_STAT_EVICTED));
}

/* The request's payload is in the log, and is overwritten before the request can be sent. */
static int ask_with_message(void *name)
{
	char buf[LEN] = "";
	struct dmring_msg m;
	struct dmring *r;
	size_t len;

	if (try_attach(&r, name, .flags = DMRING_CALLS) || dmring_send(r, "first", 5) ||
	    dmring_wait(r, DMRING_WAIT_READ, 1, -1) || dmring_peek(r, &m))
		return 1;
	for (len = sizeof(buf); len; len /= 4)
		while (!dmring_send(r, buf, len))
			;
	if (dmring_call(r, "job", m.data, m.len, buf, sizeof(buf), -1) != 5)
		return 2;
	return memcmp(buf, "first", 5) ? 3 : dmring_detach(r);
}

TEST(request_payload_is_not_overwritten)
{
	const char *name = add_ring(.log = LOG, .slow = DMRING_SLOW_EVICT, .slow_ms = JOB_MS);
	const struct dmring_msg *m;
	struct dmring *w;
	pid_t client;

	w = join_calls(name, .services = SERVICES("job"));
	client = rig_child(ask_with_message, (void *)name);
	m = next_request(w);
	ASSERT_NE(NULL, m);
	EXPECT_EQ(0, dmring_reply(w, m->ref, m->data, m->len));
	EXPECT_EQ(0, rig_wait(client));
}

/*
 * Pause the machine for longer than the timeout, with the log full. Only this process runs
 * meanwhile, and it waits until the others run again.
 */
#define STILL_S		"4"
#define LIMIT_MS	3000

/* All of dmring-host is one process, so SIGSTOP pauses it. */
static bool stop_daemon(pid_t daemon)
{
	if (daemon <= 0 || kill(daemon, SIGSTOP))
		return false;
	rig_sleep(1000 * atoi(STILL_S));
	return !kill(daemon, SIGCONT);
}

static bool stand_still(void)
{
	return rig_write_file("/sys/module/suspend/parameters/pm_test_delay", STILL_S) &&
	       rig_write_file("/sys/power/sync_on_suspend", "0") &&
	       rig_write_file("/sys/power/pm_test", "freezer") &&
	       rig_write_file("/sys/power/state", "freeze");
}

TEST(paused_machine_evicts_no_reader)
{
	const char *name = add_ring(.log = LOG, .slow = DMRING_SLOW_EVICT, .slow_ms = LIMIT_MS);
	struct rig_member s = {}, r = {};
	char buf[2000] = "";
	uint64_t begin;

	if (!dmring_host() && access("/sys/power/pm_test", W_OK))
		SKIP(return, "this kernel has no suspend test mode");
	ASSERT_EQ(0, rig_join(&s, name, DMRING_ATTACH_SEND_ONLY));
	ASSERT_EQ(0, rig_join(&r, name, 0));
	begin = rig_ms();
	ASSERT_LT(0, rig_fill(name, rig_send(&s, buf, sizeof(buf))));
	/* a guest that was busy during boot may have a miscalibrated clock */
	do {
		ASSERT_TRUE(dmring_host() ? stop_daemon(rig_daemon_of(r.fd)) : stand_still());
	} while (rig_ms() - begin <= LIMIT_MS);
	while (rig_get_wait(&r, buf, sizeof(buf), 200) >= 0)
		;
	EXPECT_EQ(DMRING_STATE_ATTACHED, r.kern->state);
	EXPECT_EQ(0, rig_ring_stat(name, DMRING_A_STAT_EVICTED));
}

TEST_HARNESS_MAIN
