// SPDX-License-Identifier: GPL-2.0-only
/*
 * The pre-shared keys of TLS. They are looked up by the ring's name, because a link through another
 * ring's listener uses the keys of that ring.
 */
#include <sodium.h>

#include "tls-keys.h"

#define KDF_CONTEXT	"dmr1 tls"

enum subkey { SUBKEY_SECRET = 1, SUBKEY_IDENTITY };

static LIST_HEAD(keyrings);	/* newest first: a deleted ring may outlast its name */

static void derive(struct tls_key *key, const u8 *link_key)
{
	u8 identity[TLS_IDENTITY_SIZE / 2];

	crypto_kdf_derive_from_key(key->secret, sizeof(key->secret), SUBKEY_SECRET, KDF_CONTEXT,
				   link_key);
	crypto_kdf_derive_from_key(identity, sizeof(identity), SUBKEY_IDENTITY, KDF_CONTEXT,
				   link_key);
	sodium_bin2hex(key->identity, sizeof(key->identity), identity, sizeof(identity));
}

void tls_keys_set(struct dmring_tls_keyring *keyring, const char *ring,
		  const u8 link_keys[][DMRING_KEY_SIZE], unsigned int count)
{
	unsigned int i;

	if (keyring->count)
		list_del(&keyring->node);
	sodium_memzero(keyring, sizeof(*keyring));
	if (!count)
		return;

	keyring->ring = ring;
	keyring->count = count;
	for (i = 0; i < count; i++)
		derive(&keyring->key[i], link_keys[i]);
	list_add(&keyring->node, &keyrings);
}

static const struct dmring_tls_keyring *find_keyring(const char *ring)
{
	const struct dmring_tls_keyring *keyring;

	list_for_each_entry(keyring, &keyrings, node)
		if (!strcmp(keyring->ring, ring))
			return keyring;
	return NULL;
}

const struct tls_key *tls_keys_first(const char *ring)
{
	const struct dmring_tls_keyring *keyring = find_keyring(ring);

	return keyring ? &keyring->key[0] : NULL;
}

const struct tls_key *tls_keys_find(const char *ring, const void *identity, size_t len)
{
	const struct dmring_tls_keyring *keyring = find_keyring(ring);
	unsigned int i;

	if (!keyring || len != TLS_IDENTITY_SIZE)
		return NULL;

	for (i = 0; i < keyring->count; i++)
		if (!memcmp(keyring->key[i].identity, identity, len))
			return &keyring->key[i];
	return NULL;
}
