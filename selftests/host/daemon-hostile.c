// SPDX-License-Identifier: GPL-2.0-only
/* Clients that misuse the daemon's socket and descriptors */
#include <arpa/inet.h>
#include <linux/netlink.h>

#include "daemon.h"

#define PASSRIGHTS	83	/* SO_PASSRIGHTS, from Linux 6.16 */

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
	ASSERT_EQ(0, dmring_host_open(&f, -1));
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
	EXPECT_EQ(-EPERM, rig_result(fallocate(log, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
					       0, PAGE)));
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
	EXPECT_EQ(0, dmring_send_wait(reader, text, big.len, RIG_WAIT_MS));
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
	int i, fd = dmring_host_connect(DMRING_HOST_FILE, -1);

	for (i = 0; i < 1000 && send(fd, &request, sizeof(request), MSG_NOSIGNAL) > 0; i++)
		request.op = DMRING_HOST_TOKEN;
	close(fd);
}

static void send_garbage(void)
{
	int i, fd = dmring_host_connect(random() % 2, -1);
	char garbage[200];

	for (i = 0; i < (int)sizeof(garbage); i++)
		garbage[i] = random() % 3 ? 0 : random() % 16;
	send(fd, garbage, random() % sizeof(garbage), MSG_NOSIGNAL);
	close(fd);
}

/* The last close of this socket takes an hour, unless a signal arrives. */
static int lingering_socket(void)
{
	struct sockaddr_in at = { AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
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
	void (*rounds[])(void) = {
		flood_doorbells, flood_connections, ask_without_reading, send_garbage,
	};
	struct attack *attack = rig_shared(sizeof(*attack));
	size_t i, descriptors = daemon_descriptors();

	for (i = 0; i < ARRAY_SIZE(rounds); i++) {
		__u64 start;
		pid_t pid;

		*attack = (struct attack){ .round = rounds[i] };
		pid = rig_child(attack_until_killed, attack);
		ASSERT_TRUE(rig_within(WAIT_MS,
				       __atomic_load_n(&attack->rounds, __ATOMIC_RELAXED) > 100));
		start = rig_ns();
		expect_service();
		TH_LOG("attack %zu: %llu us for a round trip", i,
		       (rig_ns() - start) / ROUND_TRIPS / 1000);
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
	int fd = dmring_host_connect(DMRING_HOST_FILE, -1);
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
