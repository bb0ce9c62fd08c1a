/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Supervision of the managed program; its service is offered while it is healthy */
#ifndef RINGAPP_SIDECAR_MANAGER_H
#define RINGAPP_SIDECAR_MANAGER_H

#include "common/ev/base.h"

/* Without a command, only monitors the application. */
void manager_start(void);

/* The first step of shutdown: withdraws the service and disables restarts. */
void manager_withdraw(void);

/* Signals the program if it is running. SIGKILL goes to its whole process group. */
void manager_signal(int signo);

/* Returns 1 while the program is running. */
unsigned int manager_busy(void);

#endif /* RINGAPP_SIDECAR_MANAGER_H */
