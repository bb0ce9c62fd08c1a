// SPDX-License-Identifier: GPL-2.0-or-later
/* Identification of the local user that an outgoing connection has reached */
#include <linux/rtnetlink.h>

#include "common/netlink/socket.h"
#include "auth.h"

#define REQUEST_SIZE	256

static int on_route(const struct nlmsghdr *nlh, void *data)
{
	const struct rtmsg *route = mnl_nlmsg_get_payload(nlh);
	const struct nlattr *attr;
	int *index = data;

	if (mnl_nlmsg_get_payload_len(nlh) < sizeof(*route) || route->rtm_type != RTN_LOCAL)
		return MNL_CB_OK;
	*index = LOOPBACK_IFINDEX;
	mnl_attr_for_each(attr, nlh, sizeof(*route))
		if (mnl_attr_get_type(attr) == RTA_OIF)
			*index = mnl_attr_get_u32(attr);
	return MNL_CB_OK;
}

/* Returns the index of the device that has the address, -EREMOTE, or another negative errno. */
static int find_device(const struct addr *a)
{
	static struct netlink link;
	__u32 buf[REQUEST_SIZE / sizeof(__u32)] = { };
	struct nlmsghdr *nlh = mnl_nlmsg_put_header(buf);
	struct rtmsg *route = mnl_nlmsg_put_extra_header(nlh, sizeof(*route));
	int err, index = -EREMOTE;
	__be32 ip[4];

	if (addr_is_loopback(a))
		return LOOPBACK_IFINDEX;
	nlh->nlmsg_type = RTM_GETROUTE;
	nlh->nlmsg_flags = NLM_F_REQUEST | NLM_F_ACK;
	route->rtm_family = a->any.sa_family;
	route->rtm_flags = RTM_F_FIB_MATCH;
	mnl_attr_put(nlh, RTA_DST, sock_diag_copy_ip(ip, a), ip);
	if (a->any.sa_family == AF_INET6 && a->v6.sin6_scope_id)
		mnl_attr_put_u32(nlh, RTA_OIF, a->v6.sin6_scope_id);
	err = link.sock ? 0 : netlink_open(&link, NETLINK_ROUTE);
	return err ?: netlink_call(&link, nlh, on_route, &index) ?: index;
}

/* Returns when @listener was first seen. Its socket cookie is an ID that is never reused. */
static double known_since(const struct inet_diag_msg *listener)
{
	static __u32 cookie[2];
	static double since;

	if (!since || memcmp(cookie, listener->id.idiag_cookie, sizeof(cookie))) {
		memcpy(cookie, listener->id.idiag_cookie, sizeof(cookie));
		since = now();
	}
	return since;
}

/*
 * Finds the user that has received the connection from @client to @server.
 *
 * A listener that is older than the connection must have received it. With a newer listener,
 * another user may have accepted the connection and then given up the port. So the owner of the
 * connection's server socket counts. That socket has no owner before accept(), which may wait for
 * data (TCP_DEFER_ACCEPT). But an unaccepted connection is reset when its listener closes, so it
 * belongs to the listener that was just found.
 */
static int find_owner(const struct addr *server, const struct addr *client, double opened,
		      uid_t *uid)
{
	struct inet_diag_msg listener = { }, connection = { };
	int err, listener_err, device = find_device(server);
	struct addr no_port = *client;

	if (device < 0)
		return device;
	addr_set_port(&no_port, 0);
	listener_err = sock_diag_find(server, &no_port, device, &listener);
	*uid = listener.idiag_uid;
	if (!listener_err && known_since(&listener) < opened)
		return 0;
	err = sock_diag_find(server, client, device, &connection);
	if (err || !connection.idiag_inode)
		return err ?: listener_err;
	*uid = connection.idiag_uid;
	return 0;
}

static int owner_of_unix_peer(int fd, uid_t *uid)
{
	struct ucred peer;
	socklen_t len = sizeof(peer);

	if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &len))
		return -errno;
	*uid = peer.uid;
	return 0;
}

int socket_owner_of_peer(int fd, double opened, uid_t *uid)
{
	struct addr client, server;
	int err = sock_diag_local_addr(fd, &client);

	if (err)
		return err;
	if (client.any.sa_family == AF_UNIX)
		return owner_of_unix_peer(fd, uid);
	return sock_diag_peer_addr(fd, &server) ?: find_owner(&server, &client, opened, uid);
}
