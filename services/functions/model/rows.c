// SPDX-License-Identifier: GPL-2.0-or-later
/* Status rows for "ringctl run" and the dashboard */
#include <stdio.h>

#include "operations.h"

static struct json_object *add_row(struct json_object *rows, const char *function)
{
	struct json_object *row = json_object_new_object();

	field_set_text(row, "function", function);
	json_object_array_add(rows, row);
	return row;
}

static void copy_status(struct json_object *row, const struct instance_status *status)
{
	if (!status)
		return;
	field_set_text(row, "state", status->state);
	field_set_number(row, "since", status->since);
	field_set_number(row, "restarts", status->restarts);
	field_set_text(row, "revision", status->revision);
	if (*status->detail)
		field_set_text(row, "detail", status->detail);
}

static const char *pending_reason(const struct layout *l, const struct instance *in)
{
	if (in->was_placed)
		return "no agent runs on the assigned host";
	return layout_unplaceable_reason(l, in) ?: "waiting for the supervisor to assign a host";
}

static void add_instance(struct json_object *rows, const struct layout *l,
			 const struct instance *in)
{
	const struct revision *r = model_revision(l->model, in->function->name, in->revision);
	struct json_object *row = add_row(rows, in->function->name);

	field_set_number(row, "instance", in->number);
	field_set_text(row, "state", "pending");
	if (r && *r->address)
		field_set_text(row, "address", r->address);
	if (!in->host) {
		field_set_text(row, "detail", pending_reason(l, in));
		return;
	}
	field_set_number(row, "host", in->host->node);
	copy_status(row, model_status(l->model, in->host->node, in->function->name, in->number));
}

/* A leftover is an instance that was moved or removed, but has not exited yet. */
static void add_if_leftover(struct json_object *rows, const struct layout *l,
			    const struct entry *e, const char *only)
{
	char name[DMRING_NAME_SIZE];
	unsigned int node, number;
	struct json_object *row;
	const struct function *f;
	const struct host *h;

	if (sscanf(e->key, KEY_STATE "%u/%31[^/]/%u", &node, name, &number) != 3)
		return;
	f = layout_find(l, name);
	h = f && number - 1 < f->count ? f->instances[number - 1].host : NULL;
	if ((h && h->node == node) || (only && strcmp(only, name)))
		return;
	row = add_row(rows, name);
	field_set_number(row, "instance", number);
	field_set_number(row, "host", node);
	copy_status(row, &e->status);
	field_set_text(row, "state", STATE_STOPPING);
}

struct json_object *rows_of_instances(const struct layout *l, const char *only)
{
	struct json_object *rows = json_object_new_array();
	const struct entry *e = NULL;
	const struct function *f;
	unsigned int i;

	for (f = l->functions; f->name; f++) {
		if (only && strcmp(only, f->name))
			continue;
		if (!f->count)
			field_set_text(add_row(rows, f->name), "state", "stopped");
		for (i = 0; i < f->count; i++)
			add_instance(rows, l, &f->instances[i]);
	}
	while ((e = model_next(l->model, KEY_STATE, e)))
		add_if_leftover(rows, l, e, only);
	return rows;
}

struct json_object *rows_of_functions(const struct layout *l)
{
	struct json_object *rows = json_object_new_array(), *row;
	const struct function *f;
	unsigned int i, running;

	for (f = l->functions; f->name; f++) {
		for (i = 0, running = 0; i < f->count; i++)
			running += instance_is_running(&f->instances[i]);
		row = add_row(rows, f->name);
		field_set_number(row, "count", f->count);
		field_set_number(row, "running", running);
	}
	return rows;
}

struct json_object *rows_of_alerts(const struct model *m, const char *only)
{
	struct json_object *rows = json_object_new_array();
	const struct entry *e = NULL;
	const char *name;

	while ((e = model_next(m, KEY_ALERT, e))) {
		name = e->key + strlen(KEY_ALERT);
		if (!only || !strcmp(only, name))
			field_set_text(add_row(rows, name), "text", e->alert.text);
	}
	return rows;
}

struct json_object *rows_of_hosts(const struct layout *l)
{
	struct json_object *rows = json_object_new_array(), *row;
	const struct host *h;

	for (h = l->hosts; h < l->hosts + l->host_count; h++) {
		row = json_object_new_object();
		field_set_number(row, "host", h->node);
		field_set_text(row, "name", h->info->name);
		field_set_text(row, "role", h == l->hosts ? "supervisor" : "agent");
		field_set_number(row, "instances", h->load);
		field_set_number(row, "fence_ms", h->info->fence);
		json_object_array_add(rows, row);
	}
	return rows;
}
