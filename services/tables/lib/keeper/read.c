// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Reading a keeper's table file
 *
 * A power failure can tear the last commit, which was then never acknowledged. So a first pass
 * finds the end of the last complete commit, and a second pass loads the records up to there.
 */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#define XXH_INLINE_ALL
#include <xxhash.h>

#include "disk.h"

#define BLOCK_MAX	(DMT_BLOCK_SIZE + DMT_RECORD_MAX)
#define BUFFER_SIZE	(4 * BLOCK_MAX)
#define HEADER_USED	(sizeof(DMT_FILE_MAGIC) + DMRING_NAME_SIZE + 16)

/*
 * A buffered reader. @data caches @len bytes from offset @from. @at covers the valid blocks so far.
 */
struct scan {
	struct dmt_extent at;
	__u8 *data;
	__u64 from;
	size_t len;
	int error;
	bool cut;	/* the file ends within the next block */
};

/* Returns the @len bytes that follow s->at, or NULL if the file is too short or unreadable. */
static const __u8 *peek(struct scan *s, size_t len)
{
	ssize_t n;

	if (s->at.length < s->from || s->at.length + len > s->from + s->len) {
		n = pread(s->at.fd, s->data, BUFFER_SIZE, s->at.length);
		s->error = n < 0 ? -errno : 0;
		s->from = s->at.length;
		s->len = n < 0 ? 0 : n;
	}
	return s->at.length + len <= s->from + s->len ? s->data + (s->at.length - s->from) : NULL;
}

/* peek() has hit the end of the file. Returns true if the rest is more than preallocated zeros. */
static bool has_rest(const struct scan *s)
{
	size_t i = 0;

	while (i < s->len && !s->data[i])
		i++;
	return i < s->len;
}

/* Returns 1 if the next block ends a commit, 0 for another valid block, and otherwise -1. */
static int next_block(struct scan *s, struct dmt_reader *records)
{
	struct dmt_reader head = { .at = peek(s, DMT_BLOCK_HEAD) };
	const __u8 *block;
	__u64 sum, len, flags;

	head.left = head.at ? DMT_BLOCK_HEAD : 0;
	sum = dmt_read(&head, 8);
	len = dmt_read(&head, 4) + DMT_BLOCK_HEAD;
	flags = dmt_read(&head, 4);
	block = head.bad || len > BLOCK_MAX ? NULL : peek(s, len);
	s->cut = !block && len <= BLOCK_MAX && has_rest(s);
	if (!block || sum != dmt_block_sum(block, len, s->at.sum))
		return -1;
	*records = (struct dmt_reader){ block + DMT_BLOCK_HEAD, len - DMT_BLOCK_HEAD, false };
	s->at.last = s->at.length;
	s->at.length += len;
	s->at.sum = sum;
	return flags & DMT_BLOCK_COMMITS;
}

static int check_magic(struct dmt_file *f, const __u8 *header, size_t len)
{
	static const __u8 zeros[HEADER_USED];
	const size_t family = sizeof(DMT_FILE_MAGIC) - 3;

	if (!memcmp(header, zeros, len))
		return dmt_file_fail(f, -EBADMSG, "it begins with zeros");
	if (memcmp(header, DMT_FILE_MAGIC, len < family ? len : family))
		return dmt_file_fail(f, -EINVAL, "it is not a table's file");
	if (len < HEADER_USED)
		return dmt_file_fail(f, -EBADMSG, "it is incomplete");
	if (memcmp(header, DMT_FILE_MAGIC, sizeof(DMT_FILE_MAGIC)))
		return dmt_file_fail(f, -EINVAL, "it has a newer format; update libdmring");
	return 0;
}

/* Copies text from the file for an error message. Control characters become '?'. */
static void copy_printable(char *to, size_t size, const char *from)
{
	size_t i;

	for (i = 0; i + 1 < size && from[i]; i++)
		to[i] = (unsigned char)from[i] < ' ' || from[i] == 0x7f ? '?' : from[i];
	to[i] = '\0';
}

static int read_header(struct dmt_file *f, const __u8 *header, size_t len)
{
	struct dmt_reader numbers = { .at = header + HEADER_USED - 16, .left = 16 };
	const char *name = (const char *)header + sizeof(DMT_FILE_MAGIC);
	char shown[DMRING_NAME_SIZE];
	int ret = check_magic(f, header, len);

	if (ret)
		return ret;
	f->in_header = dmt_read(&numbers, 8);
	if (dmt_read(&numbers, 8) != XXH3_64bits(header, HEADER_USED - 8))
		return dmt_file_fail(f, -EBADMSG, "its checksum is wrong");
	if (!strncmp(name, f->name, sizeof(f->name)))
		return 0;
	copy_printable(shown, sizeof(shown), name);
	snprintf(f->why, sizeof(f->why), "it holds table %s, not %s", shown, f->name);
	return -EINVAL;
}

int dmt_file_check_header(struct dmt_file *f)
{
	__u8 header[HEADER_USED];
	ssize_t len = pread(f->synced.fd, header, sizeof(header), 0);

	if (len < 0)
		return dmt_file_fail(f, -errno, NULL);
	return len ? read_header(f, header, len) : dmt_file_fail(f, -EBADMSG, "it is empty");
}

static int find_end(struct dmt_file *f, struct scan *s)
{
	struct dmt_reader records;
	int flags;

	while ((flags = next_block(s, &records)) >= 0) {
		if (flags)
			f->synced = s->at;
	}
	if (s->error)
		return dmt_file_fail(f, s->error == -EIO ? -EBADMSG : s->error,
				     strerror(-s->error));
	f->cut = s->cut;
	if (f->synced.length && f->synced.length >= f->in_header)
		return 0;
	return dmt_file_fail(f, -EBADMSG, (__u64)lseek(s->at.fd, 0, SEEK_END) < f->in_header ?
			     "it is incomplete" : "its checksum is wrong");
}

/* Lets the file's clock advance by the time that no keeper ran, but never go back. */
static void read_clock(struct dmt_file *f)
{
	__u8 bytes[DMT_CLOCK_SIZE];
	struct dmt_reader r = { .at = bytes, .left = sizeof(bytes) };
	__u64 own, wall, now = clock_ns(CLOCK_REALTIME) / 1000000;

	if (pread(f->synced.fd, bytes, sizeof(bytes), HEADER_USED) != sizeof(bytes))
		return;
	own = dmt_read(&r, 8);
	wall = dmt_read(&r, 8);
	if (dmt_read(&r, 8) != XXH3_64bits_withSeed(bytes, 16, f->in_header))
		return;

	f->clock_shift = own + (now > wall ? now - wall : 0) - boottime_ns() / 1000000;
	/* A time of 1 stands for any time before the boot; see dmt_valid_expiry(). */
	if ((__s64)(own - f->clock_shift) > 1)
		f->written_at = own - f->clock_shift;
}

static int load_blocks(struct dmt_file *f, struct scan *s, struct dmt_state *state)
{
	struct dmt_loader loader = {
		.state = state, .dialect = DMT_FOR_FILE, .clock_shift = f->clock_shift,
	};
	struct dmt_reader records = { 0 };
	int ret = 0;

	s->at.length = DMT_FILE_HEADER;
	s->at.sum = 0;
	while (!ret && (records.left || s->at.length < f->synced.length)) {
		if (records.left)
			ret = dmt_load_record(&loader, &records);
		else if (next_block(s, &records) < 0)
			ret = -EBADMSG;
	}
	ret = ret ?: dmt_load_end(&loader);
	if (ret == -ENOMEM)
		return dmt_file_fail(f, ret, NULL);
	return ret ? dmt_file_fail(f, -EBADMSG, "it has an invalid record") : 0;
}

int dmt_file_load(struct dmt_file *f, struct dmt_state *state)
{
	struct scan s = { .at = { .fd = f->synced.fd, .length = DMT_FILE_HEADER } };
	__u8 header[HEADER_USED];
	ssize_t len = pread(f->synced.fd, header, sizeof(header), 0);
	int ret;

	f->tail = true;
	if (len <= 0)
		return len ? dmt_file_fail(f, -errno, NULL) : 0;
	s.data = malloc(BUFFER_SIZE);
	if (!s.data)
		return dmt_file_fail(f, -ENOMEM, NULL);
	ret = read_header(f, header, len) ?: find_end(f, &s);
	if (!ret)
		read_clock(f);
	ret = ret ?: load_blocks(f, &s, state);
	free(s.data);
	return ret;
}
