/* SPDX-License-Identifier: GPL-2.0-only */
/* The interpreter of programs. It must run as root, in a guest with the module loaded. */
#ifndef SELFTESTS_FUZZ_KERNEL_RUN_H
#define SELFTESTS_FUZZ_KERNEL_RUN_H

#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <sys/types.h>

#include "program.h"

extern const struct step_type run_types[];	/* ends with a NULL name */

/* Creates the hosts. For @strict, see step_strict. */
void run_init(bool strict);
/* Runs one step that is not a fork. Returns 0 or -errno. */
int run_step(const struct step *s);
/* Returns false, after printing why, if the run is strict and a step had an unexpected result. */
bool run_program(const struct program *p);
/* Removes all that programs have created. */
void run_reset(void);

/*
 * fault.c: Fault injection into allocations and user copies, through /proc/PID/fail-nth
 */

/* Enables injection into all kinds of allocations until exit. False if the kernel has none. */
bool fault_init(void);
/* Selects the task whose operations fail. 0 selects none, and plans then have no effect. */
void fault_target(pid_t pid);

/*
 * Plans that the @nth operation inside INJECTED() fails, counted over all calls; 0 for none.
 * With @twice the next slab allocation fails too, which defeats the fallback of kvmalloc().
 */
void fault_plan(unsigned int nth, bool twice);
/* Ends the plan. Returns true if the failure happened. */
bool fault_finish(void);

/* The plan applies between these calls. They nest. */
void fault_begin(void);
void fault_end(void);

/* Makes a system call under the plan. Returns its result or -errno. */
#define INJECTED(call) ({				\
	long __ret;					\
							\
	fault_begin();					\
	__ret = (long)(call);				\
	__ret = __ret == -1 ? -errno : __ret;		\
	fault_end();					\
	__ret;						\
})

/*
 * kcov.c: The module's coverage from KCOV, as counters for libFuzzer
 */

/* Starts tracing. It forks, and returns only in the child. New addresses are appended to @log. */
void kcov_start(FILE *log);
/* Passes everything that was traced since the last call to libFuzzer. */
void kcov_collect(void);

/*
 * mutate.c: Random changes of programs. They need the netlink policy, so call run_init() first.
 */

void mutate_program(struct program *p, uint64_t seed);
/* Inserts a part of @other into @p. */
void mutate_splice(struct program *p, const struct program *other, uint64_t seed);

/*
 * The hosts and users of a program. Hosts are network namespaces with no route to anything else.
 *
 *	host 0      host 1      host 2      host 3                     host 4
 *	10.0.0.1    10.0.0.2    10.0.0.3    10.0.0.4, in the user      no network; created
 *	   |           |           |           |  namespace of OWNER   when it is first used
 *	   +-----------+---bridge--+-----------+
 *
 * These functions end the process if the set-up fails.
 */

#define HOSTS_WIRED	4
#define HOST_OF_USER	3
#define HOST_TEMPORARY	4
#define HOSTS		5

/* The first three are also user and group IDs. */
enum user {
	USER_ROOT,
	USER_OWNER,		/* has capabilities on HOST_OF_USER only */
	USER_OTHER,		/* has none */
	USER_NAMESPACE,		/* root of the user namespace; needs hosts_confine() */
	USERS
};

void hosts_init(void);
/* In host byte order */
uint32_t hosts_address(unsigned int host);

/* Files and sockets that are opened from now on belong to @host. */
void hosts_enter(unsigned int host);
/* Returns the descriptor of the host's network namespace, or 0 if it has none now. */
int hosts_namespace(unsigned int host);
void hosts_become(enum user user);
enum user hosts_user(void);
/* Makes the process USER_NAMESPACE on HOST_OF_USER. It cannot change user or host afterwards. */
void hosts_confine(void);

/* Takes the host's network device down and optionally renames it, or undoes both. */
void hosts_unplug(unsigned int host, bool rename);
void hosts_plug(unsigned int host);
/* Drops the reference to HOST_TEMPORARY. */
void hosts_drop_temporary(void);

#endif /* SELFTESTS_FUZZ_KERNEL_RUN_H */
