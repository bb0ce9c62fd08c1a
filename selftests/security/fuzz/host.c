// SPDX-License-Identifier: GPL-2.0-only
/*
 * Fuzz target: the socket of dmring-host, with the whole module behind it
 *
 * Each input gets a freshly loaded module with the ring "r", and is a list of operations on four
 * connections. Whatever they send, a fifth connection must still be served, the daemon must not
 * warn, and unloading must leave no descriptor behind.
 *
 * Covers: host/server/c[a-z]*.c host/server/file.c host/server/netlink.c host/server/watch.c
 * Covers: host/server/life.c host/shim/genl*.c host/shim/nlattr.c host/shim/file.c
 * Links: host/server/trim.c host/shim/[a-z]*.c ulib/host/protocol.c common/netlink/[rs][to]*.c
 * Links: common/netlink/attr.c common/cli/deadline.c common/util/[a-z]*.c
 */
#include <dirent.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/time.h>

#include <linux/dmring.h>
#include <linux/dmring_netlink.h>

#include "host/server/connection.h"
#include "host/server/life.h"
#include "host/shim/crypto.h"
#include "host/shim/genl.h"
#include "host/shim/memory.h"
#include "host/shim/module.h"
#include "host/shim/text.h"
#include "host/shim/work.h"
#include "fuzz.h"

#define CONNECTIONS	4
#define TURNS		4	/* that the daemon gets after each operation */
#define ANSWER_TURNS	100000
#define USER_MEMORY	(64 << 20)

static const unsigned int ioctls[] = {
	DMRING_IOC_ATTACH, DMRING_IOC_DETACH, DMRING_IOC_SUBMIT, DMRING_IOC_ENTER, DMRING_IOC_SEND,
	DMRING_IOC_BALLOT, DMRING_IOC_RESIGN, DMRING_IOC_OFFER, DMRING_IOC_STATUS,
	DMRING_IOC_STATUSES, DMRING_IOC_REPLY, DMRING_IOC_POSITION, DMRING_IOC_ATTACH_OPENER,
	DMRING_IOC_SUBSCRIBE, DMRING_IOC_PUBLISH, DMRING_IOC_REQUEST,
};

static int connections[CONNECTIONS];
static enum admins admins;	/* of the socket that new connections use */
static int *selected;
static int passed;	/* the last descriptor that the daemon has sent, or -1 */
static struct dmring_host_packet last_reply;

/*
 * The system. Rings cannot reach the network, and SIGALRM stays libFuzzer's.
 */

int __real_socket(int family, int type, int protocol);

int __wrap_socket(int family, int type, int protocol)
{
	errno = EAFNOSUPPORT;
	return family == AF_NETLINK ? __real_socket(family, type, protocol) : -1;
}

int __real_sigaction(int number, const struct sigaction *new, struct sigaction *old);
int __real_setitimer(int which, const struct itimerval *new, struct itimerval *old);

/* libFuzzer calls these two as well, after LLVMFuzzerInitialize(). */
static bool is_initialized;

int __wrap_sigaction(int number, const struct sigaction *new, struct sigaction *old)
{
	return is_initialized ? __real_sigaction(number, new, old) : 0;
}

int __wrap_setitimer(int which, const struct itimerval *new, struct itimerval *old)
{
	return is_initialized ? __real_setitimer(which, new, old) : 0;
}

static bool check_log(const char *line)
{
	FUZZ_ASSERT(!strstr(line, "WARNING at") && !strstr(line, "BUG: "));
	return false;
}

static int count_descriptors(void)
{
	DIR *dir = opendir("/proc/self/fd");
	int count = 0;

	while (readdir(dir))
		count++;
	closedir(dir);
	return count;
}

/*
 * The clients
 */

/* A deadline that has passed lets the scheduler dispatch events before this task runs again. */
static void let_daemon_run(int turns)
{
	while (turns--) {
		set_current_state(TASK_IDLE);
		schedule_until(1);
	}
}

static void replace(int *fd, int new)
{
	if (*fd >= 0)
		close(*fd);
	*fd = new;
}

static void put(int fd, const void *packet, size_t len)
{
	send(fd, packet, len, MSG_DONTWAIT | MSG_NOSIGNAL);
}

static bool take_reply(int fd)
{
	char control[CMSG_SPACE(sizeof(int))] __aligned(sizeof(long));
	struct msghdr msg = {
		.msg_iov = &(struct iovec){ &last_reply, sizeof(last_reply) }, .msg_iovlen = 1,
		.msg_control = control, .msg_controllen = sizeof(control),
	};

	if (recvmsg(fd, &msg, MSG_DONTWAIT) <= 0)
		return false;
	if (msg.msg_controllen)
		replace(&passed, *(int *)CMSG_DATA((struct cmsghdr *)control));
	return true;
}

static void await_reply(int fd)
{
	int turns;

	for (turns = 0; !take_reply(fd); turns++) {
		FUZZ_ASSERT(turns < ANSWER_TURNS);
		let_daemon_run(1);
	}
}

static int connect_silently(void)
{
	int pair[2];

	FUZZ_ASSERT(!socketpair(AF_UNIX, SOCK_SEQPACKET, 0, pair));
	client_accept(pair[0], admins);
	return pair[1];
}

static int connect_as(enum dmring_host_kind kind)
{
	struct dmring_host_hello hello = { .version = DMRING_HOST_VERSION, .kind = kind };
	int fd = connect_silently();

	put(fd, &hello, sizeof(hello));
	await_reply(fd);
	FUZZ_ASSERT(!last_reply.result);
	return fd;
}

/* Sends a command of the family. Its attributes go into a nest with the ring's name, if any. */
static void put_netlink(int fd, u8 cmd, u16 flags, u8 nest_type, struct fuzz_input attrs)
{
	struct sk_buff *skb = genlmsg_new(GENLMSG_DEFAULT_SIZE, GFP_KERNEL);
	void *payload = genlmsg_begin(skb, GENL_ID_FAMILY, 1, NLM_F_REQUEST | flags, cmd, 1);
	struct nlattr *nest = nest_type ? nla_nest_start(skb, nest_type) : NULL;

	if (nest)
		nla_put_string(skb, DMRING_A_RING_NAME, "r");
	if (attrs.size)
		memcpy(skb_append(skb, attrs.size), attrs.data, attrs.size);
	if (nest)
		nla_nest_end(skb, nest);
	genlmsg_end(skb, payload);
	put(fd, skb->data, skb->len);
	nlmsg_free(skb);
}

/* The payload is padded with zeros to the size of the ioctl's argument. */
static void put_request(struct fuzz_input *in)
{
	struct { struct dmring_host_packet p; u8 payload[DMRING_HOST_ARG_MAX]; } r = { };
	struct fuzz_input payload;

	r.p.op = fuzz_byte(in);
	r.p.flags = fuzz_byte(in);
	r.p.cmd = r.p.op == DMRING_HOST_IOCTL ? ioctls[fuzz_byte(in) % ARRAY_SIZE(ioctls)] : 0;
	r.p.address = fuzz_number(in, 1) << (r.p.op == DMRING_HOST_MMAP ? DMRING_MAP_SHIFT : 0);
	r.p.buffer = fuzz_number(in, 2);
	r.p.len = fuzz_number(in, 3);
	memcpy(r.p.token, last_reply.token, sizeof(r.p.token));
	payload = fuzz_block(in);
	memcpy(r.payload, payload.data, payload.size);
	put(*selected, &r, sizeof(r.p) + (r.p.cmd ? _IOC_SIZE(r.p.cmd) : payload.size));
}

static void put_command(struct fuzz_input *in, u16 flags)
{
	u8 cmd = fuzz_byte(in), nest_type = fuzz_byte(in);

	put_netlink(*selected, cmd, flags, nest_type, fuzz_block(in));
}

static void operate(struct fuzz_input *in)
{
	struct fuzz_input raw;
	u8 letter = FUZZ_OP(fuzz_byte(in));

	switch (letter) {
	case FUZZ_OP('s'):	/* select a connection */
		selected = &connections[fuzz_byte(in) % CONNECTIONS];
		break;
	case FUZZ_OP('f'):	/* open a file */
	case FUZZ_OP('n'):	/* open a netlink socket */
		replace(selected, connect_as(letter == FUZZ_OP('n')));
		break;
	case FUZZ_OP('h'):	/* connect, and leave the hello to the input */
		replace(selected, connect_silently());
		break;
	case FUZZ_OP('a'):	/* change to the applications' socket */
		admins = ADMINS_NONE;
		break;
	case FUZZ_OP('u'):	/* use the descriptor that was passed, such as a channel */
		replace(selected, passed);
		passed = -1;
		break;
	case FUZZ_OP('p'):
		put_request(in);
		break;
	case FUZZ_OP('c'):
	case FUZZ_OP('d'):
		put_command(in, letter == FUZZ_OP('d') ? NLM_F_DUMP : NLM_F_ACK);
		break;
	case FUZZ_OP('b'):	/* any bytes */
		raw = fuzz_block(in);
		put(*selected, raw.data, raw.size);
		break;
	case FUZZ_OP('r'):	/* read the replies */
		while (take_reply(*selected))
			;
		break;
	}
}

static void run_clients(struct fuzz_input *in)
{
	int i, bystander = connect_as(DMRING_HOST_NETLINK);

	put_netlink(bystander, DMRING_CMD_RING_ADD, NLM_F_ACK, DMRING_A_RING, (struct fuzz_input){ });
	await_reply(bystander);
	FUZZ_ASSERT(!((struct nlmsgerr *)nlmsg_data(&last_reply))->error);
	memset(connections, -1, sizeof(connections));
	selected = connections;
	passed = -1;
	while (in->size) {
		operate(in);
		let_daemon_run(TURNS);
	}
	put_netlink(bystander, DMRING_CMD_RING_GET, NLM_F_DUMP, 0, (struct fuzz_input){ });
	await_reply(bystander);
	close(bystander);
	replace(&passed, -1);
	for (i = 0; i < CONNECTIONS; i++)
		replace(&connections[i], -1);
}

static int run_input(void *in)
{
	FUZZ_ASSERT(!worker_start() && !module_load());
	admins = ADMINS_ANYWHERE;
	run_clients(in);
	net_destroy();
	connections_end_all();
	life_end();
	module_unload();
	worker_stop();
	return 0;
}

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	FUZZ_ASSERT(!text_init() && !crypto_init() && !events_init());
	accounts_init(USER_MEMORY);
	log_set_hook(check_log);
	is_initialized = true;
	return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	int descriptors = count_descriptors();

	FUZZ_ASSERT(!scheduler_run(run_input, &(struct fuzz_input){ data, size }));
	FUZZ_ASSERT(count_descriptors() == descriptors);
	return 0;
}
