// SPDX-License-Identifier: GPL-2.0-only
/* User-space link driver for the protocol core; see links.h. */
#include <stdlib.h>
#include "links.h"
#include "random.h"

static u64 random_u64(struct links *l)
{
	return next_random(l->rnd);
}

static bool one_in(struct links *l, u32 n)
{
	return random_u64(l) % n == 0;
}

static enum dmring_dir dir_of(const struct links *l, const struct end *e)
{
	return e == &l->out ? DMRING_OUT : DMRING_IN;
}

static bool is_link(const struct links *l, const struct end *e)
{
	return e == &l->in || e == &l->out;
}

/* Prepare to read the next frame. */
static void reset_rx(struct end *e)
{
	e->got = 0;
	e->checked = false;
	e->handled = false;
}

void links_open(struct end *e, struct conn *conn, u8 side, u64 now)
{
	e->conn = conn;
	e->side = side;
	e->since = now;
}

struct end *links_pending(struct links *l)
{
	u32 i;

	for (i = 0; i < LINKS_PENDING; i++)
		if (!l->pend[i].conn)
			return &l->pend[i];
	return NULL;
}

void links_close(struct links *l, struct end *e)
{
	if (e->conn)
		l->ops->close(l, e);
	e->conn = NULL;
	reset_rx(e);
	e->waits = false;
	e->tx_len = 0;
	e->tx_off = 0;
	e->tx_record = false;
	e->follows = false;
	e->hello = false;
	e->auth.step = DMRING_AUTH_UNUSED;
}

static void close_pending(struct links *l)
{
	for (u32 i = 0; i < LINKS_PENDING; i++)
		links_close(l, &l->pend[i]);
}

void links_close_all(struct links *l)
{
	links_close(l, &l->in);
	links_close(l, &l->out);
	close_pending(l);
}

static void end_free(struct end *e)
{
	free(e->body);
	free(e->tx);
	e->body = NULL;
	e->body_size = 0;
	e->tx = NULL;
}

void links_free(struct links *l)
{
	u32 i;

	links_close_all(l);
	end_free(&l->in);
	end_free(&l->out);
	for (i = 0; i < LINKS_PENDING; i++)
		end_free(&l->pend[i]);
}

/*
 * Performing the core's actions
 */

static void make_tx(struct links *l, struct end *e)
{
	if (!e->tx)
		e->tx = malloc(DMRING_WIRE_HEAD_MAX +
			       max(l->ops->record_max, DMRING_WIRE_BURST_MAX));
}

static void refuse(struct links *l, struct end *e, const struct dmring_act *act)
{
	u8 buf[DMRING_WIRE_REFUSE_MAX];
	u32 len = dmring_core_put_refuse(act, buf);

	if (!e->tx_len)
		l->ops->write(l, e, buf, len);
}

/* Nothing else is queued at this point of a handshake. */
static void send_auth(struct links *l, struct end *e)
{
	const struct dmring_auth *auth = e == &l->out ? &l->core->out_auth : &e->auth;

	make_tx(l, e);
	memcpy(e->tx, auth->frame, sizeof(auth->frame));
	e->tx_off = 0;
	e->tx_len = sizeof(auth->frame);
}

/* Make an accepted connection the IN link. The two ends swap their buffers. */
static struct end *adopt(struct links *l, struct end *e)
{
	struct end was;

	links_close(l, &l->in);
	was = l->in;
	l->in = *e;
	*e = was;
	return &l->in;
}

void links_act(struct links *l, struct end *e, const struct dmring_act *act)
{
	l->ops->acts(l, act);
	if (act->what & DMRING_ACT_REPLACE)
		e = adopt(l, e);
	if (act->what & DMRING_ACT_AUTH)
		send_auth(l, e);
	if (act->what & DMRING_ACT_HELLO)
		e->hello = true;
	if (act->what & DMRING_ACT_REFUSE && e->conn)
		refuse(l, e, act);
	if (act->what & (DMRING_ACT_CLOSE | DMRING_ACT_REFUSE))
		links_close(l, e);
	if (act->what & DMRING_ACT_CONNECT)
		l->ops->connect(l);
	if (l->ops->acted)
		l->ops->acted(l);
}

/* Nonces only have to differ. Random numbers would change the schedule of each seed. */
static void make_seed(struct dmring_auth_seed *seed)
{
	static u64 count;

	*seed = (struct dmring_auth_seed){ .bound = true };
	put_unaligned_le64(++count, seed->nonce);
}

void links_connected(struct links *l, u64 now)
{
	struct dmring_auth_seed seed;
	struct dmring_act act;

	make_seed(&seed);
	dmring_core_connected(l->core, now, &seed, &act);
	links_act(l, &l->out, &act);
}

/* The keys of tests are no secrets. */
int crypto_memneq(const void *a, const void *b, size_t size)
{
	return !!memcmp(a, b, size);
}

void links_mac(u8 *out, const u8 *key, const u8 *data, u32 len)
{
	u64 state = 0;
	u32 i;

	for (i = 0; i < DMRING_KEY_SIZE + len; i++) {
		state ^= i < DMRING_KEY_SIZE ? key[i] : data[i - DMRING_KEY_SIZE];
		state = next_random(&state);
	}
	for (i = 0; i < DMRING_KEY_SIZE; i += 8)
		put_unaligned_le64(next_random(&state), out + i);
}

void links_fail(struct links *l, struct end *e, int err)
{
	struct dmring_act act;

	if (is_link(l, e)) {
		dmring_core_down(l->core, dir_of(l, e), *l->now, random_u64(l), err, &act);
		links_act(l, e, &act);
	}
	links_close(l, e);
}

/*
 * Output
 */

/* Pack @count records, from @no on, into one frame. Their own frames provide the payloads. */
static u32 put_burst(struct links *l, u64 no, u32 count, u8 *buf)
{
	static u8 single[DMRING_WIRE_DATA_MAX + DMRING_WIRE_BURST_MAX];
	bool named = l->core->cfg.identify;
	u32 i, head = named ? DMRING_WIRE_DATA_MAX : DMRING_WIRE_DATA;
	struct dmring_data d = {};
	u8 *p = buf + head;

	for (i = 0; i < count; i++) {
		u32 len = l->ops->record(l, no + i, single) - head;

		dmring_wire_get_data(single, head, &d, NULL);
		if (dmring_core_may_have_headers(l->core, no))
			p = dmring_wire_pack_headers(p, len, d.flags);
		else
			p = dmring_wire_pack(p, len);
		memcpy(p, single + head, len);
		p += len;
	}
	dmring_core_put_burst(l->core, no, p - buf - head, named ? &d.ident : NULL, buf);
	return p - buf;
}

/* Encode a frame that starts with record e->tx_no, and leave its last record there. */
static u32 put_records(struct links *l, struct end *e)
{
	u64 no = e->tx_no;
	u32 count = dmring_core_packable(l->core, no);

	if (count < 2)
		return l->ops->record(l, no, e->tx);
	e->tx_no += count - 1;
	return put_burst(l, no, count, e->tx);
}

/* Encode the next frame; returns 0 if none is due. Acks and order sometimes precede data. */
static u32 next_frame(struct links *l, struct end *e)
{
	enum dmring_dir dir = dir_of(l, e);
	struct dmring_core *c = l->core;
	u32 len = 0;

	if (e->hello) {
		e->hello = false;
		return dmring_core_put_hello(c, e->tx);
	}
	if (dmring_core_beat_due(c, dir, *l->now) && !(l->ops->share && l->ops->share(l, dir)))
		return dmring_core_put_beat(c, dir, e->tx);
	if (dir == DMRING_IN || (!e->follows && dmring_core_defers(c, *l->now)))
		return 0;
	if (one_in(l, 3) && e->follows)
		len = dmring_core_acks(c, e->tx);
	if (!len && one_in(l, 3))
		len = dmring_core_put_order(c, e->tx);
	if (!len && dmring_core_next(c, &e->tx_no)) {
		e->tx_record = true;
		return put_records(l, e);
	}
	if (!len)
		len = dmring_core_put_order(c, e->tx);
	if (!len && (e->follows || dmring_core_acks_alone(c, *l->now)))
		len = dmring_core_acks(c, e->tx);
	return len;
}

/* Write one frame, or as much of it as the connection accepts. */
static bool push(struct links *l, struct end *e)
{
	int n;

	make_tx(l, e);
	if (e->tx_off == e->tx_len) {
		e->tx_record = false;
		e->tx_off = 0;
		e->tx_len = next_frame(l, e);
		e->follows = e->tx_len;
	}
	if (!e->tx_len)
		return false;
	n = l->ops->write(l, e, e->tx + e->tx_off, e->tx_len - e->tx_off);
	if (n < 0) {
		links_fail(l, e, -ECONNRESET);
		return false;
	}
	e->tx_off += n;
	if (e->tx_off < e->tx_len)
		return n;
	if (e->tx_record)
		dmring_core_sent(l->core, e->tx_no);
	e->tx_len = 0;
	e->tx_off = 0;
	if (is_link(l, e))
		dmring_core_tx_done(l->core, dir_of(l, e), *l->now);
	return true;
}

/*
 * Input: common header, then head, then body
 */

static void got_header(struct links *l, struct end *e)
{
	struct dmring_act act;

	if (is_link(l, e))
		dmring_core_frame(l->core, dir_of(l, e), *l->now, random_u64(l), e->head,
				  &e->frame, &act);
	else
		dmring_core_hello_hdr(l->core, e->head, &e->frame, &act);
	e->checked = true;
	links_act(l, e, &act);
}

static void got_hello(struct links *l, struct end *e)
{
	struct dmring_act act;
	int err = dmring_core_hello(l->core, *l->now, &e->auth, e->head, e->frame.head, &act);

	e->waits = err == -EAGAIN;
	if (e->waits)
		return;
	reset_rx(e);
	links_act(l, e, &act);
}

static void got_auth(struct links *l, struct end *e)
{
	struct dmring_act act;

	if (!e->auth.step)
		make_seed(&e->auth.seed);
	dmring_core_auth(l->core, *l->now, &e->auth, e->head, e->frame.head, &act);
	reset_rx(e);
	links_act(l, e, &act);
}

static void grow_body(struct end *e, u32 size)
{
	if (e->body && e->body_size >= size)
		return;
	e->body = realloc(e->body, size ?: 1);
	e->body_size = size;
}

static void got_head(struct links *l, struct end *e)
{
	struct dmring_act act;

	e->handled = true;
	e->rx.what = DMRING_RX_NONE;
	dmring_core_head(l->core, dir_of(l, e), *l->now, random_u64(l), &e->frame, e->head,
			 &e->rx, &act);
	grow_body(e, e->frame.body);
	links_act(l, e, &act);
}

static void got_burst(struct links *l, struct end *e)
{
	struct dmring_burst b;
	struct dmring_act act;

	if (dmring_core_unpack(l->core, *l->now, random_u64(l), &e->rx, e->body, &b, &act))
		links_act(l, e, &act);
	else
		l->ops->unpacked(l, e, &b);
}

static void got_frame(struct links *l, struct end *e)
{
	if (e->rx.what == DMRING_RX_DELIVER && !e->rx.data.burst &&
	    dmring_core_is_overtaken(l->core, &e->rx))
		e->rx.what = DMRING_RX_DISCARD;

	if (e->rx.what == DMRING_RX_DELIVER && e->rx.data.burst)
		got_burst(l, e);
	else if (e->rx.what != DMRING_RX_NONE)
		l->ops->came(l, e);
	reset_rx(e);
}

bool links_pull(struct links *l, struct end *e)
{
	u32 want = !e->checked ? DMRING_WIRE_HDR : !e->handled ? e->frame.head : e->frame.len;
	u8 *at = e->handled ? e->body + (e->got - e->frame.head) : e->head + e->got;
	int n = 0;

	if (!is_link(l, e) && e->tx_len)
		return push(l, e);
	if (e->waits) {
		got_hello(l, e);
		return false;
	}
	if (e->got < want)
		n = l->ops->read(l, e, at, want - e->got);
	if (n < 0)
		links_fail(l, e, -ECONNRESET);
	if (n <= 0 && (!e->conn || e->got < want))
		return false;
	e->got += n;
	if (is_link(l, e))
		dmring_core_rx_done(l->core, dir_of(l, e), *l->now);
	if (e->got < want)
		return true;
	if (!e->checked)
		got_header(l, e);
	else if (!is_link(l, e) && e->frame.type == DMRING_FRAME_AUTH)
		got_auth(l, e);
	else if (!is_link(l, e))
		got_hello(l, e);
	else if (!e->handled)
		got_head(l, e);
	else
		got_frame(l, e);
	return e->conn;
}

/*
 * Timers and view changes
 */

static void tick(struct links *l, enum dmring_dir dir, struct end *e)
{
	struct dmring_act act;

	dmring_core_tick(l->core, dir, *l->now, random_u64(l), &act);
	links_act(l, e, &act);
}

u64 links_lease_time(const struct links *l, u64 time)
{
	return l->drift ? time * (100 + l->drift) / 100 : time;
}

u64 links_true_time(const struct links *l, u64 time)
{
	u64 rate = 100 + l->drift;

	return l->drift && time != ~0ULL ? (time * 100 + rate - 1) / rate : time;
}

static void tick_lease(struct links *l)
{
	u64 now = links_lease_time(l, *l->now);

	l->core->lease.clock_offset = now - *l->now;
	l->lease_due = links_true_time(l, dmring_core_lease_tick(l->core, now));
}

void links_tick(struct links *l)
{
	u32 i;

	for (i = 0; i < LINKS_PENDING; i++)
		if (l->pend[i].conn &&
		    *l->now > l->pend[i].since + dmring_core_hello_timeout(l->core))
			links_close(l, &l->pend[i]);
	tick(l, DMRING_IN, &l->in);
	tick(l, DMRING_OUT, &l->out);
	tick_lease(l);
}

static void repeat(bool (*step)(struct links *l, struct end *e), struct links *l, struct end *e,
		   u32 steps)
{
	while (steps-- && e->conn && step(l, e))
		;
}

void links_run(struct links *l, u32 steps)
{
	for (u32 i = 0; i < LINKS_PENDING; i++)
		repeat(links_pull, l, &l->pend[i], steps);
	repeat(links_pull, l, &l->in, steps);
	repeat(links_pull, l, &l->out, steps);
	if (l->ops->take_shared)
		l->ops->take_shared(l);
	links_tick(l);
	repeat(push, l, &l->in, steps);
	repeat(push, l, &l->out, steps);
}

void links_follow(struct links *l)
{
	u32 i;

	tick_lease(l);
	if (l->core->in.state == DMRING_SESSION_IDLE)
		links_close(l, &l->in);
	if (l->core->out.state == DMRING_SESSION_IDLE || l->core->out.state == DMRING_SESSION_WAIT)
		links_close(l, &l->out);
	for (i = 0; i < LINKS_PENDING; i++)
		if (l->pend[i].conn && l->pend[i].waits)
			got_hello(l, &l->pend[i]);
}

void links_set_dead(struct links *l, u32 ms)
{
	if (!dmring_core_set_dead(l->core, ms))
		return;
	links_fail(l, &l->out, -ECONNRESET);
	links_fail(l, &l->in, -ECONNRESET);
	close_pending(l);
}

void links_set_auth(struct links *l, const struct dmring_auth_cfg *auth)
{
	u32 stale = dmring_core_set_auth(l->core, auth);

	if (stale & 1U << DMRING_OUT)
		links_fail(l, &l->out, -ECONNRESET);
	if (stale & 1U << DMRING_IN)
		links_fail(l, &l->in, -ECONNRESET);
	close_pending(l);
}
