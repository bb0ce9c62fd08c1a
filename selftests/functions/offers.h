/* SPDX-License-Identifier: GPL-2.0-only */
/* Tests of the rules for the options of offers */
#ifndef SELFTESTS_FUNCTIONS_OFFERS_H
#define SELFTESTS_FUNCTIONS_OFFERS_H

void offers_add_tests(void);

#endif /* SELFTESTS_FUNCTIONS_OFFERS_H */
