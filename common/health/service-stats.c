// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The statistics of services: reading, adding and judging them
 */
#include <stddef.h>
#include <string.h>
#include <sys/param.h>

#include "common/netlink/format.h"
#include "health.h"
#include "service-stats.h"

#define LEAST_FAILURES	3
#define NOTICES_MAX	10
#define SLOW_MEDIAN_US	100000
#define SLOW_P99_US	1000000
#define STALLED_MS	900	/* two samples that are a second apart, with some jitter */

/* struct service_stats is a sequence of numbers: the counters, and then the gauges. */
#define NUMBERS		(sizeof(struct service_stats) / sizeof(__u64))
#define COUNTERS	(offsetof(struct service_stats, pending) / sizeof(__u64))
#define SCALAR(name)	{ #name, offsetof(struct service_stats, name) / sizeof(__u64) }

static const struct {
	const char *name;
	size_t at;
} scalars[] = {
	SCALAR(calls), SCALAR(succeeded), SCALAR(timeouts), SCALAR(one_way), SCALAR(dropped),
	SCALAR(pending), SCALAR(backlog), SCALAR(recent_calls), SCALAR(recent_failures),
	SCALAR(latency_sum_ns), SCALAR(jobs_done), SCALAR(jobs_failed), SCALAR(jobs_unknown),
	SCALAR(jobs_waiting), SCALAR(jobs_unknown_recent), SCALAR(jobs_held),
};

#define SCALARS		(sizeof(scalars) / sizeof(*scalars))

const char *const service_error_names[SERVICE_ERRORS] = {
	"handler", "no_server", "rejected", "unknown", "cancelled",
};

/*
 * JSON
 */

struct json_object *service_stats_dump(request_dump_fn dump, const char *ring)
{
	struct out out = { .fields = fields_service };
	int status;

	out_restart(&out);
	status = dump(DMRING_CMD_SERVICE_STATS_GET, DMRING_A_SERVICE, ring, out_add, out_restart,
		      &out);
	if (!status)
		return out.list;

	json_object_put(out.list);
	return NULL;
}

bool service_stats_read(struct json_object *service, struct service_stats *stats)
{
	struct json_object *o = field(service, "stats", json_type_object);
	struct json_object *errors = field(o, "errors", json_type_object);
	size_t i;

	for (i = 0; i < SCALARS; i++)
		((__u64 *)stats)[scalars[i].at] = field_number(o, scalars[i].name);
	for (i = 0; i < SERVICE_ERRORS; i++)
		stats->errors[i] = field_number(errors, service_error_names[i]);
	for (i = 0; i < SERVICE_BUCKETS; i++)
		stats->latency[i] = json_object_get_uint64(field_item(o, "latency", i));
	return o;
}

/* The recent counts have no kinds of errors, so any attempt may be among them. */
static void drop_attempts(struct service_stats *stats)
{
	__u64 attempts = stats->errors[SERVICE_ERROR_NO_SERVER];
	__u64 recent = attempts < stats->recent_failures ? attempts : stats->recent_failures;

	stats->calls -= attempts;
	stats->errors[SERVICE_ERROR_NO_SERVER] = 0;
	stats->recent_calls -= recent;
	stats->recent_failures -= recent;
}

bool service_stats_read_net(struct json_object *service, struct service_stats *stats)
{
	const char *slash = strrchr(field_text(service, "service"), '/');
	bool has_stats = service_stats_read(service, stats);

	if (slash && !slash[1])
		drop_attempts(stats);
	return has_stats;
}

struct json_object *service_stats_json(const struct service_stats *stats)
{
	struct json_object *o = json_object_new_object(), *errors = json_object_new_object();
	struct json_object *latency;
	size_t i;

	for (i = 0; i < SCALARS; i++)
		field_set_number(o, scalars[i].name, ((const __u64 *)stats)[scalars[i].at]);

	json_object_object_add(o, "errors", errors);
	for (i = 0; i < SERVICE_ERRORS; i++)
		field_set_number(errors, service_error_names[i], stats->errors[i]);

	latency = report_add_list(o, "latency");
	for (i = 0; i < SERVICE_BUCKETS; i++)
		json_object_array_add(latency, json_object_new_uint64(stats->latency[i]));
	return o;
}

/*
 * Arithmetic
 */

void service_stats_add(struct service_stats *sum, const struct service_stats *more)
{
	size_t i;

	for (i = 0; i < NUMBERS; i++)
		((__u64 *)sum)[i] += ((const __u64 *)more)[i];
}

static void add_to_total(struct json_object *totals, const char *name,
			 const struct service_stats *more)
{
	struct json_object *total = json_object_new_object();
	struct service_stats sum;

	service_stats_read(field(totals, name, json_type_object), &sum);
	service_stats_add(&sum, more);

	field_set_text(total, "service", name);
	json_object_object_add(total, "stats", service_stats_json(&sum));
	json_object_object_add(totals, name, total);
}

void service_stats_total(struct json_object *totals, struct json_object *services)
{
	struct service_stats stats;
	size_t i;

	if (!json_object_is_type(services, json_type_array))
		return;

	for (i = 0; i < json_object_array_length(services); i++) {
		struct json_object *service = json_object_array_get_idx(services, i);

		if (service_stats_read(service, &stats))
			add_to_total(totals, field_text(service, "service"), &stats);
	}
}

bool service_stats_subtract(struct service_stats *stats, const struct service_stats *before)
{
	const __u64 *old = (const __u64 *)before;
	__u64 *new = (__u64 *)stats;
	size_t i;

	for (i = 0; i < COUNTERS; i++)
		if (new[i] < old[i])
			return false;

	for (i = 0; i < COUNTERS; i++)
		new[i] -= old[i];
	return true;
}

void service_stats_copy_gauges(struct service_stats *to, const struct service_stats *from)
{
	size_t i;

	for (i = COUNTERS; i < NUMBERS; i++)
		((__u64 *)to)[i] = ((const __u64 *)from)[i];
}

static __u64 ended_jobs(const struct service_stats *stats)
{
	return stats->jobs_done + stats->jobs_failed + stats->jobs_unknown;
}

__u64 service_stats_ended(const struct service_stats *stats)
{
	return stats->calls + ended_jobs(stats);
}

__u64 service_stats_failures(const struct service_stats *stats)
{
	return service_stats_ended(stats) - stats->succeeded - stats->jobs_done;
}

/* Workers may end many jobs in an interval in which none is accepted. */
__u64 service_stats_requests(const struct service_stats *stats)
{
	return stats->calls + MAX(stats->one_way, ended_jobs(stats) + stats->dropped);
}

/* A queued job is in both figures. */
__u64 service_stats_backlog(const struct service_stats *stats)
{
	return MAX(stats->backlog, stats->jobs_waiting);
}

/* A job fails in its handler, or has an unknown outcome, like a call. */
__u64 service_stats_errors(const struct service_stats *stats, enum service_error kind)
{
	if (kind == SERVICE_ERROR_HANDLER)
		return stats->errors[kind] + stats->jobs_failed;
	if (kind == SERVICE_ERROR_UNKNOWN)
		return stats->errors[kind] + stats->jobs_unknown;
	return stats->errors[kind];
}

__u64 service_stats_answered(const struct service_stats *stats)
{
	__u64 sum = 0;
	size_t i;

	for (i = 0; i < SERVICE_BUCKETS; i++)
		sum += stats->latency[i];
	return sum;
}

__u64 service_stats_bound_us(unsigned int bucket)
{
	return bucket < SERVICE_BUCKETS - 1 ? (__u64)DMRING_LATENCY_FIRST_US << bucket : 0;
}

/* Like Prometheus, it assumes that the times are spread evenly within a bucket. */
__u64 service_stats_percentile_us(const struct service_stats *stats, double percent)
{
	double rank = service_stats_answered(stats) * percent / 100;
	__u64 low = 0;
	unsigned int i;

	if (!service_stats_answered(stats))
		return 0;

	for (i = 0; i < SERVICE_BUCKETS - 1; i++) {
		__u64 count = stats->latency[i], high = service_stats_bound_us(i);

		if (count && rank <= count)
			return low + (high - low) * rank / count;
		rank -= count;
		low = high;
	}
	return low;
}

/*
 * Health
 */

bool service_stats_mostly_fails(const struct service_stats *stats)
{
	return stats->recent_failures >= LEAST_FAILURES &&
	       stats->recent_failures > stats->recent_calls / 2;
}

bool service_stats_is_failing(const struct service_stats *growth)
{
	struct service_stats interval = {
		.recent_calls = service_stats_requests(growth),
		.recent_failures = service_stats_failures(growth) + growth->dropped,
	};

	return service_stats_mostly_fails(&interval) || service_stats_mostly_fails(growth);
}

bool service_stats_has_waited(const struct service_stats *before, __u64 age_ms)
{
	return (before->pending || before->jobs_waiting) && age_ms >= STALLED_MS;
}

bool service_stats_is_stuck(const struct service_stats *growth, bool has_waited)
{
	return has_waited && (growth->pending || growth->jobs_waiting) &&
	       !service_stats_ended(growth);
}

bool service_stats_is_slow(const struct service_stats *growth, bool has_waited)
{
	return service_stats_is_stuck(growth, has_waited) ||
	       service_stats_percentile_us(growth, 50) >= SLOW_MEDIAN_US ||
	       service_stats_percentile_us(growth, 99) >= SLOW_P99_US;
}

static void add_notice(struct json_object *report, const char *ring, const char *name,
		       const struct service_stats *stats)
{
	const char *what = stats->calls ? "calls and jobs" : "jobs";

	report_notice(report, ring,
		      "service \"%s\" mostly fails: %llu of %llu %s in the last few seconds; see \"ringctl top %s\"",
		      name, stats->recent_failures, stats->recent_calls,
		      ended_jobs(stats) ? what : "calls", ring);
}

void service_stats_report(struct json_object *report, const char *ring, struct json_object *totals)
{
	struct service_stats stats;
	unsigned int count = 0;

	json_object_object_foreach(totals, name, total) {
		service_stats_read_net(total, &stats);
		if (!*name || !service_stats_mostly_fails(&stats))
			continue;

		if (++count <= NOTICES_MAX)
			add_notice(report, ring, name, &stats);
	}

	if (count > NOTICES_MAX)
		report_notice(report, ring, "%u more services mostly fail", count - NOTICES_MAX);
}
