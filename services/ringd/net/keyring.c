// SPDX-License-Identifier: GPL-2.0-or-later
/* Loading and rotation of a ring's keys */
#include <errno.h>
#include <string.h>

#include <sodium.h>

#include "key.h"

/* The index of @secret, or -1 */
static int find(const struct keyring *k, const __u8 secret[KEY_SIZE])
{
	int i;

	for (i = 0; i < KEYS_MAX; i++)
		if (k->has[i] && !sodium_memcmp(k->of[i].secret, secret, KEY_SIZE))
			return i;
	return -1;
}

/* A known key keeps its index. A new key gets the index that the other key does not use. */
static unsigned int index_for(const struct keyring *was, const struct key_file *f, unsigned int i)
{
	int known = find(was, f->key[i]), other = f->count > 1 ? find(was, f->key[!i]) : -1;

	if (known >= 0)
		return known;
	return other >= 0 ? !other : i;
}

static int open_keys(struct keyring *k, const struct keyring *was, const struct key_file *f,
		     const char *ring, char *errbuf)
{
	unsigned int i, at;
	int err = 0;

	k->own = index_for(was, f, 0);
	for (i = 0; i < f->count && !err; i++) {
		at = index_for(was, f, i);
		err = key_open(&k->of[at], ring, f->key[i], errbuf);
		k->has[at] = true;
	}
	return err;
}

int keyring_set(struct keyring *k, const char *ring, const struct key_file *f, char *errbuf)
{
	struct keyring is;
	int err;

	memset(&is, 0, sizeof(is));
	if (f) {
		err = open_keys(&is, k, f, ring, errbuf);
	} else {
		err = key_open(&is.of[0], ring, NULL, errbuf);
		is.has[0] = true;
	}
	if (!err) {
		err = !!memcmp(k, &is, sizeof(is));
		*k = is;
	}
	keyring_close(&is);
	return err;
}

void keyring_close(struct keyring *k)
{
	sodium_memzero(k, sizeof(*k));
}

int keyring_decrypt(const struct keyring *k, void *buf, size_t len, unsigned int *which)
{
	for (*which = 0; *which < KEYS_MAX; ++*which)
		if (k->has[*which] && key_verify(&k->of[*which], buf, len))
			return key_decrypt(&k->of[*which], buf, len);
	return -EBADMSG;
}
