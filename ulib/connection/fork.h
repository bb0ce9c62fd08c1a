/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: connections across fork() */
#ifndef DMRING_CONNECTION_FORK_H
#define DMRING_CONNECTION_FORK_H

#include "connection.h"

/* Without the lock. Registering returns 0 or -errno. */
int dmring_conn_register(struct connection *c);
void dmring_conn_unregister(struct connection *c);

#endif /* DMRING_CONNECTION_FORK_H */
