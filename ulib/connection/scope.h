/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: what a connection needs from each kind of member */
#ifndef DMRING_CONNECTION_SCOPE_H
#define DMRING_CONNECTION_SCOPE_H

#include "../api/timers.h"
#include "../internal.h"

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
	__u64 room;		/* with NEED_SPACE: from scope.room() */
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
 * @tails: for the scope, to notice new records without the lock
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
 * struct scope - what a connection needs from its member, beyond struct dmring_ops
 * @prepare: set up a new member
 * @is_attached: test the member; it may use a result that is one clock tick old, from *@checked_at
 * @take: find the next private record, whether it is due or not; -EAGAIN if there is none
 * @free: remove that record. After -ENOTCONN, it may have gone to another member
 * @read: peek at the next record that precedes @before, which may be NULL. -EINPROGRESS: there is
 *        none, because @before or a record for @take is due
 * @mark_end: set @p to the place behind everything that has arrived
 * @has_request: is a request to the service @handle unread?
 * @pause: tell the ring that the @kinds are paused. Only a server needs the change to be noticed
 * @room: what a wait for space must wait for, after the last send and for @len bytes
 * @has_room: test that
 * @submit: ring the doorbell. Returns 0 or -ENOTCONN
 * @arm: prepare @s under the lock
 * @sleep: submit and sleep, without the lock. Returns 0 or -errno
 * @undelivered: how many of its one-way requests have failed
 * @kick: end the current or the next sleep; async-signal-safe
 */
struct scope {
	int (*prepare)(struct dmring *member, unsigned int call_limit);
	bool (*is_attached)(struct dmring *member, __u64 *checked_at);
	int (*take)(struct dmring *member, struct record *to);
	int (*free)(struct dmring *member, const struct record *taken);
	int (*read)(struct dmring *member, const struct place *before, struct dmring_msg *m);
	void (*mark_end)(struct dmring *member, struct place *p);
	bool (*has_request)(struct dmring *member, __u32 handle);
	void (*pause)(struct dmring *member, unsigned int kinds, bool is_server);
	__u64 (*room)(struct dmring *member, size_t len);
	bool (*has_room)(struct dmring *member, __u64 room);
	int (*submit)(struct dmring *member);
	void (*arm)(struct dmring *member, struct sleep *s);
	int (*sleep)(struct dmring *member, const struct sleep *s);
	__u64 (*undelivered)(struct dmring *member);
	void (*kick)(struct dmring *member);
};

extern const struct scope dmring_conn_kernel_scope, dmring_conn_process_scope;

#endif /* DMRING_CONNECTION_SCOPE_H */
