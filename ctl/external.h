/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Delegation of commands to the programs of the optional layers */
#ifndef CTL_EXTERNAL_H
#define CTL_EXTERNAL_H

#include "common/cli/args.h"
#include "common/cli/verb.h"

/*
 * Replaces this process with ringctl-run, for "OBJECT [VERB] ARGUMENTS". @verb may be NULL.
 * Returns STATUS_FAILED if the program cannot be started.
 */
int run_exec(char *object, char *verb, const struct args *args);

/* Prints the help of ringctl-table, or a summary of @table if that program is missing. */
void table_help(const struct object *table);

#endif /* CTL_EXTERNAL_H */
