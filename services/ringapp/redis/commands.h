/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of Redis commands */
#ifndef RINGAPP_REDIS_COMMANDS_H
#define RINGAPP_REDIS_COMMANDS_H

#include "client.h"

extern const struct client_ops commands_ops;

#endif /* RINGAPP_REDIS_COMMANDS_H */
