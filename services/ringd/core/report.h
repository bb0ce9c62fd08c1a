/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reports and step requests that coordinators exchange
 *
 * These files use the view records of kmod/core. Like kmod/core, they make no system call, read no
 * clock and allocate nothing, so the simulator runs the same code as ringd.
 */
#ifndef RINGD_CORE_REPORT_H
#define RINGD_CORE_REPORT_H

#include "core.h"
#include "impairment.h"

/**
 * struct kernel_view - the state of a ring in this host's kernel
 * @view: the current view; number 1 in a ring that has had no view change
 * @sequencer: node ID of the sequencer of @view
 * @capacity: the most hosts that this host's log supports; 0 with release 1.4
 * @one_hop: express copies bypass the sequencer in @view
 * @fresh: the ring is coordinated, and has not entered a view yet
 * @closed: all links are up
 * @inc: this host's incarnation
 * @have: messages received from each host of @view
 * @blocked: accepted messages wait for space in the log, so @have does not count them
 * @departed: @have does not count all messages of a departed member yet
 * @tracks_senders: the fields up to @jobs_held are valid; not with the kernel of release 1.4
 * @drained: this host accepts no messages
 * @unconfirmed: its failure could lose a message whose sender does not confirm it
 * @stable: how many of its messages in @view all hosts are known to have
 * @jobs_drained: this host accepts no new jobs
 * @jobs_recent: it has accepted a job in the last second, so the next one may cause no event
 * @jobs_own: the unfinished jobs that it has accepted
 * @jobs_held: the jobs, of any host, that its workers have
 * @ordered: position up to which the total order is known, 0 without total order
 * @phase: enum dmring_phase; the fields up to @record apply outside DMRING_PHASE_RUN
 * @gave_up: this host has given up its place in @view
 * @complete: this host has all messages that @record requires
 * @number: number of the prepared view
 * @attempt: attempt at the prepared view
 * @next_inc: the incarnation under which this host would join
 * @record: the record in DMRING_PHASE_FILL; otherwise its number is 0
 * @install_wait: for how long (ms) read leases delay the install that it has rejected
 * @down: node IDs of the neighbours to which the link is down, 0 for none
 */
struct kernel_view {
	struct dmring_view view;
	u32 sequencer;
	u16 capacity;
	bool one_hop;
	bool fresh;
	bool closed;
	u64 inc;
	u64 have[DMRING_HOSTS_MAX];
	bool blocked;
	bool departed;
	bool tracks_senders;
	bool drained;
	bool unconfirmed;
	u64 stable;
	bool jobs_drained;
	bool jobs_recent;
	u32 jobs_own;
	u32 jobs_held;
	u64 ordered;
	u8 phase;
	bool gave_up;
	bool complete;
	u32 number;
	u32 attempt;
	u64 next_inc;
	struct dmring_view_record record;
	u32 install_wait;
	u32 down[2];
};

/**
 * struct voters - the hosts that decide on the successor of a view
 * @count: entries in @node; 0 for dynamic quorum, where the hosts of the view decide
 * @node: node IDs, ascending
 */
struct voters {
	u16 count;
	u32 node[DMRING_HOSTS_MAX];
};

/* The outcome of a test connection to another host's kernel. The values are sent in reports. */
enum probe_result {
	PROBE_NONE,		/* not tested, or inconclusive */
	PROBE_OK,		/* a full-size packet has arrived */
	PROBE_TIMEOUT,		/* the connection request got no answer */
	PROBE_REFUSED,		/* the connection was rejected or reset */
	PROBE_MTU,		/* only small packets arrive */
	PROBE_TUNNEL,		/* the WireGuard handshake got no answer */
	PROBE_LOCAL,		/* the testing host could not open a socket */
	PROBE_LOST,		/* the full-size packet was lost, possibly by chance */
};

/**
 * struct probe_report - the state of the links from the reporting host to another host
 * @node: that host
 * @result: enum probe_result
 * @lasting: the failure has lasted long enough to act on it
 */
struct probe_report {
	u32 node;
	u8 result;
	bool lasting;
};

/* The options that each host applies by itself, although they affect all. Only append to these. */
enum setting {
	SETTING_LAG,		/* ms */
	SETTING_SLOW,		/* enum dmring_slow */
	SETTING_SLOW_MS,	/* 0 without "slow evict" */
	SETTING_PARTITION,	/* 1 for "continue" */
	SETTING_SLOW_HOST,	/* 1 for "exclude" */
	SETTING_RESERVE,	/* a hash of the reserved names */
	SETTINGS
};

/**
 * struct settings - a host's values of those options
 * @count: entries in @value; 0 for a host of release 1.4
 * @value: indexed by enum setting
 */
struct settings {
	u8 count;
	u32 value[SETTINGS];
};

/**
 * struct report - a host's state, as sent to the other hosts
 * @node: node ID
 * @id: ID of the state file; the same @node with another @id is a different host
 * @cluster_id: identifies the ring by its first view; 0 before the first view
 * @live: the kernel is in @view; otherwise @view comes from the state file
 * @leaves: the host must not be in the next view
 * @holds_back: its kernel has recently rejected a record, so it should stay out of the next view
 * @is_unconfirmed: see struct coordinator, also for @has_jobs and @awaits_jobs
 * @has_lost_jobs: it has recently restarted while it had jobs
 * @closed: see struct kernel_view, which also describes the fields not listed here
 * @leader: node ID of the host that requested @attempt
 * @promised: highest attempt promised for the view after @view, from the state file
 * @accepted: the record for a next view that the host has accepted; number 0 for none
 * @misses: entries in @miss
 * @miss: node IDs of the hosts that it cannot reach
 * @options: ring options that must be equal on all hosts
 * @wants: voters_hash() of the configured voters, or WANTS_ANY
 * @voters: those of @view
 * @next_voters: those of @accepted
 * @probes: entries in @probe
 * @probe: sorted by node ID
 * @silents: entries in @silent
 * @silent: node IDs of the hosts that it has just stopped hearing; they move to @miss if that lasts
 * @reloads: not 0 if it has just begun a reload, which may reset its links and delay its reports
 * @cut_hash: report_cut_hash() of the record that has installed @view, or 0 if that is unknown
 * @leads: it is leading an attempt
 * @is_writing: it waits for its disk, and repeats its last durable state meanwhile
 * @write_ms: how long a write of its state file takes, at least 1
 * @may_rest: it may leave out reports to hosts that say so too; see rest.c
 * @settings: only for the diagnosis
 * @note: the ring's note on that host (DMRING_A_RING_NOTE); each host adopts the highest
 * @is_1_4: its ringd has release 1.4; this is not sent
 */
struct report {
	u32 node;
	u64 id;
	u64 cluster_id;
	bool live;
	bool leaves;
	bool holds_back;
	bool is_unconfirmed;
	bool has_jobs;
	bool awaits_jobs;
	bool has_lost_jobs;
	bool closed;
	bool gave_up;
	bool complete;
	u16 capacity;
	u8 phase;
	u32 number;
	u32 attempt;
	u32 promised;
	u32 leader;
	u64 inc;
	u64 next_inc;
	u64 ordered;
	struct dmring_view view;
	u64 have[DMRING_HOSTS_MAX];
	struct dmring_view_record accepted;
	u32 down[2];
	u16 misses;
	u32 miss[DMRING_HOSTS_MAX];
	u8 options;
	u64 wants;
	struct voters voters;
	struct voters next_voters;
	u16 probes;
	struct probe_report probe[DMRING_HOSTS_MAX];
	u16 silents;
	u32 silent[DMRING_HOSTS_MAX];
	u8 reloads;
	u64 cut_hash;
	bool leads;
	bool is_writing;
	u32 write_ms;
	bool may_rest;
	struct settings settings;
	u64 note;
	bool is_1_4;
};

#define WANTS_ANY	1	/* the host leaves the choice of voters to the others */

#define OPTIONS_ORDER	0x0f	/* enum dmring_order, plus 1 */
#define OPTIONS_IDENTIFY	0x10
#define OPTIONS_TLS	0x20

enum change_step { REQ_NONE, REQ_PREPARE, REQ_FILL, REQ_VOTE, REQ_INSTALL };

/**
 * struct step_request - a leader's request for one step; it can be duplicated, delayed or lost
 * @step: enum change_step
 * @joins: for REQ_PREPARE: the receiver gives up its place and joins as a new host
 * @cluster_id: see struct report
 * @base: report_view_hash() of the view that ends
 * @rec: the record for REQ_FILL and REQ_VOTE; other steps use only its number and attempt
 * @voters: those of @rec
 * @abstains: for REQ_VOTE to a host of release 1.4: it cannot carry out @rec
 * @includes_vote: for REQ_FILL from a host of release 1.4: no REQ_VOTE follows
 * @all_prepared: after REQ_PREPARE: every host that could have a read lease has given it up
 */
struct step_request {
	u8 step;
	bool joins;
	u64 cluster_id;
	u64 base;
	struct dmring_view_record rec;
	struct voters voters;
	bool abstains;
	bool includes_vote;
	bool all_prepared;
};

#define METER_PATHS	4	/* the number of hosts that each host observes; see meter.h */
#define TRAIN_MESSAGE	1088	/* bytes of a METER_TRAIN, the most that one datagram holds */
#define TRAIN_PACKET	1246	/* the same with the headers of ringd, UDP, IPv4 and Ethernet */

/**
 * struct findings - what a host has measured
 * @load: the rate that its links carry (kbit/s)
 * @is_bottleneck: they have a lasting send queue
 * @count: entries in @finding
 * @finding: the hosts to which its path is far worse than to the others
 */
struct findings {
	u32 load;
	bool is_bottleneck;
	u8 count;
	struct impairment finding[METER_PATHS];
};

enum meter_type { METER_PING = 1, METER_PONG, METER_TRAIN, METER_FINDINGS };

/**
 * struct meter_message - a message between two meters. Unused members are 0.
 * @type: enum meter_type
 * @alert: in a ping: the sender has seen a sign of trouble
 * @number: of the ping or the train
 * @time: when the ping was sent, by its sender's clock (ns)
 * @rate: in a pong: the capacity from the ping's sender (kbit/s), or 0 if it is unknown
 * @findings: in METER_FINDINGS
 */
struct meter_message {
	u8 type;
	bool alert;
	u32 number;
	u64 time;
	u32 rate;
	struct findings findings;
};

static inline bool findings_are_empty(const struct findings *f)
{
	return !f->count && !f->is_bottleneck;
}

/* The finding about host @node, or NULL */
const struct impairment *findings_about(const struct findings *f, u32 node);

/* Are these the same view? An unknown incarnation matches any incarnation. */
bool report_same_view(const struct dmring_view *a, const struct dmring_view *b);

/* A hash of a view's hosts, to distinguish views that have the same number */
u64 report_view_hash(const struct dmring_view *v);

/* Tells apart records that yield the same view, but end the last one differently. Never 0. */
u64 report_cut_hash(const struct dmring_view_record *rec);

/* Does installing @rec result in view @v? False for a record with number 0. */
bool report_record_yields(const struct dmring_view_record *rec, const struct dmring_view *v);

/* Are the records equal, ignoring the attempt? */
bool report_same_record(const struct dmring_view_record *a, const struct dmring_view_record *b);

/* Does @rec list the reporting host with the role and the incarnation that its kernel can have? */
bool report_can_take(const struct report *r, const struct dmring_view_record *rec);

/* Can that kernel also install @rec, without a message from another host? */
bool report_can_carry_out(const struct report *r, const struct dmring_view_record *rec);

/* Is @node among the @count node IDs at @nodes? */
bool report_lists(const u32 *nodes, u16 count, u32 node);

/* Does @r list host @node as unreachable? */
bool report_misses(const struct report *r, u32 node);

/* Does @r list host @node as unreachable, or as silent? */
bool report_lacks(const struct report *r, u32 node);

bool voters_has(const struct voters *v, u32 node);
bool voters_same(const struct voters *a, const struct voters *b);

/* Never 0 or WANTS_ANY */
u64 voters_hash(const struct voters *v);

/* Is the log of the reporting host large enough for a view of @hosts hosts? */
static inline bool report_supports(const struct report *r, u16 hosts)
{
	return !r->capacity || hosts <= r->capacity;
}

static inline bool probe_failed(u8 result)
{
	return result > PROBE_OK;
}

/*
 * Wire format of reports and requests
 *
 * Little-endian. Byte 0 is the version, byte 1 the kind (enum message_kind). Later versions only
 * append fields, and a reader ignores the fields that it does not know.
 */

#define MESSAGE_VERSION	1
#define MESSAGE_MAX	9216	/* bytes; enough for 128 hosts, also in a MESSAGE_SHARED */
#define SHARE_HEADER	(6 + DMRING_NAME_SIZE)	/* bytes that a MESSAGE_SHARED adds */

enum message_kind {
	MESSAGE_REPORT = 1,
	MESSAGE_REQUEST = 2,
	/* Handled by the daemon, not by the coordinator: */
	MESSAGE_HOSTS = 3,	/* addresses of the other hosts, see ring/join.c */
	MESSAGE_ID_CONFLICT = 4,	/* the receiver's node ID is in use, see ring/join.c */
	MESSAGE_SEGMENT = 5,	/* a part of a long message, see net/segment.c */
	MESSAGE_FAULT = 6,	/* why the sender cannot take part, see ring/diagnose.c */
	MESSAGE_SHARED = 7,	/* a message of another ring, see ring/share.c */
	MESSAGE_METER = 8,	/* see meter.h */
	MESSAGE_SURVEY = 9,	/* see survey/transfer.c */
	MESSAGE_REJECTION = 10,	/* a kernel has rejected a step, see ring/stall-report.c */
	MESSAGE_LEAVE = 200,	/* the receiver must leave the ring, see ring/leave.c */
	MESSAGE_IS_LISTED = 201,	/* does the receiver's file list the sender again? */
	MESSAGE_LISTED = 202,	/* the answer, if it does */
	MESSAGE_FORCE = 203,	/* the receiver must leave without its jobs */
	MESSAGE_STAY = 204,	/* the order to leave is withdrawn */
};

/**
 * struct message - a decoded message
 * @kind: enum message_kind
 * @want_reply: in a report: the sender wants a report in return
 * @from: node ID of the sender
 */
struct message {
	u8 kind;
	bool want_reply;
	u32 from;
	union {
		struct report report;
		struct step_request request;
		struct meter_message meter;
	};
};

/* Encode into @buf of MESSAGE_MAX bytes, and return the length. */
u32 message_put_report(u8 *buf, const struct report *r, bool want_reply);
u32 message_put_request(u8 *buf, u32 from, const struct step_request *req);
u32 message_put_meter(u8 *buf, u32 from, const struct meter_message *message);

/* Returns 0, or -EPROTO for a truncated or inconsistent message, or an unknown kind or version. */
int message_get(const u8 *buf, u32 len, struct message *m);

#endif /* RINGD_CORE_REPORT_H */
