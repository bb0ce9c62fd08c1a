// SPDX-License-Identifier: GPL-2.0-only
/*
 * Ordering test for mixed broadcasts, one-way requests and calls from several senders. Each
 * receiver must get a sender's messages in order, and each message must reach its destination.
 *
 *	workload mix -c MESSAGES_PER_SENDER [-r SEED] [-S] [--plant KIND] RING SERVICE
 *
 *	one sender per host picks at random:     two servers per host also read the stream:
 *	  a broadcast, a one-way request  ---->    each sender's numbers must increase, and no
 *	  to one or each server, or a call         broadcast or request to each may be missing
 *	  each call gets one reply        <----    replies; a broadcast precedes every eighth
 *
 * The kind of a message follows from its number, so a receiver knows which messages must arrive.
 * A caller must receive the broadcasts that a server has sent before its reply, and then the reply.
 * With -S, all servers must receive the broadcasts in the same sequence.
 */
#include <sys/wait.h>

#include "rpc.h"

#define SENDERS		HOSTS
#define SERVERS		(2 * HOSTS)
#define MEMBERS		(SENDERS + SERVERS)	/* the senders have the first numbers */

enum kind { BROADCAST, TO_ONE, TO_EACH, CALL };

/* What a server records about a request to one server, before it replies */
struct delivery {
	uint32_t server;	/* its sender number; 0: the request has not arrived */
	uint32_t broadcasts;	/* that this server has sent */
};

/* Each member writes its own array elements, and increments the counters. */
static struct {
	uint32_t ready;			/* members that are attached */
	uint32_t finished;		/* members that have received everything */
	uint32_t taken;			/* requests to one server that have been served */
	uint32_t sent[MEMBERS];		/* for a sender, the number that it is going to send */
	uint64_t digest[MEMBERS];	/* of the order of the broadcasts */
	struct delivery delivery[];	/* by sender and number */
} *shared;

static uint32_t requests_to_one;
static struct traffic ledger;
static struct client client;	/* used by senders only */
static uint32_t me;
static uint64_t heard;		/* when the last message arrived (ms) */

static enum kind kind_of(struct traffic_id id)
{
	static const enum kind kinds[] = { BROADCAST, BROADCAST, TO_ONE, TO_EACH, CALL, CALL };

	return id.sender < SENDERS ? kinds[traffic_digest(opt.seed, id) % 6] : BROADCAST;
}

static bool must_arrive(struct traffic_id id)
{
	return kind_of(id) == BROADCAST || (kind_of(id) == TO_EACH && me >= SENDERS);
}

static uint32_t sent_by(uint32_t sender)
{
	return shared_load(&shared->sent[sender]);
}

static enum kind delivered_as(const struct dmring_msg *m)
{
	if (m->type == DMRING_REC_DATA)
		return BROADCAST;
	if (m->flags & DMRING_REQUEST_EACH)
		return TO_EACH;
	return m->ref ? CALL : TO_ONE;
}

static void serve(struct dmring *r, const struct dmring_msg *m, struct traffic_id id)
{
	struct delivery *delivery = &shared->delivery[id.sender * opt.count + id.number];
	static uint32_t served;

	if (shared_add(&delivery->server, me))
		fail("request %u of sender %u was delivered twice", id.number, id.sender);
	if (++served % 8 == 0 && m->ref) {
		struct traffic_id own = { me, shared_add(&shared->sent[me], 1) };

		check(dmring_send_wait(r, message_make(own, TRAFFIC_MIN).iov_base, TRAFFIC_MIN,
				       opt.seconds * 1000), "broadcast");
	}
	shared_store(&delivery->broadcasts, sent_by(me));
	server_reply(r, m->ref, id, m->len);
	shared_add(&shared->taken, 1);
}

static void on_reply(const struct dmring_msg *m)
{
	const struct delivery *delivery;

	check(m->error, "complete a call");
	client_check(&client, m);
	delivery = &shared->delivery[me * opt.count + m->ref % opt.count];
	if (traffic_missing(&ledger, delivery->server, shared_load(&delivery->broadcasts)))
		fail("sender %u: reply %llu overtook a broadcast", me, m->ref);
}

static void on_message(struct dmring *r, const struct dmring_msg *m)
{
	struct traffic_id id;

	if (!message_check(&ledger, m, &id) || !traffic_clean(&ledger))
		fail("member %u: %s", me, traffic_text(&ledger));
	if (delivered_as(m) != kind_of(id))
		fail("message %u of sender %u was delivered as another kind", id.number, id.sender);
	if (kind_of(id) == BROADCAST)
		shared->digest[me] = traffic_digest(shared->digest[me], id);
	else if (kind_of(id) != TO_EACH)
		serve(r, m, id);
}

/* Reads all pending messages. Waits up to @ms for the first one. */
static void read_all(struct dmring *r, int ms)
{
	bool late = rig_ms() - heard > opt.seconds * 1000ULL;
	struct dmring_msg m;

	for (; next_message(r, &m, ms); ms = 0) {
		if (m.type == DMRING_REC_REPLY)
			on_reply(&m);
		else
			on_message(r, &m);
		release(r);
		heard = rig_ms();
		late = false;
	}
	if (late)
		fail("member %u: nothing has arrived for %u s", me, opt.seconds);
}

/* The servers broadcast only while they serve, so their counts are final after the last request. */
static bool all_arrived(void)
{
	if (shared_load(&shared->taken) != requests_to_one || client.ended < client.started)
		return false;
	for (uint32_t sender = 0; sender < MEMBERS; sender++)
		if (traffic_missing(&ledger, sender, sent_by(sender)))
			return false;
	return true;
}

static void begin(uint32_t member)
{
	me = member;
	traffic_init(&ledger, false);
	ledger.senders = MEMBERS;
	ledger.expects = must_arrive;
	ledger.sent_at_most = sent_by;
	/* Wait for all members, because a late member would miss the first messages. */
	shared_add(&shared->ready, 1);
	if (!rig_within(opt.seconds * 1000, shared_load(&shared->ready) > MEMBERS))
		fail("the other members did not start");
	heard = rig_ms();
}

static void finish(struct dmring *r)
{
	struct dmring_ev ev;

	while (!all_arrived())
		read_all(r, 100);
	/* Stay attached and keep checking until every member has all messages. */
	shared_add(&shared->finished, 1);
	while (shared_load(&shared->finished) < MEMBERS)
		read_all(r, 100);
	while (!dmring_event(r, &ev))
		if (ev.what == DMRING_EV_UNDELIVERED || ev.what == DMRING_EV_REJECTED)
			fail("member %u: event %s", me, dmring_event_str(ev.what));
	check(dmring_detach(r), "detach");
}

static void run_server(unsigned int member)
{
	struct dmring *r = server_start(opt.name, 0);

	begin(member);
	finish(r);
}

/* Returns false if there is no space. */
static bool send_one(struct traffic_id id)
{
	static const unsigned int flags[] = {
		[TO_ONE] = DMRING_REQUEST_ONE_WAY,
		[TO_EACH] = DMRING_REQUEST_ONE_WAY | DMRING_REQUEST_EACH,
		[CALL] = 0,
	};
	size_t len = message_len(id);
	int err;

	if (kind_of(id) != BROADCAST)
		return client_start(&client, id.number, flags[kind_of(id)]);
	err = dmring_send(client.r, message_make(id, len).iov_base, len);
	return err != -EAGAIN && !check(err, "broadcast");
}

static void run_sender(unsigned int member)
{
	client_init(&client, opt.name, member, opt.count, 0);
	begin(member);
	for (struct traffic_id id = { .sender = me }; id.number < opt.count; id.number++)
		while (client.started - client.ended >= opt.in_flight || !send_one(id))
			read_all(client.r, 10);
	finish(client.r);
}

/* Does every host know the servers of all hosts? A request to each would otherwise miss some. */
static bool servers_are_known(void)
{
	char command[200];

	snprintf(command, sizeof(command),
		 "for h in 1 2 3; do ringctl -n h$h service show %s; done | awk '$2 == \"%s\" { n += $4 } END { exit n != %d }'",
		 opt.ring, opt.name, HOSTS * SERVERS);
	return !system(command);
}

int verb_mix(void)
{
	int status;

	shared = rig_shared(sizeof(*shared) + SENDERS * opt.count * sizeof(struct delivery));
	for (struct traffic_id id = {}; id.sender < SENDERS; id.sender++) {
		shared->sent[id.sender] = opt.count;
		for (id.number = 0; id.number < opt.count; id.number++)
			requests_to_one += kind_of(id) == TO_ONE || kind_of(id) == CALL;
	}
	for (int i = 0; i < MEMBERS; i++)
		spawn_on(1 + i % HOSTS, i < SENDERS ? run_sender : run_server, i);
	if (!rig_await(opt.seconds * 1000, servers_are_known(), rig_sleep(100)))
		fail("the hosts do not know all servers");
	shared_add(&shared->ready, 1);
	/* After a failure, the remaining members die with this process. */
	while (wait(&status) > 0)
		if (status)
			fail("a member exited with status %#x", status);
	for (int i = SENDERS; opt.total_order && i < MEMBERS; i++)
		if (shared->digest[i] != shared->digest[SENDERS])
			fault("server %d has received the broadcasts in another order", i);
	printf("%u messages, of which %u were requests to one server\n", SENDERS * opt.count,
	       shared->taken);
	return 0;
}
