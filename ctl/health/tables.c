// SPDX-License-Identifier: GPL-2.0-or-later
/* "ringctl health": tables */
#include <errno.h>
#include <sys/stat.h>

#include "common/conf/config.h"
#include "common/health/names.h"
#include "services/tables/cli/state.h"
#include "checks.h"

#define SEE_KEEPER	"see \"systemctl status dmring-tables\""
#define OPEN_MS		10000

/* Reading /proc/locks cannot disturb a keeper that is just starting, as a test lock would. */
static bool is_locked(const struct stat *file)
{
	FILE *locks = fopen("/proc/locks", "re");
	unsigned long inode;
	bool found = !locks;
	char line[256];

	/* On btrfs and overlayfs, stat() reports another device than the lock has. */
	while (!found && fgets(line, sizeof(line), locks))
		found = sscanf(line, "%*s FLOCK %*s WRITE %*s %*x:%*x:%lu", &inode) == 1 &&
			inode == file->st_ino;
	if (locks)
		fclose(locks);
	return found;
}

static void check_own_keeper(struct json_object *report, const struct subject *s, const char *path)
{
	struct stat file;
	int err = stat(path, &file) ? errno : 0;

	if (err == EACCES)
		report_unchecked(report, "keepers");
	else if (err || !is_locked(&file))
		report_problem(report, s, DEGRADED, SEE_KEEPER,
			       "no keeper stores table \"%s\" in %s", s->name, path);
}

static void check_keeper(struct json_object *report, const struct subject *table,
			 struct json_object *keeper)
{
	const char *state = field_text(keeper, "state");
	char host[NAME_OF_HOST_SIZE], hint[256];
	const struct subject s = { table->ring, "keeper", host };

	name_of_host(s.ring, field_number(keeper, "node"), host);
	snprintf(hint, sizeof(hint),
		 "%s there; if the host is gone, run \"ringctl table forget %s node %llu\"",
		 SEE_KEEPER, table->name, field_number(keeper, "node"));
	if (!strcmp(state, KEEPER_STOPPED))
		report_problem(report, &s, DEGRADED, hint, "the keeper on %s is not running", host);
	else if (!strcmp(state, KEEPER_FAILED))
		report_problem(report, &s, DEGRADED, "free space on that disk, or repair it",
			       "the keeper on %s cannot write: %s", host,
			       field_text(keeper, "error"));
	else if (!strcmp(state, KEEPER_BEHIND))
		report_problem(report, &s, DEGRADED, "check that disk, and " SEE_KEEPER " there",
			       "the keeper on %s is %llu versions behind", host,
			       field_number(keeper, "lag"));
}

static void check_state(struct json_object *report, const struct subject *s,
			const struct table_census *census)
{
	int timeout_ms = census->loaded ? OPEN_MS : TABLE_EXPLAIN_MS;
	struct json_object *state = json_object_new_object(), *keeper;
	struct dmring_table *t;
	int ret = dmring_table_open(&t, s->name, NULL, timeout_ms) ?:
		  table_state_read(t, timeout_ms, state);

	json_object_object_add(s->ring, "table", state);
	if (ret == -EACCES || ret == -EPERM) {
		json_object_object_del(s->ring, "table");
		report_unchecked(report, "keepers");
	} else if (ret) {
		table_state_set_unavailable(state, census);
		report_problem(report, s, UNAVAILABLE, SEE_KEEPER " on each host with a keeper",
			       "table \"%s\" is not loaded: %s", s->name,
			       field_text(state, "error"));
	} else if (!field_flag(state, "writable")) {
		report_problem(report, s, UNAVAILABLE, "bring back a majority of the keepers",
			       "writes to table \"%s\" fail: %s", s->name,
			       field_text(state, "error"));
	}
	report_for_each(keeper, ret ? NULL : state, "keeper_states")
		check_keeper(report, s, keeper);
	if (t)
		dmring_table_close(t);
}

/* A loaded table is opened only through this host's keeper; otherwise that would copy it. */
static void check_replicas(struct json_object *report, const struct subject *s,
			   const struct conf_table *configured)
{
	struct table_census census;

	if (table_census_take(s->name, &census)) {
		report_unchecked(report, "tables");
		return;
	}
	if (configured || census.loaded || census.waiting || census.failed)
		field_set_number(s->ring, "replicas", census.loaded);
	if (table_census_awaits_keepers(&census) ||
	    table_census_is_kept_on(&census, field_number(s->ring, "node")))
		check_state(report, s, &census);
	/* Without a keeper, a replica that is alone for a moment is about to create the table. */
	if (configured && !census.loaded && !field(s->ring, "table", json_type_object))
		report_problem(report, s, UNAVAILABLE, SEE_KEEPER " on each host with a keeper",
			       "table \"%s\" is not loaded: %s", s->name,
			       census.waiting ? "its replicas wait for a keeper" :
			       "it has no replica");
	else if (configured && !configured->nosync && !census.keepers && !census.legacy)
		report_problem(report, s, UNAVAILABLE, SEE_KEEPER " on each host with a keeper",
			       "writes to table \"%s\" fail: no keeper is running", s->name);
	else if (census.failed)
		report_problem(report, s, DEGRADED, "\"ringctl status\" lists them; restart them",
			       "%u replicas of table \"%s\" have failed", census.failed, s->name);
}

void check_tables(struct json_object *report, const struct conf *conf)
{
	struct subject s = { .kind = "table" };
	const struct conf_table *table;

	report_for_each(s.ring, report, "rings") {
		s.name = field_text(s.ring, "name");
		table = conf_find_table(conf, s.name);
		if (report_health(s.ring) == UNAVAILABLE || name_is_control(s.name))
			continue;
		check_replicas(report, &s, table);
		if (table)
			check_own_keeper(report, &s, table->file);
	}
}
