// SPDX-License-Identifier: GPL-2.0-only
/*
 * The proxy role through the library's interface.
 *
 *	this process: ring of scope network, one host -- two members
 */
#include <arpa/inet.h>

#include "../lib/fixture.h"

static const char *name;

FIXTURE(library) {
	struct dmring *r[2];
};

FIXTURE_SETUP(library)
{
	name = add_ring(.node = 1, .addr = INADDR_LOOPBACK, .port = 7012);
	self->r[0] = join(name);
	self->r[1] = join(name, .flags = DMRING_WEIGH | DMRING_EVENTS);
}

FIXTURE_WITHOUT_TEARDOWN(library)

static uint64_t weight(struct dmring *r)
{
	return rig_member_get(name, dmring_id(r), DMRING_A_MEMBER_WEIGHT);
}

static uint64_t willing(struct dmring *r)
{
	return rig_member_get(name, dmring_id(r), DMRING_A_MEMBER_WILLING);
}

/* The last pending DMRING_EV_OFFICE event of @r; earlier ones are discarded */
static struct dmring_ev last_event(struct dmring *r)
{
	struct dmring_ev ev, last = {};

	while (!dmring_event(r, &ev))
		if (ev.what == DMRING_EV_OFFICE)
			last = ev;
	return last;
}

TEST_F(library, ballots)
{
	struct dmring *r = self->r[0];

	EXPECT_EQ(DMRING_WEIGHT_DEFAULT, weight(r));
	EXPECT_FAILS(-ERANGE, dmring_ballot(r, 1, DMRING_WEIGHT_MAX + 1), "0 to 1000");
	EXPECT_EQ(DMRING_WEIGHT_DEFAULT, weight(r));
	/* the first uses an ioctl, the others are plain stores */
	EXPECT_EQ(0, dmring_ballot(r, 1, 500));
	EXPECT_EQ(500, weight(r));
	EXPECT_EQ(0, dmring_ballot(r, 1, DMRING_WEIGHT_MAX));
	EXPECT_EQ(DMRING_WEIGHT_MAX, weight(r));
	EXPECT_EQ(-ERANGE, dmring_ballot(r, 1, ~0U));
	EXPECT_EQ(0, dmring_ballot(r, 1, 0));
	EXPECT_EQ(0, weight(r));
	EXPECT_EQ(1, willing(r));
	EXPECT_EQ(1, dmring_in_office(r));
	/* at once */
	EXPECT_EQ(0, dmring_ballot(r, 0, 7));
	EXPECT_EQ(0, willing(r));
	EXPECT_EQ(0, dmring_in_office(r));
	EXPECT_EQ(1, dmring_in_office(self->r[1]));
	EXPECT_EQ(DMRING_OFFICE_LOST, last_event(r).arg);
	EXPECT_EQ(0, dmring_ballot(r, 1, 7));
	EXPECT_EQ(1, dmring_in_office(self->r[1]));
}

TEST_F(library, resigning)
{
	struct dmring_ev ev;

	EXPECT_FAILS(-EPERM, dmring_resign(self->r[1]), "member 1 is not the proxy");
	EXPECT_EQ(1, dmring_in_office(self->r[0]));
	EXPECT_EQ(0, dmring_resign(self->r[0]));
	EXPECT_EQ(0, dmring_in_office(self->r[0]));
	EXPECT_EQ(1, dmring_in_office(self->r[1]));
	ev = last_event(self->r[0]);
	EXPECT_EQ(DMRING_OFFICE_HANDED_OVER, ev.arg);
	EXPECT_EQ(2, ev.arg2);
	EXPECT_CONTAINS(dmring_term_str(ev.reason), "resigned");
	EXPECT_EQ(DMRING_OFFICE_TOOK_OVER, last_event(self->r[1]).arg);
	EXPECT_EQ(0, dmring_ballot(self->r[0], 0, 0));
	EXPECT_FAILS(-EBUSY, dmring_resign(self->r[1]), "nobody else is willing");
	EXPECT_EQ(1, dmring_in_office(self->r[1]));
}

TEST_F(library, ring_without_a_proxy)
{
	struct dmring *r = join(add_ring());

	EXPECT_FAILS(-EOPNOTSUPP, dmring_ballot(r, 1, 5), "has scope machine");
	EXPECT_FAILS(-EOPNOTSUPP, dmring_resign(r), "has scope machine");
	EXPECT_EQ(0, dmring_in_office(r));
}

/*
 * DMRING_WEIGH
 */

/* The part of a CPU that the last spin() got, as a weight. Other programs may take most of it. */
static uint64_t load;

static void spin(int ms)
{
	uint64_t begin = rig_ms();
	clock_t used = clock();

	while (rig_ms() < begin + ms)
		;
	load = (clock() - used) * 1000 / CLOCKS_PER_SEC * DMRING_WEIGHT_MAX / (rig_ms() - begin);
}

static bool is_busy(struct dmring *r)
{
	return load >= DMRING_WEIGHT_MAX / 20 && weight(r) <= DMRING_WEIGHT_MAX - load / 2;
}

static bool is_idle(struct dmring *r)
{
	return weight(r) >= DMRING_WEIGHT_MAX - load / 5;
}

/* The weight depends on the time since the last update. */
#define weight_becomes(cond, turn)						\
	rig_within(20000, ({ turn; cond; }))

TEST_F(library, weight_follows_load_while_waiting)
{
	struct dmring *r = self->r[1];

	EXPECT_EQ(0, dmring_ballot(r, 1, DMRING_WEIGHT_MAX));
	EXPECT_TRUE(weight_becomes(is_busy(r), ({
		spin(150);
		dmring_wait(r, DMRING_WAIT_READ, 1, 0);
	})));
	EXPECT_TRUE(weight_becomes(is_idle(r), dmring_wait(r, DMRING_WAIT_READ, 2, 300)));
	/* the other member's weight is unchanged */
	EXPECT_EQ(DMRING_WEIGHT_DEFAULT, weight(self->r[0]));
	EXPECT_EQ(1, willing(r));
}

static void count_terms(struct dmring *r, const struct dmring_msg *m, void *arg)
{
	struct dmring_ev ev = {};

	if (m && m->type == DMRING_REC_EVENT)
		memcpy(&ev, m->data, sizeof(ev));
	if (ev.what == DMRING_EV_PROXY)
		__atomic_store_n((uint64_t *)arg, ev.arg, __ATOMIC_RELAXED);
}

/* Put a record into every member's stream. */
static int change_office(struct dmring **r)
{
	return rig_elect(name, dmring_id(r[dmring_in_office(r[0])]), NULL);
}

TEST_F(library, weight_follows_load_while_dispatching)
{
	struct dmring *r = self->r[1];
	uint64_t term = 0;

	EXPECT_EQ(0, dmring_ballot(r, 1, DMRING_WEIGHT_MAX));
	ASSERT_EQ(0, dmring_dispatch_start(r, count_terms, &term));
	EXPECT_TRUE(weight_becomes(is_busy(r), ({
		spin(150);
		EXPECT_EQ(0, change_office(self->r));
	})));
	EXPECT_TRUE(weight_becomes(is_idle(r), ({
		rig_sleep(300);
		EXPECT_EQ(0, change_office(self->r));
	})));
	EXPECT_TRUE(rig_within(RIG_WAIT_MS, __atomic_load_n(&term, __ATOMIC_RELAXED) ==
			       rig_proxy_get(name, DMRING_A_PROXY_TERM)));
	EXPECT_EQ(0, dmring_dispatch_stop(r));
}

TEST_HARNESS_MAIN
