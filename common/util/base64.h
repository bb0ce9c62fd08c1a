/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Base64 for payloads. Secrets need libsodium's encoder, which takes constant time. */
#ifndef COMMON_UTIL_BASE64_H
#define COMMON_UTIL_BASE64_H

#include <stddef.h>

/* The size of the text for @len bytes, with its NUL */
#define BASE64_SIZE(len)	(((len) + 2) / 3 * 4 + 1)

/* Writes @bytes with '+', '/' and padding. Returns the address of the terminating NUL. */
char *base64_encode(char *to, const void *bytes, size_t len);

#endif /* COMMON_UTIL_BASE64_H */
