// SPDX-License-Identifier: GPL-2.0-only
/* State machine, timeouts and reconnect back-off of one link. */
#include "session.h"

#define HANDSHAKE_MIN	(1000 * DMRING_NS_PER_MS)

void dmring_session_set_dead(struct dmring_session *s, u32 dead_ms)
{
	s->dead = dead_ms * DMRING_NS_PER_MS;
}

void dmring_session_init(struct dmring_session *s, enum dmring_dir dir, u32 dead_ms)
{
	memset(s, 0, sizeof(*s));
	s->dir = dir;
	dmring_session_set_dead(s, dead_ms);
	s->backoff = DMRING_BACKOFF_MIN;
	dmring_session_set_beat(s, dead_ms, dead_ms);
}

void dmring_session_enter(struct dmring_session *s, enum dmring_session_state state, u64 now)
{
	s->state = state;
	s->since = now;
	s->last_rx = now;
	if (state == DMRING_SESSION_HANDSHAKE)
		s->sharing = (struct dmring_sharing){ 0 };
	if (state != DMRING_SESSION_STREAM)
		return;
	s->refused = false;
	s->backoff = DMRING_BACKOFF_MIN;
}

/* The heartbeats must be frequent enough for the shorter of the two hosts' dead timeouts. */
void dmring_session_set_beat(struct dmring_session *s, u32 own_ms, u32 peer_ms)
{
	s->beat = min(own_ms, peer_ms) * (DMRING_NS_PER_MS / DMRING_BEATS_PER_DEAD);
}

/* Returns a random time between @wait / 2 and @wait, so that hosts do not reconnect in lockstep. */
static u64 jitter(u64 wait, u32 rnd)
{
	u64 half = wait / 2;

	return half + ((half * rnd) >> 32);
}

void dmring_session_down(struct dmring_session *s, u64 now, u32 rnd, int err)
{
	/* An unanswered attempt has been a pause already. */
	u64 since = s->state == DMRING_SESSION_CONNECTING ? s->since : now;

	s->err = err;
	if (s->dir == DMRING_IN) {
		dmring_session_enter(s, DMRING_SESSION_IDLE, now);
		return;
	}
	/* A restarted host or a protocol error does not go away quickly, so retry slowly. */
	if (err == -ESTALE || err == -EPROTO)
		s->backoff = DMRING_BACKOFF_MAX;
	dmring_session_enter(s, DMRING_SESSION_WAIT, now);
	s->retry_at = max(now, since + jitter(s->backoff, rnd));
	s->backoff = min_t(u64, s->backoff * 2, DMRING_BACKOFF_MAX);
}

#define BIT_OF(type)	(1U << DMRING_FRAME_##type)

/* Frame types that may be received, by direction and state */
static const u32 legal[2][DMRING_SESSION_STREAM + 1] = {
	[DMRING_OUT] = {
		[DMRING_SESSION_HANDSHAKE] = BIT_OF(AUTH) | BIT_OF(HELLO) | BIT_OF(REFUSE),
		[DMRING_SESSION_STREAM] = BIT_OF(BEAT) | BIT_OF(BEATS),
	},
	[DMRING_IN] = {
		[DMRING_SESSION_HANDSHAKE] = BIT_OF(BEAT) | BIT_OF(REFUSE),
		[DMRING_SESSION_STREAM] = BIT_OF(DATA) | BIT_OF(ACK) | BIT_OF(BEAT) |
					  BIT_OF(ORDER) | BIT_OF(RECEIPT) | BIT_OF(BEATS),
	},
};

int dmring_session_check_type(const struct dmring_session *s, u8 type, char *why)
{
	if (type < DMRING_FRAME_TYPES && legal[s->dir][s->state] & (1U << type))
		return 0;
	return dmring_eproto(why, "unexpected frame of type %u", type);
}

u64 dmring_session_connect_timeout(const struct dmring_session *s)
{
	return max_t(u64, HANDSHAKE_MIN, s->dead);
}

u64 dmring_session_hello_timeout(const struct dmring_session *s)
{
	return max_t(u64, HANDSHAKE_MIN, 5 * s->dead);
}

u64 dmring_session_deadline(const struct dmring_session *s, bool full)
{
	u64 at = ~0ULL;

	switch (s->state) {
	case DMRING_SESSION_WAIT:
		return s->retry_at;
	case DMRING_SESSION_CONNECTING:
		at = s->since + dmring_session_connect_timeout(s);
		break;
	case DMRING_SESSION_HANDSHAKE:
		at = s->since + dmring_session_hello_timeout(s);
		break;
	case DMRING_SESSION_STREAM:
		at = s->last_rx + s->dead;
		break;
	}
	return !full && dmring_session_beats(s) ? min(at, s->last_tx + s->beat) : at;
}

bool dmring_session_timed_out(const struct dmring_session *s, u64 now)
{
	switch (s->state) {
	case DMRING_SESSION_CONNECTING:
		return now >= s->since + dmring_session_connect_timeout(s);
	case DMRING_SESSION_HANDSHAKE:
		return now >= s->since + dmring_session_hello_timeout(s);
	case DMRING_SESSION_STREAM:
		return now >= s->last_rx + s->dead;
	}
	return false;
}
