// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Relays: the byte streams of single clients between a gateway and a sidecar
 *
 * All relays between two ringapps share one channel, the trunk. Each relay has its own window of
 * credit, so a receiver always takes what arrives, and a slow client does not delay the others.
 */
#include "relay.h"

#define WINDOW		(256 << 10)
#define CREDIT_MIN	(WINDOW / 4)

static void send_frame(struct relay *r, enum frame_type type, __u32 value)
{
	trunk_send(r->trunk, (struct frame){ .relay = r->id, .type = type, .value = value });
}

static void detach(struct relay *r)
{
	struct trunk *t = g_steal_pointer(&r->trunk);

	if (g_steal_pointer(&r->blocked.data))
		g_queue_unlink(&t->blocked, &r->blocked);
	g_tree_remove(t->relays, &r->id);
	t->used = now();
}

void relay_attach(struct relay *r, const struct relay_ops *ops, struct trunk *t, __u64 id)
{
	struct relay *twin = g_tree_lookup(t->relays, &id);

	/* Reset an existing relay with this ID. Only a faulty sidecar uses an ID twice. */
	if (twin) {
		relay_close(twin);
		twin->ops->reset(twin, "the other ringapp violated the protocol");
	}
	*r = (struct relay){
		.ops = ops, .trunk = t, .id = id, .credit = WINDOW, .allowed = WINDOW,
	};
	g_tree_insert(t->relays, &r->id, r);
	if (!t->hub->attach)
		send_frame(r, FRAME_ATTACH, 0);
}

size_t relay_room(struct relay *r)
{
	if (!r->trunk || r->sent_end)
		return 0;
	if (!trunk_is_full(r->trunk))
		return r->credit;
	if (!r->blocked.data) {
		r->blocked.data = r;
		g_queue_push_tail_link(&r->trunk->blocked, &r->blocked);
	}
	return 0;
}

void relay_send(struct relay *r, const char *data, size_t len)
{
	r->credit -= len;
	if (len)
		trunk_send(r->trunk, (struct frame){ r->id, FRAME_DATA, len, data });
}

void relay_signal(struct relay *r, enum frame_type type, const void *data, size_t len)
{
	if (r->trunk)
		trunk_send(r->trunk, (struct frame){ r->id, type, len, data });
}

void relay_end(struct relay *r)
{
	if (!r->trunk || r->sent_end)
		return;
	r->sent_end = true;
	send_frame(r, FRAME_END, 0);
	if (r->got_end)
		detach(r);
}

void relay_consume(struct relay *r, size_t len)
{
	r->consumed += len;
	if (!r->trunk || r->got_end || r->consumed < CREDIT_MIN)
		return;
	send_frame(r, FRAME_CREDIT, r->consumed);
	r->allowed += r->consumed;
	r->consumed = 0;
}

void relay_close(struct relay *r)
{
	if (!r->trunk)
		return;
	send_frame(r, FRAME_RESET, 0);
	detach(r);
}

static bool take_data(struct relay *r, const struct frame *f)
{
	if (r->got_end || f->value > r->allowed)
		return false;
	r->allowed -= f->value;
	r->ops->data(r, f->data, f->value);
	return true;
}

static bool take_credit(struct relay *r, __u32 bytes)
{
	if (bytes > WINDOW - r->credit)
		return false;
	r->credit += bytes;
	r->ops->changed(r);
	return true;
}

static bool take_frame(struct relay *r, const struct frame *f)
{
	switch (f->type) {
	case FRAME_DATA:
		return take_data(r, f);
	case FRAME_CREDIT:
		return take_credit(r, f->value);
	case FRAME_END:
		r->got_end = true;
		if (r->sent_end)
			detach(r);
		r->ops->changed(r);
		return true;
	case FRAME_RESET:
		detach(r);
		r->ops->reset(r, NULL);
		return true;
	case FRAME_BYPASS:
	case FRAME_SWITCH:
	case FRAME_RESUME:
	case FRAME_BROKEN:
		if (r->ops->bypass)
			r->ops->bypass(r, f);
		return r->ops->bypass;
	default:
		return false;
	}
}

/* Ignores most frames for unknown relays, which may still arrive after this end's reset. */
static bool on_frame(struct trunk *t, const struct frame *f)
{
	struct relay *r = g_tree_lookup(t->relays, &f->relay);

	if (r)
		return take_frame(r, f);
	if (f->type == FRAME_ATTACH && !(t->hub->attach && t->hub->attach(t, f->relay)))
		trunk_send(t, (struct frame){ .relay = f->relay, .type = FRAME_RESET });
	return true;
}

/* Lets the blocked relays send in turn. One that fills the trunk again goes to the queue's end. */
static void on_room(struct trunk *t)
{
	struct relay *r;

	while (t->blocked.length && !trunk_is_full(t)) {
		r = g_steal_pointer(&g_queue_pop_head_link(&t->blocked)->data);
		r->ops->changed(r);
	}
}

static void on_failed(struct trunk *t, const char *reason)
{
	GTreeNode *node;
	struct relay *r;

	while ((node = g_tree_node_first(t->relays))) {
		r = g_tree_node_value(node);
		detach(r);
		r->ops->reset(r, reason);
	}
}

const struct trunk_ops relay_trunk_ops = {
	.frame = on_frame, .room = on_room, .failed = on_failed,
};
