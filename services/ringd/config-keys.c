// SPDX-License-Identifier: GPL-2.0-or-later
/* The key files of a configuration, kept in memory so that the event loop reads none */
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "common/util/alloc.h"
#include "common/util/files.h"
#include "registry.h"

struct config_key *config_key_new(const char *path)
{
	struct config_key *k = must_alloc(sizeof(*k) + strlen(path) + 1);

	strcpy(k->path, path);
	return k;
}

void config_key_read(struct config_key *k)
{
	k->err = key_file_read(&k->file, k->path, k->why);
}

struct config_key *config_keys_find(struct config_key *list, const char *path)
{
	while (list && (!path || strcmp(list->path, path)))
		list = list->next;
	return list;
}

struct config_key *config_keys_read(const struct conf *f)
{
	struct config_key *list = NULL, *k;
	const struct conf_ring *ring;

	for (ring = f->first; ring; ring = ring->next) {
		if (!ring->key || config_keys_find(list, ring->key))
			continue;

		k = config_key_new(ring->key);
		config_key_read(k);
		k->next = list;
		list = k;
	}
	return list;
}

void config_keys_retry(struct config_key *list, const struct config_key *again)
{
	struct config_key *k = config_keys_find(list, again->path);

	if (!k || !k->err)
		return;

	k->err = again->err;
	k->file = again->file;
	strcpy(k->why, again->why);
}

void config_keys_free(struct config_key *list)
{
	struct config_key *k;

	while ((k = list)) {
		list = k->next;
		sodium_memzero(&k->file, sizeof(k->file));
		free(k);
	}
}

int config_keys_check(const struct conf *f)
{
	const struct conf_ring *ring;
	char why[ERRMSG_SIZE];

	/* ringd.service makes all files read-only, but only for ringd. */
	if (sd_notify_is_service())
		return STATUS_OK;

	for (ring = f->first; ring; ring = ring->next)
		if (ring->key && path_is_read_only(ring->key) && key_file_check(ring->key, why))
			return log_ring(ring->name, "%s", why);
	return STATUS_OK;
}
