/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: which of a program's messages may be lost. Threads: the send side. */
#ifndef DMRING_TALLY_H
#define DMRING_TALLY_H

#include <stddef.h>
#include <linux/types.h>

/**
 * struct dmring_tally - the fate of a program's messages. A connection passes it to its next member
 * @accepted: number of accepted messages
 * @base: how many of those the kernel will never count
 * @lost: the kernel's count of lost messages, as far as the send side has seen it
 * @doubtful: @accepted when @lost last changed; the outcome of all these messages is unknown
 * @flushed: the outcome of so many messages was reported by dmring_flush() or by a failed send
 * @cause: the cause of the last loss, or NULL if the kernel has counted that
 */
struct dmring_tally {
	__u64 accepted;
	__u64 base;
	__u64 lost;
	__u64 doubtful;
	__u64 flushed;
	const char *cause;
};

#define UNCOUNTED_LOSS	(~0ULL)

/* Report a loss that the kernel has not counted, as if it had. */
static inline void dmring_tally_lose(struct dmring_tally *t, const char *cause)
{
	t->lost = UNCOUNTED_LOSS;
	t->cause = cause;
}

/* @lost is the ring's count. */
static inline void dmring_tally_see_losses(struct dmring_tally *t, __u64 lost)
{
	if (lost == t->lost)
		return;

	if (t->lost != UNCOUNTED_LOSS)
		t->cause = NULL;
	t->lost = lost;
	t->doubtful = t->accepted;
	/* A minority that was given a quorum can lose messages that an earlier flush confirmed. */
	t->flushed = 0;
}

/* The number of the first message that a flush covers */
static inline __u64 dmring_tally_unflushed(struct dmring_tally *t, __u64 lost)
{
	dmring_tally_see_losses(t, lost);
	return t->flushed + 1;
}

#endif /* DMRING_TALLY_H */
