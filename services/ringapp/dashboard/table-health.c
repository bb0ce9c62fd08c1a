// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The tables' part of the verdict. Only a process that opens a table can tell whether writes
 * succeed, so the gateway runs "ringctl health", with the few privileges that it has itself.
 */
#include <unistd.h>

#include "common/util/spawn.h"
#include "table/table.h"
#include "util/util.h"
#include "dashboard.h"

#define PERIOD_S	5
#define OUTDATED_S	30
#define REPORT_MAX	(1024 << 10)

/* A worker owns @fd and @text while @text is set. */
static struct {
	struct work work;
	int fd;
	GString *text;
	double started;
	struct json_object *report;	/* the last one, or NULL */
	double reported;
} query;

static void read_report(struct work *work)
{
	char block[4096];
	ssize_t n;

	while (query.text->len < REPORT_MAX &&
	       (n = TEMP_FAILURE_RETRY(read(query.fd, block, sizeof(block)))) > 0)
		g_string_append_len(query.text, block, n);
}

static void on_report(struct work *work)
{
	json_object_put(query.report);
	query.report = json_parse(query.text->str, query.text->len, JSON_ALLOW_BYTES, NULL);
	query.reported = now();
	close(query.fd);
	g_string_free(g_steal_pointer(&query.text), true);
}

/* The event loop reaps the child. Without a report, the verdict lists tables as not checked. */
void table_health_refresh(void)
{
	static struct worker_pool pool = { .name = "health", .max_threads = 1 };
	char path[PATH_MAX], *argv[] = { NULL, "-j", "health", NULL };

	if (query.text || now() < query.started + PERIOD_S)
		return;
	query.started = now();
	argv[0] = spawn_find_program("ringctl", path);
	if (!g_spawn_async_with_pipes(NULL, argv, NULL,
				      G_SPAWN_DO_NOT_REAP_CHILD | G_SPAWN_SEARCH_PATH, NULL, NULL,
				      NULL, NULL, &query.fd, NULL, NULL))
		return;
	query.text = g_string_new(NULL);
	query.work = (struct work){ read_report, on_report };
	if (!work_start(&pool, &query.work))
		on_report(&query.work);
}

static void check_replica(struct json_object *report, struct json_object *ring, const char *name)
{
	const char *problem = replica_write_problem(name);

	if (problem && !report_has_problem(report, "table", name))
		report_problem(report, &(struct subject){ ring, "table", name }, UNAVAILABLE,
			       "run \"ringctl health\"", "writes to table \"%s\" fail: %s", name,
			       problem);
}

/*
 * The last report may be seconds old. Besides, a gateway that root has started can open a table
 * only through its monitor, and ringctl cannot.
 */
static void check_own_replicas(struct json_object *report, struct json_object *ring)
{
	char **table;

	check_replica(report, ring, ringapp_opts.ring);
	for (table = ringapp_opts.tables; table && *table; table++)
		check_replica(report, ring, *table);
}

static struct json_object *recent_report(void)
{
	return now() < query.reported + OUTDATED_S ? query.report : NULL;
}

bool table_health_is_pending(void)
{
	return query.text && !recent_report();
}

void table_health_add(struct json_object *report, struct json_object *ring)
{
	struct json_object *known = recent_report(), *p;
	struct subject s = { .ring = ring };

	if (table_health_is_pending())
		report_unknown(report, ring, "the check of the tables has not ended yet");
	else if (!known || list_has_text(known, "unchecked", "keepers"))
		report_unchecked(report, "tables");

	report_for_each(p, known, "problems") {
		s.kind = field_text(p, "kind");
		s.name = field_text(p, "name");
		if (ringapp_opts_serves(field_text(p, "ring")) &&
		    (!strcmp(s.kind, "table") || !strcmp(s.kind, "keeper")))
			report_problem(report, &s, report_health(p), field_text(p, "hint"), "%s",
				       field_text(p, "cause"));
	}
	check_own_replicas(report, ring);
}
