// SPDX-License-Identifier: GPL-2.0-only
/* Hosts as network namespaces; see rig-hosts.h. */
#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>

#include "rig-hosts.h"

#define NETWORK		0x0a090000
#define SWITCH		0	/* the bridge's entry in namespaces[] */
/* If both ends of a veth pair have the same index, the kernel reports the carrier a second late. */
#define HOST_IFINDEX	99
#define PORT_IFINDEX	100

static int namespaces[1 + RIG_HOSTS_MAX];
static bool uses_wire;

static int keep_namespace(unsigned int entry)
{
	namespaces[entry] = open("/proc/self/ns/net", O_RDONLY | O_CLOEXEC);
	return namespaces[entry] < 0 ? -errno : 0;
}

int rig_host_add(unsigned int node)
{
	int err;

	if (!node || node > RIG_HOSTS_MAX)
		return -EINVAL;

	err = rig_new_network();
	if (err)
		return err;

	return keep_namespace(node);
}

int rig_host_enter(unsigned int node)
{
	return rig_result(setns(namespaces[node], CLONE_NEWNET));
}

int rig_bridge_add(const int *netns, unsigned int count, int ifindex)
{
	FILE *ip = popen("ip -batch -", "w");

	if (!ip)
		return -errno;

	fprintf(ip, "link add br0 up type bridge\n");
	for (unsigned int i = 0; i < count; i++) {
		fprintf(ip, "link add index %u up master br0 type veth ", PORT_IFINDEX + i);
		fprintf(ip, "peer name eth0 index %d netns /proc/%d/fd/%d\n", ifindex, getpid(),
			netns[i]);
	}
	return pclose(ip) ? -EIO : 0;
}

void rig_hosts_use_wire(void)
{
	uses_wire = true;
}

int rig_hosts_wire(const char *arguments)
{
	int err = rig_host_enter(SWITCH);
	char command[128];

	if (err)
		return err;

	snprintf(command, sizeof(command), "selftests/harness/wire/wire %s", arguments);
	return system(command) ? -EIO : 0;
}

static int add_wire(unsigned int count)
{
	FILE *ip = popen("ip -batch -", "w");

	if (!ip)
		return -errno;

	for (unsigned int node = 1; node <= count; node++) {
		fprintf(ip, "link add p%u index %u up type veth ", node, PORT_IFINDEX + node);
		fprintf(ip, "peer name eth0 index %d netns /proc/%d/fd/%d\n", HOST_IFINDEX,
			getpid(), namespaces[node]);
	}
	return pclose(ip) ? -EIO : rig_hosts_wire("start 1");
}

static int add_switch(unsigned int count)
{
	int err;

	if (unshare(CLONE_NEWNET))
		return -errno;

	err = keep_namespace(SWITCH);
	if (err)
		return err;

	return uses_wire ? add_wire(count) : rig_bridge_add(namespaces + 1, count, HOST_IFINDEX);
}

static int add_address(unsigned int node)
{
	int err = rig_host_enter(node);
	FILE *ip;

	if (err)
		return err;

	ip = popen("ip -batch -", "w");
	if (!ip)
		return -errno;

	fprintf(ip, "addr add 10.9.0.%u/24 dev eth0\nlink set eth0 up\n", node);
	return pclose(ip) ? -EIO : 0;
}

static int add_peers(const char *ring, unsigned int node, unsigned int count)
{
	int err = rig_host_enter(node);

	for (unsigned int ahead = count - 1; ahead && !err; ahead--) {
		unsigned int peer = (node - 1 + ahead) % count + 1;

		err = rig_peer_add(ring, peer, NETWORK + peer, RIG_HOSTS_PORT);
	}
	return err;
}

static int await_closed(const char *ring, unsigned int node)
{
	int err = rig_host_enter(node);

	if (err)
		return err;

	if (!rig_within(RIG_WAIT_MS * slower(),
			rig_ring_get(ring, DMRING_A_RING_STATE) == DMRING_RING_CLOSED))
		return -ETIMEDOUT;
	return 0;
}

int rig_hosts_connect(const char *ring, unsigned int count)
{
	int err = add_switch(count);

	for (unsigned int node = 1; node <= count && !err; node++)
		err = add_address(node);
	for (unsigned int node = 1; node <= count && !err; node++)
		err = add_peers(ring, node, count);

	for (unsigned int node = count; node && !err; node--)
		err = await_closed(ring, node);
	return err;
}

int rig_hosts_start(const char *ring, unsigned int count, struct rig_conf conf)
{
	conf.port = RIG_HOSTS_PORT;
	for (conf.node = 1; conf.node <= count; conf.node++) {
		int err = rig_host_add(conf.node);

		if (!err)
			err = rig_ring_add(ring, &conf);
		if (err)
			return err;
	}

	return rig_hosts_connect(ring, count);
}
