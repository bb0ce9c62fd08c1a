// SPDX-License-Identifier: GPL-2.0-only
/*
 * Deadlock freedom of members that serve and call each other asynchronously. Their requests fill
 * the input and output spaces, yet every reply gets through.
 *
 *	0 --calls--> 1 --calls--> 2 --calls--> ... --calls--> 0
 */
#include "../lib/calls.h"

#define SEATS_MAX	5
#define LONGEST	30000

struct seat {
	pthread_t thread;
	int next;		/* the member that it calls */
	uint32_t requests;
	uint32_t ask;		/* bytes per request */
	uint32_t reply;		/* bytes per reply */
	uint32_t say;		/* broadcast after this many requests; 0: never */
	struct dmring *r;
	uint32_t asked, ended, wrong, served;
	int error;
};

/* The long timeout keeps a member that is briefly stalled on a busy machine from being evicted. */
#define add_patient_ring()	add_ring(.mode = 0666, .slow_ms = 60000)

static void name_of(int seat, char *name)
{
	snprintf(name, DMRING_NAME_SIZE, "seat%d", seat);
}

/* Build a reply of the configured size that identifies the request. */
static int answer(struct seat *s, const struct dmring_msg *m)
{
	static __thread char text[LONGEST];
	int ret;

	memcpy(text, m->data, sizeof(uint32_t));
	s->served++;
	while ((ret = dmring_reply(s->r, m->ref, text, s->reply)) == -EAGAIN) {
		ret = dmring_wait(s->r, DMRING_WAIT_WRITE, s->reply + 16, 3 * WAIT_MS);
		if (ret)
			break;
	}
	return ret;
}

static int take(struct seat *s)
{
	struct dmring_msg m;
	int ret;

	while (!(ret = dmring_peek(s->r, &m))) {
		if (m.type == DMRING_REC_REPLY) {
			s->ended++;
			s->wrong += m.error || m.len != s->reply || memcmp(m.data, &m.ref, 4);
		} else if (m.type == DMRING_REC_REQUEST) {
			ret = answer(s, &m);
		}
		if (ret)
			return ret;
		dmring_release(s->r);
	}
	return ret == -EAGAIN ? 0 : ret;
}

static int ask_on(struct seat *s)
{
	char text[LONGEST] = "", name[DMRING_NAME_SIZE];
	int ret = 0;

	name_of(s->next, name);
	while (!ret && s->asked < s->requests) {
		memcpy(text, &s->asked, sizeof(s->asked));
		ret = dmring_call_start(s->r, name, text, s->ask, s->asked, 0, -1);
		if (!ret)
			s->asked++;
		if (!ret && s->say && s->asked % s->say == 0)
			dmring_send(s->r, text, 100);
	}
	return ret == -EAGAIN ? 0 : ret;
}

static void *sit(void *arg)
{
	struct seat *s = arg;

	while (!s->error && (s->ended < s->requests || s->served < s->requests)) {
		s->error = ask_on(s);
		/* a blocked request may be behind replies only, so there may be nothing to read */
		if (!s->error && s->asked < s->requests)
			s->error = dmring_wait(s->r, DMRING_WAIT_READ | DMRING_WAIT_WRITE,
					       sizeof(struct dmring_in_request) + s->ask,
					       3 * WAIT_MS);
		else if (!s->error)
			s->error = dmring_wait(s->r, DMRING_WAIT_READ, 1, 3 * WAIT_MS);
		if (!s->error)
			s->error = take(s);
	}
	return NULL;
}

static void go_round(int seats, struct seat like)
{
	const char *ring = add_patient_ring();
	struct seat seat[SEATS_MAX];
	char name[DMRING_NAME_SIZE];
	int i;

	for (i = 0; i < seats; i++) {
		seat[i] = like;
		seat[i].requests = rig_knob("DMRING_CALLS", 1000);
		seat[i].next = (i + 1) % seats;
		seat[i].r = join(ring, .flags = DMRING_CALLS | (like.say ? 0 : DMRING_SEND_ONLY));
		name_of(i, name);
		ASSERT_EQ(0, dmring_offer(seat[i].r, name, NULL));
	}
	for (i = 0; i < seats; i++)
		seat[i].thread = start_thread(sit, &seat[i]);
	for (i = 0; i < seats; i++)
		ASSERT_EQ(0, pthread_join(seat[i].thread, NULL));
	for (i = 0; i < seats; i++) {
		const struct seat *s = &seat[i];

		EXPECT_EQ(0, s->error);
		EXPECT_EQ(0, s->wrong);
		EXPECT_EQ(s->requests, s->ended)
			TH_LOG("seat %d: sent %u, served %u", i, s->asked, s->served);
	}
}

TEST(cycle_of_two)
{
	go_round(2, (struct seat){ .ask = 1000, .reply = 1000 });
}

TEST(cycle_of_three)
{
	go_round(3, (struct seat){ .ask = 1000, .reply = 1000 });
}

TEST(cycle_of_five)
{
	go_round(5, (struct seat){ .ask = 1000, .reply = 1000 });
}

/* The requests fit an output space, but their replies do not. */
TEST(short_requests_long_replies)
{
	go_round(2, (struct seat){ .ask = 4, .reply = 10000 });
}

/* Messages queue behind blocked requests, and replies behind those messages. */
TEST(with_messages)
{
	go_round(3, (struct seat){ .ask = 1000, .reply = 1000, .say = 3 });
}

/*
 * The parts of a reply keep their order, whichever path each takes, while the server's own requests
 * are blocked by a member that does not read.
 */
TEST(partial_replies_overtake_requests)
{
	const int parts = 60;
	const char *name = add_patient_ring();
	struct dmring *busy = join_calls(name, .out_size = 4096), *s = join_calls(name);
	struct dmring *c = join_calls(name, .out_size = 1 << 20);
	char text[3000] = "";
	uint32_t i, waiting;
	struct dmring_msg m;
	uint64_t cap;

	ASSERT_EQ(0, dmring_offer(busy, "busy", NULL));
	ASSERT_EQ(0, dmring_offer(s, "work", NULL));
	ASSERT_EQ(0, ask(c, "q", 1, 0, -1));
	cap = expect_request(s, "q");
	/* one request is delivered, the others wait */
	for (i = 0; i < 5; i++)
		ASSERT_EQ(0, dmring_call_start(s, "busy", text, sizeof(text), i, 0, -1));
	for (i = 0; i < parts; i++) {
		memcpy(text, &i, sizeof(i));
		ASSERT_EQ(0, dmring_reply_part(s, cap, text, sizeof(text))) TH_LOG("part %u", i);
	}
	ASSERT_EQ(0, dmring_reply(s, cap, "end", 3));
	for (i = 0; i < parts; i++) {
		ASSERT_EQ(0, peek_wait(c, &m, WAIT_MS)) TH_LOG("part %u", i);
		ASSERT_EQ(sizeof(text), m.len);
		ASSERT_EQ(0, memcmp(m.data, &i, sizeof(i))) TH_LOG("part %u", i);
		ASSERT_EQ(0, dmring_release(c));
	}
	expect_reply(c, 1, 0, "end");
	/* they were blocked all along, and now continue */
	EXPECT_EQ(1, rig_ring_stat(name, DMRING_A_STAT_CALLS_OPEN));
	for (waiting = 5, i = 0; i < waiting; i++) {
		ASSERT_EQ(0, peek_wait(busy, &m, WAIT_MS)) TH_LOG("request %u", i);
		ASSERT_EQ(DMRING_REC_REQUEST, m.type);
		cap = m.ref;
		ASSERT_EQ(0, dmring_release(busy));
		ASSERT_EQ(0, dmring_reply(busy, cap, "", 0));
		expect_reply(s, i, 0, "");
	}
}

/* A dead server's replies are delivered, including those that did not fit its input space. */
TEST(last_replies)
{
	const char *name = add_patient_ring();
	struct dmring *busy = join_calls(name, .out_size = 4096), *s = join_calls(name);
	struct dmring *c = join_calls(name);
	static char text[3000];
	uint64_t cap[20], i;

	ASSERT_EQ(0, dmring_offer(busy, "busy", NULL));
	ASSERT_EQ(0, dmring_offer(s, "work", NULL));
	for (i = 0; i < 20; i++) {
		ASSERT_EQ(0, ask(c, "q", i, 0, -1));
		cap[i] = expect_request(s, "q");
	}
	while (!dmring_call_start(s, "busy", text, sizeof(text), 0, 0, -1))
		;
	for (i = 0; i < 20; i++)
		ASSERT_EQ(0, dmring_reply(s, cap[i], "last", 4));
	leave(&s);
	for (i = 0; i < 20; i++)
		expect_reply(c, i, 0, "last");
}

TEST_HARNESS_MAIN
