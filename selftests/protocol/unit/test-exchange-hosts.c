// SPDX-License-Identifier: GPL-2.0-only
/* Tests of RPC between hosts: results, quotas, flow control, host selection and view changes. */
#include "exchange-fixture.h"

FIXTURE_WITH(exchange_hosts, reset)

#define OTHERS	2U			/* hosts FAR and FAR + 1 */
#define QUOTA	DMRING_EXCHANGE_QUOTA
#define EXTRA	(DMRING_EXCHANGE_EXTRA / OTHERS)

_Static_assert(DMRING_EXCHANGE_OWN + DMRING_EXCHANGE_JOBS + DMRING_HOSTS_MAX * QUOTA +
	       DMRING_EXCHANGE_EXTRA < DMRING_CALLS_TABLE,
	       "the table holds the calls of all hosts");

static void installs(u32 a, bool stays_a, u32 b, bool stays_b, bool lossy)
{
	static struct dmring_view_record rec;

	rec.count = 3;
	rec.host[0] = (struct dmring_next_host){ .node = HERE, .stays = true };
	rec.host[1] = (struct dmring_next_host){ .node = a, .stays = stays_a };
	rec.host[2] = (struct dmring_next_host){ .node = b, .stays = stays_b };
	dmring_exchange_new_view(&x, &rec, lossy);
}

static void announce(u32 from, char name, u32 members)
{
	struct dmring_unicast p = {
		.kind = DMRING_UNICAST_OFFER, .from = from, .member = members, .name = { name },
	};

	dmring_exchange_arrived(&x, &p, NULL, 0, 0);
}

static void offer(u32 from)
{
	announce(from, 'x', DMRING_SLOTS_MAX);
}

/* A remote client learns that its job is done, or why its request has failed. */
TEST_F(exchange_hosts, results_for_remote_clients)
{
	struct dmring_unicast p;
	struct dmring_call *c;

	arrives(DMRING_UNICAST_REQUEST, FAR, 77, DMRING_REQUEST_ONE_WAY, 0, 0);
	CHECK(SERVER->jobs == 1 && !dmring_exchange_due(&x, &p));
	dmring_exchange_end(&x, SERVER->calls[DMRING_CALL_SERVER].head, 0, 0);
	c = dmring_exchange_due(&x, &p);
	CHECK(c && p.no == 77 && !p.error && !p.flags && p.dest == FAR && p.from == HERE);
	dmring_exchange_sent(&x, c, p.flags);
	ring.serve = ESRCH;
	request_of(FAR, 78);
	c = dmring_exchange_due(&x, &p);
	CHECK(c && p.no == 78 && p.error == ESRCH && p.flags == DMRING_REPLY_RING);
	dmring_exchange_sent(&x, c, p.flags);
	check_empty();
}

TEST_F(exchange_hosts, requests_to_each_server)
{
	struct dmring_unicast p = {
		.kind = DMRING_UNICAST_REQUEST, .from = FAR, .member = NAME, .arg = 5,
		.flags = DMRING_REQUEST_EACH | DMRING_REQUEST_ONE_WAY, .name = "x",
	};

	dmring_exchange_arrived(&x, &p, NULL, 1000, 1);
	CHECK(ring.served == 1 && !dmring_exchange_due(&x, &p));
	ring.serve = EAGAIN;
	dmring_exchange_arrived(&x, &p, NULL, 1000, 1);
	CHECK(dmring_exchange_due(&x, &p) && !p.no && p.member == NAME && p.arg == 5 &&
	      p.error == EAGAIN);
	/* The client's host handles that failure report. */
	p.from = FAR;
	p.dest = HERE;
	dmring_exchange_arrived(&x, &p, NULL, 1000, 1);
	CHECK(ring.missed == 1 && !x.stale);
	/* Own requests and requests for other hosts are ignored. */
	p.kind = DMRING_UNICAST_REQUEST;
	p.dest = FAR;
	dmring_exchange_arrived(&x, &p, NULL, 1000, 1);
	p.from = HERE;
	p.dest = 0;
	dmring_exchange_arrived(&x, &p, NULL, 1000, 1);
	CHECK(ring.served == 2);
}

/* All requests time out before they arrive. Each still has an entry when its reply comes. */
TEST_F(exchange_hosts, timeout_before_the_request_arrives)
{
	static u64 no[QUOTA];
	u32 i;

	view.count = OTHERS + 1;
	for (i = 0; i < QUOTA; i++)
		no[i] = remote_call(0, 100)->no;
	time_out(100);
	CHECK(ring.told == QUOTA && x.failed == QUOTA && ring.error == ETIMEDOUT);
	CHECK(!CLIENT->calls[DMRING_CALL_CLIENT].count && !dmring_exchange_may_send(&x, FAR));
	/*
	 * One gets a late reply, one a late reply part, and the rest a timeout from the server's
	 * host.
	 */
	replies(FAR, no[0], 0, 0);
	CHECK(x.stale == 1 && dmring_exchange_may_send(&x, FAR));
	replies(FAR, no[0], 0, 0);
	CHECK(x.stale == 2);
	replies(FAR, no[1], DMRING_REPLY_MORE, 0);
	CHECK(x.stale == 3 && x.calls.used == QUOTA - 1);
	for (i = 1; i < QUOTA; i++)
		replies(FAR, no[i], DMRING_REPLY_RING, ETIMEDOUT);
	CHECK(x.stale == 3 && !ring.replies && ring.told == QUOTA);
	check_empty();
	CHECK(!x.own && !dmring_exchange_use(&x, FAR)->sent && x.failed == QUOTA);
	/* A client that does not read, and then leaves */
	ring.full = true;
	for (i = 0; i < 3; i++)
		no[i] = remote_call(0, 100)->no;
	time_out(100);
	replies(FAR, no[0], 0, 0);
	CHECK(CLIENT->ended.count == 3 && dmring_exchange_use(&x, FAR)->sent == 2 && x.stale == 4);
	dmring_exchange_left(&x, CLIENT);
	CHECK(x.calls.used == 2 && x.own == 2);
	replies(FAR, no[1], DMRING_REPLY_RING, ETIMEDOUT);
	/* The server's host is lost. */
	installs(FAR, false, FAR + 1, true, false);
	dmring_exchange_view(&x);
	check_empty();
	CHECK(!x.own && !dmring_exchange_use(&x, FAR)->sent && x.failed == QUOTA + 3);
}

#define PART	60000U			/* bytes; the window holds two parts */
#define FAR_NO	(1ULL << 62 | 77)

static bool may_part(const struct dmring_call *c, u32 len)
{
	return dmring_exchange_may_part(&x, c, len, 0);
}

TEST_F(exchange_hosts, reply_parts_wait_for_credit)
{
	const u64 paced = 5;
	struct dmring_unicast p;
	struct dmring_call *c;
	u32 i;

	request_of(FAR, paced);
	c = SERVER->calls[DMRING_CALL_SERVER].head;
	dmring_exchange_reply_unicast(&x, c, 0, DMRING_REPLY_MORE, &p);
	CHECK(p.no == paced && p.arg == c->no);
	for (i = 0; i < 2; i++) {
		CHECK(may_part(c, PART));
		dmring_exchange_part_sent(&x, c, PART);
	}
	CHECK(!may_part(c, PART) && may_part(c, 100));
	/* Credit from another host is ignored. Excess credit frees just the whole window. */
	arrives(DMRING_UNICAST_REPLY, FAR + 1, c->no, DMRING_REPLY_MORE, 0, PART);
	CHECK(!may_part(c, PART));
	arrives(DMRING_UNICAST_REPLY, FAR, c->no, DMRING_REPLY_MORE, 0,
		PART + DMRING_EXCHANGE_PART);
	CHECK(may_part(c, PART) && c->ahead == PART + DMRING_EXCHANGE_PART);
	arrives(DMRING_UNICAST_REPLY, FAR, c->no, DMRING_REPLY_MORE, 0, 3 * PART);
	CHECK(!c->ahead);
	/* A part larger than the window is sent alone. */
	CHECK(may_part(c, 2 * DMRING_EXCHANGE_AHEAD));
	dmring_exchange_part_sent(&x, c, 2 * DMRING_EXCHANGE_AHEAD);
	CHECK(!may_part(c, 0));
	/* The client's host turns flow control off. */
	arrives(DMRING_UNICAST_REPLY, FAR, c->no, DMRING_REPLY_MORE, 0, DMRING_EXCHANGE_UNPACED);
	for (i = 0; i < 10; i++) {
		CHECK(may_part(c, PART));
		dmring_exchange_part_sent(&x, c, PART);
	}
	dmring_exchange_sent(&x, c, 0);
	arrives(DMRING_UNICAST_REPLY, FAR, paced, DMRING_REPLY_MORE, 0, PART);
	CHECK(!x.stale);
	check_empty();
}

/* Send parts until the window is full. Returns how many. */
static u32 fill_window(struct dmring_call *c, u32 growth)
{
	u32 count = 0;

	for (; count < 1000 && dmring_exchange_may_part(&x, c, PART, growth); count++)
		dmring_exchange_part_sent(&x, c, PART);
	return count;
}

static struct dmring_call *newest_call_of(u32 node, u64 no)
{
	request_of(node, no);
	return SERVER->calls[DMRING_CALL_SERVER].head->prev[DMRING_CALL_SERVER];
}

TEST_F(exchange_hosts, replies_to_one_host_share_what_they_borrow)
{
	const u32 cost = PART + DMRING_EXCHANGE_PART, growth = 16 * cost;
	struct dmring_call *c[8];
	u32 i, parts[8], borrowed = 0;

	for (i = 0; i < ARRAY_SIZE(c); i++) {
		c[i] = newest_call_of(FAR, 1 + i);
		parts[i] = fill_window(c[i], growth);
		borrowed += parts[i] - 2;
	}
	CHECK(parts[0] == 2 + 16 && parts[1] == 2 + 8 && parts[7] == 2 && borrowed <= 2 * 16);

	/* Credit, the end of flow control and the end of a call each return the loan. */
	arrives(DMRING_UNICAST_REPLY, FAR, c[0]->no, DMRING_REPLY_MORE, 0, parts[0] * cost);
	arrives(DMRING_UNICAST_REPLY, FAR, c[1]->no, DMRING_REPLY_MORE, 0, DMRING_EXCHANGE_UNPACED);
	CHECK(fill_window(c[1], growth) == 1000);
	for (i = 2; i < ARRAY_SIZE(c); i++)
		dmring_exchange_sent(&x, c[i], 0);
	CHECK(!dmring_exchange_use(&x, FAR)->lent && fill_window(c[0], growth) == 2 + 16);

	dmring_exchange_sent(&x, c[0], 0);
	dmring_exchange_sent(&x, c[1], 0);
	check_empty();
}

static void part(u64 no, u64 server_no)
{
	struct dmring_unicast p = {
		.kind = DMRING_UNICAST_REPLY, .flags = DMRING_REPLY_MORE, .from = FAR, .dest = HERE,
		.no = no, .arg = server_no, .len = PART,
	};

	dmring_exchange_arrived(&x, &p, NULL, 1000, 1);
}

/* The next credit that is sent to host FAR for its call FAR_NO; 0 if none */
static u64 next_credit(void)
{
	struct dmring_unicast p;
	struct dmring_call *c = dmring_exchange_due(&x, &p);

	if (!c)
		return 0;
	CHECK(p.kind == DMRING_UNICAST_REPLY && p.flags == DMRING_REPLY_MORE && p.no == FAR_NO &&
	      p.dest == FAR && p.from == HERE && !p.error && !p.member);
	dmring_exchange_sent(&x, c, p.flags);
	return p.arg;
}

TEST_F(exchange_hosts, consumed_parts_return_credit)
{
	const u64 cost = PART + DMRING_EXCHANGE_PART;
	struct dmring_call *c;
	u64 no;

	c = remote_call(0, 0);
	no = c->no;
	/* A part without the server's call number earns no credit. */
	part(no, 0);
	CHECK(!next_credit());
	part(no, FAR_NO);
	CHECK(next_credit() == cost && !next_credit());
	/* Buffered parts earn no credit until they are consumed. */
	ring.reply = 1;
	part(no, FAR_NO);
	part(no, FAR_NO);
	CHECK(!next_credit());
	dmring_exchange_consumed(&x, CLIENT);
	CHECK(next_credit() == 2 * cost && !next_credit());
	dmring_exchange_consumed(&x, CLIENT);
	CHECK(!next_credit() && ring.replies == 4 && c->state == DMRING_CALL_OPEN);
	/* The client does not read: flow control is turned off, once. */
	part(no, FAR_NO);
	ring.reply = -ENOBUFS;
	part(no, FAR_NO);
	CHECK(ring.error == ENOBUFS && next_credit() == DMRING_EXCHANGE_UNPACED && !next_credit());
	part(no, FAR_NO);
	CHECK(!next_credit());
	replies(FAR, no, 0, 0);
	check_empty();
	/* Likewise when the client leaves. No credit is sent after the last part. */
	ring.reply = 1;
	no = remote_call(0, 0)->no;
	part(no, FAR_NO);
	dmring_exchange_left(&x, CLIENT);
	CHECK(next_credit() == DMRING_EXCHANGE_UNPACED);
	replies(FAR, no, 0, 0);
	ring.reply = 0;
	no = remote_call(0, 0)->no;
	part(no, FAR_NO);
	replies(FAR, no, 0, 0);
	CHECK(!next_credit() && !x.calls.owed.count);
	check_empty();
}

/* When buffered parts are dropped, only their calls fail. */
TEST_F(exchange_hosts, buffered_parts_are_dropped)
{
	struct dmring_call *delivered, *buffered;

	delivered = remote_call(0, 0);
	buffered = remote_call(0, 0);
	part(delivered->no, FAR_NO);
	ring.reply = 1;
	part(buffered->no, FAR_NO);
	part(remote_call(0, 100)->no, FAR_NO);
	ring.full = true;
	dmring_exchange_expire(&x, 100, 9);
	CHECK(CLIENT->parts.count == 1 && CLIENT->ended.count == 1);
	dmring_exchange_lost_parts(&x, CLIENT);
	CHECK(delivered->state == DMRING_CALL_OPEN && buffered->error == ENOBUFS);
	CHECK(!CLIENT->parts.count && CLIENT->ended.count == 2);
}

/* The first reply part does not fit. The entry remains until the last part arrives. */
TEST_F(exchange_hosts, no_space_for_a_reply_part)
{
	u64 no;

	no = remote_call(0, 0)->no;
	ring.reply = -ENOBUFS;
	replies(FAR, no, DMRING_REPLY_MORE, 0);
	CHECK(ring.told == 1 && ring.error == ENOBUFS && x.calls.used == 1);
	CHECK(dmring_exchange_use(&x, FAR)->sent == 1);
	replies(FAR, no, 0, 0);
	CHECK(x.stale == 1 && ring.told == 1);
	check_empty();
	CHECK(!dmring_exchange_use(&x, FAR)->sent);
}

/* Failure reports for requests to each server do not use the host's quota. */
TEST_F(exchange_hosts, requests_that_expect_no_reply)
{
	struct dmring_unicast p = {
		.kind = DMRING_UNICAST_REQUEST, .from = FAR, .member = 5, .name = "x",
		.flags = DMRING_REQUEST_EACH | DMRING_REQUEST_ONE_WAY,
	};
	struct dmring_host_usage *use;
	u32 i;

	ring.serve = EAGAIN;
	for (i = 0; i < 3; i++)
		dmring_exchange_arrived(&x, &p, NULL, 1, i << 20);
	use = dmring_exchange_use(&x, FAR);
	CHECK(x.calls.used == 3 && use->extra == 3 && !use->open);
	for (i = 0; i < 3; i++) {
		dmring_exchange_sent(&x, dmring_exchange_due(&x, &p), 0);
		CHECK(p.member == 5 && !p.no && p.error == EAGAIN);
	}
	CHECK(!x.calls.used && !use->extra && !x.extra);
	ring.serve = 0;
	/* A job uses the quota until its server has finished it. */
	arrives(DMRING_UNICAST_REQUEST, FAR, 7, DMRING_REQUEST_ONE_WAY, 0, 0);
	CHECK(ring.served == 4 && x.calls.used == 1 && use->open == 1);
	dmring_exchange_sent(&x, SERVER->calls[DMRING_CALL_SERVER].head, 0);
	CHECK(!x.calls.used && !use->open);
}

/* A host that exceeds its quota does not affect another host. */
TEST_F(exchange_hosts, a_host_exceeds_its_quota)
{
	struct dmring_unicast p;
	struct dmring_call *c;
	u64 i;

	view.count = OTHERS + 1;
	for (i = 1; i <= QUOTA; i++)
		request_of(FAR, i);
	CHECK(ring.served == QUOTA && !dmring_exchange_due(&x, &p));
	/* Requests beyond the quota are rejected, */
	for (; i <= QUOTA + EXTRA; i++)
		request_of(FAR, i);
	CHECK(ring.served == QUOTA && !x.dropped);
	/* and further ones are dropped. */
	request_of(FAR, i);
	CHECK(x.dropped == 1);
	for (i = 1; i <= QUOTA; i++)
		request_of(FAR + 1, i);
	CHECK(ring.served == 2 * QUOTA && x.dropped == 1);
	for (i = QUOTA + 1; i <= QUOTA + EXTRA; i++) {
		c = dmring_exchange_due(&x, &p);
		CHECK(c && p.dest == FAR && p.no == i && p.error == EAGAIN);
		CHECK(p.flags == DMRING_REPLY_RING);
		dmring_exchange_sent(&x, c, p.flags);
	}
	CHECK(!dmring_exchange_due(&x, &p));
	/* An ended call frees its entry. */
	c = SERVER->calls[DMRING_CALL_SERVER].head;
	dmring_exchange_reply_unicast(&x, c, 0, 0, &p);
	CHECK(p.dest == FAR && p.no == 1);
	dmring_exchange_sent(&x, c, 0);
	request_of(FAR, 99999);
	CHECK(ring.served == 2 * QUOTA + 1 && x.dropped == 1);
	request_of(FAR, 100000);
	CHECK(ring.served == 2 * QUOTA + 1 && dmring_exchange_due(&x, &p) && p.no == 100000);
}

/* The size of the ring changes no quota. */
TEST_F(exchange_hosts, quota_in_the_largest_ring)
{
	struct dmring_host_usage *use;

	view.count = DMRING_HOSTS_MAX;
	use = dmring_exchange_use(&x, FAR);
	use->sent = QUOTA - 1;
	CHECK(dmring_exchange_may_send(&x, FAR));
	use->sent++;
	CHECK(!dmring_exchange_may_send(&x, FAR));
}

/* After a successful reservation, a unicast needs no more memory. */
TEST_F(exchange_hosts, no_memory)
{
	const char name[DMRING_NAME_SIZE] = "x";
	u32 i;

	ring.no_memory = true;
	CHECK(!dmring_exchange_reserve(&x) && !begin(0, 0) && !x.own && !x.begun);
	for (i = 1; i <= 100; i++) {
		ring.no_memory = false;
		CHECK(dmring_exchange_reserve(&x));
		ring.no_memory = true;
		if (i % 2)
			request_of(FAR, i);
		else
			offer(FAR + i / 2);
	}
	CHECK(ring.served == 50 && !x.dropped && !x.offers.lost && !dmring_exchange_reserve(&x));
	CHECK(dmring_offers_find(&x.offers, FAR + 50, name));
}

/* Failure reports to all hosts together cannot fill the table. */
TEST_F(exchange_hosts, global_limit_of_failure_reports)
{
	/* The sending host does not limit requests to each server. */
	struct dmring_unicast p = { .kind = DMRING_UNICAST_REQUEST, .name = "x" };
	u32 i;

	ring.serve = EAGAIN;
	for (;;) {
		p.from = view.node[view.count - 1];
		for (i = 0; i < DMRING_EXCHANGE_EXTRA; i++)
			dmring_exchange_arrived(&x, &p, NULL, 1000, i);
		if (view.count == 8)
			break;
		view.count++;
	}
	CHECK(x.extra == DMRING_EXCHANGE_EXTRA && x.calls.used == x.extra && x.dropped);
}

/* Local calls are limited per remote host and in total. */
TEST_F(exchange_hosts, limits_of_local_calls)
{
	u64 first, i;

	view.count = OTHERS + 1;
	first = remote_call(0, 0)->no;
	for (i = 1; i < QUOTA; i++)
		remote_call(0, 0);
	CHECK(!dmring_exchange_may_send(&x, FAR) && dmring_exchange_may_send(&x, FAR + 1));
	replies(FAR + 1, first, 0, 0);
	CHECK(!dmring_exchange_may_send(&x, FAR) && x.stale == 1);
	replies(FAR, first, 0, 0);
	CHECK(dmring_exchange_may_send(&x, FAR) && ring.replies == 1);
	for (; i <= DMRING_EXCHANGE_OWN; i++)
		CHECK(begin(0, 0));
	CHECK(!begin(0, 0));
	/* Remote requests still find an entry. */
	request_of(FAR, 1);
	CHECK(ring.served == 1 && x.calls.used == DMRING_EXCHANGE_OWN + 1);
}

/* A client that does not read holds local entries, but no remote quota. */
TEST_F(exchange_hosts, no_space_for_many_results)
{
	static u64 no[QUOTA];
	u32 i;

	view.count = OTHERS + 1;
	for (i = 0; i < QUOTA; i++)
		no[i] = remote_call(0, 0)->no;
	CHECK(!dmring_exchange_may_send(&x, FAR));
	ring.full = true;
	for (i = 0; i < QUOTA; i++)
		replies(FAR, no[i], DMRING_REPLY_RING, EOWNERDEAD);
	CHECK(CLIENT->ended.count == QUOTA && x.own == QUOTA);
	CHECK(dmring_exchange_may_send(&x, FAR) && !dmring_exchange_use(&x, FAR)->sent);
	ring.full = false;
	dmring_exchange_flush(&x, CLIENT);
	check_empty();
	CHECK(!x.own && !dmring_exchange_use(&x, FAR)->sent);
}

/* The usage entries of idle hosts are reused. */
TEST_F(exchange_hosts, usage_entries_are_reused)
{
	struct dmring_host_usage *use;
	u32 i;

	dmring_exchange_use(&x, 2)->open = 1;
	for (i = 3; i < 3 + 10 * DMRING_HOSTS_MAX; i++) {
		use = dmring_exchange_use(&x, i);
		CHECK(use && use->node == i && !use->open);
	}
	CHECK(dmring_exchange_use(&x, 2)->open == 1);
	for (i = 3; i < 1 + DMRING_HOSTS_MAX; i++)
		dmring_exchange_use(&x, i)->statuses = 1;
	dmring_exchange_use(&x, i)->sent = 2;
	CHECK(dmring_exchange_use(&x, i++)->sent == 2);
	CHECK(!dmring_exchange_use(&x, i) && dmring_exchange_use(&x, 3)->statuses == 1);
}

static struct dmring_choice choice;

static u32 choose(const char *name, const struct dmring_caller *limited)
{
	choice = (struct dmring_choice){ .rank = DMRING_RANK_NONE };
	return dmring_exchange_choose(&x, name, limited, &choice);
}

/* Equal hosts take turns, and those whose quota is used up are skipped. */
TEST_F(exchange_hosts, host_selection)
{
	const char name[DMRING_NAME_SIZE] = "x", other[DMRING_NAME_SIZE] = "y";
	struct dmring_call *first;
	u32 i;

	view.count = OTHERS + 1;
	CHECK(!choose(name, NULL) && !choice.served);
	offer(FAR + 1);
	offer(FAR);
	first = remote_call(0, 0);
	for (i = 1; i < QUOTA; i++)
		remote_call(0, 0);
	for (i = 0; i < 3; i++)
		CHECK(choose(name, NULL) == FAR + 1 && choice.served);
	dmring_exchange_use(&x, FAR + 1)->sent = QUOTA;
	CHECK(!choose(name, NULL) && choice.served);
	CHECK(!choose(other, NULL) && !choice.served);
	dmring_exchange_use(&x, FAR + 1)->sent = 0;
	replies(FAR, first->no, 0, 0);
	CHECK(choose(name, NULL) == FAR);
	CHECK(choose(name, NULL) == FAR + 1);
	CHECK(choose(name, NULL) == FAR);
	/* No host is chosen if too many calls are in flight in total. */
	x.own = DMRING_EXCHANGE_OWN;
	CHECK(!choose(name, NULL) && choice.served);
}

static u64 last_sent;

/* Calls service @name for as long as the shares allow. Returns the number of calls. */
static u32 send_share(struct dmring_caller *caller, char name)
{
	struct dmring_unicast p = { .name = { name } };
	struct dmring_call *c;
	u32 count;

	for (count = 0; (p.dest = choose(p.name, caller)); count++) {
		c = dmring_exchange_begin(&x, NULL, 0, 0, 0, 1);
		if (caller)
			dmring_call_charge(c, caller);
		dmring_exchange_send(&x, c, &p, 0);
		last_sent = c->no;
	}
	return count;
}

/* The rule rounds down by a few entries. */
static bool is_about(u32 count, u32 expected)
{
	return count <= expected && count + 4 >= expected;
}

/* A user gets three quarters of what the others leave of a host's quota, even without members. */
TEST_F(exchange_hosts, shares_of_users)
{
	struct dmring_caller first = { }, second = { };
	char name;

	for (name = 'a'; name <= 'z'; name++) {
		announce(FAR, name, DMRING_SLOTS_MAX);
		send_share(&first, name);
	}
	CHECK(first.calls == QUOTA * 3 / 4);
	replies(FAR, last_sent, 0, 0);
	CHECK(first.calls == QUOTA * 3 / 4 - 1);
	CHECK(first.sent[dmring_exchange_use(&x, FAR) - x.use] == first.calls);
	CHECK(send_share(&first, 'z') == 1);
	/* Another user still reaches the service that has most of those calls. */
	CHECK(send_share(&second, 'a') > 1000);
	for (name = 'b'; name <= 'z'; name++)
		send_share(&second, name);
	CHECK(second.calls == (QUOTA - first.calls) * 3 / 4);
	offer(FAR + 1);
	CHECK(send_share(&first, 'x') > QUOTA / 2);
	CHECK(dmring_share_allows(0, 1) && !dmring_share_allows(1, 1));
	CHECK(!dmring_share_allows(0, 0));
}

/* A service gets three quarters of what the others leave of a quota or of a user's share. */
TEST_F(exchange_hosts, shares_of_services)
{
	struct dmring_caller user = { };

	announce(FAR, 'a', DMRING_SLOTS_MAX);
	announce(FAR, 'b', DMRING_SLOTS_MAX);
	CHECK(is_about(send_share(&user, 'a'), QUOTA * 9 / 16) && user.calls >= 16384);
	CHECK(is_about(send_share(NULL, 'a'), QUOTA * 3 / 16 + 2));
	replies(FAR, last_sent, 0, 0);
	/* Its calls still count after it has withdrawn and returned. */
	announce(FAR, 'a', 0);
	CHECK(!send_share(NULL, 'a'));
	announce(FAR, 'a', DMRING_SLOTS_MAX);
	CHECK(send_share(NULL, 'a') == 1);
	CHECK(send_share(&user, 'b') > 1000 && send_share(NULL, 'b') > 1000);
	/* A withdrawn offer goes with its last call. */
	announce(FAR, 'a', 0);
	CHECK(!dmring_offers_first(&x.offers, (char[DMRING_NAME_SIZE]){ 'a' }));
	installs(FAR, false, FAR + 1, true, false);
	dmring_exchange_view(&x);
	CHECK(!x.offers.oldest && !user.calls);
	check_empty();
}

/* A service on many hosts gets a quarter of what the others leave of this host's calls. */
TEST_F(exchange_hosts, a_service_on_many_hosts)
{
	u32 node;

	for (node = FAR; node < FAR + 16; node++) {
		announce(node, 'a', DMRING_SLOTS_MAX);
		announce(node, 'b', DMRING_SLOTS_MAX);
	}
	CHECK(send_share(NULL, 'a') == DMRING_EXCHANGE_OWN / 4);
	CHECK(send_share(NULL, 'b') == DMRING_EXCHANGE_OWN * 3 / 16);
}

/* Delivering a view ends the calls to and from the hosts that did not stay. */
TEST_F(exchange_hosts, views)
{
	struct dmring_unicast p;
	u64 no;

	no = remote_call(0, 0)->no;
	request_of(FAR, 77);
	request_of(FAR + 1, 78);
	ring.serve = ESRCH;
	request_of(FAR + 1, 79);
	offer(FAR);
	offer(FAR + 1);
	installs(FAR, true, FAR + 1, false, false);
	CHECK(x.calls.used == 4 && !dmring_exchange_may_send(&x, FAR));
	dmring_exchange_view(&x);
	CHECK(dmring_exchange_may_send(&x, FAR));
	CHECK(x.calls.used == 2 && !ring.told && !dmring_exchange_due(&x, &p));
	CHECK(x.offers.oldest->node == FAR && !x.offers.oldest->next[DMRING_OFFER_ALL]);
	installs(FAR, true, FAR + 1, true, true);
	dmring_exchange_view(&x);
	CHECK(ring.told == 1 && ring.error == EHOSTDOWN && !dmring_calls_find(&x.calls, no));
	check_empty();
}

/* Two views are installed before the first is delivered. A host must stay in both. */
TEST_F(exchange_hosts, two_undelivered_views)
{
	remote_call(0, 0);
	installs(FAR, false, FAR + 1, true, false);
	installs(FAR, true, FAR + 1, true, false);
	CHECK(!dmring_exchange_stays(&x, FAR) && dmring_exchange_stays(&x, FAR + 1));
	dmring_exchange_view(&x);
	CHECK(ring.error == EHOSTDOWN);
	check_empty();
	installs(FAR, true, FAR + 1, true, false);
	CHECK(dmring_exchange_stays(&x, FAR));
}
