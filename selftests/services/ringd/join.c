// SPDX-License-Identifier: GPL-2.0-only
/*
 * Hosts that join over real UDP sockets on the loopback device: node ID collisions, replayed
 * datagrams, unknown keys and a full ring. The kernels are mocked.
 */
#include "common/conf/config.h"
#include "idle.h"
#include "services/ringd/ring/ring.h"
#include "util/loop.h"
#include "../../lib/kself.h"

#define OLD	2000	/* the node ID that two hosts choose */

enum { A, FIRST, SECOND, HOSTS };

static struct managed_ring hosts[HOSTS];
static struct kernel_view views[HOSTS];
static struct keyring keys;

/* The test's own socket */
static int tap;
static struct addr tap_at;

static int get_view(void *host, struct kernel_view *k)
{
	*k = views[(struct managed_ring *)host - hosts];
	return 0;
}

static const struct coordinator_ops ops = {
	.votes = { .get_view = get_view, .store = idle_store }, .report = idle_report,
};

static void find_port(int fd, struct addr *at)
{
	at->len = sizeof(at->v4);
	CHECK(!getsockname(fd, &at->any, &at->len));
}

/* @cluster_id: of the ring that the host is in, or 0 */
static void start(int i, u32 node, u64 cluster_id)
{
	struct coordinator_cfg cfg = { .dead = 150 * DMRING_NS_PER_MS };
	struct persistent_state m = { .id = 70 + i, .node = node, .cluster_id = cluster_id,
			    .view = { .number = 1, .count = 1, .node = { node } } };
	struct managed_ring *mr = &hosts[i];
	char errbuf[ERRMSG_SIZE];

	*mr = (struct managed_ring){ .name = "v", .open = true };
	mr->transport = (struct transport){
		.keys = &keys, .node = node, .id = m.id, .hosts = &ring_transport_ops, .arg = mr,
	};
	views[i] = (struct kernel_view){ .view = m.view, .fresh = !cluster_id };
	addr_set_v4(&mr->at, (struct in_addr){ htonl(INADDR_LOOPBACK) });
	CHECK(!transport_open(&mr->transport, &mr->at, errbuf));
	find_port(mr->transport.fd, &mr->at);
	mr->c = malloc(coordinator_size(DMRING_HOSTS_MAX));
	CHECK(!coordinator_init(mr->c, DMRING_HOSTS_MAX, &cfg, &ops, mr, &m, loop_now()));
}

static void stop(void)
{
	int i;

	for (i = 0; i < HOSTS; i++) {
		if (!hosts[i].c)
			continue;
		transport_close(&hosts[i].transport);
		free(hosts[i].c);
		hosts[i].c = NULL;
	}
}

/* Loopback delivery is immediate, so a few rounds complete any exchange. */
static void settle(void)
{
	int i, n;

	for (n = 0; n < 10; n++)
		for (i = 0; i < HOSTS; i++)
			if (hosts[i].c)
				ring_receive(&hosts[i]);
}

/* Contact host 1 at @at, as with "join". */
static void send_to_first(int i, const struct addr *at)
{
	struct host *a = hosts_get(&hosts[i].hosts, 1);

	a->contact.at = *at;
	transport_send(&hosts[i].transport, &a->contact, "?", 1);
}

static bool knows(int i, u32 node, int other)
{
	const struct host *host = hosts_find(&hosts[i].hosts, node);

	return host && addr_same(&host->contact.at, &hosts[other].at);
}

TEST(on_a_node_id_collision_the_host_outside_the_ring_gives_way)
{
	start(A, 1, 5);
	start(FIRST, OLD, 0);
	start(SECOND, OLD, 0);
	send_to_first(FIRST, &hosts[A].at);
	settle();
	CHECK(knows(A, OLD, FIRST));
	send_to_first(SECOND, &hosts[A].at);
	settle();
	CHECK(knows(A, OLD, FIRST));
	CHECK(hosts[SECOND].id_conflict && !hosts[FIRST].id_conflict);
	stop();
}

/* No third host exists that could report the collision. */
static void same_id_alone(u64 first, u64 second)
{
	start(FIRST, OLD, first);
	start(SECOND, OLD, second);
	transport_announce(&hosts[SECOND].transport, &tap_at);
	CHECK(!transport_receive_announcement(&hosts[FIRST].transport, tap));
	settle();
	transport_announce(&hosts[FIRST].transport, &tap_at);
	CHECK(!transport_receive_announcement(&hosts[SECOND].transport, tap));
	settle();
}

TEST(collisions_are_also_resolved_after_announcements)
{
	same_id_alone(5, 0);
	CHECK(hosts[SECOND].id_conflict && !hosts[FIRST].id_conflict);
	stop();
	same_id_alone(6, 5);
	CHECK(hosts[FIRST].id_conflict && !hosts[SECOND].id_conflict);
	stop();
	start(A, 1, 5);
	start(FIRST, OLD, 0);
	transport_announce(&hosts[FIRST].transport, &tap_at);
	CHECK(!transport_receive_announcement(&hosts[A].transport, tap));
	settle();
	CHECK(knows(A, OLD, FIRST) && knows(FIRST, 1, A));
	stop();
}

/* Record a host's datagrams, and replay them when the host is gone. */
TEST(replayed_datagrams_change_nothing)
{
	u8 recorded[2][512];
	ssize_t len[2];
	int i;

	start(A, 1, 5);
	start(FIRST, OLD, 0);
	transport_announce(&hosts[FIRST].transport, &tap_at);
	len[0] = recv(tap, recorded[0], sizeof(recorded[0]), 0);
	send_to_first(FIRST, &tap_at);
	len[1] = recv(tap, recorded[1], sizeof(recorded[1]), 0);
	for (i = 0; i < 2; i++) {
		CHECK(len[i] > KEY_OVERHEAD);
		sendto(tap, recorded[i], len[i], 0, &tap_at.any, tap_at.len);
		transport_receive_announcement(&hosts[A].transport, tap);
		sendto(tap, recorded[i], len[i], 0, &hosts[A].at.any, hosts[A].at.len);
		ring_receive(&hosts[A]);
	}
	CHECK(!hosts[A].hosts.count && hosts[A].c->count == 1);
	stop();
}

int __wrap_kernel_ring_get(struct kernel *k, const char *ring, struct kernel_ring *r)
{
	*r = (struct kernel_ring){ .dead_ms = 2500 };
	return 0;
}

/* The configuration gives a host an address that another socket uses. */
TEST(a_failed_address_change_keeps_the_old_socket_and_discovery)
{
	struct conf_ring conf = { .open = true, .announce = true };
	struct daemon daemon = { .loop = loop_open() };
	struct secure secure = { .stale = false };
	struct managed_ring *mr = &hosts[A];
	char errbuf[ERRMSG_SIZE];

	start(A, 1, 5);
	mr->daemon = &daemon;
	mr->secure = &secure;
	conf.self.at = mr->at;
	CHECK(!discovery_set(&mr->discovery, &conf, &mr->transport, daemon.loop, errbuf));
	conf.self.at = tap_at;
	CHECK(ring_reconfigure(mr, &conf, errbuf) == -EADDRINUSE);
	CHECK(mr->discovery.group.len && mr->c->cfg.dead == 2500 * DMRING_NS_PER_MS);
	start(FIRST, OLD, 0);
	send_to_first(FIRST, &mr->at);
	settle();
	CHECK(knows(A, OLD, FIRST));
	discovery_stop(&mr->discovery);
	close(daemon.loop);
	stop();
}

/* Was @part logged exactly once since log_capture_begin()? */
static bool logged_once(const char *part)
{
	char *messages = log_capture_end(), *at = messages ? strstr(messages, part) : NULL;
	bool once = at && !strstr(at + 1, part);

	free(messages);
	return once;
}

TEST(two_hosts_configured_with_one_node_id_are_logged)
{
	int i;

	start(A, 1, 5);
	for (i = FIRST; i <= SECOND; i++) {
		start(i, 2, 0);
		hosts[i].transport.id = 0;
	}
	log_capture_begin();
	for (i = 0; i < 12; i++) {
		send_to_first(FIRST + i / 2 % 2, &hosts[A].at);
		settle();
		/* Up to here, one host could have restarted at another address. */
		CHECK(i > 3 || !hosts[A].log_duplicate_at);
	}
	CHECK(logged_once("two hosts use node ID 2, one of them at 127.0.0.1:"));
	log_capture_begin();
	send_to_first(FIRST, &hosts[SECOND].at);
	settle();
	CHECK(logged_once("two hosts use node ID 2"));
	stop();
}

TEST(a_joining_host_with_an_unknown_key_is_logged)
{
	struct keyring other = { .own = 0 };
	char errbuf[ERRMSG_SIZE];
	int i;

	CHECK(keyring_set(&other, "w", NULL, errbuf) >= 0);
	start(A, 1, 5);
	start(FIRST, OLD, 0);
	hosts[FIRST].transport.keys = &other;
	log_capture_begin();
	for (i = 0; i < 2; i++) {
		send_to_first(FIRST, &hosts[A].at);
		settle();
	}
	CHECK(logged_once("uses an unknown key"));
	stop();
}

int __wrap_kernel_peer_do(struct kernel *k, u8 cmd, const char *ring, u32 node,
			  const struct addr *at, bool shared)
{
	CHECK(k && cmd == DMRING_CMD_PEER_DEL && ring && node > 2 && !at && !shared);
	return 0;
}

TEST(a_full_ring_logs_the_rejection_and_forgets_missing_hosts)
{
	struct secure secure = { .stale = false };
	struct daemon daemon = { .dir.fd = -1 };
	struct managed_ring *mr = &hosts[A];
	u32 i;

	start(A, 1, 5);
	mr->daemon = &daemon;
	mr->secure = &secure;
	for (i = 2; i <= DMRING_HOSTS_MAX; i++)
		join_add_host(mr, i)->listed = i == 2;
	start(FIRST, OLD, 0);
	log_capture_begin();
	send_to_first(FIRST, &mr->at);
	settle();
	CHECK(!join_add_host(mr, OLD) && logged_once("cannot admit host 2000: the ring is full"));
	for (i = 1; i < DMRING_HOSTS_MAX; i++)
		mr->c->known[i].missing_since = mr->c->now;
	prune_hosts(mr);
	/* This host, the listed one, and 16 absent ones */
	CHECK(mr->c->count == 18);
	for (i = 0; i < 2; i++) {
		send_to_first(FIRST, &mr->at);
		settle();
	}
	mr->c->now += 600000 * DMRING_NS_PER_MS;
	prune_hosts(mr);
	CHECK(mr->c->count == 3 && mr->hosts.count == 2 && knows(A, OLD, FIRST));
	stop();
}

/* Host 3 after "join a,b,c" was changed to "join b,c,d" */
TEST(reordering_the_join_list_changes_no_address)
{
	struct conf_host d = { .node = 3 }, b = { .node = 1, .next = &d };
	struct conf_ring conf = { .joins = &b, .self.node = 2, .positional = true };
	struct hosts *h = &hosts[A].hosts;

	start(A, 3, 5);
	start(FIRST, 1, 5);
	start(SECOND, 2, 5);
	hosts_get(h, 1)->contact.at = hosts[FIRST].at;
	hosts_get(h, 2)->contact.at = hosts[SECOND].at;
	b.at = hosts[SECOND].at;
	d.at = tap_at;
	hosts_apply_config(h, &conf, 3);
	CHECK(h->count == 2 && knows(A, 1, FIRST) && knows(A, 2, SECOND));
	CHECK(!hosts_find(h, 1)->listed && hosts_find(h, 2)->listed);
	/* If all hosts keep their positions, the configuration can change a host's address. */
	conf.self.node = 3;
	d.node = 2;
	b.at = hosts[FIRST].at;
	hosts_apply_config(h, &conf, 3);
	CHECK(knows(A, 1, FIRST) && addr_same(&hosts_find(h, 2)->contact.at, &tap_at));
	stop();
}

int main(int argc, char **argv)
{
	char errbuf[ERRMSG_SIZE];

	tap = socket(AF_INET, SOCK_DGRAM | SOCK_NONBLOCK, 0);
	addr_set_v4(&tap_at, (struct in_addr){ htonl(INADDR_LOOPBACK) });
	if (keyring_set(&keys, "v", NULL, errbuf) < 0 || bind(tap, &tap_at.any, tap_at.len))
		return EXIT_FAILURE;
	find_port(tap, &tap_at);
	return test_harness_run(argc, argv);
}
