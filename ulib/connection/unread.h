/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: the requests that a withdrawn service has left behind */
#ifndef DMRING_CONNECTION_UNREAD_H
#define DMRING_CONNECTION_UNREAD_H

#include "../internal.h"

/*
 * Does the program hold a request to the withdrawn service @number, or can it still read one?
 * Any thread may call this. It takes the lock.
 */
bool dmring_conn_has_request(struct dmring *r, __u32 number);

#endif /* DMRING_CONNECTION_UNREAD_H */
