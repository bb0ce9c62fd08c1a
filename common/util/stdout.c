// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Checked output to stdout
 *
 * stdio forgets why a write has failed, and drops its buffer. So stdout is replaced by a stream
 * that keeps the first error, and that blocks only where a signal can interrupt it.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "log.h"
#include "stdout.h"
#include "signals.h"

#define GRACE_MS	2000	/* for a slow reader, after a signal */

static int write_errno;	/* errno of the first write that failed */
static bool logged;	/* that error has been logged */

/*
 * A closed standard descriptor would be reused by open(), and then read or written by mistake. Its
 * replacement is opened in the wrong direction, so that using it still fails.
 */
static int reopen_closed_fds(void)
{
	static const int flags[] = { O_WRONLY, O_RDONLY, O_RDWR };
	int fd;

	for (fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
		if (fcntl(fd, F_GETFD) < 0 && open("/dev/null", flags[fd]) != fd)
			return log_err("cannot open /dev/null for closed descriptor %d: %m", fd);
	return STATUS_OK;
}

/* Waits until PIPE_BUF bytes can be written without blocking. Otherwise sets errno. */
static bool wait_writable(void)
{
	struct pollfd at[STOP_FDS + 1] = { 0 };
	struct pollfd *out = &at[STOP_FDS];

	*out = (struct pollfd){ .fd = STDOUT_FILENO, .events = POLLOUT };
	if (stop_poll_all(at, STOP_FDS + 1, INT_MAX) && !out->revents)
		poll(out, 1, GRACE_MS);
	errno = EINTR;
	return out->revents;
}

static ssize_t write_some(const char *data, size_t size)
{
	ssize_t n;

	if (!wait_writable())
		return -1;
	n = write(STDOUT_FILENO, data, size < PIPE_BUF ? size : PIPE_BUF);
	return n < 0 && (errno == EAGAIN || errno == EINTR) ? 0 : n;
}

static ssize_t write_all(void *unused, const char *data, size_t size)
{
	size_t done = 0;
	ssize_t n;

	(void)unused;
	while (!write_errno && done < size) {
		n = write_some(data + done, size - done);
		if (n < 0)
			write_errno = errno;
		else
			done += n;
	}
	return done;
}

int output_open(void)
{
	const cookie_io_functions_t functions = { .write = write_all };
	FILE *stream;

	if (reopen_closed_fds())
		return STATUS_FAILED;
	stream = fopencookie(NULL, "w", functions);
	if (!stream)
		return log_err("cannot set up stdout: out of memory");
	stdout = stream;
	return STATUS_OK;
}

int output_flush(void)
{
	fflush(stdout);
	return write_errno;
}

bool output_closed(void)
{
	return write_errno || stop_reader_gone();
}

/* A user who types "| head" needs no message. */
static void log_write_error(void)
{
	if (write_errno != EPIPE)
		log_err("cannot write the output: %s", strerror(write_errno));
	else if (!isatty(STDERR_FILENO))
		log_err("cannot write the output: " OUTPUT_READER_GONE);
}

int output_commit(void)
{
	output_flush();
	if (!write_errno || (write_errno == EPIPE && stop_follows_reader()))
		return STATUS_OK;

	if (!logged)
		log_write_error();
	logged = true;
	return STATUS_FAILED;
}

/* Some file systems report a full disk only in close(). */
int output_close(int status)
{
	int flushed;

	output_flush();
	if (close(STDOUT_FILENO) && !write_errno)
		write_errno = errno;
	flushed = output_commit();
	return status ? status : flushed;
}
