/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ringctl --netns: entering a named network namespace */
#ifndef COMMON_CLI_NETNS_H
#define COMMON_CLI_NETNS_H

#define NETNS_DIR	"/run/netns"	/* see ip-netns(8) */

/* Returns an enum exit_status. */
int netns_enter(const char *name);

#endif /* COMMON_CLI_NETNS_H */
