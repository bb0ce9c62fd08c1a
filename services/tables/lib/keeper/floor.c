// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The floor file, a small file beside a keeper's table file
 *
 * The floor records how far the table file has got, and the latest epoch (restore of the table)
 * that the keeper has promised to accept. It survives when the table file is deleted or put back
 * from a backup. The keeper then knows that it has lost data, and which versions were already used.
 * The floor is overwritten in place, which works on most full disks. A copy-on-write file system
 * needs space even for that, so a spare file holds some in reserve.
 */
#include <endian.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>
#include <sys/statvfs.h>
#include <unistd.h>
#define XXH_INLINE_ALL
#include <xxhash.h>

#include "disk.h"

#define SPARE_SUFFIX	".spare"
#define SPARE_SIZE	(256 << 10)

/* The contents of the floor file. The numbers are little-endian. */
struct image {
	char magic[16];
	__u64 version;
	__u64 began;
	__u64 position;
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
	ret = dmt_sync_before_reading(fd, f->path);
	if (!ret && read(fd, &image, sizeof(image)) == sizeof(image) &&
	    image.sum == sum_of(&image) && le64toh(image.version) <= DMT_VERSION_MAX)
		*floor = (struct dmt_floor){
			le64toh(image.version), le64toh(image.began), le64toh(image.position),
		};
	close(fd);
	return ret ? dmt_file_fail(f, ret, NULL) : 0;
}

static int write_image(int fd, const struct dmt_floor *floor)
{
	struct image image = {
		"dmring floor 1\n", htole64(floor->version), htole64(floor->began),
		htole64(floor->position), 0,
	};
	ssize_t len;

	image.sum = sum_of(&image);
	len = pwrite(fd, &image, sizeof(image), 0);
	if (len < 0)
		return -errno;
	return len == sizeof(image) ? 0 : -ENOSPC;
}

/* Reopen the floor file for each synced write, because somebody may have deleted it. */
static int write_and_sync(struct dmt_file *f, const struct dmt_floor *floor)
{
	bool is_new;
	int ret;

	if (f->floor_fd >= 0)
		close(f->floor_fd);
	f->floor_fd = open_floor(f, O_WRONLY | O_CREAT);
	if (f->floor_fd < 0)
		return -errno;
	is_new = !lseek(f->floor_fd, 0, SEEK_END);
	ret = write_image(f->floor_fd, floor);
	if (ret)
		return ret;
	if (fdatasync(f->floor_fd))
		return -errno;
	return is_new ? dmt_sync_directory(f->path) : 0;
}

static bool has_room_for_spare(const struct dmt_file *f)
{
	struct statvfs disk;

	return !fstatvfs(f->floor_fd, &disk) && disk.f_bavail * disk.f_frsize > 8 * SPARE_SIZE;
}

/* The bytes are random, so that no file system can compress them. */
static void create_spare(const char *path)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	__u8 *bytes;

	if (fd < 0)
		return;
	bytes = malloc(SPARE_SIZE);
	if (!bytes || getrandom(bytes, SPARE_SIZE, 0) != SPARE_SIZE ||
	    write(fd, bytes, SPARE_SIZE) != SPARE_SIZE)
		unlink(path);
	free(bytes);
	close(fd);
}

int dmt_floor_write(struct dmt_file *f, const struct dmt_floor *floor, bool sync)
{
	char spare[PATH_MAX + sizeof(SPARE_SUFFIX)];
	int ret;

	if (!sync && f->floor_fd >= 0 && !write_image(f->floor_fd, floor))
		return 0;
	stpcpy(stpcpy(spare, f->path), SPARE_SUFFIX);
	ret = write_and_sync(f, floor);
	if (!ret && has_room_for_spare(f))
		create_spare(spare);
	else if (ret == -ENOSPC && !unlink(spare))
		ret = dmt_sync_directory(spare) ?: write_and_sync(f, floor);
	return ret ? dmt_file_fail(f, ret, NULL) : 0;
}
