// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * ringctl table lock: running a command under a lock
 *
 *      ringctl -- owner -- guard -+- init       \ a PID namespace
 *                                 '- command    /
 *
 * The owner has the table's handle, and sends the guard the time until which the lock is safe. The
 * kernel enforces that deadline. The owner and the guard leave ringctl's session, so job control
 * and signals to the process group neither stop the renewal nor skip the clean-up.
 *
 * The command has to end before the lock is free. If ringctl is killed, the owner kills the command
 * and then unlocks. If the owner is killed, the command dies a moment after the handle. So the
 * owner uses DMRING_TABLE_GUARDED, which makes the next holder wait until the command must have
 * stopped.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <libmnl/libmnl.h>
#include <linux/dmring_netlink.h>

#include "common/cli/deadline.h"
#include "common/netlink/ring-list.h"
#include "common/util/spawn.h"
#include "verbs.h"

#define TOKEN_ENV	"DMRING_FENCE"
#define RENEW_NS	100000000
#define UNLOCK_MS	5000
#define STATUS_KILLED	(128 + SIGKILL)

/**
 * struct lock - one run of the command; the owner has its own copy
 * @cmd: the arguments, and the owner's handle
 * @wait_ms: how long to wait for other holders; -1 for no limit
 * @parent: the PID of ringctl, the process that the user has started
 * @alone: the ring has no other host that could take the lock over, so there is no deadline
 * @opts: what the guard runs
 * @token: the fencing token
 * @guard: the guard's PID
 * @socket: the socket on which the guard gets its deadlines
 * @until: the last deadline that was sent
 */
struct lock {
	struct table_cmd *cmd;
	int wait_ms;
	pid_t parent;
	bool alone;
	struct guard_opts opts;
	__u64 token;
	pid_t guard;
	int socket;
	__s64 until;
};

/*
 * The owner
 */

static int report_holder(const struct table_cmd *c)
{
	char holder[HOST_NAME_MAX + 32] = "";

	dmring_table_get(c->table, c->key, strlen(c->key), holder, sizeof(holder) - 1, NULL);
	log_err("table %s: lock \"%s\" is held by \"%s\"", c->name, c->key, holder);
	return TABLE_CONFLICT;
}

static int acquire(struct lock *l)
{
	char host[HOST_NAME_MAX + 1] = "", holder[sizeof(host) + 32];
	struct table_cmd *c = l->cmd;
	__s64 ret;

	gethostname(host, sizeof(host) - 1);
	snprintf(holder, sizeof(holder), "%s pid %d", host, l->parent);
	ret = dmring_table_lock(c->table, c->key, strlen(c->key), holder, strlen(holder),
				l->wait_ms);
	l->token = ret;
	if (ret == -EAGAIN)
		return report_holder(c);
	if (ret == -EEXIST) {
		table_failed(c, ret);
		return TABLE_CONFLICT;
	}
	/* An unknown outcome counts as a timeout, because closing the handle releases the lock. */
	if (ret == -EINPROGRESS)
		ret = -ETIMEDOUT;
	return ret < 0 ? table_failed(c, ret) : STATUS_OK;
}

/* Sends the guard a new deadline, if its socket has space. Returns false if the lock is lost. */
static bool renew(struct lock *l)
{
	const struct table_cmd *c = l->cmd;
	__s64 until = dmring_table_lock_until(c->table, c->key, strlen(c->key), l->token);
	__u64 ns = l->alone ? 0 : until;

	if (until < 0)
		return false;
	if (until != l->until && send(l->socket, &ns, sizeof(ns), MSG_DONTWAIT | MSG_NOSIGNAL) > 0)
		l->until = until;
	return true;
}

/* With these variables, the command's writes to the table commit only under the lock. */
static int export_lock(const struct lock *l)
{
	char token[24], name[sizeof(DMRING_TABLE_LOCK_ENV) + sizeof(token)];
	char value[NAME_MAX + DMRING_TABLE_KEY_MAX];

	snprintf(token, sizeof(token), "%llu", l->token);
	snprintf(name, sizeof(name), DMRING_TABLE_LOCK_ENV "%s", token);
	snprintf(value, sizeof(value), "%s/%s", l->cmd->name, l->cmd->key);
	return setenv(TOKEN_ENV, token, 1) ?: setenv(name, value, 1);
}

static int start_guard(struct lock *l)
{
	int fds[2];

	if (export_lock(l) || socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, fds))
		return log_err("cannot run %s: %m", *l->opts.command);
	l->socket = fds[0];
	if (!renew(l)) {
		log_err("table %s: the command was not started: %s", l->cmd->name, dmring_why());
		return TABLE_UNAVAILABLE;
	}
	l->guard = spawn_fork(SIGKILL);
	if (!l->guard)
		_exit(guard_run(&l->opts, fds[1]));
	return l->guard < 0 ? log_err("cannot run %s: %m", *l->opts.command) : STATUS_OK;
}

/* Also reaps the orphans of an unconfined command. */
static bool has_exited(pid_t child, int *status)
{
	pid_t pid;

	while ((pid = waitpid(-1, status, WNOHANG)) > 0)
		if (pid == child)
			return true;
	return false;
}

/* Returns the guard's exit status, or -1 with dmring_why() if the command has to be killed. */
static int supervise(struct lock *l)
{
	const struct timespec period = { .tv_nsec = RENEW_NS };
	int status, signo;

	while (!has_exited(l->guard, &status)) {
		if (getppid() != l->parent)
			return STATUS_KILLED;
		if (!renew(l))
			return -1;
		signo = sigtimedwait(&l->opts.signals, NULL, &period);
		if (signo > 0 && signo != SIGCHLD)
			kill(l->guard, signo);
	}
	if (WIFEXITED(status))
		return WEXITSTATUS(status);
	renew(l);
	return -1;
}

/* Kill the command before logging why, because writing the message may block. */
static int run_command(struct lock *l)
{
	sigset_t all;
	int status;

	sigfillset(&all);
	sigprocmask(SIG_SETMASK, &all, NULL);
	prctl(PR_SET_PDEATHSIG, SIGCHLD);
	status = reaper_start() ?: start_guard(l);
	if (status)
		return status;
	setsid();
	status = supervise(l);
	reaper_kill_all();
	if (status >= 0)
		return status;
	log_err("table %s: the command was killed: %s", l->cmd->name,
		*dmring_why() ? dmring_why() : "the lock was not confirmed in time");
	return STATUS_KILLED;
}

/*
 * Delete the key explicitly. Closing would release the lock too, but would delay the next holder.
 */
static int unlock(const struct lock *l, int status)
{
	const struct table_cmd *c = l->cmd;
	bool held = dmring_table_lock_until(c->table, c->key, strlen(c->key), l->token) > 0;

	if (held && dmring_table_del_if(c->table, c->key, strlen(c->key), l->token, UNLOCK_MS) < 0)
		log_info("table %s: the release of the lock is delayed: %s", c->name, dmring_why());
	return status;
}

/* Sets @l->alone. */
static int read_scope(struct lock *l)
{
	const struct nlattr *scope = NULL;
	struct rings rings = { 0 };
	const struct ring *ring;
	int status;

	table_begin_wait(l->cmd);
	status = rings_read(&rings);
	ring = status ? NULL : rings_find(&rings, l->cmd->name);
	if (ring)
		scope = attr_find(ring->nest, DMRING_A_RING_SCOPE);
	l->alone = scope && mnl_attr_get_u8(scope) != DMRING_SCOPE_NETWORK;
	rings_free(&rings);

	if (status && deadline_host_timed_out())
		return TABLE_UNAVAILABLE;
	return status;
}

/* The owner renames itself, so that it survives "killall ringctl" and can still clean up. */
static int run_owner(struct lock *l)
{
	int status;

	prctl(PR_SET_NAME, "dmring-lock");
	sigprocmask(SIG_SETMASK, &l->opts.mask, NULL);
	status = table_open(l->cmd, DMRING_TABLE_GUARDED) ?: read_scope(l) ?: acquire(l) ?:
		 unlock(l, run_command(l));

	/* The owner does not return to the dispatcher. */
	if (status)
		deadline_explain_failure();
	return table_close(l->cmd, status);
}

/*
 * ringctl's first process
 */

static void block_signals(struct guard_opts *opts)
{
	static const int caught[] = {
		SIGCHLD, SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2, SIGALRM, 0
	};
	const int *signo;

	signal(SIGCHLD, SIG_DFL);
	sigemptyset(&opts->signals);
	for (signo = caught; *signo; signo++)
		sigaddset(&opts->signals, *signo);
	sigprocmask(SIG_BLOCK, &opts->signals, &opts->mask);
}

/* The terminal sends these to the whole process group, and so to the command too. */
static bool is_from_keyboard(const siginfo_t *info)
{
	return info->si_code == SI_KERNEL &&
	       (info->si_signo == SIGINT || info->si_signo == SIGQUIT);
}

/* Returns the owner's exit status. *@interrupted: SIGINT has arrived. */
static int forward_signals(const struct lock *l, pid_t owner, bool *interrupted)
{
	siginfo_t info;
	int status = 0;

	while (!waitpid(owner, &status, WNOHANG)) {
		if (sigwaitinfo(&l->opts.signals, &info) < 0)
			continue;
		*interrupted |= info.si_signo == SIGINT;
		if (info.si_signo != SIGCHLD && !is_from_keyboard(&info))
			kill(owner, info.si_signo);
	}
	if (WIFSIGNALED(status))
		reaper_kill_all();
	return guard_exit_status(status);
}

static int run(struct lock *l)
{
	bool interrupted = false;
	pid_t owner;
	int status;

	block_signals(&l->opts);
	owner = spawn_fork(SIGKILL);
	if (!owner)
		_exit(run_owner(l));
	if (owner < 0)
		return log_err("cannot start the process that holds the lock: %m");
	status = forward_signals(l, owner, &interrupted);
	/* Die of SIGINT ourselves, because only then does a calling shell abort its script. */
	if (interrupted && status == 128 + SIGINT) {
		sigprocmask(SIG_SETMASK, &l->opts.mask, NULL);
		raise(SIGINT);
	}
	return status;
}

/* Only the owner opens the table: forking is safe only without threads. */
int table_lock(struct table_cmd *c)
{
	struct lock l = {
		.cmd = c, .wait_ms = c->patient ? table_timeout_ms(c) : -1, .parent = getpid(),
		.opts = { .command = c->command, .unconfined = c->unconfined },
	};

	/* "timeout 0" is about other holders; opening the table always takes some time. */
	if (!c->timeout) {
		c->timeout = TABLE_TIMEOUT_NS;
		c->patient = false;
	}
	return reaper_start() ?: run(&l);
}
