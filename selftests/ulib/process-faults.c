// SPDX-License-Identifier: LGPL-2.1-or-later
/* Injected faults in process scope. Each case runs for members and for connections. */
#include <dmring_testing.h>

#include "../lib/topics.h"

#define PATIENCE_MS	60000	/* only a failing test waits this long */

#define received(r, text)	(!strcmp(arrived(r), text))
#define says(text)		strstr(dmring_why(), text)

static struct dmring *enter(bool is_connection, unsigned int flags)
{
	struct dmring_opts opts = { .size = sizeof(opts), .flags = flags, .scope = DMRING_PROCESS };
	struct dmring *r = NULL;

	CHECK(!(is_connection ? dmring_connect(&r, "faults", &opts, PATIENCE_MS) :
				dmring_attach(&r, "faults", &opts)));
	if (!(flags & DMRING_SEND_ONLY))
		CHECK(!subscribe(r, "a", 0));
	return r;
}

/* Returns the next message's first byte, the negative errno, or an event's number */
static int next_of(struct dmring *r)
{
	const struct dmring_msg *m;
	int ret = dmring_next(r, &m, 0);

	if (ret)
		return ret;
	if (m->type == DMRING_REC_EVENT)
		return ((const struct dmring_ev *)m->data)->what;
	return *(const char *)m->data;
}

#define FAULT_TEST(name)								\
static void name##_case(bool is_connection, struct dmring *tx, struct dmring *rx);	\
TEST(name)										\
{											\
	for (int is_connection = 0; is_connection < 2; is_connection++) {		\
		struct dmring *tx = enter(is_connection, DMRING_SEND_ONLY);		\
		struct dmring *rx = enter(is_connection, 0);				\
											\
		name##_case(is_connection, tx, rx);					\
		CHECK(!dmring_detach(rx) && !dmring_detach(tx));			\
	}										\
}											\
static void name##_case(bool is_connection, struct dmring *tx, struct dmring *rx)

static int inject(int fault)
{
	return dmring_inject("faults", fault);
}

FAULT_TEST(a_gap_is_between_two_messages)
{
	struct dmring *events = enter(is_connection, DMRING_EVENTS);

	CHECK(!publish(tx, "a", "1") && !inject(DMRING_FAULT_GAP) && !publish(tx, "a", "2"));
	CHECK(next_of(rx) == '1' && next_of(rx) == -EOVERFLOW && received(rx, "a:2"));
	CHECK(next_of(events) == '1' && next_of(events) == DMRING_EV_GAP && next_of(events) == '2');
	CHECK(!dmring_flush(tx, 0) && !dmring_detach(events));
}

FAULT_TEST(a_lost_message_is_a_gap_and_fails_the_flush)
{
	CHECK(!publish(tx, "a", "1") && !inject(DMRING_FAULT_LOST_MESSAGE));
	CHECK(!publish(tx, "a", "2") && dmring_flush(tx, 0) == -ECONNRESET && says("lost"));
	CHECK(!publish(tx, "a", "3") && !dmring_flush(tx, 0));
	CHECK(next_of(rx) == '1' && next_of(rx) == -EOVERFLOW && received(rx, "a:3"));
	(void)is_connection;
}

FAULT_TEST(the_next_send_or_closing_reports_a_loss)
{
	CHECK(!inject(DMRING_FAULT_LOST_MESSAGE) && !dmring_send(tx, "1", 1));
	CHECK(dmring_send(tx, "2", 1) == -ECONNRESET && !dmring_send(tx, "3", 1));
	CHECK(next_of(rx) == -EOVERFLOW && received(rx, ":3") && !dmring_flush(tx, 0));

	CHECK(!inject(DMRING_FAULT_LOST_MESSAGE) && !publish(tx, "a", "4"));
	CHECK(!is_connection || dmring_linger(tx, 0) == -ECONNRESET);
}

FAULT_TEST(messages_wait_for_the_quorum)
{
	struct dmring *late;
	__u64 mark = 0;

	CHECK(!publish(tx, "a", "1") && !inject(DMRING_FAULT_NO_QUORUM) && !dmring_flush(tx, 0));
	late = enter(is_connection, DMRING_EVENTS);
	CHECK(!publish(tx, "a", "2") && !publish(tx, "a", "3"));
	CHECK(dmring_flush(tx, 1) == -ETIMEDOUT && says("no quorum"));
	CHECK(dmring_quorum_get(late, NULL) == -ENOLINK && next_of(late) == -ETIMEDOUT);
	CHECK(next_of(rx) == '1' && next_of(rx) == -EOVERFLOW && says("no quorum"));
	CHECK(next_of(rx) == -ETIMEDOUT && dmring_caught_up(rx, "a", 1, &mark) == -ENOLINK);

	CHECK(!inject(DMRING_FAULT_RECOVERY) && !publish(tx, "a", "4") && !dmring_flush(tx, 0));
	CHECK(!dmring_quorum_get(rx, NULL) && received(rx, "a:2 a:3 a:4"));
	CHECK(next_of(late) == '2' && next_of(late) == '3' && next_of(late) == DMRING_EV_QUORUM);
	CHECK(!dmring_detach(late));
}

FAULT_TEST(a_call_times_out_without_a_quorum)
{
	struct dmring *server = enter(is_connection, DMRING_CALLS | DMRING_EVENTS);
	struct dmring *client = enter(is_connection, DMRING_CALLS);
	struct dmring_result *call;

	CHECK(!dmring_offer(server, "s", NULL) && !inject(DMRING_FAULT_NO_QUORUM));
	CHECK(dmring_call(client, "s", "1", 1, NULL, 0, 5) == -ETIMEDOUT);
	CHECK(next_of(server) == DMRING_EV_NO_QUORUM && next_of(server) == -ETIMEDOUT);

	/* A server that leaves ends the calls that wait for it. */
	call = is_connection ? dmring_call_begin(client, "s", "2", 1, 0, 0, PATIENCE_MS) : NULL;
	CHECK(!dmring_detach(server));
	if (call) {
		CHECK(dmring_call_wait(call, PATIENCE_MS) != -ETIMEDOUT && call->error);
		dmring_call_end(call);
	}
	CHECK(!dmring_detach(client));
	(void)tx;
	(void)rx;
}

static void *recover_when_stalled(void *tx)
{
	CHECK(rig_within(PATIENCE_MS, dmring_sent(tx) == 1) && !inject(DMRING_FAULT_RECOVERY));
	return NULL;
}

FAULT_TEST(the_quorum_ends_a_wait)
{
	pthread_t thread;

	CHECK(!inject(DMRING_FAULT_NO_QUORUM) && !inject(DMRING_FAULT_NO_QUORUM));
	CHECK(!pthread_create(&thread, NULL, recover_when_stalled, tx));
	CHECK(!publish(tx, "a", "1") && !dmring_flush(tx, PATIENCE_MS));
	pthread_join(thread, NULL);
	CHECK(next_of(rx) == -EOVERFLOW && received(rx, "a:1"));

	CHECK(!inject(DMRING_FAULT_NO_QUORUM) && !publish(tx, "a", "2"));
	CHECK(!is_connection || (dmring_linger(tx, 1) == -ETIMEDOUT && says("no quorum")));
}

TEST(a_fault_needs_a_ring_and_ends_with_it)
{
	struct dmring *r;

	CHECK(inject(DMRING_FAULT_GAP) == -ENOENT && says("connect first"));
	CHECK(!inject(DMRING_FAULT_RECOVERY) && inject(0) == -EINVAL && inject(5) == -EINVAL);
	CHECK(dmring_inject(NULL, DMRING_FAULT_GAP) == -EINVAL);

	r = enter(false, 0);
	CHECK(!inject(DMRING_FAULT_NO_QUORUM) && !inject(DMRING_FAULT_LOST_MESSAGE));
	CHECK(!dmring_detach(r));

	r = enter(false, 0);
	CHECK(!publish(r, "a", "1") && received(r, "a:1") && !dmring_detach(r));
}
