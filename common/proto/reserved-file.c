// SPDX-License-Identifier: GPL-2.0-or-later
/* The file with the reserved names of a ring's functions */
#include <assert.h>
#include <errno.h>
#include <limits.h>

#include "functions.h"

#define PATH_FORMAT	"%s/%s.reserved"
#define LINE_FORMAT	"%31[A-Za-z0-9_-] %u\n"
static_assert(DMRING_NAME_SIZE == 32, "LINE_FORMAT has the length of a name");

int reserved_file_load(const char *dir, const char *ring, struct reservations *r)
{
	char path[PATH_MAX], name[DMRING_NAME_SIZE];
	unsigned int uid;
	FILE *file;
	int err;

	snprintf(path, sizeof(path), PATH_FORMAT, dir, ring);
	file = fopen(path, "re");
	if (!file)
		return errno == ENOENT ? 0 : -errno;
	while (fscanf(file, LINE_FORMAT, name, &uid) == 2 && uid != UINT_MAX)
		reservations_add(r, name, uid);
	err = feof(file) ? 0 : ferror(file) ? -EIO : -EBADMSG;
	fclose(file);
	return err;
}

/* There is no fsync(): a slow disk must not delay the renewal of the agent's leases. */
int reserved_file_store(const char *dir, const char *ring, const struct reservations *r)
{
	char path[PATH_MAX], new[PATH_MAX];
	bool failed = false;
	unsigned int i;
	FILE *file;

	snprintf(path, sizeof(path), PATH_FORMAT, dir, ring);
	snprintf(new, sizeof(new), PATH_FORMAT ".new", dir, ring);
	file = fopen(new, "we");
	if (!file)
		return -errno;
	for (i = 0; i < r->count; i++)
		failed |= fprintf(file, "%s %u\n", r->entry[i].name, r->entry[i].uid) < 0;
	return fclose(file) || failed || rename(new, path) ? -errno : 0;
}
