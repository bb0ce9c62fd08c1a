// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: futexes
 */
#include <sys/syscall.h>

#include <linux/futex.h>
#include <linux/time_types.h>

#include "../clock.h"
#include "futex.h"

/* Without a time limit, the kernel would restart the wait after a handler with SA_RESTART. */
#define LONGEST_WAIT_MS	(3600 * 1000)

int dmring_futex_wait(__u32 *word, __u32 value, __u64 until)
{
	__u64 ns = until ?: deadline_in(LONGEST_WAIT_MS);
	struct __kernel_old_timespec end = { ns / 1000000000, ns % 1000000000 };
	long ret = syscall(SYS_futex, word, FUTEX_WAIT_BITSET_PRIVATE, value, &end, NULL,
			   FUTEX_BITSET_MATCH_ANY);

	return ret && errno == EINTR ? -EINTR : 0;
}

void dmring_futex_wake(__u32 *word)
{
	syscall(SYS_futex, word, FUTEX_WAKE_PRIVATE, 1);
}
