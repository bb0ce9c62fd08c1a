// SPDX-License-Identifier: GPL-2.0-or-later
/* Messages on stderr */
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "log.h"
#include "utf8.h"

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

int log_ring(const char *ring, const char *fmt, ...)
{
	int saved_errno = errno;
	va_list args;
	char *line;

	va_start(args, fmt);
	line = format_line(ring, fmt, args);
	va_end(args);
	errno = saved_errno;
	if (!line || !log_hook || log_hook(line)) {
		/* Keeps results and messages in order where both go to one terminal or file. */
		fflush(stdout);
		if (line)
			fprintf(stderr, "%s\n", line);
		else
			fprintf(stderr, "%s: out of memory\n", program_invocation_short_name);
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
