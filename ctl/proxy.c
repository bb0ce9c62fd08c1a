// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * ringctl proxy: showing and electing this host's proxy
 */
#include <linux/dmring_netlink.h>

#include "common/cli/args.h"
#include "common/netlink/genl.h"

static const struct out_field show_fields[] = {
	OUT("ring", out_str, DMRING_A_RING_NAME),
	OUT("proxy", NULL, DMRING_A_RING_PROXY, .flags = OUT_FLAT, .sub = fields_proxy),
	{ }
};

static int proxy_show(struct args *w)
{
	return request_show(w, DMRING_CMD_RING_GET, 0, DMRING_A_RING, show_fields);
}

static const struct arg_spec elect_options[] = {
	ARG("member", args_put_u32, DMRING_A_MEMBER_ID, .value = "ID",
	    .help = "make this member the proxy"),
	{ }
};

static int proxy_elect(struct args *w)
{
	return request_do(w, DMRING_CMD_PROXY_ELECT, DMRING_A_MEMBER, elect_options);
}

const struct verb proxy_verbs[] = {
	VERB("show", "[NAME]", proxy_show,
	     .help = "Show the proxy: the member that is elected to represent this host on a\n"
		     "ring.",
	     .example = "ringctl proxy show fleet"),
	VERB("elect", "NAME", proxy_elect, .options = elect_options,
	     .help = "Elect this host's proxy again.",
	     .example = "ringctl proxy elect fleet member 7"),
	{ }
};
