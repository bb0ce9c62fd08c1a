// SPDX-License-Identifier: GPL-2.0-only
/*
 * Link authentication.
 *
 *	"other", host 1 ---- AUTH, HELLO ----> "c", host 2
 */
#include "../../lib/links.h"
#include "host.h"

static struct dmring_auth pending;	/* host 2's end of the connection */
static struct dmring_auth_seed seed;	/* of host 1's end */
static u8 nonces;

/* Each letter of @keys is a key. */
static u32 set_keys(struct dmring_core *core, const char *keys)
{
	struct dmring_auth_cfg auth = { .mac = links_mac };

	for (; *keys; keys++)
		auth.key[auth.keys++][DMRING_KEY_SIZE - 1] = *keys;
	return dmring_core_set_auth(core, &auth);
}

static void boot_both(const char *keys1, const char *keys2)
{
	boot(&other, 1);
	boot(&c, 2);
	set_keys(&other, keys1);
	set_keys(&c, keys2);
}

/* A new connection. Returns the frame that host 1 sends first. */
static u32 connect_with(bool bound)
{
	seed = (struct dmring_auth_seed){ .nonce = { ++nonces }, .ends = { "a", "b" } };
	pending = (struct dmring_auth){ .seed = seed };
	pending.seed.nonce[0] = ++nonces;
	seed.bound = bound;
	dmring_core_down(&other, DMRING_OUT, 0, 0, -ECONNRESET, &act);
	dmring_core_tick(&other, DMRING_OUT, other.out.retry_at, 0, &act);
	CHECK(act.what == DMRING_ACT_CONNECT);
	dmring_core_connected(&other, other.out.retry_at, &seed, &act);
	return act.what;
}

static int to_acceptor(const u8 *frame)
{
	int err = dmring_core_hello_hdr(&c, frame, &f, &act);

	if (err)
		return err;
	if (f.type == DMRING_FRAME_AUTH)
		return dmring_core_auth(&c, 2000 * MS, &pending, frame, f.head, &act);
	return dmring_core_hello(&c, 2000 * MS, &pending, frame, f.head, &act);
}

static int to_connector(const u8 *frame)
{
	return receive_frame(&other, DMRING_OUT, frame);
}

static const u8 *hello_of(struct dmring_core *core)
{
	dmring_core_put_hello(core, buf);
	return buf;
}

static int exchange_proofs(void)
{
	return to_acceptor(other.out_auth.frame) ?: to_connector(pending.frame) ?:
	       to_acceptor(other.out_auth.frame);
}

static int exchange_hellos(void)
{
	return to_acceptor(hello_of(&other)) ?: to_connector(hello_of(&c));
}

static int handshake(void)
{
	return (connect_with(true) == DMRING_ACT_AUTH ? exchange_proofs() : 0) ?: exchange_hellos();
}

TEST(auth_three_steps_precede_hello)
{
	boot_both("a", "a");
	CHECK(connect_with(true) == DMRING_ACT_AUTH);
	CHECK(!to_acceptor(other.out_auth.frame) && act.what == DMRING_ACT_AUTH);
	CHECK(!to_connector(pending.frame) && act.what == (DMRING_ACT_AUTH | DMRING_ACT_HELLO));
	CHECK(!to_acceptor(other.out_auth.frame) && !act.what);
	CHECK(!exchange_hellos() && act.what & DMRING_ACT_UP);
	CHECK(c.in.state == DMRING_SESSION_HANDSHAKE && other.out.state == DMRING_SESSION_STREAM);
}

TEST(auth_keys_during_a_rotation_and_wrong_keys)
{
	static const struct {
		const char *connector, *acceptor;
		int err;
	} cases[] = {
		/* the neighbouring steps of a rotation from a to b */
		{ "a", "ab" }, { "ab", "a" }, { "ab", "ba" }, { "ba", "ab" }, { "ba", "b" },
		{ "b", "ba" },
		{ "a", "b", -EKEYREJECTED }, { "ba", "a", -EKEYREJECTED },
		{ "a", "ba", -EKEYREJECTED }, { "a", "", -ENOKEY }, { "", "a", -EACCES },
	};
	u32 i;

	for (i = 0; i < ARRAY_SIZE(cases); i++) {
		boot_both(cases[i].connector, cases[i].acceptor);
		CHECK(handshake() == cases[i].err);
		CHECK((c.in.state == DMRING_SESSION_IDLE) == !!cases[i].err);
		CHECK((other.out.state == DMRING_SESSION_STREAM) == !cases[i].err);
	}
}

/* No prefix of the exchange is enough, on either end. */
TEST(auth_hello_before_the_last_proof_is_rejected)
{
	boot_both("a", "a");
	connect_with(true);
	CHECK(to_acceptor(hello_of(&other)) == -EACCES && act.what & DMRING_ACT_CLOSE);
	CHECK(!to_acceptor(other.out_auth.frame));
	CHECK(to_acceptor(hello_of(&other)) == -EACCES);
	CHECK(to_connector(hello_of(&c)) == -EACCES && other.out.state == DMRING_SESSION_WAIT);
	CHECK(c.in.state == DMRING_SESSION_IDLE);
}

/* A stranger learns nothing, and cannot touch the link or its status. */
TEST(auth_a_stranger_does_not_affect_the_link)
{
	boot_both("", "a");
	other.view.number = 7;
	CHECK(handshake() == -EACCES && !strstr(act.why, "view"));
	CHECK(act.what == (DMRING_ACT_REFUSE | DMRING_ACT_CLOSE | DMRING_ACT_REFUSED));
	CHECK(!c.in.refused && !c.in.why[0]);
	set_keys(&other, "b");
	CHECK(handshake() == -EKEYREJECTED && act.what == (DMRING_ACT_REFUSE | DMRING_ACT_CLOSE));
}

TEST(auth_recorded_frames_are_rejected)
{
	u8 first[DMRING_WIRE_AUTH], second[DMRING_WIRE_AUTH], third[DMRING_WIRE_AUTH];

	boot_both("a", "a");
	connect_with(true);
	memcpy(first, other.out_auth.frame, sizeof(first));
	CHECK(!exchange_proofs());
	memcpy(second, pending.frame, sizeof(second));
	memcpy(third, other.out_auth.frame, sizeof(third));
	CHECK(to_acceptor(third) == -EPROTO);
	third[8]++;
	CHECK(to_acceptor(third) == -EPROTO);
	third[8]--;

	connect_with(true);
	CHECK(to_acceptor(third) == -EPROTO);
	CHECK(!to_acceptor(first) && to_acceptor(third) == -EKEYREJECTED);
	CHECK(to_acceptor(hello_of(&other)) == -EACCES);
	CHECK(to_connector(second) == -EKEYREJECTED && other.out.state == DMRING_SESSION_WAIT);
}

/* The acceptor's own proof does not answer its challenge. */
TEST(auth_a_reflected_proof_is_rejected)
{
	boot_both("a", "a");
	connect_with(true);
	CHECK(!to_acceptor(other.out_auth.frame));
	memcpy(buf, pending.frame, DMRING_WIRE_AUTH);
	buf[8] = DMRING_AUTH_DONE;
	CHECK(to_acceptor(buf) == -EKEYREJECTED);
}

/* The proofs cover the ring, the node IDs, the nonces and the endpoints. */
TEST(auth_proofs_cover_ring_node_ids_nonces_and_endpoints)
{
	u32 at;

	boot_both("a", "a");
	for (at = 9; at < DMRING_WIRE_AUTH; at++) {
		connect_with(true);
		other.out_auth.frame[at] ^= 1;
		CHECK(to_acceptor(other.out_auth.frame) < 0);
		connect_with(true);
		CHECK(!to_acceptor(other.out_auth.frame));
		pending.frame[at] ^= 2;
		CHECK(to_connector(pending.frame) < 0);
	}
	for (at = 0; at < 4; at++) {
		connect_with(at & 1);
		pending.seed.ends[at / 2][DMRING_ENDPOINT_SIZE - 1]++;
		CHECK(exchange_proofs() == (at & 1 ? -EKEYREJECTED : 0));
	}
	c.cfg.name[0]++;
	CHECK(handshake() == -EKEYREJECTED);
}

/* Host 3 has the key, but says in its HELLO that it is host 1. */
TEST(auth_hello_must_come_from_the_authenticated_host)
{
	boot_both("a", "a");
	other.cfg.node = 3;
	connect_with(true);
	CHECK(!exchange_proofs());
	other.cfg.node = 1;
	CHECK(exchange_hellos() == -EACCES);
}

/* Release 1.4 may start with HELLO although it has a key. It sends AUTH after the rejection. */
TEST(auth_a_host_is_admitted_when_it_returns_with_the_key)
{
	boot_both("", "a");
	CHECK(handshake() == -EACCES);
	dmring_core_put_refuse(&act, buf);
	CHECK(to_connector(buf) == -EACCES && act.what & DMRING_ACT_REFUSED);

	set_keys(&other, "a");
	CHECK(!handshake() && other.out.state == DMRING_SESSION_STREAM);
}

TEST(auth_auth_in_reply_to_hello_is_a_protocol_error)
{
	u8 first[DMRING_WIRE_AUTH];

	boot_both("a", "a");
	connect_with(false);
	memcpy(first, other.out_auth.frame, sizeof(first));
	set_keys(&other, "");
	CHECK(connect_with(false) == DMRING_ACT_HELLO && to_connector(first) == -EPROTO);
}

TEST(auth_a_change_of_keys_closes_the_links_that_no_longer_qualify)
{
	boot_both("", "");
	CHECK(!set_keys(&c, "a") && !set_keys(&c, "") && !handshake());
	CHECK(!set_keys(&c, "") && !set_keys(&other, ""));
	CHECK(set_keys(&c, "b") == 1U << DMRING_IN);
	CHECK(set_keys(&other, "b") == 1U << DMRING_OUT);
	CHECK(!handshake());
	CHECK(!set_keys(&c, "bc") && !set_keys(&c, "cb"));
	CHECK(set_keys(&c, "c") == 1U << DMRING_IN);
	CHECK(set_keys(&other, "") == 1U << DMRING_OUT);
	CHECK(dmring_auth_mode(&c.auth) == DMRING_AUTH_REQUIRED);
	CHECK(dmring_auth_mode(&other.auth) == DMRING_AUTH_NONE);
}

TEST(auth_malformed_frames)
{
	struct dmring_auth_frame in = { .step = 1 }, out;

	CHECK(dmring_wire_put_auth(buf, &in) == DMRING_WIRE_AUTH);
	CHECK(dmring_wire_get_auth(buf, DMRING_WIRE_AUTH, &out, why) == -EPROTO);
	buf[12] = 1;
	CHECK(!dmring_wire_get_auth(buf, DMRING_WIRE_AUTH, &out, why) && out.node == 1);
	CHECK(dmring_wire_get_auth(buf, DMRING_WIRE_AUTH - 1, &out, why) == -EPROTO);
}
