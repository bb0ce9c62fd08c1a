// SPDX-License-Identifier: GPL-2.0-only
/*
 * Fuzz target: ringd's control socket, and the responses that its clients read
 *
 * The input is a sequence of commands. A user is a byte, and 0 is root.
 *
 *   c USER N        the user opens N connections
 *   s INDEX TEXT |  the connection of this index sends the text; an empty text closes it
 *   d               the reload is done
 *   r TEXT          a client reads the rest of the input as ringd's response
 *
 * Covers: services/ringd/ctl-socket.c services/ringd/ctl-commands.c services/ringd/ctl-survey.c
 * Covers: services/ringd/ctl-keys.c common/proto/ringd-client.c common/proto/ringd-status.c
 * Links: services/ringd/core/[a-z]*.c services/ringd/net/[a-z]*.c services/ringd/ring/[a-z]*.c
 * Links: services/ringd/kernel/[a-z]*.c services/ringd/state/[a-z]*.c services/ringd/util/loop.c
 * Links: common/proto/record-file.c
 * Links: kmod/core/view.c common/proto/json-parse.c
 * Links: common/cli/[a-z]*.c common/netlink/[a-z]*.c common/util/[a-z]*.c
 * Links: common/conf/config.c common/conf/ending.c
 * Links: common/text/[a-z]*.c
 * Links: services/ringd/survey/[a-z]*.c common/client/host-lists*.c common/health/[a-z]*.c
 * Links: common/client/lagging.c
 */
#include <ctype.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include <json-c/json.h>

#include "common/cli/verb.h"
#include "common/proto/ringd-client.h"
#include "core/coordinator.h"
#include "ctl-socket.h"
#include "fuzz.h"

#define SOCKET_FD	100000	/* a listening socket or a client's; connections follow */
#define CONNECTIONS	400
#define ROSTER		4

static struct connection {
	uid_t uid;
	bool open;
	bool answered;
	const struct watch *watch;
} connections[CONNECTIONS];

static unsigned int connected, accepted;
static struct fuzz_input readable;	/* what recv() returns */
static bool in_ringd;	/* the fuzzer itself needs some of the mocked functions */
static struct ctl_socket ctl_socket;
static struct daemon shared;
static struct secure secure;
static struct managed_ring ring;
static struct registry_entry entries[] = {
	{ .name = "v", .managed = &ring },
	{ .name = "v.run", .managed = &ring, .is_control = true },
};

struct registry_entry *__wrap_registry_find(const struct registry *reg, const char *name)
{
	return !strcmp(name, "v") ? &entries[0] : !strcmp(name, "v.run") ? &entries[1] : NULL;
}

/*
 * Sockets
 */

int __real_close(int fd);
int __real_mkdir(const char *path, mode_t mode);
int __real_unlink(const char *path);
int __real_setitimer(int which, const struct itimerval *to, struct itimerval *old);
sighandler_t __real_signal(int signo, sighandler_t handler);

int __wrap_mkdir(const char *path, mode_t mode)
{
	return in_ringd ? 0 : __real_mkdir(path, mode);
}

int __wrap_unlink(const char *path)
{
	return in_ringd ? 0 : __real_unlink(path);
}

int __wrap_setitimer(int which, const struct itimerval *to, struct itimerval *old)
{
	return in_ringd ? 0 : __real_setitimer(which, to, old);
}

sighandler_t __wrap_signal(int signo, sighandler_t handler)
{
	return in_ringd ? SIG_DFL : __real_signal(signo, handler);
}

uid_t __wrap_getuid(void)
{
	return 0;
}

int __wrap_socket(int family, int type, int protocol)
{
	return SOCKET_FD;
}

int __wrap_bind(int fd, const void *at, socklen_t len)
{
	return 0;
}

int __wrap_connect(int fd, const void *at, socklen_t len)
{
	return 0;
}

int __wrap_listen(int fd, int queue_size)
{
	return 0;
}

int __wrap_usleep(useconds_t us)
{
	return 0;
}

int __wrap_setsockopt(int fd, int level, int name, const void *value, socklen_t len)
{
	return 0;
}

static struct connection *connection(int fd)
{
	FUZZ_ASSERT(fd > SOCKET_FD && connections[fd - SOCKET_FD - 1].open);
	return &connections[fd - SOCKET_FD - 1];
}

int __wrap_getsockopt(int fd, int level, int name, struct ucred *cred, socklen_t *len)
{
	*cred = (struct ucred){ .uid = fd == SOCKET_FD ? 0 : connection(fd)->uid };
	return 0;
}

bool __wrap_container_confines_peer(int fd)
{
	return false;
}

int __wrap_accept4(int fd, void *at, socklen_t *len, int flags)
{
	if (accepted == connected)
		return -1;
	connections[accepted].open = true;
	return SOCKET_FD + ++accepted;
}

int __wrap_loop_watch(int loop, int fd, const struct watch *w)
{
	if (fd != SOCKET_FD)
		connection(fd)->watch = w;
	return 0;
}

void __wrap_loop_unwatch(int loop, int fd)
{
	connection(fd)->watch = NULL;
}

/* Only root gets as far as a survey, which never runs. */
int __wrap_kernel_ring_get(struct kernel *k, const char *name, struct kernel_ring *r)
{
	return -ENOENT;
}

int __wrap_close(int fd)
{
	if (fd > SOCKET_FD)
		connection(fd)->open = false;
	return fd < SOCKET_FD ? __real_close(fd) : 0;
}

ssize_t __wrap_recv(int fd, void *buf, size_t size, int flags)
{
	size_t len = min(size, readable.size);

	memcpy(buf, readable.data, len);
	readable.data += len;
	readable.size -= len;
	return len;
}

/* Each response is one JSON object. Other users get nothing but errors and the ordinary ring. */
ssize_t __wrap_send(int fd, const char *text, size_t len, int flags)
{
	struct json_object *response;
	const char *name;

	if (fd == SOCKET_FD || !strcmp(text, "\n"))
		return len;
	FUZZ_ASSERT(!connection(fd)->answered && !memchr(text, '\n', len));
	connection(fd)->answered = true;
	response = json_tokener_parse(text);
	name = json_object_get_string(json_object_object_get(response, "ring"));
	FUZZ_ASSERT(json_object_is_type(response, json_type_object));
	FUZZ_ASSERT(!connection(fd)->uid || name || json_object_object_get(response, "error"));
	json_object_put(response);
	return len;
}

/*
 * ringd
 */

static int get_view(void *host, struct kernel_view *k)
{
	*k = (struct kernel_view){ .view = { .number = 4, .count = 2, .node = { 1, 2 } } };
	return 0;
}

/* Host 2 is in the view, host 3 is missing, and host 4 is damped. */
static void start(void)
{
	static const struct coordinator_ops ops = { .votes.get_view = get_view };
	static struct persistent_state ps = { .id = 7, .node = 1 };
	static struct registry registry = { .daemon = &shared };
	const struct coordinator_cfg cfg = { .dead = 1 };
	struct kernel_view k;
	char errbuf[ERRMSG_SIZE];

	get_view(NULL, &k);
	ps.view = k.view;
	shared.draining = NULL;
	ring = (struct managed_ring){ .name = "v", .daemon = &shared, .secure = &secure };
	ring.c = malloc(coordinator_size(ROSTER));
	FUZZ_ASSERT(!coordinator_init(ring.c, ROSTER, &cfg, &ops, NULL, &ps, 1));
	ring.c->known[1].heard_at = 1;
	ring.c->known[roster_add(ring.c, 3)].missing_since = 1;
	ring.c->known[roster_add(ring.c, 4)].damped_until = 2;
	hosts_get(&ring.hosts, 2);
	memset(connections, 0, sizeof(connections));
	connected = 0;
	accepted = 0;
	FUZZ_ASSERT(!ctl_socket_open(&ctl_socket, &registry, "run", errbuf));
}

static unsigned int open_connections(uid_t uid)
{
	unsigned int n = 0;

	for (unsigned int i = 0; i < connected; i++)
		n += connections[i].open && connections[i].uid == uid;
	return n;
}

/* Root loses no connection to other users. Nor does user 1 while it has a small share. */
static void connect_user(uid_t uid, unsigned int n)
{
	unsigned int of_root = open_connections(0), of_user = open_connections(1);

	for (; n && connected < CONNECTIONS; n--)
		connections[connected++].uid = uid;
	while (accepted < connected)
		ctl_socket.for_all.watch.ready(&ctl_socket.for_all);
	FUZZ_ASSERT(open_connections(0) >= of_root);
	FUZZ_ASSERT(open_connections(1) >= min(of_user, CTL_CLIENTS / 16U));
	FUZZ_ASSERT(!uid || open_connections(uid) <= CTL_CLIENTS_PER_USER);
}

static bool has_changed(void)
{
	return ring.drain.since || ring.hosts.of[0].order || ring.c->known[2].removed ||
	       ctl_socket.reload_requested;
}

static void send_text(struct fuzz_input *in)
{
	const struct connection *c = &connections[fuzz_byte(in)];
	char *text = fuzz_text(in, '|', &readable.size);
	bool changed = has_changed();

	readable.data = (u8 *)text;
	if (c->open && c->watch)
		c->watch->ready(c->watch->arg);
	FUZZ_ASSERT(!c->uid || has_changed() == changed);
	free(text);
}

/*
 * A client
 */

/* What a client shows has no control characters. */
static void check_printable(struct json_object *value)
{
	if (json_object_is_type(value, json_type_object)) {
		json_object_object_foreach(value, name, member)
			check_printable(name ? member : NULL);
	} else if (json_object_is_type(value, json_type_array)) {
		for (size_t i = 0; i < json_object_array_length(value); i++)
			check_printable(json_object_array_get_idx(value, i));
	} else {
		FUZZ_ASSERT(value);
		for (const char *at = json_object_get_string(value); !cli_flags.json && *at; at++)
			FUZZ_ASSERT(!iscntrl((unsigned char)*at));
	}
}

static void check_and_put(struct json_object *value)
{
	check_printable(value);
	json_object_put(value);
}

static void read_response(struct fuzz_input *in)
{
	struct json_object *shown = json_tokener_parse("{\"name\":\"v\",\"coordinated\":1}");
	struct json_object *response;
	char *why = NULL;

	cli_flags.json = in->size % 2;
	readable = *in;
	if (!ringd_request("show", "v", 1, &response, &why)) {
		check_and_put(ringd_status_hosts(response));
		check_and_put(ringd_status_waits(response));
		json_object_put(response);
	}
	free(why);
	readable = *in;
	ringd_status_add(shown);
	check_and_put(shown);
	in->size = 0;
}

static void run_command(struct fuzz_input *in)
{
	u8 command = fuzz_byte(in), user;

	if (command == 'c') {
		user = fuzz_byte(in) % 16;
		connect_user(user, fuzz_byte(in));
	} else if (command == 's') {
		send_text(in);
	} else if (command == 'd') {
		ctl_socket_reloaded(&ctl_socket, in->size % 2 ? "conf:1: \"invalid\"\n" : NULL);
	} else if (command == 'r') {
		read_response(in);
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct fuzz_input in = { data, size };

	in_ringd = true;
	start();
	while (in.size)
		run_command(&in);
	ctl_socket_close(&ctl_socket);
	for (unsigned int i = 0; i < connected; i++)
		FUZZ_ASSERT(!connections[i].open);
	free(ring.c);
	in_ringd = false;
	return 0;
}
