// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: process scope: in-process rings, which need no kernel module
 *
 * A message is allocated once and reference-counted. The sender appends it to each member's queue
 * (wfcqueue). Senders find the members in an RCU snapshot; attach and detach replace the snapshot
 * under rings_lock. Delivery is all or nothing: a sender first reserves space in every queue and
 * then appends. Both steps run in one read-side section, so they see the same members.
 *
 * Senders are the program's own threads, so this code uses liburcu's "bp" flavour. It is the only
 * flavour that needs no registration (memb), no quiescent states (qsbr) and no signal. With
 * membarrier(2), its read side is as cheap as memb's. A multi-threaded process that forks and uses
 * in-process rings in the child must call liburcu's fork hooks.
 *
 * The sender of a request or a reply appends it to one member's queue, under the ring's calls_lock
 * (see call.c). A message with a topic goes only to the queues of its subscribers, under the ring's
 * topics_lock (see publish.c).
 *
 * Threads: commit and submit may run concurrently with any operation of other members. @load is the
 * only word that several threads write without a lock.
 *
 * Memory ordering:
 *
 *   deliver()
 *       Enqueueing is a release and dequeueing an acquire, so a visible message is complete.
 *   dmring_process_signal()
 *       Enqueue, full fence, load @signalled and @want. Pairs with clear_signal() and set_want():
 *       store @signalled or @want, full fence, check the queue.
 *   release_space()
 *       Decrease @load, full fence, load @waiting. Pairs with prepare_to_wait(): increase @waiting
 *       and store @space_wanted, full fence, check every @load.
 *
 * The descriptor is an eventfd. While @signalled is set, it is readable or about to be.
 */
#define _LGPL_SOURCE
#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <dmring_testing.h>

#include "jobs.h"

#define QUEUE_BYTES	0x100000U
#define QUEUE_LEN	1024U

static pthread_mutex_t rings_lock = PTHREAD_MUTEX_INITIALIZER;
static CDS_LIST_HEAD(rings);

/* ---- rings and their members ---- */

static struct process_ring *find_ring(const char *name, __u64 generation)
{
	struct process_ring *ring;

	cds_list_for_each_entry(ring, &rings, node) {
		if (ring->generation == generation &&
		    !strcmp(ring->name, name))
			return ring;
	}
	return NULL;
}

static struct snapshot *new_snapshot(size_t members)
{
	struct snapshot *s = malloc(sizeof(*s) + members * sizeof(s->m[0]));

	if (s) {
		s->receivers = 0;
		s->readers = 0;
		s->members = 0;
	}
	return s;
}

static struct process_ring *create_ring(const char *name, __u64 generation)
{
	struct process_ring *ring = calloc(1, sizeof(*ring));

	if (!ring)
		return NULL;
	ring->snapshot = new_snapshot(0);
	if (!ring->snapshot) {
		free(ring);
		return NULL;
	}
	pthread_mutex_init(&ring->calls_lock, NULL);
	CDS_INIT_LIST_HEAD(&ring->offers);
	CDS_INIT_LIST_HEAD(&ring->jobs);
	CDS_INIT_LIST_HEAD(&ring->bindings);
	pthread_mutex_init(&ring->status_lock, NULL);
	CDS_INIT_LIST_HEAD(&ring->statuses);
	pthread_mutex_init(&ring->topics_lock, NULL);
	pthread_mutex_init(&ring->faults_lock, NULL);
	ring->generation = generation;
	strcpy(ring->name, name);
	cds_list_add(&ring->node, &rings);
	return ring;
}

/*
 * The first call starts liburcu's helper thread, which inherits the caller's signal mask. Signals
 * are for the program's own threads, so block them all.
 */
static void defer_free(struct rcu_head *head, void (*fn)(struct rcu_head *head))
{
	sigset_t all, old;

	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &old);
	urcu_bp_call_rcu(head, fn);
	pthread_sigmask(SIG_SETMASK, &old, NULL);
}

static void free_snapshot(struct rcu_head *head)
{
	struct snapshot *s = caa_container_of(head, struct snapshot, rcu);

	tsan_acquire(s);
	free(s);
}

/* An empty ring has no members that could be reading its snapshot. */
static void drop_ring_if_empty(struct process_ring *ring)
{
	if (ring->snapshot->members)
		return;

	/* Queue groups keep the ring, but not its faults. */
	ring->is_cut_off = false;
	ring->loses_message = false;
	if (!cds_list_empty(&ring->bindings))
		return;

	dmring_process_discard_jobs(ring);
	cds_list_del(&ring->node);
	pthread_mutex_destroy(&ring->calls_lock);
	pthread_mutex_destroy(&ring->status_lock);
	pthread_mutex_destroy(&ring->topics_lock);
	pthread_mutex_destroy(&ring->faults_lock);
	free(ring->topics.buckets);
	free(ring->snapshot);
	free(ring);
}

enum reads { READS_ALL, READS_TOPICS, READS_NOTHING };

static enum reads reads_of(const struct process_member *m)
{
	if (m->r.flags & DMRING_SEND_ONLY)
		return READS_NOTHING;
	return m->r.flags & DMRING_ATTACH_TOPICS_ONLY ? READS_TOPICS : READS_ALL;
}

static void fill(struct snapshot *s, const struct snapshot *old,
		 const struct process_member *without, struct process_member *with,
		 enum reads reads)
{
	size_t i;

	for (i = 0; i < old->members; i++) {
		if (old->m[i] != without && reads_of(old->m[i]) == reads)
			s->m[s->members++] = old->m[i];
	}
	if (with && reads_of(with) == reads)
		s->m[s->members++] = with;
}

/* Publish @s, allocated by the caller, in place of the ring's snapshot */
static void replace(struct process_ring *ring, struct snapshot *s,
		    const struct process_member *without, struct process_member *with)
{
	struct snapshot *old = ring->snapshot;

	fill(s, old, without, with, READS_ALL);
	s->receivers = s->members;
	fill(s, old, without, with, READS_TOPICS);
	s->readers = s->members;
	fill(s, old, without, with, READS_NOTHING);
	tsan_release(s);
	store_release(&ring->snapshot, s);
	tsan_release(old);
	defer_free(&old->rcu, free_snapshot);
}

static int join_locked(struct process_member *m, const char *name, __u64 generation)
{
	struct process_ring *ring = find_ring(name, generation);
	struct snapshot *s;

	if (!ring)
		ring = create_ring(name, generation);
	if (!ring)
		return -ENOMEM;
	s = new_snapshot(ring->snapshot->members + 1);
	if (!s) {
		drop_ring_if_empty(ring);
		return -ENOMEM;
	}
	m->ring = ring;
	m->is_cut_off = ring->is_cut_off;
	m->r.id = ring->next_id++;
	replace(ring, s, NULL, m);
	return 0;
}

/* ---- detach ---- */

/* Runs after a grace period, when no sender can still see the member */
static void free_member(struct rcu_head *head)
{
	struct process_member *m = caa_container_of(head, struct process_member, rcu);

	dmring_process_drain(m);
	close(m->r.fd);
	if (m->space_fd >= 0)
		close(m->space_fd);
	free(m->audience);
	free(m);
}

/*
 * Wait for the grace period, so that rapid attach and detach cannot accumulate descriptors. A
 * caller that is inside a read-side section cannot wait, so defer the freeing in that case.
 */
static void free_after_grace(struct process_member *m)
{
	if (urcu_bp_read_ongoing()) {
		defer_free(&m->rcu, free_member);
		return;
	}
	urcu_bp_synchronize_rcu();
	tsan_acquire(m->ring);
	free_member(&m->rcu);
}

static void leave_locked(struct process_member *m, struct snapshot *s)
{
	struct process_ring *ring = m->ring;

	dmring_process_end_stall(m);
	dmring_process_end_calls(m);
	dmring_process_clear_status(m);
	dmring_process_unsubscribe_all(m);
	replace(ring, s, m, NULL);
	if (ring->snapshot->members)
		dmring_process_wake_senders(ring);
	else
		drop_ring_if_empty(ring);
}

static int leave(struct process_member *m)
{
	struct snapshot *s;

	pthread_mutex_lock(&rings_lock);
	s = new_snapshot(m->ring->snapshot->members);
	if (s)
		leave_locked(m, s);
	pthread_mutex_unlock(&rings_lock);
	return s ? 0 : dmring_fail(-ENOMEM, "cannot detach: out of memory");
}

/* Other threads may have been changing the member during fork(), so only close descriptors. */
static void free_forked(struct process_member *m)
{
	close(m->r.fd);
	if (m->space_fd >= 0)
		close(m->space_fd);
}

int dmring_process_free(struct dmring *r, bool forked)
{
	struct process_member *m = process_member(r);
	int ret;

	if (forked) {
		free_forked(m);
		return 0;
	}
	dmring_process_submit(r);
	ret = leave(m);
	if (ret)
		return ret;
	dmring_process_discard(r);
	free_after_grace(m);
	return 0;
}

/* ---- attach ---- */

static int init_member(struct process_member *m, const struct dmring_opts *o)
{
	memset(m, 0, sizeof(*m));
	m->r.flags = o->flags;
	m->max_bytes = o->out_size ? o->out_size : QUEUE_BYTES;
	m->max_len = o->queue_len ? o->queue_len : QUEUE_LEN;
	m->max_requests = o->max_requests ?: DMRING_CALLS_MAX;
	m->space_fd = -1;
	m->want = 1;
	m->taken_end = &m->taken;
	m->stalled_end = &m->stalled;
	CDS_INIT_LIST_HEAD(&m->pending);
	CDS_INIT_LIST_HEAD(&m->serving);
	CDS_INIT_LIST_HEAD(&m->jobs);
	CDS_INIT_LIST_HEAD(&m->with_status);
	CDS_INIT_LIST_HEAD(&m->subscriptions);
	__cds_wfcq_init(&m->head, &m->tail);
	m->r.fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (m->r.fd >= 0)
		return 0;
	return dmring_fail(-errno, "cannot create an eventfd: %s", dmring_strerror(errno));
}

static int check_name(const char *name)
{
	if (strlen(name) >= DMRING_NAME_SIZE)
		return dmring_fail(-ENAMETOOLONG,
				   "the ring name is too long (at most %d bytes)",
				   DMRING_NAME_SIZE - 1);
	if (strchr(name, '/'))
		return dmring_fail(-EINVAL, "the ring name must not contain a slash");
	return 0;
}

int dmring_process_attach(struct dmring **r, const char *name, const struct dmring_opts *o)
{
	struct process_member *m;
	int ret = check_name(name);

	if (ret)
		return ret;
	m = aligned_alloc(__alignof__(struct process_member), sizeof(*m));
	if (!m)
		return dmring_fail(-ENOMEM, "cannot attach: out of memory");
	ret = init_member(m, o);
	if (ret) {
		free(m);
		return ret;
	}
	pthread_mutex_lock(&rings_lock);
	ret = join_locked(m, name, dmring_fork_generation());
	pthread_mutex_unlock(&rings_lock);
	if (ret) {
		close(m->r.fd);
		free(m);
		return dmring_fail(ret, "cannot attach: out of memory");
	}
	*r = &m->r;
	return 0;
}

/* ---- faults ---- */

static int inject_locked(const char *name, int fault)
{
	struct process_ring *ring = find_ring(name, dmring_fork_generation());

	if (ring && ring->snapshot->members)
		return dmring_process_inject_locked(ring, fault);
	if (fault == DMRING_FAULT_RECOVERY)
		return 0;
	return dmring_fail(-ENOENT,
			   "cannot inject the fault: nothing is connected to a private ring \"%s\"; connect first",
			   name);
}

int dmring_inject(const char *name, int fault)
{
	int ret;

	why_clear();
	if (!name)
		return dmring_fail(-EINVAL, "cannot inject the fault: the ring's name is NULL");
	if (fault < DMRING_FAULT_GAP || fault > DMRING_FAULT_RECOVERY)
		return dmring_fail(-EINVAL, "cannot inject the unknown fault %d", fault);

	pthread_mutex_lock(&rings_lock);
	ret = inject_locked(name, fault);
	pthread_mutex_unlock(&rings_lock);
	return ret;
}

/* ---- queue groups ---- */

static int declare_locked(const char *name, const char *service, const void *topic, size_t len,
			  bool is_prefix)
{
	__u64 generation = dmring_fork_generation();
	struct process_ring *ring = find_ring(name, generation) ?: create_ring(name, generation);
	int ret;

	if (!ring)
		return -ENOMEM;

	pthread_mutex_lock(&ring->topics_lock);
	ret = dmring_process_bind(ring, service, len ? topic : "", len, is_prefix);
	pthread_mutex_unlock(&ring->topics_lock);
	drop_ring_if_empty(ring);
	return ret;
}

static int check_group(const char *name, const void *topic, size_t len, unsigned int flags)
{
	if (!name || !*name)
		return dmring_fail(-EINVAL, "cannot declare the group: the ring's name is empty");
	if (flags & ~DMRING_PREFIX)
		return dmring_fail(-EINVAL, "unknown flags %#x", flags & ~DMRING_PREFIX);
	if (len > DMRING_TOPIC_MAX)
		return dmring_fail(-ENAMETOOLONG, "a topic of %zu bytes is too long (at most %d)",
				   len, DMRING_TOPIC_MAX);
	if (len ? !topic : !flags)
		return dmring_fail(-EINVAL, "cannot declare the group: the topic is empty");
	return check_name(name);
}

int dmring_declare_group(const char *name, const char *service, const void *topic, size_t len,
			 unsigned int flags)
{
	char known_as[DMRING_NAME_SIZE];
	int ret = dmring_service_name(service, known_as) ?: check_group(name, topic, len, flags);

	if (ret)
		return ret;

	pthread_mutex_lock(&rings_lock);
	ret = declare_locked(name, known_as, topic, len, flags);
	pthread_mutex_unlock(&rings_lock);
	return ret ? dmring_fail(ret, "cannot declare the group: out of memory") : 0;
}

static void clear_groups_locked(struct process_ring *ring)
{
	pthread_mutex_lock(&ring->topics_lock);
	dmring_process_unbind_all(ring);
	pthread_mutex_unlock(&ring->topics_lock);

	dmring_process_discard_jobs(ring);
	dmring_process_wake_senders(ring);
	drop_ring_if_empty(ring);
}

void dmring_clear_groups(const char *name)
{
	struct process_ring *ring;

	pthread_mutex_lock(&rings_lock);
	ring = name ? find_ring(name, dmring_fork_generation()) : NULL;
	if (ring)
		clear_groups_locked(ring);
	pthread_mutex_unlock(&rings_lock);
}
