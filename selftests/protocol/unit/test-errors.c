// SPDX-License-Identifier: GPL-2.0-only
/* Tests of user-visible text: ring status, rejection messages and ring names. */
#include "core-internal.h"
#include "host.h"

static bool shows(const char *text)
{
	char status[DMRING_RING_WHY];

	dmring_core_why(&c, status);
	return text ? says(status, text) : !status[0];
}

/* The status of host 2 of three while the ring forms and breaks */
TEST(errors_status_while_a_ring_forms_and_breaks)
{
	struct dmring_core_cfg cfg = config(2);
	bool kick;

	init(&c, &cfg);
	CHECK(shows("host 2 has no peers yet"));
	boot(&c, 2);
	CHECK(shows("connecting to host 3"));
	dmring_core_tick(&c, DMRING_OUT, 0, 0, &act);
	dmring_core_down(&c, DMRING_OUT, 0, 0, -ECONNREFUSED, &act);
	CHECK(shows("no connection with host 3: connection refused; check that the ring exists"));
	c.out.retry_at = 0;
	CHECK(!greet(3, NULL));
	CHECK(shows("host 1 has not connected yet"));
	CHECK(!greet(1, NULL));
	beat_in(0, false);
	CHECK(shows("the link from host 3 to host 1 is down"));
	beat_in(1, false);
	CHECK(shows("the link from host 2 to host 3 is down"));
	beat_in(2, false);
	CHECK(c.closed && shows(NULL));
	while (!dmring_core_space(&c, 1000, &kick))
		dmring_core_add(&c, 0, 0, 1000);
	CHECK(shows(NULL));
	dmring_core_down(&c, DMRING_IN, 9 * MS, 0, -ECONNRESET, &act);
	CHECK(shows("with host 1: connection closed by the remote host; the window is full"));
}

/* If both links are down, the rejected one is reported, because its message suggests a fix. */
TEST(errors_a_rejection_takes_precedence)
{
	join();
	dmring_core_down(&c, DMRING_OUT, 9 * MS, 0, -ECONNRESET, &act);
	dmring_core_down(&c, DMRING_IN, 9 * MS, 0, -ECONNRESET, &act);
	CHECK(shows("host 3"));
	CHECK(greet(1, s_restart) == -ESTALE);
	CHECK(shows("host 1 was restarted"));
}

/* Host 3 connects as if it were the predecessor, for example from a different view. */
static int connect_as_3(u64 now)
{
	struct dmring_hello h;

	boot(&other, 3);
	h = hello_from(&other);
	h.view = 7;
	return dmring_core_hello(&c, now, &no_auth, buf, dmring_wire_put_hello(buf, &h), &act);
}

/* A non-neighbour is reported at a limited rate and affects no link. */
TEST(errors_a_host_that_is_not_a_neighbour)
{
	join();
	CHECK(connect_as_3(2000 * MS) == -ESTALE && act.what & DMRING_ACT_REFUSED && act.node == 3);
	CHECK(strstr(act.why, "host 3 is in view 7, but host 2 is in view 1; install a view that"));
	CHECK(connect_as_3(4000 * MS) == -ESTALE && !(act.what & DMRING_ACT_REFUSED));
	CHECK(c.closed && shows(NULL));
	CHECK(connect_as_3(4000000 * MS) == -ESTALE && act.what & DMRING_ACT_REFUSED);
}

/* The handshake succeeds, but larger packets are dropped. */
TEST(errors_large_packets_are_dropped)
{
	u32 i;

	boot(&c, 2);
	CHECK(!greet(1, NULL));
	dmring_core_tick(&c, DMRING_IN, 1005 * MS, 0, &act);
	CHECK(strstr(act.why, "handshake with host 1 timed out after its HELLO") &&
	      strstr(act.why, "MTU"));
	for (i = 0; i < 3; i++) {
		c.out.retry_at = 0;
		CHECK(!greet(3, NULL));
		dmring_core_down(&c, DMRING_OUT, 1000 * MS, 0, -ECONNRESET, &act);
		CHECK(!!strstr(act.why, "MTU") == (i == 2));
	}
	c.out.retry_at = 0;
	CHECK(!greet(3, NULL));
	dmring_core_down(&c, DMRING_OUT, 60000 * MS, 0, -ECONNRESET, &act);
	CHECK(!strstr(act.why, "MTU"));
}

/* The first heartbeat is lost with the data. The predecessor times out before the handshake. */
TEST(errors_large_packets_are_dropped_in_the_handshake)
{
	u32 i;

	boot(&c, 2);
	CHECK(!greet(3, NULL));
	for (i = 0; i < 3; i++) {
		CHECK(!greet(1, NULL));
		dmring_core_down(&c, DMRING_IN, 200 * MS, 0, -ECONNRESET, &act);
		CHECK(shows(i < 2 ? "connection closed" : "closing the connection; check whether"));
	}
}

/* Only the first heartbeat of each connection arrives. */
TEST(errors_large_packets_are_dropped_after_the_first_heartbeat)
{
	u32 i;

	boot(&c, 2);
	for (i = 0; i < 3; i++) {
		CHECK(!greet(1, NULL));
		beat_in(0, false);
		dmring_core_tick(&c, DMRING_IN, 1500 * MS, 0, &act);
		CHECK(strstr(act.why, "no heartbeat") && !!strstr(act.why, "MTU") == (i == 2));
	}
}

/* Three connections in a row end within a second, but none of them has stalled at its start. */
TEST(errors_other_short_connections_do_not_point_to_the_mtu)
{
	static const struct { u32 ms; int err; } ends[] = {
		{ 200, -ECONNABORTED }, { 50, -ECONNRESET }, { 1000, -ETIMEDOUT },
	};
	u32 i;

	for (i = 0; i < 3 * ARRAY_SIZE(ends); i++) {
		if (!(i % 3))
			boot(&c, 2);
		CHECK(!greet(1, NULL));
		beat_in(0, false);
		c.in.last_rx += ends[i / 3].ms * MS / 5;
		if (ends[i / 3].err == -ETIMEDOUT)
			dmring_core_tick(&c, DMRING_IN, ends[i / 3].ms * MS, 0, &act);
		else
			dmring_core_down(&c, DMRING_IN, ends[i / 3].ms * MS, 0, ends[i / 3].err,
					 &act);
		CHECK(act.what & DMRING_ACT_CLOSE && !strstr(act.why, "MTU"));
	}
}

TEST(errors_ring_names)
{
	static const char *const good[] = {
		"a", "fleet-1", "świeca", "ひかり", "a123456789b123456789c123456789d",
		"\xf0\x9f\x94\x94",
	};
	static const char *const bad[] = {
		"", "a b", "a/b", "a\n", "a\177", "a\xc2\xa0", "\xc2\x85", "\xe3\x80\x80",
		"a\xe2\x80\x8b", "\xef\xbb\xbf" "a", "caf\xe9", "\xc0\xaf", "\xed\xa0\x80",
		"\xe2\x82", "\x80", "\xf4\x90\x80\x80", "a123456789b123456789c123456789dd",
	};
	char text[] = "ring \xc5\x9bw, \x1b[31m\xff\xc2\x9b end";
	u32 i;

	for (i = 0; i < ARRAY_SIZE(good); i++)
		CHECK(!dmring_name_check(good[i], why));
	for (i = 0; i < ARRAY_SIZE(bad); i++)
		if (!dmring_name_check(bad[i], why))
			check_failed(__FILE__, __LINE__, bad[i]);
	dmring_text_clean(text);
	CHECK(!strcmp(text, "ring \xc5\x9bw, ?[31m??? end"));
}

/* Socket errors are described without numbers. */
TEST(errors_socket_errors)
{
	int err;

	for (err = 0; err < 140; err++)
		CHECK(!strpbrk(dmring_net_error(-err), "0123456789"));
	CHECK(strstr(dmring_net_error(-EHOSTUNREACH), "no route"));
}
