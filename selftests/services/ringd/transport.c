// SPDX-License-Identifier: GPL-2.0-only
/*
 * The transport over loopback sockets: source addresses, segments and hosts of unsupported releases
 *
 *   host 2 ---> tap ---> the test sends each datagram on, from an address of its choice ---> host 1
 */

#include <sodium.h>

#include "common/util/log.h"
#include "services/ringd/net/transport.h"
#include "../../lib/kself.h"

#define FLAGS_AT	2	/* in the header of a datagram */
#define CLAIMED_AT	56
#define PAYLOAD_MAX	1232	/* of UDP in an IPv6 packet of 1280 bytes */

struct host {
	struct transport t;
	struct contact other;
	u32 outdated;
};

struct datagram {
	u8 data[2 * TRANSPORT_MAX];
	ssize_t len;
};

static struct keyring keys;
static struct host one, two;
static struct transport tap, stranger;	/* only their sockets are used */
static u8 message[TRANSPORT_MAX], received[TRANSPORT_MAX];
static char errbuf[ERRMSG_SIZE];

static struct contact *find(void *arg, __u32 node)
{
	struct host *h = arg;

	return node == h->other.node ? &h->other : NULL;
}

static void note_outdated(void *arg, __u32 node, const struct addr *from)
{
	struct host *h = arg;

	h->outdated = node;
}

static const struct transport_ops ops = { .find = find, .outdated = note_outdated };

static struct addr address(u32 ip)
{
	struct addr at;

	addr_set_v4(&at, (struct in_addr){ htonl(ip) });
	return at;
}

static void open_at(struct transport *t, u32 ip)
{
	struct addr at = address(ip);

	CHECK(!transport_open(t, &at, errbuf));
}

/* Returns the length of the last message that host 1 has received, or 0. */
static int settle(void)
{
	int i, len, last = 0;

	for (i = 0; i < 20; i++) {
		transport_receive(&two.t, received);
		len = transport_receive(&one.t, received);
		last = len > 0 ? len : last;
	}
	return last;
}

static int send_directly(size_t len)
{
	two.other.at = one.t.local;
	transport_send(&two.t, &two.other, message, len);
	return settle();
}

/* Host 1 knows no address of host 2, which listens on @ip. */
static void begin(u32 ip)
{
	transport_close(&one.t);
	transport_close(&two.t);
	one = (struct host){ .t = { .keys = &keys, .node = 1, .hosts = &ops, .arg = &one } };
	two = (struct host){ .t = { .keys = &keys, .node = 2, .hosts = &ops, .arg = &two } };
	one.other.node = 2;
	two.other.node = 1;
	open_at(&one.t, INADDR_LOOPBACK);
	open_at(&two.t, ip);
}

static void begin_session(u32 ip)
{
	begin(ip);
	send_directly(1);
	CHECK(send_directly(1) == 1);
}

/* Host 2 sends a message, which stops at the tap. Returns the number of its datagrams. */
static int capture(struct datagram *d, size_t len)
{
	static struct datagram next;
	int n = 0;

	two.other.at = tap.local;
	transport_send(&two.t, &two.other, message, len);
	while ((next.len = recv(tap.fd, next.data, sizeof(next.data), 0)) > 0)
		d[n++] = next;
	return n;
}

static int deliver(const struct datagram *d, const struct transport *from)
{
	CHECK(sendto(from->fd, d->data, d->len, 0, &one.t.local.any, one.t.local.len) == d->len);
	return transport_receive(&one.t, received);
}

/* A short message of host 2, with the bits @flip inverted in byte @at of its header */
static const struct datagram *next_changed(size_t at, u8 flip)
{
	static struct datagram d;

	CHECK(capture(&d, 1) == 1);
	d.len = key_decrypt(keyring_own(&keys), d.data, d.len);
	CHECK(d.len > CLAIMED_AT);

	d.data[at] ^= flip;
	d.len = key_encrypt(keyring_own(&keys), d.data, d.len, sizeof(d.data));
	return &d;
}

/* With @is_hidden, it names a private source address that host 1 never sees. */
static const struct datagram *next_datagram(bool is_hidden)
{
	return next_changed(CLAIMED_AT, is_hidden);
}

static bool is_at(const struct transport *t)
{
	return addr_same(&one.other.at, &t->local);
}

static void let_time_pass(void)
{
	one.other.roaming.since -= ROAMING_DELAY;
}

/* Release 1.3 sets only the first of the two flags. */
TEST(a_host_before_release_1_4_is_named_and_gets_no_reply)
{
	const struct datagram *d;
	u8 reply;

	begin(INADDR_LOOPBACK);
	d = next_changed(FLAGS_AT, 0x02);
	CHECK(!deliver(d, &stranger) && one.outdated == 2 && !one.t.undecryptable);
	CHECK(recv(stranger.fd, &reply, 1, 0) < 0);

	one.outdated = 0;
	CHECK(!deliver(next_datagram(false), &stranger) && !one.outdated);
	CHECK(recv(stranger.fd, &reply, 1, 0) == 1);
}

/*
 * Addresses
 */

TEST(datagrams_that_are_sent_on_from_another_address_do_not_move_a_host)
{
	int i;

	begin_session(INADDR_LOOPBACK);
	for (i = 0; i < 3; i++) {
		CHECK(deliver(next_datagram(false), &stranger) == 1 && is_at(&two.t));
		let_time_pass();
	}
}

TEST(a_host_that_moves_is_followed_at_once_and_a_replay_does_not_move_it_back)
{
	struct addr at = address(INADDR_LOOPBACK + 1);
	static struct datagram before;
	struct transport old;

	begin_session(INADDR_LOOPBACK);
	capture(&before, 1);
	old = (struct transport){ .fd = dup(two.t.fd) };
	CHECK(!transport_rebind(&two.t, &at, errbuf));
	CHECK(send_directly(1) == 1 && is_at(&two.t));
	CHECK(!deliver(&before, &old) && is_at(&two.t));
	transport_close(&old);
}

TEST(the_original_corrects_an_address_that_its_copy_has_set)
{
	const struct datagram *d;

	begin_session(INADDR_LOOPBACK);
	one.other.at.len = 0;
	d = next_datagram(false);
	CHECK(deliver(d, &stranger) == 1);
	CHECK(!deliver(d, &two.t) && is_at(&two.t));
}

TEST(a_host_on_a_wildcard_address_is_followed_at_once)
{
	struct addr at = address(INADDR_LOOPBACK);

	begin(INADDR_ANY);
	one.other.at = stranger.local;
	send_directly(1);
	addr_set_port(&at, addr_port(&two.t.local));
	CHECK(addr_same(&one.other.at, &at));
}

TEST(a_host_that_hides_its_address_is_not_moved_by_copies_or_replays)
{
	const struct datagram *d;
	unsigned long restarts;
	int i;

	begin_session(INADDR_LOOPBACK);
	for (i = 0; i < 3; i++) {
		d = next_datagram(true);
		CHECK(deliver(d, &stranger) == 1 && is_at(&two.t));
		CHECK(!deliver(d, &two.t));
		let_time_pass();
	}
	/* Now it really moves. Neither a burst nor a replay is enough. */
	restarts = one.other.restarts;
	deliver(next_datagram(true), &tap);
	d = next_datagram(true);
	CHECK(deliver(d, &tap) == 1 && is_at(&two.t));
	let_time_pass();
	CHECK(!deliver(d, &tap) && is_at(&two.t));
	CHECK(deliver(next_datagram(true), &tap) == 1 && is_at(&tap));
	CHECK(one.other.restarts == restarts + 1);
}

/* Host 1 was told the private address of host 2, but has never heard from there. */
TEST(a_host_behind_nat_is_followed_when_its_old_address_is_silent)
{
	begin_session(INADDR_LOOPBACK);
	one.other.roaming.confirmed = 0;
	deliver(next_datagram(false), &stranger);
	let_time_pass();
	CHECK(deliver(next_datagram(false), &stranger) == 1 && is_at(&stranger));
}

/*
 * Segments
 */

TEST(messages_of_each_length_arrive_in_small_packets_in_any_order)
{
	static struct datagram d[16];
	int len, i, n;

	begin_session(INADDR_LOOPBACK);
	for (len = 1; len <= TRANSPORT_MAX; len++) {
		n = capture(d, len);
		/* In reverse order, and each twice */
		for (i = n - 1; i > 0; i--)
			CHECK(d[i].len < PAYLOAD_MAX && !deliver(&d[i], &two.t) &&
			      !deliver(&d[i], &two.t));
		memset(received, 0, len);
		CHECK(d[0].len < PAYLOAD_MAX && deliver(&d[0], &two.t) == len);
		CHECK(!memcmp(received, message, len));
	}
}

TEST(segments_of_different_messages_do_not_mix_and_cannot_be_replayed)
{
	static struct datagram first[2], second[2];

	begin_session(INADDR_LOOPBACK);
	CHECK(capture(first, 2000) == 2 && capture(second, 2000) == 2);
	CHECK(!deliver(&first[0], &two.t) && !deliver(&second[1], &two.t));
	CHECK(!deliver(&first[1], &two.t));
	CHECK(deliver(&second[0], &two.t) == 2000);
	CHECK(!deliver(&second[0], &two.t) && !deliver(&second[1], &two.t));
}

TEST(all_hosts_send_segments_at_the_same_time)
{
	struct reassembly *r = calloc(1, sizeof(*r));
	u8 segment[SEGMENT_MAX];
	size_t len, done = 0;
	u64 host, index;

	/* Ended sessions have left the table full. */
	for (host = 1; host <= DMRING_HOSTS_MAX; host++)
		segment_add(r, ~host, 1, segment, segment_put(segment, message, 2000, 0), received);
	for (index = 0; index < 8; index++)
		for (host = 1; host < DMRING_HOSTS_MAX; host++) {
			len = segment_put(segment, message + host, 8000, index);
			len = segment_add(r, host, 1, segment, len, received);
			done += len == 8000 && !memcmp(received, message + host, len);
		}
	CHECK(done == DMRING_HOSTS_MAX - 1);
	free(r);
}

TEST(a_session_starts_with_small_packets)
{
	static struct datagram d;

	begin(INADDR_LOOPBACK);
	CHECK(capture(&d, TRANSPORT_MAX) == 1 && d.len < PAYLOAD_MAX);
	deliver(&d, &two.t);
	settle();
	CHECK(send_directly(TRANSPORT_MAX) == TRANSPORT_MAX);
}

TEST(the_longest_report_fits_into_a_message_of_the_base_ring)
{
	static struct report r = {
		.live = true, .misses = DMRING_HOSTS_MAX, .probes = DMRING_HOSTS_MAX,
		.view = { .number = 1, .count = DMRING_HOSTS_MAX },
		.accepted = { .number = 2, .count = DMRING_HOSTS_MAX, .cuts = DMRING_HOSTS_MAX },
		.voters.count = DMRING_HOSTS_MAX, .next_voters.count = DMRING_HOSTS_MAX,
	};
	u32 i, len;

	for (i = 0; i < DMRING_HOSTS_MAX; i++) {
		r.view.node[i] = i + 1;
		r.voters.node[i] = i + 1;
		r.next_voters.node[i] = i + 1;
	}
	len = message_put_report(received, &r, false);
	CHECK(len > 8192 && len + SHARE_HEADER <= TRANSPORT_MAX);
}

int main(int argc, char **argv)
{
	if (keyring_set(&keys, "v", NULL, errbuf) < 0)
		return EXIT_FAILURE;
	randombytes_buf(message, sizeof(message));
	message[1] = MESSAGE_REPORT;
	one.t.fd = -1;
	two.t.fd = -1;
	open_at(&tap, INADDR_LOOPBACK);
	open_at(&stranger, INADDR_LOOPBACK);
	return test_harness_run(argc, argv);
}
