/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring: process scope: shared types and functions
 *
 *   process.c        rings, attach and detach; its header describes the design
 *   send.c           broadcast and wake-ups
 *   queue.c          a member's receive queue
 *   recv.c           receiving and waiting
 *   subscriptions.c  subscriptions, and the search for a message's subscribers
 *   publish.c        sending messages with a topic
 *   services.c       services, and the choice of a server
 *   call.c           requests and replies
 *   jobs.c           the jobs that wait for a server
 *   groups.c         queue groups
 *   status.c         member status
 *   faults.c         injected faults, and confirmations
 */
#ifndef LIBDMRING_PROCESS_PROCESS_H
#define LIBDMRING_PROCESS_PROCESS_H

#include <pthread.h>
#include <sys/eventfd.h>
#include <urcu-bp.h>
#include <urcu/hlist.h>
#include <urcu/list.h>
#include <urcu/wfcqueue.h>

#include "../backend.h"
#include "../tally.h"
#include "connection.h"

#define ONE_MESSAGE	0x10000000000ULL	/* @load: messages in high bits, bytes in low */
#define EVENT_QUEUE_LEN	32	/* capacity of the queue of skipped events; a power of two */

struct packet;

/* A packet's entry in one member's queue */
struct queue_entry {
	struct cds_wfcq_node node;
	struct queue_entry *next;	/* in the list of dequeued or of stalled entries */
	struct packet *p;
	bool own;		/* this is the sender's own queue */
};

/**
 * struct packet - a message. Requests, replies and events are embedded in a struct unicast
 * @refs: number of members that have not released the packet; atomic
 * @len: payload (bytes), including the topic header of a DMRING_REC_TOPIC
 * @entries: one queue entry per receiver, allocated when the receivers are known
 * @type: DMRING_REC_*
 * @flags: of a message: HEADERS_FLAGS(). @len counts the headers
 */
struct packet {
	unsigned int refs;
	__u32 len;
	struct queue_entry *entries;
	__u16 type;
	__u32 flags;

	alignas(16) __u8 data[];
};

/**
 * struct job - the part of a one-way request that lets it wait for a server; calls_lock
 * @of_service: in the circular list of its service's waiting jobs, which has no head
 * @of_worker: in the jobs of the connection that has it, if its ref is not 0
 * @of_ring: only the first of those jobs: in the ring's jobs
 * @backlog: only the first of those jobs: their bytes
 * @is_of_group: a queue group has created it, so its sender may serve it
 * @has_started: that connection's program has read it
 * @service: the name; "" if the request fails with its server
 */
struct job {
	struct cds_list_head of_service;
	struct cds_list_head of_worker;
	struct cds_list_head of_ring;
	__u64 backlog;
	bool is_of_group;
	bool has_started;
	char service[DMRING_NAME_SIZE];
};

/**
 * struct unicast - a request, a reply, or an event for one member
 * Invariant while it is queued, except for @failure.
 * @entry: in the receiver's queue; unused with DMRING_REQUEST_EACH
 * @failure: request: the preallocated failure notice for its sender, NULL once sent; calls_lock
 * @ref: as in struct dmring_msg
 * @service: as in struct dmring_msg
 * @flags: as in struct dmring_msg
 * @error: as in struct dmring_msg
 * @from: request: the sender's member ID
 * @is_own: one-way request: its sender is its only server
 * @cookie: request: the sender's cookie
 * @deadline: request: in ns, 0 for none
 * @job: one-way request: see struct job
 * @p: the packet, followed by its payload
 */
struct unicast {
	struct queue_entry entry;
	struct unicast *failure;
	__u64 ref;
	__u32 service;
	__u32 flags;
	int error;
	__u32 from;
	bool is_own;
	__u64 cookie;
	__u64 deadline;
	struct job job;
	struct packet p;
};

static inline struct unicast *unicast(struct packet *p)
{
	return container_of(p, struct unicast, p);
}

/* The members of a ring; immutable once published (RCU) */
struct snapshot {
	struct rcu_head rcu;
	size_t receivers;	/* these come first in @m */
	size_t readers;		/* the same with those that read only topics, which follow */
	size_t members;
	struct process_member *m[];
};

/**
 * struct topic_table - the subscriptions of a ring
 * @buckets: hash table of topics and prefixes; NULL before the first subscription
 * @bits: log2 of the number of @buckets
 * @topics: number of entries in @buckets
 * @subscriptions: number of subscriptions of all members
 * @searches: number of searches for subscribers
 * @prefixes: number of prefixes of each length
 */
struct topic_table {
	struct cds_hlist_head *buckets;
	unsigned int bits;
	unsigned int topics;
	unsigned int subscriptions;
	__u64 searches;
	unsigned int prefixes[DMRING_TOPIC_MAX + 1];
};

#define OFFER_BUCKETS	256U

/**
 * struct process_ring - an in-process ring
 * @node: in the list of rings; rings_lock
 * @snapshot: RCU; written under rings_lock
 * @next_id: next member ID; rings_lock
 * @waiting: number of members that wait for space; atomic
 * @generation: fork generation, so that a child does not see its parent's rings; invariant
 * @calls_lock: protects all request state; nests inside rings_lock and topics_lock
 * @offers: list of services; calls_lock
 * @by_name: hash table of @offers; calls_lock
 * @offer_count: length of @offers; calls_lock
 * @handles: last service number; calls_lock
 * @caps: last capability; calls_lock
 * @jobs: the first waiting job of each service; calls_lock
 * @has_jobs: @jobs is not empty; written under calls_lock
 * @status_lock: protects all statuses; nests inside rings_lock
 * @statuses: members that have a status, sorted by ID; status_lock
 * @topics_lock: protects all subscriptions; nests inside rings_lock
 * @topics: topics_lock
 * @bindings: of the queue groups; written under rings_lock and topics_lock
 * @name: invariant
 * @is_cut_off: the ring has no quorum; rings_lock
 * @loses_message: the next message is lost; atomic
 * @faults_lock: protects the stalled entries of all members
 */
struct process_ring {
	struct cds_list_head node;
	struct snapshot *snapshot;
	__u32 next_id;
	__u32 waiting;
	__u64 generation;
	pthread_mutex_t calls_lock;
	struct cds_list_head offers;
	struct cds_hlist_head by_name[OFFER_BUCKETS];
	unsigned int offer_count;
	__u32 handles;
	__u64 caps;
	struct cds_list_head jobs;
	bool has_jobs;
	pthread_mutex_t status_lock;
	struct cds_list_head statuses;
	pthread_mutex_t topics_lock;
	struct topic_table topics;
	struct cds_list_head bindings;
	char name[DMRING_NAME_SIZE];
	bool is_cut_off;
	bool loses_message;
	pthread_mutex_t faults_lock;
};

/**
 * struct blocked_send - the last send, if it failed with -EAGAIN and was not for all members
 * @type: DMRING_REC_REQUEST, DMRING_REC_TOPIC, or 0 for none
 * @len: as in struct packet
 * @flags: request: DMRING_REQUEST_*
 * @service: request: the service
 * @topic_len: message: length of @topic
 * @topic: message: the topic
 */
struct blocked_send {
	__u16 type;
	size_t len;
	__u32 flags;
	char service[DMRING_NAME_SIZE];
	__u8 topic_len;
	__u8 topic[DMRING_TOPIC_MAX];
};

/**
 * struct process_member - a member of an in-process ring
 * @r: head common to all handles
 * @ring: invariant, as are @max_bytes, @max_len and @max_requests
 * @rcu: for deferred freeing
 *
 * Send side:
 * @building: the open reservation
 * @tally: the accepted messages; other threads may read their number
 * @lost: how many of them a test has lost
 * @unsubmitted: messages were committed, but their receivers have not been woken
 * @audience: the result of the last search for subscribers, or NULL; private, and has no @members
 * @audience_size: capacity of @audience
 * @blocked: the request or message that a wait for space is for, if any
 * @space_fd: eventfd for waits for space, -1 until first needed
 *
 * Send side of any member:
 * @load: messages and bytes queued for this member; atomic
 * @dropped: messages that a lossy member has missed; atomic
 * @undelivered: counts its DMRING_EV_UNDELIVERED; atomic
 * @tail: tail of the queue
 * @is_cut_off: new messages and requests go to @stalled; written under faults_lock
 *
 * Receive side, shared with senders:
 * @head: head of the queue
 * @signalled: the eventfd has been written, or is about to be; xchg
 * @want: wake-up threshold in messages; written by the receive side
 * @kicked: a sender found the queue full below the threshold; atomic
 * @paused: a connection's DMRING_PAUSE_*; relaxed
 * @space_wanted: @space_fd needs a wake-up; set by the send side, cleared by xchg
 *
 * Receive side:
 * @taken: list of entries that are dequeued but not released
 * @taken_end: tail pointer of @taken
 * @cur: next entry to peek, NULL if it is still in the queue
 * @searched: NULL, or an entry from @cur on. Up to it, there is no request or reply
 * @last: last peeked entry
 * @pos: stream position of @cur
 * @dropped_told: how many of @dropped were reported as a gap
 * @gap: storage for that event
 * @ev: queue of skipped events
 * @ev_head: read position in @ev
 * @ev_tail: write position in @ev
 *
 * Protected by the ring's calls_lock:
 * @pending: own requests in flight, oldest first
 * @serving: requests that this member has to answer, oldest first
 * @serving_count: length of @serving
 * @jobs: the jobs of queue groups that this member has to end, oldest first, with a reference
 * @job_count: length of @jobs; read without the lock
 * @next_deadline: lower bound (ns) of the deadlines in @pending, 0 for none; read without the lock
 *
 * Protected by the ring's status_lock:
 * @with_status: node in the ring's statuses, or empty
 * @status: this member's status
 *
 * Protected by the ring's faults_lock:
 * @stalled: list of entries that wait for the quorum
 * @stalled_end: tail pointer of @stalled
 * @confirmed: the number of accepted messages when @is_cut_off was set; relaxed
 *
 * Protected by the ring's topics_lock:
 * @subscriptions: list of this member's subscriptions
 * @found_in: the last search that found this member, so that it gets a message only once
 */
struct process_member {
	struct dmring r;
	struct process_ring *ring;
	__u64 max_bytes;
	__u64 max_len;
	unsigned int max_requests;
	struct rcu_head rcu;

	alignas(SIDE_ALIGN) struct packet *building;
	struct dmring_tally tally;
	__u64 lost;
	bool unsubmitted;
	int space_fd;
	struct snapshot *audience;
	size_t audience_size;
	struct blocked_send blocked;

	alignas(SIDE_ALIGN) __u64 load;
	__u64 dropped;
	__u64 undelivered;
	struct cds_wfcq_tail tail;
	bool is_cut_off;

	alignas(SIDE_ALIGN) struct __cds_wfcq_head head;
	unsigned int signalled;
	__u64 want;
	unsigned int kicked;
	unsigned int paused;
	unsigned int space_wanted;

	alignas(SIDE_ALIGN) struct queue_entry *taken;
	struct queue_entry **taken_end;
	struct queue_entry *cur;
	struct queue_entry *searched;
	struct queue_entry *last;
	__u64 pos;
	__u64 dropped_told;
	struct dmring_ev gap;
	struct dmring_ev ev[EVENT_QUEUE_LEN];
	__u64 ev_head;
	__u64 ev_tail;

	alignas(SIDE_ALIGN) struct cds_list_head pending;
	struct cds_list_head serving;
	unsigned int serving_count;
	struct cds_list_head jobs;
	unsigned int job_count;
	__u64 next_deadline;

	struct cds_list_head with_status;
	struct dmring_member_status status;

	struct queue_entry *stalled;
	struct queue_entry **stalled_end;
	__u64 confirmed;

	struct cds_list_head subscriptions;
	__u64 found_in;
};

static inline struct process_member *process_member(struct dmring *r)
{
	return container_of(r, struct process_member, r);
}

/* Pairs with begin_stall() and dmring_process_end_stall() */
static inline bool is_cut_off(const struct process_member *m)
{
	return load_acquire(&m->is_cut_off);
}

/* Pairs with dmring_process_stable() */
static inline void count_message(struct process_member *m)
{
	store_release(&m->tally.accepted, m->tally.accepted + 1);
}

static inline __u64 cost(size_t len)
{
	return len < DMRING_COST_MIN ? DMRING_COST_MIN : len;
}

/* Do @bytes fit beside @load, in so many @queues of the member's size? */
static inline bool fits(const struct process_member *m, __u64 load, __u64 bytes, __u64 queues)
{
	__u64 len = load / ONE_MESSAGE;

	bytes += load % ONE_MESSAGE;
	return len < queues * m->max_len && (!len || bytes <= queues * m->max_bytes);
}

static inline bool skips(const struct process_member *from, const struct process_member *m)
{
	return m == from && from->r.flags & DMRING_NO_ECHO;
}

/* Does a broadcast of @from need space in the queue of @m? */
static inline bool waits_for(const struct process_member *from, const struct process_member *m)
{
	return !skips(from, m) && !(m->r.flags & DMRING_LOSSY);
}

/* RCU read-side section: the members stay alive from get_members() to put_members(). */
static inline struct snapshot *get_members(struct process_ring *ring)
{
	struct snapshot *s;

	urcu_bp_read_lock();
	s = rcu_dereference(ring->snapshot);
	tsan_acquire(s);
	return s;
}

static inline void put_members(struct process_ring *ring, struct snapshot *s)
{
	tsan_release(s);
	tsan_release(ring);
	urcu_bp_read_unlock();
}

/* process.c */
int dmring_process_attach(struct dmring **r, const char *name, const struct dmring_opts *o);
int dmring_process_free(struct dmring *r, bool forked);

/* queue.c: discard the unread broadcasts. Returns their load. No record may be held. */
__u64 dmring_process_drop_messages(struct process_member *m);

/* send.c */
void dmring_process_put_packet(struct packet *p);
void dmring_process_set_signal(struct process_member *m);
void dmring_process_signal(struct process_member *m);
void dmring_process_wake_reader(struct process_member *m);
bool dmring_process_take_space(struct process_member *m, __u64 bytes, __u64 queues);
void dmring_process_enqueue(struct process_member *m, struct queue_entry *entry, struct packet *p,
			    bool own);
void dmring_process_wake_senders(struct process_ring *ring);
/* Queue @p for all receivers of @s, or for none. On success, the receivers own @p. */
int dmring_process_deliver(struct process_member *from, struct snapshot *s, struct packet *p);
bool dmring_process_all_have_space(struct process_member *from, struct snapshot *s, size_t len);
bool dmring_process_has_space(struct process_member *from, size_t len);
int dmring_process_reserve(struct dmring *r, size_t len, void **buf);
int dmring_process_commit(struct dmring *r, size_t len);
void dmring_process_discard(struct dmring *r);
int dmring_process_submit(struct dmring *r);

/* queue.c */
bool dmring_process_queue_empty(struct process_member *m);
/* Move one entry from the queue to @taken; NULL if none is completely enqueued */
struct queue_entry *dmring_process_dequeue(struct process_member *m);
/* Remove the first unpeeked entry that has @type, and @ref unless that is 0; NULL if none does */
struct queue_entry *dmring_process_extract(struct process_member *m, __u16 type, __u64 ref);
/* Is a request to @service among the unpeeked entries? */
bool dmring_process_has_request(struct dmring *r, __u32 service);
/* Release all held and queued packets; no sender may still see the member */
void dmring_process_drain(struct process_member *m);

/* recv.c */
/* Is there a record or a gap that was not peeked? */
bool dmring_process_has_unread(struct process_member *m);
int dmring_process_next(struct dmring *r, struct dmring_msg *msg,
			enum dmring_want want);
void dmring_process_unpeek(struct dmring *r);
void dmring_process_consume(struct dmring *r);
int dmring_process_wait(struct dmring *r, unsigned int what, size_t n,
			int timeout_ms);
int dmring_process_wake(struct dmring *r);
int dmring_process_event(struct dmring *r, struct dmring_ev *ev);
int dmring_process_until(struct dmring *r);
int dmring_process_wait_reply(struct dmring *r, struct dmring_response *a);
/*
 * For a connection: remove the next reply from the queue, or the next request while only messages
 * are paused. Returns NULL if there is none. The descriptor then shows only what arrives later.
 * The caller owns a reference to the packet, which has the data of @msg.
 */
struct packet *dmring_process_take_private(struct dmring *r, struct dmring_msg *msg);
/* Whether the blocked send, or else a message of @n bytes, would be accepted or fail immediately */
bool dmring_process_can_send(struct process_member *m, size_t n);
int dmring_process_open_space_fd(struct process_member *m);

/* subscriptions.c */
int dmring_process_subscribe(struct dmring *r, const void *topic, size_t len, unsigned int flags);
/* On detach: end the member's subscriptions */
void dmring_process_unsubscribe_all(struct process_member *m);
/* Fill and return from->audience with the receivers of a message; NULL without memory */
struct snapshot *dmring_process_audience_locked(struct process_member *from, const __u8 *topic,
						size_t len);

/* publish.c */
int dmring_process_publish(struct dmring *r, const void *topic, size_t topic_len,
			   const struct dmring_body *body);
/* Whether the blocked message would now be accepted, or fail immediately */
bool dmring_process_can_publish(struct process_member *m);

/* services.c */
int dmring_process_offer(struct dmring *r, const char *service, bool end, __u32 *handle);
/* Whether the blocked request would now be accepted, or fail immediately */
bool dmring_process_can_request(struct process_member *m);

/* call.c */
/* These return a packet with one reference, or NULL. Without @data, the caller fills it. */
struct unicast *dmring_process_new_unicast(__u16 type, const void *data, size_t len);
struct unicast *dmring_process_new_request(struct process_member *m,
					   const struct dmring_in_request *q, const void *data,
					   size_t len);
/* Report a failed one-way request to its sender, if that is still a member; calls_lock */
void dmring_process_notify_sender(struct process_ring *ring, struct unicast *request, int error);
/* Queue a reference for @m and wake it regardless of its threshold. The space is reserved. */
void dmring_process_post(struct process_member *m, struct queue_entry *entry, struct unicast *u);
int dmring_process_request(struct dmring *r, const struct dmring_in_request *q, const void *data,
			   size_t len);
int dmring_process_reply(struct dmring *r, const struct dmring_in_reply *p, const void *data,
			 size_t len);
/* Fail the member's requests whose deadline has passed */
void dmring_process_expire(struct process_member *m);
/* On detach: end the member's requests. Its unread jobs are added to @jobs, the last one first. */
void dmring_process_end_calls_locked(struct process_member *m, struct cds_list_head *jobs);

/* status.c */
int dmring_process_status(struct dmring *r, __u32 state, __u32 progress, const char *text);
int dmring_process_statuses(struct dmring *r, __u64 *next, struct dmring_member_status *s,
			    unsigned int max);
/* On detach: remove the member's status */
void dmring_process_clear_status(struct process_member *m);

/* faults.c; see also connection.h */
int dmring_process_inject_locked(struct process_ring *ring, int fault);
/* Queue the stalled entries. This wakes nobody. */
void dmring_process_end_stall(struct process_member *m);
/* Accept a message and lose it, if a test has asked for that. Returns 1 then, else 0 or -ENOMEM. */
int dmring_process_lose_message(struct process_member *from);
/* After a loss, returns -ECONNRESET if the sender learns of it in no other way */
int dmring_process_report_loss(struct process_member *m);
__u64 dmring_process_stable(struct dmring *r);
int dmring_process_confirm(struct dmring *r, __u64 first, __u64 last, int timeout_ms);
int dmring_process_timed_out(struct dmring *r, const char *what);

#endif /* LIBDMRING_PROCESS_PROCESS_H */
