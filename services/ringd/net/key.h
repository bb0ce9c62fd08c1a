/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Derivation of a ring's keys from its shared secret, and datagram encryption (AEAD)
 *
 * The derivation is a stable format: every version must derive the same keys.
 */
#ifndef RINGD_NET_KEY_H
#define RINGD_NET_KEY_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>

#include <linux/dmring.h>
#include <linux/types.h>

#include "common/util/key-file.h"

#define KEY_OVERHEAD	40	/* bytes that encryption adds to a datagram */

/**
 * struct ring_key - the input for deriving a ring's keys
 * @ring: ring name
 * @has_secret: false for a ring without a key
 * @secret: the secret from the key file
 * @id: its key ID, or 0 without a secret
 * @datagram: the derived key for datagrams
 */
struct ring_key {
	char ring[DMRING_NAME_SIZE];
	bool has_secret;
	__u8 secret[KEY_SIZE];
	__u32 id;
	__u8 datagram[KEY_SIZE];
};

/*
 * Initialises the keys of @ring from @secret. With a NULL @secret, the datagram key depends only on
 * the ring name and gives no protection. Returns 0, or a negative errno with a message in @errbuf.
 */
int key_open(struct ring_key *k, const char *ring, const __u8 secret[KEY_SIZE], char *errbuf);

/* WireGuard keys. The ring must have a secret. */
void key_private(const struct ring_key *k, __u32 node, __u8 to[KEY_SIZE]);
void key_public(const struct ring_key *k, __u32 node, __u8 to[KEY_SIZE]);
void key_preshared(const struct ring_key *k, __u8 to[KEY_SIZE]);

/* The key with which the kernel authenticates links. The ring must have a secret. */
void key_link(const struct ring_key *k, __u8 to[KEY_SIZE]);

/*
 * A host's address inside the tunnel: 40 bits identify the ring, and the last 32 are the node ID.
 * The address does not depend on the secret, so connections survive a key rotation.
 */
void key_addr(const struct ring_key *k, __u32 node, struct in6_addr *to);

/*
 * Encrypts @len bytes in place, in a buffer of @size bytes. Returns the new length, or -EMSGSIZE.
 * This gives no replay protection: the content must provide it.
 */
int key_encrypt(const struct ring_key *k, void *buf, size_t len, size_t size);

/* Decrypts in place. Returns the length, or -EBADMSG for a wrong key or a damaged datagram. */
int key_decrypt(const struct ring_key *k, void *buf, size_t len);

/* Would key_decrypt() succeed? Does not change @buf. */
bool key_verify(const struct ring_key *k, const void *buf, size_t len);

/*
 * keyring.c: The keys of a ring: one key, or two during a key rotation. This host sends with one of
 * them, and accepts both.
 */

/**
 * struct keyring - the keys from a key file; initially all zeros
 * @of: the keys; a key keeps its index as long as it is in the file
 * @has: which entries of @of are in use
 * @own: index of the key that this host sends with, the first in the file
 */
struct keyring {
	struct ring_key of[KEYS_MAX];
	bool has[KEYS_MAX];
	unsigned int own;
};

/*
 * Sets or replaces the keys with those of @f. NULL means a ring without a key. Returns 1 if
 * the keys changed, and 0 if not. On error, returns a negative errno with a message in @errbuf, and
 * leaves @k unchanged.
 */
int keyring_set(struct keyring *k, const char *ring, const struct key_file *f, char *errbuf);

/* Wipes the keys. */
void keyring_close(struct keyring *k);

static inline const struct ring_key *keyring_own(const struct keyring *k)
{
	return &k->of[k->own];
}

/* The key that this host only accepts, or its own if it has only one */
static inline const struct ring_key *keyring_other(const struct keyring *k)
{
	return &k->of[k->has[!k->own] ? !k->own : k->own];
}

/* Like key_decrypt(), with any of the keys. Sets @which to the index of the matching key. */
int keyring_decrypt(const struct keyring *k, void *buf, size_t len, unsigned int *which);

#endif /* RINGD_NET_KEY_H */
