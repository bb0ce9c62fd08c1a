/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: SHA-256 */
#ifndef DMRING_CACHE_SHA256_H
#define DMRING_CACHE_SHA256_H

#include <stddef.h>
#include <linux/types.h>

#define SHA256_HEX_LEN	64

/* Store the hash in lowercase hexadecimal digits, without a NUL. */
void dmring_sha256_hex(const __u8 *data, size_t len, char hex[SHA256_HEX_LEN]);

#endif /* DMRING_CACHE_SHA256_H */
