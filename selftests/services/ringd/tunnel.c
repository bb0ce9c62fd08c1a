// SPDX-License-Identifier: GPL-2.0-only
/* The fixture of the tests in tunnel-*.c; see tunnel-hosts.h. */
#include <sched.h>
#include <time.h>

#include <linux/genetlink.h>
#include <linux/wireguard.h>

#include "tunnel-hosts.h"

static int ns[HOSTS + 1];
struct keyring keys;
struct tunnel tunnels[HOSTS + 1];
char errbuf[ERRMSG_SIZE];

bool shell(const char *command)
{
	bool done = !system(command);

	if (!done)
		printf("# failed: %s\n", command);
	return done;
}

void go_to(int host)
{
	if (setns(ns[host], CLONE_NEWNET))
		exit(EXIT_FAILURE);
}

struct tunnel_peer peer_at(__u32 node, const char *at, __u16 port)
{
	struct tunnel_peer p = { .node = node, .key = TUNNEL_ANY_KEY };

	p.endpoint.v4.sin_family = AF_INET;
	p.endpoint.v4.sin_port = htons(port);
	inet_pton(AF_INET, at, &p.endpoint.v4.sin_addr);
	p.endpoint.len = sizeof(p.endpoint.v4);
	return p;
}

bool set_both(struct tunnel *t)
{
	struct tunnel_peer peers[] = {
		peer_at(2, "10.8.0.2", PORT), peer_at(1, "10.8.0.1", PORT),
	};

	return !tunnel_set_peers(t, peers, ARRAY_SIZE(peers), errbuf);
}

int open_tunnel(int host)
{
	struct tunnel_conf conf = { .keys = &keys, .node = host, .port = htons(PORT) };

	go_to(host);
	return tunnel_open(&tunnels[host], &conf, errbuf);
}

void begin(void)
{
	int host;

	for (host = 1; host <= HOSTS; host++)
		if (open_tunnel(host) || !set_both(&tunnels[host])) {
			printf("# %s\n", errbuf);
			CHECK(!"both hosts have a tunnel");
		}
}

void end(void)
{
	int host;

	for (host = 1; host <= HOSTS; host++) {
		go_to(host);
		CHECK(!tunnel_remove(&tunnels[host], errbuf));
		CHECK(!if_nametoindex("dmr-fleet"));
	}
}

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

struct seen see(int host, __u32 node)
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

bool is_same_session(const struct seen *a, const struct seen *b)
{
	return a->is_there && b->is_there && a->handshake.tv_sec &&
	       !memcmp(&a->handshake, &b->handshake, sizeof(a->handshake));
}

struct sockaddr_in6 inside(int host)
{
	struct sockaddr_in6 to = { .sin6_family = AF_INET6, .sin6_port = htons(7700) };

	key_addr(keyring_own(&keys), host, &to.sin6_addr);
	return to;
}

int new_socket(int host)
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

int listen_at(int host)
{
	struct sockaddr_in6 at = inside(host);
	int fd = new_socket(host);

	CHECK(!bind(fd, (struct sockaddr *)&at, sizeof(at)) && !listen(fd, 1));
	return fd;
}

struct conn dial(int from, int to)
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

void hang_up(struct conn *c)
{
	close(c->from);
	close(c->to);
}

bool passes(const struct conn *c)
{
	static char out[20000], in[sizeof(out)];

	memset(out, 'x', sizeof(out));
	return write(c->from, out, sizeof(out)) == sizeof(out) &&
	       recv(c->to, in, sizeof(in), MSG_WAITALL) == sizeof(in) &&
	       write(c->to, out, 1) == 1 && recv(c->from, in, 1, 0) == 1;
}

double ms_since(uint64_t from)
{
	return (rig_ns() - from) / 1e6;
}

void set_clock(int hours)
{
	struct timespec now;

	clock_gettime(CLOCK_REALTIME, &now);
	now.tv_sec += hours * 3600;
	CHECK(!clock_settime(CLOCK_REALTIME, &now));
}

void send_one(int from, int to)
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

static bool set_up(void)
{
	static const __u8 secret[KEY_SIZE] = { 1, 2, 3 };

	if (!shell("ip netns add h1 && ip netns add h2") ||
	    !shell("ip link add e0 netns h1 type veth peer name e0 netns h2") ||
	    !shell("ip -n h1 addr add 10.8.0.1/24 dev e0") ||
	    !shell("ip -n h2 addr add 10.8.0.2/24 dev e0") ||
	    !shell("ip -n h1 link set lo up && ip -n h2 link set lo up") ||
	    !shell("ip -n h1 link set e0 up && ip -n h2 link set e0 up"))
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
