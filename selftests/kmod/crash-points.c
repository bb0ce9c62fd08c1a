// SPDX-License-Identifier: GPL-2.0-only
/*
 * Crash test: a process is killed after each instruction of a call in turn.
 *
 *	child (library), killed ----\            slots: 2
 *	                             +--- ring "crash", slow block
 *	witness (this process) -----/    sends and reads everything
 *
 * For each point a new child attaches, prepares the call (crash-scenes.c) and is stepped to the
 * instruction (step.c), where it is killed. If the next instruction is a system call, children are
 * also killed at its entry, asleep in it, at its exit, and from another CPU in between. After each
 * death:
 *
 *	- the slot is free and can be taken at once; on dmring-host, when that has seen the death
 *	- the witness gets exactly the accepted messages, intact, in order and once
 *	- the cursor is gone: the log can wrap more than once, despite "slow block"
 *
 * A recording of the call tells which messages were accepted: in_tail at each instruction, and the
 * result of DMRING_IOC_SEND.
 *
 * crash-points NAME		only the calls whose name contains NAME
 * DMRING_CRASH_STEP=N		every Nth point, plus all system calls and stores of in_tail
 * DMRING_CRASH_RACES=N		kills from another CPU, for each system call
 * DMRING_CRASH_WHOLE=1		single-step from the beginning of the call each time
 */
#include <sched.h>
#include <stdarg.h>
#include <sys/syscall.h>

#include "crash.h"
#include "../lib/fixture.h"

#define LOG		(64U << 10)
#define FILL		16000U		/* length of the messages that fill the log */
#define FILL_LOG	3U		/* this many fit the log */
#define FILL_ALL	5U		/* this many fit log and witness's input space */
#define LIMIT_MS	20000		/* timeout for what should be immediate */
#define RACE_US		40		/* first race delay, then 4, 9, … times as long */
#define TRIES		20		/* attempts to reach one point */
#define NUMBERS_MAX	(1U << 22)	/* more than the messages of one sender */
#define TELL		5U		/* violations printed per call */
#define ENOUGH		15U		/* violations after which a call is abandoned */

/* Totals over all calls */
static struct {
	uint32_t calls;
	uint32_t points;
	uint32_t inside;
	uint32_t violations;
} *total;

static void __attribute__((constructor)) total_map(void)
{
	total = rig_shared(sizeof(*total));
}

static uint32_t log_size(const struct crash_scene *s)
{
	return s->log ? s->log : LOG;
}

static void __attribute__((format(printf, 2, 3))) violation(struct crash *c, const char *fmt, ...)
{
	va_list ap;

	if (c->violations++ >= TELL)
		return;
	printf("# %s: ", c->scene->name);
	va_start(ap, fmt);
	vprintf(fmt, ap);
	va_end(ap);
	printf("\n");
	fflush(stdout);
}

/*
 * The witness
 */

static int read_one(struct crash *c, int ms)
{
	int len = rig_get_wait(&c->w, c->in, sizeof(c->in), ms);

	if (len >= 0) {
		traffic_see(&c->t, c->in, len);
		c->got++;
	}
	return len;
}

static int read_until(struct crash *c, uint32_t sender, uint64_t count)
{
	int len = 0;

	while (len >= 0 && c->t.sender[sender].next < count)
		len = read_one(c, LIMIT_MS);
	return len < 0 ? len : 0;
}

void crash_read_all(struct crash *c)
{
	while (read_one(c, 0) >= 0)
		;
}

/* With @ms 0, the send is not expected to wait for space. */
static int witness_send(struct crash *c, size_t len, int ms)
{
	static char buf[FILL];
	int err;

	traffic_make(buf, len, CRASH_WITNESS, c->sent);
	while ((err = rig_put(&c->w, buf, len)) == -EAGAIN && ms) {
		err = rig_enter(&c->w, DMRING_ENTER_SUBMIT | DMRING_ENTER_WRITE, len + 16, ms);
		if (err)
			return err;
	}
	if (!err)
		__atomic_store_n(&c->sent, c->sent + 1, __ATOMIC_RELEASE);
	return err ? err : rig_submit(&c->w);
}

void crash_send_short(struct crash *c)
{
	witness_send(c, CRASH_SHORT, 0);
}

/* The witness's second thread */
static void *publish(void *arg)
{
	struct crash *c = arg;

	__atomic_store_n(&c->tid, syscall(SYS_gettid), __ATOMIC_RELEASE);
	while (c->sent < c->publish)
		if (witness_send(c, FILL, LIMIT_MS))
			break;
	return NULL;
}

/* Fill the log, which the child pins, and the input space, until the sender blocks. */
static int publish_start(struct crash *c)
{
	uint64_t begin = c->sent;

	c->publish = c->sent + 2 * FILL_ALL;
	c->tid = 0;
	if (pthread_create(&c->thread, NULL, publish, c))
		return -ENOMEM;
	read_until(c, CRASH_WITNESS, begin + FILL_LOG);
	if (!rig_within(LIMIT_MS, __atomic_load_n(&c->tid, __ATOMIC_ACQUIRE) &&
			__atomic_load_n(&c->sent, __ATOMIC_ACQUIRE) == begin + FILL_ALL &&
			rig_is_waiting(c->tid)))
		return -ETIMEDOUT;
	return 0;
}

/* The child is dead: the blocked sender must continue, or else the log must wrap. */
static void fill_log(struct crash *c)
{
	uint32_t n = log_size(c->scene) / FILL + 2;

	if (c->scene->awaited) {
		read_until(c, CRASH_WITNESS, c->publish);
		pthread_join(c->thread, NULL);
		return;
	}
	while (n--) {
		if (witness_send(c, FILL, 0))
			return;
		read_until(c, CRASH_WITNESS, c->sent);
	}
}

static void check_slot(struct crash *c, const char *where, uint32_t k)
{
	struct rig_member m = { .at = { .in_size = CRASH_IN_SIZE } };
	int err;

	rig_await(rig_departure_ms(),
		  (err = rig_attach(&m, c->name, DMRING_ATTACH_SEND_ONLY)) != -EUSERS,
		  sched_yield());
	if (err)
		violation(c, "%s %u: its slot is not free: %s", where, k, strerror(-err));
	else
		rig_close(m.fd);
}

/* Report each violation only once. */
static void forget(struct traffic *t)
{
	t->lost = 0;
	t->doubled = 0;
	t->reordered = 0;
	t->damaged = 0;
}

/* Between @least and @most messages of the child were accepted. */
static void check_messages(struct crash *c, const char *where, uint32_t k, uint64_t least,
			   uint64_t most)
{
	uint64_t n;

	read_until(c, CRASH_CHILD, c->base + least);
	fill_log(c);
	if (most > least)
		rig_sleep(2);
	crash_read_all(c);
	n = c->t.sender[CRASH_CHILD].next - c->base;
	if (n < least || n > most)
		violation(c, "%s %u: %ju messages, but accepted %ju to %ju", where, k,
			  (uintmax_t)n, (uintmax_t)least, (uintmax_t)most);
	if (c->t.sender[CRASH_WITNESS].next != c->sent)
		violation(c, "%s %u: the log is stalled: %ju sent, %ju received", where, k,
			  (uintmax_t)c->sent, (uintmax_t)c->t.sender[CRASH_WITNESS].next);
	if (!traffic_clean(&c->t))
		violation(c, "%s %u: %s", where, k, traffic_text(&c->t));
	forget(&c->t);
}

/*
 * The child's messages accepted between the start of the call and instruction @k. @request is the
 * system call with which a DMRING_IOC_SEND to dmring-host counts.
 */
static uint64_t count_accepted(const struct crash *c, uint32_t k, uint64_t request)
{
	const struct step_at *at = c->step.trace->at;
	uint64_t n = at[k].word != at[0].word;
	uint32_t i;

	for (i = 0; i < k; i++)
		n += at[i].cmd == DMRING_IOC_SEND && at[i].ret >= 0 &&
		     (at[i].nr == SYS_ioctl || at[i].nr == request);
	return n;
}

static uint64_t least_at(const struct crash *c, uint32_t k)
{
	return count_accepted(c, k, SYS_recvmsg);
}

/* Between its request and the reply, dmring-host may or may not accept a message. */
static uint64_t most_at(const struct crash *c, uint32_t k)
{
	return count_accepted(c, k, SYS_sendmsg);
}

/*
 * Points
 */

static void wake(void *arg)
{
	struct crash *c = arg;

	c->scene->wake(c);
}

static int start(struct crash *c)
{
	int err;

	memset(c->sh, 0, sizeof(*c->sh));
	/* a child that sleeps before the call does so with a timeout */
	c->step.wake = NULL;
	c->base = c->t.sender[CRASH_CHILD].next;
	err = step_start(&c->step, crash_child, c);
	if (!err)
		err = c->sh->error;
	/*
	 * A child that dies while reading must be the slowest reader. Its messages must be in the
	 * log, and the ring's thread may still be about to move them.
	 */
	if (!err && !c->scene->sends)
		err = read_until(c, CRASH_CHILD, c->base + c->sh->accepted);
	if (!err && c->scene->awaited)
		err = publish_start(c);
	if (!err)
		err = step_cont(&c->step);
	c->step.wake = c->scene->wake ? wake : NULL;
	return err ? err : c->sh->error;
}

/* Start a child and stop it at instruction @k; not every child gets there. */
static int start_at(struct crash *c, uint32_t k)
{
	int tries, err = -EAGAIN;

	for (tries = 0; err == -EAGAIN && tries < TRIES; tries++) {
		err = start(c);
		if (err)
			return err;
		err = step_go(&c->step, k, c->sh->in_tail);
		if (err != -EAGAIN)
			break;
		/* its position is unknown, so any of its messages may have been accepted */
		c->again++;
		step_kill(&c->step);
		check_messages(c, "another way to", k, c->sh->accepted,
			       c->sh->accepted + most_at(c, c->step.trace->count));
	}
	return err;
}

static void end_at(struct crash *c, const char *where, uint32_t k, uint64_t least, uint64_t most)
{
	int err = step_kill(&c->step);

	if (err)
		violation(c, "%s %u: it was not killed: %s", where, k, strerror(-err));
	check_slot(c, where, k);
	check_messages(c, where, k, c->sh->accepted + least, c->sh->accepted + most);
}

/* Delay for a time that differs from race to race (us). */
static void spin(unsigned int us)
{
	uint64_t end = rig_ns() + us * 1000ULL;

	while (rig_ns() < end)
		;
}

enum inside { AT_ENTRY, AT_EXIT, ASLEEP, RACING };

/* Kill the child in the system call at instruction @k. */
static int kill_inside(struct crash *c, uint32_t k, enum inside how, unsigned int us)
{
	static const char * const where[] = { "entry of", "exit of", "asleep in", "racing with" };
	const uint32_t reached = k + (how == AT_EXIT);
	int err = start_at(c, k);

	if (!err)
		err = step_syscall(&c->step);
	if (!err && how == AT_EXIT)
		err = step_syscall(&c->step);
	if (!err && (how == ASLEEP || how == RACING))
		err = step_free(&c->step);
	if (err)
		return err;
	if (how == ASLEEP && !rig_within(LIMIT_MS, rig_is_waiting(c->step.pid)))
		return -ETIMEDOUT;
	if (how == RACING)
		spin(us);
	end_at(c, where[how], k, least_at(c, reached),
	       most_at(c, how == RACING ? c->step.trace->count : reached));
	c->inside++;
	return 0;
}

static int kill_in_syscall(struct crash *c, uint32_t k)
{
	unsigned long races = rig_knob("DMRING_CRASH_RACES", 10), i;
	int err = kill_inside(c, k, AT_ENTRY, 0);

	if (!err)
		err = kill_inside(c, k, AT_EXIT, 0);
	if (!err && c->step.trace->at[k].sleeps)
		err = kill_inside(c, k, ASLEEP, 0);
	for (i = 0; !err && i < races; i++)
		err = kill_inside(c, k, RACING, i * i * RACE_US);
	return err;
}

static int kill_at(struct crash *c, uint32_t k)
{
	int err = start_at(c, k);

	if (err)
		return err;
	end_at(c, "after instruction", k, least_at(c, k), most_at(c, k));
	c->points++;
	return c->step.trace->at[k].syscall ? kill_in_syscall(c, k) : 0;
}

/*
 * Check that the recording shows the intended call: it submits, sleeps and rings the doorbell as
 * expected. (The ring's thread requests the doorbell shortly after the publisher blocks.)
 */
static bool as_meant(const struct crash *c)
{
	const struct step_trace *t = c->step.trace;
	bool sleeps = false, tells = false;
	uint32_t i;

	for (i = 0; i <= t->count; i++) {
		uint64_t marked = t->at[i].word - t->at[0].word;

		if (marked && marked != c->scene->cost)
			return false;
		sleeps |= t->at[i].sleeps;
		tells |= t->at[i].syscall;
	}
	if (c->scene->awaited && !tells)
		return false;
	return t->at[t->count].word - t->at[0].word == c->scene->cost &&
	       sleeps == !!c->scene->wake;
}

/* Record the whole call. The ring's thread may change its path meanwhile. */
static int record(struct crash *c)
{
	const struct step_trace *t = c->step.trace;
	int tries, err;

	for (tries = 0; tries < TRIES; tries++) {
		uint64_t n;

		err = start(c);
		if (!err)
			err = step_record(&c->step, c->sh->in_tail);
		if (err)
			return err;
		n = least_at(c, t->count);
		end_at(c, "after all", t->count, n, n);
		if (as_meant(c))
			return 0;
	}
	violation(c, "the call took an unexpected path: in_tail from %#jx to %#jx",
		  (uintmax_t)t->at[0].word, (uintmax_t)t->at[t->count].word);
	return 0;
}

static uint32_t syscalls(const struct step_trace *t)
{
	uint32_t i, n = 0;

	for (i = 0; i < t->count; i++)
		n += t->at[i].syscall;
	return n;
}

static void report(const struct crash *c, int left_out, uint64_t ms)
{
	printf("# %s: %u instructions, %u kill points, %u more in %u system calls, %u violations",
	       c->scene->name, c->step.trace->count, c->points, c->inside,
	       syscalls(c->step.trace), c->violations);
	if (c->again)
		printf(", %u children took another path", c->again);
	if (left_out > 0)
		printf(", %d points skipped", left_out);
	printf(" (%ju ms)\n", (uintmax_t)ms);
	fflush(stdout);
	total->calls++;
	total->points += c->points;
	total->inside += c->inside;
	total->violations += c->violations;
}

FIXTURE(crash) {
	struct crash *c;
};

FIXTURE_SETUP(crash)
{
	struct crash *c = calloc(1, sizeof(*c));

	ASSERT_NE(NULL, c);
	c->sh = rig_shared(sizeof(*c->sh));
	c->step.trace = calloc(1, sizeof(*c->step.trace));
	ASSERT_NE(NULL, c->step.trace);
	c->step.whole = rig_knob("DMRING_CRASH_WHOLE", 0);
	c->step.arg = c;
	self->c = c;
}

FIXTURE_TEARDOWN(crash)
{
	free(self->c->step.trace);
	free(self->c);
}

/* The kernel's counters must match what the witness has seen. */
static void check_ring(struct crash *c)
{
	EXPECT_EQ(DMRING_STATE_ATTACHED, c->w.kern->state);
	EXPECT_EQ(1, rig_ring_get(c->name, DMRING_A_RING_MEMBERS));
	EXPECT_EQ(c->got, rig_ring_stat(c->name, DMRING_A_STAT_MESSAGES));
	EXPECT_EQ(c->t.bytes, rig_ring_stat(c->name, DMRING_A_STAT_BYTES));
	EXPECT_EQ(0, rig_ring_stat(c->name, DMRING_A_STAT_REJECTED));
	EXPECT_EQ(0, rig_ring_stat(c->name, DMRING_A_STAT_EVICTED));
	EXPECT_EQ(0, rig_ring_stat(c->name, DMRING_A_STAT_DROPPED));
	EXPECT_EQ(0, rig_ring_stat(c->name, DMRING_A_STAT_EVENTS_LOST));
}

/* Always test the ends of the call, its system calls, and both sides of the accepting store. */
static bool is_decisive(const struct step_trace *t, uint32_t k)
{
	return !k || k == t->count || t->at[k].syscall || t->at[k - 1].word != t->at[k + 1].word;
}

/* Returns the number of points that were skipped, or -errno. */
static int kill_each(struct crash *c)
{
	const struct step_trace *t = c->step.trace;
	unsigned long every = rig_knob("DMRING_CRASH_STEP", 1);
	int err = 0, left_out = 0;
	uint32_t k;

	for (k = 0; !err && k <= t->count && c->violations < ENOUGH; k++) {
		if (k % every && !is_decisive(t, k))
			left_out++;
		else
			err = kill_at(c, k);
	}
	if (err)
		violation(c, "instruction %u: %s", k - 1, strerror(-err));
	return err ? err : left_out;
}

static void kill_everywhere(struct crash *c)
{
	uint64_t begin = rig_ms();
	int err, left_out;

	/* twice: the first run leaves this process's heap as later runs find it */
	err = record(c);
	if (!err)
		err = record(c);
	ASSERT_EQ(0, err) TH_LOG("recording: %s", strerror(-err));
	left_out = kill_each(c);
	report(c, left_out, rig_ms() - begin);
	EXPECT_EQ(c->step.trace->count + 1, c->points + left_out);
	EXPECT_EQ(0, c->violations);
}

/*
 * If a step takes milliseconds, the ring's thread sees the new log_head before the child checks
 * kick_at, and withdraws the doorbell request.
 */
static bool can_be_stepped(const struct crash_scene *s)
{
	return !s->awaited || slower() == 1;
}

/* A bitmap that grew would change the heap of later children, and with it the path of an attach. */
static void reserve_bitmap(struct traffic_sender *sender)
{
	sender->seen_bits = NUMBERS_MAX;
	sender->seen = calloc(NUMBERS_MAX / 8, 1);
	ASSERT_NE(NULL, sender->seen);
}

static void scene_test(struct crash *c, const char *name)
{
	c->scene = crash_scene_named(name);
	ASSERT_NE(NULL, c->scene);
	if (!can_be_stepped(c->scene))
		SKIP(return, "single steps take too long on this kernel");
	c->name = add_ring(.log = log_size(c->scene), .slots = 2, .slow = DMRING_SLOW_BLOCK);
	ASSERT_EQ(0, rig_join(&c->w, c->name, 0));
	traffic_init(&c->t, false);
	reserve_bitmap(&c->t.sender[CRASH_WITNESS]);
	reserve_bitmap(&c->t.sender[CRASH_CHILD]);
	kill_everywhere(c);
	check_ring(c);
	traffic_free(&c->t);
	rig_leave(&c->w);
}

/* One test per call in crash-scenes.c */
#define CRASH_TEST(name)						\
	TEST_F_TIMEOUT(crash, name, 800)				\
	{								\
		scene_test(self->c, #name);			\
	}

CRASH_TEST(attach)
CRASH_TEST(reserve)
CRASH_TEST(reserve_full)
CRASH_TEST(commit)
CRASH_TEST(submit)
CRASH_TEST(send)
CRASH_TEST(send_fits_exactly)
CRASH_TEST(send_wraps)
CRASH_TEST(send_refused)
CRASH_TEST(send_large)
CRASH_TEST(send_large_waits)
CRASH_TEST(send_in_pieces)
CRASH_TEST(peek)
CRASH_TEST(peek_no_echo)
CRASH_TEST(release)
CRASH_TEST(release_awaited)
CRASH_TEST(recv)
CRASH_TEST(wait)
CRASH_TEST(wait_asleep)
CRASH_TEST(wait_asleep_for_many)
CRASH_TEST(wait_asleep_for_room)
CRASH_TEST(detach)

TEST_F(crash, all_calls)
{
	unsigned int i, nr = 0;

	for (i = 0; crash_scene(i); i++)
		nr += can_be_stepped(crash_scene(i));
	printf("# total: %u calls, %u kill points, %u more in system calls, %u violations\n",
	       total->calls, total->points, total->inside, total->violations);
	EXPECT_EQ(nr, total->calls);
	EXPECT_EQ(0, total->violations);
}

TEST_HARNESS_MAIN
