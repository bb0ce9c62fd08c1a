// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * ringctl bench serve: starts a process for each session, so that each has its own CPU clock
 */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/util/signals.h"
#include "bench.h"

#define SESSIONS_MAX	8
#define REAP_MS		1000
#define REPLY_MS	5000

struct server {
	const char *ring;
	struct dmring *r;
	unsigned int sessions;
	int status;
};

static void reap(struct server *s)
{
	int result;

	while (s->sessions && waitpid(-1, &result, WNOHANG) > 0) {
		s->sessions--;
		if (WIFSIGNALED(result))
			log_err("a client's test was killed by signal %d", WTERMSIG(result));
		if (result)
			s->status = STATUS_FAILED;
	}
}

static bool is_valid(const struct bench_request *start)
{
	return start->op == BENCH_OP_START && start->timeout_ms <= BENCH_TIMEOUT_MAX_MS &&
	       start->size >= BENCH_SIZE_MIN && start->size <= DMRING_MSG_MAX;
}

static int run_child(struct server *s, const struct bench_request *start, pid_t parent, int ready)
{
	if (bench_leave(s->r, STATUS_OK))
		return STATUS_FAILED;
	if (prctl(PR_SET_PDEATHSIG, SIGTERM) || getppid() != parent)
		return STATUS_FAILED;

	return bench_session_run(s->ring, start, ready);
}

/* Returns 0 when the session serves, or an errno with a message in @why, which must be zeroed. */
static int start_session(struct server *s, const struct bench_request *start,
			 char why[DMRING_WHY_SIZE])
{
	pid_t parent = getpid(), child;
	int ready[2], error;

	if (pipe2(ready, O_CLOEXEC))
		return errno;

	child = fork();
	if (!child)
		_exit(run_child(s, start, parent, ready[1]));
	error = child < 0 ? errno : 0;
	close(ready[1]);

	s->sessions += !error;
	if (!error && read(ready[0], why, DMRING_WHY_SIZE - 1))
		error = EIO;
	close(ready[0]);
	return error;
}

/* Returns 0 or -errno. */
static int answer(struct server *s, const struct dmring_msg *m)
{
	char why[DMRING_WHY_SIZE] = "";
	struct bench_request start;
	int error;

	if (!bench_request_read(&start, m) || !is_valid(&start))
		return dmring_refuse_why(s->r, m->ref, EPROTO,
					 "invalid request; use the same release on all hosts");
	if (s->sessions == SESSIONS_MAX)
		return dmring_refuse_why(s->r, m->ref, EBUSY,
					 "too many benchmarks are running; try again later");

	error = start_session(s, &start, why);
	if (error)
		return dmring_refuse_why(s->r, m->ref, error, *why ? why : strerror(error));
	return dmring_reply_wait(s->r, m->ref, "", 0, REPLY_MS);
}

static int serve(struct server *s)
{
	const struct dmring_msg *m;
	int err;

	while (!bench_is_interrupted()) {
		err = dmring_next(s->r, &m, REAP_MS);
		if (err == -ENOTCONN)
			return log_err("no longer a member of the ring: %s",
				       dmring_reason_str(dmring_reason(s->r)));
		if (!err && m->type != DMRING_REC_REQUEST)
			continue;

		reap(s);
		if (!err)
			err = answer(s, m);
		if (err && err != -ETIMEDOUT && err != -EOVERFLOW && !bench_is_interrupted())
			s->status = log_err("cannot answer a client: %s", bench_why(err));
	}
	return s->status;
}

static int announce(struct server *s)
{
	char service[BENCH_NAME_SIZE], status[DMRING_STATUS_SIZE];
	int err = dmring_offer(s->r, bench_name(service, bench_new_id()), NULL);

	snprintf(status, sizeof(status), BENCH_STATUS "%s", service);
	if (!err)
		err = dmring_status_set(s->r, 0, 0, status);
	if (err)
		return log_err("cannot offer the benchmark's service: %s", bench_why(err));

	log_info("ready; run \"ringctl bench %s\" on another host", s->ring);
	return STATUS_OK;
}

int bench_serve(const struct bench_options *o)
{
	struct server s = { .ring = o->ring };
	int status, err = bench_join(&s.r, o->ring, stop_deadline(o->timeout));

	if (err)
		return log_err("%s", bench_why(err));

	/* An inherited SIG_IGN would hide the ends of the sessions. */
	signal(SIGCHLD, SIG_DFL);
	status = announce(&s) ?: serve(&s);
	return bench_leave(s.r, status);
}
