/* SPDX-License-Identifier: GPL-2.0-only */
/* Random numbers and hash functions */
#ifndef HOST_SHIM_CRYPTO_H
#define HOST_SHIM_CRYPTO_H

#include "base.h"

#define BLAKE2S_KEY_SIZE	32
#define BLAKE2S_HASH_SIZE	32

typedef struct { u64 key[2]; } siphash_key_t;

/* Call this first. Returns STATUS_OK, or logs an error. */
int crypto_init(void);

void get_random_bytes(void *to, size_t len);
#define get_random_u64()	({ u64 _value; get_random_bytes(&_value, sizeof(_value)); _value; })
u32 get_random_u32(void);

/* Hosts compare the results of these two, so they must equal the kernel's. */
u64 siphash(const void *data, size_t len, const siphash_key_t *key);
u64 siphash_1u32(u32 value, const siphash_key_t *key);
void blake2s(const u8 *key, size_t key_len, const u8 *in, size_t in_len, u8 *out, size_t out_len);

int crypto_memneq(const void *a, const void *b, size_t size);

/* See kmod/compat/tls.h. */
#define dmring_mac_obstacle	blake2s_obstacle
const char *blake2s_obstacle(void);

/* This is SipHash with a secret key, so clients cannot choose names that collide. */
u32 jhash(const void *data, u32 len, u32 seed);

#endif /* HOST_SHIM_CRYPTO_H */
