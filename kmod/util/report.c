// SPDX-License-Identifier: GPL-2.0-only
/*
 * Netlink error messages and event notifications.
 */
#include <linux/kernel.h>
#include <linux/rwsem.h>
#include <linux/xarray.h>
#include <net/genetlink.h>

#include <linux/dmring_netlink.h>
#include "report.h"

#define CREATE_TRACE_POINTS
#include "trace.h"

/*
 * This lock keeps the netlink family registered while an event is sent. Rings can still send events
 * while the module is being unloaded. It is an rwsem and not RCU, because sending allocates and may
 * sleep.
 *
 * Any user may listen, and the socket filters of all listeners run in the sender's context. So a
 * sender must hold no lock of the ring, and members that join or leave let the ring's thread send
 * their events.
 */
static DECLARE_RWSEM(notify_sem);
static const struct genl_family *notify_family;	/* protected by notify_sem */

void dmring_notify_set(const struct genl_family *family)
{
	down_write(&notify_sem);
	notify_family = family;
	up_write(&notify_sem);
}

static int put_duration(struct sk_buff *skb, const struct dmring_ntf_info *info)
{
	return nla_put_u64_64bit(skb, DMRING_A_EVENT_DURATION_MS,
				 div_u64(info->duration, NSEC_PER_MSEC), DMRING_A_EVENT_PAD);
}

static int put_details(struct sk_buff *skb, const struct dmring_ntf_info *info)
{
	return (info->has_member &&
		(nla_put_u32(skb, DMRING_A_EVENT_MEMBER, info->member) ||
		 nla_put_u32(skb, DMRING_A_EVENT_PID, info->pid))) ||
	       (info->what == DMRING_NTF_VIEW && put_duration(skb, info)) ||
	       (info->what == DMRING_NTF_MEMBER_LEAVE &&
		(nla_put_u8(skb, DMRING_A_EVENT_REASON, info->reason) ||
		 put_duration(skb, info))) ||
	       (info->what == DMRING_NTF_PROXY &&
		(nla_put_u8(skb, DMRING_A_EVENT_TERM_REASON, info->reason) ||
		 nla_put_u64_64bit(skb, DMRING_A_EVENT_TERM, info->term, DMRING_A_EVENT_PAD) ||
		 put_duration(skb, info))) ||
	       (info->node && nla_put_u32(skb, DMRING_A_EVENT_NODE, info->node)) ||
	       (info->view && nla_put_u32(skb, DMRING_A_EVENT_VIEW, info->view)) ||
	       (info->why && info->why[0] && nla_put_string(skb, DMRING_A_EVENT_WHY, info->why));
}

static void send_event(struct net *net, enum dmring_event_group group, const char *ring, bool hide,
		       const struct dmring_ntf_info *info)
{
	struct sk_buff *skb = genlmsg_new(GENLMSG_DEFAULT_SIZE, GFP_KERNEL);
	void *head = skb ? genlmsg_put(skb, 0, 0, notify_family, 0, DMRING_CMD_EVENT_NTF) : NULL;
	struct nlattr *nest = head ? nla_nest_start(skb, DMRING_A_EVENT) : NULL;

	if (!nest || nla_put_string(skb, DMRING_A_EVENT_RING, ring) ||
	    nla_put_u8(skb, DMRING_A_EVENT_WHAT, info->what) || (!hide && put_details(skb, info))) {
		nlmsg_free(skb);
		genl_set_err(notify_family, net, 0, group, -ENOBUFS);
		return;
	}
	nla_nest_end(skb, nest);
	genlmsg_end(skb, head);
	genlmsg_multicast_netns(notify_family, net, skb, 0, group, GFP_KERNEL);
}

/* Returns the first live namespace from *@index on, with a reference, or NULL. */
static struct net *next_container(struct xarray *containers, unsigned long *index)
{
	struct net *net;

	xa_lock(containers);
	xa_for_each_start(containers, *index, net, *index)
		if (maybe_get_net(net))
			break;
	xa_unlock(containers);
	return net;
}

static void notify_group(struct net *net, enum dmring_event_group group, const char *ring,
			 bool hide, const struct dmring_ntf_info *info)
{
	if (notify_family && genl_has_listeners(notify_family, net, group))
		send_event(net, group, ring, hide, info);
}

void dmring_notify(struct net *net, struct xarray *containers, const char *ring, bool hide,
		   const struct dmring_ntf_info *info)
{
	unsigned long index;

	down_read(&notify_sem);
	notify_group(net, DMRING_GROUP_ADMIN, ring, false, info);
	notify_group(net, DMRING_GROUP_PUBLIC, ring, hide, info);

	/* The root of a container can join the administrators' group of its own namespace. */
	for (index = 0; (net = next_container(containers, &index)); index++) {
		notify_group(net, DMRING_GROUP_ADMIN, ring, hide, info);
		notify_group(net, DMRING_GROUP_PUBLIC, ring, hide, info);
		put_net(net);
	}
	up_read(&notify_sem);
}

void dmring_notify_coordinator(struct net *net, const char *ring, u8 what)
{
	const struct dmring_ntf_info info = { .what = what };

	down_read(&notify_sem);
	notify_group(net, DMRING_GROUP_COORDINATOR, ring, false, &info);
	up_read(&notify_sem);
}

/* The text needs a buffer of our own. The kernel's has only 80 bytes, and none before Linux 6.2. */
void dmring_extack(struct netlink_ext_ack *extack, const char *fmt, ...)
{
	struct dmring_extack_buf *to = container_of(extack, struct dmring_extack_buf, extack);
	va_list args;

	if (!extack)
		return;
	va_start(args, fmt);
	vsnprintf(to->text, sizeof(to->text), fmt, args);
	va_end(args);
	extack->_msg = to->text;
}
