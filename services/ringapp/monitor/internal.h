/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The inside of the monitor, the child process that keeps the privileges with which ringapp was
 * started. The monitor performs a few operations for ringapp, and runs the managed program.
 */
#ifndef RINGAPP_MONITOR_INTERNAL_H
#define RINGAPP_MONITOR_INTERNAL_H

#include <linux/dmring.h>

#include "common/ev/base.h"

/* message.c: Messages between ringapp and its monitor. Each request gets one reply. */

/* A request never carries a path or a command. The monitor takes those from its own options. */
enum monitor_op {
	MONITOR_ATTACH,		/* attach the descriptor as @attach says */
	MONITOR_DUMP,		/* returns a file with the netlink dump of the command @value */
	MONITOR_CONNECT,	/* returns a connection to the Unix socket of "at" */
	MONITOR_UNLINK,		/* remove the Unix socket of "listen", or of "redis" if @value */
	MONITOR_START,		/* start the program */
	MONITOR_SIGNAL,		/* send the signal @value to the program */
	MONITOR_RUNS_AS,	/* succeeds if a process of the program has the user ID @value */
	MONITOR_OPEN_LOG,	/* returns the file of "access-log" */
	MONITOR_CHECK_ROOT,	/* succeeds if root has the socket @value outside of a container */
	MONITOR_SURVEY,		/* returns a pipe with the text of lists_ask_ringd() */
};

/**
 * struct monitor_msg - a request or its reply
 * @op: enum monitor_op
 * @value: the argument; in a reply, 0 or a negative errno
 * @attach: for MONITOR_ATTACH. For MONITOR_DUMP, its name selects a ring, or all if empty.
 */
struct monitor_msg {
	__u32 op;
	__s32 value;
	struct dmring_ioc_attach attach;
};

/* @fd is passed along unless it is negative. Returns false if the peer has exited. */
bool monitor_msg_send(int channel, const struct monitor_msg *msg, int fd);

/*
 * *@fd becomes the passed descriptor, or -EBADF if there is none, or -EMFILE if it was dropped.
 * Returns false if the peer has exited or the message is malformed.
 */
bool monitor_msg_receive(int channel, struct monitor_msg *msg, int *fd);

/* serve.c: The monitor's main loop */

/*
 * Serves the requests on @channel until ringapp exits, and then kills the program. Writes the
 * program's wait statuses to @exits. @url is the gateway's, or NULL. All signals must be blocked.
 * Returns an exit status.
 */
int serve_requests(int channel, int exits, const char *url);

/* Returns a non-blocking connection to the Unix socket of the option "at", or a negative errno. */
int serve_connect_application(void);

/* Returns the file of "access-log", opened for appending, or a negative errno. */
int serve_open_log(bool is_first);

/* program.c: The managed program, the monitor's child. An int result is 0 or a negative errno. */

/* Raises ringapp's limit of open files to the hard limit. The program keeps the original limit. */
void program_raise_file_limit(void);

/* Starts the command in a new session, with $DMRING_URL set to @url. It dies with the monitor. */
int program_start(const char *url);

/* Accepts only the signals that ringapp(1) lists. Those that stop go to all its processes. */
int program_signal(int signo);

/*
 * Reaps all children that have exited. Returns true, with *@status, if the program has ended.
 * After a signal to stop, it ends with its last process.
 */
bool program_reap(int *status);

/* Fails unless @uid is the effective user of one of the monitor's descendants. */
int program_runs_as(uid_t uid);

/* rings.c: The monitor's access to rings. It is limited to those on ringapp's command line. */

/* Attaches @fd for the process that opened it. Returns 0 or a negative errno. */
int rings_attach(int fd, struct dmring_ioc_attach *args);

/*
 * Runs the netlink dump @cmd for the ring @name, or for all served rings if @name is "". Returns a
 * file with the objects' attributes, or a negative errno.
 */
int rings_dump(int cmd, const char *name);

/* lists.c: The lists of all hosts, for the ring on ringapp's command line */

/* Blocks. Returns the response of ringd_survey(), or else { "error": MESSAGE }. */
struct json_object *lists_ask_ringd(void);

/*
 * Runs lists_ask_ringd() in a child. Returns a pipe with the result, or a negative errno.
 * -EBUSY: the previous child has not exited.
 */
int lists_fork(void);

#endif /* RINGAPP_MONITOR_INTERNAL_H */
