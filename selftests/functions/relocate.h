/* SPDX-License-Identifier: GPL-2.0-only */
/* Tests of moving instances away from hosts on which they keep failing */
#ifndef SELFTESTS_FUNCTIONS_RELOCATE_H
#define SELFTESTS_FUNCTIONS_RELOCATE_H

void relocate_add_tests(void);

#endif /* SELFTESTS_FUNCTIONS_RELOCATE_H */
