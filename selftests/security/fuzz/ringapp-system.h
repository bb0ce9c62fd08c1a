/* SPDX-License-Identifier: GPL-2.0-only */
/* A mock of the system around ringapp and its monitor, for the target ringapp.c */
#ifndef SELFTESTS_FUZZ_RINGAPP_SYSTEM_H
#define SELFTESTS_FUZZ_RINGAPP_SYSTEM_H

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <dmring.h>
#include <linux/dmring_netlink.h>

#include "common/conf/config.h"
#include "common/util/spawn.h"
#include "monitor/internal.h"
#include "options/options.h"
#include "fuzz.h"
#include "mock-alarm.h"
#include "mock-names.h"

#define FDS		64	/* no descriptor has a higher number */
#define HELD_MAX	4	/* members that the monitor has attached as itself */
#define MONITOR_PID	7
#define PROGRAM_PID	10	/* each process runs as the user whose ID is its PID */
#define GROUP		5	/* the supplementary group of each user */

/* What lasts from one input to the next */
static struct {
	int channel[2];		/* ringapp's end, and the monitor's */
	int exits[2];
	int device;		/* /dev/zero, which stands for /dev/dmring */
	int other;		/* /dev/null */
	dev_t device_number;
	int held;		/* descriptors that the monitor may keep */
	bool unlinked[2];	/* the sockets of "listen" and "redis" */
	double now;
	struct ev_io *watcher;	/* the last one that was started */
	struct ev_io *subscription;	/* the watcher of the kernel's events */
	struct json_object *events;
	const struct dmring_delegate *delegate;
} world;

static struct {
	bool active;		/* the product runs, and not libFuzzer */
	unsigned int countdown;	/* this many calls until one fails */
	int error;		/* how it fails */
	unsigned int messages;	/* lines in the log */
	bool running;		/* the program */
	bool exited;		/* the program, and the monitor has not noticed */
	const char *text;	/* what another user has put into /proc */
	unsigned int entry;	/* the next one of /proc */
	struct addr local, peer;
	char claim[sizeof(struct sockaddr_un)];	/* ringapp's abstract name, or "" */
	bool has_rival;		/* a gateway of the ring "rival" uses the same port */
	uid_t peer_uid;
} mock;

static bool fails(void)
{
	if (!mock.countdown || --mock.countdown)
		return false;
	errno = mock.error;
	return true;
}

static int result(void)
{
	return fails() ? -1 : 0;
}

static int new_fd(void)
{
	return fails() ? -1 : dup(world.other);
}

static bool is_served(const char *ring)
{
	for (char **table = ringapp_opts.tables; table && *table; table++)
		if (!strcmp(*table, ring))
			return true;
	return !strcmp(ring, ringapp_opts.ring);
}

/*
 * The process
 */

static bool count_message(const char *line)
{
	mock.messages++;
	return false;
}

void __wrap_ev_io_start(struct ev_loop *loop, struct ev_io *w)
{
	w->active = true;
	world.watcher = w;
}

pid_t __real_getpid(void);

void __wrap_ev_io_stop(struct ev_loop *loop, struct ev_io *w) { w->active = false; }
gint64 __wrap_g_get_monotonic_time(void) { return world.now * 1e6; }
pid_t __wrap_getpid(void) { return mock.active ? MONITOR_PID : __real_getpid(); }
void __wrap__exit(int status) { fuzz_fail(__FILE__, __LINE__, "the monitor is alive"); }
void __wrap_dmring_delegate_set(const struct dmring_delegate *delegate) { world.delegate = delegate; }

/* The name of a token file is its text, with "_" for a space and "/" for a line feed. */
char *__wrap_text_read(const char *path)
{
	if (!strcmp(path, "missing")) {
		log_err("cannot open %s", path);
		return NULL;
	}
	return g_strdelimit(g_strdelimit(strdup(path), "_", ' '), "/", '\n');
}

int __wrap_key_file_check_access(const char *what, const char *path, char *why)
{
	return strcmp(path, "public") ? 0 : errmsg_set(why, -EPERM, "%s is public", what);
}

int __wrap_getaddrinfo(const char *name, const char *service, const struct addrinfo *hints,
		       struct addrinfo **to)
{
	return EAI_NONAME;
}

/*
 * What the monitor does as root. Each mock checks that the command line allows it.
 */

int __real_open(const char *path, int flags, mode_t mode);
int __real_stat(const char *path, struct stat *st);
int __real_unlink(const char *path);

int __wrap_open(const char *path, int flags, mode_t mode)
{
	if (!mock.active)
		return __real_open(path, flags, mode);
	FUZZ_ASSERT(!strcmp(path, CONF_DEFAULT) && (flags & O_ACCMODE) == O_RDONLY);
	return new_fd();
}

int __wrap_stat(const char *path, struct stat *st)
{
	if (!mock.active)
		return __real_stat(path, st);
	FUZZ_ASSERT(!strcmp(path, "/dev/dmring") || g_str_has_prefix(path, "/proc/"));
	*st = (struct stat){ .st_rdev = world.device_number, .st_uid = atoi(basename(path)) };
	return 0;
}

int __wrap_unlink(const char *path)
{
	bool redis = path == ringapp_opts.redis.name;
	const struct endpoint *at = redis ? &ringapp_opts.redis : &ringapp_opts.http;

	if (!mock.active)
		return __real_unlink(path);
	FUZZ_ASSERT(!world.unlinked[redis] && !at->addr.len && path == at->name);
	world.unlinked[redis] = true;
	return result();
}

int __wrap_ioctl(int fd, unsigned long request, struct dmring_ioc_attach *args)
{
	struct stat st;

	FUZZ_ASSERT(request == DMRING_IOC_ATTACH || request == DMRING_IOC_ATTACH_OPENER);
	FUZZ_ASSERT(!fstat(fd, &st) && st.st_rdev == world.device_number);
	FUZZ_ASSERT(memchr(args->name, 0, sizeof(args->name)) && is_served(args->name));
	FUZZ_ASSERT(!g_str_has_suffix(args->name, DMRING_CONTROL_SUFFIX));
	world.held += request == DMRING_IOC_ATTACH;
	return result();
}

pid_t __wrap_spawn_program(const struct spawn_opts *opts)
{
	FUZZ_ASSERT(!mock.running && opts->argv && opts->argv == ringapp_opts.command);
	mock.running = !fails();
	return mock.running ? PROGRAM_PID : -1;
}

int __wrap_kill(pid_t pid, int signo)
{
	static const char allowed[] = {
		SIGTERM, SIGINT, SIGQUIT, SIGKILL, SIGHUP, SIGUSR1, SIGUSR2,
	};

	FUZZ_ASSERT(mock.running && abs(pid) == PROGRAM_PID);
	FUZZ_ASSERT(signo > 0 && signo < NSIG && memchr(allowed, signo, sizeof(allowed)));
	return 0;
}

pid_t __wrap_waitpid(pid_t pid, int *status, int options)
{
	pid = mock.exited && mock.running ? PROGRAM_PID : -1;
	mock.exited = false;
	*status = SIGKILL;
	return pid;
}

pid_t __wrap_getpgid(pid_t pid) { return pid; }
bool __wrap_spawn_reset_priority(void) { return !fails(); }
int __wrap_prctl(int option) { return 0; }
int __wrap_signalfd(int fd, const sigset_t *set, int flags) { return world.device; }

/*
 * The monitor's loop, which ends when it would wait
 */

int __real_poll(struct pollfd *fds, nfds_t count, int ms);
ssize_t __real_recvmsg(int fd, struct msghdr *packet, int flags);

/* Only the oldest of the monitor's own members leaves, and only if there are many. */
int __wrap_poll(struct pollfd *fds, nfds_t count, int ms)
{
	if (ms) {
		fds[1].revents = mock.exited ? POLLIN : 0;
		return __real_poll(fds, 1, 0) + mock.exited;
	}
	FUZZ_ASSERT(count == world.held);
	for (nfds_t i = 0; i < count; i++)
		fds[i].revents = !i && count == HELD_MAX ? POLLHUP : 0;
	world.held -= count == HELD_MAX;
	return count == HELD_MAX;
}

static void run_monitor(void)
{
	FUZZ_ASSERT(!serve_requests(world.channel[1], world.exits[1], "http://gateway"));
}

ssize_t __wrap_recvmsg(int fd, struct msghdr *packet, int flags)
{
	if (fd == world.channel[0])
		run_monitor();
	return __real_recvmsg(fd, packet, flags | MSG_DONTWAIT);
}

/* One bit for each descriptor */
static uint64_t open_fds(void)
{
	struct pollfd all[FDS];
	uint64_t bits = 0;

	for (int fd = 0; fd < FDS; fd++)
		all[fd] = (struct pollfd){ .fd = fd };
	FUZZ_ASSERT(__real_poll(all, FDS, 0) >= 0);
	for (int fd = 0; fd < FDS; fd++)
		bits |= (uint64_t)!(all[fd].revents & POLLNVAL) << fd;
	return bits;
}

/*
 * /proc and the user database
 */

/* The name of another socket with the same prefix as ringapp's claim */
static char *claim_name(const char *rest)
{
	return g_strdup_printf("%.*s%s", (int)strlen("dmring/port/0123456789abcdef/"), mock.claim,
			       rest);
}

/* "%" in the other users' lines stands for the prefix of the claim. */
static char *unix_sockets(void)
{
	g_autofree char *prefix = claim_name(""), *rival = claim_name("0/rival");
	g_auto(GStrv) parts = g_strsplit(mock.text, "%", 32);
	g_autofree char *others = g_strdelimit(g_strjoinv(prefix, parts), ";", '\n');

	return g_strdup_printf("%s\n0: @%s\n0: @%s\n", others, mock.claim,
			       mock.has_rival ? rival : "");
}

/* The program is the monitor's child. Each process has chosen its own name. */
static char *process_stat(int pid)
{
	return g_strdup_printf("%d (%s) S %d 0 0\n", pid, mock.text,
			       pid == PROGRAM_PID ? MONITOR_PID : pid != 1);
}

gboolean __wrap_g_file_get_contents(const char *path, char **text, gsize *len, GError **error)
{
	FUZZ_ASSERT(g_str_has_prefix(path, "/proc/"));
	if (!strcmp(path, "/proc/net/unix"))
		*text = unix_sockets();
	else if (!strcmp(path, "/proc/self/uid_map"))
		*text = g_strdup("0 1000 1\n");
	else
		*text = process_stat(atoi(path + strlen("/proc/")));
	return true;
}

char *__wrap_g_file_read_link(const char *path, GError **error)
{
	return g_strdup(G_STRINGIFY(MONITOR_PID));
}

GDir *__wrap_g_dir_open(const char *path, guint flags, GError **error)
{
	mock.entry = 0;
	return (GDir *)&mock;
}

const char *__wrap_g_dir_read_name(GDir *dir)
{
	static const char *const names[] = { "self", "1", "9", G_STRINGIFY(PROGRAM_PID), NULL };

	return names[mock.entry++];
}

void __wrap_g_dir_close(GDir *dir)
{
}

struct passwd *__wrap_getpwuid(uid_t uid)
{
	static struct passwd entry = { .pw_name = "user" };

	return uid % 2 ? &entry : NULL;
}

int __wrap_getgrouplist(const char *user, gid_t primary, gid_t *groups, int *count)
{
	groups[0] = GROUP;
	*count = 1;
	return 1;
}

/*
 * Sockets
 */

int lists_fork(void) { return new_fd(); }
struct json_object *lists_ask_ringd(void) { return NULL; }
int __wrap_socket(int family, int type, int protocol) { return new_fd(); }
int __wrap_listen(int fd, int queue_len) { return result(); }
int __wrap_accept4(int fd, void *at, socklen_t *len, int flags) { return new_fd(); }
int __wrap_setsockopt(int fd, int level, int name, const void *v, socklen_t len) { return 0; }

int __wrap_bind(int fd, const struct sockaddr_un *at, socklen_t len)
{
	FUZZ_ASSERT(!at->sun_path[0] && len <= sizeof(*at));
	strcpy(mock.claim, at->sun_path + 1);
	return result();
}

/* A stranger listens at each abstract name, except for those of the two gateways. */
int __wrap_connect(int fd, const struct sockaddr_un *at, socklen_t len)
{
	g_autofree char *prefix = claim_name(""), *rival = claim_name("0/rival");
	const char *name = at->sun_path + 1;

	if (!mock.claim[0]) {
		FUZZ_ASSERT(!g_strcmp0(at->sun_path, ringapp_opts_at_socket()));
		return result();
	}
	FUZZ_ASSERT(!at->sun_path[0] && len <= sizeof(*at) && g_str_has_prefix(name, prefix));
	mock.peer_uid = geteuid();
	mock.peer_uid += strcmp(name, mock.claim) && (!mock.has_rival || strcmp(name, rival));
	return 0;
}

int __wrap_getsockopt(int fd, int level, int name, void *value, socklen_t *len)
{
	if (name == SO_PEERCRED) {
		*(struct ucred *)value = (struct ucred){ .uid = mock.peer_uid };
	} else {
		*(gid_t *)value = GROUP;
		*len = sizeof(gid_t);
	}
	return result();
}

bool __wrap_container_confines_peer(int fd)
{
	return false;
}

bool __wrap_container_confines_socket(unsigned int inode, unsigned int uid)
{
	return inode & 1;
}

static int give_addr(const struct addr *addr, void *to, socklen_t *len)
{
	memcpy(to, &addr->any, MIN(*len, addr->len));
	*len = addr->len;
	return result();
}

int __wrap_getsockname(int fd, void *to, socklen_t *len) { return give_addr(&mock.local, to, len); }
int __wrap_getpeername(int fd, void *to, socklen_t *len) { return give_addr(&mock.peer, to, len); }

#endif /* SELFTESTS_FUZZ_RINGAPP_SYSTEM_H */
