/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * "dmring-host up": a whole host in the foreground
 *
 * It does for the programs of a host what their systemd units do, with the same notifications and
 * signals. It has one thread, and sends no request that a hung program could block. Functions that
 * return int log their errors and return an enum exit_status, unless noted.
 */
#ifndef HOST_UP_UP_H
#define HOST_UP_UP_H

#include "cli/cli.h"

/* In the order of their start. They stop in the reverse order. */
enum part_id {
	PART_DAEMON, PART_RINGD, PART_KEEPERS, PART_JOBS, PART_FUNCTIONS, PART_GATEWAY, PARTS
};

#define GATEWAY_PREFIX	3	/* "ringapp --master SOCKET" precedes the user's words */

/**
 * struct part - a supervised program
 * @name: for messages
 * @argv: its command; argv[0] is the name of a dmring program. NULL if it has only @before_stop
 * @first_argv: replaces @argv until the program has been ready once; or NULL
 * @before_stop: a command that must end before the program gets @stop_signal; or NULL
 * @stop_signal: asks it to exit
 * @stop_timeout: then it is killed after this many seconds
 * @reloads: SIGHUP reloads it
 * @resets_signals: it starts with no signal blocked, so an early signal would kill it
 * @wanted: the host needs it
 * @ready: the running process has sent "READY=1"
 * @status: how the last process has ended, as from waitpid()
 * @child: the process
 */
struct part {
	const char *name;
	char **argv;
	char **first_argv;
	char **before_stop;
	int stop_signal;
	int stop_timeout;
	bool reloads;
	bool resets_signals;
	bool wanted;
	bool ready;
	int status;
	struct spawn_child child;
};

struct conf;

/*
 * check.c: Checks the file @path and the files that it names, and marks the parts that it needs.
 * On success, the file replaces @in_use, which is zeroed at the start.
 */
int check_configuration(const char *path, struct conf *in_use, struct part parts[PARTS]);

/* Checks that ringapp can use the sockets in @dir after it has given up its privileges. */
int check_gateway_reaches(const char *dir);

/* notify.c: The receiving end of sd_notify(3) */

/* Returns a socket in the directory @dir, or -1 after logging the error. Call it once. */
int notify_open(const char *dir);
void notify_close(int fd);

/* "NOTIFY_SOCKET=PATH", for the environment of the programs */
char *notify_variable(void);

/* Returns the next process that has reported to be ready, or 0. It does not block. */
pid_t notify_next_ready(int fd);

/* supervisor.c: Runs @parts until a signal or a failed start. @notify is from notify_open(). */
int supervisor_run(struct part parts[PARTS], struct conf *conf, int notify);

/* command.c */
int command_up(struct args *w);

#endif /* HOST_UP_UP_H */
