// SPDX-License-Identifier: GPL-2.0-or-later
/* Queue groups that some hosts lack. Such a host silently creates no jobs. */
#include <stdio.h>
#include <stdlib.h>

#include "common/netlink/queue-groups.h"
#include "common/proto/ringd-client.h"
#include "health.h"

#define PROBLEMS_MAX	10
#define NAMES_MAX	5	/* hosts that one problem names */
#define NODE_SIZE	sizeof("18446744073709551615")

#define HINT	"give all hosts the same \"group\" lines and reload; a host of release 1.4 has no groups until it is upgraded"

static const char *key_of(struct json_object *host, char key[NODE_SIZE])
{
	snprintf(key, NODE_SIZE, "%llu", field_number(host, "node"));
	return key;
}

/* @all maps the text of each binding to its "service", its "first" host, and the set of "hosts". */
static void add_binding(struct json_object *all, struct json_object *host, struct json_object *row)
{
	const char *topic = field_text(row, "topic");
	char text[BINDING_TEXT_SIZE], key[NODE_SIZE];
	struct json_object *binding;

	snprintf(text, sizeof(text), "%s %s %s", field_text(row, "service"),
		 field_flag(row, "prefix") ? "prefix" : "topic", *topic ? topic : EMPTY_PREFIX);

	binding = json_object_object_get(all, text);
	if (!binding) {
		binding = json_object_new_object();
		field_set_text(binding, "service", field_text(row, "service"));
		field_set_number(binding, "first", field_number(host, "node"));
		json_object_object_add(binding, "hosts", json_object_new_object());
		json_object_object_add(all, text, binding);
	}
	field_set_flag(field(binding, "hosts", json_type_object), key_of(host, key), true);
}

static bool is_complete(struct json_object *host)
{
	return field_flag(host, "answered") && !survey_has(host, "cut", SURVEY_GROUPS);
}

/* Writes the names of the hosts that lack @binding to @to, and returns their number. */
static unsigned int name_lacking(struct json_object *ring, struct json_object *survey,
				 struct json_object *binding, char *to)
{
	struct json_object *host, *having = field(binding, "hosts", json_type_object);
	char name[NAME_OF_HOST_SIZE], key[NODE_SIZE];
	unsigned int count = 0;

	report_for_each(host, survey, "hosts") {
		if (!is_complete(host) || field_flag(having, key_of(host, key)))
			continue;
		if (++count <= NAMES_MAX)
			to += sprintf(to, "%s%s", count > 1 ? ", " : "",
				      name_of_host(ring, field_number(host, "node"), name));
	}

	if (count > NAMES_MAX)
		sprintf(to, " and %u more", count - NAMES_MAX);
	return count;
}

static void report_differences(struct json_object *report, struct json_object *ring,
			       struct json_object *survey, struct json_object *all)
{
	char lacking[(NAMES_MAX + 1) * (NAME_OF_HOST_SIZE + 2)], first[NAME_OF_HOST_SIZE];
	struct subject group = { .ring = ring, .kind = "group" };
	unsigned int count = 0;

	json_object_object_foreach(all, text, binding) {
		if (!name_lacking(ring, survey, binding, lacking) || ++count > PROBLEMS_MAX)
			continue;

		group.name = field_text(binding, "service");
		report_problem(report, &group, DEGRADED, HINT,
			       "messages that are published on %s create no jobs for the group \"%s\", which %s has",
			       lacking, text,
			       name_of_host(ring, field_number(binding, "first"), first));
	}

	if (count > PROBLEMS_MAX)
		report_notice(report, field_text(ring, "name"),
			      "%u more topics and prefixes of groups differ; see \"ringctl group show %s all-hosts\"",
			      count - PROBLEMS_MAX, field_text(ring, "name"));
}

void health_check_groups(struct json_object *report, struct json_object *ring,
			 struct json_object *survey)
{
	struct json_object *all = json_object_new_object(), *host, *row;

	report_for_each(host, survey, "hosts") {
		if (survey_has(host, "cut", SURVEY_GROUPS))
			report_notice(report, field_text(ring, "name"),
				      "host %llu has too many queue groups for a complete comparison",
				      field_number(host, "node"));

		for (size_t i = 0; (row = field_item(host, "groups", i)); i++)
			add_binding(all, host, row);
	}

	report_differences(report, ring, survey, all);
	json_object_put(all);
}
