/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * When libdmring and dmring-host spin before they sleep
 *
 * A spin that succeeds saves a sleep and a wake-up. So it earns their cost, and each spin pays for
 * its own time. Streams and back-to-back calls make a profit. Messages at a steady rate do not,
 * even if each arrives during the spin. Whenever the budget is exhausted, the number of waits
 * without a spin doubles.
 */
#ifndef DMRING_HOST_SPIN_BUDGET_H
#define DMRING_HOST_SPIN_BUDGET_H

#include <stdbool.h>

#define SPIN_NS		100000	/* the longest spin; it must outlast the other side's wake-up */
#define SPIN_GAIN_NS	30000
#define SPIN_SAVINGS_NS	(4 * SPIN_NS)
#define SPIN_SKIPS_MAX	1023

/**
 * struct spin_budget - all zeros at first. It is only a hint, so threads may overwrite each other
 * @balance: from -SPIN_NS to SPIN_SAVINGS_NS
 * @skips: so many waits do not spin
 * @backoff: what @skips becomes when the budget is next exhausted
 */
struct spin_budget {
	int balance;
	unsigned short skips;
	unsigned short backoff;
} __attribute((aligned(8)));

/* Should this wait spin first? */
static inline bool spin_budget_allows(struct spin_budget *b)
{
	if (!b->skips)
		return true;

	b->skips--;
	return false;
}

/* A spin has lasted @ns. From SPIN_NS on it has failed, perhaps because it lost the CPU. */
static inline void spin_budget_charge(struct spin_budget *b, unsigned long long ns)
{
	b->balance += ns < SPIN_NS ? SPIN_GAIN_NS - (int)ns : -SPIN_NS;

	if (b->balance >= SPIN_SAVINGS_NS) {
		b->balance = SPIN_SAVINGS_NS;
		b->backoff /= 2;
	} else if (b->balance <= -SPIN_NS) {
		b->balance = 0;
		b->skips = b->backoff;
		b->backoff = (2 * b->backoff + 1) & SPIN_SKIPS_MAX;
	}
}

#endif /* DMRING_HOST_SPIN_BUDGET_H */
