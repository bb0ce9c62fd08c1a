// SPDX-License-Identifier: GPL-2.0-or-later
/* Moving data from one socket to another without copying it */
#include <fcntl.h>
#include <unistd.h>

#include "wire.h"

#define PIPE_SIZE	(256 << 10)
/* Above PIPE_SIZE, as a pipe's slot can hold several pages. */
#define SPLICE_MAX	(1024 << 10)
#define SPARES		4

static struct spliced *spares[SPARES];
static unsigned int spare_count;

/* F_SETPIPE_SZ fails above the user's quota. The pipe then stays small, which is only slower. */
static struct spliced *get_pipe(void)
{
	struct spliced s = {};

	if (spare_count)
		return spares[--spare_count];
	if (pipe2(s.fds, O_NONBLOCK | O_CLOEXEC))
		return NULL;
	fcntl(s.fds[0], F_SETPIPE_SZ, PIPE_SIZE);
	return g_memdup2(&s, sizeof(s));
}

void splice_free(struct spliced *s)
{
	if (!s->len && spare_count < SPARES) {
		spares[spare_count++] = s;
		return;
	}
	close(s->fds[0]);
	close(s->fds[1]);
	g_free(s);
}

/*
 * At a TCP urgent mark, splice() returns 0 or EAGAIN although data follows. So only recv() can tell
 * the caller that the stream has ended.
 */
struct spliced *splice_from(int fd)
{
	struct spliced *s = get_pipe();
	ssize_t n = s ? splice(fd, NULL, s->fds[1], NULL, SPLICE_MAX, SPLICE_F_NONBLOCK) : 0;
	int err = n < 0 && errno != EAGAIN && errno != EINTR ? errno : 0;

	if (n > 0) {
		s->len = n;
		return s;
	}
	if (s)
		splice_free(s);
	errno = err;
	return NULL;
}

int splice_to(struct spliced *s, int fd)
{
	ssize_t n = splice(s->fds[0], NULL, fd, NULL, s->len, SPLICE_F_NONBLOCK);

	s->len -= MAX(n, 0);
	return n < 0 && errno != EAGAIN ? errno : 0;
}
