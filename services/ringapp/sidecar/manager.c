// SPDX-License-Identifier: GPL-2.0-or-later
/* Supervision of the managed program; its service is offered while it is healthy */
#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>

#include "monitor/monitor.h"
#include "status/status.h"
#include "sidecar.h"

#define BACKOFF_MIN_S		0.05
#define BACKOFF_MAX_S		30
/* The maximum after a run in which the program has served. */
#define BACKOFF_SERVED_S	1
#define STABLE_S		10	/* serving for this long resets the back-off */
/* How long an early exit waits for the first health check. */
#define FIRST_PROBE_S		1
#define REVIEW_S		0.25

static struct {
	bool running;
	int status;		/* wait status of the last run */
	bool probed;		/* the health check has a result for this run */
	char *untrusted;	/* that result, if another user listens at the address; or NULL */
	unsigned int restarts;
	struct backoff backoff;
	double serving_since;	/* 0 if the current run has not served */
	__u64 answered;		/* exchange_answered() at the start of this run */
	__u64 succeeded;	/* exchange_succeeded() at the last review */
	double hung_since;
	bool stopping;
	struct ev_timer ended;
	struct ev_timer restart;
	struct ev_timer hung;
	struct ev_timer review;	/* active while the application is down */
} manager = { .backoff = { .min = BACKOFF_MIN_S, .max = BACKOFF_MAX_S } };

static void publish(enum offer_state state, const char *detail)
{
	ev_timer_stop(EV_DEFAULT, &manager.review);
	offer_set(state, manager.restarts, detail);
}

void manager_signal(int signo)
{
	if (manager.running)
		monitor_signal_program(signo);
}

static void start_hung_timer(void)
{
	manager.hung_since = now();
	timer_set(&manager.hung, ringapp_opts.start);
}

/*
 * Instances that are down together restart one after the other. The wait has a limit, because
 * another one may never recover. ringd-agent does the same for supervised instances.
 */
static bool must_wait_for_others(void)
{
	struct json_object *host = status_of_host();
	unsigned int ahead = peers_count_ahead(offer_member(), field_number(host, "node"));

	json_object_put(host);
	return ahead && now() < manager.hung_since + (1 + ahead) * ringapp_opts.start;
}

static void on_hung(struct ev_loop *loop, struct ev_timer *w, int events)
{
	if (manager.serving_since && ringapp_opts.service && must_wait_for_others()) {
		timer_set(w, REVIEW_S);
		return;
	}

	log_err("%s did not respond at %s for %g s (\"start\"); killing it",
		ringapp_opts.command[0], target_name(), ringapp_opts.start);
	exchange_expire();
	manager_signal(SIGKILL);
}

static void mark_serving(void)
{
	ev_timer_stop(EV_DEFAULT, &manager.hung);
	manager.serving_since = manager.serving_since ?: now();
	publish(OFFER_SERVING, NULL);

	/* ringd-agent then demands as much of the next release, with DMRING_TRIAL. */
	if (!ringapp_opts.health && health_answered_well())
		offer_report("healthy", "");
}

/* An application that is down but answers is not killed, and serves if no other one does. */
static void on_review(struct ev_loop *loop, struct ev_timer *w, int events)
{
	offer_keep(health_still_answers(exchange_busy()) && !peers_any_serving(offer_member()));
	timer_set(w, REVIEW_S);
	if (manager.succeeded == exchange_succeeded())
		return;

	manager.succeeded = exchange_succeeded();
	offer_report_alive();
	if (ev_is_active(&manager.hung))
		start_hung_timer();
}

/* The review must not see this instance's own status "serving", so it follows the new status. */
static void mark_down(const char *reason)
{
	manager.succeeded = exchange_succeeded();
	offer_keep(health_still_answers(exchange_busy()));
	publish(OFFER_DOWN, reason);
	on_review(EV_DEFAULT, &manager.review, 0);
}

/*
 * Publishes a failed health check. While the program starts, a closed port is normal, and only
 * ringd-agent is told. The status then changes only if the result @concerns_trust, which means that
 * another user has begun or ceased to listen at the program's address.
 */
static void mark_not_serving(const char *reason, bool concerns_trust)
{
	if (ringapp_opts.command && !ringapp_opts.supervised && !ev_is_active(&manager.hung))
		start_hung_timer();
	if (manager.serving_since || !ringapp_opts.command)
		mark_down(reason);
	else if (concerns_trust)
		publish(OFFER_STARTING, reason);
	else
		offer_report("starting", reason);
}

static void on_health(const char *reason, bool untrusted)
{
	bool concerns_trust = untrusted || manager.untrusted;

	manager.probed = true;
	g_free(manager.untrusted);
	manager.untrusted = untrusted ? g_strdup(reason) : NULL;
	if (ringapp_opts.command && !manager.running)
		timer_set(&manager.ended, 0);
	else if (reason)
		mark_not_serving(reason, concerns_trust);
	else
		mark_serving();
}

static bool was_stable(void)
{
	return manager.serving_since && (exchange_answered() != manager.answered ||
					 now() - manager.serving_since >= STABLE_S);
}

static void restart_later(const char *reason)
{
	g_autofree char *detail = NULL;
	struct backoff *backoff = &manager.backoff;

	if (ringapp_opts.supervised) {
		offer_report("failed", reason);
		exit(STATUS_FAILED);
	}
	if (was_stable())
		backoff_reset(backoff);
	backoff_next(backoff);
	if (ringapp_opts.at && manager.serving_since)
		backoff->delay = MIN(backoff->delay, BACKOFF_SERVED_S);
	manager.restarts++;
	detail = g_strdup_printf("%s; next start in %g s", reason, backoff->delay);
	publish(OFFER_RESTARTING, detail);
	timer_set(&manager.restart, backoff->delay);
}

static void on_ended(struct ev_loop *loop, struct ev_timer *w, int events)
{
	g_autofree char *reason = NULL;
	bool exited = WIFEXITED(manager.status);

	health_stop();
	reason = g_strdup_printf("%s%s%s %d", manager.untrusted ?: "",
				 manager.untrusted ? "; " : "",
				 exited ? "exit status" : "killed by signal",
				 exited ? WEXITSTATUS(manager.status) : WTERMSIG(manager.status));
	restart_later(reason);
}

/*
 * A program exits at once if another user has its port. So an exit waits for the first health
 * check, whose result tells whether that was the cause.
 */
static void on_exited(int status)
{
	manager.running = false;
	manager.status = status;
	ev_timer_stop(EV_DEFAULT, &manager.hung);
	if (manager.stopping)
		return;
	if (manager.probed)
		on_ended(EV_DEFAULT, &manager.ended, 0);
	else
		timer_set(&manager.ended, FIRST_PROBE_S);
}

static bool start_program(void)
{
	g_autofree char *reason = NULL;
	int err = monitor_start_program(on_exited);

	if (!err)
		return true;
	reason = g_strdup_printf("cannot run %s: %s", ringapp_opts.command[0], g_strerror(-err));
	restart_later(err == -ENOENT ? "no such command" : reason);
	return false;
}

static void on_restart(struct ev_loop *loop, struct ev_timer *w, int events)
{
	manager.serving_since = 0;
	manager.answered = exchange_answered();
	manager.probed = false;
	g_clear_pointer(&manager.untrusted, g_free);
	listener_reset();
	manager.running = start_program();
	if (!manager.running)
		return;
	publish(OFFER_STARTING, NULL);
	if (ringapp_opts.at)
		health_start(on_health);
	else
		on_health(NULL, false);
}

bool manager_is_wanted(void)
{
	return ringapp_opts.service || ringapp_opts.command;
}

void manager_start(void)
{
	ev_init(&manager.ended, on_ended);
	ev_init(&manager.restart, on_restart);
	ev_init(&manager.hung, on_hung);
	ev_init(&manager.review, on_review);
	offer_init();
	if (ringapp_opts.command)
		on_restart(EV_DEFAULT, &manager.restart, 0);
	else
		health_start(on_health);
}

void manager_withdraw(void)
{
	if (manager.stopping || !manager_is_wanted())
		return;
	manager.stopping = true;
	ev_timer_stop(EV_DEFAULT, &manager.ended);
	ev_timer_stop(EV_DEFAULT, &manager.restart);
	ev_timer_stop(EV_DEFAULT, &manager.hung);
	health_stop();
	publish(OFFER_STOPPING, NULL);
}

unsigned int manager_busy(void)
{
	return manager.running;
}
