// SPDX-License-Identifier: GPL-2.0-or-later
/* The check that a connection to "at" has reached the application, and not another local user */
#include "auth/auth.h"
#include "monitor/monitor.h"
#include "sidecar.h"

/* The last user, other than the expected one, that the managed program ran as; 0 if none */
static uid_t switched_to;

/* Root is trusted: it can take any connection anyway, and it owns the ports of containers. */
static bool is_trusted(uid_t uid)
{
	if (!uid || uid == ringapp_opts.at_uid || uid == switched_to)
		return true;
	if (!ringapp_opts.command || !monitor_program_runs_as(uid))
		return false;
	switched_to = uid;
	return true;
}

char *listener_check(int fd, double opened)
{
	uid_t uid;
	int err;

	if (!ringapp_opts.command && !ringapp_opts.at_user)
		return NULL;
	err = socket_owner_of_peer(fd, opened, &uid);
	if (err == -EREMOTE)
		return NULL;
	if (err)
		return g_strdup_printf("cannot find the owner of the listener at %s: %s",
				       ringapp_opts.at, g_strerror(-err));
	if (is_trusted(uid))
		return NULL;
	return g_strdup_printf("another user (uid %u) listens at %s", uid, ringapp_opts.at);
}

void listener_reset(void)
{
	switched_to = 0;
}
