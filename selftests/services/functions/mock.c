// SPDX-License-Identifier: GPL-2.0-only
/* Fixture: a supervisor on a process-scope table, with mock agents and a mock clock */
#include <stdio.h>
#include <stdlib.h>

#include "mock.h"

struct mock mock;

static const char *const rings[] = { "r", "other", NULL };
static unsigned int moves;	/* changes to the placement of instances that had a host */

static void count_move(const char *key, const struct entry *old, const struct entry *new)
{
	moves += old && new && g_str_has_prefix(key, KEY_INSTANCE);
}

struct batch *mock_begin(void)
{
	static struct batch b;

	ASSERT_EQ(batch_begin(&b, &mock.model), 0);
	return &b;
}

bool mock_commit(struct batch *b)
{
	ASSERT_GT(dmring_table_commit(b->txn, -1), 0);
	ASSERT_EQ(model_update(&mock.model), 0);
	return b->bytes;
}

void mock_put(const char *key, const char *json)
{
	struct batch *b = mock_begin();

	batch_put(b, json ? json_tokener_parse(json) : NULL, "%s", key);
	mock_commit(b);
}

void mock_set_host(__u32 node, bool up)
{
	struct json_object *value = up ? json_object_new_object() : NULL;
	struct batch *b = mock_begin();

	if (up)
		field_set_text(value, "files", mock.conf.digest);
	batch_lease(b, value, KEY_HOST "%u", node);
	mock_commit(b);
}

void mock_reset(unsigned int hosts)
{
	struct dmring_table_opts o = {
		.size = sizeof(o), .flags = DMRING_TABLE_CREATE, .scope = DMRING_PROCESS,
	};
	struct model *m = &mock.model;

	if (m->table) {
		dmring_table_abort(m->snapshot);
		dmring_table_close(m->table);
		g_tree_unref(m->entries);
	}
	*m = (struct model){ .changed = count_move };
	ASSERT_EQ(dmring_table_open(&m->table, "t", &o, -1), 0);
	supervisor_reset(&mock.supervisor);
	conf_dir_read(&mock.conf, mock.dir, "r", rings);
	mock.view[0] = 0;
	while (hosts)
		mock_set_host(hosts--, true);
}

struct definition *mock_parse(const char *line)
{
	g_auto(GStrv) argv = NULL;
	struct args w = { .where = "" };
	struct definition *d;

	ASSERT_TRUE(g_shell_parse_argv(line, &w.argc, &argv, NULL));
	w.argv = argv;
	d = definition_parse(&w);
	ASSERT_TRUE(d);
	return d;
}

void mock_define(const char *fmt, ...)
{
	g_autofree char *line = NULL;
	struct batch *b = mock_begin();
	struct definition *d;
	va_list args;

	va_start(args, fmt);
	line = g_strdup_vprintf(fmt, args);
	va_end(args);

	d = mock_parse(line);
	definition_store(d, b);
	definition_free(d);
	mock_commit(b);
}

__u64 mock_init_format(void)
{
	struct batch *b = mock_begin();

	batch_init_format(b);
	mock_commit(b);
	return model_entry(&mock.model, KEY_FORMAT)->format.version;
}

const char *mock_write_file(const char *name, const char *text)
{
	g_autofree char *path = g_build_filename(mock.dir, name, NULL);

	/* Without the flag, some versions of GLib do not truncate the file. */
	if (text) {
		ASSERT_TRUE(g_file_set_contents_full(path, text, -1,
						     G_FILE_SET_CONTENTS_CONSISTENT, 0600, NULL));
	} else {
		ASSERT_EQ(remove(path), 0);
	}
	conf_dir_read(&mock.conf, mock.dir, "r", rings);
	return mock.conf.error;
}

const char *mock_alert(const char *name)
{
	const struct entry *e = model_entry(&mock.model, KEY_ALERT "%s", name);

	return e ? e->alert.text : "";
}

unsigned int mock_supervise(void)
{
	int steps_left = 500;
	struct batch *b;

	moves = 0;
	do {
		ASSERT_TRUE(steps_left--);
		b = mock_begin();
		supervisor_step(&mock.supervisor, b, mock.view, &mock.conf, mock.time);
	} while (mock_commit(b));
	return moves;
}

static void report_instance(const struct instance *in, struct batch *b)
{
	const struct revision *r = model_revision(b->model, in->function->name, in->revision);
	struct instance_status status = { .state = STATE_RUNNING, .steady = true };

	ASSERT_TRUE(r);
	if (strtoul(r->version, NULL, 10) == in->host->node)
		status = (struct instance_status){
			.state = STATE_FAILED, .failures = BROKEN_FAILURES, .failure = "bad",
		};
	status.revision = in->revision;
	batch_put(b, record_encode(schema_status, &status), KEY_STATE "%u/%s/%u", in->host->node,
		  in->function->name, in->number);
}

static void delete_if_moved(const struct entry *state, struct batch *b)
{
	char *id;
	__u32 node = strtoul(state->key + strlen(KEY_STATE), &id, 10);
	const struct entry *e = model_entry(b->model, KEY_INSTANCE "%s", id + 1);

	if (!e || e->placement.node != node)
		batch_put(b, NULL, "%s", state->key);
}

static bool report_one_batch(void)
{
	struct batch *b = mock_begin();
	struct layout *l = layout_new(&mock.model, NULL);
	const struct instance *in;
	const struct entry *e = NULL;
	const struct function *f;

	while ((e = model_next(&mock.model, KEY_STATE, e)))
		delete_if_moved(e, b);
	for (f = l->functions; f->name; f++)
		for (in = f->instances; in < f->instances + f->count; in++)
			if (in->host && !in->status)
				report_instance(in, b);
	layout_free(l);
	return mock_commit(b);
}

bool mock_report(void)
{
	bool any = false;

	while (report_one_batch())
		any = true;
	return any;
}

unsigned int mock_settle(void)
{
	unsigned int total = mock_supervise();

	while (mock_report())
		total += mock_supervise();
	return total;
}
