// SPDX-License-Identifier: GPL-2.0-or-later
/* The result of "ringctl health" */
#include <stdarg.h>

#include "common/netlink/format.h"
#include "health.h"

static const char *const health_names[] = { "healthy", "degraded", "unavailable", "unknown" };

struct json_object *report_add_list(struct json_object *o, const char *name)
{
	struct json_object *list = json_object_new_array();

	json_object_object_add(o, name, list);
	return list;
}

struct json_object *report_append(struct json_object *list)
{
	struct json_object *item = json_object_new_object();

	json_object_array_add(list, item);
	return item;
}

void report_set_text(struct json_object *o, const char *name, const char *text)
{
	json_object_object_add(o, name, out_string(text, strlen(text)));
}

enum health report_health(struct json_object *o)
{
	enum health health = HEALTH_UNKNOWN;

	while (health && strcmp(field_text(o, "health"), health_names[health]))
		health--;
	return health;
}

void report_lower(struct json_object *o, enum health health)
{
	static const int ranks[] = { [HEALTH_UNKNOWN] = 1, [DEGRADED] = 2, [UNAVAILABLE] = 3 };

	if (o && ranks[health] >= ranks[report_health(o)])
		field_set_text(o, "health", health_names[health]);
}

struct json_object *report_new(void)
{
	struct json_object *report = json_object_new_object();

	report_lower(report, HEALTHY);
	report_add_list(report, "rings");
	report_add_list(report, "problems");
	report_add_list(report, "notices");
	report_add_list(report, "unknown");
	report_add_list(report, "unchecked");
	return report;
}

struct json_object *report_find_ring(struct json_object *report, const char *name)
{
	struct json_object *ring;

	report_for_each(ring, report, "rings")
		if (!strcmp(field_text(ring, "name"), name))
			break;
	return ring;
}

struct json_object *report_find_node(struct json_object *o, const char *list, __u64 node)
{
	struct json_object *item;

	report_for_each(item, o, list)
		if (field_number(item, "node") == node)
			break;
	return item;
}

struct json_object *report_add_ring(struct json_object *report, const char *name)
{
	struct json_object *ring = report_append(field(report, "rings", json_type_array));

	report_set_text(ring, "name", name);
	report_lower(ring, HEALTHY);
	return ring;
}

struct json_object *report_problem(struct json_object *report, const struct subject *s,
				   enum health level, const char *hint, const char *cause, ...)
{
	struct json_object *problem = report_append(field(report, "problems", json_type_array));
	char text[1024];
	va_list args;

	va_start(args, cause);
	vsnprintf(text, sizeof(text), cause, args);
	va_end(args);
	report_lower(problem, level);
	report_lower(s->ring, level);
	report_lower(report, level);
	field_set_text(problem, "ring", field_text(s->ring, "name"));
	field_set_text(problem, "kind", s->kind);
	report_set_text(problem, "name", s->name);
	report_set_text(problem, "cause", text);
	report_set_text(problem, "hint", hint);
	return problem;
}

unsigned int report_hosts_in(struct json_object *ring)
{
	struct json_object *host;
	unsigned int count = 0;

	report_for_each(host, ring, "hosts")
		count += report_host_is_in(host);
	return count;
}

bool report_has_problem(struct json_object *report, const char *kind, const char *name)
{
	struct json_object *p;

	report_for_each(p, report, "problems")
		if (!strcmp(field_text(p, "kind"), kind) && !strcmp(field_text(p, "name"), name))
			break;
	return p;
}

__printf(3, 0)
static void add_text(struct json_object *list, const char *ring, const char *fmt, va_list args)
{
	struct json_object *item = report_append(list);
	char text[ERRMSG_SIZE];

	vsnprintf(text, sizeof(text), fmt, args);
	field_set_text(item, "ring", ring);
	report_set_text(item, "text", text);
}

void report_notice(struct json_object *report, const char *ring, const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	add_text(field(report, "notices", json_type_array), ring, fmt, args);
	va_end(args);
}

void report_unknown(struct json_object *report, struct json_object *ring, const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	add_text(field(report, "unknown", json_type_array), field_text(ring, "name"), fmt, args);
	va_end(args);

	report_lower(ring, HEALTH_UNKNOWN);
	report_lower(report, HEALTH_UNKNOWN);
}

void report_unchecked(struct json_object *report, const char *what)
{
	struct json_object *list = field(report, "unchecked", json_type_array), *item;

	report_for_each(item, report, "unchecked")
		if (!strcmp(json_object_get_string(item), what))
			return;
	json_object_array_add(list, json_object_new_string(what));
}
