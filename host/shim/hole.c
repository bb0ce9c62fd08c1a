// SPDX-License-Identifier: GPL-2.0-only
/*
 * Holes in the memfds of areas.
 *
 * fallocate(2) takes the file's lock. A client holds that lock during a write(2), for as long as
 * its buffer takes to fault in. So a short-lived thread makes the call, and only one task waits.
 */
#include <fcntl.h>

#include "common/util/thread.h"
#include "memory.h"

#define POLL_MAX_MS	1000

struct hole {
	int fd;
	off_t offset;
	off_t bytes;
	int err;
};

static void *punch(void *arg)
{
	struct hole *h = arg;

	if (fallocate(h->fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, h->offset, h->bytes))
		h->err = -errno;
	return NULL;
}

int hole_punch(int fd, size_t offset, size_t bytes)
{
	/* The area may be freed while this task sleeps, and the number of its memfd reused. */
	struct hole h = { fcntl(fd, F_DUPFD_CLOEXEC, 0), offset, bytes };
	pthread_t thread;
	int err;

	if (h.fd < 0)
		return -errno;

	err = thread_start(&thread, punch, &h);
	for (int ms = 1; !err && pthread_tryjoin_np(thread, NULL); ms = min(ms + 1, POLL_MAX_MS))
		schedule_timeout_killable(ms);

	close(h.fd);
	return err ?: h.err;
}
