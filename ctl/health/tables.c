// SPDX-License-Identifier: GPL-2.0-or-later
/* "ringctl health": the replicas and keepers of tables */
#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "common/conf/config.h"
#include "common/netlink/ring-note.h"
#include "common/proto/json-parse.h"
#include "common/text/table-status.h"
#include "common/util/spawn.h"
#include "health.h"

#define SEE_KEEPER	"see \"systemctl status dmring-tables\""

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

/* Without ringd, the hosts are unknown, and so is the reason for a keeper's absence. */
bool keeper_is_unreachable(struct json_object *ring, struct json_object *keeper)
{
	__u64 node = field_number(keeper, "node");

	return !strcmp(field_text(keeper, "state"), KEEPER_STOPPED) &&
	       node != field_number(ring, "node") &&
	       !report_host_is_in(report_find_node(ring, "hosts", node));
}

static void check_keeper(struct json_object *report, const struct subject *table,
			 struct json_object *keeper)
{
	const char *state = field_text(keeper, "state");
	bool is_unreachable = keeper_is_unreachable(table->ring, keeper);
	char host[NAME_OF_HOST_SIZE], hint[256];
	const struct subject s = { table->ring, "keeper", host };

	name_of_host(s.ring, field_number(keeper, "node"), host);
	snprintf(hint, sizeof(hint),
		 "%s%s there; if the host is gone, run \"ringctl table forget %s node %llu\"",
		 is_unreachable ? "check that its host is in the ring, then " : "", SEE_KEEPER,
		 table->name, field_number(keeper, "node"));
	if (!strcmp(state, KEEPER_STOPPED))
		report_problem(report, &s, DEGRADED, hint, "the keeper on %s is %s", host,
			       is_unreachable ? "unreachable" : "not running");
	else if (!strcmp(state, KEEPER_FAILED))
		report_problem(report, &s, DEGRADED, "free space on that disk, or repair it",
			       "the keeper on %s cannot write: %s", host,
			       field_text(keeper, "error"));
	else if (!strcmp(state, KEEPER_BEHIND))
		report_problem(report, &s, DEGRADED, "check that disk, and " SEE_KEEPER " there",
			       "the keeper on %s is %llu versions behind", host,
			       field_number(keeper, "lag"));
}

/* Takes ownership of @state. */
static void check_state(struct json_object *report, const struct subject *s,
			struct json_object *state)
{
	struct json_object *keeper;

	json_object_object_add(s->ring, "table", state);
	if (!field(state, "version", json_type_int)) {
		report_problem(report, s, UNAVAILABLE, SEE_KEEPER " on each host with a keeper",
			       "table \"%s\" is not loaded: %s", s->name,
			       field_text(state, "error"));
		return;
	}
	if (!field_flag(state, "writable"))
		report_problem(report, s, UNAVAILABLE, "bring back a majority of the keepers",
			       "writes to table \"%s\" fail: %s", s->name,
			       field_text(state, "error"));
	report_for_each(keeper, state, "keeper_states")
		check_keeper(report, s, keeper);
	if (field_item(state, "keeper_states", 0) && !field_item(state, "keeper_states", 1) &&
	    report_hosts_in(s->ring) > 2)
		report_problem(report, s, DEGRADED, "start a keeper on each host",
			       "only one disk stores table \"%s\"", s->name);
}

/* ringctl has no table code, so ringctl-table opens the table. The caller frees its *@text. */
static struct json_object *read_state(const struct subject *s, char **text)
{
	char path[PATH_MAX], *program = spawn_find_program(TABLE_PROGRAM, path);
	bool ok;

	*text = capture_output((char *[]){ program, TABLE_STATE_COMMAND, (char *)s->name, NULL },
			       &ok);
	return ok ? json_parse(*text, strlen(*text), JSON_ALLOW_BYTES, NULL) : NULL;
}

static void query_state(struct json_object *report, const struct subject *s)
{
	char *text;
	struct json_object *state = read_state(s, &text);

	if (!state)
		report_problem(report, s, DEGRADED, "check that " TABLE_PROGRAM " is installed",
			       "cannot examine table \"%s\": %s", s->name, text);
	else if (!field(state, "writable", json_type_boolean))
		report_unchecked(report, "keepers");
	else
		check_state(report, s, json_object_get(state));
	json_object_put(state);
	free(text);
}

static void report_backup(struct json_object *report, const struct subject *s,
			  const struct table_backup *b)
{
	char host[NAME_OF_HOST_SIZE], file[2 * DMRING_STATUS_SIZE], hint[512];

	name_of_host(s->ring, b->node, host);
	if (b->error) {
		report_problem(report, s, DEGRADED,
			       "make that directory writable; keep the table's programs running",
			       "table \"%s\" was superseded, and %s cannot write a backup in %s: %s",
			       s->name, host, b->path, strerror(b->error));
		return;
	}

	snprintf(file, sizeof(file), DMT_BACKUP_FORMAT, b->path, b->number);
	snprintf(hint, sizeof(hint), "run \"ringctl table export %s file %s\" there; %s",
		 s->name, file, "write back what you need, then move or delete the file");
	report_problem(report, s, DEGRADED, hint,
		       "table \"%s\" lost commits in a merge or a recovery; %s has a backup in %s",
		       s->name, host, file);
}

static void check_backups(struct json_object *report, const struct subject *s,
			  const struct table_census *census)
{
	unsigned int i;

	for (i = 0; i < census->backups; i++)
		report_backup(report, s, &census->backup[i]);
}

/*
 * The functions' table works without disks, but then it does not survive a power failure. A stopped
 * keeper is left to the check of its agent.
 */
static void check_control_disks(struct json_object *report, const struct subject *s)
{
	struct json_object *state, *keeper;
	struct table_census census;
	char *text;

	if (table_census_take(s->name, &census))
		return;

	check_backups(report, s, &census);
	if (table_census_awaits_keepers(&census))
		query_state(report, s);
	if (!table_census_is_kept_on(&census, field_number(s->ring, "node")))
		return;

	state = read_state(s, &text);
	report_for_each(keeper, state, "keeper_states")
		if (strcmp(field_text(keeper, "state"), KEEPER_STOPPED))
			check_keeper(report, s, keeper);
	json_object_put(state);
	free(text);
}

/* If only a stopped keeper has the table, opening it would wait for the whole timeout. */
static void check_own_replica(struct json_object *report, const struct subject *s,
			      const struct table_census *census)
{
	bool is_alone = census->loaded == 1 && census->keepers == 1;
	pid_t pid = is_alone ? find_stopped_member(s->name, census->keeper[0].member) : 0;

	if (pid)
		report_problem(report, s, UNAVAILABLE, "resume it with SIGCONT, or restart it",
			       "the only keeper of table \"%s\" is stopped (process %d)",
			       s->name, pid);
	else
		query_state(report, s);
}

static bool is_recorded(const char *ring)
{
	struct ring_note note;

	return !ring_note_get(ring, &note) && dmt_record_stage(note.value) == DMT_STAGE_STORED;
}

/* Its keepers may have been started by hand, or on other hosts. Returns true for a problem. */
static bool check_absent_keepers(struct json_object *report, const struct subject *s,
				 const struct table_census *census)
{
	char hint[256];
	unsigned int i;

	for (i = 0; i < census->keepers; i++)
		if (census->keeper[i].loaded)
			return false;
	if (!strcmp(field_text(s->ring, "order"), "fifo") || !is_recorded(s->name))
		return false;

	snprintf(hint, sizeof(hint),
		 "%s; to give up the stored table, run \"ringctl table reset %s\"",
		 census->keepers ? "see the logs of its keepers" : "start its keepers", s->name);
	report_problem(report, s, UNAVAILABLE, hint,
		       "table \"%s\" is stored on disk, but no keeper %s", s->name,
		       census->keepers ? "has loaded it" : "is running");
	return true;
}

/* A loaded table is opened only through this host's keeper; otherwise that would copy it. */
static void check_replicas(struct json_object *report, const struct subject *s,
			   const struct conf_table *configured)
{
	struct table_census census;

	if (field_flag(s->ring, "unreadable") || table_census_take(s->name, &census)) {
		report_unchecked(report, "tables");
		return;
	}

	check_backups(report, s, &census);
	if (configured || census.loaded || census.waiting || census.failed)
		field_set_number(s->ring, "replicas", census.loaded);
	if (table_census_is_kept_on(&census, field_number(s->ring, "node")))
		check_own_replica(report, s, &census);
	else if (table_census_awaits_keepers(&census))
		query_state(report, s);
	else if ((!configured || census.keepers) && check_absent_keepers(report, s, &census))
		return;
	if (!configured && census.loaded && !census.keepers)
		report_notice(report, s->name,
			      "no keeper stores this table, so a restart can lose commits; to store it on disk, run \"ringctl table keep %s FILE\"",
			      s->name);

	/* Without a keeper, a replica that is alone for a moment is about to create the table. */
	if (configured && !census.loaded && !field(s->ring, "table", json_type_object))
		report_problem(report, s, UNAVAILABLE, SEE_KEEPER " on each host with a keeper",
			       "table \"%s\" is not loaded: %s", s->name,
			       census.waiting ? "its replicas wait for a keeper" :
			       "it has no replica");
	else if (configured && !configured->nosync && !census.keepers)
		report_problem(report, s, UNAVAILABLE, SEE_KEEPER " on each host with a keeper",
			       "writes to table \"%s\" fail: no keeper is running in the ring",
			       s->name);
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
		if (report_health(s.ring) == UNAVAILABLE)
			continue;
		if (name_is_control(s.name))
			check_control_disks(report, &s);
		else
			check_replicas(report, &s, table);
		if (table)
			check_own_keeper(report, &s, table->file);
	}
}
