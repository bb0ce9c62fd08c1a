// SPDX-License-Identifier: GPL-2.0-or-later
/* Judging the calls of one service; see services.h */
#include <sys/param.h>

#include "services.h"

#define LEAST_FAILURES	3
#define SLOW_MEDIAN_US	100000
#define SLOW_P99_US	1000000
#define STALLED_MS	900	/* two samples that are a second apart, with some jitter */

/* A run of failures is current for so many times its own length, and at most for RUN_MAX_MS. */
#define RUN_FACTOR	4
#define RUN_MAX_MS	600000
#define SERVER_FAILURE_MS (25 * 3600000)	/* a service may be called only once a day */

const char *const call_state_names[CALLS_IDLE + 1] = {
	"failing", "stuck", "slow", "errors", "ok", "idle",
};

static bool mostly_fails(const struct service_stats *stats)
{
	return stats->recent_failures >= LEAST_FAILURES &&
	       stats->recent_failures > stats->recent_calls / 2;
}

static bool is_after_last_success(const struct service_stats *stats, __u64 failed_ms)
{
	return failed_ms && (!stats->succeeded_ms || failed_ms < stats->succeeded_ms);
}

/* A rarely called service never has enough recent calls, but it can have a run of failures. */
static bool has_run(const struct service_stats *stats)
{
	return is_after_last_success(stats, stats->failed_ms[DMRING_FAILURES_KEPT - 1]);
}

/* This ends soon after busy callers stop, so that a retired name is no problem for long. */
static bool fails_now(const struct service_stats *stats)
{
	__u64 last = stats->failed_ms[0], first = stats->failed_ms[DMRING_FAILURES_KEPT - 1];

	return mostly_fails(stats) ||
	       (has_run(stats) && last <= MIN(RUN_FACTOR * (first - last), RUN_MAX_MS));
}

/* Has the last call failed, and does that still matter? */
static bool ends_with_failure(const struct service_stats *stats)
{
	__u64 last = stats->failed_ms[0];

	return is_after_last_success(stats, last) &&
	       last <= (stats->server_failures ? SERVER_FAILURE_MS : RUN_MAX_MS);
}

/* Only a success shows that a server has recovered, and the next call may come much later. */
static bool has_not_recovered(const struct service_stats *stats)
{
	return stats->server_failures >= LEAST_FAILURES && ends_with_failure(stats) &&
	       (has_run(stats) || !stats->succeeded_ms);
}

bool calls_are_failing(const struct service_stats *stats, bool has_server)
{
	return fails_now(stats) || (has_server && has_not_recovered(stats));
}

bool calls_need_attention(const struct service_stats *stats)
{
	return stats->recent_failures || stats->jobs_unknown_recent || stats->jobs_waiting ||
	       stats->jobs_held || ends_with_failure(stats);
}

/* The module of release 1.4 does not tell the age, so its names stay. */
bool calls_are_recent(const struct service_stats *stats)
{
	return stats->idle_ms < SERVICE_RECENT_MS || stats->pending ||
	       service_stats_backlog(stats) || stats->jobs_unknown_recent ||
	       fails_now(stats);
}

static __u64 failures_of(const struct service_stats *growth)
{
	return service_stats_failures(growth) + growth->dropped;
}

static bool has_open_requests(const struct service_stats *stats)
{
	return stats->pending || stats->jobs_waiting;
}

void calls_add(struct recent_calls *sum, const struct service_stats *latest,
	       const struct service_stats *before, __u64 ms)
{
	struct service_stats growth = *latest;

	service_stats_subtract(&growth, ms ? before : latest);
	service_stats_add(&sum->stats, &growth);
	if (!ms)
		return;

	sum->rate += service_stats_requests(&growth) * 1e3 / ms;
	sum->failure_rate += failures_of(&growth) * 1e3 / ms;
	sum->is_measured = true;
	sum->has_waited |= has_open_requests(before) && ms >= STALLED_MS;
}

static bool is_stuck(const struct recent_calls *calls)
{
	return calls->has_waited && has_open_requests(&calls->stats) &&
	       !service_stats_ended(&calls->stats);
}

static bool is_slow(const struct recent_calls *calls)
{
	return is_stuck(calls) ||
	       service_stats_percentile_us(&calls->stats, 50) >= SLOW_MEDIAN_US ||
	       service_stats_percentile_us(&calls->stats, 99) >= SLOW_P99_US;
}

static enum call_state state_of(const struct recent_calls *calls, bool has_server)
{
	const struct service_stats *stats = &calls->stats;

	if (calls_are_failing(stats, has_server))
		return CALLS_FAILING;
	if (is_stuck(calls))
		return CALLS_STUCK;
	if (is_slow(calls))
		return CALLS_SLOW;
	if (failures_of(stats))
		return CALLS_ERRORS;
	return service_stats_requests(stats) || has_open_requests(stats) ? CALLS_OK : CALLS_IDLE;
}

enum call_state calls_state(struct json_object *calls, bool has_server)
{
	const char *name = has_server ? "" : field_text(calls, "state_without_server");
	enum call_state state = CALLS_FAILING;

	if (!*name)
		name = field_text(calls, "state");
	while (state < CALLS_IDLE && strcmp(call_state_names[state], name))
		state++;
	return state;
}

bool calls_fail(struct json_object *calls, bool has_server)
{
	return calls_state(calls, has_server) == CALLS_FAILING;
}

/* Adds each kind of error, and the name of the most frequent kind. */
static void describe_errors(struct json_object *o, const struct service_stats *stats)
{
	const char *name = stats->timeouts ? "timeout" : stats->dropped ? "dropped" : NULL;
	struct json_object *errors = json_object_new_object();
	__u64 most = stats->timeouts;

	for (int i = 0; i < SERVICE_ERRORS; i++) {
		__u64 count = service_stats_errors(stats, i);

		field_set_number(errors, service_error_names[i], count);
		if (count > most) {
			most = count;
			name = service_error_names[i];
		}
	}

	json_object_object_add(o, "errors", errors);
	field_set_number(o, "timeouts", stats->timeouts);
	if (name)
		field_set_text(o, "error", name);
}

/* A failing service shows the figures by which it was judged. */
static void describe_failures(struct json_object *o, const struct service_stats *stats)
{
	bool is_judged = mostly_fails(stats), is_failing = calls_are_failing(stats, true);

	field_set_number(o, "calls", is_judged ? stats->recent_calls : service_stats_ended(stats));
	field_set_number(o, "failures",
			 is_judged ? stats->recent_failures : service_stats_failures(stats));
	field_set_number(o, "recent_failures", stats->recent_failures);
	field_set_flag(o, "failing", is_failing);
	if (is_failing && !is_judged)
		field_set_number(o, "failed_ms", stats->failed_ms[0]);
}

struct json_object *calls_describe(const struct recent_calls *calls)
{
	const struct service_stats *stats = &calls->stats;
	enum call_state state = state_of(calls, true), without_server = state_of(calls, false);
	struct json_object *o = json_object_new_object();

	field_set_text(o, "state", call_state_names[state]);
	if (without_server != state)
		field_set_text(o, "state_without_server", call_state_names[without_server]);
	field_set_flag(o, "slow", is_slow(calls));
	describe_failures(o, stats);
	describe_errors(o, stats);

	field_set_number(o, "pending", stats->pending);
	field_set_number(o, "backlog", stats->backlog);
	field_set_number(o, "jobs_waiting", stats->jobs_waiting);
	field_set_number(o, "jobs_held", stats->jobs_held);
	field_set_number(o, "jobs_unknown_recent", stats->jobs_unknown_recent);

	if (calls->is_measured) {
		json_object_object_add(o, "rate", json_object_new_double(calls->rate));
		json_object_object_add(o, "failure_rate",
				       json_object_new_double(calls->failure_rate));
	}
	if (service_stats_answered(stats)) {
		field_set_number(o, "p50_us", service_stats_percentile_us(stats, 50));
		field_set_number(o, "p99_us", service_stats_percentile_us(stats, 99));
	}
	return o;
}
