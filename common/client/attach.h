/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Attaching to a ring, waiting and error reporting for command-line clients
 */
#ifndef COMMON_CLIENT_ATTACH_H
#define COMMON_CLIENT_ATTACH_H

#include <errno.h>
#include <stdbool.h>
#include <stddef.h>

#include <linux/types.h>

struct dmring;
struct dmring_opts;

#define CLIENT_IN_SIZE	(256U << 10)	/* input space for messages; larger ones need a wait each */
#define CLIENT_SLICE_MS	250	/* longest wait in the kernel between checks for signals */

/* Whether an error of dmring_attach() means that the ring or the module is not there */
static inline bool client_ring_is_missing(int err)
{
	return err == -ENOENT || err == -ENXIO;
}

/*
 * Attaches to the ring @name. Senders, callers and servers pass DMRING_SEND_ONLY to get no
 * broadcasts; events, requests and replies still arrive. Waits for a missing ring until @deadline,
 * unless that is negative. Returns an enum exit_status.
 */
int client_attach_until(struct dmring **r, const char *name, __u32 flags, __s64 deadline);

static inline int client_attach(struct dmring **r, const char *name, __u32 flags)
{
	return client_attach_until(r, name, flags, -1);
}

/*
 * Like client_attach_until(), for a connection. @max_requests is as in struct dmring_opts.
 * dmring_fd() cannot fail afterwards.
 */
int client_connect(struct dmring **r, const char *name, __u32 flags, size_t max_requests,
		   __s64 deadline);

/* The same, without dmring_fd(). Its thread would read each reply, and then wake the caller. */
int client_connect_without_fd(struct dmring **r, const char *name, __u32 flags,
			      size_t max_requests, __s64 deadline);

/* dmring_attach() within the deadline of the command. Returns 0 or -errno. */
int client_attach_once(struct dmring **r, const char *name, const struct dmring_opts *opts);

/* dmring_connect() that waits only for a slow daemon, not for a missing ring. 0 or -errno. */
int client_connect_once(struct dmring **r, const char *name, const struct dmring_opts *opts);

/* Logs that @what failed with @ret. Returns STATUS_FAILED. */
int client_failed(struct dmring *r, const char *what, int ret);

/* Logs an error that dmring_why() explains, such as an invalid name. Returns STATUS_FAILED. */
int client_rejected(const char *what, int ret);

/* Waits briefly for @len bytes of input space. Returns 0 to retry, or a negative errno. */
int client_wait_space(struct dmring *r, size_t len);

/* Waits up to @ms for something to read. Returns as stop_poll(), or -ETIMEDOUT if @ms is 0. */
int client_wait_read(struct dmring *r, int ms);

/**
 * struct outcome - result of a failed request
 * @unit: what @number counts, "line" or "request"
 * @number: identifies the request to the user
 * @service: the addressed service
 * @error: errno
 * @flags: DMRING_REPLY_*
 * @why: the server's error message
 * @len: length of @why, 0 for none
 * @code: that of the server's error; NULL or empty for none
 */
struct outcome {
	const char *unit;
	__u64 number;
	const char *service;
	int error;
	__u32 flags;
	const char *why;
	size_t len;
	const char *code;
};

/* Logs a failed request. Returns STATUS_FAILED. */
int client_log_outcome(const struct outcome *o);

/*
 * stall-notice.c: A notice on stderr that explains why a command has been waiting for a ring for 2
 * seconds
 */

/* Sets the ring that this command waits for. The string must remain valid. */
void stall_notice_begin(const char *ring);

/* Records progress: the next wait restarts the delay. */
void stall_notice_reset(void);

/* Limits the timeout @ms to the time until the notice is due. */
int stall_notice_ms(int ms);

/*
 * Call after each wait: prints the notice once if it is due. @sending means that a wait for buffer
 * space has just timed out, which is worth a notice even if the ring is healthy.
 */
void stall_notice_check(bool sending);

/* Prints the notice without delay, after a failure that the ring's state may explain. */
void stall_notice_now(void);

#endif /* COMMON_CLIENT_ATTACH_H */
