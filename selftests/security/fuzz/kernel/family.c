// SPDX-License-Identifier: GPL-2.0-only
/*
 * Netlink requests with injected failures, and the policy dump. The sockets are kept: opening one
 * costs more than most commands, and its allocations are not the module's.
 */
#include <err.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include <linux/genetlink.h>

#include "common/netlink/attr.h"
#include "steps.h"

#define POLICIES	64

static struct attribute policies[POLICIES][FAMILY_ATTRS];
static struct command commands[FAMILY_COMMANDS];
static int sockets[HOSTS][USERS];	/* 0 for none */
static uint16_t family_id;

uint64_t family_find(const struct nlattr *nest, uint16_t type)
{
	const struct nlattr *attr = attr_find(nest, type);

	if (!attr)
		return 0;
	return mnl_attr_get_payload_len(attr) ? rig_attr_number(attr) : 1;
}

static int *socket_of(unsigned int host)
{
	int *fd = &sockets[host][hosts_user()];

	if (*fd)
		return fd;
	hosts_enter(host);
	*fd = rig_netlink_open();
	if (*fd < 0)
		err(EXIT_FAILURE, "cannot open a netlink socket");
	return fd;
}

static void close_socket(int *fd)
{
	if (*fd)
		close(*fd);
	*fd = 0;
}

void family_close(unsigned int host)
{
	int user;

	for (user = 0; user < USERS; user++)
		close_socket(&sockets[host][user]);
}

#define CALL(injected, ...)	((injected) ? INJECTED(__VA_ARGS__) : rig_result(__VA_ARGS__))

/*
 * The kernel answers within the system call, so a reply that is missing now never comes. Only a
 * dump runs the module's code in recv().
 */
static int transact(struct rig_req *r, unsigned int host, bool injected)
{
	const struct nlmsghdr *nlh = rig_req_finish(r);
	static char reply[32768];
	int *fd = socket_of(host), ret = RIG_MORE;
	long len = CALL(injected, send(*fd, nlh, nlh->nlmsg_len, 0));

	/* Netlink's word for a failed allocation of the request */
	if (len < 0)
		ret = len == -ENOBUFS ? -ENOMEM : len;
	injected &= !!(nlh->nlmsg_flags & NLM_F_DUMP);
	while (ret == RIG_MORE) {
		len = CALL(injected, recv(*fd, reply, sizeof(reply), MSG_DONTWAIT));
		ret = len < 0 ? -ECOMM : rig_req_receive(r, reply, len, NULL);
	}
	/* After an error, the socket may still have a part of the reply or a running dump. */
	if (len < 0 || (ret && injected))
		close_socket(fd);
	return ret;
}

void family_request(struct rig_req *r, unsigned int cmd, bool dump, const char *ring)
{
	uint16_t object = family_command(cmd)->object;

	/* Only this object belongs to no ring. */
	if (object == DMRING_A_CONTAINER)
		rig_req_start(r, cmd, object, NULL);
	else
		rig_req_start(r, cmd, ring ? object : 0, ring);

	r->nlh->nlmsg_type = family_id;
	if (dump)
		r->nlh->nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP;
}

int family_send(struct rig_req *r, unsigned int host, family_reply_fn fn, void *arg)
{
	r->on_reply = fn;
	r->arg = arg;
	return transact(r, host, false);
}

int family_send_injected(struct rig_req *r, unsigned int host, family_reply_fn fn, void *arg)
{
	r->on_reply = fn;
	r->arg = arg;
	return transact(r, host, true);
}

/*
 * The policy dump
 */

static unsigned int bounded(unsigned int index, unsigned int limit)
{
	if (index >= limit)
		errx(EXIT_FAILURE, "the netlink policy has outgrown a table in " __FILE__);
	return index;
}

static void read_limit(struct attribute *to, const struct nlattr *attr)
{
	uint64_t value = rig_attr_number(attr);

	switch (mnl_attr_get_type(attr)) {
	case NL_POLICY_TYPE_ATTR_TYPE:
		to->type = value;
		break;
	case NL_POLICY_TYPE_ATTR_MAX_VALUE_U:
	case NL_POLICY_TYPE_ATTR_MAX_LENGTH:
	case NL_POLICY_TYPE_ATTR_MASK:
		to->max = value;
		break;
	case NL_POLICY_TYPE_ATTR_POLICY_IDX:
		to->nested = policies[bounded(value, POLICIES)];
	}
}

static void read_policy(const struct nlattr *policy)
{
	struct attribute *attrs = policies[bounded(mnl_attr_get_type(policy), POLICIES)];
	const struct nlattr *attr, *limit;

	mnl_attr_for_each_nested(attr, policy)
		mnl_attr_for_each_nested(limit, attr)
			read_limit(&attrs[bounded(mnl_attr_get_type(attr), FAMILY_ATTRS)], limit);
}

/* @attrs is the top-level policy until find_object() has run. */
static void read_command(const struct nlattr *op)
{
	struct command *c = &commands[bounded(mnl_attr_get_type(op), FAMILY_COMMANDS)];
	const struct nlattr *attr;

	mnl_attr_for_each_nested(attr, op) {
		c->does |= mnl_attr_get_type(attr) == CTRL_ATTR_POLICY_DO;
		c->dumps |= mnl_attr_get_type(attr) == CTRL_ATTR_POLICY_DUMP;
		c->attrs = policies[bounded(rig_attr_number(attr), POLICIES)];
	}
}

static void read_family(const struct nlattr *attr, void *unused)
{
	if (mnl_attr_get_type(attr) == CTRL_ATTR_FAMILY_ID)
		family_id = rig_attr_number(attr);
	else if (mnl_attr_get_type(attr) == CTRL_ATTR_OP_POLICY)
		read_command(mnl_attr_get_payload(attr));
	else if (mnl_attr_get_type(attr) == CTRL_ATTR_POLICY && mnl_attr_get_payload_len(attr))
		read_policy(mnl_attr_get_payload(attr));
}

static void find_object(struct command *c)
{
	static const struct attribute none[FAMILY_ATTRS];
	const struct attribute *top = c->attrs ?: none;
	uint16_t i;

	c->attrs = none;
	for (i = 0; i < FAMILY_ATTRS; i++) {
		if (top[i].nested) {
			c->object = i;
			c->attrs = top[i].nested;
		}
	}
}

void family_init(void)
{
	struct rig_req r;
	int cmd, ret;

	family_request(&r, CTRL_CMD_GETPOLICY, true, NULL);
	r.nlh->nlmsg_type = GENL_ID_CTRL;
	mnl_attr_put_strz(r.nlh, CTRL_ATTR_FAMILY_NAME, DMRING_GENL_NAME);
	ret = family_send(&r, 0, read_family, NULL);
	if (ret)
		errx(EXIT_FAILURE, "cannot read the netlink policy: %s; is dmring loaded?",
		     strerror(-ret));
	for (cmd = 0; cmd < FAMILY_COMMANDS; cmd++)
		find_object(&commands[cmd]);
}

const struct command *family_command(unsigned int cmd)
{
	return &commands[cmd < FAMILY_COMMANDS ? cmd : DMRING_CMD_UNSPEC];
}
