/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The parts of ringd-agent */
#ifndef FUNCTIONS_AGENT_AGENT_H
#define FUNCTIONS_AGENT_AGENT_H

#include <glib.h>

#include "common/util/spawn.h"
#include "guard.h"
#include "model/operations.h"
#include "model/schema.h"

/*
 * lock.c: Leased locks that guarantee at most one instance of a singleton ("count 1")
 *
 * Sans-IO. Times are seconds of CLOCK_BOOTTIME.
 *
 * A singleton runs only under its function's lock, and only while the host has a quorum: for one
 * lease from the last confirmed time (dmring_table_info.confirmed_ns). Another host can see the
 * agent's session end only after that time. That host then waits for the fence time, which exceeds
 * the lease even if the two clocks run at different speeds.
 */

/**
 * struct lock_holder - this agent as a holder of locks
 * @lease: the lease that applies now; never longer than the one in any of its locks
 * @wanted: lock_lease() of the ring's current dead timeout
 * @wanted_since: when @wanted last changed
 * @session: its table session; 0 while the table lacks this host's entry
 * @since: when @session last changed
 * @confirmed: no other host had seen @session end at this time
 * @predecessor: the last session of the previous agent on this host, or 0
 * @started: a time at which that agent had ended
 */
struct lock_holder {
	__u32 node;
	double lease;
	double wanted;
	double wanted_since;
	__u64 session;
	double since;
	double confirmed;
	__u64 predecessor;
	double started;
};

/* @dead: the ring's dead timeout */
static inline double lock_lease(double dead)
{
	return DMRING_LEASE_MS(1e3 * dead) / 1e3;
}

static inline double lock_fence_time(double lease)
{
	return DMRING_FENCE_MS(1e3 * lease) / 1e3;
}

/* The fencing token if @h holds the lock of @function; otherwise 0 */
__u64 lock_token(const struct lock_holder *h, const struct model *m, const char *function);

/* Acquires the lock if it is free, or if the previous agent on this host has left it behind. */
void lock_acquire(const struct lock_holder *h, struct batch *b, const char *function, double time);

/* Sets @h->lease to @wanted, as far as the locks of @h in @m allow. Call it before each pass. */
void lock_update_lease(struct lock_holder *h, const struct model *m, double wanted, double time);

/*
 * Releases each lock of @h that is not @needed, and writes the wanted lease into the others.
 * Returns how many locks @h held before.
 */
unsigned int lock_maintain(const struct lock_holder *h, struct batch *b, double time,
			   bool (*needed)(const char *function));

/*
 * Records when each lock lost its holder. If @b is not NULL, deletes the locks whose fence time is
 * over. Returns when the next fence time ends, or INFINITY.
 */
double lock_expire_orphans(const struct model *m, struct batch *b, double time);

/*
 * turn.c: The turn to restart an instance that is down. Sans-IO.
 */

/* Returns true if this instance on host @node has the turn. Otherwise asks for a free turn. */
bool turn_take(struct batch *b, const char *function, __u32 node, unsigned int number);

/* Releases each turn of host @node that is no longer @needed. */
void turn_release(struct batch *b, __u32 node,
		  bool (*needed)(const char *function, unsigned int number));

/*
 * agent.c: State and helpers shared by all parts of ringd-agent
 */

/**
 * struct agent - the state of this process
 * @ring: name of the application ring
 * @control: name of its control ring
 * @dir: ringd's state directory
 * @lock_fd: the file that locks out other agents; it holds the last session of its owner
 * @addresses: for host_info.addresses
 * @wake: makes the main loop run reconcile_once()
 */
struct agent {
	const char *ring;
	const char *control;
	const char *dir;
	int lock_fd;
	struct json_object *addresses;
	struct model model;
	struct lock_holder holder;
	struct ev_async wake;
};

extern struct agent agent_ctx;

/* Callable from any thread */
void agent_wake(void);

/* Seconds of CLOCK_BOOTTIME, which keeps running while the host is suspended */
double agent_boottime(void);

/* Sets agent_ctx.addresses. This may block while another process configures network devices. */
void agent_read_addresses(void);

/* The control ring as in "ringctl -j ring show", or NULL. The caller puts the reference. */
struct json_object *agent_control_ring(void);

/* Reads the 0-terminated node IDs of the control ring's view. Logs and returns false on failure. */
bool agent_view(__u32 nodes[DMRING_HOSTS_MAX + 1]);

/*
 * alert-hook.c: Alert delivery: journal and "ringctl monitor" on every host, the hook on the
 * supervisor
 */

/* The alert @name was @raised or changed, or else cleared. */
void alert_hook_notify(const char *name, const struct alert *alert, bool raised);

/*
 * cgroup.c: Resource limits of an instance, as a cgroup v2 below $DMRING_CGROUP or the root cgroup
 */

/*
 * Creates a cgroup with the limits of @r and sets *@path, or sets it to NULL if @r has no limits.
 * Returns NULL, or an error message to be freed. Pass *@path to cgroup_remove() in both cases.
 */
char *cgroup_create(char **path, const char *name, const struct revision *r);

/* Whether the OOM killer has killed a process of the cgroup */
bool cgroup_was_oom_killed(const char *path);

/* Call after all its processes have exited. Frees @path. */
void cgroup_remove(char *path);

/*
 * command.c: The guard's command line and environment for a revision
 */

/**
 * struct launch - parameters of one start of an instance
 * @revision: holds a reference to its JSON object
 * @token: the fencing token of its function's lock; 0 if it does not need that lock
 * @address_token: the same for the lock of its floating address
 * @is_takeover: this revision had the address until its host failed
 * @is_on_trial: the program must answer without a server error, as the stable revision did
 * @port: the value of PORT_PLACEHOLDER; 0 if "at" does not contain it
 * @cgroup: path of its control group, or NULL
 */
struct launch {
	const char *function;
	unsigned int number;
	struct revision revision;
	__u64 token;
	__u64 address_token;
	bool is_takeover;
	bool is_on_trial;
	unsigned int port;
	char *cgroup;
};

/* Free the results with g_strfreev(). */
char **command_argv(const struct launch *l);
char **command_env(const struct launch *l);

/*
 * process.c: The process tree of one start of an instance: the guard and its descendants
 */

/* process.cause of a singleton that has lost its lease */
#define PROCESS_FENCED	"fenced: killed because this host lost contact with the other hosts"

/**
 * struct process - initialize with zeros, the callbacks and @launch
 * @reported: called when the manager reports a state (see proto/functions.h); @detail may be ""
 * @exited: called when all processes are gone; @cause is then set
 * @pid: ID of the guard and of its process group; 0 while nothing runs
 * @deadline: agent_boottime() at which the kernel kills the tree; 0 for never
 * @cause: the first known reason for the exit
 */
struct process {
	void (*reported)(struct process *p, const char *state, const char *detail);
	void (*exited)(struct process *p);
	struct launch launch;
	pid_t pid;
	double deadline;
	char cause[REPORT_SIZE];
	struct ev_io reports;
	struct ev_child child;
	struct ev_timer poll;
};

/* Returns false and sets p->cause on failure. */
bool process_start(struct process *p, double deadline);

/* These require a process that has started and not yet exited. */
void process_set_deadline(struct process *p, double deadline);
void process_terminate(struct process *p);
void process_kill(struct process *p, const char *cause);

/*
 * instance.c: State machine of one instance on this host, across its restarts
 *
 *	waiting --> starting --> running <--> down
 *	   ^ ^         '------------+----------'
 *	   | '- failed (back-off) <-+
 *	   '---- stopping <---------'
 */

enum instance_state {
	INSTANCE_WAITING,
	INSTANCE_STARTING,
	INSTANCE_RUNNING,
	INSTANCE_DOWN,
	INSTANCE_FAILED,
	INSTANCE_STOPPING,
};

/**
 * struct local_instance - an instance on this host
 * @key: "FUNCTION/NUMBER"
 * @hash: hash of the revision in @process
 * @assigned: hash of the revision that the table assigns to this host, or ""
 * @since: wall-clock time at which @state began; used for display only
 * @steady: the instance has been ready for its revision's "steady" time
 * @was_steady: it has been steady since its process started
 * @is_overdue: it has been down for "recover", and has not been ready or answered a client since
 * @answered_well: it has become ready without "health" and without a server error
 * @failures: number of consecutive failures
 * @failure: cause of the last failure
 * @relapses: agent_boottime() of the last failures that followed a recovery, latest first; or 0
 * @watched_until: agent_boottime() until which failures count against the update to @hash; or 0
 * @late_failures: those failures, if they ended a steady run
 * @backoff: delay before a restart; grows with @failures
 * @timer: timeout of @state; while the instance is running, the time until it counts as steady
 */
struct local_instance {
	char key[KEY_SIZE];
	char function[DMRING_NAME_SIZE];
	char hash[JSON_HASH_SIZE];
	char assigned[JSON_HASH_SIZE];
	enum instance_state state;
	char detail[REPORT_SIZE];
	time_t since;
	bool steady;
	bool was_steady;
	bool is_overdue;
	bool answered_well;
	unsigned int restarts;
	unsigned int failures;
	char failure[REPORT_SIZE];
	double relapses[3];
	double watched_until;
	unsigned int late_failures;
	struct backoff backoff;
	struct process process;
	struct ev_timer timer;
};

struct local_instance *instance_new(const char *function, unsigned int number);

/* The next four require that no process runs. */
void instance_free(void *instance);
/* Also cancels the back-off and resets the counters. */
void instance_set_revision(struct local_instance *in, const struct revision *revision);
/* @reason continues the word "waiting". */
void instance_wait(struct local_instance *in, const char *reason);
/* @deadline is 0 unless the instance runs under a lock. */
void instance_start(struct local_instance *in, double deadline);

/* Stops the process gracefully, and kills it after a timeout. */
void instance_stop(struct local_instance *in);

/* Kills the process because its state has lasted too long. That counts as a failure. */
void instance_kill_overdue(struct local_instance *in);

/* A new value for the instance's KEY_STATE entry */
struct json_object *instance_encode_status(const struct local_instance *in);

/*
 * instances.c: Reconciliation of this host's instances with the table, and publication of their
 * status
 */

/*
 * Starts and stops instances as the agent's model requires, or stops all of them. @b is NULL while
 * the table cannot be written. Returns the number of instances on this host.
 */
unsigned int instances_reconcile(struct batch *b, bool stop_all);

/* The KEY_STATE entry @state was deleted. If its instance was running, its agent was lost. */
void instances_note_gone(const struct entry *state);

/* Callback for lock_maintain() */
bool instances_need_lock(const char *name);

/*
 * journal.c: Asynchronous forwarding of the instances' output to stderr, whose reader may stall
 */

/* Starts the thread that writes the queue. */
void journal_start(void);

/* Frees @line. If the queue is full, old lines are dropped, and a later message gives the count. */
void journal_queue(char *line);

/*
 * keeper.c: The table's persistent replica on this host: a "ringctl table keep" that exits with the
 * agent
 */

#define KEEPER_WAIT_S	60	/* for the keepers of other hosts, which may have newer data */

void keeper_start(const char *dir);

/* Returns after the keeper has stored the final state. */
void keeper_stop(void);

/*
 * logbuf.c: Output of this host's instances: forwarded to the journal, with the latest lines
 * buffered
 */

/* Reads lines from @fd until end of file, then closes it. */
void logbuf_follow(const char *function, unsigned int number, int fd);

void logbuf_add(const char *function, unsigned int number, const char *text);
void logbuf_delete(const char *function);

/* A new reply to @request (see model/operations.h), shorter than @max_size bytes */
struct json_object *logbuf_reply(struct json_object *request, size_t max_size);

/*
 * reconcile.c: One pass of the agent: the work for this host and, on the supervisor, for all hosts
 */

/**
 * struct reconcile_result - result of one pass
 * @due: agent_boottime() of the next pass, unless the agent is woken earlier
 * @instances: number of instances on this host
 * @holds_locks: this agent holds the lock of a singleton or an address
 * @synced: the table reflects this host's state, and this agent holds no lock
 */
struct reconcile_result {
	double due;
	unsigned int instances;
	bool synced;
	bool holds_locks;
};

/* @stop_all: the agent is shutting down */
struct reconcile_result reconcile_once(const struct conf_dir *conf, bool stop_all);

/*
 * reserve.c: Reservation of the functions' service names on this host
 */

/*
 * Reserves the name of each function for its user, and for the users of its @instances on this
 * host, which are struct local_instance. Call before any of them starts.
 */
void reserve_names(GTree *instances);

/*
 * serve.c: The agent's RPC services: logs on the control ring, dashboard status on the application
 * ring
 */

void serve_start(void);

/*
 * writer.c: Asynchronous commits: the ring may stall indefinitely, and the agent's main loop must
 * not
 */

/**
 * struct writer - a thread that runs one commit at a time; initialize with zeros
 * @busy: atomic; a commit is in flight
 */
struct writer {
	int busy;
	GThreadPool *thread;
};

/* If this returns true, the next model_update() reflects all of the writer's commits. */
bool writer_is_idle(struct writer *w);

/* Commits the batch and then wakes the agent. Aborts an empty batch. */
void writer_submit(struct writer *w, struct batch *b);

#endif /* FUNCTIONS_AGENT_AGENT_H */
