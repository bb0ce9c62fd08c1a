// SPDX-License-Identifier: GPL-2.0-only
/*
 * Limits per user: rings, threads, CPU time and the kernel log in user namespaces, and
 * memory. Each test has its own user, because the kernel destroys namespaces in the background.
 *
 *	root: sets the module's parameters, writes the ID maps
 *	  |
 *	  +-- user --> user namespace: 0 is the user, 1 a subordinate ID
 *	                 +-- network namespaces, each with rings
 *	                 +-- 1 --> nested user namespace --> network namespace
 */
#include <fcntl.h>
#include <linux/filter.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sched.h>
#include <sys/klog.h>
#include <sys/resource.h>
#include <time.h>

#include <libmnl/libmnl.h>

#include "../lib/fixture.h"

#define DEFAULT_RINGS	64
#define DEFAULT_PERCENT	50
#define SUBORDINATE	1		/* inside the user namespace */
#define MIB		(1U << 20)
#define CHILDREN_MAX	4

/* In a child: fail with the line number unless @cond holds. */
#define REQUIRE(cond) do {						\
	if (!(cond))							\
		exit_child(__LINE__);					\
} while (0)

static const struct rig_conf small = { .log = 64 << 10, .slots = 16, .mode = 0666 };
static pid_t children[CHILDREN_MAX];
static unsigned int child_count;
static int results[2];		/* a pipe from the children */
static uid_t user;
static const char *outer;	/* a ring in the initial namespace */

/* Report @line, 0 for success. The child stays, and so do its namespaces and members. */
static void exit_child(int line)
{
	if (write(results[1], &line, sizeof(line)) != sizeof(line))
		_exit(1);
	for (;;)
		pause();
}

static bool map_ids(pid_t child, uid_t uid)
{
	char map[64];

	snprintf(map, sizeof(map), "0 %u 1\n%u %u 1\n", uid, SUBORDINATE, uid + 10000000);
	return rig_map_ids(child, map, map) && !kill(child, SIGCONT);
}

/* Run @fn as @uid, after unshare(@flags). Returns 0, or the line of a failed REQUIRE(). */
static int run(uid_t uid, int flags, void (*fn)(void))
{
	pid_t child = fork();
	int line;

	if (!child) {
		REQUIRE(!(uid && rig_drop(uid)));
		line = unshare(flags) ? __LINE__ : 0;
		if (flags & CLONE_NEWUSER)
			raise(SIGSTOP);
		if (!line)
			fn();
		exit_child(line);
	}
	children[child_count++] = child;
	if (flags & CLONE_NEWUSER && !map_ids(child, uid))
		return -1;
	return read(results[0], &line, sizeof(line)) == sizeof(line) ? line : -1;
}

static int in_namespace(uid_t uid, void (*fn)(void))
{
	return run(uid, CLONE_NEWUSER | CLONE_NEWNET, fn);
}

FIXTURE(limits) {
	int unused;
};

FIXTURE_SETUP(limits)
{
	user = 100000 + 2 * getpid();
	outer = add_ring_with(&small);
	ASSERT_EQ(0, pipe(results));
}

FIXTURE_TEARDOWN(limits)
{
	while (child_count--)
		rig_kill(children[child_count], SIGKILL);
	rig_set_parameter("userns_max_rings", DEFAULT_RINGS);
	rig_set_parameter("userns_max_network_rings", DEFAULT_RINGS);
	rig_set_parameter("userns_cpu_percent", DEFAULT_PERCENT);
	rig_set_parameter("user_memory_mib", 0);
}

/*
 * Rings and threads
 */

/* Continue in a new network namespace. A socket keeps the previous one alive. */
static void next_namespace(int flags)
{
	REQUIRE(socket(AF_UNIX, SOCK_DGRAM, 0) >= 0 && !unshare(flags | CLONE_NEWNET));
}

static int add_network(const char *name, uint16_t port)
{
	struct rig_conf conf = small;

	conf.node = port;
	conf.port = port;
	return rig_ring_add(name, &conf);
}

/* Is a ring of this @scope rejected with @err, and does the message name @parameter? */
static bool is_rejected(uint8_t scope, int err, const char *parameter)
{
	const struct sockaddr_in any = { .sin_family = AF_INET, .sin_port = htons(7999) };
	char why[RIG_WHY_SIZE];
	struct rig_req r;

	rig_req_start(&r, DMRING_CMD_RING_ADD, DMRING_A_RING, "more");
	mnl_attr_put_u8(r.nlh, DMRING_A_RING_SCOPE, scope);
	if (scope == DMRING_SCOPE_NETWORK) {
		mnl_attr_put_u32(r.nlh, DMRING_A_RING_NODE, 1);
		mnl_attr_put_u32(r.nlh, DMRING_A_RING_FLAGS, DMRING_RING_INSECURE);
		mnl_attr_put(r.nlh, DMRING_A_RING_LISTEN, sizeof(any), &any);
	}
	return rig_req_send(&r, why) == err && strstr(why, parameter);
}

static void add_one(void)
{
	REQUIRE(!rig_ring_add("one", &small));
}

static void add_none(void)
{
	REQUIRE(is_rejected(DMRING_SCOPE_MACHINE, -EDQUOT, "userns_max_rings"));
}

static void fill_default(void)
{
	char name[16];
	int i;

	for (i = 0; i < DEFAULT_RINGS; i++) {
		snprintf(name, sizeof(name), "r%d", i);
		REQUIRE(!rig_ring_add(name, &small));
	}
	add_none();
	/* a deleted ring makes room at once, and a failed attempt takes none */
	REQUIRE(!rig_ring_del("r0"));
	REQUIRE(rig_ring_add("r0", &(struct rig_conf){ .log = 64 << 10, .max_msg = MIB }) ==
		-EMSGSIZE);
	add_one();
}

TEST_F(limits, rings_are_bounded_by_default)
{
	EXPECT_EQ(0, in_namespace(user, fill_default));
}

static void spread_out(void)
{
	add_one();
	next_namespace(0);
	add_one();
	REQUIRE(!setresgid(SUBORDINATE, SUBORDINATE, SUBORDINATE) &&
		!setresuid(SUBORDINATE, SUBORDINATE, SUBORDINATE));
	next_namespace(CLONE_NEWUSER);
	add_one();
	next_namespace(0);
	add_none();
}

TEST_F(limits, namespaces_and_subordinate_ids_share_the_limit)
{
	EXPECT_TRUE(rig_set_parameter("userns_max_rings", 3));
	EXPECT_EQ(0, in_namespace(user, spread_out));
	EXPECT_EQ(0, in_namespace(user, add_none));
	EXPECT_EQ(0, in_namespace(user + 1, add_one));
}

static void add_only_one(void)
{
	add_one();
	add_none();
}

TEST_F(limits, each_container_of_root_has_its_own_limit)
{
	EXPECT_TRUE(rig_set_parameter("userns_max_rings", 1));
	EXPECT_EQ(0, in_namespace(0, add_only_one));
	EXPECT_EQ(0, in_namespace(0, add_only_one));
}

static void add_forbidden(void)
{
	REQUIRE(!rig_set_parameter("userns_max_rings", 1));
	REQUIRE(is_rejected(DMRING_SCOPE_MACHINE, -EPERM, "userns_max_rings is 0"));
	REQUIRE(is_rejected(DMRING_SCOPE_NETWORK, -EPERM, "userns_max_rings is 0"));
}

TEST_F(limits, rings_can_be_forbidden)
{
	EXPECT_TRUE(rig_set_parameter("userns_max_rings", 0));
	EXPECT_EQ(0, in_namespace(user, add_forbidden));
	EXPECT_EQ(0, run(0, CLONE_NEWNET, add_one));
}

static void add_network_forbidden(void)
{
	struct rig_req r;

	REQUIRE(is_rejected(DMRING_SCOPE_NETWORK, -EPERM, "userns_max_network_rings is 0"));
	add_one();
	rig_req_start(&r, DMRING_CMD_RING_SET, DMRING_A_RING, "one");
	mnl_attr_put_u8(r.nlh, DMRING_A_RING_SCOPE, DMRING_SCOPE_NETWORK);
	REQUIRE(rig_req_send(&r, NULL) == -EOPNOTSUPP);
}

static void add_one_network(void)
{
	REQUIRE(!add_network("net", 7001));
	REQUIRE(is_rejected(DMRING_SCOPE_NETWORK, -EDQUOT, "userns_max_network_rings"));
}

TEST_F(limits, network_rings_can_be_forbidden)
{
	EXPECT_TRUE(rig_set_parameter("userns_max_network_rings", 0));
	EXPECT_EQ(0, in_namespace(user, add_network_forbidden));
	EXPECT_TRUE(rig_set_parameter("userns_max_network_rings", 1));
	EXPECT_EQ(0, in_namespace(user, add_one_network));
}

/*
 * CPU time. The threads run the socket filters of event listeners, which costs the user nothing.
 */

#define BUSY_RINGS	4
#define LISTENERS	100
#define FILTER_LENGTH	8
#define SLACK_MS	100

static const unsigned int percent = 10;	/* far below what the load would take */

/* The CPU time of the threads of all rings with this name */
static uint64_t threads_ms(const char *name)
{
	struct timespec used;
	pid_t pids[BUSY_RINGS];
	uint64_t ms = 0;
	clockid_t clock;

	for (size_t i = rig_threads_of(name, pids, BUSY_RINGS); i--;)
		if (!clock_getcpuclockid(pids[i], &clock) && !clock_gettime(clock, &used))
			ms += used.tv_sec * 1000 + used.tv_nsec / 1000000;
	return ms;
}

static void add_slow_listeners(void)
{
	static struct sock_filter code[FILTER_LENGTH];
	const struct sock_fprog filter = { FILTER_LENGTH, code };
	int i, fd;

	for (i = 0; i < FILTER_LENGTH - 1; i++)
		code[i] = (struct sock_filter)BPF_STMT(BPF_ALU | BPF_DIV | BPF_K, 3);
	code[i] = (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, 0);
	for (i = 0; i < LISTENERS; i++) {
		fd = rig_listen(1);
		REQUIRE(!setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof(filter)));
	}
}

/* Each attach and detach causes an event, until the ring is full or memory is over the limit. */
static void cause_events(const char *name)
{
	struct rig_member m = { .at = { .in_size = 4096 } };
	int i;

	for (i = 0; i < 8 && !rig_attach(&m, name, DMRING_ATTACH_SEND_ONLY); i++)
		close(m.fd);
}

static void keep_threads_busy(void)
{
	uint64_t goal = 12 * percent, start, before, used, elapsed;
	char name[8];
	int i, ns[BUSY_RINGS];

	snprintf(name, sizeof(name), "cpu%u", percent);
	for (i = 0; i < BUSY_RINGS; i++) {
		next_namespace(0);
		ns[i] = open("/proc/self/ns/net", O_RDONLY);
		REQUIRE(!add_network(name, 7001));
		add_slow_listeners();
	}
	start = rig_ms();
	before = threads_ms(name);
	while ((used = threads_ms(name) - before) < goal && rig_ms() - start < 2 * RIG_WAIT_MS)
		for (i = 0; i < 4 * BUSY_RINGS && !setns(ns[i % BUSY_RINGS], CLONE_NEWNET); i++)
			cause_events(name);
	REQUIRE(used >= goal);
	/* these commands wait for the thread, so afterwards it has paid for @used */
	for (i = 0; i < BUSY_RINGS; i++)
		REQUIRE(!setns(ns[i], CLONE_NEWNET) &&
			!rig_peer_add(name, 2, INADDR_LOOPBACK, 2) &&
			!rig_peer_add(name, 3, INADDR_LOOPBACK, 3));
	elapsed = rig_ms() - start;
	dprintf(1, "# %u %%: %d threads used %ju ms in %ju ms\n", percent, BUSY_RINGS,
		(uintmax_t)used, (uintmax_t)elapsed);
	REQUIRE(used <= elapsed * percent / 100 + SLACK_MS);
}

TEST_F(limits, cpu_time_is_bounded)
{
	EXPECT_FALSE(rig_set_parameter("userns_cpu_percent", 0));
	EXPECT_TRUE(rig_set_parameter("userns_cpu_percent", percent));
	EXPECT_EQ(0, run(user, CLONE_NEWUSER | CLONE_NEWNET, keep_threads_busy));
}

/*
 * The kernel log
 */

/* Two rings with different names reject each other's links. */
static void reject_links(void)
{
	struct ifreq lo = { .ifr_name = "lo", .ifr_flags = IFF_UP };

	REQUIRE(!ioctl(socket(AF_INET, SOCK_DGRAM, 0), SIOCSIFFLAGS, &lo));
	REQUIRE(!add_network("silent-a", 7001) && !add_network("silent-b", 7002));
	REQUIRE(!rig_peer_add("silent-a", 7002, INADDR_LOOPBACK, 7002) &&
		!rig_peer_add("silent-b", 7001, INADDR_LOOPBACK, 7001));
	REQUIRE(rig_within(RIG_WAIT_MS, rig_ring_stat("silent-a", DMRING_A_STAT_REFUSED)));
	/* waits for the thread */
	REQUIRE(!rig_ring_del("silent-a"));
}

TEST_F(limits, nothing_reaches_the_kernel_log)
{
	static char log[1 << 16];
	const int read_all = 3;

	EXPECT_EQ(0, in_namespace(user, reject_links));
	EXPECT_LT(0, klogctl(read_all, log, sizeof(log) - 1));
	EXPECT_EQ(NULL, strstr(log, "silent-"));
}

/*
 * Memory
 */

/* Attach members of a little more than @bytes each, at most @most. Returns their number. */
static int attach_many(uint32_t bytes, int most)
{
	int n, err = 0;

	for (n = 0; n < most; n++) {
		struct rig_member m = { .at = { .in_size = bytes } };

		err = rig_attach(&m, outer, DMRING_ATTACH_SEND_ONLY);
		if (err)
			break;
	}
	REQUIRE(!err || err == -ENOBUFS);
	return n;
}

static void take_all_of_2_mib(void)
{
	REQUIRE(attach_many(MIB / 2, 5) == 3);
}

static void get_nothing(void)
{
	REQUIRE(!attach_many(MIB / 2, 1));
}

TEST_F(limits, memory_adds_up_over_processes)
{
	ASSERT_TRUE(rig_set_parameter("user_memory_mib", 2));
	EXPECT_EQ(0, run(user, 0, take_all_of_2_mib));
	EXPECT_EQ(0, run(user, 0, get_nothing));
	EXPECT_EQ(0, run(user + 1, 0, take_all_of_2_mib));
}

static void get_no_ring(void)
{
	REQUIRE(rig_ring_add("large", &(struct rig_conf){ .log = MIB / 2 }) == -ENOBUFS);
}

TEST_F(limits, memory_of_rings_counts_for_their_user)
{
	ASSERT_TRUE(rig_set_parameter("user_memory_mib", 2));
	EXPECT_EQ(0, run(user, 0, take_all_of_2_mib));
	EXPECT_EQ(0, in_namespace(user, get_no_ring));
}

static void keep_deleted_rings(void)
{
	struct rig_member m = {};
	int count = 0, err;

	while (!(err = rig_ring_add("kept", &small))) {
		REQUIRE(++count < 4);
		REQUIRE(!rig_attach(&m, "kept", 0));
		REQUIRE(!rig_ring_del("kept"));
	}
	REQUIRE(count && err == -ENOBUFS);
}

TEST_F(limits, deleted_rings_count_while_a_file_keeps_them)
{
	ASSERT_TRUE(rig_set_parameter("user_memory_mib", 4));
	EXPECT_EQ(0, in_namespace(user, keep_deleted_rings));
}

static void get_nothing_as_subordinate(void)
{
	REQUIRE(!setresuid(SUBORDINATE, SUBORDINATE, SUBORDINATE));
	get_nothing();
}

TEST_F(limits, memory_of_subordinate_ids_counts_for_their_user)
{
	ASSERT_TRUE(rig_set_parameter("user_memory_mib", 2));
	EXPECT_EQ(0, run(user, 0, take_all_of_2_mib));
	EXPECT_EQ(0, run(user, CLONE_NEWUSER, get_nothing_as_subordinate));
}

TEST_HARNESS_MAIN
