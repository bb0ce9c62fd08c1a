// SPDX-License-Identifier: GPL-2.0-only
/*
 * A member's later requests do not overtake its call that waits in a queue.
 *
 *	host 1				host 2, or host 1 as well
 *	client --- FIRST, SECOND --->	busy: takes one call at a time, and holds one
 *	       '-- or SECOND ------->	idle: offers another service
 *	prober --- PROBE ----------->	witness
 *
 * The probe follows the client's requests on their path. When it has arrived, SECOND has had its
 * chance to overtake. Only then does the busy server reply.
 */
#include "call-hosts.h"

#define LEN	10
#define CALL	0
#define ONE_WAY	DMRING_REQUEST_ONE_WAY
#define TO_EACH	(DMRING_REQUEST_ONE_WAY | DMRING_REQUEST_EACH)

enum cookie { HELD, FIRST, SECOND, PROBE };

FIXTURE(order) {
	struct peer *client, *prober;
	struct peer *busy, *idle, *witness;
	struct record held;
};

FIXTURE_VARIANT(order) {
	int hosts;
	int waits_on;	/* the host whose queue has the first call */
};

FIXTURE_VARIANT_ADD(order, one_host) { .hosts = 1, .waits_on = 1 };
FIXTURE_VARIANT_ADD(order, on_the_clients_host) { .hosts = HOSTS, .waits_on = 1 };
FIXTURE_VARIANT_ADD(order, on_the_servers_host) { .hosts = HOSTS, .waits_on = 2 };

/* Each server has a new service, because a host sends more calls to one that has replied. */
static struct peer *new_server(uint32_t call_limit)
{
	static int services;
	struct peer *s;

	on(2);
	s = peer_connected("r", call_limit);
	snprintf(s->service, sizeof(s->service), "work%d", services++);

	peer_offer(s, 0);
	sync_with(s, 1);
	return s;
}

FIXTURE_SETUP(order)
{
	hosts = variant->hosts;
	for (int node = 1; node <= hosts; node++)
		add_host(node, 0);
	if (hosts > 1)
		ASSERT_EQ(0, rig_hosts_connect("r", hosts));

	self->prober = peer_attached("r");
	self->witness = new_server(0);
	self->idle = new_server(0);
}

FIXTURE_WITHOUT_TEARDOWN(order)

static void ask(struct peer *c, const struct peer *s, uint64_t cookie, uint32_t flags)
{
	memcpy(c->service, s->service, sizeof(c->service));
	peer_ask(c, cookie, LEN, flags);
}

/* Requests take a direct link or the ring, so this probes both. */
static void probe(FIXTURE_DATA(order) *self)
{
	ask(self->prober, self->witness, PROBE, ONE_WAY);
	take(self->witness, PROBE);

	ask(self->prober, self->witness, PROBE, TO_EACH);
	take(self->witness, PROBE);
}

/* Only the host that has sent the held call knows that the server is busy, so it has the queue. */
static void queue_first(FIXTURE_DATA(order) *self, int waits_on)
{
	self->busy = new_server(1);
	self->client = peer_attached("r");

	on(waits_on);
	ask(peer_attached("r"), self->busy, HELD, CALL);
	self->held = take(self->busy, HELD);

	ask(self->client, self->busy, FIRST, CALL);
	probe(self);
	ASSERT_FALSE(peer_has_output(self->busy));
}

static void expect_second_behind(FIXTURE_DATA(order) *self, struct peer *to, uint32_t flags)
{
	struct record first;

	TH_LOG("flags %#x, to the %s server", flags, to == self->busy ? "busy" : "idle");
	ask(self->client, to, SECOND, flags);
	probe(self);
	if (peer_has_output(self->idle))
		EXPECT_TRUE(peer_has_output(self->busy));

	peer_reply(self->busy, &self->held, LEN);
	first = take(self->busy, FIRST);
	peer_reply(self->busy, &first, LEN);
	take(to, SECOND);
}

TEST_F(order, no_request_overtakes_a_waiting_call)
{
	static const uint32_t kinds[] = { CALL, ONE_WAY, TO_EACH };

	for (size_t i = 0; i < ARRAY_SIZE(kinds); i++) {
		/* The server's host does not hold up a call for the sake of another server. */
		if (kinds[i] == CALL && variant->waits_on == 2)
			continue;

		queue_first(self, variant->waits_on);
		expect_second_behind(self, self->idle, kinds[i]);
	}

	for (size_t i = 0; i < ARRAY_SIZE(kinds); i++) {
		queue_first(self, variant->waits_on);
		expect_second_behind(self, self->busy, kinds[i]);
	}
}

TEST_HARNESS_MAIN
