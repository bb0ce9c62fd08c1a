// SPDX-License-Identifier: GPL-2.0-or-later
/* The previous definition of a function, to which "ringctl run RING rollback" returns */
#include "operations.h"

/* A "restart" is not a new definition, so its generation does not count. @r may be NULL. */
static const char *hash_of(const struct revision *r, char to[JSON_HASH_SIZE])
{
	struct json_object *json;

	if (!r)
		return "";

	json = revision_without_generation(r);
	json_hash(json, to);
	json_object_put(json);
	return to;
}

/* Returns the entry of the existing function @name, if it belongs to the current definition. */
static const struct previous *find(const struct model *m, const char *name)
{
	const struct revision *current = model_revision(m, name, model_function(m, name)->revision);
	const struct entry *e = model_entry(m, KEY_PREVIOUS "%s", name);
	char hash[JSON_HASH_SIZE];

	if (!e || !e->previous.definition || strcmp(e->previous.successor, hash_of(current, hash)))
		return NULL;

	return &e->previous;
}

/* Returns a new object with the settings that a user chooses. */
static struct json_object *encode_settings(const struct function_spec *spec)
{
	const struct function_spec settings = {
		.count = spec->count, .hosts = spec->hosts, .alert = spec->alert,
	};

	return record_encode(schema_function, &settings);
}

static bool is_current(const struct definition *d, const struct model *m)
{
	const struct function_spec *old = model_function(m, d->name);
	struct json_object *a = encode_settings(old), *b = encode_settings(&d->function);
	bool same = json_object_equal(a, b);

	json_object_put(a);
	json_object_put(b);
	return same && revision_is_same(model_revision(m, d->name, old->revision), &d->revision);
}

/* Returns a reference for previous.definition. A definition that has never worked is skipped. */
static struct json_object *choose(const struct model *m, const char *name)
{
	const struct function_spec *spec = model_function(m, name);
	const struct revision *target = model_target(m, name);
	const struct previous *earlier = find(m, name);
	struct json_object *pair;

	if (earlier && !revision_is_same(model_revision(m, name, spec->revision),
					 model_revision(m, name, spec->stable)))
		return json_object_get(earlier->definition);

	pair = json_object_new_array();
	json_object_array_add(pair, encode_settings(spec));
	json_object_array_add(pair, json_copy(target ? target->json : NULL));
	return pair;
}

void previous_store(const struct definition *d, struct batch *b)
{
	char hash[JSON_HASH_SIZE];
	struct previous previous = { .successor = hash_of(&d->revision, hash) };

	if (!model_function(b->model, d->name)) {
		batch_put(b, NULL, KEY_PREVIOUS "%s", d->name);
		return;
	}
	if (is_current(d, b->model))
		return;

	previous.definition = choose(b->model, d->name);
	batch_put(b, record_encode(schema_previous, &previous), KEY_PREVIOUS "%s", d->name);
	json_object_put(previous.definition);
}

static struct json_object *copy_part(const struct previous *p, size_t index)
{
	struct json_object *part = json_object_array_get_idx(p->definition, index);

	return json_copy(json_object_is_type(part, json_type_object) ? part : NULL);
}

bool previous_load(struct definition *d, const struct model *m)
{
	const struct previous *p = find(m, d->name);
	char hash[JSON_HASH_SIZE];

	if (!p)
		return false;

	record_decode(schema_function, &d->function, copy_part(p, 0));
	record_decode(schema_revision, &d->revision, copy_part(p, 1));
	d->function.revision = json_hash(d->revision.json, hash);
	d->function.stopped = model_function(m, d->name)->stopped;
	record_refresh(schema_function, &d->function);

	if (*d->revision.address && prefix_parse(&d->address, d->revision.address))
		return false;

	return d->revision.command && !is_current(d, m);
}

/* Another function may have taken the address meanwhile. A function never loses its "user". */
static bool may_replace(const struct revision *old, const struct revision *current)
{
	return current && old->command && !revision_is_same(old, current) &&
	       !strcmp(old->address, current->address) && (*old->user || !*current->user);
}

bool previous_reinstate(const char *name, const char *reason, struct batch *b)
{
	struct function_spec spec = *model_function(b->model, name);
	const struct previous *p = find(b->model, name);
	char hash[JSON_HASH_SIZE];
	struct revision old;

	if (!p)
		return false;

	record_decode(schema_revision, &old, copy_part(p, 1));
	if (!may_replace(&old, model_revision(b->model, name, spec.revision)) ||
	    !batch_has_room(b, strlen(json_text(old.json)))) {
		json_object_put(old.json);
		return false;
	}

	spec.stable = json_hash(old.json, hash);
	spec.halted = reason;
	batch_put(b, old.json, KEY_REVISION "%s/%s", name, hash);
	batch_swap_function(b, name, &spec);
	return true;
}
