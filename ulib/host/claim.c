// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: claims on the areas whose idle pages dmring-host discards
 *
 * host/server/trim.c describes the protocol.
 */
#include <poll.h>

#include "packets.h"

static bool try_claim(struct dmring_host_file *f, __u64 *claim, __u64 value)
{
	store_relaxed(claim, value);
	/* The barrier and the load pair with exclude_member(). */
	full_fence();
	return !load_acquire(&f->user->is_trimming);
}

int dmring_host_claim_input(struct dmring_host_file *f, __u64 end)
{
	struct pollfd hangup = { .fd = f->fd };
	__u64 deadline = 0;

	while (!try_claim(f, &f->user->in_claim, end)) {
		deadline = deadline ?: deadline_in(BRIEF_MS);
		if (!left_ms(deadline)) {
			/* An edge-triggered poller needs a new EPOLLOUT. */
			dmring_host_plug(f);
			return -EAGAIN;
		}

		if (uncancellable(poll(&hangup, 1, 1)) > 0)
			return dmring_host_ended(f);
	}
	return 0;
}

bool dmring_host_claim_staging(struct dmring_host_file *f)
{
	return !f->user || try_claim(f, &f->user->staging_claim, 1);
}
