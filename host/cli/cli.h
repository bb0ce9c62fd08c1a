/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Private hosts for development and tests: "dmring-host run" and "dmring-host cluster"
 *
 * They live in a temporary directory, with a folder for each host. Hosts are numbered from 1, and
 * host 0 stands for the directory itself. Functions that return int log their errors and return an
 * enum exit_status.
 */
#ifndef HOST_CLI_CLI_H
#define HOST_CLI_CLI_H

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/cli/args.h"
#include "common/util/signals.h"
#include "common/util/spawn.h"
#include "server/server.h"

#define PATH_SIZE	108	/* bytes, as in the name of a socket */

/* A host without ringd has no dmring.conf. This file in its folder then lists its keepers. */
#define TABLES_FILE	"/tables.conf"

/* directory.c. The result of host_file() is valid until the end of the enclosing block. */
#define host_file(host, name)	directory_path((char [PATH_SIZE]) { }, host, name)
char *directory_path(char *path, unsigned int host, const char *name);
int directory_create(unsigned int hosts, void (*end_host)(unsigned int host));
void directory_destroy(void);
int directory_find(void);

/* Creates a file that only this user can read. Returns NULL with errno set on failure. */
FILE *directory_create_file(const char *path);
int select_host(unsigned int host);

/* help.c: answers "help", --help and --version. @w has the arguments after the command @name. */
void help_exit_if_asked(const char *name, const struct args *w);

/* host.c */
int host_start(unsigned int host, int death_signal);
int host_control(const char *action, unsigned int host);
void host_end(unsigned int host);
int host_show_log(unsigned int host);

/* serve.c */
int serve_parse(struct args *w, struct server_options *to);
int command_serve(struct args *w);

/* run.c and cluster.c */
int exec_command(char *const *argv);
int run_and_destroy(char *const *argv);
int command_run(struct args *w);
int command_cluster(struct args *w);
int command_for_host(const char *name, struct args *w);

/* Runs a command of ringctl that waits, and shows the host's log if it fails. */
#define AWAIT_END	"timeout", "60", NULL
int await_host(unsigned int host, char *const *argv);

/* Consumes the next argument if it is @word. */
static inline bool accept_word(struct args *w, const char *word)
{
	return w->argc && !strcmp(w->argv[0], word) && args_next(w);
}

#endif /* HOST_CLI_CLI_H */
