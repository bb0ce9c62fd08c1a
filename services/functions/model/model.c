// SPDX-License-Identifier: GPL-2.0-or-later
/* Decoded snapshot of the functions' table */
#include <stdio.h>
#include <stdlib.h>

#include "common/proto/json-parse.h"
#include "model.h"

GTree *model_tree_new(void (*free_value)(void *value))
{
	return string_tree_new(free_value);
}

static void free_entry(void *arg)
{
	struct entry *e = arg;

	json_object_put(e->value);
	g_free(e->key);
	g_free(e);
}

static struct entry *decode_entry(const struct dmring_entry *raw)
{
	const struct record_field *fields = schema_of_key(raw->key);
	struct entry *e = g_new0(struct entry, 1);
	const char *error;

	e->key = g_strdup(raw->key);
	e->version = raw->version;
	e->owner = raw->owner;
	e->value = json_parse(raw->value, raw->len, JSON_ALLOW_BYTES, &error);
	if (error && fields)
		log_err("ignoring the value of \"%s\" in the functions' state: invalid JSON: %s",
			raw->key, error);
	if (!json_object_is_type(e->value, json_type_object)) {
		json_object_put(e->value);
		e->value = json_object_new_object();
	}
	/* All members of the union have the same address. */
	if (fields)
		record_decode(fields, &e->format, e->value);
	return e;
}

static int apply_change(const struct dmring_entry *raw, void *arg)
{
	struct model *m = arg;
	struct entry *old, *new;

	/* Ignore keys that dmring cannot have written. */
	if (raw->key_len >= KEY_SIZE || strlen(raw->key) != raw->key_len)
		return 0;
	old = g_tree_lookup(m->entries, raw->key);
	new = raw->value ? decode_entry(raw) : NULL;
	g_tree_steal(m->entries, raw->key);
	if (new)
		g_tree_insert(m->entries, new->key, new);
	if (m->changed && m->snapshot &&
	    !json_object_equal(old ? old->value : NULL, new ? new->value : NULL))
		m->changed(raw->key, old, new);
	g_clear_pointer(&old, free_entry);
	return 0;
}

int model_update(struct model *m)
{
	struct dmring_txn *snapshot;
	int err = dmring_table_begin(m->table, &snapshot);

	m->entries = m->entries ?: model_tree_new(free_entry);
	if (err)
		return err;
	err = dmring_txn_diff(m->snapshot, snapshot, apply_change, m);
	if (err)
		g_error("cannot read the functions' state: %s", dmring_strerror(err));
	dmring_table_abort(m->snapshot);
	m->snapshot = snapshot;
	return 0;
}

bool model_check_format(const struct model *m)
{
	const struct entry *e = model_entry(m, KEY_FORMAT);

	if (!e || e->format.version <= FORMAT_NEWEST)
		return true;
	log_err("the functions' state has unsupported format %llu; upgrade dmring on this host",
		e->format.version);
	return false;
}

struct entry *model_entry(const struct model *m, const char *fmt, ...)
{
	char key[KEY_SIZE];
	va_list args;

	va_start(args, fmt);
	vsnprintf(key, sizeof(key), fmt, args);
	va_end(args);
	return g_tree_lookup(m->entries, key);
}

const struct function_spec *model_function(const struct model *m, const char *name)
{
	const struct entry *e = model_entry(m, KEY_FUNCTION "%s", name);

	return e ? &e->function : NULL;
}

const struct revision *model_revision(const struct model *m, const char *function,
				      const char *hash)
{
	const struct entry *e = model_entry(m, KEY_REVISION "%s/%s", function, hash);

	return e ? &e->revision : NULL;
}

const struct revision *model_target(const struct model *m, const char *function)
{
	const struct function_spec *spec = model_function(m, function);

	return spec ? model_revision(m, function, function_target(spec)) : NULL;
}

const struct instance_status *model_status(const struct model *m, __u32 node, const char *function,
					   unsigned int number)
{
	const struct entry *e = model_entry(m, KEY_STATE "%u/%s/%u", node, function, number);

	return e ? &e->status : NULL;
}

struct entry *model_next(const struct model *m, const char *prefix, const struct entry *e)
{
	GTreeNode *node = g_tree_upper_bound(m->entries, e ? e->key : prefix);
	struct entry *next = node ? g_tree_node_value(node) : NULL;

	return next && g_str_has_prefix(next->key, prefix) ? next : NULL;
}

__u32 model_host_node(const struct entry *host)
{
	return strtoul(host->key + strlen(KEY_HOST), NULL, 10);
}

__u32 model_supervisor(const struct model *m)
{
	const struct entry *e = NULL;
	__u32 lowest = 0;

	while ((e = model_next(m, KEY_HOST, e)))
		lowest = lowest ? MIN(lowest, model_host_node(e)) : model_host_node(e);
	return lowest;
}

const char *model_split_key(const char *key, char name[DMRING_NAME_SIZE])
{
	const char *start = strchr(key, '/') + 1, *end = strchrnul(start, '/');

	g_strlcpy(name, start, MIN(end - start + 1, DMRING_NAME_SIZE));
	return *end ? end + 1 : end;
}

unsigned int model_count_agents(const struct model *m)
{
	const struct entry *e = NULL;
	unsigned int count = 0;

	while ((e = model_next(m, KEY_HOST, e)))
		count++;
	return count;
}
