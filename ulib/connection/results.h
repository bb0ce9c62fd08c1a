/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: a connection's own calls, and their ends */
#ifndef DMRING_CONNECTION_RESULTS_H
#define DMRING_CONNECTION_RESULTS_H

#include "connection.h"

/* Where the result of a call goes */
enum call_kind {
	CALL_SYNC,	/* to the buffer of dmring_call() */
	CALL_BEGUN,	/* to a struct dmring_result */
	CALL_STREAM,	/* to dmring_next(), part by part; the connection frees the call */
};

/* Where a call to one of the connection's own services is; see loopback.c */
enum loop_state { LOOP_NONE, LOOP_IN_RING, LOOP_RETURNED, LOOP_SERVED };

/**
 * struct own_call - a call of the program
 * @queued: in the connection's queue until @is_done. Its cookie is the connection's own
 * @cookie: the program's
 * @has_parts: some of the reply has arrived
 * @may_have_run: it was sent, and then repeated
 * @has_own_deadline: the program has given it no deadline, and the connection has added one
 * @first_error: the -errno with which it lost its first server and was repeated, or 0
 * @response: the result, except with CALL_STREAM. With CALL_BEGUN, @reply has its data
 * @reply: the reply so far, or NULL
 * @notice: the item that tells dmring_next() of the end, or NULL. It exists in advance, so that
 *          ending a call cannot fail. After @is_done, it is in the inbox
 * @loop: unless it is LOOP_NONE, @loop_node is valid, @service is the number of the service, and
 *        the call began at @begun_at (ns)
 */
struct own_call {
	struct dmring_queued queued;
	enum call_kind kind;
	__u64 cookie;
	bool is_done;
	bool has_parts;
	bool may_have_run;
	bool has_own_deadline;
	int first_error;
	struct dmring_response *response;
	struct item *reply;
	struct item *notice;
	enum loop_state loop;
	__u32 service;
	__u64 begun_at;
	struct cds_list_head loop_node;
};

/* Pass the reply to its call. */
void dmring_conn_take_reply(struct connection *c, const struct record *reply);
/* The program replies to a call of its own. A late reply is dropped. */
void dmring_conn_reply_to_own(struct connection *c, const struct dmring_in_reply *p,
			      const void *data, size_t len);
void dmring_conn_fail_call(struct connection *c, struct dmring_queued *p, int error);
/* The member is gone: fail the calls that the next one cannot send, or @all of them. */
void dmring_conn_break_calls(struct connection *c, bool all);
void dmring_conn_run_queue(struct connection *c);

#endif /* DMRING_CONNECTION_RESULTS_H */
