// SPDX-License-Identifier: GPL-2.0-only
/*
 * The handshake of a direct link. It authenticates like a link of the ring.
 *
 *	connector                                acceptor
 *	DMRING_WIRE_DIRECT, [AUTH 1]  -------->
 *	                              <--------  [AUTH 2]
 *	[AUTH 3], OPEN                -------->
 *	                              <--------  OPEN or REFUSE
 */
#include "../core-internal.h"
#include "mesh-internal.h"

#define OPEN_SIZE	64U

struct open_frame {
	u32 node;
	u32 view;
	u64 inc;
	u32 dest;
	u32 dead_ms;
	char name[DMRING_NAME_SIZE];
};

static void put_open(const struct dmring_core *c, struct dmring_handshake *h)
{
	u8 *buf = h->out + h->out_len;

	memset(buf, 0, OPEN_SIZE);
	put_unaligned_le32(OPEN_SIZE, buf);
	put_unaligned_le32(DMRING_CHANNEL_OPEN, buf + 4);
	put_unaligned_le32(c->cfg.node, buf + 8);
	put_unaligned_le32(c->view.number, buf + 12);
	put_unaligned_le64(c->cfg.inc, buf + 16);
	put_unaligned_le32(h->peer->node, buf + 24);
	put_unaligned_le32(c->cfg.dead_ms, buf + 28);
	memcpy(buf + 32, c->cfg.name, strnlen(c->cfg.name, DMRING_NAME_SIZE - 1));
	h->out_len += OPEN_SIZE;
}

static void get_open(const u8 *buf, struct open_frame *o)
{
	o->node = get_unaligned_le32(buf + 8);
	o->view = get_unaligned_le32(buf + 12);
	o->inc = get_unaligned_le64(buf + 16);
	o->dest = get_unaligned_le32(buf + 24);
	o->dead_ms = get_unaligned_le32(buf + 28);
	memcpy(o->name, buf + 32, sizeof(o->name));
}

static void put_bytes(struct dmring_handshake *h, const void *data, u32 len)
{
	memcpy(h->out + h->out_len, data, len);
	h->out_len += len;
}

void dmring_mesh_connected(struct dmring_mesh *m, struct dmring_handshake *h)
{
	const struct dmring_core *c = m->core;
	struct dmring_auth_host host = dmring_core_auth_host(c);

	h->peer->state = DMRING_MESH_HANDSHAKE;
	h->out_len = 0;
	put_bytes(h, DMRING_WIRE_DIRECT, DMRING_WIRE_HDR);
	if (!c->auth.keys) {
		put_open(c, h);
		return;
	}
	dmring_auth_start(&h->auth, &host);
	put_bytes(h, h->auth.frame, sizeof(h->auth.frame));
}

int dmring_handshake_frame_len(const u8 *buf, char *why)
{
	u32 len = get_unaligned_le32(buf);

	if (len > DMRING_WIRE_HDR && len <= DMRING_HANDSHAKE_MAX)
		return len;
	return dmring_eproto(why, "frame has an invalid length (%u bytes)", len);
}

static int auth_in(struct dmring_mesh *m, struct dmring_handshake *h, const u8 *buf, u32 len,
		   char *why)
{
	struct dmring_auth_host host = dmring_core_auth_host(m->core);
	int ret;

	if (h->peer && !h->auth.step)
		return dmring_eproto(why, "AUTH in reply to OPEN");
	ret = dmring_auth_receive(&h->auth, &host, buf, len, why);
	if (ret <= 0)
		return ret;
	put_bytes(h, h->auth.frame, sizeof(h->auth.frame));
	if (h->peer)
		put_open(m->core, h);
	return 0;
}

/* Check the authentication first. The other errors would reveal the ring's state to a stranger. */
static int check_open(const struct dmring_mesh *m, const struct dmring_handshake *h,
		      const struct open_frame *o, char *why)
{
	const struct dmring_core *c = m->core;
	u16 index = dmring_view_index(&c->view, o->node);

	if (!dmring_auth_admits(&h->auth, &c->auth, o->node))
		return dmring_why(why, -EACCES,
				  "host %u did not authenticate, which host %u requires", o->node,
				  c->cfg.node);
	if (strncmp(o->name, c->cfg.name, sizeof(o->name)) || o->dest != c->cfg.node ||
	    (h->peer && o->node != h->peer->node))
		return dmring_why(why, -ENXIO, "the address belongs to another ring or host");
	if (!o->inc || !dmring_dead_ok(o->dead_ms) || o->node == c->cfg.node)
		return dmring_eproto(why, "invalid OPEN");
	if (!dmring_mesh_may_link(m) || o->view != c->view.number || index == DMRING_VIEW_NONE)
		return dmring_why(why, -ESTALE, "host %u and host %u are not in the same view yet",
				  o->node, c->cfg.node);
	return dmring_view_check_inc(&c->view, index, o->inc, why);
}

/* If both hosts connect at once, the connection of the lower node ID wins. */
static int accept_open(struct dmring_mesh *m, struct dmring_handshake *h, u64 now, u32 node,
		       char *why)
{
	struct dmring_mesh_peer *peer = dmring_mesh_peer(m, node);

	if (!peer)
		return dmring_why(why, -ENOSPC, "host %u has too many peers", m->core->cfg.node);
	if (now < dmring_mesh_avoid_until(m, peer))
		return dmring_why(why, -ESTALE, "the last direct link of host %u has stalled",
				  m->core->cfg.node);
	if (peer->state == DMRING_MESH_HANDSHAKE && m->core->cfg.node < node)
		return dmring_why(why, -EALREADY, "host %u is connecting too", m->core->cfg.node);
	if (peer->state != DMRING_MESH_UP && peer->ch.sending)
		return dmring_why(why, -EBUSY, "host %u is still sending on the last link",
				  m->core->cfg.node);
	h->peer = peer;
	put_open(m->core, h);
	return 0;
}

static int open_in(struct dmring_mesh *m, struct dmring_handshake *h, u64 now, const u8 *buf,
		   char *why)
{
	struct open_frame o;
	int err;

	get_open(buf, &o);
	err = check_open(m, h, &o, why);
	if (!err && !h->peer)
		err = accept_open(m, h, now, o.node, why);
	if (err)
		return err;
	dmring_mesh_up(m, h->peer, h->link, now, o.dead_ms);
	return 1;
}

int dmring_mesh_handshake(struct dmring_mesh *m, struct dmring_handshake *h, u64 now,
			  const u8 *buf, u32 len, char *why)
{
	u32 type = get_unaligned_le32(buf + 4);
	int err;

	h->out_len = 0;
	if (type == DMRING_FRAME_AUTH)
		return auth_in(m, h, buf, len, why);
	if (type == DMRING_CHANNEL_OPEN && len == OPEN_SIZE)
		return open_in(m, h, now, buf, why);
	if (type == DMRING_FRAME_REFUSE && h->peer)
		return dmring_wire_get_refuse(buf, len, &err, why, why) ?: err;
	return dmring_eproto(why, "unexpected frame of type %u (%u bytes)", buf[4], len);
}
