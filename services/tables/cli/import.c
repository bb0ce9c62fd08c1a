// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * ringctl table export, import, backup and restore
 *
 * An import or a restore is one transaction, whatever its size.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/util/files.h"
#include "common/util/signals.h"
#include "common/util/stdout.h"
#include "verbs.h"

#define BYTES_PER_MS	1000	/* the rate at which a large transaction extends the timeout */
#define ENTRY_BYTES	90	/* what an entry takes beside its key and value */

/**
 * struct load - the entries of an import or a restore
 * @entries: sorted, and with their ENTRY_EXPIRES()
 * @version: of the restored file, or 0
 * @others: the number of keys in the table that c->replace deletes
 * @expired: the number of @entries that were left out, because they had expired
 */
struct load {
	struct entries entries;
	__u64 version;
	size_t others;
	size_t expired;
};

/* Passes the entries of a file to @fn, as changes_each() does those of a table. */
struct stored_walk {
	dmring_entry_fn *fn;
	void *arg;
};

static int pass_stored(const struct dmring_entry *e, uint64_t ttl_ms, void *arg)
{
	struct dmring_entry change = table_entry_with_ttl(e, ttl_ms);
	const struct stored_walk *walk = arg;

	return table_is_lock(e, ttl_ms) ? 0 : walk->fn(&change, walk->arg);
}

static int each_stored(const struct table_cmd *c, dmring_entry_fn *fn, void *arg, __u64 *version)
{
	return table_read_stored(c, pass_stored, &(struct stored_walk){ fn, arg }, version);
}

int table_export(struct table_cmd *c)
{
	struct table_writer writer = { .to = stdout, .prefix = c->prefix };
	__u64 version;
	int status;

	if (c->file)
		status = each_stored(c, table_json_write, &writer, &version);
	else
		status = table_open(c, DMRING_TABLE_STALE_OK) ?:
			 changes_each(c, table_json_write, &writer);
	if (status)
		return status;

	table_json_end(&writer);
	return output_commit();
}

static int count_if_other(const struct dmring_entry *e, void *load)
{
	struct load *l = load;
	const struct dmring_entry *new = entries_find(&l->entries, e);

	l->others += !new || table_entry_ttl(new) < 0;
	return 0;
}

static int commit_timeout_ms(const struct table_cmd *c, const struct entries *list)
{
	__u64 bytes = 0;
	size_t i;

	for (i = 0; i < list->count; i++)
		bytes += list->at[i].key_len + list->at[i].len + ENTRY_BYTES;
	return MIN(table_timeout_ms(c) + bytes / BYTES_PER_MS, INT_MAX);
}

/* The commit reports the errors of the transaction's earlier calls. */
static __s64 commit_once(const struct table_cmd *c, struct load *l)
{
	struct dmring_txn *txn;
	int ret = changes_begin(c, &txn);
	size_t i;

	if (ret)
		return ret;

	if (l->version)
		dmring_txn_advance(txn, l->version);
	if (c->replace)
		dmring_txn_replace(txn, c->prefix, strlen(c->prefix));

	l->expired = 0;
	for (i = 0; i < l->entries.count; i++)
		l->expired += !changes_put(txn, &l->entries.at[i]);

	return dmring_table_commit(txn, commit_timeout_ms(c, &l->entries));
}

/* There is a conflict only after the handle was stale, or beside a handle of release 1.4. */
static int commit(const struct table_cmd *c, struct load *l)
{
	__s64 ret, deadline = stop_deadline(c->timeout);

	do {
		ret = commit_once(c, l);
	} while ((ret == -EAGAIN || ret == -ESTALE) && stop_ms_left(deadline));

	if (ret == -EAGAIN) {
		log_err("table %s is unchanged: each attempt conflicted with another write",
			c->name);
		return TABLE_CONFLICT;
	}
	if (ret < 0)
		return table_failed(c, ret);

	if (l->expired)
		log_info("entries of %s that have expired are skipped: %zu", text_name(c->file),
			 l->expired);
	if (l->others)
		log_info("table %s: keys deleted because %s does not have them: %zu", c->name,
			 text_name(c->file), l->others);
	return STATUS_OK;
}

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

/*
 * A document does not show whether it was filtered, so only the command line gives the scope. An
 * empty prefix gives none, because it may be an unset variable of a script.
 */
static bool has_scope(const struct table_cmd *c)
{
	return *c->prefix || c->all;
}

static int check_deletions(const struct table_cmd *c, const struct load *l)
{
	if (!has_scope(c)) {
		log_err("table %s is unchanged: \"replace\" would delete keys that %s does not have: %zu",
			c->name, text_name(c->file), l->others);
		return log_err("name a \"prefix\" that is not empty, or add \"all\" for all keys");
	}

	if (!l->entries.count && !c->force) {
		log_err("table %s is unchanged: %s has no entry%s; keys to delete: %zu",
			c->name, text_name(c->file), *c->prefix ? " with that prefix" : "",
			l->others);
		return log_err("check the input, or add \"force\"");
	}
	return STATUS_OK;
}

static int plan_replacement(struct table_cmd *c, struct load *l)
{
	int status = changes_each(c, count_if_other, l);

	if (status)
		return status;
	if (l->others)
		return check_deletions(c, l);

	/* A command that may delete nothing must also spare the keys that are created meanwhile. */
	c->replace = has_scope(c) && (l->entries.count || c->force);
	return STATUS_OK;
}

static int check_options(const struct table_cmd *c)
{
	if (c->all && *c->prefix)
		log_err("\"all\" cannot be combined with a prefix");
	else if ((c->all || c->force) && !c->replace)
		log_err("\"%s\" needs \"replace\"", c->all ? "all" : "force");
	else
		return STATUS_OK;
	return STATUS_USAGE;
}

static int import(struct table_cmd *c, struct load *l)
{
	int status = check_options(c) ?: table_json_read(c->file, &l->entries) ?: table_open(c, 0);

	if (status)
		return status;

	keep_prefix(c, &l->entries);
	if (c->replace)
		status = plan_replacement(c, l);
	return status ?: commit(c, l);
}

int table_import(struct table_cmd *c)
{
	struct load l = { 0 };
	int status = import(c, &l);

	entries_free(&l.entries);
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

/* The whole file is read first, so that a damaged one changes nothing. */
int table_restore(struct table_cmd *c)
{
	struct load l = { 0 };
	int status = each_stored(c, entries_collect, &l.entries, &l.version);

	c->replace = true;
	if (!status)
		status = table_open(c, 0) ?: changes_each(c, count_if_other, &l);
	if (!status)
		status = commit(c, &l);

	entries_free(&l.entries);
	return status;
}
