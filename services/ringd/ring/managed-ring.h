/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The state of a ring whose membership ringd manages */
#ifndef RINGD_RING_MANAGED_RING_H
#define RINGD_RING_MANAGED_RING_H

#include "core/meter.h"
#include "net/discovery.h"
#include "net/prober.h"
#include "net/secure.h"
#include "net/tcp-ping.h"
#include "net/transport.h"
#include "stall.h"
#include "state/state.h"
#include "survey/survey.h"

/* Draining: a host finishes its jobs, stops its senders, and leaves when nothing can be lost */

struct daemon;
struct managed_ring;

/* For so long, a drain that cannot fail waits for jobs: that of a stop, or of a removed ring. */
#define DRAIN_JOBS_TIMEOUT	(15000 * DMRING_NS_PER_MS)

/**
 * struct drain_jobs - the jobs of a ring that is being drained. Times are in ns.
 * @is_known: @own and @held were read after new jobs had been stopped
 * @has_grown: @own has risen nevertheless, so it may never reach 0 while senders run
 * @own: see kernel_view.jobs_own
 * @held: see kernel_view.jobs_held
 * @changed_at: when these last changed, or the senders were stopped
 * @retry_at: until then, the senders are stopped only if there is no job at all
 * @pause: the last such time
 */
struct drain_jobs {
	bool is_known;
	bool has_grown;
	u32 own;
	u32 held;
	u64 changed_at;
	u64 retry_at;
	u64 pause;
};

/**
 * struct drain - reasons and progress of a drain; initially all zeros
 * @is_ordered: an operator or a signal has asked this host to leave
 * @is_removed: the ring is being removed from this host
 * @is_final: ringd is about to exit
 * @is_forced: the drain does not wait for jobs
 * @is_loss_logged: the log has the jobs that it leaves behind
 * @is_needed: the majority has turned out to need this host, which so works as usual
 * @spares_senders: the senders still run, because jobs may need them
 * @jobs: see struct drain_jobs
 * @next: in daemon.draining
 * @since: when the drain began (ns), else 0
 * @polled_at: when drain_is_done() was last called (ns)
 * @sending: for how long members have been able to send during the drain (ns)
 * @view: number of the view that @sent refers to
 * @sent: how many of this host's messages the other hosts must have
 * @more: at the last call, further messages had to enter the log
 */
struct drain {
	bool is_ordered;
	bool is_removed;
	bool is_final;
	bool is_forced;
	bool is_loss_logged;
	bool is_needed;
	bool spares_senders;
	struct drain_jobs jobs;
	struct managed_ring *next;
	u64 since;
	u64 polled_at;
	u64 sending;
	u32 view;
	u64 sent;
	bool more;
};

/*
 * Starts or cancels the drain. A host is drained exactly while it has a reason: one of struct
 * drain, a drain of the base ring, or another host whose file omits it.
 */
void drain_follow(struct managed_ring *mr);

/* Lets the senders run on all rings that are being drained, until their jobs are quiet. */
void drain_spare_senders(struct daemon *daemon);

/* Call before @mr is freed. */
void drain_unlink(struct managed_ring *mr);

/* The node ID of a host whose file omits this host, or 0 */
u32 drain_find_omitter(const struct managed_ring *mr);

/* The drain has started, but the coordinator has not announced the departure yet. */
bool drain_waits(const struct drain *d, const struct coordinator *c);

/* Must the kernel accept no messages now? @are_stopped: it accepts none at present */
bool drain_stops_senders(const struct drain *d, const struct coordinator *c, bool are_stopped);

/* Do the other hosts have this host's messages? Call after @c has polled the kernel. */
bool drain_is_done(struct drain *d, const struct coordinator *c);

/* Must known host @i stay although it is leaving, because the other hosts are no majority? */
bool drain_is_held(const struct coordinator *c, u16 i);

/* Are the other hosts of the view no majority? */
bool drain_is_needed(const struct coordinator *c);

/* drain-jobs.c */

/* Takes the jobs from @k, and the next step of all drains. @now is in ns. */
void drain_note_jobs(struct managed_ring *mr, const struct kernel_view *k, u64 now);

/* Must the kernel accept no new jobs now? */
bool drain_stops_jobs(const struct drain *d);

/* Does this drain have to wait for jobs of its own ring? */
bool drain_has_jobs(const struct drain *d);

/* The same for the jobs of any ring that is being drained, until the departure is announced */
bool drain_awaits_jobs(const struct managed_ring *mr);

/* Lets a running drain end without its jobs. */
void drain_force(struct managed_ring *mr);

/* May the host leave now? Call while drain_waits(), after the coordinator has polled the kernel. */
bool drain_may_leave(struct managed_ring *mr);

/**
 * struct departure - progress of departure_step(); initially all zeros
 * @unblocked: when a view without this host was last possible (ns since the departure began)
 * @jobs_timeout: when the drain is forced (likewise), or 0 before the first step
 * @ended: this host has left, or has stopped waiting
 */
struct departure {
	u64 unblocked;
	u64 jobs_timeout;
	bool ended;
};

/**
 * struct losses - the state of losses.c; initially all zeros
 * @due: when the kernel is read again (ns); an event clears it
 * @cleared_at: when the marker was last created (ns)
 * @is_started: losses_start() was called
 * @is_stored: the marker agrees with the coordinator's is_unconfirmed, or is being changed so
 * @owes_notice: this host has failed without its marker, and the kernel has yet to learn that
 * @is_drained: the kernel accepts no messages
 * @has_stopped_jobs: the kernel's stop of new jobs is ringd's to end, and not that of a ringctl
 * @has_recent_jobs: see kernel_view.jobs_recent
 * @are_jobs_stored: like @is_stored, for the marker of jobs and the coordinator's has_jobs
 */
struct losses {
	u64 due;
	u64 cleared_at;
	bool is_started;
	bool is_stored;
	bool owes_notice;
	bool is_drained;
	bool has_stopped_jobs;
	bool has_recent_jobs;
	bool are_jobs_stored;
};

/* View-change status and logging */

/**
 * struct ring_status - the last observed state of a ring; initially all zeros
 * @view: the last view
 * @change: which hosts joined and left with @view, and why; may be empty
 * @leader: node ID of the host that leads the next view change, 0 for none
 * @leader_at: when @leader last changed (ns)
 * @wait_reason: what the next view waits for
 * @since: when @wait_reason last changed (ns)
 * @logged: @wait_reason has been logged
 */
struct ring_status {
	struct dmring_view view;
	char change[COORDINATOR_TEXT_SIZE];
	u32 leader;
	u64 leader_at;
	char wait_reason[COORDINATOR_TEXT_SIZE];
	u64 since;
	bool logged;
};

#define BOOTSTRAP_HINT \
	"if the ring is new, run \"ringctl ring bootstrap %s\" on one host; otherwise check the network"

#define OUTDATED_CAUSE	"older than release 1.4"
#define OUTDATED_HINT	"upgrade that host to release 1.4 first, then to 2.0"

#define STATUS_LINE_SIZE	(COORDINATOR_TEXT_SIZE + 64)

/* Writes "3 hosts, leader 1; WAIT REASON" into @line of STATUS_LINE_SIZE bytes. */
void status_format(const struct ring_status *s, const struct coordinator *c, char *line);

/* Updates @s from the coordinator, and logs the changes. */
void status_update(struct ring_status *s, const struct coordinator *c, const char *ring);

/* The ring */

/**
 * struct daemon - resources that all rings share
 * @kernel: netlink sockets
 * @dir: the state directory
 * @loop: the event loop, see util/loop.h
 * @survey: see survey.h
 * @draining: list of the rings that are being drained
 */
struct daemon {
	struct kernel kernel;
	struct state_dir dir;
	int loop;
	struct survey survey;
	struct managed_ring *draining;
};

enum error_kind {
	ERROR_VIEW,
	ERROR_STEP,
	ERROR_STATE_FILE,
	ERROR_PEER,
	ERROR_TUNNEL,
	ERROR_TRANSPORT,
	ERROR_AUTH,
	ERROR_PROBE,
	ERROR_TCP_PING,
	ERROR_NEIGHBOUR,
	ERROR_LOSSES,
	ERROR_MARKER,
	ERROR_JOBS_MARKER,
	ERROR_NOTE,
	ERROR_KINDS
};

/**
 * struct managed_ring - a managed ring. Times are in ns.
 * @name: ring name
 * @daemon: the shared resources
 * @base: the ring whose hosts and ports it uses, or NULL; see share.c
 * @followers: list of the rings that have this one as their base
 * @follower_count: their number
 * @next_follower: next in the list of @base
 * @is_control: it is the control ring of @base
 * @transport: UDP socket to the other hosts; closed in a follower
 * @watch: watch on that socket
 * @at: this host's address
 * @host_name: this host's name in the configuration file, or ""
 * @hosts: the other hosts
 * @secure: keys and tunnel
 * @prober: see prober.h
 * @probe_watch: watch on @prober
 * @resvport: links come from ports below 1024
 * @auth_stale: the kernel may not have the current link keys
 * @settings_stale: the kernel's options may have changed; see settings.c
 * @settings_at: they are not read again before this time
 * @open: hosts that the configuration does not list may join
 * @in_pool: this host has one of several addresses of a name in the "join" list
 * @founds_alone: the configuration lets one host without state found the ring beside the others
 * @departure: see departure.c
 * @has_data: the configuration has a table or functions for this ring
 * @full: the rejection of a host because of a full roster has been logged
 * @id_conflict: another host uses this host's random node ID, so this host needs a new one
 * @discovery: see discovery.h
 * @due: when ring_run() is next due
 * @deleted: the kernel no longer has the ring
 * @drain: see struct drain
 * @losses: see struct losses
 * @last_error: the last result of each enum error_kind, so that an error is logged once
 * @fault: the last error that kept this host from voting
 * @fault_sent_at: when the other hosts were last told about it
 * @log_key_at: rate limit: no host with an unknown key is logged before this time
 * @log_duplicate_at: the same for a duplicate node ID
 * @log_unlisted_at: the same for an unlisted host
 * @log_outdated_at: the same for an unknown host with an unsupported release
 * @status: see struct ring_status
 * @stall: see struct stall
 * @stall_logged: the start of the last stall that was logged
 * @rejection_sent_at: when the other hosts were last told that the kernel rejects a step
 * @meter: unused in a follower, which gets the verdicts of its base
 * @links: the counters of this ring's links, as they were last read
 * @links_skips: so many samples of the meter use them again
 * @tcp_pings: those of @meter
 * @c: the coordinator
 */
struct managed_ring {
	struct managed_ring *base;
	struct managed_ring *followers;
	unsigned int follower_count;
	struct managed_ring *next_follower;
	/* Each wake-up reads these and @base of all rings, so they share a cache line. */
	u64 due;
	bool deleted;
	bool id_conflict;
	bool is_control;
	char name[DMRING_NAME_SIZE];
	struct daemon *daemon;
	struct transport transport;
	struct watch watch;
	struct addr at;
	char host_name[HOST_NAME_SIZE];
	struct hosts hosts;
	struct secure *secure;
	struct prober prober;
	struct watch probe_watch;
	bool resvport;
	bool auth_stale;
	bool settings_stale;
	u64 settings_at;
	bool open;
	bool in_pool;
	bool founds_alone;
	bool has_data;
	bool full;
	struct discovery discovery;
	struct drain drain;
	struct losses losses;
	struct departure departure;
	int last_error[ERROR_KINDS];
	char fault[HOST_FAULT_SIZE];
	u64 fault_sent_at;
	u64 log_key_at;
	u64 log_duplicate_at;
	u64 log_unlisted_at;
	u64 log_outdated_at;
	struct ring_status status;
	struct stall stall;
	u64 stall_logged;
	u64 rejection_sent_at;
	struct meter meter;
	struct link_counters links;
	unsigned int links_skips;
	struct tcp_pings tcp_pings;
	struct coordinator *c;
};

/* Do reports from host @node arrive? */
static inline bool ring_hears(const struct managed_ring *mr, u32 node)
{
	u16 i = roster_index(mr->c, node);

	return i < mr->c->count && mr->c->known[i].heard_at && !mr->c->known[i].missing_since;
}

#endif /* RINGD_RING_MANAGED_RING_H */
