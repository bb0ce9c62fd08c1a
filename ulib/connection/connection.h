/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring: connections, the handles of dmring_connect()
 *
 * A connection wraps a member, which is a handle as from dmring_attach(). It lets many threads use
 * that member under one lock, and replaces it after a forced detach. Received records are copied,
 * so a program never holds memory of a member.
 *
 *   lifecycle         the states, and their transitions
 *   futex             sleeping
 *   alarm             how the ring wakes the background thread
 *   wake              waking the waiting threads
 *   descriptor        what dmring_fd() shows
 *   read-fd           what dmring_read_fd() shows
 *   inbox             the copies of received records
 *   backlog           the copies of messages that a slow program has not asked for yet
 *   settings          subscriptions, services, status and ballot
 *   service-limits    the limits of single services
 *   serving           the requests in progress, and their limit
 *   loopback          the calls that the connection serves itself
 *   results           the ends of own calls
 *   unread            the requests that a withdrawn service has left
 *   state             losing the member
 *   reported          the failures that the program knows of
 *   intake            taking records from the member
 *   drain             the steps of a graceful shutdown
 *   wait              one thread sleeps in the ring, and wakes the others
 *   batch             one doorbell for many calls and replies
 *   jobs              ending the jobs that the program has finished
 *   prefetch          a higher limit for a fast server
 *   changes           subscribing without blocking
 *   spill             filling the backlog after an alert
 *   reconnect         getting a new member
 *   background        the thread that attaches, and that waits on behalf of an event loop
 *   send, receive, calls, control   the functions that api/ calls (entry.h)
 *   visible           whether it has read all confirmed messages
 *   linger            waiting for what it has sent, before it closes
 *   fork, connect     its beginning and its end
 *
 * Calls only go upwards in this list. This header has the shared state. Each part declares its
 * functions in its own header, so the includes of a file show which parts it uses.
 *
 * A function with a struct connection needs its lock, unless it says otherwise. Nothing waits for
 * long with that lock, so every timeout can end on time.
 */
#ifndef DMRING_CONNECTION_H
#define DMRING_CONNECTION_H

#include "../backend.h"
#include "../call-queue.h"
#include "../clock.h"
#include "../kernel/stream.h"
#include "../process/connection.h"
#include "futex.h"
#include "lifecycle.h"

#define PAUSE_ALL	(DMRING_PAUSE_MESSAGES | DMRING_PAUSE_REQUESTS)
#define USERS_AWAITED	0x80000000U	/* the background thread waits until there is no user */
#define LOOK_MS		500	/* between looks at what may not wake a waiting thread */

struct connection;
struct item;
struct own_call;
struct waiter;

typedef bool condition_fn(struct connection *c, const struct waiter *w);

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
 * struct inbox - the records that the program has yet to read
 * @items: in their order. Unread broadcasts between them are still in the member
 * @parked: requests that were first in @items, and have to wait; see intake.c
 * @bytes: the memory of both
 * @replies: number of replies in @items
 * @partial: the request whose last fragment is missing, or NULL
 * @spare: a small unused item, or NULL
 * @is_full: the member takes no requests
 * @has_seen_headers: a message had headers, so the fast path expects more
 */
struct inbox {
	struct cds_list_head items;
	struct cds_list_head parked;
	size_t bytes;
	size_t replies;
	struct item *partial;
	struct item *spare;
	bool is_full;
	bool has_seen_headers;
};

/**
 * struct backlog - broadcasts that have left the member, and are not in the inbox yet
 * @items: in their order
 * @bytes: their memory
 * @added: how many it has ever had
 * @taken: how many of those are gone
 * @dropped_seen: the kernel's count of skipped records when @items were last empty
 * @dropped: records of this member that a gap has removed from it
 * @queued: older messages, which wait in the program's own queue since @queued_since (ns)
 * @reads: messages that the program has read since @alerted_at (ns)
 */
struct backlog {
	struct cds_list_head items;
	size_t bytes;
	__u64 added;
	__u64 taken;
	__u64 dropped_seen;
	__u64 dropped;
	__u32 queued;
	__u64 queued_since;
	__u64 reads;
	__u64 alerted_at;
};

/* The requests that the program has read and not answered; @limit is what the member takes */
struct serving {
	struct served {
		__u64 cap;
		__u64 deadline;
		__u64 last_call;	/* the serial of the newest own call when it was read */
		__u32 service;
		bool is_blocked;	/* its reply has failed for lack of DMRING_ROOM_REPLY */
		bool is_aside;		/* it has had to wait for a place of its service */
		bool is_job;
		bool is_finished;	/* a job whose end, with @error, has found no space */
		__u16 error;
	} *all;			/* oldest first */
	unsigned int count;
	unsigned int capacity;
	unsigned int limit;
	bool is_inherited;	/* this child of fork() has not read a request yet */
	bool is_late_reply_blocked;	/* the same as @is_blocked, for expired requests */
	bool has_one_way;	/* it has read a one-way request since the drain last looked */
	bool has_heirs;		/* in a drain: other servers can get the unread jobs */
	bool holds_job;		/* a held item may have a job that is not ended */
	bool lacks_place;	/* see dmring_connection_set_jobs_full() */
	bool has_unsent_end;	/* one of @all may have @is_finished */
	unsigned int readers;	/* threads that have read a request: 0, 1, or 2 for several */
	pthread_t reader;	/* the latest of them */
};

/* The services that have a limit of their own. @full of them have no free place. */
struct limits {
	struct service_limit {
		__u32 service;
		unsigned int places;	/* with DMRING_LIMIT_DEFAULT_JOBS */
		bool is_full;
	} *all;			/* NULL if there has never been one */
	unsigned int count;
	unsigned int full;
};

/**
 * struct prefetch - the speed of a server for which requests are queued
 * @count: the member takes at least so many requests, until @expires (ns)
 * @allowed_at: @count stays 0 until then (ns), because a request was slow
 * @began_at: when (ns) the program read its last call, if the next was waiting; else 0
 * @samples: so many such calls have taken @busy_ns since @count was last set
 * @has_surplus: @count has fallen, and the background thread has yet to return the calls beyond it
 */
struct prefetch {
	unsigned int count;
	__u64 expires;
	__u64 allowed_at;
	__u64 began_at;
	unsigned int samples;
	__u64 busy_ns;
	bool has_surplus;
};

/**
 * struct batch - the pace of the calls and replies
 * @sent_at: when (ns) the last one was sent that might have begun a batch
 * @had_work: the program had further records to read at the last one
 * @run: so many have followed each other quickly
 * @job_ends: so many ends of jobs have not rung the doorbell
 * @is_deferred: a timer may be all that will ring the doorbell. Read without the lock
 */
struct batch {
	__u64 sent_at;
	bool had_work;
	unsigned int run;
	unsigned int job_ends;
	bool is_deferred;
};

/**
 * struct loopback - the calls to the connection's own services
 * @count: how many have not ended
 * @sent: those that are with the ring. @recalled has those that it was asked to return
 * @returned: those that wait for the program
 * @request: the request of @next, which is one of those, in the inbox; or NULL
 * @handover: the cookie of a one-way request that the program has just read, or 0
 * @renew_at: when (ns) the ring may be asked again
 * @newest: the serial of the newest call when @renew_at was set. @overdue is its previous value
 * @is_promised: the program has called dmring_serve_self()
 * @is_paused: by dmring_pause()
 */
struct loopback {
	size_t count;
	struct cds_list_head sent;
	struct cds_list_head recalled;
	struct cds_list_head returned;
	struct own_call *next;
	struct item *request;
	__u64 handover;
	__u64 renew_at;
	__u64 newest;
	__u64 overdue;
	bool is_promised;
	bool is_paused;
};

/* The threads that have sent. One thread's flush must not hide a loss from another thread. */
struct senders {
	struct sender {
		pthread_t thread;
		__u64 first;	/* its first message whose outcome it has not learned, or 0 */
		__u64 next_loss; /* its flush fails from these one_way_losses on, or 0 */
	} *all;			/* the latest sender comes first */
	size_t count;
};

/**
 * struct reported - what the program knows to be lost or unconfirmed
 * @messages: the messages up to this number. Those that it was not told of are confirmed
 * @one_way_sent: so many one-way requests, if the connection has had @member members
 */
struct reported {
	__u64 messages;
	__u64 one_way_sent;
	__u64 member;
};

/**
 * struct settings - what each new member gets. A writer needs both locks, a reader either
 * @tree: the subscriptions and services, for tsearch(3)
 * @all: the same, oldest first
 * @retired: the services that the drain has withdrawn; the connection can still call them
 * @is_deferring: dmring-host was stopped, so changes are only recorded for dmring_conn_catch_up()
 * @has_withdrawn: the program has withdrawn a service; settings_lock
 * @subscriptions: how many of them are no services
 * @next_number: above all service numbers that the program has got
 * @number_base: the program's number of a service is the member's plus this, unless it is restored
 * @restored: the numbers of the @restored_count services that the member has inherited
 */
struct settings {
	void *tree;
	struct cds_list_head all;
	struct cds_list_head retired;
	bool is_deferring;
	bool has_withdrawn;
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
 * struct read_fd - the descriptor of dmring_read_fd()
 * @set: an epoll set, or -1
 * @member_fd: the member's entry in it, or -1
 * @is_in_read: the inbox's first item is on its way to the program, and needs no wake-up
 */
struct read_fd {
	int set;
	int member_fd;
	bool is_in_read;
};

/**
 * struct background - the connection's own thread
 * @is_running: false in a child of fork() that has not used the connection
 * @is_stopping: dmring_detach() has begun
 * @has_stopped: the thread no longer uses the member
 * @is_orphan: dmring_detach() has returned, so the thread frees the connection with @free
 * @is_idle: its last wait has timed out
 * @is_polling: it sleeps in poll(2); atomic
 * @wake_fd: an eventfd that ends such a sleep, or -1; invariant while the thread runs
 * @to_free: a member that the connection has given up, or NULL
 * @attempts: number of finished attempts to attach or to restore
 * @fetch_until: the end (ns) of DRAIN_FETCHING
 * @one_way_until: one-way requests can postpone that end until this time (ns)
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

	bool is_idle;
	bool is_polling;
	int wake_fd;

	struct dmring *to_free;
	__u64 attempts;
	__u64 fetch_until;
	__u64 one_way_until;
	__u64 postponed_until;
	__u64 retry_at;
	unsigned int backoff_ms;
	__u64 denied_since;
};

enum drain_step { DRAIN_NONE, DRAIN_FETCHING, DRAIN_SERVING, DRAIN_READING, DRAIN_FLUSHING };

/**
 * struct connection - the handle of dmring_connect()
 * @r: head common to all handles
 * @ops: those of its members; invariant, as are @name, @opts and @host
 * @host: $DMRING_HOST at the time of dmring_connect(), or ""
 * @node: in the list of all connections; see fork.c
 * @reserved: the open reservation; the send side
 * @drain_until: the deadline (ns) of dmring_drain(), or 0; atomic
 * @users: threads that use @member without the lock, and USERS_AWAITED; atomic, and a futex
 * @settings_lock: held while settings are applied to a member, which may block. Taken before @lock
 *
 * @lock protects all further fields.
 * @state: changed by note_event()
 * @member: NULL in the states that have none. Signal handlers load it too
 * @kernel: the same, but NULL in process scope
 * @checked_at: for dmring_ops.is_attached
 * @members: how many it has had
 * @owes_gap: the next restored member begins with a gap
 * @is_gap_late: restoring takes longer than a read that must not block can wait
 * @outage_at: when (ns) the reader gets a gap if there is still no member; 0 for never
 * @reads_in_outage: the program has tried to read since the last member was lost
 * @gap_causes: for dmring_gap_causes(). @merged_causes are those of the gaps that the next replaces
 * @has_read: the program has tried to read. @reader is the thread that has begun the latest read
 * @reason: DMRING_REASON_* of the last member
 * @error: why it is not attached, as -errno; @why has the message
 * @servers_by: until this time (ns), a service without servers is taken to be reconnecting too
 * @one_way_sent: the one-way requests without a handover that @member has accepted
 * @undelivered: how many failed one-way requests of @member @one_way_losses includes
 * @one_way_losses: for dmring_one_way_losses(). Some flush has reported @reported_losses of them
 * @tally: that of the last member, while there is none
 * @waiters: all waiting threads
 * @needy: how many of them have needs
 * @sleeper: the one that sleeps in the ring, or NULL. @sleep is valid meanwhile
 * @held: the items that the program may be using
 * @events: the skipped events
 * @paused: DMRING_PAUSE_*
 * @is_unsubmitted: records may lack a doorbell. Read without the lock
 * @changes: those of dmring_subscribe_start() that are not applied yet, oldest first
 * @reports: those that wait for space or for a member; see reports.c
 * @drained: the drain's result once dmring_next() has returned it, or 0
 * @cut_call: the service of a call that the drain's deadline has ended, or empty
 */
struct connection {
	struct dmring r;
	const struct dmring_ops *ops;
	char *name;
	struct dmring_opts opts;
	char *host;
	struct cds_list_head node;
	void *reserved;
	__u64 drain_until;
	__u32 users;
	pthread_mutex_t settings_lock;

	pthread_mutex_t lock;
	enum conn_state state;
	struct dmring *member;
	struct dmring_member *kernel;
	__u64 checked_at;
	__u64 members;
	bool owes_gap;
	bool is_gap_late;
	__u64 outage_at;
	bool reads_in_outage;
	unsigned int gap_causes;
	unsigned int merged_causes;
	bool has_read;
	pid_t reader;
	int reason;
	int error;
	char why[WHY_SIZE];
	__u64 servers_by;
	__u64 one_way_sent;
	__u64 undelivered;
	__u64 one_way_losses;
	__u64 reported_losses;
	struct dmring_tally tally;

	struct cds_list_head waiters;
	unsigned int needy;
	struct waiter *sleeper;
	const struct sleep *sleep;

	struct inbox inbox;
	struct backlog backlog;
	struct cds_list_head held;
	struct dmring_events events;
	unsigned int paused;
	bool is_unsubmitted;
	enum drain_step drain_step;
	struct cds_list_head changes;
	struct report *reports;
	int drained;
	char cut_call[DMRING_NAME_SIZE];

	struct senders senders;
	struct reported reported;
	struct serving serving;
	struct limits limits;
	struct prefetch prefetch;
	struct batch batch;
	struct loopback loopback;
	struct settings settings;
	struct descriptor descriptor;
	struct read_fd read_fd;
	struct background background;
	struct dmring_call_queue queue;
};

static inline struct connection *connection_of(struct dmring *r)
{
	return container_of(r, struct connection, r);
}

static inline struct connection *lock_connection(struct dmring *r)
{
	pthread_mutex_lock(&connection_of(r)->lock);
	return connection_of(r);
}

/* Returns @result. */
static inline int unlock_with(struct connection *c, int result)
{
	pthread_mutex_unlock(&c->lock);
	return result;
}

/* The start of a public function that only connections have; without the lock */
static inline int check_connection(struct dmring *r, const char *function)
{
	int ret = dmring_api_enter(r);

	if (ret || is_connection(r))
		return ret;
	return dmring_fail(-EOPNOTSUPP, "%s() needs a handle of dmring_connect()", function);
}

static inline void note_event(struct connection *c, enum conn_event event)
{
	c->state = next_state(c->state, event);
}

static inline bool is_ready(const struct connection *c)
{
	return c->state == CONN_READY;
}

static inline bool is_dormant(const struct connection *c)
{
	return c->state == CONN_DORMANT || c->state == CONN_DORMANT_CONNECTING;
}

static inline bool has_ended(const struct connection *c)
{
	return c->state == CONN_ENDED;
}

static inline void set_member(struct connection *c, struct dmring *member)
{
	__atomic_store_n(&c->member, member, __ATOMIC_SEQ_CST);
	c->kernel = member && c->opts.scope == DMRING_KERNEL ? dmring_member(member) : NULL;
	note_event(c, member ? ON_ATTACHED : ON_LOST);
}

/* Keep c->member, or NULL, from being freed. Pairs with dmring_conn_free_lost_member(). */
static inline struct dmring *pin_member(struct connection *c)
{
	__atomic_add_fetch(&c->users, 1, __ATOMIC_SEQ_CST);
	return __atomic_load_n(&c->member, __ATOMIC_SEQ_CST);
}

static inline void unpin_member(struct connection *c)
{
	if (__atomic_sub_fetch(&c->users, 1, __ATOMIC_RELEASE) == USERS_AWAITED)
		dmring_futex_wake(&c->users);
}

static inline bool has_calls(struct connection *c)
{
	return !cds_list_empty(&c->queue.all);
}

static inline struct dmring_tally *tally_of(struct connection *c)
{
	if (c->kernel)
		return &c->kernel->tally;
	return c->member ? dmring_process_tally(c->member) : &c->tally;
}

/* The number of messages whose fate is decided. Without a member, that is all of them. */
static inline __u64 decided_of(struct connection *c)
{
	if (c->kernel)
		return dmring_member_decided(c->kernel);
	return c->member ? c->ops->stable(c->member) : UINT64_MAX;
}

static inline __u64 room_for(struct connection *c, size_t len)
{
	return c->member ? c->ops->room(c->member, len) : DMRING_ALIGN;
}

#endif /* DMRING_CONNECTION_H */
