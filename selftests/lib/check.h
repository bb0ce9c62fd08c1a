/* SPDX-License-Identifier: GPL-2.0-only */
/* The part of the harness (kself.h) that helper files and C++ files can include on its own */
#ifndef SELFTESTS_LIB_CHECK_H
#define SELFTESTS_LIB_CHECK_H

#ifdef __cplusplus
extern "C"
#endif
void check_failed(const char *file, int line, const char *what);

/*
 * Fails the running test if @cond is false. The test continues. Unlike EXPECT_TRUE(), this needs
 * no _metadata, so it works in any function and thread of the test's process.
 */
#define CHECK(cond) ((cond) ? (void)0 : check_failed(__FILE__, __LINE__, #cond))

#endif /* SELFTESTS_LIB_CHECK_H */
