/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring: what the public functions share
 *
 * A public function checks its arguments. It then calls the connection, or the back end of a
 * member. The headers in include/ have the rules for threads. These files take no locks.
 *
 *   wait       the descriptors, dmring_wait(), and repeating a send that has found no space
 *   state      the counters, the quorum, the status and the proxy election
 *   send       messages and their confirmation
 *   subscribe  subscriptions
 *   visible    messages that no subscriber can miss unknowingly
 *   receive    peeking, copying, and events
 *   serve      services and replies
 *   call       requests
 *   retry      dmring_call_queue()
 *   next       the receive loop
 *   dispatch   the dispatch thread
 *   attach     attach and detach
 */
#ifndef DMRING_API_H
#define DMRING_API_H

#include "../arguments.h"
#include "../backend.h"
#include "../clock.h"
#include "../connection/entry.h"

/* dmring_api_enter() for a function with a topic. Only a @prefix may be empty. */
static inline int check_topic(struct dmring *r, const void *topic, size_t len, bool prefix)
{
	int ret = dmring_api_enter(r);

	if (ret)
		return ret;
	if (len > DMRING_TOPIC_MAX)
		return dmring_fail(-ENAMETOOLONG, "a topic of %zu bytes is too long (at most %u)",
				   len, DMRING_TOPIC_MAX);
	if (len ? !topic : !prefix)
		return dmring_fail(-EINVAL, "the topic is empty");
	return 0;
}

/*
 * Sending
 */

static inline int sender_is_busy(void)
{
	dmring_fail(-EBUSY,
		    "cannot send: a reservation is open, or another thread is sending on this handle");
	return -EBUSY;
}

/* A connection has a lock, so only a reservation keeps a thread from sending. */
static inline int check_unreserved(const struct dmring *r)
{
	return load_relaxed(&r->open) ? sender_is_busy() : 0;
}

/*
 * Claim the send side of a member. The atomic exchange detects a concurrent sender reliably, and
 * pairs with the release in end_send(). Members that batch or poll do without it, for speed.
 */
static inline int begin_send(struct dmring *r)
{
	if (!(r->flags & (DMRING_POLL | DMRING_BATCH)))
		return __atomic_exchange_n(&r->open, true, __ATOMIC_ACQUIRE) ? sender_is_busy() : 0;

	if (load_relaxed(&r->open))
		return sender_is_busy();
	store_relaxed(&r->open, true);
	return 0;
}

static inline void end_send(struct dmring *r)
{
	store_release(&r->open, false);
}

static inline int submit(struct dmring *r)
{
	return is_connection(r) ? dmring_connection_submit(r) : r->ops->submit(r);
}

/* A member has accepted a request or a reply. With DMRING_BATCH, the program submits. */
static inline int submit_for_member(struct dmring *r)
{
	return r->flags & DMRING_BATCH ? 0 : after_doorbell(r->ops->submit(r));
}

/**
 * struct resend - a send that has failed with -EAGAIN. A larger structure has its arguments
 * @try: sends it again
 * @len: the space to wait for, as in dmring_wait()
 * @deadline: in ns, 0 for never
 */
struct resend {
	int (*try)(struct dmring *r, const struct resend *s);
	size_t len;
	__u64 deadline;
};

/* wait.c: wait for space and try again, until the result is not -EAGAIN. -ETIMEDOUT says why. */
int dmring_resend(struct dmring *r, const struct resend *s);

/* call.c: pass a checked request to the back end of a member, and submit it. */
int dmring_request(struct dmring *r, const struct dmring_in_request *q, const void *data,
		   size_t len);

/*
 * Receiving
 */

/*
 * Start a function that receives, as dmring_api_enter() does. After false, the function returns
 * dmring_cannot_receive(). With both calls in its last statements, it needs no stack frame.
 */
static inline bool may_receive(struct dmring *r)
{
	why_clear();
	return r && !dmring_forked(r->generation) && !load_relaxed(&r->dispatch);
}

/* wait.c: return the error, with its message. */
int dmring_cannot_receive(struct dmring *r) __attribute((cold));

static inline int peek(struct dmring *r, struct dmring_msg *m, enum dmring_want want)
{
	return is_connection(r) ? dmring_connection_peek(r, m, want) : r->ops->next(r, m, want);
}

/* A connection's copies cannot be overwritten. */
static inline int check_held(struct dmring *r, bool last)
{
	return is_connection(r) ? 0 : r->ops->check(r, last);
}

static inline void consume(struct dmring *r)
{
	if (is_connection(r))
		dmring_connection_release(r);
	else
		r->ops->consume(r);
}

/* The longest time (ms) that a reader may sleep; negative for no limit */
static inline int sleep_limit(struct dmring *r)
{
	return is_connection(r) ? dmring_connection_until(r) : r->ops->until(r);
}

static inline void update_weight(struct dmring *r)
{
	if (!is_connection(r))
		update_member_weight(r);
	else if (r->flags & DMRING_WEIGH)
		dmring_connection_update_weight(r);
}

/* retry.c: take note of the reply @m to a queued request. If true, the caller skips @m. */
bool dmring_retry_requeue(struct dmring *r, const struct dmring_msg *m);
/*
 * Send the queued requests that are due. Returns 1 if one failed and r->msg is its error reply.
 * @has_read_all: no reply is unread, so requests in flight may time out.
 */
int dmring_retry_flush(struct dmring *r, bool has_read_all);
/* Milliseconds until the next retry or deadline; negative for none */
int dmring_retry_timeout(const struct dmring *r);
void dmring_retry_free(struct dmring_call_queue *q);

/* dispatch.c: whether the caller is the dispatch thread of @r */
bool dmring_in_dispatch(const struct dmring *r);

#endif /* DMRING_API_H */
