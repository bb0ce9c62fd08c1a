// SPDX-License-Identifier: GPL-2.0-only
/* Starting, restarting, reloading and stopping the programs of a host */
#include <poll.h>
#include <sys/signalfd.h>

#include "common/conf/config.h"
#include "common/util/nanoseconds.h"
#include "up.h"

#define BACKOFF_MIN_S	0.1	/* other hosts soon exclude a silent host */
#define BACKOFF_MAX_S	5

/**
 * struct supervisor - the state of the host
 * @parts: PARTS programs
 * @conf: the configuration that is in use
 * @notify: the socket for the programs' notifications
 * @signals: a signalfd
 * @helper: the running command of a part's before_stop, or 0
 * @started: all programs have been ready once
 * @stopping: no program is started any more
 * @status: the exit status
 */
struct supervisor {
	struct part *parts;
	struct conf *conf;
	int notify;
	int signals;
	pid_t helper;
	bool started;
	bool stopping;
	int status;
};

static struct part *find_part(struct supervisor *s, pid_t pid)
{
	struct part *p;

	for (p = s->parts; p < s->parts + PARTS; p++)
		if (p->child.pid == pid)
			return p;
	return NULL;
}

/*
 * Starting
 */

/* Returns 0 on failure. A new session keeps Ctrl-C from stopping the programs out of order. */
static pid_t spawn(char **argv, bool reset_signals)
{
	char path[PATH_MAX];
	const struct spawn_opts opts = {
		.argv = argv, .program = spawn_find_program(argv[0], path),
		.notify = notify_variable(), .death_signal = SIGKILL, .new_session = true,
		.reset_signals = reset_signals,
	};
	pid_t pid = spawn_program(&opts);

	if (pid < 0)
		log_err("cannot execute %s: %m", argv[0]);
	return MAX(pid, 0);
}

static void abort_start(struct supervisor *s, const struct part *p)
{
	s->status = log_err("cannot start the host: %s has failed", p->name);
	s->stopping = true;
}

static void start(struct supervisor *s, struct part *p)
{
	p->child.backoff.min = BACKOFF_MIN_S;
	p->child.backoff.max = BACKOFF_MAX_S;
	spawn_child_started(&p->child, spawn(p->first_argv ?: p->argv, p->resets_signals));

	if (!p->child.pid && !s->started)
		abort_start(s, p);
}

/*
 * At first, each program waits for all earlier ones. Later it waits only for the daemon, so that
 * one failing program does not keep others down. Returns the ms until the next start, or INT_MAX.
 */
static int start_due(struct supervisor *s)
{
	int ms = INT_MAX;
	struct part *p;

	for (p = s->parts; p < s->parts + PARTS; p++) {
		if (!p->wanted || p->ready)
			continue;

		if (!p->child.pid && !spawn_child_delay(&p->child))
			start(s, p);
		if (!p->child.pid)
			ms = MIN(ms, spawn_child_delay(&p->child) * 1000 + 1);
		if (!s->started || p == &s->parts[PART_DAEMON])
			return ms;
	}

	if (!s->started) {
		log_info("all programs have started");
		sd_notify_send("READY=1");
		s->started = true;
	}
	return ms;
}

/*
 * Events
 */

static void handle_exit(struct supervisor *s, struct part *p)
{
	int code = WIFEXITED(p->status) ? WEXITSTATUS(p->status) : -1;

	p->ready = false;
	if (s->stopping)
		return;

	if (!s->started && (code == STATUS_FAILED || code == STATUS_USAGE || code >= 126))
		abort_start(s, p);
	else if (code >= 0)
		log_err("%s has exited with status %d; restarting it", p->name, code);
	else
		log_err("%s was killed by signal %d; restarting it", p->name, WTERMSIG(p->status));
}

/* As the first process of a container, this one also inherits all orphans. */
static void reap(struct supervisor *s)
{
	siginfo_t info = { 0 };
	struct part *p;

	while (!waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) && info.si_pid) {
		p = find_part(s, info.si_pid);
		if (p && spawn_child_reap(&p->child, &p->status))
			handle_exit(s, p);
		else if (waitpid(info.si_pid, NULL, 0) == s->helper)
			s->helper = 0;
	}
}

static void reload_parts(struct supervisor *s)
{
	const struct part *p;

	if (check_configuration(s->conf->path, s->conf, s->parts)) {
		log_err("cannot reload %s; the old configuration stays", s->conf->path);
		return;
	}

	for (p = s->parts; p < s->parts + PARTS; p++)
		if (p->child.pid && p->reloads && (p->ready || !p->resets_signals))
			kill(p->child.pid, SIGHUP);
}

static void read_signals(struct supervisor *s)
{
	struct signalfd_siginfo info;

	while (read(s->signals, &info, sizeof(info)) == sizeof(info)) {
		if (info.ssi_signo == SIGCHLD)
			reap(s);
		else if (info.ssi_signo == SIGTERM || info.ssi_signo == SIGINT)
			s->stopping = true;
		else if (info.ssi_signo == SIGHUP && !s->stopping)
			reload_parts(s);
	}
}

static void read_notifications(struct supervisor *s)
{
	struct part *p;
	pid_t pid;

	while ((pid = notify_next_ready(s->notify))) {
		p = find_part(s, pid);
		if (!p)
			continue;

		p->ready = true;
		p->first_argv = NULL;
	}
}

static void handle_events(struct supervisor *s, int ms)
{
	struct pollfd fds[] = { { s->notify, POLLIN, 0 }, { s->signals, POLLIN, 0 } };

	poll(fds, 2, ms);
	read_notifications(s);
	read_signals(s);
}

/* Most programs inherit the blocked signals, so none is lost or fatal while they start. */
static int catch_signals(struct supervisor *s)
{
	static const int all[] = { SIGCHLD, SIGHUP, SIGINT, SIGTERM, SIGUSR1, SIGPIPE, 0 };
	const int *signo;
	sigset_t set;

	sigemptyset(&set);
	for (signo = all; *signo; signo++)
		sigaddset(&set, *signo);
	signal(SIGCHLD, SIG_DFL);
	sigprocmask(SIG_BLOCK, &set, NULL);

	s->signals = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
	return s->signals < 0 ? log_err("cannot catch signals: %m") : STATUS_OK;
}

/*
 * Stopping
 */

/* Waits until reap() has cleared *@pid, which is a process of @p. */
static void await_exit(struct supervisor *s, const struct part *p, const pid_t *pid)
{
	__s64 deadline = stop_deadline(p->stop_timeout * NS_PER_S);

	while (*pid && stop_ms_left(deadline))
		handle_events(s, stop_ms_left(deadline));
	if (!*pid)
		return;

	s->status = log_err("%s has not stopped in %d s; killing it", p->name, p->stop_timeout);
	kill(-*pid, SIGKILL);
}

static void stop(struct supervisor *s, struct part *p)
{
	bool is_running = p->argv ? p->ready : s->parts[PART_DAEMON].ready;

	if (is_running && p->before_stop) {
		s->helper = spawn(p->before_stop, true);
		await_exit(s, p, &s->helper);
	}
	if (!p->child.pid)
		return;

	kill(p->child.pid, p->stop_signal);
	await_exit(s, p, &p->child.pid);

	if (!p->child.pid && p->status && WTERMSIG(p->status) != p->stop_signal)
		s->status = log_err("%s has failed while it stopped", p->name);
}

int supervisor_run(struct part parts[PARTS], struct conf *conf, int notify)
{
	struct supervisor s = { .parts = parts, .conf = conf, .notify = notify };
	int i;

	if (catch_signals(&s))
		return STATUS_FAILED;

	while (!s.stopping)
		handle_events(&s, start_due(&s));

	sd_notify_send("STOPPING=1");
	for (i = PARTS; i--;)
		stop(&s, &parts[i]);

	close(s.signals);
	return s.status;
}
