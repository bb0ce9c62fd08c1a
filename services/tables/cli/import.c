// SPDX-License-Identifier: GPL-2.0-or-later
/* ringctl table import, backup and restore */
#include <stdlib.h>
#include <string.h>

#include "common/util/stdout.h"
#include "common/util/files.h"
#include "verbs.h"

static void keep_prefix(const struct table_cmd *c, struct entries *list)
{
	size_t i, kept = 0, len = strlen(c->prefix);

	for (i = 0; i < list->count; i++) {
		if (list->at[i].key_len >= len && !memcmp(list->at[i].key, c->prefix, len))
			list->at[kept++] = list->at[i];
		else
			free((char *)list->at[i].key);
	}
	if (kept < list->count)
		log_info("keys of %s without that prefix are skipped: %zu", text_name(c->file),
			 list->count - kept);
	list->count = kept;
}

static int reject_partial(const struct table_cmd *c)
{
	log_err("table %s is unchanged: %s is the export of a prefix", c->name, text_name(c->file));
	return log_err("add \"prefix TEXT\", or \"prefix ''\" to delete all other keys");
}

/* Makes the entries with c->prefix equal to @new, except locks. */
static int make_equal(const struct table_cmd *c, const struct entries *new)
{
	struct entries old = { 0 }, changes = { 0 };
	int status = changes_read(c, &old);
	size_t deleted = changes_find(&old, new, &changes);

	entries_free(&old);
	if (!status && deleted && new->partial && !c->has_prefix)
		status = reject_partial(c);
	status = status ?: changes_commit_in_parts(c, &changes);
	if (!status && deleted)
		log_info("table %s: keys deleted because %s does not have them: %zu", c->name,
			 text_name(c->file), deleted);
	entries_free(&changes);
	return status;
}

int table_import(struct table_cmd *c)
{
	struct entries new = { 0 };
	int status = table_json_read(c->file, &new) ?: table_open(c, 0);

	if (!status) {
		keep_prefix(c, &new);
		status = c->replace ? make_equal(c, &new) : changes_commit_in_parts(c, &new);
	}
	entries_free(&new);
	return status;
}

int table_backup(struct table_cmd *c)
{
	struct dmring_txn *txn;
	int ret, status;

	if (!strcmp(c->file, "-"))
		return log_err("cannot write a backup to stdout; name a file");
	status = table_open(c, DMRING_TABLE_STALE_OK);
	if (status)
		return status;
	ret = dmring_table_begin(c->table, &txn);
	if (ret)
		return table_failed(c, ret);
	if (dmring_txn_backup(txn, c->file))
		status = log_err("%s", dmring_why());
	else if (cli_flags.json)
		printf("{\"version\":%llu}\n", (unsigned long long)dmring_txn_version(txn));
	dmring_table_abort(txn);
	return status ?: output_commit();
}

static int add_stored(const struct dmring_entry *e, uint64_t ttl_ms, void *list)
{
	struct dmring_entry change = *e;

	CHANGE_TTL(&change) = ttl_ms;
	if (!table_is_lock(e, ttl_ms))
		entries_add(list, &change);
	return 0;
}

static int advance(const struct table_cmd *c, __u64 version)
{
	__s64 ret = dmring_table_advance(c->table, version, table_timeout_ms(c));

	return ret < 0 ? table_failed(c, ret) : STATUS_OK;
}

/* The whole file is read first, so that a damaged one changes nothing. */
int table_restore(struct table_cmd *c)
{
	struct entries new = { 0 };
	__u64 version;
	int status = table_read_stored(c, add_stored, &new, &version) ?: table_open(c, 0) ?:
		     advance(c, version) ?: make_equal(c, &new);

	entries_free(&new);
	return status;
}
