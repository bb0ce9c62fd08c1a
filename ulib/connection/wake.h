/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: waking the waiting threads of a connection */
#ifndef DMRING_CONNECTION_WAKE_H
#define DMRING_CONNECTION_WAKE_H

#include "connection.h"

void dmring_conn_wake(struct connection *c, struct waiter *w);
void dmring_conn_wake_all(struct connection *c);
/* Make all waiters test their conditions. It needs no lock, and is async-signal-safe. */
void dmring_conn_interrupt(struct connection *c);

#endif /* DMRING_CONNECTION_WAKE_H */
