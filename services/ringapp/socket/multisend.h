/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sending on many sockets in parallel */
#ifndef RINGAPP_SOCKET_MULTISEND_H
#define RINGAPP_SOCKET_MULTISEND_H

#include <stddef.h>

struct send_job {
	int fd;			/* a non-blocking socket */
	const char *data;
	size_t len;
	size_t sent;		/* this and @error are the result */
	int error;		/* errno, or 0 */
};

/*
 * Calls send(2) once for each job, and returns when all have their result. The jobs run in any
 * order, so no two may share a socket. Only the thread of the event loop may call it.
 */
void multisend_run(struct send_job *jobs, unsigned int count);

#endif /* RINGAPP_SOCKET_MULTISEND_H */
