// SPDX-License-Identifier: GPL-2.0-only
/* The connections of a host's direct links: the counterpart of kmod/net/direct_*.c. */
#include "sim.h"

static void schedule(void *host)
{
	struct host *h = host;

	host_wake(h, h->w->now);
}

void direct_boot(struct host *h)
{
	/* The small queue holds three records, so senders wait for acknowledgements. */
	dmring_mesh_init(&h->direct.mesh, &h->core, &h->calls.x, schedule,
			 h->w->o.seed & 16 ? SIM_QUEUE / 8 : SIM_QUEUE);
}

static bool is_current(const struct direct_link *l)
{
	return !l->hs.peer || l->hs.peer->link == l;
}

static void close_link(struct host *h, struct direct_link *l)
{
	if (l->sending)
		dmring_mesh_sent(&h->direct.mesh, l->hs.peer);
	if (l->end.conn)
		net_close(h->w, &l->end);
	l->end.conn = NULL;
	l->used = false;
}

void direct_close_all(struct host *h)
{
	u32 i;

	for (i = 0; i < h->direct.links; i++) {
		h->direct.link[i].sending = false;
		if (h->direct.link[i].used)
			close_link(h, &h->direct.link[i]);
	}
	h->direct.links = 0;
}

void direct_free(struct host *h)
{
	u32 i;

	for (i = 0; i < SIM_DIRECT; i++) {
		free(h->direct.link[i].in);
		free(h->direct.link[i].copies);
	}
	for (i = 0; i < SIM_HOSTS; i++)
		free(h->direct.queue[i]);
}

void direct_cut(struct host *h)
{
	u32 i;

	for (i = 0; i < h->direct.links; i++) {
		struct conn *c = h->direct.link[i].end.conn;

		if (!c || c->cut || below(h->w, 2))
			continue;
		sim_trace(h->w, "the direct link between hosts %u and %u breaks", c->host[0] + 1,
			  c->host[1] + 1);
		net_cut(h->w, c);
	}
}

/*
 * Opening
 */

static struct direct_link *new_link(struct host *h)
{
	struct direct_link *l;

	for (l = h->direct.link; l < h->direct.link + SIM_DIRECT; l++) {
		if (l->used)
			continue;

		l->in = l->in ?: malloc(DMRING_EXPRESS_MAX);
		l->copies = l->copies ?: malloc(DMRING_EXPRESS_MAX);
		h->direct.links = max_t(u32, h->direct.links, l - h->direct.link + 1);

		l->hs = (struct dmring_handshake){ .link = l };
		put_unaligned_le64(any_number(h->w), l->hs.auth.seed.nonce);
		l->used = true;
		l->up = false;
		l->sending = false;
		l->got = 0;
		l->sent = 0;
		return l;
	}
	return NULL;
}

/* Returns 0 or an error. An attempt that is blocked is never answered. */
static int connect_to(struct host *h, struct dmring_mesh_peer *peer)
{
	struct world *w = h->w;
	struct host *other = &w->host[peer->node - 1];
	struct direct_link *l = new_link(h), *accepted;

	if (!l)
		return -ENOMEM;
	l->hs.peer = peer;
	peer->link = l;
	if (blocked(w, h->no, other->no) || blocked(w, other->no, h->no))
		return 0;
	accepted = other->up ? new_link(other) : NULL;
	if (!accepted)
		return -ECONNREFUSED;
	net_open(w, &l->end, &accepted->end, h->no, other->no);
	dmring_mesh_connected(&h->direct.mesh, &l->hs);
	if (memcmp(l->hs.out, DMRING_WIRE_DIRECT, DMRING_WIRE_HDR))
		sim_fail(w, "a direct link does not introduce itself", h->no + 1, "");
	l->sent = DMRING_WIRE_HDR;
	host_wake(h, w->now);
	return 0;
}

/*
 * Receiving
 */

/* Returns the length of the whole frame in l->in, 0 if it is incomplete, or an error. */
static int read_frame(struct host *h, struct direct_link *l, char *why)
{
	int want = DMRING_WIRE_HDR, n;

	for (;;) {
		if (l->got >= DMRING_WIRE_HDR)
			want = l->up ? dmring_channel_frame_len(l->in, why) :
				       dmring_handshake_frame_len(l->in, why);
		if (want < 0 || (int)l->got == want)
			return want;
		n = net_read(h->w, &l->end, l->in + l->got, want - l->got);
		if (n <= 0)
			return n ? -ECONNRESET : 0;
		l->got += n;
	}
}

static int take_record(struct host *h, struct direct_link *l, u32 len, char *why)
{
	struct dmring_mesh *m = &h->direct.mesh;
	struct dmring_channel_frame f;
	int ret = dmring_mesh_decode(m, l->hs.peer, l->in, len, &f, why);

	if (dmring_mesh_probe_is_back(l->hs.peer))
		dmring_mesh_adjust(m, l->hs.peer, h->w->now);
	if (ret || f.type == DMRING_CHANNEL_ACK)
		return ret;
	host_deliver(h);
	ret = dmring_mesh_receive(m, l->hs.peer, &f, why);
	if (ret > 0)
		calls_arrived(h, &f.p, l->in + f.head);
	h->w->direct += ret > 0;
	return min(ret, 0);
}

static int take_copies(struct host *h, struct direct_link *l, u32 len, char *why)
{
	struct dmring_express_frame f;
	int ret = dmring_express_open(&h->direct.mesh, l->hs.peer, l->in, len, &f, why);

	if (ret)
		return ret;

	while ((ret = dmring_express_next(&h->direct.mesh, &f, why)) > 0) {
		host_store(h, &f.rx, f.payload);
		h->w->copies++;
	}

	host_deliver(h);
	gaps_confirm(h);
	causes_check_stable(h);
	host_wake(h, h->w->now);
	return ret;
}

/* Any round trip is safe, and a long one lets the window grow. Release 1.4 has a fixed window. */
static void report_round_trip(const struct host *h, struct dmring_mesh_peer *peer)
{
	if (h->core.cfg.newest > DMRING_WIRE_OLDEST)
		dmring_mesh_set_round_trip(peer, (1 + h->w->o.seed / 32 % 64) * MS);
}

static int take_greeting(struct host *h, struct direct_link *l, u32 len, char *why)
{
	int ret = dmring_mesh_handshake(&h->direct.mesh, &l->hs, h->w->now, l->in, len, why);

	l->sent = 0;
	l->up = ret > 0;
	if (ret > 0 && h->core.auth.keys && l->hs.auth.step != DMRING_AUTH_DONE)
		sim_fail(h->w, "a direct link is not authenticated", h->no + 1, "");
	if (ret > 0)
		report_round_trip(h, l->hs.peer);
	if (ret > 0)
		sim_trace(h->w, "host %u: direct link with host %u is up", h->no + 1,
			  l->hs.peer->node);
	return min(ret, 0);
}

static int receive(struct host *h, struct direct_link *l, char *why)
{
	int ret = 0, len = 0;

	while (!ret && (l->up || l->sent == l->hs.out_len) && (len = read_frame(h, l, why)) > 0) {
		l->got = 0;
		if (!l->up)
			ret = take_greeting(h, l, len, why);
		else if (l->in[4] == DMRING_CHANNEL_EXPRESS)
			ret = take_copies(h, l, len, why);
		else
			ret = take_record(h, l, len, why);
	}
	return ret ?: min(len, 0);
}

/*
 * Sending
 */

/* Write @len bytes, of which *@done are written. Returns 1 if all are, 0 if not, or an error. */
static int write_all(struct host *h, struct direct_link *l, const u8 *buf, u32 len, u32 *done)
{
	int n = 1;

	while (*done < len && n > 0) {
		n = net_write(h->w, &l->end, buf + *done, len - *done);
		*done += max(n, 0);
		/* A full socket: the rest of the queue must stay in place meanwhile. */
		if (n > 0 && *done < len && !h->w->o.counts_hops && !below(h->w, 4))
			n = 0;
	}
	if (!n)
		host_wake(h, h->w->now + 1 + below(h->w, 4 * MS));
	return n < 0 ? -ECONNRESET : *done == len;
}

static int send_output(struct host *h, struct direct_link *l)
{
	int ret = write_all(h, l, l->hs.out, l->hs.out_len, &l->sent);

	if (ret > 0 && l->sending)
		ret = write_all(h, l, l->out.ack, l->out.ack_len, &l->done[0]);
	if (ret > 0 && l->sending)
		ret = write_all(h, l, l->out.data[0], l->out.len[0], &l->done[1]);
	if (ret > 0 && l->sending)
		ret = write_all(h, l, l->out.data[1], l->out.len[1], &l->done[2]);
	if (ret > 0 && l->sending)
		ret = write_all(h, l, l->copies, l->copies_len, &l->done[3]);
	if (ret > 0 && l->sending) {
		l->sending = false;
		dmring_mesh_sent(&h->direct.mesh, l->hs.peer);
	}
	return min(ret, 0);
}

static u32 copy_record(void *host, u64 no, u8 *buf)
{
	return mock_log_frame(&((struct host *)host)->log, no, buf);
}

/* Take output only as the core announces it, so that a lost flag stalls the link. */
static void gather(struct host *h)
{
	struct dmring_mesh_peer *peer;

	while ((peer = dmring_mesh_next_output(&h->direct.mesh))) {
		struct direct_link *l = peer->link;

		dmring_mesh_gather(&h->direct.mesh, peer, &l->out);
		l->copies_len = dmring_express_put(&h->direct.mesh, peer, copy_record, l->copies);
		memset(l->done, 0, sizeof(l->done));
		l->sending = true;
		if (send_output(h, l))
			host_wake(h, h->w->now);
	}
}

/*
 * A pass
 */

static void fail(struct host *h, struct direct_link *l, int err, const char *why)
{
	u8 buf[DMRING_WIRE_REFUSE_MAX];
	u32 done = 0;

	if (err == -EPROTO)
		sim_fail(h->w, "protocol error on a direct link", h->no + 1, why);
	sim_trace(h->w, "host %u: direct link with host %u ends: %d %s", h->no + 1,
		  l->hs.peer ? l->hs.peer->node : 0, err, why);
	if (!l->hs.peer && why[0])
		write_all(h, l, buf, dmring_wire_put_refuse(buf, err, why), &done);
	if (l->hs.peer)
		dmring_mesh_down(&h->direct.mesh, l->hs.peer, h->w->now, err);
	close_link(h, l);
}

static void serve(struct host *h, struct direct_link *l)
{
	char why[DMRING_WHY_SIZE] = "";
	int err;

	if (!l->used || !is_current(l) || !l->end.conn)
		return;
	err = send_output(h, l) ?: receive(h, l, why) ?: send_output(h, l);
	if (!err && !l->hs.peer && h->w->now > l->end.since + dmring_core_hello_timeout(&h->core))
		err = -ETIMEDOUT;
	if (err)
		fail(h, l, err, why);
}

/* The old queue is overwritten, so that a later use of it damages a frame. */
static void replace_queue(struct host *h, struct dmring_mesh_peer *peer, bool moves)
{
	struct dmring_mesh *m = &h->direct.mesh;
	u32 old_size = peer->ch.size, size = moves ? peer->window.queue_size : m->queue_size;
	u8 **kept = &h->direct.queue[peer->node - 1], *queue = malloc(size);

	if (moves) {
		peer->needed_from = peer->ch.tail.at;
		explicit_bzero(dmring_mesh_move_queue(m, peer, queue), old_size);
		h->w->grown += size > old_size;
		h->w->shrunk += size < old_size;
	} else {
		dmring_mesh_set_queue(m, peer, queue);
	}

	free(*kept);
	*kept = queue;
}

static void tick(struct host *h, struct dmring_mesh_peer *peer)
{
	struct dmring_mesh *m = &h->direct.mesh;
	struct world *w = h->w;
	enum dmring_mesh_act act;
	int err;

	while ((act = dmring_mesh_tick(m, peer, w->now, NULL))) {
		err = act == DMRING_MESH_CONNECT ? connect_to(h, peer) : 0;
		if (act == DMRING_MESH_ALLOC && !w->quiet && !below(w, 32))
			err = -ENOMEM;
		else if (act == DMRING_MESH_ALLOC)
			replace_queue(h, peer, false);
		else if (act == DMRING_MESH_RESIZE && !w->quiet && !below(w, 8))
			dmring_mesh_keep_queue(m, peer);
		else if (act == DMRING_MESH_RESIZE)
			replace_queue(h, peer, true);
		else if (act == DMRING_MESH_FREE)
			dmring_mesh_set_queue(m, peer, NULL);
		if (err)
			dmring_mesh_down(m, peer, w->now, err);
	}
}

void direct_run(struct host *h)
{
	struct dmring_mesh *m = &h->direct.mesh;
	struct direct_link *l;
	u32 i;

	if (h->w->now < h->frozen)
		return;
	dmring_mesh_check_awaited(m);
	for (l = h->direct.link; l < h->direct.link + h->direct.links; l++)
		serve(h, l);
	for (i = 0; i < m->peers; i++)
		tick(h, &m->peer[i]);
	for (l = h->direct.link; l < h->direct.link + h->direct.links; l++) {
		if (l->used && !is_current(l))
			close_link(h, l);
		else if (l->used)
			host_wake(h, max(net_arrives(h->w, &l->end), h->w->now + 1000));
	}
	dmring_express_poll(m, h->w->now);
	gather(h);
	host_wake(h, dmring_mesh_deadline(m, h->w->now));
}

bool direct_done(const struct host *h)
{
	const struct dmring_mesh *m = &h->direct.mesh;
	u32 i;

	for (i = 0; i < m->peers; i++)
		if (!dmring_channel_is_empty(&m->peer[i].ch))
			return false;
	return true;
}
