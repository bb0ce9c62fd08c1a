// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The output buffer of "ringctl recv"
 *
 * A slow reader of stdout first fills the backlog, and costs the ring nothing until that is full.
 *
 * A pipe accepts data a page at a time, and its reader may need many seconds for the lines of one
 * page. The ring evicts a member that takes no message for a second. So while the backlog is full
 * but that reader is working, the command takes a few more messages.
 */
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "common/util/log.h"
#include "common/util/nanoseconds.h"
#include "common/util/signals.h"
#include "common/util/stdout.h"
#include "msg.h"

#define TRICKLE_MS	250			/* between messages while stdout is full */
#define STOP_NS		NS_PER_S	/* the backlog may delay an exit for so long */
#define PATIENCE_NS	(5 * NS_PER_S)	/* the reader may have a buffer of its own */

char *spool_reserve(struct spool *s, size_t len)
{
	if (s->start >= s->len || s->start + s->len + len > SPOOL_SIZE) {
		memmove(s->data, s->data + s->start, s->len);
		s->start = 0;
	}
	return s->data + s->start + s->len;
}

void spool_add(struct spool *s, const void *data, size_t len)
{
	memcpy(spool_reserve(s, len), data, len);
	s->len += len;
}

static void remove_written(struct spool *s, size_t len)
{
	s->start += len;
	s->len -= len;
	s->written += len;
	unprinted_remove(&s->unprinted, s->written);
}

static void write_ready(struct spool *s)
{
	remove_written(s, output_write_ready(s->data + s->start, s->len));
}

/* The command is stopped. Write for a moment, and then only to the end of a line. */
static void write_last(struct spool *s)
{
	struct pollfd out = { STDOUT_FILENO, POLLOUT, 0 };
	__s64 end = stop_deadline(STOP_NS);
	const char *from, *newline;
	size_t len;

	while (s->len && stop_ms_left(end) && poll(&out, 1, stop_ms_left(end)) > 0)
		write_ready(s);

	from = s->data + s->start;
	newline = memchr(from, '\n', s->len);
	len = newline ? (size_t)(newline + 1 - from) : s->len;
	fwrite(from, 1, len, stdout);
	remove_written(s, len);

	if (!output_flush() && s->len && !stop_reader_gone()) {
		log_err("%zu bytes of received messages were not printed", s->len);
		s->is_cut = true;
	}
	s->len = 0;
}

/* Wait up to @ms, and write what stdout takes at once. Returns true if only that has happened. */
static bool write_some(struct spool *s, int ring_fd, int ms)
{
	struct pollfd at[STOP_FDS + 2] = {
		[STOP_FDS] = { STDOUT_FILENO, POLLOUT, 0 }, { ring_fd, POLLIN, 0 },
	};

	unprinted_add(&s->unprinted, s->written + s->len, s->count);
	s->is_stopped = stop_poll_all(at, STOP_FDS + 2, 0);
	if (!s->is_stopped && !at[STOP_FDS].revents) {
		unprinted_show(&s->unprinted);
		if (ms)
			s->is_stopped = stop_poll_all(at, STOP_FDS + 2, ms);
	}

	if (s->is_stopped)
		write_last(s);
	else if (at[STOP_FDS].revents)
		write_ready(s);

	return at[STOP_FDS].revents && !at[STOP_FDS + 1].revents;
}

int spool_flush(struct spool *s)
{
	while (s->len)
		write_some(s, -1, INT_MAX);
	return output_flush();
}

/* Has the reader of stdout taken any bytes lately? A large backlog leaves no room for patience. */
static bool is_reader_working(struct spool *s)
{
	int unread = 0;

	ioctl(STDOUT_FILENO, FIONREAD, &unread);
	if (s->written - unread <= s->consumed)
		return s->len < s->backlog + SPOOL_AHEAD / 2 && stop_ms_left(s->patient_until);

	s->consumed = s->written - unread;
	s->patient_until = stop_deadline(PATIENCE_NS);
	return true;
}

/* Returns false when it is time for the next message, although the backlog is full. */
static bool trickle(struct spool *s, __s64 *due)
{
	if (!*due || !stop_ms_left(*due))
		*due = stop_deadline(TRICKLE_MS * NS_PER_MS);

	write_some(s, -1, stop_ms_left(*due));
	return stop_ms_left(*due) || s->len >= s->backlog + SPOOL_AHEAD || !is_reader_working(s);
}

bool spool_write(struct spool *s, size_t keep, int ring_fd)
{
	bool goes_on = true;
	__s64 due = 0;

	while (goes_on && s->len > keep) {
		if (s->len < s->backlog)
			goes_on = write_some(s, ring_fd, ring_fd < 0 ? 0 : INT_MAX);
		else
			goes_on = trickle(s, &due);
	}
	return s->len <= keep;
}
