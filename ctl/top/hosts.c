// SPDX-License-Identifier: GPL-2.0-or-later
/* The hosts, the lagging readers and the notes of the report */
#include <stdarg.h>
#include <string.h>

#include "common/client/lagging.h"
#include "top.h"

#define NOTE_SIZE	512

static void copy_field(struct json_object *to, struct json_object *from, const char *name)
{
	json_object_object_add(to, name, json_object_get(json_object_object_get(from, name)));
}

/* The link on which the host sends broadcasts, or NULL */
static struct json_object *outgoing_link(struct json_object *host)
{
	struct json_object *link;

	for (size_t i = 0; (link = field_item(host, "links", i)); i++)
		if (strcmp(field_text(link, "out"), "none"))
			return link;
	return NULL;
}

static struct json_object *host_row(struct json_object *host, const struct history *h)
{
	static const char *const copied[] = { "node", "name", "addr", "state", "answered", "why",
					      "error", "max_lag_ms", NULL };
	struct json_object *row = json_object_new_object(), *link = outgoing_link(host);
	double rate = history_send_rate(h, host);

	for (const char *const *name = copied; *name; name++)
		copy_field(row, host, *name);
	copy_field(row, field(host, "totals", json_type_object), "members");

	json_object_object_add(row, "sent_per_s", NULL);
	if (rate >= 0)
		field_set_rate(row, "sent_per_s", rate);

	json_object_object_add(row, "link", json_object_get(json_object_object_get(link, "out")));
	copy_field(row, link, "rtt_us");
	copy_field(row, link, "backlog");
	return row;
}

static bool is_well(struct json_object *row)
{
	return field_flag(row, "answered") && !strcmp(field_text(row, "state"), "in");
}

static int compare_hosts(const void *left, const void *right)
{
	struct json_object *const *a = left, *const *b = right;

	return is_well(*a) - is_well(*b) ?: field_compare(*b, *a, "node");
}

__printf(2, 3) static void add_note(struct json_object *notes, const char *fmt, ...)
{
	char text[NOTE_SIZE];
	va_list args;

	va_start(args, fmt);
	vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	json_object_array_add(notes, out_string(text, strlen(text)));
}

static void note_cut(struct json_object *notes, struct json_object *survey, enum survey_list list)
{
	struct json_object *host;
	unsigned int count = 0;

	for (size_t i = 0; (host = field_item(survey, "hosts", i)); i++)
		count += host_lists_names(host, "cut", list);

	if (count)
		add_note(notes, "The list of %s is cut on %u host%s; the worst ones are kept.",
			 ringd_survey_lists[list], count, count == 1 ? "" : "s");
}

static struct json_object *notes_of(struct json_object *survey)
{
	struct json_object *notes = json_object_new_array();

	if (*field_text(survey, "error"))
		add_note(notes, "Cannot list the ring: %s", field_text(survey, "error"));
	if (*field_text(survey, "alone"))
		add_note(notes, "Only this host is shown: %s", field_text(survey, "alone"));

	note_cut(notes, survey, SURVEY_MEMBERS);
	note_cut(notes, survey, SURVEY_SERVICES);
	return notes;
}

void hosts_report(struct json_object *report, struct json_object *survey, const struct history *h)
{
	struct json_object *hosts = json_object_new_array(), *host;
	bool is_admin = !strcmp(field_text(survey, "role"), "admin");

	for (size_t i = 0; (host = field_item(survey, "hosts", i)); i++)
		json_object_array_add(hosts, host_row(host, h));
	json_object_array_sort(hosts, compare_hosts);

	copy_field(report, survey, "node");
	copy_field(report, survey, "role");
	json_object_object_add(report, "notes", notes_of(survey));
	json_object_object_add(report, "hosts", hosts);
	json_object_object_add(report, "readers", lagging_of_survey(survey, is_admin));
	if (!is_admin && field_flag(survey, "is_local"))
		field_set_text(report, "readers_error", "without ringd, only root sees them");
}
