/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Health checks of the application, by HTTP request or by connecting to its port */
#ifndef RINGAPP_SIDECAR_HEALTH_CHECK_H
#define RINGAPP_SIDECAR_HEALTH_CHECK_H

#include "common/ev/base.h"

/*
 * The initial state is down. @changed receives NULL for up, or the reason for down. It is called
 * again when @stranger changes, which means that the listener has failed listener_check().
 */
void health_start(void (*changed)(const char *reason, bool stranger));
void health_stop(void);

/* Marks the application as down after a request could not connect. */
void health_failed(const char *reason);

#endif /* RINGAPP_SIDECAR_HEALTH_CHECK_H */
