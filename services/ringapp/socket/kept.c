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

struct kept {
	int fd;
	bool is_used;		/* by the current worker */
	bool is_wanted;		/* by the options that are being applied */
	bool overlaps;		/* it has SO_REUSEPORT only until kept_settle() */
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

static void set_reuse_port(const struct kept *k, int on)
{
	if (setsockopt(k->fd, SOL_SOCKET, SO_REUSEPORT, &on, sizeof(on)))
		log_err("cannot set SO_REUSEPORT on a listening socket: %m");
}

static bool reuses_port(const struct kept *k)
{
	socklen_t len = sizeof(int);
	int on;

	return !getsockopt(k->fd, SOL_SOCKET, SO_REUSEPORT, &on, &len) && on;
}

static bool has_port_of(const struct kept *k, const struct endpoint *at)
{
	struct addr bound = { .len = sizeof(bound.v6) };

	return at->addr.len && !getsockname(k->fd, &bound.any, &bound.len) &&
	       bound.any.sa_family != AF_UNIX && addr_port(&bound) == addr_port(&at->addr);
}

static bool is_forwarded(const struct kept *k)
{
	unsigned int i;

	for (i = 0; i < ringapp_opts.forward_count; i++)
		if (is_bound_to(k->fd, &ringapp_opts.forwards[i].at))
			return true;
	return false;
}

/*
 * A wildcard address conflicts with every other address on its port. A socket that is about to be
 * given up must stay open until its successor listens, so both share the port for that time.
 * Returns true if @at has such a predecessor.
 */
static bool overlap_predecessors(const struct endpoint *at)
{
	bool found = false;
	struct kept *k;

	for (k = all; k < end; k++) {
		if (k->is_wanted || !has_port_of(k, at) || is_forwarded(k))
			continue;

		k->overlaps |= !reuses_port(k);
		set_reuse_port(k, true);
		found = true;
	}
	return found;
}

static int add_socket(const struct endpoint *at, bool exclusive)
{
	bool overlaps = overlap_predecessors(at);
	int fd = bind_endpoint(at, exclusive && !overlaps);

	if (fd < 0)
		return STATUS_FAILED;

	*end++ = (struct kept){ .fd = fd, .is_wanted = true, .overlaps = exclusive && overlaps };
	return STATUS_OK;
}

static int want(const struct endpoint *at, bool exclusive)
{
	struct kept *k;

	if (!at->name || bind_is_ephemeral(at))
		return STATUS_OK;
	/* The file of a Unix socket may be gone, as in systemd's private /tmp after a restart. */
	if (!at->addr.len && find(at) && access(at->name, F_OK))
		close(kept_take(at));

	k = find(at);
	if (!k)
		return add_socket(at, exclusive);
	if (k->is_wanted)
		return log_err("cannot listen on %s: it is given twice", at->name);

	k->is_wanted = true;
	return STATUS_OK;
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
		if (k->overlaps)
			set_reuse_port(k, false);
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
