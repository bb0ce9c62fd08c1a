// SPDX-License-Identifier: GPL-2.0-only
/*
 * Nothing in a receiver's mapped memory correlates with the sending host.
 *
 *	host 1: a member ---+--- host 3: the observer
 *	host 2: a member ---'
 *
 * In each round, a coin chooses the host that sends. The observer then samples its pages, and what
 * was added to its log, index and output space. Each bit of the sample, and of its difference from
 * the last one, is tested against the coin. No round is repeated or discarded.
 *
 * Suppose that a bit has one value in n rounds, and does not depend on the coin. By Hoeffding's
 * inequality, one host leads by 7 * sqrt(n) of those rounds with a probability below 1e-10. That
 * holds on a busy machine too. A trace that one host leaves in 50 of its rounds fails the test.
 *
 * A request that takes the ring leaves a gap in the log, and some hosts take it more often. The
 * manual states that limit. So the requests here have a direct link, and follow stable messages.
 *
 * The observer starts each round itself, and one host is a hop further away. So any clock reveals
 * that host. The sample omits three clocks: the time of the quorum's confirmation, the marks that
 * show whether the observer has slept, and a confirmation of its own message that is in flight.
 *
 * DMRING_ROUNDS  rounds of each test (1,000)
 */
#include <sys/random.h>

#include "../lib/calls.h"
#include "../lib/rig-hosts.h"

#define OBSERVER	3
#define SIGMAS		7
#define WORDS		128	/* sampled of each area; the rest of a page is reserved */
#define BITS		64
#define TEXT		"the same"
#define SLEEP_MARKS	(DMRING_MARK_LOG | DMRING_MARK_OUT)

enum area { USER, KERNEL, GROUP, INDEX, LOG, OUTPUT, AREAS };

static const char *const area_names[] = { "user", "kernel", "group", "index", "log", "output" };
static const char services[][DMRING_NAME_SIZE] = { "", "one", "two", "work" };

struct tally {
	long rounds;
	long lead;	/* those of host 1, less those of host 2 */
};

/* The tallies count the rounds in which a bit was set. */
static struct word {
	uint64_t last;
	struct tally value[BITS], change[BITS];
} words[AREAS][WORDS];

static struct tally total;
static struct rig_member observer;
static struct dmring *members[OBSERVER];

/*
 * Statistics
 */

static void count_round(struct tally *t, int host)
{
	t->rounds++;
	t->lead += host == 1 ? 1 : -1;
}

static void count_bits(struct tally *bits, uint64_t value, int host)
{
	for (; value; value &= value - 1)
		count_round(&bits[__builtin_ctzll(value)], host);
}

static void sample(enum area area, const void *from, int host)
{
	uint64_t copy[WORDS];

	memcpy(copy, from, sizeof(copy));
	for (int i = 0; i < WORDS; i++) {
		struct word *w = &words[area][i];

		count_bits(w->value, copy[i], host);
		count_bits(w->change, copy[i] - w->last, host);
		w->last = copy[i];
	}
}

static bool is_biased(long rounds, long lead)
{
	return lead * lead > SIGMAS * SIGMAS * rounds;
}

static const struct tally *find_bias(const struct tally *bits)
{
	for (const struct tally *t = bits; t < bits + BITS; t++)
		if (is_biased(t->rounds, t->lead) ||
		    is_biased(total.rounds - t->rounds, total.lead - t->lead))
			return t;
	return NULL;
}

static bool area_reveals_host(enum area area)
{
	for (size_t i = 0; i < WORDS; i++) {
		const struct word *w = &words[area][i];
		const struct tally *t = find_bias(w->value) ?: find_bias(w->change);

		if (t) {
			TH_LOG("%s area, offset %zu: host 1 leads by %ld of %ld rounds",
			       area_names[area], i * sizeof(w->last), t->lead, t->rounds);
			return true;
		}
	}
	return false;
}

/*
 * Rounds
 */

static void receive_message(void)
{
	char text[sizeof(TEXT)];

	ASSERT_EQ(sizeof(text), rig_get_wait(&observer, text, sizeof(text), WAIT_MS));
}

/* Waits for one record in the output space, and releases it. */
static void receive_output(uint16_t type)
{
	const struct dmring_rec *rec;
	uint64_t *head = &observer.out_head;

	ASSERT_EQ(0, rig_enter(&observer, DMRING_ENTER_PRIVATE, 0, WAIT_MS));
	rec = (const void *)(observer.out + *head % observer.at.out_size);
	ASSERT_EQ(type, rec->type);

	*head = __atomic_load_n(&observer.kern->out_tail, __ATOMIC_ACQUIRE);
	__atomic_store_n(&observer.user->out_head, *head, __ATOMIC_SEQ_CST);
}

static void message_from(int host)
{
	ASSERT_EQ(0, dmring_send(members[host], TEXT, sizeof(TEXT)));
	receive_message();
}

static void request_from(int host)
{
	ASSERT_EQ(0, ask(members[host], TEXT, 0, DMRING_REQUEST_ONE_WAY, -1));
	receive_output(DMRING_REC_REQUEST);
}

static void both_from(int host)
{
	struct dmring *r = members[host];

	message_from(host);
	ASSERT_TRUE(rig_await(WAIT_MS, dmring_stable(r) == dmring_accepted(r), usleep(100)));
	request_from(host);
}

static void reply_from(int host)
{
	struct dmring_in_request request = {};
	const struct dmring_in_rec rec = { .len = sizeof(request), .type = DMRING_REC_REQUEST };

	memcpy(request.service, services[host], sizeof(request.service));
	ASSERT_EQ(0, rig_put_rec(&observer, &rec, &request, sizeof(request)));
	ASSERT_EQ(0, rig_submit(&observer));

	serve_request(members[host], "", TEXT);
	receive_output(DMRING_REC_REPLY);
}

/* The position of the observer's own message shows how much of the log the hidden records took. */
static uint64_t advance_log(void)
{
	ASSERT_EQ(0, rig_send(&observer, TEXT, sizeof(TEXT)));
	receive_message();
	return observer.log_head - 1;
}

static uint64_t index_entry(uint64_t number)
{
	return observer.index[number % observer.at.index_size];
}

static bool is_confirmed(const struct dmring_kernel_page *kern)
{
	return __atomic_load_n(&kern->stable, __ATOMIC_ACQUIRE) == kern->sent;
}

/* @last is the number of the observer's last message. Returns that of the next one. */
static uint64_t observe_round(void (*send_from)(int host), int host, uint64_t last)
{
	uint64_t out_head = observer.out_head, index[WORDS] = {}, next;
	struct dmring_kernel_page kern;
	struct dmring_group_page group;

	send_from(host);
	next = advance_log();
	ASSERT_TRUE(rig_await(WAIT_MS, is_confirmed(observer.kern), usleep(100)));

	for (int i = 0; i < WORDS && last + i <= next; i++)
		index[i] = index_entry(last + i);

	kern = *observer.kern;
	kern.marks &= ~SLEEP_MARKS;
	group = *observer.group;
	group.confirmed = 0;

	sample(USER, observer.user, host);
	sample(KERNEL, &kern, host);
	sample(GROUP, &group, host);
	sample(INDEX, index, host);
	sample(LOG, observer.log + index[0] % observer.at.log_size, host);
	sample(OUTPUT, observer.out + out_head % observer.at.out_size, host);
	count_round(&total, host);
	return next;
}

static bool request_leaves_no_gap(int host)
{
	uint64_t first = index_entry(advance_log());
	uint64_t second = index_entry(advance_log());

	request_from(host);
	return index_entry(advance_log()) - second == second - first;
}

static void start_members(void)
{
	const struct dmring_ioc_offer offer = { .service = "work" };

	ASSERT_EQ(0, rig_host_enter(OBSERVER));
	ASSERT_EQ(0, rig_join(&observer, "r", DMRING_ATTACH_CALLS | DMRING_ATTACH_UNWILLING));
	ASSERT_EQ(0, rig_ioctl(observer.fd, DMRING_IOC_OFFER, &offer));

	/* A member's message follows the announcement of its service. */
	advance_log();
	ASSERT_TRUE(rig_within(WAIT_MS, observer.kern->stable));

	for (int host = 1; host < OBSERVER; host++) {
		ASSERT_EQ(0, rig_host_enter(host));
		members[host] = join("r", .flags = DMRING_CALLS | DMRING_SEND_ONLY);
		ASSERT_EQ(0, dmring_offer(members[host], services[host], NULL));
		message_from(host);
		ASSERT_TRUE(rig_within(WAIT_MS, request_leaves_no_gap(host)));
	}
}

static bool reveals_host(void (*send_from)(int host), uint32_t ring_flags)
{
	const struct rig_conf conf = { .log = 1 << 20, .flags = ring_flags };
	bool reveals = false;
	uint64_t last;
	uint8_t coin;

	ASSERT_EQ(0, rig_hosts_start("r", OBSERVER, conf));
	start_members();

	last = advance_log();
	for (long left = rig_knob("DMRING_ROUNDS", 1000); left; left--) {
		ASSERT_EQ(sizeof(coin), getrandom(&coin, sizeof(coin), 0));
		last = observe_round(send_from, 1 + coin % 2, last);
	}

	for (enum area area = 0; area < AREAS; area++)
		reveals |= area_reveals_host(area);
	return reveals;
}

TEST(messages_hide_their_host)
{
	EXPECT_FALSE(reveals_host(message_from, 0));
}

TEST(requests_hide_their_host)
{
	EXPECT_FALSE(reveals_host(request_from, 0));
}

TEST(requests_behind_stable_messages_hide_their_host)
{
	EXPECT_FALSE(reveals_host(both_from, 0));
}

TEST(replies_hide_their_host)
{
	EXPECT_FALSE(reveals_host(reply_from, 0));
}

TEST(identify_reveals_the_host)
{
	EXPECT_TRUE(reveals_host(request_from, DMRING_RING_IDENTIFY));
}

/* A hidden record precedes every fourth message of host 2, and shifts it in the log. */
static void leaky_message_from(int host)
{
	const unsigned int flags = DMRING_REQUEST_ONE_WAY | DMRING_REQUEST_EACH;
	static unsigned int sent;

	if (host == 2 && ++sent % 4 == 0) {
		ASSERT_EQ(0, dmring_call_start(members[2], services[1], "", 0, 0, flags, -1));
		expect_request(members[1], "");
	}
	message_from(host);
}

TEST(a_planted_leak_is_found)
{
	EXPECT_TRUE(reveals_host(leaky_message_from, 0));
}

TEST_HARNESS_MAIN
