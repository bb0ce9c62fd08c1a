// SPDX-License-Identifier: GPL-2.0-or-later
/* The hosts, the lagging readers and the notes of the report */
#include <stdarg.h>
#include <string.h>

#include "common/client/lagging.h"
#include "top.h"

#define NOTE_SIZE	512
#define KEY_SIZE	48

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

/* IDs are reused. */
static const char *member_key(char key[KEY_SIZE], struct json_object *member)
{
	snprintf(key, KEY_SIZE, "%llu/%llu", field_number(member, "id"),
		 field_number(member, "pid"));
	return key;
}

/* The messages that the current members of @host have sent since its entry @before */
static __u64 sent_since(struct json_object *host, struct json_object *before)
{
	struct json_object *counts = json_object_new_object(), *member;
	__u64 sent = 0, then;
	char key[KEY_SIZE];

	report_for_each(member, before, "members")
		field_set_number(counts, member_key(key, member), field_number(member, "sent"));

	report_for_each(member, host, "members") {
		then = field_number(counts, member_key(key, member));
		if (field_number(member, "sent") > then)
			sent += field_number(member, "sent") - then;
	}

	json_object_put(counts);
	return sent;
}

static bool has_all_members(struct json_object *host)
{
	return field_flag(host, "answered") && !survey_has(host, "cut", SURVEY_MEMBERS);
}

/* Messages per second, or a negative number if they are unknown */
static double send_rate(struct json_object *host, struct json_object *previous)
{
	__u64 node = field_number(host, "node");
	struct json_object *before = report_find_node(previous, "hosts", node);
	__u64 now = field_number(host, "time_ms"), then = field_number(before, "time_ms");

	if (strcmp(field_text(previous, "role"), "admin") || !has_all_members(host) ||
	    !has_all_members(before) || now <= then)
		return -1;
	return sent_since(host, before) * 1e3 / (now - then);
}

static struct json_object *host_row(struct json_object *host, struct json_object *previous)
{
	static const char *const copied[] = { "node", "name", "addr", "state", "answered", "why",
					      "error", "max_lag_ms", NULL };
	struct json_object *row = json_object_new_object(), *link = outgoing_link(host);
	double rate = send_rate(host, previous);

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
	return field_flag(row, "answered") && report_host_is_in(row);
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

static void note_cuts(struct json_object *notes, struct json_object *survey)
{
	unsigned int members = 0, stats = 0;
	struct json_object *host;

	report_for_each(host, survey, "hosts") {
		members += survey_has(host, "cut", SURVEY_MEMBERS);
		stats += field_flag(host, "stats_cut");
	}

	if (members)
		add_note(notes, "The list of members is cut on %u host%s; the worst ones are kept.",
			 members, members == 1 ? "" : "s");
	if (stats)
		add_note(notes, "The statistics are cut on %u host%s; the worst services are kept.",
			 stats, stats == 1 ? "" : "s");
}

static struct json_object *notes_of(struct json_object *survey)
{
	struct json_object *notes = json_object_new_array();

	if (*field_text(survey, "error"))
		add_note(notes, "Cannot list the ring: %s", field_text(survey, "error"));
	if (*field_text(survey, "alone"))
		add_note(notes, "Only this host is shown: %s", field_text(survey, "alone"));

	if (!*field_text(survey, "error") && !field(survey, "offers", json_type_array))
		add_note(notes, "Cannot list the servers.");

	note_cuts(notes, survey);
	return notes;
}

void hosts_report(struct json_object *report, struct json_object *survey,
		  struct json_object *previous)
{
	struct json_object *hosts = json_object_new_array(), *host;
	bool is_admin = !strcmp(field_text(survey, "role"), "admin");

	for (size_t i = 0; (host = field_item(survey, "hosts", i)); i++)
		json_object_array_add(hosts, host_row(host, previous));
	json_object_array_sort(hosts, compare_hosts);

	copy_field(report, survey, "node");
	copy_field(report, survey, "role");
	json_object_object_add(report, "notes", notes_of(survey));
	json_object_object_add(report, "hosts", hosts);
	json_object_object_add(report, "readers", lagging_of_survey(survey, is_admin));
	if (!is_admin && field_flag(survey, "is_local"))
		field_set_text(report, "readers_error", "without ringd, only root sees them");
}
