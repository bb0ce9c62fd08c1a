// SPDX-License-Identifier: GPL-2.0-or-later
/* Spools: parts of HTTP bodies that wait in unnamed temporary files */
#include <fcntl.h>
#include <stdlib.h>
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

/* O_TMPFILE would fail in many containers, because the overlayfs of Linux 6.1 rejects it. */
static int create_file(void)
{
	g_autofree char *path = g_strconcat(directory(), "/ringapp-XXXXXX", NULL);
	int fd = mkostemp(path, O_CLOEXEC);

	if (fd >= 0 && unlink(path))
		log_err("cannot delete %s: %m", path);
	return fd;
}

/* Copies between @buf and the position @at, which may wrap around the end of the file. */
static bool transfer(const struct spool *s, __u64 at, char *buf, size_t len, bool writes)
{
	ssize_t n;

	for (; len; at += n, buf += n, len -= n) {
		n = MIN(len, s->size - at % s->size);
		errno = EIO;
		n = writes ? pwrite(s->fd, buf, n, at % s->size) :
			     pread(s->fd, buf, n, at % s->size);
		if (n <= 0)
			return false;
	}
	return true;
}

/* A failed write does no harm, because the next one starts at the old end again. */
static bool append(struct spool *s, const GString *data, size_t growth)
{
	struct spool next = { s->fd, s->start, s->end + data->len, s->size + growth };

	if (!transfer(&next, s->end, data->str, data->len, true))
		return refuse(g_strerror(errno));
	*s = next;
	total += growth;
	return true;
}

static bool grow(struct spool *s, const GString *data)
{
	if (s->end > s->size || s->size + data->len > ringapp_opts.buffer)
		return false;
	if (total + data->len > ringapp_opts.buffer_total)
		return refuse("the limit \"buffer-total\" is reached");
	if (!s->size)
		s->fd = create_file();
	if (s->fd < 0)
		return refuse(g_strerror(errno));
	if (append(s, data, data->len))
		return true;
	if (!s->size)
		close(s->fd);
	return false;
}

/* A file that cannot grow reuses the space that was read. So its source never waits for long. */
bool spool_add(struct spool *s, const GString *data)
{
	return grow(s, data) || (spool_len(s) + data->len <= s->size && append(s, data, 0));
}

size_t spool_peek(const struct spool *s, char *buf, size_t size)
{
	size = MIN(size, spool_len(s));
	if (transfer(s, s->start, buf, size, false))
		return size;
	log_err("cannot read a buffered body in %s: %m", directory());
	return 0;
}

void spool_drop(struct spool *s, __u64 len)
{
	s->start += len;
	if (s->start < s->end || !s->end)
		return;
	close(s->fd);
	total -= s->size;
	*s = (struct spool){};
}
