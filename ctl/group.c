// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * ringctl group: declaring and listing queue groups
 */
#include <errno.h>
#include <stdlib.h>

#include "common/cli/verb.h"
#include "common/netlink/genl.h"
#include "common/netlink/queue-groups.h"
#include "common/util/log.h"
#include "survey/survey.h"

static int send_request(struct nl *nl, __u8 cmd, const char *ring, const struct binding *b)
{
	struct nlmsghdr *nlh = binding_request(cmd, ring, DMRING_RESERVED_BY_HAND, b);
	int status = nl_call(nl, nlh, NULL, NULL);

	free(nlh);
	return status;
}

/* Changes all of @set, or nothing. */
static int change_all(__u8 cmd, __u8 undo, const char *ring, const struct bindings *set)
{
	struct nl *nl = nl_open();
	unsigned int done = 0;
	int status;

	if (!nl)
		return STATUS_FAILED;

	while (done < set->count && !send_request(nl, cmd, ring, &set->entry[done]))
		done++;
	status = done < set->count ? STATUS_FAILED : STATUS_OK;

	while (status && done--)
		send_request(nl, undo, ring, &set->entry[done]);
	nl_close(nl);
	return status;
}

static int change(struct args *w, __u8 cmd, __u8 undo)
{
	struct binding whole_group = { 0 };
	struct bindings set = { 0 };
	int status = STATUS_OK;
	const char *ring;

	if (args_ring(w, &ring) || bindings_parse_service(w, whole_group.service))
		return STATUS_USAGE;

	if (!w->argc && cmd == DMRING_CMD_QUEUE_GROUP_DEL)
		bindings_add(&set, &whole_group);
	else
		status = bindings_parse(w, whole_group.service, &set);

	if (!status)
		status = change_all(cmd, undo, ring, &set);
	bindings_free(&set);
	return status;
}

static int group_add(struct args *w)
{
	return change(w, DMRING_CMD_QUEUE_GROUP_ADD, DMRING_CMD_QUEUE_GROUP_DEL);
}

static int group_del(struct args *w)
{
	return change(w, DMRING_CMD_QUEUE_GROUP_DEL, DMRING_CMD_QUEUE_GROUP_ADD);
}

static int group_show(struct args *w)
{
	if (survey_show_is_wanted(w))
		return survey_show(w, SURVEY_GROUPS, NULL);
	return request_table(w, DMRING_CMD_QUEUE_GROUP_GET, DMRING_A_QUEUE_GROUP, binding_fields);
}

const struct verb group_verbs[] = {
	VERB("show", "[NAME]", group_show, .options = survey_show_options,
	     .help = "Show the queue groups that are declared on this host.",
	     .example = "ringctl group show fleet"),
	VERB("add", "NAME SERVICE", group_add, .options = bindings_options,
	     .help = "Make each matching message that this host publishes a job for SERVICE.\n"
		     "Repeat this on every host. To keep it after a reboot, use a \"group\" line\n"
		     "in dmring.conf instead.",
	     .example = "ringctl group add fleet billing prefix orders."),
	VERB("del", "NAME SERVICE", group_del, .options = bindings_options,
	     .help = "Undo \"group add\", by default for all topics and prefixes of SERVICE.\n"
		     "Jobs that are already waiting stay.",
	     .example = "ringctl group del fleet billing"),
	{ }
};
