// SPDX-License-Identifier: GPL-2.0-or-later
/* State and helpers shared by all parts of ringd-agent */
#include <arpa/inet.h>
#include <ifaddrs.h>
#include <libmnl/libmnl.h>
#include <linux/dmring_netlink.h>

#include "common/netlink/genl.h"
#include "common/util/nanoseconds.h"
#include "common/util/sockaddr.h"
#include "agent.h"

#define ADDRESSES_MAX	32	/* limits the size of this host's table entry */

struct agent agent_ctx;

void agent_wake(void)
{
	ev_async_send(EV_DEFAULT, &agent_ctx.wake);
}

double agent_boottime(void)
{
	return ns_now(CLOCK_BOOTTIME) / 1e9;
}

static bool could_float(const struct addr *a)
{
	return !addr_is_loopback(a) &&
	       (a->any.sa_family == AF_INET || !IN6_IS_ADDR_LINKLOCAL(&a->v6.sin6_addr));
}

void agent_read_addresses(void)
{
	struct json_object *list = json_object_new_array();
	struct ifaddr_list local = { };
	char text[INET6_ADDRSTRLEN];
	const struct ifaddrs *i;
	struct addr a;

	ifaddr_read(&local);
	for (i = local.list; i && json_object_array_length(list) < ADDRESSES_MAX; i = i->ifa_next)
		if (ifaddr_get(i, &a) && could_float(&a) &&
		    inet_ntop(a.any.sa_family, addr_bytes(&a), text, sizeof(text)))
			json_object_array_add(list, json_object_new_string(text));
	ifaddr_free(&local);
	json_object_put(agent_ctx.addresses);
	agent_ctx.addresses = list;
}

static struct json_object *query_kernel(__u8 cmd, __u16 object, const struct out_field *fields)
{
	struct out out = { .fields = fields, .list = json_object_new_array() };
	struct json_object *reply = NULL;
	char buf[NL_REQUEST_SIZE];

	request_get(buf, cmd, 0, object, agent_ctx.control);
	if (!nl_do((void *)buf, out_add, &out))
		reply = json_object_get(json_object_array_get_idx(out.list, 0));
	json_object_put(out.list);
	return reply;
}

struct json_object *agent_control_ring(void)
{
	return query_kernel(DMRING_CMD_RING_GET, DMRING_A_RING, fields_ring);
}

bool agent_view(__u32 nodes[DMRING_HOSTS_MAX + 1])
{
	struct json_object *view = query_kernel(DMRING_CMD_VIEW_GET, DMRING_A_VIEW, fields_view);
	struct json_object *host;
	size_t i;

	for (i = 0; (host = field_item(view, "hosts", i)); i++)
		nodes[i] = field_number(host, "node");
	nodes[i] = 0;
	json_object_put(view);
	return i;
}
