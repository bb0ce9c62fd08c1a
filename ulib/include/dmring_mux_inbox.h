/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring: a multiplexer whose connection has a reader of its own, as in Python
 *
 * That reader takes from the *inbox*. It gets one sequence of the messages without a topic, those
 * of the topics that are routed to it, gaps, events, and the requests of some services.
 *
 * The binding of such a multiplexer may also use dmring_mux_connection() to send, to call and to
 * change subscriptions, from any thread. The conventions are those of <dmring_mux.h>.
 */
#ifndef DMRING_MUX_INBOX_H
#define DMRING_MUX_INBOX_H

#include <dmring_mux.h>

#ifdef __cplusplus
extern "C" {
#endif

#define DMRING_MUX_INBOX	0	/* its ID for dmring_mux_take() and DMRING_MUX_READY */

/* A record of the inbox, with DMRING_EVENTS. The data is a struct dmring_ev, which may be a gap. */
#define DMRING_MUX_EVENT	16
/* A record of the inbox. The name is a struct dmring_mux_queued. Answer on the connection,
 * except for a job.
 */
#define DMRING_MUX_QUEUED	17
/* A record of dmring_mux_read(): a drain has fetched the last message. Handlers may still run. */
#define DMRING_MUX_DRAINED	18

/* A request in the inbox. @deadline_ns is by CLOCK_MONOTONIC, or 0. @job is the ID of a job for
 * dmring_mux_start_job(), or 0. See also struct dmring_msg.
 */
struct dmring_mux_queued {
	__u64 ref;
	__u64 deadline_ns;
	__u64 job;
	__u32 service;
	__u32 flags;
};

/* [blocks] dmring_mux_open() with an inbox. It also takes DMRING_EVENTS and DMRING_INTERRUPT. A
 * call on the connection with a cookie leads to an empty DMRING_MUX_RESULT with that ID.
 *
 * The descriptor is created by the first dmring_mux_fd(), which can return -errno. Until then, a
 * blocking reader needs no other thread: it sleeps in dmring_wait() on the connection whenever
 * dmring_mux_read() has returned 0. It must then have no operation and no handler.
 */
int dmring_mux_open_inbox(struct dmring_mux **mux, const char *name,
			  const struct dmring_opts *opts) DMRING_MUST_CHECK;

/* Say whether a reader is going to take from queue @id. If not, a drain does not wait for it. The
 * inbox then also delays no sender: it keeps the last 16 MiB, after a gap. It starts that way.
 * A drain counts the @unhandled messages, which the binding has taken, as unread too.
 */
void dmring_mux_attend(struct dmring_mux *mux, __u64 id, int is_attended, size_t unhandled);

/* Leave these @kinds of DMRING_PAUSE_* in the connection, besides what the limits leave there. */
void dmring_mux_hold(struct dmring_mux *mux, unsigned int kinds);

/* End each dmring_mux_read() once the inbox has its next batch, of at most @max records; 0 for no
 * such end. This is for a binding that reads only when the inbox is empty.
 */
void dmring_mux_pace_by_inbox(struct dmring_mux *mux, unsigned int max);

/* Run at most @max_calls handlers of each service that has no limit, for a binding that needs a
 * thread for each. Its jobs keep their default limit. Call this before the first offer.
 */
void dmring_mux_limit_calls(struct dmring_mux *mux, unsigned int max_calls);

/* Make the descriptor readable. */
void dmring_mux_wake(struct dmring_mux *mux);

/* Put the requests of the service that dmring_offer() has given @number into the inbox, until
 * dmring_mux_offer() gets the same number. Call it before the next read.
 */
int dmring_mux_queue_requests(struct dmring_mux *mux, __u32 number) DMRING_MUST_CHECK;

/* The reader is about to get the inbox's job @id. Returns 0 if it must skip the job, which a drain
 * has given back to the ring. After 1, end the job with dmring_mux_reply() or dmring_mux_fail().
 */
int dmring_mux_start_job(struct dmring_mux *mux, __u64 id) DMRING_MUST_CHECK;

/* Return whether the ring has taken the pipelined jobs up to *@mark. A *@mark of 0 is first set to
 * the present. This is for a flush on the connection.
 */
int dmring_mux_has_taken(struct dmring_mux *mux, __u64 *mark);

/* Say that the handler of request @id begins to wait for a call to an own service, or has ended
 * that. Call it for the end only if it has returned 1 for the beginning. Own calls then keep the
 * limit of their service, without the handlers that wait. @id is 0 if the caller may belong to any
 * handler; dmring_serve_self() has the only limit meanwhile.
 */
int dmring_mux_await_own(struct dmring_mux *mux, __u64 id, int is_waiting);

/* Return whether the answer to request @id still waits in @mux for space. */
int dmring_mux_has_answer(struct dmring_mux *mux, __u64 id);

/* Routes decide only which queue gets a message. The binding tells the ring itself, on the
 * connection or with dmring_mux_change(). @topic and @flags are as for dmring_subscribe().
 */

/* Begin subscription @id. dmring_mux_unsubscribe() ends it, after dmring_mux_unroute(). */
int dmring_mux_route(struct dmring_mux *mux, __u64 id, const void *topic, size_t len,
		     unsigned int flags) DMRING_MUST_CHECK;

/* Give subscription @id no further message. It keeps its records. */
void dmring_mux_unroute(struct dmring_mux *mux, __u64 id);

/* Begin or end a route to the inbox, which gets a message once however many routes match. After a
 * route has ended, the inbox also gets the messages that match nothing: they were on their way.
 */
int dmring_mux_route_inbox(struct dmring_mux *mux, const void *topic, size_t len,
			   unsigned int flags, int is_wanted) DMRING_MUST_CHECK;

/* Return whether a route to the inbox matches @topic. */
int dmring_mux_inbox_wants(struct dmring_mux *mux, const void *topic, size_t len);

/* Operation @id: subscribe or unsubscribe in the ring. Later messages and calls wait for that. */
int dmring_mux_change(struct dmring_mux *mux, __u64 id, const void *topic, size_t len,
		      unsigned int flags, int is_wanted) DMRING_MUST_CHECK;

/* Keep copies of the last 18 MiB that routes have put into the inbox, or free them. Returns the
 * present position in that history.
 */
__u64 dmring_mux_remember(struct dmring_mux *mux, int remembers);

/* Give the new subscription @id its messages and the gaps from position @since of the history on.
 * The inbox loses those of its messages that no route to it matches any more.
 */
void dmring_mux_replay(struct dmring_mux *mux, __u64 id, __u64 since);

#ifdef __cplusplus
}
#endif

#endif /* DMRING_MUX_INBOX_H */
