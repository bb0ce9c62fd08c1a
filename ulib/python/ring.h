/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The ring helpers of the Python package; part of dmring._lib
 *
 * A call from Python costs more than most functions of the library. With these, a message needs
 * one call. See also native/native.h.
 */
#ifndef DMRING_PYTHON_RING_H
#define DMRING_PYTHON_RING_H

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include <dmring_mux_inbox.h>

/* The process that has called ring_fail_at_exit(). Its children inherit the handler. */
static pid_t failed_process;

static void exit_with_failure(void)
{
	if (getpid() != failed_process)
		return;

	fflush(NULL);
	_exit(EXIT_FAILURE);
}

/* Python's own exit handlers cannot change the exit status. This one runs after them. */
static int ring_fail_at_exit(void)
{
	if (__atomic_exchange_n(&failed_process, getpid(), __ATOMIC_RELAXED))
		return 0;
	return atexit(exit_with_failure) ? -ENOMEM : 0;
}

/* A number that changes when the connection is lost, and when it is back */
static int64_t ring_epoch(struct dmring *r)
{
	return dmring_reason(r) ? -1 : (int64_t)dmring_reconnects(r);
}

/* Send a pipelined job without waiting. Returns -errno, or ring_epoch(). */
static int64_t ring_post_job(struct dmring *r, const char *service, const char *data, size_t len,
			     unsigned int flags, const char *headers)
{
	int ret = dmring_call_queue_with(r, service, data, len, 0, flags, -1, headers);

	return ret ?: (int64_t)dmring_reconnects(r);
}

#endif /* DMRING_PYTHON_RING_H */
