// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * ringctl table get, list, watch, show and export
 *
 * Opening the table is a barrier, so these commands see all earlier commits.
 */
#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include <json-c/json.h>

#include "common/netlink/format.h"
#include "common/proto/table-json.h"
#include "common/util/signals.h"
#include "common/util/stdout.h"
#include "sqlite.h"
#include "verbs.h"

/* Owned by the watch callback while it is registered. @left is the number of changes to print. */
struct watcher {
	const struct table_cmd *cmd;
	__u64 left;
	bool loaded;
};

static void add_number(struct json_object *object, const char *name, __u64 n)
{
	json_object_object_add(object, name, json_object_new_uint64(n));
}

/* @event and @e may be NULL */
static struct json_object *describe(const char *event, __u64 version, const struct dmring_entry *e)
{
	struct json_object *object = json_object_new_object();

	if (event)
		json_object_object_add(object, "event", json_object_new_string(event));
	add_number(object, "version", version);
	if (e)
		json_object_object_add(object, "key", table_json_key(e));
	if (e && e->value)
		json_object_object_add(object, "value", table_json_value(e));
	if (e && e->owner)
		json_object_object_add(object, "lease", json_object_new_boolean(true));
	return object;
}

static void print_json(struct json_object *object)
{
	out_json(object);
	json_object_put(object);
}

/* Key and value are quoted, so that any entry fits on one line. */
static void print_line(const char *event, __u64 version, const struct dmring_entry *e)
{
	if (cli_flags.json) {
		print_json(describe(event, version, e));
		return;
	}
	printf("%llu%s%s%s", (unsigned long long)version, event ? " " : "", event ?: "",
	       e ? " " : "");
	if (e)
		table_json_print(stdout, table_json_key(e));
	if (e && e->value) {
		putchar(' ');
		table_json_print(stdout, table_json_value(e));
	}
	puts(e && e->owner ? " lease" : "");
}

static int print_value(const struct dmring_entry *e)
{
	if (cli_flags.json) {
		print_line(NULL, e->version, e);
	} else {
		fwrite(e->value, 1, e->len, stdout);
		putchar('\n');
	}
	return output_commit();
}

int table_get(struct table_cmd *c)
{
	struct dmring_txn *txn;
	struct dmring_entry e;
	int ret, status;

	if (table_open(c, DMRING_TABLE_STALE_OK))
		return STATUS_FAILED;
	ret = dmring_table_begin(c->table, &txn) ?: dmring_txn_get(txn, c->key, strlen(c->key), &e);
	if (ret == -ENOENT)
		status = log_err("table %s has no key \"%s\"", c->name, c->key);
	else
		status = ret ? table_failed(c, ret) : print_value(&e);
	dmring_table_abort(txn);
	return status;
}

static int walk(struct table_cmd *c, dmring_entry_fn *fn, void *arg)
{
	int ret;

	if (table_open(c, DMRING_TABLE_STALE_OK))
		return STATUS_FAILED;
	ret = dmring_table_each(c->table, c->prefix, strlen(c->prefix), fn, arg);
	return ret < 0 ? table_failed(c, ret) : STATUS_OK;
}

static int list_entry(const struct dmring_entry *e, void *array)
{
	if (array)
		return json_object_array_add(array, describe(NULL, e->version, e)) ? -ENOMEM : 0;
	print_line(NULL, e->version, e);
	return output_closed();
}

int table_list(struct table_cmd *c)
{
	struct json_object *array = cli_flags.json ? json_object_new_array() : NULL;
	int status = walk(c, list_entry, array);

	if (array && !status)
		out_json(array);
	json_object_put(array);
	return status ?: output_commit();
}

static int export_sqlite(const struct table_cmd *c, struct table_writer *w)
{
	struct table_file f = { .path = c->file, .name = c->name };
	int ret = table_file_open(&f, false);
	struct dmring_entry e;

	while (ret >= 0 && (ret = f.stored.next(&e, &f)) > 0)
		table_json_write(&e, w);
	table_file_close(&f);
	return ret ? log_err("cannot read %s: %s", c->file, f.why) : STATUS_OK;
}

static int export_entry(const struct dmring_entry *e, uint64_t ttl_ms, void *writer)
{
	(void)ttl_ms;
	table_json_write(e, writer);
	return 0;
}

static int export_file(const struct table_cmd *c, struct table_writer *w)
{
	if (table_file_is_sqlite(c->file))
		return export_sqlite(c, w);
	if (dmring_table_read_file(c->file, c->name, export_entry, w) < 0)
		return log_err("%s", dmring_why());
	return STATUS_OK;
}

int table_export(struct table_cmd *c)
{
	struct table_writer w = { .to = stdout, .prefix = c->prefix };

	if (c->file ? export_file(c, &w) : walk(c, table_json_write, &w))
		return STATUS_FAILED;
	table_json_end(&w);
	return output_commit();
}

/* This process's own replica is not counted. */
static void print_info(const char *name, const struct dmring_table_info *info)
{
	struct json_object *object;

	if (!cli_flags.json) {
		printf("table %s version %llu entries %llu replicas %u keepers %u\n", name,
		       (unsigned long long)info->version, (unsigned long long)info->entries,
		       info->replicas - 1, info->keepers);
		return;
	}
	object = json_object_new_object();
	json_object_object_add(object, "table", json_object_new_string(name));
	add_number(object, "version", info->version);
	add_number(object, "entries", info->entries);
	add_number(object, "replicas", info->replicas - 1);
	add_number(object, "keepers", info->keepers);
	print_json(object);
}

int table_show(struct table_cmd *c)
{
	struct dmring_table_info info;
	__s64 ret;

	if (table_open(c, 0))
		return STATUS_FAILED;
	/* The replica count is sure to include this replica only after a round trip. */
	ret = dmring_table_sync(c->table, table_timeout_ms(c));
	if (ret >= 0)
		ret = dmring_table_stat(c->table, &info, sizeof(info));
	if (ret)
		return table_failed(c, ret);
	print_info(c->name, &info);
	return output_commit();
}

static int print_present(const struct dmring_entry *e, void *event)
{
	print_line(event, e->version, e);
	return output_closed();
}

static void print_event(struct dmring_table *t, const struct dmring_table_event *ev, void *arg)
{
	struct watcher *w = arg;

	if (!w->left)
		return;
	if (ev->what == DMRING_TABLE_EV_LOADED) {
		w->loaded = true;
		print_line("loaded", ev->version, NULL);
		dmring_table_each(t, w->cmd->prefix, strlen(w->cmd->prefix), print_present, "has");
	} else if (ev->what == DMRING_TABLE_EV_STALE && w->loaded) {
		print_line("stale", ev->version, NULL);
	} else if (ev->entry.key) {
		print_line(ev->entry.value ? "put" : "del", ev->version, &ev->entry);
		w->left--;
	}
	if (output_flush() || !w->left || ev->what == DMRING_TABLE_EV_ENDED)
		kill(getpid(), SIGTERM);
}

int table_watch(struct table_cmd *c)
{
	struct watcher w = { .cmd = c, .left = c->count ?: ~0ULL };
	struct dmring_table_info info;
	int ret;

	stop_catch();
	stop_with_reader();
	if (table_open(c, DMRING_TABLE_NOWAIT))
		return STATUS_FAILED;
	ret = dmring_table_watch(c->table, c->prefix, strlen(c->prefix), print_event, &w);
	if (ret < 0)
		return table_failed(c, ret);
	while (!stop_poll(-1, 0, INT_MAX))
		;
	ret = dmring_table_unwatch(c->table, ret) ?:
	      dmring_table_stat(c->table, &info, sizeof(info));
	return ret ? table_failed(c, ret) : output_commit();
}
