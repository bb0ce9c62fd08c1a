// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: tables: the floor, a small file beside a keeper's file
 */
#include <endian.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>
#define XXH_INLINE_ALL
#include <xxhash.h>

#include "floor.h"

/* Little-endian */
struct image {
	char magic[16];
	__u64 version;
	__u64 began;
	__u64 mark;
	__u64 sum;
};

static int open_floor(const struct dmt_file *f, int flags)
{
	char path[PATH_MAX + sizeof(DMT_FLOOR_SUFFIX)];

	stpcpy(stpcpy(path, f->path), DMT_FLOOR_SUFFIX);
	return open(path, flags | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0600);
}

static __u64 sum_of(const struct image *image)
{
	return htole64(XXH3_64bits(image, offsetof(struct image, sum)));
}

int dmt_floor_read(struct dmt_file *f, struct dmt_floor *floor)
{
	int fd = open_floor(f, O_RDONLY);
	struct image image;

	*floor = (struct dmt_floor){ 0 };
	if (fd < 0 && errno != ENOENT) {
		snprintf(f->why, sizeof(f->why), "its " DMT_FLOOR_SUFFIX " file: %m");
		return -errno;
	}
	if (fd < 0)
		return 0;
	if (read(fd, &image, sizeof(image)) == sizeof(image) && image.sum == sum_of(&image) &&
	    le64toh(image.version) <= DMT_VERSION_MAX)
		*floor = (struct dmt_floor){
			le64toh(image.version), le64toh(image.began), le64toh(image.mark),
		};
	close(fd);
	return 0;
}

int dmt_floor_write(struct dmt_file *f, const struct dmt_floor *floor)
{
	struct image image = {
		"dmring floor 1\n", htole64(floor->version), htole64(floor->began),
		htole64(floor->mark), 0,
	};
	int fd = open_floor(f, O_WRONLY | O_CREAT), ret = 0;
	bool is_new;

	if (fd < 0)
		return dmt_file_fail(f, -errno, NULL);
	image.sum = sum_of(&image);
	is_new = !lseek(fd, 0, SEEK_END);
	errno = ENOSPC;
	if (pwrite(fd, &image, sizeof(image), 0) != sizeof(image) || fdatasync(fd))
		ret = -errno;
	close(fd);
	if (!ret && is_new)
		ret = dmt_sync_directory(f->path);
	return ret ? dmt_file_fail(f, ret, NULL) : 0;
}
