/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring: the multiplexer of <dmring_mux.h>
 *
 * It owns a connection, and never waits in one of its functions except to offer or withdraw.
 *
 *   records         queues of records
 *   output          the records of dmring_mux_read(), and what the descriptor shows
 *   queues          the records of subscriptions, and their backpressure
 *   subscriptions   which queues get a message
 *   lines           where pending operations wait
 *   operations      messages, confirmations, calls and pipelined jobs that are pending
 *   names           the name for the number of a service
 *   inbox           the queue of the connection's own reader, if the binding has one
 *   places          requests, and how many of their handlers run at once
 *   services        the answers to requests
 *   drain           the drain, and the last record
 *   read            dmring_mux_read() and the state
 *   open            the beginning, fork() and closing
 *
 * Calls only go upwards in this list. The binding serializes its calls, which protects all fields
 * that do not name a lock.
 */
#ifndef DMRING_MUX_MUX_H
#define DMRING_MUX_MUX_H

#include <pthread.h>
#include <urcu/list.h>

#include <dmring_mux_inbox.h>

#include "../clock.h"
#include "pace.h"
#include "records.h"

/* The descriptor can miss a sender's turn if another one fails right then. */
#define RETRY_MS	100

#define QUEUE_TEXT_SIZE	96	/* for the name of a queue in an error message */

/**
 * struct output - what the binding sees
 * @records: those for the next dmring_mux_read()
 * @set: the epoll set of dmring_read_fd(), to which @timer is added
 * @timer: a timerfd; -1 while there is no descriptor
 * @timer_at: when (ns) it expires; 0 for never
 * @awaits_space: @set also reports that the connection is writable
 * @may_hide_member: @timer or that report may have been ready since @set was last polled in full
 * @has_lost: a record is missing for lack of memory
 */
struct output {
	struct records records;
	int set;
	int timer;
	__u64 timer_at;
	bool awaits_space;
	bool may_hide_member;
	bool has_lost;
};

/**
 * struct queues - the queues of all subscriptions
 * @all: @count of them, and the spare ones, which no other field includes
 * @busy: those that have records, or whose reader is working on some
 * @bytes: the size of all their records
 * @paused_at: when (ns) the need for a pause was last checked
 * @dropped: dmring_dropped() when the pause began
 * @review_at: when (ns) the lag and the stuck readers are checked again; 0 if there is no need
 * @has_requests: the inbox may have requests. @has_new_request: the present read has added one
 */
struct queues {
	struct cds_list_head all;
	size_t count;
	struct cds_list_head busy;
	size_t bytes;
	__u64 paused_at;
	__u64 dropped;
	__u64 review_at;
	bool has_requests;
	bool has_new_request;
};

/**
 * struct subscriptions - trees for tsearch(3)
 * @by_id: struct subscription
 * @filters: struct filter
 * @prefixes: how many filters are prefixes of each length. None is @prefix_end bytes or longer
 */
struct subscriptions {
	void *by_id;
	void *filters;
	__u32 prefixes[DMRING_TOPIC_MAX + 1];
	size_t prefix_end;
};

/* Each pending operation is in one line, where the oldest is first. */
enum line {
	LINE_CHANGES,		/* subscriptions that are not in effect yet */
	LINE_MESSAGES,		/* unsent messages, and flushes that follow them */
	LINE_CONFIRMS,
	LINE_JOBS,		/* unsent pipelined jobs */
	LINE_TAKEN,		/* flushes that wait until the ring has taken those */
	LINE_UNSENT_CALLS,	/* they follow a subscription */
	LINE_CALLS,
	LINE_OFFERS,		/* waits until all hosts know the services */
	LINES
};

/**
 * struct operations - the pending operations
 * @by_id: a tree for tsearch(3)
 * @serial: that of the newest operation
 * @jobs_expire_at: no pipelined job times out before this time (ns); 0 for never
 */
struct operations {
	void *by_id;
	struct cds_list_head lines[LINES];
	__u64 serial;
	__u64 jobs_expire_at;
};

/* A service as the binding has offered it. @name is the ring's. @limit is 0 for none. */
struct offered {
	char name[DMRING_NAME_SIZE];
	__u32 number;
	unsigned int limit;
	bool has_default_jobs;	/* @limit is not the program's, so it allows no further jobs */
	bool has_ids;		/* its one-way requests have IDs */
	__u8 full_len;		/* of the binding's name */
};

/**
 * struct names - the names of the services
 * @change_lock: held during an offer or a withdrawal, which may block. Protects both lists
 * @offered: those of the services that are offered
 * @withdrawn: those of other services, whose requests may be unread
 * @offers: the length of @offered. Read without a lock
 * @lock: protects @by_number, its entries and @offering. Taken after @change_lock
 * @by_number: all names, in a tree for tsearch(3)
 * @offering: the service of the latest dmring_offer(), which may still be running
 * @offering_name: the binding's name of that service
 */
struct names {
	pthread_mutex_t change_lock;
	struct cds_list_head offered;
	struct cds_list_head withdrawn;
	size_t offers;

	pthread_mutex_t lock;
	void *by_number;
	struct offered offering;
	char offering_name[DMRING_SERVICE_MAX + 1];
};

/**
 * struct places - the requests whose answers are not sent
 * @services: those that have such requests. @full of them have no free place
 * @full_of_jobs: so many of them run as many jobs as they may by default
 * @timed_at: when (ns) the last job ended whose time the connection has got
 * @started: the requests that the binding has got, oldest first
 * @taken: how many of them have a place
 * @expired: how many of them have none
 * @waiting_bytes: the size of the other requests. dmring_mux_withdraw() reads it without a lock
 * @expires_at: no request expires or is overdue before this time (ns); 0 for never
 * @unknown_callers: own calls in flight that any handler may be waiting for
 */
struct places {
	struct cds_list_head services;
	size_t full;
	size_t full_of_jobs;
	__u64 timed_at;
	struct cds_list_head started;
	size_t taken;
	size_t expired;
	size_t waiting_bytes;
	__u64 expires_at;
	size_t unknown_callers;
};

/**
 * struct services - the server's side
 * @answers: those that wait for space, oldest first
 */
struct services {
	struct cds_list_head answers;
	struct pace pace;
};

/**
 * struct drain - the part of a drain that follows the connection's
 * @until: the deadline (ns); 0 if no drain has begun
 * @result: the connection's, or 0
 * @first: the number of the first message that this result does not cover
 * @discarded: the messages that no reader will get. The first were those of @discarded_from
 */
struct drain {
	__u64 until;
	int result;
	__u64 first;
	size_t discarded;
	char discarded_from[QUEUE_TEXT_SIZE];
};

/**
 * struct dmring_mux - a multiplexer
 * @r: its connection; invariant
 * @generation: that of the process to which all other fields belong; see dmring_forked()
 * @paused: DMRING_PAUSE_*. @held is that of dmring_mux_hold(), and the connection has @told
 * @max_requests: the limit of a service that has none of its own, or 0; invariant
 * @max_calls: that of dmring_mux_limit_calls(), or 0. It is set before the first offer
 * @one_ways: how many one-way requests have got an ID
 * @inbox: NULL unless it is from dmring_mux_open_inbox()
 * @state: that of the last DMRING_MUX_STATE, or -1. @reconnects and @lacks_quorum are its too
 * @end: after DMRING_MUX_END, the error of all operations; @end_why has its message
 * @why: for dmring_mux_why()
 */
struct dmring_mux {
	struct dmring *r;
	__u64 generation;
	unsigned int max_requests;
	unsigned int max_calls;
	__u64 one_ways;
	unsigned int paused;
	unsigned int held;
	unsigned int told;
	int state;
	__u64 reconnects;
	bool lacks_quorum;
	int end;
	char end_why[WHY_SIZE];
	char why[WHY_SIZE];

	struct output output;
	struct queues queues;
	struct subscriptions subscriptions;
	struct operations operations;
	struct names names;
	struct places places;
	struct services services;
	struct drain drain;
	struct mux_inbox *inbox;
};

/* Does this result of a function with a timeout of 0 mean "not yet"? */
static inline bool is_pending(int ret)
{
	return ret == -EAGAIN || ret == -ETIMEDOUT;
}

static inline bool is_job(const struct dmring_msg *request)
{
	return !request->ref && !(request->flags & DMRING_REQUEST_EACH);
}

static inline __u64 new_one_way_id(struct dmring_mux *m)
{
	return DMRING_MUX_ONE_WAY | ++m->one_ways;
}

/* For tsearch(3), in trees of structures that start with their ID */
static inline int compare_ids(const void *a, const void *b)
{
	return (*(const __u64 *)a > *(const __u64 *)b) - (*(const __u64 *)a < *(const __u64 *)b);
}

#endif /* DMRING_MUX_MUX_H */
