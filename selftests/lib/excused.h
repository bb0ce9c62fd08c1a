/* SPDX-License-Identifier: GPL-2.0-only */
/* The harness's reader of selftests/host/excused, the tests that cannot run on dmring-host */
#ifndef SELFTESTS_LIB_EXCUSED_H
#define SELFTESTS_LIB_EXCUSED_H

#include <kselftest.h>
#include <limits.h>
#include <stdbool.h>
#include <string.h>

#define EXCUSES_MAX	32	/* of one program */

struct excuse {
	char program[64];
	char test[128];
	char label[32];
	bool has_matched;
};

struct excuses {
	struct excuse entry[EXCUSES_MAX];
	unsigned int count;
};

/* A program need not have been built, so its source counts too. */
static inline bool excuse_has_program(const struct excuse *e, const char *folder)
{
	char path[PATH_MAX + sizeof(e->program) + 4];
	int len = snprintf(path, sizeof(path), "%s/%s.c", folder, e->program);

	if (!access(path, F_OK))
		return true;
	path[len - 2] = '\0';
	return !access(path, F_OK);
}

static inline void excuses_add(struct excuses *all, const char *line, const char *folder,
			       const char *program)
{
	struct excuse e = {};

	if (sscanf(line, "%63s | %127s | %31s", e.program, e.test, e.label) != 3 ||
	    !excuse_has_program(&e, folder))
		ksft_exit_fail_msg("host/excused: invalid line, or unknown program: %s", line);
	if (strcmp(e.program, program))
		return;
	if (all->count == EXCUSES_MAX)
		ksft_exit_fail_msg("host/excused: too many lines for %s\n", program);
	all->entry[all->count++] = e;
}

/* Splits this program's path after its last folder "selftests". Returns the rest, or NULL. */
static inline const char *excuses_split_path(char folder[PATH_MAX])
{
	char *at, *end = NULL;

	if (!realpath("/proc/self/exe", folder))
		ksft_exit_fail_msg("cannot find this program's path: %m\n");
	for (at = folder; (at = strstr(at, "/selftests/")); at++)
		end = at + strlen("/selftests");
	if (!end)
		return NULL;
	*end = '\0';
	return end + 1;
}

/* Reads this program's lines. A program outside the tree has none. */
static inline void excuses_read(struct excuses *all)
{
	char folder[PATH_MAX], line[PATH_MAX + 16];
	const char *program = excuses_split_path(folder);
	FILE *file;

	if (!program)
		return;
	snprintf(line, sizeof(line), "%s/host/excused", folder);
	file = fopen(line, "re");
	if (!file)
		ksft_exit_fail_msg("cannot open %s: %m\n", line);
	while (fgets(line, sizeof(line), file))
		if (*line != '#' && *line != '\n')
			excuses_add(all, line, folder, program);
	fclose(file);
}

/* Returns the label that excuses @test, or NULL. */
static inline const char *excuses_find(struct excuses *all, const char *test)
{
	for (struct excuse *e = all->entry; e < all->entry + all->count; e++) {
		if (!strcmp(e->test, "*") || !strcmp(e->test, test)) {
			e->has_matched = true;
			return e->label;
		}
	}
	return NULL;
}

/* Call this after excuses_find() has seen all tests. */
static inline void excuses_check_matched(const struct excuses *all)
{
	for (const struct excuse *e = all->entry; e < all->entry + all->count; e++)
		if (!e->has_matched)
			ksft_exit_fail_msg("host/excused: %s has no test %s\n", e->program,
					   e->test);
}

#endif /* SELFTESTS_LIB_EXCUSED_H */
