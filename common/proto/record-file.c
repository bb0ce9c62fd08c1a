// SPDX-License-Identifier: GPL-2.0-or-later
/* The file with the record of a table: "dmring-table-record 1 STAGE reset MICROSECONDS" */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/util/log.h"
#include "common/util/outbox.h"
#include "record-file.h"

#define PATH_FORMAT	"%s/%s.table"
#define HEAD		"dmring-table-record 1 "
#define LINE_SIZE	80

static const char *const stage_names[] = {
	[DMT_STAGE_UNKEPT] = "unkept",
	[DMT_STAGE_CONFIGURED] = "configured",
	[DMT_STAGE_STORED] = "stored",
};

static void format(char line[LINE_SIZE], __u64 record)
{
	snprintf(line, LINE_SIZE, HEAD "%s reset %llu\n", stage_names[dmt_record_stage(record)],
		 dmt_record_reset_at(record));
}

/* A line is valid only if it is exactly what format() writes. */
static bool parse(const char *line, __u64 *record)
{
	unsigned long long reset_at;
	char expected[LINE_SIZE];

	if (sscanf(line, HEAD "%*s reset %17llu", &reset_at) != 1)
		return false;

	for (int stage = DMT_STAGE_UNKEPT; stage <= DMT_STAGE_STORED; stage++) {
		*record = dmt_record_reach(reset_at << DMT_STAGE_BITS, stage);
		format(expected, *record);
		if (!strcmp(line, expected))
			return true;
	}
	return false;
}

static __u64 assume_stored(const char *ring, const char *path, const char *why)
{
	log_ring(ring, "cannot read %s: %s; assuming that keepers have stored the table", path,
		 why);
	return DMT_STAGE_STORED;
}

__u64 record_file_load(const char *dir, const char *ring)
{
	char path[PATH_MAX], line[LINE_SIZE];
	__u64 record;
	bool is_valid;
	FILE *file;

	snprintf(path, sizeof(path), PATH_FORMAT, dir, ring);
	file = fopen(path, "re");
	if (!file)
		return errno == ENOENT ? 0 : assume_stored(ring, path, strerror(errno));

	is_valid = fgets(line, sizeof(line), file) && parse(line, &record);
	fclose(file);
	return is_valid ? record : assume_stored(ring, path, "its content is invalid");
}

static int replace(const char *path, __u64 record)
{
	char new[PATH_MAX + 8], line[LINE_SIZE];
	int fd, err = 0;

	snprintf(new, sizeof(new), "%s.new", path);
	fd = open(new, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
	if (fd < 0)
		return -errno;

	format(line, record);
	if (!outbox_write_all(fd, line, strlen(line)) || fsync(fd) || rename(new, path))
		err = -errno;
	if (err)
		unlink(new);
	close(fd);
	return err;
}

static int change(int dir, const char *path, __u64 record)
{
	int err = 0;

	if (record)
		err = replace(path, record);
	else if (unlink(path) && errno != ENOENT)
		err = -errno;

	if (!err && fsync(dir))
		err = -errno;
	return err;
}

int record_file_store(const char *dir, const char *ring, __u64 record, char *errbuf)
{
	int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	int err = fd < 0 ? -errno : 0;
	char path[PATH_MAX];

	snprintf(path, sizeof(path), PATH_FORMAT, dir, ring);
	if (!err) {
		err = change(fd, path, record);
		close(fd);
	}
	return err ? errmsg_set(errbuf, err, "cannot write %s: %s", path, strerror(-err)) : 0;
}
