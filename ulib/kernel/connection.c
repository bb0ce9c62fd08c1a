// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the member of a connection, on a ring of the module or of dmring-host
 *
 * Memory ordering: see the top of cursor.c.
 */
#include <sys/param.h>

#include "connection.h"
#include "cursor.h"
#include "record.h"
#include "wait.h"

int dmring_member_prepare(struct dmring *member)
{
	dmring_member(member)->s.user->reassembles = 1;
	dmring_member(member)->s.user->takes_headers = 1;
	dmring_member(member)->s.user->has_backlog_room = 1;
	return 0;
}

/* A dead daemon must be noticed before a send, or the outcome of that would be unknown. */
static __attribute((noinline)) void check_host(struct dmring_member *k, __u64 *checked_at)
{
	__u64 tick = clock_ns(CLOCK_MONOTONIC_COARSE);

	if (tick != *checked_at)
		dmring_host_check(k->s.host);
	*checked_at = tick;
}

bool dmring_member_is_attached(struct dmring *member, __u64 *checked_at)
{
	struct dmring_member *k = dmring_member(member);

	if (k->s.host)
		check_host(k, checked_at);
	return dmring_attached(k);
}

/*
 * Reading
 */

static __attribute((noinline)) int take_record(struct dmring_member *k, struct record *to)
{
	struct dmring_record found;
	int ret = dmring_stream_out(k, k->cur.out, &found);

	if (ret)
		return ret;

	to->m = found.m;
	header(k->s.out + (k->cur.out & (k->s.a.out_size - 1)), &to->place.rec);
	to->place.end = found.after.out;
	to->place.is_due = found.due;
	to->place.may_return = false;
	to->deadline = 0;
	if (found.m.type == DMRING_REC_REQUEST) {
		const struct dmring_request *head = (const struct dmring_request *)found.m.data - 1;

		to->deadline = load_relaxed(&head->deadline);
		to->place.may_return = load_relaxed(&head->may_return);
	}
	return 0;
}

int dmring_member_take(struct dmring *member, struct record *to)
{
	struct dmring_member *k = dmring_member(member);

	refresh_out(k);
	return k->cur.out == k->out_tail ? -EAGAIN : take_record(k, to);
}

int dmring_member_remove(struct dmring *member, const struct record *taken)
{
	struct dmring_member *k = dmring_member(member);

	k->cur.out = taken->place.end;
	dmring_stream_consume(member);
	return dmring_attached(k) ? 0 : -ENOTCONN;
}

int dmring_member_read(struct dmring *member, const struct place *before, struct dmring_msg *m)
{
	struct dmring_member *k = dmring_member(member);
	int ret;

	if (!before && has_no_broadcast(k))
		return -EAGAIN;

	k->barrier = before ? &before->rec : NULL;
	if (before)
		k->plain_end = 0;

	ret = dmring_stream_next(member, m, WANT_ALL);
	if (ret && (k->cur.log != k->rel.log || k->cur.topic != k->rel.topic))
		dmring_stream_consume(member);	/* release the skipped records */
	return ret;
}

void dmring_member_find_end(struct dmring *member, struct place *p)
{
	struct dmring_member *k = dmring_member(member);

	dmring_stream_refresh(k);
	p->rec.pos = k->topic_tail << 32 | (__u32)MAX(k->tail, k->awaited_tail);
	p->rec.flags = DMRING_REC_AFTER_TOPIC;
	p->is_due = send_only(k);
}

bool dmring_member_has_request(struct dmring *member, __u32 handle)
{
	struct dmring_member *k = dmring_member(member);
	struct dmring_record found;

	refresh_out(k);
	for (__u64 at = k->cur.out; at != k->out_tail; at = found.after.out) {
		if (dmring_stream_out(k, at, &found))
			return false;
		if (found.m.type == DMRING_REC_REQUEST && found.m.service == handle)
			return true;
	}
	return false;
}

void dmring_member_pause(struct dmring *member, unsigned int kinds, bool is_server)
{
	struct dmring_member *k = dmring_member(member);
	bool is_paused = is_server && kinds & DMRING_PAUSE_REQUESTS;

	/* An eviction would end the services, so ask to be skipped instead. */
	if (is_server && kinds == DMRING_PAUSE_MESSAGES && !send_only(k))
		dmring_set_activity(k, DMRING_DOES_CALL);

	if (is_paused == load_relaxed(&k->s.user->is_paused))
		return;
	store_relaxed(&k->s.user->is_paused, is_paused);
	dmring_slot_ioctl(&k->s, DMRING_IOC_SUBMIT, NULL);
}

/*
 * Waiting
 */

__u64 dmring_member_room(struct dmring *member, size_t len)
{
	__u64 wanted = space_wanted(dmring_member(member), len);

	/* Of several threads' needs, the smallest one counts. */
	return wanted == REPLY_BY_IOCTL ? DMRING_ROOM_REPLY : wanted;
}

bool dmring_member_has_room(struct dmring *member, __u64 need)
{
	struct dmring_member *k = dmring_member(member);

	if (is_read_only(k))
		return true;
	if (need == DMRING_ROOM_REPLY)
		return dmring_member_request_space(k, REPLY_BY_IOCTL) != -EAGAIN;
	if (need > k->s.a.in_size)
		return dmring_member_request_space(k, need) != -EAGAIN;
	return has_space(k, need);
}

/* Concurrent calls thus share their doorbells. The connection notices a dead daemon. */
int dmring_member_submit_shared(struct dmring *member)
{
	struct dmring_member *k = dmring_member(member);

	if (k->in_tail != load_relaxed(&k->submitted) && dmring_member_is_rung(k))
		store_relaxed(&k->submitted, k->in_tail);
	return dmring_member_submit(member);
}

void dmring_member_arm(struct dmring *member, struct sleep *s)
{
	struct dmring_member *k = dmring_member(member);
	bool reads = s->needs.what & NEED_READ && !send_only(k);

	s->tails = k->out_tail + (reads ? k->tail + k->topic_tail : 0);

	/* An eviction would break the calls, so ask to be skipped instead. */
	if (s->has_calls && k->doing == DMRING_DOES_READ)
		dmring_set_activity(k, DMRING_DOES_CALL);

	/* Nothing wakes a sleeper when a late daemon has caught up. */
	if (s->needs.what & NEED_SPACE && s->needs.room == DMRING_ROOM_REPLY)
		s->until = earlier(s->until, deadline_in(REPLY_POLL_MS));

	/* The ring waits for either space or a confirmation. */
	if (s->needs.what & NEED_WRITE)
		store_relaxed(&k->s.user->confirm_at,
			      s->needs.what & NEED_SPACE ? 0 : s->needs.last - k->tally.base);
}

struct spinner {
	const struct dmring_member *k;
	const struct sleep *s;
};

static int has_news(void *arg)
{
	const struct spinner *spinner = arg;
	const struct dmring_slot *slot = &spinner->k->s;
	__u64 tails = load_relaxed(&slot->kernel->out_tail);

	if (spinner->s->needs.what & NEED_READ && !send_only(spinner->k))
		tails += load_relaxed(&slot->group->index_tail) +
			 load_relaxed(&slot->kernel->topic_tail);
	return tails != spinner->s->tails || load_relaxed(spinner->s->is_woken) ? 0 : -EAGAIN;
}

static int spin(struct dmring_member *k, const struct sleep *s)
{
	if (!s->may_spin || s->needs.what & NEED_WRITE || !dmring_host_may_spin(k->s.host))
		return -EAGAIN;
	return dmring_member_submit(&k->r) ?:
	       dmring_host_spin(k->s.host, has_news, &(struct spinner){ k, s });
}

static void describe_sleep(struct dmring_member *k, const struct sleep *s,
			   struct dmring_ioc_enter *e)
{
	e->flags = s->needs.what & NEED_READ ? DMRING_ENTER_READ : DMRING_ENTER_PRIVATE;
	e->flags |= (s->may_spin ? DMRING_ENTER_SPIN : 0) | (s->until ? DMRING_ENTER_UNTIL : 0);
	e->timeout_ns = s->until ? (__s64)s->until : -1;

	if (s->needs.what & NEED_WRITE) {
		e->flags |= DMRING_ENTER_WRITE | (s->is_alone ? DMRING_ENTER_ALONE : 0);
		e->room = room_to_await(k, s->needs.room);
	}
}

int dmring_member_sleep(struct dmring *member, const struct sleep *s)
{
	struct dmring_member *k = dmring_member(member);
	int ret = k->s.host ? spin(k, s) : -EAGAIN;
	__u64 tail = load_relaxed(&k->s.user->in_tail);
	struct dmring_ioc_enter e = { 0 };

	if (ret != -EAGAIN)
		return ret;

	describe_sleep(k, s, &e);
	if (tail != load_relaxed(&k->submitted)) {
		e.flags |= DMRING_ENTER_SUBMIT;
		store_relaxed(&k->submitted, tail);
	}
	return dmring_slot_ioctl(&k->s, DMRING_IOC_ENTER, &e) ? -errno : 0;
}

__u64 dmring_member_undelivered(struct dmring *member)
{
	return load_relaxed(&dmring_member(member)->s.kernel->undelivered);
}

/* If this fails, the member is detached, and that ends the sleep too. */
void dmring_member_kick(struct dmring *member)
{
	struct dmring_ioc_enter e = { .flags = DMRING_ENTER_WAKE };

	dmring_slot_ioctl(&dmring_member(member)->s, DMRING_IOC_ENTER, &e);
}
