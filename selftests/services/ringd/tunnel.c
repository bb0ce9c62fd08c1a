// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tunnels between two hosts, which are network namespaces of a guest
 *
 *   fd..::1                                                       fd..::2
 *   dmr-fleet === e0 10.8.0.1 --- veth --- e0 10.8.0.2 === dmr-fleet
 *
 * A session is unchanged if the time of its last handshake is unchanged.
 */
#include <arpa/inet.h>
#include <fcntl.h>
#include <sched.h>
#include <time.h>

#include <linux/genetlink.h>
#include <linux/time_types.h>
#include <linux/wireguard.h>

#include "common/util/log.h"
#include "services/ringd/net/tunnel.h"
#include "../../lib/kself.h"
#include "../../lib/rig-process.h"

#define HOSTS		2
#define PORT		17700
#define INITIATION	148	/* bytes of the first packet of a handshake */
#define MANY		100
#define LIMIT_S		100	/* timeout of every wait */

static int ns[HOSTS + 1];
static struct keyring keys;
static struct tunnel tunnels[HOSTS + 1];
static char errbuf[ERRMSG_SIZE];

static bool shell(const char *command)
{
	bool done = !system(command);

	if (!done)
		printf("# failed: %s\n", command);
	return done;
}

static void go_to(int host)
{
	if (setns(ns[host], CLONE_NEWNET))
		exit(EXIT_FAILURE);
}

static struct tunnel_peer peer_at(__u32 node, const char *at, __u16 port)
{
	struct tunnel_peer p = { .node = node, .key = TUNNEL_ANY_KEY };

	p.endpoint.v4.sin_family = AF_INET;
	p.endpoint.v4.sin_port = htons(port);
	inet_pton(AF_INET, at, &p.endpoint.v4.sin_addr);
	p.endpoint.len = sizeof(p.endpoint.v4);
	return p;
}

/* Sets both hosts as peers, including the local one, as a configuration file lists them. */
static bool set_both(struct tunnel *t)
{
	struct tunnel_peer peers[] = {
		peer_at(2, "10.8.0.2", PORT), peer_at(1, "10.8.0.1", PORT),
	};

	return !tunnel_set_peers(t, peers, ARRAY_SIZE(peers), errbuf);
}

static int open_tunnel(int host)
{
	struct tunnel_conf conf = { .keys = &keys, .node = host, .port = htons(PORT) };

	go_to(host);
	return tunnel_open(&tunnels[host], &conf, errbuf);
}

static void begin(void)
{
	int host;

	for (host = 1; host <= HOSTS; host++)
		if (open_tunnel(host) || !set_both(&tunnels[host])) {
			printf("# %s\n", errbuf);
			CHECK(!"both hosts have a tunnel");
		}
}

static void end(void)
{
	int host;

	for (host = 1; host <= HOSTS; host++) {
		go_to(host);
		CHECK(!tunnel_remove(&tunnels[host], errbuf));
		CHECK(!if_nametoindex("dmr-fleet"));
	}
}

/* The kernel's state of a peer, including fields that ringd does not read */
struct seen {
	__u8 public[KEY_SIZE];
	struct __kernel_timespec handshake;
	struct sockaddr_in endpoint;
	__u64 sent;
	bool is_there;
	int count;		/* of all peers */
};

static void see_peer(struct seen *s, const struct nlattr *peer)
{
	const struct nlattr *attr;
	bool is_this = false;

	s->count++;
	mnl_attr_for_each_nested(attr, peer) {
		if (mnl_attr_get_type(attr) == WGPEER_A_PUBLIC_KEY)
			is_this = !memcmp(mnl_attr_get_payload(attr), s->public, KEY_SIZE);
		else if (is_this && mnl_attr_get_type(attr) == WGPEER_A_LAST_HANDSHAKE_TIME)
			memcpy(&s->handshake, mnl_attr_get_payload(attr), sizeof(s->handshake));
		else if (is_this && mnl_attr_get_type(attr) == WGPEER_A_ENDPOINT)
			memcpy(&s->endpoint, mnl_attr_get_payload(attr), sizeof(s->endpoint));
		else if (is_this && mnl_attr_get_type(attr) == WGPEER_A_TX_BYTES)
			s->sent = mnl_attr_get_u64(attr);
	}
	s->is_there |= is_this;
}

static int see_cb(const struct nlmsghdr *nlh, void *data)
{
	const struct nlattr *attr, *peer;

	mnl_attr_for_each(attr, nlh, sizeof(struct genlmsghdr))
		if (mnl_attr_get_type(attr) == WGDEVICE_A_PEERS)
			mnl_attr_for_each_nested(peer, attr)
				see_peer(data, peer);
	return MNL_CB_OK;
}

/* The peer entry for @node on @host */
static struct seen see(int host, __u32 node)
{
	struct netlink n = { 0 };
	struct netlink_family f;
	struct seen s = { 0 };
	struct nlmsghdr *nlh;
	char buf[256];

	go_to(host);
	key_public(keyring_own(&keys), node, s.public);
	CHECK(!netlink_open(&n, NETLINK_GENERIC));
	CHECK(!netlink_find_family(&n, WG_GENL_NAME, NULL, &f));
	nlh = netlink_begin(buf, f.id, WG_CMD_GET_DEVICE, NLM_F_DUMP);
	mnl_attr_put_strz(nlh, WGDEVICE_A_IFNAME, tunnels[host].name);
	CHECK(!netlink_call(&n, nlh, see_cb, &s));
	netlink_close(&n);
	return s;
}

static bool is_same_session(const struct seen *a, const struct seen *b)
{
	return a->is_there && b->is_there && a->handshake.tv_sec &&
	       !memcmp(&a->handshake, &b->handshake, sizeof(a->handshake));
}

/* A TCP connection through the tunnel */
struct conn {
	int from, to;
};

static struct sockaddr_in6 inside(int host)
{
	struct sockaddr_in6 to = { .sin6_family = AF_INET6, .sin6_port = htons(7700) };

	key_addr(keyring_own(&keys), host, &to.sin6_addr);
	return to;
}

/* No lingering: retransmissions of a closed socket would wake the tunnel of a later test. */
static int new_socket(int host)
{
	struct timeval limit = { .tv_sec = LIMIT_S };
	struct linger none = { .l_onoff = 1 };
	int fd, on = 1;

	go_to(host);
	fd = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
	setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
	setsockopt(fd, SOL_SOCKET, SO_LINGER, &none, sizeof(none));
	setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof(limit));
	setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit));
	return fd;
}

static int listen_at(int host)
{
	struct sockaddr_in6 at = inside(host);
	int fd = new_socket(host);

	CHECK(!bind(fd, (struct sockaddr *)&at, sizeof(at)) && !listen(fd, 1));
	return fd;
}

static struct conn dial(int from, int to)
{
	struct sockaddr_in6 at = inside(to);
	int listener = listen_at(to);
	struct conn c = { .from = new_socket(from) };

	CHECK(!connect(c.from, (struct sockaddr *)&at, sizeof(at)));
	c.to = accept(listener, NULL, NULL);
	CHECK(c.to >= 0);
	close(listener);
	return c;
}

static void hang_up(struct conn *c)
{
	close(c->from);
	close(c->to);
}

/* Sends more than one packet of data, and one byte back. */
static bool passes(const struct conn *c)
{
	static char out[20000], in[sizeof(out)];

	memset(out, 'x', sizeof(out));
	return write(c->from, out, sizeof(out)) == sizeof(out) &&
	       recv(c->to, in, sizeof(in), MSG_WAITALL) == sizeof(in) &&
	       write(c->to, out, 1) == 1 && recv(c->from, in, 1, 0) == 1;
}

static double ms_since(uint64_t from)
{
	return (rig_ns() - from) / 1e6;
}

/* Must run first, because later tests load the module. Other suites may have loaded it too. */
TEST(a_kernel_without_wireguard)
{
	CHECK(shell("! grep -q '^wireguard ' /proc/modules || rmmod wireguard"));
	CHECK(shell("echo /bin/false >/proc/sys/kernel/modprobe"));
	CHECK(open_tunnel(1) == -EOPNOTSUPP && strstr(errbuf, "modprobe wireguard"));
	CHECK(shell("echo /sbin/modprobe >/proc/sys/kernel/modprobe"));
}

TEST(two_hosts_connect)
{
	struct conn c;

	begin();
	c = dial(1, 2);
	CHECK(passes(&c));
	hang_up(&c);
	CHECK(shell("ip -n h1 link show dmr-fleet | grep -q 'mtu 1420 '"));
	CHECK(shell("ip -n h1 -6 route show dev dmr-fleet | grep -q '^fd.*::/96 '"));
	end();
}

/* A session survives changes to other peers, and a restart of the daemon. */
TEST(a_session_survives_peer_changes_and_a_daemon_restart)
{
	struct tunnel_peer three[] = {
		peer_at(3, "10.8.0.3", PORT), peer_at(1, "10.8.0.1", PORT),
		peer_at(2, "10.8.0.2", PORT),
	};
	struct seen before, now;
	struct conn c;

	begin();
	c = dial(1, 2);
	before = see(1, 2);
	CHECK(before.count == 1);
	CHECK(!tunnel_set_peers(&tunnels[1], three, 3, errbuf));
	now = see(1, 2);
	CHECK(now.count == 2 && is_same_session(&before, &now) && passes(&c));
	tunnel_close(&tunnels[1]);
	CHECK(!open_tunnel(1) && set_both(&tunnels[1]));
	now = see(1, 2);
	CHECK(now.count == 1 && is_same_session(&before, &now) && passes(&c));
	hang_up(&c);
	end();
}

/* Host 1 learns the right endpoint for host 2. An update must not restore the wrong one. */
TEST(a_roamed_endpoint_is_kept)
{
	struct tunnel_peer wrong = peer_at(2, "10.8.0.99", PORT);
	in_addr_t right = inet_addr("10.8.0.2");
	struct conn c;

	begin();
	go_to(1);
	CHECK(!tunnel_set_peers(&tunnels[1], &wrong, 1, errbuf));
	CHECK(see(1, 2).endpoint.sin_addr.s_addr != right);
	c = dial(2, 1);
	CHECK(see(1, 2).endpoint.sin_addr.s_addr == right);
	CHECK(!tunnel_set_peers(&tunnels[1], &wrong, 1, errbuf));
	CHECK(see(1, 2).endpoint.sin_addr.s_addr == right);
	CHECK(passes(&c));
	hang_up(&c);
	end();
}

TEST(a_new_endpoint_is_applied_within_the_session)
{
	struct tunnel_peer other = peer_at(2, "10.8.0.22", PORT);
	struct seen before, now;
	struct conn c;

	begin();
	c = dial(1, 2);
	before = see(1, 2);
	CHECK(shell("ip -n h2 addr flush dev e0 && ip -n h2 addr add 10.8.0.22/24 dev e0"));
	go_to(1);
	CHECK(!tunnel_set_peers(&tunnels[1], &other, 1, errbuf));
	CHECK(passes(&c));
	now = see(1, 2);
	CHECK(is_same_session(&before, &now));
	CHECK(shell("ip -n h2 addr flush dev e0 && ip -n h2 addr add 10.8.0.2/24 dev e0"));
	hang_up(&c);
	end();
}

/* A removed host is unreachable, and its packets take no other route. */
TEST(a_removed_host_is_unreachable)
{
	struct sockaddr_in6 to = inside(2);
	int fd;

	begin();
	go_to(1);
	CHECK(!tunnel_set_peers(&tunnels[1], NULL, 0, errbuf));
	CHECK(see(1, 2).count == 0);
	fd = socket(AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	CHECK(sendto(fd, "x", 1, 0, (struct sockaddr *)&to, sizeof(to)) < 0 && errno == ENOKEY);
	close(fd);
	CHECK(tunnel_renew_peer(&tunnels[1], 2, errbuf) == -ENOENT && strstr(errbuf, "host 2"));
	end();
}

static void set_clock(int hours)
{
	struct timespec now;

	clock_gettime(CLOCK_REALTIME, &now);
	now.tv_sec += hours * 3600;
	CHECK(!clock_settime(CLOCK_REALTIME, &now));
}

/* Starts a session with one datagram, so that the receiver has nothing to retransmit. */
static void send_one(int from, int to)
{
	struct sockaddr_in6 at = inside(to);
	int receiver, sender;
	char c;

	go_to(to);
	receiver = socket(AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	CHECK(!bind(receiver, (struct sockaddr *)&at, sizeof(at)));
	go_to(from);
	sender = socket(AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	CHECK(sendto(sender, "x", 1, 0, (struct sockaddr *)&at, sizeof(at)) == 1);
	CHECK(recv(receiver, &c, 1, 0) == 1);
	close(receiver);
	close(sender);
}

/* Host 2 returns with its clock an hour behind. A second handshake shows the first was ignored. */
TEST(a_host_returns_with_its_clock_set_back)
{
	struct sockaddr_in6 to = inside(1);
	struct seen before, now;
	struct conn c;
	int fd;

	begin();
	send_one(2, 1);
	before = see(1, 2);
	go_to(2);
	CHECK(!tunnel_remove(&tunnels[2], errbuf));
	set_clock(-1);
	CHECK(!open_tunnel(2) && set_both(&tunnels[2]));
	c.to = listen_at(1);
	fd = new_socket(2);
	fcntl(fd, F_SETFL, O_NONBLOCK);
	connect(fd, (struct sockaddr *)&to, sizeof(to));
	CHECK(rig_await(1000 * LIMIT_S, see(2, 1).sent >= 2 * INITIATION, rig_sleep(50)));
	now = see(1, 2);
	CHECK(is_same_session(&before, &now));
	CHECK(!tunnel_renew_peer(&tunnels[1], 2, errbuf));
	c.from = accept(c.to, NULL, NULL);
	CHECK(c.from >= 0);
	close(fd);
	hang_up(&c);
	set_clock(1);
	end();
}

/* Changes by an administrator or another program are reverted. */
TEST(outside_changes_to_the_device_are_reverted)
{
	struct wg_peer undecryptable_from = { .public = { 9 } }, odd = { 0 };
	struct conn c;
	struct wg w;

	begin();
	go_to(1);
	key_public(keyring_own(&keys), 2, odd.public);
	CHECK(!wg_open(&w, tunnels[1].index));
	wg_put_peer(&w, &undecryptable_from);
	wg_put_peer(&w, &odd);
	CHECK(!wg_change(&w, NULL) && see(1, 2).count == 2);
	wg_close(&w);
	CHECK(set_both(&tunnels[1]) && see(1, 2).count == 1);
	c = dial(1, 2);
	CHECK(passes(&c));
	hang_up(&c);
	end();
}

/* A foreign private key: the key or node ID changed, or the setup was interrupted. */
TEST(a_device_with_a_foreign_key_is_recreated)
{
	struct tunnel_conf conf = { .keys = &keys, .node = 7, .port = htons(PORT) };
	__u32 before;

	begin();
	go_to(1);
	before = tunnels[1].index;
	tunnel_close(&tunnels[1]);
	CHECK(!tunnel_open(&tunnels[1], &conf, errbuf) && tunnels[1].index != before);
	CHECK(shell("[ $(ip -n h1 -6 addr show dev dmr-fleet | grep -c inet6) = 1 ]"));
	CHECK(shell("ip -n h1 -6 addr show dev dmr-fleet | grep -q '::7/96'"));
	end();
}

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

TEST(device_names)
{
	static const struct {
		const char *ring, *device;
	} rings[] = {
		{ "a.b-c_d", "dmr-a.b-c_d" }, { "elevenchars", "dmr-elevenchars" },
		{ "production-a", "dmr-produc" }, { "production-b", "dmr-produc" },
		{ "a/b", "dmr-a" }, { "\u00fcber", "dmr-" },
	};
	struct tunnel t[ARRAY_SIZE(rings)];
	struct keyring of[ARRAY_SIZE(rings)];
	struct tunnel_conf conf;
	size_t i;

	go_to(1);
	for (i = 0; i < ARRAY_SIZE(rings); i++) {
		of[i] = keys;
		strcpy(of[i].of[0].ring, rings[i].ring);
		conf = (struct tunnel_conf){ &of[i], 1, htons(20000 + i) };
		CHECK(!tunnel_open(&t[i], &conf, errbuf));
		CHECK(!strncmp(t[i].name, rings[i].device, strlen(rings[i].device)));
	}
	CHECK(strcmp(t[2].name, t[3].name));
	for (i = 0; i < ARRAY_SIZE(rings); i++)
		CHECK(!tunnel_remove(&t[i], errbuf));
}

/* IPv6 is disabled for new devices, a common setting. */
TEST(a_host_with_ipv6_disabled)
{
	struct conn c;

	go_to(1);
	CHECK(shell("echo 1 >/proc/sys/net/ipv6/conf/default/disable_ipv6"));
	begin();
	c = dial(1, 2);
	CHECK(passes(&c));
	hang_up(&c);
	end();
	go_to(1);
	CHECK(shell("echo 0 >/proc/sys/net/ipv6/conf/default/disable_ipv6"));
}

static int open_without_rights(void *conf)
{
	struct tunnel t;

	return rig_drop(65534) || tunnel_open(&t, conf, errbuf) != -EPERM ||
	       !strstr(errbuf, "CAP_NET_ADMIN");
}

TEST(setup_errors_name_their_cause)
{
	struct tunnel_conf conf = { .keys = &keys, .node = 1, .port = htons(PORT) };
	struct sockaddr_in at = { .sin_family = AF_INET, .sin_port = htons(PORT) };
	struct keyring open_ring = { .of = { { .ring = "open" } }, .has = { true } };
	int fd;

	go_to(1);
	CHECK(shell("ip link add dmr-fleet type veth peer name other"));
	CHECK(open_tunnel(1) == -EEXIST && strstr(errbuf, "dmr-fleet: a device of another type"));
	CHECK(shell("ip link del dmr-fleet"));
	fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	CHECK(!bind(fd, (struct sockaddr *)&at, sizeof(at)));
	CHECK(open_tunnel(1) == -EADDRINUSE && strstr(errbuf, "UDP port 17700 is in use"));
	CHECK(!if_nametoindex("dmr-fleet"));
	close(fd);
	CHECK(!rig_in_child(open_without_rights, &conf));
	conf.keys = &open_ring;
	CHECK(tunnel_open(&tunnels[1], &conf, errbuf) == -ENOKEY && strstr(errbuf, "no key"));
}

TEST(a_deleted_device_is_detected_and_recreated)
{
	begin();
	CHECK(shell("ip -n h1 link del dmr-fleet"));
	go_to(1);
	CHECK(!set_both(&tunnels[1]) && strstr(errbuf, "the device was deleted"));
	tunnel_close(&tunnels[1]);
	CHECK(!open_tunnel(1) && set_both(&tunnels[1]));
	end();
}

static void set_many(const char *what, const struct tunnel_peer *peers, int count)
{
	uint64_t from = rig_ns();

	CHECK(!tunnel_set_peers(&tunnels[1], peers, count, errbuf));
	printf("# %s: %.1f ms\n", what, ms_since(from));
	CHECK(see(1, 2).count == count);
}

TEST(a_hundred_peers)
{
	struct tunnel_peer peers[MANY];
	struct seen before, now;
	struct conn c;
	int i;

	for (i = 0; i < MANY; i++)
		peers[i] = peer_at(i + 2, "10.8.0.2", PORT + i);
	begin();
	c = dial(1, 2);
	before = see(1, 2);
	set_many("100 peers instead of 1", peers, MANY);
	set_many("the same again", peers, MANY);
	set_many("1 peer removed", peers, MANY - 1);
	set_many("1 peer remaining", peers, 1);
	now = see(1, 2);
	CHECK(is_same_session(&before, &now) && passes(&c));
	hang_up(&c);
	end();
}

static void count_whole(const struct wg_peer *peer, void *arg)
{
	int *whole = arg;

	CHECK(peer->endpoint.len && !IN6_IS_ADDR_UNSPECIFIED(&peer->addr) && !peer->unexpected);
	++*whole;
}

/* Each IPv6 endpoint moves the end of a dump message by 12 bytes, until it is inside a peer. */
TEST(a_peer_that_is_split_over_two_dump_messages_is_read_as_one)
{
	static struct tunnel_peer peers[2 * DMRING_HOSTS_MAX];
	static struct wg w;
	int i, whole = 0, count = ARRAY_SIZE(peers);
	struct wg_device d;

	for (i = 0; i < count; i++)
		peers[i] = peer_at(i + 2, "10.8.0.2", PORT + i);
	begin();
	go_to(1);
	for (i = 0; i < 30 && see(1, 2).count <= count; i++) {
		addr_set_v6(&peers[i].endpoint, in6addr_loopback, 0);
		addr_set_port(&peers[i].endpoint, htons(PORT));
		CHECK(!tunnel_set_peers(&tunnels[1], peers, count, errbuf));
	}
	CHECK(see(1, 2).count > count);
	CHECK(!wg_open(&w, tunnels[1].index) && !wg_read(&w, &d, count_whole, &whole));
	CHECK(whole == count);
	wg_close(&w);
	end();
}

static bool set_up(void)
{
	static const __u8 secret[KEY_SIZE] = { 1, 2, 3 };

	if (!shell("ip netns add h1 && ip netns add h2 &&"
		   "ip link add e0 netns h1 type veth peer name e0 netns h2 &&"
		   "ip -n h1 addr add 10.8.0.1/24 dev e0 && ip -n h2 addr add 10.8.0.2/24 dev e0 &&"
		   "ip -n h1 link set lo up && ip -n h2 link set lo up &&"
		   "ip -n h1 link set e0 up && ip -n h2 link set e0 up"))
		return false;
	ns[1] = open("/run/netns/h1", O_RDONLY | O_CLOEXEC);
	ns[2] = open("/run/netns/h2", O_RDONLY | O_CLOEXEC);
	if (key_open(&keys.of[0], "fleet", secret, errbuf))
		return false;
	keys.has[0] = true;
	return ns[1] >= 0 && ns[2] >= 0;
}

int main(int argc, char **argv)
{
	return set_up() ? test_harness_run(argc, argv) : EXIT_FAILURE;
}
