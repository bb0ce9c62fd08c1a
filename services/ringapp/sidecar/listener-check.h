/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The check that a connection to "at" has reached the application, and not another local user */
#ifndef RINGAPP_SIDECAR_LISTENER_CHECK_H
#define RINGAPP_SIDECAR_LISTENER_CHECK_H

#include "common/ev/base.h"

/*
 * Call it for each new connection, before sending. @opened is a time before connect(). Returns NULL
 * if @fd may be used, and otherwise the reason, which the caller frees.
 */
char *listener_check(int fd, double opened);

/* Forgets the users that the previous run of the program had switched to. */
void listener_reset(void);

#endif /* RINGAPP_SIDECAR_LISTENER_CHECK_H */
