// SPDX-License-Identifier: GPL-2.0-only
/* The faults of a configuration that the programs would only log and retry */
#include <libgen.h>

#include "common/conf/config.h"
#include "common/util/key-file.h"
#include "up.h"

/* ringd reads a key only when it has resolved the ring's names. */
static int check_ring(const struct conf *f, const struct conf_ring *ring)
{
	char why[ERRMSG_SIZE];

	if (!ring->nest)
		return log_err("%s: ring \"%s\" has no \"ring\" line", f->path, ring->name);
	if (ring->key && key_file_check(ring->key, why))
		return log_err("%s:%u: %s", f->path, ring->line, why);
	return STATUS_OK;
}

/* Returns 0 or a negative errno. A keeper also creates files beside its own. */
static int check_writable(const char *file)
{
	char copy[PATH_MAX];
	struct stat st;

	snprintf(copy, sizeof(copy), "%s", file);
	if (access(dirname(copy), W_OK))
		return -errno;

	if (stat(file, &st))
		return errno == ENOENT ? 0 : -errno;
	if (S_ISDIR(st.st_mode))
		return -EISDIR;
	return access(file, R_OK | W_OK) ? -errno : 0;
}

static int check_table(const struct conf *f, const struct conf_table *table)
{
	int err = check_writable(table->file);

	if (!conf_find_ring(f, table->name))
		return log_err("%s:%u: table \"%s\" has no \"ring\" line", f->path, table->line,
			       table->name);
	if (err)
		return log_err("%s:%u: cannot store table \"%s\" in %s: %s",
			       f->path, table->line, table->name, table->file, strerror(-err));
	return STATUS_OK;
}

static int check_lines(const struct conf *f)
{
	const struct conf_table *table;
	const struct conf_ring *ring;
	int status = STATUS_OK;

	if (!f->first)
		return log_err("%s defines no ring; \"ringctl init\" writes such a file", f->path);

	for (ring = f->first; ring; ring = ring->next)
		status |= check_ring(f, ring);
	for (table = f->tables; table; table = table->next)
		status |= check_table(f, table);
	return status;
}

/* A part that is no longer needed keeps running: its reload stops its keepers or agents. */
int check_configuration(const char *path, struct part parts[PARTS])
{
	const struct conf_ring *ring;
	struct conf f = { 0 };
	int status = conf_read(path, &f) ?: check_lines(&f);

	for (ring = f.first; ring && !status; ring = ring->next) {
		parts[PART_KEEPERS].wanted |= ring->has_table;
		parts[PART_FUNCTIONS].wanted |= ring->functions;
	}

	conf_free(&f);
	return status;
}
