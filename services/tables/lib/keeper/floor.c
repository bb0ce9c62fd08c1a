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
	int fd = open_floor(f, O_RDONLY), ret;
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
	/* A keeper that was killed may have written a promise, which this one will report. */
	ret = floor->version && fdatasync(fd) ? dmt_file_fail(f, -errno, NULL) : 0;
	close(fd);
	return ret;
}

static int write_image(int fd, const struct dmt_floor *floor)
{
	struct image image = {
		"dmring floor 1\n", htole64(floor->version), htole64(floor->began),
		htole64(floor->mark), 0,
	};
	ssize_t len;

	image.sum = sum_of(&image);
	len = pwrite(fd, &image, sizeof(image), 0);
	return len == sizeof(image) ? 0 : len < 0 ? -errno : -ENOSPC;
}

/* The file is opened again, because somebody may have deleted it. */
static int write_and_sync(struct dmt_file *f, const struct dmt_floor *floor)
{
	bool is_new;

	if (f->floor_fd >= 0)
		close(f->floor_fd);
	f->floor_fd = open_floor(f, O_WRONLY | O_CREAT);
	if (f->floor_fd < 0)
		return -errno;
	is_new = !lseek(f->floor_fd, 0, SEEK_END);
	return write_image(f->floor_fd, floor) ?: fdatasync(f->floor_fd) ? -errno :
	       is_new ? dmt_sync_directory(f->path) : 0;
}

int dmt_floor_write(struct dmt_file *f, const struct dmt_floor *floor, bool sync)
{
	int ret = sync || f->floor_fd < 0 ? write_and_sync(f, floor) :
					    write_image(f->floor_fd, floor);

	return ret ? dmt_file_fail(f, ret, NULL) : 0;
}
