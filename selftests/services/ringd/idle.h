/* SPDX-License-Identifier: GPL-2.0-only */
/* Coordinator callbacks that store nothing and send nothing */
#ifndef SELFTESTS_RINGD_IDLE_H
#define SELFTESTS_RINGD_IDLE_H

#include <stdio.h>

#include "services/ringd/core/coordinator.h"

static int idle_store(void *host, const struct persistent_state *m)
{
	return 0;
}

static inline void idle_report(void *host, u32 node, const struct report *r, bool want_reply)
{
}

static inline void idle_probe(void *host, u32 node, u64 timeout)
{
}

static inline void idle_log(void *host, const char *line)
{
	printf("# %s\n", line);
}

#endif /* SELFTESTS_RINGD_IDLE_H */
