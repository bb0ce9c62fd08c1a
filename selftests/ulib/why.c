// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Test that dmring_why() describes only the last call. A call that succeeds, or fails without a
 * message, clears the previous message.
 */
#include "../lib/calls.h"

static struct dmring *r;	/* serves "s", has one pending request, and reads */
static struct dmring *full;	/* serves "full"; its queue holds one request */
static __u64 cap;
static char buf[16];
static void *space;
static struct dmring_msg msg;
static const struct dmring_msg *m;
static struct dmring_ev ev;

static void handle(struct dmring *on, const struct dmring_msg *what, void *arg)
{
}

static int show(const struct dmring_member_status *s, void *arg)
{
	return 0;
}

static int attach(void)
{
	struct dmring *other;

	return try_attach(&other, "why") ?: dmring_detach(other);
}

static int call(const char *service)
{
	return dmring_call_start(r, service, "x", 1, 1, 0, -1);
}

#define TABLE(X)									\
	X(attach(), 0, "")								\
	X(dmring_send(r, "x", 1), 0, "")						\
	X(dmring_send_wait(r, "x", 1, 0), 0, "")					\
	X(dmring_reserve(r, 5, &space), 0, "")						\
	X(dmring_reserve(r, 5, &space), -EBUSY, "reservation")				\
	X(dmring_send(r, "x", 1), -EBUSY, "reservation")				\
	X(call("s"), -EBUSY, "reservation")						\
	X(dmring_commit(r, 6), -EINVAL, "reservation")					\
	X(dmring_commit(r, 5), 0, "")							\
	X(dmring_discard(r), -EINVAL, "reservation")					\
	X(dmring_submit(r), 0, "")							\
	X(dmring_recv(r, buf, 0), -EMSGSIZE, "1 bytes")					\
	X(dmring_recv(r, buf, sizeof(buf)), 1, "")					\
	X(dmring_peek(r, &msg), 0, "")							\
	X(dmring_intact(r), 0, "")							\
	X(dmring_recv(r, buf, sizeof(buf)), -EBUSY, "held")				\
	X(dmring_release(r), 0, "")							\
	X(dmring_next(r, &m, 0), 0, "")							\
	X(dmring_next(r, &m, 0), -ETIMEDOUT, "")					\
	X(dmring_peek(r, &msg), -EAGAIN, "")						\
	X(dmring_event(r, &ev), -EAGAIN, "")						\
	X(dmring_wait(r, DMRING_WAIT_READ, 1, 0), -ETIMEDOUT, "")			\
	X(dmring_wait(r, 0, 1, 0), -EINVAL, "nothing to wait for")			\
	X(dmring_wake(r), 0, "")							\
	X(dmring_next(r, &m, 0), -ECANCELED, "")					\
	X(dmring_offer(r, "s", NULL), -EEXIST, "offers")				\
	X(dmring_offer(r, "t", NULL), 0, "")						\
	X(dmring_withdraw(r, "t"), 0, "")						\
	X(dmring_withdraw(r, "t"), -ENOENT, "does not offer")				\
	X(call("full"), 0, "")								\
	X(call("full"), -EAGAIN, "")							\
	X(dmring_call_queue(r, "full", "x", 1, 2, 0, -1), 0, "")			\
	X(dmring_call(r, "full", "x", 1, buf, 1, 0), -ETIMEDOUT, "space to send")	\
	X(dmring_call(r, "none", "x", 1, buf, 1, -1), -ESRCH, "nobody serves")		\
	X(dmring_reply(r, cap, "x", 1), 0, "")						\
	X(dmring_reply(r, cap, "x", 1), -ESTALE, "no such request")			\
	X(dmring_reply_wait(r, 0, "x", 1, 0), -EINVAL, "capability 0")			\
	X(dmring_refuse(r, cap, 0), -EINVAL, "not a valid errno")				\
	X(dmring_status_set(r, 1, 1, "well"), 0, "")					\
	X(dmring_status_set(r, 1, 1, NULL), -EINVAL, "text is NULL")				\
	X(dmring_status_each(r, show, NULL), 1, "")					\
	X(dmring_ballot(r, 1, 1), -EOPNOTSUPP, "no proxy")				\
	X(dmring_resign(r), -EOPNOTSUPP, "no proxy")					\
	X(dmring_dispatch_stop(r), -EINVAL, "no dispatch")				\
	X(dmring_dispatch_start(r, handle, NULL), 0, "")				\
	X(dmring_peek(r, &msg), -EBUSY, "dispatch")					\
	X(dmring_dispatch_stop(r), 0, "")						\
	X(dmring_detach(r), 0, "")

/* Make each call after a failure that has left a message */
#define TRY(call, result, phrase) do {							\
	CHECK(dmring_attach(NULL, "", NULL) == -EINVAL && *dmring_why());		\
	EXPECT_FAILS(result, call, phrase);						\
	EXPECT_EQ(!*(phrase), !*dmring_why()) TH_LOG("%s: %s", #call, dmring_why());	\
} while (0);

TEST(describes_only_the_last_call)
{
	struct dmring *client = join("why", .flags = DMRING_CALLS | DMRING_SEND_ONLY);

	ASSERT_EQ(0, try_attach(&r, "why", .flags = DMRING_CALLS));
	full = join("why", .flags = DMRING_CALLS | DMRING_SEND_ONLY, .queue_len = 1);
	CHECK(!dmring_offer(r, "s", NULL) && !dmring_offer(full, "full", NULL));
	CHECK(!dmring_call_start(client, "s", "x", 1, 1, 0, -1));
	CHECK(!dmring_next(r, &m, 0));
	cap = m->ref;
	CHECK(!dmring_release(r));
	TABLE(TRY)
}
