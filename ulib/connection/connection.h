/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring: connections, the handles of dmring_connect()
 *
 * A connection wraps a member, which is a handle as from dmring_attach(). It lets many threads use
 * that member under one lock, and replaces it after a forced detach. Received records are copied,
 * so a program never holds memory of a member.
 *
 *   futex             sleeping, and the lock
 *   kernel, process   what differs between the scopes
 *   wake              waking the waiting threads
 *   descriptor        what dmring_fd() shows
 *   inbox             the copies of received records
 *   settings          subscriptions, services, status and ballot
 *   serving           the requests in progress, and their limit
 *   results           the ends of own calls
 *   state             losing the member
 *   intake            taking records from the member
 *   drain             the steps of a graceful shutdown
 *   wait              one thread sleeps in the ring, and wakes the others
 *   reconnect         getting a new member
 *   background        the thread that attaches, and that waits on behalf of an event loop
 *   send, receive, calls, control   the operations of the handle
 *   fork, connect     its beginning and its end
 *
 * Calls only go upwards in this list. A function with a struct connection needs its lock, unless it
 * says otherwise. Nothing waits for long with that lock, so every timeout can end on time.
 */
#ifndef DMRING_CONNECTION_H
#define DMRING_CONNECTION_H

#include "../api/call-queue.h"
#include "../clock.h"
#include "../kernel/stream.h"
#include "futex.h"

#define WHY_SIZE	256
#define LOOK_MS		500	/* an idle connection notices a forced detach within this time */

/* What a thread waits for. Whoever has any of these may have to sleep in the ring for all. */
#define NEED_REPLY	1U
#define NEED_READ	2U
#define NEED_SPACE	4U
#define NEED_CONFIRM	8U
#define NEED_WRITE	(NEED_SPACE | NEED_CONFIRM)

struct connection;
struct waiter;

typedef bool condition_fn(struct connection *c, const struct waiter *w);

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
 * struct waiter - a waiting thread
 * @is_done: tests the condition. Other threads call it too, unless @needs is empty
 * @needs: what may make the condition true. Other causes wake the thread explicitly
 * @deadline: in ns, 0 for never
 * @call: the call whose result it waits for, or NULL
 * @ends_with_drain: the deadline of a drain ends the wait too
 * @is_interruptible: a signal handler ends the wait
 * @is_asleep: it has released the lock
 * @is_woken: its futex; atomic
 * @node: in the connection's waiters
 */
struct waiter {
	condition_fn *is_done;
	struct needs needs;
	__u64 deadline;
	const struct own_call *call;
	bool ends_with_drain;
	bool is_interruptible;
	bool is_asleep;
	__u32 is_woken;
	struct cds_list_head node;
};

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
 */
struct place {
	struct dmring_rec rec;
	__u64 end;
	bool is_due;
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
 * @room: what a wait for space must wait for, after the last send and for @len bytes
 * @has_room: test that
 * @arm: prepare @s under the lock
 * @sleep: submit and sleep, without the lock. Returns 0 or -errno
 * @kick: end the current or the next sleep; async-signal-safe
 */
struct scope {
	int (*prepare)(struct dmring *member, unsigned int call_limit);
	bool (*is_attached)(struct dmring *member, __u64 *checked_at);
	int (*take)(struct dmring *member, struct record *to);
	int (*free)(struct dmring *member, const struct record *taken);
	int (*read)(struct dmring *member, const struct place *before, struct dmring_msg *m);
	void (*mark_end)(struct dmring *member, struct place *p);
	__u64 (*room)(struct dmring *member, size_t len);
	bool (*has_room)(struct dmring *member, __u64 room);
	void (*arm)(struct dmring *member, struct sleep *s);
	int (*sleep)(struct dmring *member, const struct sleep *s);
	void (*kick)(struct dmring *member);
};

extern const struct scope dmring_conn_kernel_scope, dmring_conn_process_scope;

/* The type of the item that follows the last one that a drain returns */
#define REC_END		0xffff

/**
 * struct item - the copy of a record
 * @node: in the inbox, or in the held items
 * @m: points into the item
 * @deadline: as in struct record
 * @is_claimed: it no longer depends on the member. A request then has the program's service number
 * @owner: a pointer to it that is cleared when it leaves the inbox, or NULL
 * @capacity: size of @data, which starts with the topic's header if there is one
 */
struct item {
	struct cds_list_head node;
	struct dmring_msg m;
	struct place place;
	__u64 deadline;
	bool is_claimed;
	struct item **owner;
	size_t capacity;
	struct dmring_ident ident;

	alignas(DMRING_ALIGN) __u8 data[];
};

/**
 * struct inbox - the records that the program has yet to read
 * @items: in their order. Unread broadcasts between them are still in the member
 * @bytes: the memory of @items
 * @replies: number of replies in @items
 * @partial: the request whose last fragment is missing, or NULL
 * @spare: a small unused item, or NULL
 * @is_full: the member takes no requests
 */
struct inbox {
	struct cds_list_head items;
	size_t bytes;
	size_t replies;
	struct item *partial;
	struct item *spare;
	bool is_full;
};

/* The requests that the program has read and not answered; @limit is what the member takes */
struct serving {
	struct served {
		__u64 cap;
		__u64 deadline;
	} *all;
	unsigned int count;
	unsigned int capacity;
	unsigned int limit;
	bool is_inherited;	/* this child of fork() has not read a request yet */
};

/* The threads that have sent. One thread's flush must not hide a loss from another thread. */
struct senders {
	struct sender {
		pthread_t thread;
		__u64 first;	/* its first message whose outcome it has not learned, or 0 */
	} *all;			/* the latest sender comes first */
	size_t count;
};

/* Where the result of a call goes */
enum call_kind {
	CALL_SYNC,	/* to the buffer of dmring_call() */
	CALL_BEGUN,	/* to a struct dmring_result */
	CALL_STREAM,	/* to dmring_next(), part by part; the connection frees the call */
};

/**
 * struct own_call - a call of the program
 * @queued: in the connection's queue until @is_done. Its cookie is the connection's own
 * @cookie: the program's
 * @has_parts: some of the reply has arrived
 * @first_error: the -errno with which it lost its first server and was repeated, or 0
 * @response: the result, except with CALL_STREAM. With CALL_BEGUN, @reply has its data
 * @reply: the reply so far, or NULL
 * @notice: the item that tells dmring_next() of the end, or NULL. It exists in advance, so that
 *          ending a call cannot fail. After @is_done, it is in the inbox
 */
struct own_call {
	struct dmring_queued queued;
	enum call_kind kind;
	__u64 cookie;
	bool is_done;
	bool has_parts;
	int first_error;
	struct dmring_response *response;
	struct item *reply;
	struct item *notice;
};

enum setting_kind { SET_TOPIC, SET_PREFIX, SET_SERVICE };

/**
 * struct settings - what each new member gets. A writer needs both locks, a reader either
 * @tree: the subscriptions and services, for tsearch(3)
 * @all: the same, oldest first
 * @is_deferring: dmring-host was stopped, so changes are only recorded for dmring_conn_catch_up()
 * @subscriptions: how many of them are no services
 * @next_number: above all service numbers that the program has got
 * @number_base: the program's number of a service is the member's plus this, unless it is restored
 * @restored: the numbers of the @restored_count services that the member has inherited
 */
struct settings {
	void *tree;
	struct cds_list_head all;
	bool is_deferring;
	size_t subscriptions;

	__u32 next_number;
	__u32 number_base;
	struct renumbered {
		__u32 handle;
		__u32 number;
	} *restored;
	size_t restored_count;

	bool has_status;
	struct dmring_member_status status;
	bool has_ballot;
	bool is_willing;
	unsigned int weight;
};

/**
 * struct descriptor - the socket pair behind dmring_fd()
 * @ours: the library's end, or -1 if there is no pair. The program's end is in struct dmring
 * @is_readable: the program's end has a byte
 * @blocked: what the last send or confirmation lacked. Until that comes, the end is not writable
 */
struct descriptor {
	int ours;
	bool is_readable;
	struct needs blocked;
};

/**
 * struct background - the connection's own thread
 * @is_running: false in a child of fork() that has not used the connection
 * @is_stopping: dmring_detach() has begun
 * @has_stopped: the thread no longer uses the member
 * @is_orphan: dmring_detach() has returned, so the thread frees the connection with @free
 * @attempts: number of finished attempts to attach or to restore
 * @fetch_until: the end (ns) of DRAIN_FETCHING
 * @postponed_until: dmring-host is late, so no job asks it about the member before this time (ns)
 * @retry_at: the time of the next attempt (ns)
 * @denied_since: when the attempts began to fail for a cause that needs an administrator, or 0
 */
struct background {
	pthread_t thread;
	struct waiter waiter;
	bool is_running;
	bool is_stopping;
	bool has_stopped;
	bool is_orphan;
	void (*free)(struct connection *c);

	__u64 attempts;
	__u64 fetch_until;
	__u64 postponed_until;
	__u64 retry_at;
	unsigned int backoff_ms;
	__u64 denied_since;
};

enum drain_step { DRAIN_NONE, DRAIN_FETCHING, DRAIN_SERVING, DRAIN_READING, DRAIN_FLUSHING };

/**
 * struct connection - the handle of dmring_connect()
 * @r: head common to all handles
 * @scope: invariant, as are @name, @opts and @host
 * @host: $DMRING_HOST at the time of dmring_connect(), or ""
 * @node: in the list of all connections; see fork.c
 * @reserved: the open reservation; the send side
 * @drain_until: the deadline (ns) of dmring_drain(), or 0; atomic
 * @users: threads that use @member without the lock, except @sleeper; atomic
 * @settings_lock: held while settings are applied to a member, which may block. Taken before @lock
 *
 * @lock protects all further fields.
 * @member: NULL while it is not attached. Signal handlers load it too
 * @kernel: the same, but NULL in process scope
 * @lost_member: a member that the background thread has yet to free
 * @checked_at: for scope.is_attached()
 * @members: how many it has had
 * @is_dormant: it was forked, or evicted for not reading. The program has not read since
 * @is_restored: @member has all settings, and may be read
 * @owes_gap: the next restored member begins with a gap
 * @is_gap_late: restoring takes longer than a read that must not block can wait
 * @has_read: the program has tried to read
 * @is_final: it will not attach again
 * @reason: DMRING_REASON_* of the last member
 * @error: why it is not attached, as -errno; @why has the message
 * @servers_by: until this time (ns), a service without servers is taken to be reconnecting too
 * @tally: that of the last member, while there is none
 * @waiters: all waiting threads
 * @needy: how many of them have needs
 * @sleeper: the one that sleeps in the ring, or NULL. @sleep is valid meanwhile
 * @held: the items that the program may be using
 * @events: the skipped events
 * @is_unsubmitted: records may lack a doorbell. Read without the lock
 * @drained: what dmring_next() returns from now on, or 0
 */
struct connection {
	struct dmring r;
	const struct scope *scope;
	char *name;
	struct dmring_opts opts;
	char *host;
	struct cds_list_head node;
	void *reserved;
	__u64 drain_until;
	unsigned int users;
	pthread_mutex_t settings_lock;

	struct lock lock;
	struct dmring *member;
	struct dmring_member *kernel;
	struct dmring *lost_member;
	__u64 checked_at;
	__u64 members;
	bool is_dormant;
	bool is_restored;
	bool owes_gap;
	bool is_gap_late;
	bool has_read;
	bool is_final;
	int reason;
	int error;
	char why[WHY_SIZE];
	__u64 servers_by;
	struct dmring_tally tally;

	struct cds_list_head waiters;
	unsigned int needy;
	struct waiter *sleeper;
	const struct sleep *sleep;

	struct inbox inbox;
	struct cds_list_head held;
	struct dmring_events events;
	bool is_paused;
	bool is_unsubmitted;
	enum drain_step drain_step;
	int drained;

	struct senders senders;
	struct serving serving;
	struct settings settings;
	struct descriptor descriptor;
	struct background background;
	struct dmring_call_queue queue;
};

static inline struct connection *connection_of(struct dmring *r)
{
	return container_of(r, struct connection, r);
}

static inline struct connection *lock_connection(struct dmring *r)
{
	take_lock(&connection_of(r)->lock);
	return connection_of(r);
}

/* Returns @result. */
static inline int unlock_with(struct connection *c, int result)
{
	drop_lock(&c->lock);
	return result;
}

/* The start of a public function that only connections have; without the lock */
static inline int check_connection(struct dmring *r, const char *function)
{
	int ret = dmring_api_enter(r);

	if (ret || r->flags & IS_CONNECTION)
		return ret;
	return dmring_fail(-EOPNOTSUPP, "%s() needs a handle of dmring_connect()", function);
}

static inline void set_member(struct connection *c, struct dmring *member)
{
	__atomic_store_n(&c->member, member, __ATOMIC_SEQ_CST);
	c->kernel = member && c->opts.scope == DMRING_KERNEL ? dmring_member(member) : NULL;
	c->is_restored = false;
}

/* Keep c->member, or NULL, from being freed. Pairs with dmring_conn_free_lost_member(). */
static inline struct dmring *pin_member(struct connection *c)
{
	__atomic_add_fetch(&c->users, 1, __ATOMIC_SEQ_CST);
	return __atomic_load_n(&c->member, __ATOMIC_SEQ_CST);
}

static inline void unpin_member(struct connection *c)
{
	__atomic_sub_fetch(&c->users, 1, __ATOMIC_RELEASE);
}

static inline bool has_calls(struct connection *c)
{
	return !cds_list_empty(&c->queue.all);
}

static inline struct item *first_item(struct cds_list_head *list)
{
	return cds_list_empty(list) ? NULL : container_of(list->next, struct item, node);
}

static inline bool is_event(const struct item *item, __u16 what)
{
	return item->m.type == DMRING_REC_EVENT &&
	       ((const struct dmring_ev *)item->m.data)->what == what;
}

static inline struct dmring_tally *tally_of(struct connection *c)
{
	return c->kernel ? &c->kernel->tally : &c->tally;
}

static inline __u64 room_for(struct connection *c, size_t len)
{
	return c->member ? c->scope->room(c->member, len) : DMRING_ALIGN;
}

/* A wait of the program. One that takes no time has a deadline in the past. */
static inline struct waiter waiter_for(const struct connection *c, condition_fn *is_done,
				       unsigned int what, int timeout_ms)
{
	return (struct waiter){
		.is_done = is_done, .needs.what = what,
		.deadline = timeout_ms ? deadline_in(timeout_ms) : 1,
		.ends_with_drain = true, .is_interruptible = c->r.flags & DMRING_INTERRUPT,
	};
}

/* Whether the program gets nothing but replies */
static inline bool reads_only_replies(const struct connection *c)
{
	if (c->is_paused || c->drain_step == DRAIN_NONE)
		return c->is_paused;

	/* The ring no longer keeps the limit. */
	return c->drain_step == DRAIN_FLUSHING ||
	       (c->opts.max_requests && c->serving.count >= c->opts.max_requests);
}

/* wake.c */
void dmring_conn_wake(struct connection *c, struct waiter *w);
void dmring_conn_wake_all(struct connection *c);
/* Make all waiters test their conditions. It needs no lock, and is async-signal-safe. */
void dmring_conn_interrupt(struct connection *c);

/* descriptor.c. Opening keeps the number of an earlier descriptor, and returns 0 or -errno. */
int dmring_conn_open_descriptor(struct connection *c);
void dmring_conn_close_descriptor(struct connection *c);
void dmring_conn_show_readable(struct connection *c, bool is_readable);
/* Show that @needs must be met before the next send; NULL: nothing is lacking. */
void dmring_conn_show_blocked(struct connection *c, const struct needs *needs);
void dmring_conn_show_hangup(struct connection *c);

/* inbox.c. Copy @m, or append its data to *@item if that is not NULL. False: out of memory. */
bool dmring_conn_copy(struct connection *c, struct item **item, const struct dmring_msg *m);
void dmring_conn_free_item(struct connection *c, struct item *item);
void dmring_conn_set_full(struct connection *c, bool is_full);
void dmring_conn_push(struct connection *c, struct item *item, bool at_front);
void dmring_conn_remove(struct connection *c, struct item *item);
void dmring_conn_discard(struct connection *c, struct item *item);
bool dmring_conn_push_event(struct connection *c, __u16 what, __u16 reason, bool at_front);
void dmring_conn_empty_inbox(struct connection *c);

/* serving.c. Claim a request for the program. Returns 0, -ETIMEDOUT, -ENOTCONN or -ENOMEM. */
int dmring_conn_begin_serving(struct connection *c, struct item *request);
void dmring_conn_end_serving(struct connection *c, __u64 cap);
void dmring_conn_set_limit(struct connection *c, unsigned int limit);
/* Whether a request that has not expired is in progress */
bool dmring_conn_is_serving(struct connection *c);

/* results.c. Pass the reply to its call. */
void dmring_conn_take_reply(struct connection *c, const struct record *reply);
void dmring_conn_fail_call(struct connection *c, struct dmring_queued *p, int error);
/* The member is gone: fail the calls that the next one cannot send, or @all of them. */
void dmring_conn_break_calls(struct connection *c, bool all);
void dmring_conn_run_queue(struct connection *c);

/* settings.c. These need settings_lock instead of the lock. In the first three, @member may
 * be NULL.
 */
int dmring_conn_add_setting(struct connection *c, struct dmring *member, enum setting_kind kind,
			    const void *name, size_t len, __u32 *number);
int dmring_conn_remove_setting(struct connection *c, struct dmring *member, enum setting_kind kind,
			       const void *name, size_t len);
/* Returns false if @only_spare, for a kernel ring, has kept a service that has a backlog. */
bool dmring_conn_withdraw_all(struct connection *c, struct dmring *member, bool only_spare);
/* Give a new @member the status and the ballot. */
int dmring_conn_begin_member(struct connection *c, struct dmring *member);
/* Give it the subscriptions that it lacks, and maybe the services. */
int dmring_conn_restore(struct connection *c, struct dmring *member, bool with_services);
/* Give it the changes that were deferred. */
int dmring_conn_apply_deferred(struct connection *c, struct dmring *member);
void dmring_conn_free_settings(struct connection *c);
/* With either lock: the program's number for the member's @handle of a service */
__u32 dmring_conn_service_number(const struct connection *c, __u32 handle);

/* state.c. Give up the member. If it is still attached, this thread's error message says why. */
void dmring_conn_lose(struct connection *c);
/* The connection, which has no member, will not attach again. */
void dmring_conn_end(struct connection *c);
/* Whether what @needs names for a sender has come, or will never come */
bool dmring_conn_is_writable(struct connection *c, const struct needs *needs);
/* As dmring_member_outcome(), with or without a member */
int dmring_conn_outcome(struct connection *c, __u64 first, __u64 last);
__u64 dmring_conn_unflushed(struct connection *c);

static inline void check_member(struct connection *c)
{
	if (c->member && !c->scope->is_attached(c->member, &c->checked_at))
		dmring_conn_lose(c);
}

/* intake.c. Take all private records. Returns false if the inbox is too full for that. */
bool dmring_conn_collect(struct connection *c);
/* The next item for the program, which stays in the inbox; or NULL */
struct item *dmring_conn_fetch(struct connection *c);

/* The same, right after a wait that has probably fetched it */
static inline struct item *fetch_again(struct connection *c)
{
	struct item *first = first_item(&c->inbox.items);

	if (first && first->place.is_due && c->is_restored && !reads_only_replies(c))
		return first;
	return dmring_conn_fetch(c);
}

/* drain.c. Go on with a drain. Returns its result, or 0 while it lasts. */
int dmring_conn_drain_result(struct connection *c);
/* Return c->drained, with its message. */
int dmring_conn_drain_error(const struct connection *c);

/* Whether a read would return something */
static inline bool is_readable(struct connection *c)
{
	if (load_relaxed(&c->drain_until) && dmring_conn_drain_result(c))
		return true;
	return dmring_conn_fetch(c) || c->is_final;
}

/* wait.c. Returns 0 when @w is done, -ETIMEDOUT, -ETIME or -EINTR. It releases the lock. */
int dmring_conn_wait(struct connection *c, struct waiter *w);
/* The state has changed outside a wait: wake those whom that concerns. */
void dmring_conn_notify(struct connection *c);
void dmring_conn_submit(struct connection *c);
/* How many connections of this process have a thread; atomic */
extern unsigned int dmring_conn_threads;

/* The member has accepted a request or reply. */
static inline void submit_unless_batching(struct connection *c)
{
	store_relaxed(&c->is_unsubmitted, true);
	if (!(c->r.flags & DMRING_BATCH))
		dmring_conn_submit(c);
}

/* reconnect.c: one attempt to get a member, to restore it, or to apply deferred changes */
void dmring_conn_attach(struct connection *c);
void dmring_conn_resume(struct connection *c);
void dmring_conn_catch_up(struct connection *c);
void dmring_conn_free_lost_member(struct connection *c);

/* background.c */
int dmring_conn_start(struct connection *c);
/* Let the thread try now what it has to do, and wait for that until @deadline (ns; 0 for never). */
void dmring_conn_await_attempt(struct connection *c, __u64 deadline);
/* The same, but not while dmring-host is stopped. @error is then -ETIMEDOUT. */
void dmring_conn_try_once(struct connection *c, __u64 deadline);
/* Is the member's dmring-host stopped? It releases the lock. */
bool dmring_conn_is_host_stopped(struct connection *c);
/* There is no member. Returns -EAGAIN, -ENOTCONN, or 0 if there is one after all. */
int dmring_conn_missing_member(struct connection *c);
/* The program reads, so end dormancy. */
void dmring_conn_rouse(struct connection *c);
/* The descriptor or the calls have changed, so the thread may have more to wait for. */
void dmring_conn_review(struct connection *c);
/* Without the lock: leave the ring, and call @free now or later. */
void dmring_conn_stop(struct connection *c, void (*free)(struct connection *c));

/* Returns 0 if there is a member, else -EAGAIN or -ENOTCONN. */
static inline int require_member(struct connection *c)
{
	check_member(c);
	return c->member ? 0 : dmring_conn_missing_member(c);
}

/* send.c. The member has returned @ret for a send of @len bytes. Returns the program's result. */
int dmring_conn_failed_send(struct connection *c, int ret, size_t len);
/*
 * The connection on which this thread waits for room for a reply, or NULL; only compared.
 * The member knows only the last failed send, which may be another thread's.
 */
extern __thread const struct connection *dmring_conn_blocked_reply;

/* calls.c: dmring_call_queue.send */
int dmring_conn_send_request(struct dmring *r, struct dmring_queued *p);

/* Each of these files fills in its operations, which take the lock themselves. */
void dmring_conn_send_ops(struct dmring_ops *ops);
void dmring_conn_receive_ops(struct dmring_ops *ops);
void dmring_conn_call_ops(struct dmring_ops *ops);
void dmring_conn_control_ops(struct dmring_ops *ops);

/* fork.c; without the lock. Registering returns 0 or -errno. */
int dmring_conn_register(struct connection *c);
void dmring_conn_unregister(struct connection *c);

#endif /* DMRING_CONNECTION_H */
