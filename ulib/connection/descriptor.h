/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: what dmring_fd() of a connection shows */
#ifndef DMRING_CONNECTION_DESCRIPTOR_H
#define DMRING_CONNECTION_DESCRIPTOR_H

#include "connection.h"

/* Opening keeps the number of an earlier descriptor, and returns 0 or -errno. */
int dmring_conn_open_descriptor(struct connection *c);
void dmring_conn_close_descriptor(struct connection *c);
void dmring_conn_show_readable(struct connection *c, bool is_readable);
/* Show that @needs must be met before the next send; NULL: nothing is lacking. */
void dmring_conn_show_blocked(struct connection *c, const struct needs *needs);
void dmring_conn_show_hangup(struct connection *c);

#endif /* DMRING_CONNECTION_DESCRIPTOR_H */
