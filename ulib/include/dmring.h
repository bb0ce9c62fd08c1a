/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring: join a cluster message ring, send to it, receive from it
 *
 * Results: 0 or positive is success, a negative value is -errno. Sizes are in
 * bytes, times in milliseconds (negative: for ever, 0: do not wait).
 *
 * Threads: a handle has a sending side and a receiving side. At any time at
 * most one thread may use each; the two may be different threads. Every
 * function below says which side it belongs to:
 *
 *   [send]   sending side          [recv]   receiving side
 *   [any]    any thread            [sole]   nobody else may use the handle
 *
 * Threads that send at the same time need a handle each, or a lock. dmring_send(),
 * dmring_call_start(), dmring_reply() and their neighbours say -EBUSY to a thread that
 * comes while another one is in them. With DMRING_POLL or DMRING_BATCH, and for messages
 * built in place, this is not certain, and messages may be lost.
 * No function may be called from a signal handler.
 *
 * Fork: a child does not inherit membership. Every call with a handle from
 * before the fork fails there with -ENOTCONN, except dmring_detach(), which
 * frees it and leaves the parent's membership alone. vfork() and exec need no
 * care.
 *
 * Loss: after the kernel has detached a member (evicted, ring deleted), calls
 * fail with -ENOTCONN, and dmring_reason() says why.
 */
#ifndef DMRING_H
#define DMRING_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>
#include <linux/dmring.h>

#ifdef __cplusplus
extern "C" {
#endif

/* For calls whose result says whether they gave anything */
#ifdef __GNUC__
#define DMRING_MUST_CHECK	__attribute__((warn_unused_result))
#else
#define DMRING_MUST_CHECK
#endif

/* dmring_opts.flags */
#define DMRING_NO_ECHO		DMRING_ATTACH_NO_ECHO	/* leave out my own messages */
#define DMRING_SEND_ONLY	DMRING_ATTACH_SEND_ONLY	/* receive nothing */
#define DMRING_POLL		DMRING_ATTACH_POLL	/* send without syscalls */
#define DMRING_UNWILLING	DMRING_ATTACH_UNWILLING	/* not as the proxy, see dmring_ballot() */
#define DMRING_OWN		DMRING_ATTACH_OWN	/* set dmring_msg.own */
#define DMRING_CALLS		DMRING_ATTACH_CALLS	/* I send or serve requests */
#define DMRING_EVENTS		0x10000U	/* dmring_peek() shows events too */
#define DMRING_WEIGH		0x20000U	/* the ballot's weight follows the load */
/* Requests and replies wait for dmring_submit() or dmring_wait(): one doorbell for many */
#define DMRING_BATCH		0x40000U

/* dmring_opts.scope */
#define DMRING_KERNEL		0	/* a ring of the kernel, set up by ringctl */
#define DMRING_PROCESS		1	/* members of this process; no kernel */

/* dmring_wait() */
#define DMRING_WAIT_READ	1U
#define DMRING_WAIT_WRITE	2U

struct dmring;

/**
 * struct dmring_opts - how to attach
 * @size: sizeof(struct dmring_opts), so that it can grow
 * @flags: DMRING_NO_ECHO and the others above
 * @scope: DMRING_KERNEL or DMRING_PROCESS
 * @in_size: input space (bytes, power of two), 0 for 32 KiB; requests and replies of
 *           DMRING_DIRECT_MAX bytes need 64 KiB. Not used in process scope
 * @out_size: output space, where requests and replies wait to be read (bytes, power of
 *            two), 0 for 4 KiB, or 64 KiB with DMRING_CALLS. In process scope: what may
 *            wait for this member (bytes, any number), 0 for 1 MiB
 * @queue_len: process scope: messages that may wait for this member, 0 for 1024
 * @reserved: zero
 * @device: NULL for /dev/dmring
 * @services: names to serve from the beginning, with NULL behind the last one (see
 *            dmring_offer()); or NULL
 */
struct dmring_opts {
	size_t size;
	__u32 flags;
	__u32 scope;
	__u32 in_size;
	__u32 out_size;
	__u32 queue_len;
	__u32 reserved;
	const char *device;
	const char *const *services;
};

/**
 * struct dmring_msg - one message or event, in place
 * @data: payload (struct dmring_ev for an event), read-only, aligned to 16 bytes at
 *        most; valid until dmring_release()
 * @len: its length (bytes)
 * @type: DMRING_REC_DATA or DMRING_REC_EVENT; with DMRING_CALLS also DMRING_REC_REQUEST
 *        and DMRING_REC_REPLY
 * @own: with DMRING_OWN 1 if this member sent it, else 0. Own messages come back in the
 *       order in which they were sent, so counting them tells which one it is
 * @pos: its position in this host's stream, which only grows
 * @ident: who sent it, NULL unless the ring was made with "identify"
 * @ref: of a request: the capability for dmring_reply(), 0 if no reply is wanted; of a
 *       reply: the cookie of dmring_call_start()
 * @service: of a request: number that dmring_offer() gave to the service
 * @flags: of a request: DMRING_REQUEST_*; of a reply: DMRING_REPLY_*
 * @error: of a reply: 0, or why there is none, -errno (see struct dmring_reply)
 * @left_ms: of a request: time until its deadline, negative if it has none
 *
 * The structure may grow. Members after @left_ms are only valid where the library hands out
 * a pointer (dmring_next(), a dispatch handler); dmring_peek() does not fill them in.
 */
struct dmring_msg {
	const void *data;
	size_t len;
	__u16 type;
	__u16 own;
	__u64 pos;
	const struct dmring_ident *ident;
	__u64 ref;
	__u32 service;
	__u32 flags;
	int error;
	int left_ms;
};

/* [any] Join ring @name. *@r is the caller's until dmring_detach(). @opts may be NULL. On failure
 * *@r is NULL, and dmring_why() has a sentence; only in process scope -ENOMEM may come with a
 * handle in *@r, which is to be detached: not all of opts.services could be offered.
 */
int dmring_attach(struct dmring **r, const char *name,
		  const struct dmring_opts *opts);

/* [sole] Stop the dispatch thread, leave, and free the handle. Accepted messages are still
 * delivered. -EDEADLK from a dispatch handler and -ENOMEM (process scope): nothing happened.
 */
int dmring_detach(struct dmring *r);

/* [any] A sentence about this thread's last call, if it failed and there is more to say than its
 * errno; else "". -EAGAIN, -EINTR and, except for requests, -ETIMEDOUT have none. Functions that
 * only show something, as dmring_state(), do not count. Valid until the next call.
 */
const char *dmring_why(void);

/* [any] For poll and epoll: EPOLLIN something to read, EPOLLOUT room to send, EPOLLPRI an office
 * event, EPOLLHUP detached. In process scope only EPOLLIN has a meaning. Read until -EAGAIN.
 */
int dmring_fd(struct dmring *r);

/* ---- sending ---- */

/* [send] Space for a message of up to @len bytes, to be built in place. *@buf is valid until
 * commit or discard. -EBUSY one is reserved already; -EAGAIN no room now; -EMSGSIZE it never fits,
 * but dmring_send() may take it, up to dmring_max_msg(); -ENOTCONN.
 */
int dmring_reserve(struct dmring *r, size_t len, void **buf);

/* [send] Accept the reserved message with @len bytes, at most what was reserved. No system call;
 * others may see it only after dmring_submit(). -EINVAL nothing is reserved, or @len is too large;
 * -ENOTCONN. In process scope also -EAGAIN (another sender took the room) and -ENOMEM: the
 * reservation stays, commit again or discard it.
 */
int dmring_commit(struct dmring *r, size_t len);

/* [send] Give the reservation back. -EINVAL nothing is reserved. */
int dmring_discard(struct dmring *r);

/* [send] One doorbell for all commits since the last one. No system call if there were none, or in
 * polling mode while the ring's thread watches. -ENOTCONN: messages committed since the last
 * success may be lost.
 */
int dmring_submit(struct dmring *r);

/* [send] Reserve, copy, commit and submit one message, without waiting. It is accepted when this
 * returns 0. -EAGAIN, -EMSGSIZE, -EBUSY, -ENOTCONN.
 */
int dmring_send(struct dmring *r, const void *data, size_t len);

/* [send] The same, but wait for room up to @timeout_ms: -ETIMEDOUT, -EINTR. */
int dmring_send_wait(struct dmring *r, const void *data, size_t len,
		     int timeout_ms);

/* ---- receiving ---- */

/* [recv] The loop of a reader: give back the last message, and wait up to @timeout_ms for the next
 * one. *@m is that message, of any type, valid until the next call; or NULL. Events come only with
 * DMRING_EVENTS. Submits before it waits, as dmring_wait() does. -ETIMEDOUT nothing came;
 * -ECANCELED dmring_wake(); -EINTR; -ENOTCONN; -EOVERFLOW, once, messages were skipped for this
 * member here, or the last one was overwritten while it was read (with DMRING_EVENTS a
 * DMRING_EV_GAP event instead); -EBUSY while a dispatch thread reads.
 */
int dmring_next(struct dmring *r, const struct dmring_msg **m, int timeout_ms) DMRING_MUST_CHECK;

/* [recv] How long poll() or epoll_wait() may sleep before dmring_next() has to be called in any
 * case (ms, negative: for ever). Requests of dmring_call_queue() that wait need this, and
 * deadlines in process scope.
 */
int dmring_until(struct dmring *r);

/* [any] Have a thread end its wait: its dmring_next(), or its dmring_wait() for messages, returns
 * -ECANCELED at once, or the next one does if none is under way. -ENOTCONN; -EOPNOTSUPP the module
 * is older than this function.
 */
int dmring_wake(struct dmring *r);

/* [recv] The next message in place. Repeated calls walk forward, and the messages stay until
 * dmring_release(). -EAGAIN nothing now, or nothing until what is held is released; -ENOTCONN;
 * -EOVERFLOW, once, messages were skipped for this member before this point (with DMRING_EVENTS a
 * DMRING_EV_GAP event instead); -EBUSY while a dispatch thread reads.
 */
int dmring_peek(struct dmring *r, struct dmring_msg *m);

/* [recv] Whether everything that was peeked is still whole: 0, -EOVERFLOW, -ENOTCONN. For programs
 * that must know before they act on it.
 */
int dmring_intact(struct dmring *r);

/* [recv] Give back everything that was peeked. -EOVERFLOW: some of it was overwritten meanwhile
 * (this member was skipped). Discard the results of this batch; what is left of it comes again.
 * -ENOTCONN: detached meanwhile; discard likewise.
 */
int dmring_release(struct dmring *r);

/* [recv] Copy the next message out; returns its length. -EMSGSIZE it is longer than @size, and
 * stays; -ENOMSG a request or a reply is next, which only dmring_next() and dmring_peek() show;
 * -EAGAIN; -EOVERFLOW as dmring_peek(); -ENOTCONN; -EBUSY peeked messages are held.
 */
ssize_t dmring_recv(struct dmring *r, void *buf, size_t size);

/* [recv] The next event. Without DMRING_EVENTS, dmring_peek() and dmring_recv() step over events,
 * and the last 32 of them wait here. An event has its place in the stream: one behind unread
 * messages is shown after these have been read. -EAGAIN none; -ENOTCONN.
 */
int dmring_event(struct dmring *r, struct dmring_ev *ev);

/* [recv] for DMRING_WAIT_READ, [send] for DMRING_WAIT_WRITE, both for both. Submit what is
 * unsubmitted, and wait, in one system call or none, until there are @n messages (READ; 0 and 1:
 * any) or an event, or room (WRITE): for what the last attempt to send found none for (-EAGAIN),
 * be it a message, a request or a reply, or else for a message of @n bytes. With both, @n counts
 * for WRITE, and any message ends the wait. May return 0 early; -ETIMEDOUT, -EINTR, -ENOTCONN,
 * -ECANCELED (dmring_wake()).
 */
int dmring_wait(struct dmring *r, unsigned int what, size_t n, int timeout_ms);

/* [recv] Start a thread that reads. @handler gets each message in place (events too with
 * DMRING_EVENTS), and finally, when no longer attached, @m == NULL once. If a message was
 * overwritten while it was handled, a DMRING_EV_GAP event that counts it follows at once, with or
 * without DMRING_EVENTS. The handler runs with all signals blocked, registered with liburcu (bp),
 * outside any read-side section. It may send on any handle (on this one if nobody else does), but
 * not detach @r nor stop the dispatch: -EDEADLK.
 */
int dmring_dispatch_start(struct dmring *r,
			  void (*handler)(struct dmring *r,
					  const struct dmring_msg *m,
					  void *arg),
			  void *arg);

/* [recv] End it. When this returns, the handler does not run and will not run again. */
int dmring_dispatch_stop(struct dmring *r);

/* ---- requests; DMRING_CALLS at attach ---- */

/* In process scope members of the process serve them. If all of these are full, or have
 * DMRING_CALLS_MAX requests to reply to, a request fails with -EAGAIN; one to each fails if
 * any of them is full. A deadline takes effect when the member that asked reads, waits, or has
 * a dispatch thread, not by poll() alone. A reply that comes too late fails at once with -ESTALE.
 * DMRING_EV_UNDELIVERED is the only event.
 */

/* [any] Serve requests to @service (1 to 31 printable characters). *@handle is its number in
 * dmring_msg.service; @handle may be NULL. Requests come in the stream as DMRING_REC_REQUEST.
 * -EINVAL, -ENAMETOOLONG the name; -EEXIST served already; -ENOSPC the host serves
 * DMRING_OFFERS_MAX names; -EOPNOTSUPP without DMRING_CALLS; -ENOTCONN.
 */
int dmring_offer(struct dmring *r, const char *service, __u32 *handle);

/* [any] Stop serving it. Requests that have arrived still need a reply. -ENOENT not served. */
int dmring_withdraw(struct dmring *r, const char *service);

/* [send] Begin a request to one member of @service other than this one: on this machine if one of
 * them has room, otherwise on the other hosts in turn. Does not wait. The request ends exactly
 * once, with a DMRING_REC_REPLY whose ref is @cookie and whose flags do not have
 * DMRING_REPLY_MORE. @cookie is any number without the top bit, which marks those of
 * dmring_call(). @flags: DMRING_REQUEST_*. With DMRING_REQUEST_ONE_WAY nothing comes back, except
 * DMRING_EV_UNDELIVERED if it fails; with DMRING_REQUEST_EACH as well, it goes to every member of
 * @service. @timeout_ms: until its deadline; negative: none. -EAGAIN no room in the input space;
 * -EMSGSIZE over DMRING_DIRECT_MAX, or larger than the input space; -EINVAL, -ENAMETOOLONG,
 * -EBUSY; -EOPNOTSUPP without DMRING_CALLS; -ENOTCONN.
 */
int dmring_call_start(struct dmring *r, const char *service, const void *data, size_t len,
		      __u64 cookie, unsigned int flags, int timeout_ms);

/* [sole] A patient dmring_call_start(), for programs that read with dmring_next(). While there is
 * no room for the request, or all servers are full, it waits in this process, where it holds up
 * nothing; dmring_next() sends it again, to whichever host, until its deadline. @data is copied.
 * No other request under way may have the same @cookie. -ENOMEM, and the errors of
 * dmring_call_start() except -EAGAIN.
 */
int dmring_call_queue(struct dmring *r, const char *service, const void *data, size_t len,
		      __u64 cookie, unsigned int flags, int timeout_ms) DMRING_MUST_CHECK;

/* [sole] Send a request and wait for its reply, and for room if necessary. Returns the length of
 * the whole reply; if that is more than @size, the reply was cut, and @buf has its first @size
 * bytes. Parts are put together. Other messages that come meanwhile stay in their place for
 * dmring_next(). Errors: those of dmring_call_start(); the server's; the ring's, as in struct
 * dmring_reply, with a sentence in dmring_why(). -EINTR: the request goes on, and its reply will be
 * thrown away. Peeked messages, and the one from dmring_next(), stay where they are; while one is
 * held, all replies together have the room of the output space, or -ENOBUFS. -EBUSY while a
 * dispatch thread reads, and so from its handler. Two members that call each other from the threads
 * that serve wait for each other.
 */
ssize_t dmring_call(struct dmring *r, const char *service, const void *data, size_t len,
		    void *buf, size_t size, int timeout_ms);

/* [send] Reply to the request with capability @cap: once, at any time, from any thread that may
 * send. @data may be the request's, in place. dmring_reply_part() sends a part, and another one
 * has to follow; dmring_refuse() ends the request with @error (1 to 4095, or negative). -EAGAIN no
 * room in the input space; -EMSGSIZE over DMRING_DIRECT_MAX, or larger than the input space;
 * -EINVAL, -EBUSY; -EOPNOTSUPP without DMRING_CALLS; -ENOTCONN. If this member does not hold the
 * capability, or no longer, DMRING_EV_REJECTED says so later, with ESTALE.
 */
int dmring_reply(struct dmring *r, __u64 cap, const void *data, size_t len);
int dmring_reply_part(struct dmring *r, __u64 cap, const void *data, size_t len);
int dmring_refuse(struct dmring *r, __u64 cap, int error);

/* [send] dmring_refuse() with a sentence for people, of less than DMRING_WHY_SIZE bytes. A client
 * that uses dmring_call() finds it in dmring_why(), others in the data of the reply.
 */
int dmring_refuse_why(struct dmring *r, __u64 cap, int error, const char *why);

/* [send] dmring_reply() that waits for room up to @timeout_ms: -ETIMEDOUT, -EINTR. */
int dmring_reply_wait(struct dmring *r, __u64 cap, const void *data, size_t len,
		      int timeout_ms) DMRING_MUST_CHECK;

/* ---- status ---- */

/* [any] What this member shows to all others (dmring_status_each(), ringctl status), until it
 * leaves or sets another status: two numbers and up to DMRING_STATUS_SIZE - 1 printable bytes,
 * which are copied. Does not need DMRING_CALLS. -EINVAL, -ENAMETOOLONG, -ENOTCONN, -ENOMEM.
 */
int dmring_status_set(struct dmring *r, __u32 state, __u32 progress, const char *text);

/* [any] Call @fn for the status of each member of the ring that has one, on all hosts, its own
 * included, by node (0 except in rings between machines) and id. A status that is set or
 * disappears meanwhile may be shown or not; all others are shown once. Returns their number; or,
 * if @fn returns anything but 0, stops and returns that. @fn may use any handle that its thread
 * may use, but must not detach @r; the status is valid until it returns. -EINVAL no @fn;
 * -ENOTCONN.
 */
int dmring_status_each(struct dmring *r,
		       int (*fn)(const struct dmring_member_status *s, void *arg), void *arg);

/* ---- the proxy's office ---- */

/* [any] Change the standing ballot: whether this member is willing to be the proxy of its machine,
 * and its weight (0 to DMRING_WEIGHT_MAX; members begin with DMRING_WEIGHT_DEFAULT). The highest
 * weight wins when ballots are counted, not before. No system call if only the weight changes. A
 * proxy that becomes unwilling is replaced at once. -ERANGE the weight; -EOPNOTSUPP the ring has
 * no proxy (machine and process scope); -ENOTCONN.
 *
 * With DMRING_WEIGH, dmring_wait() and the dispatch thread adjust the weight to the load, at most
 * ten times a second: DMRING_WEIGHT_MAX for a process that uses no processor time, 0 for one that
 * uses a whole processor or more. Programs that wait with poll() or epoll call dmring_wait() with a
 * timeout of 0 for that.
 */
int dmring_ballot(struct dmring *r, int willing, unsigned int weight);

/* [any] Give the office to the next one. Members can do that only every 10 ms, so this may wait,
 * as may dmring_ballot() of a proxy that becomes unwilling. -EPERM not in office; -EBUSY nobody
 * else is willing and running; -EOPNOTSUPP, -ENOTCONN.
 */
int dmring_resign(struct dmring *r);

/* [any] 1 if this member is the proxy, else 0. DMRING_EV_OFFICE events tell of each change. */
int dmring_in_office(struct dmring *r);

/* ---- state: [any] ---- */

/* How many messages of this member the ring has taken, and how many of these every host holds.
 * When both are equal, all are held everywhere.
 */
uint64_t dmring_sent(struct dmring *r);
uint64_t dmring_stable(struct dmring *r);
uint64_t dmring_dropped(struct dmring *r);	/* records skipped for it, also what it held then */
uint64_t dmring_rejected(struct dmring *r);	/* messages of this member that were refused */
uint32_t dmring_max_msg(struct dmring *r);	/* largest message (bytes) */
uint32_t dmring_id(struct dmring *r);		/* number in the group */
int dmring_state(struct dmring *r);		/* DMRING_STATE_* */
int dmring_reason(struct dmring *r);		/* DMRING_REASON_* */

/* Where this member's stream begins in @view, or with 0 in the view in which it attached: for names
 * of messages that hold on other hosts too, see struct dmring_position. -ENOTCONN; -EOPNOTSUPP in
 * process scope, or the module is older than this function.
 */
int dmring_position_get(struct dmring *r, uint32_t view, struct dmring_position *p);

/* Texts: never NULL, not to be freed. @err may be negative or positive. */
const char *dmring_reason_str(int reason);
const char *dmring_event_str(int what);
const char *dmring_term_str(int reason);	/* DMRING_TERM_* */
/* Why the ring ended a request: for a reply with DMRING_REPLY_RING, or UNDELIVERED */
const char *dmring_end_str(int err);
const char *dmring_strerror(int err);
const char *dmring_version(void);

#ifdef __cplusplus
}
#endif

#endif /* DMRING_H */
