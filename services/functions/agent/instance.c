// SPDX-License-Identifier: GPL-2.0-or-later
/* State machine of one instance on this host, across its restarts */
#include <unistd.h>

#include "agent.h"

#define BACKOFF_MIN_S	0.1
#define BACKOFF_MAX_S	30
#define RECOVERED_S	10	/* being steady for this long resets the failure count */
#define FLAPPING_S	600	/* the time in which local_instance.relapses count */
#define WATCHED_S	900	/* see local_instance.watched_until */
#define GRACE_STEPS	3	/* a manager's shutdown has this many phases of up to "grace" */
#define GRACE_EXTRA_S	5
#define RECOVER_ADDRESS_MS 3000	/* the default of "recover" for a function with an address */

static const char *const names_state[] = {
	[INSTANCE_WAITING] = STATE_WAITING,
	[INSTANCE_STARTING] = STATE_STARTING,
	[INSTANCE_RUNNING] = STATE_RUNNING,
	[INSTANCE_DOWN] = STATE_DOWN,
	[INSTANCE_FAILED] = STATE_FAILED,
	[INSTANCE_STOPPING] = STATE_STOPPING,
};

static const struct revision *revision_of(const struct local_instance *in)
{
	return &in->process.launch.revision;
}

/* @timeout: seconds until on_timer(); 0 for never */
static void set_state(struct local_instance *in, enum instance_state state, const char *detail,
		      double timeout)
{
	in->state = state;
	in->steady = false;
	in->since = time(NULL);
	g_strlcpy(in->detail, detail, sizeof(in->detail));
	ev_timer_stop(EV_DEFAULT, &in->timer);
	ev_now_update(EV_DEFAULT);
	if (timeout)
		timer_set(&in->timer, timeout);
	agent_wake();
}

static void reset_failures(struct local_instance *in)
{
	in->failures = 0;
	backoff_reset(&in->backoff);
}

static void note_relapse(struct local_instance *in)
{
	memmove(in->relapses + 1, in->relapses, sizeof(in->relapses) - sizeof(in->relapses[0]));
	in->relapses[0] = agent_boottime();
}

static bool is_flapping(const struct local_instance *in)
{
	double oldest = in->relapses[G_N_ELEMENTS(in->relapses) - 1];

	return oldest && agent_boottime() < oldest + FLAPPING_S;
}

static bool has_regressed(const struct local_instance *in)
{
	return in->late_failures >= BROKEN_FAILURES && agent_boottime() < in->watched_until;
}

/* Fencing is not the revision's fault, so it does not count as a failure. */
static void schedule_restart(struct local_instance *in)
{
	g_autofree char *text = NULL;
	bool fenced = !strcmp(in->process.cause, PROCESS_FENCED);
	double delay = fenced ? backoff_peek(&in->backoff) : backoff_next(&in->backoff);

	if (!fenced && !in->failures)
		note_relapse(in);
	in->restarts++;
	in->failures += !fenced;
	in->late_failures += !fenced && in->was_steady;
	g_strlcpy(in->failure, in->process.cause, sizeof(in->failure));
	text = g_strdup_printf("ringd: %s; restarting in %g s", in->failure, delay);
	logbuf_add(in->function, in->process.launch.number, text);
	set_state(in, INSTANCE_FAILED, in->failure, delay);
}

static void on_exited(struct process *p)
{
	struct local_instance *in = container_of(p, struct local_instance, process);

	if (in->state == INSTANCE_STOPPING)
		set_state(in, INSTANCE_WAITING, "", 0);
	else
		schedule_restart(in);
}

/* The first call marks the instance as steady. A second one, RECOVERED_S later, clears failures. */
static void mark_steady(struct local_instance *in)
{
	if (in->steady)
		reset_failures(in);
	else if (in->failures)
		timer_set(&in->timer, RECOVERED_S);
	in->steady = true;
	in->was_steady = true;
	agent_wake();
}

/* While an instance is down, its floating address serves nobody. */
static double recovery_time(const struct revision *r)
{
	return (r->recover ?: *r->address ? MIN(r->start, RECOVER_ADDRESS_MS) : r->start) / 1e3;
}

static bool is_on_trial(const struct local_instance *in)
{
	const struct function_spec *spec = model_function(&agent_ctx.model, in->function);

	return !in->was_steady && spec && strcmp(spec->stable, in->hash);
}

/* An instance that never becomes steady would block a rolling update forever, so it is killed. */
static void mark_down(struct local_instance *in, const char *detail)
{
	g_autofree char *cause = g_strconcat("stopped responding: ", detail, NULL);

	if (is_on_trial(in))
		process_kill(&in->process, cause);
	set_state(in, INSTANCE_DOWN, detail, recovery_time(revision_of(in)));
}

static void postpone_kill(struct local_instance *in)
{
	if (in->state != INSTANCE_DOWN)
		return;

	in->is_overdue = false;
	timer_set(&in->timer, recovery_time(revision_of(in)));
}

static void on_reported(struct process *p, const char *state, const char *detail)
{
	struct local_instance *in = container_of(p, struct local_instance, process);
	bool ready = !strcmp(state, "serving"), was_ready = in->state == INSTANCE_RUNNING;

	if (in->state == INSTANCE_STOPPING)
		return;
	if (!strcmp(state, "healthy")) {
		in->answered_well = !*revision_of(in)->health;
		if (was_ready && !in->steady && !ev_is_active(&in->timer) &&
		    !ev_is_pending(&in->timer))
			mark_steady(in);
	} else if (!strcmp(state, "alive")) {
		postpone_kill(in);
	} else if (ready && !was_ready) {
		in->is_overdue = false;
		set_state(in, INSTANCE_RUNNING, "", revision_of(in)->steady / 1e3);
	} else if (!ready && was_ready) {
		mark_down(in, detail);
	} else if (strcmp(in->detail, detail)) {
		g_strlcpy(in->detail, detail, sizeof(in->detail));
		agent_wake();
	}
}

void instance_kill_overdue(struct local_instance *in)
{
	g_autofree char *cause = NULL;

	cause = g_strdup_printf("not ready after %g s%s%s", in->state == INSTANCE_DOWN ?
				recovery_time(revision_of(in)) : revision_of(in)->start / 1e3,
				*in->detail ? ": " : "", in->detail);
	process_kill(&in->process, cause);
}

static void mark_overdue(struct local_instance *in)
{
	in->is_overdue = true;
	agent_wake();
}

/* With a health check, the instance becomes steady only when the next probe passes. */
static void on_timer(struct ev_loop *loop, struct ev_timer *w, int events)
{
	struct local_instance *in = container_of(w, struct local_instance, timer);

	if (in->state == INSTANCE_FAILED)
		set_state(in, INSTANCE_WAITING, "", 0);
	else if (in->state == INSTANCE_DOWN)
		mark_overdue(in);
	else if (in->state != INSTANCE_RUNNING)
		instance_kill_overdue(in);
	else if (in->steady || !*revision_of(in)->health)
		mark_steady(in);
}

struct local_instance *instance_new(const char *function, unsigned int number)
{
	struct local_instance *in = g_new0(struct local_instance, 1);

	g_snprintf(in->key, sizeof(in->key), "%s/%u", function, number);
	g_strlcpy(in->function, function, sizeof(in->function));
	in->backoff = (struct backoff){ .min = BACKOFF_MIN_S, .max = BACKOFF_MAX_S };
	in->process.reported = on_reported;
	in->process.exited = on_exited;
	in->process.launch = (struct launch){ .function = in->function, .number = number };
	ev_init(&in->timer, on_timer);
	return in;
}

void instance_free(void *instance)
{
	struct local_instance *in = instance;

	ev_timer_stop(EV_DEFAULT, &in->timer);
	json_object_put(revision_of(in)->json);
	g_free(in);
}

/* A "restart" brings no new release, and the previous definition may be very old by then. */
static bool is_update(const struct local_instance *in)
{
	const struct function_spec *spec = model_function(&agent_ctx.model, in->function);

	return *spec->stable && strcmp(spec->stable, in->hash) && !revision_of(in)->generation;
}

void instance_set_revision(struct local_instance *in, const struct revision *revision)
{
	json_object_get(revision->json);
	json_object_put(revision_of(in)->json);
	in->process.launch.revision = *revision;
	g_strlcpy(in->hash, in->assigned, sizeof(in->hash));
	in->watched_until = is_update(in) ? agent_boottime() + WATCHED_S : 0;

	in->restarts = 0;
	in->late_failures = 0;
	in->is_overdue = false;
	memset(in->relapses, 0, sizeof(in->relapses));
	reset_failures(in);
	set_state(in, INSTANCE_WAITING, "", 0);
}

void instance_wait(struct local_instance *in, const char *reason)
{
	if (strcmp(in->detail, reason))
		set_state(in, INSTANCE_WAITING, reason, 0);
}

/* ringctl of release 1.4 does not check its definitions, and an agent may join later as root. */
static bool lacks_user(const struct local_instance *in)
{
	return !geteuid() && !*revision_of(in)->user &&
	       !users_is_implicit_root(&agent_ctx.model, in->function);
}

void instance_start(struct local_instance *in, double deadline)
{
	if (lacks_user(in)) {
		g_strlcpy(in->process.cause, "the definition " USERS_MISSING,
			  sizeof(in->process.cause));
		schedule_restart(in);
		return;
	}

	in->was_steady = false;
	in->answered_well &= is_on_trial(in);
	in->process.launch.is_on_trial = in->answered_well;

	if (process_start(&in->process, deadline))
		set_state(in, INSTANCE_STARTING, "", revision_of(in)->start / 1e3);
	else
		schedule_restart(in);
}

void instance_stop(struct local_instance *in)
{
	double grace = revision_of(in)->grace / 1e3;

	if (in->state == INSTANCE_STOPPING)
		return;
	process_terminate(&in->process);
	set_state(in, INSTANCE_STOPPING, "", GRACE_STEPS * grace + GRACE_EXTRA_S);
}

/* The messages may have been truncated inside a UTF-8 character. */
struct json_object *instance_encode_status(const struct local_instance *in)
{
	bool regressed = has_regressed(in), flaps = regressed || is_flapping(in);
	g_autofree char *detail = g_utf8_make_valid(in->detail, -1);
	g_autofree char *failure = g_utf8_make_valid(in->failures || flaps ? in->failure : "", -1);
	const struct instance_status status = {
		.state = names_state[in->state], .revision = in->hash, .since = in->since,
		.restarts = in->restarts, .steady = in->steady, .detail = detail,
		.failures = in->failures, .failure = failure, .flaps = flaps,
		.regressed = regressed,
	};

	return record_encode(schema_status, &status);
}
