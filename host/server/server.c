// SPDX-License-Identifier: GPL-2.0-only
/* The daemon's first task: it loads the module, accepts connections, and unloads the module. */
#include <signal.h>
#include <sys/signalfd.h>
#include <sys/stat.h>

#include "connection.h"
#include "server.h"
#include "shim/crypto.h"
#include "shim/module.h"
#include "shim/sock.h"
#include "shim/text.h"
#include "shim/work.h"

#define ACCEPT_PAUSE_MS	100

static struct event_source listener, signals;
static wait_queue_head_t changed;	/* is woken by a connection or a signal */
static bool has_connection, must_stop;

static void on_connection(struct event_source *source, u32 events)
{
	has_connection = true;
	wake_up(&changed);
}

static void on_signal(struct event_source *source, u32 events)
{
	struct signalfd_siginfo info;

	if (read(source->fd, &info, sizeof(info)) != sizeof(info))
		return;
	if (info.ssi_signo == SIGUSR1 || info.ssi_signo == SIGUSR2)
		sockets_set_cut(info.ssi_signo == SIGUSR1);
	else
		must_stop = true;
	wake_up(&changed);
}

static int catch_signals(bool can_be_cut)
{
	sigset_t set;

	sigemptyset(&set);
	sigaddset(&set, SIGTERM);
	sigaddset(&set, SIGINT);
	sigaddset(&set, SIGHUP);
	if (can_be_cut) {
		sigaddset(&set, SIGUSR1);
		sigaddset(&set, SIGUSR2);
	}
	signal(SIGPIPE, SIG_IGN);
	sigprocmask(SIG_BLOCK, &set, NULL);
	signals.fn = on_signal;
	signals.fd = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
	return signals.fd < 0 ? log_err("cannot catch signals: %m") : STATUS_OK;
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
static int bind_listener(const struct sockaddr_un *address, socklen_t len)
{
	mode_t mask = umask(0111);
	int err;

	reject_descriptors(listener.fd);	/* accepted sockets inherit this */
	if (is_stale(address, len))
		unlink(address->sun_path);
	err = syscall_result(bind(listener.fd, (const struct sockaddr *)address, len));
	umask(mask);
	return err;
}

static int open_listener(const char *name)
{
	struct sockaddr_un address;
	socklen_t len = dmring_host_address(name, &address);
	int err;

	if (!len)
		return log_err("cannot listen on %s: a socket's name has at most %zu bytes", name,
			       sizeof(address.sun_path) - 1);
	listener.fn = on_connection;
	listener.fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	err = listener.fd < 0 ? -errno : bind_listener(&address, len);
	err = err ?: syscall_result(listen(listener.fd, SOMAXCONN));
	err = err ?: event_watch(&listener, EPOLLIN | EPOLLET);
	if (err == -EADDRINUSE)
		return log_err("cannot listen on %s: %s", name,
			       "another dmring-host is running, or another file has that name");
	return err ? log_err("cannot listen on %s: %s", name, strerror(-err)) : STATUS_OK;
}

static void accept_one(void)
{
	int fd = accept4(listener.fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);

	if (fd >= 0) {
		client_accept(fd);
	} else if (errno == EAGAIN) {
		has_connection = false;
	} else {
		net_info_ratelimited("cannot accept a connection: %s", strerror(errno));
		schedule_timeout_killable(ACCEPT_PAUSE_MS);
	}
	/* The new connection gets its turn before the next one is accepted. */
	schedule();
}

static void serve(const struct server_options *options)
{
	if (options->ready)
		options->ready();
	while (!must_stop) {
		wait_event(changed, has_connection || must_stop);
		accept_one();
	}
	if (options->socket[0] != '@')
		unlink(options->socket);
	event_close(&listener);
	/* The rings go first, so that their members are told the reason. */
	net_destroy();
	connections_end_all();
}

static int server_main(void *options)
{
	int status, err = worker_start();

	if (err)
		return log_err("cannot start: out of memory");
	err = module_load();
	status = err ? log_err("cannot start: %s", strerror(-err)) :
		       open_listener(((const struct server_options *)options)->socket);
	if (!status)
		serve(options);
	if (!err)
		module_unload();
	worker_stop();
	return status;
}

int server_run(const struct server_options *options)
{
	int status = catch_signals(options->can_be_cut) ?: text_init() ?: crypto_init() ?:
		     events_init();

	if (status)
		return status;
	if (event_watch(&signals, EPOLLIN))
		return log_err("cannot catch signals: %m");
	accounts_init(options->user_memory);
	return scheduler_run(server_main, (void *)options);
}
