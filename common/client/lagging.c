// SPDX-License-Identifier: GPL-2.0-or-later
/* The lagging readers of a ring, as far as a user may see them */
#include "common/proto/json-parse.h"
#include "lagging.h"

static const char *const public_fields[] = { "id", "pid", "comm", "lossy", "no_echo", NULL };
static const char *const admin_fields[] = { "lag_ms", "backlog", "gaps", NULL };

/* A cache reads only when it is used, and delays nobody meanwhile. */
static bool is_lagging(struct json_object *member)
{
	return field_number(member, "lag_ms") >= LAGGING_MS &&
	       !field_flag(member, "lossy_by_choice");
}

static __u64 round_down_lag(__u64 lag_ms)
{
	__u64 rounded = LAGGING_MS;

	while (rounded <= lag_ms / 2)
		rounded *= 2;
	return rounded;
}

static void copy_fields(struct json_object *to, struct json_object *from, const char *const *names)
{
	struct json_object *value;

	for (; *names; names++)
		if (json_object_object_get_ex(from, *names, &value))
			json_object_object_add(to, *names, json_object_get(value));
}

static struct json_object *reader_of(struct json_object *member, __u64 node, bool is_admin)
{
	struct json_object *reader = json_object_new_object();

	field_set_number(reader, "node", node);
	copy_fields(reader, member, public_fields);
	if (is_admin)
		copy_fields(reader, member, admin_fields);
	else
		field_set_number(reader, "lag_ms", round_down_lag(field_number(member, "lag_ms")));
	return reader;
}

void lagging_add(struct json_object *list, struct json_object *members, __u64 node, bool is_admin)
{
	for (size_t i = 0; members && i < json_object_array_length(members); i++) {
		struct json_object *member = json_object_array_get_idx(members, i);

		if (is_lagging(member) && (is_admin || !field_flag(member, "no_echo")))
			json_object_array_add(list, reader_of(member, node, is_admin));
	}
}

static int compare_field(struct json_object *a, struct json_object *b, const char *name)
{
	__u64 left = field_number(a, name), right = field_number(b, name);

	return (left > right) - (left < right);
}

/* A reader that the limit on lag has made lossy delays no sender. */
static int compare_readers(const void *left, const void *right)
{
	struct json_object *const *a = left, *const *b = right;

	return field_flag(*a, "lossy") - field_flag(*b, "lossy") ?:
	       compare_field(*b, *a, "lag_ms") ?: compare_field(*a, *b, "node") ?:
	       compare_field(*a, *b, "id");
}

void lagging_sort(struct json_object *list)
{
	json_object_array_sort(list, compare_readers);
}

struct json_object *lagging_of_survey(struct json_object *survey, bool is_admin)
{
	struct json_object *list = json_object_new_array(), *host;

	for (size_t i = 0; (host = field_item(survey, "hosts", i)); i++)
		lagging_add(list, field(host, "lagging", json_type_array),
			    field_number(host, "node"), is_admin);
	lagging_sort(list);
	return list;
}
