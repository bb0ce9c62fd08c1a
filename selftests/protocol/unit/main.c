// SPDX-License-Identifier: GPL-2.0-only
/* The unit tests of the protocol core. DMRING_ROUNDS scales the random tests, in per cent. */
#include "unit.h"

TEST_HARNESS_MAIN
