// SPDX-License-Identifier: GPL-2.0-only
/*
 * A connection that stands for a netlink socket. As in the kernel, a packet that does not fit is
 * dropped, and the client is told once. Only a dump waits for its reader.
 */
#include <poll.h>

#include "connection.h"
#include "shim/genl.h"

#define BUFFER_WANTED	(512 << 10)	/* bytes; net.core.wmem_max may allow fewer */
#define BUFFER_RESERVE	(24 << 10)	/* of those, for the last packet and NLMSG_OVERRUN */

struct netlink_connection {
	struct netlink_client client;
	struct connection *connection;
	int buffer_size;	/* with the reserve */
	bool is_overrun;	/* the last packet in the socket is NLMSG_OVERRUN */
};

static bool try_send(int fd, const void *packet, size_t len)
{
	return send(fd, packet, len, MSG_DONTWAIT | MSG_NOSIGNAL) >= 0;
}

static bool set_option(int fd, int option, int value)
{
	return !setsockopt(fd, SOL_SOCKET, option, &value, sizeof(value));
}

static void send_packet(struct netlink_client *client, const void *packet, size_t len)
{
	struct netlink_connection *n = container_of(client, struct netlink_connection, client);
	int fd = n->connection->source.fd;

	if (try_send(fd, packet, len)) {
		n->is_overrun = false;
	} else if (!n->is_overrun) {
		n->is_overrun = true;
		if (!set_option(fd, SO_SNDBUF, n->buffer_size) ||
		    !try_send(fd, &netlink_overrun, sizeof(netlink_overrun)) ||
		    !set_option(fd, SO_SNDBUF, n->buffer_size - BUFFER_RESERVE))
			connection_end(n->connection);
	}
}

static bool wait_space(struct netlink_client *client)
{
	struct connection *c = container_of(client, struct netlink_connection, client)->connection;
	struct pollfd space = { .fd = c->source.fd, .events = POLLOUT | POLLRDHUP };

	while (poll(&space, 1, 0) <= 0)
		if (!connection_wait(c, EPOLLOUT))
			return false;
	return space.revents == POLLOUT;
}

/* The kernel reports twice the size that was set. */
static int prepare_socket(int fd, int *size)
{
	if (!set_option(fd, SO_PASSCRED, 1) || !set_option(fd, SO_SNDBUF, BUFFER_WANTED) ||
	    getsockopt(fd, SOL_SOCKET, SO_SNDBUF, size, &(socklen_t){ sizeof(*size) }))
		return -errno;
	*size /= 2;
	return set_option(fd, SO_SNDBUF, *size - BUFFER_RESERVE) ? 0 : -errno;
}

void netlink_serve(struct connection *connection)
{
	struct netlink_connection n = { { send_packet, wait_space }, connection };
	struct dmring_host_packet reply = { };
	u8 packet[PACKET_MAX] __aligned(NLMSG_ALIGNTO);
	struct cred sender = *current_cred();
	struct ucred peer;
	size_t len;

	reply.result = prepare_socket(connection->source.fd, &n.buffer_size);
	connection_reply(connection, &reply, sizeof(reply), -1);
	netlink_client_open(&n.client);
	while (!reply.result &&
	       (len = connection_receive(connection, packet, sizeof(packet), &peer))) {
		sender.uid.val = peer.uid;
		sender.is_admin = user_is_admin(peer.uid);
		netlink_client_receive(&n.client, &sender, packet, len);
	}
	netlink_client_close(&n.client);
}
