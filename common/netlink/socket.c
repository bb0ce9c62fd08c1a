// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Synchronous netlink requests through libmnl
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <dmring.h>
#include <linux/genetlink.h>

#include "common/cli/deadline.h"
#include "socket.h"
#include "ulib/host/protocol.h"

#define REPLY_SIZE	65536	/* a dump message is at most 32 KiB */
#define REQUEST_SIZE	256
#define VERSION		1	/* of all families in use */

int netlink_open(struct netlink *n, int bus)
{
	int on = 1;

	n->sock = mnl_socket_open2(bus, SOCK_CLOEXEC);
	if (!n->sock || mnl_socket_bind(n->sock, 0, MNL_SOCKET_AUTOPID) < 0)
		return -errno;
	mnl_socket_setsockopt(n->sock, NETLINK_EXT_ACK, &on, sizeof(on));
	mnl_socket_setsockopt(n->sock, NETLINK_CAP_ACK, &on, sizeof(on));
	return 0;
}

int netlink_open_dmring(struct netlink *n)
{
	int fd, err;

	n->is_host = dmring_host();
	n->has_timed_out = false;
	if (!n->is_host) {
		err = netlink_open(n, NETLINK_GENERIC);
		if (err)
			snprintf(n->why, sizeof(n->why), "cannot open a netlink socket: %s",
				 strerror(-err));
		return err;
	}
	fd = dmring_netlink_open_timeout(deadline_timeout_ms());
	n->sock = fd < 0 ? NULL : mnl_socket_fdopen(fd);
	if (n->sock)
		return 0;
	snprintf(n->why, sizeof(n->why), "%s", fd < 0 ? dmring_why() : "out of memory");
	if (fd >= 0)
		close(fd);
	return fd < 0 ? fd : -ENOMEM;
}

void netlink_close(struct netlink *n)
{
	if (n->sock)
		mnl_socket_close(n->sock);
	n->sock = NULL;
}

struct nlmsghdr *netlink_begin(void *buf, __u16 family, __u8 cmd, __u16 flags)
{
	struct nlmsghdr *nlh = mnl_nlmsg_put_header(buf);
	struct genlmsghdr *genl = mnl_nlmsg_put_extra_header(nlh, sizeof(*genl));

	nlh->nlmsg_type = family;
	nlh->nlmsg_flags = NLM_F_REQUEST | (flags ? flags : NLM_F_ACK);
	genl->cmd = cmd;
	genl->version = VERSION;
	return nlh;
}

/* Callback context. The control callbacks use only the first member. */
struct context {
	struct netlink *n;
	mnl_cb_t cb;
	void *data;
};

static int extack_cb(const struct nlattr *attr, void *data)
{
	struct netlink *n = data;

	if (mnl_attr_get_type(attr) == NLMSGERR_ATTR_MSG)
		snprintf(n->why, sizeof(n->why), "%.*s", mnl_attr_get_payload_len(attr),
			 (const char *)mnl_attr_get_payload(attr));
	return MNL_CB_OK;
}

/* The extack attributes follow @offset bytes of payload. */
static int handle_error(struct netlink *n, const struct nlmsghdr *nlh, int error, size_t offset)
{
	if (nlh->nlmsg_flags & NLM_F_ACK_TLVS)
		mnl_attr_parse(nlh, offset, extack_cb, n);
	if (!error)
		return MNL_CB_STOP;
	errno = -error;
	return MNL_CB_ERROR;
}

static int error_cb(const struct nlmsghdr *nlh, void *data)
{
	const struct nlmsgerr *err = mnl_nlmsg_get_payload(nlh);
	size_t offset = sizeof(*err);

	if (mnl_nlmsg_get_payload_len(nlh) < sizeof(*err)) {
		errno = EBADMSG;
		return MNL_CB_ERROR;
	}
	if (!(nlh->nlmsg_flags & NLM_F_CAPPED))
		offset += mnl_nlmsg_get_payload_len(&err->msg);
	return handle_error(((struct context *)data)->n, nlh, err->error, offset);
}

static int done_cb(const struct nlmsghdr *nlh, void *data)
{
	int error = 0;

	if (mnl_nlmsg_get_payload_len(nlh) >= sizeof(error))
		memcpy(&error, mnl_nlmsg_get_payload(nlh), sizeof(error));
	return handle_error(((struct context *)data)->n, nlh, error, sizeof(error));
}

static mnl_cb_t control_cbs[] = {
	[NLMSG_ERROR] = error_cb,
	[NLMSG_DONE] = done_cb,
};

static int message_cb(const struct nlmsghdr *nlh, void *data)
{
	const struct context *t = data;

	return t->cb ? t->cb(nlh, t->data) : MNL_CB_OK;
}

/* Returns the length or -errno for the result @len of a call on a socket to dmring-host. */
static ssize_t host_result(struct netlink *n, ssize_t len)
{
	if (len > 0 || (len < 0 && errno != EPIPE && errno != ECONNRESET))
		return len < 0 ? -errno : len;
	snprintf(n->why, sizeof(n->why), NETLINK_HOST_ENDED);
	return -EPIPE;
}

static ssize_t send_request(struct netlink *n, const struct nlmsghdr *nlh)
{
	if (n->is_host)
		return host_result(n, send(mnl_socket_get_fd(n->sock), nlh, nlh->nlmsg_len,
					   MSG_NOSIGNAL));
	return mnl_socket_sendto(n->sock, nlh, nlh->nlmsg_len) < 0 ? -errno : 0;
}

static int time_out(struct netlink *n)
{
	n->has_timed_out = true;
	snprintf(n->why, sizeof(n->why), "a netlink request to dmring-host has timed out");
	return -ETIMEDOUT;
}

static ssize_t receive_from_host(struct netlink *n, void *buf, size_t size)
{
	int fd = mnl_socket_get_fd(n->sock), err = deadline_await_reply(fd, -1);

	if (err)
		return err == -ETIMEDOUT ? time_out(n) : err;
	return host_result(n, TEMP_FAILURE_RETRY(recv(fd, buf, size, 0)));
}

/* The kernel has replied when the request returns. */
static ssize_t receive_reply(struct netlink *n, void *buf, size_t size)
{
	ssize_t len;

	if (n->is_host)
		return receive_from_host(n, buf, size);
	len = mnl_socket_recvfrom(n->sock, buf, size);
	return len < 0 ? -errno : len;
}

int netlink_call(struct netlink *n, struct nlmsghdr *nlh, mnl_cb_t cb, void *data)
{
	unsigned int port = mnl_socket_get_portid(n->sock);
	struct context t = { .n = n, .cb = cb, .data = data };
	char buf[REPLY_SIZE];
	ssize_t len;
	int rc;

	if (n->has_timed_out)
		return time_out(n);

	nlh->nlmsg_seq = ++n->seq;
	n->why[0] = '\0';
	len = send_request(n, nlh);
	if (len < 0)
		return len;
	do {
		len = receive_reply(n, buf, sizeof(buf));
		if (len < 0)
			return len;
		rc = mnl_cb_run2(buf, len, n->seq, port, message_cb, &t, control_cbs,
				 MNL_ARRAY_SIZE(control_cbs));
	} while (rc > MNL_CB_STOP);
	return rc < 0 ? -errno : 0;
}

int netlink_join(struct netlink *n, __u32 group)
{
	struct {
		struct nlmsghdr head;
		__u32 group;
	} request = {
		.head.nlmsg_len = sizeof(request), .head.nlmsg_type = DMRING_HOST_NLMSG_JOIN,
		.head.nlmsg_flags = NLM_F_REQUEST | NLM_F_ACK, .group = group,
	};

	if (n->is_host)
		return netlink_call(n, &request.head, NULL, NULL);
	return mnl_socket_setsockopt(n->sock, NETLINK_ADD_MEMBERSHIP, &group, sizeof(group)) ?
	       -errno : 0;
}

ssize_t netlink_read_events(struct netlink *n, void *buf, size_t size)
{
	ssize_t len = TEMP_FAILURE_RETRY(recv(mnl_socket_get_fd(n->sock), buf, size, MSG_DONTWAIT));

	if (!n->is_host)
		return len < 0 ? -errno : len ?: -EAGAIN;
	if (len >= NLMSG_HDRLEN && ((struct nlmsghdr *)buf)->nlmsg_type == NLMSG_OVERRUN)
		return -ENOBUFS;
	return host_result(n, len);
}

/* Context of a family lookup */
struct search {
	struct netlink_family *f;
	const char *group;
};

static int group_attr_cb(const struct nlattr *attr, void *data)
{
	const struct nlattr **tb = data;
	__u16 type = mnl_attr_get_type(attr);

	if (type <= CTRL_ATTR_MCAST_GRP_MAX)
		tb[type] = attr;
	return MNL_CB_OK;
}

static void match_group(const struct search *s, const struct nlattr *group)
{
	const struct nlattr *tb[CTRL_ATTR_MCAST_GRP_MAX + 1] = { 0 };

	mnl_attr_parse_nested(group, group_attr_cb, tb);
	if (s->group && tb[CTRL_ATTR_MCAST_GRP_NAME] && tb[CTRL_ATTR_MCAST_GRP_ID] &&
	    !strcmp(mnl_attr_get_str(tb[CTRL_ATTR_MCAST_GRP_NAME]), s->group))
		s->f->group = mnl_attr_get_u32(tb[CTRL_ATTR_MCAST_GRP_ID]);
}

static int family_cb(const struct nlmsghdr *nlh, void *data)
{
	const struct nlattr *attr, *group;
	const struct search *s = data;

	mnl_attr_for_each(attr, nlh, sizeof(struct genlmsghdr)) {
		if (mnl_attr_get_type(attr) == CTRL_ATTR_FAMILY_ID)
			s->f->id = mnl_attr_get_u16(attr);
		if (mnl_attr_get_type(attr) == CTRL_ATTR_MCAST_GROUPS)
			mnl_attr_for_each_nested(group, attr)
				match_group(s, group);
	}
	return MNL_CB_OK;
}

int netlink_find_family(struct netlink *n, const char *name, const char *group,
			struct netlink_family *f)
{
	struct search s = { .f = f, .group = group };
	char buf[REQUEST_SIZE];
	struct nlmsghdr *nlh = netlink_begin(buf, GENL_ID_CTRL, CTRL_CMD_GETFAMILY, 0);

	mnl_attr_put_strz(nlh, CTRL_ATTR_FAMILY_NAME, name);
	return netlink_call(n, nlh, family_cb, &s);
}
