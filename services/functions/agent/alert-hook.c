// SPDX-License-Identifier: GPL-2.0-or-later
/* Alert delivery */
#include <libmnl/libmnl.h>
#include <linux/dmring_netlink.h>
#include <sys/wait.h>

#include "common/netlink/genl.h"
#include "common/util/files.h"
#include "agent.h"

#define HOOK_TIMEOUT_S	"60"

struct hook {
	struct ev_child child;
	char *path;
};

static void post_event(const char *message)
{
	char buf[NL_REQUEST_SIZE], text[DMRING_WHY_SIZE];
	struct nlattr *nest = request_begin(buf, DMRING_CMD_ALERT, 0, DMRING_A_EVENT,
					    agent_ctx.ring);

	g_strlcpy(text, message, sizeof(text));
	mnl_attr_put_strz((void *)buf, DMRING_A_EVENT_WHY, text);
	mnl_attr_nest_end((void *)buf, nest);
	if (nl_do((void *)buf, NULL, NULL))
		log_ring(agent_ctx.ring, "cannot send the alert to \"ringctl monitor\"");
}

static void on_hook_exited(struct ev_loop *loop, struct ev_child *w, int events)
{
	struct hook *hook = container_of(w, struct hook, child);

	if (WIFSIGNALED(w->rstatus))
		log_ring(agent_ctx.ring, "alert hook %s failed: killed by signal %d", hook->path,
			 WTERMSIG(w->rstatus));
	else if (w->rstatus)
		log_ring(agent_ctx.ring, "alert hook %s failed: exited with code %d", hook->path,
			 WEXITSTATUS(w->rstatus));

	ev_child_stop(loop, w);
	g_free(hook->path);
	g_free(hook);
}

/* The agent's own priority and limits are for failover. A user's program must not inherit them. */
static pid_t spawn_hook(const char *const *argv)
{
	g_auto(GStrv) env = g_environ_unsetenv(g_get_environ(), "DMRING_CGROUP");
	struct rlimit files;

	getrlimit(RLIMIT_NOFILE, &files);
	files.rlim_cur = MIN(files.rlim_cur, SPAWN_NOFILE);
	return spawn_program(&(struct spawn_opts){
		.argv = (char **)argv, .env = env, .dir = "/", .new_session = true,
		.reset_signals = true, .reset_priority = true, .nofile = &files,
	});
}

static void run_hook(const char *name, const struct alert *alert, bool raised)
{
	const char *const argv[] = {
		"timeout", "-sKILL", HOOK_TIMEOUT_S, alert->command, agent_ctx.ring, name,
		raised ? "raised" : "cleared", raised ? alert->text : "", NULL
	};
	char why[ERRMSG_SIZE];
	struct hook *hook;
	pid_t pid;

	/* The hook runs as the agent's user, whatever user the function has. */
	if (trusted_path_check("alert hook", alert->command, why)) {
		log_ring(agent_ctx.ring, "cannot run the alert hook of \"%s\": %s", name, why);
		return;
	}

	pid = spawn_hook(argv);
	if (pid < 0) {
		log_ring(agent_ctx.ring, "cannot run alert hook %s: cannot start timeout(1): %m",
			 alert->command);
		return;
	}
	hook = g_new(struct hook, 1);
	hook->path = g_strdup(alert->command);
	ev_child_init(&hook->child, on_hook_exited, pid, 0);
	ev_child_start(EV_DEFAULT, &hook->child);
}

/*
 * The model is only partly updated here, so a host that was cut off may still appear to be the
 * supervisor. Its new session shows that it is not.
 */
static bool is_current_supervisor(void)
{
	struct dmring_table_info info;

	return model_supervisor(&agent_ctx.model) == agent_ctx.holder.node &&
	       !dmring_table_stat(agent_ctx.model.table, &info, sizeof(info)) &&
	       info.session == agent_ctx.holder.session;
}

void alert_hook_notify(const char *name, const struct alert *alert, bool raised)
{
	g_autofree char *message = g_strconcat(name, ": ", raised ? alert->text : "cleared", NULL);

	log_ring(agent_ctx.ring, "alert: %s", message);
	post_event(message);
	if (*alert->command && is_current_supervisor())
		run_hook(name, alert, raised);
}
