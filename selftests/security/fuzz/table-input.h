/* SPDX-License-Identifier: GPL-2.0-only */
/* Records and files of a table, built from a few bytes of input each; see table-protocol.rst */
#ifndef SELFTESTS_FUZZ_TABLE_INPUT_H
#define SELFTESTS_FUZZ_TABLE_INPUT_H

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "services/tables/lib/keeper/disk.h"
#include "mock-files.h"

#define TABLE_NAME	"t"
#define TABLE_PATH	"/table"

/* A small number, or one near the sign bit or the end of the range */
static __u64 version(struct fuzz_input *in)
{
	__u8 n = fuzz_byte(in);

	return n < 0xc0 ? n : n < 0xe0 ? INT64_MAX - 0xd0 + (__u64)n : (__u64)(__s8)n;
}

static void add_versions(struct dmt_buf *b, struct fuzz_input *in, int count)
{
	while (count--)
		dmt_write(b, version(in), 8);
}

static void add_block(struct dmt_buf *b, struct fuzz_input *in)
{
	struct fuzz_input block = fuzz_block(in);

	dmt_buf_add(b, block.data, block.size);
}

/* Seven numbers, flags, hosts, the counts of voters and gaps, and then those */
static void add_voters(struct dmt_buf *b, struct fuzz_input *in)
{
	unsigned int count, gaps;

	add_versions(b, in, 7);
	dmt_write(b, fuzz_byte(in) % 64, 4);
	dmt_write(b, fuzz_byte(in) % 4, 2);
	count = fuzz_byte(in) % 4;
	gaps = fuzz_byte(in) % 16;
	dmt_write(b, count, 2);
	dmt_write(b, gaps, 1);
	add_versions(b, in, 2 * gaps);
	while (count--) {
		dmt_write(b, fuzz_byte(in) % 4, 4);
		dmt_write(b, fuzz_byte(in) % 64, 2);
		dmt_write(b, fuzz_byte(in) == 'F' ? ENOSPC : 0, 2);
		add_versions(b, in, 1);
	}
}

/* A version, an owner, and a key that is also the value. The key '*' is followed by its value. */
static void add_entry(struct dmt_buf *b, struct fuzz_input *in)
{
	char *text = NULL;
	size_t len = 1;
	__u8 key;

	add_versions(b, in, 1);
	dmt_write(b, fuzz_byte(in), 8);
	key = fuzz_byte(in);
	if (key == '*')
		text = fuzz_text(in, ' ', &len);
	dmt_write_bytes(b, DMT_BYTES(&key, !!key), 2);
	dmt_write_bytes(b, DMT_BYTES(text ?: (char *)&key, len), 4);
	free(text);
}

/* A digit with the record's type, and its fields; or '0' and a block of any bytes */
static void add_record(struct dmt_buf *b, struct fuzz_input *in)
{
	__u8 type = fuzz_byte(in) % 16;

	if (!type) {
		add_block(b, in);
		return;
	}
	dmt_write(b, type, 1);
	if (type == DMT_REC_ORIGIN) {
		add_versions(b, in, 4);
		dmt_write(b, 1, 4);
		dmt_write(b, 2, 4);
	} else if (type == DMT_REC_MEMBER) {
		dmt_write(b, fuzz_byte(in), 8);
		dmt_write(b, fuzz_byte(in) % 16, 4);
		dmt_write(b, fuzz_byte(in) % 16, 4);
		dmt_write(b, fuzz_byte(in), 4);
	} else if (type == DMT_REC_ENTRY) {
		add_entry(b, in);
	} else if (type == DMT_REC_DELETE) {
		dmt_write(b, 1, 2);
		dmt_write(b, fuzz_byte(in), 1);
	} else if (type == DMT_REC_VOTERS) {
		add_voters(b, in);
	} else if (type == DMT_REC_PART) {
		add_versions(b, in, 2);
		dmt_write(b, 1, 4);
		dmt_write(b, fuzz_byte(in), 1);
	} else if (type == DMT_REC_FENCE) {
		dmt_write(b, fuzz_byte(in), 1);
		add_versions(b, in, 1);
	} else {
		add_versions(b, in, type == DMT_REC_REVISION ? 2 : type == DMT_REC_EXPIRY);
	}
}

/* Argument: a block of records */
static void add_records(struct dmt_buf *b, struct fuzz_input *in)
{
	for (struct fuzz_input records = fuzz_block(in); records.size;)
		add_record(b, &records);
}

/*
 * Files. Their checksums are computed here, because no mutation would find them.
 */

static void overwrite(struct dmt_buf *b, size_t at, __u64 number, size_t width)
{
	size_t len = b->len;

	b->len = at;
	dmt_write(b, number, width);
	b->len = len;
}

static void add_file_block(struct dmt_buf *file, struct fuzz_input *in, __u32 flags, __u64 *sum)
{
	size_t at = file->len;

	dmt_write(file, 0, 8);
	dmt_write(file, (__u64)flags << 32, 8);
	add_records(file, in);
	overwrite(file, at + 8, file->len - at - DMT_BLOCK_HEAD, 4);
	*sum = dmt_block_sum(file->data + at, file->len - at, *sum);
	overwrite(file, at, *sum, 8);
}

static void settle_header(struct dmt_buf *file, __u64 length)
{
	const size_t at = sizeof(DMT_FILE_MAGIC) + DMRING_NAME_SIZE;

	overwrite(file, at, length, 8);
	overwrite(file, at + 8, XXH3_64bits(file->data, at + 8), 8);
}

/* Arguments: the three numbers, and 'x' for a wrong checksum */
static void write_floor(struct fuzz_input *in)
{
	struct dmt_buf floor = { 0 };

	dmt_buf_add(&floor, "dmring floor 1\n", 16);
	add_versions(&floor, in, 3);
	dmt_write(&floor, XXH3_64bits(floor.data, floor.len) + (fuzz_byte(in) == 'x'), 8);
	folder_write(TABLE_PATH DMT_FLOOR_SUFFIX, floor.data, floor.len);
	dmt_buf_free(&floor);
}

/*
 * Consumes the parts of TABLE_PATH up to an unknown letter, which it returns.
 *
 *   B, b   a block of records that commits, or one that does not
 *   H      the header vouches for the length so far
 *   X      an offset of two bytes, and a byte to store there
 *   F      the floor
 *   C      ends the file at a length of two bytes, and ends the parts
 */
static __u8 write_table_file(struct fuzz_input *in)
{
	char header[DMT_FILE_HEADER] = DMT_FILE_MAGIC "\0" TABLE_NAME;
	struct dmt_buf file = { 0 };
	__u64 sum = 0;
	__u8 part;

	dmt_buf_add(&file, header, sizeof(header));
	settle_header(&file, 0);
	while ((part = fuzz_byte(in)) && strchr("BbHXF", part)) {
		size_t at = part == 'X' ? fuzz_number(in, 2) % file.len : 0;

		if (part == 'X')
			file.data[at] = fuzz_byte(in);
		else if (part == 'H')
			settle_header(&file, file.len);
		else if (part == 'F')
			write_floor(in);
		else
			add_file_block(&file, in, part == 'B' ? DMT_BLOCK_COMMITS : 0, &sum);
	}
	folder_write(TABLE_PATH, file.data, part == 'C' ? fuzz_number(in, 2) % file.len : file.len);
	dmt_buf_free(&file);
	return part;
}

#endif /* SELFTESTS_FUZZ_TABLE_INPUT_H */
