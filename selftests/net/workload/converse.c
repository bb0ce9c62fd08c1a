// SPDX-License-Identifier: GPL-2.0-only
/*
 * Members that answer each other's broadcasts, and print their histories for ../causality.py
 *
 *	workload converse -s SENDER -c SENDERS -g PREFIX [-m MIN_LEN] [-l MAX_LEN] RING
 *
 * Each member sends one message when the file PREFIX.go exists. One other member answers each
 * message at once, until PREFIX.end exists. Every member must get all messages exactly once.
 *
 * Half of the messages have a topic, and some are confirmed. Most are short; -m and -l apply to
 * the rest.
 */
#include "workload.h"

#define TOPIC		"t/more"
#define LAST_TOPIC	"t/last"
#define LONG_ONE_IN	12
#define CONFIRM_EVERY	8
#define POLL_MS		20

static struct dmring *ring;
static struct traffic ledger;
static uint32_t sent, ended;

/* @topic may be NULL. */
static void say(const char *topic)
{
	struct traffic_id id = { opt.id, sent++ };
	size_t len = random_below(LONG_ONE_IN) ? TRAFFIC_MIN + random_below(100) : message_len(id);
	void *data = message_make(id, len).iov_base;
	int ms = opt.seconds * 1000;

	printf("sends %u %u\n", id.sender, id.number);
	if (topic)
		check(dmring_publish_wait(ring, topic, strlen(topic), data, len, ms), "publish");
	else
		check(dmring_send_wait(ring, data, len, ms), "send");

	if (sent % CONFIRM_EVERY)
		return;
	check(dmring_confirm(ring, dmring_accepted(ring), dmring_accepted(ring), ms), "confirm");
	puts("confirmed");
}

static bool is_last(const struct dmring_msg *m)
{
	size_t len;
	const char *topic = dmring_topic(m, &len);

	return len == strlen(LAST_TOPIC) && !memcmp(topic, LAST_TOPIC, len);
}

/* Reads at most one message. Returns true if this member is the one to answer it. */
static bool hear(void)
{
	struct traffic_id id;
	struct dmring_msg m;

	if (!next_message(ring, &m, POLL_MS))
		return false;
	if (!message_check(&ledger, &m, &id) || !traffic_clean(&ledger))
		fail("%s", traffic_text(&ledger));

	printf("got %u %u\n", id.sender, id.number);
	ended += is_last(&m);
	release(ring);
	return (id.sender + 1 + id.number % (opt.count - 1)) % opt.count == opt.id;
}

int verb_converse(void)
{
	if (!opt.gate || opt.count < 2)
		fail("converse needs -g, and at least two senders");

	ring = attach(0, 0);
	traffic_init(&ledger, false);
	check(dmring_subscribe(ring, "t/", 2, DMRING_PREFIX), "subscribe");
	puts("ready");
	while (!gate_is_open("go"))
		usleep(POLL_MS * 1000);

	say(NULL);
	while (!gate_is_open("end"))
		if (hear())
			say(random_below(2) ? TOPIC : NULL);

	say(LAST_TOPIC);
	if (!rig_await(opt.seconds * 1000, ended == opt.count, hear()))
		fail("only %u last messages have arrived", ended);
	puts(traffic_text(&ledger));
	return check(dmring_detach(ring), "detach");
}
