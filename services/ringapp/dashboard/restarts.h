/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The recent restarts of managed programs */
#ifndef RINGAPP_DASHBOARD_RESTARTS_H
#define RINGAPP_DASHBOARD_RESTARTS_H

#include "common/health/rules.h"

/* Records @status, that of the manager of @name. Sets *@loop if the result is true. */
bool restarts_are_looping(struct json_object *status, const char *name, struct crash_loop *loop);

/* Forgets the managers that have not been recorded since the last call. */
void restarts_forget_others(void);

#endif /* RINGAPP_DASHBOARD_RESTARTS_H */
