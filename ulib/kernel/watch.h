/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: the operations that keep the descriptor of dmring-host up to date */
#ifndef DMRING_KERNEL_WATCH_H
#define DMRING_KERNEL_WATCH_H

#include "../backend.h"

int dmring_watch_poll_fd(struct dmring *r);
void dmring_watch_consume(struct dmring *r);
int dmring_watch_wait(struct dmring *r, unsigned int what, size_t n, int timeout_ms);
int dmring_watch_wait_reply(struct dmring *r, struct dmring_response *a);
int dmring_watch_state(struct dmring *r);
int dmring_watch_reason(struct dmring *r);
int dmring_watch_in_office(struct dmring *r);
int dmring_watch_quorum(struct dmring *r, struct dmring_quorum *q);

#endif /* DMRING_KERNEL_WATCH_H */
