/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The deterministic simulator. Hosts run the real core (kmod/core) over links that delay, drop and
 * break. View coordinators are slow, crash and repeat steps. One virtual clock and one seed drive
 * everything. Deliveries are recorded and verified by checkers that do not know the core.
 *
 *	main	seeds, replay with a trace, shrinking
 *	world	one schedule: the clock and the end conditions
 *	faults	fault injection
 *	aimed	schedules with faults between the steps of a view change
 *	aimed-faults	the faults of those schedules
 *	impaired	schedules with one lossy, slow or stalling host
 *	pairs	schedules with a slow disk or an outage, and a second trouble
 *	hops	schedules that count link delays
 *	progress	the checker for quorums and their progress
 *	lease	the checker for quorum leases
 *	coord	adversarial view coordinators, which the kernel must withstand
 *	daemons	ringd's datagrams, disk and restarts
 *	ringd	its view coordinator, of this tree or of the last release
 *	host-view	the steps of a view change on one host
 *	host	one host: log, reader, link thread
 *	calls	the module's side of RPC, around the core
 *	direct	the connections of direct links
 *	members	members that send requests, serve them and die
 *	topics	subscribers, and the checker for what they get
 *	net	connections
 *	paths	loss, delay and rate limits
 *	history	the checker for message delivery
 *	causes	the checker for causal order
 *	gaps	the checker for gaps and confirmations
 *	ledger	the checker for RPC results
 */
#ifndef _DMRING_SIM_H
#define _DMRING_SIM_H

#include <stdlib.h>
#include "core-internal.h"
#include "direct-links/mesh.h"
#include "../../../kmod/topic/wanted.h"
#include "../../lib/links.h"
#include "../../lib/mock-log.h"
#include "../../lib/random.h"

#define SIM_HOSTS	DMRING_HOSTS_MAX
#define SIM_FEW_HOSTS	16		/* a ring with more hosts is large */
#define SIM_LOG		65536U		/* bytes */
#define SIM_LARGE_LOG	(8 * SIM_LOG)	/* of a large ring */
#define SIM_SLOTS	(SIM_LARGE_LOG / DMRING_COST_MIN)	/* records of a log, at most */
#define SIM_SEGMENTS	64		/* in flight per direction of a connection */
#define SIM_PIPE	8192U		/* bytes in flight per direction */
#define SIM_COORDS	2
#define SIM_NEVER	(~0ULL)
#define BIT(i) (1U << (i))
#define SIM_MEMBERS	4		/* per host at one time */
#define SIM_SUBSCRIBERS	3		/* per host */
#define SIM_ACTORS	2048		/* members in a whole schedule */
#define SIM_CALLS	8192		/* requests in a whole schedule */
#define SIM_SERVICES	3
#define SIM_SPACE	12		/* capacity of an output space (records, units) */
#define SIM_INPUT	8		/* records in an input space */
#define SIM_OPEN	16		/* open requests per server */
#define SIM_HELD	64		/* the same, including those that have ended */

#define SIM_DIRECT	(SIM_HOSTS + 20)	/* direct connections of a host */
#define SIM_QUEUE	4096U		/* bytes of a channel's smallest queue */
#define SIM_CONFIRMS	1		/* the tag of a sender with DMRING_CONFIRMS */
#define MS		DMRING_NS_PER_MS
#define SIM_START	(1000 * MS)	/* the clock at the start of a schedule */

struct world;
struct host;

/* A set of hosts is a u128 with a bit for each host. */
#define u128		__uint128_t
#define HOST_BIT(no)	((u128)1 << (no))
#if SIM_HOSTS > 128
#error "a set of hosts needs more bits"
#endif

static inline u32 count_hosts(u128 set)
{
	return __builtin_popcountll(set) + __builtin_popcountll(set >> 64);
}

/* The hosts 0 to @count - 1; @count is at least 1. */
static inline u128 first_hosts(u16 count)
{
	return ~(u128)0 >> (128 - count);
}

/*
 * net
 */

struct segment {
	u32 len;
	u64 at;			/* when it arrives */
};

/* One direction of a connection */
struct pipe {
	u8 buf[SIM_PIPE];
	u32 len;		/* bytes in flight */
	struct segment seg[SIM_SEGMENTS];
	u32 segs;
};

/* Side 0 connected and side 1 accepted. Side s writes pipe[s]. */
struct conn {
	struct pipe pipe[2];
	u16 host[2];
	bool open[2];
	bool cut;
	struct conn *next;	/* free list */
};

void net_open(struct world *w, struct end *from, struct end *to, u16 a, u16 b);
void net_close(struct world *w, struct end *e);
/* Return the bytes transferred, 0 to try later, or -1 if disconnected. */
int net_write(struct world *w, struct end *e, const u8 *buf, u32 len);
int net_read(struct world *w, struct end *e, u8 *buf, u32 len);
/* Point *@buf at the unread bytes that have arrived. Returns their number. */
u32 net_peek(const struct world *w, const struct end *e, const u8 **buf);
/* Cut the connection at a random byte. The bytes before it still arrive. */
void net_cut(struct world *w, struct conn *c);
/* Arrival time of the next bytes for this side, or SIM_NEVER */
u64 net_arrives(const struct world *w, const struct end *e);
/* The bytes from this side that wait for a rate limit or a retransmission */
u32 net_send_queue(const struct world *w, const struct end *e);
void net_free(struct world *w);

/*
 * paths
 */

/* One direction of a host's link. All zeros is a perfect link. */
struct lane {
	u32 loss;		/* per cent */
	bool spares_udp;	/* @loss hits only TCP */
	u32 kbit;		/* the rate limit, per second */
	u64 delay;
	u64 busy_until;		/* when the rate limit has passed all packets */
};

/* Return the time that the links add. A datagram or a SYN can also get SIM_NEVER. */
u64 path_datagram(struct world *w, u16 from, u16 to, u32 len);
u64 path_syn(struct world *w, u16 from, u16 to);
u64 path_segment(struct world *w, u16 from, u16 to, u32 len, bool is_metered);
u64 path_round_trip(const struct world *w, u16 a, u16 b);
bool path_loses_round_trip(struct world *w, u16 a, u16 b);

/*
 * history
 */

/* Header of a test message. The rest is filled with a pattern. */
struct tag {
	u32 node;
	u32 view;
	u64 inc;
	u64 seq;
	u64 id;
	u32 unicast;		/* enum unicast_kind */
	u32 actor;		/* the sending member; 0 for the host itself */
	u64 number;		/* position among all records of that member */
};

/* A message with a topic, and the notice of a gap, take no index position here either. */
enum unicast_kind { UNICAST_NONE, UNICAST_NOTHING, UNICAST_CALLS, UNICAST_TOPIC, UNICAST_NOTICE };

struct item {
	bool view;		/* else a message */
	bool after_stall;	/* delivered while life.is_replaced was set */
	u32 number;		/* of the view */
	u16 record;		/* index of its record */
	u32 messages;		/* that follow the view */
	u64 sent;		/* messages that this host sent in the previous view */
	struct tag tag;
};

/* One incarnation of one host, from its first view to its end */
struct life {
	u32 node;
	u64 inc;
	bool ended;
	bool is_replaced;	/* as the sequencer of its view, during a stall */
	u64 sent;		/* in the current view */
	struct item *item;	/* in order of delivery */
	u32 items, size;
	u32 after_view;		/* index of the item after the last view, or 0 */
};

struct history {
	struct dmring_view_record *record;	/* the distinct installed records */
	u32 records, record_size;
	struct life *life;
	u32 lives, life_size;
	bool decree;		/* quorum was overridden, so split brain is allowed */
};

/* Do the records differ, apart from the attempt? */
bool history_differ(const struct dmring_view_record *a, const struct dmring_view_record *b);
u32 history_record(struct history *h, const struct dmring_view_record *rec);
u32 history_life(struct history *h, u32 node, u64 inc);
void history_message(struct history *h, u32 life, const struct tag *tag);
void history_view(struct history *h, u32 life, const struct dmring_view_record *rec);
/* The most senders whose messages one host has delivered in one view */
u32 history_most_senders(const struct history *h);
/* Returns NULL or a description of the violation. */
const char *history_check(const struct history *h, u8 order, char *text, size_t size);
void history_clear(struct history *h);

/*
 * causes
 */

/* The causes of a message are the items from @from up to @to of the life @life. */
struct causes {
	u32 life, from, to;
	u64 ordered;		/* "order total": the position after the last one of another host */
};

/* The host is sending the message with this tag.id. */
void causes_note(struct host *h, u64 id);
/* The host has received the record with this payload on the ring. */
void causes_check_arrival(struct host *h, const u8 *payload);
void causes_check(struct world *w);

/* The last sequence number of each origin at the time when a host sent its message @seq */
struct earlier {
	u32 view;
	u64 seq;		/* 0 for none */
	u64 sent[SIM_HOSTS];
};

/* Check what the host has, if that message has become stable. */
void causes_check_stable(struct host *h);

/*
 * gaps
 */

#define SIM_BOOTS	512		/* of all hosts in a whole schedule */

/* A record that a host has sent */
struct sent {
	u32 boot, view;
	u64 seq;
	bool is_message;
	bool confirms;		/* its sender has DMRING_CONFIRMS */
	bool confirmed;
};

enum seen_kind { SEEN_MESSAGE, SEEN_VIEW_GAP, SEEN_NOTICE };

/* An item of a reader's stream. For a gap, @id is the last record that was sent before it. */
struct seen {
	enum seen_kind kind;
	u64 id;
};

struct reader {
	u32 node;
	u64 since;		/* the last record that was sent before it attached */
	bool crashed;
	struct seen *seen;
	u32 count, size;
};

struct gaps {
	struct sent *sent;	/* by tag.id */
	struct reader reader[SIM_BOOTS];
	u32 sent_size, readers;
	u64 reported, missed;	/* gaps, and messages that readers lacked, in all schedules */
};

void gaps_boot(struct host *h);
void gaps_sent(struct host *h, const struct tag *tag, bool confirms);
/* Confirm the own messages that have become stable; and the same just before an install. */
void gaps_confirm(struct host *h);
void gaps_install(struct host *h);
void gaps_read(struct host *h, enum seen_kind kind, u64 id);
/* Returns NULL or the violation. @is_done: the running hosts will deliver nothing more. */
const char *gaps_check(struct world *w, bool is_done);
void gaps_free(struct gaps *g);

/* ledger: the members' view of their requests, independent of the core */

/* Payload of a request or reply */
struct load {
	u64 call;		/* ledger index, from 1; 0 for none */
	u64 number;		/* position among all records of the sender */
	u32 actor;		/* the sender */
	u32 part;		/* reply part number, from 0 */
	u32 units;		/* size in an output space */
	u32 service;
};

/* One member, from attach to exit */
struct actor {
	u16 host;
	bool gone;
	u64 sent;
};

struct entry {
	u32 client, holder;	/* actors; the current or last server, or 0 */
	u32 views;		/* views that the server's host had delivered then */
	u8 flags;
	u64 deadline;
	u64 no;			/* call number, if sent to another host */
	u16 dest;		/* that host */
	bool answered;		/* the server's final reply was accepted */
	bool ended;
	bool known;		/* @error and @end are fixed, even if unreported */
	u32 error, end;
	bool reached;		/* a server got it, so it may have been executed */
	bool started;		/* a server has read it before its deadline */
	u32 runs;		/* how many servers got it, except from a server that had died */
	bool clogged;		/* the client had no space for a reply */
	bool queued;		/* it takes the queues of queue.c */
	u64 number;		/* if so, its position among the records of the client */
	bool too_large;
	u32 parts;		/* reply parts received */
	u32 parts_sent;		/* reply parts that have left the server's host */
	u32 refused;		/* errno with which a host rejected it */
	u128 missed;		/* bitmap of hosts that could not reach each server */
	u128 parted;		/* bitmap of hosts that may be unable to report that */
};

struct ledger {
	struct actor actor[SIM_ACTORS];	/* indexed from 1 */
	struct entry entry[SIM_CALLS];
	u32 actors, calls;
};

void ledger_clear(struct ledger *b);
/* Both return 0 if the ledger is full. */
u32 ledger_actor(struct world *w, u16 host);
u64 ledger_call(struct world *w, u32 client, u8 flags, u64 deadline);
struct entry *ledger_entry(struct world *w, u64 call);
/* The request was delivered to a server. @moved: reassigned from a dead server. */
void ledger_assigned(struct host *h, const struct load *load, u32 actor, bool moved);
/* The receiving host rejected the request. */
void ledger_rejected(struct world *w, u64 call, u32 error);
/* The client received a reply; or a result generated by the ring. */
void ledger_replied(struct host *h, u64 call, const struct load *load, u32 flags);
void ledger_result(struct host *h, u64 call, u32 error, u32 flags, bool now);
/* The server's reply was dropped as stale: check that the call may have ended. */
void ledger_stale(struct host *h, u64 call, u32 actor);
/* The request failed before it became a call. */
void ledger_failed(struct world *w, u64 call);
/* Host @from reported that it could not deliver to each server. */
void ledger_missed(struct host *h, u64 call, u32 actor, u32 from);
void ledger_separated(const struct host *h, bool crashed);
/* Check that one sender's records arrive in order. */
void ledger_received(struct host *h, u32 actor, u64 number);
bool ledger_complete(const struct world *w);

/*
 * calls
 */

struct space_rec {
	u8 type;		/* enum rec_type */
	u8 flags;		/* DMRING_REQUEST_* or DMRING_REPLY_* */
	bool forged;		/* a reply to a request that the sender does not hold */
	u32 error;
	u64 cap;
	u64 deadline;
	struct load load;
};

enum rec_type { REC_MESSAGE, REC_REQUEST, REC_REPLY };

struct held {
	u64 cap;
	u64 call;
	u32 part;
};

struct member {
	bool there;		/* attached, or its input is still being drained */
	bool attached;
	u32 tag;
	u32 actor;
	struct dmring_party party;
	u32 serves;		/* bitmap of services; kept after it has left */
	struct dmring_call_load load[SIM_SERVICES];
	u32 space, used;	/* units of its output space */
	struct space_rec out[SIM_SPACE];
	u64 out_head, out_tail;
	bool asked;		/* must ring the doorbell after reading */
	bool rang;		/* has rung the doorbell, or has written a record */
	struct space_rec in[SIM_INPUT];
	u32 in_count;
	bool waits;		/* its next record is blocked */
	u64 clogged_at;
	u64 last_no;		/* record of its last message */
	struct dmring_sender order;
	struct held held[SIM_HELD];
	u32 held_count;
	struct held spent;	/* a request that it has already answered */
};

#define SIM_CALL_INDEXES	8192U	/* more than a simulated host's call table reaches */

#define SIM_STORED	32

/* A request in the queue of a host. The entry is free without @call and @next. */
struct dmring_stored {
	struct dmring_call *call;
	struct load load;
	struct dmring_sender order;
	u64 no;			/* its call number, once it is on its way to another host */
	u8 next;		/* what that host is to get next: DMRING_SUB_*, SIM_REST, or 0 */
	u8 pieces;		/* received from the client's host */
};

#define SIM_REST	0xff	/* the request itself, after DMRING_SUB_DATA */

struct calls {
	struct dmring_exchange x;
	struct member member[SIM_MEMBERS];
	struct dmring_stored stored[SIM_STORED];
	struct member queue;	/* stands for the sender of the stored requests */
	u32 next_tag;
	u32 turn;
	u32 dirty;		/* services to be announced */
	u64 run_at;		/* next time to run */
	u64 timer_at;		/* next timeout */
	u64 act_at;		/* next random member action */
	u32 views;		/* delivered */
	bool lossy;		/* an installed, undelivered view lost messages */
	bool lost[SIM_HOSTS];
	u64 call_of[SIM_CALL_INDEXES];		/* ledger index, by call table index */
	u64 heard[SIM_ACTORS];			/* last record number of each sender */
};

extern const struct dmring_exchange_ops calls_ops;
/* Retry the blocked records. */
void calls_retry(struct host *h);
/* Process a member's input space; send the host's own unicasts. */
void calls_turn(struct host *h, struct member *m);
void calls_flush(struct host *h);
/* Handle a delivered record: a member's message, or the part of an RPC unicast after its tag. */
void calls_message(struct host *h, const struct tag *tag);
void calls_unicast(struct host *h, const u8 *data, u32 len);
/* Handle a request or reply from either path; @data is its payload. */
void calls_arrived(struct host *h, const struct dmring_unicast *p, const u8 *data);

/* The way of one unicast: the channel of @peer, or the ring if that is NULL */
struct way {
	struct dmring_sender *sender;
	struct dmring_mesh_peer *peer;
};

struct member *calls_choose(struct host *h, u32 service, u32 not, u32 units, u32 *err);
void calls_put_request(struct host *h, struct member *m, const struct load *load, u32 flags,
		       u64 deadline, struct dmring_call *c, bool moved);
bool calls_find_way(struct host *h, struct member *m, const struct dmring_unicast *p,
		    struct way *way);
void calls_send_unicast(struct host *h, const struct way *way, const struct dmring_unicast *p,
			const struct load *load);

/*
 * queue
 */

/* Store some of the requests. Returns true if @l is one of them. */
bool queue_takes(struct host *h, struct member *m, const struct space_rec *l);
void queue_run(struct host *h);
/* The callbacks of the RPC core */
int queue_store(void *host, struct dmring_call *c, const struct dmring_unicast *p,
		const void *load);
void queue_push(void *host, struct dmring_call *c);
void queue_again(void *host, struct dmring_call *c);
void queue_release(void *host, struct dmring_call *c);

/*
 * direct
 */

struct direct_link {
	bool used, up;
	struct end end;		/* no connection while the attempt is not answered */
	u32 got;		/* bytes in @in */
	struct dmring_handshake hs;
	u32 sent;		/* bytes of hs.out */
	bool sending;		/* @out is not yet written */
	struct dmring_channel_output out;
	u32 done[4];		/* bytes of its three pieces, and of @copies */
	u32 copies_len;
	u8 *copies, *in;	/* DMRING_EXPRESS_MAX bytes each */
};

struct direct {
	struct dmring_mesh mesh;
	struct direct_link link[SIM_DIRECT];
	u32 links;		/* entries from this one on are unused */
	u8 *queue[SIM_HOSTS];	/* for each peer; they outlast a crash, until they are replaced */
};

void direct_boot(struct host *h);
void direct_run(struct host *h);
/* Cut some of the host's direct links. */
void direct_cut(struct host *h);
void direct_close_all(struct host *h);
void direct_free(struct host *h);
/* Are all records acknowledged? */
bool direct_done(const struct host *h);

/*
 * members
 */

void members_boot(struct host *h);
void members_crash(struct host *h);
void members_run(struct host *h);
void members_install(struct host *h, const struct dmring_view_record *rec);
void members_view(struct host *h);
/* Have all calls ended and released their resources? */
bool members_done(const struct host *h);

/*
 * topics
 */

struct subscriber {
	struct dmring_wanted wanted;
	u64 words[SIM_SLOTS / DMRING_WANTED_PER_WORD];
	u32 topics;			/* bitmap */
	u64 taken, queued;
	u64 expected[SIM_SLOTS];	/* message IDs, from @taken to @queued */
};

struct topics {
	u64 index[SIM_SLOTS];		/* record numbers */
	u64 next, unpinned;
	struct subscriber subscriber[SIM_SUBSCRIBERS];
};

bool topics_in_use(const struct world *w);
void topics_boot(struct host *h);
void topics_delivered(struct host *h, u64 no, const struct tag *tag);
/* Let each subscriber read a little. Returns true if any has more to read. */
bool topics_read(struct host *h);
/* Drop all unread messages. */
void topics_skip(struct host *h);

/*
 * host
 */

struct relayed {
	u64 at;
	u16 from;
	struct dmring_shared_beat beat;
};

/* The shared heartbeats on their way to one link of a host, in order; see relay.c */
struct relay {
	u32 count;
	struct relayed queue[8];
};

/* The group page that a crashed daemon has left to its readers; see reads.c */
struct old_page {
	u32 view;
	u64 known;
	u64 current_until, read_until;
};

struct host {
	struct world *w;
	u16 no;			/* node ID - 1 */
	bool up;
	bool coordinated;	/* its hosts are set only by views */
	bool is_old;		/* its next start of ringd or of the kernel is the last release */
	u8 was;			/* state last reported to its daemon */
	u32 life;
	u32 boot;		/* its reader in struct gaps */
	u64 unconfirmed;	/* tag.id from which its messages may await their confirmation */
	bool owes_notice;	/* its disk says that it crashed with unconfirmed messages */
	struct dmring_core core;
	struct mock_log log;
	u64 run_at;		/* the link thread */
	u64 send_at, read_at;
	u64 frozen;		/* the host is paused until then */
	u64 write_time;		/* of its daemon's state file; 0 for a synchronous write */
	u64 reader_frozen;	/* the reader is paused until then */
	u64 superseded_at;	/* when any host first installed a later view */
	u64 outdated_at;	/* from then on, a host of a later view need not wait for it */
	u64 install_at;		/* when its delayed install can succeed */
	u64 ran_at;		/* when the link thread last ran */
	u32 next_len;
	struct lane in, out;
	u64 retransmits, carried;	/* of the ring's two links, as in the kernel */
	struct earlier earlier;
	struct old_page old_page;
	struct links links;
	struct relay relay[2];	/* by enum dmring_dir */
	struct calls calls;
	struct direct direct;
	struct topics topics;
};

void host_boot(struct world *w, u16 no);
void host_crash(struct world *w, u16 no, bool silent);
void host_run(struct host *h);
void host_send(struct host *h);
void host_read(struct host *h);
/* Let the reader read at most @n records now. */
void host_read_some(struct host *h, u32 n);
void host_event(struct host *h);
/* Check the payload of message @no, and return its ID. */
u64 host_check(struct host *h, u64 no);
/* Store the payload of record @no, which the core has just added, and deliver what is ready. */
void host_log_put(struct host *h, u64 no, const u8 *data, u32 len);
/* Append a record from another host. */
void host_store(struct host *h, struct dmring_rx *rx, const u8 *body);
/* Deliver all records whose turn has come. */
void host_deliver(struct host *h);
/* Sends the notice of a gap if it is due. Returns true if a record of @len bytes fits then. */
bool host_has_space(struct host *h, u32 len);
/* Add an own record, for which the window must have space. Returns its number. */
u64 host_put(struct host *h, struct tag *tag, u8 *data, u32 len);
/* The three steps; 0 or -errno. */
int host_prepare(struct host *h, u32 number, u32 attempt, bool joins);
int host_fill(struct host *h, const struct dmring_view_record *rec);
int host_install(struct host *h, u32 number, u32 attempt, bool all_prepared);
/* The hosts of the view of @h */
u128 host_members(const struct host *h);

static inline void host_wake(struct host *h, u64 at)
{
	h->run_at = min(h->run_at, at);
}

static inline void calls_soon(struct host *h, u64 at)
{
	h->calls.run_at = min(h->calls.run_at, at);
}

/*
 * coord
 */

enum step { STEP_IDLE, STEP_PREPARE, STEP_FILL, STEP_INSTALL };

struct coord {
	u16 at;			/* the host that it runs on */
	u64 run_at;
	u64 until;		/* timeout of the attempt */
	enum step step;
	u128 done;		/* bitmap of hosts */
	u128 stay, join;
	bool repeats;		/* repeats a view that is or may be installed */
	u64 inc[SIM_HOSTS];	/* reported incarnations */
	struct dmring_view_record accepted[SIM_HOSTS];	/* reported; number 0: none */
	struct dmring_view_record rec;
};

/* A coordinator's request in flight to a host; it may arrive late */
struct request {
	u64 at;
	u16 coord, host;
	enum step step;
	bool joins;
	struct dmring_view_record rec;	/* only number and attempt, except in a fill */
};

void coord_run(struct world *w, u16 no);
void coord_request(struct world *w, struct request *q);
/* Are all hosts in one view, with no change in progress? */
bool coord_done(const struct world *w);

/*
 * daemons
 */

/* ringd's state file; see struct persistent_state. The voters are bitmaps of hosts. */
struct state_file {
	u64 id, cluster_id, next_cluster_id, obsolete;
	u32 node, promised;
	struct dmring_view view;
	struct dmring_view_record accepted;
	u128 voters, next_voters, fill_voters;
};

struct daemons;
void daemons_begin(struct world *w);
void daemons_free(struct world *w);
u64 daemons_due(const struct world *w);
void daemons_run(struct world *w);
/* Are all running daemons waiting for quorum? */
bool daemons_wait(const struct world *w);
const struct coordinator *daemon_coordinator(const struct world *w, u16 no);
void daemon_start(struct world *w, u16 no);
/* The host's kernel has an event for its daemon. */
void daemon_news(struct world *w, u16 no);
void daemon_forget(struct world *w, u16 no, u16 voters);
/* The daemon reads w->configured, as after a reload. */
void daemon_reload(struct world *w, u16 no);
void daemon_drain(struct world *w, u16 no);
bool daemon_is_drained(const struct world *w, u16 no);
/* Restart the daemon if its host is drained. */
void daemon_resume(struct world *w, u16 no);
const struct state_file *daemon_disk(const struct world *w, u16 no);
/* The same, or the content of the write in flight */
const struct state_file *daemon_last_write(const struct world *w, u16 no);
/* The disk gets its usual speed, and ends a write that hangs. */
void daemon_repair_disk(struct world *w, u16 no);
/* Drop the datagrams that are on their way to the hosts @to, if their path is muted. */
void daemons_drop_muted(struct world *w, u128 to);

/*
 * faults
 */

enum layer { LAYER_LINKS = 1, LAYER_DATAGRAMS = 2, LAYERS_ALL = 3 };

void faults_inject(struct world *w);
/* Drop the packets of @layers from host @from to host @to until the time @until. */
void faults_block(struct world *w, u16 from, u16 to, u8 layers, u64 until);
void faults_unblock(struct world *w);
/* Upgrade or downgrade a running host. An upgrade may replace only its ringd. */
void faults_change_release(struct world *w, u16 no);
/* Keep the current network faults until @end. */
void faults_persist(struct world *w, u64 end);
/* Repair all faults, and start all hosts. */
void faults_stop(struct world *w);
/* Drop all packets between hosts @a and @b until the time @until. */
void faults_cut_path(struct world *w, u16 a, u16 b, u64 until);
/* Drop all packets from and to host @no until the time @until. */
void faults_isolate(struct world *w, u16 no, u64 until);
/* Start a host, and its daemon. */
void faults_boot(struct world *w, u16 no);
/* Start the daemon, with a coordinated ring that has no view yet. */
void faults_enlist(struct world *w, u16 no);

/*
 * aimed-faults
 */

/*
 * Inject a random fault. @is_first: it must start a view change. Returns the hosts that it may cost
 * their places in the ring.
 */
u128 aimed_hit(struct world *w, u128 victims, bool is_first);
void aimed_slow_link(struct host *h);
/* No link carries data until the time @until, as if TCP had backed off. */
void aimed_stall_links(struct world *w, u64 until);
void aimed_heal(struct world *w);

/* aimed: takes the place of the fault phase */
void aimed_run(struct world *w);

/* impaired: the same */
void impaired_run(struct world *w);

/* pairs: the same */
void pairs_run(struct world *w);

/* zones: the same */
void zones_run(struct world *w);
/* hops: the same */
void hops_run(struct world *w);

/* lagging.c */
void lagging_run(struct world *w);

/*
 * progress
 */

/* Check a view that a host is about to install. */
void progress_check_view(struct world *w, const struct dmring_view_record *rec);
/* Is a healthy majority connected, and no view running? */
bool progress_is_due(const struct world *w);

/*
 * Release 1.4 cannot complete a record that has a vote if one of its hosts has messages beyond the
 * cut. With dynamic quorum, the same is true if a host lacks messages that it can no longer get.
 */
enum misfit { MISFIT_NONE, MISFIT_SHORT, MISFIT_BEYOND };

enum misfit progress_find_misfit(const struct world *w);
/* From now on, the hosts of w->unharmed must keep their incarnations if they are a majority. */
void progress_note_places(struct world *w);
void progress_check_places(struct world *w);
/* Check the state after faults have persisted. */
void progress_check_lasting(struct world *w);
/* Do the voters differ from the configuration? */
bool progress_voters_differ(const struct world *w);

/*
 * lease
 */

bool lease_is_in_ring(const struct host *h);
/* The host has just installed its view. */
void lease_note_install(struct host *h, bool joined);
/* The host is about to run. Tell history.c if it was replaced as the sequencer during a stall. */
void lease_note_stall(struct host *h);
void lease_check_delivery(const struct host *h);
void lease_check(const struct host *h);
bool lease_all_held(const struct world *w);

/*
 * reads
 */

/* The wait for a read lease, on a slow clock. Even without askers, a joining host may wait. */
#define SIM_READ_WAIT	(750 * MS * 10 / 9)

void reads_boot(struct host *h);
void reads_crash(struct host *h);
/* Let the host's members ask for read leases, or stop asking. */
void reads_ask(struct host *h);
/* Like the module's check before an install. Returns 0 or -EAGAIN. */
int reads_check_install(struct host *h, bool all_prepared, char *why);
/* Returns DMRING_A_VIEW_INSTALL_WAIT. */
u32 reads_install_wait(const struct host *h);
void reads_note_install(struct host *h);
void reads_note_delivery(struct host *h, const struct tag *tag);
void reads_check(const struct host *h);

/*
 * relay
 */

/* The ring shares its heartbeats. If it is a follower, its coordinators also rest. */
bool relay_is_used(const struct world *w);
bool relay_share(struct links *l, enum dmring_dir dir);
void relay_take(struct links *l);
u64 relay_due(const struct host *h);

/*
 * world
 */

/* Frequency of each fault in a schedule; 0 for never */
struct faults {
	u32 cuts;		/* connection cuts */
	u32 blocks;		/* temporary one-way blocks between two hosts */
	u32 splits;		/* temporary partitions into two or three parts */
	u32 crashes;
	u32 freezes;		/* host pauses */
	u32 readers;		/* reader pauses */
	u32 deaths;		/* coordinator crashes */
	u32 late;		/* delayed coordinator requests, in per cent */
	u32 departs;		/* member exits per thousand member actions */
	u32 lazy;		/* how slowly members read; also shrinks their spaces */
	u32 drains;		/* hosts that are drained, or resume */
	u32 edits;		/* changes and reloads of the list of hosts and the quorum rule */
	u32 disks;		/* disks that become slow, or recover */
	u32 upgrades;		/* hosts that are upgraded or downgraded */
	u32 wipes;		/* maximum number of crashes that also lose the disk */
};

/* Which hosts run ringd of the last release */
enum releases { RELEASES_NEW, RELEASES_MIXED, RELEASES_OLD };

struct sim_opts {
	u64 seed;
	u16 hosts;
	u32 log;		/* bytes; the same for all schedules of a world */
	u32 dead_ms;
	u8 order;
	u64 length;		/* duration of the fault phase (ns) */
	u64 write_time;		/* of a healthy disk (ns) */
	struct faults f;
	bool trace;
	bool messages;		/* include messages in the trace */
	bool shipped;		/* use ringd's coordinators */
	bool fresh;		/* they also form the ring */
	bool lingers;		/* the last faults persist for seconds */
	bool has_key;		/* the links are authenticated */
	u16 version;		/* the hosts' newest protocol version */
	bool majority;		/* quorum majority, at least until the first edit */
	u8 releases;		/* enum releases */
	bool aimed;		/* see aimed.c */
	bool impaired;		/* see impaired.c; only then do the meters run */
	bool pairs;		/* with @impaired: pairs.c takes its place */
	bool zones;		/* with @pairs: zones.c takes its place */
	bool counts_hops;	/* see hops.c */
	bool excludes_slow;	/* "slow-host exclude" */
	bool parts;		/* fifo only: every partition continues */
};

#define SIM_REQUESTS	(4 * SIM_HOSTS)
#define SIM_WRITE_MAX	(800 * MS)	/* of a slow disk in a random schedule */
#define SIM_LASTING	(3600000 * MS)	/* longer than any schedule */
#define SIM_WRITE_HANGS	SIM_LASTING
#define VIEW_SETTLE	(2000 * MS)	/* time until views must stop changing */

struct world {
	struct sim_opts o;
	u64 rnd;
	u64 now;
	bool quiet;		/* the fault phase is over */
	const char *failed;
	char text[320];
	u64 next_id;
	u64 delay;		/* maximum delay of a segment (ns) */
	u32 large;		/* maximum message size (bytes) */
	u64 blocked[SIM_HOSTS][SIM_HOSTS];	/* [from][to]: links are blocked until then */
	u64 muted[SIM_HOSTS][SIM_HOSTS];	/* the same for the daemons' datagrams */
	bool probed[SIM_HOSTS][SIM_HOSTS];	/* [from][to]: a probe has passed */
	u64 fault_at;
	u64 steps, steps_end, views, messages;
	struct history history;
	struct causes *causes;	/* by tag.id */
	u64 causes_size;
	struct gaps gaps;
	struct ledger *ledger;
	u64 replies, ends;
	u64 direct, relayed;	/* records of channels, by the carrier that delivered them */
	u64 grown, shrunk;	/* queues of channels that were replaced */
	u64 copies;		/* records that arrived first as an express copy */
	u64 topic_reads;
	struct host *host;
	struct daemons *daemons;
	const struct world *base;	/* the ring that this one follows, or NULL */
	struct world *follower;		/* the reverse; this world owns it */
	u16 voters;		/* hosts that may form the ring */
	u128 configured;	/* the newest list of voters, as a bitmap; 0 for dynamic quorum */
	u16 leader;		/* the host that has sent the last request for a step */
	u64 rescues;		/* stalls of the last release that only an upgrade has ended */
	u128 unharmed;		/* see progress_note_places() */
	u64 place[SIM_HOSTS];	/* their incarnations */
	u32 wiped;
	u32 newest_view;	/* the highest number of an installed view with quorum */
	u64 visible;		/* with order safe: the highest position delivered anywhere */
	u64 calm;		/* when the faults stopped */
	u64 moved;		/* when the last view was installed */
	u64 slowest;		/* longest time from @calm to @moved */
	u64 longest_stall;	/* of a connected majority, from the last fault */
	struct host *laggard;	/* the host whose reader lags, or NULL */
	u128 have_sent;		/* the hosts that have made progress beside it */
	struct coord coord[SIM_COORDS];
	struct request request[SIM_REQUESTS];
	u32 requests;
	struct conn *spare;
};

static inline u64 any_number(struct world *w)
{
	return next_random(&w->rnd);
}

static inline u64 below(struct world *w, u64 n)
{
	return n ? any_number(w) % n : 0;
}

static inline bool is_large(const struct world *w)
{
	return w->o.hosts > SIM_FEW_HOSTS;
}

static inline u32 sim_slots(const struct world *w)
{
	return w->o.log / DMRING_COST_MIN;
}

/* A check that compares a host with all others is too slow for each step of a large ring. */
static inline bool is_compared_now(const struct host *h)
{
	return !is_large(h->w) || (h->w->steps + h->no) % 64 == 0;
}

/* A set of hosts in hexadecimal, for the trace */
struct hosts_text {
	char text[33];
};

struct hosts_text hosts_text(u128 set);
void sim_fail(struct world *w, const char *what, u32 node, const char *why);
__printf(2, 3)
void sim_trace(const struct world *w, const char *fmt, ...);

static inline bool blocked(const struct world *w, u16 from, u16 to)
{
	return w->blocked[from][to] > w->now;
}

static inline bool muted(const struct world *w, u16 from, u16 to)
{
	return w->muted[from][to] > w->now;
}

struct world *world_new(void);
/* Run one schedule. Returns NULL or an error message. */
const char *world_run(struct world *w, const struct sim_opts *o);
/* Start a schedule that the caller runs, and close its connections at the end. */
void world_begin(struct world *w, const struct sim_opts *o);
void world_end(struct world *w);
/* The hosts that are in a view whose links are all up */
u128 world_running_hosts(const struct world *w);
/* Run the next step. If none is due before @end, advance the clock to @end and return false. */
bool world_step_before(struct world *w, u64 end);
/* Advance the clock to @end. */
void world_run_until(struct world *w, u64 end);
void world_free(struct world *w);

#endif
