// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Writing a keeper's table file: a header, followed by blocks with chained checksums
 *
 * A commit appends blocks and takes one fdatasync(). A rewrite goes to a new file, which replaces
 * the old one when it is complete.
 */
#include <endian.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>
#define XXH_INLINE_ALL
#include <xxhash.h>

#include "disk.h"

#define NEW_SUFFIX	".new"
#define RESERVE_MAX	0x100000	/* bytes */

int dmt_file_fail(struct dmt_file *f, int error, const char *why)
{
	snprintf(f->why, sizeof(f->why), "%s", why ?: strerror(-error));
	return error;
}

static bool is_at(int fd, const char *path, struct stat *st)
{
	struct stat named;

	return !fstat(fd, st) && !stat(path, &named) && st->st_dev == named.st_dev &&
	       st->st_ino == named.st_ino;
}

/* Check the path after locking: another keeper's rewrite may just have replaced the opened file. */
static int lock(struct dmt_file *f, int fd, const char *path)
{
	struct stat st;

	if (flock(fd, LOCK_EX | LOCK_NB) && errno != EWOULDBLOCK)
		return dmt_file_fail(f, -errno, NULL);
	if (flock(fd, LOCK_EX | LOCK_NB) || !is_at(fd, path, &st))
		return dmt_file_fail(f, -EBUSY, "another keeper uses it");
	return S_ISREG(st.st_mode) ? 0 : dmt_file_fail(f, -EINVAL, "it is not a regular file");
}

int dmt_file_open(struct dmt_file *f, const char *path, const char *name, bool write)
{
	int fd = open(path, (write ? O_RDWR | O_CREAT : O_RDONLY) | O_CLOEXEC | O_NONBLOCK, 0600);

	*f = (struct dmt_file){ .synced.fd = fd, .open.fd = fd, .floor_fd = -1 };
	f->clock_shift = dmt_clock_shift(DMT_FOR_FILE);
	snprintf(f->name, sizeof(f->name), "%s", name);
	if (fd < 0 || !realpath(path, f->path))
		return dmt_file_fail(f, -errno, NULL);
	return write ? lock(f, fd, f->path) : 0;
}

bool dmt_file_is_missing(const char *path)
{
	return access(path, F_OK) && errno == ENOENT;
}

__u64 dmt_file_signature(const char *path)
{
	struct stat st;
	__u64 facts[5];

	if (stat(path, &st) || !st.st_size)
		return 0;

	facts[0] = st.st_dev;
	facts[1] = st.st_ino;
	facts[2] = st.st_size;
	facts[3] = st.st_ctim.tv_sec;
	facts[4] = st.st_ctim.tv_nsec;
	return XXH3_64bits(facts, sizeof(facts)) | 1;
}

static int cut_tail(struct dmt_file *f)
{
	f->size = f->synced.length;
	return ftruncate(f->synced.fd, f->size) ? -errno : 0;
}

void dmt_file_close(struct dmt_file *f)
{
	/* Drop the preallocated zeros. A failure is harmless, because readers ignore them. */
	if (f->size > f->synced.length)
		cut_tail(f);
	if (f->synced.fd >= 0)
		close(f->synced.fd);
	if (f->floor_fd >= 0)
		close(f->floor_fd);
	f->synced.fd = -1;
	f->floor_fd = -1;
	dmt_buf_free(&f->block);
}

/* Compare the last block's checksum, because an older copy of the file can have the same size. */
static bool has_last_block(const struct dmt_extent *e)
{
	__u64 sum;

	return pread(e->fd, &sum, sizeof(sum), e->last) == sizeof(sum) && le64toh(sum) == e->sum;
}

bool dmt_file_is_lost(const struct dmt_file *f)
{
	struct stat st;

	return !is_at(f->synced.fd, f->path, &st) || (__u64)st.st_size < f->synced.length ||
	       ((__u64)st.st_size != f->size && !f->tail) || !has_last_block(&f->synced);
}

bool dmt_file_is_replaced(const struct dmt_file *f)
{
	struct stat st;

	return dmt_file_signature(f->path) && !is_at(f->synced.fd, f->path, &st);
}

int dmt_file_trim(struct dmt_file *f)
{
	if (!f->tail || !f->synced.length || dmt_file_is_lost(f))
		return 0;

	if (cut_tail(f))
		return dmt_file_fail(f, -errno, NULL);
	return fdatasync(f->synced.fd) ? dmt_file_fail(f, -errno, NULL) : 0;
}

__u64 dmt_block_sum(const __u8 *head, size_t len, __u64 before)
{
	return XXH3_64bits_withSeed(head + sizeof(before), len - sizeof(before), before);
}

static bool is_rewriting(const struct dmt_file *f)
{
	return f->open.fd != f->synced.fd;
}

static const char *new_path(const struct dmt_file *f, char path[PATH_MAX + sizeof(NEW_SUFFIX)])
{
	stpcpy(stpcpy(path, f->path), NEW_SUFFIX);
	return path;
}

/*
 * Abandons the commit or rewrite. A failed sync cannot simply be repeated, because the kernel may
 * have dropped the dirty pages. So the next commit truncates the file and writes the blocks again.
 */
static int cancel(struct dmt_file *f, int error)
{
	char path[PATH_MAX + sizeof(NEW_SUFFIX)];

	if (is_rewriting(f)) {
		close(f->open.fd);
		unlink(new_path(f, path));
	} else {
		f->tail = true;
	}
	f->open = f->synced;
	dmt_buf_free(&f->block);
	return dmt_file_fail(f, error, NULL);
}

static int write_at(int fd, const __u8 *data, size_t len, __u64 offset)
{
	while (len) {
		ssize_t n = pwrite(fd, data, len, offset);

		if (n <= 0)
			return n ? -errno : -ENOSPC;
		data += n;
		len -= n;
		offset += n;
	}
	return 0;
}

static void begin_block(struct dmt_file *f)
{
	static const __u8 head[DMT_BLOCK_HEAD];

	f->block.len = 0;
	dmt_buf_add(&f->block, head, sizeof(head));
}

static int write_block(struct dmt_file *f, __u32 flags)
{
	struct dmt_buf *b = &f->block;
	__u64 word = htole64((b->len - DMT_BLOCK_HEAD) | (__u64)flags << 32);
	int ret;

	if (b->failed)
		return -ENOMEM;
	memcpy(b->data + sizeof(word), &word, sizeof(word));
	f->open.sum = dmt_block_sum(b->data, b->len, f->open.sum);
	word = htole64(f->open.sum);
	memcpy(b->data, &word, sizeof(word));
	ret = write_at(f->open.fd, b->data, b->len, f->open.length);
	f->open.last = f->open.length;
	f->open.length += b->len;
	begin_block(f);
	return ret;
}

/* The checksum covers @length, so the clock does not count after an older keeper's commit. */
static void add_clock(struct dmt_buf *b, const struct dmt_file *f, __u64 length)
{
	dmt_write(b, boottime_ns() / 1000000 + f->clock_shift, 8);
	dmt_write(b, clock_ns(CLOCK_REALTIME) / 1000000, 8);
	dmt_write(b, b->failed ? 0 : XXH3_64bits_withSeed(b->data + b->len - 16, 16, length), 8);
}

static int write_header(const struct dmt_file *f, const struct dmt_extent *e)
{
	struct dmt_buf b = { 0 };
	int ret;

	dmt_buf_add(&b, DMT_FILE_MAGIC, sizeof(DMT_FILE_MAGIC));
	dmt_buf_add(&b, f->name, sizeof(f->name));
	dmt_write(&b, e->length, 8);
	dmt_write(&b, b.failed ? 0 : XXH3_64bits(b.data, b.len), 8);
	add_clock(&b, f, e->length);
	ret = b.failed ? -ENOMEM : write_at(e->fd, b.data, b.len, 0);
	dmt_buf_free(&b);
	return ret;
}

/* The new file gets the owner and the mode of the old one, as far as this process may set them. */
static int begin_rewrite(struct dmt_file *f)
{
	char path[PATH_MAX + sizeof(NEW_SUFFIX)];
	struct stat old;
	int fd;

	if (unlink(new_path(f, path)) && errno != ENOENT)
		return dmt_file_fail(f, -errno, NULL);
	fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0)
		return dmt_file_fail(f, -errno, NULL);
	f->open = (struct dmt_extent){ .fd = fd, .length = DMT_FILE_HEADER };
	if (flock(fd, LOCK_EX | LOCK_NB) || fstat(f->synced.fd, &old))
		return cancel(f, -errno);
	if (!fchown(fd, old.st_uid, old.st_gid))
		fchmod(fd, old.st_mode & 0777);
	return 0;
}

int dmt_file_begin(struct dmt_file *f, bool rewrite)
{
	begin_block(f);
	if (rewrite)
		return begin_rewrite(f);
	f->open = f->synced;
	return f->tail && cut_tail(f) ? cancel(f, -errno) : 0;
}

int dmt_file_add(struct dmt_file *f, struct dmt_encoder *enc)
{
	int ret = 0;

	enc->clock_shift = f->clock_shift;
	while (!ret && !dmt_encode(enc, &f->block, DMT_BLOCK_SIZE))
		ret = write_block(f, 0);
	if (!ret && f->block.len > DMT_BLOCK_SIZE)
		ret = write_block(f, 0);
	return ret ? cancel(f, ret) : 0;
}

int dmt_sync_directory(const char *path)
{
	char copy[PATH_MAX];
	int fd, ret;

	snprintf(copy, sizeof(copy), "%s", path);
	fd = open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0)
		return -errno;
	ret = fsync(fd) ? -errno : 0;
	close(fd);
	return ret;
}

/*
 * The previous keeper may have died before it synced the file, or the rename of that file. If it
 * had seen a sync fail, this one succeeds, and only the page cache has the data. So drop the cache.
 */
int dmt_sync_before_reading(int fd, const char *path)
{
	if (fdatasync(fd))
		return -errno;
	return -posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED) ?: dmt_sync_directory(path);
}

static int end_rewrite(struct dmt_file *f, const char *aside)
{
	char path[PATH_MAX + sizeof(NEW_SUFFIX)];
	int ret = write_header(f, &f->open);

	if (!ret && (fsync(f->open.fd) || (aside && rename(f->path, aside) && errno != ENOENT) ||
		     rename(new_path(f, path), f->path)))
		ret = -errno;
	if (ret)
		return cancel(f, ret);
	close(f->synced.fd);
	f->synced = f->open;
	f->size = f->synced.length;
	f->tail = false;
	f->in_header = f->synced.length;
	ret = dmt_sync_directory(f->path);
	return ret ? dmt_file_fail(f, ret, NULL) : 0;
}

/*
 * Preallocates space by writing zeros. A sync that extends the file also writes the file system's
 * journal, and takes three times as long. Space from fallocate() would need the journal, too.
 */
static void reserve(struct dmt_file *f)
{
	size_t len = MIN(f->open.length / 4, RESERVE_MAX);
	__u8 *zeros = calloc(1, len);

	f->size = f->open.length + len;
	f->tail = !zeros || write_at(f->open.fd, zeros, len, f->open.length);
	free(zeros);
}

int dmt_file_end(struct dmt_file *f, const struct dmt_revision *rev,
		 const struct dmt_voters *voters, const char *aside)
{
	int ret;

	dmt_encode_origin(&f->block, rev);
	dmt_encode_voters(&f->block, voters);
	ret = write_block(f, DMT_BLOCK_COMMITS);
	if (is_rewriting(f))
		return ret ? cancel(f, ret) : end_rewrite(f, aside);
	f->tail = false;
	if (!ret && f->open.length > f->size)
		reserve(f);
	if (ret || fdatasync(f->open.fd))
		return cancel(f, ret ?: -errno);
	f->synced = f->open;
	return 0;
}

int dmt_file_settle(struct dmt_file *f)
{
	int ret;

	if (f->in_header == f->synced.length)
		return 0;
	ret = write_header(f, &f->synced);
	if (!ret && fdatasync(f->synced.fd))
		ret = -errno;
	if (ret)
		return dmt_file_fail(f, ret, NULL);
	f->in_header = f->synced.length;
	return 0;
}

int dmt_file_stamp(struct dmt_file *f)
{
	int ret = write_header(f, &f->synced);

	return ret ? dmt_file_fail(f, ret, NULL) : 0;
}
