// SPDX-License-Identifier: GPL-2.0-or-later
/* Batches of table writes, each limited to one message */
#include <stdio.h>

#include "model.h"

#define BATCH_FULL	14000	/* bytes; the last write may exceed this by one definition */
#define WRITE_OVERHEAD	20	/* bytes for a write and its condition, without the key */
#define ROOM_MARGIN	1000	/* bytes for the keys and the overhead of a few writes */

int batch_begin(struct batch *b, struct model *m)
{
	int err;

	*b = (struct batch){ .model = m };
	err = dmring_table_begin(m->table, &b->txn) ?: model_update(m);
	if (err)
		g_clear_pointer(&b->txn, dmring_table_abort);
	return err;
}

static int stop_at_first(const struct dmring_entry *e, void *arg)
{
	return 1;
}

void batch_depend(struct batch *b, const char *prefix)
{
	dmring_txn_each(b->txn, prefix, strlen(prefix), stop_at_first, NULL);
}

bool batch_has_room(const struct batch *b, size_t bytes)
{
	return b->bytes + bytes + ROOM_MARGIN < BATCH_FULL;
}

static void write_entry(struct batch *b, enum write_mode mode, const char *key,
			struct json_object *value)
{
	const struct entry *old = g_tree_lookup(b->model->entries, key);
	const char *text;

	if (b->bytes >= BATCH_FULL || json_object_equal(old ? old->value : NULL, value))
		return;
	text = json_text(value);
	if (mode == WRITE_SWAP)
		dmring_txn_expect(b->txn, key, strlen(key),
				  old ? old->version : DMRING_TABLE_ABSENT);
	if (value)
		dmring_txn_put(b->txn, key, strlen(key), text, strlen(text),
			       mode == WRITE_LEASE ? DMRING_TABLE_LEASE : 0);
	else
		dmring_txn_del(b->txn, key, strlen(key));
	b->bytes += WRITE_OVERHEAD + 2 * strlen(key) + strlen(text);
}

void batch_write(struct batch *b, enum write_mode mode, struct json_object *value,
		 const char *fmt, ...)
{
	char key[KEY_SIZE];
	va_list args;

	va_start(args, fmt);
	vsnprintf(key, sizeof(key), fmt, args);
	va_end(args);
	write_entry(b, mode, key, value);
	json_object_put(value);
}

void batch_swap_function(struct batch *b, const char *name, const struct function_spec *spec)
{
	batch_swap(b, record_encode(schema_function, spec), KEY_FUNCTION "%s", name);
}

/* Each agent of release 1.4 keeps lowering the number. Raising it again would never end. */
void batch_init_format(struct batch *b)
{
	const struct table_format format = { .version = FORMAT_NEWEST };

	if (!model_entry(b->model, KEY_FORMAT))
		batch_swap(b, record_encode(schema_format, &format), KEY_FORMAT);
}
