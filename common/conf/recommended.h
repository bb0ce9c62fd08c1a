/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The recommended configuration, which "ringctl init" and "dmring-host cluster" write
 *
 * These options cannot become the defaults, because existing files must keep their meaning.
 */
#ifndef COMMON_CONF_RECOMMENDED_H
#define COMMON_CONF_RECOMMENDED_H

#include <stdio.h>

/* Prints the line of the ring @name without a newline. @key is the key file's absolute path. */
static inline void conf_print_recommended(FILE *to, const char *name, const char *key)
{
	fprintf(to, "ring %s scope network key %s ", name, key);
	fputs("auth required quorum majority slow-host exclude lag 3s", to);
}

#endif /* COMMON_CONF_RECOMMENDED_H */
