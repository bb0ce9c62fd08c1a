/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: futexes */
#ifndef DMRING_CONNECTION_FUTEX_H
#define DMRING_CONNECTION_FUTEX_H

#include "../internal.h"

/* Sleep while *@word is @value, until @until (ns; 0 for never). Returns 0 or -EINTR. */
int dmring_futex_wait(__u32 *word, __u32 value, __u64 until);
/* Wake one sleeper; async-signal-safe */
void dmring_futex_wake(__u32 *word);

#endif /* DMRING_CONNECTION_FUTEX_H */
