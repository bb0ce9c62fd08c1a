// SPDX-License-Identifier: GPL-2.0-only
/*
 * The proxy role: who wins it, when it is handed over, who is notified, and what is rejected.
 * selftests/protocol/unit tests the election rules; this file tests their use in the kernel.
 *
 *	this process: ring of scope network, one host -- members 0, 1, 2, ...
 */
#include <sys/mount.h>

#include "proxy-rig.h"

TEST_F(proxy, oldest_wins_a_tie_then_the_next)
{
	struct dmring_ev ev;

	EXPECT_EQ(0, proxy(self->m));
	EXPECT_EQ(DMRING_OFFICE_WON, last_office(&self->m[0], &ev));
	EXPECT_EQ(1, ev.arg2);
	EXPECT_EQ(DMRING_TERM_VACANT, ev.reason);
	depart(&self->m[0]);
	EXPECT_EQ(1, proxy(self->m));
	EXPECT_EQ(DMRING_OFFICE_WON, last_office(&self->m[1], &ev));
	EXPECT_EQ(2, ev.arg2);
	EXPECT_EQ(DMRING_TERM_LEFT, ev.reason);
	EXPECT_EQ(DMRING_TERM_LEFT, rig_proxy_get(name, DMRING_A_PROXY_REASON));
}

TEST_F(proxy, highest_weight_at_election_time_wins)
{
	EXPECT_EQ(0, rig_ballot(&self->m[2], true, 300, NULL));
	self->m[3].user->ballot = DMRING_BALLOT_WILLING | 400;
	EXPECT_EQ(0, proxy(self->m));
	self->m[3].user->ballot = DMRING_BALLOT_WILLING | 299;
	depart(&self->m[0]);
	EXPECT_EQ(2, proxy(self->m));
	depart(&self->m[2]);
	EXPECT_EQ(3, proxy(self->m));
}

TEST_F(proxy, invalid_ballot_is_unwilling)
{
	static const uint64_t words[] = {
		~0ULL, DMRING_BALLOT_WILLING | (DMRING_WEIGHT_MAX + 1),
		DMRING_BALLOT_WILLING << 1 | DMRING_BALLOT_WILLING | 5, 1ULL << 63 | 0x10064,
	};
	int i;

	for (i = 0; i < 4; i++) {
		self->m[1].user->ballot = words[i];
		self->m[2].user->ballot = words[3 - i];
		EXPECT_EQ(-EINVAL, rig_elect(name, 1, self->why));
		EXPECT_CONTAINS(self->why, "1 is not willing");
	}
	depart(&self->m[0]);
	EXPECT_EQ(3, proxy(self->m));
	depart(&self->m[3]);
	EXPECT_EQ(NOBODY, proxy(self->m));
	/* without an ioctl, at the next periodic check */
	self->m[2].user->ballot = DMRING_BALLOT_WILLING;
	EXPECT_TRUE(rig_within(RIG_WAIT_MS, proxy(self->m) == 2));
}

TEST_F(proxy, proxy_with_an_invalid_ballot_is_replaced)
{
	struct dmring_ev ev;

	self->m[0].user->ballot = 0xdeadbeefdeadbeefULL;
	EXPECT_TRUE(rig_within(RIG_WAIT_MS, proxy(self->m) == 1));
	EXPECT_EQ(DMRING_OFFICE_LOST, last_office(&self->m[0], &ev));
	EXPECT_EQ(DMRING_TERM_UNWILLING, ev.reason);
	EXPECT_EQ(DMRING_OFFICE_TOOK_OVER, last_office(&self->m[1], &ev));
}

TEST_F(proxy, willing_and_unwilling_by_call_are_seen_at_once)
{
	struct dmring_ev ev;
	int i;

	for (i = 1; i < MEMBERS; i++)
		EXPECT_EQ(0, rig_ballot(&self->m[i], false, 7, NULL));
	EXPECT_EQ(0, rig_ballot(&self->m[0], false, 7, NULL));
	EXPECT_EQ(NOBODY, proxy(self->m));
	EXPECT_EQ(DMRING_OFFICE_LOST, last_office(&self->m[0], &ev));
	EXPECT_EQ(0, rig_ballot(&self->m[3], true, 0, NULL));
	EXPECT_EQ(3, proxy(self->m));
	EXPECT_EQ(0, rig_ballot(&self->m[0], true, 1000, NULL));
	EXPECT_EQ(3, proxy(self->m));
	EXPECT_EQ(0, rig_ballot(&self->m[3], false, 0, NULL));
	EXPECT_EQ(0, proxy(self->m));
	EXPECT_EQ(4, rig_proxy_get(name, DMRING_A_PROXY_TERM));
}

TEST_F(proxy, unwilling_member_can_become_willing)
{
	depart(&self->m[3]);
	ASSERT_EQ(0, rig_join(&self->m[3], name, DMRING_ATTACH_UNWILLING));
	EXPECT_EQ(-EINVAL, rig_elect(name, self->m[3].at.id, NULL));
	EXPECT_EQ(0, rig_ballot(&self->m[3], true, DMRING_WEIGHT_MAX, NULL));
	EXPECT_EQ(0, rig_elect(name, self->m[3].at.id, NULL));
	EXPECT_EQ(self->m[3].at.id, proxy(self->m));
}

TEST_F(proxy, invalid_ballots_are_rejected_and_change_nothing)
{
	struct dmring_ioc_ballot b = { .flags = 2, .weight = 1 };
	uint64_t was = self->m[0].user->ballot;

	EXPECT_EQ(DMRING_BALLOT_WILLING | DMRING_WEIGHT_DEFAULT, was);
	EXPECT_EQ(-ERANGE, rig_ballot(&self->m[0], true, DMRING_WEIGHT_MAX + 1, self->why));
	EXPECT_CONTAINS(self->why, "0 to 1000");
	EXPECT_EQ(-EINVAL, rig_ioctl(self->m[0].fd, DMRING_IOC_BALLOT, &b));
	EXPECT_CONTAINS(b.why, "unknown flags");
	b = (struct dmring_ioc_ballot){ .reserved = 1 };
	EXPECT_EQ(-EINVAL, rig_ioctl(self->m[0].fd, DMRING_IOC_BALLOT, &b));
	EXPECT_EQ(-EFAULT, rig_ioctl(self->m[0].fd, DMRING_IOC_BALLOT, NULL));
	EXPECT_EQ(was, self->m[0].user->ballot);
	EXPECT_EQ(0, proxy(self->m));
}

TEST_F(proxy, resigning)
{
	struct dmring_ioc_resign bad = { .reserved = 1 };
	struct dmring_ev ev;
	int i;

	EXPECT_EQ(-EPERM, rig_resign(&self->m[2], self->why));
	EXPECT_CONTAINS(self->why, "member 2 is not the proxy");
	EXPECT_EQ(-EINVAL, rig_ioctl(self->m[0].fd, DMRING_IOC_RESIGN, &bad));
	EXPECT_EQ(0, proxy(self->m));
	rig_sleep(20);
	EXPECT_EQ(0, rig_resign(&self->m[0], self->why));
	EXPECT_EQ(1, proxy(self->m));
	EXPECT_EQ(DMRING_OFFICE_HANDED_OVER, last_office(&self->m[0], &ev));
	EXPECT_EQ(DMRING_TERM_RESIGNED, ev.reason);
	EXPECT_EQ(DMRING_OFFICE_TOOK_OVER, last_office(&self->m[1], &ev));
	for (i = 2; i < MEMBERS; i++)
		depart(&self->m[i]);
	/* past service counts: it ranks after members that have served less */
	EXPECT_EQ(0, rig_resign(&self->m[1], self->why));
	EXPECT_EQ(0, proxy(self->m));
	depart(&self->m[1]);
	EXPECT_EQ(-EBUSY, rig_resign(&self->m[0], self->why));
	EXPECT_CONTAINS(self->why, "nobody else is willing");
	EXPECT_EQ(0, proxy(self->m));
}

/* Two members that pass the role back and forth do not block the ring. */
TEST_F(proxy, repeated_resigning_is_throttled)
{
	uint64_t begin = rig_ms();
	int i;

	for (i = 0; i < 2; i++)
		EXPECT_EQ(0, rig_ballot(&self->m[i], true, DMRING_WEIGHT_MAX, NULL));
	for (i = 0; i < 40; i++) {
		EXPECT_EQ(0, rig_resign(&self->m[i % 2], self->why)) TH_LOG("%s", self->why);
		EXPECT_EQ(1 - i % 2, proxy(self->m));
	}
	/* one every 10 ms */
	EXPECT_LE(390, rig_ms() - begin);
	begin = rig_ms();
	for (i = 0; i < 40; i++) {
		EXPECT_EQ(0, rig_ballot(&self->m[i % 2], false, 0, NULL));
		EXPECT_EQ(0, rig_ballot(&self->m[i % 2], true, DMRING_WEIGHT_MAX, NULL));
		EXPECT_EQ(1 - i % 2, proxy(self->m));
	}
	EXPECT_LE(390, rig_ms() - begin);
	EXPECT_EQ(1 + 80, rig_proxy_get(name, DMRING_A_PROXY_TERM));
}

static void *gives_up(void *m)
{
	rig_ballot(m, false, 0, NULL);
	return NULL;
}

/* The first ballot is throttled, and has been changed by the time it is processed. */
TEST_F(proxy, withdrawn_ballot_has_no_effect)
{
	pthread_t other;
	int i, willing = 0;

	for (i = 1; i < MEMBERS; i++)
		depart(&self->m[i]);
	for (i = 0; i < 20; i++) {
		EXPECT_EQ(0, rig_ballot(&self->m[0], true, 1, NULL));
		/* from now on the next handover is throttled */
		EXPECT_EQ(-EBUSY, rig_resign(&self->m[0], NULL));
		other = start_thread(gives_up, &self->m[0]);
		rig_sleep(2);
		EXPECT_EQ(0, rig_ballot(&self->m[0], true, 1, NULL));
		pthread_join(other, NULL);
		/* on a busy machine the other ballot may have been the last */
		if (!(self->m[0].user->ballot & DMRING_BALLOT_WILLING))
			continue;
		EXPECT_EQ(0, proxy(self->m));
		willing++;
	}
	EXPECT_LT(0, willing);
}

TEST_F(proxy, electing_by_id)
{
	struct dmring_ev ev;

	EXPECT_EQ(0, rig_elect(name, 2, NULL));
	EXPECT_EQ(2, proxy(self->m));
	EXPECT_EQ(DMRING_OFFICE_HANDED_OVER, last_office(&self->m[0], &ev));
	EXPECT_EQ(DMRING_TERM_ELECTED, ev.reason);
	EXPECT_EQ(0, rig_elect(name, 2, NULL));
	EXPECT_EQ(2, rig_proxy_get(name, DMRING_A_PROXY_TERM));
	EXPECT_EQ(-ENOENT, rig_elect(name, 77, self->why));
	EXPECT_CONTAINS(self->why, "has no member 77 on this host");
	EXPECT_EQ(-ENOENT, rig_elect(name, 5000, NULL));
	EXPECT_EQ(-ENOENT, rig_elect("nowhere", 0, self->why));
	EXPECT_EQ(2, proxy(self->m));
	/* an election: members 2 and 0 have served, 1 is the oldest that has not */
	rig_sleep(20);
	EXPECT_EQ(0, rig_elect(name, UINT32_MAX, NULL));
	EXPECT_EQ(1, proxy(self->m));
}

/* The next DMRING_EV_PROXY event */
static bool next_term(struct rig_member *m, struct dmring_ev *ev)
{
	do {
		if (rig_event(m, ev, RIG_WAIT_MS))
			return false;
	} while (ev->what != DMRING_EV_PROXY);
	return true;
}

TEST_F(proxy, each_term_is_reported_once_to_all)
{
	struct dmring_ev ev;
	uint64_t term;

	for (term = 2; term < 20; term++)
		EXPECT_EQ(0, rig_elect(name, term % MEMBERS, NULL));
	for (term = 1; term < 20; term++) {
		ASSERT_TRUE(next_term(&self->m[0], &ev));
		/* member 0 attached when the first term began */
		ASSERT_EQ(term, ev.arg);
		EXPECT_EQ(term == 1 ? 1 : term % MEMBERS + 1, ev.arg2);
	}
	EXPECT_EQ(19, rig_proxy_get(name, DMRING_A_PROXY_TERM));
}

#define TRACING	"/sys/kernel/tracing/"
#define TERMS	TRACING "events/dmring/dmring_proxy/enable"

static bool is_traced(const char *text)
{
	return rig_file_has(TRACING "trace", text);
}

TEST_F(proxy, each_term_is_traced)
{
	if (!rig_file_has("/proc/filesystems", "tracefs"))
		SKIP(return, "this kernel has no tracefs");
	ASSERT_TRUE(!mount("tracefs", TRACING, "tracefs", 0, NULL) || errno == EBUSY);
	/* recording process names would trace the scheduler: see net/workload/departures.c */
	ASSERT_TRUE(rig_write_file(TRACING "trace_options", "norecord-cmd"));
	ASSERT_TRUE(rig_write_file(TERMS, "1"));
	EXPECT_EQ(0, rig_elect(name, 2, NULL));
	depart(&self->m[2]);
	EXPECT_TRUE(rig_write_file(TERMS, "0"));
	EXPECT_EQ(0, rig_elect(name, 3, NULL));
	snprintf(self->why, sizeof(self->why), "dmring_proxy: ring=%s member=2 term=2 why=%d ",
		 name, DMRING_TERM_ELECTED);
	EXPECT_TRUE(is_traced(self->why)) TH_LOG("%s", self->why);
	snprintf(self->why, sizeof(self->why), "dmring_proxy: ring=%s member=1 term=3 why=%d ",
		 name, DMRING_TERM_LEFT);
	EXPECT_TRUE(is_traced(self->why)) TH_LOG("%s", self->why);
	EXPECT_FALSE(is_traced(" term=4 "));
	EXPECT_TRUE(rig_write_file(TRACING "trace", " "));
}

TEST_F(proxy, machine_scope_has_no_proxy)
{
	const char *machine = add_ring();
	struct rig_member m = {};

	ASSERT_EQ(0, rig_join(&m, machine, 0));
	EXPECT_EQ(-EOPNOTSUPP, rig_ballot(&m, true, 5, self->why));
	EXPECT_CONTAINS(self->why, "has scope machine");
	EXPECT_EQ(-EOPNOTSUPP, rig_resign(&m, self->why));
	EXPECT_EQ(-EOPNOTSUPP, rig_elect(machine, 0, self->why));
	EXPECT_CONTAINS(self->why, "has scope machine");
}

TEST_F(proxy, rotation_of_zero_seconds_is_rejected)
{
	int i;

	for (i = 0; i < 2; i++) {
		EXPECT_EQ(-ERANGE, set_rotate(i ? 86401 : 0, self->why));
		EXPECT_CONTAINS(self->why, "1 to 86400");
	}
	EXPECT_EQ(DMRING_ROTATE_NEVER, rig_ring_get(name, DMRING_A_RING_ROTATE));
}

static int office_events(struct rig_member *m)
{
	struct dmring_ev ev;
	int n = 0;

	while (!rig_private_event(m, &ev))
		n += ev.what == DMRING_EV_OFFICE;
	return n;
}

/* The events that both read, plus those counted as lost, must equal the total. */
TEST_F(proxy, lost_events_are_counted)
{
	struct rig_member *m = &self->m[3];
	struct dmring_ev ev;
	uint64_t term, id;
	int n;

	depart(m);
	m->at.out_size = DMRING_SPACE_MIN;
	ASSERT_EQ(0, rig_attach(m, name, 0));
	ASSERT_EQ(0, rig_map(m));
	for (term = 1; term <= 200; term++) {
		/* let the thread keep up: its queue overflows would be counted too */
		ASSERT_TRUE(next_term(&self->m[0], &ev));
		EXPECT_EQ(term, ev.arg);
		id = term % 2 ? m->at.id : 0;
		EXPECT_EQ(0, rig_elect(name, id, NULL));
		EXPECT_EQ(id, proxy(self->m));
	}
	n = office_events(m);
	EXPECT_LT(10, n);
	EXPECT_GT(200, n);
	n += office_events(&self->m[0]);
	/* one win, then a takeover and a handover each time */
	EXPECT_EQ(1 + 400, n + rig_ring_stat(name, DMRING_A_STAT_EVENTS_LOST));
	EXPECT_EQ(0, rig_elect(name, m->at.id, NULL));
	EXPECT_EQ(DMRING_OFFICE_TOOK_OVER, last_office(m, &ev));
}

/*
 * Time as the proxy
 */

/* The shortest and longest time served (ms); false until each member has had three terms */
static bool shares(struct rig_member *m, uint64_t *least, uint64_t *most)
{
	bool enough = true;
	int i;

	*least = UINT64_MAX;
	*most = 0;
	for (i = 0; i < MEMBERS; i++) {
		uint64_t ms = rig_member_get(name, m[i].at.id, DMRING_A_MEMBER_SERVED_MS);

		*least = ms < *least ? ms : *least;
		*most = ms > *most ? ms : *most;
		enough &= rig_member_get(name, m[i].at.id, DMRING_A_MEMBER_TERMS) >= 3;
	}
	return enough;
}

TEST_F(proxy, four_equal_members_share_the_time)
{
	uint64_t least, most;
	int i;

	for (i = 0; i < MEMBERS; i++)
		depart(&self->m[i]);
	name = add_ring(.node = 1, .addr = LOOPBACK, .port = 7011, .rotate_s = 1);
	for (i = 0; i < MEMBERS; i++)
		ASSERT_EQ(0, rig_join(&self->m[i], name, 0));
	/* measure at the end of a round; within a round, one member is a term ahead */
	EXPECT_TRUE(rig_within(90000, shares(self->m, &least, &most) &&
			       most <= least + least / 10));
	printf("# served %llu to %llu ms\n", (unsigned long long)least, (unsigned long long)most);
	EXPECT_LE(2000, least);
}

TEST_F(proxy, highest_weight_survives_rotation)
{
	EXPECT_EQ(0, rig_ballot(&self->m[0], true, 101, NULL));
	EXPECT_EQ(0, set_rotate(1, NULL));
	rig_sleep(2500);
	EXPECT_EQ(0, proxy(self->m));
	EXPECT_EQ(1, rig_proxy_get(name, DMRING_A_PROXY_TERM));
	EXPECT_EQ(0, rig_ballot(&self->m[0], true, 99, NULL));
	EXPECT_TRUE(rig_within(RIG_WAIT_MS, proxy(self->m) == 1));
	EXPECT_EQ(DMRING_TERM_ROTATED, rig_proxy_get(name, DMRING_A_PROXY_REASON));
}

TEST_HARNESS_MAIN
