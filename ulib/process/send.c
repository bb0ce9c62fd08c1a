// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: process scope: broadcast and wake-ups
 *
 * Threads: a member's send side. Any number of members may send concurrently.
 * Memory ordering: see the top of process.c.
 */
#define _LGPL_SOURCE
#include <errno.h>
#include <stdlib.h>

#include "process.h"

void dmring_process_put_packet(struct packet *p)
{
	struct unicast *u;

	if (__atomic_sub_fetch(&p->refs, 1, __ATOMIC_ACQ_REL))
		return;
	free(p->entries);
	if (p->type == DMRING_REC_DATA || p->type == DMRING_REC_TOPIC) {
		free(p);
		return;
	}
	u = unicast(p);
	if (u->failure)
		dmring_process_put_packet(&u->failure->p);
	free(u);
}

void dmring_process_set_signal(struct process_member *m)
{
	if (!__atomic_exchange_n(&m->signalled, 1, __ATOMIC_SEQ_CST))
		eventfd_write(m->r.fd, 1);
}

/* Wake a reader if its threshold is reached and it has not been woken yet */
void dmring_process_signal(struct process_member *m)
{
	__u64 len = load_relaxed(&m->load) / ONE_MESSAGE;

	if (len && len >= load_relaxed(&m->want) &&
	    !load_relaxed(&m->signalled))
		dmring_process_set_signal(m);
}

/* Wake a reader regardless of its threshold, which a full queue can never reach */
void dmring_process_wake_reader(struct process_member *m)
{
	store_relaxed(&m->kicked, 1);
	full_fence();
	if (load_relaxed(&m->want) > 1)
		dmring_process_set_signal(m);
}

void dmring_process_wake_senders(struct process_ring *ring)
{
	struct snapshot *s;
	size_t i;

	full_fence();
	if (!load_relaxed(&ring->waiting))
		return;
	s = get_members(ring);
	for (i = 0; i < s->members; i++) {
		struct process_member *m = s->m[i];

		if (load_relaxed(&m->space_wanted) &&
		    __atomic_exchange_n(&m->space_wanted, 0, __ATOMIC_SEQ_CST))
			eventfd_write(m->space_fd, 1);
	}
	put_members(ring, s);
}

bool dmring_process_take_space(struct process_member *m, __u64 bytes, __u64 queues)
{
	__u64 old = load_relaxed(&m->load);

	do {
		if (!fits(m, old, bytes, queues))
			return false;
	} while (!__atomic_compare_exchange_n(&m->load, &old,
					      old + ONE_MESSAGE + bytes, true,
					      __ATOMIC_ACQUIRE,
					      __ATOMIC_RELAXED));
	return true;
}

/* Reserve space in every queue, or in none */
static int take_space_all(struct process_member *from, struct snapshot *s,
			  __u64 bytes)
{
	size_t i, full;

	for (i = 0; i < s->receivers; i++) {
		if (waits_for(from, s->m[i]) && !dmring_process_take_space(s->m[i], bytes, 1))
			break;
	}
	if (i == s->receivers)
		return 0;
	full = i;
	while (i--) {
		if (waits_for(from, s->m[i]))
			__atomic_sub_fetch(&s->m[i]->load, ONE_MESSAGE + bytes,
					   __ATOMIC_RELEASE);
	}
	dmring_process_wake_reader(s->m[full]);
	/* Another sender may be waiting for the space that was just returned. */
	dmring_process_wake_senders(from->ring);
	return -EAGAIN;
}

/* Returns false if @entry need not wait for the quorum; see faults.c. */
static __attribute((cold)) bool stall(struct process_member *m, struct queue_entry *entry)
{
	bool is_stalled;

	if (entry->p->type == DMRING_REC_EVENT || entry->p->type == DMRING_REC_REPLY)
		return false;

	pthread_mutex_lock(&m->ring->faults_lock);
	is_stalled = m->is_cut_off;
	if (is_stalled) {
		*m->stalled_end = entry;
		m->stalled_end = &entry->next;
	}
	pthread_mutex_unlock(&m->ring->faults_lock);
	return is_stalled;
}

/* The caller has reserved the space. */
void dmring_process_enqueue(struct process_member *m, struct queue_entry *entry, struct packet *p,
			    bool own)
{
	entry->p = p;
	entry->own = own;
	entry->next = NULL;
	cds_wfcq_node_init(&entry->node);
	if (is_cut_off(m) && stall(m, entry))
		return;

	tsan_release(entry);
	cds_wfcq_enqueue(&m->head, &m->tail, &entry->node);
}

/* The member may have emptied its queue meanwhile, so it is woken for the gap. */
static void drop_for(struct process_member *m, struct packet *p)
{
	__atomic_add_fetch(&m->dropped, 1, __ATOMIC_SEQ_CST);
	dmring_process_set_signal(m);
	__atomic_sub_fetch(&p->refs, 1, __ATOMIC_RELAXED);
}

static void append(struct process_member *from, struct snapshot *s, struct packet *p)
{
	size_t i;

	for (i = 0; i < s->receivers; i++) {
		struct process_member *m = s->m[i];

		if (skips(from, m))
			continue;
		if (waits_for(from, m) || dmring_process_take_space(m, cost(p->len), 1))
			dmring_process_enqueue(m, &p->entries[i], p, m == from);
		else
			drop_for(m, p);
	}
}

/*
 * The sender holds a reference while it appends, because the first readers may release the packet
 * before the last one has received it.
 */
int dmring_process_deliver(struct process_member *from, struct snapshot *s, struct packet *p)
{
	size_t i, n = 0;
	int ret;

	for (i = 0; i < s->receivers; i++)
		n += !skips(from, s->m[i]);
	free(p->entries);
	p->entries = malloc((s->receivers + 1) * sizeof(*p->entries));
	if (!p->entries)
		return dmring_fail(-ENOMEM, "cannot queue the message: out of memory");
	ret = take_space_all(from, s, cost(p->len));
	if (ret)
		return ret;
	p->refs = n + 1;
	append(from, s, p);
	dmring_process_put_packet(p);
	return 0;
}

inline bool dmring_process_all_have_space(struct process_member *from, struct snapshot *s,
					  size_t len)
{
	bool space = true;
	size_t i;

	for (i = 0; space && i < s->receivers; i++) {
		if (!waits_for(from, s->m[i]))
			continue;
		space = fits(s->m[i], load_relaxed(&s->m[i]->load), cost(len), 1);
		if (!space)
			dmring_process_wake_reader(s->m[i]);
	}
	return space;
}

bool dmring_process_has_space(struct process_member *from, size_t len)
{
	struct snapshot *s = get_members(from->ring);
	bool space = dmring_process_all_have_space(from, s, len);

	put_members(from->ring, s);
	return space;
}

int dmring_process_reserve(struct dmring *r, size_t len, void **buf)
{
	struct process_member *m = process_member(r);
	struct packet *p;

	if (len > DMRING_MSG_MAX)
		return dmring_fail(-EMSGSIZE, "a message of %zu bytes is too large (at most %u)",
				   len, DMRING_MSG_MAX);
	m->blocked.type = 0;
	if (!dmring_process_has_space(m, len))
		return -EAGAIN;
	p = malloc(sizeof(*p) + len);
	if (!p)
		return dmring_fail(-ENOMEM, "cannot reserve the message: out of memory");
	p->entries = NULL;
	p->type = DMRING_REC_DATA;
	p->flags = 0;
	m->building = p;
	*buf = p->data;
	return 0;
}

int dmring_process_commit(struct dmring *r, size_t len)
{
	struct process_member *m = process_member(r);
	struct snapshot *s;
	int ret;

	m->building->len = len;
	s = get_members(m->ring);
	ret = dmring_process_deliver(m, s, m->building);
	put_members(m->ring, s);
	if (ret)
		return ret;
	m->building = NULL;
	store_release(&m->unsubmitted, true);
	count_message(m);
	return 0;
}

void dmring_process_discard(struct dmring *r)
{
	struct process_member *m = process_member(r);

	if (m->building)
		free(m->building->entries);
	free(m->building);
	m->building = NULL;
}

int dmring_process_submit(struct dmring *r)
{
	struct process_member *m = process_member(r);
	struct snapshot *s;
	size_t i;

	/* Use an exchange, because a wait on the receive side also submits. */
	if (!load_relaxed(&m->unsubmitted) ||
	    !__atomic_exchange_n(&m->unsubmitted, false, __ATOMIC_SEQ_CST))
		return 0;
	full_fence();
	s = get_members(m->ring);
	for (i = 0; i < s->receivers; i++) {
		if (s->m[i] != m || !(r->flags & DMRING_NO_ECHO))
			dmring_process_signal(s->m[i]);
	}
	put_members(m->ring, s);
	return 0;
}
