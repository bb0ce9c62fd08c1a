/* SPDX-License-Identifier: GPL-2.0-only */
/* The parts of the test of failure paths */
#ifndef SELFTESTS_FUZZ_KERNEL_SWEEP_SWEEP_H
#define SELFTESTS_FUZZ_KERNEL_SWEEP_SWEEP_H

#include <stdbool.h>
#include <stdint.h>

/*
 * cases.c: The cases of the fail-nth sweep
 */

#define CASE_REPEATS	(1U << 0)	/* all attempts share one set-up, which is faster */
#define CASE_KVMALLOC	(1U << 1)	/* also try two failures in a row; see fault_plan() */
#define CASE_THREAD	(1U << 2)	/* the failures hit the thread of ring "a" on host 0 */
#define CASE_AREA	(1U << 3)	/* a new mappable area of the member outlasts a failure */

/**
 * struct sweep_case - an operation in one state. The three texts are programs.
 * @name: of the test
 * @setup: creates the state
 * @step: the operation; one step, except with CASE_THREAD
 * @check: succeeds only if the operation has taken effect exactly once
 * @allocations: it must fail at least this often for lack of memory
 * @copies: it must fail at least this often in a user copy
 * @flags: CASE_*
 */
struct sweep_case {
	const char *name;
	const char *setup;
	const char *step;
	const char *check;
	unsigned int allocations;
	unsigned int copies;
	unsigned int flags;
};

extern const struct sweep_case sweep_cases[];	/* ends with a NULL name */

/*
 * snapshot.c: The state of a host's rings, from all netlink dumps
 */

#define SNAPSHOT_VALUES	4096

/* It omits the attributes that change by themselves, such as durations and link states. */
struct snapshot {
	unsigned int count;
	struct snapshot_value {
		uint16_t object;
		uint16_t attr;
		uint16_t inner;		/* in a nest, or 0 */
		uint64_t value;		/* a number, or a hash of anything longer */
	} values[SNAPSHOT_VALUES];
};

void snapshot_take(struct snapshot *s, unsigned int host);
void snapshot_ignore_member_memory(struct snapshot *s);
/* Returns a description of the first difference, valid until the next call; or NULL. */
const char *snapshot_compare(const struct snapshot *before, const struct snapshot *after);

#endif /* SELFTESTS_FUZZ_KERNEL_SWEEP_SWEEP_H */
