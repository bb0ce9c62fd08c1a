// SPDX-License-Identifier: GPL-2.0-only
/* One simulated host: its log, reader and link thread. */
#include "report.h"
#include "sim.h"

/*
 * The log
 */

static u8 pattern(u64 id, u32 i)
{
	return id * 31 + i * 13 + (i >> 8);
}

/*
 * A host that joined starts a new incarnation. Earlier deliveries belong to the old one. @tag is
 * from host_install().
 */
static void view_begins(struct host *h, const struct tag *tag)
{
	struct history *y = &h->w->history;
	const struct dmring_view_record *rec = &y->record[tag->id - 1];
	u64 inc = dmring_view_next_host(rec, h->no + 1)->inc;

	if (y->life[h->life].inc != inc) {
		y->life[h->life].ended = true;
		h->life = history_life(y, h->no + 1, inc);
	}
	if (tag->view)
		gaps_read(h, SEEN_VIEW_GAP, tag->number);
	history_view(y, h->life, rec);
	members_view(h);
}

/* Destination of an RPC unicast, whose header follows the simulator's tag; 0 for all hosts */
static u32 unicast_dest(const u8 *data)
{
	return get_unaligned_le32(data + sizeof(struct tag) + 4);
}

/* Pass a delivered message or unicast to the members. */
static void dispatch(struct host *h, u64 no, const struct tag *tag)
{
	u8 data[4096];
	u32 len;

	lease_check_delivery(h);
	reads_note_delivery(h, tag);
	history_message(&h->w->history, h->life, tag);
	gaps_read(h, tag->unicast == UNICAST_NOTICE ? SEEN_NOTICE : SEEN_MESSAGE, tag->id);
	if (tag->actor)
		calls_message(h, tag);
	if (tag->unicast != UNICAST_CALLS)
		return;
	len = mock_log_read(&h->log, no, data, sizeof(data));
	/* Past its destination a unicast has only its header. */
	if (dmring_retain_entry(&h->core.retain, no)->flags & DMRING_ENTRY_BRIEF)
		return;
	calls_unicast(h, data + sizeof(*tag), len - sizeof(*tag));
}

static u16 flags_of(const struct tag *tag)
{
	if (tag->unicast == UNICAST_TOPIC)
		return DMRING_ENTRY_TOPIC;
	return tag->unicast ? DMRING_ENTRY_UNICAST : 0;
}

/* In some schedules, runs of messages have headers of varying length. */
static u16 headers_of(const struct world *w, const struct tag *tag)
{
	bool is_message = tag->unicast == UNICAST_NONE || tag->unicast == UNICAST_TOPIC;

	if (w->o.seed % 7 != 6 || w->o.shipped || !is_message || !(tag->id & 32))
		return 0;
	return DMRING_HEADERS_FLAGS(tag->id % 4 * DMRING_ALIGN);
}

/* Record a delivery. Members read in this order. */
static void delivered(struct host *h, u64 no, u64 pos)
{
	const struct dmring_entry *e = dmring_retain_entry(&h->core.retain, no);
	struct tag tag;

	if (h->read_at == SIM_NEVER)
		h->read_at = h->w->now + below(h->w, 4 * MS);
	mock_log_read(&h->log, no, &tag, sizeof(tag));
	if ((e->flags & DMRING_ENTRY_UNINDEXED) != flags_of(&tag))
		sim_fail(h->w, "the record's type has changed", h->no + 1, "");
	if (e->origin != DMRING_ORIGIN_EVENT &&
	    mock_log_record(&h->log, no)->headers != headers_of(h->w, &tag))
		sim_fail(h->w, "the length of the headers has changed", h->no + 1, "");
	if (tag.unicast == UNICAST_TOPIC)
		topics_delivered(h, no, &tag);
	/* Unicasts have no index position, but are delivered in order. */
	if (!tag.unicast)
		mock_log_index(&h->log, pos, no);
	if (e->origin != DMRING_ORIGIN_EVENT && h->w->o.messages)
		sim_trace(h->w, "host %u: delivers message %llu of host %u, view %u",
			  h->no + 1, tag.seq, tag.node, tag.view);
	if (e->origin != DMRING_ORIGIN_EVENT)
		dispatch(h, no, &tag);
	else if (tag.id)
		view_begins(h, &tag);
}

void host_deliver(struct host *h)
{
	u64 no;

	if (dmring_core_must_check_stall(&h->core))
		dmring_core_check_stall(&h->core, h->w->now);

	while (dmring_core_index(&h->core, &no))
		delivered(h, no, dmring_core_index_pos(&h->core));
}

static void log_put_with(struct host *h, u64 no, const u8 *data, u32 len, u16 headers)
{
	if (!mock_log_store(&h->log, no, data, len))
		sim_fail(h->w, "the log overflows", h->no + 1, "");
	mock_log_record(&h->log, no)->headers = headers;
	host_deliver(h);
}

void host_log_put(struct host *h, u64 no, const u8 *data, u32 len)
{
	log_put_with(h, no, data, len, 0);
}

/* Store the burst @b, which the core has just added. Its payloads are in @buf. */
static void log_put_burst(struct host *h, const struct dmring_burst *b, const u8 *buf)
{
	u64 no = dmring_core_next_no(&h->core) - b->count;
	u64 pos = dmring_core_index_pos(&h->core) + 1;
	u32 i;

	if (!mock_log_store_burst(&h->log, b, buf))
		sim_fail(h->w, "the log overflows", h->no + 1, "");
	if (dmring_core_index_burst(&h->core, b))
		for (i = 0; i < b->count; i++)
			delivered(h, no + i, pos + i);
	host_deliver(h);
}

/* Some schedules add separate records in bursts, as the module does. The others add each alone. */
static bool has_bursts(const struct world *w)
{
	return w->o.seed & 2 && !w->o.shipped;
}

/*
 * The reader
 */

/* history.c checks whether the message belongs here. */
u64 host_check(struct host *h, u64 no)
{
	const struct dmring_entry *e = dmring_retain_entry(&h->core.retain, no);
	u8 data[4096];
	struct tag tag;
	u32 i, len;

	if (e->origin == DMRING_ORIGIN_EVENT)
		return 0;
	len = mock_log_read(&h->log, no, data, sizeof(data));
	memcpy(&tag, data, sizeof(tag));
	for (i = sizeof(tag); i < len && data[i] == pattern(tag.id, i); i++)
		;
	if (i < len)
		sim_fail(h->w, "message corrupted", h->no + 1, "");
	return tag.id;
}

void host_read_some(struct host *h, u32 n)
{
	u64 no;

	while (n-- && mock_log_next(&h->log, &no))
		host_check(h, no);
	dmring_core_read(&h->core, h->log.cursor);
	dmring_core_advance(&h->core, 1 + below(h->w, 64));
	host_wake(h, h->w->now);
}

void host_read(struct host *h)
{
	bool behind;

	if (h->w->now < h->reader_frozen) {
		h->read_at = h->reader_frozen;
		return;
	}
	behind = topics_read(h);
	host_read_some(h, 1 + below(h->w, 30));
	h->read_at = h->log.cursor == h->core.retain.order.index && !behind ? SIM_NEVER :
		     h->w->now + below(h->w, 4 * MS);
}

/*
 * The link thread
 */

static struct host *host_of(struct links *l)
{
	return l->host;
}

static int end_read(struct links *l, struct end *e, u8 *buf, u32 len)
{
	return net_read(host_of(l)->w, e, buf, len);
}

static int end_write(struct links *l, struct end *e, const u8 *buf, u32 len)
{
	return net_write(host_of(l)->w, e, buf, len);
}

static void end_close(struct links *l, struct end *e)
{
	net_close(host_of(l)->w, e);
}

static void end_connect(struct links *l)
{
	struct host *h = host_of(l);
	struct world *w = h->w;
	u16 to = dmring_core_succ(&h->core) - 1;
	struct host *other = &w->host[to];
	struct end *accepted = links_pending(&other->links);

	if (l->out.conn)
		sim_fail(w, "two connections to the next host", h->no + 1, "");
	/* The connection attempt is either unanswered or refused. */
	if (blocked(w, h->no, to) || blocked(w, to, h->no) || (!other->up && below(w, 2)))
		return;
	if (path_loses_round_trip(w, h->no, to))
		return;
	if (!other->up || !accepted) {
		links_fail(l, &l->out, -ECONNREFUSED);
		return;
	}
	net_open(w, &l->out, accepted, h->no, to);
	links_connected(l, w->now);
	host_wake(other, w->now + w->delay);
}

/* A ring has the newest version that all hosts of its view support. */
static void check_version(const struct host *h)
{
	const struct dmring_view *v = &h->core.view;
	u16 least = DMRING_WIRE_NEWEST;

	for (u16 i = 0; i < v->count; i++) {
		const struct dmring_core_cfg *cfg = &h->w->host[v->node[i] - 1].core.cfg;

		/* That host has started again, perhaps with another release. */
		if (cfg->inc != v->inc[i])
			return;
		least = min(least, cfg->newest);
	}

	if (h->core.sizes.version != least)
		sim_fail(h->w, "the ring has the wrong protocol version", h->no + 1, "");
}

static void check_act(struct links *l, const struct dmring_act *act)
{
	struct host *h = host_of(l);

	if (act->err == -EPROTO || (act->what & DMRING_ACT_DOWN &&
				    act->reason == DMRING_AWAY_PROTOCOL))
		sim_fail(h->w, "protocol error", h->no + 1, act->why);
	if (act->why[0] && act->err != -EAGAIN)
		sim_trace(h->w, "host %u: %s", h->no + 1, act->why);
	if (act->what & DMRING_ACT_CLOSED) {
		sim_trace(h->w, "host %u: view %u is closed", h->no + 1, h->core.view.number);
		check_version(h);
	}
}

static void acted(struct links *l)
{
	host_deliver(host_of(l));
	causes_check_stable(host_of(l));
}

/* The equivalent of dmring_core_unicast() for unicasts that start with a tag */
static void unicast_received(struct host *h, struct dmring_rx *rx, const u8 *data)
{
	u32 dest = unicast_dest(data);

	rx->arrives = dest == h->no + 1U;
	if (rx->data.brief && !dmring_core_may_be_brief(&h->core, rx->origin, dest))
		sim_fail(h->w, "a unicast is brief before its destination", h->no + 1, "");
}

static void receive_burst(struct host *h, struct end *e)
{
	struct dmring_burst b;
	u8 taken[SIM_PIPE];
	const u8 *buf;
	u32 len = net_peek(h->w, e, &buf);

	dmring_burst_init(&b, e->rx.data.type, DMRING_BURST_MAX, SIM_PIPE);
	len = dmring_core_deliver_burst(&h->core, &e->rx, buf, len, &b);
	log_put_burst(h, &b, buf);
	while (len)
		len -= net_read(h->w, e, taken, len);
}

void host_store(struct host *h, struct dmring_rx *rx, const u8 *body)
{
	u8 data[4096];
	struct tag tag;

	/* Poison the bytes that a brief frame omits. */
	memset(data, 0xdb, sizeof(data));
	memcpy(data, body, dmring_data_body(&rx->data));
	memcpy(&tag, data, sizeof(tag));
	if (tag.unicast == UNICAST_CALLS)
		unicast_received(h, rx, data);
	log_put_with(h, dmring_core_deliver(&h->core, rx), data, rx->data.len,
		     rx->data.flags & DMRING_HEADERS_MASK);
}

static void record_received(struct links *l, struct end *e)
{
	struct host *h = host_of(l);

	if (e->rx.what != DMRING_RX_DELIVER)
		return;

	causes_check_arrival(h, e->body);
	host_store(h, &e->rx, e->body);
	if (has_bursts(h->w))
		receive_burst(h, e);
}

static void burst_received(struct links *l, struct end *e, const struct dmring_burst *b)
{
	if (b->count)
		causes_check_arrival(host_of(l), e->body + b->msg[b->count - 1].at);
	log_put_burst(host_of(l), b, e->body);
}

static u32 put_record(struct links *l, u64 no, u8 *buf)
{
	return mock_log_frame(&host_of(l)->log, no, buf);
}

static const struct links_ops links_ops = {
	.record_max = 4096, .read = end_read, .write = end_write, .close = end_close,
	.connect = end_connect, .acts = check_act, .acted = acted, .came = record_received,
	.unpacked = burst_received, .record = put_record, .share = relay_share,
	.take_shared = relay_take,
};

static u64 next_run(const struct host *h)
{
	const struct links *l = &h->links;
	bool out_full = l->out.conn && l->out.tx_len, in_full = l->in.conn && l->in.tx_len;
	u64 at = dmring_core_deadline_full(&h->core, out_full, in_full);
	u32 i;

	at = min(at, l->lease_due);
	at = min(at, relay_due(h));
	at = min(at, net_arrives(h->w, &l->in));
	at = min(at, net_arrives(h->w, &l->out));
	for (i = 0; i < LINKS_PENDING; i++) {
		if (!l->pend[i].conn)
			continue;
		at = min(at, l->pend[i].since + dmring_core_hello_timeout(&h->core) + 1);
		if (!l->pend[i].waits)
			at = min(at, net_arrives(h->w, &l->pend[i]));
	}
	return max(at, h->w->now + 1000);
}

/* What an origin has outstanding or may still send */
static u64 claim(const struct dmring_core *c)
{
	const struct dmring_origin *own = &c->retain.origin[c->view.self];

	return max_t(u64, c->window.limit, own->have_seq ? own->have_cost - c->window.released : 0);
}

/* The sum of the windows must fit the log, whatever loans the hosts have granted. */
static void check_windows(const struct host *h)
{
	const struct dmring_core *c = &h->core;
	u64 sum = 0;
	u16 i;

	for (i = 0; i < c->view.count && c->sizes.final; i++) {
		const struct host *other = &h->w->host[c->view.node[i] - 1];

		if (other->up && other->core.sizes.final &&
		    report_same_view(&c->view, &other->core.view))
			sum += claim(&other->core);
	}
	if (sum > c->sizes.total)
		sim_fail(h->w, "the windows exceed their sum", h->no + 1, "");
}

static void send_notice(struct host *h)
{
	struct tag tag = { .unicast = UNICAST_NOTICE };
	u8 data[sizeof(tag)];
	bool kick;

	if (!dmring_core_notice_due(&h->core) || dmring_core_space(&h->core, sizeof(tag), &kick))
		return;
	host_put(h, &tag, data, sizeof(tag));
	dmring_core_notice_sent(&h->core);
}

void host_run(struct host *h)
{
	struct world *w = h->w;

	h->run_at = SIM_NEVER;
	if (w->now < h->frozen) {
		h->run_at = h->frozen;
		return;
	}
	lease_note_stall(h);
	reads_ask(h);
	dmring_express_poll(&h->direct.mesh, w->now);
	links_run(&h->links, LINKS_ALL);
	if (h->core.stall.is_watched)
		host_wake(h, dmring_core_stall_tick(&h->core, w->now));
	h->ran_at = w->now;
	gaps_confirm(h);
	dmring_core_advance(&h->core, 64);
	send_notice(h);
	if (dmring_core_slow(&h->core) && w->now < h->reader_frozen && h != w->laggard &&
	    !below(w, 4)) {
		/* Apply the slow-reader policy: evict the reader. */
		h->reader_frozen = 0;
		h->log.cursor = h->core.retain.order.index;
		dmring_core_read(&h->core, h->log.cursor);
		topics_skip(h);
	}
	if (is_compared_now(h))
		check_windows(h);
	host_wake(h, next_run(h));
}

/*
 * The pump
 */

bool host_has_space(struct host *h, u32 len)
{
	bool kick;

	send_notice(h);
	if (dmring_core_space(&h->core, len, &kick))
		return false;
	return !dmring_core_admit(&h->core, len, h->w->now, &kick);
}

/* In a quarter of the schedules, one sender has DMRING_CONFIRMS, and sends most messages. */
static u32 next_sender(const struct world *w)
{
	return w->o.seed % 4 == 3 && w->next_id % 16 ? SIM_CONFIRMS : 0;
}

/* Fill @data for the message with sequence number @seq. */
static void compose(struct host *h, struct tag *tag, u32 sender, u64 seq, u8 *data, u32 len)
{
	struct world *w = h->w;
	u32 i;

	if (!h->core.view.quorum)
		sim_fail(w, "accepted without quorum", h->no + 1, "");
	tag->node = h->no + 1;
	tag->inc = h->core.cfg.inc;
	tag->view = h->core.view.number;
	tag->seq = seq;
	tag->id = ++w->next_id;
	memcpy(data, tag, sizeof(*tag));
	for (i = sizeof(*tag); i < len && tag->unicast != UNICAST_CALLS; i++)
		data[i] = pattern(tag->id, i);
	causes_note(h, tag->id);
	gaps_sent(h, tag, sender == SIM_CONFIRMS);
	w->history.life[h->life].sent++;
	w->messages++;
}

u64 host_put(struct host *h, struct tag *tag, u8 *data, u32 len)
{
	u32 sender = next_sender(h->w);
	u16 headers;
	u64 no;

	compose(h, tag, sender, dmring_core_own_seq(&h->core) + 1, data, len);
	headers = headers_of(h->w, tag);
	no = dmring_core_add(&h->core, sender, flags_of(tag) | (headers ? DMRING_ENTRY_HEADERS : 0),
			     len);
	if (sender != SIM_CONFIRMS && h->w->gaps.sent[tag->id].is_message)
		dmring_core_note_unconfirmed(&h->core);
	if (sender == SIM_CONFIRMS || tag->id % 8 == 0)
		dmring_core_await(&h->core, no + 1);
	log_put_with(h, no, data, len, headers);
	host_wake(h, h->w->now);
	return no;
}

/* Send a burst after the single message @first, as far as the window allows. */
static void send_burst(struct host *h, const struct tag *first)
{
	u16 type = first->unicast == UNICAST_TOPIC ? DMRING_REC_TOPIC : DMRING_REC_DATA;
	struct dmring_burst b;
	u8 data[SIM_PIPE];

	dmring_burst_init(&b, type, 1 + below(h->w, 8), sizeof(data));
	dmring_core_limit_burst(&h->core, h->core.view.self, &b);
	while (dmring_burst_add(&b, b.bytes, sizeof(struct tag) + below(h->w, h->w->large))) {
		struct tag tag = { .unicast = first->unicast };

		compose(h, &tag, 0, dmring_core_own_seq(&h->core) + b.count,
			data + b.msg[b.count - 1].at, b.msg[b.count - 1].len);
		b.headers[b.count - 1] = headers_of(h->w, &tag);
		b.has_headers |= b.headers[b.count - 1] != 0;
	}
	dmring_core_add_burst(&h->core, 0, 0, &b);
	if (b.count)
		dmring_core_note_unconfirmed(&h->core);
	log_put_burst(h, &b, data);
}

/*
 * In some schedules a few hosts fill their windows and the others rarely send, so that windows are
 * lent and recalled. The roles change every 64 ms. impaired.c needs idle periods instead.
 */
static bool has_skewed_load(const struct world *w)
{
	return w->o.seed % 5 == 1 && !w->o.impaired;
}

static bool is_busy(const struct host *h)
{
	return has_skewed_load(h->w) && (h->no + h->w->o.seed + h->w->now / (64 * MS)) % 3 == 0;
}

/* Returns the number of messages to send now. */
static u32 plan_sends(struct host *h)
{
	struct world *w = h->w;
	u32 n = 1 + below(w, 4);

	if (is_busy(h)) {
		h->send_at = w->now + 1 + below(w, 2 * MS);
		return 8 * n;
	}
	h->send_at = w->now + 1 + below(w, 16 * MS);
	return has_skewed_load(w) && below(w, 2) ? 0 : n;
}

void host_send(struct host *h)
{
	struct world *w = h->w;
	u32 n = plan_sends(h);
	u8 data[4096];

	if (w->now < h->frozen)
		return;
	while (n--) {
		struct tag tag = { .unicast = below(w, 3) ? UNICAST_NONE : UNICAST_NOTHING };
		u32 len;

		if (!h->next_len)
			h->next_len = sizeof(tag) + below(w, is_busy(h) ? 4000 : w->large);
		len = min(h->next_len, dmring_core_max_msg(&h->core));
		if (!host_has_space(h, len)) {
			host_wake(h, w->now);
			return;
		}
		if (topics_in_use(w) && below(w, 2))
			tag.unicast = UNICAST_TOPIC;
		host_put(h, &tag, data, len);
		h->next_len = 0;
		if (!n && tag.unicast != UNICAST_NOTHING && has_bursts(w))
			send_burst(h, &tag);
	}
	host_wake(h, w->now);
}

void host_event(struct host *h)
{
	static const struct tag nothing;

	if (!dmring_core_event_space(&h->core, sizeof(nothing)))
		host_log_put(h, dmring_core_add_event(&h->core, sizeof(nothing)),
			     (const u8 *)&nothing, sizeof(nothing));
}

/*
 * Boot and crash
 */

static bool has_mixed_versions(const struct world *w)
{
	return (w->o.seed & 12) == 12 && !w->o.counts_hops;
}

/*
 * In a quarter of the schedules, a third of the boots start a kernel of the oldest version. The
 * ring's version then changes in both directions from view to view.
 */
static u16 newest_version(const struct world *w, u16 no, u64 inc)
{
	if (w->host[no].is_old || (has_mixed_versions(w) && inc % 3 == 0))
		return DMRING_WIRE_OLDEST;
	return w->o.version;
}

void host_boot(struct world *w, u16 no)
{
	struct host *h = &w->host[no];
	struct dmring_core_cfg cfg = {
		.name = "ring", .node = no + 1, .inc = any_number(w) | 1, .log = w->o.log,
		.dead_ms = w->o.dead_ms, .network = true, .order = w->o.order,
	};
	char why[DMRING_WHY_SIZE];

	cfg.newest = newest_version(w, no, cfg.inc);
	sim_trace(w, "host %u: boots with protocol version %u", no + 1, cfg.newest);
	h->w = w;
	h->no = no;
	h->up = true;
	h->coordinated = false;
	h->was = 0;
	h->links.ops = &links_ops;
	h->links.host = h;
	h->links.core = &h->core;
	h->links.now = &w->now;
	h->links.rnd = &w->rnd;
	topics_boot(h);
	h->run_at = w->now;
	h->send_at = w->now + below(w, 10 * MS);
	h->read_at = w->now;
	h->frozen = 0;
	h->ran_at = w->now;
	h->reader_frozen = 0;
	h->superseded_at = SIM_NEVER;
	h->next_len = 0;
	h->earlier.seq = 0;
	memset(h->relay, 0, sizeof(h->relay));
	members_boot(h);
	gaps_boot(h);
	reads_boot(h);
	h->life = history_life(&w->history, no + 1, cfg.inc);
	if (mock_log_init(&h->log, &h->core, &cfg, 0, 0, why))
		sim_fail(w, "cannot initialise the core", no + 1, why);
	if (h->owes_notice)
		dmring_core_owe_notice(&h->core);
}

void host_crash(struct world *w, u16 no, bool silent)
{
	struct host *h = &w->host[no];
	u32 i;

	sim_trace(w, "host %u: crashes", no + 1);
	h->up = false;
	h->run_at = SIM_NEVER;
	h->send_at = SIM_NEVER;
	h->read_at = SIM_NEVER;
	w->history.life[h->life].ended = true;
	w->gaps.reader[h->boot].crashed = true;
	h->owes_notice = dmring_core_has_unconfirmed(&h->core);
	members_crash(h);
	reads_crash(h);
	/* A silent crash drops all packets. Otherwise the peers see their connections reset. */
	for (i = 0; i < w->o.hosts && silent; i++) {
		w->blocked[no][i] = w->now + 300 * MS;
		w->blocked[i][no] = w->now + 300 * MS;
		w->muted[no][i] = w->now + 300 * MS;
		w->muted[i][no] = w->now + 300 * MS;
	}
	links_close_all(&h->links);
}
