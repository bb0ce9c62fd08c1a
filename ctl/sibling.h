/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The other programs of dmring */
#ifndef RINGCTL_SIBLING_H
#define RINGCTL_SIBLING_H

#include <limits.h>

/*
 * What to give to execvp(): @path, set to the program @name that was installed or built together
 * with this one; or, if there is none, @name.
 */
char *sibling_find(char *name, char path[PATH_MAX]);

#endif /* RINGCTL_SIBLING_H */
