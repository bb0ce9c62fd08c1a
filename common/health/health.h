/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The verdict on a ring: its report, and the rules that fill it
 *
 * "ringctl health", "ringctl top", ringapp's dashboard and the metrics judge only with the rules of
 * this folder. Those programs collect the facts, and print the results.
 */
#ifndef COMMON_HEALTH_HEALTH_H
#define COMMON_HEALTH_HEALTH_H

#include <string.h>

#include "common/netlink/genl.h"
#include "common/proto/functions.h"
#include "common/proto/json-parse.h"
#include "common/proto/offer-state.h"
#include "common/util/log.h"

/*
 * report.c: The result of "ringctl health": one JSON object, which ringctl(8) describes. The checks
 * add to it, and all output formats are printed from it.
 */

/* Also the exit status. HEALTH_UNKNOWN: no problem was found, but a check has failed. */
enum health { HEALTHY, DEGRADED, UNAVAILABLE, HEALTH_UNKNOWN };

/**
 * struct subject - what a problem is about
 * @ring: its ring in the report, or NULL for this machine
 * @kind: "ring", "host", "table", "keeper", "agent", "function", "service", "group", "program",
 *        "module" or "file"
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

/* Returns the element of the array @list in @o that has this "node", or NULL. */
struct json_object *report_find_node(struct json_object *o, const char *list, __u64 node);

/* Adds the entry of a healthy ring. */
struct json_object *report_add_ring(struct json_object *report, const char *name);

/* Adds and returns a problem. Lowers the health of its ring and the report. @cause is a format. */
__printf(5, 6)
struct json_object *report_problem(struct json_object *report, const struct subject *s,
				   enum health level, const char *hint, const char *cause, ...);

bool report_has_problem(struct json_object *report, const char *kind, const char *name);

/* Lowers the health of a ring, which may be NULL, to @health. A problem outranks HEALTH_UNKNOWN. */
void report_lower(struct json_object *o, enum health health);

/* Adds a notice about @ring: it works, but is slower or less safe than it should be. */
__printf(3, 4)
void report_notice(struct json_object *report, const char *ring, const char *fmt, ...);

/* Notes a check of @ring that has failed. Neither the ring nor the report is then healthy. */
__printf(3, 4)
void report_unknown(struct json_object *report, struct json_object *ring, const char *fmt, ...);

#define UNCHECKED_HOSTS		"hosts"
#define UNCHECKED_OTHER_CALLS	"calls of other hosts"

/* Notes that this user can never check @what: the two above need ringd, and the rest needs root. */
void report_unchecked(struct json_object *report, const char *what);

/* Is this element of a ring's "hosts" in the view? */
static inline bool report_host_is_in(struct json_object *host)
{
	return !strcmp(field_text(host, "state"), "in");
}

/* The number of hosts in the view of @ring, if ringd manages it */
unsigned int report_hosts_in(struct json_object *ring);

/* The health of a report, of a ring or of a problem */
enum health report_health(struct json_object *o);

/* Sets a member to text from another host or user, without its control characters. */
void report_set_text(struct json_object *o, const char *name, const char *text);

/* These add an empty array to @o, or an empty object to @list, and return it. */
struct json_object *report_add_list(struct json_object *o, const char *name);
struct json_object *report_append(struct json_object *list);

#define report_for_each(item, o, list) \
	for (size_t _i = 0; ((item) = field_item(o, list, _i)); _i++)

/*
 * Names of hosts and rings in the report
 */

#define NAME_OF_HOST_SIZE	80

/* Writes "host-c" or "host 3" to @to, and returns @to. */
static inline const char *name_of_host(struct json_object *ring, __u32 node,
				       char to[NAME_OF_HOST_SIZE])
{
	struct json_object *host;

	snprintf(to, NAME_OF_HOST_SIZE, "host %u", node);
	report_for_each(host, ring, "hosts")
		if (field_number(host, "node") == node && *field_text(host, "name"))
			snprintf(to, NAME_OF_HOST_SIZE, "%s", field_text(host, "name"));
	return to;
}

static inline bool name_is_control(const char *ring)
{
	const char *suffix = strrchr(ring, CONTROL_SUFFIX[0]);

	return suffix && !strcmp(suffix, CONTROL_SUFFIX);
}

/*
 * The rules make no queries: the caller has the facts. Each adds its findings to @report, in which
 * @ring is an entry. services.h has those for services.
 */

#define SEE_RINGD	"see \"systemctl status ringd\" and \"journalctl -u ringd\""
#define SEE_AGENT	"see \"systemctl status ringd-functions\""

#define CRASH_LOOP_RESTARTS	3

/* Like ringd_request() for "show". -EINPROGRESS: the response has not arrived yet. */
typedef int (*health_ringd_fn)(const char *ring, struct json_object **response, char **why);

/* Are all its links up? @ring is an entry, or as in "ringctl -j ring show", or NULL. */
bool health_ring_is_up(struct json_object *ring);

/* Adds the entry of a ring, and returns it. @shown is as in "ringctl -j ring show". */
struct json_object *health_check_ring(struct json_object *report, struct json_object *shown,
				      health_ringd_fn show);

/* Call for a ring with a table or functions. Adds a notice if a second ring can be founded. */
void health_warn_bootstrap(struct json_object *report, struct json_object *ring);

/* Reports a change of the configuration that ringd could not apply. @status is from ringd. */
void health_check_rejection(struct json_object *report, struct json_object *ring,
			    struct json_object *status);

/*
 * Reports what ringd's @survey lacks, the readers of other hosts that miss messages, and the queue
 * groups that differ. @is_owner: the report's reader may see the lag of other hosts.
 */
void health_check_survey(struct json_object *report, struct json_object *ring,
			 struct json_object *survey, bool is_owner);
void health_check_groups(struct json_object *report, struct json_object *ring,
			 struct json_object *survey);

/* Does @survey lack the answer of a host that is in the view? */
bool health_survey_is_partial(struct json_object *survey);

/* Each host that is in @control needs an agent. @status is as in "ringctl-run -j health". */
void health_check_agents(struct json_object *report, struct json_object *ring,
			 struct json_object *control, struct json_object *status);
void health_check_functions(struct json_object *report, struct json_object *ring,
			    struct json_object *status);

/**
 * struct crash_loop - a program that its manager keeps restarting
 * @name: its service, or else its command
 * @node: its host
 * @restarts: since the manager started
 * @reason: why it last ended, or ""
 */
struct crash_loop {
	char name[DMRING_STATUS_SIZE];
	__u32 node;
	__u64 restarts;
	char reason[DMRING_STATUS_SIZE];
};

/*
 * Does @status, an element of "ringctl -j status", show a crash loop? Sets *@loop whenever it is
 * the status of a manager that waits for a restart, and clears *@loop otherwise.
 */
bool health_is_crash_loop(struct json_object *status, struct crash_loop *loop);
void health_add_crash_loop(struct json_object *report, struct json_object *ring,
			   const struct crash_loop *loop);

/* What "ringctl health" and ringctl-table both know about a table without opening it */

/*
 * "ringctl-table state NAME" prints the table's state as "ringctl -j table show" does, or {} if the
 * user may not open the table. The state of a table that is not loaded has no member "version".
 */
#define TABLE_PROGRAM		"ringctl-table"
#define TABLE_STATE_COMMAND	"state"

/* The states of a keeper that need attention; ringctl(8) describes all */
#define KEEPER_STOPPED	"stopped"
#define KEEPER_FAILED	"failed"
#define KEEPER_BEHIND	"behind"

#define TABLE_COPIES_MAX 256

/**
 * struct table_census - the replicas on a ring, by their statuses
 * @loaded: the number of those that have the table
 * @waiting: of those that do not have it yet
 * @failed: of those that have failed
 * @keepers: the number of elements in @keeper
 * @keeper: the running keepers
 * @copies: the number of elements in @copy
 * @copy: the first handles that have a replica of their own, each with the errno of the cause
 * @backups: the number of elements in @backup
 * @backup: the first notices about superseded tables; see DMT_STATUS_LOST
 */
struct table_census {
	unsigned int loaded;
	unsigned int waiting;
	unsigned int failed;
	unsigned int keepers;
	struct {
		__u32 node;
		__u32 member;
		bool loaded;
	} keeper[DMRING_HOSTS_MAX];
	unsigned int copies;
	struct table_copy {
		__u32 node;
		__u32 member;
		int error;
	} copy[TABLE_COPIES_MAX];
	unsigned int backups;
	struct table_backup {
		__u32 node;
		__u32 number;
		int error;
		char path[DMRING_STATUS_SIZE];
	} backup[DMRING_HOSTS_MAX];
};

/* Does not attach to the ring. Returns non-zero if the statuses cannot be read. */
int table_census_take(const char *name, struct table_census *census);
int table_census_take_with(request_dump_fn dump, const char *name, struct table_census *census);
bool table_census_is_kept_on(const struct table_census *census, __u32 node);

/* Keepers run, but no replica has the table. */
static inline bool table_census_awaits_keepers(const struct table_census *census)
{
	return census->keepers && !census->loaded;
}

#endif /* COMMON_HEALTH_HEALTH_H */
