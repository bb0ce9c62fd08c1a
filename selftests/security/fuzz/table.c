// SPDX-License-Identifier: GPL-2.0-only
/*
 * Fuzz target: table messages, statuses, state transfer and elections
 *
 *	a keeper's file <--> replica <-- messages, events and statuses of a mock ring
 *
 * The table's own event loop runs in this thread, and reads its records from the input. The input
 * is a byte with the flags below, the stored state if there is one, and a list of operations: a
 * letter of ops[] and its arguments.
 *
 * Covers: services/tables/lib/ring/wire.c services/tables/lib/ring/status.c
 * Covers: services/tables/lib/replica/[a-z]*.c services/tables/lib/rules/voters.c
 * Covers: services/tables/lib/state/[a-z]*.c
 * Links: services/tables/lib/[a-z]*.c services/tables/lib/keeper/[a-z]*.c
 * Links: services/tables/lib/replica/[a-z]*.c services/tables/lib/ring/[a-z]*.c
 * Links: services/tables/lib/store/[a-z]*.c services/tables/lib/base/[a-z]*.c
 * Links: services/tables/lib/rules/[a-z]*.c services/tables/lib/state/[a-z]*.c
 */
#include <poll.h>
#include <linux/dmring_netlink.h>
#include <urcu/urcu-bp.h>

#include "common/text/table-status.h"
#include "services/tables/lib/table.h"
#include "table-invariants.h"

#define CREATE		0x01
#define STALE_OK	0x02
#define WATCH		0x04
#define KEPT		0x08	/* a program's own state follows; see next_kept() */
#define NOSYNC		0x20
#define KEEPER		0x40	/* its file follows; see table-input.h */
#define NETWORK		0x80

#define MESSAGE_MAX	400	/* bytes; a copy has several pieces */
#define SENT_MAX	32

/* The ring, the clock and the threads. libFuzzer uses the real ones, while @running is false. */
static struct {
	bool running;
	__u8 flags;
	struct fuzz_input in;
	struct dmring_table *table;
	void *(*table_thread)(void *arg);
	void *(*disk_thread)(void *arg);
	struct dmt_disk *disk;
	__u64 now, random;
	int reason;
	struct dmt_buf record;
	struct dmt_buf sent[SENT_MAX];	/* by the replica, and not yet delivered */
	unsigned int sent_head, sent_tail;
	struct dmring_member_status status[4];	/* the first is the replica's */
	__u64 watched;				/* version of the last watch event */
	__u64 mirror[256];			/* versions of one-byte keys, by the watch */
} mock;

/* NULL unless there is a live one */
static struct dmt_replica *live_replica(void)
{
	struct dmt_replica *r = mock.table->session.replica;

	return r && r->phase == DMT_LIVE ? r : NULL;
}

/*
 * The system
 */

int __real_clock_gettime(clockid_t clock, struct timespec *now);
int __real_pthread_join(pthread_t id, void **result);
void __real_dmt_server_open(struct dmt_server *sh, bool wanted);

int __wrap_clock_gettime(clockid_t clock, struct timespec *now)
{
	if (!mock.running)
		return __real_clock_gettime(clock, now);
	*now = (struct timespec){ mock.now / 1000000000, mock.now % 1000000000 };
	return 0;
}

int __wrap_poll(struct pollfd *fds, nfds_t count, int timeout_ms)
{
	mock.now += timeout_ms * 1000000ULL;
	return 0;
}

bool __wrap_dmt_back_off(long *ns, __u64 deadline)
{
	return false;
}

/* A keeper starts its disk's thread first. */
int __wrap_dmt_start_thread(pthread_t *id, void *(*fn)(void *arg), void *arg)
{
	if (mock.flags & KEEPER && !mock.disk) {
		mock.disk_thread = fn;
		mock.disk = arg;
	} else {
		mock.table_thread = fn;
	}
	return 0;
}

int __wrap_pthread_join(pthread_t id, void **result)
{
	return mock.running ? 0 : __real_pthread_join(id, result);
}

/* The first session is 'A', and its first round is 'B'. */
__u64 __wrap_dmt_random(void)
{
	return 'A' + mock.random++;
}

/* No other thread reads, so a grace period takes no time. */
void __wrap_urcu_bp_call_rcu(struct rcu_head *head, void (*fn)(struct rcu_head *head))
{
	fn(head);
}

struct call_rcu_data *__wrap_urcu_bp_create_call_rcu_data(unsigned long flags, int cpu)
{
	return NULL;
}

/* No sockets, and so no random name for one */
void __wrap_dmt_server_open(struct dmt_server *sh, bool wanted)
{
	__u64 random = mock.random;

	__real_dmt_server_open(sh, false);
	mock.random = random;
}

int __wrap_dmt_client_connect(struct dmt_client *c, struct dmt_link *l, __u64 socket, __u64 session)
{
	return -ECONNREFUSED;
}

/* Backups must not use the machine's directories, and the mock ring has no member for a notice. */
char *__wrap_mkdtemp(char *template)
{
	errno = EROFS;
	return NULL;
}

void __wrap_dmt_disk_announce_backups(struct dmt_disk *d)
{
}

int __wrap_dmt_notice_show(struct dmring **notice, const struct dmt_link *l, const char *path,
			   unsigned int number, int error)
{
	return 0;
}

int __wrap_dmt_ring_info(const char *name, struct dmt_ring_info *info)
{
	*info = (struct dmt_ring_info){
		.node = 1, .hosts = mock.flags & NETWORK ? 3 : 1, .order = DMRING_ORDER_SAFE,
		.scope = mock.flags & NETWORK ? DMRING_SCOPE_NETWORK : DMRING_SCOPE_MACHINE,
	};
	return 0;
}

int __wrap_dmt_ring_peers(const char *name)
{
	return 2;
}

/*
 * Invariants
 */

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

static void check_same_parts(const struct dmt_state *s, const struct dmt_state *copy)
{
	const struct dmt_member *m;

	cds_list_for_each_entry(m, &s->members, list) {
		const struct dmt_parts *b = dmt_state_member(copy, m->session)->parts;
		const struct dmt_parts *a = m->parts;

		FUZZ_ASSERT(!a == !b);
		if (!a)
			continue;
		FUZZ_ASSERT(a->total == b->total && a->ops.len == b->ops.len);
		FUZZ_ASSERT(a->ops.len < a->total);
		FUZZ_ASSERT(!memcmp(a->ops.data, b->ops.data, a->ops.len));
	}
}

/* A joiner would get the same table, and would show the same part of it. */
static void check_copy(const struct dmt_state *s)
{
	struct dmt_encoder enc;
	struct dmt_state copy;
	struct dmt_receiver intake = { .loader = { .state = &copy, .dialect = DMT_FOR_REPLICA } };
	struct dmt_buf b = { 0 };

	dmt_state_init(&copy);
	dmt_write(&b, 0, 8);
	dmt_encode_state(&b, s, &enc);
	FUZZ_ASSERT(dmt_encode(&enc, &b, SIZE_MAX));
	dmt_write(&b, DMT_REC_END, 1);
	FUZZ_ASSERT(dmt_receiver_add(&intake, (struct dmt_reader){ b.data, b.len }) == 1);
	check_state(&copy);
	check_same(enc.last, dmt_journal_head(&copy.store.journal), DMT_FOR_REPLICA);
	FUZZ_ASSERT(copy.replicas == s->replicas);
	check_same_parts(s, &copy);
	check_same_voters(&s->voters, &copy.voters);
	FUZZ_ASSERT(dmt_published(dmt_state_arena(&copy))->version ==
		    dmt_published(dmt_state_arena(s))->version);
	dmt_buf_free(&intake.rest);
	dmt_buf_free(&b);
	dmt_state_clear(&copy);
}

static int note_version(const struct dmring_entry *e, void *versions)
{
	if (e->key_len == 1)
		((__u64 *)versions)[(__u8)*e->key] = e->value ? e->version : 0;
	return 0;
}

/* Reads hide an expired entry before the watch reports its deletion. */
static int note_expired(const struct dmt_entry *e, void *versions)
{
	struct dmring_entry shown = dmt_entry_show(e, false);

	FUZZ_ASSERT(e->key_len != 1 || !((__u64 *)versions)[(__u8)*e->data]);
	return note_version(&shown, versions);
}

/* The events are in order, and add up to what the callback reads and what has expired. */
static void watch(struct dmring_table *t, const struct dmring_table_event *ev, void *arg)
{
	bool changed = ev->what == DMRING_TABLE_EV_PUT || ev->what == DMRING_TABLE_EV_DEL;
	__u64 read[ARRAY_SIZE(mock.mirror)] = { 0 };

	if (changed) {
		FUZZ_ASSERT(ev->version > mock.watched && ev->entry.version <= ev->version);
		note_version(&ev->entry, mock.mirror);
	}
	if (ev->more || (!changed && ev->what != DMRING_TABLE_EV_LOADED))
		return;
	mock.watched = ev->version;
	FUZZ_ASSERT(!dmring_table_each(t, "", 0, note_version, read));
	dmt_tree_each_expired(dmt_root(t->calling), mock.now / 1000000, note_expired, read);
	FUZZ_ASSERT(!changed || !memcmp(read, mock.mirror, sizeof(read)));
	memcpy(mock.mirror, read, sizeof(read));
}

/*
 * Operations. Each returns the type of the record that it has put into @b, a negative errno, or 0
 * to go on with the next one.
 */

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
	join.flags = fuzz_number(in, 2);
	join.attempt = fuzz_byte(in) % 4;
	dmt_write_join(b, &join);
	return DMRING_REC_DATA;
}

/* Further arguments: the table's ID, version and floor, and the voters */
static int op_join_with_bid(struct dmt_buf *b, struct fuzz_input *in)
{
	op_join(b, in);
	add_versions(b, in, 3);
	add_voters(b, in);
	return DMRING_REC_DATA;
}

/* Argument: a block with an opcode, a key and a version for each operation */
static void add_operations(struct dmt_buf *b, struct fuzz_input *in)
{
	__u64 now = live_replica() ? live_replica()->state.version : 0;
	struct fuzz_input block;

	for (block = fuzz_block(in); block.size;) {
		struct dmt_op op = { .code = fuzz_byte(&block) % 16 % (DMT_OP_REPLACE + 1) };
		__u8 key = fuzz_byte(&block), age = fuzz_byte(&block) % 16;

		op.key = DMT_BYTES(&key, !!key);
		op.value = op.key;
		op.count = age / 4;
		op.number = op.code == DMT_OP_EXPIRING ? age * 100 :
			    op.code == DMT_OP_ADVANCE ? now + age - 4 : age ? now - age % 4 : 0;
		dmt_write_op(b, &op);
	}
}

/* Arguments: session, number, and the operations */
static int op_transaction(struct dmt_buf *b, struct fuzz_input *in)
{
	add_head(b, DMT_TXN, in);
	add_operations(b, in);
	return DMRING_REC_DATA;
}

/* Arguments: session, number, where the part starts and ends, and all operations */
static int op_part(struct dmt_buf *b, struct fuzz_input *in)
{
	struct dmt_buf all = { 0 };
	size_t start, end;

	add_head(b, DMT_PART, in);
	start = fuzz_byte(in);
	end = fuzz_byte(in);
	add_operations(&all, in);

	end = MIN(end, all.len);
	dmt_write_part(b, (struct dmt_part){ start, all.len });
	if (start < end)
		dmt_buf_add(b, all.data + start, end - start);
	dmt_buf_free(&all);
	return DMRING_REC_DATA;
}

/* A keeper's report. Arguments: session, how far it lags (15 for a promise), and 'F' if it fails */
static int op_stored(struct dmt_buf *b, struct fuzz_input *in)
{
	__u8 session = fuzz_byte(in), lag = fuzz_byte(in) % 16;
	const struct dmt_state *s;

	if (!live_replica())
		return 0;
	s = &live_replica()->state;
	dmt_write_head(b, DMT_STORED, session,
		       lag == 15 ? 0 : dmt_position(&s->voters, s->version) - lag);
	dmt_write(b, s->voters.began, 8);
	dmt_write(b, fuzz_byte(in) == 'F' ? ENOSPC : 0, 2);
	return DMRING_REC_DATA;
}

/* The next piece of the copy that the replica waits for. Argument: a block of records */
static int op_piece(struct dmt_buf *b, struct fuzz_input *in)
{
	const struct dmt_attempt *a = &mock.table->session.replica->attempt;

	dmt_write_head(b, DMT_COPY, 'd', a->round);
	dmt_write(b, a->receiver.offset, 8);
	add_records(b, in);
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

/* Arguments: another member, whether it has a live replica, its session, and its role up to ';' */
static int op_status(struct dmt_buf *b, struct fuzz_input *in)
{
	unsigned int node = 1 + fuzz_byte(in) % 3;
	struct dmring_member_status *s = &mock.status[node];
	__u8 loaded = fuzz_byte(in) % 2, session = fuzz_byte(in);
	char *role = fuzz_text(in, ';', NULL);

	*s = (struct dmring_member_status){ .node = node, .state = loaded };
	if (session)
		snprintf(s->text, sizeof(s->text), DMT_STATUS_SESSION "%x%s", session, role);
	else
		snprintf(s->text, sizeof(s->text), "%s", role);
	free(role);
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

/*
 * One turn of the disk's thread, after which the file has what the keeper reports. Argument: 'F' if
 * the disk is full, or 'D' if the file is deleted first
 */
static int op_disk(struct dmt_buf *b, struct fuzz_input *in)
{
	struct dmt_disk *d = mock.disk;
	__u8 fault = fuzz_byte(in);

	if (!d)
		return 0;
	if (fault == 'D')
		__wrap_unlink(TABLE_PATH);
	folder.full = fault == 'F';
	d->stop = true;
	mock.disk_thread(d);
	d->stop = false;
	if (d->stored.store && d->file.synced.length && !dmt_file_is_lost(&d->file))
		check_file(d->stored.snapshot.rev, &d->stored.voters);
	return -ETIMEDOUT;
}

/* As if there were much garbage */
static int op_compact(struct dmt_buf *b, struct fuzz_input *in)
{
	if (live_replica())
		live_replica()->state.store.compacted = SIZE_MAX / 2;
	return -ETIMEDOUT;
}

static int op_check_copies(struct dmt_buf *b, struct fuzz_input *in)
{
	if (live_replica())
		check_copy(&live_replica()->state);
	return 0;
}

static int (*const ops[FUZZ_OPS])(struct dmt_buf *b, struct fuzz_input *in) = {
	[FUZZ_OP('a')] = op_part,
	[FUZZ_OP('b')] = op_bytes,
	[FUZZ_OP('d')] = op_disk,
	[FUZZ_OP('e')] = op_echo,
	[FUZZ_OP('g')] = op_compact,
	[FUZZ_OP('j')] = op_join,
	[FUZZ_OP('k')] = op_evict,
	[FUZZ_OP('m')] = op_message,
	[FUZZ_OP('n')] = op_join_with_bid,
	[FUZZ_OP('o')] = op_stored,
	[FUZZ_OP('p')] = op_piece,
	[FUZZ_OP('s')] = op_status,
	[FUZZ_OP('t')] = op_transaction,
	[FUZZ_OP('v')] = op_event,
	[FUZZ_OP('w')] = op_wait,
	[FUZZ_OP('x')] = op_check_copies,
};

/*
 * The ring
 */

/* The ring is deleted when the input ends. */
int dmring_next(struct dmring *r, const struct dmring_msg **m, int timeout_ms)
{
	struct dmt_buf *scratch = &mock.table->session.replica->scratch;
	static struct dmring_msg msg;
	int type = 0;

	if (live_replica())
		check_state(&live_replica()->state);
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
	dmt_buf_free(scratch);
	*scratch = (struct dmt_buf){ .data = malloc(msg.len), .size = msg.len };
	*m = &msg;
	return 0;
}

/* Whatever the replica has received, it sends only valid messages. */
int dmring_send(struct dmring *r, const void *data, size_t len)
{
	struct dmt_msg m;

	FUZZ_ASSERT(!dmt_parse(DMT_BYTES(data, len), &m));
	if (len > MESSAGE_MAX)
		return -EMSGSIZE;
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
	*r = (struct dmring *)&mock;
	return 0;
}

int dmring_reason(struct dmring *r) { return mock.reason; }
uint32_t dmring_max_msg(struct dmring *r) { return MESSAGE_MAX; }
uint32_t dmring_id(struct dmring *r) { return 1; }
uint64_t dmring_sent(struct dmring *r) { return 0; }
uint64_t dmring_stable(struct dmring *r) { return 0; }

int dmring_quorum_get(struct dmring *r, struct dmring_quorum *q)
{
	*q = (struct dmring_quorum){ .confirmed_ns = mock.now, .lease_ms = 3000, .fence_ms = 4250 };
	return 0;
}

/* Without a group page, no message has a watermark. */
void dmring_group_get(struct dmring *r, struct dmring_group *g) { *g = (struct dmring_group){ }; }
int dmring_send_watermark(struct dmring *r, const void *data, size_t len) { abort(); }

int dmring_state(struct dmring *r) { return DMRING_STATE_ATTACHED; }
int dmring_intact(struct dmring *r) { return 0; }
int dmring_submit(struct dmring *r) { return 0; }
int dmring_wake(struct dmring *r) { return 0; }

int dmring_event(struct dmring *r, struct dmring_ev *ev)
{
	return mock.reason ? -ENOTCONN : -EAGAIN;
}

int dmring_detach(struct dmring *r) { return 0; }
int dmring_reserve(struct dmring *r, size_t len, void **buf) { abort(); }
int dmring_commit(struct dmring *r, size_t len) { abort(); }

/*
 * The handle
 */

/* Arguments: a key, and its version unless the key is a space */
static int next_kept(struct dmring_entry *e, void *arg)
{
	static char key;

	key = fuzz_byte(&mock.in);
	if (!key || key == ' ')
		return 0;
	*e = (struct dmring_entry){ &key, 1, &key, 1, version(&mock.in) };
	return 1;
}

/* Arguments of KEPT: version, the table's ID, epoch, the other keeper, and the entries */
static int open_table(void)
{
	struct dmring_table_kept kept = { .next = next_kept, .wait_ms = 1000, .origin.keepers = 1 };
	struct dmring_table_opts opts = {
		.size = sizeof(opts), .wait_ms = 5000,
		.flags = DMRING_TABLE_NOWAIT | (mock.flags & CREATE ? DMRING_TABLE_MEMORY : 0) |
			 (mock.flags & STALE_OK ? DMRING_TABLE_STALE_OK : 0),
	};

	if (mock.flags & KEEPER) {
		opts.file = TABLE_PATH;
		opts.flags |= mock.flags & NOSYNC ? DMRING_TABLE_NOSYNC : 0;
		write_table_file(&mock.in);
	}
	if (mock.flags & KEPT) {
		opts.kept = &kept;
		kept.version = version(&mock.in);
		kept.origin.id = fuzz_byte(&mock.in);
		kept.origin.began = version(&mock.in);
		kept.origin.keeper[0] = fuzz_byte(&mock.in) % 4;
	}

	/* The end of the input deletes the ring, which must end the handle. */
	opts.flags |= DMRING_TABLE_NO_RECONNECT;
	return dmring_table_open(&mock.table, TABLE_NAME, &opts, 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	mock = (typeof(mock)){ .running = true, .in = { data, size }, .now = 1000000000 };
	mock.flags = fuzz_byte(&mock.in);
	mock.status[0].node = 1;
	folder.mounted = true;
	if (!open_table()) {
		if (mock.flags & WATCH)
			FUZZ_ASSERT(dmring_table_watch(mock.table, "", 0, watch, NULL) >= 0);
		mock.table_thread(mock.table);
		FUZZ_ASSERT(!dmring_table_close(mock.table) || mock.disk);
	}
	for (int i = 0; i < SENT_MAX; i++)
		dmt_buf_free(&mock.sent[i]);
	dmt_buf_free(&mock.record);
	folder_unmount();
	mock.running = false;
	return 0;
}
