// SPDX-License-Identifier: LGPL-2.1-or-later
/* Linearizable reads: waiting until the handle's arena shows all acknowledged commits */
#include <stdio.h>

#include "table.h"

static int catch_up(struct dmring_table *t, struct dmt_bytes key, int timeout_ms)
{
	char why[DMT_WHY_SIZE];
	__s64 ret;

	(void)key;
	if (!load_relaxed(&t->live))
		return dmt_unreadable(t);
	if (!timeout_ms)
		return -EAGAIN;

	ret = dmt_sync(t, true, deadline_in(timeout_ms));
	if (ret != -ETIMEDOUT)
		return ret < 0 ? ret : 0;

	snprintf(why, sizeof(why), "%s", dmring_why());
	return dmring_fail(ret, "cannot read the table's latest commits: %s", why);
}

int dmring_table_catch_up(struct dmring_table *t, const void *key, size_t key_len, int timeout_ms)
{
	int ret = timeout_ms ? dmt_may_wait(t) : dmt_usable(t);

	return ret ?: dmt_check_prefix(key_len) ?: catch_up(t, DMT_BYTES(key, key_len), timeout_ms);
}

int dmt_before_read(struct dmring_table *t, struct dmt_bytes key)
{
	if (t->opts.flags & DMRING_TABLE_LOCAL_READS || dmt_in_callback == t)
		return 0;
	return catch_up(t, key, t->opts.read_timeout_ms);
}

ssize_t dmring_table_get(struct dmring_table *t, const void *key, size_t key_len, void *buf,
			 size_t size, uint64_t *version)
{
	int ret = dmt_usable(t) ?: dmt_check_key(key_len) ?:
		  dmt_before_read(t, DMT_BYTES(key, key_len));

	return ret ?: dmring_table_get_local(t, key, key_len, buf, size, version);
}

int dmring_table_each(struct dmring_table *t, const void *prefix, size_t prefix_len,
		      dmring_entry_fn *fn, void *arg)
{
	int ret = dmt_usable(t) ?: dmt_check_prefix(prefix_len) ?: dmt_before_read(t, DMT_EMPTY);

	return ret ?: dmt_each_local(t, DMT_BYTES(prefix, prefix_len), fn, arg);
}
