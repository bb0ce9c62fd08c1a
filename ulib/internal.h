/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring: internal interfaces
 *
 * Layers, lowest first:
 *
 *   (top level)    error messages, delegation, headers, clocks, atomics and back-off
 *   host/          the system calls of /dev/dmring, as requests to dmring-host
 *   kernel/        struct dmring_ops for a mapped slot, of the module or of dmring-host
 *     mapping      the slot: open, attach, map, unmap
 *     cursor       the read positions
 *     sources      the next record: in the index, the topic index or the output space
 *     stream       receiving, with gaps and events
 *     ballot       proxy election
 *     quorum       the quorum lease
 *     confirm      confirmations and losses
 *     subscribe    subscriptions
 *     request      services, status and replies
 *     wait         the doorbell, and waiting
 *     ring         sending, and the table of operations
 *     host-ring    what dmring-host adds to those
 *   process/       struct dmring_ops for in-process rings
 *   api/           the public functions, common to all kinds of handle
 *     message      sending and receiving
 *     call         requests, replies and status
 *     topic        topics
 *     call-queue   queued requests with retries and deadlines
 *     retry        dmring_call_queue()
 *     next         the receive loop
 *     dispatch     the dispatch thread
 *     attach       attach and detach
 *   connection/    dmring_connect(): a handle for many threads that replaces its member
 *   mux/           <dmring_mux.h>: a connection that the tasks of another language share
 *
 * struct dmring is the common head of all kinds of handle. The send side writes @open and the
 * scope's send state. The receive side writes @held. Attach and dispatch start/stop write the
 * rest. Every sending thread writes @open, which is how concurrent senders are detected.
 */
#ifndef DMRING_INTERNAL_H
#define DMRING_INTERNAL_H

#include <stdalign.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/ioctl.h>
#include <dmring.h>

#include "atomics.h"
#include "headers.h"
#include "host/host.h"
#include "libc.h"

#define ARRAY_SIZE(a)	(sizeof(a) / sizeof((a)[0]))

/* If *@p is *@expected, store @v and return true. Otherwise copy *@p to *@expected. */
#define compare_and_swap(p, expected, v)				\
	__atomic_compare_exchange_n(p, expected, v, false, __ATOMIC_ACQ_REL, __ATOMIC_ACQUIRE)

#define container_of(ptr, type, member)					\
	((type *)((char *)(ptr) - offsetof(type, member)))

/* Which records the next() operation returns */
enum dmring_want {
	WANT_DATA,	/* messages; events go to the event queue */
	WANT_GAPS,	/* messages and gaps; other events go to the event queue */
	WANT_ALL,	/* messages and events */
	WANT_EVENT,	/* events; -EAGAIN at a message */
};

/* Private bits of dmring.flags */
#define IS_CONNECTION	0x80000000U	/* the handle is from dmring_connect() */
#define IN_CONNECTION	0x40000000U	/* the handle is the member of such a connection */

/* The flags that only dmring_connect() takes */
#define CONNECT_FLAGS	(DMRING_LAZY | DMRING_NO_RECONNECT | DMRING_INTERRUPT)

#define ERRNO_MAX	4095

/* Marks the cookies of dmring_call(). Other receive functions skip their replies. */
#define SYNC_COOKIE	0x8000000000000000ULL

/**
 * struct dmring_response - the reply that dmring_call() is collecting
 * @cookie: the request's cookie
 * @at: where the scope resumes its search; initially 0
 * @buf: the caller's buffer
 * @size: size of @buf
 * @expires: time (ns) at which the caller stops waiting; 0 for never
 * @len: total length of all parts, including bytes that did not fit into @buf
 * @headers: the caller's buffer for the headers, or NULL. Only a connection fills it
 * @headers_len: the bytes of headers that have arrived, with their padding
 * @flags: DMRING_REPLY_* of the last part
 * @error: 0 or -errno, from the last part
 * @why: the server's error message, if it rejected the request
 * @retained: an unread or held record precedes the reply, so the reply's space is not freed yet
 */
struct dmring_response {
	__u64 cookie;
	__u64 at;
	void *buf;
	size_t size;
	__u64 expires;
	size_t len;
	char *headers;
	__u32 headers_len;
	__u32 flags;
	int error;
	bool retained;
	char why[DMRING_WHY_SIZE];
};

/* Copy untrusted text to a printable string; control characters become '?' */
void dmring_copy_text(char *to, size_t size, const char *from, size_t len);

/* Append one part of a reply */
static inline void dmring_response_add(struct dmring_response *a, const struct dmring_msg *m)
{
	size_t space = a->len < a->size ? a->size - a->len : 0;
	size_t n = m->len < space ? m->len : space;

	if (n)
		memcpy((__u8 *)a->buf + a->len, m->data, n);
	a->len += m->len;
	a->flags = m->flags;
	a->error = m->error;
	if (m->error)
		dmring_copy_text(a->why, sizeof(a->why), m->data, m->len);
}

/* Keep the sides two cache lines apart, because CPUs prefetch lines in pairs. */
#define SIDE_ALIGN	128

struct dmring_dispatch;
/* FNV-1a, for the hash tables of services */
static inline __u32 name_hash(const char *name)
{
	__u32 hash = 2166136261U;

	for (; *name; name++)
		hash = (hash ^ (__u8)*name) * 16777619U;
	return hash;
}

struct dmring_call_queue;

/* Read-mostly fields come first, then the send side, then the receive side. */
struct dmring {
	const struct dmring_ops *ops;
	int fd;
	__u32 flags;
	__u32 id;
	__u64 generation;	/* fork generation at attach */
	struct dmring_dispatch *dispatch;

	alignas(SIDE_ALIGN) bool open;	/* a reservation is open, or a thread is sending */
	size_t reserved;	/* size of the reservation */
	__u64 calls;		/* last cookie of dmring_call() */

	alignas(SIDE_ALIGN) unsigned int held;	/* messages peeked but not released */
	bool woken;		/* set by dmring_wake(), from any thread */
	struct dmring_call_queue *retry_queue;	/* allocated by dmring_call_queue() */
	struct dmring_msg msg;	/* returned by dmring_next() */
	__u64 spare[7];		/* zero; for programs built with a longer struct dmring_msg */
};

/**
 * struct dmring_ops - the operations of a scope
 * @free: leave the ring and free the handle. With @forked (in a child), touch nothing shared. Fails
 *        only with -ENOMEM, and then has no effect
 * @poll_fd: return the descriptor for poll(2), or -errno. NULL if that is struct dmring's @fd
 * @reserve: reserve space and set *buf; -EAGAIN, -EMSGSIZE, -ENOTCONN
 * @commit: accept the open reservation
 * @discard: cancel the open reservation
 * @submit: ring the doorbell
 * @submit_later: like @submit, but the kernel may find the messages by itself
 * @send: accept a message. Returns 1 if it is also submitted, or else 0 or -errno
 * @publish: accept a message with a valid topic and size; the caller still has to call @submit.
 *           After -EAGAIN, a wait for space waits for this message
 * @publish_with: the same for a message with headers, whose topic may be empty
 * @subscribe: change a subscription; @flags: DMRING_SUBSCRIBE_PREFIX and _END
 * @confirm: as dmring_confirm(); @first is 0 for dmring_flush(). NULL if messages cannot be lost
 * @accepted: as dmring_accepted()
 * @next: peek at the next record, and count it in @held unless WANT_EVENT
 * @unpeek: undo the last @next; allowed only if nothing else is held
 * @check: check that all held records (with @last: the last one) are intact
 * @release: release all held records; rewinds on -EOVERFLOW
 * @consume: release all held records without checking them
 * @ballot: set candidacy and weight. NULL without a proxy, as are @resign and @in_office
 * @update_weight: derive the election weight from the CPU load, if an update is due
 * @event: return the next queued event; otherwise search the stream
 * @wake: cancel the current or the next wait for messages
 * @until: the longest time (ms) that a reader may sleep; negative or NULL for no limit
 * @timed_out: return -ETIMEDOUT, with the message @what and the reason why senders wait
 * @set_buffered: as dmring_buffered_set(), with a time (ns); NULL if the scope shows no backlogs
 * @offer: offer @service and set *handle, or (with @end) withdraw it
 * @request: accept a request; the caller still has to call @submit
 * @queue_flags: the DMRING_REQUEST_* with which a request blocks no other
 * @reply: accept a reply; the caller still has to call @submit
 * @set_calling: mark the start or end of dmring_call(). NULL if the scope never overwrites messages
 * @shared: test whether a pointer is into the log, which the ring may overwrite. NULL likewise
 * @wait_reply: wait for the next part of a reply and append it; held records stay valid
 * @status: set this member's status
 * @statuses: read up to @max statuses from cursor *@next, and advance it. Returns the count, which
 *            is less than @max only at the end
 * @position: fill in the position for p->view; NULL if the scope has no views
 * @quorum: fill in the zeroed @q, as dmring_quorum_get(); NULL if the scope has no other hosts
 *
 * Only a connection has these, because its threads wait for each other:
 * @receive: as dmring_next(), into r->msg
 * @call: send a request, and collect its result in @a
 * @queue: as dmring_call_queue()
 * @subscribe_start: as dmring_subscribe_start(), with the flags of @subscribe
 * @finish: dmring_detach() has begun; complete a drain
 */
struct dmring_ops {
	int (*free)(struct dmring *r, bool forked);
	int (*poll_fd)(struct dmring *r);
	int (*reserve)(struct dmring *r, size_t len, void **buf);
	int (*commit)(struct dmring *r, size_t len);
	void (*discard)(struct dmring *r);
	int (*submit)(struct dmring *r);
	int (*submit_later)(struct dmring *r);
	int (*send)(struct dmring *r, const void *data, size_t len);
	int (*publish)(struct dmring *r, const void *topic, size_t topic_len, const void *data,
		       size_t len);
	int (*publish_with)(struct dmring *r, const void *topic, size_t topic_len,
			    const struct dmring_body *body);
	int (*subscribe)(struct dmring *r, const void *topic, size_t len, unsigned int flags);
	int (*confirm)(struct dmring *r, __u64 first, __u64 last, int timeout_ms);
	__u64 (*accepted)(struct dmring *r);
	int (*next)(struct dmring *r, struct dmring_msg *m,
		    enum dmring_want want);
	void (*unpeek)(struct dmring *r);
	int (*check)(struct dmring *r, bool last);
	int (*release)(struct dmring *r);
	void (*consume)(struct dmring *r);
	int (*event)(struct dmring *r, struct dmring_ev *ev);
	int (*wait)(struct dmring *r, unsigned int what, size_t n,
		    int timeout_ms);
	int (*wake)(struct dmring *r);
	__u64 (*sent)(struct dmring *r);
	__u64 (*stable)(struct dmring *r);
	__u64 (*dropped)(struct dmring *r);
	__u64 (*rejected)(struct dmring *r);
	__u32 (*max_msg)(struct dmring *r);
	int (*state)(struct dmring *r);
	int (*reason)(struct dmring *r);
	int (*ballot)(struct dmring *r, bool willing, unsigned int weight);
	void (*update_weight)(struct dmring *r);
	int (*resign)(struct dmring *r);
	int (*in_office)(struct dmring *r);
	int (*until)(struct dmring *r);
	int (*timed_out)(struct dmring *r, const char *what);
	void (*set_buffered)(struct dmring *r, __u32 count, __u64 since);
	int (*offer)(struct dmring *r, const char *service, bool end, __u32 *handle);
	int (*request)(struct dmring *r, const struct dmring_in_request *q, const void *data,
		       size_t len);
	__u32 queue_flags;
	int (*reply)(struct dmring *r, const struct dmring_in_reply *p, const void *data,
		     size_t len);
	void (*set_calling)(struct dmring *r, bool calling);
	bool (*shared)(const struct dmring *r, const void *data);
	int (*wait_reply)(struct dmring *r, struct dmring_response *a);
	int (*status)(struct dmring *r, __u32 state, __u32 progress, const char *text);
	int (*statuses)(struct dmring *r, __u64 *next, struct dmring_member_status *s,
			unsigned int max);
	int (*position)(struct dmring *r, struct dmring_position *p);
	int (*quorum)(struct dmring *r, struct dmring_quorum *q);

	int (*receive)(struct dmring *r, int timeout_ms);
	int (*call)(struct dmring *r, const struct dmring_in_request *q, const void *data,
		    size_t len, struct dmring_response *a);
	int (*queue)(struct dmring *r, const struct dmring_in_request *q, const void *data,
		     size_t len);
	int (*subscribe_start)(struct dmring *r, const void *topic, size_t len, unsigned int flags,
			       __u64 cookie);
	void (*finish)(struct dmring *r);
};

/* Write the DMRING_TOPIC_HEAD(@len) bytes that precede the payload of a message with a topic */
static inline void dmring_put_topic(__u8 *to, const void *topic, size_t len)
{
	memset(to + DMRING_TOPIC_HEAD(len) - DMRING_ALIGN, 0, DMRING_ALIGN);
	to[0] = len;
	memcpy(to + 1, topic, len);
}

/* Turn the DMRING_REC_TOPIC in @m into what programs get. Returns false if it is invalid. */
static inline bool dmring_take_topic(struct dmring_msg *m)
{
	size_t len = m->len ? load_relaxed((const __u8 *)m->data) : 0;

	if (!len || DMRING_TOPIC_HEAD(len) > m->len)
		return false;
	m->type = DMRING_REC_DATA;
	m->service = len;
	m->data = (const __u8 *)m->data + DMRING_TOPIC_HEAD(len);
	m->len -= DMRING_TOPIC_HEAD(len);
	return true;
}

#define dmring_gap_error(reason)	dmring_fail(-EOVERFLOW, "%s", dmring_gap_str(reason))

#define UNCONFIRMED_TEXT "not all hosts have confirmed the messages; the outcome is unknown"
#define ONE_WAY_LOST_TEXT \
	"one-way requests may be lost: no server has taken them, or the connection was lost"
#define NO_SPACE_TEXT	"timed out waiting for space to send"
#define NO_QUORUM_TEXT	"no quorum: this host is cut off from most other hosts of the ring"

/*
 * error.c: whether this thread has an error message. Every fallible call starts by clearing this
 * flag, so the flag uses the fast initial-exec TLS model.
 */
extern __thread bool dmring_has_why __attribute((tls_model(FAST_TLS_MODEL), visibility("hidden")));
static inline void why_clear(void)
{
	dmring_has_why = false;
}

/* error.c: if not NULL, this thread uses it instead of $DMRING_HOST */
extern __thread const char *dmring_pinned_host;

/**
 * struct dmring_slot - a slot and its areas (see linux/dmring.h)
 * @host: NULL unless the slot belongs to dmring-host. @fd is then its connection
 * @log: NULL for a send-only member, as is @index
 * @topics: NULL before the first subscription; set once, by any thread
 * @wanted: the same, after @topics (release)
 * @a: as returned by the kernel. The send side may replace @in, and then updates in_size (relaxed)
 */
struct dmring_slot {
	int fd;
	struct dmring_host_file *host;
	struct dmring_user_page *user;
	const struct dmring_kernel_page *kernel;
	const struct dmring_group_page *group;
	__u8 *in;
	const __u8 *out;
	const __u8 *log;
	const __u64 *index;
	const struct dmring_topic_entry *topics;
	const __u64 *wanted;
	struct dmring_ioc_attach a;
};

/* Like ioctl(2), on either kind of slot */
static inline int dmring_slot_ioctl(const struct dmring_slot *s, unsigned long cmd, const void *arg)
{
	return s->host ? dmring_host_ioctl(s->host, cmd, (void *)arg) : ioctl(s->fd, cmd, arg);
}

/* delegate.c: the argument of dmring_delegate_set() */
extern const struct dmring_delegate *dmring_delegation;

/* kernel/mapping.c */
#define DEFAULT_DEVICE	"/dev/dmring"
int dmring_slot_open(struct dmring_slot *s, const char *name,
		     const struct dmring_opts *o);
int dmring_slot_map_topics(struct dmring_slot *s);
/* Replace the empty input space of a member of dmring-host with the large one. 0 or -errno. */
int dmring_slot_enlarge_input(struct dmring_slot *s);
void dmring_slot_close(struct dmring_slot *s, bool forked);
__u64 dmring_fork_generation(void);
extern __u64 *dmring_fork_page __attribute((visibility("hidden")));

static inline bool dmring_forked(__u64 generation)
{
	return load_relaxed(load_relaxed(&dmring_fork_page)) != generation;
}

/* kernel/ring.c, process/process.c: create a handle; *r is set on success */
int dmring_kernel_attach(struct dmring **r, const char *name,
			 const struct dmring_opts *o);
int dmring_process_attach(struct dmring **r, const char *name,
			  const struct dmring_opts *o);

extern const struct dmring_ops dmring_kernel_ops;

/* kernel/host-ring.c: add what a handle of dmring_kernel_attach() needs if it uses dmring-host */
void dmring_adapt_to_host(struct dmring *r);

/* kernel/ballot.c */
struct dmring_member;
int dmring_member_ballot(struct dmring *r, bool willing, unsigned int weight);
void dmring_member_update_weight(struct dmring *r);
int dmring_member_resign(struct dmring *r);
int dmring_member_in_office(struct dmring *r);

/* kernel/quorum.c */
int dmring_member_quorum(struct dmring *r, struct dmring_quorum *q);

/* kernel/confirm.c */
int dmring_member_confirm(struct dmring *r, __u64 first, __u64 last, int timeout_ms);
/* The kernel has counted a loss. Returns -ECONNRESET if the sender learns of it in no other way. */
int dmring_member_report_loss(struct dmring_member *k);

/* kernel/subscribe.c */
int dmring_member_subscribe(struct dmring *r, const void *topic, size_t len, unsigned int flags);

/* kernel/request.c */
int dmring_member_offer(struct dmring *r, const char *service, bool end, __u32 *handle);
/*
 * Withdraw @service and return true, unless queued requests would then have no server.
 * *@has_heir: another server will get the one-way requests that this member leaves unseen.
 */
bool dmring_member_withdraw_spare(struct dmring *r, const char *service, bool *has_heir);
int dmring_member_status(struct dmring *r, __u32 state, __u32 progress, const char *text);
int dmring_member_statuses(struct dmring *r, __u64 *next, struct dmring_member_status *s,
			   unsigned int max);

/* api/message.c. Start a public call: clear the error message and check the handle; 0 or -errno */
int dmring_api_enter(struct dmring *r);
/* Check the handle without clearing the error message; for getters */
int dmring_check_handle(struct dmring *r);
int dmring_may_receive(struct dmring *r);	/* also checks that no dispatch thread runs */
/* Claim and release the send side. -EBUSY: it is in use. */
int dmring_send_begin(struct dmring *r);
void dmring_send_end(struct dmring *r);
/* Return -EMSGSIZE for a payload of @len bytes, with a message that names the limit @max. */
int dmring_too_large(size_t len, size_t max);
/* Submit records that are already accepted. Returns only 0 or -ENOTCONN. */
int dmring_doorbell(struct dmring *r);
/* The same after a message, which needs no doorbell during a stream */
int dmring_message_doorbell(struct dmring *r);

/* api/call.c: validate the arguments of a request; 0 or -errno */
int dmring_check_request(struct dmring *r, const char *service, size_t len, __u64 cookie,
			 unsigned int flags);
void dmring_init_request(struct dmring_in_request *q, const char *service, __u64 cookie,
			 unsigned int flags, int timeout_ms);
/* Send a validated request */
int dmring_request(struct dmring *r, const struct dmring_in_request *q, const void *data,
		   size_t len);
/* Return the error of the failed call @a, with its message. */
int dmring_call_error(const char *service, const struct dmring_response *a);

/* The ring reports the timeouts of calls. If it is so much later, the library does. */
#define GRACE_NS	100000000ULL

/* api/retry.c: take note of the reply @m to a queued request. If true, the caller skips @m. */
bool dmring_retry_requeue(struct dmring *r, const struct dmring_msg *m);
/*
 * Send the queued requests that are due. Returns 1 if one failed and r->msg is its error reply.
 * @has_read_all: no reply is unread, so requests in flight may time out.
 */
int dmring_retry_flush(struct dmring *r, bool has_read_all);
/* Milliseconds until the next retry or deadline; negative for none */
int dmring_retry_timeout(const struct dmring *r);
void dmring_retry_free(struct dmring_call_queue *q);

/* api/dispatch.c: whether the caller is the dispatch thread of @r */
bool dmring_in_dispatch(const struct dmring *r);
/* Like pthread_create(), for a thread of the library */
int dmring_start_thread(pthread_t *thread, void *(*fn)(void *arg), void *arg);

/* api/attach.c: copy and check the arguments of a new handle, which may also have @more_flags */
int dmring_read_opts(struct dmring_opts *to, const struct dmring_opts *from, const char *name,
		     __u32 more_flags);
/* Attach without services, and without the operations of host-ring.c */
int dmring_attach_bare(struct dmring **r, const char *name, const struct dmring_opts *o);

/* connection/control.c: the ring's option "lag" if it applies to the connection @r; else 0 */
int dmring_conn_lag_limit_ms(struct dmring *r);

/* Test and clear the flag that dmring_wake() sets */
static inline bool dmring_woken(struct dmring *r)
{
	return load_relaxed(&r->woken) && __atomic_exchange_n(&r->woken, false, __ATOMIC_ACQUIRE);
}

/* Called before every wait for messages */
static inline void dmring_update_weight(struct dmring *r)
{
	if (r->flags & DMRING_WEIGH && r->ops->update_weight)
		r->ops->update_weight(r);
}

#endif /* DMRING_INTERNAL_H */
