/* SPDX-License-Identifier: GPL-2.0-only */
/* Tests of the rules for floating addresses */
#ifndef SELFTESTS_FUNCTIONS_ADDRESSES_H
#define SELFTESTS_FUNCTIONS_ADDRESSES_H

void addresses_add_tests(void);

#endif /* SELFTESTS_FUNCTIONS_ADDRESSES_H */
