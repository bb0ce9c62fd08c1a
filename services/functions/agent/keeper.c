// SPDX-License-Identifier: GPL-2.0-or-later
/* Supervision of the table's persistent replica on this host */
#include <sys/wait.h>

#include "agent.h"

#define RESTART_DELAY_S	5

static struct {
	char *file;
	struct backoff backoff;
	struct ev_child child;
	struct ev_timer start;
} keeper = { .backoff = { .min = RESTART_DELAY_S, .max = RESTART_DELAY_S } };

static void schedule_restart(const char *cause)
{
	double delay = backoff_next(&keeper.backoff);

	log_ring(agent_ctx.ring, "cannot save the functions' state to %s: %s; retrying in %g s",
		 keeper.file, cause, delay);
	timer_set(&keeper.start, delay);
}

static void on_child(struct ev_loop *loop, struct ev_child *w, int events)
{
	ev_child_stop(loop, w);
	schedule_restart("\"ringctl table keep\" has exited");
}

/* The keeper dies with the agent by SIGKILL, so that the next agent finds the file unlocked. */
static void on_start(struct ev_loop *loop, struct ev_timer *w, int events)
{
	g_autofree char *cause = NULL;
	char path[PATH_MAX], *argv[] = {
		spawn_find_program("ringctl", path), "table", "keep", "--",
		(char *)agent_ctx.control, keeper.file, "wait", G_STRINGIFY(KEEPER_WAIT_S),
		"nosync", "local-reads", NULL
	};
	struct spawn_opts opts = { .argv = argv, .death_signal = SIGKILL, .reset_signals = true };
	pid_t pid = spawn_program(&opts);

	if (pid < 0) {
		cause = g_strdup_printf("cannot start %s: %s", argv[0], g_strerror(errno));
		schedule_restart(cause);
		return;
	}
	ev_child_init(&keeper.child, on_child, pid, 0);
	ev_child_start(loop, &keeper.child);
}

void keeper_start(const char *dir)
{
	keeper.file = g_strdup_printf("%s/%s.db", dir, agent_ctx.control);
	ev_init(&keeper.start, on_start);
	timer_set(&keeper.start, 0);
}

void keeper_stop(void)
{
	if (ev_is_active(&keeper.child) && !kill(keeper.child.pid, SIGTERM))
		waitpid(keeper.child.pid, NULL, 0);
}
