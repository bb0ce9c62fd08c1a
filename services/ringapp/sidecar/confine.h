/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Confinement of requests to the path of "at" */
#ifndef RINGAPP_SIDECAR_CONFINE_H
#define RINGAPP_SIDECAR_CONFINE_H

#include "protocol/head.h"

/* Returns why the request could leave a path that is put before its target, or NULL. */
const char *confine_check(struct head h);

#endif /* RINGAPP_SIDECAR_CONFINE_H */
