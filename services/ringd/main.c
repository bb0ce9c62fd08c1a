// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * ringd, the membership daemon: options, signals and the main loop
 *
 * Each part uses only the parts below it:
 *
 *	ctl-*				requests from ringctl
 *	functions-child			the process that runs the functions
 *	registry			the configured rings
 *	search, relocate		new addresses of other hosts, and of this one
 *	config-*			reading dmring.conf and its key files
 *	ring-files			reading the files of a ring that starts
 *	provision, functions-ring	creating the kernel's rings
 *	ring/				one managed ring, with its kernel, disk and network I/O
 *	survey/				the lists of all hosts, for ringctl and ringapp
 *	state/				state files
 *	net/				addresses, keys, UDP transport, discovery, WireGuard
 *	kernel/				netlink
 *	core/				the coordinator, without I/O
 *	util/				event loop, log capture
 *
 * Only the event loop uses ringd's data, which so needs no locks. Other threads have copies.
 */
#include <getopt.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include <json-c/json.h>
#include <sodium.h>

#include "common/cli/about.h"
#include "common/netlink/host.h"
#include "common/proto/ringd-client.h"
#include "common/util/heap.h"
#include "common/util/log.h"
#include "common/util/nanoseconds.h"
#include "ctl-socket.h"
#include "state/state.h"
#include "util/loop.h"

#define DIR	RINGD_STATE_DIR
#define HEAP_SPARE	(128 << 10)	/* a survey of many services takes several MiB */
#define EXIT_HOST_ENDED	3	/* unlike 1 and 2, it lets systemd restart ringd */
#define RUN_DIR	"/run/dmring"
#define RELOAD_TIMEOUT	(3000 * DMRING_NS_PER_MS)	/* for resolving names in a reload */
#define STATUS_INTERVAL	(100 * DMRING_NS_PER_MS)
#define READY_TIMEOUT	(30000 * DMRING_NS_PER_MS)	/* then READY=1 is sent anyway */
#define START_WAIT	(100 * DMRING_NS_PER_MS)	/* for the rings' files */
#define LEAVE_LINGER	(100 * DMRING_NS_PER_MS)	/* other hosts need the last reports */

struct ringd {
	struct daemon daemon;
	struct registry registry;
	struct ctl_socket ctl_socket;
	struct functions_child functions;
	bool rings_only;
	int signals;
	bool strict;	/* the option -e */
	bool stopping;
	bool leaving;	/* this host leaves its rings before ringd exits */
	bool reload_requested;	/* a reload is requested; it starts after the pending events */
	struct config_reader *reader;	/* while the reload reads the file, else NULL */
	bool failed;	/* the reload failed */
	u64 reload_by;	/* when the reload stops waiting for addresses; 0 if it does not wait */
	bool ready;
	u64 ready_at;
	char status[ERRMSG_SIZE];
	u64 status_at;	/* when to compare it with the rings again */
};

/*
 * Events
 */

static void handle_event(const char *ring, void *arg)
{
	struct ringd *d = arg;
	struct registry_entry *e;

	for (e = d->registry.first; e; e = e->next) {
		if (ring && strcmp(e->name, ring))
			continue;

		table_record_ring_changed(e);
		if (e->managed)
			ring_kernel_changed(e->managed);
	}
}

static void kernel_ready(void *arg)
{
	struct ringd *d = arg;

	/* The rings are gone. To the other hosts, this must look like the failure of the host. */
	if (kernel_events(&d->daemon.kernel, handle_event, d) == -EPIPE) {
		log_err(NETLINK_HOST_ENDED);
		exit(EXIT_HOST_ENDED);
	}
}

static void want_functions(struct ringd *d)
{
	bool runs_functions = !d->rings_only && !d->stopping;

	functions_child_want(&d->functions, runs_functions ? d->registry.file.first : NULL);
}

/*
 * Reloading. Errors go to the log and to the client that requested the reload.
 */

static void begin_reload(struct ringd *d)
{
	d->reload_requested = false;
	d->ctl_socket.reload_requested = false;
	/* systemd 253 and later require the time with "RELOADING=1". */
	sd_notify_send("RELOADING=1\nMONOTONIC_USEC=%lld", ns_now(CLOCK_MONOTONIC) / 1000);
	log_info("reloading %s", d->registry.path);
	log_capture_begin();

	/* This reload replaces one that still waits for addresses, and answers its clients. */
	d->registry.announce_at = 0;
	d->reader = config_reader_start(d->registry.path, d->daemon.dir.path, d->daemon.dir.ended);
	d->failed = !d->reader;
	d->reload_by = d->failed ? loop_now() : 0;
}

/* An invalid or truncated file changes nothing. */
static void apply_reload(struct ringd *d)
{
	struct config config;

	if (!d->reader || !config_reader_has_ended(d->reader))
		return;

	d->failed = config_reader_finish(d->reader, &config) ||
		    conf_check_reload(&d->registry.file, &config.file);
	d->reader = NULL;
	if (!d->failed)
		registry_load(&d->registry, &config);
	config_free(&config);

	want_functions(d);
	d->reload_by = loop_now() + RELOAD_TIMEOUT;
}

/* The reload is over when all rings exist, when one has failed, or at its deadline. */
static bool reload_is_over(struct ringd *d)
{
	u64 now = loop_now();

	/* The deadline is for names and addresses, which may never come. */
	if (registry_awaits_disk(&d->registry))
		return false;

	if (d->failed || registry_all_created(&d->registry) || registry_has_failed(&d->registry) ||
	    now >= d->reload_by)
		return true;
	d->registry.reconcile_at = min(d->registry.reconcile_at, now + RELOAD_TIMEOUT / 50);
	return false;
}

static void end_reload(struct ringd *d)
{
	char *messages;

	if (!d->reload_by || !reload_is_over(d))
		return;
	d->reload_by = 0;
	/* Run once more, so that the rings use the new configuration before the reply. */
	registry_run(&d->registry);
	d->registry.announce_at = 0;
	d->failed |= registry_has_failed(&d->registry);
	messages = log_capture_end();
	ctl_socket_reloaded(&d->ctl_socket,
			    d->failed ? messages ?: "reload failed; see ringd's journal" : NULL);
	free(messages);
	sd_notify_send("READY=1");
}

static void signal_ready(void *arg)
{
	struct signalfd_siginfo info;
	struct ringd *d = arg;

	if (read(d->signals, &info, sizeof(info)) != sizeof(info))
		return;
	if (info.ssi_signo == SIGHUP) {
		d->reload_requested = true;
	} else if (info.ssi_signo != SIGCHLD) {
		d->stopping = true;
		d->leaving |= info.ssi_signo == SIGUSR1;
		want_functions(d);
	}
}

static const sigset_t *block_signals(void)
{
	static sigset_t set;

	sigemptyset(&set);
	sigaddset(&set, SIGTERM);
	sigaddset(&set, SIGINT);
	sigaddset(&set, SIGHUP);
	sigaddset(&set, SIGUSR1);
	sigaddset(&set, SIGCHLD);
	sigprocmask(SIG_BLOCK, &set, NULL);
	return &set;
}

static int watch_signals(struct ringd *d, const struct watch *w)
{
	d->signals = signalfd(-1, block_signals(), SFD_CLOEXEC | SFD_NONBLOCK);
	return d->signals < 0 ? -errno : loop_watch(d->daemon.loop, d->signals, w);
}

static void thread_ended(void *arg)
{
	struct ringd *d = arg;
	eventfd_t count;

	if (!eventfd_read(d->daemon.dir.ended, &count))
		registry_check_disk(&d->registry);
}

static int watch_threads(struct ringd *d)
{
	static struct watch w = { .ready = thread_ended };
	int fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);

	w.arg = d;
	d->daemon.dir.ended = fd;
	return fd < 0 ? -errno : loop_watch(d->daemon.loop, fd, &w);
}

static void send_survey(void *registry, const char *ring, u32 node, const u8 *buf, size_t len)
{
	const struct registry_entry *e = registry_find(registry, ring);

	if (e && e->managed)
		share_send(e->managed, node, buf, len);
}

/* Units ordered after ringd find its rings, except those that still wait for an address. */
static void notify_ready(struct ringd *d)
{
	if (d->ready || (!registry_all_created(&d->registry) && loop_now() < d->ready_at))
		return;
	sd_notify_send("READY=1");
	d->ready = true;
}

static void notify_status(struct ringd *d)
{
	char line[ERRMSG_SIZE];

	/* The line lists all rings, and each of their datagrams wakes the loop. */
	if (loop_now() < d->status_at)
		return;
	d->status_at = loop_now() + STATUS_INTERVAL;

	registry_format_status(&d->registry, line);
	if (!strcmp(line, d->status))
		return;
	strcpy(d->status, line);
	sd_notify_send("STATUS=%s", line);
}

static int check_start(const struct ringd *d)
{
	const char *ring = d->strict && !d->ready ? registry_find_unusable(&d->registry) : NULL;

	return ring ? log_ring(ring, "cannot create the ring; exiting") : STATUS_OK;
}

/* Unless the disk is slow, even the first client finds the rings. */
static void start_rings(struct ringd *d)
{
	struct pollfd ended = { .fd = d->daemon.dir.ended, .events = POLLIN };
	u64 until = loop_now() + START_WAIT, now;

	registry_run(&d->registry);
	while (registry_awaits_disk(&d->registry) && (now = loop_now()) < until) {
		poll(&ended, 1, (until - now) / DMRING_NS_PER_MS + 1);
		thread_ended(d);
		registry_run(&d->registry);
	}
}

static int run(struct ringd *d)
{
	u64 due, survey_due;

	d->ready_at = loop_now() + READY_TIMEOUT;
	start_rings(d);
	want_functions(d);
	/* Agents need their rings until they have exited. */
	while (!d->stopping || d->functions.child.pid) {
		registry_run(&d->registry);
		if (check_start(d))
			return STATUS_FAILED;

		due = functions_child_run(&d->functions);
		if (!d->reader && (d->reload_requested || d->ctl_socket.reload_requested))
			begin_reload(d);
		end_reload(d);
		notify_ready(d);
		notify_status(d);
		survey_due = survey_run(&d->daemon.survey);
		due = min(due, survey_due);
		loop_wait(d->daemon.loop, min(due, registry_due(&d->registry)));
		apply_reload(d);
	}
	return STATUS_OK;
}

static void leave_rings(struct ringd *d)
{
	u64 since = loop_now(), until = since + LEAVE_LINGER;

	do {
		registry_run(&d->registry);
		loop_wait(d->daemon.loop, min(until, registry_due(&d->registry)));
		if (!registry_depart(&d->registry, loop_now() - since))
			until = loop_now() + LEAVE_LINGER;
	} while (loop_now() < until);
}

static int load_first_file(struct registry *reg)
{
	struct config config = { 0 };
	int status = config_read(reg->path, reg->daemon->dir.path, &config);

	if (!status)
		status = config_keys_check(&config.file);
	if (!status)
		registry_load(reg, &config);

	config_free(&config);
	return status;
}

static int set_up(struct ringd *d, const char *conf, const char *dir)
{
	static struct watch kernel = { .ready = kernel_ready }, signals = { .ready = signal_ready };
	char errbuf[ERRMSG_SIZE];
	int err;

	kernel.arg = d;
	signals.arg = d;
	d->registry.path = conf;
	d->registry.daemon = &d->daemon;
	if (sodium_init() < 0) {
		log_err("cannot initialise libsodium");
		return -EINVAL;
	}
	err = state_open(&d->daemon.dir, dir, errbuf);
	if (err) {
		log_err("%s%s", errbuf, strcmp(dir, DIR) ? "" : "; choose another with -d");
		return err;
	}
	err = kernel_open(&d->daemon.kernel);
	if (err) {
		log_err("%s", kernel_error(&d->daemon.kernel, err));
		if (host_socket() && (err == -ENOENT || err == -EPIPE))
			exit(EXIT_HOST_ENDED);
		return err;
	}
	d->daemon.loop = loop_open();
	if (load_first_file(&d->registry))
		return -EINVAL;
	if (ctl_socket_open(&d->ctl_socket, &d->registry, strcmp(dir, DIR) ? dir : RUN_DIR,
			    errbuf)) {
		log_ring(NULL, "%s", errbuf);
		return -EINVAL;
	}
	return watch_signals(d, &signals) ?: watch_threads(d) ?:
	       survey_open(&d->daemon.survey, d->daemon.loop, send_survey, &d->registry) ?:
	       loop_watch(d->daemon.loop, kernel_fd(&d->daemon.kernel), &kernel);
}

/* Other hosts declare a late ringd dead, and ringd needs little CPU time. */
static void raise_priority(void)
{
	setpriority(PRIO_PROCESS, 0, -10);
}

/* Returns when the running ringd has reloaded its configuration. */
static int request_reload(const char *dir)
{
	struct json_object *response = NULL;
	char *error = NULL;

	if (strcmp(dir, DIR))
		setenv("DMRING_RUN_DIR", dir, false);
	if (!ringd_request("reload", "", 0, &response, &error)) {
		json_object_put(response);
		return 0;
	}
	/* Not logged: the text has the daemon's log lines, with their own prefixes. */
	fprintf(stderr, "%s%s", error, error[0] && error[strlen(error) - 1] == '\n' ? "" : "\n");
	free(error);
	return 1;
}

static const char usage[] =
	"Usage: ringd [-c FILE] [-d DIR] [-e] [-R | -F]\n"
	"       ringd -r [-d DIR]\n\n"
	"Creates the rings of a configuration file, and admits and excludes their hosts.\n"
	"\"ringctl init\" writes such a file. See also ringd(8).\n\n"
	"  -c FILE        configuration file (default " CONF_DEFAULT ")\n"
	"  -d DIR         state directory (default " DIR ")\n"
	"  -e             exit if a ring cannot be created at the start\n"
	"  -R             only manage the rings\n"
	"  -F             only run the functions, as ringd-functions does\n"
	"  -r             make the running ringd reload its configuration\n"
	"  -h, --help     print this help\n"
	"  -V, --version  print the version\n";

static const struct option long_options[] = {
	{ "help", no_argument, NULL, 'h' },
	{ "version", no_argument, NULL, 'V' },
	{ }
};

int main(int argc, char **argv)
{
	const char *conf = CONF_DEFAULT, *dir = DIR;
	static struct ringd d;	/* the threads of the surveys may outlive main() */
	int c, status, mode = 0;

	while ((c = getopt_long(argc, argv, "c:d:erRFhV", long_options, NULL)) != -1) {
		if (c == 'c') {
			conf = optarg;
		} else if (c == 'd') {
			dir = optarg;
		} else if (c == 'e') {
			d.strict = true;
		} else if (strchr("rRF", c) && (!mode || mode == c)) {
			mode = c;
		} else {
			about_exit_if_asked((char []){ '-', c, '\0' }, "ringd", usage);
			fputs(usage, stderr);
			return STATUS_USAGE;
		}
	}
	if (optind < argc) {
		log_err("unexpected argument \"%s\"; see \"ringd --help\"", argv[optind]);
		return STATUS_USAGE;
	}
	if (mode == 'r')
		return request_reload(dir);

	functions_child_init(&d.functions, conf, dir);
	if (mode == 'F')
		return functions_child_exec(&d.functions);

	host_resolve_path();
	heap_limit_spare(HEAP_SPARE);
	raise_priority();
	log_queue_start();
	d.rings_only = mode == 'R';
	if (set_up(&d, conf, dir))
		return 1;

	status = run(&d);
	sd_notify_send("STOPPING=1");
	if (d.leaving)
		leave_rings(&d);

	ctl_socket_close(&d.ctl_socket);
	registry_close(&d.registry);
	kernel_close(&d.daemon.kernel);
	state_await_writes(&d.daemon.dir);
	return status;
}
