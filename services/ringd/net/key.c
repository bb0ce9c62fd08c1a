// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Key derivation and datagram encryption. Each key is the BLAKE2b hash of its owner, keyed with the
 * ring's secret and personalised with the key's purpose.
 */
#include <assert.h>
#include <errno.h>
#include <string.h>

#include <sodium.h>

#include "common/util/log.h"
#include "key.h"

#define NO_NODE		0	/* owner of the keys that all hosts share */
#define PREFIX_SIZE	5	/* bytes of an address after 0xfd */

#define NONCE_SIZE	crypto_aead_xchacha20poly1305_ietf_NPUBBYTES
#define TAG_SIZE	crypto_aead_xchacha20poly1305_ietf_ABYTES

static_assert(NONCE_SIZE + TAG_SIZE == KEY_OVERHEAD, "overhead must match key.h");

/* Each purpose includes the version of the derivation. */
static const char for_private[] = "dmring 1 private";
static const char for_preshared[] = "dmring 1 shared";
static const char for_addresses[] = "dmring 1 address";
static const char for_datagrams[] = "dmring 1 seal";
static const char for_links[] = "dmring 1 link";

/* Name length, name, little-endian node ID */
static size_t put_owner(__u8 *to, const char *ring, __u32 node)
{
	size_t len = strlen(ring), i;

	*to++ = len;
	memcpy(to, ring, len);
	for (i = 0; i < sizeof(node); i++)
		to[len + i] = node >> 8 * i;
	return 1 + len + sizeof(node);
}

static void derive(const struct ring_key *k, const char *purpose, __u32 node, __u8 to[KEY_SIZE])
{
	static const __u8 no_salt[crypto_generichash_blake2b_SALTBYTES];
	__u8 personal[crypto_generichash_blake2b_PERSONALBYTES] = { 0 };
	__u8 owner[1 + DMRING_NAME_SIZE + sizeof(node)];
	size_t len = put_owner(owner, k->ring, node);

	memcpy(personal, purpose, strnlen(purpose, sizeof(personal)));
	crypto_generichash_blake2b_salt_personal(to, KEY_SIZE, owner, len,
						 k->has_secret ? k->secret : NULL,
						 k->has_secret ? KEY_SIZE : 0, no_salt, personal);
}

int key_open(struct ring_key *k, const char *ring, const __u8 secret[KEY_SIZE], char *errbuf)
{
	memset(k, 0, sizeof(*k));
	if (sodium_init() < 0)
		return errmsg_set(errbuf, -EIO, "cannot initialise libsodium: no random source");
	if (!*ring || strlen(ring) >= sizeof(k->ring))
		return errmsg_set(errbuf, -EINVAL, "invalid ring name: must be 1 to %u bytes long",
				  DMRING_NAME_SIZE - 1);
	strcpy(k->ring, ring);
	if (secret)
		memcpy(k->secret, secret, KEY_SIZE);
	k->has_secret = secret;
	k->id = secret ? key_file_id(secret) : 0;
	derive(k, for_datagrams, NO_NODE, k->datagram);
	return 0;
}

/* WireGuard stores private keys clamped. It would treat an unclamped key as new on every update. */
void key_private(const struct ring_key *k, __u32 node, __u8 to[KEY_SIZE])
{
	derive(k, for_private, node, to);
	to[0] &= 248;
	to[31] = (to[31] & 127) | 64;
}

void key_public(const struct ring_key *k, __u32 node, __u8 to[KEY_SIZE])
{
	__u8 private[KEY_SIZE];

	key_private(k, node, private);
	crypto_scalarmult_base(to, private);
	sodium_memzero(private, sizeof(private));
}

void key_preshared(const struct ring_key *k, __u8 to[KEY_SIZE])
{
	derive(k, for_preshared, NO_NODE, to);
}

void key_link(const struct ring_key *k, __u8 to[KEY_SIZE])
{
	derive(k, for_links, NO_NODE, to);
}

void key_addr(const struct ring_key *k, __u32 node, struct in6_addr *to)
{
	struct ring_key open = { .has_secret = false };
	__u8 bits[KEY_SIZE];

	memcpy(open.ring, k->ring, sizeof(open.ring));
	derive(&open, for_addresses, NO_NODE, bits);
	memset(to, 0, sizeof(*to));
	to->s6_addr[0] = 0xfd;
	memcpy(to->s6_addr + 1, bits, PREFIX_SIZE);
	to->s6_addr32[3] = htonl(node);
}

/* The nonce goes at the end, so the payload need not move. */
int key_encrypt(const struct ring_key *k, void *buf, size_t len, size_t size)
{
	__u8 *nonce = (__u8 *)buf + len + TAG_SIZE;

	if (size < KEY_OVERHEAD || len > size - KEY_OVERHEAD)
		return -EMSGSIZE;
	randombytes_buf(nonce, NONCE_SIZE);
	crypto_aead_xchacha20poly1305_ietf_encrypt(buf, NULL, buf, len, NULL, 0, NULL, nonce,
						   k->datagram);
	return len + KEY_OVERHEAD;
}

/* @to: NULL to verify only */
static bool decrypt(const struct ring_key *k, __u8 *to, const __u8 *buf, size_t len)
{
	return len >= KEY_OVERHEAD &&
	       !crypto_aead_xchacha20poly1305_ietf_decrypt(to, NULL, NULL, buf, len - NONCE_SIZE,
							   NULL, 0, buf + len - NONCE_SIZE,
							   k->datagram);
}

int key_decrypt(const struct ring_key *k, void *buf, size_t len)
{
	return decrypt(k, buf, buf, len) ? (int)(len - KEY_OVERHEAD) : -EBADMSG;
}

bool key_verify(const struct ring_key *k, const void *buf, size_t len)
{
	return decrypt(k, NULL, buf, len);
}
