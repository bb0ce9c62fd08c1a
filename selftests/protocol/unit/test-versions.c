// SPDX-License-Identifier: GPL-2.0-only
/* Tests of host 2 of three beside hosts with other protocol versions. */
#include "host.h"

static u16 newest;	/* of the neighbour */

/* Releases up to 1.4 send this HELLO, with their own version. Version 5 sends 0. */
static void s_newest(struct dmring_hello *h)
{
	h->newest = newest == 5 ? 0 : newest;
}

static bool shows(const char *text)
{
	char status[DMRING_RING_WHY];

	dmring_core_why(&c, status);
	return says(status, text);
}

static void check_too_old(u32 node)
{
	const u32 actions = DMRING_ACT_REFUSE | DMRING_ACT_CLOSE | DMRING_ACT_REFUSED;
	char text[DMRING_WHY_SIZE];

	snprintf(text, sizeof(text),
		 "host %u is too old (protocol version %u); upgrade it to release 1.4 first, then to 2.0",
		 node, newest);

	boot(&c, 2);
	CHECK(greet(node, s_newest) == -EPROTONOSUPPORT && act.node == node);
	CHECK(act.what == actions && says(act.why, text) && shows(text));
}

TEST(versions_an_older_neighbour_is_rejected_with_the_upgrade_step)
{
	for (newest = 5; newest <= 8; newest++) {
		check_too_old(1);
		check_too_old(3);
	}
}

/* Host 1 says that it supports no version below @version. */
static int greet_from(u8 version)
{
	u32 len;

	boot(&c, 2);
	boot(&other, 1);
	len = dmring_core_put_hello(&other, buf);
	buf[12] = version;
	return dmring_core_hello(&c, 0, &no_auth, buf, len, &act);
}

TEST(versions_a_hello_of_an_unknown_version_is_rejected)
{
	CHECK(greet_from(4) == -EPROTONOSUPPORT && act.node == 1);
	CHECK(shows("host 1 is too old (protocol version 4)"));
	CHECK(greet_from(11) == -EPROTONOSUPPORT && act.node == 1);
	CHECK(shows("host 1 needs protocol version 11, but host 2 has version 10; upgrade host 2"));
}

static u16 version_sent(void)
{
	struct dmring_beat b;

	CHECK(!dmring_wire_get_beat(buf, dmring_core_put_beat(&c, DMRING_OUT, buf), &b, why));
	return b.version;
}

TEST(versions_a_successor_of_release_1_4_is_offered_version_9)
{
	for (newest = 9; newest <= 10; newest++) {
		boot(&c, 2);
		CHECK(!greet(1, NULL) && !greet(3, s_newest));
		beat_in(0, false);
		CHECK(version_sent() == newest);
	}
}

static int departure_in(u16 reason)
{
	struct dmring_ev ev = { .what = DMRING_EV_LEFT, .reason = reason, .node = 1 };

	rx.data.node = 1;
	dmring_wire_put_ev(buf, &ev);
	return dmring_core_check_event(&c, &rx, buf, &ev, why);
}

TEST(versions_the_reason_reserved_needs_version_10)
{
	struct dmring_core_cfg cfg = config(2);

	join_cfg(&cfg, 9);
	CHECK(dmring_core_wire_reason(&c, DMRING_REASON_RESERVED) == DMRING_REASON_ADMIN);
	CHECK(dmring_core_wire_reason(&c, DMRING_REASON_NETNS) == DMRING_REASON_NETNS);
	CHECK(departure_in(DMRING_REASON_RESERVED) == -EPROTO);

	join_cfg(&cfg, 10);
	CHECK(dmring_core_wire_reason(&c, DMRING_REASON_RESERVED) == DMRING_REASON_RESERVED);
	CHECK(!departure_in(DMRING_REASON_RESERVED));
}
