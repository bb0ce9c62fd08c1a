/* SPDX-License-Identifier: GPL-2.0-only */
/* The cases of the fail-nth sweep */
#ifndef FUZZ_KERNEL_CASES_H
#define FUZZ_KERNEL_CASES_H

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

#endif /* FUZZ_KERNEL_CASES_H */
