/* SPDX-License-Identifier: GPL-2.0-only */
/* What the daemon needs from the kernel */
#ifndef HOST_SERVER_PLATFORM_H
#define HOST_SERVER_PLATFORM_H

/* Logs each feature that is missing. Returns an exit status. */
int platform_check(void);

#endif /* HOST_SERVER_PLATFORM_H */
