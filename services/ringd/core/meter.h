/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The meter: finds the host that holds a ring back
 *
 * A slow link does not show which of its ends is at fault. So each host measures the paths to its
 * four nearest hosts with datagrams, and announces a *finding* if one path is far worse than the
 * others. A host is *impaired* if most of its observers agree. The impaired host itself sees only
 * bad paths, and so blames nobody. Neither does a host of a network that is evenly slow.
 *
 * A fault may spare the datagrams, and hit only TCP or the tunnel. So loss is also measured with
 * *TCP pings*: connection requests that take the way of the links.
 *
 *	meter		timers and incoming messages
 *	meter-verdict	the agreement of the observers
 *	meter-findings	the comparison of this host's paths
 *	meter-path	the statistics of one path
 *
 * One meter serves a base ring and its followers. It is sans-IO and single-threaded, like the
 * coordinator. Times are in ns, and rates in kbit/s.
 */
#ifndef RINGD_CORE_METER_H
#define RINGD_CORE_METER_H

#include "coordinator.h"

#define METER_SECOND	(1000 * DMRING_NS_PER_MS)
#define METER_WINDOW	10	/* seconds of statistics */
#define METER_MEMORY	(METER_WINDOW * METER_SECOND)
#define METER_GRACE	(3 * METER_SECOND)	/* a shorter break in any evidence does not count */
#define METER_TRAINS	3	/* trains from which a capacity is estimated */
#define METER_GAPS	4	/* the most gaps in a train that are put down to scheduling */
#define METER_SAMPLES	8	/* readings of the links that show a bottleneck */
/* A link that carries this much is not slow. Trains could not show that others are far faster. */
#define METER_FAST	100000

/**
 * struct ping_stats - the pings of one path in some period
 * @answered: pings that were answered
 * @lost: pings that were not
 * @losses: runs of lost pings. An outage is only one, however long it lasts.
 * @stalls: seconds in which a run of answers began that were late by meter_margin()
 * @half_stalls: the same for half of that time
 * @longest: the most by which an answer was late (us)
 * @rtt: the shortest round trip (us), or 0 for none
 */
struct ping_stats {
	u32 answered;
	u32 lost;
	u32 losses;
	u32 stalls;
	u32 half_stalls;
	u32 longest;
	u32 rtt;
};

/**
 * struct ping_series - the pings of one protocol on one path
 * @sent: number of the last ping
 * @answered: number of the last ping that was answered
 * @second: the second that @stats was last updated in
 * @stats: by second, modulo METER_WINDOW
 */
struct ping_series {
	u32 sent;
	u32 answered;
	u64 second;
	struct ping_stats stats[METER_WINDOW];
};

/**
 * struct meter_path - the path to one other host and back; initially all zeros but @node
 * @node: that host
 * @udp: the pings of its meter
 * @tcp: the TCP pings, which are not timed
 * @tcp_due: when the first ping of @tcp since the last answer is overdue, or 0
 * @sent_at: when the last ping of @udp was sent
 * @answered_at: when the last answer of @udp arrived, 0 for never
 * @heard_at: when any message of that host last arrived
 * @lateness: by how much the last answer was late
 * @train: the arriving train: its number, the count and times of its datagrams, and the longest
 *         gaps between them in descending order
 * @rate_in: the rates of the latest trains from that host, or 0
 * @rate_out: the capacity towards that host, as it reports it, or 0
 */
struct meter_path {
	u32 node;
	struct ping_series udp;
	struct ping_series tcp;
	u64 tcp_due;
	u64 sent_at;
	u64 answered_at;
	u64 heard_at;
	u64 lateness;
	struct {
		u32 number, count;
		u64 first_at, last_at;
		u64 gap[METER_GAPS];
	} train;
	u32 rate_in[METER_TRAINS];
	u32 rate_out;
};

/**
 * struct link_counters - the sums over this host's links, in all rings of the meter
 * @retransmits: TCP segments that were sent again
 * @carried: bytes that the successors have acknowledged
 * @queued: bytes that wait for a link
 */
struct link_counters {
	u64 retransmits;
	u64 carried;
	u64 queued;
};

struct meter_ops {
	/* Sends to another host's meter, unreliably. */
	void (*send)(void *host, u32 node, const struct meter_message *message);
	/* Returns 0, or a negative errno. */
	int (*read_links)(void *host, struct link_counters *links);
	/* Returns false if the ping was not sent. An answer leads to meter_on_tcp_pong() later. */
	bool (*ping_tcp)(void *host, u32 node, u32 number);
};

/**
 * struct observer - the last announcement of a host, possibly this one
 * @node: its node ID
 * @heard_at: when the announcement arrived
 * @findings: never empty
 */
struct observer {
	u32 node;
	u64 heard_at;
	struct findings findings;
};

/**
 * struct meter - the measurements of one host
 * @c: the base ring's coordinator, which knows the hosts
 * @due: when meter_run() is next due
 * @paths: entries in @path
 * @turn: counts the rounds of pings
 * @alert_until: this host has seen a sign of trouble, and pings fast until then
 * @assist_until: the same because another host is alert
 * @tcp_alert_until: a TCP ping was lost, and each round has one for each path until then
 * @sample: the latest readings of the links, newest first
 * @saturated_at: when the ring last had a send queue that was no host's fault
 * @congested_at: the same on a slow network, where full queues can even cause heavy loss
 * @loaded_at: when the ring last carried too much for a host with a low capacity
 * @awaits_trains: a send queue lasts, and it is not known yet whether the ring is saturated
 * @is_overloaded: most paths keep stalling, and fast pings would add to the load
 * @train_at: when the last train was sent
 * @trains: number of that train
 * @routine_trains: trains without a finding, since the bottleneck was @routine_rate
 * @own: this host's findings
 * @announced_at: when @own was last sent
 * @observers: entries in @observer
 */
struct meter {
	const struct meter_ops *ops;
	void *host;
	const struct coordinator *c;
	u64 now;
	u64 due;
	u16 paths;
	struct meter_path path[METER_PATHS];
	u32 turn;
	u64 alert_until;
	u64 assist_until;
	u64 tcp_alert_until;
	struct {
		u64 at;
		struct link_counters links;
	} sample[METER_SAMPLES];
	u64 saturated_at;
	u64 congested_at;
	u64 loaded_at;
	bool awaits_trains;
	bool is_overloaded;
	u64 train_at;
	u32 trains;
	u32 routine_trains;
	u32 routine_rate;
	struct findings own;
	u64 announced_at;
	u16 observers;
	struct observer observer[DMRING_HOSTS_MAX];
};

/* The least delay or stall that counts. A longer dead timeout means that longer ones are normal. */
static inline u64 meter_margin(const struct meter *m)
{
	return max(m->c->cfg.dead / 12, 50 * DMRING_NS_PER_MS);
}

/* The caller keeps ownership of @c, @ops and @host, which must outlive @m. */
void meter_init(struct meter *m, const struct coordinator *c, const struct meter_ops *ops,
		void *host);

/* A host is impaired only in comparison with another, so the meter needs two paths. */
static inline bool meter_can_compare(const struct meter *m)
{
	return m->paths > 1;
}

/* Call at @m->due, which it advances. The caller may postpone that time further. */
void meter_run(struct meter *m, u64 now);

/* Handles a message from host @from. @m->due may become earlier. */
void meter_on_message(struct meter *m, u32 from, const struct meter_message *message, u64 now);

/* Handles the answer of host @from to the TCP ping @number. */
void meter_on_tcp_pong(struct meter *m, u32 from, u32 number, u64 now);

/*
 * meter-verdict.c
 */

/* Tells a ring's coordinator which hosts are impaired. Returns true if it must run at once. */
bool meter_apply(const struct meter *m, struct coordinator *c);

/* Stores the announcement of host @node; and forgets those that have not been repeated. */
void verdict_add(struct meter *m, u32 node, const struct findings *findings);
void verdict_expire(struct meter *m);

/* The highest rate among the links that have a lasting send queue, or 0 if there is none */
u32 verdict_bottleneck(const struct meter *m);

/* The highest rate that the links of an observer carry */
u32 verdict_load(const struct meter *m);

/* The highest capacity in the findings of IMPAIRMENT_RATE, or 0 if there is none */
u32 verdict_low_capacity(const struct meter *m);

/*
 * meter-findings.c
 */

/* Updates @m->own.finding. @bottleneck: see verdict_bottleneck() */
void findings_update(struct meter *m, u32 bottleneck);

/* Does the path to host @node have heavy loss, whichever end is at fault? */
bool findings_doubt_path(const struct meter *m, u32 node);

/* Do most of this host's paths have heavy loss? */
bool findings_doubt_self(const struct meter *m);

/*
 * meter-path.c
 */

/* Call first for each message from the other host. */
void path_on_message(const struct meter *m, struct meter_path *p);

/*
 * Counts an answer. @is_timed: neither end has another explanation for a delay. Returns true if the
 * answer shows a loss or is late.
 */
bool path_on_pong(const struct meter *m, struct meter_path *p, const struct meter_message *pong,
		  bool is_timed);

void path_on_tcp_ping(const struct meter *m, struct meter_path *p);

/* True once when the answers to TCP pings stop. With extreme loss, the next one takes seconds. */
bool path_take_tcp_timeout(const struct meter *m, struct meter_path *p);

/* Counts the answer to a TCP ping. Returns true if it shows a loss. */
bool path_on_tcp_pong(const struct meter *m, struct meter_path *p, u32 number);

/* Is the answer to the last ping overdue, although the ping before it was answered? */
bool path_is_overdue(const struct meter *m, const struct meter_path *p);

/* Has the other host answered lately? */
bool path_is_up(const struct meter *m, const struct meter_path *p);

/* The statistics of the last @seconds, including the one that has begun */
struct ping_stats path_stats(const struct meter *m, const struct ping_series *pings, u32 seconds);

/* Counts a datagram of train @number; and evaluates the train when another message follows. */
void path_on_train(const struct meter *m, struct meter_path *p, u32 number);
void path_end_train(struct meter_path *p);

/* The capacity from the other host; and that of the slower direction. 0 if it is unknown. */
u32 path_rate_in(const struct meter_path *p);
u32 path_rate(const struct meter_path *p);

#endif /* RINGD_CORE_METER_H */
