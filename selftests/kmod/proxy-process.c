// SPDX-License-Identifier: GPL-2.0-only
/*
 * The proxy role when processes are stopped, frozen, traced, killed or slow to exit, and the ring's
 * thread following the proxy's priority.
 *
 *	this process: ring of scope network, one host -- members 0, 1, 2, ...
 *	children: the members that are stopped, frozen and so on
 */
#include <netinet/in.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/ptrace.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/utsname.h>

#include "proxy-rig.h"
#include "../lib/random.h"

/*
 * Stopped processes
 */

struct shared {
	uint32_t id;
	int go;
	unsigned int turns;	/* how often a bystander has run */
	struct dmring_ev last;
};

static struct shared *shared;

/* A member in its own process. It exits on request and reports its last role event. */
static int bystander(void *arg)
{
	struct rig_member m = {};

	if (rig_join(&m, name, 0) || rig_ballot(&m, true, 900, NULL))
		return 1;
	shared->id = m.at.id;
	__atomic_store_n(&shared->go, 1, __ATOMIC_RELEASE);
	while (__atomic_load_n(&shared->go, __ATOMIC_ACQUIRE) == 1) {
		rig_sleep(1);
		__atomic_add_fetch(&shared->turns, 1, __ATOMIC_RELEASE);
	}
	last_office(&m, &shared->last);
	return 0;
}

static pid_t start_bystander(int (*fn)(void *arg))
{
	pid_t pid;

	shared = rig_shared(sizeof(*shared));
	pid = rig_child(fn, NULL);
	ASSERT_TRUE(rig_within(RIG_WAIT_MS, __atomic_load_n(&shared->go, __ATOMIC_ACQUIRE)));
	return pid;
}

static int end_bystander(pid_t pid)
{
	__atomic_store_n(&shared->go, 2, __ATOMIC_RELEASE);
	return rig_wait(pid);
}

TEST_F(proxy, stopped_proxy_is_replaced_and_notified)
{
	pid_t pid = start_bystander(bystander);

	EXPECT_EQ(0, rig_elect(name, shared->id, NULL));
	EXPECT_EQ(shared->id, proxy(self->m));
	ASSERT_TRUE(rig_stop(pid));
	EXPECT_TRUE(rig_within(50 * PROXY_MS, proxy(self->m) != shared->id));
	EXPECT_EQ(1, proxy(self->m));
	EXPECT_EQ(DMRING_TERM_STOPPED, rig_proxy_get(name, DMRING_A_PROXY_REASON));
	kill(pid, SIGCONT);
	EXPECT_EQ(0, end_bystander(pid));
	EXPECT_EQ(DMRING_OFFICE_LOST, shared->last.arg);
	EXPECT_EQ(DMRING_TERM_STOPPED, shared->last.reason);
}

/* A process counts as stopped until it runs, not only until it is runnable. */
static bool go_on(pid_t pid)
{
	unsigned int turns = __atomic_load_n(&shared->turns, __ATOMIC_ACQUIRE);

	return !kill(pid, SIGCONT) &&
	       rig_within(RIG_WAIT_MS, __atomic_load_n(&shared->turns, __ATOMIC_ACQUIRE) != turns);
}

/* Twenty short stops. Returns false if one became long because of scheduling. */
static bool stop_for_moments(pid_t pid)
{
	uint64_t begin;
	int i;

	for (i = 0; i < 20; i++) {
		begin = rig_ms();
		if (!rig_stop(pid) || !go_on(pid) || rig_ms() - begin >= PROXY_MS / 2)
			return false;
		rig_sleep(PROXY_MS / 10);
	}
	return true;
}

TEST_F(proxy, briefly_stopped_proxy_stays)
{
	pid_t pid = start_bystander(bystander);
	bool short_ones = false;
	uint64_t term = 0;
	int i;

	for (i = 0; i < 50 && !short_ones; i++) {
		ASSERT_EQ(0, rig_elect(name, shared->id, NULL));
		term = rig_proxy_get(name, DMRING_A_PROXY_TERM);
		short_ones = stop_for_moments(pid);
	}
	ASSERT_TRUE(short_ones);
	EXPECT_EQ(shared->id, proxy(self->m));
	EXPECT_EQ(term, rig_proxy_get(name, DMRING_A_PROXY_TERM));
	EXPECT_EQ(0, end_bystander(pid));
}

TEST_F(proxy, stopped_member_wins_only_as_the_last_candidate)
{
	pid_t pid = start_bystander(bystander);
	int i;

	ASSERT_TRUE(rig_stop(pid));
	EXPECT_EQ(-EBUSY, rig_elect(name, shared->id, self->why));
	EXPECT_CONTAINS(self->why, "stopped");
	depart(&self->m[0]);
	EXPECT_EQ(1, proxy(self->m));
	for (i = 1; i < MEMBERS; i++)
		depart(&self->m[i]);
	EXPECT_EQ(shared->id, proxy(self->m));
	/* it keeps the role, because no better candidate exists */
	rig_sleep(3 * PROXY_MS);
	EXPECT_EQ(shared->id, proxy(self->m));
	ASSERT_EQ(0, rig_join(&self->m[0], name, 0));
	EXPECT_TRUE(rig_within(50 * PROXY_MS, proxy(self->m) == self->m[0].at.id));
	kill(pid, SIGCONT);
	EXPECT_EQ(0, end_bystander(pid));
}

TEST_F(proxy, a_frozen_proxy_is_replaced)
{
	static const char group[] = "/tmp/office-cgroup", inner[] = "/tmp/office-cgroup/frozen";
	char number[32];
	pid_t pid = start_bystander(bystander);

	mkdir(group, 0700);
	ASSERT_EQ(0, mount("none", group, "cgroup2", 0, NULL));
	mkdir(inner, 0700);
	EXPECT_EQ(0, rig_elect(name, shared->id, NULL));
	snprintf(number, sizeof(number), "%d", pid);
	EXPECT_TRUE(rig_write_file("/tmp/office-cgroup/frozen/cgroup.procs", number));
	EXPECT_TRUE(rig_write_file("/tmp/office-cgroup/frozen/cgroup.freeze", "1"));
	EXPECT_TRUE(rig_within(50 * PROXY_MS, proxy(self->m) == 1));
	EXPECT_EQ(DMRING_TERM_STOPPED, rig_proxy_get(name, DMRING_A_PROXY_REASON));
	EXPECT_EQ(-EBUSY, rig_elect(name, shared->id, NULL));
	EXPECT_TRUE(rig_write_file("/tmp/office-cgroup/frozen/cgroup.freeze", "0"));
	EXPECT_EQ(0, end_bystander(pid));
	EXPECT_EQ(DMRING_OFFICE_LOST, shared->last.arg);
	rmdir(inner);
	umount(group);
}

TEST_F(proxy, no_handover_to_a_stopped_member)
{
	pid_t pid = start_bystander(bystander);
	int i;

	for (i = 1; i < MEMBERS; i++)
		depart(&self->m[i]);
	ASSERT_TRUE(rig_stop(pid));
	EXPECT_EQ(-EBUSY, rig_resign(&self->m[0], self->why));
	EXPECT_CONTAINS(self->why, "nobody else is willing and running");
	EXPECT_EQ(0, set_rotate(1, NULL));
	rig_sleep(2500);
	EXPECT_EQ(0, proxy(self->m));
	EXPECT_EQ(1, rig_proxy_get(name, DMRING_A_PROXY_TERM));
	kill(pid, SIGCONT);
	EXPECT_TRUE(rig_within(RIG_WAIT_MS, proxy(self->m) == shared->id));
	EXPECT_EQ(DMRING_TERM_ROTATED, rig_proxy_get(name, DMRING_A_PROXY_REASON));
	EXPECT_EQ(0, end_bystander(pid));
}

static void *stand_by(void *arg)
{
	_exit(bystander(arg));
}

/* Its main thread exits first, so /proc shows a zombie. */
static int headless(void *arg)
{
	pthread_t thread;

	if (pthread_create(&thread, NULL, stand_by, arg))
		return 1;
	pthread_exit(NULL);
}

TEST_F(proxy, a_process_without_its_main_thread_is_like_any_other)
{
	pid_t pid = start_bystander(headless);

	EXPECT_EQ(0, rig_elect(name, shared->id, self->why)) TH_LOG("%s", self->why);
	rig_sleep(3 * PROXY_MS);
	EXPECT_EQ(shared->id, proxy(self->m));
	ASSERT_TRUE(rig_stop(pid));
	EXPECT_EQ(-EBUSY, rig_elect(name, shared->id, NULL));
	EXPECT_TRUE(rig_within(50 * PROXY_MS, proxy(self->m) == 1));
	EXPECT_EQ(DMRING_TERM_STOPPED, rig_proxy_get(name, DMRING_A_PROXY_REASON));
	kill(pid, SIGCONT);
	EXPECT_EQ(0, end_bystander(pid));
	EXPECT_EQ(DMRING_OFFICE_LOST, shared->last.arg);
}

/* Expect the next ptrace stop of @pid to be @event. */
static bool stops_for(pid_t pid, int event)
{
	int status;

	return waitpid(pid, &status, 0) == pid && WIFSTOPPED(status) && status >> 16 == event;
}

TEST_F(proxy, a_proxy_in_a_debugger_is_replaced)
{
	pid_t pid = start_bystander(bystander);

	EXPECT_EQ(0, rig_elect(name, shared->id, NULL));
	ASSERT_EQ(0, ptrace(PTRACE_SEIZE, pid, NULL, NULL));
	ASSERT_EQ(0, ptrace(PTRACE_INTERRUPT, pid, NULL, NULL));
	ASSERT_TRUE(stops_for(pid, PTRACE_EVENT_STOP));
	EXPECT_EQ(-EBUSY, rig_elect(name, shared->id, NULL));
	EXPECT_TRUE(rig_within(50 * PROXY_MS, proxy(self->m) == 1));
	EXPECT_EQ(DMRING_TERM_STOPPED, rig_proxy_get(name, DMRING_A_PROXY_REASON));
	ASSERT_EQ(0, ptrace(PTRACE_DETACH, pid, NULL, NULL));
	EXPECT_EQ(0, end_bystander(pid));
}

/* Older kernels mark a process with one thread as exiting only after PTRACE_EVENT_EXIT. */
static bool kernel_marks_exit_early(void)
{
	struct utsname kernel;

	ASSERT_EQ(0, uname(&kernel));
	return strverscmp(kernel.release, "6.1") >= 0;
}

/* As with a large core dump, its files stay open until the exit completes. */
TEST_F(proxy, a_proxy_that_is_slow_to_die_is_replaced)
{
	pid_t pid = start_bystander(bystander);
	int i;

	EXPECT_EQ(0, rig_elect(name, shared->id, NULL));
	ASSERT_EQ(0, ptrace(PTRACE_SEIZE, pid, NULL, PTRACE_O_TRACEEXIT));
	__atomic_store_n(&shared->go, 2, __ATOMIC_RELEASE);
	ASSERT_TRUE(stops_for(pid, PTRACE_EVENT_EXIT));
	EXPECT_EQ(MEMBERS + 1, rig_ring_get(name, DMRING_A_RING_MEMBERS));
	EXPECT_TRUE(rig_within(50 * PROXY_MS, proxy(self->m) == 1));
	EXPECT_EQ(DMRING_TERM_STOPPED, rig_proxy_get(name, DMRING_A_PROXY_REASON));
	/* it is not a candidate, even if there is no other; dmring-host sees only a ptrace stop */
	for (i = 0; i < MEMBERS; i++)
		EXPECT_EQ(0, rig_ballot(&self->m[i], false, 0, NULL));
	if (dmring_host() || kernel_marks_exit_early())
		EXPECT_EQ(dmring_host() ? shared->id : NOBODY, proxy(self->m));
	ASSERT_EQ(0, ptrace(PTRACE_CONT, pid, NULL, NULL));
	EXPECT_EQ(0, rig_wait(pid));
	EXPECT_TRUE(rig_within(RIG_WAIT_MS,
			       rig_ring_get(name, DMRING_A_RING_MEMBERS) == MEMBERS));
}

/* Keep overwriting the ballot. About half of the values are valid, so that scribblers often win. */
static int scribbler(void *arg)
{
	const uint64_t mostly_valid = DMRING_BALLOT_WILLING | 1023;
	uint64_t state = getpid(), word;
	struct rig_member m = {};

	if (rig_join(&m, name, 0))
		return 1;
	__atomic_add_fetch(&shared->go, 1, __ATOMIC_RELEASE);
	for (;;) {
		word = next_random(&state);
		__atomic_store_n(&m.user->ballot, word & 1 ? word & mostly_valid : word,
				 __ATOMIC_RELAXED);
	}
}

#define SCRIBBLERS	2
#define SCRIBBLE_MS	3000
#define LONGEST_MS	60000	/* a slow machine may need this long for enough terms */

TEST_F(proxy, election_races_with_ballot_writes)
{
	uint64_t begin, who, theirs = 0, terms = 0;
	pid_t pid[SCRIBBLERS];
	int i, n;

	shared = rig_shared(sizeof(*shared));
	for (i = 0; i < SCRIBBLERS; i++)
		pid[i] = rig_child(scribbler, NULL);
	ASSERT_TRUE(rig_within(RIG_WAIT_MS, __atomic_load_n(&shared->go, __ATOMIC_ACQUIRE) ==
			       SCRIBBLERS));
	begin = rig_ms();
	for (n = 0; rig_ms() - begin < (theirs && terms > 10 ? SCRIBBLE_MS : LONGEST_MS); n++) {
		EXPECT_EQ(0, rig_elect(name, UINT32_MAX, self->why)) TH_LOG("%s", self->why);
		/* one of our members is always willing */
		who = rig_proxy_get(name, DMRING_A_PROXY_MEMBER);
		EXPECT_GT(MEMBERS + SCRIBBLERS, who);
		theirs += who >= MEMBERS;
		terms = rig_proxy_get(name, DMRING_A_PROXY_TERM);
	}
	for (i = 0; i < SCRIBBLERS; i++)
		EXPECT_EQ(128 + SIGKILL, rig_kill_member(pid[i], SIGKILL));
	printf("# %d counts, %llu won by a scribbler, %llu terms\n", n, (unsigned long long)theirs,
	       (unsigned long long)terms);
	EXPECT_LT(0, theirs);
	EXPECT_LT(10, terms);
	EXPECT_TRUE(rig_within(rig_departure_ms(),
			       rig_ring_get(name, DMRING_A_RING_MEMBERS) == MEMBERS));
	EXPECT_GT(MEMBERS, proxy(self->m));
	EXPECT_EQ(SCRIBBLERS, rig_ring_stat(name, DMRING_A_STAT_KILLED));
}

/* Five willing members in one process that is killed: the successor must be elsewhere. */
static int crowd(void *arg)
{
	struct rig_member m[5] = {};
	int i;

	for (i = 0; i < 5; i++)
		if (rig_join(&m[i], name, 0) || rig_ballot(&m[i], true, 500 + i, NULL))
			return 1;
	shared->id = m[0].at.id;
	__atomic_store_n(&shared->go, 1, __ATOMIC_RELEASE);
	for (;;)
		pause();
}

TEST_F(proxy, a_process_that_is_killed_is_followed_by_another_process)
{
	pid_t pid = start_bystander(crowd);

	EXPECT_EQ(0, rig_elect(name, shared->id, NULL));
	EXPECT_EQ(128 + SIGKILL, rig_kill(pid, SIGKILL));
	EXPECT_TRUE(rig_within(RIG_WAIT_MS,
			       rig_ring_get(name, DMRING_A_RING_MEMBERS) == MEMBERS));
	EXPECT_EQ(1, proxy(self->m));
	/* electing its members one after the other would have taken seven terms */
	EXPECT_EQ(3, rig_proxy_get(name, DMRING_A_PROXY_TERM));
}

/*
 * The thread's priority
 */

TEST_F(proxy, the_thread_takes_the_nice_value_within_bounds)
{
	static const struct { int nice, taken; } cases[] = { { 3, 3 }, { 19, 5 }, { -7, 0 } };
	pid_t thread = rig_thread_of(name);
	size_t i;

	ASSERT_NE(0, thread);
	/* each value differs from the previous one */
	for (i = 0; i < ARRAY_SIZE(cases); i++) {
		EXPECT_EQ(0, setpriority(PRIO_PROCESS, 0, cases[i].nice));
		EXPECT_EQ(0, rig_elect(name, i + 1, NULL));
		EXPECT_TRUE(rig_within(RIG_WAIT_MS, getpriority(PRIO_PROCESS, thread) ==
				       cases[i].taken));
	}
	EXPECT_EQ(0, setpriority(PRIO_PROCESS, 0, 0));
}

/* The thread is real-time while it has little to do, and normal when it is kept busy. */
TEST_F(proxy, thread_is_real_time_within_its_budget)
{
	pid_t thread = rig_thread_of(name);
	struct rig_member poller = {};
	int i, err, was = SCHED_FIFO;
	uint64_t end;

	if (sysconf(_SC_NPROCESSORS_ONLN) == 1)
		SKIP(return, "no polling mode on one CPU");
	ASSERT_NE(0, thread);
	EXPECT_TRUE(rig_within(RIG_WAIT_MS, sched_getscheduler(thread) == SCHED_FIFO));
	/* none of these members reads */
	for (i = 0; i < MEMBERS; i++)
		depart(&self->m[i]);
	ASSERT_EQ(0, rig_join(&poller, name, DMRING_ATTACH_POLL | DMRING_ATTACH_SEND_ONLY));
	/* a busy machine may not run the thread at once */
	end = rig_ms() + 20000;
	for (i = 0; was == SCHED_FIFO && rig_ms() < end; i++) {
		err = rig_send(&poller, &i, sizeof(i));
		ASSERT_TRUE(!err || err == -EAGAIN);
		was = sched_getscheduler(thread);
	}
	EXPECT_EQ(SCHED_OTHER, was);
	EXPECT_EQ(0, getpriority(PRIO_PROCESS, thread));
	rig_leave(&poller);
	EXPECT_TRUE(rig_within(RIG_WAIT_MS, sched_getscheduler(thread) == SCHED_FIFO));
}

/* The thread's policy: the first real-time one seen in @looks checks; -1 without a thread */
static int policy_of(const char *ring, int looks)
{
	pid_t thread = rig_thread_of(ring);
	int i, policy = thread ? SCHED_OTHER : -1;

	for (i = 0; i < looks && policy == SCHED_OTHER; i++) {
		rig_sleep(1);
		policy = sched_getscheduler(thread);
	}
	return policy;
}

#define POLLS	100	/* added to the policy if polling mode works */
#define FAILED	99

/* POLLS if the thread polls a member's input in any of @looks checks, else 0 */
static int polls(const char *ring, int looks)
{
	struct rig_member m = {};
	bool found = false;
	int i;

	if (rig_join(&m, ring, DMRING_ATTACH_POLL | DMRING_ATTACH_SEND_ONLY))
		return FAILED;
	for (i = 0; i < looks && !found; i++) {
		rig_submit(&m);
		rig_sleep(1);
		found = !(__atomic_load_n(&m.kern->marks, __ATOMIC_ACQUIRE) & DMRING_MARK_WAKEUP);
	}
	rig_leave(&m);
	return found ? POLLS : 0;
}

/* A ring in its own namespace; with a user namespace, any user could create it */
static int in_a_namespace(void *arg)
{
	const char *own = rig_name("own");
	struct rig_conf conf = plain;
	const int *flags = arg;
	/* checks of 1 ms: the thread may be late, but a negative result can use fewer */
	int looks = *flags & CLONE_NEWUSER ? 1500 : RIG_WAIT_MS;

	/* no interface is up there */
	conf.addr = INADDR_ANY;
	if (unshare(*flags) || rig_ring_add(own, &conf))
		return FAILED;
	return policy_of(own, looks) + polls(own, looks);
}

TEST_F(proxy, thread_of_a_user_namespace_has_no_real_time_or_polling)
{
	int flags = CLONE_NEWNET, one = sysconf(_SC_NPROCESSORS_ONLN) == 1;

	EXPECT_EQ(SCHED_FIFO + (one ? 0 : POLLS), rig_in_child(in_a_namespace, &flags));
	flags |= CLONE_NEWUSER;
	EXPECT_EQ(SCHED_OTHER, rig_in_child(in_a_namespace, &flags));
}

TEST_HARNESS_MAIN
