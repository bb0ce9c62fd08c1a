/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: what only a cache needs from a connection. It takes the lock itself. */
#ifndef DMRING_CONNECTION_VISIBLE_H
#define DMRING_CONNECTION_VISIBLE_H

#include "../backend.h"

/* [recv] Discard unread messages and gaps without reading them. Some may remain. */
void dmring_connection_skip(struct dmring *r);

#endif /* DMRING_CONNECTION_VISIBLE_H */
