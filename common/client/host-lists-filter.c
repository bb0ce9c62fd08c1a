// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The part of a host's snapshot that a user may see
 *
 * ringd makes a snapshot as an administrator, so this file repeats the kernel's rules. The flags of
 * the output fields have them. A field that is unknown or not public is for administrators.
 */
#include <string.h>

#include "common/health/services.h"
#include "common/proto/json-parse.h"
#include "host-lists.h"
#include "lagging.h"

/* The OUT_* flags of the fields that each role may not see */
static const __u16 hidden_flags[SURVEY_ROLES] = {
	[SURVEY_READER] = OUT_ADMIN | OUT_OWNER,
	[SURVEY_OWNER] = OUT_ADMIN,
};

static bool may_see(const struct out_field *f, enum survey_role role)
{
	return role == SURVEY_ADMIN || (f->is_public && !(f->flags & hidden_flags[role]));
}

/* Copies the fields @f of @from that @role may see. The others are as if the kernel sent none. */
static void copy_fields(struct json_object *to, struct json_object *from, const struct out_field *f,
			enum survey_role role)
{
	struct json_object *value;

	for (; f->name; f++) {
		if (f->flags & OUT_FLAT) {
			copy_fields(to, from, f->sub, role);
			continue;
		}
		if (!json_object_object_get_ex(from, f->name, &value))
			continue;

		/* The text output needs the fields of each object that it prints. */
		if (!f->sub && json_object_is_type(value, json_type_object))
			json_object_object_add(to, f->name, NULL);
		else if (may_see(f, role))
			json_object_object_add(to, f->name, json_object_get(value));
		else if (f->get == out_nullable)
			json_object_object_add(to, f->name, NULL);
	}
}

static void copy_objects(struct json_object *to, struct json_object *from, enum survey_list list,
			 enum survey_role role)
{
	struct json_object *object, *copy;

	for (size_t i = 0; from && i < json_object_array_length(from); i++) {
		object = json_object_array_get_idx(from, i);
		if (!json_object_is_type(object, json_type_object))
			continue;

		/* An administrator also gets the fields of a newer host. */
		copy = role == SURVEY_ADMIN ? json_object_get(object) : json_object_new_object();
		copy_fields(copy, object, host_lists_fields[list], role);
		json_object_array_add(to, copy);
	}
}

static int compare_services(const void *left, const void *right)
{
	struct json_object *const *a = left, *const *b = right;
	const char *name_a = field_text(*a, "service"), *name_b = field_text(*b, "service");
	__u64 node_a = field_number(*a, "node"), node_b = field_number(*b, "node");

	return strcmp(field_text(*a, "ring"), field_text(*b, "ring")) ?: !*name_a - !*name_b ?:
	       strcmp(name_a, name_b) ?: (node_a > node_b) - (node_a < node_b);
}

void host_lists_sort_services(struct json_object *services)
{
	json_object_array_sort(services, compare_services);
}

/*
 * Which names a host has called is for administrators. Such names come last in the kernel's list,
 * and may have no members. Returns the number of objects that were removed.
 */
static size_t keep_offers(struct json_object *services)
{
	size_t before = json_object_array_length(services);

	for (size_t i = before; i--; )
		if (!field_number(json_object_array_get_idx(services, i), "members"))
			json_object_array_del_idx(services, i, 1);

	host_lists_sort_services(services);
	return before - json_object_array_length(services);
}

static void add_name(struct json_object *host, const char *set, const char *name)
{
	json_object_array_add(json_object_object_get(host, set), json_object_new_string(name));
}

static void add_list(struct json_object *host, struct json_object *snapshot, enum survey_list list,
		     enum survey_role role)
{
	struct json_object *worst = field(snapshot, "worst", json_type_object);
	struct json_object *to = json_object_new_array();
	const char *name = ringd_survey_lists[list];
	__u64 total = field_number(field(snapshot, "totals", json_type_object), name);

	json_object_object_add(host, name, to);
	if (!may_see(host_lists_fields[list], role)) {
		add_name(host, "hidden", name);
		return;
	}

	/* The choice of the worst objects would reveal their counters. */
	copy_objects(to, field(snapshot, name, json_type_array), list, role);
	if (role == SURVEY_ADMIN)
		copy_objects(to, field(worst, name, json_type_array), list, role);

	if (json_object_array_length(to) < total)
		add_name(host, "cut", name);
	else
		total = json_object_array_length(to);

	if (list == SURVEY_SERVICES && role != SURVEY_ADMIN)
		total -= keep_offers(to);
	field_set_number(json_object_object_get(host, "totals"), name, total);
}

/* A host of release 1.4 cuts the whole list instead, and then adds the worst services. */
static void note_omitted_stats(struct json_object *host, struct json_object *snapshot)
{
	struct json_object *worst = field(snapshot, "worst", json_type_object), *service;
	struct service_stats mildest = {};

	report_for_each(service, worst, "services")
		service_stats_read(service, &mildest);

	if (field_flag(snapshot, "stats_cut") || survey_has(host, "cut", SURVEY_SERVICES))
		field_set_flag(host, "stats_cut", true);
	if (field_flag(snapshot, "troubles_cut") ||
	    (field_item(worst, "services", HOST_LISTS_WORST - 1) && calls_need_attention(&mildest)))
		field_set_flag(host, "troubles_cut", true);
}

static void add_lagging(struct json_object *host, struct json_object *snapshot,
			enum survey_role role)
{
	struct json_object *worst = field(snapshot, "worst", json_type_object);
	struct json_object *list = json_object_new_array();
	__u64 node = field_number(host, "node");

	lagging_add(list, field(snapshot, "members", json_type_array), node, role == SURVEY_ADMIN);
	lagging_add(list, field(worst, "members", json_type_array), node, role == SURVEY_ADMIN);
	lagging_sort(list);
	json_object_object_add(host, "lagging", list);
}

void host_lists_set_unanswered(struct json_object *host, const char *why, const char *error)
{
	field_set_flag(host, "answered", false);
	field_set_text(host, "why", why);
	field_set_text(host, "error", error);
}

void host_lists_filter(struct json_object *host, struct json_object *snapshot, unsigned int lists,
		       enum survey_role role, uid_t uid)
{
	/* Another host's strings must not control a terminal. */
	out_clean_strings(snapshot);
	if (!field(snapshot, "owner", json_type_int)) {
		const char *error = field_text(snapshot, "error");

		host_lists_set_unanswered(host, "failed", *error ? error : "its answer is invalid");
		return;
	}
	if (role == SURVEY_OWNER && field_number(snapshot, "owner") != uid)
		role = SURVEY_READER;

	field_set_flag(host, "answered", true);
	field_set_number(host, "time_ms", field_number(snapshot, "time_ms"));
	if (role != SURVEY_READER) {
		field_set_number(host, "max_lag_ms", field_number(snapshot, "max_lag_ms"));
		field_set_number(host, "over_lag", field_number(snapshot, "over_lag"));
	}

	json_object_object_add(host, "totals", json_object_new_object());
	json_object_object_add(host, "cut", json_object_new_array());
	json_object_object_add(host, "hidden", json_object_new_array());
	if (lists & 1U << SURVEY_MEMBERS)
		add_lagging(host, snapshot, role);
	for (int i = 0; i < SURVEY_LISTS; i++)
		if (lists & 1U << i)
			add_list(host, snapshot, i, role);
	if (lists & 1U << SURVEY_SERVICES)
		note_omitted_stats(host, snapshot);
}
