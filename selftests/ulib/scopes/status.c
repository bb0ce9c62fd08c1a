// SPDX-License-Identifier: GPL-2.0-only
/*
 * Member statuses in both scopes
 *
 *	a, b, many[] --- set ---> ring's statuses ---> a, b, or any of them
 */
#include "../../lib/statuses.h"

#define WALKS	500
#define SETTERS	3
#define JOINERS	2
#define READERS	2

#define LONGEST	"012345678901234567890123456789012345678901234567890123456789012"

FIXTURE(status) {
	const char *name;
	struct dmring *a;
	struct dmring *b;
	struct dmring *many[MANY];
};

FIXTURE_SCOPES(status);

FIXTURE_SETUP(status)
{
	test_scope = variant->scope;
	self->name = add_ring(.slots = 512);
	self->a = join(self->name, SMALL_MEMBER);
	self->b = join(self->name, SMALL_MEMBER);
}

FIXTURE_WITHOUT_TEARDOWN(status)

static void shows_set(const struct seen *seen, struct dmring *m, uint32_t state)
{
	char text[16];

	snprintf(text, sizeof(text), "%u", state);
	shows(seen, m, state, 3 * state, text);
}

TEST_F(status, initially_empty)
{
	struct seen seen = {};

	look(self->a, &seen);
	EXPECT_EQ(0, seen.n);
}

TEST_F(status, set_and_replaced)
{
	struct seen seen = {};

	ASSERT_EQ(0, dmring_status_set(self->a, 1, 50, "half"));
	look(self->b, &seen);
	EXPECT_EQ(1, seen.n);
	shows(&seen, self->a, 1, 50, "half");
	/* A reader also sees its own status. */
	ASSERT_EQ(0, dmring_status_set(self->b, ~0U, 0, "b"));
	ASSERT_EQ(0, dmring_status_set(self->a, 0, ~0U, "a"));
	look(self->b, &seen);
	EXPECT_EQ(2, seen.n);
	shows(&seen, self->a, 0, ~0U, "a");
	shows(&seen, self->b, ~0U, 0, "b");
	look(self->a, &seen);
	EXPECT_EQ(2, seen.n);
	shows(&seen, self->b, ~0U, 0, "b");
}

TEST_F(status, texts)
{
	const char *texts[] = { LONGEST, "", "half, gr\xc3\xb6\xc3\x9f" "e", "short" };
	struct seen seen = {};
	size_t i;

	ASSERT_EQ(DMRING_STATUS_SIZE - 1, strlen(LONGEST));
	for (i = 0; i < ARRAY_SIZE(texts); i++) {
		ASSERT_EQ(0, dmring_status_set(self->a, i, i, texts[i])) TH_LOG("%s", texts[i]);
		look(self->b, &seen);
		EXPECT_EQ(1, seen.n);
		shows(&seen, self->a, i, i, texts[i]);
	}
}

TEST_F(status, invalid_arguments)
{
	struct seen seen = {};

	ASSERT_EQ(0, dmring_status_set(self->a, 1, 2, "it stays"));
	EXPECT_EQ(-EINVAL, dmring_status_set(NULL, 3, 4, ""));
	EXPECT_EQ(-EINVAL, dmring_status_set(self->a, 3, 4, NULL));
	EXPECT_EQ(-EINVAL, dmring_status_set(self->a, 3, 4, "a\nb"));
	EXPECT_FAILS(-EINVAL, dmring_status_set(self->a, 3, 4, "\x7f"), "control character");
	EXPECT_FAILS(-ENAMETOOLONG, dmring_status_set(self->a, 3, 4, LONGEST "3"), "63 bytes");
	EXPECT_EQ(-EINVAL, dmring_status_each(NULL, note, &seen));
	EXPECT_EQ(-EINVAL, dmring_status_each(self->a, NULL, &seen));
	EXPECT_NE('\0', dmring_why()[0]);
	EXPECT_EQ(0, seen.n);
	look(self->b, &seen);
	EXPECT_EQ(1, seen.n);
	shows(&seen, self->a, 1, 2, "it stays");
}

TEST_F(status, removed_on_detach)
{
	struct seen seen = {};

	ASSERT_EQ(0, set(self->a, 1));
	ASSERT_EQ(0, set(self->b, 2));
	leave(&self->a);
	look(self->b, &seen);
	EXPECT_EQ(1, seen.n);
	shows_set(&seen, self->b, 2);
	/* A new member has no status, even if it reuses the ID. */
	self->a = join(self->name, SMALL_MEMBER);
	look(self->a, &seen);
	EXPECT_EQ(1, seen.n);
	leave(&self->b);
	look(self->a, &seen);
	EXPECT_EQ(0, seen.n);
}

TEST_F(status, batches)
{
	const int sizes[] = { 1, BATCH - 1, BATCH, BATCH + 1, 2 * BATCH - 1, 2 * BATCH,
			      2 * BATCH + 1, MANY };
	struct seen seen = {};
	int i, k, n = 0;

	for (i = 0; i < (int)ARRAY_SIZE(sizes); i++) {
		crowd(self->name, self->many, n, sizes[i]);
		n = sizes[i];
		look(self->a, &seen);
		EXPECT_EQ(n, seen.n);
		for (k = 0; k < n; k++)
			shows_set(&seen, self->many[k], k);
	}
}

/* Statuses are listed by member ID, regardless of the order in which they were set. */
TEST_F(status, set_in_any_order)
{
	struct seen seen = {};
	int i;

	for (i = 0; i < MANY; i++)
		self->many[i] = join(self->name, SMALL_MEMBER);
	for (i = 0; i < MANY; i++)
		ASSERT_EQ(0, set(self->many[i * 77 % MANY], i * 77 % MANY));
	look(self->a, &seen);
	EXPECT_EQ(MANY, seen.n);
	for (i = 0; i < MANY; i++)
		shows_set(&seen, self->many[i], i);
}

TEST_F(status, callback_stops_iteration)
{
	const int at[] = { 1, 3, BATCH, BATCH + 1, MANY };
	struct seen seen = {};
	int i;

	crowd(self->name, self->many, 0, MANY);
	for (i = 0; i < (int)ARRAY_SIZE(at); i++) {
		seen.at = at[i];
		seen.n = 0;
		seen.result = 7;
		EXPECT_EQ(7, dmring_status_each(self->a, note, &seen));
		EXPECT_EQ(at[i], seen.n);
		seen.n = 0;
		seen.result = -EDOM;
		EXPECT_EQ(-EDOM, dmring_status_each(self->a, note, &seen));
		EXPECT_EQ(at[i], seen.n);
	}
}

struct mutator {
	struct dmring *reader;
	struct dmring **many;
	const char *name;
	int shown;
};

/* Runs after the first batch: members in it and after it leave, and new members attach. */
static void mutate(void *arg)
{
	struct mutator *w = arg;
	struct seen seen = {};
	int i;

	for (i = 0; i < 10; i++) {
		leave(&w->many[i]);
		leave(&w->many[BATCH - 1 - i]);
		leave(&w->many[100 + i]);
	}
	crowd(w->name, w->many, 0, 5);
	crowd(w->name, w->many, 100, 105);
	EXPECT_EQ(0, set(w->many[BATCH + 20], 1000));
	EXPECT_EQ(0, set(w->many[20], 1000));
	/* The callback may start a nested iteration. */
	look(w->reader, &seen);
	w->shown = seen.n;
}

TEST_F(status, callback_changes_members)
{
	struct mutator w = { .reader = self->a, .many = self->many, .name = self->name };
	struct seen seen = { .at = BATCH, .then = mutate, .arg = &w };
	int i;

	crowd(self->name, self->many, 0, MANY);
	look(self->a, &seen);
	EXPECT_EQ(MANY - 20, w.shown);
	for (i = 0; i < MANY; i++) {
		/* Skip members that left or are new. */
		if (!self->many[i] || i < 5 || (i >= 100 && i < 105))
			continue;
		shows_set(&seen, self->many[i], i == BATCH + 20 ? 1000 : i);
	}
	/* A member that left before the iteration reached it is not listed. */
	for (i = 0; i < seen.n; i++)
		EXPECT_FALSE(seen.s[i].state >= 105 && seen.s[i].state < 110);
	/* Do not repeat the changes: the IDs of further new members would depend on timing. */
	seen.at = 0;
	look(self->b, &seen);
	EXPECT_EQ(MANY - 20, seen.n);
	shows_set(&seen, self->many[20], 1000);
}

/* A child's new members see their ring's statuses. In process scope, that is a separate ring. */
static int child(void *arg)
{
	FIXTURE_DATA(status) *self = arg;
	struct dmring *parents = self->a;
	struct seen seen = {};
	struct dmring *r;

	if (dmring_status_set(parents, 5, 5, "child") != -ENOTCONN ||
	    dmring_status_each(parents, note, &seen) != -ENOTCONN || seen.n)
		return 1;
	if (try_attach(&r, self->name, SMALL_MEMBER) ||
	    dmring_status_each(r, note, &seen) != (in_process_scope() ? 0 : 1))
		return 2;
	if (set(r, 6) || dmring_status_each(r, note, &seen) != (in_process_scope() ? 1 : 2))
		return 3;
	return dmring_detach(r) || dmring_detach(parents) ? 4 : 0;
}

TEST_F(status, in_a_child)
{
	struct seen seen = {};

	ASSERT_EQ(0, set(self->a, 1));
	EXPECT_EQ(0, rig_in_child(child, self));
	look(self->b, &seen);
	EXPECT_EQ(1, seen.n);
	shows_set(&seen, self->a, 1);
}

/* Statuses do not leak between rings, or into a recreated ring of process scope. */
TEST_F(status, belongs_to_one_ring)
{
	const char *name = add_ring();
	struct dmring *other = join(name, SMALL_MEMBER);
	struct seen seen = {};

	ASSERT_EQ(0, set(self->a, 1));
	look(other, &seen);
	EXPECT_EQ(0, seen.n);
	ASSERT_EQ(0, set(other, 2));
	look(other, &seen);
	EXPECT_EQ(1, seen.n);
	shows_set(&seen, other, 2);
	leave(&other);
	look(join(name, SMALL_MEMBER), &seen);
	EXPECT_EQ(0, seen.n);
	look(self->b, &seen);
	EXPECT_EQ(1, seen.n);
	shows_set(&seen, self->a, 1);
}

/* Threads that concurrently set statuses, attach and detach, and read */
struct worker {
	pthread_t thread;
	const char *name;
	struct dmring *r;
	struct dmring **many;	/* members that stay attached throughout */
	bool *stop;
	unsigned int done;
	unsigned int errors;
	int seen[MANY];
	uint32_t last;
};

static void *keep_setting(void *arg)
{
	struct worker *w = arg;

	for (w->done = 0; !__atomic_load_n(w->stop, __ATOMIC_ACQUIRE); w->done++)
		w->errors += set(w->r, w->done) != 0;
	return NULL;
}

static void *join_and_leave(void *arg)
{
	struct worker *w = arg;

	for (w->done = 0; !__atomic_load_n(w->stop, __ATOMIC_ACQUIRE); w->done++) {
		struct dmring *r;

		w->errors += try_attach(&r, w->name, SMALL_MEMBER) || set(r, w->done) ||
			     dmring_detach(r);
	}
	return NULL;
}

/* Each status must be consistent, in order and listed once. No permanent member may be missing. */
static int check_status(const struct dmring_member_status *s, void *arg)
{
	struct worker *w = arg;
	char text[DMRING_STATUS_SIZE] = "";
	int i;

	snprintf(text, sizeof(text), "%u", s->state);
	w->errors += s->node || s->progress != 3 * s->state || memcmp(text, s->text, sizeof(text));
	w->errors += w->last != ~0U && s->member <= w->last;
	w->last = s->member;
	for (i = 0; i < MANY; i++)
		w->seen[i] += dmring_id(w->many[i]) == s->member;
	return 0;
}

static void *keep_reading(void *arg)
{
	struct worker *w = arg;
	int i;

	for (w->done = 0; w->done < WALKS; w->done++) {
		memset(w->seen, 0, sizeof(w->seen));
		w->last = ~0U;
		w->errors += dmring_status_each(w->r, check_status, w) < MANY;
		for (i = 0; i < MANY; i++)
			w->errors += w->seen[i] != 1;
	}
	return NULL;
}

static bool all_started(const struct worker *w, int n)
{
	while (n--)
		if (!__atomic_load_n(&w[n].done, __ATOMIC_RELAXED))
			return false;
	return true;
}

TEST_F(status, threads)
{
	void *(*const what[])(void *) = { keep_setting, join_and_leave, keep_reading };
	struct worker w[SETTERS + JOINERS + READERS] = {};
	bool stop = false;
	int i;

	crowd(self->name, self->many, 0, MANY);
	/* Free a low ID. The kernel gives it to new members, which then sort before the others. */
	leave(&self->b);
	for (i = 0; i < SETTERS + JOINERS + READERS; i++) {
		/* Start the readers last, so that the other threads are active while they read. */
		if (i == SETTERS + JOINERS)
			ASSERT_TRUE(rig_within(RIG_WAIT_MS, all_started(w, i)));
		w[i].name = self->name;
		w[i].many = self->many;
		w[i].stop = &stop;
		w[i].r = i < SETTERS ? self->many[i * BATCH] : self->a;
		w[i].thread = start_thread(what[(i >= SETTERS) + (i >= SETTERS + JOINERS)], &w[i]);
	}
	for (i = SETTERS + JOINERS; i < SETTERS + JOINERS + READERS; i++)
		ASSERT_EQ(0, pthread_join(w[i].thread, NULL));
	__atomic_store_n(&stop, true, __ATOMIC_RELEASE);
	for (i = 0; i < SETTERS + JOINERS; i++)
		ASSERT_EQ(0, pthread_join(w[i].thread, NULL));
	for (i = 0; i < SETTERS + JOINERS + READERS; i++) {
		EXPECT_NE(0, w[i].done) TH_LOG("worker %d", i);
		EXPECT_EQ(0, w[i].errors) TH_LOG("worker %d", i);
	}
}
