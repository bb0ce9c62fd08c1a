// SPDX-License-Identifier: GPL-2.0-or-later
/* Look-up of this host's TCP sockets; see sock_diag(7) */
#include <linux/sock_diag.h>

#include "common/netlink/socket.h"
#include "auth.h"

static int get_addr(int (*get)(int fd, __SOCKADDR_ARG addr, socklen_t *len), int fd,
		    struct addr *to)
{
	struct addr raw = { .len = sizeof(raw.v6) };

	if (get(fd, &raw.any, &raw.len))
		return -errno;
	*to = raw;
	if (raw.any.sa_family == AF_INET6 && IN6_IS_ADDR_V4MAPPED(&raw.v6.sin6_addr)) {
		addr_set_v4(to, (struct in_addr){ raw.v6.sin6_addr.s6_addr32[3] });
		addr_set_port(to, addr_port(&raw));
	}
	return 0;
}

int sock_diag_local_addr(int fd, struct addr *to)
{
	return get_addr(getsockname, fd, to);
}

int sock_diag_peer_addr(int fd, struct addr *to)
{
	return get_addr(getpeername, fd, to);
}

size_t sock_diag_copy_ip(__be32 to[4], const struct addr *from)
{
	bool v4 = from->any.sa_family == AF_INET;
	size_t len = v4 ? sizeof(from->v4.sin_addr) : sizeof(from->v6.sin6_addr);

	memcpy(to, v4 ? (const void *)&from->v4.sin_addr : &from->v6.sin6_addr, len);
	return len;
}

static int copy_socket(const struct nlmsghdr *nlh, void *found)
{
	if (mnl_nlmsg_get_payload_len(nlh) >= sizeof(struct inet_diag_msg))
		memcpy(found, mnl_nlmsg_get_payload(nlh), sizeof(struct inet_diag_msg));
	return MNL_CB_OK;
}

int sock_diag_find(const struct addr *to, const struct addr *from, int device,
		   struct inet_diag_msg *found)
{
	struct {
		struct nlmsghdr head;
		struct inet_diag_req_v2 body;
	} query = {
		{ sizeof(query), SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST | NLM_F_ACK, 0, 0 },
		{ .sdiag_family = to->any.sa_family, .sdiag_protocol = IPPROTO_TCP, .id = {
			.idiag_sport = addr_port(to), .idiag_dport = addr_port(from),
			.idiag_if = device,
			.idiag_cookie = { INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE },
		} },
	};
	static struct netlink link;
	int err = link.sock ? 0 : netlink_open(&link, NETLINK_SOCK_DIAG);

	sock_diag_copy_ip(query.body.id.idiag_src, to);
	sock_diag_copy_ip(query.body.id.idiag_dst, from);
	*found = (struct inet_diag_msg){ };
	err = err ?: netlink_call(&link, &query.head, copy_socket, found);
	/* Reject an empty result, because its user ID of 0 would name root as the owner. */
	return !err && !found->idiag_family ? -EBADMSG : err;
}
