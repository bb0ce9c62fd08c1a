// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * WireGuard devices, through generic netlink
 */
#include <stddef.h>
#include <string.h>

#include <linux/genetlink.h>
#include <linux/time_types.h>
#include <linux/wireguard.h>

#include "tunnel.h"

#define REQUEST_SIZE	256	/* bytes of a request without peers */
#define PEER_SIZE	256	/* maximum bytes for one peer */
#define ALL_BITS	128
#define NS_PER_S	1000000000ULL

int wg_open(struct wg *w, __u32 index)
{
	struct netlink_family f = { 0 };
	int error;

	memset(w, 0, offsetof(struct wg, buf));
	w->is_full = false;
	w->index = index;
	error = netlink_open(&w->sock, NETLINK_GENERIC);
	if (!error)
		error = netlink_find_family(&w->sock, WG_GENL_NAME, NULL, &f);
	w->family = f.id;
	return error;
}

void wg_close(struct wg *w)
{
	netlink_close(&w->sock);
}

static struct nlmsghdr *begin(const struct wg *w, void *buf, __u8 cmd, __u16 flags)
{
	struct nlmsghdr *nlh = netlink_begin(buf, w->family, cmd, flags);

	mnl_attr_put_u32(nlh, WGDEVICE_A_IFINDEX, w->index);
	return nlh;
}

/* Copy at most @size bytes of the payload. Returns their number. */
static size_t copy_payload(void *to, size_t size, const struct nlattr *attr)
{
	size_t len = mnl_attr_get_payload_len(attr);

	len = len < size ? len : size;
	memcpy(to, mnl_attr_get_payload(attr), len);
	return len;
}

/* ringd sets exactly one allowed IP, a single address. Anything else is unexpected. */
static void parse_allowed(struct wg_peer *p, const struct nlattr *allowed)
{
	const struct nlattr *attr;

	mnl_attr_for_each_nested(attr, allowed) {
		if (mnl_attr_get_type(attr) == WGALLOWEDIP_A_IPADDR)
			copy_payload(&p->addr, sizeof(p->addr), attr);
		if (mnl_attr_get_type(attr) == WGALLOWEDIP_A_CIDR_MASK)
			p->unexpected |= mnl_attr_get_u8(attr) != ALL_BITS;
	}
}

static void parse_all_allowed(struct wg_peer *p, const struct nlattr *list)
{
	const struct nlattr *allowed;

	mnl_attr_for_each_nested(allowed, list) {
		p->unexpected |= !IN6_IS_ADDR_UNSPECIFIED(&p->addr);
		parse_allowed(p, allowed);
		p->unexpected |= IN6_IS_ADDR_UNSPECIFIED(&p->addr);
	}
}

static __u64 ns_of(const struct nlattr *attr)
{
	struct __kernel_timespec at = { 0 };

	copy_payload(&at, sizeof(at), attr);
	return at.tv_sec * NS_PER_S + at.tv_nsec;
}

static void parse_peer(struct wg_peer *p, const struct nlattr *peer)
{
	const struct nlattr *attr;

	mnl_attr_for_each_nested(attr, peer) {
		switch (mnl_attr_get_type(attr)) {
		case WGPEER_A_PUBLIC_KEY:
			copy_payload(p->public, sizeof(p->public), attr);
			break;
		case WGPEER_A_PRESHARED_KEY:
			copy_payload(p->preshared, sizeof(p->preshared), attr);
			break;
		case WGPEER_A_ENDPOINT:
			p->endpoint.len = copy_payload(&p->endpoint.v6, sizeof(p->endpoint.v6),
						       attr);
			break;
		case WGPEER_A_PERSISTENT_KEEPALIVE_INTERVAL:
			p->unexpected |= mnl_attr_get_u16(attr);
			break;
		case WGPEER_A_LAST_HANDSHAKE_TIME:
			p->handshake_at = ns_of(attr);
			break;
		case WGPEER_A_ALLOWEDIPS:
			parse_all_allowed(p, attr);
			break;
		}
	}
}

/**
 * struct dump - the destination of a device dump
 * @d: the device
 * @fn: called for each peer, or NULL
 * @arg: argument for @fn
 * @has_peer: @peer is in use
 * @peer: the last peer, which the next message may continue
 */
struct dump {
	struct wg_device *d;
	wg_fn fn;
	void *arg;
	bool has_peer;
	struct wg_peer peer;
};

static void end_peer(struct dump *r)
{
	if (r->has_peer)
		r->fn(&r->peer, r->arg);
	memset(&r->peer, 0, sizeof(r->peer));
}

/* A peer that does not fit into a message continues in the next one, under the same public key. */
static void parse_peers(struct dump *r, const struct nlattr *peers)
{
	const struct nlattr *peer;

	mnl_attr_for_each_nested(peer, peers) {
		struct wg_peer part = { .initiate = false };

		parse_peer(&part, peer);
		if (memcmp(part.public, r->peer.public, KEY_SIZE))
			end_peer(r);
		parse_peer(&r->peer, peer);
		r->has_peer = true;
	}
}

static int device_cb(const struct nlmsghdr *nlh, void *data)
{
	struct dump *r = data;
	const struct nlattr *attr;

	mnl_attr_for_each(attr, nlh, sizeof(struct genlmsghdr)) {
		if (mnl_attr_get_type(attr) == WGDEVICE_A_PRIVATE_KEY)
			copy_payload(r->d->private, sizeof(r->d->private), attr);
		else if (mnl_attr_get_type(attr) == WGDEVICE_A_LISTEN_PORT)
			r->d->port = mnl_attr_get_u16(attr);
		else if (mnl_attr_get_type(attr) == WGDEVICE_A_PEERS && r->fn)
			parse_peers(r, attr);
	}
	return MNL_CB_OK;
}

int wg_read(struct wg *w, struct wg_device *d, wg_fn fn, void *arg)
{
	struct dump r = { .d = d, .fn = fn, .arg = arg };
	char buf[REQUEST_SIZE];
	int error;

	memset(d, 0, sizeof(*d));
	error = netlink_call(&w->sock, begin(w, buf, WG_CMD_GET_DEVICE, NLM_F_DUMP), device_cb, &r);
	if (!error)
		end_peer(&r);
	return error;
}

int wg_set_port(struct wg *w, __u16 port)
{
	char buf[REQUEST_SIZE];
	struct nlmsghdr *nlh = begin(w, buf, WG_CMD_SET_DEVICE, 0);

	mnl_attr_put_u16(nlh, WGDEVICE_A_LISTEN_PORT, port);
	return netlink_call(&w->sock, nlh, NULL, NULL);
}

static void begin_change(struct wg *w)
{
	if (w->nlh)
		return;
	w->nlh = begin(w, w->buf, WG_CMD_SET_DEVICE, 0);
	w->peers = mnl_attr_nest_start(w->nlh, WGDEVICE_A_PEERS);
}

/* Returns NULL if the request is full. */
static struct nlattr *begin_peer(struct wg *w, const __u8 public[KEY_SIZE], __u32 flags)
{
	struct nlattr *peer;

	begin_change(w);
	if (w->nlh->nlmsg_len + PEER_SIZE > sizeof(w->buf)) {
		w->is_full = true;
		return NULL;
	}
	peer = mnl_attr_nest_start(w->nlh, 0);
	mnl_attr_put(w->nlh, WGPEER_A_PUBLIC_KEY, KEY_SIZE, public);
	mnl_attr_put_u32(w->nlh, WGPEER_A_FLAGS, flags);
	return peer;
}

static void put_allowed(struct nlmsghdr *nlh, const struct in6_addr *addr)
{
	struct nlattr *list = mnl_attr_nest_start(nlh, WGPEER_A_ALLOWEDIPS);
	struct nlattr *allowed = mnl_attr_nest_start(nlh, 0);

	mnl_attr_put_u16(nlh, WGALLOWEDIP_A_FAMILY, AF_INET6);
	mnl_attr_put(nlh, WGALLOWEDIP_A_IPADDR, sizeof(*addr), addr);
	mnl_attr_put_u8(nlh, WGALLOWEDIP_A_CIDR_MASK, ALL_BITS);
	mnl_attr_nest_end(nlh, allowed);
	mnl_attr_nest_end(nlh, list);
}

static void put_no_keepalive(struct wg *w, const __u8 public[KEY_SIZE])
{
	struct nlattr *peer = begin_peer(w, public, 0);

	if (!peer)
		return;
	mnl_attr_put_u16(w->nlh, WGPEER_A_PERSISTENT_KEEPALIVE_INTERVAL, 0);
	mnl_attr_nest_end(w->nlh, peer);
}

void wg_put_peer(struct wg *w, const struct wg_peer *p)
{
	struct nlattr *peer = begin_peer(w, p->public, WGPEER_F_REPLACE_ALLOWEDIPS);

	if (!peer)
		return;
	mnl_attr_put(w->nlh, WGPEER_A_PRESHARED_KEY, KEY_SIZE, p->preshared);
	if (p->endpoint.len)
		mnl_attr_put(w->nlh, WGPEER_A_ENDPOINT, p->endpoint.len, &p->endpoint.any);
	mnl_attr_put_u16(w->nlh, WGPEER_A_PERSISTENT_KEEPALIVE_INTERVAL, p->initiate);
	if (!IN6_IS_ADDR_UNSPECIFIED(&p->addr))
		put_allowed(w->nlh, &p->addr);
	mnl_attr_nest_end(w->nlh, peer);
	/* Enabling keepalives makes the kernel send one. Disable them again afterwards. */
	if (p->initiate)
		put_no_keepalive(w, p->public);
}

void wg_put_removal(struct wg *w, const __u8 public[KEY_SIZE])
{
	struct nlattr *peer = begin_peer(w, public, WGPEER_F_REMOVE_ME);

	if (peer)
		mnl_attr_nest_end(w->nlh, peer);
}

int wg_change(struct wg *w, const __u8 *private)
{
	struct nlmsghdr *nlh;
	bool is_full = w->is_full;
	int error;

	if (private)
		begin_change(w);
	nlh = w->nlh;
	if (!nlh)
		return 0;
	w->nlh = NULL;
	w->is_full = false;
	mnl_attr_nest_end(nlh, w->peers);
	if (private)
		mnl_attr_put(nlh, WGDEVICE_A_PRIVATE_KEY, KEY_SIZE, private);
	error = netlink_call(&w->sock, nlh, NULL, NULL);
	return error ? error : is_full;
}
