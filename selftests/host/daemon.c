// SPDX-License-Identifier: GPL-2.0-only
/*
 * What only dmring-host has: its socket, its limits, its descriptors for poll(2), and its death.
 * Each test has a daemon of its own. Run it with
 * "selftests/harness/native/run -- selftests/host/daemon".
 */
#include <arpa/inet.h>
#include <fcntl.h>
#include <glob.h>
#include <pthread.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/syscall.h>

#include <dmring.h>
#include <linux/filter.h>
#include <linux/netlink.h>
#include <linux/seccomp.h>

#include "selftests/lib/kself.h"
#include "selftests/lib/rig-process.h"
#include "ulib/host/host.h"

#define WAIT_MS		60000
#define MEMBERS		1000
#define ATTACHES	10000
#define ROUND_TRIPS	300
#define PASSRIGHTS	83	/* SO_PASSRIGHTS, from Linux 6.16 */
#define STRANGER	1001	/* user IDs */
#define NEIGHBOUR	1002

static pid_t daemon_pid;

static void shell(const char *command)
{
	ASSERT_EQ(0, system(command)) TH_LOG("%s", command);
}

/* Returns a connection that has not said hello. */
static int connect_silently(void)
{
	struct sockaddr_un address;
	socklen_t len = dmring_host_address(dmring_host(), &address);
	int fd = socket(AF_UNIX, SOCK_SEQPACKET, 0);

	ASSERT_EQ(0, connect(fd, (struct sockaddr *)&address, len));
	return fd;
}

FIXTURE(host) { };

FIXTURE_SETUP(host)
{
	struct ucred peer;
	char name[32];
	int fd;

	snprintf(name, sizeof(name), "@host-%d", getpid());
	setenv("DMRING_HOST", name, 1);
	shell("selftests/harness/native/daemon --user-memory 64M");
	shell("ctl/ringctl ring add r mode 0666 slow block");
	fd = connect_silently();
	ASSERT_EQ(0, getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){ sizeof(peer) }));
	daemon_pid = peer.pid;
	close(fd);
}

FIXTURE_TEARDOWN(host)
{
	kill(daemon_pid, SIGTERM);
}

static int try_attach(struct dmring **r, unsigned int flags, unsigned int space)
{
	struct dmring_opts opts = { .size = sizeof(opts), .flags = flags, .in_size = space };

	return dmring_attach(r, "r", &opts);
}

static struct dmring *attach(unsigned int flags)
{
	struct dmring *r;

	ASSERT_EQ(0, try_attach(&r, flags, 0)) TH_LOG("%s", dmring_why());
	return r;
}

static long daemon_status(const char *key)
{
	char path[64], line[256];
	long value = -1;
	FILE *file;

	snprintf(path, sizeof(path), "/proc/%d/status", daemon_pid);
	file = fopen(path, "r");
	ASSERT_NE(NULL, file);
	while (fgets(line, sizeof(line), file))
		if (!strncmp(line, key, strlen(key)))
			value = atol(line + strlen(key));
	fclose(file);
	return value;
}

static size_t daemon_descriptors(void)
{
	char pattern[64];
	glob_t found;
	size_t count;

	snprintf(pattern, sizeof(pattern), "/proc/%d/fd/*", daemon_pid);
	ASSERT_EQ(0, glob(pattern, GLOB_NOSORT, NULL, &found));
	count = found.gl_pathc;
	globfree(&found);
	return count;
}

static short events_of(struct dmring *r, short events, int ms)
{
	struct pollfd p = { .fd = dmring_fd(r), .events = events };

	return poll(&p, 1, ms) == 1 ? p.revents : 0;
}

static void expect_message(struct dmring *r, const char *text)
{
	const struct dmring_msg *m;

	ASSERT_EQ(0, dmring_next(r, &m, WAIT_MS)) TH_LOG("%s", dmring_why());
	ASSERT_EQ(strlen(text), m->len);
	ASSERT_EQ(0, memcmp(text, m->data, m->len));
}

/* A request with a reply comes after the member's doorbells, and gives the daemon a turn. */
static void settle(struct dmring *r)
{
	struct dmring_position position;

	ASSERT_EQ(0, dmring_position_get(r, 0, &position));
	ASSERT_EQ(0, dmring_position_get(r, 0, &position));
}

static void raise_file_limit(void)
{
	struct rlimit files;

	getrlimit(RLIMIT_NOFILE, &files);
	files.rlim_cur = files.rlim_max;
	ASSERT_EQ(0, setrlimit(RLIMIT_NOFILE, &files));
}

/* A sanitizer's own memory would hide the daemon's. */
static bool is_sanitized(void)
{
	return strstr(getenv("DMRING_HOST_PROGRAM"), "/build/");
}

/*
 * The released protocol. These tests spell out its numbers, so that a change of protocol.h fails.
 */

struct released_packet {
	__u16 op, flags;
	__u32 cmd;
	__s64 result;
	__u64 rest[5];
};

static long exchange(int fd, const void *request, size_t len)
{
	struct released_packet reply;

	ASSERT_EQ(len, send(fd, request, len, 0));
	ASSERT_EQ(sizeof(reply), recv(fd, &reply, sizeof(reply), MSG_TRUNC));
	return reply.result;
}

TEST_F(host, the_released_hello_is_accepted_and_unknown_requests_do_no_harm)
{
	const struct released_packet later_op = { .op = 1000 };
	const struct released_packet token = { .op = 8, .flags = 0x8000 };
	const struct released_packet later_ioctl = {
		.op = 4, .cmd = DMRING_IOC_SUBMIT | _IOC_NRMASK,
	};
	const __u32 hello[10] = { 3 };
	int fd = connect_silently();

	ASSERT_EQ(0, exchange(fd, hello, sizeof(hello)));
	EXPECT_EQ(-EOPNOTSUPP, exchange(fd, &later_op, sizeof(later_op)));
	EXPECT_EQ(-ENOTTY, exchange(fd, &later_ioctl, sizeof(later_ioctl)));
	EXPECT_EQ(0, exchange(fd, &token, sizeof(token)));
}

/*
 * Sandboxes
 */

/* From now on, the system call @nr does nothing, and fails with @err unless that is 0. */
static void fake_syscall(int nr, int err)
{
	struct sock_filter code[] = {
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, nr, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | err),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
	};
	struct sock_fprog program = { ARRAY_SIZE(code), code };

	ASSERT_EQ(0, prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program));
}

static int serve_in_sandbox(void *log)
{
	dup2(fileno(log), STDERR_FILENO);
	fake_syscall(SYS_fcntl, 0);
	fake_syscall(SYS_bind, EACCES);
	fake_syscall(SYS_getsockopt, ENOPROTOOPT);
	return execl(getenv("DMRING_HOST_PROGRAM"), "dmring-host", "serve", "@sandboxed", NULL);
}

TEST_F(host, each_feature_that_a_sandbox_lacks_is_named)
{
	FILE *log = tmpfile();
	char text[1024] = "";

	ASSERT_EQ(1, rig_in_child(serve_in_sandbox, log));
	ASSERT_LT(0, pread(fileno(log), text, sizeof(text) - 1, 0));
	EXPECT_CONTAINS(text, "the seal is accepted, but not enforced");
	EXPECT_CONTAINS(text, "(RTMGRP_LINK): Permission denied");
	EXPECT_CONTAINS(text, "SO_PEERGROUPS");
}

/*
 * Scale
 */

TEST_F(host, a_thousand_members_need_no_thread_and_little_memory)
{
	long threads = daemon_status("Threads:"), before = daemon_status("VmRSS:"), kib;
	static struct dmring *member[MEMBERS];
	int i;

	raise_file_limit();
	for (i = 0; i < MEMBERS; i++) {
		member[i] = attach(0);
		ASSERT_EQ(0, events_of(member[i], POLLIN, 0));
	}
	ASSERT_EQ(0, dmring_send(member[0], "all", 3));
	for (i = 0; i < MEMBERS; i++) {
		ASSERT_EQ(POLLIN, events_of(member[i], POLLIN, WAIT_MS));
		expect_message(member[i], "all");
	}
	kib = daemon_status("VmRSS:") - before;
	TH_LOG("%ld KiB for %d members", kib, MEMBERS);
	EXPECT_EQ(threads, daemon_status("Threads:"));
	EXPECT_TRUE(is_sanitized() || kib < 64 * MEMBERS);
}

TEST_F(host, ten_thousand_attaches_leave_nothing_behind)
{
	size_t descriptors = daemon_descriptors();
	long warm = 0, kib;
	int i;

	for (i = 0; i < (is_sanitized() ? ATTACHES / 10 : ATTACHES); i++) {
		ASSERT_EQ(0, dmring_detach(attach(DMRING_SEND_ONLY)));
		if (i == ATTACHES / 20)
			warm = daemon_status("RssAnon:");
	}
	EXPECT_TRUE(rig_within(WAIT_MS, daemon_descriptors() <= descriptors));
	kib = daemon_status("RssAnon:") - warm;
	TH_LOG("%ld KiB more than after the first %d", kib, ATTACHES / 20);
	EXPECT_TRUE(is_sanitized() || kib < 512);
}

/*
 * poll(2)
 */

TEST_F(host, the_descriptor_is_readable_exactly_while_a_message_waits)
{
	struct dmring *r = attach(0);
	struct dmring_msg m;
	int i;

	for (i = 0; i < 3; i++) {
		ASSERT_EQ(0, events_of(r, POLLIN, 0));
		ASSERT_EQ(0, dmring_send(r, "a", 1) ?: dmring_send(r, "b", 1));
		settle(r);
		ASSERT_EQ(POLLIN, events_of(r, POLLIN | POLLPRI, 0));
		ASSERT_EQ(0, dmring_peek(r, &m) ?: dmring_release(r));
		ASSERT_EQ(POLLIN, events_of(r, POLLIN, 0));
		ASSERT_EQ(0, dmring_peek(r, &m) ?: dmring_release(r));
		settle(r);
	}
}

static int send_numbers(void *count)
{
	struct dmring *r = attach(DMRING_SEND_ONLY);
	int i;

	for (i = 0; i < *(int *)count; i++)
		if (dmring_send_wait(r, &i, sizeof(i), WAIT_MS))
			return 1;
	return 0;
}

TEST_F(host, an_edge_triggered_reader_misses_no_message)
{
	struct epoll_event event = { .events = EPOLLIN | EPOLLET };
	int epoll = epoll_create1(0), count = 100000, next = 0;
	struct dmring *r = attach(0);
	const struct dmring_msg *m;
	pid_t sender;

	ASSERT_EQ(0, epoll_ctl(epoll, EPOLL_CTL_ADD, dmring_fd(r), &event));
	sender = rig_child(send_numbers, &count);
	while (next < count) {
		ASSERT_EQ(1, epoll_wait(epoll, &event, 1, WAIT_MS));
		while (!dmring_next(r, &m, 0))
			ASSERT_EQ(next++, *(const int *)m->data);
	}
	EXPECT_EQ(0, rig_wait(sender));
}

TEST_F(host, the_descriptor_is_not_writable_while_the_ring_is_full)
{
	struct dmring *reader = attach(0), *sender = attach(DMRING_SEND_ONLY);
	static const char block[1024];
	const struct dmring_msg *m;
	int sent = 0;

	ASSERT_EQ(0, events_of(reader, POLLIN, 0));
	ASSERT_NE(0, dmring_next(reader, &m, 0));
	ASSERT_EQ(POLLOUT, events_of(sender, POLLOUT, 0));
	while (events_of(sender, POLLOUT, 0) && sent < 100000) {
		while (!dmring_send(sender, block, sizeof(block)))
			sent++;
		settle(sender);
	}
	ASSERT_EQ(0, events_of(sender, POLLOUT, 0));
	while (sent--)
		ASSERT_EQ(0, dmring_next(reader, &m, WAIT_MS));
	EXPECT_EQ(POLLOUT, events_of(sender, POLLOUT, WAIT_MS));
}

TEST_F(host, a_request_is_urgent_and_an_eviction_hangs_up)
{
	struct dmring *server = attach(DMRING_CALLS), *client = attach(DMRING_CALLS);

	ASSERT_EQ(0, dmring_offer(server, "s", NULL));
	ASSERT_EQ(0, dmring_send(client, "a", 1));
	ASSERT_EQ(POLLIN, events_of(server, POLLIN | POLLPRI, WAIT_MS));
	ASSERT_EQ(0, dmring_call_start(client, "s", "q", 1, 1, 0, -1));
	EXPECT_EQ(POLLPRI, events_of(server, POLLPRI, WAIT_MS));
	shell("ctl/ringctl ring del r");
	EXPECT_EQ(POLLHUP, events_of(server, 0, WAIT_MS));
	EXPECT_EQ(DMRING_REASON_RINGDEL, dmring_reason(server));
}

/*
 * Sleeping readers and busy senders
 */

static int echo_numbers(void *count)
{
	struct dmring *r = attach(DMRING_NO_ECHO);
	const struct dmring_msg *m;

	for (int i = 0; i < *(int *)count; i++)
		if (dmring_send(r, &i, sizeof(i)) || dmring_next(r, &m, -1))
			return 1;
	return 0;
}

/* The pauses vary, so that the answers meet each step of falling asleep. */
TEST_F(host, a_sleeping_reader_misses_no_wake_up)
{
	struct dmring *r = attach(DMRING_NO_ECHO);
	const struct dmring_msg *m;
	int count = 3000;
	pid_t echo = rig_child(echo_numbers, &count);

	for (int i = 0; i < count; i++) {
		ASSERT_EQ(0, dmring_next(r, &m, WAIT_MS));
		ASSERT_EQ(i, *(const int *)m->data);

		if (i % 2)
			usleep(i % 200);
		ASSERT_EQ(0, dmring_send(r, "", 0));
	}
	EXPECT_EQ(0, rig_wait(echo));
}

/* Sends and reads 200 messages that are larger than the first input space, and small ones. */
static void exchange_blocks(struct dmring *r)
{
	static char block[40 << 10];
	const struct dmring_msg *m;

	for (int i = 0; i < 200; i++) {
		memset(block, i, sizeof(block));
		ASSERT_EQ(0, dmring_send_wait(r, block, sizeof(block), WAIT_MS));
		ASSERT_EQ(0, dmring_send_wait(r, "small", 5, WAIT_MS));

		ASSERT_EQ(0, dmring_next(r, &m, WAIT_MS));
		ASSERT_EQ(sizeof(block), m->len);
		ASSERT_EQ(0, memcmp(block, m->data, m->len));
		expect_message(r, "small");
	}
}

static bool has_large_space(struct dmring *r)
{
	void *space;

	return !dmring_reserve(r, 100 << 10, &space) && !dmring_discard(r);
}

TEST_F(host, only_a_busy_sender_with_the_default_size_gets_the_large_input_space)
{
	struct dmring *r = attach(0);

	EXPECT_FALSE(has_large_space(r));
	EXPECT_TRUE(rig_await(WAIT_MS, has_large_space(r), exchange_blocks(r)));
	exchange_blocks(r);
	ASSERT_EQ(0, dmring_detach(r));

	ASSERT_EQ(0, try_attach(&r, 0, 32 << 10));
	exchange_blocks(r);
	EXPECT_FALSE(has_large_space(r));
}

TEST_F(host, no_input_space_grows_on_a_ring_that_drops)
{
	struct dmring *r;

	shell("ctl/ringctl ring set r slow drop");
	r = attach(0);
	exchange_blocks(r);
	EXPECT_FALSE(has_large_space(r));
}

/*
 * Deaths
 */

static void *wait_for_message(void *r)
{
	const struct dmring_msg *m;

	CHECK(dmring_next(r, &m, -1) == -ENOTCONN && strstr(dmring_why(), "dmring-host has ended"));
	return NULL;
}

/* Each member finds out in another way. */
static void expect_members_to_learn_of(int signal)
{
	struct dmring *waiter = attach(0), *poller = attach(0), *reader = attach(0);
	struct dmring *sender = attach(0), *holder = attach(0), *late;
	struct dmring_quorum quorum;
	struct dmring_msg m;
	pthread_t thread;

	ASSERT_EQ(0, dmring_quorum_get(holder, &quorum));
	ASSERT_EQ(0, events_of(poller, POLLIN, 0));
	ASSERT_EQ(0, pthread_create(&thread, NULL, wait_for_message, waiter));
	ASSERT_EQ(0, kill(daemon_pid, signal));
	pthread_join(thread, NULL);
	EXPECT_TRUE(events_of(poller, POLLIN, WAIT_MS) & POLLHUP);
	ASSERT_TRUE(rig_within(WAIT_MS, kill(daemon_pid, 0)));
	EXPECT_EQ(-ENOTCONN, dmring_peek(reader, &m));
	EXPECT_EQ(-ENOTCONN, dmring_send(sender, "a", 1));
	EXPECT_CONTAINS(dmring_why(), "dmring-host has ended");
	EXPECT_EQ(-ENOTCONN, dmring_quorum_get(holder, &quorum));
	EXPECT_EQ(-ENOENT, try_attach(&late, 0, 0));
	EXPECT_CONTAINS(dmring_why(), "not running");
	EXPECT_EQ(0, dmring_detach(sender));
}

TEST_F(host, members_learn_that_the_daemon_was_killed)
{
	expect_members_to_learn_of(SIGKILL);
}

TEST_F(host, members_learn_that_the_daemon_has_stopped)
{
	expect_members_to_learn_of(SIGTERM);
}

static int send_fork_and_exit(void *unused)
{
	if (dmring_send(attach(0), "last", 4))
		return 1;
	if (!fork())
		pause();
	return 0;
}

TEST_F(host, a_member_leaves_although_a_child_holds_its_socket)
{
	struct dmring *r = attach(DMRING_EVENTS);
	const struct dmring_msg *m;

	ASSERT_EQ(0, rig_in_child(send_fork_and_exit, NULL));
	expect_message(r, "last");
	ASSERT_EQ(0, dmring_next(r, &m, WAIT_MS));
	ASSERT_EQ(DMRING_REC_EVENT, m->type);
	EXPECT_EQ(DMRING_EV_LEFT, ((const struct dmring_ev *)m->data)->what);
}

/*
 * Hostile clients
 */

/* Returns the memfd of an area, or -errno. */
static int area_fd(struct dmring_host_file *f, __u64 offset, size_t len)
{
	struct dmring_host_packet p = { .op = DMRING_HOST_MMAP, .address = offset, .len = len };
	struct { struct cmsghdr head; int fd; } control;
	struct msghdr msg = {
		.msg_iov = &(struct iovec){ &p, sizeof(p) }, .msg_iovlen = 1,
		.msg_control = &control, .msg_controllen = sizeof(control),
	};

	ASSERT_EQ(sizeof(p), send(f->fd, &p, sizeof(p), 0));
	ASSERT_EQ(sizeof(p), recvmsg(f->fd, &msg, 0));
	return p.result ?: control.fd;
}

static struct dmring_host_file *attach_raw(struct dmring_ioc_attach *args)
{
	struct dmring_host_file *f;

	args->abi = DMRING_ABI;
	strcpy(args->name, "r");
	ASSERT_EQ(0, dmring_host_open(&f));
	ASSERT_EQ(0, dmring_host_ioctl(f, DMRING_IOC_ATTACH, args));
	return f;
}

TEST_F(host, a_descriptor_gives_no_more_than_its_area_allows)
{
	struct dmring_ioc_attach reads = { }, sends = { .flags = DMRING_ATTACH_SEND_ONLY };
	struct dmring_host_file *reader = attach_raw(&reads), *sender = attach_raw(&sends);
	int log = area_fd(reader, DMRING_MAP_LOG, 2 * reads.log_size);
	void *mapped = mmap(NULL, PAGE, PROT_READ, MAP_SHARED, log, 0);
	char path[32];

	snprintf(path, sizeof(path), "/proc/self/fd/%d", log);
	ASSERT_NE(MAP_FAILED, mapped);
	EXPECT_EQ(MAP_FAILED, mmap(NULL, PAGE, PROT_WRITE, MAP_SHARED, log, 0));
	EXPECT_EQ(-1, mprotect(mapped, PAGE, PROT_WRITE));
	EXPECT_EQ(-EPERM, rig_result(write(open(path, O_RDWR), "x", 1)));
	EXPECT_EQ(-EPERM, rig_result(fallocate(log, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0, PAGE)));
	EXPECT_EQ(-EPERM, rig_result(ftruncate(area_fd(reader, DMRING_MAP_USER, PAGE), 0)));
	EXPECT_EQ(-ENXIO, area_fd(sender, DMRING_MAP_LOG, 2 * reads.log_size));
	EXPECT_EQ(PAGE, lseek(area_fd(sender, DMRING_MAP_GROUP, PAGE), 0, SEEK_END));
}

TEST_F(host, the_staging_area_is_replaced_and_never_overread)
{
	struct dmring_host_file *f = attach_raw(&(struct dmring_ioc_attach){ });
	static char text[200000], elsewhere[sizeof(text)];
	struct dmring_ioc_send big = { .data = (uintptr_t)text };
	struct dmring *reader = attach(0);
	size_t descriptors = daemon_descriptors();
	struct rlimit files;

	for (big.len = 1; big.len < sizeof(text) / 2; big.len *= 3) {
		memset(text, 'a' + big.len % 25, big.len);
		ASSERT_EQ(0, dmring_host_ioctl(f, DMRING_IOC_SEND, &big));
		expect_message(reader, text);
	}
	EXPECT_LE(daemon_descriptors(), descriptors + 1);
	f->staging = (struct iovec){ elsewhere, sizeof(elsewhere) };
	EXPECT_EQ(-EFAULT, rig_result(dmring_host_ioctl(f, DMRING_IOC_SEND, &big)));
	ASSERT_EQ(0, getrlimit(RLIMIT_NOFILE, &files));
	ASSERT_EQ(0, setrlimit(RLIMIT_NOFILE, &(struct rlimit){ 1, files.rlim_max }));
	EXPECT_EQ(-ENOMEM, dmring_send(reader, text, big.len));
	EXPECT_CONTAINS(dmring_why(), "too many open files");
	ASSERT_EQ(0, setrlimit(RLIMIT_NOFILE, &files));
	EXPECT_EQ(0, dmring_send(reader, text, big.len));
}

/* These run until they are killed. Each counts its rounds, to show that it was at work. */

static void flood_doorbells(void)
{
	static struct dmring_ioc_attach args = { .flags = DMRING_ATTACH_SEND_ONLY };
	struct dmring_host_packet doorbell = { .op = DMRING_HOST_SUBMIT };
	static struct dmring_host_file *f;

	f = f ?: attach_raw(&args);
	send(f->fd, &doorbell, sizeof(doorbell), MSG_NOSIGNAL);
}

static void flood_connections(void)
{
	close(connect_silently());
}

static void ask_without_reading(void)
{
	struct dmring_host_packet request = { .op = DMRING_HOST_CHANNEL };
	int i, fd = dmring_host_connect(DMRING_HOST_FILE);

	for (i = 0; i < 1000 && send(fd, &request, sizeof(request), MSG_NOSIGNAL) > 0; i++)
		request.op = DMRING_HOST_TOKEN;
	close(fd);
}

static void send_garbage(void)
{
	int i, fd = dmring_host_connect(random() % 2);
	char garbage[200];

	for (i = 0; i < (int)sizeof(garbage); i++)
		garbage[i] = random() % 3 ? 0 : random() % 16;
	send(fd, garbage, random() % sizeof(garbage), MSG_NOSIGNAL);
	close(fd);
}

/* The last close of this socket takes an hour, unless a signal arrives. */
static int lingering_socket(void)
{
	struct sockaddr_in at = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	int listener = socket(AF_INET, SOCK_STREAM, 0), fd = socket(AF_INET, SOCK_STREAM, 0), i;
	static const char block[65536];

	ASSERT_EQ(0, bind(listener, (void *)&at, sizeof(at)) ?: listen(listener, 1) ?:
		     getsockname(listener, (void *)&at, &(socklen_t){ sizeof(at) }) ?:
		     connect(fd, (void *)&at, sizeof(at)));
	for (i = 0; i < 10000 && send(fd, block, sizeof(block), MSG_DONTWAIT) > 0; i++)
		;
	ASSERT_EQ(0, setsockopt(fd, SOL_SOCKET, SO_LINGER, &(struct linger){ 1, 3600 },
				sizeof(struct linger)));
	return fd;
}

static void expect_service(void)
{
	struct dmring *r = attach(0);
	int i;

	for (i = 0; i < ROUND_TRIPS; i++) {
		ASSERT_EQ(0, dmring_send(r, "ping", 4));
		expect_message(r, "ping");
	}
	dmring_detach(r);
}

struct attack {
	void (*round)(void);
	unsigned long rounds;	/* atomic */
};

static int attack_until_killed(void *arg)
{
	struct attack *attack = arg;

	prctl(PR_SET_PDEATHSIG, SIGKILL);
	alarm(TEST_TIMEOUT_DEFAULT);
	for (;;) {
		attack->round();
		__atomic_add_fetch(&attack->rounds, 1, __ATOMIC_RELAXED);
	}
	return 0;
}

TEST_F(host, floods_garbage_and_stopped_clients_hold_up_nobody)
{
	void (*rounds[])(void) = { flood_doorbells, flood_connections, ask_without_reading, send_garbage };
	struct attack *attack = rig_shared(sizeof(*attack));
	size_t i, descriptors = daemon_descriptors();

	for (i = 0; i < sizeof(rounds) / sizeof(*rounds); i++) {
		__u64 start;
		pid_t pid;

		*attack = (struct attack){ .round = rounds[i] };
		pid = rig_child(attack_until_killed, attack);
		ASSERT_TRUE(rig_within(WAIT_MS, __atomic_load_n(&attack->rounds, __ATOMIC_RELAXED) > 100));
		start = rig_ns();
		expect_service();
		TH_LOG("attack %zu: %llu us for a round trip", i, (rig_ns() - start) / ROUND_TRIPS / 1000);
		ASSERT_TRUE(rig_stop(pid));
		expect_service();
		ASSERT_EQ(128 + SIGKILL, rig_kill(pid, SIGKILL));
	}
	EXPECT_TRUE(rig_within(WAIT_MS, daemon_descriptors() <= descriptors));
}

TEST_F(host, a_lingering_socket_in_a_packet_holds_up_nobody)
{
	struct dmring_host_packet doorbell = { .op = DMRING_HOST_SUBMIT };
	struct { struct cmsghdr head; int fd; } control = {
		{ CMSG_LEN(sizeof(int)), SOL_SOCKET, SCM_RIGHTS }, lingering_socket(),
	};
	struct msghdr msg = {
		.msg_iov = &(struct iovec){ &doorbell, sizeof(doorbell) }, .msg_iovlen = 1,
		.msg_control = &control, .msg_controllen = sizeof(control),
	};
	int fd = dmring_host_connect(DMRING_HOST_FILE);
	char path[32];
	bool is_old;
	long sent;

	/* The daemon must get the last reference. */
	snprintf(path, sizeof(path), "/proc/%d/status", daemon_pid);
	kill(daemon_pid, SIGSTOP);
	ASSERT_TRUE(rig_within(WAIT_MS, rig_file_has(path, "(stopped)")));
	sent = rig_result(sendmsg(fd, &msg, 0));
	if (sent > 0)	/* otherwise this process would be the one that lingers */
		close(control.fd);
	kill(daemon_pid, SIGCONT);
	is_old = getsockopt(fd, SOL_SOCKET, PASSRIGHTS, &(int){ 0 }, &(socklen_t){ sizeof(int) });
	ASSERT_TRUE(is_old ? sent > 0 && rig_readable(fd, WAIT_MS) : sent == -EPERM);
	expect_service();
}

TEST_F(host, a_listener_that_does_not_read_is_told_of_the_overrun)
{
	struct { struct nlmsghdr head; __u32 group; } join = {
		{ sizeof(join), DMRING_HOST_NLMSG_JOIN, NLM_F_REQUEST | NLM_F_ACK, 0, 0 }, 1,
	};
	int i, fd = dmring_netlink_open(), overruns = 0;
	struct nlmsghdr head;

	ASSERT_EQ(sizeof(join), send(fd, &join, sizeof(join), 0));
	ASSERT_TRUE(rig_readable(fd, WAIT_MS));
	for (i = 0; i < 1000; i++)
		dmring_detach(attach(DMRING_SEND_ONLY));
	while (!overruns && recv(fd, &head, sizeof(head), MSG_DONTWAIT) > 0)
		overruns += head.nlmsg_type == NLMSG_OVERRUN;
	EXPECT_EQ(1, overruns);
}

/*
 * Limits for each user
 */

struct greed {
	int (*take)(void);	/* takes more, or returns -errno */
	int err;		/* atomic */
};

static int take_all_and_wait(void *arg)
{
	struct greed *greed = arg;
	int i, err = rig_drop(STRANGER);

	for (i = 0; !err && i < 100000; i++)
		err = greed->take();
	__atomic_store_n(&greed->err, err ?: 1, __ATOMIC_RELAXED);
	return pause();
}

static int serve_neighbour(void *unused)
{
	ASSERT_EQ(0, rig_drop(NEIGHBOUR));
	expect_service();
	return 0;
}

static void expect_limit(int (*take)(void), int err)
{
	struct greed *greed = rig_shared(sizeof(*greed));
	pid_t pid;

	if (rig_file_has("/proc/self/uid_map", " 1\n"))
		SKIP(return, "this user namespace has only one user");
	raise_file_limit();
	greed->take = take;
	pid = rig_child(take_all_and_wait, greed);
	ASSERT_TRUE(rig_within(10 * WAIT_MS, __atomic_load_n(&greed->err, __ATOMIC_RELAXED)));
	EXPECT_EQ(err, greed->err);
	EXPECT_EQ(0, rig_in_child(serve_neighbour, NULL));
	rig_kill(pid, SIGKILL);
}

static int take_memory(void)
{
	struct dmring *r;

	return try_attach(&r, DMRING_SEND_ONLY, DMRING_SPACE_MAX);
}

TEST_F(host, a_user_gets_only_its_memory)
{
	expect_limit(take_memory, -ENOMEM);
}

static int take_connection(void)
{
	int fd = dmring_host_connect(DMRING_HOST_FILE);

	return fd < 0 ? fd : 0;
}

TEST_F(host, a_user_gets_only_its_share_of_descriptors)
{
	if (is_sanitized())
		SKIP(return, "a sanitizer cannot follow that many tasks");
	expect_limit(take_connection, -EUSERS);
}

TEST_HARNESS_MAIN
