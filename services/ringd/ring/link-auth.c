// SPDX-License-Identifier: GPL-2.0-or-later
/* Passing a ring's link keys to the kernel */
#include <assert.h>

#include <sodium.h>

#include "ring.h"

static_assert(KEY_SIZE == DMRING_KEY_SIZE && KEYS_MAX == DMRING_KEYS_MAX, "keys must fit");

int link_auth_sync(struct managed_ring *mr)
{
	const struct keyring *ring = &mr->secure->keys;
	u8 keys[KEYS_MAX][KEY_SIZE];
	unsigned int count = 0;
	int err;

	if (!mr->auth_stale)
		return 0;

	if (keyring_own(ring)->has_secret)
		key_link(keyring_own(ring), keys[count++]);
	if (ring->has[!ring->own])
		key_link(&ring->of[!ring->own], keys[count++]);

	err = kernel_auth_set(&mr->daemon->kernel, mr->name, keys[0], count);
	sodium_memzero(keys, sizeof(keys));
	mr->auth_stale = err;
	return err;
}
