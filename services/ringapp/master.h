/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The master process, which keeps the listening sockets open across reloads and restarts */
#ifndef RINGAPP_MASTER_H
#define RINGAPP_MASTER_H

#include "auth/auth.h"

/* The master's orders to a worker, one byte each. A worker also stops if the channel closes. */
#define ORDER_RETIRE	'r'	/* accept no more clients, and exit after the last one */
#define ORDER_HAND_OVER	'h'	/* stop, but finish long requests; another master follows */

/*
 * Runs the options @argv in a worker process, and waits for reloads at the Unix socket @path.
 * The worker calls @work with ringapp_opts filled in. It must write a byte to @channel when it
 * serves, and must follow the orders from there. Both functions return an exit status.
 */
int master_run(const char *path, char **argv, int (*work)(int channel));

/* For a worker after ORDER_HAND_OVER: has a later master stopped without a successor? */
bool master_has_stopped(void);

/* For a worker: reads the access rules of the current one. Returns false if there are none yet. */
bool master_read_rules(struct rules *to);

/* Asks the master at @path to replace its worker with one that has the options @argv. */
int master_reload(const char *path, char **argv);

#endif /* RINGAPP_MASTER_H */
