// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Building and sending netlink requests about a ring or its peers, members, views and services
 */
#include <assert.h>
#include <stdbool.h>
#include <stddef.h>
#include <string.h>

#include <json-c/json.h>
#include <libmnl/libmnl.h>
#include <linux/dmring_netlink.h>

#include "common/cli/args.h"
#include "common/util/log.h"
#include "attr.h"
#include "format.h"
#include "genl.h"

static_assert(DMRING_A_RING_NAME == REQUEST_ATTR_RING);
static_assert(DMRING_A_PEER_RING == REQUEST_ATTR_RING);
static_assert(DMRING_A_MEMBER_RING == REQUEST_ATTR_RING);
static_assert(DMRING_A_VIEW_RING == REQUEST_ATTR_RING);
static_assert(DMRING_A_SERVICE_RING == REQUEST_ATTR_RING);
static_assert(DMRING_A_STATUS_RING == REQUEST_ATTR_RING);
static_assert(DMRING_A_TOPIC_RING == REQUEST_ATTR_RING);
static_assert(DMRING_A_QUEUE_GROUP_RING == REQUEST_ATTR_RING);

struct nlattr *request_begin(void *buf, __u8 cmd, __u16 flags, __u16 object, const char *ring)
{
	struct nlmsghdr *nlh = nl_begin(buf, cmd, flags);
	struct nlattr *nest = mnl_attr_nest_start(nlh, object);

	nl_put_name(nlh, REQUEST_ATTR_RING, ring);
	return nest;
}

int request_parse(struct args *w, __u8 cmd, __u16 object, const struct arg_spec *table, void *buf)
{
	struct nlattr *nest;
	const char *name;
	int status;

	if (args_ring(w, &name))
		return STATUS_USAGE;
	nest = request_begin(buf, cmd, 0, object, name);
	status = args_parse(w, table, buf);
	mnl_attr_nest_end(buf, nest);
	return status;
}

int request_do(struct args *w, __u8 cmd, __u16 object, const struct arg_spec *table)
{
	char buf[NL_REQUEST_SIZE];
	int status = request_parse(w, cmd, object, table, buf);

	return status ? status : nl_do((void *)buf, NULL, NULL);
}

void request_get(void *buf, __u8 cmd, __u16 flags, __u16 object, const char *ring)
{
	if (ring)
		mnl_attr_nest_end(buf, request_begin(buf, cmd, flags, object, ring));
	else
		nl_begin(buf, cmd, NLM_F_DUMP);
}

static void report_hidden(const struct nlattr *ring, void *only)
{
	const char *name = attr_find_str(ring, DMRING_A_RING_NAME);

	if (name && attr_find(ring, DMRING_A_RING_HIDDEN) && (!only || !strcmp(only, name)))
		log_info("you may not see the details of control ring \"%s\"; they are omitted",
			 name);
}

int request_report_hidden(const char *ring)
{
	char buf[NL_REQUEST_SIZE];

	request_get(buf, DMRING_CMD_RING_GET, 0, DMRING_A_RING, NULL);
	return nl_do((void *)buf, report_hidden, (void *)ring);
}

static void report_unreadable(const struct nlattr *ring, void *arg)
{
	if (attr_find(ring, DMRING_A_RING_HIDDEN))
		report_hidden(ring, arg);
	else if (attr_find(ring, DMRING_A_RING_UNREADABLE))
		log_info("you have no read permission on ring \"%s\"; it is omitted",
			 attr_find_str(ring, DMRING_A_RING_NAME));
}

int request_report_unreadable(void)
{
	char buf[NL_REQUEST_SIZE];

	request_get(buf, DMRING_CMD_RING_GET, 0, DMRING_A_RING, NULL);
	return nl_do((void *)buf, report_unreadable, NULL);
}

int request_dump(__u8 cmd, __u16 object, const char *ring, nl_fn fn, void (*restart)(void *arg),
		 void *arg)
{
	char buf[NL_REQUEST_SIZE];

	request_get(buf, cmd, NLM_F_DUMP, object, ring);
	return nl_dump((void *)buf, fn, restart, arg);
}

int request_out(struct args *w, __u8 cmd, __u16 flags, __u16 object, struct out *out)
{
	char buf[NL_REQUEST_SIZE];
	const char *name;
	int status;
	size_t i;

	if (args_last(w, &name))
		return STATUS_USAGE;
	request_get(buf, cmd, flags, object, name);
	status = nl_dump((void *)buf, out_add, out_restart, out);
	/* The other commands fail if they name a hidden ring. */
	if (!status && (!name || cmd == DMRING_CMD_RING_GET))
		status = request_report_hidden(name);
	for (i = 0; out->extend && !status && i < json_object_array_length(out->list); i++)
		out->extend(json_object_array_get_idx(out->list, i));
	status = status ?: out_print(out);
	json_object_put(out->list);
	return status;
}

int request_show(struct args *w, __u8 cmd, __u16 flags, __u16 object,
		 const struct out_field *fields)
{
	struct out out = { .fields = fields };

	return request_out(w, cmd, flags, object, &out);
}

int request_table(struct args *w, __u8 cmd, __u16 object, const struct out_field *fields)
{
	struct out out = { .fields = fields, .columns = true };

	return request_out(w, cmd, NLM_F_DUMP, object, &out);
}
