/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The rules for floating addresses that concern more than one definition */
#ifndef FUNCTIONS_MODEL_ADDRESSES_H
#define FUNCTIONS_MODEL_ADDRESSES_H

#include "definition.h"

/* Whether both revisions have the same floating address, whatever its prefix. Each may be NULL. */
bool addresses_conflict(const struct revision *a, const struct revision *b);

/*
 * Returns why @d must not be stored, to be freed; or NULL. @files is NULL, or the definitions of
 * functions.d, which are about to be applied together with @d.
 */
char *addresses_check(const struct model *m, const struct definition *d, GTree *files);

#endif /* FUNCTIONS_MODEL_ADDRESSES_H */
