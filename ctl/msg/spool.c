// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The output buffer of "ringctl recv"
 *
 * A pipe accepts data a page at a time, and its reader may need many seconds for the lines of one
 * page. The ring evicts a member that takes no message for a second. So while stdout is full but
 * its reader is working, the command takes a few more messages into this buffer.
 */
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/util/nanoseconds.h"
#include "common/util/signals.h"
#include "common/util/stdout.h"
#include "msg.h"

#define TRICKLE_MS	250			/* between messages while stdout is full */
#define PATIENCE_NS	(5 * NS_PER_S)	/* the reader may have a buffer of its own */

void spool_add(struct spool *s, const void *data, size_t len)
{
	if (s->start >= s->len || s->start + s->len + len > SPOOL_SIZE) {
		memmove(s->data, s->data + s->start, s->len);
		s->start = 0;
	}

	memcpy(s->data + s->start + s->len, data, len);
	s->len += len;
}

static void write_out(struct spool *s, size_t len)
{
	fwrite(s->data + s->start, 1, len, stdout);
	s->start += len;
	s->len -= len;
	s->written += len;
	fflush(stdout);
}

int spool_flush(struct spool *s)
{
	write_out(s, s->len);
	return output_flush();
}

/* Has the reader of stdout taken any bytes lately? A large backlog leaves no room for patience. */
static bool is_reader_working(struct spool *s)
{
	int unread = 0;

	ioctl(STDOUT_FILENO, FIONREAD, &unread);
	if (s->written - unread <= s->consumed)
		return s->len < SPOOL_AHEAD / 2 && stop_ms_left(s->patient_until);

	s->consumed = s->written - unread;
	s->patient_until = stop_deadline(PATIENCE_NS);
	return true;
}

bool spool_write(struct spool *s, size_t keep)
{
	struct pollfd at[STOP_FDS + 1] = { [STOP_FDS] = { STDOUT_FILENO, POLLOUT, 0 } };
	__s64 due = 0;

	while (s->len > keep) {
		if (!due || !stop_ms_left(due))
			due = stop_deadline(TRICKLE_MS * NS_PER_MS);

		if (stop_poll_all(at, STOP_FDS + 1, stop_ms_left(due)))
			spool_flush(s);
		else if (at[STOP_FDS].revents)
			write_out(s, MIN(s->len, PIPE_BUF));

		if (!stop_ms_left(due) && s->len < SPOOL_AHEAD && is_reader_working(s))
			break;
	}
	return s->len <= keep;
}
