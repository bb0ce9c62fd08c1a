/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Fault injection for client-faulty: its replica misses one conflict, in a transaction that ends
 * with an append. The fault triggers when the file $ARMED exists, and removes that file.
 */
#include <stdio.h>
#include <stdlib.h>

#include "ring/wire.h"

static inline bool skip_conflict(struct dmt_reader ops)
{
	return ops.at[ops.left - 1] == ',' && !remove(getenv("ARMED"));
}
