// SPDX-License-Identifier: GPL-2.0-only
/* The peers of a tunnel, and their sessions */
#include "tunnel-hosts.h"

#define INITIATION	148	/* bytes of the first packet of a handshake */
#define MANY		100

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
