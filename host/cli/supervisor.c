// SPDX-License-Identifier: GPL-2.0-only
/*
 * The process that owns the private hosts
 *
 * A connection to its socket carries one struct request. The answer is an error message with its
 * terminating NUL, which is empty after success.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli.h"
#include "common/util/signals.h"
#include "common/util/spawn.h"
#include "server/server.h"

#define READY_FD	3	/* in a daemon: a pipe to the supervisor */

struct request {
	char action[8];
	unsigned int host;
};

static struct host { pid_t daemon, ringd; } hosts[HOSTS_MAX + 1];
static unsigned int host_count;
static bool has_ringd;
static pid_t supervisor;

static void report_ready(void)
{
	if (write(READY_FD, "", 1) != 1)
		exit(log_err("cannot notify the supervisor: %m"));
	close(READY_FD);
}

static int become_daemon(unsigned int host, int log, int ready)
{
	const struct path socket = directory_path(host, "host.sock");

	if (dup2(log, STDOUT_FILENO) < 0 || dup2(log, STDERR_FILENO) < 0 ||
	    dup2(ready, READY_FD) < 0)
		return log_err("cannot redirect the log: %m");
	closefrom(READY_FD + 1);
	return server_run(&(struct server_options){ .socket = socket.text, .can_be_cut = true,
			  .user_memory = USER_MEMORY_DEFAULT, .ready = report_ready });
}

static bool start_daemon(unsigned int host, int log)
{
	bool listens;
	int ready[2];
	char byte;

	if (pipe(ready))
		return false;
	hosts[host].daemon = spawn_fork(SIGKILL);
	if (!hosts[host].daemon)
		exit(become_daemon(host, log, ready[1]));
	close(ready[1]);
	listens = read(ready[0], &byte, 1) == 1;
	close(ready[0]);
	if (!listens && hosts[host].daemon > 0)
		errno = ESRCH;
	return listens;
}

static bool start_ringd(unsigned int host, int log)
{
	struct path conf = directory_path(host, "dmring.conf"), state = directory_path(host, "");
	char *argv[] = { "ringd", "-c", conf.text, "-d", state.text, NULL };

	if (select_host(host) || setenv("RINGD_CUT_FILE", host_file(host, "cut"), true))
		return false;
	hosts[host].ringd = spawn_program(&(struct spawn_opts){ .argv = argv, .output_fd = log,
					  .death_signal = SIGKILL, .reset_signals = true });
	return hosts[host].ringd > 0;
}

/* Returns true if the process had failed by itself. */
static bool end_process(pid_t *pid)
{
	int status = 0;

	if (*pid > 0 && !kill(*pid, SIGKILL))
		waitpid(*pid, &status, 0);
	*pid = 0;
	return status && WTERMSIG(status) != SIGKILL;
}

/* The log will be deleted, so it is shown if it may explain a failure. */
static void kill_host(unsigned int host)
{
	bool failed = end_process(&hosts[host].ringd);
	char line[ERRMSG_SIZE];
	FILE *log;

	failed |= end_process(&hosts[host].daemon);
	log = failed ? fopen(host_file(host, "log"), "re") : NULL;
	if (!log)
		return;
	log_info("host %u has failed; its log follows", host);
	while (fgets(line, sizeof(line), log))
		fputs(line, stderr);
	fclose(log);
}

static int set_cut(unsigned int host, bool cut, char *why)
{
	const struct path flag = directory_path(host, "cut");
	int err = cut ? mknod(flag.text, S_IFREG | 0600, 0) : unlink(flag.text);

	if ((err && errno != (cut ? EEXIST : ENOENT)) ||
	    (hosts[host].daemon && kill(hosts[host].daemon, cut ? SIGUSR1 : SIGUSR2)))
		return errmsg_set(why, -errno, "%s: %m", flag.text);
	return 0;
}

static void start_host(unsigned int host, char *why)
{
	int log = open(host_file(host, "log"), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);

	if (log < 0 || !start_daemon(host, log))
		errmsg_set(why, 0, "its daemon did not start: %m");
	else if (!set_cut(host, false, why) && has_ringd && !start_ringd(host, log))
		errmsg_set(why, 0, "cannot execute ringd: %m");
	if (log >= 0)
		close(log);
	if (*why)
		kill_host(host);
}

static void execute(const char *action, unsigned int host, char *why)
{
	bool starts = !strcmp(action, "start");

	if (!host || host > host_count)
		errmsg_set(why, 0, "the hosts are numbered from 1 to %u", host_count);
	else if (starts == !!hosts[host].daemon)
		errmsg_set(why, 0, starts ? "it is already running" : "it is not running");
	else if (starts)
		start_host(host, why);
	else if (!strcmp(action, "kill"))
		kill_host(host);
	else
		set_cut(host, !strcmp(action, "cut"), why);
}

static void answer(int fd)
{
	char why[ERRMSG_SIZE] = "";
	struct request request;

	if (!stop_poll(fd, POLLIN, INT_MAX) &&
	    recv(fd, &request, sizeof(request), MSG_DONTWAIT) == sizeof(request)) {
		request.action[sizeof(request.action) - 1] = '\0';
		execute(request.action, request.host, why);
		send(fd, why, strlen(why) + 1, MSG_NOSIGNAL);
	}
	close(fd);
}

static int supervise(int listener)
{
	int fd;

	stop_catch();
	setsid();
	signal(SIGPIPE, SIG_IGN);
	while (!stop_poll(listener, POLLIN, INT_MAX)) {
		fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
		if (fd >= 0)
			answer(fd);
	}
	while (host_count)
		kill_host(host_count--);
	return directory_remove();
}

/* Returns the listening or the connected socket, or -1. */
static int open_control(bool listens)
{
	int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
	struct sockaddr_un at = { .sun_family = AF_UNIX };

	strcpy(at.sun_path, host_file(0, "control"));
	if (fd < 0 || !(listens ? bind(fd, (void *)&at, sizeof(at)) || listen(fd, SOMAXCONN) :
				  connect(fd, (void *)&at, sizeof(at))))
		return fd;
	close(fd);
	return -1;
}

int supervisor_request(const char *action, unsigned int host)
{
	struct request request = { .host = host };
	char why[ERRMSG_SIZE] = "the supervisor has ended";
	int fd = open_control(false);

	snprintf(request.action, sizeof(request.action), "%s", action);
	if (fd < 0 || send(fd, &request, sizeof(request), MSG_NOSIGNAL) < 0 ||
	    recv(fd, why, sizeof(why) - 1, 0) < 0)
		errmsg_set(why, 0, "%s: %m", host_file(0, "control"));
	if (fd >= 0)
		close(fd);
	return *why ? log_err("cannot %s host %u: %s", action, host, why) : STATUS_OK;
}

int supervisor_start(unsigned int count, bool with_ringd)
{
	int listener = open_control(true), status = STATUS_OK;
	unsigned int host;

	host_count = count;
	has_ringd = with_ringd;
	signal(SIGCHLD, SIG_DFL);
	supervisor = listener < 0 ? -1 : spawn_fork(SIGTERM);
	if (supervisor < 0)
		return log_err("cannot start the supervisor: %m");
	if (!supervisor)
		exit(supervise(listener));
	close(listener);
	for (host = 1; host <= count && !status; host++)
		status = supervisor_request("start", host);
	return status;
}

void supervisor_stop(void)
{
	int status = STATUS_FAILED;

	if (supervisor > 0 && !kill(supervisor, SIGTERM))
		waitpid(supervisor, &status, 0);
	/* A supervisor that has exited has tried this already. */
	if (!WIFEXITED(status))
		directory_remove();
}
