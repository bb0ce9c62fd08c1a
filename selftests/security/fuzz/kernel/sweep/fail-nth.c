// SPDX-License-Identifier: GPL-2.0-only
/*
 * The fail-nth sweep. For each case and N = 1, 2, ..., the Nth allocation or user copy of one
 * operation fails, until the operation has fewer than N. Prints KTAP.
 *
 *	set up -> snapshot -> operation with a failure -+-> succeeded ----------------+-> check
 *							+-> same snapshot -> retry ---+
 *
 * The guest finds leaks and kernel reports at the end.
 *
 *   fail-nth [WORD]             on the debug kernel; only the cases whose name contains WORD
 *   fail-nth --dry-run [WORD]   on any kernel: each case once, without a failure
 */
#include <err.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <kselftest.h>

#include "sweep.h"
#include "run.h"
#include "steps.h"

#define NTH_MAX		5000
#define PASSES_MAX	5

struct sweep {
	const struct sweep_case *c;
	struct program setup, step, check;
	unsigned int injected, allocations, copies;
	bool is_set_up;
	pid_t thread;
};

enum outcome { BROKEN, EXHAUSTED, SURVIVED, FAILED };

static void parse(struct program *p, const char *text)
{
	if (program_parse(p, &text, run_types))
		exit(EXIT_FAILURE);
}

static const char *error_name(int ret)
{
	return ret ? strerrorname_np(-ret) : "success";
}

static bool count_error(struct sweep *w, int ret)
{
	/* TCP's bind() reports this if it cannot allocate the port's entry. */
	if (ret == -EADDRINUSE && w->step.step->type->run == step_ring)
		return true;
	w->allocations += ret == -ENOMEM;
	w->copies += ret == -EFAULT;
	return ret == -ENOMEM || ret == -EFAULT || ret == -ECOMM;
}

/*
 * A failed operation must change nothing, with two exceptions. A netlink command whose reply is
 * lost may have run. An attach whose result cannot be copied out ends as a detach.
 */
static bool recover(const struct step *s, int ret, const char *change)
{
	if (change && ret == -ECOMM)
		return true;
	if (change && ret == -EFAULT && s->type->run == step_attach) {
		step_open(s);
	} else if (change) {
		printf("# it failed with %s, but %s\n", error_name(ret), change);
		return false;
	}
	ret = run_step(s);
	if (ret != -(int)ARG(s, ERROR))
		printf("# the retry ended with %s\n", error_name(ret));
	return ret == -(int)ARG(s, ERROR);
}

static enum outcome inject_into_call(struct sweep *w, unsigned int nth, bool twice)
{
	static struct snapshot before, after;
	const struct step *s = w->step.step;
	bool happened;
	int ret;

	snapshot_take(&before, ARG(s, HOST));
	fault_plan(nth, twice);
	ret = run_step(s);
	happened = fault_finish();
	if (ret == -(int)ARG(s, ERROR))
		return happened ? SURVIVED : EXHAUSTED;
	if (!happened || !count_error(w, ret)) {
		printf("# it ended with %s%s\n", error_name(ret), happened ? "" : " by itself");
		return BROKEN;
	}
	snapshot_take(&after, ARG(s, HOST));
	if (w->c->flags & CASE_AREA) {
		snapshot_ignore_member_memory(&before);
		snapshot_ignore_member_memory(&after);
	}
	return recover(s, ret, snapshot_compare(&before, &after)) ? FAILED : BROKEN;
}

static bool is_ring_thread(const char *comm_path)
{
	FILE *file = fopen(comm_path, "re");
	char comm[32] = "";

	if (!file)
		return false;
	fgets(comm, sizeof(comm), file);
	fclose(file);
	return !strcmp(comm, "dmring/a\n");
}

/* The thread that was created last: the search starts at the highest PID. */
static pid_t ring_thread(void)
{
	pid_t pid = 0;
	glob_t found;
	size_t i;

	if (glob("/proc/[0-9]*/comm", GLOB_NOSORT, NULL, &found))
		errx(EXIT_FAILURE, "cannot list the processes");
	for (i = found.gl_pathc; i && !pid; i--)
		if (is_ring_thread(found.gl_pathv[i - 1]))
			pid = atoi(found.gl_pathv[i - 1] + strlen("/proc/"));
	globfree(&found);
	return pid;
}

/* The steps must succeed, because the thread retries. All its failures count as allocations. */
static enum outcome inject_into_thread(struct sweep *w, unsigned int nth)
{
	bool ok, happened;

	w->thread = w->thread ?: ring_thread();
	fault_target(nth ? w->thread : 0);
	fault_plan(nth, true);
	fault_begin();
	ok = run_program(&w->step);
	fault_end();
	happened = fault_finish();
	fault_target(nth ? getpid() : 0);
	w->allocations += happened;
	return !ok ? BROKEN : happened ? FAILED : EXHAUSTED;
}

/* @nth: 0 for no failure */
static enum outcome attempt(struct sweep *w, unsigned int nth, bool twice)
{
	enum outcome outcome = BROKEN;

	if (w->is_set_up || run_program(&w->setup))
		outcome = w->c->flags & CASE_THREAD ? inject_into_thread(w, nth) :
						      inject_into_call(w, nth, twice);
	if (outcome != BROKEN && !run_program(&w->check))
		outcome = BROKEN;
	w->is_set_up = w->c->flags & CASE_REPEATS;
	if (!w->is_set_up)
		run_reset();
	if (outcome == BROKEN)
		printf("# with fail-nth %u%s\n", nth, twice ? " and a second failure" : "");
	w->injected += outcome == SURVIVED || outcome == FAILED;
	return outcome;
}

/* Tries each N @tries times. */
static bool sweep_once(struct sweep *w, unsigned int tries)
{
	enum outcome outcome = FAILED;
	unsigned int i, nth;

	for (i = 0; i < NTH_MAX * tries && outcome != EXHAUSTED && outcome != BROKEN; i++) {
		nth = 1 + i / tries;
		outcome = attempt(w, nth, false);
		if (outcome == SURVIVED && w->c->flags & CASE_KVMALLOC &&
		    attempt(w, nth, true) == BROKEN)
			outcome = BROKEN;
	}
	return outcome == EXHAUSTED;
}

static bool has_failed_enough(const struct sweep *w)
{
	return w->allocations >= w->c->allocations && w->copies >= w->c->copies;
}

/* A slab that grows shifts the numbering, so a pass may skip an operation. The next is denser. */
static bool sweep(struct sweep *w)
{
	unsigned int passes = 0;
	bool ok;

	do {
		ok = sweep_once(w, ++passes);
	} while (ok && !has_failed_enough(w) && passes < PASSES_MAX);
	printf("# %u injected: %u ENOMEM (at least %u), %u EFAULT (at least %u)\n", w->injected,
	       w->allocations, w->c->allocations, w->copies, w->c->copies);
	return ok && has_failed_enough(w);
}

/* The first attempt has no failure. It also fills the caches, which steadies the numbering. */
static bool run_case(const struct sweep_case *c, bool dry_run, unsigned int *injected)
{
	static struct sweep w;
	bool ok;

	w = (struct sweep){ .c = c };
	parse(&w.setup, c->setup);
	parse(&w.step, c->step);
	parse(&w.check, c->check);
	ok = attempt(&w, 0, false) == EXHAUSTED && (dry_run || sweep(&w));
	run_reset();
	*injected += w.injected;
	return ok;
}

/*
 * Completeness
 */

static bool has_case(const char *kind, uint64_t number, bool dump)
{
	static struct program p;
	const struct step *s = p.step;
	const struct sweep_case *c;
	uint32_t ioctl, cmd;

	for (c = sweep_cases; c->name; c++) {
		parse(&p, c->step);
		ioctl = ARG(s, CALL) ?: s->type->run == step_attach ? DMRING_IOC_ATTACH : 0;
		cmd = s->type->patched > 0 ? (uint32_t)s->type->patched : ARG(s, CMD);
		if (!(c->flags & CASE_THREAD) && !ARG(s, ERROR) && ARG(s, DUMP) == dump &&
		    number == (strcmp(kind, "IOC_") ? cmd : ioctl))
			return true;
	}
	printf("# sweep/cases.c has no case for DMRING_%s%s%s\n", kind,
	       program_symbol(kind, number) ?: "?", dump ? " as a dump" : "");
	return false;
}

/* The ioctls come from the uAPI header, and the commands from the loaded module. */
static bool is_complete(void)
{
	const struct symbol *s;
	unsigned int cmd, known = 0, missing = 0;

	for (s = program_symbols; s->name; s++)
		if (!strncmp(s->name, "IOC_", 4))
			missing += !has_case("IOC_", s->value, false);
	for (cmd = 0; cmd < FAMILY_COMMANDS; cmd++) {
		known += family_command(cmd)->does;
		missing += family_command(cmd)->does && !has_case("CMD_", cmd, false);
		missing += family_command(cmd)->dumps && !has_case("CMD_", cmd, true);
	}
	return !missing && known && program_symbol("IOC_", DMRING_IOC_ATTACH);
}

int main(int argc, char **argv)
{
	bool dry_run = argc > 1 && !strcmp(argv[1], "--dry-run");
	const char *word = argc > 1 + dry_run ? argv[1 + dry_run] : "";
	const struct sweep_case *c;
	unsigned int injected = 0;

	run_init(true);
	if (!dry_run && !fault_init())
		errx(EXIT_FAILURE, "this kernel has no fault injection; use the debug kernel");
	fault_target(dry_run ? 0 : getpid());
	ksft_print_header();
	ksft_test_result(is_complete(), "every ioctl and netlink command has a case\n");
	for (c = sweep_cases; c->name; c++)
		if (strstr(c->name, word))
			ksft_test_result(run_case(c, dry_run, &injected), "%s\n", c->name);
	ksft_print_msg("%u failures injected in all\n", injected);
	ksft_set_plan(ksft_test_num());
	return ksft_get_fail_cnt() ? EXIT_FAILURE : EXIT_SUCCESS;
}
