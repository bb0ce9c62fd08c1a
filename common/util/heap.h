/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Returning freed memory to the system */
#ifndef COMMON_UTIL_HEAP_H
#define COMMON_UTIL_HEAP_H

/* Makes free() return the end of each thread's heap, if more than @spare bytes are free there. */
void heap_limit_spare(int spare);

/*
 * free() returns only the end of a heap, so one small allocation keeps all that lies below it. This
 * returns the free pages there too. The result is the time to let pass before the next call (ns).
 */
long long heap_trim(void);

#endif /* COMMON_UTIL_HEAP_H */
