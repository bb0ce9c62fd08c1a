// SPDX-License-Identifier: LGPL-2.1-or-later
/* Locks. A lock is a lease on a key that did not exist, so it ends with its holder's session. */
#include <sys/param.h>

#include "table.h"

/* the least time that the commit gets, even with a shorter timeout */
#define COMMIT_MS	30000

static int64_t try_lock(struct dmring_table *t, struct dmt_bytes key, struct dmt_bytes value,
			__u64 deadline)
{
	ssize_t ret = dmring_table_get(t, key.data, key.len, NULL, 0, NULL);
	long ns = 0;

	if (ret != -ENOENT)
		return ret >= 0 || ret == -ESTALE ? -EAGAIN : ret;
	while (dmring_table_writable(t) == -EHOSTDOWN) {
		if (!dmt_back_off(&ns, deadline))
			return -ETIMEDOUT;
	}
	return dmring_table_put_if(t, key.data, key.len, value.data, value.len, DMRING_TABLE_ABSENT,
				   DMRING_TABLE_LEASE,
				   deadline ? MAX(left_ms(deadline), COMMIT_MS) : -1);
}

/* An unknown outcome is retried if the session has ended, because any lease has ended with it. */
int64_t dmring_table_lock(struct dmring_table *t, const void *key, size_t key_len,
			  const void *value, size_t len, int timeout_ms)
{
	__u64 deadline = dmt_deadline(timeout_ms), session;
	__s64 ret, version = dmt_may_wait(t) ?: dmt_wait_version(t, 0, deadline);

	while (version > 0) {
		session = load_relaxed(&t->live);
		ret = try_lock(t, DMT_BYTES(key, key_len), DMT_BYTES(value, len), deadline);
		if (ret != -EAGAIN && (ret != -EINPROGRESS || session == load_relaxed(&t->live)))
			return ret;
		version = dmt_wait_version(t, ret == -EAGAIN ? version : 0, deadline);
		if (version > 0 && !left_ms(deadline) && ret == -EAGAIN)
			version = -ETIMEDOUT;
	}
	if (version == -ETIMEDOUT && load_relaxed(&t->live))
		return dmring_fail(-EAGAIN, "the lock is held by somebody else");
	return version;
}

static int check_owner(struct dmring_table *t, struct dmt_bytes key, __u64 token, __u64 session)
{
	const struct dmt_entry *e;
	struct dmt_snapshot snap;
	bool owns;

	if (!session || dmt_snapshot_take(t, &snap))
		return dmring_fail(-ENOLCK, "the lock is lost: this handle's session has ended");
	e = dmt_tree_find(dmt_root(snap.rev), key);
	owns = e && e->version == token && e->owner == session;
	dmt_arena_put(snap.arena);
	return owns ? 0 : dmring_fail(-ENOLCK, "the lock is lost: its key was deleted or replaced");
}

int64_t dmring_table_lock_until(struct dmring_table *t, const void *key, size_t key_len,
				uint64_t token)
{
	struct dmring_quorum quorum = { 0 };
	struct dmring_table_info info;
	int ret = dmt_usable(t) ?: dmt_check_key(key_len) ?:
		  dmring_quorum_get(t->link.ring, &quorum);

	if (ret && ret != -ENOLINK && ret != -ENOTCONN)
		return ret;
	if (ret)
		return dmring_fail(-ENOLCK, "the lock is lost: %s",
				   ret == -ENOLINK ? dmring_end_str(ret) :
				   dmring_reason_str(dmring_reason(t->link.ring)));
	if (dmring_table_stat(t, &info, sizeof(info)) || !info.confirmed_ns)
		info.session = 0;
	return check_owner(t, DMT_BYTES(key, key_len), token, info.session) ?:
	       quorum.confirmed_ns + quorum.lease_ms * 1000000LL;
}
