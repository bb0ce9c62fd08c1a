/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A folder of files in memory, for the keeper of a table. It has every path while it is mounted;
 * libFuzzer uses the real file system in between.
 */
#ifndef SELFTESTS_FUZZ_MOCK_FILES_H
#define SELFTESTS_FUZZ_MOCK_FILES_H

#include <errno.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "fuzz.h"

#define FILES_MAX	8

static struct {
	bool mounted;
	bool full;
	struct mock_file {
		char path[32];	/* empty if the slot is free */
		int fd;
	} file[FILES_MAX];
} folder;

int __real_open(const char *path, int flags, mode_t mode);
int __real_stat(const char *path, struct stat *st);
int __real_unlink(const char *path);
int __real_rename(const char *from, const char *to);
int __real_access(const char *path, int mode);
char *__real_realpath(const char *path, char *resolved);
ssize_t __real_pwrite(int fd, const void *data, size_t len, off_t offset);

static struct mock_file *find_file(const char *path)
{
	for (int i = 0; i < FILES_MAX; i++)
		if (!strcmp(folder.file[i].path, path))
			return &folder.file[i];
	errno = *path ? ENOENT : ENOSPC;
	return NULL;
}

static void name_file(struct mock_file *f, const char *path)
{
	FUZZ_ASSERT(strlen(path) < sizeof(f->path));
	strcpy(f->path, path);
}

int __wrap_open(const char *path, int flags, mode_t mode)
{
	struct mock_file *f;

	if (!folder.mounted)
		return __real_open(path, flags, mode);
	if (flags & O_DIRECTORY)
		return memfd_create("folder", 0);
	f = find_file(path);
	if (!f && flags & O_CREAT) {
		f = find_file("");
		if (f) {
			name_file(f, path);
			f->fd = memfd_create("file", 0);
		}
	}
	return !f || lseek(f->fd, 0, SEEK_SET) ? -1 : dup(f->fd);
}

int __wrap_stat(const char *path, struct stat *st)
{
	if (!folder.mounted)
		return __real_stat(path, st);
	return find_file(path) ? fstat(find_file(path)->fd, st) : -1;
}

int __wrap_access(const char *path, int mode)
{
	return !folder.mounted ? __real_access(path, mode) : find_file(path) ? 0 : -1;
}

char *__wrap_realpath(const char *path, char *resolved)
{
	return folder.mounted ? strcpy(resolved, path) : __real_realpath(path, resolved);
}

int __wrap_unlink(const char *path)
{
	struct mock_file *f;

	if (!folder.mounted)
		return __real_unlink(path);
	f = find_file(path);
	if (!f)
		return -1;
	name_file(f, "");
	return close(f->fd);
}

int __wrap_rename(const char *from, const char *to)
{
	if (!folder.mounted)
		return __real_rename(from, to);
	if (!find_file(from))
		return -1;
	__wrap_unlink(to);
	name_file(find_file(from), to);
	return 0;
}

/* A full disk takes half of a write that makes a file longer. */
ssize_t __wrap_pwrite(int fd, const void *data, size_t len, off_t offset)
{
	struct stat st;

	if (folder.full && !fstat(fd, &st) && offset + len > st.st_size)
		len = len > 16 ? len / 2 : 0;
	return __real_pwrite(fd, data, len, offset);
}

static void folder_write(const char *path, const void *data, size_t len)
{
	int fd = __wrap_open(path, O_CREAT, 0);

	FUZZ_ASSERT(fd >= 0 && write(fd, data, len) == len && !close(fd));
}

static void folder_unmount(void)
{
	for (int i = 0; i < FILES_MAX; i++)
		if (*folder.file[i].path)
			close(folder.file[i].fd);
	memset(&folder, 0, sizeof(folder));
}

#endif /* SELFTESTS_FUZZ_MOCK_FILES_H */
