// SPDX-License-Identifier: GPL-2.0-or-later
/* Spools: parts of HTTP bodies that wait in unnamed temporary files */
#include <fcntl.h>
#include <unistd.h>

#include "options/options.h"
#include "spool.h"

#define LOG_PAUSE_S	60

static __u64 total;	/* the size of all files */

static const char *directory(void)
{
	return g_getenv("TMPDIR") ?: "/var/tmp";
}

static bool refuse(const char *reason)
{
	static double quiet_until;

	if (now() >= quiet_until) {
		quiet_until = now() + LOG_PAUSE_S;
		log_err("cannot buffer a body in %s: %s; slow clients now delay the application",
			directory(), reason);
	}
	return false;
}

/* The next write starts at the old end again, so a partial one does no harm. */
static bool append(struct spool *s, const GString *data)
{
	ssize_t n = pwrite(s->fd, data->str, data->len, s->end);

	if (n != (ssize_t)data->len)
		return refuse(g_strerror(n < 0 ? errno : ENOSPC));
	s->end += n;
	total += n;
	return true;
}

bool spool_add(struct spool *s, const GString *data)
{
	if (s->end + data->len > ringapp_opts.buffer)
		return false;
	if (total + data->len > ringapp_opts.buffer_total)
		return refuse("the limit \"buffer-total\" is reached");
	if (!s->end)
		s->fd = open(directory(), O_TMPFILE | O_EXCL | O_RDWR | O_CLOEXEC, 0600);
	if (s->fd < 0)
		return refuse(g_strerror(errno));
	if (append(s, data))
		return true;
	if (!s->end)
		close(s->fd);
	return false;
}

size_t spool_peek(const struct spool *s, char *buf, size_t size)
{
	ssize_t n = pread(s->fd, buf, MIN(size, spool_len(s)), s->start);

	if (n <= 0)
		log_err("cannot read a buffered body in %s: %s", directory(),
			g_strerror(n ? errno : EIO));
	return MAX(n, 0);
}

void spool_drop(struct spool *s, __u64 len)
{
	s->start += len;
	if (s->start < s->end || !s->end)
		return;
	close(s->fd);
	total -= s->end;
	*s = (struct spool){};
}
