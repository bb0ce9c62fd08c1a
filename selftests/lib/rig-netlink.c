// SPDX-License-Identifier: GPL-2.0-only
/*
 * The tests' generic netlink client, and ring management with it. Each request opens a new socket,
 * so it uses the test's current network namespace and user.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <libmnl/libmnl.h>
#include <linux/genetlink.h>

#include <dmring.h>
#include "common/netlink/attr.h"
#include "rig.h"
#include "ulib/host/protocol.h"

#define ATTR_RING	1	/* the attribute that names the ring, in every kind of object */

uint64_t rig_attr_number(const struct nlattr *attr)
{
	size_t len = mnl_attr_get_payload_len(attr);
	uint64_t value = 0;

	memcpy(&value, mnl_attr_get_payload(attr), len < sizeof(value) ? len : sizeof(value));
	return value;
}

int rig_netlink_open(void)
{
	int fd = dmring_netlink_open(), one = 1;

	if (fd >= 0 && !dmring_host())
		setsockopt(fd, SOL_NETLINK, NETLINK_EXT_ACK, &one, sizeof(one));
	return fd;
}

void rig_req_start(struct rig_req *r, uint8_t cmd, uint16_t object, const char *ring)
{
	struct genlmsghdr *genl;

	memset(r, 0, sizeof(*r));
	r->nlh = mnl_nlmsg_put_header(r->buf);
	r->nlh->nlmsg_flags = NLM_F_REQUEST | NLM_F_ACK;
	genl = mnl_nlmsg_put_extra_header(r->nlh, sizeof(*genl));
	*genl = (struct genlmsghdr){ .cmd = cmd, .version = 1 };
	if (object)
		r->nest = mnl_attr_nest_start(r->nlh, object);
	if (ring)
		mnl_attr_put_strz(r->nlh, ATTR_RING, ring);
}

const struct nlmsghdr *rig_req_finish(struct rig_req *r)
{
	if (r->nest)
		mnl_attr_nest_end(r->nlh, r->nest);
	return r->nlh;
}

/* Returns the result in an NLMSG_ERROR or NLMSG_DONE message, and copies its text to @why. */
static int read_result(const struct nlmsghdr *nlh, char *why)
{
	const struct nlmsgerr *err = mnl_nlmsg_get_payload(nlh);
	size_t offset = nlh->nlmsg_type == NLMSG_DONE ? sizeof(err->error) : sizeof(*err);
	const struct nlattr *attr;

	if (!why || !(nlh->nlmsg_flags & NLM_F_ACK_TLVS))
		return err->error;
	if (nlh->nlmsg_type == NLMSG_ERROR && !(nlh->nlmsg_flags & NLM_F_CAPPED))
		offset += mnl_nlmsg_get_payload_len(&err->msg);
	mnl_attr_for_each(attr, nlh, offset)
		if (mnl_attr_get_type(attr) == NLMSGERR_ATTR_MSG)
			snprintf(why, RIG_WHY_SIZE, "%s", mnl_attr_get_str(attr));
	return err->error;
}

int rig_req_receive(const struct rig_req *r, const void *buf, int len, char *why)
{
	const struct nlmsghdr *nlh;
	const struct nlattr *attr;

	for (nlh = buf; mnl_nlmsg_ok(nlh, len); nlh = mnl_nlmsg_next(nlh, &len)) {
		if (nlh->nlmsg_type == NLMSG_ERROR || nlh->nlmsg_type == NLMSG_DONE)
			return read_result(nlh, why);
		mnl_attr_for_each(attr, nlh, GENL_HDRLEN)
			if (r->on_reply)
				r->on_reply(attr, r->arg);
	}
	return RIG_MORE;
}

static int transact(int fd, struct rig_req *r, char *why)
{
	const struct nlmsghdr *nlh = rig_req_finish(r);
	int ret = send(fd, nlh, nlh->nlmsg_len, 0) < 0 ? -errno : RIG_MORE;
	uint64_t buf[4096];

	while (ret == RIG_MORE) {
		ssize_t len = rig_result(TEMP_FAILURE_RETRY(recv(fd, buf, sizeof(buf), 0)));

		ret = len <= 0 ? len ?: -EPIPE : rig_req_receive(r, buf, len, why);
	}
	return ret;
}

struct family {
	uint16_t id;
	const char *group_name;	/* the multicast group to look up, or NULL */
	uint32_t group;
};

static void read_family(const struct nlattr *attr, void *arg)
{
	struct family *family = arg;
	const struct nlattr *group;

	if (mnl_attr_get_type(attr) == CTRL_ATTR_FAMILY_ID)
		family->id = mnl_attr_get_u16(attr);
	if (mnl_attr_get_type(attr) != CTRL_ATTR_MCAST_GROUPS || !family->group_name)
		return;
	mnl_attr_for_each_nested(group, attr) {
		const struct nlattr *name = attr_find(group, CTRL_ATTR_MCAST_GRP_NAME);
		const struct nlattr *id = attr_find(group, CTRL_ATTR_MCAST_GRP_ID);

		if (!strcmp(mnl_attr_get_str(name), family->group_name))
			family->group = mnl_attr_get_u32(id);
	}
}

/* Returns a new socket or -errno. The family's IDs change whenever the module is loaded. */
static int open_family(struct family *family)
{
	int fd = rig_netlink_open(), err;
	struct rig_req r;

	if (fd < 0)
		return fd;
	rig_req_start(&r, CTRL_CMD_GETFAMILY, 0, NULL);
	r.nlh->nlmsg_type = GENL_ID_CTRL;
	r.on_reply = read_family;
	r.arg = family;
	mnl_attr_put_strz(r.nlh, CTRL_ATTR_FAMILY_NAME, DMRING_GENL_NAME);
	err = transact(fd, &r, NULL);
	if (err)
		close(fd);
	return err ?: fd;
}

int rig_req_send(struct rig_req *r, char *why)
{
	struct family family = {};
	int fd = open_family(&family), err;

	if (why)
		*why = '\0';
	if (fd < 0)
		return fd;
	r->nlh->nlmsg_type = family.id;
	err = transact(fd, r, why);
	close(fd);
	return err;
}

int rig_group(const char *name)
{
	struct family family = { .group_name = name };
	int fd = open_family(&family);

	if (fd < 0)
		return fd;
	close(fd);
	return family.group ? (int)family.group : -ENOENT;
}

int rig_listen_to(int fd, uint32_t group)
{
	struct rig_req r = {};

	if (!dmring_host())
		return rig_result(setsockopt(fd, SOL_NETLINK, NETLINK_ADD_MEMBERSHIP, &group,
					     sizeof(group)));
	r.nlh = mnl_nlmsg_put_header(r.buf);
	r.nlh->nlmsg_type = DMRING_HOST_NLMSG_JOIN;
	r.nlh->nlmsg_flags = NLM_F_REQUEST | NLM_F_ACK;
	memcpy(mnl_nlmsg_put_extra_header(r.nlh, sizeof(group)), &group, sizeof(group));
	return transact(fd, &r, NULL);
}

int rig_listen(int size)
{
	struct family family = { .group_name = DMRING_GENL_EVENTS };
	int fd = open_family(&family);

	if (fd < 0)
		return fd;
	if (setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &size, sizeof(size)))
		return -errno;
	return rig_listen_to(fd, family.group) ?: fd;
}

ssize_t rig_read_events(int fd, void *buf, size_t size)
{
	ssize_t len = rig_result(recv(fd, buf, size, MSG_DONTWAIT));
	const struct nlmsghdr *nlh = buf;

	return len >= NLMSG_HDRLEN && nlh->nlmsg_type == NLMSG_OVERRUN ? -ENOBUFS : len;
}

/* The daemon's socket is abstract, so it belongs to the namespace. */
int rig_new_network(void)
{
	if (unshare(CLONE_NEWNET))
		return -errno;
	return dmring_host() && system("selftests/harness/native/daemon") ? -ECHILD : 0;
}

struct sockaddr_in rig_addr(uint32_t ip, uint16_t port)
{
	return (struct sockaddr_in){
		.sin_family = AF_INET,
		.sin_port = htons(port),
		.sin_addr.s_addr = htonl(ip),
	};
}

static void put_addr(struct rig_req *r, uint16_t attr, uint32_t ip, uint16_t port)
{
	struct sockaddr_in addr = rig_addr(ip, port);

	mnl_attr_put(r->nlh, attr, sizeof(addr), &addr);
}

static void put_number(struct rig_req *r, uint16_t attr, uint32_t value)
{
	if (value)
		mnl_attr_put_u32(r->nlh, attr, value);
}

int rig_ring_add(const char *name, const struct rig_conf *conf)
{
	static const struct rig_conf none;
	struct rig_req r;
	uint32_t flags;

	conf = conf ? conf : &none;
	flags = conf->flags | (conf->node ? DMRING_RING_INSECURE : 0);
	rig_req_start(&r, DMRING_CMD_RING_ADD, DMRING_A_RING, name);
	if (conf->log)
		mnl_attr_put_u64(r.nlh, DMRING_A_RING_LOG_SIZE, conf->log);
	if (conf->slow)
		mnl_attr_put_u8(r.nlh, DMRING_A_RING_SLOW, conf->slow);
	if (conf->node) {
		mnl_attr_put_u8(r.nlh, DMRING_A_RING_SCOPE, DMRING_SCOPE_NETWORK);
		put_addr(&r, DMRING_A_RING_LISTEN, conf->addr, conf->port);
	}
	put_number(&r, DMRING_A_RING_SLOTS, conf->slots);
	put_number(&r, DMRING_A_RING_SLOW_MS, conf->slow_ms);
	put_number(&r, DMRING_A_RING_LAG_MS, conf->lag_ms);
	if (conf->order)
		mnl_attr_put_u8(r.nlh, DMRING_A_RING_ORDER, conf->order);
	put_number(&r, DMRING_A_RING_UID, conf->uid);
	put_number(&r, DMRING_A_RING_GID, conf->gid);
	put_number(&r, DMRING_A_RING_MODE, conf->mode);
	put_number(&r, DMRING_A_RING_FLAGS, flags);
	put_number(&r, DMRING_A_RING_MAX_MSG, conf->max_msg);
	put_number(&r, DMRING_A_RING_NODE, conf->node);
	put_number(&r, DMRING_A_RING_ROTATE, conf->rotate_s);
	put_number(&r, DMRING_A_RING_PROXY_TIMEOUT, conf->proxy_ms);
	put_number(&r, DMRING_A_RING_DEAD_MS, conf->dead_ms);
	return rig_req_send(&r, NULL);
}

int rig_ring_del(const char *name)
{
	struct rig_req r;

	rig_req_start(&r, DMRING_CMD_RING_DEL, DMRING_A_RING, name);
	return rig_req_send(&r, NULL);
}

int rig_ring_mode(const char *name, uint32_t mode, uint32_t uid, uint32_t gid)
{
	struct rig_req r;

	rig_req_start(&r, DMRING_CMD_RING_SET, DMRING_A_RING, name);
	mnl_attr_put_u32(r.nlh, DMRING_A_RING_MODE, mode);
	mnl_attr_put_u32(r.nlh, DMRING_A_RING_UID, uid);
	mnl_attr_put_u32(r.nlh, DMRING_A_RING_GID, gid);
	return rig_req_send(&r, NULL);
}

int rig_peer_add(const char *name, uint32_t node, uint32_t addr, uint16_t port)
{
	struct rig_req r;

	rig_req_start(&r, DMRING_CMD_PEER_ADD, DMRING_A_PEER, name);
	mnl_attr_put_u32(r.nlh, DMRING_A_PEER_NODE, node);
	put_addr(&r, DMRING_A_PEER_ADDR, addr, port);
	return rig_req_send(&r, NULL);
}

int rig_evict(const char *name, uint32_t id)
{
	struct rig_req r;

	rig_req_start(&r, DMRING_CMD_MEMBER_EVICT, DMRING_A_MEMBER, name);
	mnl_attr_put_u32(r.nlh, DMRING_A_MEMBER_ID, id);
	return rig_req_send(&r, NULL);
}

/* A query for one number of a ring, a member or a peer */
struct query {
	uint16_t id_attr;	/* selects the objects in which it has the value @id; 0 for all */
	uint32_t id;
	uint16_t nest;		/* the nest in the object that contains @attr; 0 for none */
	uint16_t attr;
	uint64_t value;
};

static void read_number(const struct nlattr *object, void *arg)
{
	struct query *q = arg;
	const struct nlattr *attr = attr_find(object, q->id_attr);

	if (q->id_attr && (!attr || rig_attr_number(attr) != q->id))
		return;
	attr = attr_find(q->nest ? attr_find(object, q->nest) : object, q->attr);
	if (attr)
		q->value = rig_attr_number(attr);
}

static uint64_t get_number(const char *name, uint8_t cmd, uint16_t object, struct query q)
{
	struct rig_req r;

	rig_req_start(&r, cmd, object, name);
	if (q.id_attr)
		r.nlh->nlmsg_flags |= NLM_F_DUMP;
	r.on_reply = read_number;
	r.arg = &q;
	q.value = UINT64_MAX;
	return rig_req_send(&r, NULL) ? UINT64_MAX : q.value;
}

static uint64_t ring_number(const char *name, uint16_t nest, uint16_t attr)
{
	return get_number(name, DMRING_CMD_RING_GET, DMRING_A_RING,
			  (struct query){ .nest = nest, .attr = attr });
}

uint64_t rig_ring_get(const char *name, uint16_t attr)
{
	return ring_number(name, 0, attr);
}

uint64_t rig_ring_stat(const char *name, uint16_t stat)
{
	return ring_number(name, DMRING_A_RING_STATS, stat);
}

uint64_t rig_proxy_get(const char *name, uint16_t attr)
{
	return ring_number(name, DMRING_A_RING_PROXY, attr);
}

uint64_t rig_member_get(const char *name, uint32_t id, uint16_t attr)
{
	struct query q = { .id_attr = DMRING_A_MEMBER_ID, .id = id, .attr = attr };

	return get_number(name, DMRING_CMD_MEMBER_GET, DMRING_A_MEMBER, q);
}

uint64_t rig_peer_get(const char *name, uint32_t node, uint16_t attr)
{
	struct query q = { .id_attr = DMRING_A_PEER_NODE, .id = node, .attr = attr };

	return get_number(name, DMRING_CMD_PEER_GET, DMRING_A_PEER, q);
}

int rig_elect(const char *name, uint32_t id, char *why)
{
	struct rig_req r;

	rig_req_start(&r, DMRING_CMD_PROXY_ELECT, DMRING_A_MEMBER, name);
	if (id != UINT32_MAX)
		mnl_attr_put_u32(r.nlh, DMRING_A_MEMBER_ID, id);
	return rig_req_send(&r, why);
}

const char *rig_name(const char *what)
{
	static char name[DMRING_NAME_SIZE];

	snprintf(name, sizeof(name), "%s-%d", what, getpid());
	return name;
}
