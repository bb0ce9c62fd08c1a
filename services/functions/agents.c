// SPDX-License-Identifier: GPL-2.0-or-later
/* ringd-functions, which keeps one ringd-agent running for each ring with functions */
#include <getopt.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "common/cli/about.h"
#include "common/conf/config.h"
#include "common/netlink/host.h"
#include "common/proto/ringd-client.h"
#include "common/util/alloc.h"
#include "common/util/log.h"
#include "common/util/spawn.h"

#define IDLE_S		3600
#define RESTART_S	2	/* minimum time between two starts of an agent */
#define AGENT_NICE	(-10)	/* the singletons of a late agent are killed */

struct agent {
	struct agent *next;
	char ring[DMRING_NAME_SIZE];
	bool wanted;
	struct spawn_child child;
};

/**
 * struct agents - all agents of this host
 * @conf: the configuration file
 * @file: its contents that are in use
 * @dir: the state directory
 * @first: list of the agents that are wanted, or are still running
 */
struct agents {
	char *conf;
	struct conf file;
	char *dir;
	struct agent *first;
};

static struct agent *get_agent(struct agents *all, const char *ring)
{
	struct agent **at = &all->first;

	while (*at && strcmp((*at)->ring, ring))
		at = &(*at)->next;
	if (*at)
		return *at;

	*at = must_alloc(sizeof(**at));
	snprintf((*at)->ring, DMRING_NAME_SIZE, "%s", ring);
	(*at)->child.backoff = (struct backoff){ .min = RESTART_S, .max = RESTART_S };
	return *at;
}

/* Reloads the agents of the list @rings, and stops all others. */
static void want_agents(struct agents *all, const struct conf_ring *rings)
{
	struct agent *a;

	for (a = all->first; a; a = a->next)
		a->wanted = false;
	for (; rings; rings = rings->next)
		if (rings->functions)
			get_agent(all, rings->name)->wanted = true;

	for (a = all->first; a; a = a->next)
		if (a->child.pid)
			kill(a->child.pid, a->wanted ? SIGHUP : SIGTERM);
}

static int read_conf(struct agents *all)
{
	struct conf f = { 0 };
	int status = conf_read_trusted(all->conf, all->dir, &f) ?:
		     conf_check_reload(&all->file, &f);

	if (status) {
		conf_free(&f);
		return status;
	}

	want_agents(all, f.first);
	conf_free(&all->file);
	all->file = f;
	return STATUS_OK;
}

static void supervise(const struct agents *all, struct agent *a)
{
	int status = 0;

	if (spawn_child_reap(&a->child, &status) && WIFSIGNALED(status))
		log_ring(a->ring, "ringd-agent was killed by signal %d; its instances died with it",
			 WTERMSIG(status));

	if (!a->child.pid && a->wanted && !spawn_child_delay(&a->child))
		spawn_child_start(&a->child,
				  (char *[]){ "ringd-agent", a->ring, all->conf, all->dir, NULL });
}

/* Returns the seconds until the next call is due, unless a signal arrives. */
static double supervise_all(struct agents *all)
{
	struct agent **at = &all->first, *a;
	double delay = IDLE_S;

	while ((a = *at)) {
		supervise(all, a);
		if (!a->child.pid)
			delay = MIN(delay, a->wanted ? spawn_child_delay(&a->child) : 0);

		if (a->child.pid || a->wanted) {
			at = &a->next;
		} else {
			*at = a->next;
			free(a);
		}
	}
	return delay;
}

static int await_signal(const sigset_t *signals, double seconds)
{
	struct timespec timeout = { .tv_sec = seconds };

	timeout.tv_nsec = (seconds - timeout.tv_sec) * 1e9;
	return sigtimedwait(signals, NULL, &timeout);
}

static void run(struct agents *all, const sigset_t *signals)
{
	int signo = 0;

	while (signo != SIGTERM && signo != SIGINT && signo != SIGUSR1) {
		signo = await_signal(signals, supervise_all(all));
		if (signo == SIGHUP && read_conf(all))
			log_info("cannot reload %s; keeping the current agents", all->conf);
	}

	want_agents(all, NULL);
	while (all->first)
		await_signal(signals, supervise_all(all));
	conf_free(&all->file);
}

/* An agent inherits the blocked signals, so none is lost before it installs its handlers. */
static void block_signals(sigset_t *set)
{
	sigemptyset(set);
	sigaddset(set, SIGTERM);
	sigaddset(set, SIGINT);
	sigaddset(set, SIGHUP);
	sigaddset(set, SIGUSR1);
	sigaddset(set, SIGCHLD);
	sigprocmask(SIG_BLOCK, set, NULL);
}

static const char usage[] =
	"Usage: ringd-functions [-c FILE] [-d DIR]\n\n"
	"Runs this host's functions: one ringd-agent for each ring that has the keyword\n"
	"\"functions\". See ringd-functions(8).\n\n"
	"  -c FILE        configuration file (default " CONF_DEFAULT ")\n"
	"  -d DIR         ringd's state directory (default " RINGD_STATE_DIR ")\n"
	"  -h, --help     print this help\n"
	"  -V, --version  print the version\n";

static int parse_options(int argc, char **argv, struct agents *all)
{
	static const struct option long_options[] = {
		{ "help", no_argument, NULL, 'h' },
		{ "version", no_argument, NULL, 'V' },
		{ }
	};
	int c;

	while ((c = getopt_long(argc, argv, "c:d:hV", long_options, NULL)) != -1) {
		if (c == 'c') {
			all->conf = optarg;
		} else if (c == 'd') {
			all->dir = optarg;
		} else {
			about_exit_if_asked((char []){ '-', c, '\0' }, "ringd-functions", usage);
			return STATUS_USAGE;
		}
	}
	return optind < argc ? STATUS_USAGE : STATUS_OK;
}

int main(int argc, char **argv)
{
	struct agents all = { .conf = CONF_DEFAULT, .dir = RINGD_STATE_DIR };
	sigset_t signals;

	if (parse_options(argc, argv, &all)) {
		fputs(usage, stderr);
		return STATUS_USAGE;
	}

	block_signals(&signals);
	host_resolve_path();
	setpriority(PRIO_PROCESS, 0, AGENT_NICE);
	log_queue_start();

	/* ringd may not have started yet. read_conf() reports a missing directory. */
	mkdir(all.dir, 0700);
	if (read_conf(&all))
		return STATUS_FAILED;

	/* systemd sends no SIGHUP before this. */
	sd_notify_send("READY=1");
	run(&all, &signals);
	return STATUS_OK;
}
