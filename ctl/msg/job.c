// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Child processes of "ringctl serve"
 *
 * Each command runs in its own process group. It is done when its main process has exited and the
 * output written until then has been read. Background processes may keep the pipe open, so EOF is
 * not awaited.
 */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/util/log.h"
#include "msg.h"

static void close_fd(int *fd)
{
	if (*fd >= 0)
		close(*fd);
	*fd = -1;
}

struct job *job_new(const void *request, size_t len)
{
	struct job *job = malloc(sizeof(*job) + len);

	if (!job)
		return NULL;
	memset(job, 0, offsetof(struct job, reply));
	job->in = -1;
	job->out = -1;
	job->fed = 0;
	job->len = len;
	memcpy(job->request, request, len);
	return job;
}

static void job_refuse(struct job *job, int error)
{
	job->exited = true;
	job->error = error;
}

__printf(2, 3) static void set_message(struct job *job, const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	vsnprintf(job->why, sizeof(job->why), fmt, args);
	va_end(args);
}

/* Only the server's end is non-blocking; the command gets an ordinary descriptor. */
static int make_pipe(int *parent, int *child, int write_end)
{
	int ends[2];

	if (pipe2(ends, O_CLOEXEC))
		return errno;
	*parent = ends[write_end];
	*child = ends[!write_end];
	fcntl(*parent, F_SETFL, O_NONBLOCK);
	return 0;
}

/* Restores the signal mask and SIGPIPE, which ringctl has changed. */
static int set_attr(posix_spawnattr_t *attr)
{
	sigset_t none, changed;
	int err = posix_spawnattr_init(attr);

	if (err)
		return err;
	sigemptyset(&none);
	sigemptyset(&changed);
	sigaddset(&changed, SIGPIPE);
	posix_spawnattr_setsigmask(attr, &none);
	posix_spawnattr_setsigdefault(attr, &changed);
	posix_spawnattr_setpgroup(attr, 0);
	return posix_spawnattr_setflags(attr, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK |
					      POSIX_SPAWN_SETSIGDEF);
}

static int spawn(pid_t *pid, char **argv, int in, int out)
{
	posix_spawn_file_actions_t actions;
	posix_spawnattr_t attr;
	int err = set_attr(&attr);

	if (err)
		return err;
	err = posix_spawn_file_actions_init(&actions);
	if (!err)
		err = posix_spawn_file_actions_adddup2(&actions, in, STDIN_FILENO);
	if (!err)
		err = posix_spawn_file_actions_adddup2(&actions, out, STDOUT_FILENO);
	if (!err)
		err = posix_spawnp(pid, argv[0], &actions, &attr, argv, environ);
	posix_spawn_file_actions_destroy(&actions);
	posix_spawnattr_destroy(&attr);
	return err;
}

void job_start(struct job *job, char **argv)
{
	int in = -1, out = -1, err;

	err = make_pipe(&job->in, &in, 1);
	if (!err)
		err = make_pipe(&job->out, &out, 0);
	if (!err)
		err = spawn(&job->pid, argv, in, out);
	close_fd(&in);
	close_fd(&out);
	if (!err) {
		job_feed(job);
		return;
	}
	close_fd(&job->in);
	close_fd(&job->out);
	set_message(job, "the command cannot be run: %s", strerror(err));
	job_refuse(job, err);
}

/* A command may close stdin without reading the whole request. */
void job_feed(struct job *job)
{
	ssize_t n = write(job->in, job->request + job->fed, job->len - job->fed);

	if (n > 0)
		job->fed += n;
	if (job->fed == job->len || (n < 0 && errno != EAGAIN && errno != EINTR))
		close_fd(&job->in);
}

void job_read(struct job *job)
{
	size_t room = sizeof(job->reply) - job->got;
	ssize_t n;

	if (job->exited && room > job->left)
		room = job->left;
	n = read(job->out, job->reply + job->got, room);
	if (n > 0) {
		job->got += n;
		job->left -= job->exited ? n : 0;
	} else if (!n || (errno != EAGAIN && errno != EINTR)) {
		close_fd(&job->out);
	}
}

static int exit_error(struct job *job, int status)
{
	if (job->killed) {
		set_message(job, "the command was killed because %s",
			    job->killed == EINTR ? "the server was stopped" : "it timed out");
		return job->killed;
	}
	if (WIFEXITED(status))
		set_message(job, "the command exited with status %d", WEXITSTATUS(status));
	else
		set_message(job, "the command was killed by signal %d (%s)", WTERMSIG(status),
			    strsignal(WTERMSIG(status)));
	return WIFEXITED(status) ? WEXITSTATUS(status) : EINTR;
}

/* Output that is still in the pipe is used only if the command succeeded. */
void job_ended(struct job *job, int status)
{
	int left = 0;

	job->exited = true;
	job->error = exit_error(job, status);
	close_fd(&job->in);
	if (!job->error && job->out >= 0 && !ioctl(job->out, FIONREAD, &left))
		job->left = left;
}

void job_kill(struct job *job, int error)
{
	if (job->exited || job->killed)
		return;
	job->killed = error;
	kill(-job->pid, SIGKILL);
}

bool job_done(const struct job *job)
{
	return job->exited && (job->out < 0 || !job->left);
}

void job_free(struct job *job)
{
	if (!job->exited) {
		kill(-job->pid, SIGKILL);
		waitpid(job->pid, NULL, 0);
	}
	close_fd(&job->in);
	close_fd(&job->out);
	free(job);
}
