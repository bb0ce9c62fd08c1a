// SPDX-License-Identifier: GPL-2.0-only
/*
 * Runs the programs of a file, on any kernel. Prints KTAP. run.h draws the set-up.
 *
 *   replay FILE               as tests: each step must succeed, or fail as its "error" says
 *   replay --as-fuzzer FILE   as the fuzzer ran them, for a finding or a journal
 */
#include <err.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <kselftest.h>

#include "run.h"

static char *read_file(const char *path)
{
	FILE *file = fopen(path, "re");
	char *text = NULL;
	size_t size;

	if (!file || getdelim(&text, &size, '\0', file) < 0)
		err(EXIT_FAILURE, "cannot read %s", path);
	fclose(file);
	return text;
}

int main(int argc, char **argv)
{
	bool as_fuzzer = argc == 3 && !strcmp(argv[1], "--as-fuzzer"), ok;
	static struct program p;
	const char *text;

	if (argc != 2 + as_fuzzer)
		errx(2, "usage: replay [--as-fuzzer] FILE");
	text = read_file(argv[argc - 1]);
	run_init(!as_fuzzer);
	if (as_fuzzer && fault_init())
		fault_target(getpid());
	ksft_print_header();
	while (*text) {
		if (program_parse(&p, &text, run_types))
			return EXIT_FAILURE;
		if (!p.steps)
			continue;
		ok = run_program(&p);
		run_reset();
		ksft_test_result(ok, "%s\n", p.name);
	}
	ksft_set_plan(ksft_test_num());
	return ksft_get_fail_cnt() ? EXIT_FAILURE : EXIT_SUCCESS;
}
