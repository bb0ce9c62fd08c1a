// SPDX-License-Identifier: GPL-2.0-or-later
/* Netlink requests that read a ring's view and run the three steps of a view change */
#include <linux/genetlink.h>

#include "kernel.h"

#define VIEW(name)	DMRING_A_VIEW_##name
#define HOST(name)	DMRING_A_VIEW_HOST_##name
#define HOST_SIZE	48	/* bytes of attributes for one host */
#define FILL_SIZE	(KERNEL_REQUEST_SIZE + 2 * DMRING_HOSTS_MAX * HOST_SIZE)

/*
 * Replies
 */

/* A host entry of the current view, the next view or a cut */
struct host {
	u32 node;
	u64 inc;
	u64 seq;
	u16 reason;
	bool stays;
};

static struct host parse_host(const struct nlattr *nest)
{
	struct host h = { 0 };
	const struct nlattr *attr;

	mnl_attr_for_each_nested(attr, nest) {
		switch (mnl_attr_get_type(attr)) {
		case HOST(NODE):
			h.node = mnl_attr_get_u32(attr);
			break;
		case HOST(INCARNATION):
			h.inc = mnl_attr_get_u64(attr);
			break;
		case HOST(SEQ):
			h.seq = mnl_attr_get_u64(attr);
			break;
		case HOST(REASON):
			h.reason = mnl_attr_get_u16(attr);
			break;
		case HOST(STAYS):
			h.stays = true;
			break;
		}
	}
	return h;
}

static void parse_record(const struct nlattr *nest, struct dmring_view_record *rec)
{
	const struct nlattr *attr;
	struct host h;

	mnl_attr_for_each_nested(attr, nest) {
		switch (mnl_attr_get_type(attr)) {
		case VIEW(NUMBER):
			rec->number = mnl_attr_get_u32(attr);
			break;
		case VIEW(ATTEMPT):
			rec->attempt = mnl_attr_get_u32(attr);
			break;
		case VIEW(PREV):
			rec->prev = mnl_attr_get_u32(attr);
			break;
		case VIEW(SEQUENCER):
			rec->sequencer = mnl_attr_get_u32(attr);
			break;
		case VIEW(QUORUM):
			rec->quorum = true;
			break;
		case VIEW(ORDERED):
			rec->ordered = mnl_attr_get_u64(attr);
			break;
		case VIEW(BASE):
			rec->base = mnl_attr_get_u64(attr);
			break;
		case VIEW(HOST):
			h = parse_host(attr);
			if (rec->count < DMRING_HOSTS_MAX)
				rec->host[rec->count++] = (struct dmring_next_host){
					.node = h.node, .inc = h.inc, .stays = h.stays };
			break;
		case VIEW(CUT):
			h = parse_host(attr);
			if (rec->cuts < DMRING_HOSTS_MAX)
				rec->cut[rec->cuts++] = (struct dmring_cut){
					.node = h.node, .seq = h.seq, .reason = h.reason };
			break;
		}
	}
}

static void parse_view_host(const struct nlattr *attr, struct kernel_view *v)
{
	struct host h = parse_host(attr);

	if (v->view.count == DMRING_HOSTS_MAX)
		return;
	v->view.node[v->view.count] = h.node;
	v->view.inc[v->view.count] = h.inc;
	v->have[v->view.count++] = h.seq;
}

static void parse_change(const struct nlattr *attr, struct kernel_view *v)
{
	switch (mnl_attr_get_type(attr)) {
	case VIEW(PHASE):
		v->phase = mnl_attr_get_u8(attr);
		break;
	case VIEW(PREPARED):
		v->number = mnl_attr_get_u32(attr);
		break;
	case VIEW(ATTEMPT):
		v->attempt = mnl_attr_get_u32(attr);
		break;
	case VIEW(GAVE_UP):
		v->gave_up = true;
		break;
	case VIEW(COMPLETE):
		v->complete = true;
		break;
	case VIEW(NEXT_INCARNATION):
		v->next_inc = mnl_attr_get_u64(attr);
		break;
	case VIEW(RECORD):
		parse_record(attr, &v->record);
		break;
	case VIEW(INSTALL_WAIT):
		v->install_wait = mnl_attr_get_u32(attr);
		break;
	}
}

static void parse_view(const struct nlattr *attr, struct kernel_view *v)
{
	switch (mnl_attr_get_type(attr)) {
	case VIEW(NUMBER):
		v->view.number = mnl_attr_get_u32(attr);
		break;
	case VIEW(QUORUM):
		v->view.quorum = true;
		break;
	case VIEW(BASE):
		v->view.base = mnl_attr_get_u64(attr);
		break;
	case VIEW(HOST):
		parse_view_host(attr, v);
		break;
	case VIEW(ORDERED):
		v->ordered = mnl_attr_get_u64(attr);
		break;
	case VIEW(INCARNATION):
		v->inc = mnl_attr_get_u64(attr);
		break;
	case VIEW(SEQUENCER):
		v->sequencer = mnl_attr_get_u32(attr);
		break;
	case VIEW(CAPACITY):
		v->capacity = mnl_attr_get_u32(attr);
		break;
	case VIEW(ONE_HOP):
		v->one_hop = true;
		break;
	case VIEW(BLOCKED):
		v->blocked = true;
		break;
	case VIEW(DEPARTED):
		v->departed = true;
		break;
	}
}

static void parse_senders(const struct nlattr *attr, struct kernel_view *v)
{
	switch (mnl_attr_get_type(attr)) {
	case VIEW(DRAINED):
		v->drained = true;
		break;
	case VIEW(UNCONFIRMED):
		v->tracks_senders = true;
		v->unconfirmed = mnl_attr_get_u8(attr);
		break;
	case VIEW(STABLE):
		v->stable = mnl_attr_get_u64(attr);
		break;
	case VIEW(JOBS_DRAINED):
		v->jobs_drained = true;
		break;
	case VIEW(JOBS_RECENT):
		v->jobs_recent = true;
		break;
	case VIEW(JOBS_OWN):
		v->jobs_own = mnl_attr_get_u32(attr);
		break;
	case VIEW(JOBS_HELD):
		v->jobs_held = mnl_attr_get_u32(attr);
		break;
	}
}

static int view_cb(const struct nlmsghdr *nlh, void *data)
{
	const struct nlattr *nest, *attr;

	mnl_attr_for_each(nest, nlh, sizeof(struct genlmsghdr)) {
		mnl_attr_for_each_nested(attr, nest) {
			parse_view(attr, data);
			parse_change(attr, data);
			parse_senders(attr, data);
		}
	}
	return MNL_CB_OK;
}

static bool is_down(u8 link)
{
	return link != DMRING_LINK_NONE && link != DMRING_LINK_UP;
}

static void note_links(const struct kernel_peer *peer, void *view)
{
	struct kernel_view *v = view;

	if (is_down(peer->in))
		v->down[0] = peer->node;
	if (is_down(peer->out))
		v->down[1] = peer->node;
}

int kernel_view_read(struct kernel *k, const char *ring, struct kernel_view *v)
{
	char buf[KERNEL_REQUEST_SIZE];
	struct nlattr *nest = kernel_begin(k, buf, DMRING_CMD_VIEW_GET, DMRING_A_VIEW, ring);

	memset(v, 0, sizeof(*v));
	return kernel_request(k, buf, nest, view_cb, v);
}

int kernel_view_get(struct kernel *k, const char *ring, struct kernel_view *v)
{
	struct kernel_ring r;
	int err = kernel_ring_get(k, ring, &r) ?: kernel_view_read(k, ring, v);

	if (err)
		return err;
	v->view.self = dmring_view_index(&v->view, r.node);
	v->fresh = r.flags & DMRING_RING_COORDINATED && v->view.number == DMRING_VIEW_STATIC;
	/* Ring and view come from separate requests, and the view may have changed in between. */
	v->closed = v->view.count == 1 ||
		    (r.state == DMRING_RING_CLOSED && r.view == v->view.number);
	/* Outside the fill phase, the record belongs to an earlier attempt. */
	if (v->phase != DMRING_PHASE_FILL)
		v->record.number = 0;
	return v->closed ? 0 : kernel_peers(k, ring, note_links, v);
}

/*
 * Steps
 */

static struct nlattr *begin_step(struct kernel *k, void *buf, u8 cmd, const char *ring, u32 number,
				 u32 attempt)
{
	struct nlattr *nest = kernel_begin(k, buf, cmd, DMRING_A_VIEW, ring);

	mnl_attr_put_u32(buf, VIEW(NUMBER), number);
	mnl_attr_put_u32(buf, VIEW(ATTEMPT), attempt);
	return nest;
}

int kernel_view_prepare(struct kernel *k, const char *ring, u32 number, u32 attempt, bool joins)
{
	char buf[KERNEL_REQUEST_SIZE];
	struct nlattr *nest;

	nest = begin_step(k, buf, DMRING_CMD_VIEW_PREPARE, ring, number, attempt);
	if (joins)
		mnl_attr_put((void *)buf, VIEW(JOIN), 0, NULL);
	return kernel_request(k, buf, nest, NULL, NULL);
}

static void put_host(void *buf, const struct dmring_next_host *h)
{
	struct nlattr *nest = mnl_attr_nest_start(buf, VIEW(HOST));

	mnl_attr_put_u32(buf, HOST(NODE), h->node);
	mnl_attr_put_u64(buf, HOST(INCARNATION), h->inc);
	if (h->stays)
		mnl_attr_put(buf, HOST(STAYS), 0, NULL);
	mnl_attr_nest_end(buf, nest);
}

static void put_cut(void *buf, const struct dmring_cut *cut)
{
	struct nlattr *nest = mnl_attr_nest_start(buf, VIEW(CUT));

	mnl_attr_put_u32(buf, HOST(NODE), cut->node);
	mnl_attr_put_u64(buf, HOST(SEQ), cut->seq);
	mnl_attr_put_u16(buf, HOST(REASON), cut->reason);
	mnl_attr_nest_end(buf, nest);
}

int kernel_view_fill(struct kernel *k, const char *ring, const struct dmring_view_record *rec)
{
	char buf[FILL_SIZE];
	struct nlattr *nest;
	int err;
	u16 i;

	nest = begin_step(k, buf, DMRING_CMD_VIEW_FILL, ring, rec->number, rec->attempt);
	mnl_attr_put_u32((void *)buf, VIEW(PREV), rec->prev);
	mnl_attr_put_u32((void *)buf, VIEW(SEQUENCER), rec->sequencer);
	mnl_attr_put_u64((void *)buf, VIEW(ORDERED), rec->ordered);
	mnl_attr_put_u64((void *)buf, VIEW(BASE), rec->base);
	if (rec->quorum)
		mnl_attr_put((void *)buf, VIEW(QUORUM), 0, NULL);
	for (i = 0; i < rec->count; i++)
		put_host(buf, &rec->host[i]);
	for (i = 0; i < rec->cuts; i++)
		put_cut(buf, &rec->cut[i]);
	err = kernel_request(k, buf, nest, NULL, NULL);
	/* Requests can be duplicated. */
	return err == -EALREADY ? 0 : err;
}

int kernel_view_install(struct kernel *k, const char *ring, u32 number, u32 attempt,
			bool all_prepared)
{
	char buf[KERNEL_REQUEST_SIZE];
	struct nlattr *nest;

	nest = begin_step(k, buf, DMRING_CMD_VIEW_INSTALL, ring, number, attempt);
	if (all_prepared)
		mnl_attr_put((void *)buf, VIEW(ALL_PREPARED), 0, NULL);
	return kernel_request(k, buf, nest, NULL, NULL);
}

int kernel_senders_set(struct kernel *k, const char *ring, const struct kernel_senders *s)
{
	char buf[KERNEL_REQUEST_SIZE];
	struct nlattr *nest = kernel_begin(k, buf, DMRING_CMD_SENDERS_SET, DMRING_A_SENDERS, ring);

	mnl_attr_put_u8((void *)buf, DMRING_A_SENDERS_DRAINED, s->drained);
	if (s->sets_jobs)
		mnl_attr_put_u8((void *)buf, DMRING_A_SENDERS_JOBS_DRAINED, s->jobs_drained);
	if (s->notice)
		mnl_attr_put((void *)buf, DMRING_A_SENDERS_NOTICE, 0, NULL);
	if (s->missed)
		mnl_attr_put_u32((void *)buf, DMRING_A_SENDERS_MISSED, s->missed);
	return kernel_request(k, buf, nest, NULL, NULL);
}
