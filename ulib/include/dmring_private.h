/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring: the functions for dmring's own programs, libraries and bindings
 *
 * An application needs none of them. The conventions are those of <dmring_member.h>.
 */
#ifndef DMRING_PRIVATE_H
#define DMRING_PRIVATE_H

#include <dmring_member.h>

#ifdef __cplusplus
extern "C" {
#endif

/* ---- for bindings and for libraries on top of libdmring ---- */

/* dmring_pause_only() */
#define DMRING_PAUSE_MESSAGES	1U	/* also events and gaps */
#define DMRING_PAUSE_REQUESTS	2U

/* [any] Pause exactly the @kinds of DMRING_PAUSE_*; the other kind overtakes them. So do the
 * calls that the connection serves itself. -EINVAL.
 */
int dmring_pause_only(struct dmring *r, unsigned int kinds);

/* [recv] Return why a connection has reported its last gap: the bit 1 << DMRING_GAP_* for each
 * cause, because one gap can have several. Returns 0 for a handle of dmring_attach().
 */
unsigned int dmring_gap_causes(struct dmring *r);

/* [recv] Report that @count received messages wait in the program's own queue, the oldest for
 * @age_ms. They count in this member's backlog and lag until the next call, or a reconnect.
 */
int dmring_buffered_set(struct dmring *r, uint32_t count, uint64_t age_ms);

/* [any] Return a number that rises whenever a connection may have lost one-way requests. Unlike the
 * error of a flush, no other task can take it away. Returns 0 for a handle of dmring_attach().
 */
uint64_t dmring_one_way_losses(struct dmring *r);

/* [send] Wait until the ring has taken the one-way requests so far. Returns 0 or -ETIMEDOUT. */
int dmring_one_way_wait(struct dmring *r, int timeout_ms);

/* [any] Return 0 if that number is still @losses, or else -ECONNRESET. Pass this error to the
 * program, because closing does not report it again.
 */
int dmring_one_way_check(struct dmring *r, uint64_t losses);

/* [any] Wait as dmring_linger() does, but report nothing, so that a binding can wait in steps.
 * Returns 1 if the wait must go on. After 0, dmring_linger() has its result at once.
 */
int dmring_linger_poll(struct dmring *r, int timeout_ms);

/* [any] Return 1 if the program holds a request to the withdrawn service that had @number, or can
 * still read one; else 0. Returns 0 for a handle of dmring_attach().
 */
int dmring_has_request(struct dmring *r, __u32 number);

/* [any] For libraries on top of libdmring: set or clear this thread's error message. dmring_fail()
 * returns @err, and truncates the message to 255 bytes. No argument may point into dmring_why().
 */
int dmring_fail(int err, const char *fmt, ...) __attribute((cold, format(printf, 2, 3)));
void dmring_why_clear(void);

/**
 * struct dmring_group - where a member sees how far its host has got; valid until it detaches
 * @page: the group page, for any thread
 * @position: [recv] the index position after the last record that the member has received
 * @boottime_offset: add this to the page's times to get those of this process (ns)
 */
struct dmring_group {
	const struct dmring_group_page *page;
	const __u64 *position;
	__s64 boottime_offset;
};

/* [any] Fill in *@group. It is all zero for a connection and in process scope. With a module or
 * daemon of release 1.4, it has only the offset.
 */
void dmring_group_get(struct dmring *r, struct dmring_group *group);

/* [send] As dmring_send(), with DMRING_REC_WATERMARK. The member must have a dmring_group.page, and
 * the message must fit into its input space.
 */
int dmring_send_watermark(struct dmring *r, const void *data, size_t len);

/* ---- for tools ---- */

/* [any] Return the socket of the dmring-host that this process uses, or NULL if it uses the kernel
 * module. That is $DMRING_HOST, except in a setuid program. The string belongs to the environment.
 */
const char *dmring_host(void);

/* [any] Return 1 if the daemon at @host, a result of dmring_host(), exists but does not answer;
 * else 0. For a stopped process, that takes 10 ms, or 0.5 s from another PID namespace. A daemon
 * that is only busy gets 5 s.
 */
int dmring_host_stopped(const char *host);

/* [any] Return a new socket for the netlink family of <linux/dmring_netlink.h>, or a negative
 * errno. It leads to dmring_host() if there is one. Use send(2) and recv(2), and close it.
 */
int dmring_netlink_open(void);

/* [any] The same, but after @timeout_ms, fail with -ETIMEDOUT if dmring_host_stopped(). */
int dmring_netlink_open_timeout(int timeout_ms);

/* ---- for privilege separation ---- */

/**
 * struct dmring_delegate - the library's privileged steps, for a program with privilege separation
 * @attach: has a privileged process call dmring_delegate_attach() on @fd; returns its result
 * @open_conf: unused, and may be NULL; release 1.4 has called it
 *
 * @attach may be called from any thread, including a table's thread.
 */
struct dmring_delegate {
	int (*attach)(int fd, struct dmring_ioc_attach *args);
	int (*open_conf)(void);
};

/* Use @delegate in this process from now on; NULL restores the default. @delegate must stay valid.
 * No other thread may use the library during this call, and no table may be open.
 */
void dmring_delegate_set(const struct dmring_delegate *delegate);

/* [any] Return the delegate of this process, or NULL. */
const struct dmring_delegate *dmring_delegate_get(void);

/* [any] Attach @fd, which may come from an untrusted process, with the caller's credentials. The
 * member belongs to the caller, or with @for_opener to that process. Returns 0, -EBADF if @fd is
 * not from dmring_delegate.attach, or an error of DMRING_IOC_ATTACH. It does not close @fd.
 */
int dmring_delegate_attach(int fd, struct dmring_ioc_attach *args, int for_opener);

#ifdef __cplusplus
}
#endif

#endif /* DMRING_PRIVATE_H */
