// SPDX-License-Identifier: GPL-2.0-only
/* Key rotation in a tunnel */
#include "tunnel-hosts.h"

/* @host has reloaded its key file, or has learned which key the other host now uses. */
static void apply_keys(int host, int others_key)
{
	struct tunnel_peer other = host == 1 ? peer_at(2, "10.8.0.2", PORT) :
					       peer_at(1, "10.8.0.1", PORT);

	go_to(host);
	other.key = others_key;
	tunnel_close(&tunnels[host]);
	CHECK(!tunnel_set_peers(&tunnels[host], &other, 1, errbuf));
}

/* In ringd's order: first the host that switches keys, then the host that learns of it */
static void use_new_key(struct keyring *of, int host, const struct conn *c)
{
	uint64_t from = rig_ns();

	of[host].own = 1;
	apply_keys(host, of[3 - host].own);
	apply_keys(3 - host, 1);
	CHECK(passes(c));
	printf("# host %d switched to the new key: data passed after %.1f ms\n", host,
	       ms_since(from));
	CHECK(ms_since(from) < 2000);
}

/* Both hosts switch at once and both send, so their handshakes can cross. */
static void go_back(struct keyring *of, const struct conn *c)
{
	uint64_t from = rig_ns();
	int host;
	char in;

	for (host = 1; host <= HOSTS; host++) {
		of[host].own = 0;
		apply_keys(host, 0);
	}
	CHECK(write(c->from, "x", 1) == 1 && write(c->to, "x", 1) == 1);
	usleep(100000);
	for (host = 1; host <= HOSTS; host++) {
		go_to(host);
		CHECK(tunnels[host].changed && !tunnel_settle(&tunnels[host], errbuf));
	}
	CHECK(recv(c->from, &in, 1, 0) == 1 && recv(c->to, &in, 1, 0) == 1 && passes(c));
	printf("# both switched back: data passed after %.1f ms\n", ms_since(from));
	CHECK(ms_since(from) < 2000);
}

/* Gives @host a second key. Its tunnel then refers to @both. */
static void add_key(struct keyring *both, int host)
{
	static const __u8 secret[KEY_SIZE] = { 7 };

	*both = keys;
	CHECK(!key_open(&both->of[1], "fleet", secret, errbuf));
	both->has[1] = true;

	tunnels[host].conf.keys = both;
	apply_keys(host, 0);
}

TEST(key_rotation_keeps_a_connection_open)
{
	struct keyring of[HOSTS + 1];
	struct conn c;
	int host;

	begin();
	c = dial(1, 2);
	for (host = 1; host <= HOSTS; host++) {
		add_key(&of[host], host);
		CHECK(passes(&c));
	}
	use_new_key(of, 1, &c);
	use_new_key(of, 2, &c);
	go_back(of, &c);
	use_new_key(of, 2, &c);
	use_new_key(of, 1, &c);
	for (host = 1; host <= HOSTS; host++) {
		of[host].has[0] = false;
		apply_keys(host, 1);
		CHECK(passes(&c) && see(host, 3 - host).count == 1);
	}
	hang_up(&c);
	end();
}

TEST(a_key_switch_of_a_third_host_keeps_the_session)
{
	struct tunnel_peer peers[] = { peer_at(2, "10.8.0.2", PORT), peer_at(3, "10.8.0.3", PORT) };
	struct seen before, after;
	struct keyring both;
	struct conn c;

	begin();
	c = dial(1, 2);
	add_key(&both, 1);
	before = see(1, 2);
	CHECK(!tunnel_set_peers(&tunnels[1], peers, ARRAY_SIZE(peers), errbuf));

	peers[1].key = 1;
	CHECK(!tunnel_set_peers(&tunnels[1], peers, ARRAY_SIZE(peers), errbuf));
	CHECK(tunnels[1].changed && !tunnel_settle(&tunnels[1], errbuf));

	after = see(1, 2);
	CHECK(is_same_session(&before, &after));
	hang_up(&c);
	end();
}

/* WireGuard keeps the time of the last handshake when the private key changes. */
TEST(a_key_switch_ends_the_session_after_the_clock_was_set_back)
{
	struct keyring both;

	begin();
	send_one(1, 2);
	add_key(&both, 1);
	set_clock(-1);
	CHECK(tunnel_has_session(&tunnels[1], 2));

	both.own = 1;
	apply_keys(1, 0);
	CHECK(!tunnel_settle(&tunnels[1], errbuf));
	CHECK(!tunnel_has_session(&tunnels[1], 2));

	set_clock(1);
	end();
}
