// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The listening sockets that the master process keeps. Its workers inherit them, so a port stays
 * open while one worker replaces another. During a restart, systemd stores them.
 */
#include <fcntl.h>
#include <stdlib.h>
#include <sys/un.h>
#include <unistd.h>

#include "listen.h"

#define FIRST_INHERITED	3	/* see sd_listen_fds(3) */
#define STORE_NAME	"listener"

/* @is_used: by the current worker. @is_wanted: by the options that are being applied */
struct kept {
	int fd;
	bool is_used;
	bool is_wanted;
};

static struct kept all[2 * (FORWARDS_MAX + 2)];
static struct kept *end = all;

union name {
	struct sockaddr any;
	struct sockaddr_un local;
	char text[sizeof(struct sockaddr_un) + 1];
};

/* Returns the length of the socket's address, or 0. */
static socklen_t get_name(int fd, union name *name)
{
	socklen_t len = sizeof(name->local);

	memset(name, 0, sizeof(*name));
	return getsockname(fd, &name->any, &len) ? 0 : len;
}

static bool is_bound_to(int fd, const struct endpoint *at)
{
	union name name;
	socklen_t len = get_name(fd, &name);

	if (at->addr.len)
		return len == at->addr.len && !memcmp(&name, &at->addr.any, len);
	return name.any.sa_family == AF_UNIX && !strcmp(name.local.sun_path, at->name);
}

static struct kept *find(const struct endpoint *at)
{
	struct kept *k;

	for (k = end; k > all; k--)
		if (is_bound_to(k[-1].fd, at))
			return k - 1;
	return NULL;
}

int kept_inherit(void)
{
	const char *pid = getenv("LISTEN_PID"), *count = getenv("LISTEN_FDS");
	int fd, n = pid && count && atoi(pid) == getpid() ? atoi(count) : 0;

	for (fd = FIRST_INHERITED; fd < FIRST_INHERITED + MIN(n, FORWARDS_MAX + 2); fd++)
		if (!fcntl(fd, F_SETFD, FD_CLOEXEC))
			*end++ = (struct kept){ .fd = fd };
	/* Otherwise a port would stay open after a reload has given it up. */
	sd_notify_send("FDSTOREREMOVE=1\nFDNAME=" STORE_NAME);
	return fd - 1;
}

static int want(const struct endpoint *at, bool exclusive)
{
	struct kept *k;
	int fd;

	if (!at->name || bind_is_ephemeral(at))
		return STATUS_OK;
	/* The file of a Unix socket may be gone, as in systemd's private /tmp after a restart. */
	if (!at->addr.len && find(at) && access(at->name, F_OK))
		close(kept_take(at));
	k = find(at);
	if (k && k->is_wanted)
		return log_err("cannot listen on %s: it is given twice", at->name);
	fd = k ? k->fd : bind_endpoint(at, exclusive);
	if (k)
		k->is_wanted = true;
	else if (fd >= 0)
		*end++ = (struct kept){ .fd = fd, .is_wanted = true };
	return fd < 0 ? STATUS_FAILED : STATUS_OK;
}

int kept_want_all(void)
{
	int status = want(&ringapp_opts.http, false) ?: want(&ringapp_opts.redis, false);
	unsigned int i;

	for (i = 0; i < ringapp_opts.forward_count && !status; i++)
		status = want(&ringapp_opts.forwards[i].at, true);
	return status;
}

static void drop(const struct kept *k)
{
	union name name;

	if (get_name(k->fd, &name) && name.any.sa_family == AF_UNIX)
		unlink(name.local.sun_path);
	close(k->fd);
}

void kept_settle(bool applied)
{
	struct kept *k, *to = all;

	for (k = all; k < end; k++) {
		if (applied ? k->is_wanted : k->is_used)
			*to++ = (struct kept){ .fd = k->fd, .is_used = true };
		else
			drop(k);
	}
	end = to;
}

void kept_release(bool to_systemd)
{
	for (; end > all; end--) {
		if (to_systemd)
			sd_notify_store(end[-1].fd, STORE_NAME);
		else
			drop(end - 1);
	}
}

int kept_take(const struct endpoint *at)
{
	struct kept *k = find(at);
	int fd = k ? k->fd : -1;

	if (k)
		*k = *--end;
	return fd;
}

void kept_close_rest(void)
{
	while (end > all)
		close((--end)->fd);
}
