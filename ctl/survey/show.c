// SPDX-License-Identifier: GPL-2.0-or-later
/* The option "all-hosts" of "member show", "peer show", "topic show" and the like */
#include <string.h>

#include "common/health/service-stats.h"
#include "common/util/alloc.h"
#include "common/util/stdout.h"
#include "survey.h"

const struct arg_spec survey_show_options[] = {
	ARG("all-hosts", args_set_true, 0,
	    .help = "ask every host of the ring NAME, through ringd"),
	{ }
};

/* A ring may have the name of the option. */
bool survey_show_is_wanted(const struct args *w)
{
	return w->argc > 1 && args_find(survey_show_options, w->argv[1]);
}

/* Returns the fields of @list after a field "host", for free(). */
static struct out_field *fields_with_host(enum survey_list list)
{
	const struct out_field *from = host_lists_fields[list];
	struct out_field *fields;
	size_t count = 0;

	while (from[count].name)
		count++;

	fields = must_alloc((count + 2) * sizeof(*fields));
	fields[0].name = "host";
	memcpy(fields + 1, from, count * sizeof(*fields));
	return fields;
}

/* A host also lists the names that it has called, and in release 1.4 the offers of other hosts. */
static bool is_own_offer(struct json_object *host, struct json_object *service)
{
	return field_number(service, "members") &&
	       field_number(service, "node") == field_number(host, "node");
}

static void add_rows(struct json_object *rows, struct json_object *host, enum survey_list list)
{
	struct json_object *row;

	for (size_t i = 0; (row = field_item(host, ringd_survey_lists[list], i)); i++) {
		if (list == SURVEY_SERVICES && !is_own_offer(host, row))
			continue;
		field_set_number(row, "host", field_number(host, "node"));
		json_object_array_add(rows, json_object_get(row));
	}
}

static int compare_subscriptions(const void *left, const void *right)
{
	struct json_object *const *a = left, *const *b = right;
	__u64 host_a = field_number(*a, "host"), host_b = field_number(*b, "host");

	return strcmp(field_text(*a, "topic"), field_text(*b, "topic")) ?:
	       (host_a > host_b) - (host_a < host_b);
}

static int print_text(struct json_object *survey, enum survey_list list)
{
	struct out_field *fields = fields_with_host(list);
	struct out out = { .fields = fields, .list = json_object_new_array() };
	struct json_object *host;
	int status;

	out.columns = list != SURVEY_MEMBERS && list != SURVEY_LINKS;
	for (size_t i = 0; (host = field_item(survey, "hosts", i)); i++)
		add_rows(out.list, host, list);
	if (list == SURVEY_SUBSCRIPTIONS)
		json_object_array_sort(out.list, compare_subscriptions);
	else if (list == SURVEY_SERVICES)
		host_lists_sort_services(out.list);

	status = out_end(&out);
	free(fields);
	return status;
}

/* Logs what the output lacks of @host. */
static int report_host(struct json_object *host, enum survey_list list)
{
	const char *name = ringd_survey_lists[list];
	__u64 node = field_number(host, "node");

	if (!field_flag(host, "answered"))
		return log_err("cannot show host %llu: %s", node, field_text(host, "error"));
	if (survey_has(host, "hidden", list))
		return log_err("cannot show the %s of host %llu: this needs the ring's owner",
			       name, node);

	if (survey_has(host, "cut", list))
		return log_err("the list of host %llu is cut: %zu of %llu %s; %s", node,
			       json_object_array_length(field(host, name, json_type_array)),
			       field_number(field(host, "totals", json_type_object), name), name,
			       "run the command there for all");
	if (cli_flags.stats && field_flag(host, "stats_cut"))
		return log_err("the statistics of host %llu are cut; run the command there for all",
			       node);
	return STATUS_OK;
}

static int report_omissions(struct json_object *survey, enum survey_list list)
{
	struct json_object *host;
	int status = STATUS_OK;

	for (size_t i = 0; (host = field_item(survey, "hosts", i)); i++)
		status = report_host(host, list) ?: status;

	if (*field_text(survey, "alone"))
		return log_err("showing only this host: %s", field_text(survey, "alone"));
	return status;
}

/* A survey omits the figures that are 0. */
static void complete_stats(struct json_object *survey)
{
	struct json_object *sums = field(survey, "services", json_type_object), *host, *service;
	struct json_object_iter sum;

	for (size_t i = 0; (host = field_item(survey, "hosts", i)); i++)
		for (size_t j = 0; (service = field_item(host, "services", j)); j++)
			service_stats_complete(service);

	if (!sums)
		return;
	json_object_object_foreachC(sums, sum)
		service_stats_complete(sum.val);
}

static int print_survey(struct json_object *survey, enum survey_list list,
			void (*print_more)(struct json_object *))
{
	if (*field_text(survey, "error"))
		return log_err("%s", field_text(survey, "error"));

	if (cli_flags.json) {
		complete_stats(survey);
		out_json(survey);
	} else if (!print_text(survey, list) && print_more) {
		print_more(survey);
	}
	return output_commit() ?: report_omissions(survey, list);
}

int survey_show(struct args *w, enum survey_list list, void (*print_more)(struct json_object *))
{
	struct json_object *survey;
	const char *ring;
	bool all_hosts;
	int status;

	if (args_ring(w, &ring) || args_parse(w, survey_show_options, &all_hosts))
		return STATUS_USAGE;

	/* A host of release 1.4 answers only if it knows one of the lists. */
	survey = survey_fetch(ring, 1U << list | (list == SURVEY_GROUPS) << SURVEY_LINKS);
	status = print_survey(survey, list, print_more);
	json_object_put(survey);
	return status;
}
