// SPDX-License-Identifier: GPL-2.0-or-later
/* Netlink requests for rings and their peers */
#include <linux/genetlink.h>

#include "kernel.h"

#define RING(name)	DMRING_A_RING_##name
#define PEER(name)	DMRING_A_PEER_##name

static void parse_addr(struct addr *to, const struct nlattr *attr)
{
	to->len = min_t(u16, mnl_attr_get_payload_len(attr), sizeof(to->v6));
	memcpy(&to->any, mnl_attr_get_payload(attr), to->len);
}

static void parse_name(char *to, size_t size, const struct nlattr *attr)
{
	memset(to, 0, size);
	if (attr)
		memcpy(to, mnl_attr_get_payload(attr),
		       min_t(size_t, mnl_attr_get_payload_len(attr), size - 1));
}

static int ring_cb(const struct nlmsghdr *nlh, void *data)
{
	const struct nlattr *tb[RING(MAX) + 1] = { 0 }, *nest, *attr;
	struct kernel_ring *r = data;

	mnl_attr_for_each(nest, nlh, sizeof(struct genlmsghdr))
		mnl_attr_for_each_nested(attr, nest)
			if (mnl_attr_get_type(attr) <= RING(MAX))
				tb[mnl_attr_get_type(attr)] = attr;
	r->order = tb[RING(ORDER)] ? mnl_attr_get_u8(tb[RING(ORDER)]) : 0;
	r->state = tb[RING(STATE)] ? mnl_attr_get_u8(tb[RING(STATE)]) : 0;
	r->flags = tb[RING(FLAGS)] ? mnl_attr_get_u32(tb[RING(FLAGS)]) : 0;
	r->node = tb[RING(NODE)] ? mnl_attr_get_u32(tb[RING(NODE)]) : 0;
	r->dead_ms = tb[RING(DEAD_MS)] ? mnl_attr_get_u32(tb[RING(DEAD_MS)]) : 0;
	r->lag_ms = tb[RING(LAG_MS)] ? mnl_attr_get_u32(tb[RING(LAG_MS)]) : 0;
	r->slow = tb[RING(SLOW)] ? mnl_attr_get_u8(tb[RING(SLOW)]) : 0;
	r->slow_ms = tb[RING(SLOW_MS)] ? mnl_attr_get_u32(tb[RING(SLOW_MS)]) : 0;
	r->view = tb[RING(VIEW)] ? mnl_attr_get_u32(tb[RING(VIEW)]) : 0;
	r->uid = tb[RING(UID)] ? mnl_attr_get_u32(tb[RING(UID)]) : 0;
	if (!r->uid && tb[RING(DEFAULT_OWNER)] && mnl_attr_get_u8(tb[RING(DEFAULT_OWNER)]))
		r->uid = -1;	/* root owns only rings with an explicit owner */
	r->gid = tb[RING(GID)] ? mnl_attr_get_u32(tb[RING(GID)]) : 0;
	r->mode = tb[RING(MODE)] ? mnl_attr_get_u32(tb[RING(MODE)]) : 0;
	r->note = tb[RING(NOTE)] ? mnl_attr_get_u64(tb[RING(NOTE)]) : 0;
	r->at = (struct addr){ .len = 0 };
	if (tb[RING(LISTEN)])
		parse_addr(&r->at, tb[RING(LISTEN)]);
	parse_name(r->dev, sizeof(r->dev), tb[RING(DEV)]);
	parse_name(r->like, sizeof(r->like), tb[RING(LIKE)]);
	return MNL_CB_OK;
}

int kernel_ring_get(struct kernel *k, const char *ring, struct kernel_ring *r)
{
	char buf[KERNEL_REQUEST_SIZE];
	struct nlattr *nest = kernel_begin(k, buf, DMRING_CMD_RING_GET, DMRING_A_RING, ring);

	return kernel_request(k, buf, nest, ring_cb, r);
}

int kernel_ring_raise_note(struct kernel *k, const char *ring, u64 note)
{
	char buf[KERNEL_REQUEST_SIZE];
	struct nlattr *nest;

	if (!k->has_notes)
		return 0;

	nest = kernel_begin(k, buf, DMRING_CMD_RING_SET, DMRING_A_RING, ring);
	mnl_attr_put_u64((void *)buf, RING(NOTE), note);
	return kernel_request(k, buf, nest, NULL, NULL);
}

int kernel_auth_set(struct kernel *k, const char *ring, const u8 *keys, unsigned int count)
{
	char buf[KERNEL_REQUEST_SIZE];
	struct nlattr *nest = kernel_begin(k, buf, DMRING_CMD_AUTH_SET, DMRING_A_AUTH, ring);
	int err;

	if (count) {
		mnl_attr_put((void *)buf, DMRING_A_AUTH_KEYS, count * DMRING_KEY_SIZE, keys);
		/* Without it, the module of release 1.4 also accepts unauthenticated links. */
		mnl_attr_put((void *)buf, DMRING_A_AUTH_REQUIRED, 0, "");
	}

	err = kernel_request(k, buf, nest, NULL, NULL);
	explicit_bzero(buf, sizeof(buf));
	return err;
}

int kernel_peer_do(struct kernel *k, u8 cmd, const char *ring, u32 node, const struct addr *at,
		   bool shared)
{
	char buf[KERNEL_REQUEST_SIZE];
	struct nlattr *nest = kernel_begin(k, buf, cmd, DMRING_A_PEER, ring);

	mnl_attr_put_u32((void *)buf, PEER(NODE), node);
	if (at)
		mnl_attr_put((void *)buf, PEER(ADDR), at->len, &at->any);
	if (shared)
		mnl_attr_put((void *)buf, PEER(SHARED), 0, "");
	return kernel_request(k, buf, nest, NULL, NULL);
}

struct peers {
	void (*fn)(const struct kernel_peer *peer, void *arg);
	void *arg;
};

static int peer_cb(const struct nlmsghdr *nlh, void *data)
{
	struct kernel_peer peer = { 0 };
	const struct nlattr *nest, *attr;
	const struct peers *p = data;

	mnl_attr_for_each(nest, nlh, sizeof(struct genlmsghdr))
		mnl_attr_for_each_nested(attr, nest) {
			if (mnl_attr_get_type(attr) == PEER(NODE))
				peer.node = mnl_attr_get_u32(attr);
			else if (mnl_attr_get_type(attr) == PEER(ADDR))
				parse_addr(&peer.at, attr);
			else if (mnl_attr_get_type(attr) == PEER(IN))
				peer.in = mnl_attr_get_u8(attr);
			else if (mnl_attr_get_type(attr) == PEER(OUT))
				peer.out = mnl_attr_get_u8(attr);
			else if (mnl_attr_get_type(attr) == PEER(RETRANSMITS))
				peer.retransmits = mnl_attr_get_u64(attr);
			else if (mnl_attr_get_type(attr) == PEER(CARRIED))
				peer.carried = mnl_attr_get_u64(attr);
			else if (mnl_attr_get_type(attr) == PEER(BACKLOG))
				peer.queued = mnl_attr_get_u64(attr);
		}
	p->fn(&peer, p->arg);
	return MNL_CB_OK;
}

int kernel_peers(struct kernel *k, const char *ring,
		 void (*fn)(const struct kernel_peer *peer, void *arg), void *arg)
{
	struct peers p = { .fn = fn, .arg = arg };

	return kernel_dump(k, DMRING_CMD_PEER_GET, DMRING_A_PEER, ring, peer_cb, &p);
}
