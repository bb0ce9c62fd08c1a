// SPDX-License-Identifier: GPL-2.0-or-later
/* Messages on stderr */
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "log.h"
#include "outbox.h"
#include "utf8.h"

#define QUEUE_SIZE	(256 << 10)	/* bytes */
#define NOTE_SIZE	128

/*
 * The queue of a daemon
 */

static bool report_loss(unsigned long lines)
{
	char note[NOTE_SIZE];

	snprintf(note, sizeof(note), "%.32s: dropped %lu log lines: stderr did not accept them\n",
		 program_invocation_short_name, lines);
	return outbox_write_all(STDERR_FILENO, note, strlen(note));
}

static struct outbox outbox = {
	.fd = STDERR_FILENO, .limit = QUEUE_SIZE,
	.write = outbox_write_all, .report_loss = report_loss,
};

void log_start_outbox(struct outbox *o)
{
	static bool logged;
	int err = outbox_start(o);

	if (!err || logged)
		return;

	logged = true;
	log_err("cannot start a thread: %s; a slow log will block this process", strerror(-err));
}

void log_queue_start(void)
{
	log_start_outbox(&outbox);
}

void log_queue_hold(void)
{
	outbox_open(&outbox);
}

void log_queue_close(void)
{
	outbox_close(&outbox);
}

bool log_is_queued(void)
{
	return outbox_is_open(&outbox);
}

/*
 * Messages
 */

static bool (*log_hook)(const char *line);

void log_set_hook(bool (*hook)(const char *line))
{
	log_hook = hook;
}

/* Returns the line for free(), without a line feed, or NULL if there is no memory. */
static char *format_line(const char *ring, const char *fmt, va_list args)
{
	char *text, *line;
	int len;

	if (vasprintf(&text, fmt, args) < 0)
		return NULL;
	len = asprintf(&line, "%s: %s%s%s", program_invocation_short_name, ring ?: "",
		       ring ? ": " : "", text);
	free(text);
	return len < 0 ? NULL : make_printable(line);
}

/* May overwrite the terminator of @line. */
static void put_line(char *line)
{
	size_t len = strlen(line);

	if (log_is_queued()) {
		line[len] = '\n';
		outbox_put(&outbox, line, len + 1);
		return;
	}

	/* Keeps results and messages in order where both go to one terminal or file. */
	fflush(stdout);
	fprintf(stderr, "%s\n", line);
}

int log_ring(const char *ring, const char *fmt, ...)
{
	int saved_errno = errno;
	va_list args;
	char *line, note[NOTE_SIZE];

	va_start(args, fmt);
	line = format_line(ring, fmt, args);
	va_end(args);
	errno = saved_errno;

	if (!line) {
		snprintf(note, sizeof(note), "%s: out of memory", program_invocation_short_name);
		put_line(note);
	} else if (!log_hook || log_hook(line)) {
		put_line(line);
	}

	free(line);
	errno = saved_errno;
	return STATUS_FAILED;
}

/*
 * Error messages in a buffer
 */

int errmsg_set(char *why, int error, const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	vsnprintf(why, ERRMSG_SIZE, fmt, args);
	va_end(args);
	return error;
}
