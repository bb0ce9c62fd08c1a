// SPDX-License-Identifier: GPL-2.0-or-later
/* Detection of lasting faults, which are stored as alerts in the table */
#include "operations.h"

struct pending_fault {
	char name[DMRING_NAME_SIZE];
	double since;
};

/* One alerts_update(): the faults that are still present move from @previous to @current. */
struct pass {
	struct batch *batch;
	GTree *previous;
	GTree *current;
	double time;
};

static char *find_conf_error(const struct layout *l)
{
	const struct host *h;

	for (h = l->hosts; h < l->hosts + l->host_count; h++)
		if (h->info && *h->info->files_error)
			return g_strdup_printf("not applied: host %u: %s", h->node,
					       h->info->files_error);
	return NULL;
}

static char *find_conf_mismatch(const struct layout *l)
{
	const struct host *h, *first = NULL;

	for (h = l->hosts; h < l->hosts + l->host_count; h++) {
		if (!h->info)
			continue;
		first = first ?: h;
		if (strcmp(first->info->files, h->info->files))
			return g_strdup_printf("not applied: hosts %u and %u have different files",
					       first->node, h->node);
	}
	return NULL;
}

char *alerts_check_conf_dir(const struct layout *l)
{
	return find_conf_error(l) ?: find_conf_mismatch(l);
}

char *alerts_check_update(const struct function *f)
{
	unsigned int i, left = 0;

	if (!f->count || !*f->spec->halted)
		return NULL;
	for (i = 0; i < f->count; i++)
		left += f->instances[i].host && instance_is_outdated(&f->instances[i]);
	if (!left)
		return g_strconcat("update rolled back: ", f->spec->halted, NULL);
	return g_strdup_printf("update rolled back: %s; %u of %u instances %s", f->spec->halted,
			       left, f->count, "still have the rejected revision");
}

char *alerts_check_instance(const struct instance *in)
{
	if (!instance_is_broken(in) || instance_is_outdated(in))
		return NULL;
	return layout_describe_failure(in);
}

static char *find_broken(const struct function *f)
{
	char *text = NULL;
	unsigned int i;

	for (i = 0; i < f->count && !text; i++)
		text = alerts_check_instance(&f->instances[i]);
	return text;
}

static char *find_flapping(const struct function *f)
{
	g_autofree char *failure = NULL;
	const struct instance *in;

	for (in = f->instances; in < f->instances + f->count && !failure; in++)
		if (in->status && in->status->flaps)
			failure = layout_describe_failure(in);
	return failure ? g_strconcat(failure, "; it keeps failing after it recovers", NULL) : NULL;
}

/* The function works again, but the move must not hide the fault of the host. */
static char *find_moved(const struct layout *l, const struct function *f)
{
	char *text = NULL;
	unsigned int i;

	for (i = 0; i < f->count && !text; i++)
		text = layout_describe_move(l, &f->instances[i]);
	return text;
}

static char *find_unplaced(const struct function *f)
{
	unsigned int i, n = 0;

	for (i = 0; i < f->count; i++)
		n += !f->instances[i].host;
	return n ? g_strdup_printf("no host available for %u of %u instances", n, f->count) : NULL;
}

/* Returns @text if the grace period is over or the alert is already raised; otherwise frees it. */
static char *debounce(struct pass *p, const char *name, char *text)
{
	struct pending_fault *old = p->previous ? g_tree_lookup(p->previous, name) : NULL, *fault;

	if (!text)
		return NULL;
	fault = g_new(struct pending_fault, 1);
	g_strlcpy(fault->name, name, sizeof(fault->name));
	fault->since = old ? old->since : p->time;
	g_tree_replace(p->current, fault->name, fault);
	if (p->time - fault->since < GRACE_PERIOD_S &&
	    !model_entry(p->batch->model, KEY_ALERT "%s", name))
		g_clear_pointer(&text, g_free);
	return text;
}

/* Frees @text. NULL clears the alert. */
static void set_alert(struct batch *b, const char *name, char *text)
{
	const struct function_spec *spec = model_function(b->model, name);
	const struct alert alert = { .text = text, .command = spec ? spec->alert : "" };

	batch_put(b, text ? record_encode(schema_alert, &alert) : NULL, KEY_ALERT "%s", name);
	g_free(text);
}

void alerts_update(struct alerts *a, const struct layout *l, struct batch *b, double time)
{
	struct pass p = { b, a->pending, model_tree_new(g_free), time };
	const struct entry *e = NULL;
	const struct function *f;
	const char *name;

	set_alert(b, ALERT_CONF_DIR,
		  find_conf_error(l) ?: debounce(&p, ALERT_CONF_DIR, find_conf_mismatch(l)));
	for (f = l->functions; f->name; f++)
		set_alert(b, f->name, alerts_check_update(f) ?: find_broken(f) ?:
			  debounce(&p, f->name, find_unplaced(f)) ?: find_moved(l, f) ?:
			  find_flapping(f));
	while ((e = model_next(l->model, KEY_ALERT, e))) {
		name = e->key + strlen(KEY_ALERT);
		if (strcmp(name, ALERT_CONF_DIR) && !layout_find(l, name))
			set_alert(b, name, NULL);
	}
	alerts_reset(a);
	a->pending = p.current;
}

void alerts_reset(struct alerts *a)
{
	g_clear_pointer(&a->pending, g_tree_unref);
}
