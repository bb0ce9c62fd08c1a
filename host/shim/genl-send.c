// SPDX-License-Identifier: GPL-2.0-only
/* Generic netlink: building messages, and sending them to one client or to a multicast group */
#include "genl.h"
#include "memory.h"

#define HEADERS		(NLMSG_HDRLEN + GENL_HDRLEN)
#define ACK_SIZE	512	/* bytes; a longer error message is left out */

const struct nlmsghdr netlink_overrun = { .nlmsg_len = NLMSG_HDRLEN, .nlmsg_type = NLMSG_OVERRUN };
static LIST_HEAD(listeners);

struct sk_buff *genlmsg_new(size_t payload, unsigned int gfp)
{
	size_t size = NLMSG_ALIGN(HEADERS + payload);
	struct sk_buff *skb = kmalloc(sizeof(*skb) + size, gfp);

	if (skb)
		*skb = (struct sk_buff){ .data = (u8 *)(skb + 1), .size = size };
	return skb;
}

void *genlmsg_begin(struct sk_buff *skb, u16 type, u32 seq, int flags, u8 cmd, u8 version)
{
	struct nlmsghdr *nlh = skb_append(skb, HEADERS);

	if (!nlh)
		return NULL;
	*nlh = (struct nlmsghdr){ .nlmsg_type = type, .nlmsg_flags = flags, .nlmsg_seq = seq };
	*(struct genlmsghdr *)nlmsg_data(nlh) = (struct genlmsghdr){ cmd, version };
	return (void *)nlh + HEADERS;
}

void genlmsg_end(struct sk_buff *skb, void *payload)
{
	struct nlmsghdr *nlh = payload - HEADERS;

	nlh->nlmsg_len = skb->data + skb->len - (u8 *)nlh;
}

void genlmsg_cancel(struct sk_buff *skb, void *payload)
{
	if (payload)
		skb->len = (u8 *)payload - HEADERS - skb->data;
}

static void send_to(struct sock *sk, const struct sk_buff *skb)
{
	struct netlink_client *client = container_of(sk, struct netlink_client, sk);

	client->send(client, skb->data, skb->len);
}

int netlink_unicast(struct sock *sk, struct sk_buff *skb)
{
	send_to(sk, skb);
	nlmsg_free(skb);
	return 0;
}

/* Sends a message of @type with @len bytes of @status, and the attributes of @extack. */
static void send_status(struct sk_buff *request, u16 type, const struct nlmsgerr *status,
			size_t len, const struct netlink_ext_ack *extack)
{
	u8 data[ACK_SIZE] __aligned(NLMSG_ALIGNTO);
	struct sk_buff skb = { .data = data, .size = sizeof(data) };
	struct nlmsghdr *nlh = skb_append(&skb, NLMSG_HDRLEN + len);

	memcpy(nlmsg_data(nlh), status, len);
	if (extack && extack->_msg)
		nla_put_string(&skb, NLMSGERR_ATTR_MSG, extack->_msg);
	if (extack && extack->bad_attr && status->error)
		nla_put_u32(&skb, NLMSGERR_ATTR_OFFS, (u8 *)extack->bad_attr - request->data);
	nlh->nlmsg_len = skb.len;
	nlh->nlmsg_type = type;
	nlh->nlmsg_seq = nlmsg_hdr(request)->nlmsg_seq;
	nlh->nlmsg_flags = type == NLMSG_DONE ? NLM_F_MULTI : NLM_F_CAPPED;
	if (skb.len > NLMSG_HDRLEN + len)
		nlh->nlmsg_flags |= NLM_F_ACK_TLVS;
	send_to(request->sk, &skb);
}

void netlink_ack(struct sk_buff *request, const struct nlmsghdr *nlh, int err,
		 const struct netlink_ext_ack *extack)
{
	struct nlmsgerr status = { .error = err, .msg = *nlh };

	send_status(request, NLMSG_ERROR, &status, sizeof(status), extack);
}

void netlink_done(struct sk_buff *request, int err, const struct netlink_ext_ack *extack)
{
	struct nlmsgerr status = { .error = err };

	send_status(request, NLMSG_DONE, &status, sizeof(status.error), extack);
}

void netlink_client_open(struct netlink_client *client)
{
	client->file.f_cred = current_cred();
	client->socket.file = &client->file;
	client->sk.sk_socket = &client->socket;
	INIT_LIST_HEAD(&client->node);
}

void netlink_client_close(struct netlink_client *client)
{
	list_del(&client->node);
}

void netlink_join_group(struct netlink_client *client, unsigned int group)
{
	client->groups |= BIT(group);
	list_move_tail(&client->node, &listeners);
}

bool netlink_has_listeners(unsigned int group)
{
	struct netlink_client *client;

	list_for_each_entry(client, &listeners, node)
		if (client->groups & BIT(group))
			return true;
	return false;
}

void netlink_multicast(struct sk_buff *skb, unsigned int group)
{
	struct netlink_client *client;

	list_for_each_entry(client, &listeners, node) {
		if (client->groups & BIT(group) && skb)
			client->send(client, skb->data, skb->len);
		else if (client->groups & BIT(group))
			client->send(client, &netlink_overrun, sizeof(netlink_overrun));
	}
	nlmsg_free(skb);
}
