// SPDX-License-Identifier: GPL-2.0-only
/*
 * The words of the group page on which linearizable reads rely, and DMRING_REC_WATERMARK
 *
 *	host 1: sender --> host 2 --> host 3: reader, which checks its group page
 */
#include <endian.h>

#include "../lib/fixture.h"
#include "../lib/rig-hosts.h"

#define HOSTS	3
#define NOBODY	65534

FIXTURE(order) {
	struct rig_member sender;
	struct rig_member reader;
};

FIXTURE_SETUP(order)
{
	const struct rig_conf conf = { .mode = 0622, .order = DMRING_ORDER_SAFE };
	char byte;

	ASSERT_EQ(0, rig_hosts_start("r", HOSTS, conf));
	ASSERT_EQ(0, rig_host_enter(HOSTS));
	ASSERT_EQ(0, rig_join(&self->reader, "r", 0));
	ASSERT_EQ(0, rig_host_enter(1));
	ASSERT_EQ(0, rig_join(&self->sender, "r", 0));

	ASSERT_EQ(0, rig_send(&self->sender, "", 1));
	ASSERT_EQ(1, rig_get_wait(&self->reader, &byte, 1, RIG_WAIT_MS));
}

FIXTURE_TEARDOWN(order)
{
	rig_leave(&self->sender);
	rig_leave(&self->reader);
	for (int node = 1; node <= HOSTS; node++) {
		EXPECT_EQ(0, rig_host_enter(node));
		EXPECT_EQ(0, rig_ring_del("r"));
	}
}

/* Sends the last @len bytes of a message that ends with @number. */
static int send_number(struct rig_member *m, uint16_t flags, uint64_t number, uint32_t len)
{
	struct dmring_in_rec rec = { .len = len, .type = DMRING_REC_DATA, .flags = flags };
	uint64_t words[] = { ~0ULL, ~0ULL, htole64(number) };

	return rig_put_rec(m, &rec, (char *)words + sizeof(words) - len, len) ?: rig_submit(m);
}

/* Waits until the page shows that a record after position @known is delivered. */
static void await_next(struct rig_member *m, uint64_t known)
{
	ASSERT_TRUE(rig_within(RIG_WAIT_MS, m->group->known > known &&
			       m->group->delivered == m->group->known));
}

TEST_F(order, the_page_has_the_highest_watermark)
{
	const struct {
		uint16_t flags;
		uint32_t len;
		uint64_t number, shown;
	} steps[] = {
		{ DMRING_REC_WATERMARK, 8, 7, 7 },
		{ DMRING_REC_WATERMARK, 19, 1ULL << 50, 1ULL << 50 },
		{ DMRING_REC_WATERMARK, 24, 9, 1ULL << 50 },
		{ 0, 24, 1ULL << 60, 1ULL << 50 },
	};
	struct rig_member *m = &self->reader;
	struct rig_rec rec;

	for (size_t i = 0; i < ARRAY_SIZE(steps); i++) {
		uint64_t known = m->group->known;

		ASSERT_EQ(0, send_number(&self->sender, steps[i].flags, steps[i].number,
					 steps[i].len));
		await_next(m, known);
		EXPECT_EQ(steps[i].shown, m->group->watermark);
		EXPECT_EQ(steps[i].shown, self->sender.group->watermark);

		do {
			ASSERT_EQ(0, rig_peek(m, &rec));
		} while (rec.type != DMRING_REC_DATA);
		EXPECT_EQ(steps[i].len, rec.len);
		EXPECT_EQ(0, rec.head->flags);
	}
}

#define RISING	20000

/* Message N after index position @start has the watermark N. */
struct rising {
	const struct dmring_group_page *group;
	uint64_t start;
	bool has_ended;
	bool was_late;
};

static void *watch_rising(void *arg)
{
	struct rising *r = arg;

	while (!__atomic_load_n(&r->has_ended, __ATOMIC_RELAXED)) {
		uint64_t tail = __atomic_load_n(&r->group->index_tail, __ATOMIC_ACQUIRE);

		if (__atomic_load_n(&r->group->watermark, __ATOMIC_ACQUIRE) < tail - r->start)
			r->was_late = true;
	}
	return NULL;
}

/* One reader may act on the message at once, while another one relies on the watermark. */
TEST(a_watermark_is_shown_before_its_message)
{
	const struct rig_conf conf = { .order = DMRING_ORDER_SAFE };
	struct rig_member m = {};
	struct rising rising;
	pthread_t watcher;

	ASSERT_EQ(0, rig_ring_add("r", &conf));
	ASSERT_EQ(0, rig_join(&m, "r", DMRING_ATTACH_SEND_ONLY));
	ASSERT_EQ(0, send_number(&m, DMRING_REC_WATERMARK, 1, 8));
	ASSERT_TRUE(rig_within(RIG_WAIT_MS, m.group->watermark == 1 &&
			       m.group->index_tail > m.group->event_end));

	rising = (struct rising){ .group = m.group, .start = m.group->index_tail - 1 };
	watcher = start_thread(watch_rising, &rising);
	for (uint64_t number = 2; number <= RISING; number++)
		ASSERT_TRUE(rig_within(RIG_WAIT_MS,
				       !send_number(&m, DMRING_REC_WATERMARK, number, 8)));
	ASSERT_TRUE(rig_within(RIG_WAIT_MS, m.group->watermark == RISING));
	__atomic_store_n(&rising.has_ended, true, __ATOMIC_RELAXED);
	join_thread(watcher);

	EXPECT_FALSE(rising.was_late);
	EXPECT_EQ(rising.start + RISING, m.group->index_tail);
	rig_leave(&m);
	EXPECT_EQ(0, rig_ring_del("r"));
}

TEST_F(order, a_watermark_needs_eight_bytes_and_no_headers)
{
	struct rig_member *m = &self->sender;

	ASSERT_EQ(0, send_number(m, DMRING_REC_WATERMARK, 1ULL << 60, 7));
	ASSERT_EQ(0, send_number(m, DMRING_REC_WATERMARK | DMRING_HEADERS_FLAGS(16), 7, 24));
	EXPECT_TRUE(rig_within(RIG_WAIT_MS, m->kern->rejected == 2));
	EXPECT_EQ(0, m->group->watermark);
}

static int send_as_nobody(void *name)
{
	struct rig_member m = {};

	if (setresgid(NOBODY, NOBODY, NOBODY) || setresuid(NOBODY, NOBODY, NOBODY) ||
	    rig_join(&m, name, DMRING_ATTACH_SEND_ONLY) ||
	    send_number(&m, DMRING_REC_WATERMARK, 7, 8))
		return 1;
	return !rig_within(RIG_WAIT_MS, m.kern->sent == 1);
}

TEST_F(order, a_sender_that_may_not_read_sets_no_watermark)
{
	struct rig_member *m = &self->reader;
	uint64_t number;

	ASSERT_EQ(0, rig_in_child(send_as_nobody, "r"));
	ASSERT_EQ(8, rig_get_wait(m, &number, sizeof(number), RIG_WAIT_MS));
	EXPECT_EQ(7, le64toh(number));
	EXPECT_EQ(0, m->group->watermark);
}

TEST_F(order, the_page_says_where_the_last_event_ends)
{
	struct rig_member *m = &self->reader, other = {};
	uint64_t known, end;

	ASSERT_EQ(0, rig_join(&other, "r", 0));
	known = m->group->known;
	rig_leave(&other);
	await_next(m, known);
	end = m->group->index_tail;

	known = m->group->known;
	ASSERT_EQ(0, send_number(&self->sender, 0, 7, 8));
	await_next(m, known);
	EXPECT_EQ(end, m->group->event_end);
	EXPECT_EQ(end + 1, m->group->index_tail);
}

TEST_HARNESS_MAIN
