// SPDX-License-Identifier: GPL-2.0-or-later
/* A growing array of table entries that owns their keys and values */
#include <string.h>
#include <sys/param.h>

#include "common/util/alloc.h"
#include "table-json.h"

void entries_add(struct entries *list, const struct dmring_entry *e)
{
	char *bytes = must_alloc(e->key_len + e->len + 2);
	struct dmring_entry copy = *e;

	if (powerof2(list->count))
		list->at = reallocarray(list->at, 2 * list->count + 1, sizeof(*e));
	if (!list->at)
		exit(log_err("cannot list the table's entries: out of memory"));
	copy.key = memcpy(bytes, e->key, e->key_len);
	if (e->value)
		copy.value = memcpy(bytes + e->key_len + 1, e->value, e->len);
	list->at[list->count++] = copy;
}

int entries_collect(const struct dmring_entry *e, void *list)
{
	entries_add(list, e);
	return 0;
}

static int compare(const void *left, const void *right)
{
	const struct dmring_entry *a = left, *b = right;

	return memcmp(a->key, b->key, MIN(a->key_len, b->key_len)) ?:
	       (int)a->key_len - (int)b->key_len;
}

const struct dmring_entry *entries_sort(struct entries *list)
{
	size_t i;

	if (list->count)
		qsort(list->at, list->count, sizeof(*list->at), compare);
	for (i = 1; i < list->count; i++)
		if (!compare(&list->at[i - 1], &list->at[i]))
			return &list->at[i];
	return NULL;
}

const struct dmring_entry *entries_find(const struct entries *list, const struct dmring_entry *e)
{
	return list->count ? bsearch(e, list->at, list->count, sizeof(*e), compare) : NULL;
}

void entries_free(struct entries *list)
{
	while (list->count)
		free((char *)list->at[--list->count].key);
	free(list->at);
}
