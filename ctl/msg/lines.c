// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Line reader for stdin: reads in chunks and passes lines on without copying
 */
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/client/attach.h"
#include "common/util/log.h"
#include "common/util/signals.h"
#include "msg.h"

#define CHUNK		(64U << 10)
#define BUF_SIZE	(DMRING_MSG_MAX + CHUNK)

/* The bytes from @start to @end are unprocessed input. None before @scan is a newline. */
struct reader {
	const struct lines *l;
	void *arg;
	char *buf;
	size_t start, scan, end;
	__u64 number;	/* of the line that begins at @start */
	bool eof;
};

static int emit_line(struct reader *rd, size_t len)
{
	return rd->l->line(rd->arg, rd->buf + rd->start, len, rd->number++);
}

/* Processes all complete lines, and at EOF also an unterminated last line. */
static int emit_lines(struct reader *rd)
{
	char *newline;
	int status;

	while ((newline = memchr(rd->buf + rd->scan, '\n', rd->end - rd->scan))) {
		status = emit_line(rd, newline - rd->buf - rd->start);
		if (status)
			return status;
		rd->start = newline - rd->buf + 1;
		rd->scan = rd->start;
	}
	rd->scan = rd->end;
	if (rd->end - rd->start > DMRING_MSG_MAX || (rd->eof && rd->end > rd->start))
		return emit_line(rd, rd->end - rd->start);
	return STATUS_OK;
}

/*
 * Waits until stdin is readable, and meanwhile serves the caller's descriptor. The exit of stdout's
 * reader ends the input, but only once no input is pending.
 */
static int wait_input(struct reader *rd)
{
	struct pollfd at[STOP_FDS + 2] = {
		[STOP_FDS] = { .fd = STDIN_FILENO, .events = POLLIN },
		[STOP_FDS + 1] = { .fd = rd->l->fd, .events = POLLIN },
	};
	int status = STATUS_OK;

	while (!status && !rd->eof && !at[STOP_FDS].revents) {
		int ms = rd->l->idle_ms ?: INT_MAX;

		if (!rd->l->is_quiet)
			ms = stall_notice_ms(ms);
		if (stop_poll_all(at, STOP_FDS + 2, ms) == -EINTR)
			return log_err("%s was interrupted by a signal and is incomplete",
				       rd->l->what);
		rd->eof = stop_reader_gone() && !at[STOP_FDS].revents;
		if (!rd->l->is_quiet)
			stall_notice_check(false);
		if (at[STOP_FDS + 1].revents || (rd->l->idle_ms && !at[STOP_FDS].revents))
			status = rd->l->idle(rd->arg);
	}
	return status;
}

static int read_chunk(struct reader *rd)
{
	ssize_t n;
	int status;

	memmove(rd->buf, rd->buf + rd->start, rd->end - rd->start);
	rd->end -= rd->start;
	rd->scan = rd->end;
	rd->start = 0;
	status = wait_input(rd);
	if (status || rd->eof)
		return status;
	n = read(STDIN_FILENO, rd->buf + rd->end, BUF_SIZE - rd->end);
	if (n < 0 && errno != EINTR && errno != EAGAIN)
		return log_err("cannot read stdin: %s", strerror(errno));
	rd->eof = !n;
	rd->end += n > 0 ? n : 0;
	return STATUS_OK;
}

int lines_read(const struct lines *l, void *arg)
{
	struct reader rd = { .l = l, .arg = arg, .number = 1 };
	int status = STATUS_OK;

	rd.buf = malloc(BUF_SIZE);
	if (!rd.buf)
		return log_err("cannot read stdin: out of memory");
	while (!status && !rd.eof) {
		status = read_chunk(&rd);
		if (!status)
			status = emit_lines(&rd);
		if (!status)
			status = l->idle(arg);
	}
	free(rd.buf);
	return status;
}
