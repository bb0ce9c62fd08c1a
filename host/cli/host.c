// SPDX-License-Identifier: GPL-2.0-only
/*
 * A private host: a daemon in a session of its own, with its keepers and, in a cluster, ringd
 *
 * Two locks on the host's log let any process control the host, and cannot go stale. The flock()
 * lasts until all its processes have ended. The daemon's record lock reveals its PID.
 */
#include "cli.h"

#define READY_FD	3	/* in a new daemon: a pipe to its parent */
#define END_TIMEOUT_MS	30000

static unsigned int this_host;

static int open_log(unsigned int host)
{
	return open(host_file(host, "/log"), O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
}

/* SIGKILL also hits the keepers, as a crash does. Returns false if the daemon is not running. */
static bool signal_daemon(int log, int signo)
{
	struct flock lock = { .l_type = F_WRLCK };

	if (fcntl(log, F_GETLK, &lock) || lock.l_pid <= 0)
		return false;
	return !kill(signo == SIGKILL ? -lock.l_pid : lock.l_pid, signo);
}

static void start_child(char *const *argv, bool new_session)
{
	struct spawn_opts child = {
		argv, .death_signal = SIGKILL, .new_session = new_session, .reset_signals = true,
	};
	char path[PATH_MAX];

	child.program = spawn_find_program(argv[0], path);
	if (spawn_program(&child) < 0)
		exit(log_err("cannot execute %s: %m", argv[0]));
}

/* ringd leaves the process group, because its guards must survive to stop the functions. */
static void start_services(void)
{
	char *conf = host_file(this_host, "/dmring.conf"), *dir = host_file(this_host, "");
	char *tables = host_file(this_host, TABLES_FILE);

	if (!access(conf, F_OK)) {
		start_child((char *[]){ "ringd", "-c", conf, "-d", dir, NULL }, true);
		tables = conf;
	}
	if (!access(tables, F_OK))
		start_child((char *[]){ "ringctl-table", "table", "up", tables, "temporary", NULL },
			    false);

	if (write(READY_FD, "", 1) != 1 || close(READY_FD))
		exit(STATUS_FAILED);
}

static int become_daemon(unsigned int host, int log, int ready)
{
	this_host = host;
	if (setsid() < 0 || dup2(log, STDOUT_FILENO) < 0 || dup2(log, STDERR_FILENO) < 0 ||
	    dup2(ready, READY_FD) < 0)
		return log_err("cannot detach the daemon: %m");
	closefrom(READY_FD + 1);
	if (lockf(STDERR_FILENO, F_TLOCK, 0) ||
	    setenv("RINGD_CUT_FILE", host_file(host, "/cut"), true))
		return log_err("cannot start: %m");
	unlink(host_file(host, "/cut"));
	return select_host(host) ?: server_run(&(struct server_options){
		host_file(host, "/host.sock"), USER_MEMORY_DEFAULT, true,
		.ready = start_services });
}

int host_show_log(unsigned int host)
{
	char text[BUFSIZ];
	int len, log = open_log(host);

	log_err("host %u has failed; its log follows", host);
	while ((len = read(log, text, sizeof(text))) > 0)
		fwrite(text, 1, len, stderr);
	close(log);
	return STATUS_FAILED;
}

/* Returns when the daemon listens. It gets @death_signal when this process ends. */
int host_start(unsigned int host, int death_signal)
{
	int ready[2], status, log = open_log(host);
	pid_t pid = log < 0 || flock(log, LOCK_EX | LOCK_NB) || pipe(ready) ? -1 :
		    spawn_fork(death_signal);

	if (!pid)
		_exit(become_daemon(host, log, ready[1]));
	close(log);
	if (pid < 0)
		return log_err("cannot start host %u: %s", host,
			       errno == EWOULDBLOCK ? "it is already running" : strerror(errno));
	close(ready[1]);
	status = read(ready[0], &(char){ 0 }, 1) == 1 ? STATUS_OK : host_show_log(host);
	close(ready[0]);
	return status;
}

/* Kills the host. It cannot start again while @log is open. */
static bool lock_out(int log)
{
	int ms;

	for (ms = 0; log >= 0 && ms < END_TIMEOUT_MS && flock(log, LOCK_EX | LOCK_NB); ms++) {
		signal_daemon(log, SIGKILL);
		usleep(1000);
	}
	return ms < END_TIMEOUT_MS;
}

/* Only a daemon that has crashed leaves its socket behind. */
void host_end(unsigned int host)
{
	int log = open_log(host);

	if (!signal_daemon(log, 0) && !access(host_file(host, "/host.sock"), F_OK))
		host_show_log(host);
	if (!lock_out(log))
		log_err("host %u does not end", host);
}

/* @action is "kill", "cut" or "heal". */
int host_control(const char *action, unsigned int host)
{
	bool kills = !strcmp(action, "kill"), cuts = !strcmp(action, "cut");
	const char *why = NULL, *flag = host_file(host, "/cut");
	const char *socket = host_file(host, "/host.sock");
	int log = open_log(host);

	if (!signal_daemon(log, kills ? SIGKILL : cuts ? SIGUSR1 : SIGUSR2))
		why = "it is not running";
	else if (kills)
		why = lock_out(log) && !unlink(socket) ? NULL : strerror(errno);
	else if (cuts ? mknod(flag, 0600, 0) && errno != EEXIST : unlink(flag) && errno != ENOENT)
		why = strerror(errno);
	close(log);
	return why ? log_err("cannot %s host %u: %s", action, host, why) : STATUS_OK;
}
