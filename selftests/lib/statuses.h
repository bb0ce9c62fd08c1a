/* SPDX-License-Identifier: GPL-2.0-only */
/* Helpers for the tests of member statuses */
#ifndef SELFTESTS_LIB_STATUSES_H
#define SELFTESTS_LIB_STATUSES_H

#include "fixture.h"

#define BATCH	64	/* the library's batch size */
#define MANY	200

/* The options of a member that needs little memory */
#define SMALL_MEMBER	.flags = DMRING_SEND_ONLY, .in_size = 4096

/* The statuses from one iteration, and an optional action during it */
struct seen {
	int n;
	struct dmring_member_status s[2 * MANY];
	int at;		/* call @then and return @result at the nth status; 0 for never */
	int result;
	void (*then)(void *arg);
	void *arg;
};

static inline int note(const struct dmring_member_status *s, void *arg)
{
	struct seen *seen = arg;

	if (seen->n == 2 * MANY)
		return -E2BIG;
	seen->s[seen->n++] = *s;
	if (seen->n != seen->at)
		return 0;
	if (seen->then)
		seen->then(seen->arg);
	return seen->result;
}

/* Collects all statuses that @r sees and checks their order. The caller checks their content. */
static inline void look(struct dmring *r, struct seen *seen)
{
	int i, ret;

	seen->n = 0;
	ret = dmring_status_each(r, note, seen);
	ASSERT_EQ(seen->n, ret) TH_LOG("%s", dmring_why());
	for (i = 0; i < seen->n; i++) {
		EXPECT_EQ(0, seen->s[i].node);
		if (i)
			EXPECT_LT(seen->s[i - 1].member, seen->s[i].member);
	}
}

/* Returns how often member @id was listed, and its status in *@s. */
static inline int times(const struct seen *seen, uint32_t id, struct dmring_member_status *s)
{
	int i, n = 0;

	for (i = 0; i < seen->n; i++) {
		if (seen->s[i].member == id) {
			*s = seen->s[i];
			n++;
		}
	}
	return n;
}

/* Expects the status of @m exactly once, and compares every byte. */
static inline void shows(const struct seen *seen,
			 struct dmring *m, uint32_t state, uint32_t progress, const char *text)
{
	char whole[DMRING_STATUS_SIZE] = "";
	struct dmring_member_status s = {};

	strncpy(whole, text, sizeof(whole) - 1);
	ASSERT_EQ(1, times(seen, dmring_id(m), &s)) TH_LOG("member %u", dmring_id(m));
	EXPECT_EQ(state, s.state);
	EXPECT_EQ(progress, s.progress);
	EXPECT_EQ(0, memcmp(whole, s.text, sizeof(whole))) TH_LOG("%.64s", s.text);
}

static inline int set(struct dmring *r, uint32_t state)
{
	char text[16];

	snprintf(text, sizeof(text), "%u", state);
	return dmring_status_set(r, state, 3 * state, text);
}

/* Attaches @many[@from] to @many[@to - 1]. Each sets its index as its status. */
static inline void crowd(const char *name, struct dmring **many, int from, int to)
{
	for (; from < to; from++) {
		many[from] = join(name, SMALL_MEMBER);
		ASSERT_EQ(0, set(many[from], from)) TH_LOG("%s", dmring_why());
	}
}

#endif /* SELFTESTS_LIB_STATUSES_H */
