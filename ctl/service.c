// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * ringctl service: listing the services that members offer, reserving names, and purging jobs
 */
#include <stdio.h>
#include <stdlib.h>

#include <dmring.h>
#include <libmnl/libmnl.h>

#include "common/cli/verb.h"
#include "common/health/service-stats.h"
#include "common/netlink/attr.h"
#include "common/netlink/genl.h"
#include "common/netlink/host.h"
#include "common/netlink/reservations.h"
#include "common/proto/json-parse.h"
#include "common/util/log.h"
#include "common/util/stdout.h"
#include "survey/survey.h"

static void print_latency(const struct service_stats *stats)
{
	__u64 answered = service_stats_answered(stats);

	if (answered)
		printf("    latency_us mean %llu p50 %llu p90 %llu p99 %llu\n",
		       stats->latency_sum_ns / answered / 1000,
		       service_stats_percentile_us(stats, 50),
		       service_stats_percentile_us(stats, 90),
		       service_stats_percentile_us(stats, 99));
}

static void print_stats(struct json_object *service, const struct service_stats *stats)
{
	const char *name = field_text(service, "service");
	int i;

	printf("\nring %s %s%s\n", field_text(service, "ring"),
	       *name ? "service " : "all further services", name);
	printf("    calls %llu succeeded %llu timeouts %llu pending %llu %s %llu\n",
	       stats->calls, stats->succeeded, stats->timeouts, stats->pending,
	       text_word(WORDS_SERVICE, "backlog"), stats->backlog);

	printf("    errors");
	for (i = 0; i < SERVICE_ERRORS; i++)
		printf(" %s %llu", service_error_names[i], stats->errors[i]);
	printf("\n    one_way %llu dropped %llu\n", stats->one_way, stats->dropped);
	printf("    jobs_done %llu jobs_failed %llu jobs_unknown %llu jobs_waiting %llu\n",
	       stats->jobs_done, stats->jobs_failed, stats->jobs_unknown, stats->jobs_waiting);
	print_latency(stats);
}

static int print_offers(struct json_object *services)
{
	struct out out = { .fields = fields_service, .columns = true };
	struct json_object *service;
	size_t i;

	out_restart(&out);
	for (i = 0; (service = json_object_array_get_idx(services, i)); i++)
		if (cli_flags.json || field_number(service, "members"))
			json_object_array_add(out.list, json_object_get(service));
	return out_end(&out);
}

/* @ring may be NULL. Some of the rings may then hide their statistics, and others not. */
static void explain_missing_stats(const char *ring, bool has_any)
{
	if (host_is_admin() || (ring && has_any))
		return;

	log_info("one host's statistics need root, or a ring with \"identify\"; for the sums of all hosts, run \"ringctl -s service show %s all-hosts\"",
		 ring ?: "NAME");
}

static int print_all_stats(struct json_object *services, const char *ring)
{
	struct json_object *service;
	struct service_stats stats;
	bool has_any = false;
	size_t i;

	for (i = 0; (service = json_object_array_get_idx(services, i)); i++) {
		if (!service_stats_read(service, &stats))
			continue;

		if (!cli_flags.json)
			print_stats(service, &stats);
		has_any = true;
	}

	explain_missing_stats(ring, has_any);
	return output_commit();
}

/* Like service_stats_dump(), without the statistics */
static struct json_object *dump_offers(const char *ring)
{
	struct out out = { .fields = fields_service };

	out_restart(&out);
	if (!request_dump(DMRING_CMD_SERVICE_GET, DMRING_A_SERVICE, ring, out_add, out_restart,
			  &out))
		return out.list;

	json_object_put(out.list);
	return NULL;
}

static int show_this_host(struct args *w)
{
	struct json_object *services;
	const char *ring;
	int status;

	if (args_last(w, &ring))
		return STATUS_USAGE;

	services = cli_flags.stats ? service_stats_dump(request_dump, ring) : dump_offers(ring);
	if (!services)
		return STATUS_FAILED;
	host_lists_sort_services(services);

	status = ring ? STATUS_OK : request_report_unreadable();
	status = status ?: print_offers(services);
	if (!status && cli_flags.stats)
		status = print_all_stats(services, ring);
	json_object_put(services);
	return status;
}

static void print_sums(struct json_object *survey)
{
	struct json_object *sums = field(survey, "services", json_type_object);
	struct service_stats stats;
	struct json_object_iter it;

	if (!sums || !cli_flags.stats)
		return;

	json_object_object_foreachC(sums, it) {
		field_set_text(it.val, "ring", field_text(survey, "ring"));
		service_stats_read(it.val, &stats);
		print_stats(it.val, &stats);
	}
}

static int service_show(struct args *w)
{
	if (survey_show_is_wanted(w))
		return survey_show(w, SURVEY_SERVICES, print_sums);
	return show_this_host(w);
}

static int replace_users(const char *ring, const char *service, const struct reservations *users)
{
	struct nlmsghdr *nlh = reservations_request(ring, DMRING_RESERVED_BY_HAND, service, users);
	int status = nl_do(nlh, NULL, NULL);

	free(nlh);
	return status;
}

static int service_reserve(struct args *w)
{
	struct reservations users = { 0 };
	char service[DMRING_NAME_SIZE];
	int status = STATUS_USAGE;
	const char *ring;

	if (!args_ring(w, &ring) && !reservations_parse_name(w, service) &&
	    !reservations_parse_users(w, service, &users))
		status = replace_users(ring, service, &users);
	reservations_free(&users);
	return status;
}

static int service_release(struct args *w)
{
	char service[DMRING_NAME_SIZE];
	const char *ring;

	if (args_ring(w, &ring) || reservations_parse_name(w, service) || args_end(w))
		return STATUS_USAGE;
	return replace_users(ring, service, &(struct reservations){ 0 });
}

static int service_reserved(struct args *w)
{
	return request_table(w, DMRING_CMD_RESERVATION_GET, DMRING_A_RESERVATION,
			     fields_reservation);
}

static int parse_service(struct args *w, char service[DMRING_NAME_SIZE])
{
	const char *name;

	if (args_require(w, &name, "the service name is missing"))
		return STATUS_USAGE;
	if (dmring_service_name(name, service))
		return args_invalid(w, name, "invalid service name \"%s\": use 1 to %d bytes", name,
				    DMRING_SERVICE_MAX);
	return STATUS_OK;
}

static void note_purged(const struct nlattr *service, void *count)
{
	*(__u32 *)count = attr_find_u32(service, DMRING_A_SERVICE_PURGED);
}

static int service_purge(struct args *w)
{
	char buf[NL_REQUEST_SIZE], service[DMRING_NAME_SIZE];
	struct nlattr *nest;
	const char *ring;
	__u32 count = 0;

	if (args_ring(w, &ring) || parse_service(w, service) || args_end(w))
		return STATUS_USAGE;

	nest = request_begin(buf, DMRING_CMD_SERVICE_PURGE, 0, DMRING_A_SERVICE, ring);
	mnl_attr_put_strz((void *)buf, DMRING_A_SERVICE_NAME, service);
	mnl_attr_nest_end((void *)buf, nest);
	if (nl_do((void *)buf, note_purged, &count))
		return STATUS_FAILED;

	printf(cli_flags.json ? "{\"purged\":%u}\n" : "purged %u\n", count);
	return output_commit();
}

const struct verb service_verbs[] = {
	VERB("show", "[NAME]", service_show, .options = survey_show_options,
	     .help = "Show the services that members offer on each host.\n"
		     "With -s, also show the statistics of this host's calls and jobs.",
	     .example = "ringctl service show fleet"),
	VERB("purge", "NAME SERVICE", service_purge,
	     .help = "Drop the jobs of a retired service that wait on this host.",
	     .example = "ringctl service purge fleet mail"),
	VERB("reserve", "NAME SERVICE", service_reserve, .options = reservations_options,
	     .help = "Let only the given users offer SERVICE on this host.",
	     .example = "ringctl service reserve fleet shop user www-data"),
	VERB("release", "NAME SERVICE", service_release,
	     .help = "Undo \"service reserve\".",
	     .example = "ringctl service release fleet shop"),
	VERB("reserved", "[NAME]", service_reserved,
	     .help = "Show the reservations on this host.",
	     .example = "ringctl service reserved fleet"),
	{ }
};
