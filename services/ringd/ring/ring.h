/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The operations on a managed ring */
#ifndef RINGD_RING_RING_H
#define RINGD_RING_RING_H

#include "managed-ring.h"

/*
 * ring.c: Event handling for a managed ring
 */

/* Callbacks of the coordinator and the meter. Their argument is a struct managed_ring. */
extern const struct coordinator_ops ring_coordinator_ops;
extern const struct meter_ops ring_meter_ops;

/* Callbacks of the transport. Their argument is a struct managed_ring. */
extern const struct transport_ops ring_transport_ops;

/* Reads the queued datagrams. This is the callback of the ring's struct watch. */
void ring_receive(void *ring);

/* Call when the kernel has sent an event for the ring. */
void ring_kernel_changed(struct managed_ring *mr);

/* Call when the write of any state file has ended. */
void ring_check_write(struct managed_ring *mr);

/* Does the work that is due. */
void ring_run(struct managed_ring *mr);

/* Is host @node in the current view? */
bool ring_has_host(const struct managed_ring *mr, u32 node);

/* The address of a host, which may be this one. Its length is 0 if it is unknown. */
const struct addr *ring_host_addr(const struct managed_ring *mr, u32 node);

/*
 * errors.c: Logging the errors of operations that a ring keeps retrying
 */

/* Logs @err unless it is 0, or repeats the last result of its kind. @detail may be "". */
int errors_report(struct managed_ring *mr, enum error_kind kind, int err, const char *detail);

/* The same with the kernel's message. Both return @err. */
int errors_report_kernel(struct managed_ring *mr, enum error_kind kind, int err);

/*
 * leave.c: Leaving a ring: the requests between hosts, and the end of a leave
 */

/*
 * Gives an order to host @node, or to this host for 0. It holds until the next one, or until that
 * ringd is restarted. Returns 0, or -EHOSTDOWN if the host is not responding.
 */
int ring_order(struct managed_ring *mr, u32 node, enum host_order order);

/* A ring that is being removed waits for its jobs only for DRAIN_JOBS_TIMEOUT. */
void leave_limit_removal(struct managed_ring *mr);

/* Repeats the orders, asks unlisted hosts to leave, and asks whether this host is listed again. */
void leave_send_requests(struct managed_ring *mr);

/* Handles a message for which leave_is_message() is true. */
bool leave_is_message(const u8 *buf, size_t len);
void leave_receive(struct managed_ring *mr, const u8 *buf, size_t len);

/* Are all hosts of the last view leaving? Then no further view is installed. */
bool ring_all_leaving(const struct managed_ring *mr);

/* True if all hosts are leaving, or a later view omits this host. Its kernel is not notified. */
bool ring_has_left(const struct managed_ring *mr);

/* Is this host drained, and has it left or waited long enough for that? */
bool leave_has_ended(const struct managed_ring *mr);

/*
 * departure.c: The departure of a host that stops
 */

/* Call it for all rings until all return true. @elapsed: the time since the first call (ns) */
bool departure_step(struct managed_ring *mr, u64 elapsed);

/*
 * losses.c: Gaps for the messages that a host loses, and the kernel's part of a drain
 */

/* Call after ring_start(). */
void losses_start(struct managed_ring *mr, const struct markers *markers);

/* Brings the kernel and the marker up to date. Call it again at @mr->losses.due. */
void losses_run(struct managed_ring *mr);

/* Call when the write of any marker has ended. */
void losses_check_write(struct managed_ring *mr);

/* Call before the ring is no longer managed. */
void losses_stop(struct managed_ring *mr);

/*
 * diagnose.c: What is wrong with a ring and its hosts, and what to do about it
 */

/**
 * struct problem - a message for the operator
 * @node: the host that it is about, or 0 for the ring
 * @unavailable: the ring cannot deliver this host's messages
 * @cause: what is wrong
 * @hint: the next step
 * @step: the step in which a view change makes no progress, or NULL for another problem
 * @awaited: the host that @step waits for
 */
struct problem {
	u32 node;
	bool unavailable;
	char cause[2 * COORDINATOR_TEXT_SIZE];
	char hint[COORDINATOR_TEXT_SIZE];
	const char *step;
	u32 awaited;
};

#define CAUSE(p, ...)	snprintf((p)->cause, sizeof((p)->cause), __VA_ARGS__)
#define HINT(p, ...)	snprintf((p)->hint, sizeof((p)->hint), __VA_ARGS__)

#define DISK_HINT \
	"check the load and the errors of the disk that has ringd's state directory there"

/* Calls @fn for each problem: at most one for the ring, and one for each host. */
void diagnose_ring(const struct managed_ring *mr, void (*fn)(const struct problem *p, void *arg),
		   void *arg);

/* Why the ring cannot deliver this host's messages, or NULL if it can */
const char *diagnose_interruption(const struct coordinator *c);

/* Describes the problem of host @node. Returns false if it has none. */
bool diagnose_host(const struct managed_ring *mr, u32 node, struct problem *p);

/* Does host @node say that it cannot vote? */
bool diagnose_cannot_vote(const struct managed_ring *mr, u32 node);

/* Writes "host-c" or "host 3" to @text, and returns @text. */
const char *diagnose_label(char text[HOST_NAME_SIZE], const struct managed_ring *mr, u32 node);

/* Logs each lasting failure of this host's probes once. */
void diagnose_log_links(struct managed_ring *mr);

/* Logs the hosts that run the base ring, but not this follower. */
void diagnose_log_lacking(struct managed_ring *mr);

/* Logs when a host becomes impaired, and when it has recovered. */
void diagnose_log_impairments(struct managed_ring *mr);

/* The configured name of host @node, or "" */
const char *diagnose_host_name(const struct managed_ring *mr, u32 node);
/* Is known host @i expected? One that is not configured, or no longer, may be gone for good. */
bool diagnose_is_expected(const struct managed_ring *mr, u16 i);

/* A host that cannot vote sends no reports. It tells the other hosts why, once a second. */
void diagnose_send_fault(struct managed_ring *mr);
void diagnose_receive_fault(struct managed_ring *mr, const u8 *buf, size_t len);

/*
 * lost-jobs.c: The jobs that a host loses. losses.c calls the first three functions.
 */

void lost_jobs_start(struct managed_ring *mr, const struct markers *markers);
void lost_jobs_check_write(struct managed_ring *mr);
void lost_jobs_update(struct managed_ring *mr, const struct kernel_view *k);

/* Calls @fn for each host that may have lost jobs recently. The problems are those of the ring. */
void lost_jobs_diagnose(const struct managed_ring *mr,
			void (*fn)(const struct problem *p, void *arg), void *arg);

/*
 * stall-report.c: What is told about a view change that makes no progress; stall.h finds the cause
 */

/* Call after the coordinator has run. Logs each stall once. */
void stall_run(struct managed_ring *mr);

/* Returns false unless a view change has made no progress for STALL_TIME. */
bool stall_describe(const struct managed_ring *mr, struct problem *p);

/* This host's kernel has rejected @step. If that lasts, the other hosts are told once a second. */
void stall_note_rejection(struct managed_ring *mr, enum stall_step step, const char *reason);
void stall_receive_rejection(struct managed_ring *mr, const u8 *buf, size_t len);

/*
 * join.c: Admission of hosts that the configuration file does not list
 *
 * A new host contacts the listed hosts. Each host sends the addresses of all other hosts to every
 * host that starts a session with it, so the new host can contact them too.
 */

/* A random node ID for an unlisted host. Collisions are unlikely, but possible. */
u32 join_random_id(void);
bool join_is_random_id(u32 node);

/* Sends the table of hosts to a host that has started a session. */
void join_send_hosts(struct managed_ring *mr, const struct host *host);

/*
 * Call once a second. While a host waits outside the view, the leader and the listed hosts repeat
 * their tables: one may have been lost, and a host behind NAT must contact later hosts itself.
 */
void join_repeat_hosts(struct managed_ring *mr);

/* Notifies a host that its node ID is in use. */
void join_reject_id(void *arg, const struct contact *c);

/* Handles MESSAGE_HOSTS and MESSAGE_ID_CONFLICT, and ignores any other message. */
void join_handle_message(struct managed_ring *mr, const u8 *buf, size_t len);

/* Adds an unknown host. Returns NULL if the ring is full or does not accept unlisted hosts. */
struct host *join_add_host(struct managed_ring *mr, u32 node);

/*
 * link-auth.c: Passing a ring's link keys to the kernel
 */

/* Acts only if @mr->auth_stale. Returns 0, or a negative errno with a message in kernel_error(). */
int link_auth_sync(struct managed_ring *mr);

/*
 * measure.c: The runs of a base ring's meter, whose verdicts go to the coordinators
 */

/* When measure_run() has work to do (ns), or NEVER */
u64 measure_due(const struct managed_ring *mr);
void measure_run(struct managed_ring *mr);

/* meter_ops.read_links: the sum over a base ring and its followers */
int measure_links(void *base, struct link_counters *sum);

/* Handles a MESSAGE_METER. */
void measure_receive(struct managed_ring *mr, const struct message *m);

/*
 * prune.c: Removal of hosts that the configuration file does not list, and of stale addresses
 */

/*
 * Unless the ring accepts unlisted hosts, removes those that have left or do not respond.
 * Forgets unlisted hosts that have been missing for long, or sooner if the roster is full.
 */
void prune_hosts(struct managed_ring *mr);

/*
 * The kernel accepts one peer for each address. Without a tunnel, a host can get the address of
 * another one: it replaces that host, or the two exchange addresses. This takes each such address
 * from a peer that is silent or has moved. If that fails, hosts_sync_kernel() reports it again.
 */
void prune_addresses(struct managed_ring *mr);

/*
 * share.c: Followers: rings that use the hosts, the UDP socket, the tunnel and the listener of a
 * base ring
 *
 * These are the rings with "like", and control rings. Each has its own coordinator and state file.
 */

/* @base must not be stopped before share_detach(). */
void share_attach(struct managed_ring *mr, struct managed_ring *base);
void share_detach(struct managed_ring *mr);

/* Takes over the hosts and the addresses of the base ring, if there is one. */
void share_follow(struct managed_ring *mr);

/* The ring whose ports @mr uses */
static inline const struct managed_ring *share_carrier(const struct managed_ring *mr)
{
	return mr->base ?: mr;
}

/* The device of the ring's links, or "" */
const char *share_link_dev(const struct managed_ring *mr);

/* Sends a message of any managed ring to host @node, if the ring has that host. */
void share_send(struct managed_ring *mr, u32 node, const u8 *buf, size_t len);

/* If this is a MESSAGE_SHARED: the follower that must handle what follows its header, or NULL */
struct managed_ring *share_find_receiver(struct managed_ring *base, const u8 *buf, size_t len);

/* Does a follower still have host @node? */
bool share_needs_host(const struct managed_ring *base, u32 node);

/*
 * bootstrap.c: The settings of the founding rule in core/founding.c, and its part for followers
 */

/* Call when the ring has its coordinator, and when @conf has changed. */
void bootstrap_configure(struct managed_ring *mr, const struct conf_ring *conf);

/* May the coordinator run? A new follower may have to wait until this host is in its base ring. */
bool bootstrap_may_run(struct managed_ring *mr);

/* Is this host a voter of the base ring, and does another voter run without the follower @mr? */
bool bootstrap_is_rolling_out(const struct managed_ring *mr);

/*
 * start.c: Starting, reconfiguring and stopping a managed ring
 */

/*
 * Begins to write the state file of a new host, including its node ID, which the configuration may
 * leave open. Returns as state_begin_store().
 */
int ring_create_state(struct daemon *daemon, const struct conf_ring *conf, char *errbuf);

/* Returns 0, or -ESTALE with a message in @errbuf if @conf has another node ID than @ps. */
int ring_check_state(const struct daemon *daemon, const struct conf_ring *conf,
		     const struct persistent_state *ps, char *errbuf);

/*
 * Starts managing a ring that exists in the kernel. Takes ownership of @secure, also on failure.
 * @saved: the addresses in the state file. @base: see share.c, or NULL. Returns NULL with a message
 * in @errbuf on failure.
 */
struct managed_ring *ring_start(struct daemon *daemon, const struct conf_ring *conf,
				const struct persistent_state *ps, const struct hosts *saved,
				struct secure *secure, struct managed_ring *base, char *errbuf);

/*
 * Applies a changed configuration, or newly resolved addresses. Returns 0, or a negative errno with
 * a message in @errbuf; the caller must then retry.
 */
int ring_reconfigure(struct managed_ring *mr, const struct conf_ring *conf, char *errbuf);

/* Stops managing a ring without followers. The kernel's ring remains; no host is notified. */
void ring_stop(struct managed_ring *mr);

/*
 * settings.c: The options that all hosts of a ring should have in common
 */

#define SETTINGS_TEXT_SIZE	96

/* Sets those that this host reports. */
void settings_configure(struct managed_ring *mr, const struct conf_ring *conf,
			const struct kernel_ring *r);

/* Notices changes by "ringctl ring set". */
void settings_refresh(struct managed_ring *mr);

/* If they differ, writes the first difference as what the @other host "has". */
bool settings_differ(const struct report *other, const struct report *own,
		     char text[SETTINGS_TEXT_SIZE]);

#endif /* RINGD_RING_RING_H */
