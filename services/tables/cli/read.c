// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * ringctl table get, list and watch
 *
 * Opening the table is a barrier, so these commands see all earlier commits.
 */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include <json-c/json.h>

#include "common/netlink/format.h"
#include "common/util/signals.h"
#include "common/util/stdout.h"
#include "verbs.h"

#define CHECK_MS	1000	/* how often a watch checks whether the quorum is lost */

/*
 * Owned by the watch callback while it is registered. @left is the number of changes to print.
 * @has_gap: changes may have been missed.
 */
struct watcher {
	const struct table_cmd *cmd;
	__u64 left;
	bool loaded;
	bool has_gap;
};

/* A snapshot, and the JSON array of its entries */
struct listing {
	struct dmring_txn *txn;
	struct json_object *array;
};

/* @event and @e may be NULL */
static struct json_object *describe(const char *event, __u64 version, const struct dmring_entry *e)
{
	struct json_object *object = json_object_new_object();

	if (event)
		json_object_object_add(object, "event", json_object_new_string(event));
	field_set_number(object, "version", version);
	if (e)
		json_object_object_add(object, "key", table_json_key(e));
	if (e && e->value)
		json_object_object_add(object, "value", table_json_value(e));
	if (e && e->owner)
		json_object_object_add(object, "lease", json_object_new_boolean(true));
	return object;
}

static struct json_object *describe_with_ttl(struct dmring_txn *txn, const struct dmring_entry *e)
{
	struct json_object *object = describe(NULL, e->version, e);
	__s64 ms = dmring_txn_ttl(txn, e->key, e->key_len);

	if (ms > 0)
		field_set_number(object, "ttl", (ms + 999) / 1000);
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

static int print_value(struct dmring_txn *txn, const struct dmring_entry *e)
{
	if (cli_flags.json) {
		print_json(describe_with_ttl(txn, e));
	} else {
		fwrite(e->value, 1, e->len, stdout);
		putchar('\n');
	}
	return output_commit();
}

static int report_missing(const struct table_cmd *c)
{
	log_err("table %s has no key \"%s\"", c->name, c->key);
	return TABLE_NO_KEY;
}

int table_get(struct table_cmd *c)
{
	int ret, status = table_open(c, DMRING_TABLE_STALE_OK);
	struct dmring_txn *txn;
	struct dmring_entry e;

	if (status)
		return status;
	ret = dmring_table_begin(c->table, &txn) ?: dmring_txn_get(txn, c->key, strlen(c->key), &e);
	if (ret == -ENOENT)
		status = report_missing(c);
	else
		status = ret ? table_failed(c, ret) : print_value(txn, &e);
	dmring_table_abort(txn);
	return status;
}

/* *@txn is the snapshot while @fn runs. */
static int walk(struct table_cmd *c, struct dmring_txn **txn, dmring_entry_fn *fn, void *arg)
{
	int ret, status = table_open(c, DMRING_TABLE_STALE_OK);

	if (status)
		return status;
	ret = dmring_table_begin(c->table, txn) ?:
	      dmring_txn_each(*txn, c->prefix, strlen(c->prefix), fn, arg);
	status = ret < 0 ? table_failed(c, ret) : STATUS_OK;
	dmring_table_abort(*txn);
	return status;
}

static int list_entry(const struct dmring_entry *e, void *listing)
{
	const struct listing *l = listing;

	if (l->array)
		return json_object_array_add(l->array, describe_with_ttl(l->txn, e)) ? -ENOMEM : 0;
	print_line(NULL, e->version, e);
	return output_closed();
}

int table_list(struct table_cmd *c)
{
	struct listing l = { .array = cli_flags.json ? json_object_new_array() : NULL };
	int status = walk(c, &l.txn, list_entry, &l);

	if (l.array && !status)
		out_json(l.array);
	json_object_put(l.array);
	return status ?: output_commit();
}

static int print_present(const struct dmring_entry *e, void *event)
{
	print_line(event, e->version, e);
	return output_closed();
}

static void note_gap(struct watcher *w, const struct dmring_table_event *ev)
{
	bool is_reload = ev->what == DMRING_TABLE_EV_LOADED && w->loaded;

	if (!is_reload && ev->what != DMRING_TABLE_EV_MERGED)
		return;

	w->has_gap = true;
	log_err("table %s: the watch may have missed changes before version %llu", w->cmd->name,
		(unsigned long long)ev->version);
}

static void print_event(struct dmring_table *t, const struct dmring_table_event *ev, void *arg)
{
	struct watcher *w = arg;

	if (!w->left)
		return;

	note_gap(w, ev);
	if (ev->what == DMRING_TABLE_EV_LOADED) {
		w->loaded = true;
		print_line("loaded", ev->version, NULL);
		dmring_table_each(t, w->cmd->prefix, strlen(w->cmd->prefix), print_present, "has");
	} else if (ev->what == DMRING_TABLE_EV_STALE && w->loaded) {
		print_line("stale", ev->version, NULL);
	} else if (ev->entry.key) {
		print_line(ev->entry.value ? "put" : "del", ev->version, &ev->entry);
		/*
		 * With "from", finish the transaction: a watch can resume only after a whole one.
		 */
		w->left -= w->left > 1 || !ev->more || !w->cmd->from;
	}
	if (output_flush() || !w->left || ev->what == DMRING_TABLE_EV_ENDED)
		kill(getpid(), SIGTERM);
}

/* Waits for @ms, and returns false after a signal. Logs each new reason why the table is stale. */
static bool keep_waiting(const struct table_cmd *c, int ms)
{
	static char reason[256];

	if (stop_poll(-1, 0, ms))
		return false;
	if (dmring_table_wait(c->table, 0, 0) != -ETIMEDOUT) {
		*reason = '\0';
	} else if (strncmp(reason, dmring_why(), sizeof(reason) - 1)) {
		snprintf(reason, sizeof(reason), "%s", dmring_why());
		table_notice_no_quorum(c->name);
	}
	return true;
}

/*
 * Returns the watch's ID, 0 after a signal, or -errno. Once the table is open, it has reached
 * c->from, even if that version was read on another host.
 */
static int start_watch(const struct table_cmd *c, struct watcher *w)
{
	__s64 ret;

	do {
		ret = c->from ? dmring_table_wait(c->table, 0, CHECK_MS) : 0;
		if (ret >= 0)
			ret = dmring_table_watch_from(c->table, c->prefix, strlen(c->prefix),
						      c->from, print_event, w);
		if (ret != -ETIMEDOUT && ret != -ESTALE && ret != -ENOLINK)
			return ret;
	} while (keep_waiting(c, ret == -ETIMEDOUT ? 0 : CHECK_MS));
	return 0;
}

/* Fails if the output lacks a change. */
static int check_watch(const struct watcher *w)
{
	const struct table_cmd *c = w->cmd;

	if (output_commit())
		return STATUS_FAILED;
	if (c->count && (w->left || output_flush()))
		return log_err("table %s: the watch has ended before %llu changes: %s", c->name,
			       c->count, output_closed() ? OUTPUT_READER_GONE : "a signal arrived");
	if (!w->has_gap)
		return STATUS_OK;

	log_err("table %s: the output is incomplete; accept the status %d if only the latest values matter",
		c->name, TABLE_NO_HISTORY);
	return TABLE_NO_HISTORY;
}

int table_watch(struct table_cmd *c)
{
	struct watcher w = { .cmd = c, .left = c->count ?: ~0ULL, .loaded = c->from };
	struct dmring_table_info info;
	int ret;

	stop_catch();
	stop_with_reader();
	ret = table_open(c, DMRING_TABLE_NOWAIT);
	if (ret)
		return ret;
	ret = start_watch(c, &w);
	while (ret > 0 && keep_waiting(c, CHECK_MS))
		;
	if (ret > 0)
		ret = dmring_table_unwatch(c->table, ret) ?:
		      dmring_table_stat(c->table, &info, sizeof(info));
	return ret ? table_failed(c, ret) : check_watch(&w);
}
