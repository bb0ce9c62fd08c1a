// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The statistics of services: reading and adding them
 */
#include <stddef.h>
#include <string.h>
#include <sys/param.h>

#include "common/netlink/format.h"
#include "health.h"
#include "service-stats.h"

/* struct service_stats is a sequence of numbers: the counters, the gauges and the ages. */
#define NUMBERS		(sizeof(struct service_stats) / sizeof(__u64))
#define COUNTERS	(offsetof(struct service_stats, pending) / sizeof(__u64))
#define SUMMABLE	(offsetof(struct service_stats, idle_ms) / sizeof(__u64))
#define SCALAR(name)	{ #name, offsetof(struct service_stats, name) / sizeof(__u64) }

static const struct {
	const char *name;
	size_t at;
} scalars[] = {
	SCALAR(calls), SCALAR(succeeded), SCALAR(timeouts), SCALAR(one_way), SCALAR(dropped),
	SCALAR(pending), SCALAR(backlog), SCALAR(recent_calls), SCALAR(recent_failures),
	SCALAR(latency_sum_ns), SCALAR(jobs_done), SCALAR(jobs_failed), SCALAR(jobs_unknown),
	SCALAR(jobs_waiting), SCALAR(jobs_unknown_recent), SCALAR(jobs_held), SCALAR(idle_ms),
	SCALAR(succeeded_ms),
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

static void read_numbers(struct json_object *o, const char *name, __u64 *numbers, size_t count)
{
	struct json_object *list = field(o, name, json_type_array);

	for (size_t i = 0; list && i < count; i++)
		numbers[i] = json_object_get_uint64(json_object_array_get_idx(list, i));
}

bool service_stats_read(struct json_object *service, struct service_stats *stats)
{
	struct json_object *o = field(service, "stats", json_type_object);
	struct json_object *errors = field(o, "errors", json_type_object);
	size_t i;

	*stats = (struct service_stats){};
	if (!o || !json_object_object_length(o))
		return o;

	for (i = 0; i < SCALARS; i++)
		((__u64 *)stats)[scalars[i].at] = field_number(o, scalars[i].name);
	for (i = 0; i < SERVICE_ERRORS; i++)
		stats->errors[i] = field_number(errors, service_error_names[i]);
	read_numbers(o, "latency", stats->latency, SERVICE_BUCKETS);
	read_numbers(o, "failed_ms", stats->failed_ms, DMRING_FAILURES_KEPT);
	return true;
}

/* The recent counts and the ages have no kinds of errors, so any attempt may be among them. */
static void drop_attempts(struct service_stats *stats)
{
	__u64 attempts = stats->errors[SERVICE_ERROR_NO_SERVER];
	__u64 recent = attempts < stats->recent_failures ? attempts : stats->recent_failures;

	stats->calls -= attempts;
	stats->errors[SERVICE_ERROR_NO_SERVER] = 0;
	stats->recent_calls -= recent;
	stats->recent_failures -= recent;
	if (attempts)
		memset(stats->failed_ms, 0, sizeof(stats->failed_ms));
}

bool service_stats_read_net(struct json_object *service, struct service_stats *stats)
{
	const char *slash = strrchr(field_text(service, "service"), '/');
	bool has_stats = service_stats_read(service, stats);

	if (slash && !slash[1])
		drop_attempts(stats);

	/* A host of release 1.4 has no ages, so its last success may be the latest call. */
	if (stats->succeeded && !stats->succeeded_ms)
		stats->succeeded_ms = 1;

	stats->server_failures = service_stats_failures(stats) -
				 stats->errors[SERVICE_ERROR_NO_SERVER] -
				 stats->errors[SERVICE_ERROR_CANCELLED];
	return has_stats;
}

static void add_numbers(struct json_object *o, const char *name, const __u64 *numbers, size_t count)
{
	struct json_object *list = report_add_list(o, name);

	for (size_t i = 0; i < count; i++)
		json_object_array_add(list, json_object_new_uint64(numbers[i]));
}

/* The length of @numbers without the zeros at its end */
static size_t used_of(const __u64 *numbers, size_t count)
{
	while (count && !numbers[count - 1])
		count--;
	return count;
}

static void add_errors(struct json_object *o, const struct service_stats *stats, bool with_zeros)
{
	struct json_object *errors = json_object_new_object();

	for (size_t i = 0; i < SERVICE_ERRORS; i++)
		if (with_zeros || stats->errors[i])
			field_set_number(errors, service_error_names[i], stats->errors[i]);
	json_object_object_add(o, "errors", errors);
}

static void fill(struct json_object *o, const struct service_stats *stats, bool with_zeros)
{
	size_t buckets = with_zeros ? SERVICE_BUCKETS : used_of(stats->latency, SERVICE_BUCKETS);
	size_t failures = used_of(stats->failed_ms, DMRING_FAILURES_KEPT);
	const __u64 *numbers = (const __u64 *)stats;

	for (size_t i = 0; i < SCALARS; i++)
		if (with_zeros || numbers[scalars[i].at])
			field_set_number(o, scalars[i].name, numbers[scalars[i].at]);

	if (with_zeros || used_of(stats->errors, SERVICE_ERRORS))
		add_errors(o, stats, with_zeros);
	if (buckets)
		add_numbers(o, "latency", stats->latency, buckets);
	if (with_zeros || failures)
		add_numbers(o, "failed_ms", stats->failed_ms, failures);
}

struct json_object *service_stats_json(const struct service_stats *stats)
{
	struct json_object *o = json_object_new_object();

	fill(o, stats, false);
	return o;
}

void service_stats_complete(struct json_object *service)
{
	struct service_stats stats;

	if (service_stats_read(service, &stats))
		fill(field(service, "stats", json_type_object), &stats, true);
}

/*
 * Arithmetic
 */

static __u64 latest_of(__u64 a, __u64 b)
{
	return a && b ? MIN(a, b) : a ?: b;
}

/* Keeps the failures of both lists that a single host would have kept. */
static void merge_failures(__u64 *to, const __u64 *more)
{
	__u64 merged[DMRING_FAILURES_KEPT] = {}, from = 1;

	for (int i = 0; i < DMRING_FAILURES_KEPT; i++) {
		for (int j = 0; j < DMRING_FAILURES_KEPT; j++) {
			merged[i] = latest_of(merged[i], to[j] >= from ? to[j] : 0);
			merged[i] = latest_of(merged[i], more[j] >= from ? more[j] : 0);
		}
		if (!merged[i])
			break;
		from = merged[i] + DMRING_FAILURE_GAP_MS;
	}
	memcpy(to, merged, sizeof(merged));
}

void service_stats_add(struct service_stats *sum, const struct service_stats *more)
{
	for (size_t i = 0; i < SUMMABLE; i++)
		((__u64 *)sum)[i] += ((const __u64 *)more)[i];

	sum->idle_ms = latest_of(sum->idle_ms, more->idle_ms);
	sum->succeeded_ms = latest_of(sum->succeeded_ms, more->succeeded_ms);
	merge_failures(sum->failed_ms, more->failed_ms);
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
