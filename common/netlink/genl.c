// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Client of the generic netlink family "dmring": requests, dumps, events and error reporting
 */
#include <errno.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include <libmnl/libmnl.h>
#include <linux/genetlink.h>
#include <linux/dmring_netlink.h>

#include "common/util/log.h"
#include "genl.h"
#include "queue-groups.h"
#include "socket.h"

#define EVENTS_SIZE	65536		/* bytes per read */
#define EVENTS_RCVBUF	(4 << 20)	/* socket buffer for events */
#define DUMP_TRIES	20
#define NO_RING		"there is no ring "	/* prefix of the kernel's extack message */

struct nl {
	struct netlink link;
	struct netlink_family family;
};

/* Errors for which strerror() is not specific enough */
static const struct hint {
	int error;
	const char *text;
} hints[] = {
	{ EPERM, "Operation not permitted (it needs CAP_NET_ADMIN over this network namespace)" },
	{ EOPNOTSUPP, "the loaded dmring module does not support this command" },
	{ }
};

static const char *errno_text(int error)
{
	const struct hint *h;

	for (h = hints; h->text; h++)
		if (h->error == error)
			return h->text;
	return strerror(error);
}

/* The family ID is not known before connecting; nl_try() fills it in. */
struct nlmsghdr *nl_begin(void *buf, __u8 cmd, __u16 flags)
{
	return netlink_begin(buf, 0, cmd, flags);
}

void nl_put_name(struct nlmsghdr *nlh, __u16 attr, const char *name)
{
	mnl_attr_put(nlh, attr, strnlen(name, NL_REQUEST_SIZE / 4) + 1, name);
	((char *)mnl_nlmsg_get_payload_tail(nlh))[-1] = '\0';
}

/* Context of message_cb() */
struct context {
	nl_fn fn;
	void *arg;
};

static int message_cb(const struct nlmsghdr *nlh, void *data)
{
	const struct context *t = data;
	const struct nlattr *attr;

	mnl_attr_for_each(attr, nlh, sizeof(struct genlmsghdr))
		if (t->fn)
			t->fn(attr, t->arg);
	return MNL_CB_OK;
}

/* Any extack message is left in @nl. */
int nl_try(struct nl *nl, struct nlmsghdr *nlh, nl_fn fn, void *arg)
{
	struct context t = { .fn = fn, .arg = arg };

	nlh->nlmsg_type = nl->family.id;
	return netlink_call(&nl->link, nlh, message_cb, &t);
}

/* Logs the kernel's error. Adds a hint if the ring may be in another network namespace. */
static int log_error(const struct nl *nl, int error)
{
	const char *why = nl->link.why;
	bool no_ring = error == -ENOENT && !nl->link.is_host &&
		       !strncmp(why, NO_RING, strlen(NO_RING));

	return log_err("%s%s", why[0] ? why : errno_text(-error),
		       no_ring ? "; each network namespace has its own rings" : "");
}

static int log_failure(const struct nl *nl, const struct nlmsghdr *request, int error)
{
	const struct genlmsghdr *head = mnl_nlmsg_get_payload(request);

	if (error == -EOPNOTSUPP && head->cmd >= DMRING_CMD_QUEUE_GROUP_ADD &&
	    head->cmd <= DMRING_CMD_QUEUE_GROUP_GET)
		return log_err(NO_QUEUE_GROUPS);
	return log_error(nl, error);
}

int nl_call(struct nl *nl, struct nlmsghdr *nlh, nl_fn fn, void *arg)
{
	int error = nl_try(nl, nlh, fn, arg);

	if (error)
		return log_failure(nl, nlh, error);
	if (nl->link.why[0])
		log_info("%s", nl->link.why);
	return STATUS_OK;
}

static int connect_socket(struct nl *nl)
{
	int error = netlink_open_dmring(&nl->link);

	if (error)
		return log_error(nl, error);
	error = netlink_find_family(&nl->link, DMRING_GENL_NAME, DMRING_GENL_EVENTS, &nl->family);
	if (error == -ENOENT)
		return log_err(NETLINK_NO_MODULE);
	return error ? log_error(nl, error) : STATUS_OK;
}

struct nl *nl_open(void)
{
	struct nl *nl = calloc(1, sizeof(*nl));

	if (!nl)
		log_err("cannot open a netlink socket: out of memory");
	else if (!connect_socket(nl))
		return nl;
	nl_close(nl);
	return NULL;
}

void nl_close(struct nl *nl)
{
	if (nl)
		netlink_close(&nl->link);
	free(nl);
}

int nl_fd(const struct nl *nl)
{
	return mnl_socket_get_fd(nl->link.sock);
}

int nl_do(struct nlmsghdr *nlh, nl_fn fn, void *arg)
{
	struct nl *nl = nl_open();
	int status;

	if (!nl)
		return STATUS_FAILED;
	status = nl_call(nl, nlh, fn, arg);
	nl_close(nl);
	return status;
}

int nl_dump(struct nlmsghdr *nlh, nl_fn fn, void (*restart)(void *arg), void *arg)
{
	struct nl *nl = NULL;
	int error, tries = 0;

	do {
		nl_close(nl);	/* discards the rest of an interrupted dump */
		nl = nl_open();
		if (!nl)
			return STATUS_FAILED;
		restart(arg);
		error = nl_try(nl, nlh, fn, arg);
	} while (error == -EINTR && ++tries < DUMP_TRIES);
	if (error)
		log_failure(nl, nlh, error);
	nl_close(nl);
	return error ? STATUS_FAILED : STATUS_OK;
}

/* @lookup is a connection that receives no events yet. It may be @nl itself. */
static int join_events(struct nl *nl, struct nl *lookup)
{
	struct netlink_family admin = { 0 };
	int error = netlink_find_family(&lookup->link, DMRING_GENL_NAME, DMRING_GENL_ADMIN_EVENTS,
					&admin);

	if (error)
		return log_error(lookup, error);

	/* The first group needs CAP_NET_ADMIN. */
	if (netlink_join(&nl->link, admin.group))
		error = netlink_join(&nl->link, lookup->family.group);
	/* The controller announces a reloaded module. Its group has the number of its family. */
	if (!error && !nl->link.is_host)
		error = netlink_join(&nl->link, GENL_ID_CTRL);
	if (error)
		return log_err("cannot subscribe to the kernel's events: %s", strerror(-error));
	return STATUS_OK;
}

int nl_subscribe(struct nl *nl)
{
	int size = EVENTS_RCVBUF;

	if (setsockopt(nl_fd(nl), SOL_SOCKET, SO_RCVBUFFORCE, &size, sizeof(size)))
		setsockopt(nl_fd(nl), SOL_SOCKET, SO_RCVBUF, &size, sizeof(size));
	return join_events(nl, nl);
}

static bool announces_module(const struct nlmsghdr *nlh)
{
	const struct genlmsghdr *genl = mnl_nlmsg_get_payload(nlh);
	const struct nlattr *attr;

	mnl_attr_for_each(attr, nlh, sizeof(*genl))
		if (mnl_attr_get_type(attr) == CTRL_ATTR_FAMILY_NAME)
			return genl->cmd == CTRL_CMD_NEWFAMILY &&
			       !strcmp(mnl_attr_get_str(attr), DMRING_GENL_NAME);
	return false;
}

/* Unloading the module has ended the subscription. */
static int resubscribe(struct nl *nl)
{
	struct nl *lookup = nl_open();
	int status = lookup ? join_events(nl, lookup) : STATUS_FAILED;

	nl_close(lookup);
	return status;
}

static int pass_events(struct nl *nl, const struct nlmsghdr *packet, size_t len, struct context *t)
{
	if (packet->nlmsg_type != GENL_ID_CTRL) {
		mnl_cb_run(packet, len, 0, 0, message_cb, t);
	} else if (announces_module(packet)) {
		if (resubscribe(nl))
			return STATUS_FAILED;
		t->fn(NULL, t->arg);
	}
	return STATUS_OK;
}

int nl_events(struct nl *nl, nl_fn fn, void *arg)
{
	struct context t = { .fn = fn, .arg = arg };
	int status = STATUS_OK;
	char buf[EVENTS_SIZE];
	ssize_t len;

	while (!status && (len = netlink_read_events(&nl->link, buf, sizeof(buf))) != -EAGAIN) {
		if (len > 0)
			status = pass_events(nl, (void *)buf, len, &t);
		else if (len == -ENOBUFS)
			fn(NULL, arg);
		else
			status = log_err("cannot read the kernel's events: %s",
					 len == -EPIPE ? NETLINK_HOST_ENDED : strerror(-len));
	}
	return status;
}
