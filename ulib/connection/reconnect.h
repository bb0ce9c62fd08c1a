/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: giving a connection a new member */
#ifndef DMRING_CONNECTION_RECONNECT_H
#define DMRING_CONNECTION_RECONNECT_H

#include "connection.h"

/* One attempt to get a member, to restore it, or to apply deferred changes */
void dmring_conn_attach(struct connection *c);
void dmring_conn_resume(struct connection *c);
void dmring_conn_catch_up(struct connection *c);
void dmring_conn_free_lost_member(struct connection *c);

#endif /* DMRING_CONNECTION_RECONNECT_H */
