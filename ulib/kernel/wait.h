/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: the free input space of a kernel ring, its doorbell, and waiting on it */
#ifndef DMRING_WAIT_H
#define DMRING_WAIT_H

#include <errno.h>

#include "stream.h"

/* The shortfall of a message or request that goes through an ioctl */
#define BY_IOCTL	(2ULL * DMRING_SPACE_MAX)
/* The shortfall of such a reply. It waits for earlier replies or dmring-host, never for input. */
#define REPLY_BY_IOCTL	(BY_IOCTL + 1)
/* The shortfall of a message on a drained host. Requests and replies do not wait for that. */
#define UNTIL_REJOINED	(BY_IOCTL + 2)
#define REPLY_POLL_MS	10	/* between checks whether that reply can be sent */

/* Bytes of input space that a message occupies */
static inline __u64 in_cost(size_t len)
{
	__u64 n = sizeof(struct dmring_in_rec) + (__u64)len;

	return (n + DMRING_ALIGN - 1) & ~(__u64)(DMRING_ALIGN - 1);
}

static inline __u64 free_space(struct dmring_member *k)
{
	__u64 used;

	if (k->late_send && !dmring_member_settle(k))
		return 0;

	/* Pairs with the pump, which stores in_head (release) after it has copied. */
	k->in_head = load_acquire(&k->s.kernel->in_head);
	used = k->in_tail - k->in_head;
	return used > k->s.a.in_size ? 0 : k->s.a.in_size - used;
}

static inline bool has_space(struct dmring_member *k, __u64 need)
{
	if (k->in_tail - k->in_head + need <= k->s.a.in_size)
		return true;
	return free_space(k) >= need;
}

/* Bytes that a write wait needs: enough for @len, and for the last send that failed */
static inline __u64 space_wanted(const struct dmring_member *k, size_t len)
{
	return k->shortfall > in_cost(len) ? k->shortfall : in_cost(len);
}

/* For dmring_ioc_enter.room. If @need exceeds the input space, wait until no SEND is pending. */
static inline __u32 room_to_await(const struct dmring_member *k, __u64 need)
{
	if (need == REPLY_BY_IOCTL)
		return DMRING_ROOM_REPLY;
	if (need == UNTIL_REJOINED)
		return DMRING_ROOM_MESSAGE;
	return need > load_relaxed(&k->s.a.in_size) ? DMRING_ALIGN : need;
}

static inline bool is_read_only(const struct dmring_member *k)
{
	return load_relaxed(&k->s.group->flags) & DMRING_GROUP_NO_QUORUM;
}

static inline bool is_drained(const struct dmring_member *k)
{
	return load_relaxed(&k->s.group->flags) & DMRING_GROUP_DRAINED;
}

static inline int io_error(struct dmring_member *k)
{
	if (errno == ENOBUFS)
		return dmring_fail(-ENOBUFS,
				   "cannot send: over the user's memory limit; raise dmring.user_memory_mib");
	return errno == ENOTCONN ? dmring_detached_error(k) : -errno;
}

/* Ask the kernel for @need bytes of input space. Returns 0, -EAGAIN or another error. */
int dmring_member_request_space(struct dmring_member *k, __u64 need) __attribute((cold));

/* Operations of struct dmring_ops */
int dmring_member_submit(struct dmring *r);
int dmring_member_submit_later(struct dmring *r);
int dmring_member_wait(struct dmring *r, unsigned int what, size_t n, int timeout_ms);
int dmring_member_wait_reply(struct dmring *r, struct dmring_response *a);
int dmring_member_wake(struct dmring *r);

#endif /* DMRING_WAIT_H */
