// SPDX-License-Identifier: GPL-2.0-or-later
/* The control ring of a ring with functions */
#include <libmnl/libmnl.h>
#include <linux/dmring_netlink.h>

#include "common/netlink/genl.h"
#include "common/netlink/host.h"
#include "common/netlink/ring-list.h"
#include "common/util/log.h"
#include "net/prober.h"
#include "registry.h"

#define RING(name)	DMRING_A_RING_##name
#define LOG_SIZE	(4 << 20)	/* with 128 hosts a message still has over 24 KiB */

static void inherit(void *buf, const struct conf_ring *conf, __u16 type)
{
	const struct nlattr *attr = attr_find(conf->nest, type);

	if (attr)
		mnl_attr_put(buf, type, mnl_attr_get_payload_len(attr), mnl_attr_get_payload(attr));
}

/*
 * Reserved ports keep other users from opening links. An ordinary user's dmring-host cannot bind
 * them. The key must then do that alone, unless the ring has none and is "insecure".
 */
static bool has_reserved_ports(void)
{
	static int allowed = -1;

	if (allowed < 0) {
		allowed = !host_socket() || prober_may_bind_reserved();
		if (!allowed)
			log_info("control rings do not use \"resvport\": ringd cannot bind ports below 1024");
	}
	return allowed;
}

static struct nlattr *options(const char *name, const struct conf_ring *conf)
{
	char buf[NL_REQUEST_SIZE];
	struct nlattr *nest = request_begin(buf, DMRING_CMD_RING_ADD, 0, DMRING_A_RING, name);
	__u32 flags = attr_ring_flags(conf->nest) | DMRING_RING_NO_LISTENER;

	if (has_reserved_ports())
		flags |= DMRING_RING_RESVPORT;

	inherit(buf, conf, RING(SCOPE));
	inherit(buf, conf, RING(DEAD_MS));
	mnl_attr_put_u32((void *)buf, RING(FLAGS), flags);
	mnl_attr_put_u8((void *)buf, RING(ORDER), DMRING_ORDER_SAFE);
	mnl_attr_put_u32((void *)buf, RING(MODE), 0600);
	mnl_attr_put_u64((void *)buf, RING(LOG_SIZE), LOG_SIZE);
	mnl_attr_nest_end((void *)buf, nest);
	return attr_copy(nest);
}

struct conf_ring functions_ring_derive(const char *name, const struct conf_ring *conf)
{
	return (struct conf_ring){
		.name = name, .line = conf->line, .nest = options(name, conf),
		.like = conf->name, .base = conf, .is_control = true, .has_table = true,
	};
}
