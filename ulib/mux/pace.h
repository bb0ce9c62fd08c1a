/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: the size of a batch that a program handles in about a millisecond */
#ifndef DMRING_MUX_PACE_H
#define DMRING_MUX_PACE_H

#include <sys/param.h>
#include <linux/types.h>

#define TURN_NS	1000000ULL

/* Initially all zeros. The program has been working on @given records since @given_at (ns). */
struct pace {
	unsigned int limit;
	unsigned int given;
	__u64 given_at;
};

/* The program is back for more. Returns the size of the next batch, from 1 to @max. */
static inline unsigned int next_batch(struct pace *p, __u64 now, unsigned int max)
{
	if (p->given) {
		__u64 fits = p->given * TURN_NS / (now - p->given_at + 1);

		p->limit = MIN(fits, MIN(2 * p->limit, max));
		p->given = 0;
	}

	p->limit = MAX(p->limit, 1);
	return p->limit;
}

static inline void note_batch(struct pace *p, unsigned int count, __u64 now)
{
	p->given = count;
	p->given_at = now;
}

#endif /* DMRING_MUX_PACE_H */
