// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Locks. A lock is a lease on a key that did not exist, so it ends with its holder's session.
 * held.c explains its mark, and section.c how it guards its holder's writes.
 *
 * A contender that has to wait writes a ticket: a lease whose key starts with DMT_TICKET_PREFIX and
 * a hash of the lock's key. The ticket with the lowest version is next. Tickets only make the order
 * fair. Mutual exclusion never depends on them, so programs that ignore them are safe too.
 */
#include <endian.h>
#include <stdio.h>
#include <sys/param.h>

#include "table.h"

#define COMMIT_MS	500	/* the least time that the commit of the lock gets */
#define TRY_MS		10000	/* the same with a timeout of 0, which may meet a fence */
#define CANCEL_MAX_MS	30000	/* the time for that commit if the wait can only be cancelled */
#define TICKET_MS	1000	/* the most time that the commit of a ticket gets */
#define WITHDRAW_MS	100
#define PATIENCE_MS	2000	/* a contender that does not take its turn in this time is passed */
#define POLL_MS		20	/* for the end of a fence or a stall, which changes no version */
#define CANCEL_MS	100	/* between looks at contender.cancelled */
#define HEX_DIGITS	16
#define TICKET_LEN	(sizeof(DMT_TICKET_PREFIX) - 1 + 2 * HEX_DIGITS)

/**
 * struct contender - one call that waits for a lock; only its thread uses it
 * @is_try: the timeout is 0
 * @cancelled: the caller's flag that ends the wait, or NULL
 * @ticket: the key of its ticket. Without the last HEX_DIGITS, it is the prefix of the lock's queue
 * @has_ticket: the table may have that ticket
 * @next_version: the version of the ticket whose turn it is, or 0 while the lock is not available
 * @next_until: when that turn ends (ns)
 */
struct contender {
	struct dmring_table *table;
	struct dmt_bytes key;
	struct dmt_bytes value;
	__u64 deadline;
	bool is_try;
	const int *cancelled;
	char ticket[TICKET_LEN + 1];
	bool has_ticket;
	__u64 next_version;
	__u64 next_until;
};

static int find_lowest(const struct dmt_entry *e, void *lowest)
{
	const struct dmt_entry **found = lowest;

	if (!*found || e->version < (*found)->version)
		*found = e;
	return 0;
}

static const struct dmt_entry *next_ticket(const struct contender *c, const struct dmt_node *root)
{
	const struct dmt_entry *next = NULL;

	dmt_tree_each(root, DMT_BYTES(c->ticket, TICKET_LEN - HEX_DIGITS), find_lowest, &next);
	return next;
}

static int commit_ms(const struct contender *c)
{
	if (!c->deadline)
		return c->cancelled ? CANCEL_MAX_MS : -1;
	return c->is_try ? TRY_MS : MAX(left_ms(c->deadline), COMMIT_MS);
}

/* A commit may outlast the timeout, but not to wait for a stopped daemon. */
static int check_daemon(const struct contender *c)
{
	if (!c->deadline || left_ms(c->deadline) >= COMMIT_MS)
		return 0;
	if (!dmring_host_stopped(c->table->link.daemon))
		return 0;
	return dmring_fail(-ETIMEDOUT,
			   "cannot take the lock: dmring-host does not answer; is it stopped?");
}

/* Writes the lock and its mark. @token is 0 for a new lock. The commit reports any error. */
static void put_lock(struct dmring_txn *txn, struct dmt_bytes key, struct dmt_bytes value,
		     __u64 token)
{
	char name[DMT_MARK_SIZE];
	struct dmt_bytes mark = dmt_mark_key(name, key);
	__u64 stored = htole64(token);

	txn->is_lock_op = true;
	dmring_txn_put(txn, key.data, key.len, value.data, value.len, DMRING_TABLE_LEASE);
	dmring_txn_put(txn, mark.data, mark.len, &stored, sizeof(stored), DMRING_TABLE_LEASE);
}

/* Commits and frees @txn. Returns the token, or -EAGAIN if somebody else was faster. */
static int64_t take(struct contender *c, struct dmring_txn *txn)
{
	__u64 session = txn->session;
	__s64 token;

	/* The commit reports the errors of these calls. */
	dmring_txn_expect(txn, c->key.data, c->key.len, DMRING_TABLE_ABSENT);
	put_lock(txn, c->key, c->value, 0);
	if (c->has_ticket)
		dmring_txn_del(txn, c->ticket, TICKET_LEN);

	token = dmring_table_commit(txn, commit_ms(c));
	c->has_ticket &= token < 0;
	if (token > 0 || token == -EINPROGRESS)
		store_relaxed(&c->table->lock_session, session);
	return token;
}

static int ticket_ms(const struct contender *c)
{
	return c->deadline ? MIN(left_ms(c->deadline), TICKET_MS) : TICKET_MS;
}

/* A ticket's commit that cannot complete now is repeated if the next snapshot shows the need. */
static int keep_waiting(__s64 ret)
{
	return ret > 0 || ret == -ETIMEDOUT || ret == -EINPROGRESS || ret == -EROFS ? -EAGAIN : ret;
}

/* A stopped process must not block the queue. When it runs again, it writes a new ticket. */
static int pass_if_overdue(struct contender *c, const struct dmt_entry *next)
{
	if (c->next_version != next->version) {
		c->next_version = next->version;
		c->next_until = deadline_in(PATIENCE_MS);
	}
	if (left_ms(c->next_until))
		return -EAGAIN;
	return keep_waiting(dmring_table_del_if(c->table, next->data, next->key_len, next->version,
						ticket_ms(c)));
}

/*
 * Returns 0 if @c is to take the lock now, -EAGAIN if it is to wait, or an error. When its time is
 * up, a contender takes a free lock out of turn, so that a timeout of 0 can succeed.
 */
static int await_turn(struct contender *c, struct dmt_snapshot snap)
{
	const struct dmt_node *root = dmt_root(snap.rev);
	const struct dmt_entry *next = next_ticket(c, root);
	const struct dmt_entry *own = dmt_tree_find(root, DMT_BYTES(c->ticket, TICKET_LEN));
	bool is_free = !dmt_view_find(dmt_view_of(snap), c->key);

	if (is_free && dmring_table_writable(c->table) == -EHOSTDOWN)
		return left_ms(c->deadline) ? -EAGAIN : -ETIMEDOUT;
	if (!left_ms(c->deadline))
		return is_free ? 0 : -EAGAIN;
	is_free &= !dmt_is_fenced(snap.arena, dmt_fence_bit(c->key));
	if (is_free && next == own)
		return 0;
	if (is_free && own)
		return pass_if_overdue(c, next);
	c->next_version = 0;
	c->has_ticket = true;
	return own ? -EAGAIN :
	       keep_waiting(dmring_table_put_if(c->table, c->ticket, TICKET_LEN, "", 0,
						DMRING_TABLE_ANY, DMRING_TABLE_LEASE,
						ticket_ms(c)));
}

enum key_use { KEY_FREE, KEY_HELD, KEY_DATA };

/* Any lease may be a lock that a program has put itself. */
static enum key_use find_use(const struct contender *c)
{
	enum key_use use = KEY_FREE;
	const struct dmt_entry *e;
	struct dmt_snapshot snap;

	dmt_snapshot_last(c->table, &snap);
	e = dmt_view_find(dmt_view_of(snap), c->key);
	if (e)
		use = e->owner || dmt_lock_token(dmt_root(snap.rev), e) ? KEY_HELD : KEY_DATA;
	dmt_arena_put(snap.arena);
	return use;
}

/*
 * The call fails if the key has data, or is still held when the time is up. The key may have been
 * deleted through another host, so the handle catches up first.
 */
static int check_key(const struct contender *c)
{
	enum key_use use = find_use(c);
	int ret;

	if (use == KEY_FREE || (use == KEY_HELD && left_ms(c->deadline)))
		return 0;

	ret = check_daemon(c) ?:
	      dmring_table_catch_up(c->table, c->key.data, c->key.len, commit_ms(c));
	if (ret || find_use(c) != KEY_DATA)
		return ret;

	return dmring_fail(-EEXIST, "cannot lock \"%.*s\": the key has data; %s",
			   (int)MIN(c->key.len, 60), (const char *)c->key.data,
			   "use a key of its own for the lock, or delete the entry");
}

/* An unknown outcome is retried if the session has ended, because any lease has ended with it. */
static int64_t try_lock(struct contender *c)
{
	__u64 session = load_relaxed(&c->table->live);
	struct dmring_txn *txn = NULL;
	__s64 ret = check_key(c) ?: dmring_table_begin_local(c->table, &txn) ?:
		    await_turn(c, txn->snap);

	if (!ret)
		ret = check_daemon(c);
	if (ret)
		dmring_table_abort(txn);
	else
		ret = take(c, txn);
	if (ret == -EINPROGRESS && session != load_relaxed(&c->table->live))
		return -EAGAIN;
	return ret == -ESTALE || (ret == -ETIMEDOUT && left_ms(c->deadline)) ? -EAGAIN : ret;
}

static int64_t wait_for_change(struct contender *c, __u64 version)
{
	const struct dmt_bytes key = c->key;
	bool is_held = dmring_table_get_local(c->table, key.data, key.len, NULL, 0, NULL) >= 0;
	__u64 until = is_held && !c->cancelled ? 0 : deadline_in(is_held ? CANCEL_MS : POLL_MS);

	if (!until || (c->deadline && c->deadline < until))
		until = c->deadline;
	return dmt_wait_version(c->table, version, until);
}

static int64_t contend(struct contender *c)
{
	__s64 ret, version = 0;
	bool is_last;

	do {
		is_last = !left_ms(c->deadline);
		ret = wait_for_change(c, version);
		if (ret < 0 && (ret != -ETIMEDOUT || (is_last && !load_relaxed(&c->table->live))))
			return ret;
		if (c->cancelled && load_relaxed(c->cancelled))
			return dmring_fail(-ECANCELED, "the wait for the lock was cancelled");
		version = ret > 0 ? ret : version;
		ret = try_lock(c);
	} while (ret == -EAGAIN && !is_last);
	return ret == -EAGAIN ? dmring_fail(ret, "the lock is held by somebody else") : ret;
}

/* If the ticket cannot be deleted now, the other contenders delete it when its turn has passed. */
static int withdraw(struct contender *c, int error)
{
	char why[DMT_WHY_SIZE];

	snprintf(why, sizeof(why), "%s", dmring_why());
	if (c->has_ticket && load_relaxed(&c->table->live))
		c->has_ticket = dmring_table_del(c->table, c->ticket, TICKET_LEN, WITHDRAW_MS) < 0;
	return dmring_fail(error, "%s", why);
}

int64_t dmring_table_lock_unless(struct dmring_table *t, const void *key, size_t key_len,
				 const void *value, size_t len, int timeout_ms,
				 const int *cancelled)
{
	struct contender c = {
		t, DMT_BYTES(key, key_len), DMT_BYTES(value, len), deadline_in(timeout_ms),
		.is_try = !timeout_ms, .cancelled = cancelled,
	};
	__s64 ret = dmt_may_wait(t) ?: dmt_check_key(key_len);

	if (ret)
		return ret;
	snprintf(c.ticket, sizeof(c.ticket), DMT_TICKET_PREFIX "%016llx%016llx",
		 dmt_lock_hash(c.key), dmt_random());

	ret = contend(&c);
	if (ret < 0)
		return withdraw(&c, ret);
	if (dmt_section_lock(t, c.key, ret))
		return dmring_fail(-EINPROGRESS, DMT_UNKNOWN_TEXT "out of memory");
	return ret;
}

int64_t dmring_table_lock(struct dmring_table *t, const void *key, size_t key_len,
			  const void *value, size_t len, int timeout_ms)
{
	return dmring_table_lock_unless(t, key, key_len, value, len, timeout_ms, NULL);
}

/* Returns the version of the lock's entry if @t holds it, and fills in @quorum. -ENOLCK */
static __s64 check_owner(struct dmring_table *t, struct dmt_bytes key, __u64 token,
			 struct dmring_quorum *quorum)
{
	struct dmt_held held;
	__u64 session;
	int ret = dmt_confirm_session(t, quorum, &session);

	if (ret)
		return ret;

	held = dmt_held_find(t, key, token);
	if (held.owner != session)
		return dmring_fail(-ENOLCK, "the lock is lost: its key was deleted or replaced");
	return held.version;
}

int64_t dmring_table_lock_until(struct dmring_table *t, const void *key, size_t key_len,
				uint64_t token)
{
	struct dmring_quorum quorum = { 0 };
	__s64 ret = dmt_usable(t) ?: dmt_check_key(key_len) ?:
		    check_owner(t, DMT_BYTES(key, key_len), token, &quorum);

	return ret < 0 ? ret : (__s64)(quorum.confirmed_ns + quorum.lease_ms * 1000000LL);
}

static __s64 update_once(struct dmring_table *t, struct dmt_bytes key, __u64 token,
			 struct dmt_bytes value, __u64 deadline)
{
	struct dmring_quorum quorum = { 0 };
	__s64 version = check_owner(t, key, token, &quorum);
	struct dmring_txn *txn;
	int ret;

	if (version < 0)
		return version;

	ret = dmring_table_begin_local(t, &txn);
	if (ret)
		return ret;

	dmring_txn_expect(txn, key.data, key.len, version);
	put_lock(txn, key, value, token);
	return dmring_table_commit(txn, left_ms(deadline));
}

/* After a conflict or the end of the session, the next attempt finds out if the lock is lost. */
int64_t dmring_table_lock_update(struct dmring_table *t, const void *key,
				 size_t key_len, uint64_t token, const void *value, size_t len,
				 int timeout_ms)
{
	__u64 deadline = deadline_in(timeout_ms);
	__s64 ret = dmt_may_wait(t) ?: dmt_check_key(key_len);

	if (ret)
		return ret;

	do {
		ret = update_once(t, DMT_BYTES(key, key_len), token, DMT_BYTES(value, len),
				  deadline);
	} while (ret == -EAGAIN || ret == -ESTALE);
	return ret;
}
