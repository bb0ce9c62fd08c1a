/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring: the functions of a connection that api/ and mux/ call
 *
 * @r is a connection, and the arguments are checked. Each function takes the lock itself. Unless it
 * has a comment, it is like the operation of backend.h or the public function that has its name.
 */
#ifndef DMRING_CONNECTION_ENTRY_H
#define DMRING_CONNECTION_ENTRY_H

#include "../backend.h"

/* send.c */
int dmring_connection_send(struct dmring *r, const void *topic, size_t topic_len, const void *data,
			   size_t len, __u32 headers);
int dmring_connection_submit(struct dmring *r);
void dmring_connection_discard(struct dmring *r);
int dmring_connection_reserve(struct dmring *r, size_t len, void **buf);
int dmring_connection_commit(struct dmring *r, size_t len);
int dmring_connection_reply(struct dmring *r, const struct dmring_in_reply *p, const void *data,
			    size_t len);
int dmring_connection_confirm(struct dmring *r, __u64 first, __u64 last, int timeout_ms);
/* The same with a timeout of 0. The program does not get -ETIMEDOUT, so closing still waits. */
int dmring_connection_try_confirm(struct dmring *r, __u64 first, __u64 last);
__u64 dmring_connection_accepted(struct dmring *r);
int dmring_connection_timed_out(struct dmring *r, const char *what);
/* Has the ring taken the first *@mark one-way requests? With 0, that becomes their number. */
bool dmring_connection_has_taken(struct dmring *r, __u64 *mark);

/* jobs.c */
#define JOBS_MAX	16U	/* by default, so many of each service run at once */
/* Give a kept job that has not started back to the ring. False: there is no space for that now. */
bool dmring_connection_return(struct dmring *r, __u64 cap);
/* If this thread has just read a job, end it with @error (positive). */
void dmring_connection_fail_job(struct dmring *r, int error);

/* prefetch.c */
/*
 * A job that ran beside others has ended at @now. It has taken @spent_ns of the time in which any
 * was running, and the oldest one has been running for @longest_ns.
 */
void dmring_connection_time_job(struct dmring *r, __u64 now, __u64 spent_ns, __u64 longest_ns);
/* Say whether a service has no place for a further job. True: prefetched requests can be read. */
bool dmring_connection_set_jobs_full(struct dmring *r, bool is_full);

/* receive.c */
/* As dmring_next(), but a failure leaves *@m unchanged */
int dmring_connection_next(struct dmring *r, const struct dmring_msg **m, int timeout_ms);
int dmring_connection_peek(struct dmring *r, struct dmring_msg *m, enum dmring_want want);
void dmring_connection_unpeek(struct dmring *r);
void dmring_connection_release(struct dmring *r);
int dmring_connection_event(struct dmring *r, struct dmring_ev *ev);
int dmring_connection_wait(struct dmring *r, unsigned int what, size_t n, int timeout_ms);
void dmring_connection_wake(struct dmring *r);
int dmring_connection_until(struct dmring *r);
int dmring_connection_fd(struct dmring *r);
int dmring_connection_read_fd(struct dmring *r);

/* calls.c */
/* Send a request, and collect its result in @response. */
int dmring_connection_call(struct dmring *r, const struct dmring_in_request *head, const void *data,
			   size_t len, struct dmring_response *response);
int dmring_connection_call_start(struct dmring *r, const struct dmring_in_request *head,
				 const void *data, size_t len);
int dmring_connection_call_queue(struct dmring *r, const struct dmring_in_request *head,
				 const void *data, size_t len);
/* Set the error message for a timeout of the begun call @result, and return -ETIMEDOUT. */
int dmring_connection_call_timed_out(struct dmring_result *result);

/* control.c */
int dmring_connection_subscribe(struct dmring *r, const void *topic, size_t len,
				unsigned int flags);
int dmring_connection_subscribe_start(struct dmring *r, const void *topic, size_t len,
				      unsigned int flags, __u64 cookie);
int dmring_connection_offer(struct dmring *r, const char *service, bool end, __u32 *number);
int dmring_connection_status(struct dmring *r, __u32 state, __u32 progress, const char *text);
int dmring_connection_ballot(struct dmring *r, bool is_willing, unsigned int weight);
int dmring_connection_statuses(struct dmring *r, __u64 *next, struct dmring_member_status *s,
			       unsigned int max);
int dmring_connection_position(struct dmring *r, struct dmring_position *p);
int dmring_connection_resign(struct dmring *r);
int dmring_connection_quorum(struct dmring *r, struct dmring_quorum *q);
/* Has it a member whose host has no quorum? This makes no system call. */
bool dmring_connection_lacks_quorum(struct dmring *r);
int dmring_connection_state(struct dmring *r);
int dmring_connection_reason(struct dmring *r);
__u64 dmring_connection_sent(struct dmring *r);
__u64 dmring_connection_stable(struct dmring *r);
/* The ring's option "lag" if it applies to this connection; else 0 */
int dmring_connection_lag_limit_ms(struct dmring *r);
void dmring_connection_set_buffered(struct dmring *r, __u32 count, __u64 since);
__u64 dmring_connection_dropped(struct dmring *r);
__u64 dmring_connection_rejected(struct dmring *r);
__u32 dmring_connection_max_msg(struct dmring *r);
int dmring_connection_in_office(struct dmring *r);
void dmring_connection_update_weight(struct dmring *r);

/* service-limits.c; @service is a number of dmring_offer() */
/* Set the dmring_offer_limit.calls of @service to @places, or remove it with 0. 0 or -ENOMEM. */
int dmring_connection_limit_service(struct dmring *r, __u32 service, unsigned int places);
/* While a service with a limit is full, its requests go to other servers, or wait in the ring. */
void dmring_connection_set_service_full(struct dmring *r, __u32 service, bool is_full);
/* The request @cap waits for a place, so it must not hold back an own call. */
void dmring_connection_set_aside(struct dmring *r, __u64 cap);

/* visible.c */
int dmring_connection_caught_up(struct dmring *r, const void *topic, size_t len, __u64 *mark);
/* -ECONNRESET: an earlier member has sent message @first. */
int dmring_connection_excluded_until(struct dmring *r, __u64 first, __u64 *until);
int dmring_connection_offers_known(struct dmring *r, __u64 *mark);

/* connect.c */
/* Wait until the dispatch thread has finished a drain. Returns its deadline (ns), or 0 for none. */
__u64 dmring_connection_finish_drain(struct dmring *r);
/* dmring_linger() until @deadline (ns) despite signals, and free the connection in any case */
int dmring_connection_close(struct dmring *r, __u64 deadline);

#endif /* DMRING_CONNECTION_ENTRY_H */
