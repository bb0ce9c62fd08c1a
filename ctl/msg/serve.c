// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * ringctl serve: an RPC server that runs a command for each request
 *
 * A single thread polls the ring, the commands' pipes, SIGCHLD and the stop signals. It dequeues a
 * request only when it may start another command. The member takes one more request for each
 * command, and the others wait in the service's queue for whichever server is free.
 */
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include <dmring.h>

#include "common/cli/args.h"
#include "common/cli/deadline.h"
#include "common/client/attach.h"
#include "common/util/signals.h"
#include "msg.h"

#define NS_PER_MS	1000000LL
#define GRACE_NS	(30000 * NS_PER_MS)	/* in a drain, for a command without a deadline */
#define DRAIN_END_NS	(10000 * NS_PER_MS)	/* for the ring, after a drain's last command */
#define RETRY_MS	250	/* for whatever no descriptor reports */

/* Indexes in the poll set. From AT_JOBS on, each job has two entries: @in and @out. */
enum { AT_STOP, AT_RING = STOP_FDS, AT_CHILD, AT_JOBS };

/**
 * struct server - options and state of "serve"
 * @r: ring handle
 * @service: the offered service
 * @argv: the command
 * @parallel: maximum number of jobs
 * @jobs: list of jobs, oldest first
 * @running: length of @jobs
 * @started: number of jobs so far
 * @failed: how many of those have failed or were killed
 * @child: signalfd for SIGCHLD
 * @blocked: why a reply could not be sent: -EAGAIN (no space) or -ENOLINK (no quorum); else 0
 * @is_draining: a stop signal has arrived
 * @is_drained: no further command starts
 * @is_away: the connection has lost its ring
 * @give_up_at: when a drain stops waiting for the ring, or 0 if there is no such wait
 * @at: the poll set
 */
struct server {
	struct dmring *r;
	const char *service;
	char **argv;
	__u64 parallel;
	struct job *jobs;
	unsigned int running;
	__u64 started;
	__u64 failed;
	int child;
	int blocked;
	bool is_draining;
	bool is_drained;
	bool is_away;
	__s64 give_up_at;
	struct pollfd *at;
};

/* ---- requests ---- */

static void limit_to_grace(struct job *job)
{
	if (job->deadline >= 0)
		return;

	job->deadline = stop_deadline(GRACE_NS);
	job->timeout_error = EINTR;
}

/* For the next command. setenv() would never free the earlier values. */
static int export_headers(const char *headers)
{
	static char variable[sizeof("DMRING_HEADERS=") + DMRING_JOB_HEADERS_MAX];

	snprintf(variable, sizeof(variable), "DMRING_HEADERS=%s", headers);
	return putenv(variable);
}

static int start_job(struct server *s, const struct dmring_msg *m)
{
	__u64 cap = m->ref ?: dmring_keep_job(s->r);
	struct job *job, **link = &s->jobs;

	if (export_headers(dmring_headers(s->r, m)))
		return -ENOMEM;

	job = job_new(m->data, m->len);
	if (!job)
		return -ENOMEM;

	job->number = ++s->started;
	job->cap = cap;
	job->is_one_way = !m->ref;
	job->deadline = stop_deadline(m->left_ms < 0 ? -1 : m->left_ms * NS_PER_MS);
	job->timeout_error = ETIMEDOUT;
	if (s->is_draining)
		limit_to_grace(job);
	job_start(job, s->argv);

	while (*link)
		link = &(*link)->next;
	*link = job;
	s->running++;
	return 0;
}

static bool may_start(const struct server *s)
{
	return !s->is_drained && s->running < s->parallel;
}

static int read_requests(struct server *s)
{
	struct dmring_msg m;
	int ret = 0;

	while (!ret && may_start(s)) {
		ret = dmring_peek(s->r, &m);
		if (!ret && m.type == DMRING_REC_REQUEST)
			ret = start_job(s, &m);
		dmring_release(s->r);
	}

	s->is_drained |= ret == -ESHUTDOWN;
	return ret == -EAGAIN || ret == -ESHUTDOWN ? 0 : ret;
}

/* The sender of a one-way request learns nothing, and its host only counts the failure. */
static void report_failure(struct server *s, const struct job *job, const char *why)
{
	s->failed++;
	log_err("job %llu of service \"%s\" failed: %s (%s of %zu bytes for \"%s\")", job->number,
		s->service, why, job->is_one_way ? "one-way request" : "call", job->len,
		s->argv[0]);
}

/* ---- replies ---- */

static int end_one_way(struct server *s, const struct job *job)
{
	if (!job->cap || !job_done(job))
		return 0;
	if (job->error)
		return dmring_refuse(s->r, job->cap, job->error);
	return dmring_reply(s->r, job->cap, NULL, 0);
}

static int send_reply(struct server *s, const struct job *job)
{
	if (job->is_one_way)
		return end_one_way(s, job);

	/* The ring reports a passed deadline itself, and adds that the outcome is unknown. */
	if (job->killed == ETIMEDOUT)
		return 0;
	if (!job_done(job))
		return dmring_reply_part(s->r, job->cap, job->reply, job->got);
	if (job->error)
		return dmring_refuse_why(s->r, job->cap, job->error, job->why);
	return dmring_reply(s->r, job->cap, job->reply, job->got);
}

static bool is_due(const struct job *job)
{
	return job_done(job) || job->got == sizeof(job->reply);
}

/* Sends pending output if possible. Returns 1 if the job is finished, 0 or a negative errno. */
static int send_output(struct server *s, struct job *job)
{
	int ret;

	if (s->blocked || !is_due(job))
		return 0;
	ret = send_reply(s, job);
	if (ret == -EAGAIN || ret == -ENOLINK) {
		s->blocked = ret;
		return 0;
	}
	job->got = 0;
	return ret ? ret : job_done(job);
}

/* Kills the job after its deadline. Returns 1 if the job is finished. */
static int expire(const struct server *s, struct job *job)
{
	if (stop_ms_left(job->deadline))
		return 0;
	job_kill(job, job->timeout_error);

	/* Only its answer or this server's exit ends a one-way request that has started. */
	return job->exited && (!job->is_one_way || s->is_draining);
}

/* Returns 1 if the job is finished, 0 or a negative errno. */
static int step(struct server *s, struct job *job, const struct pollfd *at)
{
	int ret;

	if (at[0].revents)
		job_feed(job);
	if (at[1].revents)
		job_read(job);

	ret = send_output(s, job);
	if (ret < 0 || (!ret && !expire(s, job)))
		return ret;

	if (job->error)
		report_failure(s, job, job->why);
	else if (!ret && job->cap)
		report_failure(s, job, "the reply could not be sent in time");
	return 1;
}

static int step_all(struct server *s)
{
	const struct pollfd *at = s->at + AT_JOBS;
	struct job **link = &s->jobs, *job;
	int ret;

	s->blocked = 0;
	while ((job = *link)) {
		ret = step(s, job, at);
		if (ret < 0)
			return ret;
		at += 2;
		if (!ret) {
			link = &job->next;
			continue;
		}
		*link = job->next;
		job_free(job);
		s->running--;
	}
	return 0;
}

/* ---- waiting ---- */

static void poll_job(struct pollfd *at, const struct job *job)
{
	at[0] = (struct pollfd){ .fd = job->in, .events = POLLOUT };
	at[1] = (struct pollfd){ .fd = is_due(job) ? -1 : job->out, .events = POLLIN };
}

/* Limits the poll timeout @ms to the time until @job needs attention without a poll event. */
static int job_timeout_ms(const struct server *s, const struct job *job, int ms)
{
	int left = stop_ms_left(job->deadline);

	if (is_due(job) && !s->blocked)
		return 0;
	return job->killed || (job->exited && !left) || left > ms ? ms : left;
}

static void wait_all(struct server *s)
{
	short events = (may_start(s) ? POLLIN : 0) | (s->blocked == -EAGAIN ? POLLOUT : 0);
	bool retries = s->blocked == -ENOLINK || s->is_away || s->give_up_at || !may_start(s);
	int ms = retries ? RETRY_MS : INT_MAX;
	unsigned int n = AT_JOBS;
	const struct job *job;

	s->at[AT_RING] = (struct pollfd){ .fd = dmring_fd(s->r), .events = events };
	s->at[AT_CHILD] = (struct pollfd){ .fd = s->child, .events = POLLIN };
	for (job = s->jobs; job; job = job->next, n += 2) {
		poll_job(s->at + n, job);
		ms = job_timeout_ms(s, job, ms);
	}
	stop_poll_all(s->at, n, stall_notice_ms(ms));
	stall_notice_check(false);
}

/*
 * Reaps all children, not only commands: process 1 of a container also inherits orphans. A
 * command's PID cannot be reused before it is reaped here.
 */
static void reap(const struct server *s)
{
	struct signalfd_siginfo info;
	struct job *job;
	int status;
	pid_t pid;

	if (read(s->child, &info, sizeof(info)) < 0)
		return;
	while ((pid = waitpid(-1, &status, WNOHANG)) > 0)
		for (job = s->jobs; job; job = job->next)
			if (job->pid == pid && !job->exited)
				job_ended(job, status);
}

/* The first signal lets all requests finish that have arrived. A second one kills the commands. */
static int shut_down(struct server *s)
{
	struct job *job;

	stop_consume();
	for (job = s->jobs; job; job = job->next) {
		if (s->is_draining)
			job_kill(job, EINTR);
		else
			limit_to_grace(job);
	}

	s->is_drained = s->is_draining;
	s->is_draining = true;
	return dmring_drain(s->r, -1);
}

/* Only the end of dmring-host is worth a wait. Any other detach is an administrator's decision. */
static int follow_state(struct server *s)
{
	int reason = dmring_reason(s->r);

	if (reason && (reason != DMRING_REASON_NETNS || !dmring_host()))
		return -ENOTCONN;

	if (reason && !s->is_away)
		log_info("%s; waiting for it to restart", dmring_reason_str(reason));
	if (!reason && s->is_away)
		log_info("serving \"%s\" again", s->service);
	s->is_away = reason;
	return 0;
}

static int limit_drain(struct server *s)
{
	if (!s->is_draining || s->jobs) {
		s->give_up_at = 0;
		return 0;
	}

	/* The ring delivers the replies, and passes on unread requests, also after this exit. */
	if (!s->is_drained && dmring_host_stopped(dmring_host())) {
		log_err("cannot finish the drain: " HOST_STOPPED);
		return -EINTR;
	}

	s->give_up_at = s->give_up_at ?: stop_deadline(DRAIN_END_NS);
	if (stop_ms_left(s->give_up_at))
		return 0;
	return s->is_away ? -ENOTCONN : -EINTR;
}

/* ---- main loop ---- */

static int serve(struct server *s)
{
	int ret = 0;

	while (!ret && (s->jobs || !s->is_drained)) {
		wait_all(s);
		if (s->at[AT_RING].revents & (POLLHUP | POLLERR))
			return -ENOTCONN;
		if (s->at[AT_STOP].revents)
			ret = shut_down(s);
		if (s->at[AT_CHILD].revents)
			reap(s);

		if (!ret)
			ret = step_all(s);
		if (!ret)
			ret = read_requests(s);
		if (!ret)
			ret = follow_state(s);
		if (!ret)
			ret = limit_drain(s);
	}
	return ret;
}

static void abandon_jobs(struct server *s)
{
	struct job *job;

	while ((job = s->jobs)) {
		if (job->error)
			report_failure(s, job, job->why);
		else if (!job->exited || job->cap)
			report_failure(s, job, "the server has ended before the job");
		s->jobs = job->next;
		job_free(job);
	}
}

static int serve_ring(struct server *s, const char *name)
{
	size_t limit = 2 * s->parallel < DMRING_CALLS_MAX ? 2 * s->parallel : DMRING_CALLS_MAX;
	int ret, status;

	if (client_connect(&s->r, name, DMRING_SEND_ONLY, limit, -1))
		return STATUS_FAILED;
	ret = dmring_offer(s->r, s->service, NULL);
	if (ret) {
		status = client_rejected("offering the service", ret);
	} else {
		ret = serve(s);
		status = ret ? client_failed(s->r, "serving", ret) : STATUS_OK;
	}

	abandon_jobs(s);
	dmring_detach(s->r);
	if (s->failed)
		return log_err("%llu of %llu jobs have failed, so the exit status is 1", s->failed,
			       s->started);
	return status;
}

/* Delivers SIGCHLD through a descriptor, for poll(). */
static int catch_children(struct server *s)
{
	sigset_t child;

	signal(SIGCHLD, SIG_DFL);
	sigemptyset(&child);
	sigaddset(&child, SIGCHLD);
	sigprocmask(SIG_BLOCK, &child, NULL);
	s->child = signalfd(-1, &child, SFD_CLOEXEC | SFD_NONBLOCK);
	if (s->child < 0)
		return log_err("cannot create a signalfd: %s", strerror(errno));
	return STATUS_OK;
}

static int serve_prepared(struct server *s, const char *name)
{
	int status = STATUS_FAILED;

	stop_catch();
	if (catch_children(s))
		return STATUS_FAILED;
	s->at = calloc(AT_JOBS + 2 * s->parallel, sizeof(*s->at));
	if (s->at)
		status = serve_ring(s, name);
	else
		log_err("cannot start serving: out of memory");
	free(s->at);
	close(s->child);
	return status;
}

/* One per CPU */
static __u64 default_parallel(void)
{
	long n = sysconf(_SC_NPROCESSORS_ONLN);

	if (n < 1)
		return 1;
	return n < DMRING_CALLS_MAX ? n : DMRING_CALLS_MAX;
}

/* Parses the option @d, which must be the next argument. */
static int parse_option(struct args *w, const struct arg_spec *d, struct server *s)
{
	const char *name;

	if (args_require(w, &name, "required option \"%s\" is missing", d->name))
		return STATUS_USAGE;
	if (strcmp(name, d->name))
		return args_error(w, "expected \"%s\" before \"%s\"", d->name, name);
	return d->take(w, d, s);
}

enum { PARALLEL, SERVICE };

static const struct arg_spec serve_options[] = {
	[PARALLEL] = ARG("parallel", args_set_u64, offsetof(struct server, parallel),
			 .help = "run at most N commands at once (default: one per CPU)"),
	[SERVICE] = ARG("service", args_set_text, offsetof(struct server, service),
			.value = "SERVICE", .required = true, .rest = true,
			.help = "the name of the service, then its command"),
	{ }
};

/* Options have a fixed order, because all arguments after the service name form the command. */
static int serve_run(struct args *w)
{
	const struct arg_spec *parallel = &serve_options[PARALLEL];
	struct server s = { .parallel = default_parallel() };
	const char *name;

	if (args_ring(w, &name))
		return STATUS_USAGE;
	if (w->argc && !strcmp(w->argv[0], parallel->name) && parse_option(w, parallel, &s))
		return STATUS_USAGE;
	if (s.parallel < 1 || s.parallel > DMRING_CALLS_MAX)
		return args_error(w, "\"parallel\" must be from 1 to %u", DMRING_CALLS_MAX);
	if (parse_option(w, &serve_options[SERVICE], &s))
		return STATUS_USAGE;

	/* The other verbs that run a command need "--" before it. */
	if (w->argc && !strcmp(w->argv[0], "--"))
		args_next(w);
	if (!w->argc)
		return args_error(w, "the command is missing after the service name");
	s.argv = w->argv;
	return serve_prepared(&s, name);
}

const struct verb serve_verbs[] = {
	VERB(NULL, "NAME", serve_run, .options = serve_options,
	     .help = "Offer a service on the ring NAME, and run COMMAND for each request. The\n"
		     "command reads the request from stdin and writes the reply to stdout.",
	     .example = "ringctl serve fleet service upper tr a-z A-Z"),
	{ }
};
