// SPDX-License-Identifier: GPL-2.0-only
/*
 * The behaviour that libdmring has in every scope. Each test has a variant for each scope:
 *
 *	cases .process.		on this machine
 *	cases .machine		in a guest with the module
 *
 * ../process.c tests what only process scope has. ../../kmod tests what only the module has.
 */
#include "../../lib/kself.h"

TEST_HARNESS_MAIN
