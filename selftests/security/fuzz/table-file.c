// SPDX-License-Identifier: GPL-2.0-only
/*
 * Fuzz target: the files of a table's keeper
 *
 *	blocks, floor --> keeper/read.c, floor.c --.
 *	SQLite rows ----> cli/sqlite.c ------------+--> state --> keeper/file.c --> the same state
 *
 * The input is 'Q' and the rows of a database, or the parts of a file as in table-input.h.
 *
 * Covers: services/tables/lib/keeper/read.c services/tables/lib/keeper/floor.c
 * Covers: services/tables/cli/sqlite.c
 * Links: services/tables/lib/[a-z]*.c services/tables/lib/keeper/[a-z]*.c
 * Links: services/tables/lib/replica/[a-z]*.c services/tables/lib/ring/[a-z]*.c
 * Links: services/tables/lib/store/[a-z]*.c services/tables/lib/base/[a-z]*.c
 * Links: services/tables/lib/rules/[a-z]*.c services/tables/lib/state/[a-z]*.c
 */
#include <sqlite3.h>

#include "services/tables/cli/verbs.h"
#include "services/tables/lib/keeper/disk.h"
#include "table-invariants.h"

static struct fuzz_input input;

/* Only a keeper's thread sends. */
int __wrap_dmt_link_send(struct dmt_link *l, const struct dmt_buf *msg)
{
	abort();
}

int __wrap_dmt_notice_show(struct dmring **notice, const struct dmt_link *l, const char *path,
			   unsigned int number, int error)
{
	abort();
}

void __wrap_dmt_notice_withdraw(struct dmring **notice)
{
	abort();
}

/*
 * The database: one in memory, whose cells have any type and value
 */

static void bind_cell(sqlite3_stmt *row, int column, struct fuzz_input *in)
{
	__u8 type = fuzz_byte(in);
	size_t len;
	char *text;

	if (type == 'i') {
		sqlite3_bind_int64(row, column, version(in));
	} else if (type == 't' || type == 'b') {
		text = fuzz_text(in, ' ', &len);
		if (type == 't')
			sqlite3_bind_text(row, column, text, len, free);
		else
			sqlite3_bind_blob(row, column, text, len, free);
	}
}

static void insert_row(sqlite3 *db, const char *sql, struct fuzz_input *in)
{
	sqlite3_stmt *row;

	FUZZ_ASSERT(!sqlite3_prepare_v2(db, sql, -1, &row, NULL));
	for (int column = 1; column <= sqlite3_bind_parameter_count(row); column++)
		bind_cell(row, column, in);
	FUZZ_ASSERT(sqlite3_step(row) == SQLITE_DONE);
	sqlite3_finalize(row);
}

/* The checksum of the format, because no mutation would find it. */
static __u64 checksum(sqlite3 *db)
{
	sqlite3_stmt *row;
	__u64 sum = 0;

	sqlite3_prepare_v2(db, "SELECT * FROM entry", -1, &row, NULL);
	while (sqlite3_step(row) == SQLITE_ROW) {
		const void *key = sqlite3_column_blob(row, 0), *value = sqlite3_column_blob(row, 1);

		sum += XXH64(value ?: "", sqlite3_column_bytes(row, 1),
			     XXH64(key ?: "", sqlite3_column_bytes(row, 0),
				   sqlite3_column_int64(row, 2)));
	}
	sqlite3_finalize(row);
	sqlite3_prepare_v2(db, "SELECT * FROM state", -1, &row, NULL);
	if (sqlite3_step(row) == SQLITE_ROW) {
		const void *keepers = sqlite3_column_blob(row, 5);
		__u64 seed = 0;

		for (int column = 1; column <= 4; column++)
			seed += sqlite3_column_int64(row, column);
		sum += XXH64(keepers ?: "", sqlite3_column_bytes(row, 5) & ~3, seed);
	}
	sqlite3_finalize(row);
	return sum;
}

/* Consumes rows, each after "S" (state) or "E" (entry), and an error for the checksum. */
int __wrap_sqlite3_open_v2(const char *path, sqlite3 **db, int flags, const char *vfs)
{
	static const char schema[] =
		"PRAGMA application_id = 1684894818; PRAGMA user_version = 1;"
		"CREATE TABLE entry (key, value, version);"
		"CREATE TABLE state (name, version, id, began, resumed, keepers, checksum)";
	char sql[64];
	__u8 letter;

	FUZZ_ASSERT(!sqlite3_open(":memory:", db));
	FUZZ_ASSERT(!sqlite3_exec(*db, schema, NULL, NULL, NULL));
	while ((letter = fuzz_byte(&input)) == 'S' || letter == 'E')
		insert_row(*db, letter == 'E' ? "INSERT INTO entry VALUES (?, ?, ?)" :
			   "INSERT INTO state VALUES (?, ?, ?, ?, ?, ?, 0)", &input);
	snprintf(sql, sizeof(sql), "UPDATE state SET checksum = %lld", checksum(*db) + letter % 2);
	return sqlite3_exec(*db, sql, NULL, NULL, NULL);
}

static int load_database(struct dmt_state *s)
{
	struct table_file file = { .path = TABLE_PATH, .name = TABLE_NAME };
	int err = table_file_open(&file, false);

	FUZZ_ASSERT(!err == !file.why[0]);
	err = err ?: dmt_load_kept(s, &file.stored);
	table_file_close(&file);
	return err;
}

/*
 * The file
 */

static void check_floor(struct dmt_file *f)
{
	struct dmt_floor floor, again;

	FUZZ_ASSERT(!dmt_floor_read(f, &floor) && floor.version <= DMT_VERSION_MAX);
	FUZZ_ASSERT(!dmt_floor_write(f, &floor, true) && !dmt_floor_write(f, &floor, false));
	FUZZ_ASSERT(!dmt_floor_read(f, &again) && !memcmp(&floor, &again, sizeof(floor)));
}

/* Appending all entries again changes nothing, whatever follows the file's last commit. */
static void commit(struct dmt_file *f, const struct dmt_state *s, bool rewrite)
{
	const struct dmt_revision *step = dmt_journal_head(&s->store.journal);
	struct dmt_encoder all = { .dialect = DMT_FOR_FILE, .root = dmt_root(step) };

	FUZZ_ASSERT(!dmt_file_begin(f, rewrite) && !dmt_file_add(f, &all));
	FUZZ_ASSERT(!dmt_file_end(f, step, &s->voters, NULL) && !dmt_file_settle(f));
	FUZZ_ASSERT(!dmt_file_is_lost(f));
	check_file(step, &s->voters);
}

static int load_file(struct dmt_file *f, struct dmt_state *s)
{
	int err;

	check_floor(f);
	err = dmt_file_load(f, s);
	FUZZ_ASSERT(!err == !f->why[0] && (!err || err == -EBADMSG || err == -EINVAL));
	return err;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	bool is_database = size && *data == 'Q';
	struct dmt_state s;
	struct dmt_file f;

	input = (struct fuzz_input){ data + is_database, size - is_database };
	folder.mounted = true;
	if (!is_database)
		write_table_file(&input);
	dmt_state_init(&s);
	FUZZ_ASSERT(!dmt_file_open(&f, TABLE_PATH, TABLE_NAME, true));
	if (!(is_database ? load_database(&s) : load_file(&f, &s)) && dmt_state_arena(&s)) {
		FUZZ_ASSERT(dmt_store_work(&s.store) >= 0);
		check_state(&s);
		if (!is_database)
			commit(&f, &s, false);
		commit(&f, &s, true);
	}
	dmt_file_close(&f);
	dmt_state_clear(&s);
	folder_unmount();
	return 0;
}
