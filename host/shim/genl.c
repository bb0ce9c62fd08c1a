// SPDX-License-Identifier: GPL-2.0-only
/* Generic netlink: dispatching requests to the family, and the controller that describes it */
#include "genl.h"
#include "memory.h"
#include "ulib/host/protocol.h"

#define ATTRS_MAX	32	/* the highest attribute type that a command may have */
#define GROUP_ID_FIRST	1	/* group N of the family has this ID plus N */
#define WAS_ANSWERED	(-EINTR)	/* as in the kernel: no acknowledgment follows */
#define NOT_ADMIN \
	"permission denied: only root and the user who runs dmring-host may change its rings"
#define CONFINED \
	"permission denied: the applications' socket and containers cannot change rings; " \
	"see --trust-containers in dmring-host(1)"

static const struct genl_family *family;

int genl_register_family(const struct genl_family *new)
{
	if (new && new->maxattr > ATTRS_MAX)
		return -EINVAL;
	family = new;
	return 0;
}

static struct netlink_client *client_of(const struct sk_buff *request)
{
	return container_of(request->sk, struct netlink_client, sk);
}

/* As in the kernel, both who opened the socket and who sent the request need the capability. */
bool netlink_ns_capable(const struct sk_buff *skb, struct user_namespace *ns, enum capability cap)
{
	return file_ns_capable(&client_of(skb)->file, ns, cap) &&
	       cred_capable(skb->sender, ns, cap);
}

static bool is_admin(const struct sk_buff *request)
{
	return netlink_ns_capable(request, &init_user_ns, CAP_NET_ADMIN);
}

/*
 * The controller
 */

static int put_groups(struct sk_buff *skb)
{
	struct nlattr *all = nla_nest_start(skb, CTRL_ATTR_MCAST_GROUPS), *one;
	int i;

	for (i = 0; all && i < family->n_mcgrps; i++) {
		one = nla_nest_start(skb, i + 1);
		if (!one || nla_put_u32(skb, CTRL_ATTR_MCAST_GRP_ID, GROUP_ID_FIRST + i) ||
		    nla_put_string(skb, CTRL_ATTR_MCAST_GRP_NAME, family->mcgrps[i].name))
			return -EMSGSIZE;
		nla_nest_end(skb, one);
	}
	if (all)
		nla_nest_end(skb, all);
	return all ? 0 : -EMSGSIZE;
}

static int get_family(struct sk_buff *request, struct genl_info *info)
{
	const struct nlattr *name = info->attrs[CTRL_ATTR_FAMILY_NAME];
	struct sk_buff *skb;
	void *payload;

	if (!name || strcmp(nla_data(name), family->name))
		return -ENOENT;
	skb = genlmsg_new(GENLMSG_DEFAULT_SIZE, GFP_KERNEL);
	payload = skb ? genlmsg_begin(skb, GENL_ID_CTRL, info->snd_seq, 0, CTRL_CMD_NEWFAMILY, 2) :
			NULL;
	if (!payload || nla_put_string(skb, CTRL_ATTR_FAMILY_NAME, family->name) ||
	    nla_put_u16(skb, CTRL_ATTR_FAMILY_ID, GENL_ID_FAMILY) ||
	    nla_put_u32(skb, CTRL_ATTR_VERSION, family->version) || put_groups(skb)) {
		nlmsg_free(skb);
		return -ENOMEM;
	}
	genlmsg_end(skb, payload);
	return genlmsg_reply(skb, info);
}

static const struct nla_policy controller_policy[] = {
	[CTRL_ATTR_FAMILY_NAME] = { .type = NLA_NUL_STRING, .len = GENL_NAMSIZ - 1 },
};

static const struct genl_ops controller_op = {
	.cmd = CTRL_CMD_GETFAMILY, .doit = get_family,
	.policy = controller_policy, .maxattr = CTRL_ATTR_FAMILY_NAME,
};

static const struct genl_family controller = { .ops = &controller_op, .n_ops = 1 };

static int join_group(struct sk_buff *request)
{
	const struct nlmsghdr *nlh = nlmsg_hdr(request);
	u32 group;

	if (nlmsg_len(nlh) != sizeof(group))
		return -EINVAL;
	group = *(const u32 *)nlmsg_data(nlh) - GROUP_ID_FIRST;
	if (group >= (u32)family->n_mcgrps)
		return -EINVAL;
	if (family->mcgrps[group].flags & GENL_MCAST_CAP_NET_ADMIN && !is_admin(request))
		return -EPERM;
	netlink_join_group(client_of(request), group);
	return 0;
}

/*
 * Requests
 */

/* Sends the next packet of a dump. Returns its length, 0 at the end, or -errno. */
static int dump_packet(const struct genl_ops *op, struct netlink_callback *cb)
{
	struct sk_buff *skb = genlmsg_new(max_t(u32, cb->min_dump_alloc, GENLMSG_DEFAULT_SIZE),
					  GFP_KERNEL);
	int result;

	if (!skb)
		return -ENOBUFS;
	skb->sk = cb->skb->sk;
	result = op->dumpit(skb, cb);
	if (skb->len)
		netlink_unicast(skb->sk, skb);
	else
		nlmsg_free(skb);
	return result;
}

static int dump(const struct genl_ops *op, struct sk_buff *request, struct netlink_ext_ack *extack)
{
	struct netlink_callback cb = { request, nlmsg_hdr(request), extack };
	struct netlink_client *client = client_of(request);
	int result = op->start ? op->start(&cb) : 0;

	if (result)
		return result;
	do {
		result = dump_packet(op, &cb);
		cond_resched();
	} while (client->wait_space(client) && result > 0);
	if (result <= 0)
		netlink_done(request, result, extack);
	if (op->done)
		op->done(&cb);
	return WAS_ANSWERED;
}

static const struct genl_ops *find_op(const struct genl_family *in, u8 cmd)
{
	int i;

	for (i = 0; i < in->n_ops; i++)
		if (in->ops[i].cmd == cmd)
			return &in->ops[i];
	return NULL;
}

static int call_family(const struct genl_family *in, struct sk_buff *request,
		       struct netlink_ext_ack *extack)
{
	struct nlmsghdr *nlh = nlmsg_hdr(request);
	bool is_dump = (nlh->nlmsg_flags & NLM_F_DUMP) == NLM_F_DUMP;
	int known_flags = NLM_F_REQUEST | NLM_F_ACK | NLM_F_ECHO | (is_dump ? NLM_F_DUMP : 0);
	struct nlattr *attrs[ATTRS_MAX + 1];
	struct genl_info info = {
		.snd_seq = nlh->nlmsg_seq, .nlhdr = nlh, .genlhdr = nlmsg_data(nlh), .attrs = attrs,
		.extack = extack, .sk = request->sk,
	};
	const struct genl_ops *op;

	if (nlmsg_len(nlh) < (int)GENL_HDRLEN || info.genlhdr->reserved ||
	    nlh->nlmsg_flags & ~known_flags)
		return -EINVAL;
	op = find_op(in, info.genlhdr->cmd);
	if (!op || (is_dump ? !op->dumpit : !op->doit))
		return -EOPNOTSUPP;
	if (op->flags & GENL_UNS_ADMIN_PERM && !is_admin(request)) {
		extack->_msg = request->sender->user_ns == &init_user_ns ? NOT_ADMIN : CONFINED;
		return -EPERM;
	}
	return nla_parse(attrs, op->maxattr, nlmsg_data(nlh) + GENL_HDRLEN,
			 nlmsg_len(nlh) - GENL_HDRLEN, op->policy, extack) ?:
	       is_dump ? dump(op, request, extack) : op->doit(request, &info);
}

static int dispatch(struct sk_buff *request, struct netlink_ext_ack *extack)
{
	const struct nlmsghdr *nlh = nlmsg_hdr(request);

	if (!(nlh->nlmsg_flags & NLM_F_REQUEST))
		return 0;
	switch (nlh->nlmsg_type) {
	case DMRING_HOST_NLMSG_JOIN:
		return join_group(request);
	case GENL_ID_CTRL:
		return call_family(&controller, request, extack);
	case GENL_ID_FAMILY:
		return call_family(family, request, extack);
	default:
		return nlh->nlmsg_type < NLMSG_MIN_TYPE ? 0 : -ENOENT;
	}
}

void netlink_client_receive(struct netlink_client *client, const struct cred *sender, void *packet,
			    size_t len)
{
	struct nlmsghdr *nlh = packet;
	long left = len;

	for (; NLMSG_OK(nlh, left) && !signal_pending(current); nlh = NLMSG_NEXT(nlh, left)) {
		struct sk_buff request = {
			.data = (u8 *)nlh, .len = nlh->nlmsg_len, .sk = &client->sk,
			.sender = sender,
		};
		struct netlink_ext_ack extack = { };
		int err = dispatch(&request, &extack);

		if (err != WAS_ANSWERED && (err || nlh->nlmsg_flags & NLM_F_ACK))
			netlink_ack(&request, nlh, err, &extack);
		cond_resched();
	}
}
