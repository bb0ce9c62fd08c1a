// SPDX-License-Identifier: GPL-2.0-only
/*
 * View changes. kmod/core makes the decisions, and the ring's thread performs them here. A view is
 * the numbered list of the ring's hosts. A coordinator, such as ringd, requests each step of a
 * change by netlink: prepare, fill and install.
 *
 * The event of a new view needs log space, and a reader must not block a view change. So if unread
 * events of earlier views fill that space, the readers that are furthest behind are evicted, once
 * the "dead" timeout has passed since the prepare step.
 *
 * Locking: only the ring's thread runs this code. It takes ring->lock where core.h requires it.
 */
#include <linux/ktime.h>

#include "msg/append.h"
#include "msg/flow.h"
#include "msg/pump.h"
#include "neighbours.h"
#include "rpc/rpc.h"
#include "util/report.h"

static int prepare(struct dmring_neighbours *nb, const struct dmring_view_request *req, char *why)
{
	struct dmring_ring *ring = nb->ring;
	int err;

	/* A partly copied message belongs to the ending view, so finish it first. */
	dmring_pump_lock_flushed(ring);
	/*
	 * Note when the view change began. A coordinated ring is created in the prepared phase, so
	 * its first change has no start time yet.
	 */
	if (ring->core.change.phase == DMRING_PHASE_RUN || !nb->stopped_at)
		nb->stopped_at = ktime_get_ns();
	err = dmring_core_prepare(&ring->core, req->number, req->attempt, req->joins,
				  dmring_new_incarnation(), why);
	if (!err)
		nb->rx.what = DMRING_RX_DISCARD;
	if (!err && ring->mesh)
		dmring_mesh_stop(ring->mesh);
	/* End the read lease before a coordinator can see that this host has prepared. */
	dmring_ring_show_read_lease(ring);
	dmring_ring_unlock(ring);
	return err;
}

static int fill(struct dmring_neighbours *nb, const struct dmring_view_request *req, char *why)
{
	int err;

	dmring_ring_lock(nb->ring);
	err = dmring_core_fill(&nb->ring->core, req->rec, ktime_get_ns(), why);
	dmring_ring_unlock(nb->ring);
	return err;
}

/* Reclaim space for the view event. */
static int reclaim_space(struct dmring_neighbours *nb, u32 len, char *why)
{
	struct dmring_ring *ring = nb->ring;
	u64 late = nb->stopped_at + ring->core.cfg.dead_ms * NSEC_PER_MSEC;

	lockdep_assert_held(&ring->lock);
	dmring_flow_reclaim(ring);
	if (!dmring_core_view_space(&ring->core, len))
		return 0;
	if (ktime_get_ns() >= late)
		dmring_flow_evict_past(ring, len);
	if (!dmring_core_view_space(&ring->core, len))
		return 0;
	strscpy(why,
		"cannot install the view yet: local members have unread messages of earlier views; ask again",
		DMRING_WHY_SIZE);
	return -EAGAIN;
}

/* Build the view event for members, with its list of hosts. Returns its length. */
static u32 build_view_event(const struct dmring_core *core, u8 *buf)
{
	const struct dmring_change *ch = &core->change;
	const struct dmring_view_record *rec = &ch->record;
	struct dmring_ev *ev = (struct dmring_ev *)buf;
	struct dmring_ev_host *h = (struct dmring_ev_host *)(ev + 1);
	u16 i;

	*ev = (struct dmring_ev){
		.what = DMRING_EV_VIEW, .arg = rec->number,
		.arg2 = (rec->quorum ? DMRING_VIEW_QUORUM : 0) |
			(ch->joins ? DMRING_VIEW_JOINED : 0) |
			(dmring_core_has_gap(core) ? DMRING_VIEW_GAP : 0),
	};
	for (i = 0; i < rec->count; i++)
		*h++ = (struct dmring_ev_host){
			.node = rec->host[i].node,
			.what = rec->host[i].stays ? DMRING_HOST_STAYED : DMRING_HOST_JOINED,
		};
	for (i = 0; i < rec->cuts; i++)
		if (dmring_view_has_left(rec, rec->cut[i].node))
			*h++ = (struct dmring_ev_host){
				.node = rec->cut[i].node, .what = DMRING_HOST_LEFT,
				.reason = rec->cut[i].reason,
			};
	return (u8 *)h - buf;
}

/* Report the member's unstable messages, which may not have reached all hosts. */
static void report_lost(struct dmring_member *m)
{
	struct dmring_ev ev = {
		.what = DMRING_EV_LOST, .arg = m->send.doubt ?: m->send.stable + 1,
		.arg2 = m->send.count,
	};

	/*
	 * The member's undelivered messages may be lost, so stop waiting for their index positions.
	 * If one is still delivered, append.c knows not to count it again.
	 */
	m->own.due = 0;
	if (m->own.waits)
		dmring_idset_set(&m->ring->active, m->id);
	m->own.waits = false;
	m->send.doubt = 0;
	if (ev.arg > ev.arg2)
		return;
	dmring_member_count_lost(m, ev.arg2 - ev.arg + 1);
	if (!dmring_out_event(m, &ev))
		m->ring->stats.events_lost++;
}

/*
 * Does a majority of the ending view's hosts stay? Then the messages that those hosts hold are the
 * ones that count.
 */
static bool is_majority(const struct dmring_view_record *rec)
{
	return 2 * dmring_view_count_staying(rec) > rec->cuts;
}

/*
 * Update what local members know about the fate of their messages, after a new view is installed.
 * With @lost, they are told which messages may be lost.
 *
 * If the new view has a quorum, all its hosts now hold everything that local members have sent.
 * Without a quorum, nothing is decided until the partitions merge. A minority can be given a quorum
 * anyway. The other hosts may then have dropped the messages that were not stable, so m->send.doubt
 * remembers the first of them.
 */
static void settle_sent_messages(struct dmring_ring *ring, bool lost)
{
	bool doubtful = !is_majority(&ring->core.change.record);
	struct dmring_member *m;

	if (!lost && !ring->core.view.quorum)
		return;
	list_for_each_entry(m, &ring->members.all, node) {
		if (lost)
			report_lost(m);
		else if (doubtful && !m->send.doubt && m->send.stable != m->send.count)
			m->send.doubt = m->send.stable + 1;
		m->send.stable = m->send.count;
		WRITE_ONCE(m->slot.kern->stable, m->send.stable);
	}
}

static void install_locked(struct dmring_neighbours *nb, const u8 *event, u32 len,
			   bool all_prepared)
{
	struct dmring_ring *ring = nb->ring;
	bool lost = dmring_core_is_lossy(&ring->core);

	lockdep_assert_held(&ring->lock);
	dmring_core_exclude_readers(&ring->core, all_prepared);
	dmring_ring_show_read_lease(ring);
	/*
	 * A sender that sees its message confirmed must also see excluded_until. Pairs with the
	 * library's load-acquire of dmring_kernel_page.stable.
	 */
	smp_wmb();

	/*
	 * Raise the generation before appending the view event. A member that has read the event
	 * must see the new generation.
	 */
	if (ring->core.change.joins) {
		WRITE_ONCE(ring->log.group->generation, ring->log.group->generation + 1);
		ring->joined_at = ktime_get_ns();
	}
	if (ring->rpc) {
		dmring_exchange_new_view(&ring->rpc->exchange, &ring->core.change.record,
					 lost);
		dmring_mesh_new_view(ring->mesh);
	}
	dmring_core_plan_notice(&ring->core);
	dmring_deliver_view(ring, event, len);
	if (lost)
		ring->stream.lost_no = ring->stream.view_no;
	settle_sent_messages(ring, lost);
	ring->stream.stable_seen = 0;
	ring->stream.stable_next = ring->core.retain.base;
	dmring_ring_show_view(ring);
}

/*
 * A view can be installed only after the previous view's event is delivered. That delivery ends the
 * calls to the hosts that left, and could not tell those calls from the ones of a later view.
 */
static int check_delivered(const struct dmring_ring *ring, char *why)
{
	if (!ring->rpc || !ring->rpc->exchange.view_due)
		return 0;
	strscpy(why,
		"cannot install the view yet: messages of earlier views await delivery on this host; ask again",
		DMRING_WHY_SIZE);
	return -EAGAIN;
}

/* A host that the view excludes must not read any more when the view delivers its first message. */
static int check_read_leases(struct dmring_ring *ring, bool all_prepared, char *why)
{
	u64 at = dmring_core_may_install_at(&ring->core, all_prepared);

	lockdep_assert_held(&ring->lock);
	if (ktime_get_boottime_ns() >= at)
		return 0;

	ring->links.install_at = at;
	return dmring_why(why, -EAGAIN,
			  "cannot install the view yet: an excluded host may still have a read lease; ask again");
}

/*
 * Tell netlink listeners of the new view: how long the change took, and which hosts left and
 * joined, as far as they fit in the text.
 */
static void notify_view(struct dmring_neighbours *nb, u32 number, u32 len)
{
	const struct dmring_ev_host *h = (void *)nb->event + sizeof(struct dmring_ev);
	char why[DMRING_WHY_SIZE];
	int n = 0;

	for (; (const u8 *)h < nb->event + len; h++)
		if (h->what != DMRING_HOST_STAYED)
			n += scnprintf(why + n, sizeof(why) - n, "%shost %u %s", n ? ", " : "",
				       h->node, h->what == DMRING_HOST_LEFT ? "left" : "joined");
	dmring_ring_notify(nb->ring, &(struct dmring_ntf_info){
		.what = DMRING_NTF_VIEW, .view = number,
		.duration = ktime_get_ns() - nb->stopped_at, .why = n ? why : NULL });
}

static int install(struct dmring_neighbours *nb, const struct dmring_view_request *req, char *why)
{
	struct dmring_ring *ring = nb->ring;
	u8 *event = nb->event;
	u32 len = 0;
	int err;

	dmring_ring_lock(ring);
	ring->links.install_at = 0;
	err = dmring_core_check_install(&ring->core, req->number, req->attempt, why);
	if (!err)
		err = check_read_leases(ring, req->all_prepared, why);
	if (!err)
		err = check_delivered(ring, why);
	if (!err) {
		len = build_view_event(&ring->core, event);
		err = reclaim_space(nb, len, why);
	}
	if (!err)
		install_locked(nb, event, len, req->all_prepared);
	dmring_ring_unlock(ring);
	if (err)
		return err;
	dmring_neighbours_publish_sizes(ring);
	notify_view(nb, req->number, len);
	dmring_ring_kick(ring, DMRING_WORK_PUMP);
	dmring_ring_kick(ring, DMRING_WORK_WAKE);
	return 0;
}

int dmring_views_step(struct dmring_neighbours *nb, const struct dmring_view_request *req,
		      char *why)
{
	int err;

	if (req->step == DMRING_VIEW_PREPARE)
		err = prepare(nb, req, why);
	else if (req->step == DMRING_VIEW_FILL)
		err = fill(nb, req, why);
	else
		err = install(nb, req, why);
	if (!err)
		dmring_neighbours_follow(nb);
	return err;
}
