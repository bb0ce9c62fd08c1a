// SPDX-License-Identifier: GPL-2.0-or-later
/* The control ring of a ring with functions */
#include <stdlib.h>

#include <libmnl/libmnl.h>
#include <linux/dmring_netlink.h>

#include "common/netlink/genl.h"
#include "common/netlink/host.h"
#include "common/netlink/ring-list.h"
#include "common/proto/ringd-client.h"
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

	inherit(buf, conf, RING(SCOPE));
	inherit(buf, conf, RING(DEAD_MS));
	mnl_attr_put_u32((void *)buf, RING(FLAGS), attr_ring_flags(conf->nest) |
			 (has_reserved_ports() ? DMRING_RING_RESVPORT : 0));
	mnl_attr_put_u8((void *)buf, RING(ORDER), DMRING_ORDER_SAFE);
	mnl_attr_put_u32((void *)buf, RING(MODE), 0600);
	mnl_attr_put_u64((void *)buf, RING(LOG_SIZE), LOG_SIZE);
	mnl_attr_nest_end((void *)buf, nest);
	return attr_copy(nest);
}

static struct addr shifted(struct addr at)
{
	if (at.len)
		addr_set_port(&at, ringd_control_port(addr_port(&at)));
	return at;
}

static struct conf_host *shifted_hosts(const struct conf_host *h)
{
	struct conf_host *first = NULL, **end = &first;

	for (; h; h = h->next, end = &(*end)->next) {
		conf_add_host(end, h->node, h->text, h->line);
		(*end)->at = shifted(h->at);
		(*end)->several = h->several;
	}
	return first;
}

void functions_ring_derive(struct conf_ring *control, const char *name,
			   const struct conf_ring *conf)
{
	*control = *conf;
	control->name = name;
	control->nest = options(name, conf);
	if (conf->key && !has_reserved_ports())
		control->auth = CONF_AUTH_REQUIRED;
	control->continues = false;
	control->reserved = (struct reservations){ 0 };
	control->like = conf->name;
	control->self.at = shifted(conf->self.at);
	control->peers = shifted_hosts(conf->peers);
	control->joins = shifted_hosts(conf->joins);
}

void functions_ring_free(struct conf_ring *control)
{
	while (control->peers)
		conf_del_host(&control->peers);
	while (control->joins)
		conf_del_host(&control->joins);
	free(control->nest);
}
