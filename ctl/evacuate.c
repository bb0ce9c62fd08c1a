// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The first step of "ringctl host drain" on a ring with functions
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include <dmring_table.h>

#include "ctl.h"
#include "functions.h"
#include "msg.h"
#include "stop.h"

#define ANSWER_MS	30000

static int found(const struct dmring_entry *e, void *arg)
{
	(void)e;
	(void)arg;
	return 1;
}

static int await_empty(struct dmring_table *t, __u32 node, __s64 deadline)
{
	char prefix[32];
	int len = snprintf(prefix, sizeof(prefix), KEY_STATE "%u/", node), ret;

	while ((ret = dmring_table_each(t, prefix, len, found, NULL)) > 0)
		if (!stop_ms_left(deadline) || stop_poll(-1, 0, MSG_SLICE_MS))
			return ctl_refuse("host %u still has instances, and is not drained", node);
	return ret ? msg_refused("moving its instances", ret) : CTL_OK;
}

int functions_evacuate(const char *control, __u32 node, __s64 deadline)
{
	static struct dmring_table *t;
	char key[32];
	int len = snprintf(key, sizeof(key), KEY_DRAIN "%u", node);
	__s64 ret = dmring_table_open(&t, control, NULL, ANSWER_MS);

	/* no agent runs, or none has yet */
	if (!ret)
		ret = dmring_table_get(t, KEY_FORMAT, strlen(KEY_FORMAT), key, 0, NULL);
	if (ret == -ESRCH || ret == -ENOENT)
		return CTL_OK;
	if (ret >= 0)
		ret = dmring_table_put_if(t, key, len, "{}", 2, DMRING_TABLE_ANY,
					  DMRING_TABLE_LEASE, ANSWER_MS);
	return ret < 0 ? msg_refused("moving its instances", ret) : await_empty(t, node, deadline);
}
