/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Redis's patterns: "*", "?", "[a-z]", "[^a]" and "\" */
#ifndef RINGAPP_REDIS_GLOB_H
#define RINGAPP_REDIS_GLOB_H

#include <stdbool.h>
#include <stddef.h>

/* Both may have any bytes. The time is at most the product of their lengths. */
bool glob_matches(const char *pattern, size_t pattern_len, const char *name, size_t len);

/* The number of bytes at the start of @pattern that every match starts with */
size_t glob_prefix_len(const char *pattern, size_t len);

#endif /* RINGAPP_REDIS_GLOB_H */
