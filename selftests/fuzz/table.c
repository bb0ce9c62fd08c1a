// SPDX-License-Identifier: GPL-2.0-only
/*
 * Fuzz target: table messages, state transfer, and a keeper's file
 *
 *	SQLite rows --> ctl/table/sqlite.c --> replica <-- messages and events of a mock ring
 *
 * The table's own event loop runs in this thread, and reads its records from the input. The input
 * is a digit with the flags below, the file if there is one, and a list of operations: a letter of
 * ops[] and its arguments.
 *
 * Covers: ulib/table/wire.c ulib/table/state.c ulib/table/replica.c ulib/table/transfer.c
 * Covers: ulib/table/join.c ulib/table/departures.c
 * Links: ulib/table/[a-z]*.c ulib/error.c ctl/table/sqlite.c
 */
#include <linux/dmring_netlink.h>
#include <sqlite3.h>
#include <urcu/urcu-bp.h>
#define XXH_INLINE_ALL
#include <xxhash.h>

#include "ctl/table/sqlite.h"
#include "ulib/table/table.h"
#include "fuzz.h"

#define CREATE		0x1
#define STALE_OK	0x2
#define WATCH		0x4
#define KEPT		0x8

#define MESSAGE_MAX	200	/* bytes; a copy has several pieces */
#define SENT_MAX	32

/* The ring, the clock and the thread. libFuzzer uses the real ones, while @running is false. */
static struct {
	bool running;
	struct fuzz_input in;
	struct dmring_table *table;
	void *(*thread)(void *arg);
	__u64 now, random;
	int reason;
	struct dmt_buf record;
	struct dmt_buf sent[SENT_MAX];	/* by the replica, and not yet delivered */
	unsigned int sent_head, sent_tail;
	struct dmring_member_status status[4];	/* the first is the replica's */
	__u64 watched;				/* version of the last watch event */
} mock;

/*
 * The system
 */

int __real_clock_gettime(clockid_t clock, struct timespec *now);
int __real_pthread_create(pthread_t *id, const pthread_attr_t *attr, void *(*fn)(void *),
			  void *arg);

int __wrap_clock_gettime(clockid_t clock, struct timespec *now)
{
	if (!mock.running)
		return __real_clock_gettime(clock, now);
	*now = (struct timespec){ mock.now / 1000000000, mock.now % 1000000000 };
	return 0;
}

int __wrap_pthread_create(pthread_t *id, const pthread_attr_t *attr, void *(*fn)(void *), void *arg)
{
	if (!mock.running)
		return __real_pthread_create(id, attr, fn, arg);
	mock.thread = fn;
	return 0;
}

void __wrap_dmt_thread_stop(struct dmring_table *t)
{
}

/* The seed of the hash must not differ between runs. */
void __wrap_arc4random_buf(void *buf, size_t size)
{
	memset(buf, 1, size);
}

/* The first session is 'A', and its first round is 'B'. */
__u64 __wrap_dmt_random(void)
{
	return 'A' + mock.random++;
}

void __wrap_dmt_store_thread_init(void)
{
}

/* No other thread reads, so a grace period takes no time. */
void __wrap_urcu_bp_call_rcu(struct rcu_head *head, void (*fn)(struct rcu_head *head))
{
	fn(head);
}

bool __wrap_dmt_conf_keeps(const char *name)
{
	return false;
}

int __wrap_dmt_ring_info(const char *name, struct dmt_ring_info *info)
{
	*info = (struct dmt_ring_info){ 1, DMRING_SCOPE_MACHINE, DMRING_ORDER_SAFE };
	return 0;
}

/*
 * Invariants
 */

static int check_entry(struct dmt_entry *e, void *arg)
{
	const struct dmt_state *s = &mock.table->replica.state;
	const struct dmt_member *owner = dmt_state_member(s, e->owner);
	uint64_t version;

	FUZZ_ASSERT(dmt_sizes_valid(e->key_len, e->len));
	FUZZ_ASSERT(e->version && e->version <= s->image.version);
	FUZZ_ASSERT(!e->owner || (owner && dmt_tree_find(owner->leases, dmt_key(e)) == e));
	FUZZ_ASSERT(dmring_table_get(mock.table, e->data, e->key_len, NULL, 0, &version) == e->len);
	FUZZ_ASSERT(version == e->version);
	*(__u32 *)arg -= !!e->owner;
	return 0;
}

/* Readers see the state. Leases and members agree. Calls can return the version as an int64_t. */
static void check_state(void)
{
	const struct dmt_replica *r = &mock.table->replica;
	unsigned int serving = 0;
	struct dmt_member *m;
	__u32 leases = 0;

	if (r->phase != DMT_LIVE || r->batch.open)
		return;
	cds_list_for_each_entry(m, &r->state.members, list) {
		FUZZ_ASSERT(m->session && dmt_state_member(&r->state, m->session) == m);
		leases += dmt_tree_count(m->leases);
		serving += !!(m->flags & DMT_SERVES);
	}
	dmt_tree_each(r->state.image.root, DMT_EMPTY, check_entry, &leases);
	FUZZ_ASSERT(!leases && serving == r->state.serving);
	FUZZ_ASSERT(r->state.image.version <= INT64_MAX);
}

/* A transaction has one encoding. */
static void check_encoding(struct dmt_bytes bytes)
{
	struct dmt_buf again = { 0 };
	struct dmt_msg m;
	struct dmt_op op;

	if (dmt_parse(bytes, &m) || m.type != DMT_TXN)
		return;
	dmt_write_head(&again, m.type, m.session, m.ref);
	while (dmt_read_op(&m.body, &op))
		dmt_write_op(&again, &op);
	FUZZ_ASSERT(!dmt_compare(bytes, DMT_BYTES(again.data, again.len)));
	dmt_buf_free(&again);
}

static void watch(struct dmring_table *t, const struct dmring_table_event *ev, void *arg)
{
	if (ev->what == DMRING_TABLE_EV_PUT || ev->what == DMRING_TABLE_EV_DEL) {
		FUZZ_ASSERT(ev->version >= mock.watched && ev->entry.version <= ev->version);
		FUZZ_ASSERT(!ev->entry.key[ev->entry.key_len]);
	}
	mock.watched = ev->version;
}

/*
 * Operations. Each returns the type of the record that it has put into @b, or a negative errno.
 */

static void add_block(struct dmt_buf *b, struct fuzz_input *in)
{
	struct fuzz_input block = fuzz_block(in);

	dmt_buf_add(b, block.data, block.size);
}

static int op_echo(struct dmt_buf *b, struct fuzz_input *in)
{
	struct dmt_buf *sent = &mock.sent[mock.sent_head % SENT_MAX];

	if (mock.sent_head == mock.sent_tail)
		return -ETIMEDOUT;
	mock.sent_head++;
	dmt_buf_add(b, sent->data, sent->len);
	dmt_buf_free(sent);
	return DMRING_REC_DATA;
}

/* Argument: a block of bytes */
static int op_bytes(struct dmt_buf *b, struct fuzz_input *in)
{
	add_block(b, in);
	return DMRING_REC_DATA;
}

static void add_head(struct dmt_buf *b, enum dmt_type type, struct fuzz_input *in)
{
	__u8 session = fuzz_byte(in);

	dmt_write_head(b, type, session, fuzz_byte(in));
}

/* Arguments: type, session, reference, and a block with the body */
static int op_message(struct dmt_buf *b, struct fuzz_input *in)
{
	add_head(b, fuzz_byte(in) % 16, in);
	return op_bytes(b, in);
}

/* Arguments: 1 for a bid, session, round, and the members of struct dmt_join */
static int op_join(struct dmt_buf *b, struct fuzz_input *in)
{
	struct dmt_join join;

	add_head(b, fuzz_byte(in) % 2 ? DMT_BID : DMT_JOIN, in);
	join.rank = fuzz_byte(in) % 16;
	join.node = fuzz_byte(in) % 4;
	join.member = fuzz_byte(in) % 4;
	join.flags = fuzz_byte(in) % 16;
	join.attempt = fuzz_byte(in) % 4;
	dmt_write_join(b, &join);
	return DMRING_REC_DATA;
}

/* Arguments: session, number, and a block with an opcode, a key and a version for each operation */
static int op_transaction(struct dmt_buf *b, struct fuzz_input *in)
{
	struct fuzz_input block;

	add_head(b, DMT_TXN, in);
	for (block = fuzz_block(in); block.size;) {
		struct dmt_op op = { .code = fuzz_byte(&block) % 8 };
		__u8 key = fuzz_byte(&block), age = fuzz_byte(&block) % 16;

		op.key = op.value = DMT_BYTES(&key, 1);
		op.count = age / 4;
		op.version = age ? mock.table->replica.state.image.version - age % 4 : 0;
		dmt_write_op(b, &op);
	}
	return DMRING_REC_DATA;
}

/* A small number, or one near the sign bit or the end of the range */
static __u64 version(struct fuzz_input *in)
{
	__u8 n = fuzz_byte(in);

	return n < 0xc0 ? n : n < 0xe0 ? INT64_MAX - 0xd0 + (__u64)n : (__u64)(__s8)n;
}

/* One record of a copy; see table-protocol.rst */
static void add_record(struct dmt_buf *b, struct fuzz_input *in)
{
	__u8 type = fuzz_byte(in) % 8, key;

	dmt_write(b, type, 1);
	if (type == 1) {
		for (int i = 0; i < 4; i++)
			dmt_write(b, version(in), 8);
		dmt_write(b, 1, 4);
		dmt_write(b, 2, 4);
	} else if (type == 2) {
		dmt_write(b, fuzz_byte(in), 8);
		for (int i = 0; i < 3; i++)
			dmt_write(b, fuzz_byte(in) % 16, 4);
	} else if (type == 3) {
		dmt_write(b, version(in), 8);
		dmt_write(b, fuzz_byte(in), 8);
		key = fuzz_byte(in);
		dmt_write_bytes(b, DMT_BYTES(&key, !!key), 2);
		dmt_write_bytes(b, DMT_BYTES(&key, 1), 4);
	}
}

/* The next piece of the copy that the replica waits for. Argument: a block of records */
static int op_copy(struct dmt_buf *b, struct fuzz_input *in)
{
	const struct dmt_attempt *a = &mock.table->replica.attempt;

	dmt_write_head(b, DMT_COPY, 'd', a->round);
	dmt_write(b, a->intake.offset, 8);
	for (struct fuzz_input records = fuzz_block(in); records.size;)
		add_record(b, &records);
	return DMRING_REC_DATA;
}

/* Arguments: what, node, arg, arg2, and the set of hosts that stay */
static int op_event(struct dmt_buf *b, struct fuzz_input *in)
{
	struct dmring_ev ev = { .what = fuzz_byte(in) % 16 };
	__u8 stay;

	ev.node = fuzz_byte(in) % 4;
	ev.arg = fuzz_byte(in) % 4;
	ev.arg2 = fuzz_byte(in) % 16;
	stay = fuzz_byte(in);
	dmt_buf_add(b, &ev, sizeof(ev));
	for (__u32 node = 0; node < 4 && ev.what == DMRING_EV_VIEW; node++) {
		struct dmring_ev_host host = { .node = node, .what = DMRING_HOST_STAYED };

		if (stay & 1 << node)
			dmt_buf_add(b, &host, sizeof(host));
	}
	return DMRING_REC_EVENT;
}

/* Arguments: another member, whether it has a live replica, and its session */
static int op_status(struct dmt_buf *b, struct fuzz_input *in)
{
	struct dmring_member_status *s = &mock.status[1 + fuzz_byte(in) % 3];

	s->state = fuzz_byte(in) % 2;
	snprintf(s->text, sizeof(s->text), "table session %x", fuzz_byte(in));
	return -ETIMEDOUT;
}

static int op_wait(struct dmt_buf *b, struct fuzz_input *in)
{
	mock.now += fuzz_byte(in) * 100000000ULL;
	return -ETIMEDOUT;
}

static int op_evict(struct dmt_buf *b, struct fuzz_input *in)
{
	return -ENOTCONN;
}

static int (*const ops[FUZZ_OPS])(struct dmt_buf *b, struct fuzz_input *in) = {
	[FUZZ_OP('b')] = op_bytes,
	[FUZZ_OP('c')] = op_copy,
	[FUZZ_OP('e')] = op_echo,
	[FUZZ_OP('j')] = op_join,
	[FUZZ_OP('k')] = op_evict,
	[FUZZ_OP('m')] = op_message,
	[FUZZ_OP('s')] = op_status,
	[FUZZ_OP('t')] = op_transaction,
	[FUZZ_OP('v')] = op_event,
	[FUZZ_OP('w')] = op_wait,
};

/*
 * The ring
 */

static __u64 generation;
__u64 *dmring_fork_page = &generation;

__u64 dmring_fork_generation(void)
{
	return generation;
}

/* The ring is deleted when the input ends. */
int dmring_next(struct dmring *r, const struct dmring_msg **m, int timeout_ms)
{
	static struct dmring_msg msg;
	int type = 0;

	check_state();
	mock.record.len = 0;
	while (!type && mock.in.size) {
		__u8 op = FUZZ_OP(fuzz_byte(&mock.in));

		type = ops[op] ? ops[op](&mock.record, &mock.in) : 0;
	}
	mock.reason = type ? DMRING_REASON_NONE : DMRING_REASON_RINGDEL;
	if (type <= 0)
		return type ?: -ENOTCONN;
	msg = (struct dmring_msg){ .data = mock.record.data, .len = mock.record.len, .type = type };
	check_encoding(DMT_BYTES(msg.data, msg.len));
	/* The replica then copies into a new buffer, at whose end ASan watches. */
	dmt_buf_free(&mock.table->replica.scratch);
	mock.table->replica.scratch = (struct dmt_buf){ .data = malloc(msg.len), .size = msg.len };
	*m = &msg;
	return 0;
}

/* Whatever the replica has received, it sends only valid messages. */
int dmring_send(struct dmring *r, const void *data, size_t len)
{
	struct dmt_msg m;

	FUZZ_ASSERT(len <= MESSAGE_MAX && !dmt_parse(DMT_BYTES(data, len), &m));
	if (mock.sent_tail - mock.sent_head == SENT_MAX)
		return -EAGAIN;
	dmt_buf_add(&mock.sent[mock.sent_tail++ % SENT_MAX], data, len);
	return 0;
}

int dmring_status_set(struct dmring *r, __u32 state, __u32 progress, const char *text)
{
	mock.status[0].state = state;
	snprintf(mock.status[0].text, sizeof(mock.status[0].text), "%s", text);
	return 0;
}

int dmring_status_each(struct dmring *r, int (*fn)(const struct dmring_member_status *s, void *arg),
		       void *arg)
{
	for (int i = 0; i < 4; i++)
		fn(&mock.status[i], arg);
	return 0;
}

int dmring_attach(struct dmring **r, const char *name, const struct dmring_opts *opts)
{
	*r = NULL;
	return 0;
}

int dmring_reason(struct dmring *r) { return mock.reason; }
uint32_t dmring_max_msg(struct dmring *r) { return MESSAGE_MAX; }
uint32_t dmring_id(struct dmring *r) { return 1; }
uint64_t dmring_sent(struct dmring *r) { return 0; }
uint64_t dmring_stable(struct dmring *r) { return 0; }

int dmring_quorum_get(struct dmring *r, struct dmring_quorum *q)
{
	*q = (struct dmring_quorum){ 0 };
	return -EOPNOTSUPP;
}

int dmring_intact(struct dmring *r) { return 0; }
int dmring_wait(struct dmring *r, unsigned int what, size_t n, int timeout_ms) { return 0; }
int dmring_wake(struct dmring *r) { return 0; }
int dmring_detach(struct dmring *r) { abort(); }
int dmring_reserve(struct dmring *r, size_t len, void **buf) { abort(); }
int dmring_commit(struct dmring *r, size_t len) { abort(); }
int dmring_submit(struct dmring *r) { abort(); }

/*
 * The file: a database in memory, whose cells have any type and value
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
	while ((letter = fuzz_byte(&mock.in)) == 'S' || letter == 'E')
		insert_row(*db, letter == 'E' ? "INSERT INTO entry VALUES (?, ?, ?)" :
			   "INSERT INTO state VALUES (?, ?, ?, ?, ?, ?, 0)", &mock.in);
	snprintf(sql, sizeof(sql), "UPDATE state SET checksum = %lld", checksum(*db) + letter % 2);
	return sqlite3_exec(*db, sql, NULL, NULL, NULL);
}

static int open_table(__u8 flags)
{
	struct table_file file = { .path = "/", .name = "t" };
	struct dmring_table_opts opts = {
		.size = sizeof(opts), .kept = flags & KEPT ? &file.stored : NULL,
		.flags = DMRING_TABLE_NOWAIT | (flags & CREATE ? DMRING_TABLE_CREATE : 0) |
			 (flags & STALE_OK ? DMRING_TABLE_STALE_OK : 0),
	};
	int err = opts.kept ? table_file_open(&file, false) : 0;

	FUZZ_ASSERT(!err == !file.why[0]);
	file.stored.wait_ms = 1000;
	err = err ?: dmring_table_open(&mock.table, file.name, &opts, 0);
	if (opts.kept)
		table_file_close(&file);
	return err;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	__u8 flags;

	mock = (typeof(mock)){ .running = true, .in = { data, size }, .now = 1000000000 };
	flags = fuzz_byte(&mock.in);
	if (!open_table(flags)) {
		if (flags & WATCH)
			FUZZ_ASSERT(dmring_table_watch(mock.table, "", 0, watch, NULL) >= 0);
		mock.thread(mock.table);
		FUZZ_ASSERT(!dmring_table_close(mock.table));
	}
	for (int i = 0; i < SENT_MAX; i++)
		dmt_buf_free(&mock.sent[i]);
	dmt_buf_free(&mock.record);
	mock.running = false;
	return 0;
}
