// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the ID of the calling thread
 */
#include "thread.h"

__thread pid_t dmring_thread_id;
