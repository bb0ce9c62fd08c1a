// SPDX-License-Identifier: GPL-2.0-or-later
/* Netlink sockets to the kernel module, and its events */
#include <errno.h>
#include <string.h>
#include <sys/socket.h>

#include <linux/genetlink.h>
#include <linux/netlink.h>

#include "kernel.h"

#define EVENT_BUFFER	1048576	/* bytes */
#define EVENT_SIZE	8192

/*
 * The other hosts would admit this one, and then reject its links, again and again. Release 1.4
 * has added this command. Any other error of it says nothing about the release.
 */
static int check_release(struct kernel *k)
{
	char buf[KERNEL_REQUEST_SIZE];
	struct nlattr *nest = kernel_begin(k, buf, DMRING_CMD_SERVICE_STATS_GET, DMRING_A_SERVICE,
					   "-");

	((struct nlmsghdr *)buf)->nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP;
	if (kernel_request(k, buf, nest, NULL, NULL) != -EOPNOTSUPP)
		return 0;

	strcpy(k->request.why,
	       "the running module or dmring-host is older than release 1.4; upgrade this host to release 1.4 first, then to 2.0");
	return -EOPNOTSUPP;
}

/* The module and the daemon of release 1.4 lack this group. */
static int join_coordinator_group(struct kernel *k)
{
	struct netlink_family family = { };
	int err = netlink_find_family(&k->request, DMRING_GENL_NAME,
				      DMRING_GENL_COORDINATOR_EVENTS, &family);

	k->has_notes = family.group;
	return err || !family.group ? err : netlink_join(&k->events, family.group);
}

int kernel_open(struct kernel *k)
{
	int size = EVENT_BUFFER, err;

	err = netlink_open_dmring(&k->request) ?: netlink_open_dmring(&k->events);
	if (err)
		return err;
	err = netlink_find_family(&k->request, DMRING_GENL_NAME, DMRING_GENL_EVENTS, &k->family);
	if (err == -ENOENT)
		strcpy(k->request.why, NETLINK_NO_MODULE);
	if (err)
		return err;

	err = check_release(k);
	if (err)
		return err;

	setsockopt(kernel_fd(k), SOL_SOCKET, SO_RCVBUF, &size, sizeof(size));
	return join_coordinator_group(k) ?: netlink_join(&k->events, k->family.group);
}

void kernel_close(struct kernel *k)
{
	netlink_close(&k->request);
	netlink_close(&k->events);
}

int kernel_fd(const struct kernel *k)
{
	return mnl_socket_get_fd(k->events.sock);
}

struct listener {
	void (*fn)(const char *ring, void *arg);
	void *arg;
};

static int event_cb(const struct nlmsghdr *nlh, void *data)
{
	const struct nlattr *event, *attr;
	const struct listener *l = data;

	mnl_attr_for_each(event, nlh, sizeof(struct genlmsghdr))
		mnl_attr_for_each_nested(attr, event)
			if (mnl_attr_get_type(attr) == DMRING_A_EVENT_RING)
				l->fn(mnl_attr_get_str(attr), l->arg);
	return MNL_CB_OK;
}

int kernel_events(struct kernel *k, void (*fn)(const char *ring, void *arg), void *arg)
{
	struct listener l = { .fn = fn, .arg = arg };
	char buf[EVENT_SIZE];
	ssize_t len;

	for (;;) {
		len = netlink_read_events(&k->events, buf, sizeof(buf));
		if (len > 0)
			mnl_cb_run(buf, len, 0, 0, event_cb, &l);
		else if (len == -ENOBUFS)
			fn(NULL, arg);
		else
			return len == -EAGAIN ? 0 : len;
	}
}

struct nlattr *kernel_begin(const struct kernel *k, void *buf, u8 cmd, u16 object,
			    const char *ring)
{
	struct nlmsghdr *nlh = netlink_begin(buf, k->family.id, cmd, 0);
	struct nlattr *nest = mnl_attr_nest_start(nlh, object);

	/* The ring name is the first attribute of every object. */
	mnl_attr_put_strz(nlh, DMRING_A_RING_NAME, ring);
	return nest;
}

int kernel_request(struct kernel *k, void *buf, struct nlattr *nest, mnl_cb_t cb, void *data)
{
	mnl_attr_nest_end(buf, nest);
	return netlink_call(&k->request, buf, cb, data);
}

int kernel_dump(struct kernel *k, u8 cmd, u16 object, const char *ring, mnl_cb_t cb, void *data)
{
	char buf[KERNEL_REQUEST_SIZE];
	struct nlattr *nest = kernel_begin(k, buf, cmd, object, ring);

	((struct nlmsghdr *)buf)->nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP;
	return kernel_request(k, buf, nest, cb, data);
}

const char *kernel_error(const struct kernel *k, int err)
{
	return k->request.why[0] ? k->request.why : strerror(-err);
}
