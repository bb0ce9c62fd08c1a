// SPDX-License-Identifier: GPL-2.0-only
/* The table of steps, and the interpreter with its child processes */
#include <signal.h>
#include <string.h>
#include <sys/param.h>
#include <sys/wait.h>
#include <unistd.h>

#include "run.h"
#include "steps.h"

#define CHILDREN	3
#define ERRNO_MAX	EHWPOISON

#define K(key)		BIT(KEY_##key)
#define OF_COMMAND	(K(CMD) | K(HOST) | K(RING) | K(HOW) | K(COUNT))
#define OF_RING		(K(USER) | K(RING) | K(ORDER) | K(FLAGS))
#define OF_VIEW		(K(HOSTS) | K(RING))
#define OF_FILL		(OF_VIEW | K(MINORITY) | K(VALUE))
#define OF_ATTACH	(K(MEMBER) | K(HOST) | K(USER) | K(RING) | K(FLAGS) | K(IN) | K(OUT))
#define OF_DATA		(K(MEMBER) | K(SIZE) | K(COUNT))
#define OF_AREA		(K(MEMBER) | K(AREA))

static pid_t children[CHILDREN];	/* 0 for none */
static bool is_child;
static unsigned int used_hosts, unplugged_hosts;

static int step_sleep(const struct step *s)
{
	rig_sleep(step_ms(s));
	return 0;
}

/* run_steps() handles it, because it consumes the following steps. */
static int step_fork(const struct step *s)
{
	return -ECHILD;
}

const struct step_type run_types[] = {
	{ "netlink", step_netlink, OF_COMMAND | K(DUMP) | K(USER), PATCHED_CMD, 24 },
	{ "await", step_await, OF_COMMAND, PATCHED_NONE, 0 },
	{ "ring", step_ring, OF_RING | K(HOST) | K(SCOPE), DMRING_CMD_RING_ADD, 4 },
	{ "peers", step_peers, K(HOSTS) | K(RING), PATCHED_NONE, 1 },
	{ "cluster", step_cluster, OF_RING | K(HOSTS), DMRING_CMD_RING_ADD, 1 },
	{ "links", step_links, K(HOSTS) | K(RING), PATCHED_NONE, 1 },
	{ "prepare", step_prepare, OF_VIEW | K(JOIN), DMRING_CMD_VIEW_PREPARE, 2 },
	{ "fill", step_fill, OF_FILL, DMRING_CMD_VIEW_FILL, 2 },
	{ "install", step_install, OF_VIEW, DMRING_CMD_VIEW_INSTALL, 2 },
	{ "view", step_view, OF_FILL | K(JOIN), DMRING_CMD_VIEW_FILL, 5 },
	{ "listen", step_listen, K(HOST) | K(USER), PATCHED_NONE, 1 },
	{ "unplug", step_unplug, K(HOST) | K(HOW), PATCHED_NONE, 1 },
	{ "plug", step_plug, K(HOST), PATCHED_NONE, 1 },
	{ "vanish", step_vanish, 0, PATCHED_NONE, 1 },
	{ "open", step_open, K(MEMBER) | K(HOST) | K(USER) | K(HOW), PATCHED_NONE, 1 },
	{ "attach", step_attach, OF_ATTACH | K(CALL) | K(MEMORY), PATCHED_WORDS, 4 },
	{ "join", step_join, OF_ATTACH, PATCHED_NONE, 6 },
	{ "ioctl", step_ioctl, OF_DATA | K(CALL) | K(USER) | K(NAME) | K(FLAGS) | K(VALUE) |
			       K(MS) | K(MEMORY), PATCHED_WORDS, 24 },
	{ "read", step_read, OF_DATA | K(HOW) | K(MEMORY), PATCHED_NONE, 3 },
	{ "write", step_write, OF_DATA | K(HOW) | K(MEMORY), PATCHED_NONE, 4 },
	{ "poll", step_poll, K(MEMBER) | K(FLAGS) | K(MS), PATCHED_NONE, 2 },
	{ "close", step_close, K(MEMBER), PATCHED_NONE, 4 },
	{ "map", step_map, OF_AREA | K(HOW), PATCHED_NONE, 2 },
	{ "unmap", step_unmap, OF_AREA, PATCHED_NONE, 1 },
	{ "remap", step_remap, OF_AREA | K(HOW), PATCHED_NONE, 1 },
	{ "touch", step_touch, OF_AREA, PATCHED_NONE, 1 },
	{ "poke", step_poke, OF_AREA | K(OFFSET) | K(VALUE), PATCHED_NONE, 6 },
	{ "send", step_send, OF_DATA | K(HOW), PATCHED_WORDS, 7 },
	{ "request", step_request, OF_DATA | K(HOW) | K(NAME) | K(FLAGS) | K(MS),
	  PATCHED_WORDS, 8 },
	{ "reply", step_reply, OF_DATA | K(HOW) | K(FLAGS) | K(VALUE), PATCHED_WORDS, 6 },
	{ "receive", step_receive, OF_DATA, PATCHED_NONE, 3 },
	{ "collect", step_collect, OF_DATA, PATCHED_NONE, 5 },
	{ "sleep", step_sleep, K(MS), PATCHED_NONE, 2 },
	{ "fork", step_fork, K(COUNT) | K(HOW) | K(USER), PATCHED_NONE, 2 },
	{ }
};

/* Lets run_reset() skip the hosts that a program has not touched. */
static void note_hosts(const struct step *s)
{
	used_hosts |= ARG(s, HOSTS) | BIT(ARG(s, HOST) % HOSTS);
	if (ARG(s, USER) % USERS == USER_NAMESPACE)
		used_hosts |= BIT(HOST_OF_USER);
	if (s->type->run == step_unplug)
		unplugged_hosts |= BIT(ARG(s, HOST) % HOSTS_WIRED);
}

int run_step(const struct step *s)
{
	int ret;

	note_hosts(s);
	hosts_become(ARG(s, USER) % USERS);
	if (ARG(s, FAIL))
		fault_plan(ARG(s, FAIL) / 2 + 1, ARG(s, FAIL) % 2);
	ret = s->type->run(s);
	if (ARG(s, FAIL))
		fault_finish();
	hosts_become(USER_ROOT);
	if (ret < -ERRNO_MAX)
		step_finding("step \"%s\" has returned the internal error %d", s->type->name, ret);
	return MIN(ret, 0);
}

static bool is_expected(const struct step *s, int ret)
{
	char text[PROGRAM_TEXT];

	if (!step_strict || ret == -(int)ARG(s, ERROR))
		return true;
	program_print(s, 1, text, sizeof(text));
	printf("# unexpected result %s of the step: %s", ret ? strerrorname_np(-ret) : "0", text);
	return false;
}

/* How a child ends. The parent waits for all but the last. */
enum { FORK_EXIT, FORK_KILL, FORK_STOP, FORK_CONCURRENT, FORK_ENDS };

static bool run_steps(const struct step *s, const struct step *end);

static const struct step *end_of_child(const struct step *fork, const struct step *end)
{
	return fork + 1 + MIN(step_count(fork), end - fork - 1);
}

struct child {
	const struct step *fork;
	const struct step *end;
};

static int child_main(void *arg)
{
	const struct child *c = arg;
	unsigned int host, how = ARG(c->fork, HOW) % FORK_ENDS;

	is_child = true;
	fault_target(0);
	step_forget_mappings();
	for (host = 0; host < HOSTS; host++)
		family_close(host);
	if (ARG(c->fork, USER) % USERS == USER_NAMESPACE)
		hosts_confine();
	if (!run_steps(c->fork + 1, c->end))
		return 1;
	if (how == FORK_KILL || how == FORK_STOP)
		raise(how == FORK_KILL ? SIGKILL : SIGSTOP);
	return 0;
}

/* Returns false if the child has failed. One that is stopped stays in *@pid. */
static bool reap(pid_t *pid, int options)
{
	int status = 0;

	TEMP_FAILURE_RETRY(waitpid(*pid, &status, options));
	if (WIFSTOPPED(status))
		return true;
	*pid = 0;
	if (!status || status == SIGKILL)
		return true;
	if (!step_strict)
		step_finding("a child process has ended with status %#x", status);
	return false;
}

/* Runs the steps between @fork and @end in a child. user=3 confines it to the user namespace. */
static bool run_child(const struct step *fork, const struct step *end)
{
	pid_t *pid = children;
	const struct step *s;

	while (pid < children + CHILDREN && *pid)
		pid++;
	if (is_child || pid == children + CHILDREN)
		return !step_strict;
	for (s = fork; s < end; s++)
		note_hosts(s);
	*pid = rig_child(child_main, &(struct child){ fork, end });
	if (*pid < 0)
		step_finding("cannot fork: %s", strerror(errno));
	return ARG(fork, HOW) % FORK_ENDS == FORK_CONCURRENT || reap(pid, WUNTRACED);
}

static bool run_steps(const struct step *s, const struct step *end)
{
	const struct step *next;
	bool ok = true;

	for (; ok && s < end; s = next) {
		next = s->type->run == step_fork ? end_of_child(s, end) : s + 1;
		ok = s->type->run == step_fork ? run_child(s, next) : is_expected(s, run_step(s));
	}
	return ok;
}

bool run_program(const struct program *p)
{
	return run_steps(p->step, p->step + p->steps);
}

/* Rings go before members, so that deleting a ring meets members in every state. */
void run_reset(void)
{
	unsigned int i;

	for (i = 0; i < CHILDREN; i++) {
		if (children[i]) {
			kill(children[i], SIGKILL);
			reap(&children[i], 0);
		}
	}
	step_delete_rings(used_hosts);
	step_close_all();
	for_each_host(i, unplugged_hosts)
		hosts_plug(i);
	used_hosts = 0;
	unplugged_hosts = 0;
}

void run_init(bool strict)
{
	setvbuf(stdout, NULL, _IOLBF, 0);
	step_strict = strict;
	hosts_init();
	family_init();
}
