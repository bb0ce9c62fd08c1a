/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Private hosts for development and tests: "dmring-host run" and "dmring-host cluster"
 *
 *	dmring-host ---+--- COMMAND
 *	               +--- supervisor, in its own session ---+--- daemon and ringd of host 1
 *	                                                      +--- daemon and ringd of host 2
 *
 * The terminal's signals do not reach the supervisor, so the hosts outlive a COMMAND that handles
 * Ctrl-C. The supervisor cleans up when the first process ends, even by SIGKILL.
 *
 * Unless noted, functions that return int log their errors and return an enum exit_status.
 */
#ifndef HOST_CLI_CLI_H
#define HOST_CLI_CLI_H

#include <stdbool.h>

#include "common/cli/args.h"

#define HOSTS_MAX	32
#define PATH_SIZE	108	/* bytes, as in the name of a socket */

/*
 * directory.c: The temporary directory. It has the supervisor's socket, bin/, and a folder for each
 * host. Hosts are numbered from 1; host 0 stands for the directory itself.
 */

struct path {
	char text[PATH_SIZE];
};

int directory_create(void);
int directory_remove(void);

/* Adopts the directory of the host that this process's environment selects. */
int directory_find(void);

/* The path of the file @name of a host. It is valid until the end of the calling statement. */
#define host_file(host, name)	(directory_path(host, name).text)
struct path directory_path(unsigned int host, const char *name);

/* Makes the programs that this process starts use @host. */
int select_host(unsigned int host);

/* supervisor.c */

/* Starts @count hosts in the directory. Returns when their daemons listen. */
int supervisor_start(unsigned int count, bool with_ringd);

/* Ends the hosts, if there are any, and removes the directory. */
void supervisor_stop(void);

/* Asks the supervisor to "kill", "start", "cut" or "heal" a host, and waits until it has. */
int supervisor_request(const char *action, unsigned int host);

/* run.c */

/* Consumes "[-c FILE] [--]", which leaves COMMAND in @w. */
int parse_command(struct args *w, const char **file);

/* Replaces this process. Exits with 126 or 127 on failure, as a shell does. */
__attribute((noreturn)) void exec_command(char *const *argv);

/* Runs a program to its end. The program reports its own errors. */
int run_tool(char *const *argv);

/* Runs @argv and stops the supervisor. Returns the command's status, or dies of its signal. */
int run_and_stop(char *const *argv);

/* The commands */
int command_run(struct args *w);
int command_cluster(struct args *w);
int command_on(struct args *w);

/* Returns -ENOENT, without a message, if supervisor_request() does not know @action. */
int command_control(const char *action, struct args *w);

#endif /* HOST_CLI_CLI_H */
