// SPDX-License-Identifier: GPL-2.0-only
/*
 * Every way of leaving a ring, under traffic. The member's accepted messages arrive intact and in
 * order, and its other messages never do. Its slot is free at once, and no other member loses
 * anything.
 */
#include <fcntl.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include "member-exit-rig.h"

#define ACCEPTED	50U	/* the leaver's accepted messages, doorbell or not */

static void say_ready(FIXTURE_DATA(member_exit) *self, const struct rig_member *m)
{
	self->sh->id = m->at.id;
	__atomic_store_n(&self->sh->ready, 1, __ATOMIC_RELEASE);
}

/*
 * The leaver submits ACCEPTED messages, the last ten without a doorbell. It then writes one that it
 * never submits, reports that it is ready, and leaves.
 */
static int begin_leaving(FIXTURE_DATA(member_exit) *self, struct rig_member *m)
{
	struct dmring_in_rec rec = { .len = 64, .type = DMRING_REC_DATA };
	char buf[LEN];
	uint64_t n;

	if (rig_join(m, self->name, DMRING_ATTACH_SEND_ONLY))
		return 1;
	for (n = 0; n < ACCEPTED; n++) {
		size_t len = traffic_len(LEAVER, n, LEN);

		traffic_make(buf, len, LEAVER, n);
		if (rig_put(m, buf, len))
			return 2;
		if (n < ACCEPTED - 10 && rig_submit(m))
			return 3;
	}
	memcpy(m->in + (m->in_tail & (m->at.in_size - 1)), &rec, sizeof(rec));
	say_ready(self, m);
	return 0;
}

/* Without mappings, the membership lasts as long as the process has the descriptor. */
static int begin_as_file(FIXTURE_DATA(member_exit) *self, struct rig_member *m)
{
	char buf[LEN];
	uint64_t n;

	if (rig_attach(m, self->name, DMRING_ATTACH_SEND_ONLY))
		return 1;
	for (n = 0; n < ACCEPTED; n++) {
		size_t len = traffic_len(LEAVER, n, LEN);

		traffic_make(buf, len, LEAVER, n);
		if (rig_write(m, buf, len))
			return 2;
	}
	say_ready(self, m);
	return 0;
}

/* Expect all its accepted messages, then its departure event, and a free slot. */
static void has_left(FIXTURE_DATA(member_exit) *self, int reason)
{
	EXPECT_TRUE(read_until(10000, self->t.sender[LEAVER].next >= ACCEPTED));
	EXPECT_TRUE(read_until(10000, self->w.lefts));
	EXPECT_EQ(1, self->w.lefts);
	EXPECT_EQ(reason, self->w.left.reason);
	EXPECT_EQ(self->sh->id, self->w.left.arg);
	EXPECT_EQ(0, self->w.left.node);
	EXPECT_EQ(ACCEPTED, self->t.sender[LEAVER].next);
	EXPECT_TRUE(rig_within(10000, members(self) == 2));
	EXPECT_EQ(1, rig_ring_stat(self->name, DMRING_A_STAT_LEFT));
	EXPECT_EQ(reason == DMRING_REASON_KILLED,
		  rig_ring_stat(self->name, DMRING_A_STAT_KILLED));
	read_until(50, false);
	traffic_sent(&self->t, LEAVER, ACCEPTED);
}

/* A way to leave. It runs in the leaver, and returns the leaver's exit status. */
typedef int (*leave_fn)(FIXTURE_DATA(member_exit) *self, struct rig_member *m);

struct leaver {
	FIXTURE_DATA(member_exit) *self;
	leave_fn begin;		/* begin_leaving() or begin_as_file() */
	leave_fn end;
};

static int run_leaver(void *arg)
{
	const struct leaver *l = arg;
	struct rig_member m = {};

	return l->begin(l->self, &m) ?: l->end(l->self, &m);
}

#define start_leaver(begin, end)	rig_child(run_leaver, &(struct leaver){ self, begin, end })

/* Defines a test whose body runs in a leaver with mappings, and returns 0 for success. */
#define TEST_LEAVING(name, reason)							\
	static int by_##name(FIXTURE_DATA(member_exit) *self, struct rig_member *m);	\
	TEST_F(member_exit, name)							\
	{										\
		EXPECT_EQ(0, rig_wait(start_leaver(begin_leaving, by_##name)));		\
		has_left(self, reason);							\
	}										\
	static int by_##name(FIXTURE_DATA(member_exit) *self, struct rig_member *m)

static bool is_detached(const struct rig_member *m)
{
	return rig_within(rig_departure_ms(), __atomic_load_n(&m->kern->state, __ATOMIC_ACQUIRE) ==
			  DMRING_STATE_DETACHED);
}

TEST_LEAVING(exit, DMRING_REASON_CLOSED)
{
	return 0;
}

TEST_LEAVING(close, DMRING_REASON_CLOSED)
{
	/* the mappings stay */
	close(m->fd);
	return !is_detached(m) || m->kern->reason != DMRING_REASON_CLOSED;
}

TEST_LEAVING(close_of_the_last_copy, DMRING_REASON_CLOSED)
{
	int copy = dup(m->fd);

	close(m->fd);
	if (m->kern->state != DMRING_STATE_ATTACHED)
		return 1;
	close(copy);
	return !is_detached(m);
}

TEST_LEAVING(detach, DMRING_REASON_DETACHED)
{
	return rig_ioctl(m->fd, DMRING_IOC_DETACH, NULL) ||
	       m->kern->reason != DMRING_REASON_DETACHED;
}

TEST_LEAVING(munmap_of_the_user_page, DMRING_REASON_CLOSED)
{
	munmap(m->map[0], 4096);
	return m->kern->state != DMRING_STATE_DETACHED || m->kern->reason != DMRING_REASON_CLOSED;
}

static void end_child(pid_t pid)
{
	EXPECT_TRUE(lives(pid));
	EXPECT_EQ(128 + SIGKILL, rig_kill(pid, SIGKILL));
}

static int exec_sleep(void)
{
	execl("/bin/sleep", "sleep", "1000", NULL);
	return 9;
}

static int by_exec(FIXTURE_DATA(member_exit) *self, struct rig_member *m)
{
	/* the descriptor survives the exec, the mappings do not */
	fcntl(m->fd, F_SETFD, 0);
	return exec_sleep();
}

TEST_F(member_exit, exec)
{
	pid_t pid = start_leaver(begin_leaving, by_exec);

	has_left(self, DMRING_REASON_CLOSED);
	end_child(pid);
}

static int by_close_on_exec(FIXTURE_DATA(member_exit) *self, struct rig_member *m)
{
	return fcntl(m->fd, F_GETFD) & FD_CLOEXEC ? exec_sleep() : 1;
}

TEST_F(member_exit, close_on_exec)
{
	pid_t pid = start_leaver(begin_as_file, by_close_on_exec);

	has_left(self, DMRING_REASON_CLOSED);
	end_child(pid);
}

static _Noreturn int until_killed(FIXTURE_DATA(member_exit) *self, struct rig_member *m)
{
	for (;;)
		pause();
}

static _Noreturn int busy_until_killed(FIXTURE_DATA(member_exit) *self, struct rig_member *m)
{
	for (;;)
		rig_enter(m, DMRING_ENTER_READ | DMRING_ENTER_SPIN, 0, 1);
}

static void kill_it(FIXTURE_DATA(member_exit) *self, leave_fn end, int sig)
{
	pid_t pid = start_leaver(begin_leaving, end);

	EXPECT_TRUE(read_until(10000, __atomic_load_n(&self->sh->ready, __ATOMIC_ACQUIRE)));
	EXPECT_EQ(128 + sig, rig_kill_member(pid, sig));
	has_left(self, DMRING_REASON_KILLED);
}

TEST_F(member_exit, sigkill)
{
	kill_it(self, until_killed, SIGKILL);
}

TEST_F(member_exit, sigkill_in_a_call)
{
	kill_it(self, busy_until_killed, SIGKILL);
}

TEST_F(member_exit, sigsegv)
{
	kill_it(self, until_killed, SIGSEGV);
}

static _Noreturn int eat_until_killed(FIXTURE_DATA(member_exit) *self, struct rig_member *m)
{
	size_t len = 64 << 20;

	for (;;)
		memset(malloc(len), 1, len);
}

#define CGROUP	"/tmp/life-cgroup"
#define NONE	100	/* not supported on this system */

static int limit_memory(pid_t pid)
{
	char number[16];

	snprintf(number, sizeof(number), "%d", pid);
	mkdir(CGROUP, 0700);
	if (mount("none", CGROUP, "cgroup2", 0, NULL))
		return errno == ENODEV ? NONE : 3;
	if (!rig_file_has(CGROUP "/cgroup.controllers", "memory"))
		return access(CGROUP "/cgroup.controllers", R_OK) ? 6 : NONE;
	if (!rig_write_file(CGROUP "/cgroup.subtree_control", "+memory"))
		return 4;
	mkdir(CGROUP "/small", 0700);
	return rig_write_file(CGROUP "/small/memory.max", "16M") &&
	       rig_write_file(CGROUP "/small/cgroup.procs", number) ? 0 : 5;
}

static int begin_limited(FIXTURE_DATA(member_exit) *self, struct rig_member *m)
{
	return limit_memory(getpid()) ?: begin_leaving(self, m);
}

TEST_F(member_exit, out_of_memory)
{
	int status = rig_wait(start_leaver(begin_limited, eat_until_killed));

	umount2(CGROUP, MNT_DETACH);
	if (status == NONE)
		SKIP(return, "this kernel has no memory cgroup");
	EXPECT_EQ(128 + SIGKILL, status);
	has_left(self, DMRING_REASON_KILLED);
}

/* A child that only inherits the descriptor does not keep the membership alive. */
static int leave_to_child(FIXTURE_DATA(member_exit) *self, struct rig_member *m)
{
	pid_t pid = fork();

	/* not a member: the slot belongs to its parent */
	if (!pid)
		for (;;)
			pause();
	self->sh->child = pid;
	return pid < 0;
}

static void left_to_child(FIXTURE_DATA(member_exit) *self, leave_fn begin)
{
	/* adopt the grandchild */
	ASSERT_EQ(0, prctl(PR_SET_CHILD_SUBREAPER, 1));
	EXPECT_EQ(0, rig_wait(start_leaver(begin, leave_to_child)));
	has_left(self, DMRING_REASON_CLOSED);
	end_child(self->sh->child);
}

TEST_F(member_exit, fork_keeps_the_descriptor)
{
	left_to_child(self, begin_leaving);
}

TEST_F(member_exit, fork_keeps_the_descriptor_without_maps)
{
	left_to_child(self, begin_as_file);
}

static int share_table(FIXTURE_DATA(member_exit) *self, struct rig_member *m)
{
	int waits;

	/* shares the file table without being a thread, and outlives the attacher */
	waits = syscall(SYS_clone, CLONE_FILES | SIGCHLD, NULL, NULL, NULL, NULL);
	if (!waits) {
		while (!__atomic_load_n(&self->sh->go, __ATOMIC_ACQUIRE))
			rig_sleep(1);
		_exit(0);
	}
	return waits < 0 || leave_to_child(self, m);
}

/* The file table counts, not its creator: the membership lasts until its last user exits. */
TEST_F(member_exit, shared_descriptors)
{
	ASSERT_EQ(0, prctl(PR_SET_CHILD_SUBREAPER, 1));
	EXPECT_EQ(0, rig_wait(start_leaver(begin_as_file, share_table)));
	EXPECT_EQ(3, members(self));
	__atomic_store_n(&self->sh->go, 1, __ATOMIC_RELEASE);
	has_left(self, DMRING_REASON_CLOSED);
	end_child(self->sh->child);
}

static int send_fd(int sock, int fd)
{
	char control[CMSG_SPACE(sizeof(int))] = "", c = 0;
	struct iovec iov = { &c, 1 };
	struct msghdr msg = { .msg_iov = &iov, .msg_iovlen = 1, .msg_control = control,
			      .msg_controllen = sizeof(control) };
	struct cmsghdr *cm = CMSG_FIRSTHDR(&msg);

	cm->cmsg_level = SOL_SOCKET;
	cm->cmsg_type = SCM_RIGHTS;
	cm->cmsg_len = CMSG_LEN(sizeof(int));
	memcpy(CMSG_DATA(cm), &fd, sizeof(fd));
	return sendmsg(sock, &msg, 0) != 1;
}

static int pass_on(FIXTURE_DATA(member_exit) *self, struct rig_member *m)
{
	int err = send_fd(self->sh->go, m->fd);

	close(m->fd);
	/* in flight or not, this process no longer has the descriptor */
	return err || !is_detached(m);
}

TEST_F(member_exit, descriptor_passed_to_another_process)
{
	char control[CMSG_SPACE(sizeof(int))], c;
	struct iovec iov = { &c, 1 };
	struct msghdr msg = { .msg_iov = &iov, .msg_iovlen = 1, .msg_control = control,
			      .msg_controllen = sizeof(control) };
	int sock[2], fd;

	ASSERT_EQ(0, socketpair(AF_UNIX, SOCK_DGRAM, 0, sock));
	self->sh->go = sock[1];
	EXPECT_EQ(0, rig_wait(start_leaver(begin_leaving, pass_on)));
	has_left(self, DMRING_REASON_CLOSED);
	ASSERT_EQ(1, recvmsg(sock[0], &msg, 0));
	memcpy(&fd, CMSG_DATA(CMSG_FIRSTHDR(&msg)), sizeof(fd));
	EXPECT_EQ(-ENOTCONN, rig_ioctl(fd, DMRING_IOC_SUBMIT, NULL));
	close(fd);
}

struct guest {
	const char *name;
	struct rig_member m;
	int err;
	pid_t tid;
};

static void *attach_in_thread(void *arg)
{
	struct guest *g = arg;

	g->tid = gettid();
	g->err = rig_join(&g->m, g->name, 0);
	return NULL;
}

/* The membership belongs to the process, not to the thread. */
TEST_F(member_exit, thread_exit_keeps_it)
{
	struct guest g = { .name = self->name };
	pthread_t thread;

	thread = start_thread(attach_in_thread, &g);
	ASSERT_EQ(0, pthread_join(thread, NULL));
	ASSERT_EQ(0, g.err);
	/* pthread_join() returns before the thread has released its files. */
	ASSERT_TRUE(rig_within(RIG_WAIT_MS, tgkill(getpid(), g.tid, 0)));
	EXPECT_EQ(DMRING_STATE_ATTACHED, g.m.kern->state);
	EXPECT_EQ(0, rig_submit(&g.m));
	rig_leave(&g.m);
}

static int wait_for_end(FIXTURE_DATA(member_exit) *self, struct rig_member *m)
{
	/* asleep during the eviction */
	return rig_enter(m, DMRING_ENTER_READ, 0, 20000) == -ENOTCONN ? (int)m->kern->reason : 20;
}

TEST_F(member_exit, evicted_by_the_administrator)
{
	pid_t pid = start_leaver(begin_leaving, wait_for_end);

	EXPECT_TRUE(read_until(10000, __atomic_load_n(&self->sh->ready, __ATOMIC_ACQUIRE)));
	EXPECT_EQ(0, rig_evict(self->name, self->sh->id));
	EXPECT_EQ(-ENOENT, rig_evict(self->name, self->sh->id));
	EXPECT_EQ(DMRING_REASON_ADMIN, rig_wait(pid));
	has_left(self, DMRING_REASON_ADMIN);
}

TEST_HARNESS_MAIN
