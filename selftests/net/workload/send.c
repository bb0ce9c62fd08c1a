// SPDX-License-Identifier: GPL-2.0-only
/*
 * A sender of numbered broadcasts, for the receivers of recv.c
 *
 *	workload send -s SENDER -c COUNT [-m MIN_LEN] [-l MAX_LEN] [-r SEED] [OPTIONS] RING
 *
 * -t SEC	exit with status 3 if a message finds no space or no quorum for that long
 * -u US	sleep after each message; with -g, only until the file PREFIX.go exists
 * -g PREFIX -k PARTS	send in parts; after part N (from 1), wait until PREFIX.N exists
 * -b MS	print how long a message waited for space, if it waited at least that long
 * -o		also receive, and check that own messages are flagged and arrive once and in order
 *
 * After SIGTERM, the sender stops and exits normally.
 */
#include "workload.h"

#define EXIT_BLOCKED	3

static struct dmring *ring;
static uint32_t own_seen;	/* own messages that have come back */

static void check_own(const struct dmring_msg *m)
{
	struct traffic_id id;

	if (!traffic_parse(m->data, m->len, &id))
		fault("a message is damaged");
	else if (!!m->own != (id.sender == opt.id))
		fault("message %u of sender %u has the wrong flag \"own\"", id.number, id.sender);
	else if (m->own && id.number != own_seen++)
		fault("own message %u is out of order", id.number);
}

/* With -o, reads all pending messages. Waits up to @ms for the first one. */
static void read_own(int ms)
{
	struct dmring_msg m;

	for (; opt.own && next_message(ring, &m, ms); ms = 0) {
		check_own(&m);
		release(ring);
	}
}

static bool is_blocked(int err)
{
	return err == -ETIMEDOUT || err == -EAGAIN || err == -ENOLINK;
}

/* Reports the loss of quorum once, and pauses because the quorum may return. */
static void on_no_quorum(void)
{
	static bool reported;

	if (!reported)
		printf("send %s sender %u: %s\n", opt.ring, opt.id, dmring_why());
	reported = true;
	usleep(20000);
}

/* Waits for space in short intervals, because with -o this member must keep reading. */
static int send_one(struct traffic_id id)
{
	struct iovec msg = message_make(id, message_len(id));
	uint64_t begin = rig_ms(), waited;
	int err;

	do {
		read_own(0);
		err = dmring_send_wait(ring, msg.iov_base, msg.iov_len, opt.own ? 20 : 200);
		if (err == -ENOLINK)
			on_no_quorum();
		waited = rig_ms() - begin;
	} while ((is_blocked(err) || err == -EINTR || err == -ECONNRESET) &&
		 waited < opt.seconds * 1000ULL);
	if (opt.blocked_ms && waited >= opt.blocked_ms)
		printf("send %s sender %u: waited %lu ms\n", opt.ring, opt.id, waited);
	return err;
}

/* Applies -u and -k after @sent messages. */
static void throttle(uint32_t sent)
{
	uint32_t part_len = opt.count / opt.parts ?: 1;
	char part[16];

	if (opt.delay_us)
		usleep(opt.delay_us);
	if (!opt.gate)
		return;
	if (opt.delay_us && gate_is_open("go"))
		opt.delay_us = 0;
	if (sent % part_len || sent / part_len >= opt.parts)
		return;
	snprintf(part, sizeof(part), "%u", sent / part_len);
	while (!gate_is_open(part)) {
		read_own(0);
		usleep(20000);
	}
}

static void print_summary(uint32_t sent, uint64_t ms, int err)
{
	struct dmring_ev ev;

	printf("send %s sender %u: accepted %u ms %lu%s%s\n", opt.ring, opt.id, sent, ms,
	       err ? ": " : "", err ? dmring_strerror(err) : "");
	if (err == -ENOTCONN)
		printf("send %s sender %u: detached: %s\n", opt.ring, opt.id,
		       dmring_reason_str(dmring_reason(ring)));
	while (!opt.own && !dmring_event(ring, &ev))
		if (ev.what == DMRING_EV_LOST || ev.what == DMRING_EV_REJECTED)
			print_event(&ev);
}

int verb_send(void)
{
	struct traffic_id id = { .sender = opt.id };
	uint64_t begin = rig_ms();
	int err = 0;

	ring = opt.own ? attach(DMRING_OWN, 0) : attach(DMRING_SEND_ONLY, 1 << 16);
	catch_sigterm();
	while (id.number < opt.count && !err && !terminating) {
		err = send_one(id);
		if (!err)
			throttle(++id.number);
	}
	if (opt.own && !err && !rig_await(opt.seconds * 1000, own_seen == opt.count, read_own(200)))
		fault("only %u own messages came back", own_seen);
	print_summary(id.number, rig_ms() - begin, err);
	dmring_detach(ring);
	return is_blocked(err) ? EXIT_BLOCKED : !!err;
}
