// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The master process, which keeps the listening sockets open across reloads and restarts
 *
 *	ringapp --reload ---options---> master --+-- worker          accepts the clients
 *	                                         '-- retired workers finish with theirs
 *
 * A reload forks a new worker, which inherits the sockets. Only when that one serves does the
 * previous one retire. For a restart, systemd keeps the sockets for the next master, and this
 * master exits without waiting for its workers. The master reads nothing from clients.
 *
 * The workers of all masters hold a shared lock on the file SOCKET.workers. The last master removes
 * that file, which tells the workers of its predecessors to stop, and waits for the lock. The file
 * holds the access rules of the current worker, so that earlier ones can end outdated access.
 */
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>

#include "common/util/container.h"
#include "common/util/linger.h"
#include "monitor/monitor.h"
#include "sidecar/sidecar.h"
#include "socket/listen.h"
#include "ulib/libc.h"
#include "util/util.h"
#include "master.h"

#define WORKERS_MAX	JOURNALS_MAX	/* each holds kernel memory */
#define OPTIONS_MAX	(128 << 10)	/* bytes */
#define READ_TIMEOUT_S	5
#define START_TIMEOUT_S	30
#define STOP_GRACES	4		/* a worker's shutdown takes less than so many "grace" */
#define STOP_EXTRA_S	5
#define STOP_POLL_US	20000

struct worker {
	pid_t pid;
	int channel;
	unsigned int journal;
};

static struct {
	int (*work)(int channel);
	int control;		/* the socket for reloads; -1 during the shutdown */
	int request;		/* the connection of the reload in progress; or -1 */
	int signals;
	char *lock_path;
	int lock;		/* that file with its shared lock, which the workers inherit */
	int last_lock;		/* the same file without the lock, once it is removed; or -1 */
	double stop_deadline;
	sigset_t old_mask;
	char **argv;		/* the options of the current worker */
	bool has_command;	/* they have a managed program */
	double grace;		/* their "grace" */
	pid_t current;		/* 0 until the first worker serves */
	struct worker workers[WORKERS_MAX];	/* the current one and the retired ones */
	unsigned int count;
	__u32 instance;		/* sticky sessions outlast reloads */
	int status;
} master = { .request = -1, .last_lock = -1 };

static int new_socket(struct sockaddr_un *at, const char *path)
{
	*at = (struct sockaddr_un){ .sun_family = AF_UNIX };
	if (g_strlcpy(at->sun_path, path, sizeof(at->sun_path)) < sizeof(at->sun_path))
		return socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
	errno = ENAMETOOLONG;
	return -1;
}

/* The request is one packet with the words, each ended by NUL. The reply is the exit status. */
int master_reload(const char *path, char **argv)
{
	g_autoptr(GString) words = g_string_new(NULL);
	struct sockaddr_un at;
	int fd = new_socket(&at, path);
	unsigned char status;

	for (; *argv; argv++)
		g_string_append_len(words, *argv, strlen(*argv) + 1);
	if (fd < 0 || connect(fd, (struct sockaddr *)&at, sizeof(at)))
		return log_err("cannot reach the master at %s: %m", path);
	if (container_send_proof(fd, words->str, words->len) < 0 || recv(fd, &status, 1, 0) != 1)
		return log_err("the master at %s did not take the request; try as root", path);
	if (!status)
		return STATUS_OK;
	log_err("the reload failed, and the old options stay; the master's log has the cause");
	return status;
}

/* A worker must not notify systemd: the end of a retired one is not the end of the service. */
static _Noreturn void run_worker(int channel)
{
	const struct worker *w;

	close(master.control);
	close(master.signals);
	if (master.request >= 0)
		close(master.request);
	for (w = master.workers; w < master.workers + master.count; w++)
		close(w->channel);
	unsetenv("NOTIFY_SOCKET");
	sigprocmask(SIG_SETMASK, &master.old_mask, NULL);
	exit(master.work(channel));
}

static int exit_status_of(int wait_status)
{
	if (WIFEXITED(wait_status))
		return WEXITSTATUS(wait_status);
	return log_err("the worker process was killed by signal %d", WTERMSIG(wait_status));
}

/* Returns an exit status when the new worker serves, or has failed. */
static int await_worker(const struct worker *w)
{
	struct pollfd channel = { .fd = w->channel, .events = POLLIN };
	char ready;
	int status;

	if (TEMP_FAILURE_RETRY(poll(&channel, 1, START_TIMEOUT_S * 1000)) <= 0) {
		log_err("the worker process has not begun to serve in %d s", START_TIMEOUT_S);
		kill(w->pid, SIGKILL);
	} else if (read(w->channel, &ready, 1) == 1) {
		return STATUS_OK;
	}
	close(w->channel);
	if (waitpid(w->pid, &status, 0) < 0)
		return log_err("cannot wait for the worker process: %m");
	return exit_status_of(status) ?: STATUS_FAILED;
}

static unsigned int find_free_journal(void)
{
	bool is_used[WORKERS_MAX] = { };
	unsigned int i;

	for (i = 0; i < master.count; i++)
		is_used[master.workers[i].journal] = true;

	for (i = 0; is_used[i]; i++)
		;
	return i;
}

static int start_worker(struct worker *w)
{
	int pair[2];

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair))
		return log_err("cannot create a channel to a worker process: %m");
	ringapp_opts.is_reload = master.current;
	ringapp_opts.instance = master.instance;
	*w = (struct worker){ .channel = pair[0], .journal = find_free_journal() };
	journal_assign(w->journal);

	w->pid = fork();
	if (!w->pid) {
		close(pair[0]);
		run_worker(pair[1]);
	}
	close(pair[1]);
	if (w->pid > 0)
		return await_worker(w);
	close(pair[0]);
	return log_err("cannot start a worker process: %m");
}

/* The order fails only for a worker that has exited, or has ignored thousands of them. */
static void order_all(char order)
{
	const struct worker *w;

	for (w = master.workers; w < master.workers + master.count; w++)
		send(w->channel, &order, 1, MSG_NOSIGNAL | MSG_DONTWAIT);
}

static void write_rules(void)
{
	int fd = open(master.lock_path, O_WRONLY | O_NOFOLLOW | O_CLOEXEC);
	struct rules rules;

	rules_describe(&rules);
	if (fd < 0 || write(fd, &rules, sizeof(rules)) != sizeof(rules))
		log_err("cannot write %s: %m; a replaced token keeps its streams until ringapp stops",
			master.lock_path);
	if (fd >= 0)
		close(fd);
}

bool master_read_rules(struct rules *to)
{
	return pread(master.lock, to, sizeof(*to), 0) == sizeof(*to);
}

static int replace_worker(void)
{
	int status = start_worker(master.workers + master.count);

	if (status)
		return status;

	write_rules();
	order_all(ORDER_RETIRE);
	master.current = master.workers[master.count++].pid;
	return STATUS_OK;
}

static int check_reload(void)
{
	if (master.current && (master.has_command || ringapp_opts.command))
		return log_err("cannot reload: the program would run twice; restart instead");
	if (master.count == WORKERS_MAX)
		return log_err("cannot reload: %d workers still have clients; restart instead",
			       WORKERS_MAX);
	return STATUS_OK;
}

/* Starts a worker with @argv, which it takes over. Nothing changes if that fails. */
static int apply(char **argv)
{
	/* The parser reorders the words, and ringapp_opts points into them. */
	g_auto(GStrv) words = g_strdupv(argv);
	int status = ringapp_opts_parse(g_strv_length(words), words) ?: check_reload() ?:
		     listener_share() ?: kept_want_all() ?: replace_worker();

	kept_settle(!status);
	g_strfreev(status ? argv : master.argv);
	if (status)
		return status;
	master.argv = argv;
	master.grace = ringapp_opts.grace;
	master.has_command = ringapp_opts.command;
	return STATUS_OK;
}

/* Other processes of the master's user, such as web applications, must not gain its privileges. */
static bool may_reload(int fd)
{
	struct ucred peer;

	if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){ sizeof(peer) }))
		return false;
	if (peer.uid && (peer.uid != geteuid() || privsep_is_privileged()))
		return false;

	return !container_confines_peer(fd) || container_has_proof(fd);
}

static bool limit_reading(int fd)
{
	const struct timeval timeout = { .tv_sec = READ_TIMEOUT_S };

	return !setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout));
}

static char **receive_options(int fd)
{
	g_autoptr(GStrvBuilder) argv = g_strv_builder_new();
	g_autofree char *words = g_malloc0(OPTIONS_MAX + 1);
	ssize_t len, at;

	len = recv(fd, words, OPTIONS_MAX, MSG_TRUNC);
	if (len <= 0 || len > OPTIONS_MAX)
		return NULL;
	for (at = 0; at < len; at += strlen(words + at) + 1)
		g_strv_builder_add(argv, words + at);
	return g_strv_builder_end(argv);
}

static void serve_reload(void)
{
	int fd = accept4(master.control, NULL, NULL, SOCK_CLOEXEC);
	char **argv = fd >= 0 && limit_reading(fd) && may_reload(fd) ? receive_options(fd) : NULL;
	char status;

	if (argv) {
		master.request = fd;
		status = apply(argv);
		master.request = -1;
		send(fd, &status, 1, MSG_NOSIGNAL);
	}
	if (fd >= 0)
		linger_close(fd);
}

static void signal_workers(int signo)
{
	const struct worker *w;

	for (w = master.workers; w < master.workers + master.count; w++)
		kill(w->pid, signo);
}

/* The unit announces a restart with SIGWINCH. That signal is blocked, so it stays pending. */
static bool is_restarting(void)
{
	sigset_t pending;

	return !sigpending(&pending) && sigismember(&pending, SIGWINCH);
}

static int open_lock(const char *path)
{
	master.lock_path = g_strconcat(path, ".workers", NULL);
	master.lock = open(master.lock_path, O_RDONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
	if (master.lock < 0 || flock(master.lock, LOCK_SH | LOCK_NB))
		return log_err("cannot lock %s: %m", master.lock_path);

	return STATUS_OK;
}

static void remove_lock(void)
{
	master.last_lock = open(master.lock_path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	if (unlink(master.lock_path) && errno != ENOENT)
		log_err("cannot remove %s: %m", master.lock_path);
	close(master.lock);
}

bool master_has_stopped(void)
{
	struct stat st;

	return fstat(master.lock, &st) || !st.st_nlink;
}

static int await_earlier_workers(void)
{
	while (master.last_lock >= 0 && flock(master.last_lock, LOCK_EX | LOCK_NB)) {
		if (now() > master.stop_deadline)
			return log_err("shutdown: stopped waiting for earlier workers");
		g_usleep(STOP_POLL_US);
	}
	return STATUS_OK;
}

static void begin_stop(bool hands_over)
{
	double limit = STOP_GRACES * master.grace + STOP_EXTRA_S;

	sd_notify_send("STOPPING=1\nEXTEND_TIMEOUT_USEC=%.0f", limit * G_USEC_PER_SEC);
	master.stop_deadline = now() + limit;
	if (!hands_over)
		remove_lock();

	linger_close(master.control);
	master.control = -1;
	kept_release(hands_over);
}

/* @hands_over: systemd starts another master, which gets the sockets. */
static void stop(int signo, bool hands_over)
{
	hands_over &= sd_notify_is_service();
	if (master.control >= 0)
		begin_stop(hands_over);
	if (hands_over && !master.has_command) {
		order_all(ORDER_HAND_OVER);
		master.count = 0;
	}
	signal_workers(signo);
}

static void forget(pid_t pid)
{
	struct worker *w;

	for (w = master.workers; w < master.workers + master.count; w++) {
		if (w->pid == pid) {
			close(w->channel);
			journal_clear(w->journal);
			*w = master.workers[--master.count];
			return;
		}
	}
}

static void reap(void)
{
	int status;
	pid_t pid;

	while ((pid = waitpid(-1, &status, WNOHANG)) > 0) {
		forget(pid);
		if (pid != master.current)
			continue;
		master.status = exit_status_of(status);
		if (master.control >= 0)
			stop(SIGTERM, true);
	}
}

static void serve_signal(void)
{
	struct signalfd_siginfo info;
	int signo = read(master.signals, &info, sizeof(info)) > 0 ? info.ssi_signo : SIGCHLD;

	if (signo == SIGCHLD)
		reap();
	else if (signo == SIGTERM || signo == SIGINT || signo == SIGQUIT)
		stop(signo, is_restarting());
	else if (signo == SIGHUP && !master.has_command && master.control >= 0)
		apply(g_strdupv(master.argv));
	else
		signal_workers(signo);
}

static int catch_signals(void)
{
	static const int all[] = { SIGCHLD, SIGTERM, SIGINT, SIGQUIT, SIGHUP, SIGUSR1, SIGUSR2 };
	sigset_t set;
	size_t i;

	linger_init();
	sigemptyset(&set);
	for (i = 0; i < G_N_ELEMENTS(all); i++)
		sigaddset(&set, all[i]);
	master.signals = signalfd(-1, &set, SFD_CLOEXEC);
	sigaddset(&set, SIGWINCH);
	if (master.signals < 0 || sigprocmask(SIG_BLOCK, &set, &master.old_mask))
		return log_err("cannot watch for signals: %m");
	return STATUS_OK;
}

static int open_control(const char *path)
{
	struct sockaddr_un at;
	mode_t mask = umask(0077);
	bool failed;

	master.control = new_socket(&at, path);
	failed = master.control < 0 || bind_path(master.control, path) ||
		 listen(master.control, SOMAXCONN);
	umask(mask);
	return failed ? log_err("cannot listen on %s: %m", path) : STATUS_OK;
}

int master_run(const char *path, char **argv, int (*work)(int channel))
{
	struct pollfd fds[] = { { .events = POLLIN }, { .events = POLLIN } };
	int status;

	master.work = work;
	fill_random(&master.instance, sizeof(master.instance));
	status = privsep_clean_descriptors(kept_inherit()) ?: catch_signals();
	if (status)
		return status;

	log_queue_start();
	status = open_control(path) ?: open_lock(path) ?: journal_setup() ?: apply(g_strdupv(argv));
	if (status)
		return status;
	sd_notify_send("READY=1");
	fds[0].fd = master.signals;
	while (master.count) {
		fds[1].fd = master.control;
		if (TEMP_FAILURE_RETRY(poll(fds, G_N_ELEMENTS(fds), -1)) < 0)
			return log_err("cannot wait for events: %m");
		if (fds[0].revents)
			serve_signal();
		else
			serve_reload();
	}
	return await_earlier_workers() ?: master.status;
}
