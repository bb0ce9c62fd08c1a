// SPDX-License-Identifier: GPL-2.0-only
/* The daemon's listening sockets */
#include <libgen.h>
#include <sys/stat.h>
#include <unistd.h>

#include "listener.h"
#include "shim/text.h"

#define ACCEPT_PAUSE_MS	100

/* Is the socket @name in @directory, or below it? */
static bool is_below(const char *name, const char *directory)
{
	char inner[PATH_MAX], outer[PATH_MAX];
	size_t len;

	if (name[0] == '@' || !realpath(dirname(strdupa(name)), inner) ||
	    !realpath(directory, outer))
		return false;

	len = strcmp(outer, "/") ? strlen(outer) : 0;
	return !strncmp(inner, outer, len) && (!inner[len] || inner[len] == '/');
}

int listener_prepare_directory(const char *app_socket, const char *socket)
{
	const char *directory = dirname(strdupa(app_socket));
	mode_t mask;
	int err;

	if (app_socket[0] == '@')
		return STATUS_OK;

	mask = umask(0);
	err = syscall_result(mkdir(directory, 0755));
	umask(mask);
	if (err && err != -EEXIST)
		return log_err("cannot create directory %s: %s", directory, strerror(-err));

	if (!is_below(socket, directory))
		return STATUS_OK;

	log_err("cannot listen on %s: a container that mounts %s would also reach %s; %s",
		app_socket, directory, socket, "give --app-socket a directory of its own");
	return STATUS_USAGE;
}

static void on_connection(struct event_source *source, u32 events)
{
	struct listener *l = container_of(source, struct listener, source);

	l->has_connection = true;
	wake_up(l->changed);
}

/* Is the file a socket that a killed daemon has left behind? */
static bool is_stale(const struct sockaddr_un *address, socklen_t len)
{
	int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	struct stat file;
	bool stale = fd >= 0 && !lstat(address->sun_path, &file) && S_ISSOCK(file.st_mode) &&
		     connect(fd, (const struct sockaddr *)address, len) && errno == ECONNREFUSED;

	if (fd >= 0)
		close(fd);
	return stale;
}

/* Like /dev/dmring, the socket is open to all users. Each ring's mode says who may attach. */
static int bind_listener(int fd, const struct sockaddr_un *address, socklen_t len)
{
	mode_t mask = umask(0111);
	int err;

	reject_descriptors(fd);	/* accepted sockets inherit this */
	if (is_stale(address, len))
		unlink(address->sun_path);
	err = syscall_result(bind(fd, (const struct sockaddr *)address, len));
	umask(mask);
	return err;
}

int listener_open(struct listener *l, const char *name)
{
	struct sockaddr_un address;
	socklen_t len = dmring_host_address(name, &address);
	int err;

	if (!len)
		return log_err("cannot listen on %s: a socket's name has at most %zu bytes", name,
			       sizeof(address.sun_path) - 1);

	l->source.fn = on_connection;
	l->source.fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	err = l->source.fd < 0 ? -errno : bind_listener(l->source.fd, &address, len);
	err = err ?: syscall_result(listen(l->source.fd, SOMAXCONN));
	err = err ?: event_watch(&l->source, EPOLLIN | EPOLLET);
	if (err == -EADDRINUSE)
		return log_err("cannot listen on %s: %s", name,
			       "another dmring-host is running, or another file has that name");
	if (err)
		return log_err("cannot listen on %s: %s", name, strerror(-err));

	l->name = name;
	return STATUS_OK;
}

void listener_close(struct listener *l)
{
	if (!l->name)
		return;

	if (l->name[0] != '@')
		unlink(l->name);
	event_close(&l->source);
	l->name = NULL;
}

void listener_accept(struct listener *l)
{
	int fd;

	if (!l->has_connection)
		return;

	fd = accept4(l->source.fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
	if (fd >= 0) {
		client_accept(fd, l->admins);
	} else if (errno == EAGAIN) {
		l->has_connection = false;
	} else {
		net_info_ratelimited("cannot accept a connection: %s", strerror(errno));
		schedule_timeout_killable(ACCEPT_PAUSE_MS);
	}

	/* The new connection gets its turn before the next one is accepted. */
	schedule();
}
