// SPDX-License-Identifier: GPL-2.0-or-later
/* ringctl table edit */
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "verbs.h"

#define SUFFIX	".json"

static int write_draft(char path[PATH_MAX], const struct entries *list)
{
	struct table_writer w = { .prefix = "" };
	bool failed;
	size_t i;
	int fd;

	snprintf(path, PATH_MAX, "%s/ringctl-XXXXXX" SUFFIX, getenv("TMPDIR") ?: "/tmp");
	fd = mkstemps(path, strlen(SUFFIX));
	w.to = fd < 0 ? NULL : fdopen(fd, "w");
	if (!w.to)
		return log_err("cannot create %s: %m", path);
	for (i = 0; i < list->count; i++) {
		struct dmring_entry e = list->at[i];

		ENTRY_EXPIRES(&e) = 0;
		table_json_write(&e, &w);
	}
	table_json_end(&w);
	failed = ferror(w.to);
	if (!fclose(w.to) && !failed)
		return STATUS_OK;
	log_err("cannot write %s: %m", path);
	unlink(path);
	return STATUS_FAILED;
}

/* As in git, the variable is a shell command and may include arguments. */
static int run_editor(const char *path)
{
	if (setenv("RINGCTL_DRAFT", path, 1) ||
	    system("eval \"${VISUAL:-${EDITOR:-vi}}\" '\"$RINGCTL_DRAFT\"'"))
		return log_err("the editor failed; check $VISUAL and $EDITOR");
	return STATUS_OK;
}

/* The draft shows no expiry. An entry keeps its own, unless the user has given it one. */
static void keep_ttls(const struct entries *old, struct entries *new)
{
	const struct dmring_entry *was;
	size_t i;

	for (i = 0; i < new->count; i++) {
		was = entries_find(old, &new->at[i]);
		if (was && !ENTRY_EXPIRES(&new->at[i]))
			ENTRY_EXPIRES(&new->at[i]) = ENTRY_EXPIRES(was);
	}
}

static int commit_edit(const struct table_cmd *c, const struct entries *old, struct entries *new)
{
	struct entries changes = { 0 };
	__s64 ret;

	keep_ttls(old, new);
	changes_find(old, new, &changes);
	ret = changes.count ? changes_commit(c, changes.at, changes.count) : 0;
	entries_free(&changes);
	if (ret != -EAGAIN)
		return ret < 0 ? table_failed(c, ret) : STATUS_OK;
	log_err("table %s is unchanged: another client has written an edited key", c->name);
	return TABLE_CONFLICT;
}

int table_edit(struct table_cmd *c)
{
	struct entries old = { 0 }, new = { 0 };
	char path[PATH_MAX];
	int status = table_open(c, 0) ?: changes_each(c, entries_collect, &old) ?:
		     write_draft(path, &old);

	if (!status) {
		status = run_editor(path) ?: table_json_read(path, &new) ?:
			 commit_edit(c, &old, &new);
		if (status)
			log_info("your edits are saved in %s", path);
		else
			unlink(path);
	}
	entries_free(&old);
	entries_free(&new);
	return status;
}
