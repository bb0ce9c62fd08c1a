/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The table multiplexer of <dmring_table_mux.h>
 *
 * Each operation is a job, which a worker thread runs with the blocking functions of the handle.
 * One more thread opens the table, checks the held locks, logs outages, and closes the table.
 *
 *   records   what the binding reads          jobs    worker threads, and cancellation
 *   guard     the locks of a write
 *   reads     catching up                     writes  puts, deletions and transactions
 *   watches   queues of changes               locks   taking, checking and releasing
 *   open      the life of a multiplexer
 *
 * Lock order: the handle's watch_lock, dmring_table_mux.lock, the handle's other locks. No lock is
 * taken under dmring_table_hold.lock.
 */
#ifndef DMT_MUX_MUX_H
#define DMT_MUX_MUX_H

#include <dmring_table_mux.h>

#include "../table.h"

#define DMT_CLOSED_TEXT	"the table is closed"
#define DMT_BEHIND_TEXT	"this host has not caught up with the commits; see \"ringctl health\""

/* Each kind of wait has its own threads, so that it cannot hold up the others. */
enum dmt_lane_id {
	DMT_LANE_READ,
	DMT_LANE_PREPARE,
	DMT_LANE_WRITE,
	DMT_LANE_LOCK,
	DMT_LANE_UNLOCK,
	DMT_LANES
};

/**
 * struct dmt_lane - a queue of jobs and its threads; protected by the multiplexer's lock
 * @queued: the length of @queue
 * @idle: how many of the @threads have no job
 */
struct dmt_lane {
	struct dmring_table_mux *mux;
	struct cds_list_head queue;
	unsigned int queued;
	unsigned int threads;
	unsigned int idle;
	pthread_cond_t has_work;
};

/**
 * struct dmring_table_mux - a multiplexer
 * @users: the binding, the threads and the holds; atomic
 * @name: of the table. This, @daemon, @flags and @scope are invariant
 * @daemon: dmring_host(), or ""
 * @stops_opening: the dmt_interrupt of the main thread
 * @reads: counts the jobs that must catch up; atomic
 * @reads_served: the jobs up to this count have caught up; belongs to the thread of DMT_LANE_READ
 * @lock: protects all further fields
 * @changed: wakes the main thread
 * @table: NULL unless it is open. A running job may use it without the lock
 * @open_id: the ID of the open, until that has its result
 * @fd: an eventfd, which is readable while @records has any; -1 after dmring_table_mux_free()
 * @handed: the last batch of dmring_table_mux_read()
 * @pending: the struct dmt_job that still owe a result, as a tree for tsearch(3)
 * @running: the list of the jobs that threads run
 * @is_idle: the main thread sleeps until a job or a lock needs it
 * @is_short_of_threads: a lane has jobs, but its thread could not be started
 * @watches: a tree of the watches, by ID
 * @turns: a tree with the first hold of each key
 * @holds: the list of all holds that have a turn, or wait for one
 * @close_error: the result of the operations that closing ends; 0 until it begins
 * @has_shown_losses: dmring_table_mux_read() has returned the LOSTs of closing
 * @may_release: the binding has handled those records
 */
struct dmring_table_mux {
	unsigned int users;
	char *name;
	char *daemon;
	unsigned int flags;
	unsigned int scope;
	bool stops_opening;
	__u64 reads;
	__u64 reads_served;

	pthread_mutex_t lock;
	pthread_cond_t changed;
	struct dmring_table *table;
	__u64 open_id;
	int fd;
	struct dmt_buf records;
	struct dmt_buf handed;
	void *pending;
	struct cds_list_head running;
	struct dmt_lane lanes[DMT_LANES];
	bool is_idle;
	bool is_short_of_threads;
	void *watches;
	void *turns;
	struct cds_list_head holds;
	int close_error;
	bool has_shown_losses;
	bool may_release;
};

/* What cancelling does to a job that runs. Closing interrupts all of them. */
enum dmt_on_cancel {
	DMT_INTERRUPT,	/* its waits end, and it reports its own result */
	DMT_DETACH,	/* it is answered at once, and can see is_cancelled */
	DMT_GO_ON,	/* the same, and it also runs if it has not begun */
};

struct dmt_job;

/**
 * struct dmt_job_kind - the methods of a job
 * @waits_for: the message after a cancellation, if the table itself has no trouble; may be NULL
 * @run: returns a version, or -errno with an error message. It runs without the lock
 * @end_locked: the last call, whether or not the job has run
 */
struct dmt_job_kind {
	enum dmt_lane_id lane;
	enum dmt_on_cancel on_cancel;
	const char *waits_for;
	__s64 (*run)(struct dmt_job *job);
	void (*end_locked)(struct dmt_job *job);
};

/**
 * struct dmt_job - protected by the multiplexer's lock
 * @id: of the operation; 0 once it has its result. The trees need it to be the first member
 * @list: in its lane's queue if @is_queued, or in dmring_table_mux.running if @is_running
 * @is_cancelled: atomic
 * @is_interrupted: its thread's dmt_interrupt
 */
struct dmt_job {
	__u64 id;
	struct dmring_table_mux *mux;
	const struct dmt_job_kind *kind;
	struct cds_list_head list;
	bool is_queued;
	bool is_running;
	int is_cancelled;
	bool is_interrupted;
};

enum dmt_hold_state { HOLD_WANTED, HOLD_HELD, HOLD_LOST, HOLD_RELEASING, HOLD_RELEASED };

/**
 * struct dmring_table_hold - one acquisition of a lock
 * @users: the binding, its turn, and the jobs that it guards; atomic
 * @id: of the operation that takes it. The fields down to @value are invariant
 * @take: this and the fields down to @is_unlocked are protected by the multiplexer's lock
 * @list: in dmring_table_mux.holds
 * @peers: a circle of the holds of one key, in the order of their turns
 * @is_unlocked: dmring_table_hold_unlock() has been called
 * @lock: protects the further fields. All but @writes change under both locks
 * @changed: broadcast when @state changes, and when @writes becomes 0
 * @writes: the number of pending writes that the release waits for
 * @why: the error message of HOLD_LOST
 */
struct dmring_table_hold {
	unsigned int users;
	struct dmring_table_mux *mux;
	__u64 id;
	bool is_try;
	struct dmt_bytes key;
	struct dmt_bytes value;

	struct dmt_job take;
	struct dmt_job release;
	struct cds_list_head list;
	struct cds_list_head peers;
	bool is_unlocked;

	pthread_mutex_t lock;
	pthread_cond_t changed;
	enum dmt_hold_state state;
	__u64 token;
	unsigned int writes;
	char why[DMT_WHY_SIZE];
	char bytes[];
};

/* The locks of one job. @is_awaited: the job counts in dmring_table_hold.writes. */
struct dmt_guard {
	struct dmt_guarding {
		struct dmring_table_hold *hold;
		bool is_awaited;
		bool is_entered;
	} *locks;
	size_t count;
};

/* Copies @from to *@to, advances that, and returns the copy. */
static inline struct dmt_bytes dmt_copy_bytes(char **to, struct dmt_bytes from)
{
	struct dmt_bytes copy = { *to, from.len };

	if (from.len)
		*to = mempcpy(*to, from.data, from.len);
	return copy;
}

static inline struct dmt_bytes dmt_text(const char *text)
{
	return DMT_BYTES(text, strlen(text));
}

static inline int dmt_mux_no_memory(void)
{
	return dmring_fail(-ENOMEM, "cannot use the table: out of memory");
}

/* records.c: appends a record. It fills in the lengths of @head. */
void dmt_record_add(struct dmt_buf *to, struct dmring_table_record head, struct dmt_bytes key,
		    struct dmt_bytes data);
/* Queues a record for dmring_table_mux_read(). */
void dmt_mux_post_locked(struct dmring_table_mux *mux, __u8 type, __u64 id, __s64 result,
			 const char *text);
void dmt_mux_wake_locked(struct dmring_table_mux *mux);
/* Stores in @why what keeps @t from committing, or "". */
void dmt_mux_find_obstacle(struct dmring_table *t, char why[DMT_WHY_SIZE]);

/* jobs.c: compares two structures that begin with an ID, for tsearch(3). */
int dmt_compare_ids(const void *a, const void *b);
/* Waits for @cond, whose clock is that of dmt_cond_init(). Returns false after @ms. */
bool dmt_cond_wait_ms(pthread_cond_t *cond, pthread_mutex_t *lock, int ms);
void dmt_mux_put(struct dmring_table_mux *mux);
/* Starts a detached thread, which must call dmt_mux_put(). */
int dmt_mux_start_thread(struct dmring_table_mux *mux, void *(*fn)(void *arg), void *arg);
/* Registers operation @id, but does not queue @job. Returns 0, -ENOTCONN or -ENOMEM. */
int dmt_job_add_locked(struct dmring_table_mux *mux, struct dmt_job *job,
		       const struct dmt_job_kind *kind, __u64 id);
void dmt_job_queue_locked(struct dmt_job *job);
/* Both steps. Returns as an operation does, and ends @job after a failure. */
int dmt_job_start(struct dmring_table_mux *mux, struct dmt_job *job,
		  const struct dmt_job_kind *kind, __u64 id);
/* Posts the result, unless the job has one. A negative @result needs dmring_why(). */
void dmt_job_answer_locked(struct dmt_job *job, __s64 result);
void dmt_jobs_cancel_locked(struct dmring_table_mux *mux, __u64 id);
/* Ends a job that does not run, as if it was cancelled. */
void dmt_job_drop_locked(struct dmt_job *job);
/* Ends all queued jobs, and interrupts those that run. */
void dmt_jobs_close_locked(struct dmring_table_mux *mux);
/* Tries again to start the threads that are missing. */
void dmt_jobs_staff_locked(struct dmring_table_mux *mux);

/* guard.c: takes the locks of @from that matter to @mux. Returns 0 or -ENOMEM. */
int dmt_guard_init(struct dmt_guard *g, const struct dmring_table_mux *mux,
		   const struct dmring_table_guard *from);
void dmt_guard_free(struct dmt_guard *g);
/* Returns 0, or -ENOLCK with an error message if one of the locks is known to be lost. */
int dmt_guard_check(const struct dmt_guard *g);
/* Begins this thread's sections of the locks. Call dmt_guard_leave() even after a failure. */
int dmt_guard_enter(struct dmt_guard *g, struct dmring_table *t);
void dmt_guard_leave(struct dmt_guard *g, struct dmring_table *t);

/* reads.c: returns the place of a new read among those that must catch up. */
static inline __u64 dmt_mux_new_read(struct dmring_table_mux *mux)
{
	return __atomic_add_fetch(&mux->reads, 1, __ATOMIC_SEQ_CST);
}

/* Catches up for that @read, and for all others that have arrived. Only for DMT_LANE_READ. */
int dmt_mux_catch_up(struct dmring_table_mux *mux, __u64 read);

/* watches.c: call this after the table has been closed. */
void dmt_mux_free_watches_locked(struct dmring_table_mux *mux);

/* locks.c: reports the locks that are lost. Returns true if any is still held. */
bool dmt_mux_check_locks_locked(struct dmring_table_mux *mux);
/* Reports all held locks as lost, and ends the waits for a turn. Returns true if one was held. */
bool dmt_mux_lose_locks_locked(struct dmring_table_mux *mux);
/* Call this when all jobs have ended. */
void dmt_mux_end_turns_locked(struct dmring_table_mux *mux);

#endif /* DMT_MUX_MUX_H */
