// SPDX-License-Identifier: GPL-2.0-or-later
/* "ringctl health": tables */
#include <errno.h>
#include <sys/stat.h>

#include <linux/netlink.h>

#include "common/conf/config.h"
#include "common/netlink/genl.h"
#include "common/netlink/request.h"
#include "common/text/table-status.h"
#include "checks.h"
#include "names.h"

#define SEE_KEEPER	"see \"systemctl status dmring-tables\""

/* The replicas on one ring, by their statuses */
struct replicas {
	unsigned int loaded;
	unsigned int waiting;
	unsigned int failed;
};

static void count_replica(const struct nlattr *nest, void *arg)
{
	struct json_object *status = out_object(fields_status, nest);
	const char *text = field_text(status, "text");
	struct replicas *r = arg;

	if (!strncmp(text, DMT_STATUS_SESSION, strlen(DMT_STATUS_SESSION)) &&
	    !strstr(text, DMT_STATUS_CLIENT))
		++*(field_number(status, "state") ? &r->loaded : &r->waiting);
	r->failed += !strcmp(text, DMT_STATUS_FAILED);
	json_object_put(status);
}

static void forget_replicas(void *r)
{
	*(struct replicas *)r = (struct replicas){ 0 };
}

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

static void check_keeper(struct json_object *report, const struct subject *s, const char *path)
{
	struct stat file;
	int err = stat(path, &file) ? errno : 0;

	if (err == EACCES)
		report_unchecked(report, "keepers");
	else if (err || !is_locked(&file))
		report_problem(report, s, DEGRADED, SEE_KEEPER,
			       "no keeper stores table \"%s\" in %s", s->name, path);
}

static void check_replicas(struct json_object *report, const struct subject *s, bool configured)
{
	char buf[NL_REQUEST_SIZE];
	struct replicas r = { 0 };

	request_get(buf, DMRING_CMD_STATUS_GET, NLM_F_DUMP, DMRING_A_STATUS, s->name);
	if (nl_dump((void *)buf, count_replica, forget_replicas, &r)) {
		report_unchecked(report, "tables");
		return;
	}
	if (configured || r.loaded || r.waiting || r.failed)
		field_set_number(s->ring, "replicas", r.loaded);
	/* Without a keeper, a replica that is alone for a moment is about to create the table. */
	if (configured && !r.loaded)
		report_problem(report, s, UNAVAILABLE, SEE_KEEPER " on each host with a keeper",
			       "table \"%s\" is not loaded: %s", s->name,
			       r.waiting ? "its replicas wait for a keeper" : "it has no replica");
	else if (r.failed)
		report_problem(report, s, DEGRADED, "\"ringctl status\" lists them; restart them",
			       "%u replicas of table \"%s\" have failed", r.failed, s->name);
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
			check_keeper(report, &s, table->file);
	}
}
