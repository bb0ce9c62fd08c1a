/* SPDX-License-Identifier: GPL-2.0-or-later */
/* "ringctl shutdown functions": moving this host's instances before the machine shuts down */
#ifndef FUNCTIONS_CLI_SHUTDOWN_H
#define FUNCTIONS_CLI_SHUTDOWN_H

#include <linux/types.h>

/* Covers all rings with functions. Returns an enum exit_status by @deadline. */
int shutdown_move_instances(__s64 deadline);

#endif /* FUNCTIONS_CLI_SHUTDOWN_H */
