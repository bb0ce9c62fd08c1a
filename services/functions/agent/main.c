// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Start-up and main loop of ringd-agent, which runs the functions of one ring on this host
 *
 * ringd-functions starts it. See Documentation/internals/functions.rst.
 */
#include <fcntl.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/resource.h>

#include "common/cli/about.h"
#include "common/conf/config.h"
#include "common/ev/member.h"
#include "common/proto/functions.h"
#include "agent.h"

#define CONF_DIR	"dmring/functions.d"	/* relative to the directory of CONF */
#define EXIT_SYNC_S	2	/* time limit for recording that all instances have stopped */
#define WATCHDOG_S	30	/* in addition to one lease */
#define OPEN_RETRY_US	250000

static struct conf_dir conf;
static const char *ringd_conf_path;
static char *conf_path;
static struct ev_timer timer;
static timer_t watchdog;
static int stopping;	/* atomic */

/* Returns this host's rings with functions, for g_strfreev(). Warns if ours has no key. */
static char **read_ring_names(void)
{
	GPtrArray *names = g_ptr_array_new();
	const struct conf_ring *ring;
	struct conf f = { };

	for (ring = conf_read(ringd_conf_path, &f) ? NULL : f.first; ring; ring = ring->next) {
		if (ring->functions)
			g_ptr_array_add(names, g_strdup(ring->name));
		if (!ring->key && !strcmp(ring->name, agent_ctx.ring))
			log_ring(agent_ctx.ring, "warning: %s; add \"key FILE\" to the ring",
				 "anyone who can reach its port can run commands on this host");
	}
	conf_free(&f);

	g_ptr_array_add(names, NULL);
	return (char **)g_ptr_array_free(names, false);
}

static void reload(void)
{
	g_auto(GStrv) rings = read_ring_names();

	agent_read_addresses();
	conf_dir_read(&conf, conf_path, agent_ctx.ring, (const char *const *)rings);
	if (conf.error)
		log_ring(agent_ctx.ring, "%s: %s: %s", conf_path, conf.location, conf.error);
}

/*
 * If the main loop hung, the table's thread would keep the session alive and block failover. The
 * guards kill the singletons after one lease, so their locks must not be kept much longer.
 */
static void feed_watchdog(bool holds_locks)
{
	struct itimerspec limit = {
		.it_value.tv_sec = agent_ctx.holder.lease + (holds_locks ? 1 : WATCHDOG_S),
	};

	timer_settime(watchdog, 0, &limit, NULL);
}

static void on_wake(struct ev_loop *loop, struct ev_async *w, int events)
{
	bool stop = g_atomic_int_get(&stopping);
	struct reconcile_result result = reconcile_once(&conf, stop);
	static double last_busy;

	feed_watchdog(result.holds_locks);
	ev_now_update(loop);
	timer_set(&timer, result.due - agent_boottime());
	if (!stop || result.instances)
		last_busy = now();
	else if (result.synced || now() - last_busy > EXIT_SYNC_S)
		ev_break(loop, EVBREAK_ALL);
}

static void on_timer(struct ev_loop *loop, struct ev_timer *w, int events)
{
	agent_wake();
}

static void on_signal(struct ev_loop *loop, struct ev_signal *w, int events)
{
	if (w->signum == SIGHUP)
		reload();
	else
		g_atomic_int_set(&stopping, true);
	agent_wake();
}

/* Runs in the table's thread. */
static void on_table(struct dmring_table *t, const struct dmring_table_event *ev, void *arg)
{
	if (ev->what == DMRING_TABLE_EV_ENDED)
		g_atomic_int_set(&stopping, true);
	if (!ev->more)
		agent_wake();
}

static void on_change(const char *key, const struct entry *old, const struct entry *new)
{
	if (g_str_has_prefix(key, KEY_ALERT))
		alert_hook_notify(key + strlen(KEY_ALERT), &(new ?: old)->alert, new);
	else if (g_str_has_prefix(key, KEY_FUNCTION) && !new)
		logbuf_delete(key + strlen(KEY_FUNCTION));
	else if (g_str_has_prefix(key, KEY_STATE) && !new)
		instances_note_gone(old);
}

/* SIGTERM keeps its default action for now, because no instance runs yet. */
static int set_up_process(void)
{
	struct sigevent expiry = { .sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGKILL };
	struct rlimit limit;
	sigset_t none;

	if (!ev_default_loop(EVBACKEND_EPOLL | EVFLAG_NOENV) || prctl(PR_SET_CHILD_SUBREAPER, 1) ||
	    timer_create(CLOCK_MONOTONIC, &expiry, &watchdog) || getrlimit(RLIMIT_NOFILE, &limit) ||
	    setrlimit(RLIMIT_NOFILE, &(struct rlimit){ limit.rlim_max, limit.rlim_max }))
		return log_ring(agent_ctx.ring, "cannot initialize the agent: %m");
	ev_async_init(&agent_ctx.wake, on_wake);
	ev_async_start(EV_DEFAULT, &agent_ctx.wake);
	ev_init(&timer, on_timer);
	signal(SIGPIPE, SIG_IGN);
	signal_watch(SIGHUP, on_signal);
	sigemptyset(&none);
	return sigprocmask(SIG_SETMASK, &none, NULL);
}

/* The descriptor stays open, so the lock is held until the process exits. */
static int lock_out_other_agents(const char *dir)
{
	g_autofree char *path = g_strdup_printf("%s/%s.agent", dir, agent_ctx.control);
	int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	struct lock_holder *h = &agent_ctx.holder;

	if (fd >= 0 && flock(fd, LOCK_EX | LOCK_NB))
		log_ring(agent_ctx.ring, "waiting for the agent that has locked %s to exit", path);
	if (fd < 0 || flock(fd, LOCK_EX))
		return log_ring(agent_ctx.ring, "cannot lock %s: %m", path);
	agent_ctx.lock_fd = fd;
	h->started = agent_boottime();
	if (read(fd, &h->predecessor, sizeof(h->predecessor)) != sizeof(h->predecessor))
		h->predecessor = 0;
	return STATUS_OK;
}

/* Retries, because ringd creates the control ring only when it knows this host's address. */
static int open_table(void)
{
	struct dmring_table_opts opts = {
		.size = sizeof(opts),
		.flags = DMRING_TABLE_NOWAIT | DMRING_TABLE_UNFENCED | DMRING_TABLE_NO_RECONNECT |
			 MODEL_TABLE_FLAGS,
	};
	int ret, logged = 0;

	while ((ret = dmring_table_open(&agent_ctx.model.table, agent_ctx.control, &opts, 0))) {
		if (ret != logged)
			log_ring(agent_ctx.ring, "cannot open the functions' state: %s; retrying",
				 member_strerror(ret));
		logged = ret;
		g_usleep(OPEN_RETRY_US);
	}
	agent_ctx.model.changed = on_change;
	model_update(&agent_ctx.model);
	ret = dmring_table_watch(agent_ctx.model.table, NULL, 0, on_table, NULL);
	if (ret < 0)
		return log_ring(agent_ctx.ring, "cannot watch the functions' state: %s",
				member_strerror(ret));
	return STATUS_OK;
}

static int read_ring_settings(void)
{
	struct json_object *ring = agent_control_ring();

	agent_ctx.holder.node = field_number(ring, "node");
	lock_update_lease(&agent_ctx.holder, &agent_ctx.model,
			  lock_lease(field_number(ring, "dead_ms") / 1e3), agent_boottime());
	json_object_put(ring);
	if (!agent_ctx.holder.node)
		return log_ring(agent_ctx.ring,
				"cannot run functions: \"%s\" is not a network ring",
				agent_ctx.control);
	return STATUS_OK;
}

static const char usage[] =
	"Usage: ringd-agent RING CONF DIR\n"
	"\n"
	"Runs this host's instances of the functions of RING. CONF and DIR are ringd's\n"
	"configuration file and state directory. ringd-functions starts this program;\n"
	"use \"ringctl run\" instead. See ringd-agent(8).\n";

int main(int argc, char **argv)
{
	g_autofree char *etc = NULL;

	/* With more arguments, the first is a ring, whatever its name. */
	if (argc == 2)
		about_exit_if_asked(argv[1], "ringd-agent", usage);

	if (argc != 4) {
		log_err("this program is started by ringd-functions; see ringd-agent(8)");
		return STATUS_USAGE;
	}
	log_queue_start();
	journal_start();
	agent_ctx.ring = argv[1];
	agent_ctx.dir = argv[3];
	agent_ctx.control = g_strconcat(agent_ctx.ring, CONTROL_SUFFIX, NULL);
	ringd_conf_path = argv[2];
	etc = g_path_get_dirname(ringd_conf_path);
	conf_path = g_build_filename(etc, CONF_DIR, NULL);
	if (set_up_process() || lock_out_other_agents(agent_ctx.dir) || open_table() ||
	    read_ring_settings())
		return STATUS_FAILED;
	signal_watch(SIGTERM, on_signal);
	signal_watch(SIGINT, on_signal);
	reload();
	keeper_start(agent_ctx.dir);
	serve_start();
	ev_run(EV_DEFAULT, 0);
	keeper_stop();
	return STATUS_OK;
}
