// SPDX-License-Identifier: GPL-2.0-only
/*
 * Member processes of the verb "storm". A member increments "begun" on the board before it hands
 * a message to the library, and "accepted" afterwards. For a killed worker, the supervisor thus
 * knows which messages must arrive. At most one further message may arrive.
 */
#include <malloc.h>

#include "storm.h"

#define IN_SIZE		(16U << 10)
#define NORMAL_BITS	12		/* log2 of the largest payload of a normal message */
#define BIG_MIN		(12U << 10)	/* some large messages exceed the input space */
#define BIG_MAX		(40U << 10)
#define BATCH		32		/* messages that are peeked before they are released */

/* The member of this process */
static struct {
	struct dmring *r;
	struct storm_slot *slot;
	struct traffic *ledger;
	unsigned int host;
	bool sends;
	bool reads;
	bool survives;
	bool no_echo;
	uint32_t membership;
	uint32_t first_later;	/* this membership and all higher ones attached after this member */
	uint64_t term;		/* the last one that an event has reported */
	uint64_t due_ms;	/* when to send next */
} me;

static bool running(void)
{
	return shared_load(&board->phase) == STORM_RUN;
}

static void set_activity(enum activity activity)
{
	shared_store(&me.slot->activity, activity);
}

/* Like check(), but accepts results that only say that the call should be repeated. */
static int check_lasting(int ret, const char *what)
{
	if (ret == -ENOTCONN)
		fail("host %u: membership %u was detached: %s", me.host, me.membership,
		     dmring_reason_str(dmring_reason(me.r)));
	return ret == -EAGAIN || ret == -ETIMEDOUT || ret == -EINTR ? ret : check(ret, what);
}

uint32_t storm_begun(uint32_t membership)
{
	/* A member without echo must not get any of its own messages. */
	if (me.no_echo && membership == me.membership)
		return 0;
	return shared_load(&board->sender[membership].begun);
}

/* Terms increase by one. Lost events cause gaps, which storm_check_terms() verifies. */
static void on_new_term(const struct dmring_ev *ev)
{
	if (me.term && ev->arg <= me.term)
		fault("host %u: term %llu follows term %lu", me.host, ev->arg, me.term);
	else if (me.term && me.survives)
		me.slot->term_gaps += ev->arg - me.term - 1;
	me.term = ev->arg;
	if (ev->arg2)
		storm_proxy_reported(me.host, me.term, ev->arg2 - 1);
}

static void on_event(const struct dmring_ev *ev)
{
	/* The ring has "slow block", so no member may be evicted or overrun. */
	bool evicted = ev->what == DMRING_EV_LEFT && ev->reason >= DMRING_REASON_SLOW;
	bool overrun = ev->what == DMRING_EV_GAP && ev->reason == DMRING_GAP_SLOW;

	if (evicted || overrun || ev->what == DMRING_EV_REJECTED ||
	    ev->what == DMRING_EV_HOST_REFUSED)
		fault("host %u: event %s, reason %u arg %llu", me.host, dmring_event_str(ev->what),
		      ev->reason, ev->arg);
	if (ev->what == DMRING_EV_PROXY)
		on_new_term(ev);
	if (ev->what == DMRING_EV_OFFICE &&
	    (ev->arg == DMRING_OFFICE_WON || ev->arg == DMRING_OFFICE_TOOK_OVER))
		storm_proxy_claimed(me.host, ev->arg2, dmring_id(me.r), me.membership);
}

/* A worker may be killed at any time, so it reports a faulty message at once. */
static void on_message(const struct dmring_msg *m)
{
	struct traffic_id id;

	/* The messages of a sender that attached after this reader must start at number 0. */
	for (; !me.survives && me.first_later < shared_load(&board->issued); me.first_later++)
		me.ledger->sender[me.first_later].begun = true;
	message_check(me.ledger, m, &id);
	if (!me.survives && !traffic_clean(me.ledger))
		fail("membership %u, at message %u of %u: %s", me.membership, id.number, id.sender,
		     traffic_text(me.ledger));
}

/* Reads up to one batch. Returns false if there was nothing to read. */
static bool read_some(void)
{
	struct dmring_msg m;
	int n;

	set_activity(READING);
	for (n = 0; n < BATCH && !check_lasting(dmring_peek(me.r, &m), "read"); n++) {
		if (m.type == DMRING_REC_DATA)
			on_message(&m);
		else
			on_event(m.data);
	}
	if (!n)
		return false;
	shared_store(&me.slot->heard_ms, rig_ms());
	release(me.r);
	return true;
}

/* A send-only member still receives events about its proxy role. */
static void read_events(void)
{
	struct dmring_ev ev;

	while (!check_lasting(dmring_event(me.r, &ev), "read an event"))
		on_event(&ev);
}

/* Builds a message in the input space, without ringing the doorbell. Cancels a few of them. */
static int send_in_place(struct traffic_id id, size_t len)
{
	void *buf;
	int err = dmring_reserve(me.r, len, &buf);

	if (err)
		return err;
	traffic_make(buf, len, id.sender, id.number);
	if (!random_below(32))
		return dmring_discard(me.r) ?: -EAGAIN;
	return dmring_commit(me.r, len);
}

/* Returns false if there is no space. */
static bool send_one(size_t len)
{
	struct storm_sender *counts = &board->sender[me.membership];
	struct traffic_id id = { me.membership, counts->accepted };
	int err;

	set_activity(SENDING);
	shared_store(&counts->begun, id.number + 1);
	if (len <= BIG_MIN && random_below(2))
		err = send_in_place(id, len);
	else
		err = dmring_send(me.r, message_make(id, len).iov_base, len);
	if (!check_lasting(err, "send"))
		shared_store(&counts->accepted, id.number + 1);
	return !err;
}

static size_t random_len(void)
{
	if (!random_below(128))
		return BIG_MIN + 1 + random_below(BIG_MAX - BIG_MIN);
	if (!random_below(32))
		return TRAFFIC_MIN;
	return TRAFFIC_MIN + 1 + random_below(1U << random_below(NORMAL_BITS + 1));
}

/* A reader must keep reading while it waits, because it may be the member that blocks the log. */
static void wait_for_space(size_t len)
{
	unsigned int what = DMRING_WAIT_WRITE | (me.reads ? DMRING_WAIT_READ : 0);

	set_activity(SLEEPING);
	/* A large message needs space in the log too, so the wait may end too early for it. */
	if (!check_lasting(dmring_wait(me.r, what, len, 1000), "wait for space") && len > BIG_MIN)
		usleep(500);
	if (me.reads)
		read_some();
}

static int pause_left_ms(void)
{
	uint64_t now = rig_ms();

	return me.due_ms > now ? me.due_ms - now : 0;
}

/* Sends a few messages if the pause has elapsed. */
static void send_due(void)
{
	uint64_t end = rig_ms() + opt.seconds * 1000ULL;

	if (!me.sends || pause_left_ms())
		return;
	for (int left = 1 + random_below(4); left && running();) {
		size_t len = random_len();

		if (send_one(len))
			left--;
		else if (rig_ms() > end)
			fail("host %u: no space to send for %u s", me.host, opt.seconds);
		else
			wait_for_space(len);
	}
	/* Skip some doorbells, so that workers die or leave with unsubmitted accepted messages. */
	if (random_below(3))
		check_lasting(dmring_submit(me.r), "submit");
	me.due_ms = rig_ms() + 1 + random_below(shared_load(&board->pause_ms));
}

/* Occasionally changes the ballot or resigns, so that the proxy also changes without a kill. */
static void campaign(void)
{
	int err;

	if (random_below(32))
		return;
	if (random_below(4)) {
		err = dmring_ballot(me.r, random_below(8), random_below(DMRING_WEIGHT_MAX + 1));
		check_lasting(err, "change the ballot");
		return;
	}
	err = dmring_resign(me.r);
	if (err != -EPERM && err != -EBUSY)
		check_lasting(err, "resign");
}

static void worker_turn(void)
{
	/* Readers sometimes wait for several messages, so that the test covers such waits too. */
	unsigned int threshold = 1 + random_below(4) * random_below(4);

	send_due();
	campaign();
	if (me.reads)
		read_some();
	else
		read_events();
	set_activity(SLEEPING);
	if (me.reads)
		check_lasting(dmring_wait(me.r, DMRING_WAIT_READ, threshold,
					  me.sends ? pause_left_ms() : 1000), "wait");
	else
		usleep(pause_left_ms() * 1000);
}

static void join(uint32_t membership, uint32_t flags)
{
	if (membership >= board->capacity)
		fail("the table of memberships is full");
	set_activity(ATTACHING);
	me.membership = membership;
	me.no_echo = flags & DMRING_NO_ECHO;
	me.term = 0;
	me.r = attach(flags | (me.reads ? DMRING_EVENTS : DMRING_SEND_ONLY), IN_SIZE);
	me.first_later = shared_load(&board->issued);
}

static bool may_leave(void)
{
	return shared_load(&board->issued) < shared_load(&board->leave_limit);
}

/* Runs one membership from attach to detach, unless the worker is killed first. */
static void worker_membership(void)
{
	uint32_t last_turn = random_below(40), flags = 0;

	if (me.sends && me.reads && !random_below(3))
		flags |= DMRING_NO_ECHO;
	if (me.sends && !random_below(16))
		flags |= DMRING_POLL;
	traffic_init_senders(me.ledger, true, board->capacity);
	me.ledger->sent_at_most = storm_begun;
	join(shared_add(&board->issued, 1), flags);
	for (uint32_t turn = 0; running() && !(turn == last_turn && may_leave()); turn++)
		worker_turn();
	set_activity(LEAVING);
	dmring_detach(me.r);
	/* Do not touch the rest of the large table, whose pages do not exist yet. */
	me.ledger->senders = me.first_later;
	traffic_free(me.ledger);
}

void storm_worker(unsigned int slot)
{
	/* The slot determines the role, so that each host always has all three roles. */
	unsigned int role = slot / HOSTS % 3;
	static struct traffic ledger;

	opt.plant = "";
	/* With a fixed threshold, calloc() maps the ledger's table instead of clearing it. */
	mallopt(M_MMAP_THRESHOLD, 128 << 10);
	me.slot = &board->slot[slot];
	me.ledger = &ledger;
	me.host = host_of(slot);
	me.sends = role != 1;
	me.reads = role != 0;
	while (running())
		worker_membership();
}

void storm_survivor(unsigned int slot)
{
	if (slot)
		opt.plant = "";
	me.slot = &board->slot[slot];
	me.ledger = &board->ledger[slot];
	me.host = host_of(slot);
	me.sends = slot < HOSTS;
	me.reads = true;
	me.survives = true;
	join(slot, DMRING_UNWILLING);
	shared_add(&board->attached, 1);
	while (shared_load(&board->phase) != STORM_END) {
		/* A pure reader has a long timeout, which cannot hide a lost wake-up. */
		int ms = opt.seconds * 1000;

		send_due();
		while (read_some())
			;
		if (me.sends)
			ms = 1 + pause_left_ms();
		check_lasting(dmring_wait(me.r, DMRING_WAIT_READ, 1, ms), "wait");
	}
	check(dmring_detach(me.r), "detach");
}
