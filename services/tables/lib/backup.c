// SPDX-License-Identifier: LGPL-2.1-or-later
/* Writing and reading backups, which have the same format as a keeper's file */
#include "table.h"

int dmring_txn_backup(const struct dmring_txn *txn, const char *path)
{
	int ret = dmt_usable(txn ? txn->table : NULL) ?: dmt_settle(txn, DMT_EMPTY);

	if (ret)
		return ret;
	return dmt_backup_write(txn->snap, txn->table->link.name, path);
}

struct walk {
	dmring_stored_fn *fn;
	void *arg;
};

static int show(const struct dmt_entry *e, void *arg)
{
	struct dmring_entry shown = dmt_entry_show(e, false);
	const struct walk *walk = arg;
	__u64 now = e->expires ? boottime_ns() / 1000000 : 0;

	if (dmt_is_expired(e, now))
		return 0;
	return walk->fn(&shown, e->expires - now, walk->arg);
}

static int check_header(const char *path, const char *name)
{
	struct dmt_file f;
	int ret = dmt_file_open(&f, path, name, false) ?: dmt_file_check_header(&f);

	dmt_file_close(&f);
	return ret ? dmring_fail(ret, "cannot read %s: %s", path, f.why) : 0;
}

int64_t dmring_table_read_file(const char *path, const char *name, dmring_stored_fn *fn, void *arg)
{
	struct walk walk = { fn, arg };
	struct dmt_state s;
	struct dmt_file f;
	__s64 ret;

	dmring_why_clear();
	if (!fn)
		return check_header(path, name);

	dmt_state_init(&s);
	ret = dmt_file_open(&f, path, name, false) ?: dmt_file_load(&f, &s);
	if (!ret && !dmt_state_arena(&s))
		ret = dmt_file_fail(&f, -EBADMSG, "it is empty");
	/*
	 * Unlike a keeper, reject a torn last block: here it means that the file was copied only in
	 * part.
	 */
	if (!ret && f.cut)
		ret = dmt_file_fail(&f, -EBADMSG, "it is incomplete");
	if (ret)
		dmring_fail(ret, "cannot read %s: %s", path, f.why);
	else
		ret = dmt_tree_each(dmt_state_root(&s), DMT_EMPTY, show, &walk) ?: (__s64)s.version;
	dmt_file_close(&f);
	dmt_state_clear(&s);
	return ret;
}

int64_t dmring_table_advance(struct dmring_table *t, uint64_t version, int timeout_ms)
{
	struct dmt_op op = { .code = DMT_OP_ADVANCE, .key = DMT_EMPTY, .number = version };
	__s64 now = dmring_table_wait(t, 0, timeout_ms);

	if (dmt_check_version(version))
		return -EINVAL;
	return now < 0 || (__u64)now >= version ? now : dmt_commit_op(t, &op, timeout_ms);
}
