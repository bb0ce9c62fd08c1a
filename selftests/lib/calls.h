/* SPDX-License-Identifier: GPL-2.0-only */
/* Helpers for the RPC tests on one host: clients, servers, and checks of what they receive */
#ifndef SELFTESTS_LIB_CALLS_H
#define SELFTESTS_LIB_CALLS_H

#include "fixture.h"

/* Joins as a member that can call and serve, with further fields of struct dmring_opts. */
#define join_calls(ring, ...)	join(ring, .flags = DMRING_CALLS, __VA_ARGS__)
/* The value of the field "services" */
#define SERVICES(...)		((const char *const []){ __VA_ARGS__, NULL })

/* The clients @c and @d, and the servers @s and @t. At first, only @s offers "work". */
#define CALL_MEMBERS	const char *name; struct dmring *c, *d, *s, *t

/* Fills a fixture that has CALL_MEMBERS. The servers have a small output space in the module. */
#define set_up_calls(self, ...) do {							\
	(self)->name = add_ring(.mode = 0666, __VA_ARGS__);				\
	(self)->c = join_calls((self)->name);						\
	(self)->d = join_calls((self)->name);						\
	(self)->s = join_calls((self)->name, .out_size = in_process_scope() ? 0 : 8192);	\
	(self)->t = join_calls((self)->name, .out_size = in_process_scope() ? 0 : 8192);	\
	ASSERT_EQ(0, dmring_offer((self)->s, "work", NULL)) TH_LOG("%s", dmring_why());	\
} while (0)

static inline int ask(struct dmring *c, const char *text, uint64_t cookie, unsigned int flags,
		      int ms)
{
	return dmring_call_start(c, "work", text, strlen(text), cookie, flags, ms);
}

/* Expects a request with this text as the next record. Returns its reply capability. */
static inline uint64_t expect_request(struct dmring *s, const char *text)
{
	struct dmring_msg m;

	ASSERT_EQ(0, peek_wait(s, &m, DELIVERY_MS)) TH_LOG("no request \"%s\"", text);
	ASSERT_EQ(DMRING_REC_REQUEST, m.type);
	ASSERT_EQ(strlen(text), m.len);
	ASSERT_EQ(0, memcmp(m.data, text, m.len));
	ASSERT_EQ(0, dmring_release(s));
	return m.ref;
}

/* Expects the request @text at server @s, and replies with @reply. */
static inline void serve_request(struct dmring *s, const char *text, const char *reply)
{
	ASSERT_EQ(0, dmring_reply(s, expect_request(s, text), reply, strlen(reply)));
}

/* Expects the reply to @cookie as the next record that is not a broadcast. Returns its flags. */
static inline unsigned int expect_reply(struct dmring *c, uint64_t cookie, int error,
					const char *text)
{
	struct dmring_msg m;

	do {
		ASSERT_EQ(0, peek_wait(c, &m, DELIVERY_MS))
			TH_LOG("request %llu did not complete", (unsigned long long)cookie);
	} while (m.type == DMRING_REC_DATA);
	ASSERT_EQ(DMRING_REC_REPLY, m.type);
	EXPECT_EQ(cookie, m.ref);
	EXPECT_EQ(error, m.error) TH_LOG("%s", strerror(-m.error));
	ASSERT_EQ(strlen(text), m.len);
	EXPECT_EQ(0, memcmp(m.data, text, m.len));
	ASSERT_EQ(0, dmring_release(c));
	return m.flags;
}

static inline void expect_nothing(struct dmring *r)
{
	struct dmring_msg m;

	EXPECT_EQ(-EAGAIN, peek_wait(r, &m, in_process_scope() ? 0 : 50));
}

/* Expects an event of type @what with this reason, and returns it. */
static inline struct dmring_ev expect_event(struct dmring *r, int what, int reason)
{
	struct dmring_ev ev = {};

	ASSERT_TRUE(rig_within(DELIVERY_MS, !dmring_event(r, &ev)));
	EXPECT_EQ(what, ev.what);
	EXPECT_EQ(reason, ev.reason);
	return ev;
}

/*
 * Expects that a reply of @r, whose call has returned @result, is rejected as stale. In process
 * scope the call itself fails. The module accepts the reply first, and then sends an event.
 */
static inline void expect_stale(struct dmring *r, int result)
{
	ASSERT_EQ(in_process_scope() ? -ESTALE : 0, result);
	if (!in_process_scope())
		expect_event(r, DMRING_EV_REJECTED, ESTALE);
}

/*
 * Waits until servers hold exactly @n requests. A request that was sent counts only after the
 * kernel has delivered it to a server.
 */
static inline bool are_open(const char *name, uint64_t n)
{
	return rig_within(WAIT_MS, rig_ring_stat(name, DMRING_A_STAT_CALLS_OPEN) == n);
}

#endif /* SELFTESTS_LIB_CALLS_H */
