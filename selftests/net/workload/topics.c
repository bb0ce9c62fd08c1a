// SPDX-License-Identifier: GPL-2.0-only
/*
 * Publishers and subscribers. The topic of a message follows from its number, so a subscriber
 * knows which messages must arrive.
 *
 *	workload publish -s SENDER RING FILE		until FILE exists; then an end marker
 *	workload subscribe -T MASK -s SENDERS RING	until that many end markers have arrived
 *
 * MASK has a bit for each of the topics "t/1" to "t/7". Topic 0 stands for no topic. A subscriber
 * also keeps subscribing to the prefix "t/" and unsubscribing again.
 */
#include "workload.h"

#define TOPICS		8
#define TOPIC_LEN	3
#define END_MARKER	1024	/* the end marker of sender S is message 0 of END_MARKER + S */
#define WAIT_MS		600000

static struct traffic ledger;
static uint64_t wanted, extra, digest;	/* the digest covers only the wanted messages */
static uint32_t ended;

static unsigned int topic_of(struct traffic_id id)
{
	return id.sender >= END_MARKER ? 0 : traffic_digest(0, id) % TOPICS;
}

static const char *topic_name(unsigned int topic)
{
	static char name[] = "t/0";

	name[2] = '0' + topic;
	return name;
}

static void publish(struct dmring *r, struct traffic_id id)
{
	/* Most messages are short, so that many of them share a frame. */
	size_t len = id.number % 16 ? TRAFFIC_MIN + id.number % 50 : message_len(id);
	const char *topic = topic_name(topic_of(id));
	void *data = message_make(id, len).iov_base;

	if (topic_of(id))
		check(dmring_publish_wait(r, topic, TOPIC_LEN, data, len, WAIT_MS), "publish");
	else
		check(dmring_send_wait(r, data, len, WAIT_MS), "send");
}

int verb_publish(void)
{
	struct dmring *r = attach(DMRING_SEND_ONLY, 0);
	struct traffic_id id = { .sender = opt.id };

	puts("ready");
	for (; id.number % 32 || access(opt.name, F_OK); id.number++) {
		publish(r, id);
		/* Leave CPU time to the script. */
		if (id.number % 64 == 63)
			usleep(20000);
	}
	publish(r, (struct traffic_id){ END_MARKER + opt.id, 0 });
	printf("published %u\n", id.number);
	return check(dmring_detach(r), "detach");
}

static bool is_wanted(struct traffic_id id)
{
	return (opt.topics | 1) & 1U << topic_of(id);
}

static void on_message(const struct dmring_msg *m, bool has_prefix)
{
	struct traffic_id id;
	size_t len;
	const char *topic = dmring_topic(m, &len);

	if (!message_check(&ledger, m, &id) || !traffic_clean(&ledger))
		fail("%s", traffic_text(&ledger));
	if (len != (topic_of(id) ? TOPIC_LEN : 0) ||
	    (len && memcmp(topic, topic_name(topic_of(id)), len)))
		fail("message %u of sender %u has the wrong topic", id.number, id.sender);
	if (id.sender >= END_MARKER) {
		ended++;
	} else if (is_wanted(id)) {
		wanted++;
		digest = traffic_digest(digest, id);
	} else if (has_prefix) {
		extra++;
	} else {
		fail("message %u of sender %u has no subscription", id.number, id.sender);
	}
}

/*
 * Changes the subscription to the prefix after every 100 messages. After the subscription has
 * ended, its messages may still arrive until the subscriber has once read everything.
 */
static void receive(struct dmring *r)
{
	enum { ON, ENDING, OFF } prefix = OFF;
	const struct dmring_msg *m;
	unsigned int count = 0;

	while (ended < opt.id) {
		int err = dmring_next(r, &m, prefix == ENDING ? 0 : WAIT_MS);

		if (err == -ETIMEDOUT && prefix == ENDING) {
			prefix = OFF;
			continue;
		}
		check(err, "receive");
		on_message(m, prefix != OFF);
		if (prefix == ENDING || ++count % 100)
			continue;
		if (prefix == OFF)
			check(dmring_subscribe(r, "t/", 2, DMRING_PREFIX), "subscribe");
		else
			check(dmring_unsubscribe(r, "t/", 2, DMRING_PREFIX), "unsubscribe");
		prefix = prefix == OFF ? ON : ENDING;
	}
}

int verb_subscribe(void)
{
	struct dmring *r = attach(0, 0);
	const struct dmring_msg *m;

	traffic_init_senders(&ledger, true, 2 * END_MARKER);
	ledger.expects = is_wanted;
	for (int topic = 1; topic < TOPICS; topic++)
		if (opt.topics & 1U << topic)
			check(dmring_subscribe(r, topic_name(topic), TOPIC_LEN, 0), "subscribe");
	/* Drop the messages from before the last subscription, because they have gaps. */
	while (!dmring_next(r, &m, 0))
		;
	puts("ready");
	receive(r);
	printf("wanted %lu order %016lx extra %lu\n", wanted, digest, extra);
	return check(dmring_detach(r), "detach");
}
