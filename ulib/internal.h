/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring: internal interfaces
 *
 * Layers, lowest first:
 *
 *   (top level)    error messages, checks of arguments, headers, failures, queued calls, clocks
 *   host/          the system calls of /dev/dmring, as requests to dmring-host
 *   kernel/        the back end for a mapped slot, of the module or of dmring-host
 *     mapping      the slot: open, attach, map, unmap
 *     cursor       the read positions
 *     sources      the next record: in the index, the topic index or the output space
 *     copy         the fast path of a connection's reads
 *     stream       receiving, with gaps and events
 *     ballot       proxy election
 *     quorum       the quorum lease
 *     confirm      confirmations and losses
 *     subscribe    subscriptions
 *     request      services, status and replies
 *     wait         the doorbell, and waiting
 *     send         sending
 *     watch        the descriptor of a handle that is attached to dmring-host
 *     connection   what only a connection needs
 *     ops          attaching, the counters, and the table of operations
 *   process/       the back end for in-process rings
 *   connection/    dmring_connect(): a handle for many threads that replaces its member
 *   api/           the public functions that take either kind of handle; see api.h
 *   mux/           <dmring_mux.h>: a connection that the tasks of another language share
 *   cache/         <dmring_cache.h>: the rules of a cache, for all languages
 *
 * A member is a handle of a back end, and has the operations of backend.h. A connection owns one.
 *
 * struct dmring is the common head of both kinds of handle. The send side writes @open and the
 * back end's send state. The receive side writes @held. Attach and dispatch start/stop write
 * the rest. Every sending thread writes @open, which is how concurrent senders are detected.
 */
#ifndef DMRING_INTERNAL_H
#define DMRING_INTERNAL_H

#include <errno.h>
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

/* Private bits of dmring.flags */
#define IS_CONNECTION	0x80000000U	/* the handle is from dmring_connect() */
#define IN_CONNECTION	0x40000000U	/* the handle is the member of such a connection */

/* The flags that only dmring_connect() takes */
#define CONNECT_FLAGS	(DMRING_LAZY | DMRING_NO_RECONNECT | DMRING_INTERRUPT)

#define ERRNO_MAX	4095
#define WHY_SIZE	256	/* of the text of dmring_why() */

/* Marks the cookies of dmring_call(). Other receive functions skip their replies. */
#define SYNC_COOKIE	0x8000000000000000ULL

/**
 * struct dmring_response - the reply that dmring_call() is collecting
 * @cookie: the request's cookie
 * @at: where the back end resumes its search; initially 0
 * @buf: the caller's buffer
 * @size: size of @buf
 * @expires: time (ns) at which the caller stops waiting; 0 for never
 * @len: total length of all parts, including bytes that did not fit into @buf
 * @headers: the caller's buffer for the headers, or NULL. Only a connection fills it
 * @failure: the caller's buffer for a handler's failure, or NULL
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
	struct dmring_failure *failure;
	__u32 headers_len;
	__u32 flags;
	int error;
	bool retained;
	char why[WHY_SIZE];
};

/* End the string @text, whose buffer has @size bytes, with DMRING_CUT_MARK. */
void dmring_mark_cut(char *text, size_t size);

/* Copy untrusted text to a string of one line. Control characters become spaces. */
void dmring_copy_text(char *to, size_t size, const char *from, size_t len);

/* arguments.c: keep what the failed reply @m says */
void dmring_response_fail(struct dmring_response *a, const struct dmring_msg *m);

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
		dmring_response_fail(a, m);
}

/* Keep the sides two cache lines apart, because CPUs prefetch lines in pairs. */
#define SIDE_ALIGN	128

/* FNV-1a, for the hash tables of services */
static inline __u32 name_hash(const char *name)
{
	__u32 hash = 2166136261U;

	for (; *name; name++)
		hash = (hash ^ (__u8)*name) * 16777619U;
	return hash;
}

struct dmring_call_queue;
struct dmring_dispatch;

/* Read-mostly fields come first, then the send side, then the receive side. */
struct dmring {
	const struct dmring_ops *ops;	/* of a member; NULL in a connection */
	int fd;
	__u32 flags;
	__u32 id;
	__u64 generation;	/* fork generation at attach */
	struct dmring_dispatch *dispatch;

	alignas(SIDE_ALIGN) bool open;	/* a reservation is open, or a thread is sending */
	size_t reserved;	/* size of the reservation */
	__u64 calls;		/* last cookie of dmring_call() */
	__u64 reported_drops;	/* of queue groups, by the flush of a member without calls */

	alignas(SIDE_ALIGN) unsigned int held;	/* messages peeked but not released */
	bool woken;		/* set by dmring_wake(), from any thread */
	struct dmring_call_queue *retry_queue;	/* allocated by dmring_call_queue() */
	struct dmring_msg msg;	/* returned by dmring_next() */
	__u64 spare[7];		/* zero; for programs built with a longer struct dmring_msg */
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
	"one-way requests may be lost: the ring has dropped them, a queue group is full, " \
	"their server has died, or the connection was lost"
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

/* The message for @error, which this thread has just got */
static inline const char *why_of(int error)
{
	return *dmring_why() ? dmring_why() : dmring_strerror(error);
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

static inline bool is_connection(const struct dmring *r)
{
	return r->flags & IS_CONNECTION;
}

/*
 * Check the handle of a public function. Returns 0 or -errno. The results are constants, so that
 * the callers need not save registers for a failure.
 */
static inline int dmring_check_handle(struct dmring *r)
{
	if (!r) {
		dmring_fail(-EINVAL, "invalid argument: the handle is NULL");
		return -EINVAL;
	}
	if (dmring_forked(r->generation)) {
		dmring_fail(-ENOTCONN,
			    "the handle belongs to the parent process; attach again after fork()");
		return -ENOTCONN;
	}
	return 0;
}

/* The same, after clearing the error message. Only getters keep that. */
static inline int dmring_api_enter(struct dmring *r)
{
	why_clear();
	return dmring_check_handle(r);
}

/* Test and clear the flag that dmring_wake() sets */
static inline bool dmring_woken(struct dmring *r)
{
	return load_relaxed(&r->woken) && __atomic_exchange_n(&r->woken, false, __ATOMIC_ACQUIRE);
}

/* The ring reports the timeouts of calls. If it is so much later, the library does. */
#define GRACE_NS	100000000ULL

#endif /* DMRING_INTERNAL_H */
