// SPDX-License-Identifier: GPL-2.0-only
/*
 * Netlink replies about rings, peers and members. State is copied into a snapshot under its locks,
 * and the message is built after the unlock.
 */
#include <linux/in.h>
#include <linux/in6.h>
#include <linux/ktime.h>
#include <linux/pid.h>
#include <linux/slab.h>
#include <net/genetlink.h>
#include <net/sock.h>

#include "config/config.h"
#include "lifetime/lifetime.h"
#include "msg/flow.h"
#include "msg/lag.h"
#include "netlink.h"
#include "rpc/rpc.h"
#include "thread/thread.h"
#include "topic/topics.h"
#include "util/report.h"

int dmring_show_begin(const struct dmring_show *s, u8 cmd, u16 object,
		      struct dmring_show_nest *m)
{
	m->head = genlmsg_put(s->skb, s->portid, s->seq, s->family, s->flags, cmd);
	if (!m->head)
		return -EMSGSIZE;
	m->nest = nla_nest_start(s->skb, object);
	if (m->nest)
		return 0;
	genlmsg_cancel(s->skb, m->head);
	return -EMSGSIZE;
}

int dmring_show_end(const struct dmring_show *s, struct dmring_show_nest *m, int err)
{
	if (err) {
		genlmsg_cancel(s->skb, m->head);
		return -EMSGSIZE;
	}
	nla_nest_end(s->skb, m->nest);
	genlmsg_end(s->skb, m->head);
	return 0;
}

static int put_addr(struct sk_buff *skb, u16 attr, const struct sockaddr_storage *addr)
{
	return nla_put(skb, attr, addr->ss_family == AF_INET ? sizeof(struct sockaddr_in) :
							       sizeof(struct sockaddr_in6), addr);
}

/*
 * Rings
 */

struct ring_snapshot {
	struct dmring_ring_config cfg;
	kuid_t owner;
	u64 stat[DMRING_A_STAT_MAX + 1];
	u64 mem;
	u64 direct_mem;
	u64 incarnation;
	u64 term;
	u64 term_since;
	u32 age_ms;
	u32 members;
	u32 hosts;
	u32 view;
	u32 max_msg;
	u32 held_by;
	u32 proxy;
	u32 proxy_pid;
	u64 terms;
	u64 served;
	u64 takeover_ns;
	u64 takeover_at;
	struct dmring_load carried;
	u8 term_why;
	u8 state;
	u8 auth;
	bool role;
	char why[DMRING_RING_WHY];
};

static u8 ring_state(const struct dmring_ring *ring)
{
	if (ring->cfg.scope == DMRING_SCOPE_MACHINE)
		return DMRING_RING_UP;
	/* A host that is alone in an installed view needs no links. */
	if (ring->core.closed ||
	    (ring->core.gate && ring->core.view.count == 1 && ring->core.retain.order.alone))
		return DMRING_RING_CLOSED;
	return ring->core.gate ? DMRING_RING_BROKEN : DMRING_RING_FORMING;
}

static void copy_role(const struct dmring_ring *ring, struct ring_snapshot *snap)
{
	snap->term = ring->role.term;
	snap->term_why = ring->role.why;
	snap->takeover_ns = ring->role.takeover_ns;
	snap->takeover_at = ring->role.takeover_at;
	snap->role = ring->role.proxy;
	if (!ring->role.proxy)
		return;
	snap->proxy = ring->role.proxy->id;
	snap->proxy_pid = pid_vnr(ring->role.proxy->proc.tgid);
	snap->term_since = ring->role.since;
	snap->terms = ring->role.proxy->election.terms;
	dmring_election_totals(ring->role.proxy, &snap->served, &snap->carried);
}

static void copy_stats(const struct dmring_ring *ring, u64 *stat)
{
	const struct dmring_stats *from = &ring->stats;

	stat[DMRING_A_STAT_MESSAGES] = READ_ONCE(from->messages);
	stat[DMRING_A_STAT_BYTES] = READ_ONCE(from->bytes);
	stat[DMRING_A_STAT_FULL] = READ_ONCE(from->full);
	stat[DMRING_A_STAT_DROPPED] = READ_ONCE(from->dropped);
	stat[DMRING_A_STAT_GAPS] = READ_ONCE(from->gaps);
	stat[DMRING_A_STAT_EVICTED] = READ_ONCE(from->evicted);
	stat[DMRING_A_STAT_LEFT] = READ_ONCE(from->left);
	stat[DMRING_A_STAT_KILLED] = READ_ONCE(from->killed);
	stat[DMRING_A_STAT_REJECTED] = READ_ONCE(from->rejected);
	stat[DMRING_A_STAT_WAKES] = READ_ONCE(from->wakes);
	stat[DMRING_A_STAT_SENT] = READ_ONCE(from->sent);
	stat[DMRING_A_STAT_SENT_BYTES] = READ_ONCE(from->sent_bytes);
	stat[DMRING_A_STAT_RECEIVED] = READ_ONCE(from->received);
	stat[DMRING_A_STAT_RECEIVED_BYTES] = READ_ONCE(from->received_bytes);
	stat[DMRING_A_STAT_DUPLICATES] = READ_ONCE(from->duplicates) + ring->core.retain.duplicates;
	stat[DMRING_A_STAT_LINK_UPS] = READ_ONCE(from->link_ups);
	stat[DMRING_A_STAT_LINK_ERRORS] = READ_ONCE(from->link_errors);
	stat[DMRING_A_STAT_REFUSED] = READ_ONCE(from->refused);
	stat[DMRING_A_STAT_EVENTS_LOST] = READ_ONCE(from->events_lost);
	stat[DMRING_A_STAT_LOG_USED] = ring->core.retain.used;
}

static void copy_lags(struct dmring_ring *ring, u64 *stat)
{
	u64 now = ktime_get_ns();
	struct dmring_member *m;

	list_for_each_entry(m, &ring->members.reading, reader.node) {
		u64 lag_ms = dmring_lag_review(m, now);

		/* A member that is lossy by choice, such as a stopped monitor, delays nobody. */
		if (READ_ONCE(m->slot.user->loss) == DMRING_LOSS_ALWAYS)
			lag_ms = 0;

		stat[DMRING_A_STAT_MAX_LAG_MS] = max(stat[DMRING_A_STAT_MAX_LAG_MS], lag_ms);
		stat[DMRING_A_STAT_BUFFERED] += READ_ONCE(m->slot.user->backlog);
		stat[DMRING_A_STAT_LAGGING] += dmring_lag_is_demoted(m);
	}
}

static void copy_calls(struct dmring_rpc *rpc, u64 *stat)
{
	const struct dmring_exchange *x = &rpc->exchange;

	stat[DMRING_A_STAT_CALLS] = x->begun;
	stat[DMRING_A_STAT_CALLS_REPLIED] = x->replied;
	stat[DMRING_A_STAT_CALLS_FAILED] = x->failed;
	stat[DMRING_A_STAT_CALLS_OPEN] = x->calls.used - x->own_waiting;
	stat[DMRING_A_STAT_SERVED] = x->served;
	stat[DMRING_A_STAT_STALE] = x->stale;
	stat[DMRING_A_STAT_EVENTS_LOST] += x->dropped;
	stat[DMRING_A_STAT_UNDELIVERED] = rpc->drops.total;
	stat[DMRING_A_STAT_UNDELIVERED_RECENT] = dmring_drops_recent(&rpc->drops);
}

static void copy_direct_links(const struct dmring_mesh *mesh, u64 *stat)
{
	const struct dmring_mesh_peer *peer;

	for (peer = mesh->peer; peer < mesh->peer + mesh->peers; peer++)
		if (peer->failed &&
		    (peer->wanted || peer->is_express || peer->state != DMRING_MESH_IDLE))
			stat[DMRING_A_STAT_DIRECT_DOWN]++;
	stat[DMRING_A_STAT_DIRECT_LINKS] = mesh->links;
	stat[DMRING_A_STAT_DIRECT_SENT] = mesh->sent;
	stat[DMRING_A_STAT_DIRECT_RELAYED] = mesh->relayed;
	stat[DMRING_A_STAT_DIRECT_FAILURES] = mesh->failures;
	stat[DMRING_A_STAT_EXPRESS_COPIES] = mesh->express.copies;
}

/* The links of a drained host are down on purpose. */
static void copy_why(struct dmring_ring *ring, struct ring_snapshot *snap)
{
	if (ring->unconfirmed.is_drained)
		strscpy(snap->why, "this host is drained, and accepts no messages until it rejoins",
			sizeof(snap->why));
	else if (ring->links.why[0])
		strscpy(snap->why, ring->links.why, sizeof(snap->why));
	else
		snap->held_by = dmring_flow_describe(ring, snap->why);

	if (ring->drains_jobs && !snap->why[0])
		strscpy(snap->why, "this host is being drained, and accepts no new jobs",
			sizeof(snap->why));
}

static void copy_ring_locked(struct dmring_ring *ring, struct ring_snapshot *snap)
{
	lockdep_assert_held(&ring->lock);
	copy_stats(ring, snap->stat);
	snap->mem = dmring_ring_bytes(ring);
	snap->direct_mem = READ_ONCE(ring->links.direct_bytes);
	snap->incarnation = ring->core.cfg.inc;
	snap->age_ms = min_t(u64, div_u64(ktime_get_ns() - ring->created, NSEC_PER_MSEC), U32_MAX);
	snap->members = ring->members.count;
	snap->hosts = ring->core.view.count;
	snap->view = ring->core.view.number;
	snap->max_msg = dmring_core_max_msg(&ring->core);
	snap->cfg = ring->cfg;
	snap->owner = dmring_ring_owner(ring);
	snap->state = ring_state(ring);
	snap->auth = dmring_auth_mode(&ring->core.auth);
	copy_why(ring, snap);
	copy_role(ring, snap);
	if (ring->rpc)
		copy_calls(ring->rpc, snap->stat);
	if (ring->mesh)
		copy_direct_links(ring->mesh, snap->stat);
}

static bool may_see_stats(const struct dmring_show *s, const struct ring_snapshot *snap)
{
	return s->admin || uid_eq(s->uid, snap->owner);
}

static void copy_ring(const struct dmring_show *s, struct dmring_ring *ring,
		      struct ring_snapshot *snap)
{
	dmring_ring_lock(ring);
	copy_ring_locked(ring, snap);
	if (may_see_stats(s, snap))
		copy_lags(ring, snap->stat);
	dmring_ring_unlock(ring);
}

static int put_stats(struct sk_buff *skb, const struct ring_snapshot *snap)
{
	struct nlattr *nest = nla_nest_start(skb, DMRING_A_RING_STATS);
	int i, err = nest ? 0 : -EMSGSIZE;

	for (i = 1; !err && i <= DMRING_A_STAT_MAX; i++)
		if (i != DMRING_A_STAT_PAD)
			err = nla_put_u64_64bit(skb, i, snap->stat[i], DMRING_A_STAT_PAD);
	if (!err)
		nla_nest_end(skb, nest);
	return err;
}

static int put_ms(struct sk_buff *skb, u16 attr, u64 ns, u16 pad)
{
	return nla_put_u64_64bit(skb, attr, div_u64(ns, NSEC_PER_MSEC), pad);
}

static int put_role(struct sk_buff *skb, const struct ring_snapshot *snap, bool admin)
{
	return nla_put_u32(skb, DMRING_A_PROXY_MEMBER, snap->proxy) ||
	       nla_put_u32(skb, DMRING_A_PROXY_PID, snap->proxy_pid) ||
	       put_ms(skb, DMRING_A_PROXY_SINCE_MS, ktime_get_ns() - snap->term_since,
		      DMRING_A_PROXY_PAD) ||
	       nla_put_u64_64bit(skb, DMRING_A_PROXY_TERMS, snap->terms, DMRING_A_PROXY_PAD) ||
	       put_ms(skb, DMRING_A_PROXY_SERVED_MS, snap->served, DMRING_A_PROXY_PAD) ||
	       (admin &&
		(nla_put_u64_64bit(skb, DMRING_A_PROXY_CARRIED, snap->carried.messages,
				   DMRING_A_PROXY_PAD) ||
		 nla_put_u64_64bit(skb, DMRING_A_PROXY_CARRIED_BYTES, snap->carried.bytes,
				   DMRING_A_PROXY_PAD)));
}

static int put_proxy(const struct dmring_show *s, const struct ring_snapshot *snap)
{
	struct sk_buff *skb = s->skb;
	struct nlattr *nest = nla_nest_start(skb, DMRING_A_RING_PROXY);

	if (!nest ||
	    nla_put_u64_64bit(skb, DMRING_A_PROXY_TERM, snap->term, DMRING_A_PROXY_PAD) ||
	    (snap->term && nla_put_u8(skb, DMRING_A_PROXY_REASON, snap->term_why)) ||
	    nla_put_u64_64bit(skb, DMRING_A_PROXY_TAKEOVER_NS, snap->takeover_ns,
			      DMRING_A_PROXY_PAD) ||
	    nla_put_u64_64bit(skb, DMRING_A_PROXY_TAKEOVER_AT, snap->takeover_at,
			      DMRING_A_PROXY_PAD) ||
	    (snap->role && put_role(skb, snap, s->admin)))
		return -EMSGSIZE;
	nla_nest_end(skb, nest);
	return 0;
}

/* The ring's current options */
static int put_config(const struct dmring_show *s, const struct ring_snapshot *snap)
{
	const struct dmring_ring_config *cfg = &snap->cfg;
	struct user_namespace *ns = sk_user_ns(s->sk);
	struct sk_buff *skb = s->skb;

	return dmring_options_put(skb, cfg) ||
	       nla_put_string(skb, DMRING_A_RING_NAME, cfg->name) ||
	       nla_put_u32(skb, DMRING_A_RING_UID, from_kuid_munged(ns, cfg->uid)) ||
	       nla_put_u32(skb, DMRING_A_RING_GID, from_kgid_munged(ns, cfg->gid)) ||
	       nla_put_u32(skb, DMRING_A_RING_MAX_MSG, snap->max_msg) ||
	       (cfg->conf_path[0] && nla_put_string(skb, DMRING_A_RING_CONF, cfg->conf_path));
}

static int put_network(const struct dmring_show *s, const struct ring_snapshot *snap)
{
	const char *dev = snap->cfg.flags & DMRING_RING_TLS ? DMRING_DEV_TLS : snap->cfg.dev;

	if (snap->cfg.scope != DMRING_SCOPE_NETWORK)
		return 0;
	return put_addr(s->skb, DMRING_A_RING_LISTEN, &snap->cfg.listen) ||
	       nla_put_u8(s->skb, DMRING_A_RING_AUTH, snap->auth) ||
	       (dev[0] && nla_put_string(s->skb, DMRING_A_RING_DEV, dev)) ||
	       nla_put_string(s->skb, DMRING_A_RING_LIKE, snap->cfg.like) ||
	       (snap->cfg.like_dev[0] &&
		nla_put_string(s->skb, DMRING_A_RING_LIKE_DEV, snap->cfg.like_dev)) ||
	       (s->admin && nla_put_u64_64bit(s->skb, DMRING_A_RING_INCARNATION, snap->incarnation,
					      DMRING_A_RING_PAD));
}

/*
 * Only those who may see the statistics get the memory of the direct links. Its growth would show a
 * server that a request came from another host.
 */
static int put_state(const struct dmring_show *s, const struct ring_snapshot *snap)
{
	u64 mem = snap->mem + (may_see_stats(s, snap) ? snap->direct_mem : 0);
	struct sk_buff *skb = s->skb;
	u64 member = DMRING_MEMBER_BYTES +
		     dmring_slot_bytes(DMRING_IN_DEFAULT, DMRING_OUT_DEFAULT);

	return nla_put_u8(skb, DMRING_A_RING_STATE, snap->state) ||
	       nla_put_u32(skb, DMRING_A_RING_AGE_MS, snap->age_ms) ||
	       nla_put_u32(skb, DMRING_A_RING_MEMBERS, snap->members) ||
	       nla_put_u32(skb, DMRING_A_RING_HOSTS, snap->hosts) ||
	       nla_put_u32(skb, DMRING_A_RING_VIEW, snap->view) ||
	       nla_put_u64_64bit(skb, DMRING_A_RING_MEM_RING, mem, DMRING_A_RING_PAD) ||
	       nla_put_u64_64bit(skb, DMRING_A_RING_MEM_MEMBER, member, DMRING_A_RING_PAD);
}

static int put_rejections(struct sk_buff *skb, struct dmring_ring *ring)
{
	const struct dmring_rejections *r = &ring->rejections;
	const u16 pad = DMRING_A_RING_PAD;
	int err = 0;

	dmring_ring_lock(ring);
	if (r->count)
		err = nla_put_u64_64bit(skb, DMRING_A_RING_REJECTIONS, r->count, pad) ||
		      put_ms(skb, DMRING_A_RING_REJECTION_MS, ktime_get_ns() - r->at, pad) ||
		      nla_put_string(skb, DMRING_A_RING_REJECTION_WHY, r->why);
	dmring_ring_unlock(ring);
	return err;
}

/*
 * Append the details that a control ring hides from outsiders: everything that names members or
 * hosts, or counts their messages.
 */
static int put_details(const struct dmring_show *s, const struct ring_snapshot *snap)
{
	return (snap->why[0] && nla_put_string(s->skb, DMRING_A_RING_WHY, snap->why)) ||
	       (snap->held_by && nla_put_u32(s->skb, DMRING_A_RING_HELD_BY, snap->held_by)) ||
	       put_proxy(s, snap) ||
	       (may_see_stats(s, snap) && put_stats(s->skb, snap));
}

int dmring_show_ring(const struct dmring_show *s, struct dmring_ring *ring)
{
	struct ring_snapshot snap = { };
	struct dmring_show_nest m;
	int err = dmring_show_begin(s, DMRING_CMD_RING_GET, DMRING_A_RING, &m);

	if (err)
		return err;
	copy_ring(s, ring, &snap);
	err = put_config(s, &snap) || put_network(s, &snap) || put_state(s, &snap);
	if (!err && !dmring_ring_is_readable(ring, s->sk))
		err = nla_put_flag(s->skb, DMRING_A_RING_UNREADABLE);
	if (!err && dmring_ring_is_hidden(ring, s->sk))
		err = nla_put_flag(s->skb, DMRING_A_RING_HIDDEN);
	else if (!err)
		err = put_details(s, &snap) || put_rejections(s->skb, ring);
	return dmring_show_end(s, &m, err);
}

/*
 * Peers
 */

struct peer_snapshot {
	struct dmring_peer peer;
	struct dmring_link_stats stats;
	u64 incarnation;
	u64 have;
	u64 stable;
	u8 out;
	u8 in;
	char why[DMRING_WHY_SIZE];
};

static u8 link_state(const struct dmring_link_status *link)
{
	static const u8 states[] = {
		[DMRING_SESSION_IDLE] = DMRING_LINK_DOWN,
		[DMRING_SESSION_WAIT] = DMRING_LINK_DOWN,
		[DMRING_SESSION_CONNECTING] = DMRING_LINK_CONNECTING,
		[DMRING_SESSION_HANDSHAKE] = DMRING_LINK_GREETING,
		[DMRING_SESSION_STREAM] = DMRING_LINK_UP,
	};
	u8 state = states[link->state];

	return state == DMRING_LINK_DOWN && link->refused ? DMRING_LINK_REFUSED : state;
}

/*
 * Returns the state of @link, or DMRING_LINK_NONE if it does not connect to this peer (@ours is
 * false). If the link is not up, its error message goes to @snap, unless that has one already.
 */
static u8 copy_link(const struct dmring_link_status *link, bool ours, struct peer_snapshot *snap)
{
	u8 state = ours ? link_state(link) : DMRING_LINK_NONE;

	if (ours && state != DMRING_LINK_UP && !snap->why[0])
		strscpy(snap->why, link->why, sizeof(snap->why));
	return state;
}

static void copy_links_locked(const struct dmring_ring *ring, struct peer_snapshot *snap)
{
	const struct dmring_core *core = &ring->core;
	u16 host = dmring_view_index(&core->view, snap->peer.node);

	lockdep_assert_held(&ring->lock);
	snap->out = copy_link(&ring->links.out, dmring_core_succ(core) == snap->peer.node, snap);
	snap->in = copy_link(&ring->links.in, dmring_core_pred(core) == snap->peer.node, snap);
	if (host == DMRING_VIEW_NONE)
		return;
	snap->incarnation = core->view.inc[host];
	snap->have = core->retain.origin[host].have_seq;
	snap->stable = core->retain.origin[host].stable_seq;
}

/* The peer with the smallest node ID that is at least @from */
static const struct dmring_peer *next_peer(const struct dmring_ring *ring, u64 from)
{
	const struct dmring_peer *best = NULL;
	u32 i;

	lockdep_assert_held(&ring->conf);
	for (i = 0; i < ring->links.peer_count; i++)
		if (ring->links.peers[i].node >= from &&
		    (!best || ring->links.peers[i].node < best->node))
			best = &ring->links.peers[i];
	return best;
}

static bool copy_peer(struct dmring_ring *ring, u64 from, struct peer_snapshot *snap)
{
	const struct dmring_peer *peer;

	memset(snap, 0, sizeof(*snap));
	mutex_lock(&ring->conf);
	peer = next_peer(ring, from);
	if (peer) {
		snap->peer = *peer;
		dmring_thread_link_stats(ring, peer->node, &snap->stats);
		dmring_ring_lock(ring);
		copy_links_locked(ring, snap);
		dmring_ring_unlock(ring);
	}
	mutex_unlock(&ring->conf);
	return peer;
}

static int put_link_stats(const struct dmring_show *s, const struct peer_snapshot *snap)
{
	const struct dmring_link_stats *stats = &snap->stats;

	if (snap->out == DMRING_LINK_NONE && snap->in == DMRING_LINK_NONE)
		return 0;

	if (stats->rtt_us && nla_put_u32(s->skb, DMRING_A_PEER_RTT, stats->rtt_us))
		return -EMSGSIZE;
	if (nla_put_u64_64bit(s->skb, DMRING_A_PEER_RETRANSMITS, stats->retransmits,
			      DMRING_A_PEER_PAD))
		return -EMSGSIZE;
	if (s->admin &&
	    nla_put_u64_64bit(s->skb, DMRING_A_PEER_CARRIED, stats->carried, DMRING_A_PEER_PAD))
		return -EMSGSIZE;
	return nla_put_u64_64bit(s->skb, DMRING_A_PEER_BACKLOG, stats->send_queue,
				 DMRING_A_PEER_PAD);
}

static int put_peer(const struct dmring_show *s, const struct dmring_ring *ring,
		    const struct peer_snapshot *snap)
{
	struct sk_buff *skb = s->skb;

	return nla_put_string(skb, DMRING_A_PEER_RING, ring->cfg.name) ||
	       nla_put_u32(skb, DMRING_A_PEER_NODE, snap->peer.node) ||
	       put_addr(skb, DMRING_A_PEER_ADDR, &snap->peer.addr) ||
	       nla_put_u8(skb, DMRING_A_PEER_OUT, snap->out) ||
	       nla_put_u8(skb, DMRING_A_PEER_IN, snap->in) ||
	       put_link_stats(s, snap) ||
	       (s->admin &&
		(nla_put_u64_64bit(skb, DMRING_A_PEER_INCARNATION, snap->incarnation,
				   DMRING_A_PEER_PAD) ||
		 nla_put_u64_64bit(skb, DMRING_A_PEER_HAVE, snap->have, DMRING_A_PEER_PAD) ||
		 nla_put_u64_64bit(skb, DMRING_A_PEER_STABLE, snap->stable,
				   DMRING_A_PEER_PAD))) ||
	       (snap->peer.from_conf && nla_put_flag(skb, DMRING_A_PEER_CONF)) ||
	       (snap->peer.shared && nla_put_flag(skb, DMRING_A_PEER_SHARED)) ||
	       (snap->why[0] && nla_put_string(skb, DMRING_A_PEER_WHY, snap->why));
}

int dmring_show_peers(const struct dmring_show *s, struct dmring_ring *ring, u64 *next)
{
	struct peer_snapshot snap;
	struct dmring_show_nest m;
	int err;

	while (copy_peer(ring, *next, &snap)) {
		err = dmring_show_begin(s, DMRING_CMD_PEER_GET, DMRING_A_PEER, &m);
		if (!err)
			err = dmring_show_end(s, &m, put_peer(s, ring, &snap));
		if (err)
			return err;
		*next = snap.peer.node + 1ULL;
	}
	return 0;
}

/*
 * Members
 */

/* Room for the names of a member's services; its other attributes need less than 1 KiB. */
#define SERVICE_BYTES	(DMRING_MEMBER_REPLY_MAX - SZ_1K)

struct member_snapshot {
	u64 unread;
	u64 sent;
	u64 dropped;
	u64 gaps;
	u64 rejected;
	u64 mem;
	u64 terms;
	u64 served;
	struct dmring_load carried;
	struct dmring_ballot ballot;
	u32 id;
	u32 pid;
	u32 uid;
	u32 flags;
	u32 calls;
	u32 held;
	u32 offers;
	u32 buffered;
	u32 lag_ms;
	bool is_lossy;
	bool is_lossy_by_choice;
	char comm[16];
	char offer[DMRING_OFFERS_MAX][DMRING_NAME_SIZE];
};

static void copy_reader(struct dmring_member *m, struct member_snapshot *snap)
{
	snap->dropped = m->reader.dropped;
	snap->gaps = m->reader.gaps;
	snap->lag_ms = dmring_lag_review(m, ktime_get_ns());
	snap->is_lossy = dmring_lag_is_lossy(m);
	snap->is_lossy_by_choice = READ_ONCE(m->slot.user->loss) == DMRING_LOSS_ALWAYS;

	snap->buffered = READ_ONCE(m->slot.user->backlog);
	snap->unread = snap->buffered;
	if (dmring_member_reads(m))
		snap->unread += m->ring->log.published - dmring_member_cursor(m);
	if (m->subscriber)
		snap->unread += dmring_topics_unread(m->subscriber);
}

static void copy_member_locked(struct dmring_ring *ring, struct dmring_member *m,
			       struct member_snapshot *snap)
{
	struct dmring_offer *offer;

	lockdep_assert_held(&ring->lock);
	snap->offers = 0;
	snap->id = m->id;
	snap->pid = pid_vnr(m->proc.tgid);
	snap->uid = m->proc.uid;
	snap->flags = m->flags;
	snap->sent = m->send.count;
	snap->rejected = m->send.rejected;
	snap->mem = DMRING_MEMBER_BYTES + m->slot.block.bytes +
		    (dmring_slot_large_in(&m->slot) ? DMRING_LARGE_IN : 0);
	snap->terms = m->election.terms;
	dmring_election_totals(m, &snap->served, &snap->carried);
	dmring_ballot_read(READ_ONCE(*m->election.candidate->ballot), &snap->ballot);
	copy_reader(m, snap);
	if (m->subscriber)
		snap->mem += dmring_topics_wanted_bytes(ring);
	strscpy(snap->comm, m->proc.comm, sizeof(snap->comm));
	snap->calls = m->rpc.party.calls[DMRING_CALL_CLIENT].count;
	snap->held = m->rpc.party.calls[DMRING_CALL_SERVER].count;
	list_for_each_entry(offer, &m->rpc.offers, member_node)
		memcpy(snap->offer[snap->offers++], offer->service->name, DMRING_NAME_SIZE);
}

static bool copy_member(struct dmring_ring *ring, u32 id, struct member_snapshot *snap)
{
	struct dmring_member *m;

	if (!rcu_access_pointer(ring->members.table[id]))
		return false;
	dmring_ring_lock(ring);
	m = dmring_member_at(ring, id);
	if (m)
		copy_member_locked(ring, m, snap);
	dmring_ring_unlock(ring);
	return m;
}

static int put_candidacy(const struct dmring_show *s, const struct member_snapshot *snap)
{
	struct sk_buff *skb = s->skb;

	return nla_put_u32(skb, DMRING_A_MEMBER_WEIGHT, snap->ballot.weight) ||
	       nla_put_u8(skb, DMRING_A_MEMBER_WILLING, snap->ballot.willing) ||
	       nla_put_u64_64bit(skb, DMRING_A_MEMBER_TERMS, snap->terms, DMRING_A_MEMBER_PAD) ||
	       put_ms(skb, DMRING_A_MEMBER_SERVED_MS, snap->served, DMRING_A_MEMBER_PAD) ||
	       (s->admin &&
		(nla_put_u64_64bit(skb, DMRING_A_MEMBER_CARRIED, snap->carried.messages,
				   DMRING_A_MEMBER_PAD) ||
		 nla_put_u64_64bit(skb, DMRING_A_MEMBER_CARRIED_BYTES, snap->carried.bytes,
				   DMRING_A_MEMBER_PAD)));
}

static int put_calls(const struct dmring_show *s, const struct member_snapshot *snap)
{
	u32 i, bytes = 0;

	for (i = 0; i < snap->offers; i++) {
		bytes += nla_total_size(strlen(snap->offer[i]) + 1);
		if (bytes > SERVICE_BYTES)
			break;
		if (nla_put_string(s->skb, DMRING_A_MEMBER_SERVICE, snap->offer[i]))
			return -EMSGSIZE;
	}
	if (i < snap->offers &&
	    nla_put_u32(s->skb, DMRING_A_MEMBER_MORE_SERVICES, snap->offers - i))
		return -EMSGSIZE;

	return s->admin && (nla_put_u32(s->skb, DMRING_A_MEMBER_CALLS, snap->calls) ||
			    nla_put_u32(s->skb, DMRING_A_MEMBER_HELD, snap->held));
}

/*
 * Only administrators see these counters, because they could reveal who sent a message. That holds
 * even for the unread records: a sender with DMRING_ATTACH_NO_ECHO is the one member whose count
 * its message does not raise.
 */
static int put_counters(struct sk_buff *skb, const struct member_snapshot *snap)
{
	return nla_put_u64_64bit(skb, DMRING_A_MEMBER_BACKLOG, snap->unread,
				 DMRING_A_MEMBER_PAD) ||
	       nla_put_u32(skb, DMRING_A_MEMBER_BUFFERED, snap->buffered) ||
	       nla_put_u32(skb, DMRING_A_MEMBER_LAG_MS, snap->lag_ms) ||
	       nla_put_u64_64bit(skb, DMRING_A_MEMBER_GAPS, snap->gaps, DMRING_A_MEMBER_PAD) ||
	       nla_put_u64_64bit(skb, DMRING_A_MEMBER_SENT, snap->sent, DMRING_A_MEMBER_PAD) ||
	       nla_put_u64_64bit(skb, DMRING_A_MEMBER_DROPPED, snap->dropped,
				 DMRING_A_MEMBER_PAD) ||
	       nla_put_u64_64bit(skb, DMRING_A_MEMBER_REJECTED, snap->rejected,
				 DMRING_A_MEMBER_PAD);
}

static int put_member(const struct dmring_show *s, const struct dmring_ring *ring,
		      const struct member_snapshot *snap)
{
	struct sk_buff *skb = s->skb;

	return nla_put_string(skb, DMRING_A_MEMBER_RING, ring->cfg.name) ||
	       nla_put_u32(skb, DMRING_A_MEMBER_ID, snap->id) ||
	       nla_put_u32(skb, DMRING_A_MEMBER_PID, snap->pid) ||
	       nla_put_string(skb, DMRING_A_MEMBER_COMM, snap->comm) ||
	       nla_put_u32(skb, DMRING_A_MEMBER_UID, snap->uid) ||
	       nla_put_u32(skb, DMRING_A_MEMBER_FLAGS, snap->flags) ||
	       nla_put_u8(skb, DMRING_A_MEMBER_LOSSY, snap->is_lossy) ||
	       (snap->is_lossy_by_choice && nla_put_flag(skb, DMRING_A_MEMBER_LOSSY_BY_CHOICE)) ||
	       put_candidacy(s, snap) ||
	       put_calls(s, snap) ||
	       (s->admin && put_counters(skb, snap)) ||
	       nla_put_u64_64bit(skb, DMRING_A_MEMBER_MEM, snap->mem, DMRING_A_MEMBER_PAD);
}

int dmring_show_members(const struct dmring_show *s, struct dmring_ring *ring, u64 *next)
{
	/* The service names make the snapshot too large for the stack. */
	struct member_snapshot *snap = kvmalloc(sizeof(*snap), GFP_KERNEL);
	bool shows_services = dmring_ring_is_readable(ring, s->sk);
	struct dmring_show_nest m;
	int err = 0;

	if (!snap)
		return -ENOMEM;
	for (; *next < ring->cfg.slots; ++*next) {
		if (!copy_member(ring, *next, snap))
			continue;
		if (!shows_services)
			snap->offers = 0;

		err = dmring_show_begin(s, DMRING_CMD_MEMBER_GET, DMRING_A_MEMBER, &m);
		if (!err)
			err = dmring_show_end(s, &m, put_member(s, ring, snap));
		if (err)
			break;
	}
	kvfree(snap);
	return err;
}

/* The dump position has the source in its upper half, and the entry's index in its lower half. */
int dmring_show_by_source(const struct dmring_show *s, struct dmring_ring *ring, u64 *next,
			  dmring_show_entry_fn show_entry)
{
	while (*next >> 32 < __DMRING_RESERVED_BY_MAX) {
		int err = show_entry(s, ring, *next >> 32, (u32)*next);

		if (err == -ENOENT)
			*next |= U32_MAX;
		else if (err)
			return err;
		++*next;
	}
	return 0;
}
