/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The guard's command line and environment for a revision */
#ifndef FUNCTIONS_AGENT_COMMAND_H
#define FUNCTIONS_AGENT_COMMAND_H

#include "model/schema.h"

/**
 * struct launch - parameters of one start of an instance
 * @revision: holds a reference to its JSON object
 * @token: the fencing token of its function's lock; 0 if it does not need that lock
 * @address_token: the same for the lock of its floating address
 * @port: the value of PORT_PLACEHOLDER; 0 if "at" does not contain it
 * @cgroup: path of its control group, or NULL
 */
struct launch {
	const char *function;
	unsigned int number;
	struct revision revision;
	__u64 token;
	__u64 address_token;
	unsigned int port;
	char *cgroup;
};

/* Free the results with g_strfreev(). */
char **command_argv(const struct launch *l);
char **command_env(const struct launch *l);

#endif /* FUNCTIONS_AGENT_COMMAND_H */
