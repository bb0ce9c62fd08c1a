// SPDX-License-Identifier: GPL-2.0-or-later
/* Start-up of ringapp, the gateway and sidecar */
#include <stdio.h>

#include "common/cli/about.h"
#include "common/netlink/host.h"
#include "common/util/linger.h"
#include "common/util/log.h"
#include "common/util/spawn.h"
#include "dashboard/dashboard.h"
#include "forward/forward.h"
#include "httpd/httpd.h"
#include "messages/messages.h"
#include "monitor/internal.h"
#include "monitor/monitor.h"
#include "redis/redis.h"
#include "sidecar/sidecar.h"
#include "status/status.h"
#include "master.h"
#include "recheck.h"
#include "routes.h"
#include "stopping.h"

static void on_stop_signal(struct ev_loop *loop, struct ev_signal *w, int events)
{
	stopping_take_signal(w->signum);
}

/* Without its master, a worker would be out of reach of the unit. */
static void on_order(struct ev_loop *loop, struct ev_io *w, int events)
{
	char order;

	if (read(w->fd, &order, 1) != 1)
		order = 0;
	if (order != ORDER_RETIRE)
		ev_io_stop(loop, w);
	stopping_take_order(order);
	recheck_as_retired();
}

/* If the log cannot be reopened, the old file stays in use. */
static void on_other_signal(struct ev_loop *loop, struct ev_signal *w, int events)
{
	access_log_open();
	if (ringapp_opts.command)
		manager_signal(w->signum);
	if (w->signum == SIGHUP && ringapp_opts_is_locked())
		log_info("SIGHUP does not read the token or the ticket key again; restart ringapp to replace them");
}

static void catch_signals(void)
{
	signal(SIGPIPE, SIG_IGN);
	linger_init();
	signal_watch(SIGTERM, on_stop_signal);
	signal_watch(SIGINT, on_stop_signal);
	signal_watch(SIGQUIT, on_stop_signal);
	signal_watch(SIGHUP, on_other_signal);
	signal_watch(SIGUSR1, on_other_signal);
	signal_watch(SIGUSR2, on_other_signal);
}

static struct listener http = { .at = &ringapp_opts.http }, redis = { .at = &ringapp_opts.redis };

static bool has_clients(void)
{
	return http.at->name || redis.at->name || ringapp_opts.forward_count;
}

static int open_listener(struct listener *l)
{
	if (!l->at->name)
		return STATUS_OK;
	if (listen_open(l))
		return STATUS_FAILED;
	if (!ringapp_opts.token)
		rights_warn_if_open(l->at, "ring", ringapp_opts.ring);
	return STATUS_OK;
}

static void log_address(const struct listener *l, const char *scheme)
{
	g_autofree char *url = listen_url(l, scheme);

	log_info("ring %s is at %s", ringapp_opts.ring, url);
}

/* Opening the addresses may need privileges, which are dropped before a client is accepted. */
static int open_gateways(void)
{
	g_autofree char *url = NULL;

	if ((has_clients() && status_init()) || open_listener(&http) || open_listener(&redis) ||
	    ports_open() || access_log_open())
		return STATUS_FAILED;
	kept_close_rest();
	url = http.at->name ? listen_url(&http, "http") : NULL;
	return privsep_start(url);
}

static void start_gateways(void)
{
	ports_start();
	if (has_clients())
		recheck_start();
	if (http.at->name) {
		httpd_start(&http, routes_dispatch);
		stream_init();
		log_address(&http, "http");
	}
	if (redis.at->name) {
		redis_start(&redis);
		log_address(&redis, "redis");
	}
}

/* The previous worker keeps the service and the clients until this one offers the service. */
static int take_over_service(void)
{
	manager_start();
	while (offer_get() == OFFER_STARTING)
		ev_run(EV_DEFAULT, EVRUN_ONCE);
	if (offer_get() != OFFER_SERVING)
		return log_err("cannot reload: the application at %s fails its health check",
			       target_name());
	start_gateways();
	return STATUS_OK;
}

static int start_roles(void)
{
	if (ringapp_opts.is_reload && ringapp_opts.service) {
		host_serve();
		return take_over_service();
	}
	start_gateways();
	host_serve();
	if (manager_is_wanted())
		manager_start();
	return STATUS_OK;
}

static int start_standalone(void)
{
	log_queue_start();
	return start_roles();
}

/* The high priority inherited from ringd only serves to make a failover fast. */
static int start_supervised(void)
{
	if (start_roles())
		return STATUS_FAILED;
	if (!spawn_reset_priority())
		return log_err("cannot reset the scheduling priority: %m");

	/* A thread keeps the priority with which it has started. */
	log_queue_start();
	return STATUS_OK;
}

static int report_ready(int channel)
{
	static struct ev_io orders;

	sd_notify_send("READY=1");
	if (channel < 0)
		return STATUS_OK;
	ev_io_init(&orders, on_order, channel, EV_READ);
	/* A message that is sent after a reload must not reach the holders of an old token. */
	ev_set_priority(&orders, EV_MAXPRI);
	ev_io_start(EV_DEFAULT, &orders);
	return write(channel, "", 1) < 0 ? log_err("cannot reach the master: %m") : STATUS_OK;
}

/* @channel leads to the master process, or is -1. */
static int run(int channel)
{
	int status;

	log_queue_hold();
	status = ringapp_opts.at ? target_setup() : STATUS_OK;
	if (status)
		return status;
	program_raise_file_limit();
	if (!ev_default_loop(EVBACKEND_EPOLL | EVFLAG_NOENV))
		return log_err("cannot create the event loop: %m");
	heap_start_trimming();
	catch_signals();
	if (open_gateways())
		return STATUS_FAILED;
	if (ringapp_opts.supervised ? start_supervised() : start_standalone())
		return STATUS_FAILED;
	access_log_start();
	if (report_ready(channel))
		return STATUS_FAILED;
	ev_run(EV_DEFAULT, 0);
	access_log_flush();
	return stopping_status();
}

static int flush_output(void)
{
	if (fflush(stdout) || ferror(stdout))
		return log_err("cannot write to standard output: %m");
	return STATUS_OK;
}

int main(int argc, char **argv)
{
	const char *flag = ringapp_opts_find_flag(argc - 1, argv + 1);

	/* Keep log lines intact when the managed program writes to the same stderr. */
	setvbuf(stderr, NULL, _IOLBF, 0);
	if (about_is_help(flag) || (argc == 2 && !strcmp(argv[1], "help"))) {
		ringapp_opts_print_help();
		return flush_output();
	}
	if (about_is_version(flag)) {
		about_print_version("ringapp");
		return flush_output();
	}
	if (argc > 3 && !strcmp(argv[1], "--reload"))
		return master_reload(argv[2], argv + 3);
	host_resolve_path();
	ringapp_opts.is_admin = host_is_admin();
	if (argc > 3 && !strcmp(argv[1], "--master"))
		return master_run(argv[2], argv + 3, run);
	return ringapp_opts_parse(argc - 1, argv + 1) ?:
	       privsep_clean_descriptors(ringapp_opts.supervised ? REPORT_FD : STDERR_FILENO) ?:
	       run(-1);
}
