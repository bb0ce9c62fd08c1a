/* SPDX-License-Identifier: GPL-2.0-only */
/* The page that shows clients whether the daemon is alive */
#ifndef HOST_SERVER_LIFE_H
#define HOST_SERVER_LIFE_H

#include "shim/base.h"

/* Returns a read-only memfd, which stays open, or -errno. Its size goes to *@bytes. */
int life_export(u64 *bytes);
void life_end(void);

#endif /* HOST_SERVER_LIFE_H */
