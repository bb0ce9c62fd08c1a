/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The master process, which keeps the listening sockets open across reloads and restarts */
#ifndef RINGAPP_MASTER_H
#define RINGAPP_MASTER_H

/*
 * Runs the options @argv in a worker process, and waits for reloads at the Unix socket @path.
 * The worker calls @work with ringapp_opts filled in. It must write a byte to @channel when it
 * serves, and must retire when @channel closes. Both functions return an exit status.
 */
int master_run(const char *path, char **argv, int (*work)(int channel));

/* Asks the master at @path to replace its worker with one that has the options @argv. */
int master_reload(const char *path, char **argv);

#endif /* RINGAPP_MASTER_H */
