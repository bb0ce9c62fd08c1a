/* SPDX-License-Identifier: GPL-2.0-only */
/* The pre-shared keys of the rings with "encrypt tls" */
#ifndef HOST_SHIM_TLS_KEYS_H
#define HOST_SHIM_TLS_KEYS_H

#include <linux/dmring_netlink.h>

#include "list.h"

#define TLS_IDENTITY_SIZE	32	/* hexadecimal digits */

struct tls_key {
	char identity[TLS_IDENTITY_SIZE + 1];	/* names the key in the handshake; not secret */
	u8 secret[DMRING_KEY_SIZE];
};

/* The keys of one ring. All zeros is an empty keyring. */
struct dmring_tls_keyring {
	struct list_head node;	/* among all keyrings, unless @count is 0 */
	const char *ring;
	unsigned int count;
	struct tls_key key[DMRING_KEYS_MAX];
};

/* Derives the keys from @count link keys. @keyring and @ring are in use until @count is 0. */
void tls_keys_set(struct dmring_tls_keyring *keyring, const char *ring,
		  const u8 link_keys[][DMRING_KEY_SIZE], unsigned int count);

/* These return NULL if there is no such key. A key is valid until the next tls_keys_set(). */
const struct tls_key *tls_keys_first(const char *ring);
const struct tls_key *tls_keys_find(const char *ring, const void *identity, size_t len);

#endif /* HOST_SHIM_TLS_KEYS_H */
