// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * ringctl peer: the addresses of a ring's other hosts
 */
#include <libmnl/libmnl.h>
#include <linux/dmring_netlink.h>

#include "common/cli/args.h"
#include "common/netlink/genl.h"
#include "survey/survey.h"

#define PEER(name)	DMRING_A_PEER_##name

static const struct arg_spec add_options[] = {
	ARG("node", args_put_u32, PEER(NODE), .value = "ID", .required = true,
	    .help = "the peer's node ID"),
	ARG("addr", args_put_addr, PEER(ADDR), .required = true,
	    .help = "the address at which the peer listens"),
	{ }
};

static const struct arg_spec del_options[] = {
	ARG("node", args_put_u32, PEER(NODE), .value = "ID", .required = true,
	    .help = "the peer's node ID"),
	{ }
};

static int peer_add(struct args *w)
{
	return request_do(w, DMRING_CMD_PEER_ADD, DMRING_A_PEER, add_options);
}

static int peer_set(struct args *w)
{
	return request_do(w, DMRING_CMD_PEER_SET, DMRING_A_PEER, add_options);
}

static int peer_del(struct args *w)
{
	return request_do(w, DMRING_CMD_PEER_DEL, DMRING_A_PEER, del_options);
}

static int peer_show(struct args *w)
{
	if (survey_show_is_wanted(w))
		return survey_show(w, SURVEY_LINKS, NULL);
	return request_show(w, DMRING_CMD_PEER_GET, NLM_F_DUMP, DMRING_A_PEER, fields_peer);
}

const struct verb peer_verbs[] = {
	VERB("add", "NAME", peer_add, .options = add_options,
	     .help = "Add another host to the network ring NAME. ringd does this for its own\n"
		     "rings.",
	     .example = "ringctl peer add fleet node 2 addr 192.0.2.2:7700"),
	VERB("set", "NAME", peer_set, .options = add_options,
	     .help = "Change the address of a peer.",
	     .example = "ringctl peer set fleet node 2 addr 192.0.2.12:7700"),
	VERB("del", "NAME", peer_del, .options = del_options,
	     .help = "Remove a peer.",
	     .example = "ringctl peer del fleet node 2"),
	VERB("show", "[NAME]", peer_show, .options = survey_show_options,
	     .help = "Show the other hosts, and the state, round trip and send queue of links.",
	     .example = "ringctl peer show fleet"),
	{ }
};
