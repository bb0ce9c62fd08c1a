/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The steps of "ringctl module reload"
 *
 * Functions that return int log their errors, and return an enum exit_status.
 */
#ifndef CTL_MODULE_RELOAD_H
#define CTL_MODULE_RELOAD_H

#include <sys/types.h>

#include "common/netlink/ring-list.h"
#include "namespaces.h"

#define DEVICE		"/dev/dmring"
#define MODULE_DIR	"/sys/module/dmring"

/*
 * system.c: Other programs, and the files of /proc and /sys
 */

/* Runs a program with at least two arguments. No signal of the terminal reaches it with RUN(). */
#define RUN(...)	system_run((char *[]){ __VA_ARGS__, NULL }, true)
int system_run(char *const *argv, bool new_session);

#define VALUE_SIZE	64

/* Reads the first line of a file into @to, and returns @to. It is empty after an error. */
char *system_read(const char *path, char to[VALUE_SIZE]);

/*
 * process.c: Whether another process can run
 */

/* A process has the last of these states that one of its threads has. */
enum process_state {
	PROCESS_TRACED,		/* a debugger has stopped it, or it has ended */
	PROCESS_ASLEEP,
	PROCESS_RUNNABLE,	/* also in an uninterruptible wait */
	PROCESS_STOPPED,
	PROCESS_FROZEN,
};

enum process_state process_state(pid_t pid);
/* Returns 0 if the process has ended. */
__s64 process_cpu_ns(pid_t pid);

/*
 * holders.c: The processes that have the device with a given number open or mapped
 */

/* Fails if a holder would not close the device after the deletion of the rings. */
int holders_check(dev_t device);
/* After that deletion: fails if there is a holder that does not merely wait for a CPU. */
int holders_check_progress(dev_t device);
/* Logs all holders, after the timeout. */
void holders_log(dev_t device);

/*
 * gate.c: Keeping programs from opening the device
 */

/* Returns a descriptor that is a user of the module, or -1. Closing it opens the gate. */
int gate_close(void);
/* Call it after gate_close(), when a module is loaded for good. */
int gate_restore_node(void);

/*
 * kernel.c: Replacing the loaded module
 */

/* Checks that the kernel accepts the installed module. *@options: modprobe's, for free() */
int kernel_check(char **options);
/* Returns the number of the device, or 0. */
dev_t kernel_device(void);
/*
 * Returns with a module loaded, if possible. Parameters keep their values unless in @options.
 * Programs that wait for a CPU have @timeout ns to close the device.
 */
int kernel_replace(const char *options, __s64 timeout);

/*
 * daemons.c: Stopping and starting ringd, the keepers and the functions
 */

#define UNITS	3

/**
 * struct daemons - how this host runs them
 * @stop: the administrator's shell command, or NULL for systemd
 * @start: likewise
 * @active: the units that were running; ends with NULL
 */
struct daemons {
	char *stop;
	char *start;
	char *active[UNITS + 1];
};

/* Fills in @d->active. Fails if ringd runs, but nothing can stop it. */
int daemons_find(struct daemons *d);
int daemons_stop(const struct daemons *d);
int daemons_start(const struct daemons *d);
/* Makes the gateways run the installed program. */
int daemons_renew_gateways(const struct daemons *d);

/*
 * saved.c: What the module forgets when it is unloaded
 */

/* Initialize it with zeros. A ring is "managed" if ringd creates it again. */
struct saved {
	struct rings rings;
	struct namespace *namespaces;
};

int saved_read(struct saved *s);
/* Fails if there is a ring that would not work again by itself. */
int saved_check(const struct saved *s);
/* Also deletes those of other namespaces, which are not restored. */
int saved_delete_rings(const struct saved *s);
/* Restores the containers, and the rings that are not managed. */
int saved_restore(const struct saved *s);
/* Waits until @deadline for the managed rings, and restores the names that ringctl had reserved. */
int saved_restore_managed(const struct saved *s, __s64 deadline);
void saved_free(struct saved *s);

#endif /* CTL_MODULE_RELOAD_H */
