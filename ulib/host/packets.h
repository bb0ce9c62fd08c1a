/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: requests to dmring-host and their replies, for host/. All return 0 or -errno. */
#ifndef DMRING_HOST_PACKETS_H
#define DMRING_HOST_PACKETS_H

#include "../clock.h"
#include "../internal.h"

#define BRIEF_MS	100	/* a call that must not block waits so long */

/* Run a function without cancellation points: ioctl(2) has none, and a lock may be held. */
#define uncancellable(call) ({						\
	typeof(call) _result;						\
	int _state;							\
									\
	pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, &_state);	\
	_result = (call);						\
	pthread_setcancelstate(_state, &_state);			\
	_result;							\
})

/**
 * struct call - one request and its reply
 * @p: the packet; @arg and @out follow it in the reply
 * @passed: the descriptor that came with the reply, or -1
 * @deadline: when the call fails with -ETIMEDOUT (ns), 0 for never
 * @give_up_at: from then on, it also fails so if the daemon is stopped (ns); 0 for never
 * @is_brief: the caller must not block, so fail at once if the daemon is known to be late
 * @is_abandoned: the call has timed out after the request was sent. The daemon still executes it
 */
struct call {
	struct dmring_host_packet p;
	struct iovec arg;
	struct iovec out;
	int passed;
	__u64 deadline;
	__u64 give_up_at;
	bool is_brief;
	bool is_abandoned;
};

/* probe.c: wait for @events on @fd, a connection to the daemon @name, within the limits of @c. */
int dmring_host_await(const char *name, int fd, short events, const struct call *c);

/* The daemon has ended: make the kernel page say "detached". Returns -ENOTCONN. */
int dmring_host_ended(struct dmring_host_file *f);

/* Send a request that has no reply, without blocking. It is async-signal-safe. */
int dmring_host_note(struct dmring_host_file *f, enum dmring_host_op op);

/* These two are cancellation points. @flags are those of recvmsg(2). */
int dmring_host_send(struct dmring_host_file *f, int fd, struct call *c);
int dmring_host_receive(struct dmring_host_file *f, int fd, struct call *c, int flags);

/* Take f->lock for @c, and read the reply to an abandoned request. After an error, it is free. */
int dmring_host_lock(struct dmring_host_file *f, const struct call *c);
/* With that lock: wait for the reply to the request that was sent on f->fd. */
int dmring_host_await_reply(struct dmring_host_file *f, struct call *c);
/* Send a request on f->fd, and wait for its reply. */
int dmring_host_call_locked(struct dmring_host_file *f, struct call *c);
int dmring_host_call(struct dmring_host_file *f, struct call *c);

/*
 * sleep.c: do the wait @e until @deadline (ns; 0 for never) without a request. Returns -EAGAIN if
 * it needs one. It is a cancellation point.
 */
int dmring_host_sleep(struct dmring_host_file *f, const struct dmring_ioc_enter *e, __u64 deadline);
void dmring_host_close_wakeups(struct dmring_host_file *f);

#endif /* DMRING_HOST_PACKETS_H */
