/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The harness of all C tests: the kernel's kselftest_harness.h, with a few additions
 *
 *	PROGRAM [WORD...]	runs the tests whose name contains one of the words, or all tests
 *	DMRING_STOP=1		ends the run at the first failure
 *	DMRING_HOST=SOCKET	tests dmring-host, and skips the tests in selftests/host/excused
 *
 * Each test runs in its own child process and process group. It starts with fresh global
 * variables, and its open files are closed when it ends. The tests of a program may be spread
 * over several files, of which one has TEST_HARNESS_MAIN. A TEST() is named "FILE.NAME".
 */
#ifndef SELFTESTS_LIB_KSELF_H
#define SELFTESTS_LIB_KSELF_H

/* The kernel's header defines these symbols. They are weak so that several files can include it. */
#pragma weak _fixture_global
#pragma weak __active_test
#pragma weak __wait_for_test

/* Each file needs its own copy of this function, because the counters of results are static. */
struct __fixture_metadata;
struct __fixture_variant_metadata;
struct __test_metadata;
static void __run_test(struct __fixture_metadata *f, struct __fixture_variant_metadata *variant,
		       struct __test_metadata *t);

#include <kselftest_harness.h>
#include <signal.h>
#include <sys/prctl.h>

#include "check.h"
#include "excused.h"

/* This only catches hangs. An emulated guest on a busy machine can be very slow. */
#undef TEST_TIMEOUT_DEFAULT
#define TEST_TIMEOUT_DEFAULT	600

#define KSELF_MAX_REPORTS	10	/* failures of CHECK() that one test prints */

/*
 * The running test. It is global so that helper functions can use ASSERT_EQ() and its relatives.
 * Only the test's main thread may use those macros. Other threads use CHECK().
 */
#pragma weak _metadata
struct __test_metadata *_metadata;

struct kself {
	void (*body)(struct __test_metadata *test, struct __fixture_variant_metadata *variant);
	void (*cleanup)(void);		/* optional: runs after the test and its teardown */
	unsigned int failed_checks;	/* atomic: any thread may call CHECK() */
	struct __fixture_metadata slow;	/* the tests of TEST_SLOW() */
};

#pragma weak kself
struct kself kself = { .slow.name = "slow" };

/* The group of this file's TEST()s. It replaces the group "global" of the kernel's harness. */
static struct __fixture_metadata kself_file;
#define _fixture_global kself_file

static void __attribute__((constructor)) kself_register_file(void)
{
	static char path[] = __BASE_FILE__;

	*strrchr(path, '.') = '\0';
	kself_file.name = strrchr(path, '/') ? strrchr(path, '/') + 1 : path;
	__register_fixture(&kself_file);
}

#define FIXTURE_WITHOUT_TEARDOWN(name)	FIXTURE_TEARDOWN(name) { }

/* Messages may be reworded, so tests compare only a key phrase. */
#define EXPECT_CONTAINS(text, phrase) \
	EXPECT_TRUE(strstr(text, phrase)) TH_LOG("the text is \"%s\"", text)

/* Like TEST(), but runs after all other tests, so that DMRING_STOP ends most failing runs early. */
#define TEST_SLOW(name)								\
	static struct __test_metadata _##name##_object;				\
	static void __attribute__((constructor(101))) mark_slow_##name(void)	\
	{									\
		_##name##_object.fixture = &kself.slow;				\
	}									\
	TEST(name)

#pragma weak check_failed
void check_failed(const char *file, int line, const char *what)
{
	if (__atomic_fetch_add(&kself.failed_checks, 1, __ATOMIC_RELAXED) < KSELF_MAX_REPORTS)
		printf("# %s:%d: %s\n", file, line, what);
	if (getenv("DMRING_STOP"))
		_exit(KSFT_FAIL);
}

/* Returns true if the running test has failed so far. A long loop can then end early. */
static inline bool kself_has_failed(void)
{
	return __atomic_load_n(&kself.failed_checks, __ATOMIC_RELAXED) || !_metadata->passed;
}

/* A failed ASSERT returns to kself_child() instead of aborting, so that the cleanup runs. */
#define __test_check_assert(test)

/*
 * Runs a test in its child process. The kernel's harness would end the child with _exit(), which
 * skips the sanitizers' leak check and does not write coverage data.
 */
static inline void kself_child(struct __test_metadata *test,
			       struct __fixture_variant_metadata *variant)
{
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	kself.body(test, variant);
	if (kself.cleanup)
		kself.cleanup();
	if (kself_has_failed())
		exit(KSFT_FAIL);
	if (!test->skip)
		exit(KSFT_PASS);
}

static inline bool kself_selects(char **words, const char *name)
{
	bool selected = !*words;

	for (; *words; words++)
		selected |= !!strstr(name, *words);
	return selected;
}

static inline void kself_run_test(struct __test_metadata *test,
				  struct __fixture_variant_metadata *variant)
{
	test->results = mmap(NULL, sizeof(*test->results), PROT_READ | PROT_WRITE,
			     MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (test->results == MAP_FAILED)
		ksft_exit_fail_msg("cannot map the test's results: %m\n");
	_metadata = test;
	kself.body = test->fn;
	test->fn = kself_child;
	__run_test(test->fixture, variant, test);
	test->fn = kself.body;
	munmap(test->results, sizeof(*test->results));
	if (!test->passed && getenv("DMRING_STOP"))
		ksft_exit_fail();
}

/* Returns true if @words select the test. If @run is true, also runs or skips it. */
static inline bool kself_visit_test(char **words, struct excuses *excuses, bool run,
				    struct __test_metadata *test,
				    struct __fixture_variant_metadata *variant)
{
	const char *label;
	char name[256];

	snprintf(name, sizeof(name), "%s%s%s.%s", test->fixture->name, *variant->name ? "." : "",
		 variant->name, test->name);
	label = excuses_find(excuses, name);
	if (!kself_selects(words, name))
		return false;
	if (run && label)
		ksft_test_result_skip("%s needs the module: %s\n", name, label);
	else if (run)
		kself_run_test(test, variant);
	return true;
}

/* Counts the tests that @words select. If @run is true, also runs them. */
static inline unsigned int kself_visit(char **words, struct excuses *excuses, bool run)
{
	struct __fixture_variant_metadata no_variant = { .name = "" }, *variant;
	struct __fixture_metadata *fixture;
	struct __test_metadata *test;
	unsigned int count = 0;

	for (fixture = __fixture_list; fixture; fixture = fixture->next) {
		for (variant = fixture->variant ?: &no_variant; variant; variant = variant->next) {
			for (test = fixture->tests; test; test = test->next)
				count += kself_visit_test(words, excuses, run, test, variant);
		}
	}
	return count;
}

static inline int kself_main(int argc, char **argv)
{
	const char *host = getenv("DMRING_HOST");
	char **words = argv + (argc > 0);
	struct excuses excuses = {};
	unsigned int count;

	setvbuf(stdout, NULL, _IOLBF, 0);
	__register_fixture(&kself.slow);
	ksft_print_header();
	if (host && *host)
		excuses_read(&excuses);
	count = kself_visit(words, &excuses, false);
	excuses_check_matched(&excuses);
	if (!count)
		ksft_exit_fail_msg("no test has such a word in its name\n");
	ksft_set_plan(count);
	kself_visit(words, &excuses, true);
	ksft_print_cnts();
	return ksft_get_fail_cnt() ? KSFT_FAIL : KSFT_PASS;
}

/* TEST_HARNESS_MAIN calls this function. */
#define test_harness_run kself_main

#endif /* SELFTESTS_LIB_KSELF_H */
