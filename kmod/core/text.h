/* SPDX-License-Identifier: GPL-2.0-only */
/* User-visible text: ring names and error messages. */
#ifndef _DMRING_CORE_TEXT_H
#define _DMRING_CORE_TEXT_H

#include "types.h"

/*
 * Validate a NUL-terminated ring name: 1 to 31 bytes of visible UTF-8 without a slash.
 * Returns 0, -EINVAL or -ENAMETOOLONG.
 */
int dmring_name_check(const char *name, char *why);

/* Replace invalid UTF-8 and invisible characters other than space with question marks. */
void dmring_text_clean(char *text);

/* Describe a socket error (a negative errno) for an administrator, without any number. */
const char *dmring_net_error(int err);

#endif /* _DMRING_CORE_TEXT_H */
