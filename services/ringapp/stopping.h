/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The graceful shutdown of ringapp. Its last step ends the event loop. */
#ifndef RINGAPP_STOPPING_H
#define RINGAPP_STOPPING_H

/* The first signal starts the shutdown. Each further signal skips the rest of a step. */
void stopping_take_signal(int signo);

/* Follows an ORDER_* of the master, or 0 if the master has died. */
void stopping_take_order(char order);

/* Returns the exit status, after the event loop has ended. */
int stopping_status(void);

#endif /* RINGAPP_STOPPING_H */
