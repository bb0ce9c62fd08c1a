// SPDX-License-Identifier: GPL-2.0-only
/* The daemon's first task: it loads the module, accepts connections, and unloads the module. */
#include <signal.h>
#include <sys/signalfd.h>

#include "life.h"
#include "listener.h"
#include "platform.h"
#include "server.h"
#include "shim/crypto.h"
#include "shim/memory.h"
#include "shim/module.h"
#include "shim/sock.h"
#include "shim/text.h"
#include "shim/work.h"

static struct event_source signals;
static wait_queue_head_t changed;	/* is woken by a connection or a signal */
static struct listener for_all = { .changed = &changed };
static struct listener for_apps = { .changed = &changed, .admins = ADMINS_NONE };
static bool must_stop;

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

/* The main socket comes last, so whoever waits for it finds both. */
static int open_listeners(const struct server_options *options)
{
	int status = STATUS_OK;

	if (options->app_socket)
		status = listener_prepare_directory(options->app_socket, options->socket) ?:
			 listener_open(&for_apps, options->app_socket);
	if (status)
		return status;

	for_all.admins = options->trusts_containers ? ADMINS_ANYWHERE : ADMINS_UNCONFINED;
	status = listener_open(&for_all, options->socket);
	if (status)
		listener_close(&for_apps);
	return status;
}

static void serve(const struct server_options *options)
{
	if (options->ready)
		options->ready();
	while (!must_stop) {
		wait_event(changed, for_all.has_connection || for_apps.has_connection || must_stop);
		listener_accept(&for_all);
		listener_accept(&for_apps);
	}

	listener_close(&for_apps);
	listener_close(&for_all);
	/* The rings go first, so that their members are told the reason. */
	net_destroy();
	connections_end_all();
	life_end();
}

static int server_main(void *options)
{
	int status, err = worker_start() ?: reclaim_start();

	if (err)
		return log_err("cannot start: out of memory");
	err = module_load();
	status = err ? log_err("cannot start: %s", strerror(-err)) : open_listeners(options);
	if (!status)
		serve(options);
	if (!err)
		module_unload();
	reclaim_stop();
	worker_stop();
	return status;
}

int server_run(const struct server_options *options)
{
	int status = catch_signals(options->can_be_cut) ?: text_init() ?: crypto_init() ?:
		     events_init() ?: platform_check();

	if (status)
		return status;
	if (event_watch(&signals, EPOLLIN))
		return log_err("cannot catch signals: %m");

	log_queue_start();
	if (!user_is_admin(geteuid()))
		log_info("warning: user %u cannot administer: %s; run as another user", geteuid(),
			 "in a user namespace, that ID stands for all unmapped users");

	accounts_init(options->user_memory);
	status = scheduler_run(server_main, (void *)options) ?: accounts_exit();

	/* A private host ends with _exit(). */
	log_queue_close();
	return status;
}
