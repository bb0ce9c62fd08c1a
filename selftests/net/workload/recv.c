// SPDX-License-Identifier: GPL-2.0-only
/*
 * A receiver that checks the broadcasts of send.c
 *
 *	workload recv -s SENDERS -c COUNT [OPTIONS] RING
 *
 * The receiver stops when it has all messages, or after -t seconds without a message. It waits at
 * least a minute for the first message, and only a few seconds after SIGTERM. It then prints a
 * summary line, and fails if it has found a fault.
 *
 * -p	allow missing messages at the end of a stream, because its sender died
 * -j	allow missing messages at the start of a stream, because its sender started earlier
 * -e	print events as they arrive
 * -i	print each sender's identity once, on a ring with "identify"
 * -v	print the number and sender of each message, for fixtures/judge.c
 * -n N	print the number of received messages after every N messages
 * -u US	sleep after each message
 * --plant lost|doubled|reordered|damaged	apply that fault to one message of sender 0
 */
#include "workload.h"

#define BATCH		32	/* messages that are peeked before they are released */
#define LINGER_MS	300	/* wait for unexpected extra messages */
#define END_MS		5000	/* wait for messages in flight after SIGTERM */
#define FIRST_MS	60000U	/* wait for the first message */

static struct dmring *ring;
static struct traffic ledger;
static uint64_t turns;		/* how often the sender has changed */
static uint64_t view_messages;	/* in the current view */
static uint64_t view_digest;	/* of the order of those messages */

static uint32_t messages_per_sender(uint32_t sender)
{
	return opt.count;
}

static void print_position(void)
{
	printf("sequence %016lx next", view_digest);
	for (uint32_t i = 0; i < ledger.senders; i++)
		printf("%c%lu", i ? ',' : ' ', ledger.sender[i].next);
}

static void print_view(const struct dmring_msg *m)
{
	static const char *const signs[] = {
		[DMRING_HOST_STAYED] = "", [DMRING_HOST_JOINED] = "+", [DMRING_HOST_LEFT] = "-",
	};
	const struct dmring_ev *ev = m->data;
	const struct dmring_ev_host *h = (const void *)(ev + 1);
	size_t hosts = (m->len - sizeof(*ev)) / sizeof(*h);

	printf("view %llu%s%s hosts", ev->arg,
	       ev->arg2 & DMRING_VIEW_QUORUM ? "" : " without quorum",
	       ev->arg2 & DMRING_VIEW_JOINED ? " joined" : "");
	for (; hosts; hosts--, h++) {
		printf(" %s%u", h->what <= DMRING_HOST_LEFT ? signs[h->what] : "?", h->node);
		if (h->what == DMRING_HOST_LEFT)
			printf(":%u", h->reason);
	}
	putchar('\n');
}

static void on_view(const struct dmring_msg *m)
{
	const struct dmring_ev *ev = m->data;

	printf("before %llu: received %lu ", ev->arg, view_messages);
	print_position();
	putchar('\n');
	print_view(m);
	view_messages = 0;
	view_digest = 0;
	if (!(ev->arg2 & DMRING_VIEW_JOINED))
		return;
	/* This host has missed the messages of the views that it was not in. */
	ledger.joins_late = true;
	for (uint32_t i = 0; i < ledger.senders; i++)
		ledger.sender[i].begun = false;
}

static void on_event(const struct dmring_msg *m)
{
	const struct dmring_ev *ev = m->data;

	if (ev->what == DMRING_EV_VIEW)
		on_view(m);
	if (opt.events || ev->what == DMRING_EV_GAP)
		print_event(ev);
}

static void on_message(const struct dmring_msg *m)
{
	static uint32_t last_sender;
	struct traffic_id id;

	if (!message_check(&ledger, m, &id))
		return;
	view_messages++;
	view_digest = traffic_digest(view_digest, id);
	turns += id.sender != last_sender;
	last_sender = id.sender;
	if (opt.interval && ledger.got % opt.interval == 0)
		printf("so far %lu\n", ledger.got);
	if (opt.verbose)
		printf("message %u of %u\n", id.number, id.sender);
	if (opt.identify && !id.number && m->ident)
		printf("ident sender %u node %u pid %u uid %u gid %u\n", id.sender, m->ident->node,
		       m->ident->pid, m->ident->uid, m->ident->gid);
}

/* Reads up to one batch. Returns the number of records, or -errno. */
static int read_batch(void)
{
	uint64_t damaged = ledger.damaged;
	struct dmring_msg m;
	int n, err = 0;

	for (n = 0; n < BATCH; n++) {
		err = dmring_peek(ring, &m);
		if (err)
			break;
		if (m.type == DMRING_REC_EVENT)
			on_event(&m);
		else
			on_message(&m);
		if (opt.delay_us)
			usleep(opt.delay_us);
	}
	if (n)
		err = dmring_release(ring);
	/* After a forced detach, the memory may have been revoked during the read. */
	if (err == -ENOTCONN)
		ledger.damaged = damaged;
	return err && err != -EAGAIN ? err : n;
}

/* The number of messages that follow the last one that has arrived from each sender */
static uint64_t still_to_come(void)
{
	uint64_t missing = 0;

	for (uint32_t i = 0; i < ledger.senders; i++)
		missing += opt.count - ledger.sender[i].next;
	return missing;
}

static bool is_complete(void)
{
	return !ledger.lost && !still_to_come();
}

static uint64_t idle_timeout_ms(void)
{
	uint64_t ms = opt.seconds * 1000ULL;

	if (is_complete())
		return LINGER_MS;
	if (terminating)
		return END_MS * slower();
	return ledger.got || ms > FIRST_MS * slower() ? ms : FIRST_MS * slower();
}

/* Reads until the idle timeout expires, which events do not restart. Returns 0 or -errno. */
static int receive(void)
{
	uint64_t quiet_since = rig_ms();
	bool ending = false;

	for (;;) {
		/* Read the clock first, so that a pause of the machine causes no false timeout. */
		uint64_t now = rig_ms(), got = ledger.got;
		int n;

		/* Restart the timeout at SIGTERM, so that messages in flight get all of it. */
		if (terminating && !ending)
			quiet_since = now;
		ending = terminating;
		n = read_batch();
		if (ledger.got != got)
			quiet_since = rig_ms();
		if (!n && now >= quiet_since + idle_timeout_ms())
			return is_complete() || opt.prefix ? 0 : -ETIMEDOUT;
		if (!n)
			n = dmring_wait(ring, DMRING_WAIT_READ, 1, 200);
		if (n < 0 && n != -ETIMEDOUT && n != -EINTR)
			return n;
	}
}

int verb_recv(void)
{
	int err;

	traffic_init_senders(&ledger, opt.late, opt.id);
	ledger.sent_at_most = messages_per_sender;
	ring = attach(DMRING_EVENTS, 0);
	catch_sigterm();
	printf("recv %s: attached\n", opt.ring);
	err = receive();
	if (!opt.prefix)
		ledger.lost += still_to_come();
	printf("recv %s: %s dropped %lu bytes %lu turns %lu view ", opt.ring, traffic_text(&ledger),
	       dmring_dropped(ring), ledger.bytes, turns);
	print_position();
	if (err)
		printf(": %s", dmring_strerror(err));
	if (err == -ENOTCONN)
		printf(": %s", dmring_reason_str(dmring_reason(ring)));
	putchar('\n');
	dmring_detach(ring);
	return err || !traffic_clean(&ledger);
}
