/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The coordinator: leaderless agreement on which hosts are in a ring
 *
 * Each host runs one coordinator per ring, and any of them can lead a view change. Coordinators
 * exchange reports. When the hosts that could form the ring differ from the current view, the first
 * of them requests the steps of a view change from all of them (protocol.rst). Every request can be
 * repeated. A leader can stop at any moment; the next host in line then starts over.
 *
 *	coordinator		timers and incoming messages
 *	leader			the steps: prepare, fill, vote and install
 *	rules			choice of the next view
 *	founding		when hosts without state may form a new ring
 *	record			the record of an earlier attempt, or a new one
 *	quorum			who votes, and whether the votes are enough
 *	mesh			which hosts can share a view
 *	probe			when to test the links to another host
 *	blame			which impaired hosts stay out of the view; meter.h finds them
 *	disk			which disks a view change waits for
 *	outage			times in which this host hears no quorum
 *	sides			which side of a partial partition continues
 *	sequencer		which host is the sequencer
 *	gossip			when to send this host's report, and to which hosts
 *	rest			idle followers report rarely
 *	upgrade			view changes beside hosts of release 1.4
 *	describe		log messages
 *	failure-detector	reachability and flap damping
 *	roster			the table of known hosts
 *	votes			this host's promises
 *
 * Like kmod/core, this code makes no system call, reads no clock and allocates nothing.
 * It is single-threaded.
 */
#ifndef RINGD_CORE_COORDINATOR_H
#define RINGD_CORE_COORDINATOR_H

#include "votes.h"

#define COORDINATOR_TEXT_SIZE	256
#define SLOW_WRITE_MS		650U	/* a lease has room for a zone cut and two such writes */
#define PROBE_TIME		(250 * DMRING_NS_PER_MS) /* all timeouts allow for such a path */
#define TUNNEL_TIME		(7000 * DMRING_NS_PER_MS) /* WireGuard retries after 5 s */
#define NEVER			(~0ULL)	/* as a time */

/**
 * struct coordinator_cfg - settings of one ring
 * @dead: the kernel's dead timeout (ns)
 * @form_wait: how long the first view waits for hosts that are still missing (ns)
 * @damp_min: initial delay before a flapping host is admitted again (ns); doubles each time
 * @damp_max: upper limit of that delay (ns)
 * @discovery: discovery is on, so the first view also waits for unlisted hosts
 * @fifo: the ring has no total order
 * @partition_continue: every partition continues on its own, and they merge later
 * @excludes_slow: a host that stays impaired is excluded, although its links are up
 * @options: see struct report
 * @settings: see struct report
 * @note: see struct report
 * @voters: the configured hosts with quorum majority, else none
 * @keeps_dynamic: @voters apply only to a new ring, and to one that already has quorum majority
 * @no_peers: the configuration has "join" or "announce" instead of a list of hosts
 */
struct coordinator_cfg {
	u64 dead;
	u64 form_wait;
	u64 damp_min;
	u64 damp_max;
	bool discovery;
	bool fifo;
	bool partition_continue;
	bool excludes_slow;
	u8 options;
	struct settings settings;
	u64 note;
	struct voters voters;
	bool keeps_dynamic;
	bool no_peers;
};

struct coordinator_ops {
	struct votes_ops votes;
	/* Send to another host's coordinator, unreliably. @want_reply: ask for its report */
	void (*report)(void *host, u32 node, const struct report *r, bool want_reply);
	void (*request)(void *host, u32 node, const struct step_request *req);
	/*
	 * Test the link to a host. coordinator_on_probe() follows, unless another test of that host
	 * replaces this one. @timeout: to connect (ns)
	 */
	void (*probe)(void *host, u32 node, u64 timeout);
	u32 (*random)(void *host);
	/* Write one line to the log */
	void (*log)(void *host, const char *line);
	/* For how long the disk has had the write in flight (ns), without the wait for a CPU */
	u64 (*write_time)(void *host);
};

/**
 * struct probe - the tests of the link from this host to another. Times are in ns.
 * @needed_at: since when the link has needed testing, else 0
 * @began_at: when the last test began
 * @duration: of the last test that passed
 * @next_at: no test begins before this time
 * @failing_since: when the first of the consecutive failed tests began
 * @failures: number of those tests
 * @large_losses: number of the latest tests in a row that have lost only their full-size packet
 * @running: a test is in flight
 * @result: enum probe_result of the last test
 */
struct probe {
	u64 needed_at;
	u64 began_at;
	u64 duration;
	u64 next_at;
	u64 failing_since;
	u32 failures;
	u32 large_losses;
	bool running;
	u8 result;
};

/**
 * struct known_host - one host in the roster, possibly this one. Times are in ns.
 * @node: node ID
 * @known_since: when the host was added, or was heard again after it was missing
 * @sent_at: when it was last sent this host's report, 0 for never
 * @outdated: this host's report has changed since then
 * @suspect_since: since when a neighbour's kernel has had no link to it, else 0
 * @heard_at: when its last report arrived, 0 for never; see also rest_hear_base()
 * @reported_at: the same for this ring alone; 0 if the host may have restarted since then
 * @removed: it was removed permanently, and quorums do not count it
 * @non_reporting: it runs but does not take part, so it may have a ring without this host
 * @missing_since: when it was declared missing, else 0
 * @asked_at: when this host began to send it prepare requests that it has not followed, else 0
 * @deaf_until: it sends reports but ignores requests, and counts as unreachable until this time
 * @departures: number of its recent departures
 * @departed_at: time of its last departure
 * @damped_until: flap damping: it is not admitted before this time
 * @impairment: what most of its observers find wrong with it
 * @impaired_since: since when it has been impaired, apart from short breaks; else 0
 * @impaired_at: when it last was
 * @firm_at: the verdict is firm if it lasts until then
 * @impairment_logged: the most severe kind that the log has since @impaired_since
 * @probe: see struct probe
 * @r: its last report
 * @last: its highest reported view and promise; .rolled_back is set while @r is below them
 */
struct known_host {
	u32 node;
	u64 known_since;
	u64 sent_at;
	bool outdated;
	u64 suspect_since;
	u64 heard_at;
	u64 reported_at;
	bool removed;
	bool non_reporting;
	u64 missing_since;
	u64 asked_at;
	u64 deaf_until;
	u32 departures;
	u64 departed_at;
	u64 damped_until;
	struct impairment impairment;
	u64 impaired_since;
	u64 impaired_at;
	u64 firm_at;
	u8 impairment_logged;
	struct probe probe;
	struct report r;
	struct {
		u64 id, cluster_id;
		u32 view, promised;
		bool rolled_back;
	} last;
};

/**
 * struct founding - when this host may lead a first view. The caller sets the members up to @wait
 *	after coordinator_init(); they start as zero. Times are in ns.
 * @manual: only after founding_order()
 * @open: unlisted hosts may be running the ring
 * @pooled: hosts may call founding_volunteer()
 * @wait: the time that the hosts of a running ring need to find this host
 * @since: since when they have been able to find it
 * @ordered_until: when the operator's order expires
 */
struct founding {
	bool manual;
	bool open;
	bool pooled;
	u64 wait;
	u64 since;
	u64 ordered_until;
};

/**
 * struct disk - the writes of the state file. Times are in ns.
 * @waits_since: since when a change has been pending, or 0
 * @duration: of the last write
 * @used_at: when the last write ended, or the last test began; 0 for never
 * @awaited_at: when a view change would last have had to wait for the disk of any host
 */
struct disk {
	u64 waits_since;
	u64 duration;
	u64 used_at;
	u64 awaited_at;
};

/**
 * struct outage - the last time in which this host heard no quorum; zero while the ring is healthy
 * @lasts: it has not ended
 * @at: when it was last seen, or ended (ns)
 * @wait: for how long no host is excluded after @at (ns)
 * @quorum_at: when a quorum was last heard (ns)
 */
struct outage {
	bool lasts;
	u64 at;
	u64 wait;
	u64 quorum_at;
};

enum role { ROLE_NONE, ROLE_STAYS, ROLE_JOINS, ROLE_VOTES };

enum plan_action { PLAN_NONE, PLAN_WAIT, PLAN_CHANGE };

/**
 * struct plan - the next action on the view
 * @action: enum plan_action
 * @cluster_id: see struct report
 * @base: the last view that was chosen
 * @voters: those of @base
 * @cut_hash: that of @base, from any host that knows it; see struct report
 * @number: number of the view to install
 * @next_voters: those of that view
 * @rec: a record with dynamic quorum that may have been chosen; number 0 for none
 * @role: enum role of each host, by roster index
 * @slow_host: node ID of the host that is too slow for the view, or 0
 * @write_limit: hosts with a higher report.write_ms take no part
 * @opposes_base: within that limit, the side that the base ring has taken has no quorum
 * @leader: roster index of the host that should lead
 * @wait_reason: what the change waits for, as a message for the user
 */
struct plan {
	u8 action;
	u64 cluster_id;
	struct dmring_view base;
	struct voters voters;
	u64 cut_hash;
	u32 number;
	struct voters next_voters;
	struct dmring_view_record rec;
	u8 role[DMRING_HOSTS_MAX];
	u32 slow_host;
	u32 write_limit;
	bool opposes_base;
	u16 leader;
	char wait_reason[COORDINATOR_TEXT_SIZE];
};

/**
 * struct coordinator - the state of one host for one ring. Times are in ns.
 * @base: the coordinator of the base ring, or NULL; the caller sets it after coordinator_init()
 * @may_rest: this follower may rest (rest.c); the caller sets it
 * @changed_at: when this host's report last changed
 * @degraded_at: since when the ring has needed attention, 0 while it is healthy
 * @run_at: when coordinator_run() was last called
 * @due: when coordinator_run() is next due
 * @lag: recent scheduling delay of this process; other hosts may be as late
 * @entered_at: when this host entered its view; for an older view, when the coordinator started
 * @closed_at: when all links of the ring were last seen to be up
 * @queued_at: when the links of any host last had a lasting send queue
 * @linked: the ring has been healthy in this view, so a link that is down has failed
 * @healed_at: when a missing host was last heard again; more hosts may be reachable now
 * @sped_up_at: when such a recovery last reset the report interval to its minimum
 * @poll_at: until then the kernel is polled only after an event
 * @round: time allowed for an all-to-all exchange of reports
 * @request_at: when the last request from another leader arrived
 * @reloads_until: until when its reports say that it reloads
 * @hold: for how long this host has last held back; 0 once it has run in a view again
 * @holds_until: when it ends holding back, or 0
 * @disk: see struct disk
 * @outage: see struct outage
 * @poll_ok: the last poll of kernel and disk succeeded, so this host's report is accurate
 * @leaves: this host is leaving the ring
 * @is_unconfirmed: readers need a gap if this host fails; the caller sets it
 * @missed: the latest host that has failed in that state, and will not say so itself. The caller
 *	clears it when it has told this host's readers
 * @has_jobs: jobs may be lost if this host fails; the caller sets it, and the next two
 * @awaits_jobs: this host is being drained, and waits for jobs
 * @lost_jobs_until: until when its reports say that it has lost jobs
 * @ended_with_jobs: the latest host that has failed with jobs, and will not say so itself
 * @doubts_self: this host hears most other hosts badly, so the fault is probably its own
 * @needed_at: since when a view change has been needed, else 0
 * @step: enum change_step that this host has requested as leader
 * @request: the request for @step
 * @step_at: when @step began
 * @resend_at: when to repeat @request to the hosts that have not completed it
 * @leases_end_at: until when read leases have last delayed an install on this host
 * @retry_at: back-off: no new attempt starts before this time
 * @tries: consecutive failed attempts
 * @was_harmless: the last attempt failed before it had stopped the running ring
 * @attempt: number of this host's last attempt
 * @founding: see struct founding
 * @plan: the change in progress, or the reason for waiting
 * @count: entries in @known
 * @capacity: capacity of @known
 * @self: index of this host in @known
 * @known: the roster, sorted by node ID
 */
struct coordinator {
	struct coordinator_cfg cfg;
	const struct coordinator_ops *ops;
	void *host;
	struct votes votes;
	const struct coordinator *base;
	bool may_rest;
	u64 changed_at;
	u64 now;
	u64 degraded_at;
	u64 run_at;
	u64 due;
	u64 lag;
	u64 entered_at;
	u64 closed_at;
	u64 queued_at;
	bool linked;
	u64 healed_at;
	u64 sped_up_at;
	u64 poll_at;
	u64 round;
	u64 request_at;
	u64 reloads_until;
	u64 hold;
	u64 holds_until;
	struct disk disk;
	struct outage outage;
	bool poll_ok;
	bool leaves;
	bool is_unconfirmed;
	struct {
		u32 node;
		u64 inc;
	} missed;
	bool has_jobs;
	bool awaits_jobs;
	u64 lost_jobs_until;
	struct {
		u32 node;
		u64 until;
	} ended_with_jobs;
	bool doubts_self;
	u64 needed_at;
	u8 step;
	struct step_request request;
	u64 step_at;
	u64 resend_at;
	u64 leases_end_at;
	u64 retry_at;
	u32 tries;
	bool was_harmless;
	u32 attempt;
	struct founding founding;
	struct plan plan;
	u16 count;
	u16 capacity;
	u16 self;
	struct known_host known[];
};

/* The host is in the next view. */
static inline bool role_is_member(u8 role)
{
	return role == ROLE_STAYS || role == ROLE_JOINS;
}

/* The reporting host has the last view, and is listed in it. It may have restarted since. */
static inline bool plan_has_host(const struct plan *p, const struct report *r)
{
	return !r->gave_up && report_same_view(&r->view, &p->base) &&
	       dmring_view_index(&p->base, r->node) != DMRING_VIEW_NONE;
}

/* The reporting host's kernel is in the last view. */
static inline bool plan_may_stay(const struct plan *p, const struct report *r)
{
	return r->live && plan_has_host(p, r);
}

/* The host at index @i loses so many packets that what it misses proves nothing. */
static inline bool host_is_lossy(const struct coordinator *c, u16 i)
{
	return c->known[i].impairment.kind == IMPAIRMENT_HEAVY_LOSS ||
	       (i == c->self && c->doubts_self);
}

/* The same, or the host is impaired in another way */
static inline bool host_is_impaired(const struct coordinator *c, u16 i)
{
	return c->known[i].impairment.kind || host_is_lossy(c, i);
}

static inline u32 disk_slow_ms(const struct coordinator *c)
{
	return max_t(u64, SLOW_WRITE_MS, c->cfg.dead / 2 / DMRING_NS_PER_MS);
}

/* Is the disk of the reporting host slow enough to tell the operator? */
static inline bool disk_is_slow(const struct coordinator *c, const struct report *r)
{
	return r->write_ms > disk_slow_ms(c);
}

static inline size_t coordinator_size(u16 capacity)
{
	return sizeof(struct coordinator) + capacity * sizeof(struct known_host);
}

/*
 * @capacity: size of the roster. @ps: see votes_init(). Returns 0, or the error of the kernel or
 * the disk. The caller keeps ownership of @ops and @host.
 */
int coordinator_init(struct coordinator *c, u16 capacity, const struct coordinator_cfg *cfg,
		     const struct coordinator_ops *ops, void *host,
		     const struct persistent_state *ps, u64 now);

/* The kernel has sent an event for the ring. Call coordinator_run() next. */
void coordinator_kernel_changed(struct coordinator *c);

/* Host @node may have lost this host's report. The next run sends it again. */
void coordinator_resend(struct coordinator *c, u32 node);

/*
 * Handle a report; @want_reply: the sender wants this host's report. Returns when coordinator_run()
 * is next due (ns). After a request, coordinator_run() is due at once.
 */
u64 coordinator_on_report(struct coordinator *c, const struct report *r, bool want_reply, u64 now);
void coordinator_on_request(struct coordinator *c, u32 from, const struct step_request *req,
			    u64 now);

/* Handle the end of a test of the link to host @node. coordinator_run() is then due at once. */
void coordinator_on_probe(struct coordinator *c, u32 node, enum probe_result result, u64 now);

/*
 * A write has ended with 0 or a negative errno. @duration is its final write_time(). Returns when
 * coordinator_run() is next due (ns).
 */
u64 coordinator_on_stored(struct coordinator *c, int err, u64 duration, u64 now);

/* Does the work that is due. Returns the latest time for the next call (ns). */
u64 coordinator_run(struct coordinator *c, u64 now);

/* Call before a reload, so that the other hosts do not take the reset of its links for a crash. */
void coordinator_announce_reload(struct coordinator *c, u64 now);

/* Announces that this host is leaving the ring, or takes that back. */
void coordinator_set_leaving(struct coordinator *c, bool leaves);

/*
 * Declares a host permanently lost. Quorums do not count it until it is heard again. With quorum
 * majority, this applies to the next view change, and only if that lacks a quorum otherwise.
 * Returns 0, -EBUSY if the host is not missing, -ENOENT if it is unknown, or -EPERM if it is a
 * voter of a running ring with quorum majority.
 */
int coordinator_remove(struct coordinator *c, u32 node);

/* Does the ring have dynamic quorum only because it is stored with that rule? */
bool coordinator_keeps_dynamic(const struct coordinator *c);

/*
 * blame.c: The meter's verdicts
 */

/* Stores the current verdict on host @k. @is_tentative: congestion may have caused it. */
void blame_note(struct known_host *k, const struct impairment *verdict, bool is_tentative, u64 now);

/* Has host @k been impaired for long enough to tell the operator? */
bool blame_is_firm(const struct known_host *k);

/*
 * describe.c: The coordinator's log messages
 */

/* Appends to @text, and truncates what does not fit. */
__printf(2, 3) void describe_append(char text[COORDINATOR_TEXT_SIZE], const char *fmt, ...);

/* Why host @k is not in the next view, in a word or two */
const char *describe_exclusion(const struct coordinator *c, const struct known_host *k);

/* Logs the start of a view change and its cause. Retries are not logged. */
void describe_attempt(const struct coordinator *c);

/* Logs that the host at index @i has failed the first attempt. No @cause: it still succeeds. */
void describe_failure(const struct coordinator *c, u16 i, const char *cause);

/* Logs that this host proposes the record that host @node has accepted. */
void describe_earlier_record(const struct coordinator *c, u32 node);

/* Logs that this host has stored a view that its kernel could not enter. */
void describe_lost_place(const struct coordinator *c);

/* Logs that host @node has an outdated state file. */
void describe_rollback(const struct coordinator *c, u32 node);

/*
 * founding.c: When hosts without state may form a new ring
 */

/*
 * The operator orders this host to found the ring. The order is not stored, and expires unless it
 * is repeated every second. Returns 0, -EEXIST if the ring exists on this host or on a reachable
 * one, or -EPERM if this host has no vote on the first view.
 */
int founding_order(struct coordinator *c, u64 now);

/* Does this host wait for founding_order(), or else for a host of the ring? */
bool founding_needs_order(const struct coordinator *c);

/* Offers this host as the only voter on the first view. Returns 0, or the error of the disk. */
int founding_volunteer(struct coordinator *c, u64 now);

/* Is the last report of @k a reason for this host not to found the ring? */
bool founding_knows_ring_from(const struct coordinator *c, const struct known_host *k);

/*
 * probe.c: The results of link tests
 */

struct meter;

/* Turns PROBE_MTU into PROBE_LOST if the path to host @node also loses small packets. */
enum probe_result probe_explain(const struct coordinator *c, const struct meter *m, u32 node,
				enum probe_result result);

/*
 * roster.c: The roster: the hosts that a coordinator knows, sorted by node ID
 */

/* The index of host @node, or @c->count if it is unknown */
u16 roster_index(const struct coordinator *c, u32 node);

/* Adds a host if it is new; it then gets reports. Returns its index, or -EUSERS if full. */
int roster_add(struct coordinator *c, u32 node);

/* Adds the hosts of all three lists. An unknown voter could not be waited for, or removed. */
void roster_add_voters(struct coordinator *c, const struct dmring_view *view,
		       const struct voters *voters, const struct dmring_view_record *next);

/* True unless the host at index @i is missing and counts for no quorum */
bool roster_needs(const struct coordinator *c, u16 i);

/* Forgets the host at index @i, which must not be needed. If it returns, it is a new host. */
void roster_forget(struct coordinator *c, u16 i);

/* Host @k will not return with its disk, so it cannot report lost messages and jobs. */
void roster_note_end(struct coordinator *c, struct known_host *k);

#define LOST_JOBS_TIME	(600000 * DMRING_NS_PER_MS)	/* for so long, a loss is reported */

/* Has the host at index @i recently restarted with jobs, or gone missing with them? */
bool roster_may_have_lost_jobs(const struct coordinator *c, u16 i, u64 now);

/*
 * failure-detector.c: Failure detection and flap damping. Hosts are given by roster index.
 */

/* The report interval for host @i (ns). For this host: the shortest interval to any host. */
u64 detector_interval(const struct coordinator *c, u16 i);

/* The time between two reports of a healthy ring (ns) */
u64 detector_idle_interval(const struct coordinator *c);

/* The longest report interval to any host that is heard, while the ring is degraded (ns) */
u64 detector_round_interval(const struct coordinator *c);

/* The time within which a working host replies (ns) */
u64 detector_reply_timeout(const struct coordinator *c);

/* Declares hosts missing that have been silent for too long. A report clears that state. */
void detector_run(struct coordinator *c);

/* Call when a missing host is heard again. */
void detector_recovered(struct coordinator *c, struct known_host *k);

/* Is any host suspected, but not yet declared missing? */
bool detector_has_suspects(const struct coordinator *c);

/* Does the reporting host miss a host of the view that this one hears? */
bool detector_misses_reachable(const struct coordinator *c, const struct report *observer);

enum reachability { HOST_REACHABLE, HOST_UNCERTAIN, HOST_MISSING };

/* The reachability of host @i */
enum reachability detector_state(const struct coordinator *c, u16 i);

/* Host @i is reachable, and has reported. */
bool detector_is_reachable(const struct coordinator *c, u16 i);

/* Host @i is missing. Does another participant of @p agree, if there is one? */
bool detector_is_confirmed(const struct coordinator *c, const struct plan *p, u16 i);

/* Removes the links that a reload may have reset from this host's report @r. */
void detector_excuse_links(const struct coordinator *c, struct report *r);

/* Lists the missing hosts in this host's report @r. Returns true if the list changed. */
bool detector_list_missing(const struct coordinator *c, struct report *r);

/* Counts a departure for each host of @old that is not in @view. */
void detector_count_departures(struct coordinator *c, const struct dmring_view *old,
			       const struct dmring_view *view);

/* This host sends @k a prepare request; or @k has followed the request of any leader. */
void detector_asked(struct coordinator *c, struct known_host *k);
void detector_answered(struct known_host *k);

/* A new attempt begins: only its own requests count as ignored. */
void detector_forget_requests(struct coordinator *c);

/* Has @k ignored these requests for so long that it counts as unreachable? */
bool detector_is_deaf(const struct coordinator *c, const struct known_host *k);

#endif /* RINGD_CORE_COORDINATOR_H */
