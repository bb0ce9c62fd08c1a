/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Privilege separation
 *
 *	ringapp --- monitor --- program
 *
 * ringapp forks the monitor and gives up its privileges before it reads any input. The monitor
 * keeps them, and performs the few operations of enum monitor_op. The program is the command that
 * ringapp manages.
 */
#ifndef RINGAPP_MONITOR_MONITOR_H
#define RINGAPP_MONITOR_MONITOR_H

#include <sys/types.h>

#include "common/netlink/genl.h"
#include "options/options.h"

/* Does this process run as root, or have a capability? */
bool privsep_is_privileged(void);

/* Closes the descriptors above @last if privileged, and opens 0 to 2. Returns an exit status. */
int privsep_clean_descriptors(int last);

/*
 * Forks the monitor if one is needed, and drops privileges. Call it before attaching or starting a
 * thread. @url is the gateway's URL, for the program. Returns an exit status.
 */
int privsep_start(const char *url);

/*
 * client.c: Requests to the monitor
 *
 * A monitor exists if ringapp was privileged or has a command. All requests block and are
 * thread-safe. Functions that return int return a negative errno on failure, unless noted.
 */

/* Starts using the monitor. @exits is a pipe with one wait status for each run of the program. */
void monitor_use(int channel, int exits, bool privileged);

/*
 * Like nl_dump() for @cmd and the objects of @ring, or of all rings if NULL. A privileged monitor
 * leaves out the rings that ringapp does not serve. Returns an exit status.
 */
int monitor_dump(__u8 cmd, __u16 object, const char *ring, nl_fn fn, void (*restart)(void *arg),
		 void *arg);

/*
 * Returns the response of ringd_survey() for ringapp's ring, or else { "error": MESSAGE }. It can
 * take seconds, but delays no other request. Only one thread at a time may call it.
 */
struct json_object *monitor_survey(void);

/* Removes a gateway's Unix socket. */
void monitor_unlink(const struct endpoint *at);

/* Opens the file of "access-log" for appending. */
int monitor_open_log(void);

/* Returns a non-blocking connection to the Unix socket of the option "at". */
int monitor_connect(void);

/* container_confines_socket(), with the privileges that ringapp had. Only for the main thread. */
bool monitor_confines_socket(__u32 inode, uid_t uid);

/* Starts the managed program. When it exits, the event loop passes its wait status to @exited. */
int monitor_start_program(void (*exited)(int status));

/* Signals the managed program. A signal that stops it goes to all its processes. */
void monitor_signal_program(int signo);

/* Is @uid the effective user of the program or of one of its descendants? */
bool monitor_program_runs_as(uid_t uid);

#endif /* RINGAPP_MONITOR_MONITOR_H */
