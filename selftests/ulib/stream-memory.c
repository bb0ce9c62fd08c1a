// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Tests of libdmring's slot protocol against a fake kernel
 *
 *   pump (here, in plain memory) --> log, index, output space --> libdmring
 *                                <-- user page, input space   <--
 *
 * This program replaces the library's slot mapping with ordinary memory. It emulates the kernel's
 * pump as linux/dmring.h specifies, with the policy "slow drop". It needs no module. The tests in
 * ../kmod check that the module follows the same rules.
 */
#include <sched.h>

#include "ulib/kernel/stream.h"
#include "../lib/fixture.h"

#define LOG_SIZE	65536U
#define INDEX_SIZE	1024U
#define SPACE		((unsigned int)sysconf(_SC_PAGESIZE))

static struct dmring_slot *slot;	/* of the last attach */

/* Writable pointers for the pump */
static struct dmring_kernel_page *kp;
static struct dmring_group_page *gp;
static __u8 *log_area, *out_area;
static __u64 *index_area;
static __u64 log_tail, where[INDEX_SIZE];

static void *map_twice(size_t size)
{
	int fd = memfd_create("area", MFD_CLOEXEC);
	__u8 *p = mmap(NULL, 2 * size, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS,
		       -1, 0);

	if (fd < 0 || ftruncate(fd, size))
		exit(2);
	mmap(p, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_FIXED, fd, 0);
	mmap(p + size, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_FIXED,
	     fd, 0);
	close(fd);
	return p;
}

int dmring_slot_open(struct dmring_slot *s, const char *name,
		     const struct dmring_opts *o)
{
	memset(s, 0, sizeof(*s));
	slot = s;
	s->fd = -1;
	s->a.flags = o->flags & DMRING_ATTACH_FLAGS;
	s->a.in_size = SPACE;
	s->a.out_size = SPACE;
	s->a.log_size = LOG_SIZE;
	s->a.index_size = INDEX_SIZE;
	s->user = map_twice(4096);
	kp = map_twice(4096);
	s->kernel = kp;
	gp = map_twice(4096);
	s->group = gp;
	s->in = map_twice(SPACE);
	out_area = map_twice(SPACE);
	s->out = out_area;
	log_area = map_twice(LOG_SIZE);
	s->log = log_area;
	index_area = map_twice(INDEX_SIZE * 8);
	s->index = index_area;
	kp->state = DMRING_STATE_ATTACHED;
	kp->max_msg = 16384;
	kp->kick_at = ~0ULL;
	log_tail = 0;
	return 0;
}

/* This slot has no topic areas. */
int dmring_slot_map_topics(struct dmring_slot *s)
{
	return -EOPNOTSUPP;
}

int dmring_slot_enlarge_input(struct dmring_slot *s)
{
	return -ENXIO;
}

void dmring_slot_close(struct dmring_slot *s, bool forked)
{
	munmap(s->user, 2 * 4096);
	munmap(kp, 2 * 4096);
	munmap(gp, 2 * 4096);
	munmap(s->in, 2 * SPACE);
	munmap(out_area, 2 * SPACE);
	munmap(log_area, 2 * LOG_SIZE);
	munmap(index_area, 2 * INDEX_SIZE * 8);
}

__u64 *dmring_fork_page = &(__u64){ 1 };

__u64 dmring_fork_generation(void)
{
	return *dmring_fork_page;
}

/* ---- the pump ---- */

static __u64 align16(__u64 n)
{
	return (n + 15) & ~15ULL;
}

/* Advance log_base past the records that are about to be overwritten */
static void raise_base(__u64 size)
{
	__u64 base = kp->log_base, tail = gp->index_tail;

	while (base < tail &&
	       (where[base % INDEX_SIZE] + LOG_SIZE < log_tail + size ||
		base + INDEX_SIZE <= tail))
		base++;
	if (base == kp->log_base)
		return;
	store_relaxed(&kp->gap_end, base);
	store_release(&kp->log_base, base);
	full_fence();
}

static void write_record(__u8 *at, __u64 pos, __u16 type, const void *data,
			 size_t len)
{
	struct dmring_rec *rec = (struct dmring_rec *)at;

	/* word by word, so that the sanitizers see no plain store */
	store_relaxed(&rec->pos, pos);
	store_relaxed(&rec->len, len);
	store_relaxed(&rec->type, type);
	store_relaxed(&rec->flags, 0);
	memcpy(at + sizeof(*rec), data, len);
}

static void put(__u16 type, const void *data, size_t len)
{
	__u64 tail = gp->index_tail, size = align16(16 + len);

	raise_base(size);
	write_record(log_area + log_tail % LOG_SIZE, log_tail, type, data,
		     len);
	where[tail % INDEX_SIZE] = log_tail;
	store_relaxed(&index_area[tail % INDEX_SIZE], log_tail);
	log_tail += size;
	store_release(&gp->index_tail, tail + 1);
}

static void put_number(__u64 n)
{
	put(DMRING_REC_DATA, &n, sizeof(n));
}

static void put_event(__u16 what)
{
	struct dmring_ev ev = { .what = what };

	put(DMRING_REC_EVENT, &ev, sizeof(ev));
}

/* Add a number as an own message; the run is written before the index tail */
static void put_own(__u64 n)
{
	__u64 at = gp->index_tail, tail = kp->own_tail;
	struct dmring_run *run = &kp->own[(tail - 1) % DMRING_OWN_RUNS];

	if (tail && run->first + run->count == at) {
		store_release(&run->count, run->count + 1);
	} else {
		run = &kp->own[tail % DMRING_OWN_RUNS];
		store_relaxed(&run->first, at);
		store_release(&run->count, 1);
		store_release(&kp->own_tail, tail + 1);
	}
	put_number(n);
}

static void put_out(__u16 type, const void *data, size_t len, __u64 follows)
{
	__u64 tail = kp->out_tail;

	write_record(out_area + tail % SPACE, follows, type, data, len);
	store_release(&kp->out_tail, tail + align16(16 + len));
}

/* ---- tests ---- */

/* The next number, or -errno */
static long long next(struct dmring *r)
{
	__u64 n = 0;
	ssize_t ret = dmring_recv(r, &n, sizeof(n));

	return ret < 0 ? ret : (long long)n;
}

TEST(messages_are_read)
{
	struct dmring *r = join("memory");
	struct dmring_msg m;
	char c;
	int i;

	CHECK(next(r) == -EAGAIN);
	for (i = 0; i < 5; i++)
		put_number(i);
	CHECK(dmring_recv(r, &c, 1) == -EMSGSIZE);
	CHECK(next(r) == 0 && slot->user->log_head == 1);
	CHECK(dmring_peek(r, &m) == 0 && m.pos == 1 && m.len == 8);
	CHECK(dmring_peek(r, &m) == 0 && m.pos == 2);
	CHECK(slot->user->log_head == 1);
	CHECK(dmring_release(r) == 0 && slot->user->log_head == 3);
	CHECK(dmring_wait(r, DMRING_WAIT_READ, 2, 0) == 0);
	CHECK(next(r) == 3 && next(r) == 4 && next(r) == -EAGAIN);
}

TEST(own_messages_are_skipped)
{
	struct dmring *r = join("memory", .flags = DMRING_NO_ECHO);
	int i, round;

	put_own(0);
	CHECK(next(r) == -EAGAIN && slot->user->log_head == 1);
	put_own(0);	/* the run grows behind the reader */
	put_number(1);
	CHECK(next(r) == 1 && next(r) == -EAGAIN);
	for (round = 0; round < 5; round++) {
		for (i = 0; i < 60; i++) {
			put_own(0);
			put_number(i);
			if (i % 3 == 0)
				put_own(0);
		}
		for (i = 0; i < 60; i++)
			CHECK(next(r) == i);
		CHECK(next(r) == -EAGAIN);
		CHECK(slot->user->log_head == gp->index_tail);
	}
}

/* Check the own flag of @n messages. The payload is the expected flag. */
static void check_own(struct dmring *r, __u64 n)
{
	struct dmring_msg m;

	for (; n; n--) {
		if (dmring_peek(r, &m)) {
			CHECK(!"no message");
			return;
		}
		CHECK(*(const __u64 *)m.data == m.own);
	}
}

/* Own messages are marked, even if their run grows while it is read, or is read twice. */
TEST(own_messages_are_marked)
{
	struct dmring *r = join("memory", .flags = DMRING_OWN);
	int i;

	put_own(1);
	check_own(r, 1);
	put_own(1);
	put_number(0);
	check_own(r, 2);
	CHECK(!dmring_release(r));
	for (i = 0; i < 50; i++) {
		put_number(0);
		put_own(1);
		if (i % 3 == 0)
			put_own(1);
	}
	check_own(r, 117);
	CHECK(!dmring_release(r) && next(r) == -EAGAIN);
}

TEST(skipped_events_are_queued)
{
	struct dmring *r = join("memory");
	struct dmring_ev ev;
	int i;

	put_event(DMRING_EV_CLOSED);
	CHECK(dmring_wait(r, DMRING_WAIT_READ, 1, 0) == 0);
	put_number(1);
	put_event(DMRING_EV_PROXY);
	put_number(2);
	CHECK(next(r) == 1 && next(r) == 2 && next(r) == -EAGAIN);
	CHECK(dmring_event(r, &ev) == 0 && ev.what == DMRING_EV_CLOSED);
	CHECK(dmring_event(r, &ev) == 0 && ev.what == DMRING_EV_PROXY);
	CHECK(dmring_event(r, &ev) == -EAGAIN);
	put_event(DMRING_EV_BROKEN);
	put_number(3);
	put_event(DMRING_EV_CLOSED);
	CHECK(dmring_event(r, &ev) == 0 && ev.what == DMRING_EV_BROKEN);
	CHECK(dmring_event(r, &ev) == -EAGAIN);	/* behind a message */
	CHECK(next(r) == 3);
	CHECK(dmring_event(r, &ev) == 0 && ev.what == DMRING_EV_CLOSED);
	for (i = 0; i < 100; i++)
		put_event(DMRING_EV_BROKEN);
	CHECK(next(r) == -EAGAIN);
	for (i = 0; dmring_event(r, &ev) == 0; i++)
		;
	CHECK(i == 32);
}

TEST(events_and_private_records_keep_their_order)
{
	struct dmring *r = join("memory", .flags = DMRING_EVENTS);
	struct dmring_ev ev = { .what = DMRING_EV_OFFICE };
	struct dmring_msg m;

	put_number(1);
	put_out(DMRING_REC_EVENT, &ev, sizeof(ev), 1);
	put_number(2);
	put_out(DMRING_REC_DATA, "directed", 8, 2);
	CHECK(dmring_peek(r, &m) == 0 && m.pos == 0);
	CHECK(dmring_peek(r, &m) == 0 && m.type == DMRING_REC_EVENT);
	CHECK(!memcmp(m.data, &ev, sizeof(ev)));
	CHECK(dmring_peek(r, &m) == 0 && m.pos == 1);
	CHECK(dmring_peek(r, &m) == 0 && !memcmp(m.data, "directed", 8));
	CHECK(dmring_peek(r, &m) == -EAGAIN);
	CHECK(slot->user->out_head == 0);
	CHECK(dmring_release(r) == 0);
	CHECK(slot->user->out_head == kp->out_tail);
	/* not due yet: its entry has not come */
	put_out(DMRING_REC_EVENT, &ev, sizeof(ev), 3);
	CHECK(dmring_peek(r, &m) == -EAGAIN);
	put_number(3);
	CHECK(dmring_peek(r, &m) == 0 && m.type == DMRING_REC_DATA);
	CHECK(dmring_peek(r, &m) == 0 && m.type == DMRING_REC_EVENT);
}

static int next_event(struct dmring *r)
{
	const struct dmring_msg *m;
	int ret = dmring_next(r, &m, 0);

	return ret ?: m->type == DMRING_REC_EVENT ? ((const struct dmring_ev *)m->data)->what : 0;
}

TEST(a_quorum_event_overtakes_unread_messages)
{
	const struct dmring_ev ev = { .what = DMRING_EV_NO_QUORUM };
	struct dmring *r = join("memory", .flags = DMRING_EVENTS);
	int i;

	for (i = 0; i < 10; i++)
		put_number(i);
	CHECK(next_event(r) == 0);
	put_out(DMRING_REC_EVENT, &ev, sizeof(ev), 0);
	CHECK(next_event(r) == DMRING_EV_NO_QUORUM);
	CHECK(next_event(r) == 0);
}

/* The member wants events, but makes only blocking calls for a long time. */
TEST(an_unread_quorum_event_blocks_no_replies)
{
	const struct dmring_ev ev = { .what = DMRING_EV_NO_QUORUM };
	struct dmring *r = join("memory", .flags = DMRING_EVENTS | DMRING_CALLS);
	__u64 i;

	put_out(DMRING_REC_EVENT, &ev, sizeof(ev), 0);
	for (i = 1; i < SPACE / 16; i++) {
		struct dmring_reply reply = { .cookie = SYNC_COOKIE | i };
		struct dmring_response a = { .cookie = reply.cookie };

		put_out(DMRING_REC_REPLY, &reply, sizeof(reply), 0);
		dmring_member(r)->awaited = a.cookie;
		CHECK(dmring_member_poll_reply(dmring_member(r), &a) == 0);
	}
	CHECK(slot->user->out_head == kp->out_tail && dmring_until(r) == 0);
	CHECK(next_event(r) == DMRING_EV_NO_QUORUM && dmring_until(r) < 0);
}

TEST(gap)
{
	struct dmring *r = join("memory"), *e;
	struct dmring_msg m;
	struct dmring_ev ev;
	__u64 i, first;

	for (i = 0; i < 3000; i++)
		put_number(i);
	first = kp->log_base;
	CHECK(first > 0);
	CHECK(next(r) == -EOVERFLOW);
	for (i = first; i < 3000; i++)
		CHECK(next(r) == (long long)i);
	CHECK(next(r) == -EAGAIN);
	leave(&r);

	e = join("memory", .flags = DMRING_EVENTS);
	for (i = 0; i < 3000; i++)
		put_number(i);
	CHECK(dmring_peek(e, &m) == 0 && m.type == DMRING_REC_EVENT);
	memcpy(&ev, m.data, sizeof(ev));
	CHECK(ev.what == DMRING_EV_GAP && ev.arg == kp->log_base);
	CHECK(dmring_peek(e, &m) == 0 && m.pos == kp->log_base);
	CHECK(dmring_release(e) == 0);
}

TEST(a_full_event_queue_keeps_its_gap)
{
	struct dmring *r = join("memory", .flags = DMRING_EVENTS);
	struct dmring_ev ev;
	int i;

	put_event(DMRING_EV_MISSED);
	for (i = 0; i < 100; i++)
		put_event(DMRING_EV_LEFT);
	CHECK(dmring_recv(r, &i, sizeof(i)) == -EAGAIN);
	CHECK(!dmring_event(r, &ev) && ev.what == DMRING_EV_GAP && ev.reason == DMRING_GAP_MISSED);
}

/* A confirmation that hid an earlier loss would be false, however the counters continue. */
TEST(a_loss_is_reported_once)
{
	struct dmring *r = join("memory", .flags = DMRING_POLL);

	CHECK(!dmring_send(r, "a", 1));
	kp->lost = 1;
	kp->discarded = 1;
	CHECK(dmring_send(r, "b", 1) == -ECONNRESET && strstr(dmring_why(), "rejected"));
	CHECK(!dmring_send(r, "b", 1));
	kp->stable = 1;
	CHECK(dmring_confirm(r, 1, 2, 0) == -ECONNRESET && !dmring_confirm(r, 2, 2, 0));
	CHECK(!dmring_flush(r, 0));
	kp->lost = 2;
	CHECK(dmring_flush(r, 0) == -ECONNRESET && !dmring_flush(r, 0));
}

TEST(overwritten_while_held)
{
	struct dmring *r = join("memory");
	struct dmring_msg m;
	__u64 i;

	for (i = 0; i < 1000; i++)
		put_number(i);
	for (i = 0; i < 500; i++)
		CHECK(dmring_peek(r, &m) == 0);
	CHECK(dmring_intact(r) == 0);
	for (i = 1000; i < 1100; i++)
		put_number(i);
	CHECK(dmring_intact(r) == -EOVERFLOW);
	CHECK(dmring_release(r) == -EOVERFLOW);
	CHECK(slot->user->log_head == kp->log_base);
	/* the intact part of the batch is delivered again, without a second gap error */
	for (i = kp->log_base; i < 1100; i++)
		CHECK(next(r) == (long long)i);
}

TEST(detached_and_unmapped)
{
	struct dmring *r = join("memory");
	struct dmring_msg m;
	void *buf;

	put_number(1);
	put_number(2);
	CHECK(dmring_peek(r, &m) == 0);
	CHECK(dmring_reserve(r, 8, &buf) == 0);
	kp->reason = DMRING_REASON_SLOW;
	store_release(&kp->state, DMRING_STATE_DETACHED);
	CHECK(dmring_commit(r, 8) == -ENOTCONN);
	CHECK(dmring_peek(r, &m) == -ENOTCONN && strstr(dmring_why(), "full"));
	CHECK(dmring_release(r) == -ENOTCONN);
	CHECK(dmring_wait(r, DMRING_WAIT_READ, 1, -1) == -ENOTCONN);
	CHECK(dmring_wait(r, DMRING_WAIT_WRITE, 1, -1) == -ENOTCONN);
	CHECK(dmring_send(r, "x", 1) == -ENOTCONN);
	/* unmapped pages read as zero */
	memset(kp, 0, 4096);
	memset(gp, 0, 4096);
	memset(log_area, 0, LOG_SIZE);
	memset(index_area, 0, INDEX_SIZE * 8);
	CHECK(next(r) == -ENOTCONN);
	CHECK(dmring_state(r) == DMRING_STATE_DETACHED);
}

/* Random data in every area must cause neither a crash nor an endless loop. */
TEST(random_data_in_the_mapped_areas)
{
	struct dmring *r = join("memory", .flags = DMRING_NO_ECHO);
	struct dmring_msg m;
	struct dmring_ev ev;
	unsigned int i, k;
	__u8 buf[64];

	srand(1);
	for (i = 0; i < 20000; i++) {
		for (k = 0; k < 8; k++) {
			out_area[rand() % SPACE] = rand();
			index_area[rand() % INDEX_SIZE] = rand() % 4 * 16;
			log_area[rand() % 256] = rand() % 3;
			kp->own[k].first = rand() % 2000;
			kp->own[k].count = rand() % 5;
		}
		kp->own_tail = rand();
		gp->index_tail = gp->index_tail + rand() % 3;
		kp->out_tail = rand() % 8 ? kp->out_tail + 16 : (__u64)rand();
		kp->log_base = rand() % 100 ? kp->log_base : kp->log_base + 3;
		dmring_recv(r, buf, sizeof(buf));
		dmring_event(r, &ev);
		if (dmring_peek(r, &m) == 0)
			dmring_release(r);
		dmring_wait(r, DMRING_WAIT_READ, 1, 0);
	}
}

TEST(input_space)
{
	struct dmring *r = join("memory");
	struct dmring_in_rec *rec;
	__u64 at = 0, n;
	void *buf;
	int i;

	CHECK(dmring_reserve(r, 16385, &buf) == -EMSGSIZE);
	CHECK(dmring_reserve(r, SPACE, &buf) == -EMSGSIZE);
	CHECK(dmring_reserve(r, 100, &buf) == 0);
	CHECK(slot->user->in_tail == 0);
	CHECK(dmring_discard(r) == 0);
	for (i = 0; i < 1000; i++) {
		while (!dmring_reserve(r, 200, &buf)) {
			memset(buf, i, 1 + i % 200);
			CHECK(dmring_commit(r, 1 + i % 200) == 0);
		}
		CHECK(SPACE - (slot->user->in_tail - kp->in_head) < 216);
		for (n = at; n < slot->user->in_tail;
		     n += align16(16 + rec->len)) {
			rec = (void *)(slot->in + n % SPACE);
			CHECK(rec->len == 1U + i % 200 && rec->type == 1);
			CHECK(!rec->flags && !rec->reserved);
			CHECK(((__u8 *)(rec + 1))[rec->len - 1] == (__u8)i);
		}
		at = n;
		CHECK(at == slot->user->in_tail);
		store_release(&kp->in_head, at);
	}
}

/* ---- a pump that does not wait for its reader ---- */

#define STREAM	2000000ULL

static void *pump_all(void *arg)
{
	__u64 n[16];
	__u64 i, k;

	for (i = 0; i < STREAM; i++) {
		for (k = 0; k < 16; k++)
			n[k] = i;
		put(DMRING_REC_DATA, n, 8 + i % 16 * 8);
		/* let the reader catch up periodically */
		while (i % 4096 == 0 &&
		       load_acquire(&slot->user->log_head) + 600 < i)
			sched_yield();
	}
	return NULL;
}

static bool whole(const struct dmring_msg *m)
{
	const __u64 *n = m->data;
	size_t i;

	if (m->len != 8 + m->pos % 16 * 8)
		return false;
	for (i = 0; i < m->len / 8; i++) {
		if (load_relaxed(&n[i]) != m->pos)
			return false;
	}
	return true;
}

struct stats {
	__u64 got, skipped, discarded, bad, next;
};

static void read_some(struct dmring *r, struct stats *st)
{
	struct dmring_msg m;
	struct dmring_ev ev;
	__u64 at = st->next, skipped = 0, bad = 0, got = 0;
	int i, ret;

	for (i = 0; i < 20 && !dmring_peek(r, &m); i++) {
		if (m.type == DMRING_REC_EVENT) {
			memcpy(&ev, m.data, sizeof(ev));
			skipped += ev.arg;
			at += ev.arg;
			continue;
		}
		bad += m.pos != at || !whole(&m);
		at = m.pos + 1;
		got++;
		if (m.pos % 64 == 0)
			sched_yield();	/* let the pump overtake */
	}
	ret = dmring_release(r);
	if (ret) {
		CHECK(ret == -EOVERFLOW);
		st->discarded++;	/* including its gaps, which are reported again */
		return;
	}
	st->bad += bad;
	st->got += got;
	st->skipped += skipped;
	st->next = at;
}

TEST(a_pump_that_overruns_its_reader)
{
	struct dmring *r = join("memory", .flags = DMRING_EVENTS);
	struct stats st = { 0 };
	pthread_t pump;

	pthread_create(&pump, NULL, pump_all, NULL);
	while (st.got + st.skipped < STREAM)
		read_some(r, &st);
	pthread_join(pump, NULL);
	printf("# %llu whole, %llu skipped, %llu batches discarded\n",
	       (unsigned long long)st.got, (unsigned long long)st.skipped,
	       (unsigned long long)st.discarded);
	CHECK(st.bad == 0);
	CHECK(st.got + st.skipped == STREAM);
	CHECK(st.got > 0 && st.discarded > 0);
}

TEST_HARNESS_MAIN
