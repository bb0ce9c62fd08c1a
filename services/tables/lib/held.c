// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Recognizing a held lock in a snapshot
 *
 * The replicas know a lock only as a lease. So each transaction that writes a lock also writes its
 * mark, a hidden lease. An entry is a lock if its mark has the same version. The first version is
 * the lock's token. An update changes the version, so it stores the token as the mark's value.
 *
 * The lock of an HTTP client is an entry that expires, and has the token in its value.
 */
#include <stdio.h>

#include "common/text/table-lock.h"
#include "table.h"

struct dmt_bytes dmt_mark_key(char to[DMT_MARK_SIZE], struct dmt_bytes key)
{
	return DMT_BYTES(to, snprintf(to, DMT_MARK_SIZE, DMT_MARK_PREFIX "%016llx",
				      dmt_lock_hash(key)));
}

__u64 dmt_expiring_token(struct dmt_bytes value)
{
	__u64 token, ttl_ms;

	return table_lock_scan(value.data, value.len, &token, &ttl_ms) ? token : 0;
}

__u64 dmt_lock_token(const struct dmt_node *root, const struct dmt_entry *e)
{
	const struct dmt_entry *mark;
	char name[DMT_MARK_SIZE];
	struct dmt_reader value;

	if (e && e->expires)
		return dmt_expiring_token(dmt_value(e));
	if (!e || !e->owner)
		return 0;

	mark = dmt_tree_find(root, dmt_mark_key(name, dmt_key(e)));
	if (!mark || mark->version != e->version)
		return 0;

	value = (struct dmt_reader){ .at = dmt_value(mark).data, .left = mark->len };
	return dmt_read(&value, 8) ?: e->version;
}

/* A lease without a mark is a lock of release 1.4, or one that a program has put itself. */
static bool is_held_with(const struct dmt_node *root, const struct dmt_entry *e, __u64 token)
{
	if (!e || !token)
		return false;
	return (e->owner && e->version == token) || dmt_lock_token(root, e) == token;
}

struct dmt_held dmt_held_find(struct dmring_table *t, struct dmt_bytes key, __u64 token)
{
	struct dmt_held found = { 0 };
	const struct dmt_entry *e;
	struct dmt_snapshot snap;

	dmt_snapshot_last(t, &snap);
	if (!snap.arena)
		return found;

	e = dmt_view_find(dmt_view_of(snap), key);
	found.is_known = snap.rev->version >= token;
	if (is_held_with(dmt_root(snap.rev), e, token)) {
		found.version = e->version;
		found.owner = e->owner;
	}

	dmt_arena_put(snap.arena);
	return found;
}

__u64 dmt_own_version(struct dmring_table *t, struct dmt_bytes key, __u64 token)
{
	struct dmt_held held;

	if (!load_relaxed(&t->lock_session))
		return 0;

	held = dmt_held_find(t, key, token);
	return held.owner && held.owner == load_relaxed(&t->live) ? held.version : 0;
}

/* The quorum's loss shows here before the table's thread has ended the session. */
int dmt_confirm_session(struct dmring_table *t, struct dmring_quorum *quorum, __u64 *session)
{
	struct dmring_table_info info;
	char why[DMT_WHY_SIZE];
	int ret;

	ret = dmt_link_quorum(&t->link, quorum);
	if (ret == -ENOLINK || ret == -ENOTCONN) {
		snprintf(why, sizeof(why), "%s",
			 ret == -ENOLINK ? dmring_end_str(ret) : dmring_why());
		return dmring_fail(-ENOLCK, "the lock is lost: %s", why);
	}
	if (ret)
		return ret;

	if (dmring_table_stat(t, &info, sizeof(info)) || !info.confirmed_ns)
		return dmring_fail(-ENOLCK, DMT_SESSION_ENDED_TEXT);

	*session = info.session;
	return 0;
}
