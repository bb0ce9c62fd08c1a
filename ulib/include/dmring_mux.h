/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring: a connection that many tasks share, for the bindings of other languages
 *
 * A multiplexer owns a connection, and has the rules that every binding needs: a queue for each
 * subscription, a limit for running handlers, and operations that wait without a thread. It has
 * one descriptor. Whenever that is readable, the binding calls dmring_mux_read(), and passes the
 * records to its tasks.
 *
 * Threads: one thread at a time may use a multiplexer, and it need not be the same one. Functions
 * that may block are tagged [blocks], and no other one does. A child of fork() first calls
 * dmring_mux_forked().
 *
 * IDs: the binding names each subscription and operation with a number from 1 to 2^53 - 1, and uses
 * no number twice. An operation returns -errno, 0 if it is complete, or DMRING_MUX_PENDING. Exactly
 * one DMRING_MUX_RESULT follows the latter, unless the multiplexer is closed first.
 *
 * All arguments are copied. Headers are strings as in <dmring.h>, or NULL. Any function that can
 * fail can return -ENOMEM.
 */
#ifndef DMRING_MUX_H
#define DMRING_MUX_H

#include <dmring.h>

#ifdef __cplusplus
extern "C" {
#endif

#define DMRING_MUX_PENDING	1

/* dmring_mux_publish() */
#define DMRING_MUX_CONFIRM	1U	/* the result waits until the message cannot be lost */

/* dmring_mux_call(), beside DMRING_REQUEST_IDEMPOTENT */
#define DMRING_MUX_PIPELINED	0x100U	/* a job that does not wait until the ring has taken it */

/* The records of dmring_mux_take() */
#define DMRING_MUX_MESSAGE	1	/* the name is its topic, or empty */
#define DMRING_MUX_GAP		2	/* messages may be missing here; the data says why */

/* The records of dmring_mux_read() */
#define DMRING_MUX_READY	3	/* subscription @id has records again */
/*
 * Operation @id has ended with @error. The data is the error message, or the reply of a call. For
 * a call, @value is the result of dmring_outcome(). With DMRING_HANDLER_FAILED, the name is the
 * code of the failure or empty, and the headers and the data are its headers and its text.
 */
#define DMRING_MUX_RESULT	4
/*
 * A request for the service with that name. @id is its capability, which may use all 64 bits, or 0
 * if it is one-way; see also dmring_mux_offer_with(). @value is the time until its deadline in ms,
 * or negative if it has none. Start its handler at once, and answer it exactly once, even if it is
 * one-way or has expired. The answer ends a job: as failed after an error, unless that is
 * DMRING_EAPPLICATION. An answer to the ID 0 ends the oldest request that has this ID.
 */
#define DMRING_MUX_REQUEST	5
/*
 * The first record, and one after each change. @value is DMRING_STATE_ATTACHED or
 * DMRING_STATE_CONNECTING, and the data says why for the latter. @id is dmring_reconnects().
 * While it is attached and its host has no quorum, @error is -ENOLINK, and the data says so.
 */
#define DMRING_MUX_STATE	6
/*
 * The last record, after the results of all operations. @error is 0 after a successful drain, and
 * otherwise the data says why. Subscriptions keep their records, and all new operations fail. Stop
 * polling then, because the descriptor may stay readable.
 */
#define DMRING_MUX_END		7

struct dmring_mux;

/**
 * struct dmring_mux_record - the head of a record. Its name, headers and data follow, without NULs
 * @size: the distance to the next record; a multiple of 8
 * @type: DMRING_MUX_MESSAGE or one of the others above, which describe the further fields
 * @name_len: length of the name
 * @id: see @type
 * @error: 0 or -errno
 * @value: see @type
 * @headers_len: length of the headers, which have a line "NAME: VALUE\n" each
 * @len: length of the data
 */
struct dmring_mux_record {
	__u32 size;
	__u16 type;
	__u16 name_len;
	__u64 id;
	__s32 error;
	__s32 value;
	__u32 headers_len;
	__u32 len;
};

/* Return the sender of a message or a request, or NULL unless the ring has "identify". It is the
 * last part of @record.
 */
static inline const struct dmring_ident *dmring_mux_sender(const struct dmring_mux_record *record)
{
	size_t at = record->size - sizeof(struct dmring_ident);

	if (at < sizeof(*record) + record->name_len + record->headers_len + record->len)
		return NULL;
	return (const struct dmring_ident *)((const char *)record + at);
}

/* The top bits of the ID of a one-way request. No capability has them. */
#define DMRING_MUX_ONE_WAY	0x3000000000000000ULL

/* Return whether the DMRING_MUX_REQUEST with @id is one-way. */
static inline int dmring_mux_is_one_way(__u64 id)
{
	return !id || id >> 60 == DMRING_MUX_ONE_WAY >> 60;
}

/* Consecutive records. Those of dmring_mux_take() are valid only until the next call with their
 * multiplexer. Those of dmring_mux_read() also outlast dmring_mux_reply(), dmring_mux_fail(),
 * dmring_mux_refuse() and dmring_mux_why().
 */
struct dmring_mux_batch {
	const void *records;
	size_t size;
};

/* A flush position: a point in the sequence of what a multiplexer has sent */
struct dmring_mux_mark {
	__u64 accepted;
	__u64 one_way_losses;
};

/* [blocks] dmring_connect() with DMRING_LAZY. It tries once, and DMRING_MUX_STATE tells the rest.
 * The caller owns *@mux until dmring_mux_close(). @opts may be NULL, and must have no services and
 * none of DMRING_EVENTS, DMRING_BATCH and DMRING_NO_RECONNECT. Its max_requests is the default
 * of dmring_mux_offer_with(). A ring in process scope is private to the process, and by default
 * takes messages of every size. dmring_why() has the error message.
 */
int dmring_mux_open(struct dmring_mux **mux, const char *name,
		    const struct dmring_opts *opts) DMRING_MUST_CHECK;

/* [blocks] dmring_detach(), with its results, but it does not wait for a drain. Pending operations
 * end without a result. Stop polling first. For another bound, call dmring_linger() before it.
 * Jobs that have not started go back to the ring. The outcome of unanswered ones is unknown.
 */
int dmring_mux_close(struct dmring_mux *mux);

/* Call this in a child of fork(), before any function but dmring_mux_close(). No thread may have
 * been inside @mux during the fork, except to offer, to withdraw or to wait. It does nothing in the
 * process that has last used @mux. After an error, only close @mux.
 *
 * The child keeps the subscriptions, the services and the number of the descriptor. Operations,
 * requests, records and a drain stay with the parent. The child subscribes and serves from its
 * first dmring_mux_read() on, and its subscriptions then get a gap.
 */
int dmring_mux_forked(struct dmring_mux *mux) DMRING_MUST_CHECK;

/* Return the descriptor on which to wait for EPOLLIN, level-triggered or edge-triggered. It never
 * changes, and @mux owns it. No other descriptor and no timer is needed.
 */
int dmring_mux_fd(struct dmring_mux *mux);

/* Return the connection, only for dmring_linger() and for reading its state and limits. */
struct dmring *dmring_mux_connection(struct dmring_mux *mux);

/* Return the error message of the last function that has failed, unless that one blocks. It is
 * never empty, and is valid until the next call with @mux.
 */
const char *dmring_mux_why(struct dmring_mux *mux);

/* Do a limited amount of work, and store its records in @batch, which may be empty. Returns 1 if it
 * must be called again, or 0 if the caller may wait for the descriptor. Start the handlers before
 * that call: if they block the caller, it gets one request at a time, and other servers get the
 * rest. -ENOMEM is final, because records may be lost.
 */
int dmring_mux_read(struct dmring_mux *mux, struct dmring_mux_batch *batch) DMRING_MUST_CHECK;

/* Begin subscription @id, as dmring_subscribe(). If @topic is NULL, it gets the messages without a
 * topic. Several subscriptions can match a message, and each one gets it. This is also operation
 * @id, which ends when the subscription is in effect. Later messages and calls wait for that.
 *
 * The subscription exists unless this function itself fails. So call dmring_mux_unsubscribe() also
 * after a result with an error.
 */
int dmring_mux_subscribe(struct dmring_mux *mux, __u64 id, const void *topic, size_t len,
			 unsigned int flags) DMRING_MUST_CHECK;

/* End subscription @id if it exists, and discard its records. */
void dmring_mux_unsubscribe(struct dmring_mux *mux, __u64 id);

/* The same if the binding also discards @unhandled messages that it has taken. */
void dmring_mux_discard(struct dmring_mux *mux, __u64 id, size_t unhandled);

/* Remove the next records of subscription @id, and store them in @batch. Call it again when they
 * are handled. A slow reader gets one at a time. Only an empty batch leads to a DMRING_MUX_READY,
 * so a reader starts with this function. A subscription that does not exist is empty.
 *
 * When the queues are full, further messages wait as for any slow reader. But other subscriptions
 * do not wait for one that has stopped for 0.75 s, or that cannot keep the ring's limit on lag.
 * That one gets a gap instead.
 */
void dmring_mux_take(struct dmring_mux *mux, __u64 id, struct dmring_mux_batch *batch);

/* Operation @id: dmring_publish_with(), with @flags. It waits for space, in the order of the calls.
 * -ECONNRESET reports once that earlier messages may be lost. This one is then not sent, unless the
 * error is that of its own confirmation.
 */
int dmring_mux_publish(struct dmring_mux *mux, __u64 id, const void *topic, size_t topic_len,
		       const void *data, size_t len, const char *headers,
		       unsigned int flags) DMRING_MUST_CHECK;

/* Store the present flush position in @mark. */
void dmring_mux_mark(struct dmring_mux *mux, struct dmring_mux_mark *mark);

/* Operation @id: wait until the messages from @since to this call are confirmed, whichever task has
 * sent them, and until the ring has taken the pipelined jobs. -ECONNRESET: one of the messages may
 * be lost, or a one-way request has been lost or refused since then. Unlike with dmring_flush(), no
 * other task can take that error away.
 */
int dmring_mux_flush(struct dmring_mux *mux, __u64 id,
		     const struct dmring_mux_mark *since) DMRING_MUST_CHECK;

/* Operation @id: dmring_call_begin_with(). If it fails, nothing was sent.
 *
 * It returns 0 only with DMRING_MUX_PIPELINED. Such a job waits only for space, in the order of the
 * calls, and @timeout_ms limits that wait. dmring_mux_flush() and closing report its failure.
 */
int dmring_mux_call(struct dmring_mux *mux, __u64 id, const char *service, const void *data,
		    size_t len, const char *headers, unsigned int flags,
		    int timeout_ms) DMRING_MUST_CHECK;

/* End operation @id with -ECANCELED, unless it has ended. Its result follows promptly. A message or
 * a request that has not been sent never will be.
 */
void dmring_mux_cancel(struct dmring_mux *mux, __u64 id);

/* The same with -ETIMEDOUT, for a timeout of the binding. The result names the cause. A call whose
 * own deadline has come waits up to 20 ms longer, until the ring has said whether it has run.
 */
void dmring_mux_expire(struct dmring_mux *mux, __u64 id);

/* [blocks] dmring_offer_start() and dmring_withdraw(). Any threads may call these two, even while
 * another one uses @mux. Requests can arrive before the former returns, and after the latter has
 * returned. dmring_why() has the error message.
 */
int dmring_mux_offer(struct dmring_mux *mux, const char *service) DMRING_MUST_CHECK;
int dmring_mux_withdraw(struct dmring_mux *mux, const char *service);

/* [blocks] dmring_mux_offer(), with at most @max_requests running handlers of @service. 0 selects
 * the connection's max_requests; without that, only jobs are limited, to 16. Further requests go to
 * other servers or wait, and the other services go on. The handler of an expired call no longer
 * counts. Own calls are limited as in dmring_serve_self(). -ERANGE: over DMRING_CALLS_MAX.
 *
 * Each one-way request of @service has an ID to answer with; see dmring_mux_is_one_way().
 */
int dmring_mux_offer_with(struct dmring_mux *mux, const char *service,
			  size_t max_requests) DMRING_MUST_CHECK;

/* Operation @id: dmring_offer_wait(). As in dmring_offer(), a failure of that wait is no error. */
int dmring_mux_offer_wait(struct dmring_mux *mux, __u64 id) DMRING_MUST_CHECK;

/* Return 1 if @service is offered, or had unread requests at the last withdrawal of any service.
 * After 0, no later dmring_mux_read() has a request for it, so the binding can free its handler.
 * [blocks] only while one of the functions above runs. Any thread may call it.
 */
int dmring_mux_has_service(struct dmring_mux *mux, const char *service);

/* Answer the request @cap. The answer waits here for space if necessary. After an error such as
 * -EMSGSIZE, the request is still unanswered, so pass that error to dmring_mux_refuse().
 */
int dmring_mux_reply(struct dmring_mux *mux, __u64 cap, const void *data, size_t len,
		     const char *headers) DMRING_MUST_CHECK;

/* Answer the request @cap as dmring_refuse_with() does, and otherwise as dmring_mux_reply(). An
 * @error that is no errno becomes EIO. @text is UTF-8.
 *
 * If @is_nested, the error is that of a call that the handler has made. The client must not take it
 * for the answer to its own call. So it becomes EREMOTEIO unless it is a timeout, even if it was an
 * application error, and @code is left out. Do not pass the headers of that error.
 */
int dmring_mux_fail(struct dmring_mux *mux, __u64 cap, int error, const char *code,
		    const char *text, const char *headers, int is_nested) DMRING_MUST_CHECK;

/* The same without a code and headers, which cannot fail. DMRING_EAPPLICATION becomes EIO. */
void dmring_mux_refuse(struct dmring_mux *mux, __u64 cap, int error, const char *why,
		       int is_nested);

/* dmring_drain(). DMRING_MUX_END follows when all requests are answered, all operations have ended,
 * the subscriptions that have a reader are empty, and all messages are confirmed. Jobs that have
 * not started go back to the ring. Only the first call counts. The errors of that record are:
 *
 * -ETIME       @timeout_ms has passed. The data names the service, topic or call that is not done
 * -ECONNRESET  sent messages may be lost
 * -ENOMSG      received messages are unread: their subscription has ended during the drain, or has
 *              no reader. The data has their number
 */
void dmring_mux_drain(struct dmring_mux *mux, int timeout_ms);

#ifdef __cplusplus
}
#endif

#endif /* DMRING_MUX_H */
