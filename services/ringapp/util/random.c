// SPDX-License-Identifier: GPL-2.0-or-later
/* Random IDs */
#include "ulib/libc.h"
#include "util.h"

#define POOL	64	/* IDs fetched at once, to save a system call for each request */

__u64 random_id(void)
{
	static __u64 pool[POOL];
	static unsigned int left;

	if (!left) {
		fill_random(pool, sizeof(pool));
		left = POOL;
	}
	return pool[--left] ?: 1;
}
