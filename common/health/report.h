/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The result of "ringctl health": one JSON object, which ringctl(8) describes. The checks add to
 * it, and all output formats are printed from it.
 */
#ifndef COMMON_HEALTH_REPORT_H
#define COMMON_HEALTH_REPORT_H

#include "common/proto/json-field.h"
#include "common/util/log.h"

/* Also the exit status */
enum health { HEALTHY, DEGRADED, UNAVAILABLE };

/**
 * struct subject - what a problem is about
 * @ring: its ring in the report, or NULL for this machine
 * @kind: "ring", "host", "table", "keeper", "agent", "function", "service", "program", "module"
 *        or "file"
 * @name: its name
 */
struct subject {
	struct json_object *ring;
	const char *kind;
	const char *name;
};

struct json_object *report_new(void);

/* Returns the entry of that ring, or NULL. */
struct json_object *report_find_ring(struct json_object *report, const char *name);

/* Adds the entry of a healthy ring. */
struct json_object *report_add_ring(struct json_object *report, const char *name);

/* Adds a problem, and lowers the health of its ring and of the report. @cause is a format. */
__printf(5, 6) void report_problem(struct json_object *report, const struct subject *s,
				   enum health level, const char *hint, const char *cause, ...);

/* Lowers the health of a ring, which may be NULL, to @health. */
void report_lower(struct json_object *o, enum health health);

/* Notes that @what could not be checked without root. */
void report_unchecked(struct json_object *report, const char *what);

/* The health of a report, of a ring or of a problem */
enum health report_health(struct json_object *o);

/* Sets a member to text from another host or user, without its control characters. */
void report_set_text(struct json_object *o, const char *name, const char *text);

#define report_for_each(item, o, list) \
	for (size_t _i = 0; ((item) = field_item(o, list, _i)); _i++)

#endif /* COMMON_HEALTH_REPORT_H */
