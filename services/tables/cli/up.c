// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * ringctl table up: a supervised keeper for each "table" line of the configuration file
 *
 * Each keeper is a separate process, so that a failure affects only one table. A keeper that exits
 * is restarted with back-off, because its ring may not exist yet or may have been re-created.
 * SIGHUP reads the file again. Keepers whose line has not changed keep running.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/conf/config.h"
#include "common/util/alloc.h"
#include "common/util/signals.h"
#include "common/util/spawn.h"
#include "verbs.h"

#define POLL_MS		250
#define BACKOFF_MIN_S	0.25
#define BACKOFF_MAX_S	8
#define REPLACED_FILE	"%s.replaced"

/* @table is NULL once the keeper has been told to stop. */
struct keeper {
	struct keeper *next;
	const struct conf_table *table;
	struct spawn_child child;
};

/* One keeper for each table of @conf */
struct keepers {
	struct conf conf;
	struct keeper *first;
	bool temporary;
};

/* The file of a replaced keeper lacks the later commits, so no restart may offer it again. */
static int mark_replaced(const struct conf_table *table)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), REPLACED_FILE, table->file);
	return mknod(path, S_IFREG | 0600, 0) ? log_err("cannot create %s: %m", path) : STATUS_OK;
}

static bool is_replaced(const struct conf_table *table)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), REPLACED_FILE, table->file);
	return !access(path, F_OK);
}

static int run_keeper(const struct conf_table *table, bool temporary)
{
	struct table_cmd c = {
		.name = table->name, .file = table->file, .timeout = table->wait,
		.keepers = table->keepers, .nosync = table->nosync,
		.local_reads = table->local_reads, .temporary = temporary,
	};
	int status = table_keep(&c);

	if (status == TABLE_REPLACED)
		status = mark_replaced(table);
	log_queue_close();
	return status;
}

static void restart_if_due(struct keeper *k, bool temporary)
{
	pid_t pid;

	spawn_child_reap(&k->child, NULL);
	if (k->child.pid || spawn_child_delay(&k->child) || (temporary && is_replaced(k->table)))
		return;

	pid = spawn_fork(SIGTERM);
	if (!pid)
		_exit(run_keeper(k->table, temporary));
	if (pid < 0)
		log_err("cannot start the keeper of table %s: %m", k->table->name);
	spawn_child_started(&k->child, pid);
}

/* The line of @f that equals @old, or NULL */
static const struct conf_table *find_unchanged(const struct conf *f, const struct conf_table *old)
{
	const struct conf_table *new = conf_find_table(f, old->name);

	return new && !strcmp(new->file, old->file) && new->wait == old->wait &&
	       new->keepers == old->keepers && new->nosync == old->nosync &&
	       new->local_reads == old->local_reads ? new : NULL;
}

/* Waits for the stopped keepers, because their successors may need the same files. */
static int remove_stopped(struct keeper **at)
{
	int status = STATUS_OK, result;
	struct keeper *k;

	while ((k = *at)) {
		if (k->table) {
			at = &k->next;
			continue;
		}
		if (k->child.pid && (waitpid(k->child.pid, &result, 0) < 0 || result))
			status = STATUS_FAILED;
		*at = k->next;
		free(k);
	}
	return status;
}

static void add_if_missing(struct keeper **at, const struct conf_table *table)
{
	while (*at && (*at)->table != table)
		at = &(*at)->next;
	if (*at)
		return;
	*at = must_alloc(sizeof(**at));
	(*at)->table = table;
	(*at)->child.backoff = (struct backoff){ .min = BACKOFF_MIN_S, .max = BACKOFF_MAX_S };
}

/* Takes ownership of @f. Fails if a keeper that had to stop has failed; it has logged why. */
static int apply(struct keepers *all, const struct conf *f)
{
	const struct conf_table *table;
	struct keeper *k;
	int status;

	for (k = all->first; k; k = k->next) {
		k->table = find_unchanged(f, k->table);
		if (!k->table && k->child.pid)
			kill(k->child.pid, SIGTERM);
	}
	status = remove_stopped(&all->first);
	for (table = f->tables; table; table = table->next)
		add_if_missing(&all->first, table);
	conf_free(&all->conf);
	all->conf = *f;
	return status;
}

static int load(struct keepers *all, const char *path)
{
	struct conf f = { 0 };
	int status = conf_read(path, &f) ?: conf_check_reload(&all->conf, &f);

	if (status)
		conf_free(&f);
	else
		apply(all, &f);
	return status;
}

/*
 * A reload is skipped if the file was stdin. Under systemd, keep running even without tables.
 * Otherwise each reload would be a start, which is rate-limited, and a reload during the exit would
 * be lost.
 */
static void supervise(struct keepers *all, const char *path, const sigset_t *hangup)
{
	struct keeper *k;

	do {
		if (sigtimedwait(hangup, NULL, &(struct timespec){ 0 }) > 0 && strcmp(path, "-") &&
		    load(all, path))
			log_info("cannot reload %s; keeping the current keepers", path);
		for (k = all->first; k; k = k->next)
			restart_if_due(k, all->temporary);
	} while ((all->first || sd_notify_is_service()) && !stop_poll(-1, 0, POLL_MS));
}

/* A missing or damaged file is no error, because other replicas can supply the table. */
static int check_file(const struct conf_table *table)
{
	struct table_file old = { .path = table->file, .name = table->name };
	int ret;

	if (!table_file_is_sqlite(table->file)) {
		ret = dmring_table_read_file(table->file, table->name, NULL, NULL);
		return ret == -EINVAL ? log_err("%s", dmring_why()) : STATUS_OK;
	}

	ret = table_file_open(&old, true);
	table_file_close(&old);
	return ret == -EINVAL ? log_err("cannot read %s: %s", old.path, old.why) : STATUS_OK;
}

static int check_files(const struct conf *f)
{
	const struct conf_table *table;

	for (table = f->tables; table; table = table->next)
		if (check_file(table))
			return log_err("%s:%u: cannot keep table \"%s\"; choose another file",
				       f->path, table->line, table->name);
	return STATUS_OK;
}

int table_up(const char *path, const struct table_up_options *o)
{
	struct keepers all = { .temporary = o->temporary };
	sigset_t hangup;
	int status;

	sigemptyset(&hangup);
	sigaddset(&hangup, SIGHUP);
	sigprocmask(SIG_BLOCK, &hangup, NULL);
	status = load(&all, path);
	if (status)
		return status;
	if (o->strict && check_files(&all.conf)) {
		apply(&all, &(struct conf){ 0 });
		return STATUS_FAILED;
	}

	log_queue_start();
	stop_catch();
	/* systemd sends no SIGHUP before this. */
	sd_notify_send("READY=1");
	supervise(&all, path, &hangup);
	return apply(&all, &(struct conf){ 0 });
}
