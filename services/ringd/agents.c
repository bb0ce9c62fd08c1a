// SPDX-License-Identifier: GPL-2.0-or-later
/* Supervision of one ringd-agent for each ring with functions */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/netlink/ring-list.h"
#include "common/util/log.h"
#include "common/util/spawn.h"
#include "registry.h"
#include "util/loop.h"

#define SECOND			1000000000ULL
#define IDLE			(3600 * SECOND)
#define RESTART_INTERVAL	2	/* minimum seconds between two starts */

struct agent {
	struct agent *next;
	char ring[DMRING_NAME_SIZE];
	bool wanted;
	struct spawn_child child;
};

static struct agent *get(struct agents *all, const char *ring)
{
	struct agent **at = &all->first;

	while (*at && strcmp((*at)->ring, ring))
		at = &(*at)->next;
	if (!*at) {
		*at = must_alloc(sizeof(**at));
		snprintf((*at)->ring, DMRING_NAME_SIZE, "%s", ring);
		(*at)->child.backoff = (struct backoff){
			.min = RESTART_INTERVAL, .max = RESTART_INTERVAL,
		};
	}
	return *at;
}

void agents_want(struct agents *all, const struct conf *f)
{
	const struct conf_ring *conf;
	struct agent *a;

	for (a = all->first; a; a = a->next)
		a->wanted = false;
	for (conf = f ? f->first : NULL; conf; conf = conf->next)
		if (conf->functions)
			get(all, conf->name)->wanted = true;
	for (a = all->first; a; a = a->next)
		if (a->child.pid)
			kill(a->child.pid, a->wanted ? SIGHUP : SIGTERM);
}

/* The agent inherits the blocked signals, so none is lost before it installs its handlers. */
static __attribute((noreturn)) void exec_agent(const struct agents *all, struct agent *a)
{
	char path[PATH_MAX], *program;

	/* While the disk hangs, this process must not keep the sockets and locks of ringd. */
	closefrom(STDERR_FILENO + 1);

	program = spawn_find_program("ringd-agent", path);
	spawn_exec((char *[]){ program, a->ring, (char *)all->conf, (char *)all->dir, NULL });

	/* A full stderr must not keep this process from ending. */
	log_queue_start();
	log_ring(a->ring, "cannot start %s: %m", program);
	log_queue_close();
	_exit(STATUS_FAILED);
}

/* spawn_program() would wait until the program has been read from the disk. */
static void spawn_agent(const struct agents *all, struct agent *a)
{
	pid_t pid = spawn_fork(SIGTERM);

	if (!pid)
		exec_agent(all, a);
	if (pid < 0)
		log_ring(a->ring, "cannot start ringd-agent: %m");
	spawn_child_started(&a->child, pid);
}

static void supervise(const struct agents *all, struct agent *a)
{
	int status = 0;

	if (spawn_child_reap(&a->child, &status) && WIFSIGNALED(status))
		log_ring(a->ring, "ringd-agent was killed by signal %d; its instances died with it",
			 WTERMSIG(status));
	if (!a->child.pid && a->wanted && !spawn_child_delay(&a->child))
		spawn_agent(all, a);
}

static __u64 next_start(const struct agent *a)
{
	return loop_now() + (__u64)(spawn_child_delay(&a->child) * SECOND);
}

__u64 agents_run(struct agents *all)
{
	struct agent **at = &all->first, *a;
	__u64 due = loop_now() + IDLE;

	while ((a = *at)) {
		supervise(all, a);
		if (!a->child.pid)
			due = MIN(due, a->wanted ? next_start(a) : 0);
		if (a->child.pid || a->wanted) {
			at = &a->next;
		} else {
			*at = a->next;
			free(a);
		}
	}
	return due;
}

static int read_conf(struct agents *all)
{
	struct conf f = { 0 };
	int status = config_file_read(all->conf, all->dir, &f);

	if (!status)
		agents_want(all, &f);
	conf_free(&f);
	return status;
}

static int await_signal(const sigset_t *signals, __u64 until)
{
	__u64 now = loop_now(), left = until > now ? until - now : 0;

	return sigtimedwait(signals, NULL, &(struct timespec){ left / SECOND, left % SECOND });
}

int agents_main(struct agents *all, const sigset_t *signals)
{
	int signo = 0;

	/* The other ringd may not have started yet. read_conf() reports a missing directory. */
	mkdir(all->dir, 0700);
	if (read_conf(all))
		return 1;
	/* systemd sends no SIGHUP before this. */
	sd_notify_send("READY=1");
	while (signo != SIGTERM && signo != SIGINT) {
		signo = await_signal(signals, agents_run(all));
		if (signo == SIGHUP && read_conf(all))
			log_info("cannot reload %s; keeping the current agents", all->conf);
	}
	agents_want(all, NULL);
	while (all->first)
		await_signal(signals, agents_run(all));
	return 0;
}
