/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring: the operations of a member, which each back end implements
 *
 * kernel/ops.c has the table for a mapped slot, and process/ops.c that for an in-process ring.
 * The callers have checked the arguments.
 */
#ifndef DMRING_BACKEND_H
#define DMRING_BACKEND_H

#include "internal.h"
#include "timers.h"

/* Which records the next() operation returns */
enum dmring_want {
	WANT_DATA,	/* messages; events go to the event queue */
	WANT_GAPS,	/* messages and gaps; other events go to the event queue */
	WANT_ALL,	/* messages and events */
	WANT_EVENT,	/* events; -EAGAIN at a message */
};

/* What a thread waits for. Whoever has any of these may have to sleep in the ring for all. */
#define NEED_REPLY	1U
#define NEED_READ	2U
#define NEED_SPACE	4U
#define NEED_CONFIRM	8U
#define NEED_WRITE	(NEED_SPACE | NEED_CONFIRM)
/* Instead of those: the thread never sleeps in the ring, but other threads test its condition. */
#define NEED_NOTICE	16U

struct needs {
	unsigned int what;	/* NEED_* */
	__u64 room;		/* with NEED_SPACE: from dmring_ops.room */
	__u64 last;		/* with NEED_CONFIRM: the number of a message */
};

/* Make @to hold as soon as it or @more does. */
static inline void add_needs(struct needs *to, const struct needs *more)
{
	to->what |= more->what;
	if (more->what & NEED_WRITE) {
		to->room = earlier(to->room, more->room);
		to->last = earlier(to->last, more->last);
	}
}

/**
 * struct sleep - one sleep in the ring
 * @needs: those of all waiters
 * @until: its end (ns), 0 for never
 * @is_woken: that of the sleeping waiter
 * @may_spin: a program's own thread sleeps
 * @has_calls: own calls are in flight
 * @is_alone: the process has no other thread that could read
 * @tails: for the back end, to notice new records without the lock
 */
struct sleep {
	struct needs needs;
	__u64 until;
	const __u32 *is_woken;
	bool may_spin;
	bool has_calls;
	bool is_alone;
	__u64 tails;
};

/**
 * struct place - the position of a record in the member's stream
 * @rec: for dmring_member.barrier
 * @end: its end in the output space, or 0 if it is not from there
 * @is_due: everything before it has been taken from the member
 * @may_return: it is a call that the member may give back
 * @after: it is also behind so many records of the backlog, counted from the first one ever
 */
struct place {
	struct dmring_rec rec;
	__u64 end;
	bool is_due;
	bool may_return;
	__u64 after;
};

/* A record that is still in the member */
struct record {
	struct dmring_msg m;
	struct place place;
	__u64 deadline;		/* of a request (ns), 0 for none */
	struct packet *packet;	/* in process scope */
};

/**
 * struct dmring_ops - the operations of a back end
 * @attach: create a member; *@r is set on success
 * @free: leave the ring and free the handle. With @forked (in a child), touch nothing shared. Fails
 *        only with -ENOMEM, and then has no effect
 * @poll_fd: return the descriptor for poll(2), or -errno
 *
 * @reserve: reserve space and set *buf; -EAGAIN, -EMSGSIZE, -ENOTCONN
 * @commit: accept the open reservation
 * @discard: cancel the open reservation
 * @send: accept a message of up to DMRING_MSG_MAX bytes, whose topic may be empty. @headers is
 *        HEADERS_FLAGS() or DMRING_REC_WATERMARK. Returns 1 if it is also submitted, or else 0 or
 *        -errno. -EMSGSIZE has no message. After -EAGAIN, a wait for space waits for this message
 * @submit: ring the doorbell
 * @submit_later: like @submit, but the kernel may find the messages by itself
 * @confirm: as dmring_confirm(); @first is 0 for dmring_flush()
 * @timed_out: return -ETIMEDOUT, with the message @what and the reason why senders wait
 *
 * @next: peek at the next record, and count it in @held unless WANT_EVENT
 * @unpeek: undo the last @next; allowed only if nothing else is held
 * @check: check that all held records (with @last: the last one) are intact
 * @release: release all held records; rewinds on -EOVERFLOW
 * @consume: release all held records without checking them
 * @event: return the next queued event; otherwise search the stream
 * @wait: as dmring_wait()
 * @wake: cancel the current or the next wait for messages
 * @until: the longest time (ms) that a reader may sleep; negative for no limit
 * @set_buffered: as dmring_buffered_set(), with a time (ns)
 * @subscribe: change a subscription; @flags: DMRING_SUBSCRIBE_PREFIX and _END
 *
 * @offer: offer @service and set *handle, or (with @end) withdraw it
 * @offers_known: see dmring_offers_known_fn
 * @request: accept a request; the caller still has to call @submit
 * @queue_flags: the DMRING_REQUEST_* with which a request blocks no other
 * @reply: accept a reply; the caller still has to call @submit
 * @set_calling: note the start or end of dmring_call()
 * @shared: test whether a pointer is into the log, which the ring may overwrite
 * @wait_reply: wait for the next part of a reply and append it; held records stay valid
 *
 * @status: set this member's status
 * @statuses: read up to @max statuses from cursor *@next, and advance it. Returns the count, which
 *            is less than @max only at the end
 * @update_weight: derive the election weight from the CPU load, if an update is due
 * @position: fill in the position for p->view
 * @quorum: fill in the zeroed @q, as dmring_quorum_get()
 * @group: fill in the zeroed @group, as dmring_group_get(); NULL if the back end has none
 * @caught_up: as dmring_caught_up()
 * @excluded_until: when the read leases of the excluded hosts end (ns of CLOCK_BOOTTIME); 0 if
 *                  they have ended
 *
 * From @ballot to @reason, the others are those of the public functions with the same names.
 * Only a connection uses the rest, because its threads share the member:
 * @prepare: set up a new member
 * @is_attached: test the member; it may use a result that is one clock tick old, from *@checked_at
 * @take: find the next private record, whether it is due or not; -EAGAIN if there is none
 * @remove: remove that record. After -ENOTCONN, it may have gone to another member
 * @read: peek at the next record that precedes @before, which may be NULL. -EINPROGRESS: there is
 *        none, because @before or a record for @take is due
 * @find_end: set @p to the place behind everything that has arrived
 * @has_request: is a request to the service @handle unread?
 * @pause: tell the ring that the @kinds are paused. Only a server needs the change to be noticed
 * @room: what a wait for space must wait for, after the last send and for @len bytes
 * @has_room: test that
 * @submit_shared: like @submit, but concurrent calls may share a doorbell
 * @arm: prepare @s under the connection's lock
 * @sleep: submit and sleep, without that lock. Returns 0 or -errno
 * @kick: end the current or the next sleep; async-signal-safe
 * @undelivered: how many of its one-way requests have failed
 */
struct dmring_ops {
	int (*attach)(struct dmring **r, const char *name, const struct dmring_opts *o);
	int (*free)(struct dmring *r, bool forked);
	int (*poll_fd)(struct dmring *r);

	int (*reserve)(struct dmring *r, size_t len, void **buf);
	int (*commit)(struct dmring *r, size_t len);
	void (*discard)(struct dmring *r);
	int (*send)(struct dmring *r, const void *topic, size_t topic_len, const void *data,
		    size_t len, __u32 headers);
	int (*submit)(struct dmring *r);
	int (*submit_later)(struct dmring *r);
	int (*confirm)(struct dmring *r, __u64 first, __u64 last, int timeout_ms);
	int (*timed_out)(struct dmring *r, const char *what);

	int (*next)(struct dmring *r, struct dmring_msg *m, enum dmring_want want);
	void (*unpeek)(struct dmring *r);
	int (*check)(struct dmring *r, bool last);
	int (*release)(struct dmring *r);
	void (*consume)(struct dmring *r);
	int (*event)(struct dmring *r, struct dmring_ev *ev);
	int (*wait)(struct dmring *r, unsigned int what, size_t n, int timeout_ms);
	int (*wake)(struct dmring *r);
	int (*until)(struct dmring *r);
	void (*set_buffered)(struct dmring *r, __u32 count, __u64 since);
	int (*subscribe)(struct dmring *r, const void *topic, size_t len, unsigned int flags);

	int (*offer)(struct dmring *r, const char *service, bool end, __u32 *handle);
	int (*offers_known)(struct dmring *r, __u64 *mark);
	int (*request)(struct dmring *r, const struct dmring_in_request *q, const void *data,
		       size_t len);
	__u32 queue_flags;
	int (*reply)(struct dmring *r, const struct dmring_in_reply *p, const void *data,
		     size_t len);
	void (*set_calling)(struct dmring *r, bool calling);
	bool (*shared)(const struct dmring *r, const void *data);
	int (*wait_reply)(struct dmring *r, struct dmring_response *a);

	int (*status)(struct dmring *r, __u32 state, __u32 progress, const char *text);
	int (*statuses)(struct dmring *r, __u64 *next, struct dmring_member_status *s,
			unsigned int max);
	void (*update_weight)(struct dmring *r);
	int (*position)(struct dmring *r, struct dmring_position *p);
	int (*quorum)(struct dmring *r, struct dmring_quorum *q);
	void (*group)(struct dmring *r, struct dmring_group *group);
	int (*caught_up)(struct dmring *r, const void *topic, size_t len, __u64 *mark);
	__u64 (*excluded_until)(struct dmring *r);
	int (*ballot)(struct dmring *r, bool willing, unsigned int weight);
	int (*resign)(struct dmring *r);
	int (*in_office)(struct dmring *r);
	__u64 (*accepted)(struct dmring *r);
	__u64 (*sent)(struct dmring *r);
	__u64 (*stable)(struct dmring *r);
	__u64 (*dropped)(struct dmring *r);
	__u64 (*rejected)(struct dmring *r);
	__u32 (*max_msg)(struct dmring *r);
	int (*state)(struct dmring *r);
	int (*reason)(struct dmring *r);

	int (*prepare)(struct dmring *r);
	bool (*is_attached)(struct dmring *r, __u64 *checked_at);
	int (*take)(struct dmring *r, struct record *to);
	int (*remove)(struct dmring *r, const struct record *taken);
	int (*read)(struct dmring *r, const struct place *before, struct dmring_msg *m);
	void (*find_end)(struct dmring *r, struct place *p);
	bool (*has_request)(struct dmring *r, __u32 handle);
	void (*pause)(struct dmring *r, unsigned int kinds, bool is_server);
	__u64 (*room)(struct dmring *r, size_t len);
	bool (*has_room)(struct dmring *r, __u64 room);
	int (*submit_shared)(struct dmring *r);
	void (*arm)(struct dmring *r, struct sleep *s);
	int (*sleep)(struct dmring *r, const struct sleep *s);
	void (*kick)(struct dmring *r);
	__u64 (*undelivered)(struct dmring *r);
};

extern const struct dmring_ops dmring_kernel_ops, dmring_process_ops;

static inline const struct dmring_ops *backend_for(const struct dmring_opts *o)
{
	return o->scope == DMRING_PROCESS ? &dmring_process_ops : &dmring_kernel_ops;
}

/* Attach a member, without the services of @o. */
static inline int attach_member(struct dmring **r, const char *name, const struct dmring_opts *o)
{
	__u64 generation = dmring_fork_generation();
	int ret;

	if (!generation)
		return dmring_fail(-ENOMEM, "cannot attach: out of memory");

	ret = backend_for(o)->attach(r, name, o);
	if (ret)
		return ret;

	(*r)->ops = backend_for(o);
	(*r)->generation = generation;
	return 0;
}

/*
 * The result of a doorbell for accepted records. After any other error than -ENOTCONN, the program
 * would send them a second time.
 */
static inline int after_doorbell(int ret)
{
	return ret == -ENOTCONN ? ret : 0;
}

/* Does a message ring the doorbell itself? DMRING_BATCH applies only to those with a topic. */
static inline bool needs_doorbell(const struct dmring *r, size_t topic_len)
{
	return !topic_len || !(r->flags & DMRING_BATCH);
}

/* Called before every wait for messages */
static inline void update_member_weight(struct dmring *member)
{
	if (member->flags & DMRING_WEIGH)
		member->ops->update_weight(member);
}

#endif /* DMRING_BACKEND_H */
