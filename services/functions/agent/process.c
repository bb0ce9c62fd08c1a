// SPDX-License-Identifier: GPL-2.0-or-later
/* The process tree of one start of an instance */
#include <fcntl.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agent.h"

#define POLL_S		0.01
#define PORT_FIRST	20000
#define PORT_COUNT	10000

/* Only the first cause is kept. */
__printf(2, 3) static void set_cause(struct process *p, const char *fmt, ...)
{
	va_list args;

	if (p->cause[0])
		return;
	va_start(args, fmt);
	g_vsnprintf(p->cause, sizeof(p->cause), fmt, args);
	va_end(args);
}

/* The text goes into JSON. It may have been truncated in the middle of a character. */
static char *make_valid(char *text)
{
	const char *invalid = text;

	while (!g_utf8_validate(invalid, -1, &invalid))
		text[invalid - text] = '?';
	return make_printable(text);
}

/* Returns whether more reports may be queued. */
static bool read_report(struct process *p)
{
	char state[REPORT_SIZE] = "", *detail;
	ssize_t len = recv(p->reports.fd, state, sizeof(state) - 1, MSG_DONTWAIT);

	if (!len)
		ev_io_stop(EV_DEFAULT, &p->reports);
	/* If the guard exits with a deadline unread, one ECONNRESET precedes the queued reports. */
	if (len <= 0)
		return len < 0 && errno == ECONNRESET;
	detail = strchrnul(make_valid(state), ':');
	if (*detail)
		*detail++ = '\0';
	g_strchug(detail);
	if (strcmp(state, "failed"))
		p->reported(p, state, detail);
	else
		set_cause(p, "%s", detail);
	return true;
}

static void on_report(struct ev_loop *loop, struct ev_io *w, int events)
{
	read_report(container_of(w, struct process, reports));
}

static void find_cause(struct process *p, int status)
{
	while (read_report(p))
		;
	if (WIFSIGNALED(status) && p->deadline && agent_boottime() >= p->deadline)
		set_cause(p, PROCESS_FENCED);
	else if (WIFSIGNALED(status))
		set_cause(p, "ringd-guard was killed by signal %d", WTERMSIG(status));
	else
		set_cause(p, "the sidecar (ringapp) exited with status %d", WEXITSTATUS(status));
	if (p->launch.cgroup && cgroup_was_oom_killed(p->launch.cgroup))
		g_strlcat(p->cause, " (out of memory)", sizeof(p->cause));
}

/* The guard's process group contains the holder of the address, and init, which exits last. */
static void on_poll(struct ev_loop *loop, struct ev_timer *w, int events)
{
	struct process *p = container_of(w, struct process, poll);

	if (!kill(-p->pid, 0))
		return;
	find_cause(p, p->child.rstatus);
	ev_timer_stop(loop, w);
	ev_io_stop(loop, &p->reports);
	close(p->reports.fd);
	g_clear_pointer(&p->launch.cgroup, cgroup_remove);
	p->pid = 0;
	p->exited(p);
}

static void on_child(struct ev_loop *loop, struct ev_child *w, int events)
{
	struct process *p = container_of(w, struct process, child);

	ev_child_stop(loop, w);
	ev_timer_init(&p->poll, on_poll, 0, POLL_S);
	ev_timer_start(loop, &p->poll);
}

/* If the send fails, the earlier deadline stays in force, which is safe. */
static void send_deadline(struct process *p, double deadline)
{
	__u64 ns = deadline * 1e9;

	if (send(p->reports.fd, &ns, sizeof(ns), MSG_DONTWAIT | MSG_NOSIGNAL) == sizeof(ns))
		p->deadline = deadline;
}

void process_set_deadline(struct process *p, double deadline)
{
	if (deadline != p->deadline)
		send_deadline(p, deadline);
}

/* After libev has reaped the guard, its pid may belong to another process. */
static void signal_guard(struct process *p, int signo)
{
	if (ev_is_active(&p->child) && !ev_is_pending(&p->child))
		kill(p->pid, signo);
}

void process_terminate(struct process *p)
{
	signal_guard(p, SIGTERM);
}

void process_kill(struct process *p, const char *cause)
{
	set_cause(p, "%s", cause);
	signal_guard(p, SIGKILL);
}

/* This function and the next two return 0 or a positive errno. */
static int spawn_guard(struct process *p, int output, int reports)
{
	g_auto(GStrv) argv = command_argv(&p->launch);
	g_auto(GStrv) env = command_env(&p->launch);
	const struct spawn_opts opts = {
		.argv = argv, .env = env, .new_session = true, .dir = "/", .output_fd = output,
		.extra_fd = reports,
	};
	pid_t pid = spawn_program(&opts);

	G_STATIC_ASSERT(REPORT_FD == SPAWN_EXTRA_FD);
	if (pid < 0)
		return errno;
	p->pid = pid;
	return 0;
}

static int spawn_with_reports(struct process *p, int output, double deadline)
{
	int fds[2], err;

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, fds))
		return errno;
	ev_io_init(&p->reports, on_report, fds[0], EV_READ);
	send_deadline(p, deadline);
	err = spawn_guard(p, output, fds[1]);
	close(fds[1]);
	if (err) {
		close(fds[0]);
		return err;
	}
	ev_io_start(EV_DEFAULT, &p->reports);
	ev_child_init(&p->child, on_child, p->pid, 0);
	ev_child_start(EV_DEFAULT, &p->child);
	return 0;
}

static int spawn_with_output(struct process *p, double deadline)
{
	int fds[2], err;

	if (pipe2(fds, O_CLOEXEC))
		return errno;
	logbuf_follow(p->launch.function, p->launch.number, fds[0]);
	err = fcntl(fds[0], F_SETFL, O_NONBLOCK) ? errno : spawn_with_reports(p, fds[1], deadline);
	close(fds[1]);
	return err;
}

static bool is_port_free(unsigned int port)
{
	struct sockaddr_in addr = { .sin_family = AF_INET, .sin_port = htons(port) };
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	bool bound = fd >= 0 && !bind(fd, (void *)&addr, sizeof(addr));

	if (fd >= 0)
		close(fd);
	return bound;
}

/*
 * The port must stay free until the program binds it. So ports are allocated round-robin, and
 * below the kernel's ephemeral range. Returns NULL, or an error message to be freed.
 */
static char *choose_port(struct launch *l)
{
	static unsigned int next;
	unsigned int tries;

	l->port = 0;
	if (!strstr(l->revision.at, PORT_PLACEHOLDER))
		return NULL;
	next = next ?: g_random_int();
	for (tries = 0; tries < PORT_COUNT; tries++) {
		l->port = PORT_FIRST + next++ % PORT_COUNT;
		if (is_port_free(l->port))
			return NULL;
	}
	return g_strdup_printf("cannot find a free port from %d to %d: %s", PORT_FIRST,
			       PORT_FIRST + PORT_COUNT - 1, g_strerror(errno));
}

bool process_start(struct process *p, double deadline)
{
	g_autofree char *name = NULL;
	g_autofree char *error = NULL;
	struct launch *l = &p->launch;
	int err;

	p->cause[0] = '\0';
	name = g_strdup_printf("%s-%u-%s.%u", agent_ctx.ring, agent_ctx.holder.node, l->function,
			       l->number);
	error = cgroup_create(&l->cgroup, name, &l->revision) ?: choose_port(l);
	err = error ? EINVAL : spawn_with_output(p, deadline);
	if (!err)
		return true;
	set_cause(p, "%s%s", error ? "" : "cannot start ringd-guard: ", error ?: g_strerror(err));
	g_clear_pointer(&l->cgroup, cgroup_remove);
	return false;
}
