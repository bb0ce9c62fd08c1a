// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The main loop of the monitor, the child process that keeps the privileges that ringapp has
 * dropped. ringapp may be compromised, so the monitor assumes that an attacker sends the requests.
 */
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/util/container.h"
#include "options/options.h"
#include "internal.h"

/* Whoever may write to the log's directory must not make root append to another file later. */
int serve_open_log(bool is_first)
{
	const char *path = ringapp_opts.access_log;
	int fd, flags;

	if (!path || !strcmp(path, "-"))
		return -EPERM;
	flags = is_first || geteuid() || g_str_has_prefix(path, "/dev/") ? 0 : O_NOFOLLOW;
	fd = open(path, O_WRONLY | O_APPEND | O_CREAT | O_NOCTTY | O_CLOEXEC | flags, 0640);
	return fd < 0 ? -errno : fd;
}

int serve_connect_application(void)
{
	struct sockaddr_un addr = { .sun_family = AF_UNIX };
	const char *path = ringapp_opts_at_socket();
	int fd, err;

	if (!path)
		return -EPERM;
	if (g_strlcpy(addr.sun_path, path, sizeof(addr.sun_path)) >= sizeof(addr.sun_path))
		return -ENAMETOOLONG;
	fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return -errno;
	if (!connect(fd, (struct sockaddr *)&addr, sizeof(addr)))
		return fd;
	err = -errno;
	close(fd);
	return err;
}

/* Removes the socket file only once. Afterwards the path may belong to a new gateway. */
static int unlink_gateway(bool redis)
{
	const struct endpoint *at = redis ? &ringapp_opts.redis : &ringapp_opts.http;
	static bool done[2];

	if (done[redis] || !at->name || at->addr.len)
		return -EPERM;
	done[redis] = true;
	return unlink(at->name) ? -errno : 0;
}

/* Returns 0, a descriptor for the reply, or a negative errno. A new descriptor is never 0. */
static int execute(struct monitor_msg *msg, int fd, const char *url)
{
	msg->attach.name[sizeof(msg->attach.name) - 1] = '\0';
	switch (msg->op) {
	case MONITOR_ATTACH:
		return fd < 0 ? fd : rings_attach(fd, &msg->attach);
	case MONITOR_DUMP:
		return rings_dump(msg->value, msg->attach.name);
	case MONITOR_CONNECT:
		return serve_connect_application();
	case MONITOR_UNLINK:
		return unlink_gateway(msg->value);
	case MONITOR_START:
		return program_start(url);
	case MONITOR_SIGNAL:
		return program_signal(msg->value);
	case MONITOR_RUNS_AS:
		return program_runs_as(msg->value);
	case MONITOR_OPEN_LOG:
		return serve_open_log(false);
	case MONITOR_CHECK_ROOT:
		return container_confines_socket(msg->value, 0) ? -EPERM : 0;
	case MONITOR_SURVEY:
		return lists_fork();
	}
	return -EPERM;
}

/* Returns false if ringapp has exited. */
static bool serve_request(int channel, const char *url)
{
	struct monitor_msg msg;
	int fd, result;
	bool sent;

	if (!monitor_msg_receive(channel, &msg, &fd))
		return false;
	result = execute(&msg, fd, url);
	if (fd >= 0)
		close(fd);
	msg.value = MIN(result, 0);
	sent = monitor_msg_send(channel, &msg, result ?: -1);
	if (result > 0)
		close(result);
	return sent;
}

/* Returns false if ringapp has exited. */
static bool report_exit(int children, int exits)
{
	struct signalfd_siginfo info;
	int status;

	return read(children, &info, sizeof(info)) < 0 || !program_reap(&status) ||
	       write(exits, &status, sizeof(status)) == sizeof(status);
}

static int watch_children(void)
{
	sigset_t set;

	sigemptyset(&set);
	sigaddset(&set, SIGCHLD);
	return prctl(PR_SET_CHILD_SUBREAPER, 1) ? -1 : signalfd(-1, &set, SFD_CLOEXEC);
}

int serve_requests(int channel, int exits, const char *url)
{
	struct pollfd fds[] = { { channel, POLLIN, 0 }, { watch_children(), POLLIN, 0 } };
	bool ringapp_runs = true;

	if (fds[1].fd < 0)
		return log_err("cannot watch the program's processes: %m");
	while (ringapp_runs && TEMP_FAILURE_RETRY(poll(fds, G_N_ELEMENTS(fds), -1)) > 0)
		ringapp_runs = fds[1].revents ? report_exit(fds[1].fd, exits) :
						serve_request(channel, url);
	/* A surviving program would send its token to whoever takes the gateway's port next. */
	program_signal(SIGKILL);
	return STATUS_OK;
}
