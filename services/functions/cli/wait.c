// SPDX-License-Identifier: GPL-2.0-or-later
/* Waiting for functions to reach their desired state */
#include "common/util/signals.h"
#include "scheduler/scheduler.h"
#include "cli.h"

#define STATUS_PENDING	-1	/* in addition to enum exit_status */
#define POLL_US		50000

/* A broken instance that is about to move may still become steady. */
static char *find_failure(const struct layout *l, const struct function *f)
{
	char *text = alerts_check_update(f);
	unsigned int i;

	for (i = 0; i < f->count && !text; i++)
		if (!relocate_is_imminent(l, &f->instances[i]))
			text = alerts_check_instance(&f->instances[i]);
	return text;
}

/* An alert alone is not an error here: it may predate the update that is being waited for. */
static int check_function(const struct layout *l, const struct function *f)
{
	g_autofree char *failure = find_failure(l, f);
	const struct instance *in;
	int status = STATUS_OK;

	if (failure)
		return log_err("function \"%s\": %s", f->name, failure);
	for (in = f->instances; in < f->instances + f->count; in++) {
		if (!in->host && model_entry(l->model, KEY_ALERT "%s", f->name) &&
		    layout_unplaceable_reason(l, in))
			return log_err("function \"%s\": cannot place instance %u: %s", f->name,
				       in->number, layout_unplaceable_reason(l, in));
		if (!instance_is_steady(in) || layout_must_replace(l, in) ||
		    function_is_unproven(f))
			status = STATUS_PENDING;
	}
	return status;
}

static bool any_stopping(const struct layout *l, const char *only)
{
	struct json_object *rows = rows_of_instances(l, only), *row;
	bool found = false;
	size_t i;

	for (i = 0; (row = json_object_array_get_idx(rows, i)); i++)
		found |= !strcmp(field_text(row, "state"), STATE_STOPPING);
	json_object_put(rows);
	return found;
}

static int check_all(const struct session *s)
{
	int status = model_entry(&s->model, KEY_REBALANCE) ? STATUS_PENDING : STATUS_OK;
	struct layout *l = layout_new(&s->model, NULL);
	const struct function *f;

	for (f = l->functions; f->name && status != STATUS_FAILED; f++)
		if (!s->function || !strcmp(s->function, f->name))
			status = check_function(l, f) ?: status;
	if (!status && any_stopping(l, s->function))
		status = STATUS_PENDING;
	layout_free(l);
	return status;
}

int wait_until_steady(struct session *s)
{
	int status;
	__s64 ret;

	while ((status = check_all(s)) == STATUS_PENDING) {
		if (!stop_ms_left(s->deadline))
			return log_err("%s; see \"ringctl run %s show\"",
				       "timed out waiting for the instances", s->ring);
		g_usleep(POLL_US);
		ret = dmring_table_wait(s->model.table, dmring_txn_version(s->model.snapshot),
					stop_ms_left(s->deadline));
		if (ret > 0)
			ret = model_update(&s->model);
		if (ret && ret != -ETIMEDOUT && ret != -ESTALE)
			return session_error(s, ret);
	}
	return status;
}
