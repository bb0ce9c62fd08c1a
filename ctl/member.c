// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * ringctl member: showing and evicting the members on this host
 */
#include <libmnl/libmnl.h>
#include <linux/dmring_netlink.h>

#include "common/cli/args.h"
#include "common/netlink/genl.h"
#include "survey/survey.h"

static int member_show(struct args *w)
{
	if (survey_show_is_wanted(w))
		return survey_show(w, SURVEY_MEMBERS, NULL);
	return request_show(w, DMRING_CMD_MEMBER_GET, NLM_F_DUMP, DMRING_A_MEMBER, fields_member);
}

static int member_evict(struct args *w)
{
	const struct arg_spec id = ARG("member evict", args_put_u32, DMRING_A_MEMBER_ID);
	char buf[NL_REQUEST_SIZE];
	struct nlattr *nest;
	const char *name;

	if (args_ring(w, &name))
		return STATUS_USAGE;
	nest = request_begin(buf, DMRING_CMD_MEMBER_EVICT, 0, DMRING_A_MEMBER, name);
	if (id.take(w, &id, buf) || args_end(w))
		return STATUS_USAGE;
	mnl_attr_nest_end((void *)buf, nest);
	return nl_do((void *)buf, NULL, NULL);
}

const struct verb member_verbs[] = {
	VERB("show", "[NAME]", member_show, .options = survey_show_options,
	     .help = "Show the members on this host: the programs that are attached to a ring.",
	     .example = "ringctl member show fleet"),
	VERB("evict", "NAME ID", member_evict,
	     .help = "Detach the member ID from the ring NAME.",
	     .example = "ringctl member evict fleet 7"),
	{ }
};
