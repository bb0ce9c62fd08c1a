// SPDX-License-Identifier: GPL-2.0-only
/*
 * The libFuzzer target. libFuzzer keeps the corpus and chooses from it. The inputs are programs,
 * and the coverage is the module's. The script "run" starts it in a guest.
 *
 * It writes to $VM_OUT, which is on the host and survives a crash of the guest:
 *
 *	journal		every program, written before it runs
 *	addresses	every basic block that was reached
 */
#include <err.h>
#include <fcntl.h>
#include <limits.h>
#include <regex.h>
#include <stdlib.h>
#include <unistd.h>

#include "steps.h"

static struct program program, other;
static regex_t bad_line;
static FILE *journal;
static int kernel_log;

static const char *guest_variable(const char *name)
{
	const char *value = getenv(name);

	if (!value)
		errx(EXIT_FAILURE, "%s is not set; start the fuzzer with its script \"run\"", name);
	return value;
}

static FILE *open_output(const char *name)
{
	char path[PATH_MAX];
	FILE *file;

	snprintf(path, sizeof(path), "%s/%s", guest_variable("VM_OUT"), name);
	file = fopen(path, "we");
	if (!file)
		err(EXIT_FAILURE, "cannot create %s", path);
	return file;
}

static void open_kernel_log(void)
{
	kernel_log = open("/dev/kmsg", O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	if (kernel_log < 0 || lseek(kernel_log, 0, SEEK_END) < 0)
		err(EXIT_FAILURE, "cannot open the kernel log");
	if (regcomp(&bad_line, guest_variable("VM_BAD"), REG_EXTENDED | REG_NOSUB))
		errx(EXIT_FAILURE, "VM_BAD is not a regular expression");
}

/* KASAN, lockdep and the other checkers report to the log, and let the kernel continue. */
static void check_kernel_log(void)
{
	char line[8192];
	ssize_t len;

	while ((len = read(kernel_log, line, sizeof(line) - 1)) > 0 || errno == EPIPE) {
		line[len > 0 ? len : 0] = '\0';
		if (!regexec(&bad_line, line, 0, NULL, 0))
			step_finding("the kernel has reported: %s", line);
	}
}

static void parse(struct program *p, const uint8_t *data, size_t size)
{
	static char copy[PROGRAM_TEXT];
	const char *text = copy;

	snprintf(copy, sizeof(copy), "%.*s", (int)size, size ? (const char *)data : "");
	if (program_parse(p, &text, run_types))
		p->steps = 0;
}

/* A mutated program has other results, so the fuzzer drops the expectations. */
static size_t print(struct program *p, void *text, size_t size)
{
	unsigned int i;

	for (i = 0; i < p->steps; i++)
		ARG(&p->step[i], ERROR) = 0;
	return program_print(p->step, p->steps, text, size);
}

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	kcov_start(open_output("addresses"));
	journal = open_output("journal");
	open_kernel_log();
	run_init(false);
	if (!fault_init())
		errx(EXIT_FAILURE, "this kernel has no fault injection");
	fault_target(getpid());
	return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static char text[PROGRAM_TEXT];
	static unsigned long number;

	parse(&program, data, size);
	size = print(&program, text, sizeof(text));
	if (fprintf(journal, "# %lu\n%.*s\n", ++number, (int)size, text) < 0 || fflush(journal))
		err(EXIT_FAILURE, "cannot write the journal");
	run_program(&program);
	run_reset();
	kcov_collect();
	check_kernel_log();
	return 0;
}

size_t LLVMFuzzerCustomMutator(uint8_t *data, size_t size, size_t max, unsigned int seed)
{
	parse(&program, data, size);
	mutate_program(&program, seed);
	return print(&program, data, max);
}

size_t LLVMFuzzerCustomCrossOver(const uint8_t *a, size_t a_size, const uint8_t *b, size_t b_size,
				 uint8_t *out, size_t max, unsigned int seed)
{
	parse(&program, a, a_size);
	parse(&other, b, b_size);
	mutate_splice(&program, &other, seed);
	return print(&program, out, max);
}
