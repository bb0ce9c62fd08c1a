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
#include <sys/ioctl.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "log.h"
#include "stdout.h"
#include "signals.h"

#define GRACE_MS	2000	/* for a slow reader, after a signal */
#define FILE_ROOM	(1024 << 10)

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

/* Waits until PIPE_BUF bytes can be written without blocking. A signal may prevent that. */
static bool wait_writable(void)
{
	struct pollfd at[STOP_FDS + 1] = { 0 };
	struct pollfd *out = &at[STOP_FDS];

	*out = (struct pollfd){ .fd = STDOUT_FILENO, .events = POLLOUT };
	if (stop_poll_all(at, STOP_FDS + 1, INT_MAX) && !out->revents)
		poll(out, 1, GRACE_MS);
	return out->revents;
}

/*
 * The most that @unread bytes occupy in a pipe. write(2) fills any two adjacent pages with more
 * than one page of data, but the reader may have emptied most of the first one.
 */
static long pipe_space_of(long unread)
{
	long page = sysconf(_SC_PAGESIZE);

	return unread ? 2 * (unread / page + 1) * page : 0;
}

/* How many bytes stdout takes without blocking, once it is writable */
static size_t find_room(void)
{
	struct stat file;
	int unread, size;

	if (!fstat(STDOUT_FILENO, &file) && S_ISREG(file.st_mode))
		return FILE_ROOM;

	size = fcntl(STDOUT_FILENO, F_GETPIPE_SZ);
	if (size < 0 || ioctl(STDOUT_FILENO, FIONREAD, &unread))
		return PIPE_BUF;
	return MAX(size - pipe_space_of(unread), PIPE_BUF);
}

size_t output_write_ready(const char *data, size_t size)
{
	size_t room = size > PIPE_BUF ? find_room() : size;
	ssize_t n;

	if (write_errno)
		return size;

	n = write(STDOUT_FILENO, data, MIN(size, room));
	if (n >= 0 || errno == EAGAIN || errno == EINTR)
		return MAX(n, 0);

	write_errno = errno;
	return size;
}

static ssize_t write_all(void *unused, const char *data, size_t size)
{
	size_t done = 0;

	(void)unused;
	while (!write_errno && done < size) {
		if (wait_writable())
			done += output_write_ready(data + done, size - done);
		else
			write_errno = EINTR;
	}
	return write_errno ? 0 : done;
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
