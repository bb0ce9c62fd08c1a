/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: the tag of a key, which is the form that entries and invalidations have */
#ifndef DMRING_CACHE_TAG_H
#define DMRING_CACHE_TAG_H

#include <dmring_cache.h>

#include "sha256.h"

/* @data points into the key or to @digest. An invalidation with the empty tag is for all keys. */
struct tag {
	const char *data;
	size_t len;
	char digest[SHA256_HEX_LEN];
};

/* Senders in C may include the NUL of a string. */
static inline void make_tag(struct tag *tag, const char *key, size_t len)
{
	while (len && !key[len - 1])
		len--;

	tag->data = len ? key : "";
	tag->len = len;
	if (len <= DMRING_CACHE_KEY_MAX)
		return;

	dmring_sha256_hex((const __u8 *)key, len, tag->digest);
	tag->data = tag->digest;
	tag->len = sizeof(tag->digest);
}

#endif /* DMRING_CACHE_TAG_H */
