/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Random IDs */
#ifndef RINGAPP_UTIL_RANDOM_H
#define RINGAPP_UTIL_RANDOM_H

#include <linux/types.h>

/* Unpredictable, and never 0. Only for the main thread of the main process. */
__u64 random_id(void);

#endif /* RINGAPP_UTIL_RANDOM_H */
