/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Status notifications to systemd */
#ifndef COMMON_UTIL_SD_NOTIFY_H
#define COMMON_UTIL_SD_NOTIFY_H

#include <stdbool.h>

#include "log.h"

/* Does systemd expect notifications from this process? */
bool sd_notify_is_service(void);

/* Connects now, for a process that is about to drop its privileges. Optional otherwise. */
void sd_notify_connect(void);

/* Sends lines as in sd_notify(3), such as "READY=1". Does nothing outside a systemd service. */
__printf(1, 2) void sd_notify_send(const char *fmt, ...);

/* The value of "MONOTONIC_USEC=", which systemd 253 and later require with "RELOADING=1" */
unsigned long long sd_notify_now(void);

#endif /* COMMON_UTIL_SD_NOTIFY_H */
