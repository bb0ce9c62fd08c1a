// SPDX-License-Identifier: GPL-2.0-only
/* Steps that configure rings and the network */
#include <arpa/inet.h>
#include <errno.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "steps.h"

#define FIRST_PORT	7000
#define ATTRIBUTE_MAX	512	/* bytes */
#define LINK_MS		300
#define AWAIT_MS	20

static int listener;		/* 0 for none */

/*
 * Addresses as numbers. Bits 0 to 2 select a host or one of the cases below, and bits 3 and 4 the
 * port of a ring. Bit 5 selects IPv6.
 */
enum { ADDRESS_LOOPBACK = HOSTS, ADDRESS_ANY, ADDRESS_INVALID };

static unsigned int address_of(unsigned int host, unsigned int ring)
{
	return host | ring % 4 << 3;
}

static void put_address(struct nlmsghdr *nlh, uint16_t type, unsigned int value)
{
	unsigned int host = value % 8;
	uint16_t port = host == ADDRESS_INVALID ? 0 : htons(FIRST_PORT + (value >> 3) % 4);
	struct sockaddr_in in = { AF_INET, port, .sin_addr.s_addr = htonl(hosts_address(host)) };
	struct sockaddr_in6 in6 = { AF_INET6, port, .sin6_addr.s6_addr = { 0xfe, 0x80, [15] = 1 },
				    .sin6_scope_id = host };

	if (host == ADDRESS_LOOPBACK || host == ADDRESS_ANY) {
		in.sin_addr.s_addr = htonl(host == ADDRESS_ANY ? INADDR_ANY : INADDR_LOOPBACK);
		in6.sin6_addr = host == ADDRESS_ANY ? in6addr_any : in6addr_loopback;
		in6.sin6_scope_id = 0;
	}
	if (value & BIT(5))
		mnl_attr_put(nlh, type, sizeof(in6), &in6);
	else
		mnl_attr_put(nlh, type, sizeof(in), &in);
}

/* The low byte of @value fills the attribute. The rest shortens it, in units of 4 bytes or to 0. */
static void put_binary(struct nlmsghdr *nlh, uint16_t type, const struct attribute *a,
		       uint64_t value)
{
	size_t len = MIN(a->max ?: 64, ATTRIBUTE_MAX);
	char bytes[ATTRIBUTE_MAX];

	memset(bytes, value, len);
	mnl_attr_put(nlh, type, len - MIN((value >> 8) * 4 % (len + 4), len), bytes);
}

static void put_attribute(struct rig_req *r, uint16_t type, const struct attribute *a,
			  uint64_t value);

/* Each byte of @value, lowest first, is the value of one attribute plus 1; 0 omits it. */
static void put_nest(struct rig_req *r, uint16_t type, const struct attribute *a, uint64_t value)
{
	struct nlattr *nest = mnl_attr_nest_start(r->nlh, type);
	uint16_t i;

	for (i = 0; a->nested && i < FAMILY_ATTRS; i++) {
		if (!a->nested[i].type)
			continue;
		if (value & 0xff)
			put_attribute(r, i, &a->nested[i], (value & 0xff) - 1);
		value >>= 8;
	}
	mnl_attr_nest_end(r->nlh, nest);
}

/* Converts @value to the type that the policy demands. */
static void put_attribute(struct rig_req *r, uint16_t type, const struct attribute *a,
			  uint64_t value)
{
	if (r->nlh->nlmsg_len > sizeof(r->buf) - 2 * ATTRIBUTE_MAX)
		return;
	switch (a->type) {
	case NL_ATTR_TYPE_FLAG:
		return mnl_attr_put(r->nlh, type, 0, "");
	case NL_ATTR_TYPE_U8:
		return mnl_attr_put_u8(r->nlh, type, value);
	case NL_ATTR_TYPE_U16:
		return mnl_attr_put_u16(r->nlh, type, value);
	case NL_ATTR_TYPE_U64:
		return mnl_attr_put_u64(r->nlh, type, value);
	case NL_ATTR_TYPE_STRING:
	case NL_ATTR_TYPE_NUL_STRING:
		return mnl_attr_put_strz(r->nlh, type, program_name(value));
	case NL_ATTR_TYPE_BINARY:
		if (a->max == sizeof(struct sockaddr_in6))
			return put_address(r->nlh, type, value);
		return put_binary(r->nlh, type, a, value);
	case NL_ATTR_TYPE_NESTED:
		return put_nest(r, type, a, value);
	default:
		return mnl_attr_put_u32(r->nlh, type, value);
	}
}

/* Of two attributes of one type, the kernel uses the last. */
void step_patch_request(const struct step *s, struct rig_req *r, unsigned int cmd)
{
	unsigned int i, type;

	for (i = 0; i < s->patches; i++) {
		uint64_t value = s->patch[i].value;

		/* A container is given as the number of a host. */
		if (family_command(cmd)->object == DMRING_A_CONTAINER && value < HOSTS)
			value = hosts_namespace(value);

		type = s->patch[i].at % FAMILY_ATTRS;
		put_attribute(r, type, &family_command(cmd)->attrs[type], value);
	}
}

static void count_object(const struct nlattr *object, void *count)
{
	++*(int *)count;
}

/* Returns the number of objects in the reply. how=1: the request names no ring. */
static int send_command(const struct step *s, bool dump)
{
	unsigned int cmd = ARG(s, CMD) % FAMILY_COMMANDS;
	struct rig_req r;
	int ret, objects = 0;

	family_request(&r, cmd, dump, ARG(s, HOW) == 1 ? NULL : program_name(ARG(s, RING)));
	step_patch_request(s, &r, cmd);
	ret = family_send_injected(&r, ARG(s, HOST) % HOSTS, count_object, &objects);
	if (!ret && !family_command(cmd)->dumps && hosts_user() == USER_OTHER)
		step_finding("netlink command %u has succeeded without privilege", cmd);
	return ret ?: objects;
}

/* count: the number of objects that a test expects in the reply */
int step_netlink(const struct step *s)
{
	int ret = send_command(s, ARG(s, DUMP));

	return step_strict && ret >= 0 && ret != (int)ARG(s, COUNT) ? -EBADMSG : ret;
}

/* Waits until a dump has "count" objects. */
int step_await(const struct step *s)
{
	return rig_await(step_patience(AWAIT_MS), send_command(s, true) == (int)ARG(s, COUNT),
			 rig_sleep(10)) ? 0 : -ETIMEDOUT;
}

/* Small, so that it is created quickly and fills quickly. A slow guest must not lose its links. */
static int add_ring(const struct step *s, unsigned int host, bool network)
{
	struct rig_req r;

	family_request(&r, DMRING_CMD_RING_ADD, false, program_name(ARG(s, RING)));
	mnl_attr_put_u64(r.nlh, DMRING_A_RING_LOG_SIZE, DMRING_LOG_MIN);
	mnl_attr_put_u32(r.nlh, DMRING_A_RING_SLOTS, 2 * MEMBERS);
	mnl_attr_put_u32(r.nlh, DMRING_A_RING_MODE, 0666);
	mnl_attr_put_u8(r.nlh, DMRING_A_RING_ORDER, ARG(s, ORDER));
	mnl_attr_put_u32(r.nlh, DMRING_A_RING_FLAGS,
			 ARG(s, FLAGS) | (network ? DMRING_RING_INSECURE : 0));
	if (network) {
		mnl_attr_put_u8(r.nlh, DMRING_A_RING_SCOPE, DMRING_SCOPE_NETWORK);
		mnl_attr_put_u32(r.nlh, DMRING_A_RING_NODE, host + 1);
		mnl_attr_put_u32(r.nlh, DMRING_A_RING_DEAD_MS, RIG_WAIT_MS);
		put_address(r.nlh, DMRING_A_RING_LISTEN, address_of(host, ARG(s, RING)));
	}
	step_patch_request(s, &r, DMRING_CMD_RING_ADD);
	return family_send_injected(&r, host, NULL, NULL);
}

int step_ring(const struct step *s)
{
	return add_ring(s, ARG(s, HOST) % HOSTS, ARG(s, SCOPE));
}

static int add_peer(const struct step *s, unsigned int host, unsigned int peer)
{
	struct rig_req r;

	family_request(&r, DMRING_CMD_PEER_ADD, false, program_name(ARG(s, RING)));
	mnl_attr_put_u32(r.nlh, DMRING_A_PEER_NODE, peer + 1);
	put_address(r.nlh, DMRING_A_PEER_ADDR, address_of(peer, ARG(s, RING)));
	return family_send_injected(&r, host, NULL, NULL);
}

/* Makes the hosts peers of each other. Returns the last error. */
int step_peers(const struct step *s)
{
	unsigned int host, peer;
	int ret = 0;

	for_each_host(host, ARG(s, HOSTS))
		for_each_host(peer, ARG(s, HOSTS) & ~BIT(host))
			ret = add_peer(s, host, peer) ?: ret;
	return ret;
}

int step_cluster(const struct step *s)
{
	unsigned int host;
	int ret = 0;

	for_each_host(host, ARG(s, HOSTS))
		ret = add_ring(s, host, true) ?: ret;
	return ret ?: step_peers(s);
}

static void read_state(const struct nlattr *ring, void *state)
{
	*(int *)state = family_find(ring, DMRING_A_RING_STATE);
}

/* A ring that does not exist, or has scope machine, has no links to wait for. */
static bool has_links(const struct step *s, unsigned int host)
{
	int state = DMRING_RING_UP;
	struct rig_req r;

	family_request(&r, DMRING_CMD_RING_GET, false, program_name(ARG(s, RING)));
	family_send(&r, host, read_state, &state);
	return state == DMRING_RING_CLOSED || state == DMRING_RING_UP;
}

int step_links(const struct step *s)
{
	unsigned int host;

	for_each_host(host, ARG(s, HOSTS))
		if (!rig_await(step_patience(LINK_MS), has_links(s, host), rig_sleep(10)))
			return -ETIMEDOUT;
	return 0;
}

static void stop_listening(void)
{
	if (listener)
		close(listener);
	listener = 0;
}

/* The kernel builds events only for a listener. Its small buffer also overflows soon. */
int step_listen(const struct step *s)
{
	int fd;

	stop_listening();
	hosts_enter(ARG(s, HOST) % HOSTS);
	fd = rig_listen(16384);
	listener = MAX(fd, 0);
	return fd;
}

/* how=1: also rename the device */
int step_unplug(const struct step *s)
{
	hosts_unplug(ARG(s, HOST) % HOSTS_WIRED, ARG(s, HOW) == 1);
	return 0;
}

int step_plug(const struct step *s)
{
	hosts_plug(ARG(s, HOST) % HOSTS_WIRED);
	return 0;
}

/* Destroys the temporary host with its rings. */
int step_vanish(const struct step *s)
{
	stop_listening();
	family_close(HOST_TEMPORARY);
	hosts_drop_temporary();
	return 0;
}

struct ring_list {
	unsigned int count;
	char name[PROGRAM_NAMES][DMRING_NAME_SIZE];
};

static void list_ring(const struct nlattr *ring, void *arg)
{
	struct ring_list *list = arg;
	const struct nlattr *attr;

	mnl_attr_for_each_nested(attr, ring)
		if (mnl_attr_get_type(attr) == DMRING_A_RING_NAME && list->count < PROGRAM_NAMES)
			strcpy(list->name[list->count++], mnl_attr_get_str(attr));
}

static void delete_rings(unsigned int host)
{
	struct ring_list list = { };
	struct rig_req r;
	int ret;

	family_request(&r, DMRING_CMD_RING_GET, true, NULL);
	ret = family_send(&r, host, list_ring, &list);
	while (!ret && list.count) {
		family_request(&r, DMRING_CMD_RING_DEL, false, list.name[--list.count]);
		ret = family_send(&r, host, NULL, NULL);
	}
	if (ret)
		step_finding("cannot delete the rings of host %u: %s", host, strerror(-ret));
}

/* Most of these requests fail, because the other host is no container. */
static void delete_containers(unsigned int host)
{
	struct rig_req r;
	int count = 0;

	family_request(&r, DMRING_CMD_CONTAINER_GET, true, NULL);
	family_send(&r, host, count_object, &count);

	for (unsigned int other = 0; count && other < HOSTS; other++) {
		family_request(&r, DMRING_CMD_CONTAINER_DEL, false, NULL);
		mnl_attr_put_u32(r.nlh, DMRING_A_CONTAINER_FD, hosts_namespace(other));
		family_send(&r, host, NULL, NULL);
	}
}

void step_delete_rings(unsigned int hosts)
{
	unsigned int host;

	if (hosts_namespace(HOST_TEMPORARY))
		delete_containers(HOST_TEMPORARY);
	for_each_host(host, hosts)
		delete_containers(host);
	for_each_host(host, hosts)
		delete_rings(host);
	step_vanish(NULL);
}
