// SPDX-License-Identifier: GPL-2.0-only
/* The set-up and repair of a tunnel's device */
#include "tunnel-hosts.h"

/* Other tests and suites may have loaded the module. */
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
