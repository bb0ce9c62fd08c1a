/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring: the member, a thin layer over a mapped slot
 *
 * A member is a handle of dmring_attach(). It has no thread and no lock. It builds messages in its
 * slot, and reads them in the ring's log. Most programs want a connection instead; see <dmring.h>.
 * The functions of this header take either kind of handle.
 *
 * Return values: 0 or a positive value means success, a negative value is -errno. Sizes are in
 * bytes. Timeouts are in milliseconds: a negative timeout waits forever, 0 does not wait.
 *
 * Threads: a handle has a send side and a receive side. Each function is tagged with its side:
 *
 *   [send]   send side             [recv]   receive side
 *   [any]    any thread            [sole]   needs exclusive use of the handle
 *
 * On a member, one thread at a time may use each side. dmring_send(), dmring_call_start(),
 * dmring_reply() and their variants return -EBUSY while another thread is sending. That check is
 * not reliable with DMRING_POLL, with DMRING_BATCH, or for messages built in place: there,
 * concurrent senders can lose messages.
 *
 * In a child of fork(), calls on a member fail with -ENOTCONN. The exception is dmring_detach(),
 * which frees the handle and does not affect the parent. vfork() and exec need no special handling.
 *
 * Forced detach: the kernel detaches a member when it evicts the member or deletes the ring. Calls
 * then fail with -ENOTCONN, and dmring_reason() returns the cause.
 */
#ifndef DMRING_MEMBER_H
#define DMRING_MEMBER_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>
#include <linux/dmring.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Marks functions whose output is only valid if they succeed */
#ifdef __GNUC__
#define DMRING_MUST_CHECK	__attribute__((warn_unused_result))
#else
#define DMRING_MUST_CHECK
#endif

/* dmring_opts.flags */
#define DMRING_NO_ECHO		DMRING_ATTACH_NO_ECHO	/* do not receive own messages */
#define DMRING_SEND_ONLY	DMRING_ATTACH_SEND_ONLY	/* do not receive broadcasts */
#define DMRING_POLL		DMRING_ATTACH_POLL	/* send without system calls */
#define DMRING_UNWILLING	DMRING_ATTACH_UNWILLING	/* not a proxy candidate: dmring_ballot() */
#define DMRING_OWN		DMRING_ATTACH_OWN	/* set dmring_msg.own */
#define DMRING_CALLS		DMRING_ATTACH_CALLS	/* send or serve requests (RPC) */
#define DMRING_READ_LEASE	DMRING_ATTACH_READ_LEASE /* exclusions wait for read leases */
#define DMRING_EVENTS		0x10000U	/* receive events among the messages */
#define DMRING_WEIGH		0x20000U	/* derive the election weight from CPU load */
/* Batch requests, replies and dmring_publish(): dmring_submit() or dmring_wait() submits them */
#define DMRING_BATCH		0x40000U
#define DMRING_UNRESERVED	0x80000U	/* acts for others: may offer no reserved name */
#define DMRING_CONFIRMS		0x100000U	/* confirms every message: dmring_confirm() */
#define DMRING_LOSSY		0x1000000U	/* get a gap instead of slowing any sender */
#define DMRING_NO_LAG_LIMIT	0x2000000U	/* the ring's option "lag" does not apply */
#define DMRING_FOREIGN_NAMES	0x8000000U	/* calls for others: count no unserved name */

/* dmring_opts.scope */
#define DMRING_KERNEL		0	/* a kernel ring, created with ringctl */
#define DMRING_PROCESS		1	/* an in-process ring; needs no kernel module */

/* dmring_wait() */
#define DMRING_WAIT_READ	1U
#define DMRING_WAIT_WRITE	2U

/* dmring_subscribe(), dmring_unsubscribe() */
#define DMRING_PREFIX		DMRING_SUBSCRIBE_PREFIX	/* all topics that start with these bytes */

struct dmring;

/**
 * struct dmring_opts - options of dmring_connect() and dmring_attach()
 * @size: sizeof(struct dmring_opts); lets later versions add fields
 * @flags: DMRING_NO_ECHO and the other flags above
 * @scope: DMRING_KERNEL or DMRING_PROCESS
 * @in_size: size of the input space, which is the member's send buffer. A power of two; 0 selects
 *           32 KiB, or 64 KiB with DMRING_CALLS. With dmring-host, that default grows to 1 MiB for
 *           a busy sender. Ignored in process scope
 * @out_size: size of the output space, which holds unread requests and replies. A power of two; 0
 *            selects 4 KiB, or 64 KiB with DMRING_CALLS, or 256 KiB for a connection to
 *            dmring-host. In process scope: the limit of the member's receive queue in bytes, any
 *            number; 0 selects 1 MiB
 * @queue_len: process scope only: the limit of the receive queue in messages; 0 selects 1024
 * @reserved: must be zero
 * @device: path of the device; NULL selects dmring_host() if there is one, else /dev/dmring
 * @services: NULL-terminated list of services to offer at once, see dmring_offer(); may be NULL
 * @max_requests: connections only: the most unfinished requests of each service, up to
 *                DMRING_CALLS_MAX. Further ones wait for any free server. With 0, the limit starts
 *                at 2, and grows if the program is fast or works on several requests at once
 * @backlog: connections only: the most memory (bytes) for the unread messages of a slow program.
 *           0 selects from 1 to 8 MiB: 32 MiB divided by the ring's members on this host
 * @timeout_ms: dmring_attach() only: how long it waits for a dmring-host that is stopped. The same
 *              applies to each later call that has no timeout. 0 or less selects no limit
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
	size_t max_requests;
	size_t backlog;
	long timeout_ms;
};

/**
 * struct dmring_msg - a received message, request, reply or event
 * @data: payload, or a struct dmring_ev for an event. Read-only, aligned to at most 16 bytes, and
 *        valid until dmring_release()
 * @len: length of @data
 * @type: DMRING_REC_DATA or DMRING_REC_EVENT; with DMRING_CALLS also DMRING_REC_REQUEST
 *        and DMRING_REC_REPLY
 * @own: 1 if this member sent the message and has DMRING_OWN, else 0. Own messages arrive in send
 *       order, so a counter identifies each of them
 * @pos: position in this host's stream; never decreases
 * @ident: the sender; NULL unless the ring was created with "identify"
 * @ref: request: the capability for dmring_reply(), or 0 for a one-way request. Reply: the cookie
 *       that was passed to dmring_call_start()
 * @service: request: the service number from dmring_offer(). Message: for dmring_topic()
 * @flags: request: DMRING_REQUEST_*. Reply: DMRING_REPLY_*. Broadcast: DMRING_REC_WRITE_ONLY
 * @error: reply: 0, or -errno if the request failed (see struct dmring_reply)
 * @left_ms: request: time until the deadline; negative if it has no deadline
 *
 * Later versions may add fields after @left_ms. Those fields are only valid in a structure that
 * the library owns (dmring_next(), a dispatch handler). dmring_peek() does not fill them in.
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

/* ---- joining and leaving ---- */

/* [any] Join ring @name once, without a thread, locks or copies of received messages. The caller
 * owns *@r until dmring_detach(). @opts may be NULL.
 *
 * On failure, *@r is NULL and dmring_why() returns the error message. One exception: in process
 * scope, -ENOMEM may leave a handle in *@r if opts.services could not all be offered. The caller
 * must detach that handle.
 */
int dmring_attach(struct dmring **r, const char *name,
		  const struct dmring_opts *opts);

/* [sole] Stop the dispatch thread, leave the ring and free the handle. Accepted messages are still
 * delivered, and unread requests go to other servers.
 *
 * A connection first confirms what it has sent; see dmring_linger(). That takes at most
 * DMRING_LINGER_MS. After dmring_drain(), it takes at most until the drain's deadline, and the
 * dispatch thread finishes the drain first. A handle of dmring_attach() does not wait.
 *
 * -ECONNRESET, -ETIMEDOUT  as from dmring_linger(); the handle is freed nevertheless
 * -EDEADLK  called from a dispatch handler; no effect
 * -ENOMEM   only for a handle of dmring_attach() in process scope; no effect
 */
int dmring_detach(struct dmring *r);

/* [any] Return the error message of this thread's last call. The result is "" if that call
 * succeeded, or if the errno is all that is known. -EAGAIN and -EINTR have no message; -ETIMEDOUT
 * has one only for requests and confirmations. Getters such as dmring_state() do not clear the
 * message. The string is valid until the next call.
 */
const char *dmring_why(void);

/* ---- waiting ---- */

/* [any] Return the descriptor for poll and epoll. EPOLLIN: readable; read until -EAGAIN. EPOLLOUT:
 * space to send. EPOLLPRI: a request, reply or private event. EPOLLHUP: detached. Process scope
 * supports only EPOLLIN.
 *
 * The descriptor of a connection never changes, and has no EPOLLPRI. It also becomes readable when
 * dmring_state() changes, and shows EPOLLHUP only after a final detach.
 */
int dmring_fd(struct dmring *r);

/* [recv] for DMRING_WAIT_READ, [send] for DMRING_WAIT_WRITE. Submit pending commits, then wait.
 * Both take one system call together.
 *
 * READ waits for @n messages (0 or 1: any message) or an event. WRITE waits for space for the
 * message, request or reply that last failed with -EAGAIN; otherwise for a message of @n bytes.
 * With both flags, @n applies to WRITE, and any message ends the wait.
 *
 * May return 0 spuriously. -ETIMEDOUT, -EINTR, -ENOTCONN, -ECANCELED (dmring_wake()).
 */
int dmring_wait(struct dmring *r, unsigned int what, size_t n, int timeout_ms);

/* ---- sending ---- */

/* [send] Reserve space to build a message of up to @len bytes in place. *@buf is valid until
 * dmring_commit() or dmring_discard().
 *
 * -EBUSY     a reservation is already open
 * -EAGAIN    the input space is full (backpressure), or this host is drained
 * -EMSGSIZE  too large to reserve; dmring_send() still accepts up to dmring_max_msg() bytes
 * -ENOLINK   an administrator has installed a read-only view; ringd never does
 * -ECONNRESET  earlier messages may be lost, see dmring_flush(). The next call can succeed
 * -ENOTCONN  detached
 */
int dmring_reserve(struct dmring *r, size_t len, void **buf);

/* [send] Commit the first @len bytes of the reservation; the message is then accepted. Makes no
 * system call, so other members may not see the message until dmring_submit().
 *
 * -EINVAL    no reservation is open, or @len exceeds it
 * -ENOTCONN  detached
 *
 * Process scope adds -EAGAIN (another sender took the space) and -ENOMEM. The reservation then
 * stays open: commit it again or discard it.
 */
int dmring_commit(struct dmring *r, size_t len);

/* [send] Cancel the open reservation. -EINVAL: no reservation is open. */
int dmring_discard(struct dmring *r);

/* [send] Notify the ring of all commits since the last submit (the doorbell). Makes no system call
 * if nothing was committed, or while the ring's kernel thread is polling (DMRING_POLL).
 * -ENOTCONN: detached; messages committed since the last successful submit may be lost.
 */
int dmring_submit(struct dmring *r);

/* [send] Broadcast one message without blocking: reserve, copy, commit and submit. A result of 0
 * means that the message is accepted. The errors are those of dmring_reserve().
 *
 * Sending does not check the quorum. A host that is cut off accepts messages until its buffers are
 * full, and loses them if it is excluded. dmring_flush() tells whether they have arrived, and so
 * does dmring_detach() on a connection.
 */
int dmring_send(struct dmring *r, const void *data, size_t len);

/* [send] Like dmring_send(), but only the subscribers of @topic receive the message. A topic is 1
 * to DMRING_TOPIC_MAX arbitrary bytes. dmring_max_payload() is the limit of @len. The ring's order
 * covers messages with and without topics.
 *
 * -EINVAL, -ENAMETOOLONG  invalid topic
 * -EAGAIN, -EMSGSIZE, -EBUSY, -ENOLINK, -ECONNRESET, -ENOTCONN
 */
int dmring_publish(struct dmring *r, const void *topic, size_t topic_len, const void *data,
		   size_t len);

/* [send] Submit, and wait up to @timeout_ms until every host of the ring has all messages that were
 * accepted since the last flush. They are then confirmed: no host failure or network cut can lose
 * them. With "partition continue", that covers only this host's partition. After any error, their
 * outcome is unknown. On a connection, it also waits until the ring has taken the one-way requests,
 * and reports those that have failed so far.
 *
 * -ECONNRESET  some may be lost: this host was excluded from the ring, or the ring rejected them.
 *              Each loss is reported once, here or by the next call that sends a message. Sending
 *              does not report it to a member that has DMRING_EVENTS or DMRING_CONFIRMS, or that
 *              has called dmring_event()
 * -ETIMEDOUT   not confirmed yet; the next flush waits for them again. With a timeout of 0,
 *              dmring_fd() reports EPOLLOUT when it is worth repeating the call
 * -EINTR, -ENOTCONN
 */
int dmring_flush(struct dmring *r, int timeout_ms) DMRING_MUST_CHECK;

/* [send] Like dmring_flush(), for the messages from number @first to number @last, which is at most
 * dmring_accepted() or else -EINVAL. It is for programs that go on sending while they wait. It
 * reports a loss on every call. EPOLLOUT refers to the last call that had to wait, for space too.
 *
 * A lost message normally causes a gap for the readers on other hosts. A program that tells nobody
 * that a message was sent until it is confirmed can spare them that, with DMRING_CONFIRMS. Closing
 * then does not wait for its messages.
 */
int dmring_confirm(struct dmring *r, uint64_t first, uint64_t last,
		   int timeout_ms) DMRING_MUST_CHECK;

/* [send] Return the number of the last accepted message, counting from 1. */
uint64_t dmring_accepted(struct dmring *r);

/* ---- receiving ---- */

/* [recv] Return the next message without copying it. Each call advances by one message. All peeked
 * messages stay valid until dmring_release().
 *
 * -EAGAIN     no message is available, or none until the held messages are released
 * -ENOTCONN   detached
 * -EOVERFLOW  a gap, as in dmring_next()
 * -EBUSY      a dispatch thread is running
 */
int dmring_peek(struct dmring *r, struct dmring_msg *m);

/* [recv] Check that no peeked message has been overwritten, for programs that must know before
 * they act on a message. Returns 0, -EOVERFLOW or -ENOTCONN.
 */
int dmring_intact(struct dmring *r);

/* [recv] Release all peeked messages. After an error, discard the results of this batch.
 *
 * -EOVERFLOW  part of the batch was overwritten because this member was skipped. The intact part
 *             is delivered again
 * -ENOTCONN   detached in the meantime
 */
int dmring_release(struct dmring *r);

/* [recv] Copy the next message to @buf and return its length.
 *
 * -EMSGSIZE  the message is longer than @size; it stays queued
 * -ENOMSG    a request or a reply is next; read it with dmring_next() or dmring_peek()
 * -EBUSY     peeked messages are held
 * -EAGAIN, -EOVERFLOW, -ENOTCONN  as in dmring_peek()
 */
ssize_t dmring_recv(struct dmring *r, void *buf, size_t size);

/* [recv] Copy the next event to @ev. Without DMRING_EVENTS, dmring_peek() and dmring_recv() skip
 * events and queue the last 32 for this function. Events are ordered with messages: an event is
 * not returned until all earlier messages have been read, except for the two quorum events.
 * -EAGAIN: no event; -ENOTCONN.
 */
int dmring_event(struct dmring *r, struct dmring_ev *ev);

/* [any] Receive the messages of @topic, in addition to those without a topic. With DMRING_PREFIX in
 * @flags, receive all topics that start with @topic, which may be empty. Every message that is
 * published after the call arrives, once, however many subscriptions match it. @topic is copied.
 *
 * -EINVAL, -ENAMETOOLONG  invalid topic or flags
 * -EEXIST      this member has the subscription already
 * -ENOSPC      the user has DMRING_SUBSCRIPTIONS_MAX subscriptions in this ring on this host
 * -EOPNOTSUPP  attached with DMRING_SEND_ONLY
 * -ENOBUFS     over the user's memory limit
 * -ENOMEM, -ENOTCONN
 */
int dmring_subscribe(struct dmring *r, const void *topic, size_t len, unsigned int flags);

/* [any] End the subscription with the same arguments. Messages that have arrived stay readable.
 * -ENOENT: this member has no such subscription.
 */
int dmring_unsubscribe(struct dmring *r, const void *topic, size_t len, unsigned int flags);

/* [any] Return the topic of the received message @m, and store its length in *@len. The topic is
 * not NUL-terminated, and is valid as long as m->data. Returns NULL, with a length of 0, if @m has
 * no topic.
 */
const char *dmring_topic(const struct dmring_msg *m, size_t *len);

/* ---- requests (RPC); need DMRING_CALLS at attach ---- */

/* Differences in process scope, where the servers are members of the same process:
 * - A request fails with -EAGAIN if every server is full or has DMRING_CALLS_MAX unanswered
 *   requests. With DMRING_REQUEST_EACH, it fails if any server is full.
 * - A deadline takes effect only when the client reads, waits or has a dispatch thread. poll()
 *   alone is not enough.
 * - A late reply fails immediately with -ESTALE.
 * - DMRING_EV_UNDELIVERED is the only event.
 */

/* [any] Store in @out the name under which the ring and its tools know the service @name, padded
 * with NUL. That is @name itself if it fits, and else its abbreviation. Every function that takes a
 * service name does this by itself. @out may be @name.
 *
 * -EINVAL        @name is empty or has a control character
 * -ENAMETOOLONG  @name has more than DMRING_SERVICE_MAX bytes
 */
int dmring_service_name(const char *name, char out[DMRING_NAME_SIZE]);

/* [any] Start serving @service, a printable name of 1 to DMRING_SERVICE_MAX bytes. Requests arrive
 * in the stream as DMRING_REC_REQUEST. *@handle receives the number that they carry in
 * dmring_msg.service; @handle may be NULL.
 *
 * It ends with dmring_offer_wait(), so callers on all hosts find the service when it has returned.
 * A failure of that wait is no error, because the service is offered nevertheless.
 *
 * -EINVAL, -ENAMETOOLONG  invalid name
 * -EEXIST      this member already offers the service
 * -EACCES      no read permission on the ring, or the name is reserved for another user
 * -ENOSPC      this host already offers DMRING_OFFERS_MAX services, or the user its share of them
 * -EOPNOTSUPP  attached without DMRING_CALLS
 * -ENOTCONN    detached
 */
int dmring_offer(struct dmring *r, const char *service, __u32 *handle);

/* [any] dmring_offer() without that wait, for event loops and for many services. */
int dmring_offer_start(struct dmring *r, const char *service, __u32 *handle);

/* [any] Wait until callers on all hosts find the services that were offered so far. That takes a
 * lap of the ring, and no time if the ring has no other host. After an error, they find the
 * services as soon as the ring works again.
 *
 * -EAGAIN     @timeout_ms has passed
 * -ETIMEDOUT  the ring has made no progress for DMRING_OFFER_WAIT_MS
 * -ENOLINK    the host has no quorum, or a connection has no ring
 * -ENOTCONN   detached
 */
int dmring_offer_wait(struct dmring *r, int timeout_ms);

/* [any] Stop serving @service. Requests that have arrived still need a reply. -ENOENT: this member
 * does not offer the service.
 */
int dmring_withdraw(struct dmring *r, const char *service);

/* [send] Send an asynchronous request to one server of @service. It goes to the server with the
 * fewest requests in flight. A server on this host wins a tie. A connection gets its own request if
 * no other member offers the service; a handle of dmring_attach() never does.
 *
 * The request completes exactly once, with a DMRING_REC_REPLY that has ref == @cookie and no
 * DMRING_REPLY_MORE. The top bit of @cookie is reserved for dmring_call(). @timeout_ms sets the
 * deadline; negative means none.
 *
 * @flags: DMRING_REQUEST_*. A DMRING_REQUEST_ONE_WAY request gets no reply; a failure is reported
 * as DMRING_EV_UNDELIVERED. Adding DMRING_REQUEST_EACH sends it to every other server of @service.
 *
 * -EAGAIN      the input space is full
 * -EMSGSIZE    larger than DMRING_MSG_MAX on a connection, else than DMRING_DIRECT_MAX or the
 *              input space
 * -EOPNOTSUPP  attached without DMRING_CALLS
 * -EINVAL, -ENAMETOOLONG, -EBUSY, -ENOLINK, -ENOTCONN
 */
int dmring_call_start(struct dmring *r, const char *service, const void *data, size_t len,
		      __u64 cookie, unsigned int flags, int timeout_ms);

/* [send] Reply to the request that has capability @cap. Reply once, at any time, from any thread
 * that may send. @data may point into the request. dmring_reply_part() sends one part of a
 * multi-part reply; another part must follow. dmring_refuse() rejects the request with @error, an
 * errno from 1 to 4095 of either sign. A connection discards the reply to a one-way request.
 *
 * -EAGAIN      the input space is full
 * -EMSGSIZE    larger than DMRING_MSG_MAX on a connection, else than DMRING_DIRECT_MAX or the
 *              input space
 * -EOPNOTSUPP  attached without DMRING_CALLS
 * -EINVAL, -EBUSY, -ENOLINK, -ENOTCONN
 *
 * An unknown or expired capability is reported later, as DMRING_EV_REJECTED with ESTALE.
 */
int dmring_reply(struct dmring *r, __u64 cap, const void *data, size_t len);
int dmring_reply_part(struct dmring *r, __u64 cap, const void *data, size_t len);
int dmring_refuse(struct dmring *r, __u64 cap, int error);

/* [send] Like dmring_refuse(), with a text, which is cut to 4 KiB. After dmring_call(), the client
 * finds its start in dmring_why(). See also dmring_refuse_with() in <dmring.h>.
 */
int dmring_refuse_why(struct dmring *r, __u64 cap, int error, const char *why);

/* ---- state: [any] ---- */

/* dmring_sent() counts the messages that the ring has taken from this member. dmring_stable()
 * counts those that every host has, or that may be lost. If the two are equal, none is in flight.
 */
uint64_t dmring_sent(struct dmring *r);
uint64_t dmring_stable(struct dmring *r);
uint64_t dmring_dropped(struct dmring *r);	/* records skipped, including held ones */
uint64_t dmring_rejected(struct dmring *r);	/* own messages that the ring rejected */
uint32_t dmring_max_msg(struct dmring *r);	/* largest message (bytes) */
/* The same with a topic of @topic_len bytes, or 0 for none; see DMRING_TOPIC_ROOM */
uint32_t dmring_max_payload(struct dmring *r, size_t topic_len);
uint32_t dmring_id(struct dmring *r);		/* member ID on this host */
int dmring_state(struct dmring *r);		/* DMRING_STATE_* */
int dmring_reason(struct dmring *r);		/* DMRING_REASON_* */

/* These return static strings, never NULL. @err may have either sign. */
const char *dmring_reason_str(int reason);
const char *dmring_event_str(int what);
const char *dmring_gap_str(int reason);		/* DMRING_GAP_* */
const char *dmring_term_str(int reason);	/* DMRING_TERM_* */
/* Describe the error of a reply with DMRING_REPLY_RING, or of DMRING_EV_UNDELIVERED */
const char *dmring_end_str(int err);
const char *dmring_strerror(int err);
const char *dmring_version(void);

#ifdef __cplusplus
}
#endif

#endif /* DMRING_MEMBER_H */
